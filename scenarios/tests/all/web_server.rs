//! A web server on loopback, for the tests of downloads.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, OnceLock};

#[derive(Clone)]
pub struct Server {
    pub url: String,
    /// By path. A request for another path gets no answer.
    pub responses: Arc<Mutex<BTreeMap<String, Vec<u8>>>>,
    /// The git repository at `/org/base.git`.
    pub repository: Arc<OnceLock<PathBuf>>,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    #[expect(clippy::disallowed_methods, reason = "a real server runs beside the program")]
    pub fn start() -> Server {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = Server { url, responses: Arc::default(), repository: Arc::default(), requests: Arc::default() };

        let own = server.clone();
        std::thread::spawn(move || own.serve(&listener));
        server
    }

    fn serve(&self, listener: &TcpListener) {
        let mut unanswered = Vec::new();
        for mut stream in listener.incoming().flatten() {
            let mut reader = BufReader::new(&stream);
            let lines = reader.by_ref().lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { continue };
            self.requests.lock().unwrap().push(path.to_owned());

            let length = head.iter().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
            let mut body = vec![0; length.unwrap_or(0)];
            reader.read_exact(&mut body).unwrap();
            let of_git = self.repository.get().filter(|_| path.starts_with("/org/base.git/"));
            match self.responses.lock().unwrap().get(path).cloned().or_else(|| Some(ask_git(of_git?, &body))) {
                Some(response) => drop(stream.write_all(&response)),
                None => unanswered.push(stream),
            }
        }
    }

    pub fn answer(&self, path: &str, head: &str, body: impl AsRef<[u8]>) {
        let head = format!("HTTP/1.1 {head}\r\nConnection: close\r\n\r\n");
        self.responses.lock().unwrap().insert(path.to_owned(), [head.as_bytes(), body.as_ref()].concat());
    }

    pub fn file(&self, path: &str, body: impl AsRef<[u8]>) {
        self.answer(path, &format!("200 OK\r\nContent-Length: {}", body.as_ref().len()), body);
    }

    pub fn redirect(&self, path: &str, to: &str) {
        self.answer(path, &format!("302 Found\r\nContent-Length: 0\r\nLocation: {to}"), "");
    }

    pub fn requests(&self) -> Vec<String> {
        self.requests.lock().unwrap().clone()
    }
}

/// git's protocol over HTTP: a request without a body asks for the branches and tags.
fn ask_git(repository: &Path, body: &[u8]) -> Vec<u8> {
    let mut git = Command::new("git");
    git.args(["upload-pack", "--stateless-rpc"]).args(body.is_empty().then_some("--advertise-refs")).arg(repository);
    let mut child = git.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(body).unwrap();

    let (kind, start) =
        if body.is_empty() { ("advertisement", "001e# service=git-upload-pack\n0000") } else { ("result", "") };
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: application/x-git-upload-pack-{kind}\r\nConnection: close\r\n\r\n{start}"
    );
    [head.into_bytes(), child.wait_with_output().unwrap().stdout].concat()
}

/// The machine that runs the tests may have a proxy.
pub fn without_proxy(command: &mut Command) -> &mut Command {
    let names = ["http_proxy", "https_proxy", "all_proxy", "no_proxy"];
    names.into_iter().fold(command, |command, name| command.env_remove(name).env_remove(name.to_uppercase()))
}
