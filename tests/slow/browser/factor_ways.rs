//! Factor ways: how many taps and pages lie between a service and the same service, for a person
//! with a phone who adds a passkey, or has lost one.
//!
//! Each way begins on one node and continues on the two others. Typing is not counted.

use reqwest::StatusCode;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::ADA;
use crate::fixtures::chromium::{BrowserWindow, Chromium};
use crate::fixtures::page_check::{SUBMIT, clear_cookies, connect_phone, open_phone};
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestFront, TestMailbox, TestNode};

const MAIN: &str = "main .button.main";
const PASSKEY: &str = "form[data-passkey] button";

/// Three nodes that send mail, and a wiki that needs their sign-in.
struct Site {
    front: TestFront,
    cluster: TestCluster,
    mailbox: TestMailbox,
    /// A page of the wiki.
    wiki: String,
}

impl Site {
    async fn start() -> Self {
        let front = TestFront::start().await;
        let mailbox = TestMailbox::start().await;
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
        let port = listener.local_addr().expect("read the port").port();
        let host = format!("localhost:{port}");
        let settings = [
            ("public_url", front.url.as_str()),
            ("web.redirect_domains", host.as_str()),
            ("mail.smtp", mailbox.url.as_str()),
            ("mail.from", "id@example.com"),
        ];
        let cluster = TestCluster::with(3, &settings).await;
        cluster.nodes[0].add_account(ADA).await;
        let wiki = format!("http://{host}/page");
        let sign_in = format!("{}/login?next={wiki}", front.url);
        let node = cluster.nodes[2].url.clone();
        tokio::spawn(async move {
            while let Ok((browser, _)) = listener.accept().await {
                tokio::spawn(serve_wiki(browser, node.clone(), sign_in.clone()));
            }
        });
        Self {
            front,
            cluster,
            mailbox,
            wiki,
        }
    }

    /// Opens the wiki, and enters the password on the page to which it leads.
    async fn begin_way<'a>(&'a self, window: &'a BrowserWindow) -> Way<'a> {
        let urls = || self.cluster.nodes.iter().map(|node| node.url.as_str());
        self.front.set_nodes(urls().take(1));
        window.open_url(&self.wiki).await;
        self.front.set_nodes(urls().skip(1));
        // the script has found the phone
        assert_eq!(window.value("[name=creates_passkeys]").await, "yes");
        window.fill("#signin-email", ADA).await;
        window.fill("#signin-password", PASSWORD).await;
        Way {
            site: self,
            window,
            taps: 0,
            pages: 1,
        }
    }
}

/// Answers one request: with a page if the node knows the cookies, otherwise with the way to it.
async fn serve_wiki(browser: TcpStream, node: String, sign_in: String) -> std::io::Result<()> {
    let mut lines = BufReader::new(browser).lines();
    let mut request = TestBrowser::at(&node).request(reqwest::Method::GET, "/profile");
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        if let Some(cookies) = line.strip_prefix("Cookie: ") {
            request = request.header("cookie", cookies);
        }
    }
    let answer = request.send().await;
    let response = if answer.is_ok_and(|answer| answer.status() == StatusCode::OK) {
        "200 OK\r\nContent-Type: text/html\r\n\r\n<link rel=icon href=data:,><h1>Wiki</h1>".into()
    } else {
        format!("302 Found\r\nLocation: {sign_in}\r\n\r\n")
    };
    let response = format!("HTTP/1.0 {response}");
    lines.get_mut().write_all(response.as_bytes()).await
}

/// Counts taps, and the pages that the person sees outside of the wiki.
struct Way<'a> {
    site: &'a Site,
    window: &'a BrowserWindow,
    taps: usize,
    pages: usize,
}

impl Way<'_> {
    async fn tap(&mut self, css: &str) {
        self.window.press(css).await;
        self.taps += 1;
        self.pages += usize::from(!self.is_at_wiki().await);
    }

    async fn is_at_wiki(&self) -> bool {
        self.window.run("return location.href").await == self.site.wiki
    }

    /// The taps and the pages of a way that has ended at the wiki.
    async fn finish(self) -> (usize, usize) {
        assert_eq!(self.window.text("h1").await, "Wiki");
        assert!(self.is_at_wiki().await);
        (self.taps, self.pages)
    }
}

/// Confirms the new passkey in a later session, and demands the second step. Returns a recovery
/// code.
async fn demand_second_step(site: &Site, ada: &BrowserWindow) -> String {
    site.cluster.pass(1_000);
    clear_cookies(ada).await;
    ada.open(site.mailbox.receive(ADA, "Confirm").await.path())
        .await;
    // signs in, and then shows that the passkey is hers
    ada.press(PASSKEY).await;
    ada.press(PASSKEY).await;
    assert!(ada.text("#next-time").await.contains("Either one"));
    // the passkey has also authenticated the session, for ten minutes
    site.cluster.pass(601_000);
    ada.press("#demand-step").await;
    assert!(
        ada.text("h1")
            .await
            .contains("to turn on two-step verification")
    );
    ada.press(PASSKEY).await;
    ada.text("#recovery-codes code").await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn passkey_and_lost_phone_lead_back_quickly() {
    let chromium = Chromium::start().await;
    let site = Site::start().await;
    let ada = open_phone(&chromium, &site.front.url).await;
    let phone = connect_phone(&ada).await;

    let mut way = site.begin_way(&ada).await;
    way.tap(SUBMIT).await;
    way.tap(MAIN).await;
    assert_eq!(way.finish().await, (2, 2), "add a passkey");

    let code = demand_second_step(&site, &ada).await;
    ada.call_devtools("WebAuthn.removeVirtualAuthenticator", phone)
        .await;
    connect_phone(&ada).await;
    clear_cookies(&ada).await;

    let mut way = site.begin_way(&ada).await;
    way.tap(SUBMIT).await;
    way.tap("#use-recovery-code").await;
    ada.fill("#verify-code", &code).await;
    way.tap(MAIN).await;
    site.cluster.pass(1_000);
    way.tap(MAIN).await;
    assert_eq!(way.finish().await, (4, 4), "replace a lost phone");
    ada.open("/account/security?did=recovery").await;
    assert_eq!(ada.count("#lost-devices input:not(:checked)").await, 1);

    clear_cookies(&ada).await;
    ada.open("/account/security").await;
    ada.press(PASSKEY).await;
    assert_eq!(ada.count("form[action$='/remove']").await, 1);
    assert!(ada.text("#next-time").await.contains("alone is not"));
    ada.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium (.ci/run)"]
async fn passkey_works_after_refusal_and_after_hours() {
    let chromium = Chromium::start().await;
    let front = TestFront::start().await;
    let node = TestNode::with(&[("public_url", &front.url)]).await;
    front.set_nodes([node.url.as_str()].into_iter());
    node.add_account(ADA).await;
    let ada = open_phone(&chromium, &front.url).await;
    connect_phone(&ada).await;
    ada.open("/account/security/passkey").await;
    super::sign_in(&ada, PASSWORD).await;
    ada.press(PASSKEY).await;

    clear_cookies(&ada).await;
    ada.open("/account").await;
    super::sign_in(&ada, "wrong horse battery").await;
    ada.press(PASSKEY).await;
    assert_eq!(ada.path().await, "/account");

    clear_cookies(&ada).await;
    ada.open("/account").await;
    node.pass(7_200);
    ada.run("const later = Date.now() + 7200000; Date.now = () => later")
        .await;
    ada.press(PASSKEY).await;
    assert_eq!(ada.path().await, "/account");
    ada.close().await;
}
