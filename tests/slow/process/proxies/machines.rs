//! Machines and devices: OAuth libraries complete both grants with three nodes, of which the leader dies.
//!
//! A client answers each line of its standard input with one line:
//!
//! | command | it | and prints |
//! |---|---|---|
//! | `call` | gets a token as the machine, and calls the service | the token, and the headers that the service got |
//! | `begin` | begins a device flow | the user code |
//! | `finish` | polls until it has tokens, and asks who the user is | the ID token and the email address |

use jiff::tz::TimeZone;
use serde_json::Value;

use super::agents::Script;
use super::front::ExampleProxy;
use super::services::HeaderEchoService;
use crate::clients;
use crate::fixtures::device_flow::answer;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::processes::place;
use crate::harness::program::NodeSetup;
use crate::harness::{PASSWORD, TestBrowser, TestFront, body};
use crate::kit::cluster::{leads, together};
use crate::kit::wait::until;

const ADA: &str = "ada@example.com";
const CLIENTS: [&str; 2] = ["oauth_grants.cjs", "venv oauth_grants.py"];

/// Adds the machine `billing` for the host 127.0.0.1, and returns its secret.
fn add_machine(setup: &NodeSetup) -> String {
    let added = setup.json(&["app", "add", "billing", "--machine"]);
    setup.done(&[
        "settings",
        "allow",
        "127.0.0.1",
        "--clients-only",
        "--clients",
        "billing",
    ]);
    added["client_secret"]
        .as_str()
        .expect("read the secret")
        .to_owned()
}

/// The subject of a token, as PyJWT verifies it with the published keys.
fn verify(verifier: &mut Script, token: &str, audience: &str) -> String {
    verifier.ask(&format!("{token} {audience}"))
}

fn call_service(client: &mut Script, verifier: &mut Script) {
    let reply = client.ask("call");
    let (token, headers) = reply.split_once(' ').unwrap_or_default();
    let headers = headers.to_lowercase();
    assert!(headers.contains("remote-user: client:billing"), "{reply}");
    assert!(!headers.contains("bearer"), "{reply}");
    assert_eq!(
        verify(verifier, token, "https://127.0.0.1"),
        "client:billing"
    );
    assert_eq!(
        verify(verifier, token, "https://other.example"),
        "InvalidAudienceError"
    );
}

/// `None` is the built-in proxy.
async fn check_clients(proxy: Option<ExampleProxy>) {
    let front = TestFront::start().await;
    let setups = [(); 3].map(|()| {
        place()
            .with("SOJOURN_PUBLIC_URL", &front.url)
            .with("SOJOURN_PROXY_NETWORKS", "127.0.0.1")
    });
    let mut nodes = together(&setups);
    front.set_nodes(nodes.iter().map(|node| node.url.as_str()));
    let service = HeaderEchoService::echo();
    let secret = add_machine(&setups[0]);
    setups[0].done(&["app", "add", "deploy", "--native", "--device"]);
    let added = setups[0].run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let id = setups[0].json(&["user", "show", ADA])["id"].take();
    let mut ada = TestBrowser::at(&front.url);
    ada.sign_in(ADA, PASSWORD).await;

    let sojourn = front.url.replace("http://localhost", "127.0.0.1");
    let proxy = proxy.map(|proxy| proxy.start(&sojourn, &service.address, &["127.0.0.1"]));
    let origin = match &proxy {
        Some(proxy) => proxy.url.clone(),
        None => {
            // a follower, which outlives the leader
            let follower = setups
                .iter()
                .position(|it| !leads(it))
                .expect("find a follower");
            let origin = nodes[follower].url.clone();
            let upstream = format!("apps.api.upstream=http://{}", service.address);
            setups[follower].done(&[
                "settings",
                "set",
                &format!("apps.api.url={origin}"),
                &upstream,
            ]);
            origin
        }
    };
    let start = |script: &str| Script::start(clients::command(script));
    let mut verifier = start(&format!("venv-mcp verify_jwt.py {}", front.url));
    let mut programs =
        CLIENTS.map(|client| start(&format!("{client} {} {secret} {origin}", front.url)));
    let mut codes = Vec::new();
    for program in &mut programs {
        call_service(program, &mut verifier);
        codes.push(program.ask("begin"));
    }

    let leader = setups.iter().position(leads).expect("find the leader");
    nodes.remove(leader).kill();
    front.set_nodes(nodes.iter().map(|node| node.url.as_str()));
    let others = || setups.iter().enumerate().filter(|(at, _)| *at != leader);
    until("another node leads", || others().any(|(_, it)| leads(it)));
    let mut ada = ada.at_url(&nodes[0].url.replace("127.0.0.1", "localhost"));
    for (program, code) in programs.iter_mut().zip(codes) {
        assert!(
            answer(&mut ada, &code, "allow")
                .await
                .contains("You have allowed")
        );
        let reply = program.ask("finish");
        let (id_token, email) = reply.split_once(' ').unwrap_or_default();
        assert_eq!(email, ADA, "{reply}");
        assert_eq!(verify(&mut verifier, id_token, "deploy"), id);
        call_service(program, &mut verifier);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies and real clients (tests/all)"]
async fn libraries_work_behind_nginx() {
    check_clients(Some(ExampleProxy::Nginx)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Caddy and real clients (tests/all)"]
async fn libraries_work_behind_caddy() {
    check_clients(Some(ExampleProxy::Caddy)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs real clients (tests/all)"]
async fn libraries_work_behind_the_built_in_proxy() {
    check_clients(None).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn ten_thousand_tokens_write_one_event() {
    // each day has an event of its own
    let is_near_midnight = jiff::Timestamp::now()
        .to_zoned_datetime(TimeZone::UTC)
        .hour()
        == 23;
    let zone = if is_near_midnight {
        "Asia/Tokyo"
    } else {
        "UTC"
    };
    let setup = place().with("SOJOURN_ACTIVITY_TIME_ZONE", zone);
    let node = setup.start();
    let secret = add_machine(&setup);
    let billing = TestApp {
        id: "billing".into(),
        secret,
        url: node.url.clone(),
    };
    let grant = [("grant_type", "client_credentials")];
    let events = || {
        setup
            .json(&["activity", "--action", "machine.token_issued"])
            .as_array()
            .map_or(0, Vec::len)
    };
    let applied = || {
        setup.json(&["healthcheck"])["applied"]
            .as_u64()
            .expect("read the index")
    };
    billing.send("/oauth/token", &grant).await;
    until("the first token has its event", || events() == 1);
    let (index, log) = (applied(), node.log());
    let http = node.visitor();
    for _ in 0..10_000 {
        let request = http.request(reqwest::Method::POST, "/oauth/token");
        let request = request
            .basic_auth(&billing.id, Some(&billing.secret))
            .form(&grant);
        let answer: Value = body(request.send().await.expect("ask for a token")).await;
        assert!(answer["access_token"].is_string(), "{answer}");
    }
    // an idle leader writes a time stamp now and then
    assert!(applied() - index < 20);
    assert_eq!(node.log(), log);
    assert_eq!(events(), 1);
}
