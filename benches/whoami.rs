//! How many forward-auth checks per second does a node answer, compared with oauth2-proxy and with a
//! typical Express service?
//!
//! The node gets the requests of Caddy and Traefik, at `/api/authz/forward-auth`, for signed-in
//! users. oauth2-proxy reads the user from an encrypted cookie, and keeps nothing on the server.
//! Express does the same check as the node, with express-session, connect-redis, Passport and a
//! redis-server without persistence (`kit/whoami.mjs`). All have the same number of keep-alive
//! connections.

mod kit;

use std::net::SocketAddr;

use kit::checks;
use kit::child;
use kit::contender::{self, CONNECTIONS, Contender};
use kit::load::{self, LoadUser};
use kit::node::{self, Node, ScratchDir};
use kit::oauth2_proxy::{self, Oauth2Proxy};
use kit::redis::{self, RedisPersistence};
use kit::script::{self, NodeScript};
use kit::shared::redis_server::RedisServer;
use kit::table::{TargetBound, print_target, print_title};

/// Headers with which a proxy describes the original request.
const PROXY_HEADERS: &str = "\
x-forwarded-method: GET\r\nx-forwarded-proto: https\r\nx-forwarded-host: app.example.com\r\n\
x-forwarded-uri: /beers?page=2\r\nx-forwarded-for: 203.0.113.7\r\n";

fn main() {
    match child::role().as_deref() {
        Some(load::ROLE) => load::run_child(),
        _ => measure(),
    }
}

/// A user who sends this check. The response must name them.
fn load_user(address: SocketAddr, path: &str, cookie: &str) -> LoadUser {
    let headers = format!("host: localhost\r\naccept: */*\r\n{PROXY_HEADERS}cookie: {cookie}\r\n");
    let (user, head) =
        LoadUser::of_request(address, format!("GET {path} HTTP/1.1\r\n{headers}\r\n"));
    assert!(
        head.starts_with("http/1.1 20")
            && (head.contains("\r\nremote-user: ") || head.contains("\r\nx-auth-request-user: ")),
        "{head}"
    );
    user
}

/// Users who are signed in at the node.
fn node_users(node: &Node) -> Vec<LoadUser> {
    let signed_in = |number: usize| {
        let email = format!("reader{number:02}@example.com");
        node::sign_up(node.address, &email);
        load_user(
            node.address,
            "/api/authz/forward-auth",
            &node::sign_in(node.address, &email),
        )
    };
    (0..CONNECTIONS).map(signed_in).collect()
}

/// Users who are signed in at the peer.
fn express_users(express: SocketAddr) -> Vec<LoadUser> {
    let signed_in = |number: usize| {
        let login = format!(
            "GET /login?user={number:02} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n"
        );
        let reply = node::reply(express, &login).expect("read the response");
        let cookie = reply
            .lines()
            .find_map(|line| line.strip_prefix("Set-Cookie: "))
            .expect("find the cookie");
        load_user(
            express,
            "/check",
            cookie
                .split(';')
                .next()
                .expect("find the value of the cookie"),
        )
    };
    (0..CONNECTIONS).map(signed_in).collect()
}

fn measure() {
    print_title("whoami: forward-auth checks, compared with oauth2-proxy and Express");
    let scratch = ScratchDir::new("whoami");
    let node = Node::with(&scratch.path("node"), &checks::SETTINGS);
    checks::allow_readers(&scratch.path("node"));
    let mut contenders = vec![Contender::new("node", node.address, node_users(&node))];
    let oauth2_proxy = Oauth2Proxy::start(&scratch.path("oauth2-proxy"), &[]);
    match &oauth2_proxy {
        Some(proxy) => {
            let user = load_user(proxy.address, "/oauth2/auth", &proxy.sign_in());
            contenders.push(Contender::new("oauth2-proxy", proxy.address, vec![user]));
        }
        None => println!("{}", oauth2_proxy::MISSING),
    }
    let redis = RedisServer::peer(&scratch.path("redis"), RedisPersistence::Nothing);
    let script = redis.as_ref().and_then(|redis| {
        let url = format!("redis://{}", redis.address);
        NodeScript::start("whoami.mjs", &[], &[("REDIS", &url)])
    });
    match &script {
        Some((_, address)) => {
            let address = address.parse().expect("parse the address of the peer");
            contenders.push(Contender::new("Express", address, express_users(address)));
        }
        None if redis.is_none() => println!("{}", redis::MISSING),
        None => println!("{}", script::MISSING),
    }
    contender::compare("checks", &mut contenders);
    let [ours, peers @ ..] = contenders.as_slice() else {
        return;
    };
    for peer in peers {
        let rate_target = if peer.name == "Express" { 15.0 } else { 4.0 };
        print_target(
            &format!("checks per second / {}", peer.name),
            ours.ratio(peer, |f| f.per_second),
            TargetBound::AtLeast(rate_target),
        );
        print_target(
            &format!("p99 / {}", peer.name),
            ours.ratio(peer, |f| f.p99_us),
            TargetBound::AtMost(1.0),
        );
    }
}
