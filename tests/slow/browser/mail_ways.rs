//! Mail ways: how many taps and pages lead from a service through a mail and back, on a phone.
//!
//! Each page comes from another of three nodes. A tap is a button, a link, or a field that does not
//! have the focus yet.

use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use super::ADA;
use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::page_check::SUBMIT;
use crate::harness::{PASSWORD, TestCluster, TestFront, TestMailbox};

/// A person at the sign-in page, and their effort so far.
struct Trip {
    phone: BrowserWindow,
    taps: usize,
    pages: usize,
}

impl Trip {
    async fn begin(
        chromium: &Chromium,
        front: &TestFront,
        service: &str,
        scripts: JavaScript,
    ) -> Self {
        let phone = chromium.browser_at(&front.url, scripts).await;
        phone.resize(390, 844).await;
        phone.open(&format!("/login?next={service}")).await;
        Self {
            phone,
            taps: 0,
            pages: 0,
        }
    }

    async fn fill(&mut self, css: &str, text: &str) {
        self.taps += 1 - self.phone.count(&format!("{css}[autofocus]")).await;
        self.phone.fill(css, text).await;
    }

    /// Leaves a page.
    async fn press(&mut self, css: &str) {
        self.taps += 1;
        self.pages += 1;
        self.phone.press(css).await;
    }

    async fn ask_and_enter_code(&mut self, link: &str, mailbox: &TestMailbox, subject: &str) {
        self.press(&format!("main a[href^='{link}']")).await;
        self.fill("#mail-email", ADA).await;
        self.press(SUBMIT).await;
        let mail = mailbox.receive(ADA, subject).await;
        self.fill("#mail-code", mail.code().expect("find the code"))
            .await;
        self.press(SUBMIT).await;
    }

    /// Taps and pages.
    async fn end_at_service(self) -> (usize, usize) {
        assert_eq!(self.phone.text("#wiki").await, "Wiki");
        self.phone.close().await;
        (self.taps, self.pages)
    }
}

/// Starts a service with one page. Returns its host and port.
async fn start_service() -> String {
    const PAGE: &str = "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nConnection: close\r\n\r\n<h1 id=wiki>Wiki</h1>";
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let port = listener.local_addr().expect("read the address").port();
    tokio::spawn(async move {
        while let Ok((mut browser, _)) = listener.accept().await {
            // fails if the browser closes the connection, which it may do at any time
            tokio::spawn(async move {
                _ = browser.read(&mut [0; 16 << 10]).await;
                _ = browser.write_all(PAGE.as_bytes()).await;
            });
        }
    });
    format!("localhost:{port}")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn mails_lead_back_to_service_in_few_taps() {
    let chromium = Chromium::start().await;
    let mailbox = TestMailbox::start().await;
    let front = TestFront::start().await;
    let host = start_service().await;
    let settings = [
        ("public_url", front.url.as_str()),
        ("mail.smtp", &mailbox.url),
        ("mail.from", "id@example.com"),
        ("users.auto_approve", "true"),
        ("web.redirect_domains", &host),
    ];
    let cluster = TestCluster::with(3, &settings).await;
    front.set_nodes(cluster.nodes.iter().map(|node| node.url.as_str()));
    let service = format!("http://{host}/page");

    let mut trip = Trip::begin(&chromium, &front, &service, JavaScript::On).await;
    trip.ask_and_enter_code("/signup", &mailbox, "Create").await;
    trip.fill("#account-first_name", "Ada").await;
    trip.fill("#account-password", PASSWORD).await;
    trip.press(SUBMIT).await;
    assert_eq!(trip.end_at_service().await, (5, 4), "sign up");

    let mut trip = Trip::begin(&chromium, &front, &service, JavaScript::Off).await;
    trip.ask_and_enter_code("/recover", &mailbox, "Choose")
        .await;
    trip.fill("#recover-password", "another horse battery")
        .await;
    trip.press(SUBMIT).await;
    assert_eq!(trip.end_at_service().await, (4, 4), "forgot the password");

    // the link is opened on another device, and the person returns to the first tab
    let mut trip = Trip::begin(&chromium, &front, &service, JavaScript::On).await;
    trip.press("main a[href^='/recover']").await;
    trip.fill("#mail-email", ADA).await;
    trip.press(SUBMIT).await;
    let mail = mailbox.receive(ADA, "Choose").await;
    let mut laptop = cluster.nodes[0].visitor();
    laptop.form(mail.path(), &[("password", PASSWORD)]).await;
    let focus = json!({"expression": "setInterval(() => dispatchEvent(new Event('focus')), 200)"});
    trip.phone.call_devtools("Runtime.evaluate", focus).await;
    assert_eq!(trip.phone.text("[data-done] h1").await, "This step is done");
    trip.phone.close().await;
}
