//! How many session checks per second does a node answer, compared with a bare hyper server?
//!
//! The checks are `GET /profile`, and the forward-auth requests of Caddy and Traefik. The bare
//! route runs in the same accept loop, on as many threads, and returns the same response without
//! any lookup. So the difference is the cost of cookie, session, user, access rules, route table
//! and metrics. The last rows compare the tokens of an AI agent and of a machine with a cookie, for
//! the same request to an MCP server. If `wrk` is installed, it measures the ratios again.

mod kit;

use std::net::SocketAddr;

use kit::bare::{self, BareResponse};
use kit::checks::{self, CHECKS};
use kit::child::{self, BenchProcess};
use kit::figures::median;
use kit::load::{self, HttpLoad, LoadMeasurement, LoadUser};
use kit::node::{self, Node, ScratchDir};
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use kit::wrk;

const ROUNDS: usize = 7;
const ROUND_MILLIS: u64 = 1_200;
const CONNECTIONS: [usize; 2] = [32, 64];

/// A request to an MCP server, without its credential.
const MCP_CHECK: &str = "GET /api/authz/forward-auth?authorization=copy HTTP/1.1\r\nhost: localhost\r\naccept: */*\r\n\
     x-forwarded-method: POST\r\nx-forwarded-proto: https\r\nx-forwarded-host: tools.example.com\r\n\
     x-forwarded-uri: /mcp\r\nx-forwarded-for: 203.0.113.7\r\n";
/// The secret of PKCE, and the rest of an agent's authorization request (RFC 7636, appendix B).
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const AUTHORIZATION: &str = "redirect_uri=http://127.0.0.1:9/&resource=https://tools.example.com/mcp&response_type=code\
     &code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256";

fn main() {
    match child::role().as_deref() {
        Some(load::ROLE) => load::run_child(),
        Some(bare::ROLE) => bare::run_child(),
        _ => measure(),
    }
}

/// The node or the bare route, with its load and its results.
struct ReadContender {
    pid: u32,
    load: HttpLoad,
    rounds: Vec<ReadRound>,
}

struct ReadRound {
    load: LoadMeasurement,
    /// Processor time of the server per request, in microseconds.
    cpu_us: f64,
}

impl ReadContender {
    fn new(pid: u32, load: HttpLoad) -> Self {
        Self {
            pid,
            load,
            rounds: Vec::new(),
        }
    }

    fn run(&mut self) {
        let before = node::cpu(self.pid);
        let load = self.load.run();
        let cpu_time = node::cpu(self.pid) - before;
        // the processor time includes the warm-up of 300 ms
        let requests = load.per_second * (self.load.millis + 300) as f64 / 1_000.0;
        self.rounds.push(ReadRound {
            load,
            cpu_us: cpu_time.as_micros() as f64 / requests,
        });
    }

    fn median(&self, of: impl Fn(&ReadRound) -> f64) -> f64 {
        median(self.rounds.iter().map(of))
    }

    fn row(&self, name: &str) -> [String; 5] {
        let us = |of: fn(&ReadRound) -> f64| format!("{:.0} us", self.median(of));
        [
            name.to_owned(),
            thousands(self.median(|r| r.load.per_second)),
            us(|r| r.load.p50_us),
            us(|r| r.load.p99_us),
            format!("{:.2} us", self.median(|r| r.cpu_us)),
        ]
    }
}

fn measure() {
    print_title(
        "session_read: authenticated GET /profile and forward-auth, compared with a bare hyper server",
    );
    let scratch = ScratchDir::new("session_read");
    let node = Node::with(&scratch.path("node"), &checks::SETTINGS);
    checks::allow_readers(&scratch.path("node"));
    let cookies = checks::sign_in_readers(node.address, CONNECTIONS[0]);
    let mut table = Table::new(&[
        "check, connections",
        "requests/s",
        "p50",
        "p99",
        "server CPU/request",
    ]);
    let mut ratios = Vec::new();
    for (name, request) in CHECKS {
        let request = |cookie: &String| format!("{request}cookie: {cookie}\r\n\r\n");
        let users: Vec<LoadUser> = cookies
            .iter()
            .map(|cookie| LoadUser::of_request(node.address, request(cookie)).0)
            .collect();
        let (user, head) = LoadUser::of_request(node.address, request(&cookies[0]));
        assert!(head.starts_with("http/1.1 200"), "{head}");
        let mut bare_process =
            BenchProcess::start(bare::ROLE, &BareResponse::new(&head, &user.body));
        let bare: SocketAddr = bare_process.receive();
        let (bare_user, bare_head) = LoadUser::of_request(bare, request(&cookies[0]));
        assert_eq!(
            comparable_lines(&bare_head),
            comparable_lines(&head),
            "the responses differ"
        );
        // the bare route gets the same requests, but always returns the response for one user
        let bare_users: Vec<LoadUser> = users
            .iter()
            .map(|user| LoadUser {
                request: user.request.clone(),
                ..bare_user.clone()
            })
            .collect();
        if wrk::is_installed() {
            let rate = |address| wrk::measure_rate(address, &user.request, CONNECTIONS[0]);
            let ratio = median((0..kit::rounds(ROUNDS)).map(|_| rate(node.address) / rate(bare)));
            ratios.push((format!("{name}: node / bare, with wrk"), ratio));
        }
        for connections in CONNECTIONS {
            let load = |address, users: &Vec<LoadUser>| {
                let users = users.clone();
                HttpLoad {
                    address,
                    users,
                    connections,
                    millis: ROUND_MILLIS,
                }
            };
            let mut sides = [
                ReadContender::new(node.pid(), load(node.address, &users)),
                ReadContender::new(bare_process.pid(), load(bare, &bare_users)),
            ];
            for round in 0..kit::rounds(ROUNDS) {
                // alternate the order, because the first run can affect the second
                sides[round % 2].run();
                sides[1 - round % 2].run();
            }
            let [ours, bare] = &sides;
            table.row(ours.row(&format!("{name}, {connections}")));
            table.row(bare.row(&format!("{name}, {connections}, bare")));
            let rounds = ours.rounds.iter().zip(&bare.rounds);
            let ratio =
                median(rounds.map(|(ours, bare)| ours.load.per_second / bare.load.per_second));
            ratios.push((
                format!("{name}: node / bare, {connections} connections"),
                ratio,
            ));
        }
    }
    let allow = [
        "settings",
        "allow",
        "tools.example.com/mcp",
        "--everyone",
        "--agents",
        "--clients",
        "bench",
    ];
    let setup = node::single_setup(&scratch.path("node"), &[]);
    let machine = setup.done(&["app", "add", "bench", "--machine", "--json"]);
    let secret = read_after(&machine.replace(' ', ""), "\"client_secret\":\"");
    setup.done(&allow);
    let [agent_cost, machine_cost] = compare_tokens(&node, &cookies, &secret, &mut table);
    table.print();
    for (what, ratio) in ratios {
        print_target(&what, ratio, TargetBound::AtLeast(0.85));
    }
    print_target(
        "MCP: CPU with an agent's token / with a cookie",
        agent_cost,
        TargetBound::AtMost(1.2),
    );
    print_target(
        "MCP: CPU with a machine's token / with a cookie",
        machine_cost,
        TargetBound::AtMost(1.3),
    );
}

/// Adds the rows for a cookie, an agent's token and a machine's token. Returns the processor times of both tokens
/// relative to the cookie.
fn compare_tokens(node: &Node, cookies: &[String], secret: &str, table: &mut Table) -> [f64; 2] {
    let contender = |credential: &dyn Fn(&str) -> String| {
        let user = |cookie: &String| {
            let request = format!("{MCP_CHECK}{}\r\n\r\n", credential(cookie));
            let (user, head) = LoadUser::of_request(node.address, request);
            assert!(head.starts_with("http/1.1 200"), "{head}");
            user
        };
        let load = HttpLoad {
            address: node.address,
            users: cookies.iter().map(user).collect(),
            connections: CONNECTIONS[0],
            millis: ROUND_MILLIS,
        };
        ReadContender::new(node.pid(), load)
    };
    let mut sides = [
        contender(&|cookie| format!("cookie: {cookie}")),
        contender(&|cookie| {
            format!(
                "authorization: Bearer {}",
                allow_agent(node.address, cookie)
            )
        }),
        contender(&|_| {
            format!(
                "authorization: Bearer {}",
                fetch_machine_token(node.address, secret)
            )
        }),
    ];
    for round in 0..kit::rounds(ROUNDS) {
        for side in 0..sides.len() {
            sides[(round + side) % 3].run();
        }
    }
    let [cookie, agent, machine] = &sides;
    for (side, credential) in [
        (cookie, "cookie"),
        (agent, "agent's token"),
        (machine, "machine's token"),
    ] {
        table.row(side.row(&format!("MCP, {}, {credential}", CONNECTIONS[0])));
    }
    [agent, machine].map(|side| {
        let rounds = side.rounds.iter().zip(&cookie.rounds);
        median(rounds.map(|(token, cookie)| token.cpu_us / cookie.cpu_us))
    })
}

/// The text between `start` and the next quote or ampersand.
fn read_after(text: &str, start: &str) -> String {
    let (_, rest) = text
        .split_once(start)
        .unwrap_or_else(|| panic!("{start} is missing: {text}"));
    rest.split(['"', '&']).next().unwrap_or_default().to_owned()
}

fn fetch_machine_token(address: SocketAddr, secret: &str) -> String {
    let form = format!("grant_type=client_credentials&client_id=bench&client_secret={secret}");
    let request = node::post("/oauth/token", &form, "close")
        .replace("application/json", "application/x-www-form-urlencoded");
    let reply = node::reply(address, &request).expect("read the response");
    read_after(&reply, "\"access_token\":\"")
}

/// Registers an agent, and lets the user with these cookies allow it. Returns its access token.
fn allow_agent(address: SocketAddr, cookie: &str) -> String {
    let read_after = |request: &str, start: &str| {
        read_after(
            &node::reply(address, request).expect("read the response"),
            start,
        )
    };
    let head = format!("HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncookie: {cookie}\r\n");
    let post = |path: &str, form: &str| {
        let length = form.len();
        format!(
            "POST {path} {head}content-type: application/x-www-form-urlencoded\r\ncontent-length: {length}\r\n\r\n{form}"
        )
    };
    let registration = r#"{"client_name":"Bench agent","redirect_uris":["http://127.0.0.1/"]}"#;
    let id = read_after(
        &node::post("/oauth/register", registration, "close"),
        "\"client_id\":\"",
    );
    let query = format!("client_id={id}&{AUTHORIZATION}");
    let consent = read_after(
        &format!("GET /oauth/authorize?{query} {head}\r\n"),
        "name=\"consent\" value=\"",
    );
    let code = read_after(
        &post(
            "/consent",
            &format!("{query}&consent={consent}&answer=allow"),
        ),
        "?code=",
    );
    let exchange =
        format!("{query}&grant_type=authorization_code&code={code}&code_verifier={VERIFIER}");
    read_after(&post("/oauth/token", &exchange), "\"access_token\":\"")
}

/// The lines of a response in a defined order, without the date.
fn comparable_lines(reply: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = reply
        .lines()
        .filter(|line| !line.starts_with("date: "))
        .collect();
    lines.sort_unstable();
    lines
}
