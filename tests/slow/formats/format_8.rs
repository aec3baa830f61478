//! Format 8: uses what formats 5 to 8 added to the data.
//!
//! That is shared settings with access rules, groups, apps with several prefixes, Redis lists, user
//! names, attributes, the history of accounts, optional passkeys, and emails with a code and a return
//! URL. `add_format_8_data` in `tests/golden` writes them.

use std::collections::BTreeMap;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::LOCATION;
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use sojourn_base::limits::SETTINGS_HISTORY_MAX;

use super::{
    Cookies, GoldenData, GoldenPart, as_items, browser_with, check_output, check_recovery_code,
    check_replies, refresh, run_json,
};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::settings::value;
use crate::harness::{TestBrowser, TestMailbox, TestNode, body, eventually};

/// The shared settings after all three parts were written.
#[derive(Deserialize)]
pub(super) struct SharedSettings {
    /// The content of the old node's `sojourn.toml`.
    pub(super) file: String,
    /// The value of `redis.password`, which the cluster stores encrypted.
    pub(super) redis_password: String,
    /// All settings that differ from their defaults.
    values: BTreeMap<String, Value>,
    /// Commands, and what they printed with `--json`.
    listings: BTreeMap<String, Value>,
}

/// What formats 5 to 8 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format8Data {
    access: Access,
    people: People,
    lists: Lists,
    emails: QueuedEmails,
}

/// An app behind a proxy, its group, and the access rules for its host.
#[derive(Deserialize)]
struct Access {
    host: String,
    group: String,
    /// An email address in the group's `members` that has no account yet.
    awaited: String,
    title: String,
    logo: String,
    /// The change of the settings that restricted `/archive` to another group.
    revision: u64,
    /// An admin's token with the scope `settings`.
    token: String,
}

/// User names, an attribute and passkeys.
#[derive(Deserialize)]
struct People {
    /// The user name of the part's member, whose attribute has the value 101.
    username: String,
    attribute: String,
    /// The user name of a deleted account.
    retired: String,
    /// The user name of an account that was imported with a SHA-1 hash of its password.
    imported: String,
    /// The email address of an account that demands its passkey after the password.
    demanded: String,
    recovery_code: String,
    /// An OpenID Connect app that receives user names, and groups without asking for them.
    app: String,
    app_secret: String,
    refresh_token: String,
}

/// An app with two prefixes, and a list in each.
#[derive(Deserialize)]
struct Lists {
    app: String,
    app_password: String,
    replies: BTreeMap<String, String>,
}

/// The recipients of emails that the old program could not send yet.
#[derive(Deserialize)]
struct QueuedEmails {
    /// Asked for a new password, with the cookies in `browser`.
    recovering: String,
    browser: Cookies,
    /// Was imported without a password, and invited.
    welcomed: String,
    /// Signed up through the identity provider, and waits for approval.
    waiting: String,
    /// The return URL of `recovering` and `waiting`.
    next: String,
}

impl SharedSettings {
    /// Must run before anybody signs in or changes a setting.
    pub(super) async fn check(&self, node: &TestNode, is_restored: bool) {
        self.check_values(&run_json(node, "settings show").await);
        for (command, expected) in &self.listings {
            let mut expected = expected.clone();
            // a restore uses up guest links
            if is_restored && let Some(uses) = expected.pointer_mut("/0/guest_link/uses_left") {
                *uses = json!(0);
            }
            if is_restored && command == "settings history" {
                add_change_before_backup(node, &mut expected).await;
            }
            check_output(node, command, &expected).await;
        }
        let (_, page) = node.visitor().page("/login").await;
        assert!(page.contains("Brewery"), "the branding is lost: {page}");
        let mut client = RespClient::connect(node.redis()).await;
        assert_eq!(client.run(&["AUTH", &self.redis_password]).await, "+OK");
    }

    /// `shown` is what `settings show --json` prints.
    pub(super) fn check_values(&self, shown: &Value) {
        assert_eq!(shown["in_cluster"], true);
        let values = shown["values"].as_array().expect("list the settings");
        for (key, expected) in &self.values {
            let found = values.iter().find(|value| value["key"] == json!(key));
            let found = found.map(|value| &value["value"]);
            if key.starts_with("access.") {
                check_rule(key, found, expected);
            } else if !key.ends_with(".whole_host") {
                assert_eq!(found, Some(expected), "{key}");
            }
        }
    }
}

/// The backup in `15-from-10` was written after another start of 0.6.0, which stored the groups of its file's apps.
///
/// That change has pushed the oldest one out of the history. Any other change makes the history differ.
async fn add_change_before_backup(node: &TestNode, history: &mut Value) {
    let listed = run_json(node, "settings history").await;
    let changes = history.as_array_mut().expect("list the changes");
    if changes[0]["revision"] == 150 && listed[0]["revision"] == 151 {
        let at = 1_798_579_611_905_i64;
        changes.insert(0, json!({"revision": 151, "way": "file", "at": at}));
        changes.truncate(SETTINGS_HISTORY_MAX);
    }
}

/// The old program showed the rows of a computed table, with inherited conditions. `Decisions` asks about those.
///
/// Each rule that was written is still there with its groups, and so is each row that needs an entry.
fn check_rule(key: &str, found: Option<&Value>, row: &Value) {
    let is_written = key.contains("*.") || key.contains("snapshot.example.com");
    assert!(found.is_some() || !is_written, "{key} is lost");
    if let Some(rule) = found.filter(|rule| rule["closed"] != true) {
        for member in ["groups", "public", "send_groups"] {
            assert_eq!(rule[member], row[member], "{key}");
        }
    }
}

impl Format8Data {
    pub(super) fn needs_factor(&self, email: &str) -> bool {
        self.people.demanded == email
    }

    pub(super) async fn check(&self, node: &TestNode, part: &GoldenPart, password: &str) {
        let mut member = signed_in(node, &self.people.username, password).await;
        self.access.check_rules(node, &member).await;
        self.access.check_start_page(&mut member).await;
        self.access.check_undo(node, &member).await;
        self.access.check_awaited_member(node).await;
        self.check_what_services_learn(node, part, &mut member)
            .await;
        self.people.check_accounts(node, part, password).await;
        check_account_history(node, part, password).await;
        let lists = &self.lists;
        check_replies(
            node.redis(),
            &lists.app,
            &lists.app_password,
            &lists.replies,
        )
        .await;
    }

    /// Checks the member's user name, attribute and groups in `/profile`, in the headers of forward
    /// auth, and in OpenID Connect claims.
    async fn check_what_services_learn(
        &self,
        node: &TestNode,
        part: &GoldenPart,
        member: &mut TestBrowser,
    ) {
        let people = &self.people;
        let profile = body(member.get("/profile").await).await;
        assert_eq!(profile["email"], json!(part.member));
        assert_eq!(profile["username"], json!(people.username));
        assert_eq!(profile["attributes"][&people.attribute], "101");

        // the rule for this host has `send_groups`
        let host = format!("files.{}", self.access.host);
        let allowed = forward_auth(member, "GET", &host, "/").await;
        let attribute_header = format!("remote-room-{}", part.name);
        assert_eq!(allowed.headers()[attribute_header.as_str()], "101");
        assert_eq!(allowed.headers()["remote-groups"], "staff");

        let tokens = refresh(node, &people.app, &people.app_secret, &people.refresh_token).await;
        let access_token = tokens["access_token"].as_str().expect("read the token");
        let request = node.visitor().request(Method::GET, "/oauth/userinfo");
        let response = request.bearer_auth(access_token).send().await;
        let claims = body(response.expect("send the request")).await;
        assert_eq!(claims["preferred_username"], json!(people.username));
        assert_eq!(claims[&people.attribute], "101");
        assert_eq!(
            claims["groups"],
            json!(["brewers", "staff", self.access.group])
        );
    }
}

impl Access {
    async fn check_rules(&self, node: &TestNode, member: &TestBrowser) {
        let host = self.host.as_str();
        let subdomain = format!("any.{host}");
        let outsider = node.approved(&format!("outsider@{host}")).await;
        let stranger = node.visitor();
        for (method, host, path, expected) in [
            ("GET", host, "/", [true, false, false]),
            ("GET", host, "/health", [true, true, true]),
            ("GET", host, "/news", [true, true, false]),
            ("POST", host, "/news", [false, false, false]),
            ("GET", host, "/archive", [false, false, false]),
            ("GET", subdomain.as_str(), "/", [true, false, false]),
        ] {
            let mut allowed = Vec::new();
            for browser in [member, &outsider, &stranger] {
                let response = forward_auth(browser, method, host, path).await;
                allowed.push(response.status() == StatusCode::OK);
            }
            assert_eq!(allowed, expected, "{method} {host}{path}");
        }
    }

    /// Checks that a member finds the app with its title and logo.
    async fn check_start_page(&self, member: &mut TestBrowser) {
        let (_, page) = member.page("/").await;
        assert!(page.contains(&self.title), "{page}");
        let logo_path = text_between(&page, "class=\"app-logo\" src=\"", "\"");
        let (status, logo) = member.page(logo_path).await;
        assert_eq!((status, &logo), (StatusCode::OK, &self.logo));
    }

    /// Tries to undo the old program's change of a rule with a token that it issued, unless later changes have
    /// pushed it out of the history. `SharedSettings::check` proves that the history is complete.
    async fn check_undo(&self, node: &TestNode, member: &TestBrowser) {
        let history = run_json(node, "settings history").await;
        let mut changes = as_items(&history).iter();
        let is_kept = changes.any(|change| change["revision"] == self.revision);
        let path = format!("/api/v1/settings/changes/{}/undo", self.revision);
        let request = node.visitor().request(Method::POST, &path);
        let response = request.bearer_auth(&self.token).send().await;
        let status = response.expect("send the request").status();
        if !is_kept {
            assert_eq!(as_items(&history).len(), SETTINGS_HISTORY_MAX, "{path}");
            assert_eq!(status, StatusCode::NOT_FOUND, "{path}");
            return;
        }
        // the earlier rule would mean something else now
        assert_eq!(status, StatusCode::CONFLICT, "{path}");
        let response = forward_auth(member, "GET", &self.host, "/archive").await;
        assert_eq!(response.status(), StatusCode::FORBIDDEN);
    }

    async fn check_awaited_member(&self, node: &TestNode) {
        let newcomer = node.approved(&self.awaited).await;
        eventually("the new account joins its group", async || {
            let response = forward_auth(&newcomer, "GET", &self.host, "/").await;
            response.status() == StatusCode::OK
        })
        .await;
    }
}

impl People {
    async fn check_accounts(&self, node: &TestNode, part: &GoldenPart, password: &str) {
        signed_in(node, &self.imported, password).await;
        check_recovery_code(node, &self.demanded, password, &self.recovery_code).await;
        let rename = ["user", "set", &part.member, "--username", &self.retired];
        let message = node.refused(&rename).await;
        assert!(message.contains("is taken"), "{message}");
    }
}

impl QueuedEmails {
    async fn check(&self, node: &TestNode, mailbox: &TestMailbox, is_restored: bool) {
        if !is_restored {
            let invitation = mailbox.receive(&self.welcomed, "Your invitation").await;
            let (status, _) = node.visitor().page(invitation.path()).await;
            assert_eq!(status, StatusCode::OK, "{}", self.welcomed);
        }

        let recovery = mailbox.receive(&self.recovering, "Choose").await;
        // another browser has no cookie with the return URL, so it must come from the email
        let fields = [("password", "another horse battery")];
        let changed = node.visitor().form(recovery.path(), &fields).await;
        assert_eq!(changed.headers()[LOCATION], self.next.as_str());

        node.done(&["user", "approve", &self.waiting]).await;
        let approval = mailbox.receive(&self.waiting, "Your account").await;
        let next = utf8_percent_encode(&self.next, NON_ALPHANUMERIC);
        assert_eq!(approval.path(), format!("/login?next={next}"));
    }
}

/// Gives the node a mail server, and uses the emails that the old program has queued.
///
/// Must run last, because it changes passwords and advances the clock.
pub(super) async fn check_queued_emails(node: &TestNode, golden: &GoldenData, is_restored: bool) {
    let parts = &golden.parts;
    if parts.iter().all(|part| part.format_8.is_none()) {
        return;
    }
    let mailbox = connect_mailbox(node).await;
    for data in parts.iter().flat_map(|part| &part.format_8) {
        data.emails.check(node, &mailbox, is_restored).await;
    }
    if !is_restored {
        for data in parts.iter().flat_map(|part| &part.format_9) {
            data.check_invitation(node, &mailbox).await;
        }
    }
    if let Some(site) = &golden.format_12 {
        site.invitation.check(node, &mailbox, is_restored).await;
    }
}

/// Lets the node send its queued emails to a new mailbox.
pub(super) async fn connect_mailbox(node: &TestNode) -> TestMailbox {
    // the pause after a failed attempt
    node.pass(120);
    let mailbox = TestMailbox::start().await;
    let from = "mail.from=id@example.com";
    let args = ["settings", "set", from, "--stdin", "mail.smtp"];
    let output = node.run_with(&args, &mailbox.url).await;
    assert_eq!(output.status, 0, "{}", output.err);
    mailbox
}

/// Checks that an admin sees the last sign-in of the disabled account, and who disabled it.
async fn check_account_history(node: &TestNode, part: &GoldenPart, password: &str) {
    let name = &part.name;
    let account = node.account(&format!("disabled-{name}@example.com")).await;
    let id = account["id"].as_str().expect("read the id");
    let mut admin = signed_in(node, &format!("admin-{name}@example.com"), password).await;
    let (_, page) = admin.page(&format!("/admin/users?id={id}")).await;
    assert_ne!(
        text_between(&page, "id=\"last-sign-in\">", "<"),
        "None recorded"
    );
    if part.format_9.is_some() {
        // from this format on, the audit log has the changes of accounts
        let events = text_between(&page, "id=\"activity-title\">", "</section>");
        assert!(events.contains("<dt>Disabled</dt>"), "{events}");
        return;
    }
    let history = text_between(&page, "id=\"history\">", "</ul>");
    assert!(history.contains("a command on a node"), "{history}");
}

/// Signs in with a new browser. `login` is an email address or a user name.
pub(super) async fn signed_in(node: &TestNode, login: &str, password: &str) -> TestBrowser {
    let mut browser = node.visitor();
    let status = browser.sign_in(login, password).await.status();
    assert_eq!(status, StatusCode::OK, "{login}");
    browser
}

/// Asks the node about a request of this browser, as a reverse proxy does.
async fn forward_auth(browser: &TestBrowser, method: &str, host: &str, path: &str) -> Response {
    let request = forward_auth_request(browser, method, host, path, "127.0.0.1");
    request.send().await.expect("ask the node")
}

/// The question of a reverse proxy about a request from this IP address.
pub(super) fn forward_auth_request(
    browser: &TestBrowser,
    method: &str,
    host: &str,
    path: &str,
    address: &str,
) -> RequestBuilder {
    browser
        .request(Method::GET, "/api/authz/forward-auth")
        .header("x-forwarded-proto", "https")
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", path)
        .header("x-forwarded-method", method)
        .header("x-forwarded-for", address)
}

fn text_between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let found = page
        .split_once(start)
        .and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start} in {page}")).0
}

/// Starts a node with an edited file, and enters the codes of the queued emails.
pub(super) async fn check_edited_file_and_codes(golden: &GoldenData) {
    let Some(shared) = &golden.shared else {
        return;
    };
    let mut node = golden.unpack_directory();
    let edited = shared.file.replace("help@example.com", "desk@example.com");
    node.write_file("sojourn.toml", edited);
    node.open().await;
    let node = golden.serve(node).await;
    // a node compares its file with the digests that the old program wrote at its last start
    eventually("the edit takes effect", async || {
        value(&node, "branding.support").await == "desk@example.com"
    })
    .await;
    // the file has an older name, which a command has replaced
    assert_eq!(value(&node, "branding.name").await, "Brewery");
    check_codes(&node, &golden.parts).await;
}

/// Only the data directory keeps the codes valid, because a restored cluster has a new secret.
async fn check_codes(node: &TestNode, parts: &[GoldenPart]) {
    let mailbox = connect_mailbox(node).await;
    for data in parts.iter().flat_map(|part| &part.format_8) {
        let emails = &data.emails;
        let recovery = mailbox.receive(&emails.recovering, "Choose").await;
        let code = recovery.code().expect("find the code");
        let mut asking = browser_with(node, &emails.browser);
        let entered = asking.form("/code", &[("code", code)]).await;
        assert_eq!(entered.status(), StatusCode::SEE_OTHER, "{}", emails.next);
    }
}
