//! App settings: what operators choose for an app, and change later without a new secret.

use reqwest::StatusCode;
use serde_json::{Value, json};

use super::node;
use crate::fixtures::openid::client::{CALLBACK, TestApp};
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{TestNode, body};

#[tokio::test]
async fn urls_change_without_a_new_secret() {
    const TYPO: &str = "https://wki.example.com/callback";
    let node = node().await;
    let app = TestApp::by_command(&node, "wiki", &["--callback", TYPO]).await;
    assert!(node.done(&["app", "list"]).await.contains(TYPO));
    let printed = node
        .done(&["app", "set", "wiki", "--callback", CALLBACK])
        .await;
    let expected = format!("apps.wiki.callbacks: [\"{CALLBACK}\"] (was [\"{TYPO}\"])\n");
    assert_eq!(printed, expected);
    let listed = node.done(&["app", "list", "--json"]).await;
    assert!(
        listed.contains(r#""post_logout_urls":["https://wiki.example.com/"]"#),
        "{listed}"
    );
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let old = app.authorize(&mut ada, &[("redirect_uri", TYPO)]).await;
    assert_eq!(old.status, StatusCode::BAD_REQUEST);

    let own = [
        "app",
        "set",
        "wiki",
        "--post-logout-url",
        "https://example.com",
    ];
    node.done(&own).await;
    let printed = node.done(&["app", "set", "wiki", "--callback", TYPO]).await;
    assert_eq!(
        printed,
        format!("apps.wiki.callbacks: [\"{TYPO}\"] (was [\"{CALLBACK}\"])\n")
    );
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::OK);
    for wrong in ["", "javascript:x", "wiki.example.com"] {
        node.refused(&["app", "set", "wiki", "--callback", wrong])
            .await;
    }
    assert!(node.done(&["app", "list"]).await.contains(TYPO));
}

#[tokio::test]
async fn groups_reach_an_app_that_cannot_ask() {
    let node = node().await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let options = ["--callback", CALLBACK, "--groups", "always"];
    let app = TestApp::by_command(&node, "wiki", &options).await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    // some libraries refuse a scope that they did not ask for
    assert_eq!(tokens["scope"], "openid");
    assert_eq!(
        app.verify(&tokens["id_token"]).await.0["groups"],
        json!(["staff"])
    );
    assert_eq!(
        body(app.userinfo(&tokens).await).await["groups"],
        json!(["staff"])
    );
    for page in ["/account/apps", &app.request_path(&[("prompt", "consent")])] {
        let (_, page) = ada.page(page).await;
        assert!(page.to_lowercase().contains("your groups"), "{page}");
    }
    node.done(&["app", "set", "wiki", "--title", "Team Pages"])
        .await;
    for page in ["/account/apps", "/oauth/logout?client_id=wiki"] {
        let (_, page) = ada.page(page).await;
        assert!(page.contains("Team Pages"), "{page}");
    }
    node.done(&["app", "set", "wiki", "--groups", "asked"])
        .await;
    assert_eq!(
        body(app.userinfo(&tokens).await).await["groups"],
        Value::Null
    );
}

#[tokio::test]
async fn operator_chooses_the_secret() {
    let node = node().await;
    let add = [
        "app",
        "add",
        "wiki",
        "--callback",
        CALLBACK,
        "--secret-stdin",
    ];
    for unfit in [
        "short",
        "sixteen or more, with blanks",
        "0123456789abcdef%20",
    ] {
        let output = node.run_with(&add, unfit).await;
        assert!(output.status != 0 && !output.err.contains(unfit), "{unfit}");
    }
    let mut ada = node.visitor();
    let rotate = ["app", "rotate", "wiki", "--secret-stdin"];
    for (command, secret) in [
        (&add[..], "UBntmLjC2yYC+/:=hwsyj73"),
        (&rotate, "0123456789abcdef"),
    ] {
        let output = node.run_with(command, format!("{secret}\r\n")).await;
        assert_eq!(output.status, 0, "{}", output.err);
        let app = TestApp {
            id: "wiki".into(),
            secret: secret.into(),
            url: node.url.clone(),
        };
        app.sign_in(&mut ada).await;
    }
}

#[tokio::test]
async fn start_page_lists_apps_that_are_open() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL), ("web.demo", "false")]).await;
    let options = [
        "--callback",
        "http://localhost:4000/cb",
        "--callback",
        CALLBACK,
    ];
    TestApp::by_command(&node, "wiki", &options).await;
    let native = ["--native", "--callback", "https://phone.example.com/cb"];
    TestApp::by_command(&node, "phone", &native).await;
    let (_, page) = node.approved(ADA).await.page("/").await;
    assert!(
        page.contains("<bdi>wiki</bdi>") && page.contains("wiki.example.com"),
        "{page}"
    );
    assert!(
        !page.contains("localhost:4000") && !page.contains("phone."),
        "{page}"
    );
}

#[tokio::test]
async fn odd_callback_works_or_says_why() {
    let rules = "[[access]]\nhost = 'ruled.example.com'\npath = '/admin'\ngroups = ['staff']\n";
    let node = TestNode::with_file(rules, &[("public_url", PUBLIC_URL)]).await;
    let mut ada = node.approved(ADA).await;
    let plain = "https://wiki.example.com//a%2Fb";
    let ruled = "https://ruled.example.com//a%2Fb";
    let options = ["--callback", plain, "--callback", ruled, "--allow-everyone"];
    let app = TestApp::by_command(&node, "wiki", &options).await;
    let arrival = app.authorize(&mut ada, &[("redirect_uri", plain)]).await;
    assert!(!arrival.code().is_empty());
    let (status, page) = ada
        .page(&app.request_path(&[("redirect_uri", ruled)]))
        .await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert!(page.contains("Choose another callback URL"), "{page}");
}

#[tokio::test]
async fn send_groups_limits_the_claim_everywhere() {
    const LOCAL: &str = "http://localhost:8085/callback";
    const OTHER: &str = "https://test.example.com/callback";
    let rule = "[[access]]\nhost = 'wiki.example.com'\nsend_groups = ['wiki-*']\n\
                [[access]]\nhost = 'test.example.com'\n[[access]]\nhost = 'localhost'";
    let node = TestNode::with_file(rule, &[("public_url", PUBLIC_URL)]).await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff", "wiki-admins"])
        .await;
    let options = [CALLBACK, LOCAL, OTHER].map(|url| ["--callback", url]);
    let options = [options.as_flattened(), &["--allow-everyone"]].concat();
    let app = TestApp::by_command(&node, "wiki", &options).await;
    let mut ada = node.visitor();
    for (callback, expected) in [
        (CALLBACK, json!(["wiki-admins"])),
        (LOCAL, json!(["wiki-admins"])),
        (OTHER, json!(["staff", "wiki-admins"])),
    ] {
        let request = [("scope", "openid,groups"), ("redirect_uri", callback)];
        let arrival = app.authorize(&mut ada, &request).await;
        let exchange = [
            ("grant_type", "authorization_code"),
            ("code", arrival.code()),
            ("redirect_uri", callback),
        ];
        let tokens = body(app.send("/oauth/token", &exchange).await).await;
        let token = tokens["access_token"].as_str().expect("read the token");
        for claims in [
            app.verify(&tokens["id_token"]).await.0,
            body(app.userinfo(&tokens).await).await,
            body(app.send("/oauth/introspect", &[("token", token)]).await).await,
        ] {
            assert_eq!(claims["groups"], expected, "{callback}");
        }
    }
}

#[tokio::test]
async fn introspection_gives_claims_only_as_userinfo_does() {
    let file = "[attributes.a]\nclaim = 'username'\n[attributes.b]\nclaim = 'approved'\n\
                [attributes.c]\nclaim = 'salary'";
    let node = TestNode::with_file(file, &[("public_url", PUBLIC_URL)]).await;
    node.add_account(ADA).await;
    for attribute in ["a=root", "b=yes", "c=99"] {
        node.done(&[
            "user",
            "set",
            ADA,
            "--username",
            "brewer",
            "--attribute",
            attribute,
        ])
        .await;
    }
    let wiki = TestApp::by_command(&node, "wiki", &["--callback", CALLBACK]).await;
    let other = TestApp::add(&node, "other").await;
    let mut ada = node.visitor();
    for (caller, scope, username, salary) in [
        (&wiki, "openid profile email", json!("brewer"), json!("99")),
        (&wiki, "profile", Value::Null, Value::Null),
        (&other, "openid profile email", json!(ADA), Value::Null),
    ] {
        let arrival = wiki.authorize(&mut ada, &[("scope", scope)]).await;
        let tokens = body(wiki.redeem(arrival.code(), &[]).await).await;
        let token = tokens["access_token"].as_str().expect("read the token");
        let described = body(caller.send("/oauth/introspect", &[("token", token)]).await).await;
        let members = ["active", "username", "salary", "approved"].map(|it| described[it].clone());
        assert_eq!(
            members,
            [json!(true), username, salary, Value::Null],
            "{described}"
        );
    }
}

#[tokio::test]
async fn hint_of_app_add_leads_to_settings() {
    let node = node().await;
    let add = ["app", "add", "wiki", "--callback", CALLBACK];
    let added = node.run_with(&add, "").await;
    assert_eq!(added.out.lines().count(), 3, "{}", added.out);
    let hint = "`sojourn app show wiki --for LIBRARY`";
    assert!(added.err.contains(hint), "{}", added.err);

    let show = ["app", "show", "wiki", "--for", "authlib"];
    let settings = node.done(&show).await;
    let discovery = format!("\"{PUBLIC_URL}/.well-known/");
    for part in [discovery.as_str(), CALLBACK, "\"wiki\"", "\"THE_SECRET\""] {
        assert!(settings.contains(part), "{part} is not in {settings}");
    }
    for (name, library, reason) in [
        ("wiki", "grafana", "/login/generic_oauth"),
        ("shop", "authlib", "no app with this name"),
    ] {
        let error = node.refused(&["app", "show", name, "--for", library]).await;
        assert!(error.contains(reason), "{error}");
    }
}
