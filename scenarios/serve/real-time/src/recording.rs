//! A session as a script: the script that it began with, and each request at its virtual arrival.
//!
//! A line has the options of the command line (see [`script::recorded`]); in a script it is the first one. A session
//! that begins with a page is a page: what follows is in comments behind the text.

use std::io::Write;

use base64::prelude::{BASE64_STANDARD, Engine};
use https::Asked;
use script::Script;
use script::recorded::{HEAD, PAGE_HEAD, PAGE_HEAD_END, Setting};
use simulation::duration;
use simulation::session::Nanos;
use wavetank_engine::protocol::webhook::Posted;

/// A script that is written while the session goes on: after a crash it has all requests until then.
pub struct Recording {
    out: Box<dyn Write + Send>,
    /// Whether it is a page, in which statements stand in comments.
    page: bool,
    /// The time up to which the script runs so far.
    at: Nanos,
    /// The first error of writing.
    pub problem: Option<String>,
}

impl Recording {
    /// Begins with the script or page that has made the cluster.
    pub fn new(out: Box<dyn Write + Send>, setting: &Setting, script: &Script) -> Self {
        let page = script.is_page();
        let mut recording = Recording { out, page, at: 0, problem: None };
        let setting = serde_json::to_string(setting).unwrap_or_default();
        if page {
            // A recorded page has had such a line already; the text of a page is kept.
            let text = script.text.trim_end().replace(PAGE_HEAD, "<!-- ");
            let setting = setting.replace('>', "\\u003e");
            recording.put(&format!("{text}\n\n{PAGE_HEAD}{setting}{PAGE_HEAD_END}\n"));
            // What the page has left running ends, as before the first request.
            recording.write("__end();\n");
        } else {
            let text = script.text.lines().filter(|line| !line.starts_with(HEAD)).collect::<Vec<_>>().join("\n");
            recording.put(&format!("{HEAD}{setting}\n{text}\n\n// From here on, the requests of real clients.\n"));
        }
        recording
    }

    pub(super) fn asked(&mut self, at: Nanos, id: u64, asked: &Asked) {
        let mut fields = format!("id: {id}, method: {}, target: {}", literal(&asked.method), literal(&asked.target));
        let others =
            [("type", &asked.content_type), ("program", &asked.program), ("user", &asked.user), ("body", &asked.body)];
        for (name, value) in others.into_iter().filter(|(_, value)| !value.is_empty()) {
            fields += &format!(", {name}: {}", literal(value));
        }
        let time = self.time(at);
        self.write(&format!("{time}request(#{{ {fields} }});\n"));
    }

    /// Input for the command of a request; `None`: its end.
    pub(super) fn sent(&mut self, at: Nanos, id: u64, data: Option<&[u8]>) {
        let time = self.time(at);
        self.write(&format!("{time}{};\n", input(id, data)));
    }

    pub(super) fn closed(&mut self, at: Nanos, id: u64) {
        let time = self.time(at);
        self.write(&format!("{time}hang_up({id});\n"));
    }

    /// The result of the call of a real webhook with this number.
    pub(super) fn webhook_answered(&mut self, at: Nanos, number: u64, result: &Posted) {
        let fields = match result {
            Posted::Response { status, media, body } => {
                format!(", #{{ status: {status}, type: {}, body: {} }}", literal(media), literal(body))
            }
            Posted::Failed(why) => format!(", #{{ error: {} }}", literal(why)),
            Posted::NotSent => String::new(),
        };
        let time = self.time(at);
        self.write(&format!("{time}webhook_answer({number}{fields});\n"));
    }

    /// An order of the operator, as a call of a script's function.
    pub(super) fn ordered(&mut self, at: Nanos, function: &str, arguments: &[&str]) {
        let arguments: Vec<String> = arguments.iter().map(|argument| literal(argument)).collect();
        let time = self.time(at);
        self.write(&format!("{time}{function}({});\n", arguments.join(", ")));
    }

    pub(super) fn end(&mut self, at: Nanos) {
        let time = self.time(at);
        self.write(&time);
    }

    /// Lets the replay handle the events and plans that are due, even if no time has passed.
    pub(super) fn run_until(&mut self, at: Nanos) {
        self.at = at;
        self.write(&run_until(at));
    }

    fn time(&mut self, at: Nanos) -> String {
        let passes = std::mem::replace(&mut self.at, at) != at;
        if passes { run_until(at) } else { String::new() }
    }

    /// Adds statements.
    fn write(&mut self, text: &str) {
        match self.page {
            true if text.is_empty() => {}
            true => self.put(&format!("\n<!-- wavetank:\nscript: {text}-->\n")),
            false => self.put(text),
        }
    }

    fn put(&mut self, text: &str) {
        if self.problem.is_none()
            && let Err(error) = self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush())
        {
            self.problem = Some(error.to_string());
        }
    }
}

fn run_until(at: Nanos) -> String {
    format!("run_until(\"{}\");\n", duration::text(at))
}

/// The call for input of a command: as text, if that is not longer than in Base64.
fn input(id: u64, data: Option<&[u8]>) -> String {
    let Some(data) = data else { return format!("input({id})") };
    let packed = format!("input({id}, \"{}\", #{{ base64: true }})", BASE64_STANDARD.encode(data));
    let text = std::str::from_utf8(data).map(|text| format!("input({id}, {})", literal(text)));
    text.ok().filter(|text| text.len() <= packed.len()).unwrap_or(packed)
}

/// A text literal of a script.
fn literal(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' => quoted += "\\\"",
            '\\' => quoted += "\\\\",
            '\n' => quoted += "\\n",
            '\r' => quoted += "\\r",
            // It would end the comment of a page.
            '>' if quoted.ends_with("--") => quoted += "\\u003e",
            c if c.is_control() => quoted += &format!("\\u{:04x}", u32::from(c)),
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use script::recorded::options;

    use super::*;

    #[test]
    fn a_recording_tells_its_options() {
        let setting = Setting { seed: Some(7), set: vec![("a".into(), "\"b\"".into())], ..Setting::default() };
        let text = format!("{HEAD}{}\ncluster();", serde_json::to_string(&setting).unwrap());
        assert_eq!((options(&text), options("cluster();")), (Some(setting.clone()), None));
        let page = Script { name: "a.md".into(), folder: ".".into(), text: "# A\n".into() };
        let file = Arc::new(Mutex::new(Vec::new()));
        Recording::new(Box::new(Shared(file.clone())), &setting, &page);
        let text = String::from_utf8(file.lock().unwrap().clone()).unwrap();
        assert_eq!(options(&text), Some(setting), "{text}");
    }

    struct Shared(Arc<Mutex<Vec<u8>>>);

    impl Write for Shared {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.lock().unwrap().write(bytes)
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn input_stays_text_if_it_is_text() {
        assert_eq!(input(3, Some(b"ls\r")), "input(3, \"ls\\r\")");
        assert_eq!(input(3, Some(&[0; 30])), format!("input(3, \"{}\", #{{ base64: true }})", "A".repeat(40)));
        assert_eq!(input(3, Some(&[0xff, 0])), "input(3, \"/wA=\", #{ base64: true })");
        assert_eq!(input(3, None), "input(3)");
    }

    #[test]
    fn text_stays_text() {
        assert_eq!(literal("a \"b\" \\ ${c}\n\u{1}é -->"), "\"a \\\"b\\\" \\\\ ${c}\\n\\u0001é --\\u003e\"");
    }
}
