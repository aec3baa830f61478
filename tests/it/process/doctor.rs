//! Doctor: `sojourn doctor` trusts the same certificates as a node.
//!
//! `proxies` tests its findings with real proxies.

use serde_json::Value;

use crate::fixtures::agents::documents::DocumentServer;
use crate::harness::program::NodeSetup;

#[tokio::test(flavor = "multi_thread")]
async fn doctor_trusts_the_configured_private_ca() {
    let server = DocumentServer::start().await;
    let setup = NodeSetup::new().with("SOJOURN_OUTBOUND_CA_FILE", server.ca_file());
    let output = setup.run(&["doctor", &server.url, "--json"]);
    let findings: Vec<Value> = serde_json::from_str(&output.out).expect(&output.err);
    assert!(findings.iter().any(|it| it["what"] == "Remote-User"));
}

#[tokio::test(flavor = "multi_thread")]
async fn hint_for_unknown_issuer_names_the_setting() {
    let server = DocumentServer::start().await;
    let output = NodeSetup::new().run(&["doctor", &server.url]);
    assert_eq!(output.status, 1);
    for expected in ["UnknownIssuer", "outbound.ca_file"] {
        assert!(output.err.contains(expected), "{}", output.err);
    }
}
