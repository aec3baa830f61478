//! HTTP proxy: orders use `outbound.proxy`, and upstreams and nodes do not.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};

use super::{ID, Site, WIKI, settled, unopened_node};
use crate::harness::flood::{Flood, FloodServer};
use crate::harness::{TestNode, eventually, free_address};

pub type RequestLines = Arc<Mutex<BTreeSet<String>>>;

/// Starts a proxy whose tunnels all lead to `server`, and returns its URL.
pub async fn start_proxy(server: String, seen: RequestLines) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let address = listener.local_addr().expect("read the address");
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(tunnel(client, server.clone(), seen.clone()));
        }
    });
    format!("http://{address}")
}

async fn tunnel(mut client: TcpStream, server: String, seen: RequestLines) -> io::Result<()> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(char::from(client.read_u8().await?));
    }
    seen.lock().extend(head.lines().next().map(str::to_owned));
    let mut server = TcpStream::connect(server).await?;
    client.write_all(b"HTTP/1.0 200 OK\r\n\r\n").await?;
    copy_bidirectional(&mut client, &mut server).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn only_orders_use_the_http_proxy() {
    let mut site = Site::prepare().await;
    let authority = site.relay.directory.split('/').nth(2);
    let authority = authority.expect("find the CA's address").to_owned();
    let seen = RequestLines::default();
    let proxy = start_proxy(authority.clone(), seen.clone()).await;
    site.node.set("outbound.proxy", &proxy);
    site.node.set("cluster.listen", "127.0.0.1:0");
    site.node.restart().await;
    site.issued(ID).await;
    site.add_app("wiki", WIKI).await;
    site.issued(WIKI).await;

    let token = site.node.done(&["cluster", "token"]).await;
    let settings = [
        ("outbound.proxy", proxy),
        ("cluster.listen", "127.0.0.1:0".to_owned()),
        ("cluster.name", "plain".to_owned()),
    ];
    let _plain = TestNode::joining(token.trim(), &settings, site.node.clock.clone()).await;
    eventually("the status names the second node", async || {
        let status = site.node.run_with(&["status"], "").await;
        status.out.contains("web.acme is off on plain")
    })
    .await;
    let expected = BTreeSet::from([format!("CONNECT {authority} HTTP/1.1")]);
    assert_eq!(*seen.lock(), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_order_names_the_broken_http_proxy() {
    for (flood, cause) in [
        (Flood::endless("HTTP/1.1 200 OK\r\nVia: ", "x"), "too long"),
        (Flood::once("SSH-2.0", "\r\n\r\n"), "is not HTTP"),
    ] {
        let proxy = FloodServer::start("http", flood).await;
        let mut node = unopened_node(free_address(), &proxy.url.replace("http:", "https:"));
        node.set("outbound.proxy", &proxy.url);
        node.restart().await;
        let error = settled(&node.data(), ID).await.last_error;
        let error = error.expect("find the error");
        assert!(error.contains("outbound.proxy"), "{error}");
        assert!(error.contains(cause), "{error}");
    }
}
