//! Format 9: uses what this format added to the data.
//!
//! That is access rules with conditions, cookies for other domains, keys, guest links, AI agents,
//! roles, expiry dates, languages, the audit log and large collections. `add_format_9_data` in
//! `tests/golden` writes them. Every deadline is judged by the node's manual clock, so none passes
//! unless a test moves it.

use std::process::Command;

use reqwest::header::LOCATION;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_store::jobs::Job;

use super::format_8::{forward_auth_request, signed_in};
use super::{Cookies, GoldenData, GoldenPart, browser_with, check_output, run_json};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode, body};
use crate::history::apps::claim;

const DAY_SECS: i64 = 86_400;
/// An IP address that no rule names.
const OUTSIDE: &str = "192.0.2.9";

/// What format 9 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format9Data {
    /// The email address of an account that expires after 30 days, as do the key and the guest link.
    expiring: String,
    conditions: Conditions,
    keys: Keys,
    agent: Agent,
    roles: RoleTokens,
    languages: Languages,
}

/// A service on another domain, with a path for each condition, and two members of its group.
#[derive(Deserialize)]
struct Conditions {
    host: String,
    /// An OpenID Connect app whose own rule asks for a second factor.
    app: String,
    /// Has a second factor, and the session `two_factors`.
    owner: String,
    two_factors: Cookies,
    /// Has only a password. `one_factor` is their session, and `host_cookie` carries it to the host.
    worker: String,
    one_factor: Cookies,
    host_cookie: Cookies,
}

/// The keys and the guest link of the owner.
#[derive(Deserialize)]
struct Keys {
    /// For `GET,PUT /dav` and `/vault`.
    key: String,
    revoked: String,
    /// The path of a link to `/album` and `/assets`. `guest` has taken one of its two uses.
    link: String,
    guest: Cookies,
}

/// An agent that the worker has allowed to use `/mcp`.
#[derive(Deserialize)]
struct Agent {
    name: String,
    client_id: String,
    access_token: String,
    refresh_token: String,
}

#[derive(Deserialize)]
struct RoleTokens {
    support: String,
    auditor: String,
}

#[derive(Deserialize)]
struct Languages {
    /// The choice of the worker. In this language, `title` replaces that of the sign-in page.
    language: String,
    title: String,
    /// The recipient of a queued invitation in German, for an account with an expiry date.
    invited: String,
}

impl GoldenData {
    /// The events that the old program listed, the newest first.
    fn events(&self) -> Vec<Value> {
        let mut gzip = Command::new("gzip");
        gzip.arg("-dc").arg(self.folder.join("events.json.gz"));
        let unpacked = gzip.output().expect("run gzip");
        serde_json::from_slice(&unpacked.stdout).expect("parse events.json.gz")
    }

    /// The command that lists those of the old program's events that still exist.
    fn old_events_command(&self) -> String {
        let newest = self.events()[0]["id"].as_u64().expect("read the id");
        format!("activity --before {}", newest + 1)
    }

    /// Checks the audit log and the large collections, to which all parts have added. Must run before
    /// the checks of the parts, which change both.
    pub(super) async fn check_events_and_collections(&self, node: &TestNode) {
        let (Some(collections), Some(shared)) = (&self.collections, &self.shared) else {
            return;
        };
        check_output(node, &self.old_events_command(), &json!(self.events())).await;
        let mut client = RespClient::connect(node.redis()).await;
        assert_eq!(client.run(&["AUTH", &shared.redis_password]).await, "+OK");
        for (command, expected) in collections {
            let reply = client.run_line(command).await;
            assert_eq!(digest(command, &reply), *expected, "{command}: {reply}");
        }
        for part in &self.parts {
            check_collection_edits(&mut client, &part.name).await;
        }
    }
}

/// The digest of the members in a reply, as `describe_collections` in `tests/golden` computes it.
fn digest(command: &str, reply: &str) -> String {
    let items = reply.trim_matches(['[', ']']).split(", ");
    let items: Vec<&str> = items.map(|item| item.trim_start_matches('$')).collect();
    let width = if command.starts_with(['H', 'Z']) {
        2
    } else {
        1
    };
    let members = items.chunks(width);
    let mut lines: Vec<String> = members.map(|member| member.join(" ") + "\n").collect();
    if command.starts_with(['H', 'S']) {
        lines.sort();
    }
    let bytes = Sha256::digest(lines.concat());
    let digits: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    digits.concat()
}

/// Finds members by their names, which depends on their stored order, and changes them.
async fn check_collection_edits(client: &mut RespClient, part: &str) {
    for (command, expected) in [
        (
            "HMGET KEY:hash member-30 member-31 journal",
            "[$changed, _, $new]",
        ),
        ("HINCRBY KEY:hash member-500 1", ":501"),
        ("LREM KEY:list 0 journal", ":1"),
        ("SADD KEY:set member-29 member-30 journal", ":1"),
        ("EXISTS KEY:draft", ":0"),
        ("ZINCRBY KEY:scores -100 journal", "$-69.5"),
        ("ZRANGE KEY:scores 0 1", "[$journal, $member-30]"),
        ("PERSIST KEY:scores", ":1"),
    ] {
        let command = command.replace("KEY", &format!("large:{part}"));
        assert_eq!(client.run_line(&command).await, expected, "{command}");
    }
}

impl Format9Data {
    pub(super) fn needs_factor(&self, email: &str) -> bool {
        self.conditions.owner == email
    }

    /// A restore revokes guest links, the cookies of hosts, and the access tokens of agents.
    pub(super) async fn check(
        &self,
        node: &TestNode,
        part: &GoldenPart,
        password: &str,
        is_restored: bool,
    ) {
        let service = &self.conditions;
        service.check_rules(node).await;
        service.check_identity(node, is_restored).await;
        self.keys.check_keys(node, service).await;
        self.keys.check_guests(node, service, is_restored).await;
        self.agent.check(node, service, is_restored).await;
        self.roles.check(node, &self.expiring).await;

        let mut worker = signed_in(node, &service.worker, password).await;
        let (_, page) = worker.page("/account/apps").await;
        assert!(page.contains(&self.agent.name), "{page}");
        self.languages.check(node, worker).await;

        let level = format!("level_{}=high", part.name);
        let set = ["user", "set", &self.expiring, "--attribute", &level];
        let message = node.refused(&set).await;
        assert!(message.contains("number"), "{message}");
        check_erasure(node, &format!("gone-{}@example.com", part.name)).await;
    }

    /// Uses the queued invitation, which a restore has revoked.
    pub(super) async fn check_invitation(&self, node: &TestNode, mailbox: &TestMailbox) {
        let invited = &self.languages.invited;
        let invitation = mailbox.receive(invited, "Ihre Einladung").await;
        let fields = [("password", PASSWORD), ("first_name", "Gast")];
        let accepted = node.visitor().form(invitation.path(), &fields).await;
        assert_eq!(accepted.status(), StatusCode::SEE_OTHER, "{invited}");
        let account = node.account(invited).await;
        assert!(
            account["language"] == "de" && account["expires_at"].is_string(),
            "{account}"
        );
    }
}

impl Conditions {
    fn request(&self, browser: &TestBrowser, method: &str, path: &str) -> RequestBuilder {
        forward_auth_request(browser, method, &self.host, path, OUTSIDE)
    }

    async fn admits_cookies(&self, node: &TestNode, cookies: &Cookies, path: &str) -> bool {
        is_allowed(self.request(&browser_with(node, cookies), "GET", path)).await
    }

    async fn admits_token(&self, node: &TestNode, token: &str, method: &str, path: &str) -> bool {
        let request = self.request(&node.visitor(), method, path);
        is_allowed(request.bearer_auth(token)).await
    }

    async fn check_rules(&self, node: &TestNode) {
        let owner = browser_with(node, &self.two_factors);
        let worker = browser_with(node, &self.one_factor);
        let stranger = node.visitor();
        for (path, address, expected) in [
            ("/", OUTSIDE, [true, true, false]),
            ("/vault", OUTSIDE, [true, false, false]),
            ("/pay", OUTSIDE, [true, true, false]),
            ("/office", OUTSIDE, [false, false, false]),
            ("/office", "10.2.3.4", [true, true, false]),
            ("/office", "fd00::4", [true, true, false]),
            ("/lobby", "10.2.3.4", [true, true, false]),
            ("/lobby", "10.1.3.4", [true, true, true]),
        ] {
            let mut allowed = Vec::new();
            for browser in [&owner, &worker, &stranger] {
                let request = forward_auth_request(browser, "GET", &self.host, path, address);
                allowed.push(is_allowed(request).await);
            }
            assert_eq!(allowed, expected, "{}{path} from {address}", self.host);
        }
        for (user, status) in [(&self.owner, 0), (&self.worker, 1)] {
            let check = ["settings", "check", &self.app, "--user", user];
            let output = node.run_with(&check, "").await;
            assert_eq!(output.status, status, "{user}: {}", output.out);
        }
    }

    /// Checks the cookie of the host, and the signed identity that the service receives.
    async fn check_identity(&self, node: &TestNode, is_restored: bool) {
        let is_admitted = self.admits_cookies(node, &self.host_cookie, "/").await;
        assert_eq!(is_admitted, !is_restored, "the cookie of {}", self.host);
        let request = self.request(&browser_with(node, &self.one_factor), "GET", "/");
        let response = request.send().await.expect("ask the node");
        let identity = response.headers()["remote-jwt"].to_str();
        let subject = claim(identity.expect("read the identity"), "sub");
        assert_eq!(node.account(&self.worker).await["id"], subject);
    }
}

impl Keys {
    async fn check_keys(&self, node: &TestNode, service: &Conditions) {
        for (key, method, path, expected) in [
            (&self.key, "PUT", "/dav/a", true),
            (&self.key, "GET", "/vault", true),
            (&self.key, "DELETE", "/dav/a", false),
            (&self.key, "GET", "/", false),
            (&self.revoked, "GET", "/dav/a", false),
        ] {
            let is_admitted = service.admits_token(node, key, method, path).await;
            assert_eq!(is_admitted, expected, "{method} {}{path}", service.host);
        }
    }

    async fn check_guests(&self, node: &TestNode, service: &Conditions, is_restored: bool) {
        for (path, is_shared) in [("/album/1", true), ("/assets/a.css", true), ("/", false)] {
            let is_admitted = service.admits_cookies(node, &self.guest, path).await;
            let expected = is_shared && !is_restored;
            assert_eq!(is_admitted, expected, "{}{path}", service.host);
        }
        for has_use in [!is_restored, false] {
            let pressed = node.visitor().form(&self.link, &[]).await;
            let ticket = pressed.headers().get(LOCATION);
            assert_eq!(ticket.is_some(), has_use, "the link to {}", service.host);
            if let Some(ticket) = ticket {
                let url = ticket.to_str().expect("read the location");
                let (_, uri) = url.split_once(&service.host).expect("find the host");
                let arrival = service.request(&node.visitor(), "GET", uri).send().await;
                let arrived = arrival.expect("send the request");
                assert!(arrived.headers().contains_key("set-cookie"), "{arrived:?}");
            }
        }
    }
}

impl Agent {
    async fn check(&self, node: &TestNode, service: &Conditions, is_restored: bool) {
        let old_token = &self.access_token;
        let is_admitted = service.admits_token(node, old_token, "POST", "/mcp").await;
        assert_eq!(is_admitted, !is_restored, "{}", self.name);
        let fields = [
            ("grant_type", "refresh_token"),
            ("client_id", &self.client_id),
            ("refresh_token", &self.refresh_token),
        ];
        let tokens = body(node.visitor().form("/oauth/token", &fields).await).await;
        let token = tokens["access_token"].as_str();
        let token = token.unwrap_or_else(|| panic!("{}: {tokens}", self.name));
        assert!(service.admits_token(node, token, "POST", "/mcp").await);
        assert!(!service.admits_token(node, token, "POST", "/").await);
    }
}

impl RoleTokens {
    async fn check(&self, node: &TestNode, email: &str) {
        let account = format!("/api/v1/users/{email}");
        for (method, path, expected) in [
            (Method::GET, account.clone(), [true, true]),
            (Method::GET, "/api/v1/activity".into(), [false, true]),
            (
                Method::POST,
                format!("{account}/end-sessions"),
                [true, false],
            ),
            (
                Method::POST,
                format!("{account}/make-admin"),
                [false, false],
            ),
        ] {
            let mut allowed = Vec::new();
            for token in [&self.support, &self.auditor] {
                let request = node.visitor().request(method.clone(), &path);
                allowed.push(is_allowed(request.bearer_auth(token)).await);
            }
            assert_eq!(allowed, expected, "{method} {path}");
        }
    }
}

impl Languages {
    async fn check(&self, node: &TestNode, worker: TestBrowser) {
        // only a user's own choice outranks the browser
        let (_, page) = worker.speaking("en").page("/account").await;
        let chosen = format!("<html lang=\"{}\"", self.language);
        assert!(page.contains(&chosen), "{page}");
        let request = node.visitor().request(Method::GET, "/login");
        // the cluster does not offer Spanish
        let request = request.header("accept-language", format!("es, {};q=0.5", self.language));
        let response = request.send().await.expect("send the request");
        let page = response.text().await.expect("read the page");
        assert!(page.contains(&self.title), "{page}");
    }
}

/// Checks that the audit log finds a person whom the old program deleted, and can forget them.
async fn check_erasure(node: &TestNode, email: &str) {
    let events = run_json(node, &format!("activity --user {email}")).await;
    assert_eq!(events[0]["action"], "user.deleted", "{events}");
    node.done(&["activity", "forget", email]).await;
    let id = events[0]["user"]["id"].as_str().expect("read the id");
    let remaining = run_json(node, &format!("activity --user {id}")).await;
    let remaining = remaining.to_string();
    assert!(
        remaining.contains("user.deleted") && !remaining.contains(email),
        "{remaining}"
    );
}

async fn is_allowed(request: RequestBuilder) -> bool {
    let status = request.send().await.expect("send the request").status();
    assert!(!status.is_server_error(), "{status}");
    status.is_success()
}

/// Checks that deadlines pass on time.
///
/// `max_age` is an hour, the other deadlines 30 days, and `activity.keep` 403 days.
pub(super) async fn check_deadlines(golden: &GoldenData) {
    let parts = golden.parts.iter();
    let parts: Vec<&Format9Data> = parts.flat_map(|part| &part.format_9).collect();
    if parts.is_empty() {
        return;
    }
    let mut node = golden.serve_directory(&[]).await;
    node.pass(1_800);
    for data in &parts {
        // a write renews the session, which would expire after an idle hour
        let mut worker = browser_with(&node, &data.conditions.one_factor);
        assert_eq!(
            worker.patch(&json!({"n": 1})).await.status(),
            StatusCode::OK
        );
    }
    node.pass(1_800);
    for data in &parts {
        let service = &data.conditions;
        let cookies = &service.one_factor;
        assert!(service.admits_cookies(&node, cookies, "/").await);
        assert!(!service.admits_cookies(&node, cookies, "/pay").await);
    }
    for (days, is_valid) in [(29, true), (1, false)] {
        node.pass(days * DAY_SECS);
        for Format9Data {
            conditions, keys, ..
        } in &parts
        {
            let has_key = conditions.admits_token(&node, &keys.key, "GET", "/dav");
            let has_key = has_key.await;
            let has_guest = conditions.admits_cookies(&node, &keys.guest, "/album");
            assert_eq!((has_key, has_guest.await), (is_valid, is_valid));
        }
    }
    node.restart().await;
    node.run_job(Job::AccountExpiry).await;
    node.run_job(Job::AuditTrim).await;
    for data in &parts {
        assert_eq!(node.account(&data.expiring).await["disabled"], true);
    }
    let old_events = golden.old_events_command();
    check_output(&node, &old_events, &json!(golden.events())).await;
    node.pass(374 * DAY_SECS);
    node.run_job(Job::AuditTrim).await;
    assert_eq!(run_json(&node, &old_events).await, json!([]));
}
