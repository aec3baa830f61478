//! Findings: the command and the console say the same about a change, and the console says it first.

use super::*;
use crate::fixtures::http_wire::EchoService;
use crate::fixtures::settings::{json_of, value};

/// Sends a form that must be held back. Returns the page that asks.
async fn question(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = admin.form(path, fields).await;
    let page = response.text().await.expect("read the page");
    assert!(find_consent(&page).is_some(), "{path}: {page}");
    page
}

#[tokio::test(flavor = "multi_thread")]
async fn console_shows_findings_before_it_saves() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    run(
        &node,
        "app add shop --prefix shop: --url https://shop.example.com",
    )
    .await;
    run(
        &node,
        "app add files --url https://tools.example.com/files --allow staff",
    )
    .await;
    let history = run(&node, "settings history").await;
    for (kind, command, path, fields) in [
        (
            "public_url",
            "set public_url=http://id.localhost",
            "/admin/settings/web",
            [("name", ""), ("public_url", "http://id.localhost")],
        ),
        (
            "session_access",
            "set apps.shop.prefixes=sess:",
            "/admin/app/connection",
            [("name", "shop"), ("prefixes", "sess:")],
        ),
        (
            "app_decides",
            "set apps.shop.groups=staff",
            "/admin/app/access",
            [("name", "shop"), ("groups", "staff")],
        ),
        (
            "rule_effect",
            "allow wiki.exmaple.com/hr --groups ops",
            "/admin/access/rule",
            [("place", "wiki.exmaple.com/hr"), ("groups", "ops")],
        ),
    ] {
        let command = format!("settings {command} --dry-run");
        let change = json_of(&node, &Vec::from_iter(command.split(' '))).await;
        let findings = change["findings"].as_array().expect("read the findings");
        assert!(
            findings.iter().any(|finding| finding["kind"] == kind),
            "{change}"
        );
        let printed = warnings_of(&node, &command).await;
        let page = words(&question(&mut admin, path, &fields).await);
        for finding in findings {
            let message = finding["message"].as_str().expect("read the message");
            assert_has(&printed, &[message]);
            assert_has(&change["warnings"].to_string(), &[message]);
            assert_has(&page.to_lowercase(), &[&message.to_lowercase()]);
        }
    }
    assert_eq!(run(&node, "settings history").await, history);
}

#[tokio::test(flavor = "multi_thread")]
async fn saving_a_provider_tries_it() {
    const PATH: &str = "/admin/settings/providers";
    let provider = TestNode::start().await;
    let issuer = provider.public_url();
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let wrong = format!("{issuer}/typo");
    let form = [
        ("new_name", "corp"),
        ("issuer", &wrong),
        ("client_id", "sojourn"),
        ("client_secret", "never-shown"),
    ];
    let page = question(&mut admin, PATH, &form).await;
    assert!(
        page.contains("cannot be used") && !page.contains("never-shown"),
        "{page}"
    );
    assert_eq!(value(&node, "providers.corp.issuer").await, json!(null));

    let (_, rest) = page
        .split_once(r#"name="sealed" value=""#)
        .expect("find the form");
    let (sealed, _) = rest.split_once('"').expect("read the form");
    let answer = [
        ("sealed", sealed),
        ("consent", find_consent(&page).expect("find the consent")),
    ];
    node.pass(1);
    refused(&mut node.person_again(ADMIN).await, PATH, &answer).await;
    refused(&mut admin, PATH, &[("sealed", "damaged")]).await;
    assert_has(&save(&mut admin, PATH, &answer).await, &["Saved, but"]);

    let discovery = format!("{issuer}/.well-known/openid-configuration");
    let form = [
        ("name", "corp"),
        ("issuer", &discovery),
        ("client_secret", "again"),
    ];
    assert_has(&save(&mut admin, PATH, &form).await, &["provider answers"]);
    assert_eq!(value(&node, "providers.corp.issuer").await, issuer);
    for result in [
        "warning: the identity provider corp cannot",
        "note: the identity provider corp answers",
    ] {
        assert_has(&warnings_of(&node, "settings undo").await, &[result]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_warns_only_of_the_unrequested() {
    let upstream = EchoService::start().await;
    let node = TestNode::with(&[
        ("proxy.networks", "127.0.0.1"),
        ("public_url", "http://localhost:3000"),
    ])
    .await;
    member(&node, "staff").await;
    let add = format!("app add --upstream {}", upstream.url);
    let printed = warnings_of(
        &node,
        &format!("{add} docs --url http://docs.localhost:3000 --allow staff"),
    )
    .await;
    assert!(!printed.contains("warning"), "{printed}");
    let wiki = format!("{add} wiki --url http://wiki.localhost --accept-gains");
    let printed = warnings_of(&node, &wiki).await;
    assert_has(
        &printed,
        &[
            "open to every approved user",
            "--url http://wiki.localhost:3000",
        ],
    );
    assert!(!printed.contains("hint: open"), "{printed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_warns_of_a_failing_upstream() {
    let upstream = EchoService::start().await;
    // without proxy.networks, the node refuses every upstream
    let node = TestNode::start().await;
    run(
        &node,
        &format!(
            "app add docs --url https://docs.example.com --upstream {}",
            upstream.url
        ),
    )
    .await;
    run(&node, "app remove docs").await;
    let undone = json_of(&node, &["settings", "undo"]).await;
    assert_has(&undone["findings"].to_string(), &["upstream_fails"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn activity_names_the_app_that_was_changed() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    run(
        &node,
        "app add wiki --callback http://localhost:4004/callback",
    )
    .await;
    run(&node, "app add payroll --url http://localhost:4000").await;
    run(&node, "app set payroll --factor 2").await;
    assert_has(
        &read(&mut admin, "/admin/activity").await,
        &["changed who may open payroll"],
    );
}
