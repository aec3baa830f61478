//! Caddy: the example avoids a race in which Caddy sends checks to the service.
//!
//! If a check gets another connection while its own is being opened, Caddy may connect that one to
//! the service, and keep it for later checks. The race is rare, so the test asserts what rules it out.

use super::APP;
use super::front::ExampleProxy;
use crate::fixtures::http_wire::{EchoService, ManualService, Wire};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn checks_reuse_no_connection() {
    let node = ManualService::start().await;
    let service = EchoService::start().await;
    let caddy = ExampleProxy::Caddy.start(
        node.url.trim_start_matches("http://"),
        service.url.trim_start_matches("http://"),
        &[APP],
    );
    let mut client = Wire::connect(&caddy.url).await;
    let request = format!("GET / HTTP/1.1\r\nHost: {APP}\r\nConnection: keep-alive\r\n\r\n");
    client.write(request).await;
    let (_connection, check) = node.request().await;
    assert_eq!(check.values("connection"), ["close"]);
}
