//! Renewals: by the clock, by an operator, after a change of the CA, and none after a restore.

use std::fs;

use sojourn_control::CertificateRequest;
use sojourn_control::protocol::CertificateHealth;
use tokio_rustls::rustls::server::ParsedCertificate;

use super::relay::{ANY, DOWNLOAD, Fault, Moment, NEW_ACCOUNT, NEW_ORDER, Relay};
use super::{DAY, ID, MINUTE, Site, WIKI, list, served, unopened_node};
use crate::harness::{Pebble, eventually};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn clock_and_operator_renew_with_new_keys() {
    let site = Site::start().await;
    let first = site.served(ID).await;
    let view = site.settled(ID).await;
    let begins_at = view.begins_at.expect("find the beginning");
    let due_at = view.next_attempt_at.expect("find the next attempt");
    assert!(((due_at - begins_at) / 1_000 - Pebble::LIFETIME_SECS * 2 / 3).abs() <= 1);

    site.pass_until(due_at - 1_000);
    assert_eq!(site.issued(ID).await, first);
    site.pass_until(due_at);
    let second = site.issued(ID).await;
    // Pebble's clock has not moved, so the new certificate seems as old as the first
    assert!(site.next_wait(ID).await > 29 * DAY);

    let renew = ["certificate", "renew", ID];
    assert!(site.node.done(&renew).await.contains("a new certificate"));
    let third = site.served(ID).await;
    let [a, b, c] = [&first, &second, &third].map(|certificate| {
        let parsed = ParsedCertificate::try_from(certificate).expect("parse the certificate");
        parsed.subject_public_key_info()
    });
    assert!(a != b && b != c && a != c, "a key was used twice");

    let refusal = site.node.refused(&["certificate", "renew", WIKI]).await;
    assert!(
        refusal.contains("no certificate for this host"),
        "{refusal}"
    );
    assert_eq!(site.relay.count(NEW_ORDER), 3);
    assert_eq!(site.relay.count(NEW_ACCOUNT), 1);
    site.expect_events(&["issued", "issued", "requested", "issued"])
        .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn request_discards_the_order_under_way() {
    let site = Site::start().await;
    let held = site.relay.hold(Moment::After, DOWNLOAD);
    site.node.pass(site.next_wait(ID).await + 1);
    held.arrival().await;
    // the key of that order may be the one that was stolen
    let request = CertificateRequest::Renew { host: ID.into() };
    site.node.ask(request).await.expect("request a renewal");
    held.release();
    site.issued(ID).await;
    assert_eq!(site.relay.count(NEW_ORDER), 3);
    site.expect_events(&["issued", "requested", "issued"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn removed_host_keeps_certificate_until_it_expires() {
    let site = Site::start().await;
    site.add_app("wiki", WIKI).await;
    let certificate = site.issued(WIKI).await;
    site.node.done(&["app", "remove", "wiki"]).await;
    site.node.pass(80 * DAY);
    site.issued(ID).await;
    let view = site.settled(WIKI).await;
    assert_eq!(view.health, CertificateHealth::Unused);
    assert_eq!(site.served(WIKI).await, certificate);

    site.pass_until(view.expires_at.expect("find the expiry") + 1_000);
    let is_gone = async || list(&site.node.data()).len() == 1;
    eventually("the record is removed", is_gone).await;
    assert_eq!(site.relay.count(NEW_ORDER), 3, "one is the renewal of {ID}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn old_certificate_serves_until_new_directory_delivers() {
    let mut site = Site::prepare().await;
    let other = Pebble::start(site.https.port()).await;
    let other_relay = Relay::start(&other).await;
    let read = |pebble: &Pebble| fs::read_to_string(&pebble.ca_file).expect("read the file");
    let both = read(&site.pebble) + &read(&other);
    let both = site.node.write_file("authorities.pem", both);
    site.node.set("outbound.ca_file", &both);
    site.node.restart().await;
    let old = site.issued(ID).await;

    other_relay.inject(ANY, Fault::Down);
    let change = format!("acme.directory={}", other_relay.directory);
    let said = site.node.run_with(&["settings", "set", &change], "").await;
    assert!((said.out + &said.err).contains("replace all current ones"));
    assert_eq!(site.settled(ID).await.failures, 1);
    assert_eq!(site.served(ID).await, old);

    other_relay.repair();
    site.node.pass(site.next_wait(ID).await);
    assert_eq!(site.settled(ID).await.last_error, None);
    assert_ne!(served(&other, site.https, ID).await, old);

    site.node.done(&["settings", "undo"]).await;
    assert_eq!(site.issued(ID).await, old);
    for relay in [&site.relay, &other_relay] {
        assert_eq!([NEW_ACCOUNT, NEW_ORDER].map(|it| relay.count(it)), [1, 1]);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn restored_node_serves_https_without_the_ca() {
    let mut site = Site::start().await;
    site.add_app("wiki", WIKI).await;
    let before = [site.issued(ID).await, site.issued(WIKI).await];
    site.node.done(&["cluster", "rotate-secret"]).await;
    let file = site.node.data().with_file_name("saved");
    let file = file.display().to_string();
    site.node.done(&["backup", &file]).await;
    site.node.stop().await;

    site.relay.inject(ANY, Fault::Down);
    let mut restored = unopened_node(site.https, &site.relay.directory);
    let ca_file = site.pebble.ca_file.display().to_string();
    restored.set("outbound.ca_file", &ca_file);
    restored.done(&["restore", &file]).await;
    restored.restart().await;
    site.node = restored;
    assert_eq!([site.served(ID).await, site.served(WIKI).await], before);
    assert!(site.next_wait(WIKI).await > 59 * DAY);

    site.relay.repair();
    site.node.done(&["certificate", "renew", WIKI]).await;
    assert_ne!(site.served(WIKI).await, before[1]);
    assert_eq!(site.relay.count(NEW_ACCOUNT), 1, "the account was lost");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn renewal_follows_the_window_of_the_ca() {
    let mut site = Site::prepare().await;
    let date = site.node.wall_ms();
    site.relay.advise(date + 10 * DAY * 1_000);
    site.node.restart().await;
    let old = site.issued(ID).await;
    eventually("the window applies", async || {
        site.next_wait(ID).await / DAY == 10
    })
    .await;

    site.relay.advise(date - DAY * 1_000);
    site.relay.inject(NEW_ORDER, Fault::Down);
    site.node.pass(10 * MINUTE);
    site.expect_status(&["certificate_not_renewed"], &[]).await;
    site.relay.repair();
    site.node.pass(MINUTE);
    assert_ne!(site.issued(ID).await, old);
    assert_eq!(site.relay.replaced(), site.relay.advised()[..1]);

    // the CA recalls the new certificate too
    eventually("the next order waits", async || {
        site.next_wait(ID).await == 2 * DAY
    })
    .await;
    site.expect_status(&[], &[]).await;
}
