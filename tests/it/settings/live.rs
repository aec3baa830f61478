//! Live: running nodes follow each kind of setting, and start with all that the cluster has accepted.

use serde_json::json;

use super::*;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::settings::{WIKI, value, wiki_rule};
use crate::harness::{PASSWORD, TestMailbox};

async fn set_secret(node: &TestNode, key: &str, secret: &str, others: &[&str]) {
    let args = [&["settings", "set", "--stdin", key], others].concat();
    let output = node.run_with(&args, secret).await;
    assert_eq!(output.status, 0, "{}", output.err);
    assert!(!output.out.contains(secret.trim()), "{}", output.out);
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_password_changes_for_open_connections() {
    let cluster = TestCluster::with(2, &[("redis.listen", "127.0.0.1:0")]).await;
    let [one, two] = &cluster.nodes[..] else {
        unreachable!("there are two nodes");
    };
    let mut client = RespClient::connect(two.redis()).await;
    assert_eq!(client.run_line("SET a 1").await, "+OK");
    // as an editor of Windows saves it
    set_secret(
        one,
        "redis.password",
        "\u{feff}the first long password\r\n",
        &[],
    )
    .await;
    // on other connections, because one that loses its permissions during a command is closed
    let is_locked = async || {
        let mut probe = RespClient::connect(two.redis()).await;
        let reply = probe.try_run(&["GET", "a"]).await;
        reply.is_some_and(|reply| reply.starts_with("-NOAUTH"))
    };
    eventually("the port needs the password", is_locked).await;
    assert!(client.run_line("GET a").await.starts_with("-NOAUTH"));
    assert_eq!(
        client.run(&["AUTH", "the first long password"]).await,
        "+OK"
    );

    one.done(&[
        "settings",
        "set",
        "sessions.memory_max=3MiB",
        "redis.reads=local",
    ])
    .await;
    let has_limit = async || {
        client
            .run_line("INFO memory")
            .await
            .contains("sojourn_memory_max:3145728")
    };
    eventually("the client goes on, with the new limit", has_limit).await;
    set_secret(two, "redis.password", "the second long password", &[]).await;
    assert_eq!(client.try_run(&["GET", "a"]).await, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn mail_begins_and_ends_without_restart() {
    let node = TestNode::start().await;
    let mailbox = TestMailbox::start().await;
    set_secret(
        &node,
        "mail.smtp",
        &mailbox.url,
        &["mail.from=id@example.com"],
    )
    .await;
    node.visitor()
        .sign_up_by_mail(&mailbox, "ada@example.com")
        .await;
    node.done(&["settings", "unset", "mail.smtp"]).await;
    node.visitor().sign_up("bob@example.com").await;
    node.person_again("bob@example.com").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cookies_follow_their_settings() {
    const SECRET: &str = "k3Jd9sLq0PzX7vBn2MwE5rTy8uIo1aSdFgH";
    let node = TestNode::start().await;
    let mut ada = node.approved("ada@example.com").await;
    let set = ["settings", "set", "--stdin", "sessions.secrets"];
    let warning = node.run_with(&set, SECRET).await.err;
    assert!(warning.contains("must sign in again"), "{warning}");
    assert!(!ada.clone().is_signed_in().await);
    node.done(&["settings", "undo"]).await;
    assert!(ada.is_signed_in().await);

    node.done(&[
        "settings",
        "set",
        "sessions.cookie=ticket",
        "sessions.idle=1m",
    ])
    .await;
    let mut browser = node.visitor();
    browser.sign_in("ada@example.com", PASSWORD).await;
    assert!(browser.cookie_header().contains("ticket="));
    node.pass(120);
    assert_eq!(
        browser.get("/profile").await.status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn stale_reads_follow_their_setting() {
    let mut cluster = TestCluster::start(2).await;
    let mut ada = cluster.nodes[0].approved("ada@example.com").await;
    cluster.nodes[0]
        .done(&["settings", "set", "cluster.stale_reads=5m"])
        .await;
    cluster.nodes[1].stop().await;
    cluster.pass(60_000);
    assert_eq!(ada.get("/profile").await.status(), StatusCode::OK);
    cluster.pass(300_000);
    assert_eq!(
        ada.get("/profile").await.status(),
        StatusCode::SERVICE_UNAVAILABLE
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_sealed_and_never_shown() {
    const SECRET: &str = "plain-as-day-secret-of-a-provider";
    let mut node = TestNode::start().await;
    let issuer = format!("providers.corp.issuer={}/own-realm", node.url);
    let provider = [issuer.as_str(), "providers.corp.client_id=i"];
    set_secret(&node, "providers.corp.client_secret", SECRET, &provider).await;
    assert!(node.visitor().page("/login").await.1.contains("with-corp"));
    let in_argument = format!("providers.corp.client_secret={SECRET}");
    let mut shown = vec![node.refused(&["settings", "set", &in_argument]).await];
    shown.push(node.done(&["settings", "show", "--json"]).await);
    shown.push(node.done(&["settings", "history"]).await);
    let mut admin = admin(&node).await;
    for page in ["/admin/settings/providers?name=corp", "/admin/changes"] {
        shown.push(admin.page(page).await.1);
    }
    node.stop().await;
    let files = std::fs::read_dir(node.data()).expect("list the data");
    let contents = files.filter_map(|file| std::fs::read(file.ok()?.path()).ok());
    shown.extend(contents.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()));
    assert!(
        shown
            .iter()
            .filter(|text| text.contains("own-realm"))
            .count()
            > 4
    );
    assert!(shown.iter().all(|text| !text.contains(SECRET)));
}

/// Without the cluster's secret, the data key is lost, and with it the sealed password.
#[tokio::test(flavor = "multi_thread")]
async fn lost_secret_leaves_redis_port_closed() {
    let mut node =
        TestNode::with_file(&wiki_rule("staff"), &[("redis.listen", "127.0.0.1:0")]).await;
    set_secret(&node, "redis.password", "a password that gets lost", &[]).await;
    node.stop().await;
    std::fs::remove_file(node.data().join("secret")).expect("remove the secret");
    node.restart().await;
    let mut client = RespClient::connect(node.redis()).await;
    assert!(client.run_line("GET a").await.starts_with("-NOAUTH"));
    assert_eq!(
        value(&node, &format!("access.{WIKI}")).await,
        json!({"groups": ["staff"]})
    );
    wait_for_status(&node, "redis.password cannot be decrypted").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_starts_with_settings_that_do_not_fit_it() {
    let mut cluster = TestCluster::start(2).await;
    let certified =
        rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("make a certificate");
    let node = &mut cluster.nodes[1];
    let cert = node.write_file("cert.pem", certified.cert.pem());
    let key = node.write_file("key.pem", certified.signing_key.serialize_pem());
    restart_with(
        node,
        &format!("[web]\ntls_cert = '{cert}'\ntls_key = '{key}'"),
    )
    .await;
    cluster.leader().await;
    let set = ["settings", "set", "public_url=http://id.example.com"];
    assert!(
        cluster.nodes[1]
            .refused(&set)
            .await
            .contains("enables https")
    );
    cluster.nodes[0].done(&set).await;
    cluster.nodes[1].restart().await;
    wait_for_status(&cluster.nodes[1], "the settings of the cluster do not fit").await;
    // the problem does not stand in the way of other changes
    cluster.nodes[1]
        .done(&["settings", "set", "branding.name=Example"])
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_starts_with_extreme_values() {
    let mut node = TestNode::with(&[("redis.listen", "127.0.0.1:0")]).await;
    let lowest = "cluster.max_staleness=100ms cluster.stale_reads=0s redis.delete_guard=0s sessions.idle=1s \
                  sessions.lifetime=1s sessions.remember=1s sessions.per_user_max=1 sessions.memory_max=1MiB \
                  sessions.prefix=! sessions.cookie=. users.mfa=required users.signup=closed web.demo=false";
    let highest = "cluster.max_staleness=60s cluster.stale_reads=1h redis.delete_guard=1h sessions.idle=400d \
                   sessions.lifetime=400d sessions.remember=400d sessions.per_user_max=10000 \
                   sessions.memory_max=1024GiB users.password_min=64 public_url=https://[::1]:65535 branding.accent=#ffffff";
    for values in [lowest, highest] {
        let args: Vec<&str> = ["settings", "set"]
            .into_iter()
            .chain(values.split(' '))
            .collect();
        node.done(&args).await;
        node.restart().await;
        assert_eq!(node.visitor().page("/login").await.0, StatusCode::OK);
    }
}
