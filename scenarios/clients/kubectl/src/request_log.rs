//! What `kubectl -v=6` and higher levels print of a request and its response.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/transport/round_trippers.go (debuggingRoundTripper),
//! rest/request.go (logBody), in the text format of k8s.io/klog.
//! Left out, in the limits as "`-v` logs only requests": other log lines, most headers, tables and protobuf as bodies.

use api::duration::rfc3339;
use api::json::{number, scalar, text};
use api::yaml_out::compact;
use api::{Answer, ApiCall, ApiVerb, PatchType};
use go::strconv::quote;
use serde_json::Value;

use super::errors::SERVER;

/// The lowest levels that show these.
const URLS: i64 = 6;
const HEADERS: i64 = 7;
const BODIES: i64 = 8;
const CURL: i64 = 9;

const USER_AGENT: &str = "kubectl/v1.36.2 (linux/amd64) kubernetes/98b3519";
const JSON: &str = "application/json";

#[rustfmt::skip]
const STATUS_TEXTS: [(i64, &str); 16] = [
    (101, "Switching Protocols"), (200, "OK"), (201, "Created"), (400, "Bad Request"), (401, "Unauthorized"),
    (403, "Forbidden"), (404, "Not Found"), (405, "Method Not Allowed"), (409, "Conflict"), (410, "Gone"),
    (415, "Unsupported Media Type"), (422, "Unprocessable Entity"), (429, "Too Many Requests"),
    (500, "Internal Server Error"), (503, "Service Unavailable"), (504, "Gateway Timeout"),
];

pub(crate) struct RequestLog<'a> {
    call: &'a ApiCall,
    level: i64,
    /// [ns since the Unix epoch]
    sent: i64,
    seed: u64,
}

impl<'a> RequestLog<'a> {
    /// `None` if the level shows no requests.
    pub fn new(call: &'a ApiCall, level: i64, sent: i64, seed: u64) -> Option<Self> {
        (level >= URLS).then_some(RequestLog { call, level, sent, seed })
    }

    pub fn request(&self) -> String {
        if self.level < HEADERS {
            return String::new();
        }

        let body = self.call.body.as_ref().filter(|_| self.call.verb != ApiVerb::Get);
        let mut headers = vec![format!("Accept: {JSON}")];
        headers.extend(body.map(|_| format!("Content-Type: {}", content_type(self.call.verb))));
        headers.push(format!("User-Agent: {USER_AGENT}"));

        let fields = if self.level >= CURL {
            let options: String = headers.iter().map(|header| format!(" -H {}", quote(header))).collect();
            field("curlCommand", &format!("curl -v -X{} {options} '{}'\n", self.call.verb.method(), self.url()))
        } else {
            self.verb_and_url() + &field("headers", &(headers.join("\n") + "\n"))
        };

        let body = self.body(self.sent, "Request Body", &body.map(|it| as_text(it, "")).unwrap_or_default());
        body + &self.line(self.sent, "round_trippers.go:527", "Request", &fields)
    }

    pub fn response(&self, answer: &Answer) -> String {
        let (code, body) = match answer {
            Answer::Ok { .. } if self.call.subresource.as_deref() == Some("exec") => (101, None),
            Answer::Ok { .. } if self.call.is_long_running() => (200, None),
            Answer::Ok { body, .. } if self.call.verb == ApiVerb::Create => (201, Some(body)),
            Answer::Ok { body, .. } => (200, Some(body)),
            Answer::Err { status, .. } if status["code"] != 0 => (number(status, "/code"), Some(status)),
            _ => (0, None),
        };
        let status = match STATUS_TEXTS.iter().find(|(known, _)| *known == code) {
            Some((_, words)) => format!("{code} {words}"),
            None if code == 0 => String::new(),
            None => code.to_string(),
        };

        let mut fields = if matches!(self.level, HEADERS | BODIES) { String::new() } else { self.verb_and_url() };
        fields += &field("status", &status);
        if self.level >= BODIES {
            let is_json = body.is_some_and(Value::is_object);
            fields += &field("headers", &if is_json { format!("Content-Type: {JSON}\n") } else { String::new() });
        }
        fields += &format!(" milliseconds={}", (answer.at() - self.sent) / 1_000_000);

        let mut lines = self.line(answer.at(), "round_trippers.go:632", "Response", &fields);
        lines.extend(body.map(|body| self.body(answer.at(), "Response Body", &as_text(body, "\n"))));
        lines
    }

    fn body(&self, at: i64, message: &str, body: &str) -> String {
        let maximum = match self.level {
            ..BODIES => return String::new(),
            BODIES => 1_024,
            CURL => 10_240,
            _ => usize::MAX,
        };
        let shown = match body.split_at(body.floor_char_boundary(maximum)) {
            (whole, "") => whole.to_owned(),
            (start, rest) => format!("{start} [truncated {} chars]", rest.len()),
        };
        self.line(at, "helper.go:105", message, &field("body", &shown))
    }

    fn url(&self) -> String {
        format!("https://{}{}", self.call.server.as_deref().unwrap_or(SERVER), target(self.call))
    }

    fn verb_and_url(&self) -> String {
        field("verb", self.call.verb.method()) + &field("url", &self.url())
    }

    fn line(&self, at: i64, source: &str, message: &str, fields: &str) -> String {
        format!("{} \"{message}\"{fields}\n", header('I', at, self.seed, source))
    }
}

/// What klog puts before a message. `at`: [ns since the Unix epoch]
pub(crate) fn header(severity: char, at: i64, seed: u64, source: &str) -> String {
    let time = rfc3339(at);
    let day = time[5..10].replace('-', "");
    let micros = at.rem_euclid(1_000_000_000) / 1_000;
    let pid = 1_000 + seed % 30_000;
    format!("{severity}{day} {}.{micros:06} {pid:>7} {source}]", &time[11..19])
}

/// The path of a request, with its query.
pub(crate) fn target(call: &ApiCall) -> String {
    if let Some(raw) = &call.raw {
        return raw.clone();
    }

    let mut path = if call.group.is_empty() { "/api".to_owned() } else { format!("/apis/{}", call.group) };
    path += &format!("/{}", call.version);
    path.extend(call.namespace.iter().map(|namespace| format!("/namespaces/{namespace}")));
    for part in [&call.resource].into_iter().chain(&call.name).chain(&call.subresource) {
        path += &format!("/{}", escaped(part).replace('+', "%20").replace("%3A", ":"));
    }

    let query: Vec<String> = query(call).iter().map(|(name, value)| format!("{name}={}", escaped(value))).collect();
    if query.is_empty() { path } else { format!("{path}?{}", query.join("&")) }
}

/// The parameters, sorted by name.
fn query(call: &ApiCall) -> Vec<(&str, String)> {
    let when = |holds: bool, value: &str| holds.then(|| value.to_owned());
    let force = if let ApiVerb::Patch(PatchType::Apply { force }) = call.verb { Some(force) } else { None };
    let named = [
        ("allowWatchBookmarks", when(call.bookmarks, "true")),
        ("continue", call.continue_token.clone()),
        ("dryRun", when(call.dry_run, "All")),
        ("fieldManager", call.field_manager.clone()),
        ("fieldSelector", call.field_selector.clone()),
        ("fieldValidation", call.field_validation.clone()),
        ("force", force.map(|force| force.to_string())),
        ("labelSelector", call.label_selector.clone()),
        ("limit", call.limit.map(|limit| limit.to_string())),
        ("resourceVersion", call.resource_version.clone()),
        ("resourceVersionMatch", when(call.send_initial_events, "NotOlderThan")),
        ("sendInitialEvents", when(call.send_initial_events, "true")),
        ("timeout", call.timeout.map(go::time::format_duration)),
        ("watch", when(call.verb == ApiVerb::Watch, "true")),
    ];
    let mut query: Vec<_> = named.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();

    // A call has the options of `log` and `exec` as its body.
    let options = call.body.as_ref().filter(|_| call.verb == ApiVerb::Get).and_then(Value::as_object);
    for (name, value) in options.into_iter().flatten() {
        match (name.as_str(), value) {
            (_, Value::Null | Value::Bool(false)) => {}
            (_, Value::Number(_)) if number(value, "") < 0 => {}
            ("stdin", _) => query.push((name, "true".to_owned())),
            ("sinceTime", _) => query.push((name, rfc3339(number(value, "")))),
            (name, Value::Array(words)) => query.extend(words.iter().map(|word| (name, text(word, "").to_owned()))),
            (name, value) => query.push((name, scalar(value))),
        }
    }
    if call.subresource.as_deref() == Some("exec") {
        query.extend(["stderr", "stdout"].map(|name| (name, "true".to_owned())));
    }

    query.sort_by_key(|(name, _)| *name);
    query
}

/// As Go's url.QueryEscape.
fn escaped(text: &str) -> String {
    let escape = |byte: u8| match byte {
        b' ' => "+".to_owned(),
        _ if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(escape).collect()
}

fn content_type(verb: ApiVerb) -> &'static str {
    match verb {
        ApiVerb::Patch(PatchType::StrategicMerge) => "application/strategic-merge-patch+json",
        ApiVerb::Patch(PatchType::Merge) => "application/merge-patch+json",
        ApiVerb::Patch(PatchType::Json) => "application/json-patch+json",
        ApiVerb::Patch(PatchType::Apply { .. }) => "application/apply-patch+yaml",
        _ => JSON,
    }
}

/// The bodies of `--raw` are text already. `end` follows JSON.
fn as_text(body: &Value, end: &str) -> String {
    body.as_str().map_or_else(|| compact(body) + end, str::to_owned)
}

fn field(name: &str, value: &str) -> String {
    if !value.contains('\n') {
        return format!(" {name}={}", quote(value));
    }
    let lines: String = value.lines().flat_map(|line| ["\t", line, "\n"]).collect();
    format!(" {name}=<\n{lines} >")
}
