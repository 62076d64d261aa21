//! `wget`.
//!
//! Models: busybox networking/wget.c, libbb/progress.c; GNU wget 1.21 src/http.c, progress.c.
//! Left out, with the assumption `program-feature`: FTP, proxies, `--tries`.
//! Left out, with an error: recursion.

use super::url::Url;
use super::{is_address, lookup, reason};
use crate::tools::date::local_stamp;
use crate::tools::human_busybox;
use crate::tools::options::Options;
use crate::tools::replay::{Replay, Stop};
use crate::tools::system::duration;
use crate::{HttpReply, NetError, Reply, Request, System};
use kernel::Duration;

const SPEC: &[&str] = &[
    "q,quiet",
    "O,output-document=",
    "T,timeout=",
    "S,server-response",
    "spider",
    "header=",
    "post-data=",
    "post-file=",
    "U,user-agent=",
    "no-check-certificate",
    "P,directory-prefix=",
    "~c,continue",
    "t,tries=",
    "nv,no-verbose",
    "ca-certificate=",
    "connect-timeout=",
    "~read-timeout=",
    "Y,proxy=",
    "~max-redirect=",
    "method=",
    "body-data=",
    "~content-on-error",
    "show-progress",
    "progress=",
    "!o,output-file=",
    "!r,recursive",
    "!i,input-file=",
    "!b",
    "!N",
];

/// Time without an answer after which busybox gives up. [s]
const READ_TIMEOUT_SECONDS: u64 = 900;

/// An exit code of GNU's.
const NETWORK_FAILURE: i32 = 4;

struct Download {
    options: Options,
    quiet: bool,
    limit: Duration,
}

pub(super) fn wget(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    // `-nv` is one option of two letters.
    let args: Vec<String> = replay.system.argv()[1..]
        .iter()
        .map(|arg| if arg == "-nv" { "--no-verbose".into() } else { arg.clone() })
        .collect();
    let options = Options::of(replay.system, &args, SPEC, false)?;
    if options.operands.is_empty() {
        if replay.system.is_gnu() {
            replay.print_error(
                "wget: missing URL\nUsage: wget [OPTION]... [URL]...\n\nTry `wget --help' for more options.\n",
            );
            return Ok(1);
        }
        return Ok(replay.system.show_usage());
    }
    report_unsimulated(replay.system, &options.operands);
    let text = options.value("T").or(options.value("connect-timeout")).unwrap_or("");
    let limit = duration(text).filter(|limit| *limit > Duration::ZERO && !text.is_empty());
    let download = Download {
        quiet: options.has("q"),
        limit: limit.unwrap_or(Duration::from_secs(READ_TIMEOUT_SECONDS)),
        options,
    };
    let mut code = 0;
    for address in download.options.operands.clone() {
        let result = if replay.system.is_gnu() {
            download.gnu(replay, &address)?
        } else {
            download.busybox(replay, &address)?
        };
        if result == NETWORK_FAILURE && download.options.value("t").is_some_and(|tries| tries != "1") {
            replay.system.ignore("--tries");
        }
        code = if result == 0 { code } else { result };
        if code != 0 && !replay.system.is_gnu() {
            break;
        }
    }
    Ok(code)
}

/// Reports the proxies and the protocols that a real client would use for these URLs.
pub(super) fn report_unsimulated(system: &mut System<'_>, urls: &[String]) {
    for variable in ["http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"] {
        if system.env(variable).is_some_and(|proxy| !proxy.is_empty()) {
            system.ignore(&format!("${variable}"));
        }
    }

    for (scheme, _) in urls.iter().filter_map(|url| url.split_once("://")) {
        if scheme.chars().all(char::is_alphabetic) && !matches!(scheme, "http" | "https") {
            system.assume(format!("`{scheme}://` of {}", system.tool()), "fail");
        }
    }
}

impl Download {
    fn note(&self, replay: &mut Replay<'_, '_>, text: &str) {
        if !self.quiet {
            replay.print_error(text);
        }
    }

    fn busybox(&self, replay: &mut Replay<'_, '_>, address: &str) -> Result<i32, Stop> {
        let mut url = match Url::parse(address) {
            Ok(url) => url,
            Err(_) => return Ok(replay.fail(format!("not an http or ftp url: {address}"))),
        };
        for _ in 0..16 {
            let host = url.host.trim_matches(['[', ']']).to_owned();
            let found = match lookup(replay, &host, Some(self.limit))? {
                Ok(found) => found.data,
                Err(NetError::TimedOut) if self.options.has("T") => return Ok(replay.fail("download timed out")),
                Err(_) => return Ok(replay.fail(format!("bad address '{host}'"))),
            };
            self.note(replay, &format!("Connecting to {} ({found}:{})\n", url.authority(), url.port));
            if url.scheme == "https" && !self.options.has("no-check-certificate") {
                replay.fail("note: TLS certificate validation not implemented");
            }
            let reply = match self.fetch(replay, &url, &found, "Wget")? {
                Ok(reply) => reply,
                Err(NetError::TimedOut) => return Ok(replay.fail("download timed out")),
                Err(error) => {
                    let why = error_text(&error);
                    return Ok(replay.fail(format!("can't connect to remote host ({found}): {why}")));
                }
            };
            let first = format!("HTTP/1.1 {} {}", reply.status, reason(reply.status));
            if self.options.has("S") {
                let headers: String =
                    reply.list_sent_headers().map(|(name, value)| format!("  {name}: {value}\n")).collect();
                replay.print_error(format!("  {first}\n{headers}"));
            }
            if let Some(location) = location(&reply) {
                url = match url.join(location) {
                    Ok(url) => url,
                    Err(_) => return Ok(replay.fail(format!("not an http or ftp url: {location}"))),
                };
                continue;
            }
            if !matches!(reply.status, 200..=204 | 300..=399) {
                return Ok(replay.fail(format!("server returned error: {first}")));
            }
            if self.options.has("spider") {
                self.note(replay, "remote file exists\n");
                return Ok(0);
            }
            return Ok(self.save_busybox(replay, &url, &reply));
        }
        Ok(replay.fail("too many redirections"))
    }

    fn save_busybox(&self, replay: &mut Replay<'_, '_>, url: &Url, reply: &HttpReply) -> i32 {
        let target = self.target(url);
        replay.system.pass_notice(reply, (target != "-").then_some(&target));
        if target == "-" {
            self.note(replay, "writing to stdout\n");
            replay.print(&reply.body);
            self.note(replay, &progress("-", reply.body.len()));
            self.note(replay, "written to stdout\n");
            return 0;
        }
        let fresh = !self.options.has("O") && replay.system.files().exists(&target);
        if fresh {
            return replay.fail(format!("can't open '{target}': File exists"));
        }
        self.note(replay, &format!("saving to '{target}'\n"));
        if let Err(error) = replay.system.files().write(&target, &reply.body) {
            return replay.fail(format!("can't open '{target}': {error}"));
        }
        let name = target.rsplit('/').next().unwrap_or(&target);
        self.note(replay, &progress(name, reply.body.len()));
        self.note(replay, &format!("'{target}' saved\n"));
        0
    }

    /// The file to be written; `-` is standard output.
    fn target(&self, url: &Url) -> String {
        if let Some(file) = self.options.value("O") {
            return file.to_owned();
        }
        let name = url.path.rsplit('/').next().filter(|name| !name.is_empty()).unwrap_or("index.html");
        match self.options.value("P") {
            Some(folder) => format!("{}/{name}", folder.trim_end_matches('/')),
            None => name.to_owned(),
        }
    }

    fn fetch(
        &self,
        replay: &mut Replay<'_, '_>,
        url: &Url,
        address: &str,
        agent: &str,
    ) -> Result<Result<HttpReply, NetError>, Stop> {
        let mut headers = vec![
            ("Host".to_owned(), url.authority()),
            ("User-Agent".to_owned(), self.options.value("U").unwrap_or(agent).to_owned()),
            ("Connection".to_owned(), "close".to_owned()),
        ];
        for header in self.options.values("header") {
            let (name, value) = header.split_once(':').unwrap_or((header, ""));
            headers.retain(|(it, _)| !it.eq_ignore_ascii_case(name));
            headers.push((name.to_owned(), value.trim().to_owned()));
        }
        let insecure = self.options.has("no-check-certificate") || !replay.system.is_gnu();
        if url.scheme == "https" {
            headers.extend(trust(replay.system, insecure, self.options.value("ca-certificate")));
        }
        if !is_address(&url.host) {
            headers.push((":address".to_owned(), address.to_owned()));
        }
        let mut body =
            self.options.value("post-data").or(self.options.value("body-data")).map(|text| text.as_bytes().to_vec());
        if let Some(path) = self.options.value("post-file") {
            body = replay.system.files().read(path).ok();
        }
        let plain = if self.options.has("spider") && replay.system.is_gnu() { "HEAD" } else { "GET" };
        let method = self.options.value("method").unwrap_or(if body.is_some() { "POST" } else { plain });
        let request = || Request::Http(url.request(method, headers.clone(), body.clone().unwrap_or_default()));
        Ok(match replay.ask(Some(self.limit), request)? {
            Some(Reply::Http(reply)) => Ok(reply),
            Some(Reply::Failed(error)) => Err(error),
            _ => Err(NetError::TimedOut),
        })
    }

    fn gnu(&self, replay: &mut Replay<'_, '_>, address: &str) -> Result<i32, Stop> {
        let mut url = match Url::parse(address) {
            Ok(url) => url,
            Err(scheme) => {
                replay.print_error(format!("{address}: Unsupported scheme '{scheme}'.\n"));
                return Ok(1);
            }
        };
        let time = |replay: &mut Replay<'_, '_>| {
            let clock = replay.clock();
            local_stamp(replay.system, clock, "%Y-%m-%d %H:%M:%S")
        };
        for _ in 0..20 {
            let started = time(replay);
            let full = format!("{}://{}{}", url.scheme, url.authority(), url.path);
            self.note(replay, &format!("--{started}--  {full}\n"));
            let place = if is_address(&url.host) { format!("{}:{}", url.host, url.port) } else { String::new() };
            if place.is_empty() {
                self.note(replay, &format!("Resolving {0} ({0})... ", url.host));
            }
            let found = match lookup(replay, &url.host, Some(self.limit))? {
                Ok(found) => found.data,
                Err(error) => {
                    let why = if error == NetError::NotFound {
                        "Name or service not known"
                    } else {
                        "Temporary failure in name resolution"
                    };
                    self.note(replay, &format!("failed: {why}.\n"));
                    return Ok(replay.fail(format!("unable to resolve host address '{}'", url.host)).max(4));
                }
            };
            if place.is_empty() {
                self.note(replay, &format!("{found}\nConnecting to {0} ({0})|{found}|:{1}... ", url.host, url.port));
            } else {
                self.note(replay, &format!("Connecting to {place}... "));
            }
            let reply = match self.fetch(replay, &url, &found, "Wget/1.21.3")? {
                Ok(reply) => reply,
                Err(error) => {
                    self.note(replay, &format!("failed: {}.\n", error_text(&error)));
                    return Ok(if matches!(error, NetError::Certificate(_)) { 5 } else { 4 });
                }
            };
            let status = format!("{} {}", reply.status, reason(reply.status));
            self.note(replay, &format!("connected.\nHTTP request sent, awaiting response... {status}\n"));
            if let Some(location) = location(&reply) {
                self.note(replay, &format!("Location: {location} [following]\n"));
                match url.join(location) {
                    Ok(next) => url = next,
                    Err(_) => return Ok(1),
                }
                continue;
            }
            if reply.status >= 400 {
                let now = time(replay);
                self.note(replay, &format!("{now} ERROR {}: {}.\n\n", reply.status, reason(reply.status)));
                return Ok(8);
            }
            let kind = header(&reply, "Content-Type")
                .map_or(String::new(), |kind| format!(" [{}]", kind.split(';').next().unwrap_or(kind)));
            let length = header(&reply, "Content-Length").map_or(reply.body.len().to_string(), str::to_owned);
            self.note(replay, &format!("Length: {length}{kind}\n"));
            if self.options.has("spider") {
                self.note(replay, "Remote file exists and could contain further links,\nbut recursion is disabled -- not retrieving.\n\n");
                return Ok(0);
            }
            let target = self.target(&url);
            replay.system.pass_notice(&reply, (target != "-").then_some(&target));
            let shown = if target == "-" { "STDOUT".to_owned() } else { format!("'{target}'") };
            self.note(replay, &format!("Saving to: {shown}\n\n"));
            if target == "-" {
                replay.print(&reply.body);
            } else if let Err(error) = replay.system.files().write(&target, &reply.body) {
                replay.print_error(format!("{target}: {error}\n"));
                return Ok(3);
            }
            let now = time(replay);
            let size = reply.body.len();
            let done = if target == "-" { "written to stdout".to_owned() } else { format!("'{target}' saved") };
            self.note(
                replay,
                &format!("     0K {:<50} 100%  0.00 =0s\n\n{now} (0.00 B/s) - {done} [{size}/{size}]\n\n", ""),
            );
            return Ok(0);
        }
        replay.print_error("20 redirections exceeded.\n");
        Ok(8)
    }
}

/// The headers that say how the server's certificate is checked.
pub(super) fn trust(system: &mut System<'_>, insecure: bool, authority: Option<&str>) -> Vec<(String, String)> {
    if insecure {
        return vec![(":insecure".to_owned(), String::new())];
    }
    let named = ["CURL_CA_BUNDLE", "SSL_CERT_FILE"].into_iter().find_map(|name| system.vars().get(name));
    let named = named.map(|path| path.to_string());
    let text = authority.or(named.as_deref()).and_then(|path| system.files().read(path).ok());
    vec![(":cacert".to_owned(), text.map_or(String::new(), |text| String::from_utf8_lossy(&text).into_owned()))]
}

pub(super) fn header<'a>(reply: &'a HttpReply, name: &str) -> Option<&'a str> {
    reply.headers.iter().find(|(it, _)| it.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

/// Where a reply redirects to.
pub(super) fn location(reply: &HttpReply) -> Option<&str> {
    header(reply, "Location").filter(|_| matches!(reply.status, 301 | 302 | 303 | 307 | 308))
}

fn error_text(error: &NetError) -> String {
    match error {
        NetError::NotFound | NetError::Unreachable => "No route to host".into(),
        NetError::NoServer => "Network is unreachable".into(),
        NetError::Refused => "Connection refused".into(),
        NetError::TimedOut => "Connection timed out".into(),
        NetError::Reset => "Connection reset by peer".into(),
        NetError::Certificate(why) => why.clone(),
        NetError::NotTls => "Unable to establish SSL connection".into(),
    }
}

/// The last state of busybox's progress bar.
fn progress(name: &str, size: usize) -> String {
    let size =
        if size < 100_000 { format!("{size:5}") } else { format!("{:>5}", human_busybox(size as u64).to_lowercase()) };
    format!("{name:<20.20} 100% |{}| {size}  0:00:00 ETA\n", "*".repeat(32))
}
