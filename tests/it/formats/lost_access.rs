//! Lost access: the upgrade to format 14 waits for an operator if it would sign somebody out of an app.

use sojourn_store::jobs::Job;

use super::GoldenData;
use crate::openid::lost_access::Office;

const LEAVER: &str = "leaver@example.com";

#[tokio::test]
async fn upgrade_waits_while_an_app_refuses_its_user() {
    let mut office = Office::at(GoldenData::read(13).open_directory(&[]).await).await;
    office.add_member(LEAVER).await;
    office.node.run_job(Job::Counts).await;
    assert!(office.node.running().log().allows_automatic_upgrade());

    let said = office.run("group leave sales leaver@example.com").await;
    assert!(!said.contains("out of crm"), "{said}");
    office.node.run_job(Job::Counts).await;
    assert!(!office.node.running().log().allows_automatic_upgrade());
    let status = office.node.run_with(&["status"], "").await.out;
    assert!(status.contains("would sign users out"), "{status}");
    let report = office.node.done(&["cluster", "upgrade", "--check"]).await;
    assert!(report.contains("waits for `sojourn cluster upgrade`"));
    assert!(report.contains(&format!("{LEAVER} out of crm")), "{report}");
    let refusal = office.node.refused(&["app", "sign-out", "crm"]).await;
    assert!(refusal.contains("sojourn cluster upgrade"), "{refusal}");
    assert!(office.has_session(LEAVER).await);

    office.run("cluster upgrade").await;
    office.settle().await;
    assert!(!office.has_session(LEAVER).await);
}
