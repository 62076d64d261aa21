//! The markup of exercises: hints that open one by one, and a folded solution. It works without JavaScript.

use page::Page;

/// HTML, each piece with the line before which it stands; in the order of the page.
pub(super) fn markup(page: &Page, lines: &[&str]) -> Vec<(usize, String)> {
    // A directive may be in the middle of its comment.
    let comment_at =
        |line: usize| lines.iter().take(line).rposition(|text| text.contains("<!--")).map_or(line, |at| at + 1);
    let mut pieces = Vec::new();
    for (number, exercise) in (1..).zip(&page.exercises) {
        let open = format!("\n<div class=\"exercise\" data-exercise=\"{number}\">");
        let Some(solution) = exercise.solution else {
            pieces.push((exercise.lines.end, format!("{open}</div>\n\n")));
            continue;
        };
        pieces.push((comment_at(exercise.lines.start), format!("{open}<div class=\"task\">\n\n")));
        let hint = |(number, text)| format!("<details class=\"hint\"><summary>Hint {number}</summary>\n\n{text}\n\n");
        let hints: String = (1..).zip(&exercise.hints).map(hint).collect();
        let ends = "</details>".repeat(exercise.hints.len());
        let folded = "<details class=\"solution\"><summary>Solution</summary>";
        pieces.push((comment_at(solution), format!("\n</div>\n{hints}{ends}{folded}\n\n")));
        let is_followed = page.exercises.get(number).is_some_and(|next| next.lines.start == exercise.lines.end);
        let end = if is_followed { comment_at(exercise.lines.end) } else { exercise.lines.end };
        pieces.push((end, "\n</details></div>\n\n".to_owned()));
    }
    pieces
}
