//! How many instructions and allocations does a session check take, compared with a bare hyper server?
//!
//! Callgrind counts the checks of `session_read`. The counts show changes that are too small for a
//! rate, although background jobs add a few percent on a slow machine. They leave out the kernel and
//! cache misses, and valgrind hides the processor's SHA instructions: confirm a gain with
//! `session_read`.
//!
//! Forward auth and a request through the built-in proxy are counted with the session cookie, and with
//! the host cookie, which browsers send to apps outside `sessions.domain`. The bare server only sends
//! the same response; it does not proxy. `cargo bench --bench instructions -- proxy` selects rows.
//!
//! The dumps stay in `target/tmp`, for `callgrind_annotate`.

mod kit;

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;

use kit::bare::{self, BareResponse};
use kit::callgrind::{Callgrind, Work};
use kit::checks::{self, CHECKS};
use kit::child::{self, BenchProcess};
use kit::host_cookie::AppHost;
use kit::load::LoadUser;
use kit::node::{self, Node, ScratchDir};
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use kit::upstream;

const CONNECTIONS: usize = 32;
const WARM_UP_REQUESTS: usize = 20 * CONNECTIONS;
const REQUESTS: usize = 500 * CONNECTIONS;
/// The host that the forward auth of [`CHECKS`] asks about.
const GUARDED_HOST: &str = "app.example.com";
const PROXIED_HOST: &str = "wiki.example.com";

#[derive(Clone, Copy)]
enum Check {
    Profile,
    ForwardAuth,
    Proxy,
}

impl Check {
    /// The name, and the request without its cookie.
    fn request(self) -> (&'static str, String) {
        let [profile, forward_auth] = CHECKS.map(|(name, head)| (name, head.to_owned()));
        match self {
            Self::Profile => profile,
            Self::ForwardAuth => forward_auth,
            Self::Proxy => {
                let headers = "user-agent: bench\r\naccept: */*\r\n";
                (
                    "proxy",
                    format!("GET /beers?page=2 HTTP/1.1\r\nhost: {PROXIED_HOST}\r\n{headers}"),
                )
            }
        }
    }

    fn app_host(self) -> Option<AppHost> {
        match self {
            Self::Profile => None,
            Self::ForwardAuth => Some(AppHost::ForwardAuth(GUARDED_HOST)),
            Self::Proxy => Some(AppHost::Proxied(PROXIED_HOST)),
        }
    }
}

/// The work for one kind of request.
struct CheckWork {
    check: Check,
    name: &'static str,
    session_cookie: Work,
    host_cookie: Option<Work>,
    bare: Work,
}

impl CheckWork {
    fn print_targets(&self) {
        let Some(host_cookie) = &self.host_cookie else {
            return;
        };
        match self.check {
            Check::Profile => {}
            Check::ForwardAuth => print_target(
                "forward auth: instructions with the host cookie / with the session cookie",
                host_cookie.instructions / self.session_cookie.instructions,
                TargetBound::AtMost(1.1),
            ),
            Check::Proxy => {
                for (cookie, work) in [("session", &self.session_cookie), ("host", host_cookie)] {
                    print_target(
                        &format!("proxy: instructions with the {cookie} cookie"),
                        work.instructions / REQUESTS as f64,
                        TargetBound::AtMost(72_000.0),
                    );
                }
            }
        }
    }
}

fn main() {
    match child::role().as_deref() {
        Some(bare::ROLE) => bare::run_child(),
        Some(upstream::ROLE) => upstream::run_child(),
        _ => measure(),
    }
}

fn measure() {
    print_title("instructions: the work of one session check, compared with a bare hyper server");
    let dumps = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let scratch = ScratchDir::new("instructions");
    let data = scratch.path("node");
    let mut upstream_process = BenchProcess::start(upstream::ROLE, &());
    let config = write_config(&scratch, upstream_process.receive());
    let mut settings = checks::SETTINGS.to_vec();
    settings.extend([
        ("SOJOURN_CONFIG", config.as_str()),
        ("SOJOURN_PROXY_NETWORKS", "127.0.0.1"),
        ("SOJOURN_WEB_REDIRECT_DOMAINS", GUARDED_HOST),
    ]);
    // hashing the passwords would take minutes under valgrind
    let node = Node::with(&data, &settings);
    let cookies = checks::sign_in_readers(node.address, CONNECTIONS);
    drop(node);
    let mut callgrind = Callgrind::new(dumps.join("callgrind-node"));
    let setup = callgrind.wrap(node::single_setup(&data, &settings));
    let node = Node::of(&setup, &[]);

    let mut results = Vec::new();
    for check in [Check::Profile, Check::ForwardAuth, Check::Proxy] {
        let (name, head) = check.request();
        if !kit::is_selected(name) {
            continue;
        }
        let requests = add_cookies(&head, &cookies);
        let session_cookie = count(&mut callgrind, node.pid(), node.address, &requests);
        let host_cookie = check.app_host().map(|host| {
            let requests = add_cookies(&head, &host.enter_all(node.address, &cookies));
            count(&mut callgrind, node.pid(), node.address, &requests)
        });
        let (user, response_head) = LoadUser::of_request(node.address, requests[0].clone());
        let response = BareResponse::new(&response_head, &user.body);
        let bare = count_bare(
            &dumps.join(format!("callgrind-bare-{name}")),
            &response,
            &requests,
        );
        results.push(CheckWork {
            check,
            name,
            session_cookie,
            host_cookie,
            bare,
        });
    }
    report(&results);
}

/// Writes a configuration file with the proxied app, and returns its path.
fn write_config(scratch: &ScratchDir, upstream: SocketAddr) -> String {
    let file = scratch.path("node.toml");
    let app =
        format!("[apps.app]\nurl = \"http://{PROXIED_HOST}\"\nupstream = \"http://{upstream}\"\n");
    std::fs::write(&file, app).expect("write the settings");
    file.display().to_string()
}

/// One complete request for each cookie.
fn add_cookies(head: &str, cookies: &[String]) -> Vec<String> {
    cookies
        .iter()
        .map(|cookie| format!("{head}cookie: {cookie}\r\n\r\n"))
        .collect()
}

fn report(results: &[CheckWork]) {
    let mut table = Table::new(&[
        "check",
        "instructions",
        "allocations",
        "instructions / bare",
    ]);
    for result in results {
        let CheckWork { name, bare, .. } = result;
        table.row(format_row(name, &result.session_cookie, bare));
        if let Some(work) = &result.host_cookie {
            table.row(format_row(&format!("{name}, host cookie"), work, bare));
        }
        table.row(format_row(&format!("{name}, bare"), bare, bare));
    }
    table.print();
    results.iter().for_each(CheckWork::print_targets);
}

fn count_bare(dump: &Path, response: &BareResponse, requests: &[String]) -> Work {
    let mut callgrind = Callgrind::new(dump.to_owned());
    let mut process =
        BenchProcess::launch(callgrind.command(&child::program()), bare::ROLE, response);
    let address = process.receive();
    count(&mut callgrind, process.pid(), address, requests)
}

/// The work of a server for [`REQUESTS`] requests. Each of `requests` has its own connection.
fn count(callgrind: &mut Callgrind, pid: u32, address: SocketAddr, requests: &[String]) -> Work {
    let mut connections = Vec::new();
    for request in requests {
        let (user, _) = LoadUser::of_request(address, request.clone());
        connections.push((
            TcpStream::connect(address).expect("connect to the server"),
            user,
        ));
    }
    send_requests(&mut connections, WARM_UP_REQUESTS);
    callgrind.count(pid, || send_requests(&mut connections, REQUESTS))
}

/// Keeps all connections busy, so that the server's threads rarely sleep.
fn send_requests(connections: &mut [(TcpStream, LoadUser)], count: usize) {
    for _ in 0..count / connections.len() {
        for (stream, user) in &mut *connections {
            stream
                .write_all(user.request.as_bytes())
                .expect("send a request");
        }
        for (stream, user) in &mut *connections {
            let mut reply = vec![0; user.reply_bytes];
            stream.read_exact(&mut reply).expect("read a response");
            assert!(
                reply.starts_with(b"HTTP/1.1 200"),
                "{}",
                String::from_utf8_lossy(&reply)
            );
        }
    }
}

fn format_row(name: &str, work: &Work, bare: &Work) -> [String; 4] {
    let allocations = if work.allocations > 0.0 {
        format!("{:.1}", work.allocations / REQUESTS as f64)
    } else {
        "no symbols".to_owned()
    };
    [
        name.to_owned(),
        thousands(work.instructions / REQUESTS as f64),
        allocations,
        format!("{:.2}", work.instructions / bare.instructions),
    ]
}
