//! Sites: only the node that an app names in `via` connects to its upstreams.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::rustls::version::TLS13;

use super::pinning::{Appliance, expect_in_status};
use super::streams::Socket;
use super::*;
use crate::fixtures::http_wire::{EchoService, ManualService, Wire};
use crate::harness::eventually;

const LOOPBACK: &str = "127.0.0.1";
/// Networks without any service of these tests.
const ELSEWHERE: &str = "127.0.0.2";

async fn join(core: &TestNode, name: &str, networks: &str) -> TestNode {
    let mut node = TestNode::unopened(&core.token().await);
    node.is_learner = true;
    node.set("cluster.name", name);
    node.set("proxy.networks", networks);
    node.restart().await;
    let id = node.id().await;
    let is_named = async || core.running().log().node_names().contains_key(&id);
    eventually("the core knows the name", is_named).await;
    node
}

/// Runs a command, and returns its output with its warnings.
async fn run(node: &TestNode, command: &str) -> String {
    let args: Vec<&str> = command.split(' ').collect();
    let output = node.run_with(&args, "").await;
    assert_eq!(output.status, 0, "{command}: {}", output.err);
    output.out + &output.err
}

/// The status of a public page, by the newest settings.
async fn visit(node: &TestNode) -> u16 {
    let is_fresh = async || node.running().log().refresh().await.is_ok();
    eventually("the node has the newest settings", is_fresh).await;
    status(get(&node.visitor(), "/open")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn core_reaches_an_app_through_its_site() {
    let service = ManualService::start().await;
    let (mut core, ada) = site_with(&service.url, &[("proxy.networks", ELSEWHERE)]).await;
    let shop = join(&core, "shop", LOOPBACK).await;
    let said = run(&core, "app set wiki --via shop --wait").await;
    let opened = format!("the upstream {} via shop is now open", service.url);
    assert!(said.contains(&opened), "{said}");

    let mut socket = Socket::open(&core, &ada, &service, "/").await;
    let stalled = stall_downloads(&core, &ada, &service).await;
    socket.expect_open().await;
    check_retries_and_ends(&core, &ada, &service).await;
    drop(stalled);
    drop(socket);

    let appliance = Appliance::start(&TLS13, true).await;
    let url = &appliance.url;
    run(&core, &format!("app set wiki --upstream {url}")).await;
    expect_in_status(&core, &appliance.fingerprint).await;
    assert_eq!(visit(&core).await, 502);
    let pin = format!("--upstream-cert {} --health /up", appliance.fingerprint);
    run(
        &core,
        &format!("app set wiki --upstream {url} {pin} --wait"),
    )
    .await;
    assert_eq!(visit(&core).await, 204);

    let echo = EchoService::start().await;
    let down = format!("http://{}", crate::harness::free_address());
    let flags = format!(
        "--upstream {down} --upstream {} --via shop --allow staff",
        echo.url
    );
    run(
        &core,
        &format!("app add till --url http://{WIKI}/till {flags}"),
    )
    .await;
    assert_eq!(status(get(&ada, "/till/7")).await, 200);
    assert_eq!(echo.take_one().subject(), "/till/7");
    let finding = format!("{down} via shop of the app till is unreachable from shop");
    expect_in_status(&core, &finding).await;

    core.stop().await;
    assert_eq!(status(get(&shop.visitor(), "/open")).await, 204);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn stopping_site_finishes_relayed_requests() {
    let service = ManualService::start().await;
    let (core, ada) = site_with(&service.url, &[("proxy.networks", ELSEWHERE)]).await;
    let mut shop = join(&core, "shop", LOOPBACK).await;
    run(&core, "app set wiki --via shop --wait").await;
    let mut client = begin(&core, &ada, "GET /slow", "").await;
    let (mut upstream, _) = service.request().await;
    let visitor = shop.visitor();
    let answer_late = async {
        let is_closed = async || {
            visitor
                .request(Method::GET, "/readyz")
                .send()
                .await
                .is_err()
        };
        eventually("the shop closes its port", is_closed).await;
        // the upstream is slower than the shutdown of the cluster port
        tokio::time::sleep(Duration::from_secs(3)).await;
        upstream.write("HTTP/1.1 204 No Content\r\n\r\n").await;
        assert_eq!(client.head().await.subject(), "204");
    };
    tokio::join!(shop.stop(), answer_late);
}

/// Begins endless downloads that nobody reads, and waits until the upstream can send no more. Together they
/// exceed the window of any other connection between nodes.
async fn stall_downloads(core: &TestNode, ada: &TestBrowser, service: &ManualService) -> Vec<Wire> {
    let sent = Arc::new(AtomicUsize::new(0));
    let mut clients = Vec::new();
    for _ in 0..8 {
        clients.push(begin(core, ada, "GET /large", "").await);
        let (mut upstream, _) = service.request().await;
        upstream.write("HTTP/1.1 200 OK\r\n\r\n").await;
        let sent = sent.clone();
        tokio::spawn(async move {
            let chunk = vec![0; 64 << 10];
            while upstream.0.write_all(&chunk).await.is_ok() {
                sent.fetch_add(chunk.len(), Ordering::Relaxed);
            }
        });
    }
    let mut totals = Vec::new();
    eventually("the downloads stall", async || {
        let total = sent.load(Ordering::Relaxed);
        totals.push(total);
        totals.ends_with(&[total; 30])
    })
    .await;
    clients
}

async fn check_retries_and_ends(core: &TestNode, ada: &TestBrowser, service: &ManualService) {
    let mut client = begin(core, ada, "POST /once", "Content-Length: 0\r\n").await;
    drop(service.request().await);
    assert_eq!(client.head().await.subject(), "502");

    for is_complete in [true, false] {
        let mut client = begin(core, ada, "GET /twice", "").await;
        drop(service.request().await);
        let (mut upstream, _) = service.request().await;
        upstream.write("HTTP/1.1 200 OK\r\n\r\npart").await;
        let head = client.head().await;
        if !is_complete {
            let socket = upstream.0.get_ref();
            socket.set_zero_linger().expect("make closing a reset");
        }
        drop(upstream);
        assert_eq!(
            client.body(&head).await.as_deref(),
            is_complete.then_some("part")
        );
    }

    let large = "x".repeat(1 << 20);
    let length = format!("Content-Length: {}\r\n", large.len());
    let mut client = begin(core, ada, "POST /upload", &length).await;
    let (mut upstream, head) = service.request().await;
    let ((), body) = tokio::join!(client.write(&large), upstream.body(&head));
    assert!(body == Some(large));
}

/// What a site answers to a call for this upstream of the wiki, if it refuses.
async fn call(from: &TestNode, site: &TestNode, upstream: &str) -> Result<String, String> {
    let call = format!("1000\nwiki\n{upstream} ");
    let id = site.id().await;
    let mut stream = from.running().log().open_stream(id, call).await?;
    let length = stream.read_u16().await.expect("read the length");
    let mut reply = vec![0; usize::from(length)];
    stream.read_exact(&mut reply).await.expect("read the reply");
    Ok(String::from_utf8_lossy(&reply[1..]).into_owned())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn no_other_node_takes_over_an_app() {
    let echo = EchoService::start().await;
    let file = settings_file(&echo.url) + "via = \"shop\"\n";
    let core = TestNode::with_file(&file, &SETTINGS).await;
    assert_eq!(visit(&core).await, 502);
    let refusal = core.refused(&["app", "set", "wiki", "--via", "shpo"]).await;
    assert!(refusal.contains("names no node"), "{refusal}");

    let mut shop = join(&core, "shop", LOOPBACK).await;
    eventually("the app is bound", async || visit(&core).await == 200).await;
    let depot = join(&core, "depot", ELSEWHERE).await;
    assert_eq!(visit(&depot).await, 502);
    run(&core, "app set wiki --via shop --wait").await;

    let unlisted = EchoService::start().await;
    assert_eq!(call(&core, &shop, &echo.url).await, Ok(String::new()));
    assert!(call(&depot, &shop, &echo.url).await.is_err());
    for (site, upstream) in [(&shop, &unlisted.url), (&depot, &echo.url)] {
        let reply = call(&core, site, upstream).await.expect("call the site");
        assert!(reply.contains("do not list"), "{reply}");
    }

    // the core's networks and its open stream to the shop would allow it
    run(&core, "app set wiki --via depot").await;
    assert_eq!(visit(&core).await, 502);
    assert_eq!(visit(&shop).await, 502);
    expect_in_status(&core, "is refused on depot").await;
    run(&core, "settings undo").await;
    assert_eq!(visit(&core).await, 200);

    run(&core, "cluster remove shop").await;
    expect_in_status(&core, "the node shop was removed").await;
    assert!(shop.ended().await.is_err());
    let new_shop = join(&core, "shop", LOOPBACK).await;
    run(&core, "settings apply sojourn.toml").await;
    run(&core, "app set wiki --title Wiki").await;
    assert_eq!(visit(&core).await, 502);
    assert_eq!(visit(&new_shop).await, 502);
    expect_in_status(&core, "the node shop has joined again").await;
    let said = run(&core, "app set wiki --via shop --wait").await;
    assert!(said.contains("via shop is now open"), "{said}");
    assert!(said.contains(r#""shop" (set again)"#), "{said}");
    assert_eq!(visit(&core).await, 200);

    // each undo restores the removed node
    run(&core, "settings undo").await;
    assert_eq!(visit(&core).await, 502);
    run(&core, "app set wiki --via depot").await;
    run(&core, "settings undo").await;
    assert_eq!(visit(&core).await, 502);
}

#[tokio::test(flavor = "multi_thread")]
async fn learner_deploys_only_what_it_can_probe() {
    let old = EchoService::start().await;
    let (core, _) = site(&old.url).await;
    let core_id = core.id().await.to_string();
    let shop = join(&core, "shop", LOOPBACK).await;
    let refusal = shop
        .refused(&["app", "set", "wiki", "--via", &core_id, "--wait"])
        .await;
    assert!(refusal.contains("run the command on a voter"), "{refusal}");
    let new = EchoService::start().await;
    let by_name = new.url.replace(LOOPBACK, "localhost");
    run(
        &shop,
        &format!("app set wiki --upstream {by_name} --via shop --wait"),
    )
    .await;
    assert_eq!(visit(&core).await, 200);
    assert_eq!(new.take_one().subject(), "/open");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn service_opens_only_under_its_own_app() {
    let echo = EchoService::start().await;
    let (core, _) = site(&echo.url).await;
    let shop = join(&core, "shop", "127.0.0.0/8").await;
    let depot = join(&core, "depot", LOOPBACK).await;
    let other = EchoService::start().await;
    run(
        &core,
        &format!(
            "app add till --url http://till.example.com --upstream {} --via shop --allow staff",
            other.url
        ),
    )
    .await;
    for host in [LOOPBACK, "localhost", "127.0.0.2", "[::1]"] {
        // leaves a connection in the pool
        assert_eq!(visit(&shop).await, 200);
        let upstream = echo.url.replace(LOOPBACK, host);
        run(&core, &format!("app set till --upstream {upstream}")).await;
        assert_eq!(visit(&shop).await, 502, "{host}");
        assert_eq!(visit(&core).await, 200);
        assert_eq!(visit(&depot).await, 200);
        expect_in_status(&core, "may lead to the app till").await;
        run(&core, &format!("app set till --upstream {}", other.url)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn via_only_leaves_apps_to_the_core() {
    let old = EchoService::start().await;
    let (core, _) = site(&old.url).await;
    let settings = [
        ("cluster.name", "shop"),
        ("proxy.networks", LOOPBACK),
        ("proxy.via_only", "true"),
    ];
    let shop = core.add_learner(&settings).await;
    assert_eq!(visit(&shop).await, 502);
    let new = EchoService::start().await;
    run(
        &core,
        &format!("app set wiki --upstream {} --wait", new.url),
    )
    .await;
    let status = core.run_with(&["status"], "").await.out;
    assert!(!status.contains("the app wiki"), "{status}");
    run(&core, "app set wiki --via shop --wait").await;
    assert_eq!(visit(&shop).await, 200);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn logout_token_goes_through_the_site() {
    const CALLBACK: &str = "https://till.example.com/back";
    let wiki = EchoService::start().await;
    let till = EchoService::start().await;
    let (core, mut ada) = site(&wiki.url).await;
    let mut shop = join(&core, "shop", LOOPBACK).await;
    run(&core, "settings set cluster.edge_stale_reads=72h").await;
    // nothing listens at this spelling of loopback, so the leader's own call would fail
    let logout_url = till.url.replace(LOOPBACK, "[::1]") + "/logout";
    let add = format!(
        "app add till --url https://till.example.com --upstream {} --via shop --callback {CALLBACK} --logout-url {logout_url} --json",
        till.url
    );
    let app = core.done(&Vec::from_iter(add.split(' '))).await;
    let app: serde_json::Value = serde_json::from_str(&app).unwrap();
    let query = format!(
        "response_type=code&scope=openid&state=s&nonce=n&client_id=till&redirect_uri={CALLBACK}"
    );
    let redirect = ada.get(&format!("/oauth/authorize?{query}")).await;
    let location = redirect.headers()["location"].to_str().unwrap();
    let code = location
        .split(['?', '&'])
        .find_map(|field| field.strip_prefix("code="));
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", code.unwrap()),
        ("redirect_uri", CALLBACK),
        ("client_id", "till"),
        ("client_secret", app["client_secret"].as_str().unwrap()),
    ];
    assert_eq!(
        core.visitor().form("/oauth/token", &fields).await.status(),
        200
    );
    shop.stop().await;
    run(&core, &format!("user disable {ADA}")).await;
    core.run_job(sojourn_store::jobs::Job::Logouts).await;
    // longer than the session would have lasted
    core.pass(48 * 3_600);
    shop.pass(48 * 3_600);
    core.run_job(sojourn_store::jobs::Job::Logouts).await;
    shop.restart().await;
    eventually("the till has the token", async || {
        // shortens the pause between retries
        core.pass(1);
        shop.pass(1);
        core.run_job(sojourn_store::jobs::Job::Logouts).await;
        till.take()
            .iter()
            .any(|(head, body)| head.subject() == "/logout" && body.starts_with("logout_token="))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn logout_url_that_misses_the_site_warns() {
    const WARNING: &str = "sends logout tokens to its own machine";
    let wiki = EchoService::start().await;
    let old_till = EchoService::start().await;
    let new_till = EchoService::start().await;
    let (core, _) = site(&wiki.url).await;
    let _shop = join(&core, "shop", LOOPBACK).await;
    let old = &old_till.url;
    let new = &new_till.url;
    let add = format!(
        "app add till --url https://till.example.com --upstream {old} --via shop --callback https://till.example.com/back --logout-url {old}/logout"
    );
    for (command, warns) in [
        (add, false),
        (format!("app set till --upstream {new}"), true),
        (format!("app set till --logout-url {new}/logout"), false),
        (format!("app set till --logout-url {old}/logout"), true),
    ] {
        let said = run(&core, &command).await;
        assert_eq!(said.contains(WARNING), warns, "{command}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guarded_service_never_opens_silently() {
    let echo = EchoService::start().await;
    let other = EchoService::start().await;
    let (core, _) = site(&echo.url).await;
    let shop = join(&core, "shop", LOOPBACK).await;
    let at_shop = format!("--upstream {} --via shop", echo.url);
    let said = run(
        &core,
        &format!("app add till --url http://till.example.com --allow cashiers {at_shop}"),
    )
    .await;
    assert!(!said.contains("is now open"), "{said}");
    assert_eq!(visit(&shop).await, 502);
    expect_in_status(&core, "may lead to the app till").await;
    let refusal = core.refused(&["cluster", "promote", "shop"]).await;
    assert!(refusal.contains("proxy.via_only"), "{refusal}");
    for change in [
        format!("app set till --upstream {}", other.url),
        format!("app set till --via {} --accept-gains", core.id().await),
        "app remove till".to_owned(),
    ] {
        run(&core, &format!("app set till {at_shop}")).await;
        let said = run(&core, &change).await;
        assert!(said.contains("wiki may now reach"), "{change}: {said}");
    }
}
