//! Entries: commands on apps and rules that could admit somebody by accident, checked by forward auth.

use super::*;
use crate::fixtures::settings::{WIKI, may_enter, value};

const NEW: &str = "new.example.com";

async fn node_after(commands: &[&str]) -> TestNode {
    let node = TestNode::with(&[PROXY]).await;
    for command in commands {
        run(&node, command).await;
    }
    node
}

async fn refusal_of(node: &TestNode, command: &str) -> String {
    node.refused(&Vec::from_iter(command.split(' '))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn page_keeps_the_mfa_around_it() {
    for mfa in [
        "app set wiki --factor 2",
        "settings allow *.example.com --everyone --factor 2",
    ] {
        let node = node_after(&[
            "app add wiki --url https://wiki.example.com --allow staff",
            "settings allow wiki/admin --groups hr",
            mfa,
            "settings allow wiki/pay --groups hr",
            "settings allow wiki/api --groups hr --factor 1",
        ])
        .await;
        node.add_account("hr@example.com").await;
        run(&node, "user groups hr@example.com hr").await;
        assert_eq!(
            reasons(
                &node,
                "hr@example.com",
                ["wiki/admin", "wiki/pay", "wiki/api"]
            )
            .await,
            [
                "rule_needs_second_factor",
                "rule_needs_second_factor",
                "member"
            ],
            "{mfa}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn overlapping_rules_must_both_allow() {
    let node = node_after(&[
        "app add wiki --url https://wiki.example.com --allow hr",
        "settings allow *.example.com/admin --groups staff",
        "settings allow new.example.com --groups hr",
    ])
    .await;
    let (staff, hr) = (member(&node, "staff").await, member(&node, "hr").await);
    for host in [WIKI, NEW] {
        assert!(may_enter(&hr, &node, host).await, "{host}");
        for user in [&staff, &hr] {
            assert!(
                !may_enter(user, &node, &format!("{host}/admin")).await,
                "{host}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn old_url_and_second_name_admit_nobody() {
    let node = node_after(&[
        "app add wiki --url https://wiki.example.com --allow staff",
        "settings allow wiki/api --public",
        "app set wiki --url https://new.example.com",
    ])
    .await;
    let staff = member(&node, "staff").await;
    assert!(may_enter(&staff, &node, NEW).await);
    for page in [WIKI, "wiki.example.com/api", "www.new.example.com"] {
        assert!(!may_enter(&staff, &node, page).await, "{page}");
    }
    run(&node, "app remove wiki").await;
    run(
        &node,
        "app add payroll --url https://new.example.com --allow hr",
    )
    .await;
    assert!(!may_enter(&staff, &node, "new.example.com/api/salaries").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_that_leaves_a_section_behind_needs_consent() {
    let node = node_after(&[
        "app add erp --url https://wiki.example.com --allow staff",
        "app add pay --url https://wiki.example.com/pay --allow hr",
    ])
    .await;
    let staff = member(&node, "staff").await;
    let command = "app set erp --url https://new.example.com";
    assert_has(&refusal_of(&node, command).await, &["--accept-gains"]);
    assert!(!may_enter(&staff, &node, "new.example.com/pay").await);
    run(&node, &format!("{command} --accept-gains")).await;
    assert!(may_enter(&staff, &node, "new.example.com/pay").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn client_beside_an_app_names_its_groups() {
    let node = node_after(&["app add site --url https://wiki.example.com --allow staff"]).await;
    let command = "app add spa --public --callback https://wiki.example.com/callback";
    assert_has(&refusal_of(&node, command).await, &["--allow"]);
    run(&node, &format!("{command} --allow hr")).await;
    node.add_account("staff@example.com").await;
    run(&node, "user groups staff@example.com staff").await;
    assert_eq!(
        reasons(&node, "staff@example.com", ["site", "spa"]).await,
        ["member", "not_member"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn app_of_a_file_can_only_be_closed() {
    let file = format!("[apps.wiki]\nurl = 'https://{WIKI}'\ngroups = ['staff']\n");
    let mut node = TestNode::with_file(&file, &[PROXY]).await;
    for command in [
        "group allow hr wiki",
        "app set wiki --allow hr",
        "settings allow wiki.example.com --public",
        "app remove wiki",
    ] {
        assert_has(&refusal_of(&node, command).await, &["app close"]);
    }
    run(&node, "settings allow wiki/assets --public").await;
    run(&node, "app close wiki").await;
    assert_has(
        &refusal_of(&node, "settings undo").await,
        &["app open wiki"],
    );
    node.restart().await;
    let staff = member(&node, "staff").await;
    for page in [WIKI, "wiki.example.com/assets"] {
        assert!(!may_enter(&staff, &node, page).await, "{page}");
    }
    assert_has(&run(&node, "app list").await, &["nobody (closed)"]);
    run(&node, "app open wiki").await;
    assert!(may_enter(&staff, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn exemptions_stay_until_they_are_named() {
    let node = node_after(&["app add wiki --url https://wiki.example.com --allow staff"]).await;
    for page in ["wiki/api", "wiki.example.com/api"] {
        for (flags, exempt) in [
            (" --factor 1 --networks=", json!(["factor", "networks"])),
            ("", json!(["factor", "networks"])),
            (" --factor 2", json!(["networks"])),
            (" --exempt=", json!(null)),
        ] {
            run(&node, &format!("settings allow {page} --groups hr{flags}")).await;
            let rule = value(&node, "access.wiki.example.com/api").await;
            assert_eq!(rule["exempt"], exempt, "{page}{flags}");
        }
    }
    run(&node, "settings allow *.example.com/admin --groups hr").await;
    run(&node, "settings unset access.wiki/api").await;
    let page = ["wiki.example.com/group%2Fproject"];
    node.add_account("staff@example.com").await;
    run(&node, "user groups staff@example.com staff").await;
    assert_eq!(
        reasons(&node, "staff@example.com", page).await,
        ["ambiguous"]
    );
    run(&node, "app set wiki --exempt paths").await;
    assert_eq!(reasons(&node, "staff@example.com", page).await, ["member"]);
}
