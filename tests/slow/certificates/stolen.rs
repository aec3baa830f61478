//! Stolen nodes: their certificates are replaced and then revoked, and the account gets a new key.

use super::relay::{ACCOUNT, Fault, KEY_CHANGE, NEW_ACCOUNT, NEW_ORDER, REVOKE};
use super::{HOUR, ID, Site, WIKI};
use crate::fixtures::incidents::REPORT_UNLISTED;
use crate::harness::eventually;

impl Site {
    async fn wait_for_withdrawal(&self) {
        let is_over = async || {
            !self
                .node
                .done(&REPORT_UNLISTED)
                .await
                .contains("in progress")
        };
        eventually("nothing is in progress", is_over).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn stolen_certificate_is_revoked_after_its_replacement() {
    let mut site = Site::start().await;
    let old = site.served(ID).await;
    site.add_app("wiki", WIKI).await;
    let unused = site.issued(WIKI).await;
    site.node.done(&["app", "remove", "wiki"]).await;

    site.relay.inject(NEW_ORDER, Fault::Down);
    site.node.done(&REPORT_UNLISTED).await;
    assert!(site.settled(ID).await.last_error.is_some());
    eventually("the unused certificate is revoked", async || {
        site.pebble.has_revoked(&unused).await
    })
    .await;
    assert_eq!(site.served(ID).await, old);
    assert!(!site.pebble.has_revoked(&old).await);

    site.relay.inject(REVOKE, Fault::Down);
    site.node.pass(HOUR);
    let new = site.issued(ID).await;
    let failure = format!("certificate of {ID}: the CA cannot be reached");
    eventually("the command reports the failure", async || {
        site.node.done(&REPORT_UNLISTED).await.contains(&failure)
    })
    .await;
    eventually("the status reports the failures", async || {
        site.node.pass(HOUR);
        let status = site.node.run_with(&["status", "--json"], "").await;
        status.out.contains("certificate_not_revoked")
    })
    .await;

    site.relay.repair();
    site.node.restart().await;
    site.node.pass(2 * HOUR);
    site.wait_for_withdrawal().await;
    site.expect_status(&[], &[]).await;
    assert!(site.pebble.has_revoked(&old).await);
    assert!(!site.pebble.has_revoked(&new).await);
    let requests = [NEW_ACCOUNT, KEY_CHANGE, NEW_ORDER].map(|path| site.relay.count(path));
    assert_eq!(requests, [1, 1, 3]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn account_is_replaced_if_key_cannot_change() {
    let site = Site::start().await;
    let old = site.served(ID).await;
    site.relay.inject(KEY_CHANGE, Fault::reply(501, &[], ""));
    site.wait_for_withdrawal().await;
    assert_ne!(site.issued(ID).await, old);
    assert!(site.pebble.has_revoked(&old).await);
    let requests = [ACCOUNT, NEW_ACCOUNT].map(|path| site.relay.count(path));
    assert_eq!(requests, [1, 2]);
}
