//! Failures: a CA that is down or responds wrongly, and wrong DNS records. None removes a certificate.

use std::io::ErrorKind;
use std::net::TcpListener;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sojourn_control::protocol::CertificateHealth;

use super::relay::{ANY, DIRECTORY, DOWNLOAD, FINALIZE, Fault, NEW_ACCOUNT, NEW_ORDER};
use super::tls_client::{get, handshake, is_temporary, presented};
use super::{DAY, HOUR, ID, MINUTE, Site, WIKI, list, settled, unopened_node};
use crate::harness::flood::{Flood, FloodServer, HTTP_OK};
use crate::harness::free_address;

fn problem(status: u16, kind: &str, headers: &[(&str, &str)]) -> Fault {
    let kind = format!("urn:ietf:params:acme:error:{kind}");
    let body = json!({"type": kind, "detail": "as \u{1b}[31mtested", "status": status});
    Fault::reply(status, headers, body.to_string())
}

fn self_signed(host: &str) -> Fault {
    let made = rcgen::generate_simple_self_signed([host.to_owned()]);
    Fault::reply(200, &[], made.expect("create a certificate").cert.pem())
}

/// 10,000 sequences of DER within each other.
fn nested_certificate() -> Fault {
    let lengths = (0..10_000_u16).rev().map(|inner| (4 * inner).to_be_bytes());
    let der: Vec<u8> = lengths
        .flat_map(|[high, low]| [0x30, 0x82, high, low])
        .collect();
    let encoded = BASE64_STANDARD.encode(der);
    let pem = format!("-----BEGIN CERTIFICATE-----\n{encoded}\n-----END CERTIFICATE-----\n");
    Fault::reply(200, &[], pem)
}

#[tokio::test(flavor = "multi_thread")]
async fn flooding_ca_fails_only_the_order() {
    let [nested, oversized, endless] = Flood::http();
    let no_urls = json!({"newNonce": "a b", "newAccount": "", "newOrder": ""});
    for (flood, cause) in [
        (nested, "is not valid ACME"),
        (oversized, "larger than 64 KiB"),
        (endless, "larger than 64 KiB"),
        (
            Flood::once(HTTP_OK, &no_urls.to_string()),
            "a URL in newNonce",
        ),
    ] {
        let server = FloodServer::start("https", flood).await;
        let https = free_address();
        let mut node = unopened_node(https, &format!("{}/dir", server.url));
        node.set("outbound.ca_file", server.tls.ca_file());
        node.restart().await;
        server.expect_left_within(64 << 10).await;
        let error = settled(&node.data(), ID).await.last_error;
        let error = error.expect("find the error");
        assert!(error.contains(cause), "{cause}: {error}");
        let stream = handshake(https, ID, &[]).await.expect("shake hands");
        let check = get(stream, ID, "/api/v1/session").await;
        assert!(check.starts_with("HTTP/1.1 401"), "{check}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn stopped_ca_leaves_certificate_and_status_warns() {
    let mut site = Site::start().await;
    let old = site.served(ID).await;
    site.relay.inject(ANY, Fault::Down);
    let due_at = site.settled(ID).await.next_attempt_at;
    site.pass_until(due_at.expect("find the next attempt"));
    for wait in [MINUTE, 5 * MINUTE, 30 * MINUTE, 2 * HOUR, 2 * HOUR] {
        assert_eq!(site.next_wait(ID).await, wait);
        site.node.pass(wait);
    }
    let view = site.settled(ID).await;
    assert_eq!((view.health, view.failures), (CertificateHealth::Valid, 6));
    let error = view.last_error.as_deref().expect("find the error");
    assert!(error.starts_with("the CA cannot be reached"), "{error}");
    site.node.restart().await;
    assert_eq!(site.settled(ID).await, view, "a restart ends the wait");
    site.expect_status(&[], &[]).await;

    site.node.pass(DAY);
    site.expect_status(&[], &["certificate_renewal_fails"])
        .await;
    site.node.pass(14 * DAY);
    site.expect_status(&["certificate_not_renewed"], &[]).await;
    assert_eq!(site.settled(ID).await.health, CertificateHealth::Expiring);
    assert_eq!(site.served(ID).await, old);

    site.relay.repair();
    site.node.pass(2 * HOUR);
    assert_ne!(site.issued(ID).await, old);
    site.expect_events(&["issued", "failed", "issued"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn host_with_wrong_dns_blocks_no_other() {
    const BLOG: &str = "blog.example.test";
    let site = Site::start().await;
    site.pebble.set_address(BLOG, "127.0.0.3").await;
    site.add_app("blog", BLOG).await;
    site.add_app("wiki", WIKI).await;
    site.issued(WIKI).await;
    let error = site.settled(BLOG).await.last_error;
    let error = error.expect("find the error");
    assert!(error.contains("hint: check all addresses"), "{error}");
    assert!(is_temporary(&presented(site.https, BLOG).await));
    site.expect_status(&["certificate_missing"], &[]).await;

    site.pebble.set_address(BLOG, "127.0.0.1").await;
    site.node.pass(MINUTE);
    site.issued(BLOG).await;
    site.expect_status(&[], &[]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn wrong_responses_never_replace_the_certificate() {
    let site = Site::start().await;
    let old = site.served(ID).await;
    let bystander = TcpListener::bind("127.0.0.1:0").expect("bind a port");
    let port = bystander.local_addr().expect("read the address").port();
    let directory_at = |origin: &str| {
        let url = format!("{origin}:{port}/");
        let urls = json!({"newNonce": url, "newAccount": url, "newOrder": url});
        Fault::reply(200, &[], urls.to_string())
    };
    let page = Fault::reply(200, &[], "<html>");
    for (path, fault, cause) in [
        (DIRECTORY, page.clone(), "is not valid ACME"),
        (DIRECTORY, directory_at("http://127.0.0.1"), "is not https"),
        (DIRECTORY, directory_at("https://localhost"), "on the host"),
        (DIRECTORY, Fault::reply(302, &[], ""), "status 302"),
        (NEW_ORDER, Fault::reply(403, &[], "<html>"), "status 403"),
        (FINALIZE, problem(400, "badCSR", &[]), "tested (badCSR)"),
        (DOWNLOAD, page, "cannot be read"),
        (DOWNLOAD, nested_certificate(), "cannot be read"),
        (
            DOWNLOAD,
            Fault::reply(200, &[], "x".repeat(70_000)),
            "larger than 64 KiB",
        ),
        (DOWNLOAD, self_signed(WIKI), "is for another host"),
        (DOWNLOAD, self_signed(ID), "is for another key"),
    ] {
        site.relay.inject(path, fault);
        let message = site.node.refused(&["certificate", "renew", ID]).await;
        assert!(message.contains(cause), "{cause}: {message}");
        let stored = site.settled(ID).await.last_error;
        assert!(stored.is_some_and(|it| !it.contains('\u{1b}')));
        assert_eq!(site.served(ID).await, old, "{cause}");
    }
    bystander.set_nonblocking(true).expect("stop blocking");
    let contact = bystander.accept().map(|(_, from)| from);
    assert_eq!(contact.map_err(|e| e.kind()), Err(ErrorKind::WouldBlock));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn leader_stays_within_the_rate_limits() {
    let mut site = Site::prepare().await;
    let limited = |secs| problem(429, "rateLimited", &[("retry-after", secs)]);
    site.relay.inject(NEW_ORDER, limited("10800"));
    site.node.restart().await;
    assert_eq!(site.next_wait(ID).await, 3 * HOUR);
    site.relay
        .inject(NEW_ORDER, limited("18446744073709551615"));
    site.node.pass(3 * HOUR);
    assert_eq!(site.next_wait(ID).await, 7 * DAY);

    // the CA has issued the certificate, so a second order would count twice
    site.relay.inject(DOWNLOAD, Fault::reply(503, &[], ""));
    site.node.pass(7 * DAY);
    assert_eq!(site.next_wait(ID).await, 30 * MINUTE);
    site.relay.inject(DOWNLOAD, problem(404, "malformed", &[]));
    site.node.pass(30 * MINUTE);
    assert_eq!(site.next_wait(ID).await, 2 * HOUR);
    site.relay.repair();
    site.node.pass(2 * HOUR);
    site.issued(ID).await;
    assert_eq!(site.relay.count(NEW_ORDER), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn account_that_the_ca_lost_is_replaced() {
    let site = Site::start().await;
    let lost = problem(400, "accountDoesNotExist", &[]);
    site.relay.inject(NEW_ORDER, lost);
    let message = site.node.refused(&["certificate", "renew", ID]).await;
    assert!(message.contains("creates a new account"), "{message}");
    site.relay.repair();
    site.node.pass(MINUTE);
    site.issued(ID).await;
    assert_eq!(site.relay.count(NEW_ACCOUNT), 2);

    // a new email address needs none
    let change = ["settings", "set", "acme.email=ops@example.com"];
    site.node.done(&change).await;
    site.node.done(&["certificate", "renew", ID]).await;
    assert_eq!(site.relay.count(NEW_ACCOUNT), 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn wait_for_the_account_holds_all_hosts() {
    let mut site = Site::prepare().await;
    let limited = problem(429, "rateLimited", &[("retry-after", "86400")]);
    site.relay.inject(NEW_ACCOUNT, limited);
    site.node.restart().await;
    assert_eq!(site.next_wait(ID).await, DAY);
    site.relay.repair();
    site.add_app("wiki", WIKI).await;
    assert_eq!(site.next_wait(WIKI).await, DAY);
    assert_eq!(site.settled(WIKI).await.health, CertificateHealth::Missing);
    site.node.pass(DAY);
    site.issued(WIKI).await;
    site.issued(ID).await;

    let of_host = json!({"type": "rateLimited", "detail": "too many for this set of names"});
    let limited = Fault::reply(429, &[("retry-after", "86400")], of_host.to_string());
    site.relay.inject(NEW_ORDER, limited);
    for _ in 0..3 {
        site.node.refused(&["certificate", "renew", WIKI]).await;
    }
    assert_eq!(
        site.relay.count(NEW_ACCOUNT),
        2,
        "the third registers again"
    );
    site.relay.repair();
    site.add_app("blog", "blog.example.test").await;
    site.issued("blog.example.test").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn host_keeps_its_place_at_the_limit() {
    let site = Site::start().await;
    site.add_app("wiki", WIKI).await;
    site.issued(WIKI).await;
    site.relay
        .inject(ANY, Fault::reply(503, &[("retry-after", "600")], ""));
    let mut args = vec!["settings".to_owned(), "set".to_owned()];
    for n in 0..99 {
        args.push(format!("apps.a{n:02}.url=https://a{n}.example.test"));
        args.push(format!("apps.a{n:02}.upstream={}", site.upstream.url));
    }
    site.node
        .done(&Vec::from_iter(args.iter().map(String::as_str)))
        .await;
    let last = site.settled("a98.example.test").await;
    assert_eq!(last.health, CertificateHealth::Missing);
    let mut left_out = list(&site.node.data());
    left_out.retain(|it| it.next_attempt_at.is_none());
    assert_eq!(left_out, [last]);
}
