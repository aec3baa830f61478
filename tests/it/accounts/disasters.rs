//! Disasters: second factors outlive wrong clocks, a restored backup and a new secret. Mailed links
//! do not.

use reqwest::StatusCode;
use sojourn_control::ClusterRequest;

use super::{three_nodes, verify_code};
use crate::fixtures::accounts::{ADA, PUBLIC_URL, machine_time_ms, verify_password};
use crate::fixtures::devices::{AuthenticatorApp, Passkey, STEP_MS};
use crate::fixtures::processes::signed_up;
use crate::harness::program::NodeSetup;
use crate::harness::{TestMailbox, eventually};
use crate::sessions::clocks::compare_clocks;

const HOUR_MS: i64 = 3_600_000;

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn codes_are_accepted_while_one_clock_is_wrong() {
    let cluster = three_nodes().await;
    let right = &cluster.nodes[0];
    let wrong = &cluster.nodes[2];
    let mut ada = right.person(ADA).await;
    let (app, _) = AuthenticatorApp::add(&mut ada, right.wall_ms()).await;
    wrong.clock.jump_wall(HOUR_MS);
    for (at, leader) in cluster.nodes.iter().enumerate() {
        if cluster.leader().await != at {
            let id = leader.id().await;
            assert!(right.ask(ClusterRequest::Transfer { id }).await.is_ok());
            eventually("the chosen node leads", async || {
                cluster.leader().await == at
            })
            .await;
        }
        for node in [right, wrong] {
            cluster.pass(STEP_MS);
            let mut browser = verify_password(node.visitor()).await;
            let status = verify_code(&mut browser, &app.code(right.wall_ms())).await;
            assert_eq!(status, StatusCode::OK, "node {at} leads");
            compare_clocks(&cluster.nodes).await;
        }
    }
}

/// A thief could restore a stolen backup and have their own node mail links for any account.
#[tokio::test(flavor = "multi_thread")]
async fn backup_restores_factors_but_no_links() {
    let mailbox = TestMailbox::start().await;
    let original = NodeSetup::new().with("SOJOURN_PUBLIC_URL", PUBLIC_URL);
    let node = original.start();
    let mut ada = signed_up(&node).await;
    let (app, _) = AuthenticatorApp::add(&mut ada, machine_time_ms()).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    let file = original.file("backup").display().to_string();
    original.done(&["backup", &file]);

    let copy = NodeSetup::new()
        .with("SOJOURN_PUBLIC_URL", PUBLIC_URL)
        .with("SOJOURN_MAIL_SMTP", &mailbox.url)
        .with("SOJOURN_MAIL_FROM", "id@example.com");
    // otherwise, all links would be outdated
    copy.done(&["restore", &file, "--keep-sessions"]);
    let restored = copy.start();
    // the backup has no mail server
    copy.done(&["settings", "apply"]);
    restored.visitor().form("/recover", &[("email", ADA)]).await;
    let mail = mailbox.receive(ADA, "Choose a new password").await;
    assert_eq!(
        restored.visitor().get(mail.path()).await.status(),
        StatusCode::OK
    );
    let status = node.visitor().get(mail.path()).await.status();
    assert_eq!(
        status,
        StatusCode::NOT_FOUND,
        "a link of the restored node is valid on the original"
    );

    original.done(&["cluster", "rotate-secret"]);
    for node in [&node, &restored] {
        let mut browser = verify_password(node.visitor()).await;
        let code = app.code(machine_time_ms() + STEP_MS);
        assert_eq!(verify_code(&mut browser, &code).await, StatusCode::OK);
        assert_eq!(
            passkey.sign_in(&mut node.visitor()).await,
            StatusCode::SEE_OTHER
        );
    }
}
