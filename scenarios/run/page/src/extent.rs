//! Where a command ends: at its line's end, or after further lines, quoted texts and here-documents.

use brush_parser::{ParseError, ParserOptions, Token, TokenizerError, parse_tokens, uncached_tokenize_str};

use crate::placeholder;

/// Deepest nesting whose cost is counted. The parser's time doubles with each parenthesis within another.
const DEEPEST: usize = 16;

/// Most expansions in a text given to the parser, which calls itself for each within another.
const MAX_EXPANSIONS: usize = 60;

/// Finds the ends of commands with a parser of shell scripts. It reads a command again with each further line.
pub(crate) struct Extents {
    /// What may still be read again, so that the time is linear for a page that opens something in each line. [bytes of
    /// scripts, lines of here-documents]
    budget: usize,
}

/// A command found in the lines of a block.
pub(crate) struct Extent {
    pub text: String,
    /// Number of lines after the first.
    pub more: usize,
    /// Whether it ends here whatever follows.
    pub complete: bool,
}

/// What a text lacks to be a complete command.
enum Lack {
    Nothing,
    Line,
    /// A line with this quote.
    Quote(char),
    /// The lines of here-documents, up to their end marks.
    Documents(Vec<String>),
}

impl Extents {
    pub fn new(page: &str) -> Self {
        Extents { budget: 4 * page.len() + (1 << 16) }
    }

    /// The command that begins with `first` and may go on in `rest`. If `prompted`, further lines may have the prompt
    /// `>`.
    pub fn command(&mut self, first: &str, rest: &[&str], prompted: bool) -> Extent {
        let marked = prompted && rest.first().is_some_and(|line| line.starts_with("> "));
        let line = |at: usize| if marked { rest[at].strip_prefix('>').map_or(rest[at], strip_blank) } else { rest[at] };
        let mut text = first.to_owned();
        let mut taken = 0;
        // The command without its here-documents and placeholders.
        let mut script = placeholder::masked(first);
        // Where the command ends if what it lacks never comes.
        let mut certain = None;
        loop {
            let lack = self.lack(&script);
            if !ends_with_backslash(&script) && !matches!(lack, Lack::Nothing) {
                certain.get_or_insert((text.len(), taken));
            }
            let until = match &lack {
                Lack::Nothing => return Extent { text, more: taken, complete: true },
                Lack::Line => (taken < rest.len()).then_some(taken),
                Lack::Quote(quote) => (taken..rest.len()).find(|at| rest[*at].contains(*quote)),
                Lack::Documents(marks) => marks.iter().try_fold(taken, |from, mark| {
                    let end = rest.len().min(from + self.budget);
                    let found = (from..end).find(|at| line(*at).trim() == mark);
                    self.budget -= found.unwrap_or(end) - from;
                    found.map(|at| at + 1)
                }),
            };
            let Some(until) = until else {
                let (length, more) = certain.unwrap_or((text.len(), taken));
                text.truncate(length);
                return Extent { text, more, complete: false };
            };
            let until = if matches!(lack, Lack::Documents(_)) { until } else { until + 1 };
            for at in taken..until {
                text.push('\n');
                text.push_str(line(at));
                if !matches!(lack, Lack::Documents(_)) {
                    script.push('\n');
                    script.push_str(&placeholder::masked(line(at)));
                }
            }
            if let Lack::Documents(marks) = lack {
                script.extend(marks.iter().flat_map(|mark| ["\n", mark]));
            }
            taken = until;
        }
    }

    /// Takes a cost from the budget if that has enough.
    fn pays(&mut self, cost: usize) -> bool {
        let left = self.budget.checked_sub(cost);
        self.budget = left.unwrap_or(self.budget);
        left.is_some()
    }

    fn lack(&mut self, script: &str) -> Lack {
        if ends_with_backslash(script) {
            return Lack::Line;
        }
        if is_plain(script) {
            return Lack::Nothing;
        }
        let expansions = script.matches(['$', '`']).count();
        if expansions > MAX_EXPANSIONS || !self.pays(script.len()) {
            return Lack::Nothing;
        }
        let options = ParserOptions::default();
        match uncached_tokenize_str(&format!("{script}\n"), &options.tokenizer_options()) {
            Ok(tokens) if !self.pays(script.len() << nesting(&tokens).min(DEEPEST + 1)) => Lack::Nothing,
            // The parser panics at a file descriptor that is too large.
            Ok(tokens) if tokens.windows(2).any(is_huge_descriptor) => Lack::Nothing,
            Ok(tokens) => match parse_tokens(&tokens, &options) {
                Err(ParseError::ParsingAtEndOfInput) => Lack::Line,
                _ => Lack::Nothing,
            },
            Err(TokenizerError::UnterminatedHereDocuments(marks, _)) => {
                // The parser lists the marks as "`EOF`, `'END'`".
                let marks = marks.trim_matches('`').split("`, `");
                Lack::Documents(marks.map(|mark| mark.replace(['\'', '"', '\\'], "")).collect())
            }
            Err(TokenizerError::UnterminatedSingleQuote(_) | TokenizerError::UnterminatedAnsiCQuote(_)) => {
                Lack::Quote('\'')
            }
            Err(TokenizerError::UnterminatedDoubleQuote(_)) => Lack::Quote('"'),
            Err(TokenizerError::UnterminatedBackquote(_)) => Lack::Quote('`'),
            Err(error) if error.is_incomplete() => Lack::Line,
            Err(_) => Lack::Nothing,
        }
    }
}

/// Whether a text is one command for sure: words without any signs, of which the first opens nothing.
fn is_plain(script: &str) -> bool {
    let first = script.split_whitespace().next().unwrap_or_default();
    let opens = matches!(first, "case" | "for" | "function" | "if" | "select" | "sudo" | "time" | "until" | "while");
    !opens && script.bytes().all(|b| b.is_ascii_alphanumeric() || b" -./:=_,@%+".contains(&b))
}

/// Number of tokens that may begin a nested command.
fn nesting(tokens: &[Token]) -> usize {
    let nested = |token: &Token| match token.to_str() {
        "case" => 1,
        text => text.len() - text.trim_start_matches('(').len(),
    };
    tokens.iter().map(nested).sum()
}

fn is_huge_descriptor(pair: &[Token]) -> bool {
    let number = pair[0].to_str();
    number.bytes().all(|b| b.is_ascii_digit())
        && number.parse::<i32>().is_err()
        && pair[1].to_str().starts_with(['<', '>'])
}

fn ends_with_backslash(text: &str) -> bool {
    !(text.len() - text.trim_end_matches('\\').len()).is_multiple_of(2)
}

fn strip_blank(text: &str) -> &str {
    text.strip_prefix(' ').unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This search allocates nothing, so the test that counts allocations for long pages does not see it.
    #[test]
    fn the_search_for_the_end_of_a_document_stops_with_the_budget() {
        let mut lines = vec!["text"; 1_000];
        lines.push("EOF");
        let mut extents = Extents { budget: 1_500 };

        assert_eq!(extents.command("cat <<EOF", &lines, false).more, lines.len());
        assert!(!extents.command("cat <<EOF", &lines, false).complete);
        assert_eq!(extents.budget, 0);
    }
}
