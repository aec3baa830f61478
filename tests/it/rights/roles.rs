//! Roles: support, an auditor and an ordinary user try every admin route, by page and by API.
//!
//! The routes come from the router and the OpenAPI document. Each must refuse each role, unless
//! [`ALLOWED`] names it, so a new route cannot be forgotten.

use std::collections::BTreeSet;

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sojourn_web::{BodyType, Route};

use super::PUBLIC_URL;
use crate::fixtures::redis::app_sessions::{find_rows, save, session_of};
use crate::fixtures::redis::connect_to;
use crate::harness::{TestBrowser, TestMailbox, TestNode, body};

const ROOT: &str = "root@example.com";
const SUPPORT: &str = "support@example.com";
const AUDITOR: &str = "auditor@example.com";
const USER: &str = "user@example.com";
/// An ordinary user, whom the others try to change.
const BOB: &str = "bob@example.com";

/// The routes that a role may use. For those that change something, see [`HELP`].
const ALLOWED: &[(&str, &[&str])] = &[
    ("GET /admin", &[SUPPORT, AUDITOR]),
    ("GET /admin/sessions", &[SUPPORT, AUDITOR]),
    ("GET /admin/session", &[SUPPORT, AUDITOR]),
    ("POST /admin/sessions/revoke", &[SUPPORT]),
    ("GET /api/v1/apps/{name}/sessions", &[SUPPORT, AUDITOR]),
    ("DELETE /api/v1/apps/{name}/sessions", &[SUPPORT]),
    ("DELETE /api/v1/apps/{name}/sessions/{handle}", &[SUPPORT]),
    ("GET /admin/people", &[SUPPORT, AUDITOR]),
    ("GET /admin/activity", &[SUPPORT, AUDITOR]),
    ("GET /admin/users", &[SUPPORT, AUDITOR]),
    ("GET /admin/approve", &[SUPPORT, AUDITOR]),
    ("GET /admin/invitations", &[SUPPORT, AUDITOR]),
    ("POST /admin/people/ask", &[SUPPORT]),
    ("POST /admin/people/change", &[SUPPORT]),
    ("GET /admin/users/{action}", &[SUPPORT]),
    ("GET /api/v1/users", &[SUPPORT, AUDITOR]),
    ("GET /api/v1/users/{id}", &[SUPPORT, AUDITOR]),
    ("GET /api/v1/invitations", &[SUPPORT, AUDITOR]),
    ("POST /admin/users/{action}", &[SUPPORT]),
    ("POST /api/v1/users/{id}/{action}", &[SUPPORT]),
    ("PATCH /api/v1/users/{id}", &[SUPPORT]),
    ("GET /admin/groups", &[AUDITOR]),
    ("GET /admin/group", &[AUDITOR]),
    ("GET /admin/apps", &[AUDITOR]),
    ("GET /admin/apps/new", &[AUDITOR]),
    ("GET /admin/app", &[AUDITOR]),
    ("GET /admin/access", &[AUDITOR]),
    ("GET /admin/access/rule", &[AUDITOR]),
    ("GET /admin/settings", &[AUDITOR]),
    ("GET /admin/settings/{section}", &[AUDITOR]),
    ("GET /admin/directory", &[AUDITOR]),
    ("GET /admin/changes", &[AUDITOR]),
    ("GET /admin/system", &[AUDITOR]),
    ("GET /api/v1/activity", &[AUDITOR]),
    ("GET /api/v1/settings", &[AUDITOR]),
    ("GET /api/v1/settings/check", &[AUDITOR]),
    ("GET /api/v1/settings/changes", &[AUDITOR]),
    ("GET /api/v1/groups", &[AUDITOR]),
    ("GET /api/v1/groups/{name}", &[AUDITOR]),
    ("GET /api/v1/apps", &[AUDITOR]),
    ("GET /api/v1/apps/{name}", &[AUDITOR]),
];

/// What support may do to an account without a role.
const HELP: [&str; 5] = [
    "approve",
    "recover",
    "end-sessions",
    "reset-factors",
    "disable",
];
/// What only admins may do, by page and by API.
const MANAGE: [&str; 7] = [
    "verify",
    "enable",
    "make-admin",
    "remove-admin",
    "make-support",
    "make-auditor",
    "remove-role",
];

/// Someone with a browser, and a token with all scopes from their time as an admin.
struct Person {
    email: &'static str,
    id: String,
    browser: TestBrowser,
    token: String,
}

impl Person {
    async fn new(node: &TestNode, email: &'static str, role: &str) -> Self {
        node.add_account(email).await;
        node.done(&["user", "role", email, "admin"]).await;
        let scopes = "admin,settings,activity";
        let token = node
            .done(&["token", "add", email, "--name", "all", "--scope", scopes])
            .await;
        node.done(&["user", "role", email, role]).await;
        let id = node.account(email).await["id"].as_str().map(str::to_owned);
        Self {
            email,
            id: id.expect("read the id"),
            browser: node.person_again(email).await,
            token: token.trim().to_owned(),
        }
    }

    /// Sends the request of a route, with a plausible body about the account `target`.
    async fn try_route(&self, route: &Route, target: &str) -> StatusCode {
        let path = route
            .path
            .replace("{id}", target)
            .replace("{action}", "approve")
            .replace("{section}", "branding")
            .replace("{name}", "wiki")
            .replace("{handle}", "unknown")
            .replace("{revision}", "1");
        let query = format!("id={target}&user=17&name=wiki&url=https://wiki.example.com");
        let request = self
            .browser
            .request(route.method.clone(), &format!("{path}?{query}"));
        let request = match route.body_type {
            BodyType::Empty => request,
            BodyType::Form => request.form(&[("id", target), ("name", "wiki")]),
            BodyType::Json | BodyType::JsonOrForm | BodyType::MergePatch => {
                request.json(&json!({}))
            }
            BodyType::Upload | BodyType::AccountFile => request
                .header("content-type", "image/svg+xml")
                .body("<svg/>"),
        };
        let request = if path.starts_with("/api/") {
            request.bearer_auth(&self.token)
        } else {
            request
        };
        request.send().await.expect("send the request").status()
    }

    async fn api(&self, method: Method, path: &str, content: &Value) -> (StatusCode, String) {
        let request = self.browser.request(method, &format!("/api/v1{path}"));
        let response = request.bearer_auth(&self.token).json(content).send().await;
        let response = response.expect("send the request");
        (
            response.status(),
            response.text().await.expect("read the body"),
        )
    }

    async fn form(&self, path: &str, fields: &[(&str, &str)]) -> (StatusCode, String) {
        let response = self.browser.clone().form(path, fields).await;
        (
            response.status(),
            response.text().await.expect("read the page"),
        )
    }

    /// Does something to an account, by page and by API.
    async fn act(&self, action: &str, id: &str) -> [(StatusCode, String); 2] {
        [
            self.form(&format!("/admin/users/{action}"), &[("id", id)])
                .await,
            self.api(Method::POST, &format!("/users/{id}/{action}"), &json!({}))
                .await,
        ]
    }
}

/// An admin, support, an auditor, an ordinary user, and Bob.
async fn staff(node: &TestNode) -> [Person; 5] {
    [
        Person::new(node, ROOT, "admin").await,
        Person::new(node, SUPPORT, "support").await,
        Person::new(node, AUDITOR, "auditor").await,
        Person::new(node, USER, "none").await,
        Person::new(node, BOB, "none").await,
    ]
}

async fn node_with(settings: &[(&'static str, &str)]) -> TestNode {
    let settings = [&[("public_url", PUBLIC_URL)], settings].concat();
    let node = TestNode::with_file("[attributes.department]", &settings).await;
    let url = "https://wiki.example.com";
    node.done(&["app", "add", "wiki", "--url", url, "--allow", "wiki"])
        .await;
    node
}

/// Everything that admins can change.
async fn snapshot(node: &TestNode) -> Vec<String> {
    let mut lists = Vec::new();
    for command in [
        ["user", "list"],
        ["user", "invitations"],
        ["settings", "history"],
    ] {
        lists.push(node.done(&[&command[..], &["--json"]].concat()).await);
    }
    lists
}

/// The pages of the console, and the routes of the API that take a privileged scope.
async fn admin_routes(node: &TestNode) -> Vec<Route> {
    let document = body(node.visitor().get("/api/v1/openapi.json").await).await;
    let mut routes = [sojourn_web::routes(), sojourn_console::routes()].concat();
    routes.retain(|route| {
        let method = route.method.as_str().to_lowercase();
        let security = document["paths"][route.path][method]["security"].to_string();
        let scopes = ["\"admin\"", "\"settings\"", "\"activity\""];
        route.path == "/admin"
            || route.path.starts_with("/admin/")
            || scopes.iter().any(|scope| security.contains(scope))
    });
    routes
}

#[tokio::test]
async fn each_role_is_refused_every_other_route() {
    let node = node_with(&[]).await;
    let [_, support, auditor, user, bob] = staff(&node).await;
    let before = snapshot(&node).await;
    let mut unused: Vec<&str> = ALLOWED.iter().map(|(name, _)| *name).collect();
    let mut wrong = Vec::new();
    for route in admin_routes(&node).await {
        let name = format!("{} {}", route.method, route.path);
        unused.retain(|other| *other != name);
        for person in [&support, &auditor, &user] {
            let is_allowed = ALLOWED
                .iter()
                .any(|(other, who)| *other == name && who.contains(&person.email));
            let status = person.try_route(&route, &bob.id).await;
            let is_refused = status == StatusCode::FORBIDDEN;
            if is_allowed == is_refused || status.is_server_error() {
                wrong.push(format!("{name} by {}: {status}", person.email));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert!(unused.is_empty(), "these routes do not exist: {unused:?}");
    assert_eq!(snapshot(&node).await, before);
}

#[tokio::test]
async fn support_only_helps_people_without_a_role() {
    let mailbox = TestMailbox::start().await;
    let node = node_with(&[("mail.smtp", &mailbox.url), ("mail.from", "id@example.com")]).await;
    let [root, support, auditor, _, bob] = staff(&node).await;
    let colleague = Person::new(&node, "sam@example.com", "support").await;
    let before = snapshot(&node).await;
    let mut answers = Vec::new();
    for action in MANAGE {
        answers.extend(support.act(action, &bob.id).await.map(|it| (action, it.0)));
    }
    for (action, field, value) in [
        ("delete", "confirm", "yes"),
        ("groups", "groups", "wiki"),
        ("groups", "add", "wiki"),
        ("groups", "remove", "wiki"),
        ("approve", "email_verified", "yes"),
        ("role", "role", "make-support"),
        ("expiry", "expires_at", "2070-01-31"),
        ("email", "email", "other@example.com"),
        ("details", "username", "bob"),
        ("details", "attribute_department", "Sales"),
    ] {
        let fields = [("id", &*bob.id), (field, value)];
        answers.push((
            field,
            support
                .form(&format!("/admin/users/{action}"), &fields)
                .await
                .0,
        ));
    }
    for (action, field, value) in [
        ("approve", "group[]", "wiki"),
        ("approve", "email_verified", "yes"),
        ("verify", "from", ""),
        ("join", "group[]", "wiki"),
        ("leave", "group[]", "wiki"),
    ] {
        let fields = [("do", action), ("id[]", &bob.id), (field, value)];
        answers.push((
            action,
            support.form("/admin/people/change", &fields).await.0,
        ));
    }
    let bob_path = format!("/users/{BOB}");
    for (field, value) in [
        ("username", json!("bob")),
        ("attributes", json!({"department": "Sales"})),
        ("add_groups", json!(["wiki"])),
        ("remove_groups", json!(["wiki"])),
        ("expires_at", json!("2070-01-31")),
        ("expires_at", json!("never")),
    ] {
        let edit = json!({"first_name": "Robert", field: value});
        answers.push((field, support.api(Method::PATCH, &bob_path, &edit).await.0));
    }
    for target in [&root, &auditor, &colleague] {
        for action in HELP {
            answers.extend(
                support
                    .act(action, &target.id)
                    .await
                    .map(|it| (action, it.0)),
            );
        }
        for action in ["disable", "end-sessions"] {
            let fields = [("do", action), ("id[]", &target.id)];
            let (_, page) = support.form("/admin/people/change", &fields).await;
            assert!(page.contains("Only admins can change"), "{page}");
        }
        let path = format!("/users/{}", target.id);
        let (status, _) = support
            .api(Method::PATCH, &path, &json!({"last_name": "X"}))
            .await;
        answers.push(("last_name", status));
        let (_, account) = support.api(Method::GET, &path, &json!({})).await;
        let account: Value = serde_json::from_str(&account).expect("parse the account");
        let handle = account["sessions"][0]["handle"]
            .as_str()
            .expect("find a session");
        for (action, field, value) in [
            ("details", "last_name", "X"),
            ("end-session", "session", handle),
        ] {
            let fields = [("id", &*target.id), (field, value)];
            answers.push((
                action,
                support
                    .form(&format!("/admin/users/{action}"), &fields)
                    .await
                    .0,
            ));
        }
        assert!(
            target.browser.clone().is_signed_in().await,
            "{}",
            target.email
        );
    }
    answers.retain(|(_, status)| *status != StatusCode::FORBIDDEN);
    assert_eq!(answers, []);
    assert_eq!(snapshot(&node).await, before);

    let (status, _) = support
        .api(Method::PATCH, &bob_path, &json!({"first_name": "Robert"}))
        .await;
    assert_eq!(status, StatusCode::OK);
    for action in HELP {
        let [page, api] = support.act(action, &bob.id).await;
        assert_eq!(
            (page.0, api.0),
            (StatusCode::SEE_OTHER, StatusCode::OK),
            "{action}"
        );
        assert!(!api.1.contains("\"link\""), "{}", api.1);
        if action == "recover" {
            mailbox.receive(BOB, "Choose a new password").await;
        }
    }
    let bob = node.account(BOB).await;
    assert!(
        bob["disabled"] == true && bob["first_name"] == "Robert",
        "{bob}"
    );
}

/// Follows every link of the console that a role sees.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn roles_see_no_link_or_form_that_refuses_them() {
    let node = node_with(&[]).await;
    let [_, support, auditor, _, _] = staff(&node).await;
    node.visitor().sign_up("waits@example.com").await;
    node.done(&["user", "invite", "guest@example.com"]).await;
    node.done(&["user", "groups", BOB, "wiki"]).await;
    node.done(&["user", "disable", USER]).await;
    let mut wrong = Vec::new();
    for mut person in [support, auditor] {
        let start = "/admin/people";
        let mut seen = BTreeSet::from([start.to_owned()]);
        let mut open = vec![(start.to_owned(), String::new())];
        while let Some((path, from)) = open.pop() {
            let (status, page) = person.browser.page(&path).await;
            if status == StatusCode::FORBIDDEN || status.is_server_error() {
                wrong.push(format!(
                    "{}: {from} links to {path}: {status}",
                    person.email
                ));
            }
            let page = page.replace("&#x2f;", "/").replace("&amp;", "&");
            for target in values_after(&page, "method=\"post\" action=\"") {
                let action = target.rsplit('/').next().unwrap_or_default();
                let helps = HELP.contains(&action)
                    || ["details", "end-session", "revoke", "revoke-token", "change"]
                        .contains(&action);
                // the form around a table of people only leads to a question
                let is_harmless = ["/logout", "/admin/people/ask"].contains(&target);
                if !(is_harmless || person.email == SUPPORT && helps) {
                    wrong.push(format!("{}: {path} has a form for {target}", person.email));
                }
            }
            for link in values_after(&page, "<a ").flat_map(|tag| values_after(tag, "href=\"")) {
                let link = link.split('#').next().unwrap_or_default();
                // lists link to their sorted and filtered variants, of which there are many
                if link.starts_with("/admin") && !link.contains('&') && seen.insert(link.to_owned())
                {
                    open.push((link.to_owned(), path.clone()));
                }
            }
        }
        assert!(seen.len() > 10, "{seen:?}");
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// The rest of each attribute or tag that begins with `start`.
fn values_after<'a>(html: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    let end = if start.ends_with('"') { '"' } else { '>' };
    html.split(start)
        .skip(1)
        .filter_map(move |rest| rest.split(end).next())
}

#[tokio::test]
async fn support_reads_only_the_activity_of_one_person() {
    let node = node_with(&[]).await;
    let [_, mut support, mut auditor, _, _] = staff(&node).await;
    for (query, is_for_support) in [
        (String::new(), false),
        ("user=%20".to_owned(), false),
        ("export=csv".to_owned(), false),
        ("export=json&action=user.changed".to_owned(), false),
        (format!("user={BOB}"), true),
    ] {
        let path = format!("/admin/activity?{query}");
        assert!(auditor.browser.page(&path).await.1.contains(BOB), "{query}");
        let (_, page) = support.browser.page(&path).await;
        assert_eq!(page.contains(BOB), is_for_support, "{query}");
        assert!(!page.contains(USER), "{query}");
    }
}

#[tokio::test]
async fn support_gets_no_link_without_mail() {
    let node = node_with(&[]).await;
    let [root, support, _, _, bob] = staff(&node).await;
    for (status, text) in support.act("recover", &bob.id).await {
        assert!(
            status == StatusCode::FORBIDDEN && !text.contains("link/"),
            "{status}: {text}"
        );
    }
    let [_, (_, text)] = root.act("recover", &bob.id).await;
    assert!(text.contains("/link/"), "{text}");
}

#[tokio::test]
async fn only_losing_a_role_revokes_sessions() {
    let node = node_with(&[]).await;
    let root = Person::new(&node, ROOT, "admin").await;
    node.add_account(BOB).await;
    for (action, role, is_kept) in [
        ("remove-role", Value::Null, true),
        ("make-support", json!("support"), true),
        ("make-support", json!("support"), true),
        ("remove-admin", json!("support"), true),
        ("make-auditor", json!("auditor"), false),
        ("make-admin", Value::Null, true),
        ("make-support", json!("support"), false),
        ("remove-role", Value::Null, false),
    ] {
        let mut bob = node.person_again(BOB).await;
        let (_, account) = root
            .api(Method::POST, &format!("/users/{BOB}/{action}"), &json!({}))
            .await;
        let account: Value = serde_json::from_str(&account).expect("parse the account");
        assert_eq!(
            (&account["role"], &account["admin"]),
            (&role, &json!(action == "make-admin"))
        );
        assert_eq!(bob.is_signed_in().await, is_kept, "{action}");
    }
    let (status, _) = root
        .api(
            Method::POST,
            &format!("/users/{ROOT}/make-auditor"),
            &json!({}),
        )
        .await;
    assert_eq!(status, StatusCode::CONFLICT, "one admin remains");
}

#[tokio::test]
async fn role_limits_new_tokens_and_demands_mfa() {
    let node = node_with(&[]).await;
    node.add_account(BOB).await;
    for (role, permitted) in [
        ("none", &[][..]),
        ("support", &["admin"]),
        ("auditor", &["admin", "settings", "activity"]),
    ] {
        node.done(&["user", "role", BOB, role]).await;
        for scope in ["admin", "settings", "activity"] {
            let added = node
                .run_with(&["token", "add", BOB, "--name", "t", "--scope", scope], "")
                .await;
            assert_eq!(
                added.status == 0,
                permitted.contains(&scope),
                "{role} {scope}: {}",
                added.err
            );
        }
    }
    node.done(&["settings", "set", "users.mfa=admins"]).await;
    let listed = node.done(&["user", "list"]).await;
    assert!(
        listed.contains("auditor, approved, must add a second factor"),
        "{listed}"
    );
}

#[tokio::test]
async fn each_role_lists_revokes_and_reads_sessions_within_its_rights() {
    let node = node_with(&[("redis.listen", "127.0.0.1:0")]).await;
    let url = node
        .done(&["app", "add", "shop", "--redis", "--sojourn-users"])
        .await;
    let mut shop = connect_to(url.trim()).await;
    let [root, support, auditor, user, bob] = staff(&node).await;
    let owners = ["17".to_owned(), bob.id.clone(), auditor.id.clone()];
    let mut admin = root.browser.clone();
    // for the app's own user, for an account without a role, and for one with a role
    for (person, may_read, may_revoke) in [
        (&root, true, [true, true, true]),
        (&support, false, [true, true, false]),
        (&auditor, false, [false; 3]),
        (&user, false, [false; 3]),
    ] {
        for (owner, may_revoke) in owners.iter().zip(may_revoke) {
            for way in ["page", "page for all", "api", "api for all"] {
                let key = format!("{} {owner} {way}", person.email);
                save(&mut shop, &key, &session_of(owner)).await;
                let (_, page) = admin
                    .page(&format!("/admin/sessions?app=shop&q={owner}"))
                    .await;
                let (handle, at) = find_rows(&page).pop().expect("find the session");
                let fields = [("handle", &*handle), ("at", &*at), ("all", "yes")];
                let (status, _) = person.form("/admin/session", &fields[..2]).await;
                assert_eq!(status == StatusCode::OK, may_read, "{key}");
                let delete = async |rest: String| {
                    let path = format!("/apps/shop/sessions{rest}");
                    person.api(Method::DELETE, &path, &json!({})).await
                };
                let (status, _) = match way {
                    "page" => person.form("/admin/sessions/revoke", &fields[..2]).await,
                    "page for all" => person.form("/admin/sessions/revoke", &fields).await,
                    "api" => delete(format!("/{handle}")).await,
                    _ => delete(format!("?user={owner}")).await,
                };
                assert_eq!(
                    status == StatusCode::FORBIDDEN,
                    !may_revoke,
                    "{key}: {status}"
                );
                assert_eq!(shop.run(&["DEL", &key]).await == ":0", may_revoke, "{key}");
            }
        }
    }
}
