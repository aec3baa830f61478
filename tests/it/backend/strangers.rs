//! Strangers: their sign-ups neither delay nor block the emails of users, and reveal no account.

use futures_util::future::join_all;
use serde_json::json;
use sojourn_base::limits;
use sojourn_store::jobs::Job;

use super::shop::{Shop, ZOE};

/// Each of so many IP addresses signs up so often.
async fn flood(shop: &Shop, visitors: u8, each: usize) {
    join_all((0..visitors).map(|visitor| async move {
        for number in 0..each {
            let fields = json!({"email": format!("{visitor}-{number}@example.net")});
            let response = shop.relay("signup", visitor, &fields).send().await;
            assert_eq!(response.expect("sign up").status(), 202);
        }
    }))
    .await;
}

async fn reports_drops(shop: &Shop) -> bool {
    let status = shop.node.run_with(&["status", "--json"], "").await;
    status.out.contains("stranger_emails_dropped")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn reset_overtakes_a_full_queue() {
    let shop = Shop::open(&[("users.stranger_emails_per_hour", "100000")]).await;
    shop.node.add_account(ZOE).await;
    flood(&shop, 100, limits::STRANGER_MAILS_MAX / 100 + 2).await;
    assert!(reports_drops(&shop).await);
    shop.node.pass(1);
    shop.node
        .visitor()
        .form("/recover", &[("email", ZOE)])
        .await;
    assert_eq!(
        shop.backend.create("yan@example.com").await.1["invited"],
        true
    );
    // one run of the job sends one batch
    shop.receive(ZOE, "Choose a new password").await;
    shop.mailbox
        .receive("yan@example.com", "Your invitation")
        .await;
    assert!(shop.mailbox.count() < 20);
}

#[tokio::test]
async fn hourly_total_drops_only_emails_to_strangers() {
    let shop = Shop::open(&[("users.stranger_emails_per_hour", "3")]).await;
    shop.node.add_account(ZOE).await;
    assert!(!reports_drops(&shop).await);
    flood(&shop, 10, 1).await;
    assert!(reports_drops(&shop).await);
    // the last request is beyond the limit for one recipient
    for status in [200, 200, 200, 200, 200, 429] {
        let mut pages = Vec::new();
        for email in [ZOE, "yan@example.com"] {
            let response = shop
                .node
                .visitor()
                .form("/recover", &[("email", email)])
                .await;
            assert_eq!(response.status(), status);
            pages.push(
                response
                    .text()
                    .await
                    .expect("read the page")
                    .replace(email, ""),
            );
        }
        assert_eq!(pages[0], pages[1]);
    }
    shop.node.run_job(Job::Email).await;
    assert_eq!(shop.mailbox.count(), 3 + 5);

    shop.node.pass(3_601);
    flood(&shop, 1, 1).await;
    shop.node.run_job(Job::Email).await;
    assert_eq!(shop.mailbox.count(), 3 + 5 + 1);
    assert!(!reports_drops(&shop).await);
}
