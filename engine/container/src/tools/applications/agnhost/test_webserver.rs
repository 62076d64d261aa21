//! `agnhost test-webserver`: serves the files of its container.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/test-webserver; go net/http fs.go.
//! Left out, with the assumption `program-feature`: ranges.

use super::command_line::{Given, INT, flag};
use super::go_http::{self, LISTENS, error, escaped, not_found, sniffed, written};
use crate::files::FileKind;
use crate::tools::applications::server::{Answer, Server, Start, decoded, http_time, path, typed};
use crate::{Errno, HttpReply, HttpRequest, Signal, System};

const HEADERS: [(&str, &str); 5] = [
    ("Access-Control-Allow-Credentials", "true"),
    (
        "Access-Control-Allow-Headers",
        "DNT,X-Mx-ReqToken,Keep-Alive,User-Agent,X-Requested-With,Cache-Control,Content-Type",
    ),
    ("Access-Control-Allow-Methods", "GET, POST, OPTIONS"),
    ("Access-Control-Allow-Origin", "*"),
    ("Cache-Control", "private"),
];

#[derive(Clone, Debug)]
pub(super) struct TestWebserver;

impl Server for TestWebserver {
    fn start(system: &mut System<'_>) -> Result<(Self, Start), i32> {
        let given = Given::read(system, &[flag("port", INT)], 0)?;
        let port = go_http::port(system, given.number("port", 80))?;
        Ok((TestWebserver, Start { ports: vec![port], after: LISTENS, ..Start::default() }))
    }

    fn reply(&mut self, system: &mut System<'_>, request: &HttpRequest) -> Answer {
        let mut reply = file(system, &decoded(path(request))).unwrap_or_else(|why| match why {
            Errno::Denied => error(403, "403 Forbidden"),
            _ => not_found(),
        });
        reply.headers.extend(HEADERS.map(|(name, value)| (name.to_owned(), value.to_owned())));
        Answer::Reply(go_http::sent(system, request, reply))
    }

    fn signal(&mut self, _: &mut System<'_>, _: Signal) -> Option<i32> {
        Some(2)
    }
}

fn file(system: &mut System<'_>, path: &str) -> Result<HttpReply, Errno> {
    if path.ends_with("/index.html") {
        return Ok(moved("./".to_owned()));
    }
    let bare = path.trim_end_matches('/');
    let name = bare.rsplit('/').next().unwrap_or_default();
    let stat = system.files().stat(if bare.is_empty() { "/" } else { bare })?;
    let mut reply = match (stat.kind == FileKind::Directory, path.ends_with('/')) {
        (true, false) => return Ok(moved(format!("{name}/"))),
        (false, true) => return Ok(moved(format!("../{name}"))),
        (false, false) => content(system, path)?,
        (true, true) => content(system, &format!("{path}index.html")).or_else(|_| listing(system, path))?,
    };
    reply.headers.push(("Last-Modified".to_owned(), http_time(stat.modified)));
    Ok(reply)
}

fn moved(target: String) -> HttpReply {
    let mut reply = written(301, "");
    reply.headers.push(("Location".to_owned(), target));
    reply
}

fn content(system: &mut System<'_>, path: &str) -> Result<HttpReply, Errno> {
    let content = system.files().read(path)?;
    let kind = match path.rsplit_once('.').map_or("", |(_, ending)| ending) {
        "css" => "text/css; charset=utf-8",
        "htm" | "html" => "text/html; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "json" => "application/json",
        "svg" => "image/svg+xml",
        "xml" => "text/xml; charset=utf-8",
        _ => sniffed(&content),
    };
    let mut reply = typed(200, kind, content);
    reply.headers.push(("Accept-Ranges".to_owned(), "bytes".to_owned()));
    Ok(reply)
}

fn listing(system: &mut System<'_>, path: &str) -> Result<HttpReply, Errno> {
    let mut names = system.files().list(path)?;
    names.sort_unstable();
    let mut page = "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n<pre>\n".to_owned();
    for name in names {
        let folder = system.files().lstat(&format!("{path}{name}")).is_ok_and(|it| it.kind == FileKind::Directory);
        let name = escaped(&name) + if folder { "/" } else { "" };
        page.push_str(&format!("<a href=\"{}\">{name}</a>\n", name.replace(' ', "%20")));
    }
    Ok(written(200, page + "</pre>\n"))
}
