//! Certificates: a node lists and presents those that the old program has ordered from Pebble.

use serde::Deserialize;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use sojourn_base::hex;

use crate::certificates::tls_client::presented;
use crate::formats::{as_items, check_items, run_json, with_millis};
use crate::harness::{TestNode, free_address};

#[derive(Deserialize)]
pub(super) struct Certificate {
    host: String,
    /// The SHA-256 of what the old program presented.
    digest: String,
    /// Its dates and failed renewals, as in `certificate list`.
    listed: Value,
}

/// A certificate has dates only if the node can decrypt its key.
pub(super) async fn check_list(node: &TestNode, certificates: &[Certificate]) {
    let printed = with_millis(&run_json(node, "certificate list").await);
    let mut issued = as_items(&printed).to_vec();
    issued.retain(|it| !it["expires_at"].is_null());
    let expected = Vec::from_iter(certificates.iter().map(|it| it.listed.clone()));
    check_items("certificates", &issued, &expected);
}

/// Restarts the node with HTTPS. The client compares only bytes, so today's date does not matter.
pub(super) async fn check_handshakes(node: &mut TestNode, certificates: &[Certificate]) {
    let url = format!("public_url=https://{}", certificates[0].host);
    // orders are due, and Pebble's port may now belong to another program
    let authority = format!("acme.directory=https://{}/dir", free_address());
    node.done(&["settings", "set", &url, &authority]).await;
    let https = free_address();
    node.set("web.listen", &https.to_string());
    node.set("web.acme", "true");
    node.restart().await;
    for Certificate { host, digest, .. } in certificates {
        let certificate = presented(https, host).await;
        assert_eq!(hex::encode(&Sha256::digest(certificate)), *digest, "{host}");
    }
}
