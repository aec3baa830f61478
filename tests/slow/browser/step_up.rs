//! Step-up: the admin area of a service asks for a passkey in mid-session, and its front page does not.

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::ADA;
use crate::fixtures::chromium::Chromium;
use crate::fixtures::page_check::{SUBMIT, clear_cookies, connect_phone, open_phone};
use crate::harness::{PASSWORD, TestBrowser, TestFront, TestNode};

const PASSKEY: &str = "form[data-passkey] button";

/// Answers one request as a proxy with forward auth does. The service's heading is the path.
async fn serve(browser: TcpStream, node: String, host: String) -> std::io::Result<()> {
    let mut lines = BufReader::new(browser).lines();
    let first = lines.next_line().await?.unwrap_or_default();
    let path = first.split(' ').nth(1).unwrap_or("/");
    let mut check = TestBrowser::at(&node)
        .request(reqwest::Method::GET, "/api/authz/forward-auth")
        .header("accept", "text/html")
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-proto", "http")
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", path);
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        if let Some(cookies) = line.strip_prefix("Cookie: ") {
            check = check.header("cookie", cookies);
        }
    }
    let answer = check.send().await.map_err(std::io::Error::other)?;
    let location = answer
        .headers()
        .get("location")
        .and_then(|it| it.to_str().ok());
    let rest = match location {
        Some(location) => format!("Location: {location}\r\n\r\n"),
        None => format!(
            "Content-Type: text/html\r\n\r\n<link rel=icon href=data:,><h1>{} {path}</h1>",
            answer.status()
        ),
    };
    let response = format!("HTTP/1.0 {}\r\n{rest}", answer.status());
    lines.get_mut().write_all(response.as_bytes()).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn admin_area_asks_for_a_passkey() {
    let chromium = Chromium::start().await;
    let front = TestFront::start().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let host = format!(
        "localhost:{}",
        listener.local_addr().expect("read the port").port()
    );
    let rules =
        "access = [{ host = 'localhost' }, { host = 'localhost', path = '/admin', factor = 2 }]";
    let settings = [
        ("public_url", front.url.as_str()),
        ("web.redirect_domains", host.as_str()),
        ("web.trusted_proxies", "127.0.0.1"),
    ];
    let node = TestNode::with_file(rules, &settings).await;
    node.add_account(ADA).await;
    front.set_nodes([node.url.as_str()].into_iter());
    let (service, url) = (format!("http://{host}"), node.url.clone());
    tokio::spawn(async move {
        while let Ok((browser, _)) = listener.accept().await {
            tokio::spawn(serve(browser, url.clone(), host.clone()));
        }
    });
    let ada = open_phone(&chromium, &front.url).await;
    let sign_in = async || {
        ada.open_url(&format!("{service}/")).await;
        ada.fill("#signin-email", ADA).await;
        ada.fill("#signin-password", PASSWORD).await;
        ada.press(SUBMIT).await;
        assert_eq!(ada.text("h1").await, "200 OK /");
        ada.open_url(&format!("{service}/admin")).await;
    };

    sign_in().await;
    assert_eq!(ada.text("h1").await, "One more step");
    connect_phone(&ada).await;
    ada.press("#add-passkey").await;
    ada.press(PASSKEY).await;
    if ada.count("#continue").await == 1 {
        ada.press("#continue").await;
    }
    assert_eq!(ada.text("h1").await, "200 OK /admin");

    clear_cookies(&ada).await;
    sign_in().await;
    assert_eq!(ada.count("input[type=password]").await, 0);
    ada.press(PASSKEY).await;
    assert_eq!(ada.text("h1").await, "200 OK /admin");
    ada.close().await;
}
