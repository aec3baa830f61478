//! API: programs change settings, groups and apps with a token of the scope `settings`.

use serde_json::{Value, json};

use super::*;
use crate::fixtures::settings::{WIKI, json_of, value};

struct Program {
    browser: TestBrowser,
    token: String,
}

impl Program {
    async fn with_scopes(node: &TestNode, scopes: &str) -> Self {
        let token = node
            .done(&["token", "add", ADMIN, "--name", "ci", "--scope", scopes])
            .await;
        Self {
            browser: node.visitor(),
            token: token.trim().to_owned(),
        }
    }

    async fn start() -> (TestNode, Self) {
        let node = TestNode::start().await;
        admin(&node).await;
        let program = Self::with_scopes(&node, "settings").await;
        (node, program)
    }

    async fn call(&self, method: Method, path: &str, body: Value) -> (u16, Value) {
        let request = self.browser.request(method, &format!("/api/v1/{path}"));
        let response = request.bearer_auth(&self.token).json(&body).send().await;
        let response = response.expect("send the request");
        (
            response.status().as_u16(),
            response.json().await.unwrap_or_default(),
        )
    }

    async fn set(&self, values: Value) -> (u16, Value) {
        self.call(Method::PATCH, "settings", json!({"values": values}))
            .await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn older_scopes_change_no_settings() {
    let (node, program) = Program::start().await;
    let older = Program::with_scopes(&node, "profile,sessions,admin").await;
    let of_settings = |path: &&(&str, &[&str], bool)| {
        let is_below = |area: &&str| path.0.starts_with(&format!("/api/v1/{area}"));
        // an app's sessions are no settings: like those of accounts, they need the scope `admin`
        ["settings", "groups", "apps"].iter().any(is_below) && !path.0.contains("/sessions")
    };
    for (path, methods, _) in crate::bad_input::ROUTES.iter().filter(of_settings) {
        for method in *methods {
            let method = method.parse().expect("parse the method");
            let (status, _) = older
                .call(method, &path["/api/v1/".len()..], json!({}))
                .await;
            assert_eq!(status, 403, "{path}");
        }
    }
    assert_eq!(
        program.set(json!({"branding.name": "Example"})).await.0,
        200
    );
    node.add_account("second@example.com").await;
    let for_user = [
        "token",
        "add",
        "second@example.com",
        "--name",
        "x",
        "--scope",
        "settings",
    ];
    assert!(node.refused(&for_user).await.contains("needs a role"));
    node.done(&["user", "admin", "second@example.com"]).await;
    node.done(&["user", "admin", ADMIN, "--remove"]).await;
    assert!(matches!(
        program.set(json!({"branding.name": "Other"})).await.0,
        401 | 403
    ));
}

#[tokio::test(flavor = "multi_thread")]
async fn values_change_together_and_can_be_undone() {
    let (node, program) = Program::start().await;
    let values = json!({"sessions.idle": "2h", "access.wiki.example.com": {"groups": ["staff"]}});
    let dry = json!({"values": values, "dry_run": true});
    let (_, tried) = program.call(Method::PATCH, "settings", dry).await;
    assert_eq!(
        tried["values"][1],
        json!({"key": "sessions.idle", "before": "1h", "after": "2h"})
    );
    assert_eq!(
        program
            .set(json!({"sessions.idle": "2h", "users.mfa": "all"}))
            .await
            .0,
        422
    );
    assert_eq!(value(&node, "sessions.idle").await, "1h");

    let (_, first) = program.set(values).await;
    assert_eq!(
        (&first["way"], &first["by"]),
        (&json!("api"), &json!(ADMIN))
    );
    let (_, shown) = program.call(Method::GET, "settings", json!({})).await;
    assert_eq!(
        (&shown["revision"], &shown["trial"]),
        (&first["revision"], &json!(null))
    );
    let (_, second) = program.set(json!({"sessions.idle": "3h"})).await;
    let stale = json!({"values": {"sessions.idle": null}, "revision": first["revision"]});
    assert_eq!(program.call(Method::PATCH, "settings", stale).await.0, 409);
    for (change, status) in [(&first, 409), (&second, 200), (&first, 200)] {
        let path = format!("settings/changes/{}/undo", change["revision"]);
        assert_eq!(program.call(Method::POST, &path, json!({})).await.0, status);
    }
    assert_eq!(node.done(&["settings", "show", "access"]).await, "");
    let (_, listed) = program
        .call(Method::GET, "settings/changes", json!({}))
        .await;
    assert_eq!(listed["changes"].as_array().map(Vec::len), Some(4));
}

#[tokio::test(flavor = "multi_thread")]
async fn no_value_names_a_file_or_a_program() {
    let (node, program) = Program::start().await;
    let file = node.write_file("logo.svg", SVG);
    for values in [
        json!({"backup.command": "touch x"}),
        json!({"acme.dns_command": file}),
        json!({"acme.wildcard": "example.com\nsend"}),
        json!({"backup.folder": "/tmp"}),
        json!({"outbound.ca_file": file}),
        json!({"web.trusted_proxies": ["10.0.0.0/8"]}),
        json!({"branding.logo": file}),
        json!({"redis.password_file": file}),
        json!({"apps.wiki": {"logo": file}}),
        json!({"apps.wiki": {"prefixes": ["a:"], "secret_file": file}}),
        json!({"providers.corp.client_secret_file": file}),
        json!({"apps.wiki.url": "javascript:alert(1)"}),
    ] {
        let (status, problem) = program.set(values.clone()).await;
        assert_eq!(status, 422, "{values}: {problem}");
    }
    let upload = program
        .browser
        .request(Method::POST, "/api/v1/settings/logo?key=branding.logo");
    let uploaded = upload.bearer_auth(&program.token).body(SVG).send().await;
    assert_eq!(uploaded.expect("upload the logo").status(), StatusCode::OK);
    assert_eq!(node.visitor().page("/assets/logo").await.1, SVG);
}

/// Whatever is accepted must also open again.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn values_of_any_type_cause_no_server_error() {
    let (mut node, program) = Program::start().await;
    let (_, shown) = program.call(Method::GET, "settings", json!({})).await;
    let single = shown["values"].as_array().into_iter().flatten();
    let mut keys: Vec<&str> = single.filter_map(|it| it["key"].as_str()).collect();
    // it would refuse all further requests
    keys.retain(|key| *key != "settings.locked");
    keys.extend([
        "",
        "access",
        "access.a",
        "access.\"\"",
        "access./",
        "apps.a",
        "apps.\"\"",
        "apps.\"ä\u{0}\".title",
        "apps.a.share",
        "apps.a.secret",
        "apps.a.logo",
        "apps.a.callbacks",
        "apps.a.prefixes",
        "groups.a.members",
        "groups.\",\"",
        "providers.a",
        "providers.a.kind",
        "attributes.a.label",
        "attributes.ä",
    ]);
    let values = json!([
        "", "\u{0}", "ä\n", -1, 1.5, 18_446_744_073_709_551_615_u64, true, [], [null], [[]], [""], {}, {"a": null},
        {"groups": [1]}, {"host": "b"}, null,
    ]);
    for key in keys {
        for value in values.as_array().into_iter().flatten() {
            let (status, body) = program.set(json!({key: value})).await;
            assert!(
                matches!(status, 200 | 400 | 422),
                "{key} = {value}: {status} {body}"
            );
        }
    }
    node.restart().await;
    wait_for_status(&node, "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_and_apps_have_routes() {
    let (node, program) = Program::start().await;
    let described = json!({"description": "Ops and on call"});
    let (_, group) = program
        .call(Method::PATCH, "groups/ops%2Fcall", described)
        .await;
    assert_eq!(
        (&group["name"], &group["members"]),
        (&json!("ops/call"), &json!(0))
    );
    let app = json!({"settings": {"url": "https://shop.example.com", "prefixes": ["shop:"]}, "groups": ["ops/call"]});
    let (_, added) = program.call(Method::PATCH, "apps/shop", app.clone()).await;
    assert!(
        added["secret"].is_string() && added["app"]["settings"]["secret"] == "(hidden)",
        "{added}"
    );
    let (_, again) = program.call(Method::PATCH, "apps/shop", app).await;
    assert_eq!(
        (&again["secret"], &again["change"]["values"]),
        (&json!(null), &json!([]))
    );
    let (_, rotated) = program
        .call(Method::POST, "apps/shop/rotate", json!({}))
        .await;
    assert!(rotated["secret"].is_string() && rotated["secret"] != added["secret"]);
    assert_eq!(
        program
            .call(Method::POST, "apps/shop/finish-rotation", json!({}))
            .await
            .0,
        409
    );
    let (_, listed) = program.call(Method::GET, "apps", json!({})).await;
    let shown = json_of(&node, &["app", "show", "shop"]).await;
    // the command adds the app's credentials, and what `status` says about it
    for (name, value) in listed["apps"][0].as_object().expect("get the members") {
        assert_eq!(&shown[name], value, "{name}");
    }

    let (_, groups) = program.call(Method::GET, "groups", json!({})).await;
    assert_eq!(groups["groups"][0]["rules"][0]["door"], "shop.example.com");
    assert_eq!(
        program
            .call(Method::DELETE, "groups/ops%2Fcall", json!({}))
            .await
            .0,
        409
    );
    assert_eq!(
        program.call(Method::DELETE, "apps/shop", json!({})).await.0,
        204
    );
    assert_eq!(
        program
            .call(Method::DELETE, "groups/ops%2Fcall", json!({}))
            .await
            .0,
        204
    );
    assert_eq!(
        program
            .call(Method::GET, "groups/ops%2Fcall", json!({}))
            .await
            .0,
        404
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn program_requires_mfa_for_an_app() {
    let (node, program) = Program::start().await;
    let mut body = json!({"settings": {"url": "https://wiki.example.com"}, "groups": ["staff"]});
    body["options"] = json!({"second_factor": true, "keys": true});
    let (status, changed) = program.call(Method::PATCH, "apps/wiki", body).await;
    assert_eq!(status, 200, "{changed}");
    assert_eq!(changed["app"]["options"]["second_factor"], true);
    let rule = json!({"groups": ["staff"], "factor": 2, "keys": true});
    assert_eq!(value(&node, "access.wiki.example.com").await, rule);
    for wrong in [json!({"factor": 1}), json!({"networks": ["office"]})] {
        let body = json!({"options": wrong});
        let (status, answer) = program.call(Method::PATCH, "apps/wiki", body).await;
        assert!(matches!(status, 400 | 422), "{answer}");
    }
    assert_eq!(value(&node, "access.wiki.example.com").await, rule);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_with_gains_needs_accept_gains() {
    let (node, program) = Program::start().await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff",
    )
    .await;
    run(
        &node,
        "app add payroll --url https://wiki.example.com/payroll --allow hr",
    )
    .await;
    let url = "https://new.example.com";
    for (path, mut body) in [
        (
            "settings",
            json!({"values": {"apps.wiki.url": url}, "dry_run": true}),
        ),
        ("apps/wiki", json!({"settings": {"url": url}})),
    ] {
        assert_eq!(program.call(Method::PATCH, path, body.clone()).await.0, 422);
        body["accept_gains"] = true.into();
        let (status, answer) = program.call(Method::PATCH, path, body).await;
        assert_eq!(status, 200, "{path}: {answer}");
    }
    assert_eq!(value(&node, "apps.wiki.url").await, url);
}

#[tokio::test(flavor = "multi_thread")]
async fn program_closes_and_opens_an_app() {
    let (node, program) = Program::start().await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow-everyone",
    )
    .await;
    for (action, is_closed) in [("close", true), ("open", false)] {
        let path = format!("apps/wiki/{action}");
        let (status, changed) = program.call(Method::POST, &path, json!({})).await;
        assert_eq!(status, 200, "{changed}");
        assert_eq!(changed["app"]["closed"] == true, is_closed);
        let check = json_of(&node, &["settings", "check", WIKI, "--user", ADMIN]).await;
        assert_eq!(check["allowed"], !is_closed);
    }
    assert_eq!(
        program
            .call(Method::POST, "apps/none/close", json!({}))
            .await
            .0,
        404
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_for_another_port_is_refused() {
    let (node, program) = Program::start().await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff",
    )
    .await;
    let rule = json!({"access.wiki.example.com:8080": {"public": true}});
    let (status, answer) = program.set(rule).await;
    assert_eq!(status, 422, "{answer}");
    assert_has(&answer.to_string(), &["ignore ports"]);
}
