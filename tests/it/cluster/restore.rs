//! Restore: a node with every kind of data is restored with each combination of flags, and must then
//! have exactly what `sojourn restore` printed.

use std::collections::BTreeMap;

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode};

const ADA: &str = "ada@example.com";
const ONE_TIME_LINKS: &str = "links that set a password or make the first admin";
const SETTINGS: [(&str, &str); 3] = [
    ("public_url", "http://localhost:3000"),
    ("redis.listen", "127.0.0.1:0"),
    ("redis.password", PASSWORD),
];

/// The row of the sessions that Sojourn recognises.
const APP_SESSIONS: &str = "sessions of clients without an app";

/// Keys of all types, with their database, the command that writes each, and their row in the report.
const KEYS: [(&str, &str, &str); 9] = [
    ("0", "SET shop:invoice 4711", "Redis keys shop:*"),
    ("0", "RPUSH shop:orders a b", "Redis keys shop:*"),
    ("0", "HSET shop:stock ale 7", "Redis keys shop:*"),
    // it names a user, as a session does
    (
        "0",
        r#"SET shop:order {"user_id":"42"}"#,
        "Redis keys shop:*",
    ),
    ("3", "SADD shop:tags dark", "Redis keys shop:*"),
    ("0", "ZADD game:scores 1 ada", "Redis keys game:*"),
    ("0", "SET PHPREDIS_SESSION:5e0c a|i:1; EX 900", APP_SESSIONS),
    (
        "0",
        r#"SET :1:django.5e0c {"_auth_user_id":"42"}"#,
        APP_SESSIONS,
    ),
    ("0", "SET 5e0c91d2 1", "other Redis keys"),
];

/// A backup, and what users and programs hold from before it.
struct Saved {
    _node: TestNode,
    file: String,
    user: TestBrowser,
    visitor: TestBrowser,
    token: String,
    app: TestApp,
    app_tokens: Value,
    app_code: String,
    /// The path of each link, with its row in the report.
    links: Vec<(&'static str, String)>,
}

pub fn link_path(output: &str) -> String {
    let start = output.find("/verify/").or(output.find("/link/"));
    let link = &output[start.expect("find the link")..];
    link.split([' ', '\n', '"'])
        .next()
        .expect("read the link")
        .to_owned()
}

async fn connect(node: &TestNode) -> RespClient {
    let mut redis = RespClient::connect(node.redis()).await;
    assert_eq!(redis.run(&["AUTH", PASSWORD]).await, "+OK");
    redis
}

async fn list(node: &TestNode, command: &[&str]) -> Vec<Value> {
    let text = node.done(&[command, &["--json"]].concat()).await;
    serde_json::from_str(&text).expect("parse the list")
}

impl Saved {
    async fn fill(settings: &[(&'static str, &str)]) -> Self {
        let mut node = TestNode::with(settings).await;
        let mut user = node.approved(ADA).await;
        AuthenticatorApp::add(&mut user, node.wall_ms()).await;
        node.done(&["user", "groups", ADA, "staff"]).await;
        let mut visitor = node.visitor();
        assert!(
            visitor
                .patch(&json!({"cart": 1}))
                .await
                .status()
                .is_success()
        );
        let app = TestApp::add(&node, "wiki").await;
        let app_tokens = app.sign_in(&mut user).await;
        let app_code = app.authorize(&mut user, &[]).await.code().to_owned();
        let token = node.done(&["token", "add", ADA, "--name", "payroll"]).await;
        let invitation = node.done(&["user", "invite", "bob@example.com"]).await;
        let welcome = node.import("eve@example.com", &["--invite"]).await;
        let mut redis = connect(&node).await;
        for (database, command, _) in KEYS {
            redis.run(&["SELECT", database]).await;
            assert!(!redis.run_line(command).await.starts_with('-'), "{command}");
        }
        // a session that an app created, and that signs Ada in
        let add = [
            "app",
            "add",
            "express",
            "--prefix",
            "sess:",
            "--may-sign-in",
            "--yes",
        ];
        let password = node.done(&add).await;
        assert_eq!(
            redis.run(&["AUTH", "express", password.trim()]).await,
            "+OK"
        );
        let session = json!({"passport": {"user": node.account(ADA).await["id"]}});
        assert_eq!(
            redis
                .run(&["SET", "sess:express", &session.to_string()])
                .await,
            "+OK"
        );
        let password_link = node.done(&["user", "link", ADA]).await;
        // with a mail server, the commands above would print no links
        let mailbox = TestMailbox::start().await;
        node.set("mail.smtp", &mailbox.url);
        node.set("mail.from", "id@example.com");
        node.restart().await;
        node.visitor().form("/recover", &[("email", ADA)]).await;
        let recovery = mailbox.receive(ADA, "Choose").await;
        let links = vec![
            ("invitations", link_path(&invitation)),
            ("invitations of imports", link_path(&welcome.to_string())),
            (ONE_TIME_LINKS, link_path(&password_link)),
            (ONE_TIME_LINKS, node.first_admin_path()),
            ("other links in emails", recovery.path().to_owned()),
        ];
        for (row, path) in &links {
            assert_eq!(node.visitor().page(path).await.0, StatusCode::OK, "{row}");
        }
        let file = node.data().with_file_name("backup").display().to_string();
        node.done(&["backup", &file]).await;
        Self {
            _node: node,
            file,
            user,
            visitor,
            token: token.trim().to_owned(),
            app,
            app_tokens,
            app_code,
            links,
        }
    }

    /// Restores the backup after a dry run, and starts the node. Returns it and the report.
    async fn restore(
        &self,
        flags: &[&str],
        settings: &[(&'static str, &str)],
    ) -> (TestNode, String) {
        let mut node = TestNode::unopened("");
        node.token = None;
        let args = [&["restore", self.file.as_str()], flags].concat();
        let dry = node.done(&[&args[..], &["--dry-run"]].concat()).await;
        assert!(!node.data().exists(), "the dry run wrote something");
        let printed = node.done(&args).await;
        assert!(
            printed.lines().skip(1).eq(dry.lines().skip(1)),
            "{dry}{printed}"
        );
        settings
            .iter()
            .for_each(|(key, value)| node.set(key, value));
        node.restart().await;
        (node, printed)
    }

    /// What was saved, by its row in the report: how many of it the node has, and how many it lacks.
    async fn take_stock(&self, node: &TestNode) -> BTreeMap<&'static str, [usize; 2]> {
        let mut stock = BTreeMap::<_, [usize; 2]>::new();
        let mut note = |row: &'static str, exists: bool| {
            stock.entry(row).or_default()[usize::from(!exists)] += 1
        };
        let accounts = list(node, &["user", "list"]).await;
        for email in [ADA, "eve@example.com"] {
            let exists = accounts.iter().any(|account| account["email"] == email);
            note("accounts, with passwords, MFA and groups", exists);
        }
        let ada = node.account(ADA).await;
        assert_eq!(ada["groups"], json!(["staff"]));
        assert!(ada["factors"][0].is_object(), "{ada}");
        note(
            "settings and apps",
            list(node, &["app", "list"]).await.len() == 2,
        );
        note(
            "sessions of users",
            self.user.moved_to(node).is_signed_in().await,
        );
        let session = self.visitor.moved_to(node).session().await;
        note(
            "sessions of visitors",
            session.is_some_and(|it| it.to_string().contains("cart")),
        );
        let profile = node.visitor().request(Method::GET, "/profile");
        let profile = profile
            .bearer_auth(&self.token)
            .send()
            .await
            .expect("use the token");
        note("personal access tokens", profile.status() == StatusCode::OK);
        let app = self.app.at_url(&node.url);
        let userinfo = app.userinfo(&self.app_tokens).await.status();
        let redeemed = app.redeem(&self.app_code, &[]).await.status();
        for status in [userinfo, redeemed] {
            note(
                "access tokens and codes of OIDC apps",
                status == StatusCode::OK,
            );
        }
        let refreshed = app.refresh(&self.app_tokens).await.status();
        note("refresh tokens of OIDC apps", refreshed == StatusCode::OK);
        for (row, path) in &self.links {
            note(row, node.visitor().page(path).await.0 == StatusCode::OK);
        }
        let mut redis = connect(node).await;
        note(
            "sessions of users",
            redis.run(&["EXISTS", "sess:express"]).await == ":1",
        );
        for (database, command, row) in KEYS {
            let key = command.split(' ').nth(1).expect("find the key");
            redis.run(&["SELECT", database]).await;
            note(row, redis.run(&["EXISTS", key]).await == ":1");
        }
        stock
    }
}

/// The rows of a report: whether each is kept, and its count.
fn read_rows(printed: &str) -> BTreeMap<&str, (bool, &str)> {
    let mut rows = BTreeMap::new();
    for section in printed.split("\n\n") {
        let (title, lines) = section.split_once('\n').unwrap_or((section, ""));
        if ["kept", "deleted", "revoked"]
            .iter()
            .any(|word| title.starts_with(word))
        {
            for line in lines.lines() {
                let (what, count) = line.rsplit_once(' ').expect("find the count");
                let earlier = rows.insert(what.trim(), (title == "kept:", count));
                assert_eq!(earlier, None, "{line}");
            }
        }
    }
    rows
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn restore_does_what_it_prints() {
    let saved = Saved::fill(&SETTINGS).await;
    let check = ["backup", "--check", &saved.file];
    let checked = TestNode::unopened("").done(&check).await;
    assert!(checked.ends_with("their sessions: 9\n"), "{checked}");
    let some = ["--drop-keys", "shop:*", "--drop-sessions"];
    let all = ["--drop-keys", "--drop-sessions"];
    for (drop, kept_keys) in [(&[][..], 7), (&some[..], 2), (&all[..], 0)] {
        for keep in [&[][..], &["--keep-sessions"][..]] {
            let (node, printed) = saved.restore(&[keep, drop].concat(), &SETTINGS).await;
            let mut rows = read_rows(&printed);
            let stock = saved.take_stock(&node).await;
            for (row, [present, missing]) in &stock {
                let (is_kept, count) = rows
                    .remove(row)
                    .unwrap_or_else(|| panic!("{row}: {printed}"));
                let (named, unnamed) = if is_kept {
                    (present, missing)
                } else {
                    (missing, present)
                };
                assert!(
                    *unnamed == 0 && (count == "all" || count == named.to_string()),
                    "{row}: {stock:?}\n{printed}"
                );
            }
            // the tests of `identity::providers` cover the tokens of providers
            let untested: Vec<&str> = rows.into_keys().collect();
            assert_eq!(untested, ["join tokens", "tokens of identity providers"]);

            let keys = stock.iter().filter(|(row, _)| row.contains("Redis keys"));
            assert_eq!(
                keys.map(|(_, [present, _])| present).sum::<usize>(),
                kept_keys
            );
            assert_eq!(printed.contains("with --drop-keys PREFIX"), kept_keys > 0);
            let keeps_app_sessions = drop.is_empty() && !keep.is_empty();
            assert_eq!(stock[APP_SESSIONS][0] > 0, keeps_app_sessions);
            assert_eq!(
                printed.contains("kept sessions of apps"),
                keeps_app_sessions
            );
            assert_eq!(stock["sessions of users"][0], 2 * keep.len());
            assert_eq!(list(&node, &["token", "list"]).await.len(), keep.len());
            assert_eq!(printed.contains("\"payroll\" of ada@"), keep.is_empty());
            assert!(list(&node, &["user", "invitations"]).await.is_empty());
            assert!(
                printed.contains("up to 2026-09-") && printed.contains("invite bob@"),
                "{printed}"
            );
            assert!(printed.contains("invite imported users"), "{printed}");
            assert!(!printed.contains("5e0c"), "{printed}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn old_secret_revives_no_link_or_token() {
    let secret = [("secret", "the same secret for the old and the new cluster")];
    let settings = [&SETTINGS[..], &secret].concat();
    let saved = Saved::fill(&settings).await;
    for flags in [&[][..], &["--keep-sessions"][..]] {
        let (node, printed) = saved.restore(flags, &settings).await;
        let rows = read_rows(&printed);
        for (row, [present, _]) in saved.take_stock(&node).await {
            assert_eq!(present > 0, rows[row].0, "{row}: {printed}");
        }
    }
}
