//! Services: an echo server, WSGI, PHP and Node respond with the request headers that they receive.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::fixtures::processes::free_address;
use crate::kit::process::Process;
use crate::kit::wait::until;

/// A running service that responds with its request headers.
pub struct HeaderEchoService {
    pub name: &'static str,
    pub address: String,
    _process: Option<Process>,
    _dir: Option<TempDir>,
}

const WSGI: &str = r#"
import sys
from wsgiref.simple_server import make_server
def app(environ, start_response):
    lines = ['%s: %s\n' % (name, value) for name, value in environ.items() if name.startswith('HTTP_')]
    start_response('200 OK', [('Content-Type', 'text/plain')])
    return [''.join(lines).encode('latin-1')]
make_server('127.0.0.1', int(sys.argv[1]), app).serve_forever()
"#;

const PHP: &str = r#"<?php
header('Content-Type: text/plain');
foreach ($_SERVER as $name => $value) { if (strpos($name, 'HTTP_') === 0) { echo "$name: $value\n"; } }
"#;

const NODE: &str = r#"
require('http').createServer((request, reply) => {
  const raw = request.rawHeaders;
  for (let at = 0; at < raw.length; at += 2) reply.write(raw[at] + ': ' + raw[at + 1] + '\n');
  reply.end();
}).listen(+process.argv[2], '127.0.0.1');
"#;

impl HeaderEchoService {
    /// Starts a service that responds with the unchanged request head.
    pub fn echo() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("bind a free port");
        let address = listener.local_addr().expect("read the address").to_string();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                std::thread::spawn(move || echo(stream));
            }
        });
        Self {
            name: "an echo",
            address,
            _process: None,
            _dir: None,
        }
    }

    pub fn wsgi() -> Self {
        Self::run("WSGI", "python3", ("app.py", WSGI), |file, address| {
            vec![file, port(&address)]
        })
    }

    pub fn php() -> Self {
        Self::run("PHP", "php", ("app.php", PHP), |file, address| {
            vec!["-S".to_owned(), address, file]
        })
    }

    pub fn node() -> Self {
        Self::run("Node", "node", ("app.js", NODE), |file, address| {
            vec![file, port(&address)]
        })
    }

    fn run(
        name: &'static str,
        program: &str,
        (file, text): (&str, &str),
        args: impl Fn(String, String) -> Vec<String>,
    ) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join(file);
        let address = free_address();
        std::fs::write(&path, text).expect("write the file");
        let args = args(path.display().to_string(), address.clone());
        let mut command = Command::new(program);
        command
            .args(args)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let process = command
            .spawn()
            .map(Process::killed_on_drop)
            .unwrap_or_else(|e| panic!("{program}: {e}\nhint: install it, as tests/all does"));
        until("the service listens", || {
            TcpStream::connect(&address).is_ok()
        });
        Self {
            name,
            address,
            _process: Some(process),
            _dir: Some(dir),
        }
    }
}

fn port(address: &str) -> String {
    address.split_once(':').expect("read the port").1.to_owned()
}

fn echo(mut stream: TcpStream) {
    let mut head = Vec::new();
    let mut buffer = [0; 4096];
    while !head.windows(4).any(|four| four == b"\r\n\r\n") {
        match stream.read(&mut buffer) {
            Ok(length @ 1..) => head.extend_from_slice(&buffer[..length]),
            _ => return,
        }
    }
    let body = String::from_utf8_lossy(&head).into_owned();
    let length = body.len();
    let _ = write!(
        stream,
        "HTTP/1.1 200 OK\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
    );
}

/// Returns the identity headers that a service received, in any spelling that a service might
/// accept, sorted. An empty `Remote-Jwt` is left out, as nginx does.
pub fn remote(body: &str) -> Vec<(String, String)> {
    let headers = body.lines().filter_map(|line| {
        line.split_once(": ")
            .or_else(|| line.strip_suffix(':').map(|n| (n, "")))
    });
    let headers = headers.map(|(name, value)| {
        let name = name.to_lowercase().replace(['_', '.'], "-");
        (
            name.trim_prefix("http-").to_owned(),
            value.trim().to_owned(),
        )
    });
    let mut remote: Vec<_> = headers
        .filter(|(name, value)| {
            name.starts_with("remote-") && (name != "remote-jwt" || !value.is_empty())
        })
        .collect();
    remote.sort();
    remote
}
