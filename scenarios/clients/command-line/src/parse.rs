//! Splits a command line that no shell runs into words and stages.

/// Why a line cannot be split into words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SplitError {
    /// This operator works only in a shell.
    Operator(&'static str),
    Syntax(String),
}

/// What ends a plain word, besides blanks; longer operators first.
const OPERATORS: [&str; 9] = ["||", "&&", "$(", "|", ";", ">", "<", "&", "`"];

/// Splits a line that no shell executes: quotes and backslashes work as in a shell, other signs stand for themselves.
pub fn split(text: &str) -> Result<Vec<String>, SplitError> {
    let mut scanner = Scanner { rest: text };
    let mut words = Vec::new();
    loop {
        scanner.skip_blanks();
        if let Some(operator) = scanner.operator() {
            return Err(SplitError::Operator(operator));
        }
        if scanner.rest.is_empty() {
            return Ok(words);
        }
        words.push(scanner.word()?);
    }
}

/// Splits at each `|` outside of quotes: the commands of a pipeline as written.
pub fn stages(text: &str) -> Vec<String> {
    let mut scanner = Scanner { rest: text };
    let mut stages = Vec::new();
    let mut begin = 0;

    // All that follows an open quote belongs to the last command.
    while scanner.word().is_ok() {
        let end = text.len() - scanner.rest.len();
        match scanner.take() {
            Some('|') => {
                stages.push(text[begin..end].to_owned());
                begin = end + 1;
            }
            Some(_) => {}
            None => break,
        }
    }

    stages.push(text[begin..].to_owned());
    stages
}

struct Scanner<'a> {
    rest: &'a str,
}

impl Scanner<'_> {
    fn take(&mut self) -> Option<char> {
        let first = self.rest.chars().next()?;
        self.rest = &self.rest[first.len_utf8()..];
        Some(first)
    }

    fn skip_blanks(&mut self) {
        self.rest = self.rest.trim_start();
        while let Some(next_line) = self.rest.strip_prefix("\\\n") {
            self.rest = next_line.trim_start();
        }
    }

    fn operator(&self) -> Option<&'static str> {
        OPERATORS.into_iter().find(|operator| self.rest.starts_with(operator))
    }

    /// Takes the text up to the next blank or operator, and removes its quotes.
    fn word(&mut self) -> Result<String, SplitError> {
        let mut word = String::new();
        while !self.rest.starts_with(char::is_whitespace) && self.operator().is_none() {
            match self.take() {
                Some('\'') => self.single_quoted(&mut word)?,
                Some('"') => self.double_quoted(&mut word)?,
                Some('\\') => match self.take() {
                    Some('\n') => {}
                    Some(escaped) => word.push(escaped),
                    None => return Err(SplitError::Syntax("the line ends in a backslash".into())),
                },
                Some(plain) => word.push(plain),
                None => break,
            }
        }
        Ok(word)
    }

    fn single_quoted(&mut self, word: &mut String) -> Result<(), SplitError> {
        let (quoted, rest) = self.rest.split_once('\'').ok_or_else(|| not_closed('\''))?;
        word.push_str(quoted);
        self.rest = rest;
        Ok(())
    }

    fn double_quoted(&mut self, word: &mut String) -> Result<(), SplitError> {
        let mut next = || self.take().ok_or_else(|| not_closed('"'));
        loop {
            match next()? {
                '"' => return Ok(()),
                '\\' => match next()? {
                    '\n' => {}
                    escaped @ ('"' | '\\' | '$' | '`') => word.push(escaped),
                    other => word.extend(['\\', other]),
                },
                plain => word.push(plain),
            }
        }
    }
}

fn not_closed(quote: char) -> SplitError {
    SplitError::Syntax(format!("a quote {quote} is not closed"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_words_keep_what_only_a_shell_expands() {
        let words =
            split("get  pods -o jsonpath='{.items[?(@.a>1)]}' a\\ b \\\n \"$x\\$y\" {$z} '' #(c)").expect("words");
        assert_eq!(words, ["get", "pods", "-o", "jsonpath={.items[?(@.a>1)]}", "a b", "$x$y", "{$z}", "", "#(c)"]);
        for (line, operator) in
            [("a | b", "|"), ("a||b", "||"), ("a &", "&"), ("a>b", ">"), ("a $(b)", "$("), ("`a`", "`")]
        {
            assert_eq!(split(line), Err(SplitError::Operator(operator)));
        }
        assert_eq!(split("a 'b"), Err(SplitError::Syntax("a quote ' is not closed".into())));
        assert!(split("a \\").is_err());
    }

    #[test]
    fn a_pipeline_is_split_outside_of_quotes() {
        assert_eq!(stages("get 'a|b' \\| | grep \"|\"|wc"), ["get 'a|b' \\| ", " grep \"|\"", "wc"]);
        assert_eq!(stages("a > b | 'c | d"), ["a > b ", " 'c | d"]);
        assert_eq!(stages(""), [""]);
    }
}
