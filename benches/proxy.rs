//! How many signed-in requests per second reach a service through the built-in proxy, compared with
//! nginx and Caddy that ask the same node, and with oauth2-proxy?
//!
//! All pass the requests to one upstream, which answers with 1 KiB and only if a header names the user.
//! nginx and Caddy run with the files in `cluster/examples`. nginx also gets a worker for each core, and
//! keeps its connections to the upstream open, as the others do.

mod kit;

use std::net::SocketAddr;

use bytes::Bytes;
use hyper::{Response, StatusCode};
use kit::child::{self, BenchProcess};
use kit::contender::{self, Contender};
use kit::example_proxy::ExampleProxy;
use kit::load::{self, LoadUser};
use kit::node::{self, Node, ScratchDir};
use kit::oauth2_proxy::{self, Oauth2Proxy};
use kit::table::{TargetBound, print_target, print_title};
use sojourn_http::{Handler, HttpListener, complete_body, serve_listener};
use sojourn_web::server::metrics::open_connections_gauge;

const UPSTREAM_ROLE: &str = "upstream";
const HOST: &str = "app.example.com";
/// Forward auth cannot guard a host that has an upstream.
const PROXIED_HOST: &str = "wiki.example.com";
const BODY: &[u8] = &[b'a'; 1 << 10];

fn main() {
    match child::role().as_deref() {
        Some(load::ROLE) => load::run_child(),
        Some(UPSTREAM_ROLE) => run_upstream(),
        _ => measure(),
    }
}

fn run_upstream() {
    let make_handler = |_| -> Handler {
        Box::new(|request| {
            let mut response = Response::new(complete_body(Bytes::from_static(BODY)));
            let headers = request.headers();
            let user = headers.get("remote-user");
            let user = user.or_else(|| headers.get("x-forwarded-user"));
            if user.is_none_or(|user| user.is_empty()) {
                *response.status_mut() = StatusCode::UNAUTHORIZED;
            }
            Box::pin(std::future::ready(response))
        })
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await;
        let listener = listener.expect("bind a free port");
        child::write_result(&listener.local_addr().expect("read the address"));
        let never = Box::pin(std::future::pending());
        let port = HttpListener::plain(listener);
        serve_listener(
            port,
            open_connections_gauge(),
            never,
            Box::new(make_handler),
        )
        .await;
    });
}

/// A proxy at this address, and a user for each of these cookies.
fn contender(name: &'static str, host: &str, address: SocketAddr, cookies: &[String]) -> Contender {
    let user = |cookie: &String| {
        let headers =
            format!("host: {host}\r\nuser-agent: bench\r\naccept: */*\r\ncookie: {cookie}");
        let request = format!("GET /beers?page=2 HTTP/1.1\r\n{headers}\r\n\r\n");
        let (user, head) = LoadUser::of_request(address, request);
        assert!(
            head.starts_with("http/1.1 200") && user.body.as_bytes() == BODY,
            "{name}: {head}"
        );
        user
    };
    Contender::new(name, address, cookies.iter().map(user).collect())
}

fn measure() {
    print_title("proxy: signed-in requests, compared with nginx, Caddy and oauth2-proxy");
    let scratch = ScratchDir::new("proxy");
    let mut upstream_process = BenchProcess::start(UPSTREAM_ROLE, &());
    let upstream: SocketAddr = upstream_process.receive();
    let file = scratch.path("sojourn.toml").display().to_string();
    let app =
        format!("[apps.app]\nurl = \"http://{PROXIED_HOST}\"\nupstream = \"http://{upstream}\"\n");
    std::fs::write(&file, app).expect("write the settings");
    let settings = [
        ("SOJOURN_CONFIG", file.as_str()),
        ("SOJOURN_PROXY_NETWORKS", "127.0.0.1"),
        ("SOJOURN_WEB_TRUSTED_PROXIES", "127.0.0.0/8"),
        ("SOJOURN_USERS_AUTO_APPROVE", "true"),
    ];
    let node = Node::with(&scratch.path("node"), &settings);
    let sign_in = |number: usize| {
        let email = format!("reader{number:02}@example.com");
        node::sign_up(node.address, &email);
        node::sign_in(node.address, &email)
    };
    let cookies: Vec<String> = (0..contender::CONNECTIONS).map(sign_in).collect();
    let mut contenders = vec![contender(
        "built-in proxy",
        PROXIED_HOST,
        node.address,
        &cookies,
    )];
    let nginx = ExampleProxy::nginx(&scratch.path("nginx"), node.address, upstream);
    let caddy = ExampleProxy::caddy(&scratch.path("caddy"), node.address, upstream);
    for (name, proxy) in [("nginx", &nginx), ("Caddy", &caddy)] {
        match proxy {
            Some(proxy) => contenders.push(contender(name, HOST, proxy.address, &cookies)),
            None => println!(
                "  no {name} on the PATH\n  hint: tests/all installs it in target/servers/bin\n"
            ),
        }
    }
    let flags = ["--upstream", &format!("http://{upstream}")];
    let oauth2_proxy = Oauth2Proxy::start(&scratch.path("oauth2-proxy"), &flags);
    match &oauth2_proxy {
        Some(proxy) => contenders.push(contender(
            "oauth2-proxy",
            HOST,
            proxy.address,
            &[proxy.sign_in()],
        )),
        None => println!("{}", oauth2_proxy::MISSING),
    }
    contender::compare("requests", &mut contenders);
    for peer in &contenders[1..] {
        print_target(
            &format!("requests per second / {}", peer.name),
            contenders[0].ratio(peer, |f| f.per_second),
            TargetBound::AtLeast(if peer.name == "nginx" { 1.5 } else { 3.0 }),
        );
    }
}
