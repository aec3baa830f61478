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
//! Forward auth is also counted with ten rules and with a thousand: a wildcard, the rule for the guarded host, and
//! rules for other paths and other hosts in equal parts.
//!
//! The dumps stay in `target/tmp`, for `callgrind_annotate`.

mod kit;

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};

use kit::bare::{self, BareResponse};
use kit::callgrind::{Callgrind, Work};
use kit::checks::{self, CHECKS, GUARDED_HOST};
use kit::child::{self, BenchProcess};
use kit::host_cookie::AppHost;
use kit::load::LoadUser;
use kit::node::{self, Node, ScratchDir};
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use kit::upstream;

const CONNECTIONS: usize = 32;
const WARM_UP_REQUESTS: usize = 20 * CONNECTIONS;
const REQUESTS: usize = 500 * CONNECTIONS;

const PROXIED_HOST: &str = "wiki.example.com";
/// The names of the rows with many rules, and the number of rules.
const RULE_COUNTS: [(&str, usize); 2] = [
    ("forward-auth, 10 rules", 10),
    ("forward-auth, 1,000 rules", 1_000),
];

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
                &format!(
                    "{}: instructions with the host cookie / with the session cookie",
                    self.name
                ),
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

/// A node under callgrind, and the cookies of its users.
struct CountedNode {
    node: Node,
    callgrind: Callgrind,
    cookies: Vec<String>,
}

impl CountedNode {
    /// Starts a new node with this configuration file. `name` is that of its data directory and its dumps.
    fn start(scratch: &ScratchDir, name: &str, file: &str) -> Self {
        let data = scratch.path(name);
        let config = data.with_extension("toml").display().to_string();
        std::fs::write(&config, file).expect("write the settings");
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
        let callgrind = Callgrind::new(dump_path(name));
        let setup = callgrind.wrap(node::single_setup(&data, &settings));
        Self {
            node: Node::of(&setup, &[]),
            callgrind,
            cookies,
        }
    }

    fn count(&mut self, requests: &[String]) -> Work {
        count(
            &mut self.callgrind,
            self.node.pid(),
            self.node.address,
            requests,
        )
    }

    fn count_check(&mut self, check: Check, name: &'static str) -> CheckWork {
        let address = self.node.address;
        let (check_name, head) = check.request();
        let requests = add_cookies(&head, &self.cookies);
        let session_cookie = self.count(&requests);
        let host_cookie = check.app_host().map(|host| {
            let requests = add_cookies(&head, &host.enter_all(address, &self.cookies));
            self.count(&requests)
        });
        let (user, response_head) = LoadUser::of_request(address, requests[0].clone());
        let response = BareResponse::new(&response_head, &user.body);
        let bare = count_bare(
            &dump_path(&format!("bare-{check_name}")),
            &response,
            &requests,
        );
        CheckWork {
            check,
            name,
            session_cookie,
            host_cookie,
            bare,
        }
    }
}

fn measure() {
    print_title("instructions: the work of one session check, compared with a bare hyper server");
    let scratch = ScratchDir::new("instructions");
    let mut upstream_process = BenchProcess::start(upstream::ROLE, &());
    let mut node = CountedNode::start(&scratch, "node", &file_with_app(upstream_process.receive()));
    let mut results = Vec::new();
    for check in [Check::Profile, Check::ForwardAuth, Check::Proxy] {
        let (name, _) = check.request();
        if kit::is_selected(name) {
            results.push(node.count_check(check, name));
        }
    }
    drop(node);
    for (name, rules) in RULE_COUNTS {
        if kit::is_selected(name) {
            let mut node =
                CountedNode::start(&scratch, &format!("rules-{rules}"), &file_with_rules(rules));
            results.push(node.count_check(Check::ForwardAuth, name));
        }
    }
    report(&results);
}

fn dump_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("callgrind-{name}"))
}

/// A configuration file with the guarded host and the proxied app.
fn file_with_app(upstream: SocketAddr) -> String {
    format!(
        "access = [{{ host = '{GUARDED_HOST}' }}]\n\
         [apps.app]\nurl = 'http://{PROXIED_HOST}'\nupstream = 'http://{upstream}'\ngroups = []\n"
    )
}

/// A configuration file with this many rules. The one for the whole guarded host admits the readers.
fn file_with_rules(count: usize) -> String {
    let mut file = format!(
        "[[access]]\nhost = '{GUARDED_HOST}'\n[[access]]\nhost = '*.example.com'\ngroups = ['staff']\n"
    );
    for number in 2..count {
        let target = if number.is_multiple_of(2) {
            format!("host = '{GUARDED_HOST}'\npath = '/page{number}'")
        } else {
            format!("host = 'app{number}.example.com'")
        };
        file += &format!("[[access]]\n{target}\ngroups = ['staff']\n");
    }
    file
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
