//! Servers as the table describes them: their log, pages and end.

use serde::{Deserialize, Serialize};

/// What a server does. In texts, `{hostname}`, `{address}` (of the pod), `{uuid}` (of the run), `{env:NAME}`,
/// `{file:PATH}`, `{option:-n=DEFAULT}`, `{random:100}` and `{time:%H:%M:%S}` are filled in; for requests also
/// `{method}`, `{path}`, `{query:NAME=DEFAULT}`, `{client}`, `{headers}`, `{bearer}` (the token), `{body}`,
/// `{status}` and `{size}`. `{pi:option:…}` and
/// `{pi:query:…}` compute π with that many decimals.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Service {
    pub ports: Vec<u16>,
    /// A variable that names another port, also behind an address.
    pub port: String,
    /// Time from the start until it listens. [s]
    pub ready: f64,
    pub log: Vec<Line>,
    /// The first page that fits a request is its reply; 404 if there is none.
    pub pages: Vec<Page>,
    /// Whether it also speaks gRPC and reports that all its services are `SERVING`.
    pub health: bool,
    /// A line for each request.
    pub access: String,
    pub needs: Option<Needs>,
    /// Exit code after SIGTERM. Without one the signal is ignored, as process 1 does without a handler.
    pub exit: Option<i32>,
    /// Time from that signal to its end. [s]
    pub stops: f64,
    /// What it prints at its end.
    pub farewell: String,
    /// The program exits with this code after the last line of its log. If that line has no delay, it never listens.
    pub ends: Option<i32>,
}

/// A text that a server prints.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Line {
    /// Time from the start. [s]
    pub after: f64,
    pub text: String,
    /// To standard error.
    pub errors: bool,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Page {
    /// A pattern, such as `/health*`; empty for all.
    pub path: String,
    /// 200 if it is 0.
    pub status: u16,
    /// `Content-Type`; plain text if empty.
    pub kind: String,
    pub text: String,
    /// Further headers, `Name: value`. Those that begin with a colon are rules, and are not sent:
    ///
    /// * `:method: POST` – the page fits only such requests.
    /// * `:count: up`, `:count: reset` – it changes the server's counter.
    /// * `:below: NUMBER` – it fits while the counter is lower; always if the number is 0.
    /// * `:notice: feature`, `:notice: stand-in` – the text says that the page, or the image, is not simulated.
    /// * `:asks: URL` – `{reply}` is the text at this URL. Without one, the next page that fits is sent.
    pub headers: Vec<String>,
}

/// Variables of which one must be set.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Needs {
    pub any: Vec<String>,
    pub message: String,
}

impl Page {
    /// The value of one of its rules.
    pub fn read_rule(&self, name: &str) -> Option<&str> {
        let value = self.headers.iter().find_map(|line| line.strip_prefix(':')?.strip_prefix(name)?.strip_prefix(':'));
        value.map(str::trim)
    }
}

impl Service {
    /// Status and text of the reply at a path, for a server that is not run. Rules of pages do not count.
    pub fn reply_at(&self, path: &str) -> (u16, &str) {
        match self.find_page(path) {
            Some(page) if page.status == 0 => (200, &page.text),
            Some(page) => (page.status, &page.text),
            None => (404, "404 page not found\n"),
        }
    }

    /// The first page for a path, whatever its rules say.
    pub fn find_page(&self, path: &str) -> Option<&Page> {
        let path = path.split('?').next().unwrap_or(path);
        self.pages.iter().find(|page| page.path.is_empty() || crate::pattern::fits(&page.path, path))
    }

    pub(super) fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        let log = self.log.iter_mut().map(|line| &mut line.text);
        let pages = self.pages.iter_mut().flat_map(|page| [&mut page.text].into_iter().chain(&mut page.headers));
        log.chain(pages).chain([&mut self.farewell])
    }
}
