//! Upgrade: on old data, newer features are refused until the cluster changes its format.
//!
//! Until then, the old program must still be able to open the data.

use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_store::jobs::Job;
use sojourn_store::state::format;

use super::format_8::forward_auth_request;
use super::releases::RELEASED;
use super::{GoldenData, as_items, run_json};
use crate::harness::{PASSWORD, TestBrowser, TestNode, eventually};
use crate::settings::wiki_rule;

const NESTED_RULES: &str = r#"
access = [
    { host = "*.held.example.com", path = "/admin", groups = ["admins"] },
    { host = "*.held.example.com", path = "/admin/help", groups = ["staff"] },
]
apps.held = { url = "https://wiki.held.example.com", groups = ["staff"] }
"#;

/// The data of all releases from before this format.
fn older_than(step: u32) -> Vec<GoldenData> {
    let formats = RELEASED.into_iter().filter(|format| *format < step);
    let older = Vec::from_iter(formats.map(GoldenData::read));
    assert!(!older.is_empty(), "no data is older than format {step}");
    older
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn new_fields_of_accounts_wait_for_the_upgrade() {
    let plain = "email,first_name,password_hash\nnew@example.com,Ida,scrypt:16:8:1$salt$00112233445566778899aabbccddeeff\n";
    let newer = [
        "email,username\nnamed@example.com,ida\n",
        "email,groups\nmember@example.com,staff\n",
        "email,password_hash\nfast@example.com,{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\n",
    ];
    for golden in older_than(format::USERNAMES) {
        let node = golden.open_directory(&[]).await;
        assert_eq!(node.import(plain, &[]).await["added"], 1);
        let again = node.import(plain.replace("Ida", "Ada"), &[]).await;
        assert_eq!((&again["taken"], &again["changed"]), (&json!(1), &json!(0)));
        for file in newer {
            let refused = node.run_with(&["user", "import", "-"], file).await;
            assert!(
                refused.err.contains("sojourn cluster upgrade"),
                "{file}: {}",
                refused.err
            );
        }
        node.done(&["cluster", "upgrade"]).await;
        for file in newer {
            assert_eq!(node.import(file, &[]).await["added"], 1, "{file}");
        }
        let apps = node.done(&["app", "list"]).await;
        assert!(!apps.contains("gets user names"), "{apps}");
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn old_data_keeps_to_its_file_until_the_upgrade() {
    for golden in older_than(format::SETTINGS) {
        let mut node = golden.open_directory(&[]).await;
        node.write_file("sojourn.toml", wiki_rule("staff"));
        node.restart().await;
        let member = &golden.parts[0].member;
        let rename = ["settings", "set", "branding.name=Acme"];
        let admin = golden
            .users
            .iter()
            .find(|user| user["admin"] == true && user["disabled"] == false);
        let admin = admin.and_then(|user| user["email"].as_str());
        let admin = admin.expect("find an admin");
        let token = ["token", "add", admin, "--name", "ci", "--scope", "settings"];
        for command in [&rename[..], &token, &["group", "add", "staff"]] {
            let refused = node.run_with(command, "").await.err;
            assert!(
                refused.contains("cluster upgrade"),
                "{command:?}: {refused}"
            );
        }

        node.done(&["cluster", "upgrade"]).await;
        eventually("the cluster has settings", async || {
            node.run_with(&rename, "").await.err.is_empty()
        })
        .await;
        node.done(&["user", "admin", member]).await;
        node.write_file("sojourn.toml", "");
        node.restart().await;
        let shown = node.done(&["settings", "show"]).await;
        for part in ["Acme", "wiki.example.com", &golden.parts[0].name] {
            assert!(shown.contains(part), "{part}: {shown}");
        }
        let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
        let response = request
            .bearer_auth(&golden.parts[0].token)
            .json(&json!({"values": {"branding.name": "Other"}}))
            .send()
            .await;
        let status = response.expect("send the request").status();
        assert_eq!(status, StatusCode::FORBIDDEN);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn tickets_wait_for_the_upgrade() {
    let mut older = older_than(format::CONDITIONS);
    older.retain(|golden| golden.shared.is_some());
    for golden in older {
        let node = golden.open_directory(&[]).await;
        let domains = "web.redirect_domains=shop.example.org";
        node.done(&["settings", "set", domains]).await;
        let mut ada = node.approved("ticket@example.com").await;
        let next = "https://shop.example.org/";
        let enter = format!("/enter?next={next}&bind={}", "A".repeat(43));
        assert_eq!(ada.get(&enter).await.headers()["location"], next);
        let check = node
            .visitor()
            .request(Method::GET, "/api/authz/auth-request");
        let refused = ada.send(check.header("X-Original-URL", next)).await;
        assert!(refused.status() == 401 && !refused.headers().contains_key("set-cookie"));

        node.done(&["cluster", "upgrade"]).await;
        let response = ada.get(&enter).await;
        let location = response.headers()["location"].to_str();
        assert!(location.is_ok_and(|it| it.contains("/.sojourn/enter?ticket=")));
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn stored_languages_wait_for_the_upgrade() {
    const EMAIL: &str = "language@example.com";
    let mut older = older_than(format::LANGUAGES);
    older.retain(|golden| golden.shared.is_some());
    for golden in older {
        let node = golden.open_directory(&[]).await;
        node.add_account(EMAIL).await;
        let mut ada = node.visitor().speaking("fr");
        assert_eq!(ada.sign_in(EMAIL, PASSWORD).await.status(), StatusCode::OK);
        ada.form("/language", &[("language", "de")]).await;
        assert!(ada.page("/account").await.1.contains("<html lang=\"de\""));
        node.import(format!("email,language\n{EMAIL},it\n"), &[])
            .await;
        assert!(node.account(EMAIL).await["language"].is_null());
        let commands: [&[&str]; 4] = [
            &["user", "set", EMAIL, "--language", "de"],
            &["user", "invite", "invited@example.com", "--language", "de"],
            &["settings", "set", "languages.default=de"],
            &["settings", "set", "texts.signin-title.de=Hallo"],
        ];
        for command in commands {
            let refused = node.refused(command).await;
            assert!(
                refused.contains("cluster upgrade"),
                "{command:?}: {refused}"
            );
        }
        node.done(&["cluster", "upgrade"]).await;
        for command in commands {
            node.done(command).await;
        }
    }
}

async fn open_help_page(browser: &TestBrowser) -> StatusCode {
    let host = "wiki.held.example.com";
    let request = forward_auth_request(browser, "GET", host, "/admin/help", "127.0.0.1");
    request.send().await.expect("ask the node").status()
}

/// In format 11, only the shorter of two wildcard rules applies to an app. Then the longer one decides.
async fn check_gain_waits_for_operator(node: &TestNode) {
    let file = node.write_file("nested.toml", NESTED_RULES);
    node.done(&["settings", "apply", &file]).await;
    node.pass(2 * 3_600);
    node.run_job(Job::FormatUpgrade).await;
    let report = run_json(node, "cluster upgrade --check").await;
    assert_eq!(report["format"], 11);
    let page = "wiki.held.example.com/admin/help";
    let is_listed = as_items(&report["access"])
        .iter()
        .any(|change| change["target"] == page && change["opens"] == true);
    assert!(is_listed, "{report}");
    let status = node.run_with(&["status"], "").await.out;
    assert!(status.contains("waits for an operator"), "{status}");
    let staff = node.approved("held@example.com").await;
    node.done(&["group", "join", "staff", "held@example.com"])
        .await;
    assert_eq!(open_help_page(&staff).await, StatusCode::FORBIDDEN);

    let output = node.done(&["cluster", "upgrade"]).await;
    let gain = format!("{page} is now open to members of staff");
    assert!(output.contains(&gain), "{output}");
    assert_eq!(open_help_page(&staff).await, StatusCode::OK);
    let report = run_json(node, "cluster upgrade --check").await;
    assert_eq!(report["access"], json!([]));
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn gain_of_access_holds_the_upgrade() {
    let node = GoldenData::read(11).open_directory(&[]).await;
    check_gain_waits_for_operator(&node).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn gain_holds_the_upgrade_after_a_restore() {
    let node = GoldenData::read(11).restore_old_backup().await;
    check_gain_waits_for_operator(&node).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upgrade_without_access_rules_is_automatic() {
    let node = GoldenData::read(4).open_directory(&[]).await;
    node.pass(2 * 3_600);
    eventually("the cluster is upgraded", async || {
        node.pass(60);
        node.run_job(Job::FormatUpgrade).await;
        run_json(&node, "cluster upgrade --check").await["format"] == format::NEWEST
    })
    .await;
}
