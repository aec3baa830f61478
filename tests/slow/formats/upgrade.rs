//! Upgrade: what it makes of the settings of old data.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::{GoldenData, as_items, run_json};
use crate::fixtures::settings::wiki_rule;
use crate::harness::TestNode;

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

/// The old program has stored the portal's groups only in the rule for its host.
async fn check_revocation(node: &TestNode) {
    let is_allowed = async || {
        let user = "member-snapshot@example.com";
        let check = [
            "settings",
            "check",
            "https://snapshot.example.com",
            "--user",
            user,
            "--json",
        ];
        let output = node.run_with(&check, "").await;
        let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
        answer["allowed"] == true
    };
    assert!(is_allowed().await);
    node.done(&["app", "set", "portal-snapshot", "--allow", "archivists"])
        .await;
    assert!(!is_allowed().await);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn revocation_reaches_the_old_rule_of_an_app() {
    for golden in [8, 9, 10].map(GoldenData::read) {
        check_revocation(&golden.serve_directory(&[]).await).await;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn entries_of_the_last_release_wait_for_the_upgrade() {
    let mut node = GoldenData::read(15).serve_directory(&[]).await;
    let refusal = node.refused(&["app", "remove", "portal-snapshot"]).await;
    assert!(refusal.contains("cluster upgrade"), "{refusal}");
    let report = node.done(&["cluster", "upgrade", "--check"]).await;
    for expected in [
        "old.example.edu will be closed to everyone",
        "with a copy of the groups",
    ] {
        assert!(report.contains(expected), "{expected}: {report}");
    }

    let before = run_json(&node, "settings show").await;
    node.upgrade().await;
    node.restart().await;
    let after = run_json(&node, "settings show").await;
    // new keys are shown only now, because the commands of the last release cannot parse them
    let (new, known): (Vec<_>, Vec<_>) = list_entries(&after)
        .into_iter()
        .partition(|(key, _)| key.ends_with(".exempt"));
    assert_eq!(new, [("apps.filed.exempt", &json!(["networks"]))]);
    assert_eq!(known, list_entries(&before));
    check_revocation(&node).await;
}

/// Whether the member of `crew-PART` may open a page.
async fn admits(node: &TestNode, part: &str, page: &str) -> bool {
    let command = format!(
        "settings check https://{page} --user owner-{part}@example.com --from 10.1.0.1 --json"
    );
    let output = node.run_with(&Vec::from_iter(command.split(' ')), "").await;
    let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
    answer["allowed"] == true
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn revocation_reaches_the_copies_of_its_entry() {
    let mut node = GoldenData::read(15).serve_directory(&[]).await;
    node.upgrade().await;
    for (part, page, revocation) in [
        (
            "journal",
            "grouped.example.net/admin",
            "settings allow *.example.net/admin --groups ops",
        ),
        (
            "log",
            "heir.example.net",
            "settings allow *.example.net --groups crew-snapshot",
        ),
        (
            "log",
            "shared.example.edu/outer/inner",
            "app set outer --allow crew-snapshot",
        ),
        (
            "journal",
            "heir.example.net/health",
            "settings unset access.*.example.net/health",
        ),
    ] {
        // an undo must leave a copy that the next revocation reaches
        for _ in 0..2 {
            assert!(admits(&node, part, page).await, "{page}");
            node.done(&Vec::from_iter(revocation.split(' '))).await;
            assert!(!admits(&node, part, page).await, "{page}");
            node.done(&["settings", "undo"]).await;
        }
    }
    node.done(&["app", "set", "outer", "--allow", "crew-snapshot"])
        .await;
    assert!(admits(&node, "snapshot", "shared.example.edu/outer/inner").await);
}

fn list_entries(shown: &Value) -> Vec<(&str, &Value)> {
    let values = as_items(&shown["values"]).iter();
    let pairs = values.filter_map(|value| Some((value["key"].as_str()?, &value["value"])));
    pairs
        .filter(|(key, _)| key.starts_with("access.") || key.starts_with("apps."))
        .collect()
}
