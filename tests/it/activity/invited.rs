//! Invited: the pages that look for people also find those who have only an invitation.

use super::admin;
use super::pages::read;
use crate::harness::TestNode;

const IVY: &str = "ivy@example.com";

#[tokio::test]
async fn search_group_and_filter_find_an_invitation() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    node.done(&["group", "add", "staff"]).await;
    node.done(&["user", "invite", IVY, "--group", "staff"])
        .await;
    node.done(&["user", "invite", "zoe@example.com"]).await;
    for path in [
        "/admin/people?q=Ivy",
        "/admin/group?name=staff",
        "/admin/activity?who=ivy@example.com",
        "/admin/activity?user=IVY@example.com",
    ] {
        let page = read(&mut ada, path).await;
        assert!(
            page.contains(IVY) && !page.contains("zoe@"),
            "{path}: {page}"
        );
    }
    let by_name = ada.get("/admin/activity?who=ivy").await;
    assert_eq!(
        by_name.headers()["location"],
        "/admin/activity?who=ivy%40example%2Ecom"
    );
    node.refused(&["activity", "--user", "vy@example.com"])
        .await;
}
