//! Keys: programs pass forward auth with a key for one host. `guest_links` has those for browsers,
//! and `oversight` what admins see of both.

mod guest_links;
mod oversight;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use reqwest::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::Value;

use crate::activity::wait_for_events;
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const ADA: &str = "ada@example.com";
const PHOTOS: &str = "photos.example.com";
const CHECK: &str = "/api/authz/forward-auth?authorization=copy";
const SETTINGS: [(&str, &str); 5] = [
    ("public_url", "http://localhost:3000"),
    ("web.trusted_proxies", "127.0.0.0/8"),
    ("web.redirect_domains", ".example.com"),
    ("redis.listen", "127.0.0.1:0"),
    ("redis.password", PASSWORD),
];
const RULES: &str = r#"
access = [
    { host = "photos.example.com", groups = ["staff"], keys = true, passes = true },
    { host = "photos.example.com", path = "/open", public = true },
    { host = "photos.example.com", path = "/admin", groups = ["admins"], keys = true, passes = true },
    { host = "photos.example.com", path = "/people", groups = ["staff"] },
    { host = "photos.example.com", path = "/vault", factor = 2, keys = true, passes = true },
    { host = "photos.example.com", path = "/pay", max_age = "15m", keys = true, passes = true },
    { host = "photos.example.com", path = "/office", networks = ["10.0.0.0/8"], keys = true, passes = true },
    { host = "files.example.com", keys = true, passes = true },
    { host = "wiki.example.com" },
    { host = "www.example.com", public = true },
]
"#;

/// A node on which Ada is in the group `staff`.
async fn node() -> TestNode {
    let node = TestNode::with_file(RULES, &SETTINGS).await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    node
}

async fn add_key(node: &TestNode, only: &str) -> String {
    let args = ["token", "add", ADA, "--name", "phone", "--only", only];
    node.done(&args).await.trim().to_owned()
}

/// What `token list` or `pass list` prints about Ada.
async fn list(node: &TestNode, command: &str) -> Vec<Value> {
    let printed = node.done(&[command, "list", ADA, "--json"]).await;
    serde_json::from_str(&printed).expect("parse the list")
}

async fn first_id(node: &TestNode, command: &str) -> String {
    let listed = list(node, command).await;
    listed[0]["id"].as_str().expect("read the id").to_owned()
}

/// What a proxy asks about a request such as `PUT photos.example.com/a`; the default is `GET`.
fn check(browser: &TestBrowser, request: &str) -> RequestBuilder {
    let (method, place) = request.split_once(' ').unwrap_or(("GET", request));
    let (host, uri) = place.split_at(place.find('/').expect("find the path"));
    browser
        .request(Method::GET, CHECK)
        .header("x-forwarded-method", method)
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", uri)
}

async fn send(request: RequestBuilder) -> Response {
    request.send().await.expect("send the request")
}

async fn status_with(node: &TestNode, key: &str, request: &str) -> u16 {
    let request = check(&node.visitor(), request).bearer_auth(key);
    send(request).await.status().as_u16()
}

fn basic(name: &str, password: &str) -> String {
    let encoded = BASE64_STANDARD.encode(format!("{name}:{password}"));
    format!("Basic {encoded}")
}

/// The secret that a page shows once.
fn read_secret(page: &str) -> String {
    let (_, rest) = page
        .split_once("id=\"new-token\">")
        .expect("find the secret");
    let (secret, _) = rest.split_once('<').expect("find its end");
    secret.replace("&#x2f;", "/")
}

#[tokio::test]
async fn key_is_accepted_in_three_ways_and_removed() {
    let node = node().await;
    let key = add_key(&node, PHOTOS).await;
    assert!(key.starts_with("sjk_"), "{key}");
    let id = node.account(ADA).await["id"].clone();
    let request = || check(&node.visitor(), "photos.example.com/a");
    for (name, value) in [
        ("sojourn-token", key.clone()),
        ("authorization", format!("bearer {key}")),
        ("authorization", basic("anyone", &key)),
        ("authorization", basic(&key, "")),
    ] {
        let response = send(request().header(name, &value)).await;
        let headers = response.headers();
        assert_eq!(response.status(), StatusCode::OK, "{value}");
        assert_eq!(headers["remote-user"].to_str().ok(), id.as_str());
        assert_eq!(
            [&headers[AUTHORIZATION], &headers["sojourn-token"]],
            [""; 2]
        );
    }
    let own = basic("ada", "password of the service");
    let both = request()
        .header("sojourn-token", &key)
        .header(AUTHORIZATION, &own);
    assert_eq!(send(both).await.headers()[AUTHORIZATION], own);
    let ada = node.person_again(ADA).await;
    let by_cookie = check(&ada, "photos.example.com/a").bearer_auth("of the service");
    assert_eq!(
        send(by_cookie).await.headers()[AUTHORIZATION],
        "Bearer of the service"
    );

    let unasked = ada
        .request(Method::GET, "/api/authz/auth-request")
        .header("x-original-url", "http://photos.example.com/a")
        .header(AUTHORIZATION, own);
    let response = send(unasked).await;
    assert!(response.status().is_success() && !response.headers().contains_key(AUTHORIZATION));
}

#[tokio::test]
async fn two_credentials_are_ambiguous() {
    let node = node().await;
    let key = add_key(&node, PHOTOS).await;
    let token = node.done(&["token", "add", ADA, "--name", "ci"]).await;
    let request = || check(&node.visitor(), "photos.example.com/a").header("sojourn-token", &key);
    for second in [
        request().header("sojourn-token", &key),
        request().bearer_auth(&key),
        request().bearer_auth(token.trim()),
        request().basic_auth("ada", Some(&key)),
    ] {
        let response = send(second).await;
        assert_eq!(response.status(), StatusCode::FORBIDDEN);
        assert!(body(response).await.to_string().contains("more than one"));
    }
}

#[tokio::test]
async fn only_programs_are_asked_for_basic_credentials() {
    let node = node().await;
    let challenge = async |request: RequestBuilder| {
        let response = send(request).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
        let value = response.headers().get(WWW_AUTHENTICATE);
        value.is_some_and(|it| it.as_bytes().starts_with(b"Basic "))
    };
    let request = |place| check(&node.visitor(), place);
    assert!(challenge(request("photos.example.com/a")).await);
    assert!(!challenge(request("photos.example.com/a").header("sec-fetch-site", "none")).await);
    assert!(!challenge(request("photos.example.com/people")).await);
    assert!(!challenge(request("wiki.example.com/a")).await);
    // an invalid key is not redirected, and the cookies beside it are not read
    let ada = node.person_again(ADA).await;
    let invalid = check(&ada, "photos.example.com/a").header("accept", "text/html");
    assert!(challenge(invalid.basic_auth("ada", Some("sjk_mistyped"))).await);
}

#[tokio::test]
async fn thunderbird_is_asked_for_its_key() {
    const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:153.0) Gecko/20100101 Firefox/153.0";
    let thunderbird = FIREFOX.replace("Firefox", "Thunderbird");
    let node = node().await;
    for (agent, method, mode, dest, is_asked) in [
        (&*thunderbird, "PROPFIND", "no-cors", "empty", true),
        (&thunderbird, "GET", "no-cors", "empty", true),
        (&thunderbird, "GET", "navigate", "document", false),
        (FIREFOX, "REPORT", "no-cors", "empty", true),
        (FIREFOX, "PROPFIND", "cors", "empty", false),
        (FIREFOX, "POST", "no-cors", "empty", false),
        (FIREFOX, "GET", "no-cors", "image", false),
    ] {
        let request = check(&node.visitor(), &format!("{method} {PHOTOS}/calendar"))
            .header("user-agent", agent)
            .header("sec-fetch-site", "same-origin")
            .header("sec-fetch-mode", mode)
            .header("sec-fetch-dest", dest);
        let response = send(request).await;
        let challenge = response.headers().get(WWW_AUTHENTICATE);
        let has_challenge = challenge.is_some_and(|it| it.as_bytes().starts_with(b"Basic "));
        assert_eq!(has_challenge, is_asked, "{agent} {method} {mode} {dest}");
    }
}

#[tokio::test]
async fn browser_without_fetch_metadata_is_not_asked() {
    let node = node().await;
    for (product, has_language, is_asked) in [
        ("Gecko/20100101 Firefox/153.0", true, false),
        ("AppleWebKit/537.36 Chrome/156.0.0.0", true, false),
        ("AppleWebKit/537.36 Chrome/156.0.0.0", false, true),
        ("Gecko/20100101 Thunderbird/153.0", true, true),
        ("mirall/3.16.0", true, true),
    ] {
        let mut request = check(&node.visitor(), &format!("{PHOTOS}/api"))
            .header("user-agent", format!("Mozilla/5.0 (Linux) {product}"));
        if has_language {
            request = request.header("accept-language", "en");
        }
        let response = send(request).await;
        assert_eq!(response.status(), 401);
        let challenge = response.headers().get(WWW_AUTHENTICATE);
        let has_challenge = challenge.is_some_and(|it| it.as_bytes().starts_with(b"Basic "));
        assert_eq!(has_challenge, is_asked, "{product}");
    }
}

#[tokio::test]
async fn key_opens_websockets_only_where_it_writes() {
    let node = node().await;
    let reads = ["--only", "GET,PROPFIND photos.example.com"];
    let writes = ["--only", "PUT photos.example.com/inbox"];
    let command = [
        &["token", "add", ADA, "--name", "sync"],
        &reads[..],
        &writes,
    ]
    .concat();
    let (partly, all) = (node.done(&command).await, add_key(&node, PHOTOS).await);
    for (key, path, expected) in [
        (&partly, "/live", 403),
        (&partly, "/inbox/live", 200),
        (&all, "/live", 200),
    ] {
        let request = check(&node.visitor(), &format!("{PHOTOS}{path}"))
            .bearer_auth(key.trim())
            .header("sec-websocket-version", "13");
        assert_eq!(send(request).await.status(), expected, "{path}");
    }
}

#[tokio::test]
async fn key_opens_only_its_targets() {
    let node = node().await;
    let key = add_key(&node, "GET,MOVE,PUT photos.example.com/dav").await;
    for (request, expected) in [
        ("photos.example.com/dav", 200),
        ("HEAD PHOTOS.example.com:8443/dav/a%20b.jpg?size=2", 200),
        ("PUT photos.example.com/dav/a", 200),
        ("photos.example.com/open/a", 200),
        ("DELETE photos.example.com/dav/a", 403),
        ("photos.example.com/dav/a?_method=DELETE", 403),
        ("photos.example.com/", 403),
        ("photos.example.com/davis", 403),
        ("photos.example.com/DAV/a", 403),
        ("photos.example.com/dav.json", 403),
        ("photos.example.com/dav/../a", 403),
        ("photos.example.com/dav/..;/a", 403),
        ("photos.example.com/dav%2f..%2fa", 403),
        ("files.example.com/dav", 403),
        ("www.example.com/dav", 403),
        ("unnamed.example.com/dav", 403),
    ] {
        assert_eq!(
            status_with(&node, &key, request).await,
            expected,
            "{request}"
        );
    }
    for (destination, expected) in [("/dav/b", 200), ("/b", 403)] {
        let request = check(&node.visitor(), "MOVE photos.example.com/dav/a");
        let request = request.bearer_auth(&key).header("destination", destination);
        assert_eq!(send(request).await.status(), expected, "{destination}");
    }
}

/// In a full audit log, that keeps the holder of a key from displacing other refusals of its maker.
#[tokio::test]
async fn refusal_of_a_key_names_the_key() {
    let node = node().await;
    let key = add_key(&node, "photos.example.com/dav").await;
    assert_eq!(status_with(&node, &key, "photos.example.com/").await, 403);
    let refusals = wait_for_events(&node, &["--action", "refused"], 1).await;
    let details = refusals[0]["details"].as_array().expect("read the details");
    let token = details.iter().find(|it| it["key"] == "token");
    let token = token.expect("find the key");
    assert_eq!(token["after"], first_id(&node, "token").await);
}

#[tokio::test]
async fn key_opens_no_more_than_its_maker() {
    let node = node().await;
    let key = add_key(&node, PHOTOS).await;
    let status = async |path| status_with(&node, &key, &format!("{PHOTOS}{path}")).await;
    for closed in ["/admin", "/people", "/vault", "/pay", "/office"] {
        assert_eq!(status(closed).await, 403, "{closed}");
    }
    let from_office = check(&node.visitor(), "photos.example.com/office")
        .header("x-forwarded-for", "10.1.2.3")
        .bearer_auth(&key);
    assert_eq!(send(from_office).await.status(), StatusCode::OK);
    node.done(&["user", "groups", ADA, "admins"]).await;
    assert_eq!((status("/a").await, status("/admin").await), (403, 200));
    node.done(&["user", "disable", ADA]).await;
    node.done(&["user", "enable", ADA]).await;
    assert_eq!(status("/admin").await, 401);
}

#[tokio::test]
async fn key_has_two_factors_while_the_account_does() {
    const VAULT: &str = "photos.example.com/vault";
    let node = node().await;
    let earlier = add_key(&node, PHOTOS).await;
    let mut ada = node.person_again(ADA).await;
    let fields = [("name", "phone"), ("only", VAULT), ("expires", "30")];
    let refused = ada.form("/account/tokens/key", &fields).await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let later = add_key(&node, PHOTOS).await;
    assert_eq!(status_with(&node, &earlier, VAULT).await, 403);
    assert_eq!(status_with(&node, &later, VAULT).await, 200);
    assert_eq!(
        status_with(&node, &later, "photos.example.com/pay").await,
        403
    );
    node.done(&["user", "reset-factors", ADA, "--keep-tokens"])
        .await;
    assert_eq!(status_with(&node, &later, VAULT).await, 403);
    assert_eq!(
        status_with(&node, &later, "photos.example.com/a").await,
        200
    );
}

#[tokio::test]
async fn reset_of_factors_revokes_keys_and_tokens() {
    const PAGE: &str = "photos.example.com/a";
    const ROOT: &str = "root@example.com";
    let node = node().await;
    let key = add_key(&node, PHOTOS).await;
    node.done(&["token", "add", ADA, "--name", "laptop"]).await;
    for command in [
        &["session", "revoke", "--user", ADA][..],
        &["user", "reset-factors", ADA, "--keep-tokens"],
    ] {
        let said = node.done(command).await;
        assert!(
            said.contains("still valid") && said.contains("laptop"),
            "{said}"
        );
        assert_eq!(status_with(&node, &key, PAGE).await, 200);
    }
    let said = node.done(&["user", "reset-factors", ADA]).await;
    assert!(
        said.contains("revoked their keys") && said.contains("laptop"),
        "{said}"
    );
    assert!(!said.contains("still valid"), "{said}");
    assert_eq!(status_with(&node, &key, PAGE).await, 401);

    // the console and the API, also for support
    let key = add_key(&node, PHOTOS).await;
    node.add_account(ROOT).await;
    node.done(&["user", "role", ROOT, "support"]).await;
    let account = node.account(ADA).await;
    let id = account["id"].as_str().expect("read the id");
    let mut root = node.person_again(ROOT).await;
    root.form("/admin/users/reset-factors", &[("id", id)]).await;
    assert_eq!(status_with(&node, &key, PAGE).await, 401);
}

#[tokio::test]
async fn keys_and_guest_links_open_nothing_of_sojourn() {
    let node = node().await;
    node.done(&["user", "admin", ADA]).await;
    let password = node.app("shop", "shop:").await;
    let link = guest_links::add(&node, "http://photos.example.com/2026", &[]).await;
    let key = add_key(&node, PHOTOS).await;
    let as_token = key.replace("sjk_", "sjt_");
    for secret in [&key, &as_token, link.trim_start_matches("/pass/")] {
        for path in [
            "/profile",
            "/api/v1/sessions",
            "/api/v1/tokens",
            "/api/v1/users",
            "/api/v1/events",
            "/api/v1/settings",
            "/api/v1/activity",
            "/oauth/userinfo",
            "/oauth2/userinfo",
        ] {
            let request = || node.visitor().request(Method::GET, path);
            for request in [
                request().bearer_auth(secret),
                request().header("sojourn-token", secret),
            ] {
                assert_eq!(send(request).await.status(), 401, "{path}");
            }
        }
        let introspect = node.visitor().request(Method::POST, "/oauth/introspect");
        let introspect = introspect.basic_auth("shop", Some(&password));
        let answer = body(send(introspect.form(&[("token", secret)])).await).await;
        assert_eq!(answer.to_string(), r#"{"active":false}"#);
        let mut redis = RespClient::connect(node.redis()).await;
        let reply = redis.run(&["AUTH", ADA, secret]).await;
        assert!(reply.contains("WRONGPASS"), "{reply}");
    }
    let secret = link.trim_start_matches("/pass/");
    assert_eq!(
        status_with(&node, secret, "photos.example.com/2026").await,
        401
    );
    let as_link = format!("/pass/{}", key.replace("sjk_", "sjp_"));
    for path in [as_link, format!("/pass/{key}")] {
        assert_eq!(node.visitor().form(&path, &[]).await.status(), 404);
    }
}

#[tokio::test]
async fn key_survives_a_restart_and_expires() {
    let mut node = node().await;
    let args = [
        "token",
        "add",
        ADA,
        "--name",
        "a",
        "--only",
        PHOTOS,
        "--expires",
        "1h",
    ];
    let key = node.done(&args).await;
    node.restart().await;
    assert_eq!(
        status_with(&node, key.trim(), "photos.example.com/a").await,
        200
    );
    assert_eq!(
        status_with(&node, key.trim(), "files.example.com/a").await,
        403
    );
    assert!(
        node.done(&["token", "list"])
            .await
            .contains("only photos.example.com")
    );
    node.pass(3_601);
    assert_eq!(
        status_with(&node, key.trim(), "photos.example.com/a").await,
        401
    );
}

#[tokio::test]
async fn useless_keys_are_refused() {
    let node = node().await;
    for (flags, message) in [
        (&["--only", "wiki.example.com"][..], "keys = true"),
        (&["--only", "unnamed.example.com"], "keys = true"),
        (&["--only", "photos.example.com/admin"], "no access"),
        (&["--only", "photos.example.com/pay"], "recent sign-in"),
        (&["--only", "photos.example.com/vault"], "factor = 2"),
        (&["--only", "*.example.com"], "URL of one app"),
        (&["--only", "app:wiki"], "URL of one app"),
        (&["--only", "photos.example.com/a/../b"], "ends with a dot"),
        (
            &["--only", "https://photos.example.com/#/album/7"],
            "other pages",
        ),
        (&["--only", "photos.example.com?album=7"], "other pages"),
        (
            &["--only", "photos.example.com/view?album=7"],
            "other pages",
        ),
        (&["--only", ""], "URL of one app"),
        (
            &["--only", PHOTOS, "--only", "files.example.com"],
            "same app",
        ),
        (
            &["--only", PHOTOS, "--scope", "admin"],
            "cannot be used with",
        ),
    ] {
        let args = [&["token", "add", ADA, "--name", "a"], flags].concat();
        let refusal = node.refused(&args).await;
        assert!(refusal.contains(message), "{flags:?}: {refusal}");
    }
    assert!(list(&node, "token").await.is_empty());
}

#[tokio::test]
async fn people_make_and_end_keys_on_their_page() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    let only = "https://photos.example.com/my%20album";
    let fields = [("name", "My phone"), ("only", only), ("expires", "never")];
    let created = ada.form("/account/tokens/key", &fields).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let key = read_secret(&created.text().await.expect("read the page"));
    let request = "photos.example.com/my%20album/1.jpg";
    assert_eq!(status_with(&node, &key, request).await, 200);
    let (_, page) = ada.page("/account/tokens").await;
    assert!(page.contains("My phone") && !page.contains(&key), "{page}");

    let end = format!("/account/tokens/{}/end", first_id(&node, "token").await);
    node.approved("bob@example.com").await.form(&end, &[]).await;
    assert_eq!(status_with(&node, &key, request).await, 200);
    ada.form(&end, &[("kind", "key")]).await;
    assert_eq!(status_with(&node, &key, request).await, 401);

    node.pass(601);
    ada.form("/account/tokens/key", &fields).await;
    assert!(
        list(&node, "token").await.is_empty(),
        "it needs a recent authentication"
    );
}

#[tokio::test]
async fn new_password_can_revoke_keys_and_guest_links() {
    let node = node().await;
    let key = add_key(&node, PHOTOS).await;
    guest_links::add(&node, "http://photos.example.com/2026", &[]).await;
    assert_eq!(status_with(&node, &key, "photos.example.com/a").await, 200);
    let fields = [
        ("current", PASSWORD),
        ("new", "another long password"),
        ("end_tokens", "yes"),
    ];
    node.person_again(ADA)
        .await
        .form("/account/password", &fields)
        .await;
    assert_eq!(status_with(&node, &key, "photos.example.com/a").await, 401);
    assert!(list(&node, "pass").await.is_empty());
}
