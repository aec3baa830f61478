//! Breakages: one thing is broken at a time. Once a request has met it, `status` names it, and following the
//! hint clears it. None of them makes the node unready.

use serde_json::json;
use sojourn_control::protocol::ClusterReport;
use sojourn_store::jobs::Job;
use tokio::net::TcpListener;

use crate::fixtures::accounts::{fail_to_mail, node_with_mail};
use crate::fixtures::ldap::server::password_of;
use crate::fixtures::openid::provider::TestProvider;
use crate::fixtures::small_filesystem::SmallFilesystem;
use crate::fixtures::webhooks::LOOPBACK;
use crate::fixtures::webhooks::receiver::TestReceiver;
use crate::harness::{TestNode, eventually, free_address};
use Severity::{Note, Problem};

const ADA: &str = "ada@example.com";

#[derive(Clone, Copy, PartialEq)]
enum Severity {
    Problem,
    Note,
}

/// What `status` must say.
#[derive(Clone, Copy)]
struct Row {
    severity: Severity,
    kind: &'static str,
    /// The part of the hint that the test follows.
    hint: &'static str,
}

/// Makes a test of each row. Its function breaks the thing, meets it, and repairs it.
macro_rules! table {
    ($($(#[$attribute:meta])* $name:ident: $severity:ident, $kind:literal, $hint:literal;)*) => {
        mod status_names {
            use super::*;
            $(
                #[tokio::test(flavor = "multi_thread")]
                $(#[$attribute])*
                async fn $name() {
                    super::$name(Row { severity: $severity, kind: $kind, hint: $hint }).await;
                }
            )*
        }
    };
}

table! {
    wrong_issuer: Problem, "provider_fails", "correct the provider's settings";
    unusable_id_token: Problem, "provider_fails", "sign in through it";
    foreign_id_token: Note, "provider_fails", "sign in through it";
    silent_directory: Problem, "ldap_sync_failed", "`sojourn ldap sync`";
    refusing_smtp_server: Problem, "mails_fail", "`sojourn user link EMAIL --mail`";
    busy_smtp_server: Note, "mails_delayed", "check mail.smtp";
    stopped_upstream: Problem, "upstream_unreachable", "start";
    failing_webhook: Problem, "webhook_fails", "fix the app";
    missing_volume: Problem, "data_temporary", "alerts.require_volume";
    full_memory: Problem, "store_full", "raise sessions.memory_max";
    wrong_public_url: Note, "public_url_differs", "`sojourn settings set public_url=URL`";
    untrusted_proxy: Note, "proxy_untrusted", "web.trusted_proxies";
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root for failing disks (tests/all)"]
async fn status_names_a_filling_disk() {
    let row = Row {
        severity: Problem,
        kind: "disk_low",
        hint: "free some space",
    };
    let mut node = unopened();
    let disk = SmallFilesystem::over(&node.data());
    node.open().await;
    disk.fill_except(9 << 20);
    row.is_named(&node).await;
    disk.free();
    row.is_cleared(&node).await;
    node.stop().await;
}

impl Row {
    const fn note(kind: &'static str) -> Self {
        Self {
            severity: Note,
            kind,
            hint: "",
        }
    }

    async fn is_named(self, node: &TestNode) {
        eventually(self.kind, async || {
            let report = report(node).await;
            let findings = match self.severity {
                Problem => &report.problems,
                Note => &report.notes,
            };
            let Some(finding) = findings.iter().find(|finding| finding.kind == self.kind) else {
                return false;
            };
            assert!(finding.hint.contains(self.hint), "{finding}");
            assert_eq!(
                report.problems.len(),
                usize::from(self.severity == Problem),
                "{report:?}"
            );
            true
        })
        .await;
        assert_eq!(node.visitor().get("/readyz").await.status(), 200);
    }

    async fn is_cleared(self, node: &TestNode) {
        eventually("all is well", async || {
            let report = report(node).await;
            report.well && report.notes.iter().all(|note| note.kind != self.kind)
        })
        .await;
    }
}

async fn report(node: &TestNode) -> ClusterReport {
    node.run_job(Job::UpstreamProbes).await;
    node.run_job(Job::Status).await;
    let output = node.run_with(&["status", "--json"], "").await;
    serde_json::from_str(&output.out).expect("parse the report")
}

fn unopened() -> TestNode {
    let mut node = TestNode::unopened("");
    node.token = None;
    node
}

async fn wrong_issuer(row: Row) {
    let provider = TestProvider::start("7", ADA).await;
    let right = provider.settings("oidc");
    let wrong = right.replace(&provider.url, &format!("{}/typo", provider.url));
    let node = TestNode::with_file(&wrong, &[]).await;
    assert_eq!(node.visitor().get("/auth/corp").await.status(), 503);
    row.is_named(&node).await;
    node.done(&["settings", "apply", &node.write_file("right.toml", right)])
        .await;
    row.is_cleared(&node).await;
}

async fn unusable_id_token(row: Row) {
    lying_provider(row, json!({"alg": "HS256"})).await;
}

async fn foreign_id_token(row: Row) {
    lying_provider(row, json!({"nonce": "of another sign-in"})).await;
}

async fn lying_provider(row: Row, lie: serde_json::Value) {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    provider.lie(&lie);
    provider.sign_in(&mut node.visitor()).await;
    // merely beginning another sign-in proves nothing
    provider.begin_sign_in(&mut node.visitor()).await;
    row.is_named(&node).await;
    provider.lie(&json!({}));
    provider.sign_in(&mut node.visitor()).await;
    row.is_cleared(&node).await;
}

async fn silent_directory(row: Row) {
    let (node, directory) = crate::fixtures::ldap::site(&["ada"]).await;
    directory.data().is_down = true;
    node.visitor().sign_in(ADA, &password_of("ada")).await;
    let first_sign = Row::note("ldap_unreachable");
    first_sign.is_named(&node).await;
    node.pass(300);
    node.run_job(Job::LdapSync).await;
    row.is_named(&node).await;
    directory.data().is_down = false;
    node.done(&["ldap", "sync"]).await;
    first_sign.is_cleared(&node).await;
}

async fn refusing_smtp_server(row: Row) {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("MAIL", "550 5.7.1 sender not verified");
    fail_to_mail(&node, ADA).await;
    row.is_named(&node).await;
    node.done(&["settings", "set", "mail.from=verified@example.com"])
        .await;
    mailbox.accept_again();
    node.add_account("bob@example.com").await;
    node.done(&["user", "link", "bob@example.com", "--mail"])
        .await;
    row.is_cleared(&node).await;
}

async fn busy_smtp_server(row: Row) {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("RCPT", "451 try again later");
    fail_to_mail(&node, ADA).await;
    row.is_named(&node).await;
    mailbox.accept_again();
    node.pass(600);
    row.is_cleared(&node).await;
}

async fn stopped_upstream(row: Row) {
    let node = TestNode::with(&[LOOPBACK]).await;
    let address = free_address();
    let upstream = format!("--upstream=http://{address}");
    node.done(&[
        "app",
        "add",
        "wiki",
        "--url=http://wiki.example.com",
        &upstream,
    ])
    .await;
    row.is_named(&node).await;
    let service = TcpListener::bind(address).await.expect("bind the address");
    tokio::spawn(async move { while service.accept().await.is_ok() {} });
    row.is_cleared(&node).await;
}

async fn failing_webhook(row: Row) {
    let node = TestNode::with(&[LOOPBACK]).await;
    let shop = TestReceiver::start(Some(500)).await;
    crate::fixtures::webhooks::add_app(&node, "shop", &shop).await;
    node.add_account(ADA).await;
    node.run_job(Job::Webhooks).await;
    let first_sign = Row::note("webhook_backlog");
    first_sign.is_named(&node).await;
    node.pass(3_601);
    row.is_named(&node).await;
    shop.answer(200);
    node.run_job(Job::Webhooks).await;
    first_sign.is_cleared(&node).await;
}

async fn missing_volume(row: Row) {
    let memory = tempfile::tempdir_in("/dev/shm").expect("create a directory on tmpfs");
    let mut node = unopened();
    std::os::unix::fs::symlink(memory.path(), node.data()).expect("link the data directory");
    node.open().await;
    Row::note(row.kind).is_named(&node).await;
    node.done(&["settings", "set", "public_url=https://id.corp.internal"])
        .await;
    row.is_named(&node).await;
    // the machine may have no other kind of file system
    node.set("alerts.require_volume", "false");
    node.restart().await;
    row.is_cleared(&node).await;
    node.stop().await;
}

async fn full_memory(row: Row) {
    let node = TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "1MiB"),
    ])
    .await;
    let client = redis::Client::open(format!("redis://{}", node.redis())).expect("parse the URL");
    let mut connection = client.get_connection().expect("connect to the Redis port");
    let value = "v".repeat(16_000);
    assert!((0..100).any(|key| {
        redis::cmd("SET")
            .arg(key)
            .arg(&value)
            .exec(&mut connection)
            .is_err()
    }));
    row.is_named(&node).await;
    node.done(&["settings", "set", "sessions.memory_max=8MiB"])
        .await;
    row.is_cleared(&node).await;
}

async fn wrong_public_url(row: Row) {
    let node = TestNode::start().await;
    let form = reqwest::Client::new()
        .post(format!("{}/login", node.url))
        .header("origin", "https://id.example.com")
        .header("sec-fetch-site", "same-origin")
        .form(&[("email", ADA)]);
    assert_eq!(form.send().await.expect("send the form").status(), 403);
    row.is_named(&node).await;
    node.done(&["settings", "set", "public_url=https://id.example.com"])
        .await;
    row.is_cleared(&node).await;
}

async fn untrusted_proxy(row: Row) {
    let request = b"POST /login HTTP/1.1\r\nHost: id.example.com\r\nX-Forwarded-For: 192.0.2.7\r\n\
                    Origin: https://id.example.com\r\nContent-Type: application/x-www-form-urlencoded\r\n\
                    Content-Length: 7\r\nConnection: close\r\n\r\nemail=a";
    let mut node = TestNode::with(&[("public_url", "https://id.example.com")]).await;
    node.raw(request).await;
    row.is_named(&node).await;
    node.set("web.trusted_proxies", "127.0.0.1");
    node.restart().await;
    node.raw(request).await;
    row.is_cleared(&node).await;
}
