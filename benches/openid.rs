//! How many authorizations and token checks per second does a node answer, compared with
//! oidc-provider?
//!
//! In an authorization, the browser of a signed-in user brings the request of an app, and the app
//! exchanges the code for tokens. In a token check, an app asks to whom an access token belongs.
//! The node writes each new grant to its disk. The peer, oidc-provider for Node, keeps everything
//! in memory (`kit/openid_provider.cjs`).

mod kit;

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use kit::child::{self, BenchProcess};
use kit::figures::{Histogram, median};
use kit::load::{self, HttpLoad, LoadMeasurement, LoadUser, MeasuredSpan};
use kit::node::{self, Node, ScratchDir};
use kit::script::{self, NodeScript};
use kit::shared::node::NodeSetup;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

/// `ROUNDS=1` gives a quick result.
const ROUNDS: usize = 5;
const ROUND_MILLIS: u64 = 1_500;
const WARM_UP: Duration = Duration::from_millis(300);
/// Signed-in users. Each has one connection, and sends one request after another.
const USERS: usize = 16;
const AUTHORIZE: &str = "authorize";
/// No server listens here: the bench reads the code from the redirect.
const CALLBACK: &str = "http://localhost:9/callback";

fn main() {
    match child::role().as_deref() {
        Some(load::ROLE) => load::run_child(),
        Some(AUTHORIZE) => run_authorizations(),
        _ => measure(),
    }
}

/// A provider, the app `bench`, and the users who are signed in.
#[derive(Clone, Serialize, Deserialize)]
struct ProviderUnderLoad {
    address: SocketAddr,
    /// The value of the app's header `Authorization`.
    authorization: String,
    /// The cookies of each user.
    cookies: Vec<String>,
}

impl ProviderUnderLoad {
    fn new(address: SocketAddr, secret: &str, cookies: Vec<String>) -> Self {
        let authorization = format!(
            "Basic {}",
            BASE64_STANDARD.encode(format!("bench:{secret}"))
        );
        Self {
            address,
            authorization,
            cookies,
        }
    }

    /// A request of the app.
    fn app_request(&self, path: &str, form: &str) -> String {
        let authorization = &self.authorization;
        let length = form.len();
        format!(
            "POST {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: {authorization}\r\n\
             content-type: application/x-www-form-urlencoded\r\ncontent-length: {length}\r\n\r\n{form}"
        )
    }

    /// Signs a user in to the app. Returns the access token.
    async fn authorize(&self, connection: &mut HttpConnection, cookie: &str) -> String {
        let query =
            format!("client_id=bench&redirect_uri={CALLBACK}&response_type=code&scope=openid");
        let request = format!(
            "GET /oauth/authorize?{query} HTTP/1.1\r\nhost: localhost\r\ncookie: {cookie}\r\n\r\n"
        );
        let (head, _) = connection.send(&request).await;
        let (_, code) = head
            .split_once("?code=")
            .unwrap_or_else(|| panic!("there is no code: {head}"));
        let code = code
            .split(['&', '\r'])
            .next()
            .expect("find the end of the code");
        let form = format!("grant_type=authorization_code&code={code}&redirect_uri={CALLBACK}");
        let (head, body) = connection
            .send(&self.app_request("/oauth/token", &form))
            .await;
        let tokens: Value =
            serde_json::from_str(&body).unwrap_or_else(|e| panic!("{e}: {head}{body}"));
        tokens["access_token"]
            .as_str()
            .unwrap_or_else(|| panic!("there is no token: {body}"))
            .to_owned()
    }

    /// The load of an app that checks the token of each user again and again.
    fn token_checks(&self) -> HttpLoad {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("create a runtime");
        let check = |cookie: &String| {
            let token = runtime.block_on(async {
                let mut connection = HttpConnection::open(self.address).await;
                self.authorize(&mut connection, cookie).await
            });
            let request = self.app_request("/oauth/introspect", &format!("token={token}"));
            let (user, head) = LoadUser::of_request(self.address, request);
            assert!(user.body.contains("\"active\":true"), "{head}{}", user.body);
            user
        };
        let users = self.cookies.iter().map(check).collect();
        HttpLoad {
            address: self.address,
            users,
            connections: USERS,
            millis: ROUND_MILLIS,
        }
    }
}

/// A keep-alive connection.
struct HttpConnection(BufReader<TcpStream>);

impl HttpConnection {
    async fn open(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address)
            .await
            .expect("connect to the server");
        stream.set_nodelay(true).expect("set TCP_NODELAY");
        Self(BufReader::new(stream))
    }

    /// Sends a request. Returns the head and the body of the response.
    async fn send(&mut self, request: &str) -> (String, String) {
        self.0
            .write_all(request.as_bytes())
            .await
            .expect("send a request");
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            let read = self.0.read_line(&mut head).await.expect("read the head");
            assert_ne!(read, 0, "the connection was closed: {head}");
        }
        let mut headers = head.lines().filter_map(|line| line.split_once(": "));
        let length = headers.find(|(name, _)| name.eq_ignore_ascii_case("content-length"));
        let mut body =
            vec![0; length.map_or(0, |(_, length)| length.parse().expect("parse the length"))];
        self.0.read_exact(&mut body).await.expect("read the body");
        (head, String::from_utf8(body).expect("decode the body"))
    }
}

/// The process that signs users in to the app for one round.
fn run_authorizations() {
    let provider: ProviderUnderLoad = child::read_input();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    child::write_result(&runtime.block_on(async {
        let span = MeasuredSpan::after(WARM_UP, ROUND_MILLIS);
        let users = provider.cookies.iter().map(|cookie| {
            let provider = provider.clone();
            let cookie = cookie.clone();
            tokio::spawn(async move {
                let mut times = Histogram::default();
                let mut connection = HttpConnection::open(provider.address).await;
                while Instant::now() < span.until {
                    let start = Instant::now();
                    provider.authorize(&mut connection, &cookie).await;
                    span.record(&mut times, start);
                }
                times
            })
        });
        span.measure(users.collect()).await
    }));
}

/// Users who are signed in at a new node, and an app.
fn sign_in_at_node(setup: &NodeSetup) -> (ProviderUnderLoad, String) {
    let added = setup.done(&["app", "add", "bench", "--callback", CALLBACK, "--json"]);
    let added: Value = serde_json::from_str(&added).expect("parse the app");
    let secret = added["client_secret"]
        .as_str()
        .expect("read the client secret")
        .to_owned();
    let sign_in = |number: usize| {
        let email = format!("reader{number:02}@example.com");
        node::sign_up(setup.web_address(), &email);
        node::sign_in(setup.web_address(), &email)
    };
    (
        ProviderUnderLoad::new(
            setup.web_address(),
            &secret,
            (0..USERS).map(sign_in).collect(),
        ),
        secret,
    )
}

/// The first line that the peer prints.
#[derive(Deserialize)]
struct PeerReady {
    address: SocketAddr,
    cookies: Vec<String>,
}

fn measure() {
    print_title("openid: authorizations and token checks, compared with oidc-provider");
    let scratch = ScratchDir::new("openid");
    let setup =
        NodeSetup::measured(&scratch.path("node")).with("SOJOURN_USERS_AUTO_APPROVE", "true");
    let _node = Node::of(&setup, &[]);
    let (node, secret) = sign_in_at_node(&setup);
    let Some((_script, line)) = NodeScript::start(
        "openid_provider.cjs",
        &[&USERS.to_string()],
        &[("SECRET", &secret)],
    ) else {
        println!("{}", script::MISSING);
        return;
    };
    let PeerReady { address, cookies } =
        serde_json::from_str(&line).expect("parse the line of the peer");
    let providers = [node, ProviderUnderLoad::new(address, &secret, cookies)];
    // first, because new authorizations replace the oldest tokens of a session
    let loads = providers.each_ref().map(ProviderUnderLoad::token_checks);
    let checks = run_rounds(|side| loads[side].run());
    let authorizations =
        run_rounds(|side| BenchProcess::start(AUTHORIZE, &providers[side]).receive());

    let mut table = Table::new(&["", "per second", "p50", "p99"]);
    for (what, sides) in [
        ("authorizations", &authorizations),
        ("token checks", &checks),
    ] {
        for (name, rounds) in ["node", "oidc-provider"].into_iter().zip(sides) {
            let of = |value: fn(&LoadMeasurement) -> f64| median(rounds.iter().map(value));
            let ms = |us: f64| format!("{:.2} ms", us / 1_000.0);
            let rate = thousands(of(|f| f.per_second));
            table.row([
                format!("{what}, {name}"),
                rate,
                ms(of(|f| f.p50_us)),
                ms(of(|f| f.p99_us)),
            ]);
        }
    }
    table.print();
    for (what, [node, peer], target) in [
        ("authorizations", &authorizations, 1.0),
        ("token checks", &checks, 5.0),
    ] {
        let ratios = node
            .iter()
            .zip(peer)
            .map(|(node, peer)| node.per_second / peer.per_second);
        print_target(
            &format!("{what} per second / oidc-provider's"),
            median(ratios),
            TargetBound::AtLeast(target),
        );
    }
}

/// The measurements of both sides.
fn run_rounds(run: impl Fn(usize) -> LoadMeasurement) -> [Vec<LoadMeasurement>; 2] {
    let rounds = kit::rounds(ROUNDS);
    let mut results = [Vec::new(), Vec::new()];
    for round in 0..rounds {
        // alternate the order, because the first run can affect the second
        for side in [round % 2, 1 - round % 2] {
            results[side].push(run(side));
        }
    }
    results
}
