//! Settings: adding, refusing and removing a webhook, and rotating its secret.

use sojourn_store::jobs::Job;

use super::{assert_has, queue, retry};
use crate::fixtures::webhooks::receiver::TestReceiver;
use crate::fixtures::webhooks::{LOOPBACK, add_app, run};
use crate::harness::TestNode;

#[tokio::test]
async fn both_secrets_sign_during_a_rotation() {
    let node = TestNode::with(&[LOOPBACK]).await;
    let shop = TestReceiver::start(Some(401)).await;
    let old = add_app(&node, "shop", &shop).await;
    node.add_account("ada@example.com").await;
    for (end, expected) in [("--undo", [true, false]), ("--finish", [false, true])] {
        let new = run(&node, "app rotate shop --webhook").await;
        node.refused(&["app", "rotate", "shop", "--webhook"]).await;
        // other secrets end the pause
        node.run_job(Job::Webhooks).await;
        node.done(&["app", "rotate", "shop", "--webhook", end])
            .await;
        node.run_job(Job::Webhooks).await;
        for (request, expected) in shop.take(2).iter().zip([[true; 2], expected]) {
            assert_eq!([&old, &new].map(|it| request.is_signed_by(it)), expected);
        }
    }
    for command in [
        "app show shop --json",
        "settings history --json",
        "activity --json",
    ] {
        assert!(!run(&node, command).await.contains("whsec_"), "{command}");
    }
}

#[tokio::test]
async fn queue_ends_with_app_webhook_or_right() {
    let node = TestNode::with(&[LOOPBACK]).await;
    let shop = TestReceiver::start(Some(200)).await;
    let secret = add_app(&node, "shop", &shop).await;
    let removals = [
        "app set shop --webhook=",
        "app set shop --users none",
        "app remove shop",
    ];
    for (n, removal) in removals.into_iter().enumerate() {
        node.add_account(&format!("u{n}@example.com")).await;
        assert_eq!(queue(&node).await.waiting, 1, "{removal}");
        let output = node.run_with(&Vec::from_iter(removal.split(' ')), "").await;
        assert_has(&(output.out + &output.err), "are dropped");
        let output = node.run_with(&["settings", "undo"], "").await;
        assert_has(&(output.out + &output.err), "app rotate shop --webhook");
    }
    node.add_account("ada@example.com").await;
    // no file could bring back a secret that a command has created
    let file = node.write_file("all.toml", "[branding]\nname = 'Shop'\n");
    node.done(&["settings", "apply", &file, "--replace"]).await;
    retry(&node).await;
    assert!(shop.take(1)[0].is_signed_by(&secret));
}

#[tokio::test]
async fn unusable_webhooks_are_refused() {
    let shop = TestReceiver::start(Some(200)).await;
    let url = &shop.url;
    let key = "QUJD".repeat(8);
    let table = |n: u32| {
        format!(
            "[apps.a{n}]\nusers = 'read'\nsecret = '{key}{n}'\nwebhook = '{url}'\nwebhook_secret = 'whsec_{key}'\n"
        )
    };
    let node = TestNode::with_file(&String::from_iter((1..10).map(table)), &[]).await;
    add_app(&node, "shop", &shop).await;
    for (toml, expected) in [
        (
            table(0).replace("'read'", "'none'\nmachine = true"),
            "needs users",
        ),
        (table(0).replace("http:", "ftp:"), "is not a valid URL"),
        (table(0).replace("whsec_", ""), "webhook_secret"),
        (table(0).replace("webhook_secret", "#"), "needs a secret"),
        (table(0), "at most 10 apps"),
    ] {
        let file = node.write_file("app.toml", toml);
        let message = node.refused(&["settings", "apply", &file]).await;
        assert_has(&message, expected);
        assert!(!message.contains(&key), "{message}");
    }
    node.add_account("ada@example.com").await;
    node.run_job(Job::Webhooks).await;
    assert_eq!(shop.count(), 0);
    assert_has(&queue(&node).await.last_error, "proxy.networks is empty");
}
