//! Outage: a learner whose only voter is gone decides as at its last contact, for the allowed time.

use reqwest::Url;
use sojourn_base::clock::format_rfc3339;
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::*;
use crate::device_flow::services::{access_token, sign_in_for};
use crate::fixtures::http_wire::{EchoService, ManualService};
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::processes::{place, signed_up};
use crate::harness::{PASSWORD, START, eventually, free_address};
use crate::kit::node::ready;
use crate::machines::run;

const HOUR_SECS: i64 = 3_600;

/// The core, the learner `shop`, and Ada's browser there.
async fn core_and_shop(upstream: &str) -> (TestNode, TestNode, TestBrowser) {
    let address = free_address().to_string();
    let settings = [
        ("cluster.listen", address.as_str()),
        ("cluster.edge_stale_reads", "24h"),
        ("sessions.idle", "10m"),
        ("sessions.lifetime", "48h"),
    ];
    let (core, ada) = site_with(upstream, &settings).await;
    // creates the key for `Remote-Jwt`
    assert_eq!(ada.clone().get("/oauth/jwks").await.status(), 200);
    let mut shop = TestNode::unopened(&core.token().await);
    shop.is_learner = true;
    shop.set("cluster.name", "shop");
    shop.set("cluster.listen", &free_address().to_string());
    shop.set("proxy.networks", "127.0.0.1");
    shop.restart().await;
    // after a restart, each refusal waits this long
    shop.tuning.log.write_timeout_factor = 1;
    let ada = ada.moved_to(&shop);
    (core, shop, ada)
}

async fn publish_name(core: &TestNode, shop: &TestNode) {
    eventually("the shop has published its name", async || {
        shop.run_job(Job::Status).await;
        let names = core.running().log().node_names();
        names.values().any(|name| name == "shop")
    })
    .await;
}

async fn cut(core: &mut TestNode, shop: &TestNode) {
    let log = shop.running().log();
    eventually("the shop is current", async || log.refresh().await.is_ok()).await;
    core.stop().await;
    eventually("the shop is cut off", async || log.is_cut_off()).await;
}

/// The path and the query to which a browser is sent.
async fn follow(browser: &mut TestBrowser, host: &str, path: &str) -> String {
    let request = browser.request(Method::GET, path).header("host", host);
    let response = browser.send(request.header("accept", "text/html")).await;
    let location = response.headers()["location"]
        .to_str()
        .expect("read the header");
    let url = Url::parse(location).expect("parse the URL");
    format!("{}?{}", url.path(), url.query().unwrap_or_default())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn learner_decides_as_at_its_last_contact() {
    let service = EchoService::start().await;
    let (mut core, mut shop, idle) = core_and_shop(&service.url).await;
    core.pass(HOUR_SECS);
    shop.pass(HOUR_SECS);
    let mut ada = core.person_again(ADA).await.moved_to(&shop);
    let revoked = core.person_again(ADA).await;
    revoked.clone().form("/logout", &[]).await;
    let intern = core.approved("intern@example.com").await;
    core.done(&["user", "groups", "intern@example.com", "staff"])
        .await;
    let date = format_rfc3339(START + 3 * HOUR_SECS * 1_000);
    core.done(&["user", "set", "intern@example.com", "--until", &date])
        .await;
    core.done(&["settings", "set", "sessions.lifetime=2h"])
        .await;
    let brief = core.person_again(ADA).await;
    cut(&mut core, &shop).await;

    shop.pass(HOUR_SECS);
    shop.run_job(Job::LastContact).await;
    assert!(
        shop.running()
            .log()
            .state()
            .generation()
            .entries
            .keeps_idle_sessions()
    );
    for browser in [&ada, &intern, &brief] {
        assert_eq!(status(get(&browser.moved_to(&shop), "/")).await, 200);
    }

    // a first visit, whose ticket works once
    let mut at_wiki = shop.visitor();
    let enter = follow(&mut at_wiki, WIKI, "/").await;
    let arrival = follow(&mut ada, "localhost:3000", &enter).await;
    let mut replaying = at_wiki.clone();
    for (browser, expected) in [(&mut at_wiki, 200), (&mut replaying, 401)] {
        follow(browser, WIKI, &arrival).await;
        assert_eq!(
            status(get(browser, "/").header("accept", "application/json")).await,
            expected
        );
    }

    shop.stop().await;
    shop.pass(22 * HOUR_SECS);
    shop.restart().await;
    assert_eq!(status(get(&at_wiki.moved_to(&shop), "/")).await, 200);
    assert_eq!(shop.visitor().get("/readyz").await.status(), 200);
    assert_eq!(
        status(get(&intern.moved_to(&shop), "/").header("accept", "application/json")).await,
        401
    );
    for browser in [&idle, &revoked, &brief] {
        let browser = browser.moved_to(&shop).speaking("de");
        assert_eq!(status(get(&browser, "/open")).await, 200);
        let refusal = send(get(&browser, "/").header("accept", "text/html")).await;
        assert_eq!(refusal.status(), 503);
        assert!(!refusal.headers().contains_key("set-cookie"));
        let page = refusal.text().await.expect("read the page");
        assert!(page.contains("Verbindung zu den anderen Servern"), "{page}");
    }
    let (_, page) = shop.visitor().page("/login").await;
    assert!(page.contains("has lost its connection"), "{page}");

    // neither a restart nor an earlier clock renews the time
    shop.pass(HOUR_SECS + 1);
    shop.run_job(Job::LastContact).await;
    shop.clock.jump_wall(-60_000);
    shop.restart().await;
    let ada = ada.moved_to(&shop);
    let statuses = tokio::join!(status(get(&ada, "/")), status(get(&ada, "/open")));
    assert_eq!(statuses, (503, 200));
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn websocket_lasts_until_the_leader_expires_its_session() {
    let service = ManualService::start().await;
    let (mut core, shop, ada) = core_and_shop(&service.url).await;
    let upgrade = "Connection: upgrade\r\nUpgrade: websocket\r\n";
    let mut client = begin(&shop, &ada, "GET /", upgrade).await;
    let (mut upstream, _) = service.request().await;
    upstream
        .write(format!("HTTP/1.1 101 Switching\r\n{upgrade}\r\n"))
        .await;
    assert_eq!(client.head().await.subject(), "101");
    cut(&mut core, &shop).await;
    core.pass(HOUR_SECS);
    shop.pass(HOUR_SECS);
    shop.run_job(Job::LastContact).await;
    skip_timers(30).await;
    client.write("ping").await;
    upstream.expect("ping").await;
    upstream.write("pong").await;
    client.expect("pong").await;

    core.restart().await;
    eventually("the outage is over", async || {
        !shop.running().log().is_cut_off()
    })
    .await;
    skip_timers(30).await;
    assert_eq!(client.rest().await, "");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn tokens_follow_their_session_through_an_outage() {
    let service = EchoService::start().await;
    let (mut core, shop, _) = core_and_shop(&service.url).await;
    run(
        &core,
        "settings allow wiki.example.com/cli --groups staff --device-tokens",
    )
    .await;
    let deploy = TestApp::by_command(&core, "deploy", &["--native", "--device"]).await;
    let revoked = sign_in_for(&deploy, &mut core.person_again(ADA).await, WIKI).await;
    run(&core, &format!("session revoke --user {ADA}")).await;
    let live = sign_in_for(&deploy, &mut core.person_again(ADA).await, WIKI).await;
    cut(&mut core, &shop).await;
    let call =
        async |tokens| status(get(&shop.visitor(), "/cli").bearer_auth(access_token(tokens))).await;

    // an access token lasts a third of the idle timeout
    shop.pass(150);
    shop.run_job(Job::LastContact).await;
    assert_eq!(call(&live).await, 200);
    assert_eq!(call(&revoked).await, 503);
    shop.pass(100);
    assert_eq!(call(&live).await, 503);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn closing_a_public_page_names_absent_nodes() {
    let service = EchoService::start().await;
    let (core, mut shop, _) = core_and_shop(&service.url).await;
    core.release("apps.wiki").await;
    publish_name(&core, &shop).await;
    shop.stop().await;
    let report = core.run_with(&["status"], "").await;
    assert_ne!(report.status, 0, "{}", report.out);
    let close = ["settings", "unset", "access.wiki.example.com/open"];
    let output = core.run_with(&close, "").await;
    assert!(
        output.err.contains("without a sign-in: shop"),
        "{}",
        output.err
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn each_revocation_names_absent_sites() {
    const ROOT: &str = "root@example.com";
    let service = EchoService::start().await;
    let (core, mut shop, _) = core_and_shop(&service.url).await;
    core.release("apps.wiki").await;
    publish_name(&core, &shop).await;
    core.add_account(ROOT).await;
    core.done(&["user", "role", ROOT, "admin"]).await;
    let add_token = ["token", "add", ROOT, "--name", "all", "--scope", "admin"];
    let token = core.done(&add_token).await;
    let names_shop = async |command: &str| {
        let output = core.run_with(&Vec::from_iter(command.split(' ')), "").await;
        assert_eq!(output.status, 0, "{command}: {}", output.err);
        output.err.contains("has lost access: shop")
    };
    assert!(!names_shop(&format!("session revoke --user {ADA}")).await);
    shop.stop().await;

    assert!(!names_shop("user add bob@example.com").await);
    for command in [
        &format!("group leave staff {ADA}"),
        "user disable bob@example.com",
        "app set wiki --allow others",
    ] {
        assert!(names_shop(command).await, "{command}");
    }

    let ada = core.account(ADA).await;
    let id = ada["id"].as_str().expect("read the ID");
    let mut admin = core.person_again(ROOT).await;
    let disabled = admin.form("/admin/users/disable", &[("id", id)]).await;
    let location = disabled.headers()["location"]
        .to_str()
        .expect("read the header");
    assert!(
        admin
            .page(location)
            .await
            .1
            .contains("has lost access: shop")
    );

    let delete = admin.request(Method::DELETE, &format!("/api/v1/users/{id}"));
    let deleted = send(delete.bearer_auth(token.trim())).await;
    assert_eq!(deleted.headers()["sojourn-stale-nodes"], "shop");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn app_with_sessions_at_a_site_is_named_before_and_in_an_outage() {
    let service = EchoService::start().await;
    let (mut core, mut shop, _) = core_and_shop(&service.url).await;
    shop.set("redis.listen", "127.0.0.1:0");
    shop.restart().await;
    publish_name(&core, &shop).await;
    for (change, does_warn) in [
        ("--via=shop", false),
        ("--redis", true),
        ("--title=Wiki", false),
    ] {
        let output = core.run_with(&["app", "set", "wiki", change], "").await;
        assert_eq!(output.status, 0, "{}", output.err);
        let warning = "wiki stops in an outage of the uplink";
        assert_eq!(output.err.contains(warning), does_warn, "{change}");
    }
    cut(&mut core, &shop).await;
    eventually("status names the app", async || {
        let status = shop.run_with(&["status"], "").await.out;
        status.contains("its Redis port is closed, which stops wiki")
    })
    .await;
}

/// No later entry carries the commit index of the revocation to the learner's disk.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn revocation_survives_cut_and_kill() {
    let core_setup = place().with("SOJOURN_CLUSTER_EDGE_STALE_READS", "24h");
    let core = core_setup.start();
    let token = core_setup.done(&["cluster", "token"]);
    let setup = place();
    let shop = ready(setup.spawn_with(&["serve", "--join", token.trim(), "--learner"]));
    let kept = signed_up(&core).await.a_while_later();
    let mut revoked = core.visitor();
    assert_eq!(revoked.sign_in(ADA, PASSWORD).await.status(), 200);
    let revoked = revoked.a_while_later();
    revoked.clone().form("/logout", &[]).await;
    let check =
        async |browser: &TestBrowser, url: &str| browser.at_url(url).get("/profile").await.status();
    eventually("the shop applies the revocation", async || {
        check(&revoked, &shop.url).await == 401
    })
    .await;
    core.kill();
    eventually("the shop is cut off", async || {
        shop.visitor()
            .page("/readyz")
            .await
            .1
            .contains("ready for reads")
    })
    .await;
    shop.kill();

    let shop = setup.start();
    assert_eq!(check(&kept, &shop.url).await, 200);
    assert_eq!(check(&revoked, &shop.url).await, 503);
    shop.kill();

    let file = setup.data().join("last-contact");
    let mut bytes = std::fs::read(&file).expect("read the record");
    bytes[2] ^= 1;
    std::fs::write(&file, bytes).expect("damage the record");
    let shop = setup.start();
    assert_eq!(check(&kept, &shop.url).await, 503);
}

/// A browser that has followed a guest link to `/album`.
async fn admit_guest(core: &TestNode) -> TestBrowser {
    let link = core
        .done(&["pass", "add", ADA, "http://wiki.example.com/album"])
        .await;
    let link = link.trim().trim_start_matches("http://localhost:3000");
    let response = core.visitor().form(link, &[]).await;
    let arrival = response.headers()["location"]
        .to_str()
        .expect("read the header");
    let arrival = arrival.trim_start_matches("http://wiki.example.com");
    let mut guest = core.visitor();
    follow(&mut guest, WIKI, arrival).await;
    guest.a_while_later()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn waiting_guest_cookie_does_not_outlast_its_key() {
    let service = EchoService::start().await;
    let (mut core, mut shop, _) = core_and_shop(&service.url).await;
    core.done(&["settings", "set", "cluster.edge_stale_reads=0s"])
        .await;
    let guest = admit_guest(&core).await;
    assert_eq!(status(get(&guest.moved_to(&shop), "/album")).await, 200);
    shop.stop().await;
    core.done(&crate::fixtures::incidents::REPORT_UNLISTED)
        .await;
    core.stop().await;
    shop.tuning.log.write_timeout_factor = 10;
    shop.restart().await;
    let mut client = begin(&shop, &guest, "GET /album", "").await;
    core.restart().await;
    assert_ne!(client.head().await.subject(), "200");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn tokens_keys_and_guests_pass_only_for_the_allowed_time() {
    let service = EchoService::start().await;
    let (mut core, shop, _) = core_and_shop(&service.url).await;
    core.done(&["settings", "set", "cluster.edge_stale_reads=10m"])
        .await;
    let guest = admit_guest(&core).await.moved_to(&shop);
    let token = core.done(&["token", "add", ADA, "--name", "token"]).await;
    let key = core
        .done(&["token", "add", ADA, "--name", "key", "--only", WIKI])
        .await;
    cut(&mut core, &shop).await;
    for expected in [200, 503] {
        shop.pass(400);
        let (of_guest, of_token, of_key, report) = tokio::join!(
            status(get(&guest, "/album")),
            status(get(&shop.visitor(), "/").bearer_auth(token.trim())),
            status(get(&shop.visitor(), "/").header("sojourn-token", key.trim())),
            shop.run_with(&["status"], ""),
        );
        assert_eq!([of_guest, of_token, of_key], [expected; 3]);
        assert_ne!(report.status, 0, "{}", report.out);
    }
}
