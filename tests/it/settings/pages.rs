//! Pages: admins change settings in the browser, and cannot lock themselves out for good.

use reqwest::header::CONTENT_TYPE;
use serde_json::json;

use super::*;
use crate::fixtures::settings::{WIKI, json_of, may_enter, value};
use crate::harness::PASSWORD;

const SESSIONS: &str = "/admin/settings/sessions";

async fn upload(admin: &mut TestBrowser, key: &str, content: &[u8]) -> reqwest::Response {
    let head =
        "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"Logo Ü.png\"\r\n\r\n";
    let request = admin
        .request(Method::POST, &format!("/admin/logo?key={key}"))
        .header(CONTENT_TYPE, "multipart/form-data; boundary=x")
        .body([head.as_bytes(), content, b"\r\n--x--\r\n"].concat());
    admin.send(request).await
}

/// The first steps of a new operator, each step on another node.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn admin_protects_a_service_for_a_group() {
    let cluster = TestCluster::with(3, &[PROXY, ("web.demo", "false")]).await;
    let [one, two, three] = &cluster.nodes[..] else {
        unreachable!("there are three nodes");
    };
    let mut ada = one.approved("ada@example.com").await;
    let bob = one.approved("bob@example.com").await;
    let mut admin = admin(one).await;
    let app = [
        ("title", "Team Wiki"),
        ("description", "What we know"),
        ("url", "https://wiki.example.com/start"),
        ("groups", " staff ,"),
    ];
    let page = save(&mut admin, "/admin/apps/new", &app).await;
    assert!(page.contains("gets a cookie of its own"), "{page}");
    let page = admin.page("/admin/app?name=team-wiki&tab=access").await.1;
    assert_has(&page, &["value=\"staff\" checked"]);
    let whole_host = [
        ("name", "team-wiki"),
        ("options", "yes"),
        ("groups", "staff"),
        ("whole_host", "yes"),
    ];
    save(&mut admin, "/admin/app/access", &whole_host).await;
    assert!(!may_enter(&ada, one, WIKI).await);
    assert!(!ada.page("/").await.1.contains("Team Wiki"));

    let mut admin = admin.moved_to(two);
    let join = [("name", "staff"), ("person", " Ada@Example.com ")];
    assert!(
        save(&mut admin, "/admin/groups/join", &join)
            .await
            .contains("1 member")
    );
    all_admit(&cluster, &ada, &bob).await;
    let start = ada.page("/").await.1.replace("&#x2f;", "/");
    assert!(
        start.contains("What we know") && start.contains("\"https://wiki.example.com/start\""),
        "{start}"
    );
    assert_eq!(start.matches("class=\"app\"").count(), 1);
    let back = ada.get("/login?next=https://wiki.example.com/a").await;
    assert_eq!(back.headers()[LOCATION], "https://wiki.example.com/a");

    let mut admin = admin.moved_to(three);
    let logo = format!("{SVG}{}", " ".repeat(200 << 10));
    let uploaded = upload(&mut admin, "branding.logo", logo.as_bytes()).await;
    assert_eq!(uploaded.status(), StatusCode::SEE_OTHER);
    for node in &cluster.nodes {
        let has_logo = async || node.visitor().page("/assets/logo").await.1 == logo;
        eventually("the node has the logo", has_logo).await;
    }
    upload(&mut admin, "apps.team-wiki.logo", SVG.as_bytes()).await;
    let start = ada.moved_to(three).page("/").await.1;
    let (_, href) = start
        .split_once("class=\"app-logo\" src=\"")
        .expect("find the logo");
    let href = href.split('"').next().expect("read its address");
    assert_eq!(ada.moved_to(three).page(href).await.1, SVG);
}

#[tokio::test(flavor = "multi_thread")]
async fn lockout_is_gone_after_ten_minutes() {
    let cluster = three_nodes().await;
    let mut admin = admin(&cluster.nodes[1]).await;
    let web = [("public_url", "https://nowhere.example.com")];
    save(&mut admin, "/admin/settings/web", &web).await;
    assert_eq!(value(&cluster.nodes[0], "public_url").await, web[0].1);
    assert_ne!(admin.clone().page("/admin").await.0, StatusCode::OK);
    cluster.nodes[0]
        .done(&["settings", "set", "branding.name=Stays"])
        .await;
    cluster.pass(590_000);
    cluster.nodes[2]
        .done(&["settings", "set", "sessions.idle=2h"])
        .await;
    assert_eq!(value(&cluster.nodes[0], "public_url").await, web[0].1);
    cluster.pass(11_000);
    let is_undone = async || value(&cluster.nodes[2], "public_url").await.is_null();
    eventually("the change is undone", is_undone).await;
    assert_eq!(value(&cluster.nodes[1], "branding.name").await, "Stays");
    assert_eq!(value(&cluster.nodes[1], "sessions.idle").await, "2h");
    assert!(
        admin
            .page("/admin/changes")
            .await
            .1
            .contains("because nobody confirmed it")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_new_sign_in_confirms() {
    let mut node = TestNode::start().await;
    let mut admin = admin(&node).await;
    node.pass(1);
    let page = save(&mut admin, SESSIONS, &[("sessions.idle", "2h")]).await;
    assert!(
        page.contains("Sign in again") && !page.contains("Keep the change"),
        "{page}"
    );
    node.pass(1);
    admin
        .form("/account/confirm", &[("password", PASSWORD)])
        .await;
    let refusal = admin.form("/admin/changes/confirm", &[]).await;
    assert_eq!(refusal.status(), StatusCode::FORBIDDEN);

    node.restart().await;
    node.pass(1);
    let mut admin = node.person_again(ADMIN).await;
    assert!(admin.page("/admin").await.1.contains("Keep the change"));
    let page = save(&mut admin, "/admin/changes/confirm", &[]).await;
    assert!(
        page.contains("confirmed, and stays") && !page.contains("on trial"),
        "{page}"
    );
    assert_eq!(
        json_of(&node, &["settings", "show"]).await["trial"],
        json!(null)
    );
    assert_eq!(value(&node, "sessions.idle").await, "2h");
}

#[tokio::test(flavor = "multi_thread")]
async fn trial_stays_possible_to_undo() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    save(&mut admin, SESSIONS, &[("sessions.lifetime", "10d")]).await;
    let longer = ["settings", "set", "sessions.idle=5d"];
    assert!(
        node.refused(&longer)
            .await
            .contains("waits for its confirmation")
    );
    // an undo ends the trial, and so does the operator's word
    node.done(&["settings", "undo"]).await;
    assert_eq!(
        json_of(&node, &["settings", "show"]).await["trial"],
        json!(null)
    );
    save(&mut admin, SESSIONS, &[("sessions.lifetime", "10d")]).await;
    node.done(&["settings", "confirm"]).await;
    node.done(&longer).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn old_form_overwrites_no_newer_value() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let revision = json_of(&node, &["settings", "show"]).await["revision"].to_string();
    node.done(&["settings", "set", "branding.name=Newer"]).await;
    let mut form = vec![
        ("branding.name", "Sojourn"),
        ("branding.accent", "#c4122f"),
        ("revision", &revision),
    ];
    let page = refused(&mut admin, "/admin/settings/branding", &form).await;
    assert!(
        page.contains("Newer") && page.contains("value=\"#c4122f\""),
        "{page}"
    );
    form.remove(0);
    save(&mut admin, "/admin/settings/branding", &form).await;
    assert_eq!(value(&node, "branding.name").await, "Newer");
    assert!(admin.page("/style.css").await.1.contains("#c4122f"));
}

#[tokio::test(flavor = "multi_thread")]
async fn colour_picker_changes_only_what_was_picked() {
    const PATH: &str = "/admin/settings/branding";
    const KEY: &str = "branding.accent";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    for (stored, shown) in [("", "#1f5a86"), ("#A0c", "#aa00cc")] {
        let page = save(&mut admin, PATH, &[(KEY, stored)]).await;
        assert_eq!(
            page.matches(&format!("value=\"{shown}\"")).count(),
            2,
            "{page}"
        );
        let unedited = [(KEY, shown), ("was-branding.accent", shown)];
        assert_has(
            &save(&mut admin, PATH, &unedited).await,
            &["Nothing has changed"],
        );
    }
    let cleared = [(KEY, "#aa00cc"), ("clear-branding.accent", "yes")];
    let page = save(&mut admin, PATH, &cleared).await;
    assert_has(&page, &["value=\"#1f5a86\""]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_provider_has_a_short_form_with_its_redirect_url() {
    const PATH: &str = "/admin/settings/providers";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    assert_has(&admin.page(PATH).await.1, &["?kind=google", "?kind=oidc"]);
    let mut form = vec![
        ("kind", "keycloak"),
        ("new_name", "keycloak"),
        ("client_id", "sojourn"),
        ("client_secret", "the secret"),
    ];
    let page = refused(&mut admin, PATH, &form).await;
    assert_has(
        &page,
        &[
            "Add Keycloak",
            "/auth/keycloak/callback",
            "value=\"sojourn\"",
        ],
    );
    form.push(("issuer", &node.url));
    save(&mut admin, PATH, &form).await;
    assert_eq!(value(&node, "providers.keycloak.kind").await, "keycloak");
    for (query, name, asks_for_issuer) in [
        ("kind=google", "google", false),
        ("kind=keycloak", "keycloak-2", true),
        ("kind=nonsense&new_name=Our+SSO!", "our-sso", true),
        ("name=keycloak", "keycloak", true),
    ] {
        let (_, page) = admin.page(&format!("{PATH}?{query}")).await;
        let (short, _) = page.split_once("More options").expect("find the fold");
        assert!(short.contains(&format!("/auth/{name}/callback")), "{page}");
        assert_eq!(short.contains("section-issuer"), asks_for_issuer, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn other_server_needs_its_secret_again() {
    const PATH: &str = "/admin/settings/providers";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let new = [
        ("new_name", "corp"),
        ("issuer", node.url.as_str()),
        ("client_id", "sojourn"),
        ("client_secret", "the secret"),
    ];
    assert!(save(&mut admin, PATH, &new).await.contains("on trial"));
    save(
        &mut admin,
        PATH,
        &[("name", "corp"), ("label", "Corp"), ("client_secret", "")],
    )
    .await;
    let moved = [
        ("name", "corp"),
        ("issuer", "https://evil.example.com"),
        ("client_secret", ""),
    ];
    let page = refused(&mut admin, PATH, &moved).await;
    assert!(page.contains("section-client_secret-error"), "{page}");
    node.pass(601);
    let is_gone = async || !node.visitor().page("/login").await.1.contains("with-corp");
    eventually("the provider is undone", is_gone).await;

    // no secret travels through the form that asks for a proof
    let response = admin.form(PATH, &new).await;
    let next = response.headers()[LOCATION]
        .to_str()
        .expect("read the location");
    assert!(
        next.starts_with("/account/confirm?") && !next.contains("secret"),
        "{next}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn upload_is_checked_and_only_for_admins() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let mut ada = node.approved("ada@example.com").await;
    let svg = SVG.as_bytes();
    assert_eq!(
        upload(&mut ada, "branding.logo", svg).await.status(),
        StatusCode::FORBIDDEN
    );
    for (key, content, status) in [
        ("branding.logo", &b"GIF89a"[..], 422),
        ("branding.logo", &[], 422),
        ("branding.logo", &vec![b' '; 400 << 10], 413),
        ("branding.name", svg, 404),
        ("web.tls_cert", svg, 422),
        ("apps.unknown.logo", svg, 404),
    ] {
        assert_eq!(
            upload(&mut admin, key, content).await.status(),
            status,
            "{key}"
        );
    }
    upload(&mut admin, "branding.logo", svg).await;
    save(&mut admin, "/admin/logo/remove?key=branding.logo", &[]).await;
    assert_eq!(ada.page("/assets/logo").await.0, StatusCode::NOT_FOUND);
    let revision = json_of(&node, &["settings", "history"]).await[0]["revision"].to_string();
    save(&mut admin, "/admin/changes/undo", &[("change", &revision)]).await;
    assert_eq!(ada.page("/assets/logo").await.1, SVG);
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_is_taken_as_people_paste_it() {
    const PATH: &str = "/admin/access/rule";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let rule = [
        ("place", " https://Wiki.example.com:8443/admin/ "),
        ("methods", "put post"),
        ("groups", "b, a"),
    ];
    assert!(
        save(&mut admin, PATH, &rule)
            .await
            .contains("POST,PUT wiki.example.com/admin")
    );
    assert!(
        refused(&mut admin, PATH, &rule)
            .await
            .contains("a rule for this already")
    );
    let overlapping = [("place", "wiki.example.com/admin"), ("methods", "POST")];
    assert!(
        refused(&mut admin, PATH, &overlapping)
            .await
            .contains("contradict each other")
    );
    let moved = [
        ("door", "POST,PUT wiki.example.com/admin"),
        ("place", WIKI),
        ("public", "yes"),
    ];
    save(&mut admin, PATH, &moved).await;
    let rules = node.done(&["settings", "show", "access"]).await;
    assert_eq!(rules, "access.\"wiki.example.com\" = {\"public\":true}\n");
    assert!(
        save(&mut admin, "/admin/access/remove", &[("door", WIKI)])
            .await
            .contains("no rule yet")
    );
}
