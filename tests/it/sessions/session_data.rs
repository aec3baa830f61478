//! Session data: `PATCH` merges atomically, the size is bounded, and browsers and apps write
//! separate members.

use std::net::Ipv4Addr;

use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt as _};
use reqwest::header::{CONTENT_TYPE, RETRY_AFTER, SET_COOKIE, WWW_AUTHENTICATE};
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::harness::flood::json_nested_in_strings;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

#[tokio::test]
async fn patch_follows_rfc_7396() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let steps = [
        (
            json!({"a": {"b": 1, "c": [1, 2]}, "d": "x"}),
            json!({"a": {"b": 1, "c": [1, 2]}, "d": "x"}),
        ),
        (
            json!({"a": {"b": null, "e": {"f": null, "g": 1}}}),
            json!({"a": {"c": [1, 2], "e": {"g": 1}}, "d": "x"}),
        ),
        (
            json!({"a": {"c": [3]}, "d": null, "none": null}),
            json!({"a": {"c": [3], "e": {"g": 1}}}),
        ),
        (json!({"a": 5}), json!({"a": 5})),
        (json!({}), json!({"a": 5})),
        (json!({"a": null}), json!({})),
    ];
    for (patch, expected) in steps {
        let response = visitor.patch(&patch).await;
        assert_eq!(response.status(), StatusCode::OK);
        let expected = json!({"client": expected});
        assert_eq!(body(response).await["data"], expected, "{patch}");
        assert_eq!(
            visitor.session().await.expect("read the session")["data"],
            expected
        );
    }
    assert_eq!(node.status().await.sessions, 1);
}

#[tokio::test]
async fn first_patch_sets_only_session_cookie() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let patch = json!({"a": {"b": 1, "c": null, "d": {"e": null}}, "f": null, "g": [null]});
    let response = visitor.patch(&patch).await;
    assert_eq!(
        response.headers().get_all(SET_COOKIE).iter().count(),
        1,
        "only the session cookie, because no user signed in"
    );
    assert_eq!(
        body(response).await["data"]["client"],
        json!({"a": {"b": 1, "d": {}}, "g": [null]})
    );
    for again in [json!({"h": 1}), json!({})] {
        let response = visitor.patch(&again).await;
        assert_eq!(response.status(), StatusCode::OK);
        assert!(
            !response.headers().contains_key(SET_COOKIE),
            "the browser has the cookie"
        );
    }
    assert!(
        !visitor
            .form("/pour", &[])
            .await
            .headers()
            .contains_key(SET_COOKIE)
    );
    let mut ada = node.visitor();
    ada.sign_up("ada@example.com").await;
    ada.post(
        "/api/v1/signin",
        &json!({"email": "ada@example.com", "password": PASSWORD, "remember": true}),
    )
    .await;
    node.pass(3_600);
    assert!(
        !ada.patch(&json!({"h": 1}))
            .await
            .headers()
            .contains_key(SET_COOKIE),
        "use does not extend a remembered session"
    );
}

#[tokio::test]
async fn patch_accepts_only_json_media_types() {
    let node = TestNode::start().await;
    for (media, status) in [
        ("application/json", 200),
        ("application/merge-patch+json", 200),
        ("application/json-patch+json", 415),
        ("application/x-www-form-urlencoded", 415),
        ("text/plain", 415),
        ("", 415),
    ] {
        let request = node
            .visitor()
            .request(Method::PATCH, "/api/v1/session")
            .header(CONTENT_TYPE, media);
        let response = request
            .body(r#"{"a":1}"#)
            .send()
            .await
            .expect("send the request");
        assert_eq!(response.status(), status, "{media}");
    }
}

#[tokio::test]
async fn concurrent_patches_are_all_merged() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    let patches = (0..50).map(|n| {
        let mut ada = ada.clone();
        async move {
            ada.patch(&json!({format!("member{n}"): n, "deep": {format!("{n}"): true}}))
                .await
                .status()
        }
    });
    assert!(
        join_all(patches)
            .await
            .iter()
            .all(|status| *status == StatusCode::OK)
    );
    let data = ada.session().await.expect("read the session")["data"]["client"].clone();
    for n in 0..50 {
        assert_eq!(
            (&data[format!("member{n}")], &data["deep"][n.to_string()]),
            (&json!(n), &json!(true))
        );
    }
}

#[tokio::test]
async fn json_within_a_string_stays_a_string() {
    let node = TestNode::start().await;
    let patch: Value = serde_json::from_str(&json_nested_in_strings()).expect("parse the patch");
    let response = node.visitor().patch(&patch).await;
    assert_eq!(body(response).await["data"]["client"], patch);
}

#[tokio::test]
async fn session_data_is_bounded() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    assert_eq!(
        visitor
            .patch(&json!({"a": "x".repeat(40_000)}))
            .await
            .status(),
        StatusCode::OK
    );
    let response = visitor.patch(&json!({"b": "x".repeat(40_000)})).await;
    assert_eq!(response.status(), StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(body(response).await["field"], "data");
    let data = visitor.session().await.expect("read the session")["data"]["client"].clone();
    assert!(
        data["a"].as_str().is_some_and(|a| a.len() == 40_000) && data.get("b").is_none(),
        "the rejected patch changed nothing"
    );
    assert_eq!(
        visitor
            .patch(&json!({"a": 1, "b": "x".repeat(40_000)}))
            .await
            .status(),
        StatusCode::OK
    );
    let response = visitor.patch(&json!({"c": "x".repeat(70_000)})).await;
    assert_eq!(response.status(), StatusCode::PAYLOAD_TOO_LARGE);
}

#[tokio::test]
async fn patch_rejects_non_object_session_value() {
    let node = crate::fixtures::redis::start_open_node().await;
    let mut ada = node.visitor();
    assert_eq!(ada.patch(&json!({"a": 1})).await.status(), StatusCode::OK);
    let mut app = crate::fixtures::redis::connect(&node).await;
    assert_eq!(
        app.run(&["SET", &format!("sess:{}", ada.sid()), "[1]"])
            .await,
        "+OK"
    );
    let refused = ada.patch(&json!({"a": 2})).await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let detail = body(refused).await["detail"]
        .as_str()
        .expect("read the detail")
        .to_owned();
    assert!(detail.contains("no JSON object"), "{detail}");
}

#[tokio::test]
async fn half_an_emoji_survives_patch_and_sign_in() {
    let members = r#""x":"birthday \ud83d","y":{"\ud83d":1},"z":1234567890123456789012345"#;
    let node = crate::fixtures::redis::start_open_node().await;
    node.approved("ada@example.com").await;
    let mut ada = node.visitor();
    assert_eq!(ada.patch(&json!({"a": 1})).await.status(), StatusCode::OK);
    let mut app = crate::fixtures::redis::connect(&node).await;
    let key = format!("sess:{}", ada.sid());
    let value = format!(r#"{{"cookie":{{}},{members}}}"#);
    assert_eq!(app.run(&["SET", &key, &value]).await, "+OK");
    assert_eq!(ada.patch(&json!({"a": 2})).await.status(), StatusCode::OK);
    ada.sign_in("ada@example.com", PASSWORD).await;

    let key = format!("sess:{}", ada.sid());
    let stored = app.run(&["GET", &key]).await;
    let stored = stored.trim_start_matches('$');
    assert!(stored.contains(members), "{stored}");
    assert_eq!(app.run(&["SET", &key, stored]).await, "+OK");
    assert!(ada.is_signed_in().await, "{stored}");
    let signed_out = format!(r#"{{"cookie":{{}},"passport":{{}},{members}}}"#);
    app.run(&["SET", &key, &signed_out]).await;
    assert!(!ada.is_signed_in().await, "{stored}");
}

#[tokio::test]
async fn browsers_write_only_the_client_member() {
    let mut node = TestNode::start().await;
    let mut ada = node.approved("ada@example.com").await;
    let mut visitor = node.visitor();
    let patch = json!({"isAdmin": true, "userId": 1, "passport": {"user": "1"}, "cookie": {"maxAge": 1},
        "user_id": "1", "client": {"a": 1}});
    for browser in [&mut ada, &mut visitor] {
        let response = browser.patch(&patch).await;
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(body(response).await["data"], json!({"client": patch}));
    }
    assert_eq!(
        body(ada.get("/profile").await).await["email"],
        "ada@example.com"
    );
    assert!(!visitor.is_signed_in().await);
    // the value that an app reads
    let entry = crate::sessions::entry_of(&mut node, visitor.sid()).await;
    let value: Value = serde_json::from_slice(entry.value()).expect("parse the JSON");
    let members: Vec<&String> = value
        .as_object()
        .expect("read the JSON object")
        .keys()
        .collect();
    assert_eq!(members, ["client", "cookie"]);
    assert_eq!(value["cookie"]["path"], "/");
}

/// Patches the session with the credentials of an app.
async fn patch_as(
    visitor: &mut TestBrowser,
    (app, password): (&str, &str),
    patch: &Value,
) -> Response {
    let request = visitor
        .request(Method::PATCH, "/api/v1/session")
        .basic_auth(app, Some(password))
        .json(patch);
    visitor.send(request).await
}

/// Reads the session with the credentials of an app.
async fn read_as(visitor: &mut TestBrowser, (app, password): (&str, &str)) -> Response {
    let request = visitor
        .request(Method::GET, "/api/v1/session")
        .basic_auth(app, Some(password));
    visitor.send(request).await
}

#[tokio::test]
async fn browsers_cannot_read_app_data() {
    let node = crate::fixtures::redis::start_open_node().await;
    let mut ada = node.person("ada@example.com").await;
    assert_eq!(ada.form("/pour", &[]).await.status(), StatusCode::SEE_OTHER);
    ada.patch(&json!({"theme": "dark"})).await;
    // an Express app stores a token in the session, as its store writes it
    let mut app = crate::fixtures::redis::connect(&node).await;
    let key = format!("sess:{}", ada.sid());
    let mut value: Value =
        serde_json::from_str(app.run(&["GET", &key]).await.trim_start_matches('$'))
            .expect("parse the JSON");
    value["oauth"] = json!({"refresh_token": "TheAppsToken"});
    assert_eq!(app.run(&["SET", &key, &value.to_string()]).await, "+OK");

    let visible = ada.session().await.expect("read the session")["data"].clone();
    assert_eq!(
        (&visible["client"], &visible["beers"]),
        (&json!({"theme": "dark"}), &json!(1))
    );
    let patched = body(ada.patch(&json!({"n": 1})).await).await["data"].clone();
    for data in [visible, patched] {
        let members: Vec<&String> = data
            .as_object()
            .expect("read the JSON object")
            .keys()
            .collect();
        assert_eq!(members, ["beer", "beers", "client"]);
    }
    let blog = node.app("blog", "sess:").await;
    let shop = node.app("shop", "shop:").await;
    let read = body(read_as(&mut ada, ("blog", &blog)).await).await;
    assert_eq!(read["data"]["oauth"]["refresh_token"], "TheAppsToken");
    assert_eq!(
        (&read["data"]["client"]["n"], &read["data"]["cookie"]),
        (&json!(1), &Value::Null)
    );
    assert_eq!(
        read_as(&mut ada, ("shop", &shop)).await.status(),
        StatusCode::FORBIDDEN
    );
    let foreign = body(read_as(&mut ada, ("staging", "of a proxy")).await).await;
    assert_eq!(
        (&foreign["data"]["client"]["n"], &foreign["data"]["oauth"]),
        (&json!(1), &Value::Null)
    );
    let refused = read_as(&mut ada, ("blog", "wrong")).await;
    assert_eq!(refused.status(), StatusCode::UNAUTHORIZED);
    assert!(
        refused.headers().contains_key(WWW_AUTHENTICATE)
            && !refused
                .text()
                .await
                .expect("read the text")
                .contains("Apps")
    );
}

#[tokio::test]
async fn apps_write_other_members_with_credentials() {
    let node = TestNode::start().await;
    let blog = node.app("blog", "sess:").await;
    let shop = node.app("shop", "shop:").await;
    let mut ada = node.person("ada@example.com").await;
    ada.patch(&json!({"theme": "dark"})).await;
    let patch = json!({"isAdmin": true, "client": {"n": 1}});
    for (app, status) in [
        (("blog", "wrong"), StatusCode::UNAUTHORIZED),
        (("nobody", blog.as_str()), StatusCode::UNAUTHORIZED),
        // its prefix does not cover the session, as in Redis
        (("shop", shop.as_str()), StatusCode::FORBIDDEN),
    ] {
        let refused = patch_as(&mut ada, app, &patch).await;
        assert_eq!(refused.status(), status, "{app:?}");
        assert_eq!(
            refused.headers().contains_key(WWW_AUTHENTICATE),
            status == StatusCode::UNAUTHORIZED
        );
    }
    for name in ["passport", "cookie", "user_id", "_user_id", "_auth_user_id"] {
        let refused = patch_as(&mut ada, ("blog", &blog), &json!({name: "1", "a": 1})).await;
        assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY, "{name}");
    }
    assert_eq!(
        ada.session().await.expect("read the session")["data"],
        json!({"client": {"theme": "dark"}})
    );
    let written = patch_as(&mut ada, ("blog", &blog), &patch).await;
    assert_eq!(written.status(), StatusCode::OK);
    assert_eq!(
        body(written).await["data"],
        json!({"isAdmin": true, "client": {"n": 1, "theme": "dark"}})
    );
}

#[tokio::test]
async fn patch_replaces_non_object_client_member() {
    let node = TestNode::start().await;
    let blog = node.app("blog", "sess:").await;
    let mut visitor = node.visitor();
    assert_eq!(
        patch_as(
            &mut visitor,
            ("blog", &blog),
            &json!({"client": [1], "a": 1})
        )
        .await
        .status(),
        StatusCode::OK
    );
    let data = body(visitor.patch(&json!({"b": 2})).await).await["data"].clone();
    assert_eq!(data, json!({"client": {"b": 2}}));
    assert_eq!(
        body(read_as(&mut visitor, ("blog", &blog)).await).await["data"],
        json!({"client": {"b": 2}, "a": 1})
    );
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn session_begins_only_when_something_is_stored() {
    let node = TestNode::start().await;
    let before = node.status().await.applied;
    let paths = [
        "/",
        "/login",
        "/signup",
        "/home",
        "/account",
        "/profile",
        "/api/v1/session",
        "/logout",
        "/style.css",
    ];
    let visitor = node.visitor();
    let requests = stream::iter(0..10_000).for_each_concurrent(50, |n| {
        let mut visitor = visitor.clone();
        async move {
            let response = visitor.get(paths[n % paths.len()]).await;
            let has_no_new_cookie = response
                .headers()
                .get_all(SET_COOKIE)
                .iter()
                .all(|c| c.to_str().is_ok_and(|c| c.contains("Max-Age=0")));
            assert!(has_no_new_cookie, "{}", paths[n % paths.len()]);
        }
    });
    requests.await;
    for empty in [json!({}), json!({"a": null})] {
        let response = node.visitor().patch(&empty).await;
        assert_eq!(
            response.status(),
            StatusCode::UNPROCESSABLE_ENTITY,
            "{empty}"
        );
        assert!(!response.headers().contains_key(SET_COOKIE));
    }
    let status = node.status().await;
    assert_eq!(
        (status.sessions, status.applied),
        (0, before),
        "nothing was written"
    );
    assert_eq!(
        node.visitor().patch(&json!({"a": 1})).await.status(),
        StatusCode::OK
    );
    assert_eq!(node.status().await.sessions, 1);
}

#[tokio::test]
async fn anonymous_sessions_are_limited_per_address() {
    let node = TestNode::start().await;
    let visitor = node.visitor();
    let begin_session = |n: usize| {
        let mut visitor = visitor.clone();
        async move { visitor.patch(&json!({"n": n})).await.status().as_u16() }
    };
    let statuses: Vec<u16> = stream::iter(0..300)
        .map(begin_session)
        .buffer_unordered(30)
        .collect()
        .await;
    assert!(statuses.iter().all(|s| *s == 200), "{statuses:?}");
    let response = visitor.clone().patch(&json!({"n": 300})).await;
    assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
    assert!(response.headers().contains_key(RETRY_AFTER));
    assert_eq!(
        visitor.clone().form("/pour", &[]).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
    let mut neighbour = node.visitor().from(Ipv4Addr::new(127, 0, 0, 2));
    assert_eq!(
        neighbour.patch(&json!({"n": 1})).await.status(),
        StatusCode::OK,
        "other addresses are not limited"
    );
    let mut ada = visitor.clone();
    ada.sign_up("ada@example.com").await;
    assert_eq!(
        ada.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK,
        "signing in is not limited"
    );
    assert_eq!(
        ada.patch(&json!({"n": 1})).await.status(),
        StatusCode::OK,
        "existing sessions are not limited"
    );
    node.pass(60);
    assert_eq!(
        visitor.clone().patch(&json!({"n": 301})).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn data_follows_one_person_through_sign_ins() {
    let node = TestNode::start().await;
    node.add_account("ada@example.com").await;
    node.add_account("bob@example.com").await;
    let mut browser = node.visitor();
    browser.patch(&json!({"cart": ["stout"]})).await;
    let cart = json!({"client": {"cart": ["stout"]}});
    for (email, expected) in [
        ("ada@example.com", &cart),
        ("ada@example.com", &cart),
        ("bob@example.com", &json!({})),
    ] {
        let sid = browser.sid().to_owned();
        browser.sign_in(email, PASSWORD).await;
        assert_ne!(browser.sid(), sid);
        let session = browser.session().await.expect("read the session");
        assert_eq!(&session["data"], expected, "{email}");
    }
}
