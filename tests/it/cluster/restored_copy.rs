//! Restored copy: with another `public_url`, it reaches nobody until an operator activates it.

use sojourn_store::jobs::Job;

use crate::device_flow::restore;
use crate::fixtures::openid::client::{CALLBACK, TestApp};
use crate::fixtures::settings::status;
use crate::fixtures::webhooks::receiver::TestReceiver;
use crate::fixtures::webhooks::{LOOPBACK, add_app};
use crate::harness::{TestMailbox, TestNode, body, eventually};

const ADA: &str = "ada@example.com";
const ADMIN: &str = "root@example.com";
const PRODUCTION: (&str, &str) = ("public_url", "http://localhost:3000");
const STAGING: (&str, &str) = ("public_url", "http://localhost:4000");
const PROBLEM: &str = "restored copy of http://localhost:3000";

async fn is_held(node: &TestNode) -> bool {
    status(node).await.contains("restored copy of")
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_sends_nothing_until_it_is_activated() {
    let mailbox = TestMailbox::start().await;
    let webhook = TestReceiver::start(Some(200)).await;
    let logout = TestReceiver::start(Some(200)).await;
    let monitor = TestReceiver::start(Some(200)).await;
    let shared = [
        LOOPBACK,
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
        ("alerts.heartbeat_url", monitor.url.as_str()),
    ];
    let mut original = TestNode::with(&[&shared[..], &[PRODUCTION]].concat()).await;
    original.add_account(ADA).await;
    // no heartbeat leaves while an alert has no recipient
    original.add_account(ADMIN).await;
    original.done(&["user", "admin", ADMIN]).await;
    add_app(&original, "shop", &webhook).await;
    let options = ["--callback", CALLBACK, "--logout-url", &logout.url];
    let wiki = TestApp::by_command(&original, "wiki", &options).await;
    wiki.sign_in(&mut original.visitor()).await;

    let folder = original.data().with_file_name("backups");
    let folder_name = folder.display().to_string();
    let own = [STAGING, ("backup.folder", folder_name.as_str())];
    let mut copy = restore(&original, &[&shared[..], &own].concat()).await;
    original.stop().await;
    copy.done(&["settings", "set", "public_url=http://localhost:4000"])
        .await;
    copy.restart().await;
    copy.done(&["user", "disable", ADA]).await;
    copy.done(&["user", "invite", "bob@example.com"]).await;
    // longer than logout tokens are retried
    copy.pass(2 * 3_600);
    let jobs = [Job::Email, Job::Webhooks, Job::Logouts, Job::Alerts];
    for job in jobs.into_iter().chain([Job::Backups, Job::Certificates]) {
        let run = copy.running().log().jobs().run_now(job).await;
        assert!(run.is_err(), "{job:?} has run");
    }
    for command in [
        &["backup", "--now"][..],
        &["certificate", "renew", "localhost"],
    ] {
        let refusal = copy.refused(command).await;
        assert!(refusal.contains("cluster activate"), "{refusal}");
    }
    let shown = copy.run_with(&["status"], "").await;
    assert!(
        shown.status == 1 && shown.out.contains(PROBLEM),
        "{}",
        shown.out
    );
    let counts = [&webhook, &logout, &monitor].map(TestReceiver::count);
    assert_eq!((counts, mailbox.count()), ([0; 3], 0));
    assert!(!folder.exists());

    copy.done(&["cluster", "activate"]).await;
    assert!(!is_held(&copy).await);
    mailbox.receive("bob@example.com", "").await;
    copy.run_job(Job::Webhooks).await;
    copy.run_job(Job::Logouts).await;
    assert_eq!(webhook.take(1)[0].json()["type"], "user.updated");
    assert!(logout.count() > 0);
    eventually("the monitor gets a heartbeat", async || {
        copy.pass(60);
        copy.run_job(Job::Status).await;
        copy.run_job(Job::Alerts).await;
        monitor.count() > 0
    })
    .await;
    copy.done(&["backup", "--now"]).await;
    let again = copy.refused(&["cluster", "activate"]).await;
    assert!(again.contains("already active"), "{again}");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_another_url_holds_a_restored_node() {
    let original = TestNode::with(&[PRODUCTION]).await;
    assert!(!is_held(&restore(&original, &[PRODUCTION]).await).await);
    let unconfigured = restore(&original, &[]).await;
    assert!(is_held(&unconfigured).await);
    assert!(
        is_held(&restore(&unconfigured, &[]).await).await,
        "the copy of a copy is active"
    );

    original.write_file("sojourn.toml", "public_url = 'http://localhost:4000'");
    let said = original.done(&["restore", "backup", "--dry-run"]).await;
    assert!(said.contains(PROBLEM), "{said}");
    original.write_file("sojourn.toml", "");

    original
        .done(&["settings", "set", "public_url=http://localhost:4000"])
        .await;
    for url in [PRODUCTION, STAGING] {
        assert!(!is_held(&restore(&original, &[url]).await).await, "{url:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_replaces_the_signing_keys() {
    let original = TestNode::with(&[PRODUCTION]).await;
    let read_key_ids = async |node: &TestNode| {
        let keys = body(node.visitor().get("/oauth/jwks").await).await;
        let keys = keys["keys"].as_array().expect("list the keys").iter();
        keys.map(|key| key["kid"].clone()).collect::<Vec<_>>()
    };
    let old = read_key_ids(&original).await;
    for has_job_run in [false, true] {
        let restored = restore(&original, &[PRODUCTION]).await;
        if has_job_run {
            restored.run_job(Job::SigningKeys).await;
        }
        let new = read_key_ids(&restored).await;
        assert!(new.len() == 1 && !old.contains(&new[0]), "{old:?} {new:?}");
    }
}
