//! Apps: an event behind a reverse proxy names the app that has the page.

use super::pages::read;
use super::{BEHIND_PROXY, BOB, admin, events, wait_for_events};
use crate::fixtures::settings::may_enter;
use crate::harness::TestNode;

const TOOLS: &str = "tools.example.com";

#[tokio::test]
async fn apps_at_one_host_have_their_own_events() {
    let node = TestNode::with(&[BEHIND_PROXY]).await;
    for command in [
        "app add ci --title CI --url https://tools.example.com/ci --allow staff",
        "app add payroll --title Payroll --url https://tools.example.com/payroll --allow hr",
    ] {
        node.done(&Vec::from_iter(command.split(' '))).await;
    }
    let mut ada = admin(&node).await;
    for (email, groups, opens_payroll) in
        [(BOB, "staff", false), ("eve@example.com", "staff,hr", true)]
    {
        node.add_account(email).await;
        node.done(&["user", "groups", email, groups]).await;
        let user = node.person_again(email).await;
        assert!(may_enter(&user, &node, "tools.example.com/ci/jobs").await);
        let is_admitted = may_enter(&user, &node, "tools.example.com/payroll").await;
        assert_eq!(is_admitted, opens_payroll);
    }
    let at_host = ["--app", TOOLS, "--action", "visits,refusals"];
    wait_for_events(&node, &at_host, 4).await;

    let page = read(&mut ada, "/admin/activity?app=payroll").await;
    assert!(page.contains("1 person opened Payroll"), "{page}");
    let page = read(&mut ada, "/admin/activity?app=ci").await;
    assert!(page.contains("2 people opened CI"), "{page}");
    assert!(!page.contains("was refused"), "{page}");
    let export = "/admin/activity?app=payroll&action=visits&export=csv";
    let (_, csv) = ada.page(export).await;
    assert!(csv.contains(",payroll,") && !csv.contains(BOB), "{csv}");
    let by_url = [
        "--app",
        "https://tools.example.com/ci",
        "--action",
        "visits",
    ];
    assert_eq!(events(&node, &by_url).await.len(), 2);

    node.done(&["app", "remove", "payroll"]).await;
    assert_eq!(events(&node, &at_host).await.len(), 4);
}
