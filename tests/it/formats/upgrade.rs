//! Upgrade: on old data, newer features are refused until the cluster changes its format.
//!
//! Until then, the old program must still be able to open the data.

use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_store::state::format;

use super::GoldenData;
use crate::harness::{PASSWORD, eventually};
use crate::settings::wiki_rule;

/// The data of all releases from before this format.
fn older_than(step: u32) -> Vec<GoldenData> {
    let mut older = GoldenData::all();
    older.retain(|golden| golden.format() < step);
    assert!(!older.is_empty(), "no data is older than format {step}");
    older
}

#[tokio::test]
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
