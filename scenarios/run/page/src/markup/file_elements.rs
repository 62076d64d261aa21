//! The lines of Katacoda's `<pre data-filename="a.yaml">`, in which `#` and `---` make no heading.

pub(crate) struct FileElements {
    is_open: bool,
    /// Number of closing tags still to come. An element without one must not take the rest of the page.
    ends: usize,
}

const END: &str = "</pre>";

impl FileElements {
    pub fn of(text: &str) -> Self {
        FileElements { is_open: false, ends: text.matches(END).count() }
    }

    /// Reads the next line of the text, and returns whether it belongs to such an element.
    pub fn read(&mut self, line: &str, is_code: bool) -> bool {
        let opens =
            !is_code && self.ends > 0 && line.trim_start().starts_with("<pre ") && line.contains("data-filename");
        let is_inside = self.is_open || opens;

        let ends = line.matches(END).count();
        self.ends -= ends;
        self.is_open = is_inside && ends == 0;
        is_inside
    }
}
