//! Answers: what the console and `settings check` say about access is true of the next real request.

use super::*;
use crate::fixtures::accounts::PUBLIC_URL;
use crate::fixtures::devices::Passkey;
use crate::fixtures::http_wire::EchoService;
use crate::fixtures::redis::{connect, connect_new_app};
use crate::fixtures::settings::{WIKI, json_of};
use crate::harness::{PASSWORD, body};

const APP_DECIDES: &str = "The app decides, unless your proxy asks Sojourn";
const CALLBACK: &str = "https://oidc.example.com/callback";
const SETTINGS: [(&str, &str); 4] = [
    PROXY,
    ("public_url", PUBLIC_URL),
    ("proxy.networks", "127.0.0.1"),
    ("redis.listen", "127.0.0.1:0"),
];

#[derive(Clone, Copy)]
enum Kind {
    BuiltInProxy,
    ForwardAuth,
    Oidc,
    Device,
    SharedSession,
}

/// Each kind of app that people open: its name, who enforces its rules, and how it is added.
#[rustfmt::skip] // a table
const APPS: [(Kind, &str, &str, &str); 5] = [
    (Kind::BuiltInProxy, "inner", "sojourn", "--url http://inner.example.com --upstream UPSTREAM"),
    (Kind::ForwardAuth, "wiki", "proxy", "--url https://wiki.example.com"),
    (Kind::Oidc, "oidc", "sojourn", "--callback https://oidc.example.com/callback"),
    (Kind::Device, "deploy", "sojourn", "--native --device"),
    (Kind::SharedSession, "payroll", "app", "--url https://payroll.example.com --prefix sess:"),
];

impl Kind {
    /// Sends the request by which this user would enter the app.
    async fn admits(self, node: &TestNode, user: &mut TestBrowser, password: &str) -> bool {
        match self {
            Self::BuiltInProxy => {
                let request = user
                    .request(Method::GET, "/")
                    .header("host", "inner.example.com");
                user.send(request).await.status() == StatusCode::OK
            }
            Self::ForwardAuth => {
                let request = user
                    .request(Method::GET, "/api/authz/forward-auth")
                    .header("x-original-url", "https://wiki.example.com/")
                    .header("x-original-method", "GET");
                user.send(request).await.status() == StatusCode::OK
            }
            Self::Oidc => {
                let query = "response_type=code&scope=openid&client_id=oidc";
                let response = user
                    .get(&format!("/oauth/authorize?{query}&redirect_uri={CALLBACK}"))
                    .await;
                let target = location_of(&response);
                target.starts_with(CALLBACK) && target.contains("code=")
            }
            Self::Device => {
                let request = [("client_id", "deploy"), ("scope", "openid")];
                let codes = body(node.visitor().form("/oauth/device", &request).await).await;
                let code = codes["user_code"].as_str().expect("read the code");
                let entered = user.form("/device", &[("code", code)]).await;
                let (_, page) = user.page(location_of(&entered)).await;
                page.contains("id=\"allow\"")
            }
            Self::SharedSession => {
                let mut app = connect(node).await;
                assert_eq!(app.run(&["AUTH", password]).await, "+OK");
                let session = app.run(&["GET", &format!("sess:{}", user.sid())]).await;
                session.contains("passport")
            }
        }
    }
}

fn location_of(response: &reqwest::Response) -> &str {
    let location = response.headers().get(LOCATION);
    location
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn answers_about_apps_match_real_requests() {
    let upstream = EchoService::start().await;
    let node = TestNode::with(&SETTINGS).await;
    let mut admin = admin(&node).await;
    let mut users = [
        ("staff", member(&node, "staff").await),
        ("guests", member(&node, "guests").await),
    ];
    for (kind, name, enforcer, flags) in APPS {
        let flags = flags.replace("UPSTREAM", &upstream.url);
        let password = run(&node, &format!("app add {name} {flags} --allow staff")).await;
        let app_decides = enforcer == "app";
        for factor in [1, 2] {
            run(&node, &format!("app set {name} --factor {factor}")).await;
            let mut admitted = 0;
            for (group, user) in &mut users {
                let email = format!("{group}@example.com");
                let case = format!("{email} at {name} with factor {factor}");
                let is_in = kind.admits(&node, user, password.trim()).await;
                admitted += u32::from(is_in);
                let check = json_of(&node, &["settings", "check", name, "--user", &email]).await;
                assert_eq!(check["enforced_by"], enforcer, "{case}");
                assert_eq!(check["allowed"], *group == "staff" && factor == 1, "{case}");
                let has_caveat = check["message"].to_string().contains("the app decides");
                assert_eq!(check["allowed"] == true || has_caveat, is_in, "{case}");
                let page = read(
                    &mut admin,
                    &format!("/admin/access?person={email}&url={name}"),
                )
                .await;
                assert_eq!(
                    page.contains("Yes. ") || page.contains(APP_DECIDES),
                    is_in,
                    "{case}"
                );
            }
            for path in [
                "/admin/apps?q=",
                "/admin/app?name=",
                "/admin/app?tab=access&name=",
            ] {
                let page = read(&mut admin, &format!("{path}{name}")).await;
                assert_eq!(page.contains(APP_DECIDES), app_decides, "{page}");
                assert_eq!(
                    page.contains("if your proxy asks"),
                    enforcer == "proxy",
                    "{page}"
                );
            }
            let page = read(&mut admin, &format!("/admin/app?name={name}")).await;
            let promise = match admitted {
                0 => "Nobody yet",
                1 => "1 person, not you",
                _ => APP_DECIDES,
            };
            assert_has(&page, &[promise]);
        }
    }
    for (url, enforcer) in [
        ("inner.example.com/a", "sojourn"),
        ("payroll.example.com/a", "app"),
        ("oidc.example.com", "proxy"),
        ("other.example.com", "proxy"),
    ] {
        let check = json_of(&node, &["settings", "check", url]).await;
        assert_eq!(check["enforced_by"], enforcer, "{url}");
    }
    let guest = node.account("guests@example.com").await;
    let id = guest["id"].as_str().expect("read the id");
    for path in [&format!("/admin/users?id={id}"), "/admin/group?name=staff"] {
        assert_has(&read(&mut admin, path).await, &[APP_DECIDES]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn answers_about_machines_match_real_requests() {
    let node = TestNode::with(&SETTINGS).await;
    let added = json_of(&node, &["app", "add", "billing", "--machine"]).await;
    let secret = added["client_secret"].as_str().expect("read the secret");
    let request = [
        ("grant_type", "client_credentials"),
        ("client_id", "billing"),
        ("client_secret", secret),
        ("resource", "https://wiki.example.com"),
    ];
    for (command, is_allowed) in [
        (
            "app add wiki --url https://wiki.example.com --allow staff",
            false,
        ),
        ("app set wiki --clients billing", true),
    ] {
        run(&node, command).await;
        let check = json_of(&node, &["settings", "check", WIKI, "--client", "billing"]).await;
        let response = node.visitor().form("/oauth/token", &request).await;
        assert_eq!(check["allowed"], is_allowed);
        assert_eq!(response.status().is_success(), is_allowed);
    }
}

/// Whether the step of the checklist with this title has a tick.
async fn is_ticked(admin: &mut TestBrowser, title: &str) -> bool {
    let (_, page) = admin.page("/admin?setup=sign-in").await;
    let step = page
        .split("<li>")
        .find(|step| step.contains(&format!("<h3>{title}")));
    step.expect("find the step").contains("aria-label=\"Done\"")
}

async fn password_opens_console(node: &TestNode) -> bool {
    let mut browser = node.visitor();
    browser.sign_in(ADMIN, PASSWORD).await;
    browser.get("/admin").await.status() == StatusCode::OK
}

#[tokio::test(flavor = "multi_thread")]
async fn checklist_ticks_only_what_is_in_effect() {
    let node = TestNode::with(&SETTINGS).await;
    let mut admin = admin(&node).await;
    let (passkey, _) = Passkey::add(&mut admin).await;
    let mut admin = node.visitor();
    passkey.sign_in(&mut admin).await;
    for is_demanded in [false, true] {
        admin
            .post("/api/v1/second-step", &json!({"demanded": is_demanded}))
            .await;
        assert_eq!(password_opens_console(&node).await, !is_demanded);
        assert_eq!(
            is_ticked(&mut admin, "Secure your account").await,
            is_demanded
        );
    }

    let (_, mut shop) = connect_new_app(&node, "shop").await;
    assert!(!is_ticked(&mut admin, "Connect an app").await);
    shop.run(&["SET", "shop:cart", "1"]).await;
    assert!(is_ticked(&mut admin, "Connect an app").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_new_public_url_confirms_itself() {
    const CONFIRM: &str = "/admin/changes/confirm";
    const NEW_URL: &str = "http://id.localhost:3000";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    save(
        &mut admin,
        "/admin/settings/web",
        &[("public_url", NEW_URL)],
    )
    .await;
    node.pass(1);
    let mut admin = node.person_again(ADMIN).await;
    assert!(!is_ticked(&mut admin, "Set the public URL").await);
    assert_has(
        &read(&mut admin, "/admin?setup=sign-in").await,
        &["Open the new URL", "not confirmed yet"],
    );
    assert_eq!(
        admin.form(CONFIRM, &[]).await.status(),
        StatusCode::FORBIDDEN
    );

    // as behind a proxy that replaces Host
    let request = admin
        .request(Method::POST, CONFIRM)
        .header("origin", NEW_URL)
        .form(&[("", ""); 0]);
    assert!(location_of(&admin.send(request).await).ends_with("did=confirm"));
}

#[tokio::test(flavor = "multi_thread")]
async fn system_shows_sessions_and_memory_of_apps() {
    let node = TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "100MiB"),
    ])
    .await;
    let mut admin = admin(&node).await;
    run(&node, "app add shop --prefix shop: --share 10").await;
    let page = read(&mut admin, "/admin/system").await;
    assert_has(
        &page,
        &["1 session", "0 bytes of 10 MiB", "sojourn cluster token"],
    );

    run(&node, "app add cart --prefix rl: --prefix sess:").await;
    let page = read(&mut admin, "/admin/app?name=cart&tab=connect")
        .await
        .replace("&#x27;", "'");
    assert_has(
        &page,
        &["name: 'sojourn'", "prefix: 'sess:'", "sessions.secrets"],
    );
    assert!(!page.contains("It works"), "{page}");
    assert!(
        page.contains("sojourn connect") && !page.contains("retrying"),
        "{page}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn start_page_keeps_return_url_and_names_apps() {
    let node = TestNode::with(&[("web.demo", "false")]).await;
    let mut user = member(&node, "staff").await;
    for (target, end) in [
        ("/account", "/account"),
        ("https://other.example.org/", "/"),
    ] {
        let first = user.get(&format!("/?rd={target}")).await;
        assert_eq!(location_of(&user.get(location_of(&first)).await), end);
    }
    run(
        &node,
        "app add handbook --callback http://localhost:4004/callback",
    )
    .await;
    assert_has(&read(&mut user, "/").await, &["handbook"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_admin_link_ends_with_another_admin() {
    let node = TestNode::start().await;
    let path = node.first_admin_path();
    assert_has(&read(&mut node.visitor(), &path).await, &["no admin yet"]);
    admin(&node).await;
    assert!(
        !read(&mut node.visitor(), &path)
            .await
            .contains("no admin yet")
    );
}
