//! Upgrade: what it makes of the settings of old data.

use reqwest::{Method, StatusCode};
use serde_json::json;

use super::GoldenData;
use crate::harness::TestNode;
use crate::settings::{value, wiki_rule};

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn first_settings_have_the_file_and_the_stored_apps() {
    for format in [1, 4] {
        let golden = GoldenData::read(format);
        let mut node = golden.unpack_directory();
        node.write_file("sojourn.toml", wiki_rule("staff"));
        node.open().await;
        node.upgrade().await;
        node.done(&["settings", "set", "branding.name=Acme"]).await;
        let part = &golden.parts[0];
        node.done(&["user", "admin", &part.member]).await;
        node.write_file("sojourn.toml", "");
        node.restart().await;
        let shown = node.done(&["settings", "show"]).await;
        for expected in ["Acme", "wiki.example.com", &part.name] {
            assert!(shown.contains(expected), "{expected}: {shown}");
        }

        // a token from before the scope `settings` does not gain it
        let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
        let response = request
            .bearer_auth(&part.token)
            .json(&json!({"values": {"branding.name": "Other"}}))
            .send()
            .await;
        let status = response.expect("send the request").status();
        assert_eq!(status, StatusCode::FORBIDDEN);
    }
}

/// The old program has stored each of these only in the rule for the app's host.
async fn check_own_access(node: &TestNode, golden: &GoldenData) {
    let mut expected = vec![("apps.portal-snapshot.groups", json!(["team-snapshot"]))];
    if golden.format >= 9 {
        expected.push(("apps.tools-snapshot.groups", json!(["crew-snapshot"])));
        expected.push(("apps.tools-snapshot.sign", json!(true)));
    }
    if golden.format >= 10 {
        expected.push(("apps.filed.groups", json!(["crew-snapshot"])));
    }
    for (key, expected) in expected {
        let format = golden.format;
        assert_eq!(value(node, key).await, expected, "{key} in format {format}");
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn apps_adopt_their_old_rules() {
    for golden in [8, 9, 10].map(GoldenData::read) {
        check_own_access(&golden.serve_directory(&[]).await, &golden).await;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn apps_adopt_the_rules_that_the_last_release_has_kept() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    let mut node = golden.serve_directory(&[]).await;
    let groups = value(&node, "apps.portal-snapshot.groups").await;
    assert_ne!(groups, json!(["team-snapshot"]));
    node.upgrade().await;
    check_own_access(&node, &golden).await;
}
