//! Files: a certificate in `web.tls_cert` that lacks a host.

use serde_json::Value;

use super::{ID, WIKI, certificate_kinds};
use crate::fixtures::http_wire::EchoService;
use crate::harness::{TestNode, eventually};

const WILDCARD: &str = "*.example.test";
/// A wildcard covers only one level.
const SHOP: &str = "shop.eu.example.test";

pub fn install_certificate(node: &mut TestNode, names: &[&str]) {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    let made = rcgen::generate_simple_self_signed(names).expect("create a certificate");
    let cert = node.write_file("cert.pem", made.cert.pem());
    let key = node.write_file("key.pem", made.signing_key.serialize_pem());
    node.set("web.tls_cert", &cert);
    node.set("web.tls_key", &key);
}

/// The kinds of the problems and of the notes about certificates.
async fn read_kinds(node: &TestNode) -> [String; 2] {
    let status = node.run_with(&["status", "--json"], "").await;
    let report: Value = serde_json::from_str(&status.out).expect("parse the status");
    ["problems", "notes"].map(|list| certificate_kinds(&report[list]).concat())
}

#[tokio::test(flavor = "multi_thread")]
async fn uncovered_host_is_reported_until_it_is_covered() {
    let upstream = EchoService::start().await;
    let mut node = TestNode::unopened("");
    node.token = None;
    node.set("public_url", &format!("https://{ID}"));
    node.set("proxy.networks", "127.0.0.1");
    node.set("web.trusted_proxies", "");
    install_certificate(&mut node, &[WILDCARD]);
    node.restart().await;
    for (name, host) in [("shop", SHOP), ("wiki", WIKI)] {
        let url = format!("https://{host}");
        let add = [
            "app",
            "add",
            name,
            "--url",
            &url,
            "--upstream",
            &upstream.url,
        ];
        let warnings = node.run_with(&add, "").await.err;
        assert_eq!(
            warnings.contains("does not cover"),
            host == SHOP,
            "{warnings}"
        );
    }
    assert_eq!(read_kinds(&node).await, ["certificate_lacks_host", ""]);
    assert!(node.run_with(&["status"], "").await.out.contains(SHOP));

    node.set("web.trusted_proxies", "127.0.0.1");
    node.restart().await;
    assert_eq!(read_kinds(&node).await, ["", "certificate_partial"]);

    install_certificate(&mut node, &[WILDCARD, SHOP]);
    eventually("the node has loaded the new file", async || {
        read_kinds(&node).await == ["", ""]
    })
    .await;
}
