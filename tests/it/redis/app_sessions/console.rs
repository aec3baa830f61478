//! Console: what the list of sessions finds and offers, and what the audit log says afterwards.

use serde_json::Value;

use super::pages::{ROOT, sign_in_admin};
use super::start_shop;
use crate::fixtures::redis::app_sessions::{find_rows, save, session_of};

#[tokio::test]
async fn signing_everybody_out_is_logged_with_the_number() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    for user in ["170", "171", "172"] {
        save(&mut shop, &format!("sess:{user}"), &session_of(user)).await;
    }
    let (_, found) = admin.page("/admin/sessions?q=User+170").await;
    assert_eq!(find_rows(&found).len(), 1, "{found}");

    admin
        .form("/admin/sessions/revoke-all", &[("app", "shop")])
        .await;
    let (_, page) = admin.page("/admin/activity").await;
    assert!(
        page.contains("signed everybody out of") && page.contains("3 sessions"),
        "{page}"
    );
    let events = node
        .done(&["activity", "--json", "--action", "session"])
        .await;
    let events: Value = serde_json::from_str(&events).expect("parse the events");
    assert_eq!(events[0]["count"], 3);
}

#[tokio::test]
async fn support_is_offered_only_what_it_may_revoke() {
    const SUPPORT: &str = "sam@example.com";
    const BOB: &str = "bob@example.com";
    let (node, _shop) = start_shop().await;
    sign_in_admin(&node).await;
    node.approved(BOB).await;
    node.add_account(SUPPORT).await;
    node.done(&["user", "role", SUPPORT, "support"]).await;
    let mut support = node.person_again(SUPPORT).await;
    for (email, is_offered) in [(BOB, true), (ROOT, false), (SUPPORT, false)] {
        let (_, list) = support.page(&format!("/admin/sessions?q={email}")).await;
        let (handle, at) = find_rows(&list).remove(0);
        let path = format!("/admin/session?handle={handle}&at={at}");
        for page in [list, support.page(&path).await.1] {
            assert_eq!(page.contains(">Revoke"), is_offered, "{email}: {page}");
        }
    }
}
