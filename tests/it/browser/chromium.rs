//! Chromium: a real browser, controlled over WebDriver.
//!
//! Only one test uses a browser at a time, because browsers need much memory. Each test starts its
//! own chromedriver and ends only that, and each browser has a new, empty profile. After a click,
//! the test polls for the new page instead of sleeping.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use reqwest::Url;
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::sync::{Mutex, MutexGuard};

use super::webdriver::{DriverResult, Resource, Session};
use crate::harness::TestNode;
use crate::program::PATIENCE;

/// For a machine without a display, as root, and without connections to the browser's vendor.
const FLAGS: [&str; 9] = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--hide-scrollbars",
];

/// Ends the message if no browser is installed.
const HINT: &str =
    "hint: run apt-get install chromium chromium-driver, or tests/all, which does it";

/// How often chromedriver may pick a port that is in use.
const STARTS_MAX: usize = 20;

static BROWSER_LOCK: Mutex<()> = Mutex::const_new(());

/// Whether pages may run scripts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JavaScript {
    On,
    Off,
}

/// A running chromedriver and the lock to use it. Dropping it closes its browsers.
pub struct Chromium {
    driver: Child,
    address: SocketAddr,
    /// Removed after the browsers have ended, because they write to it until then.
    profiles: TempDir,
    _lock: MutexGuard<'static, ()>,
}

impl Chromium {
    /// Starts a chromedriver.
    pub async fn start() -> Self {
        let lock = BROWSER_LOCK.lock().await;
        let (driver, port) = tokio::task::spawn_blocking(start_driver)
            .await
            .expect("start chromedriver");
        let profiles = tempfile::tempdir().expect("create a temporary directory");
        Self {
            driver,
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            profiles,
            _lock: lock,
        }
    }

    /// Opens a browser with an empty profile at this node.
    pub async fn browser(&self, node: &TestNode, scripts: JavaScript) -> BrowserWindow {
        self.browser_at(&node.url, scripts).await
    }

    /// Opens a browser with an empty profile at this URL.
    pub async fn browser_at(&self, url: &str, scripts: JavaScript) -> BrowserWindow {
        self.launch(url, scripts, &[]).await
    }

    /// Opens a browser that finds all hosts below example.com and example.org on this machine.
    pub async fn browser_with_example_hosts(&self, url: &str) -> BrowserWindow {
        let hosts =
            "--host-resolver-rules=MAP *.example.com 127.0.0.1, MAP *.example.org 127.0.0.1";
        self.launch(url, JavaScript::On, &[hosts, "--no-proxy-server"])
            .await
    }

    /// Opens a browser that connects to this address for all hosts below example.com, and trusts the
    /// certificates whose chain has this key. `key_digest` is the SHA-256 of the key, in Base64.
    pub async fn browser_with_https(
        &self,
        url: &str,
        address: SocketAddr,
        key_digest: &str,
    ) -> BrowserWindow {
        let hosts = format!("--host-resolver-rules=MAP *.example.com {address}, MAP * ~NOTFOUND");
        let trusted = format!("--ignore-certificate-errors-spki-list={key_digest}");
        self.launch(
            url,
            JavaScript::On,
            &[&hosts, &trusted, "--no-proxy-server"],
        )
        .await
    }

    async fn launch(&self, url: &str, scripts: JavaScript, flags: &[&str]) -> BrowserWindow {
        let profile = tempfile::tempdir_in(self.profiles.path())
            .expect("create a temporary directory")
            .keep();
        let mut args = FLAGS.map(str::to_owned).to_vec();
        args.extend(flags.iter().map(|flag| (*flag).to_owned()));
        args.push(format!("--user-data-dir={}", profile.display()));
        let mut options = json!({"args": args});
        if scripts == JavaScript::Off {
            options["prefs"] = json!({"profile.managed_default_content_settings.javascript": 2});
        }
        let capabilities = json!({
            "goog:chromeOptions": options,
            "goog:loggingPrefs": {"browser": "ALL"},
        });
        let session = Session::start(self.address, capabilities).await;
        let session = session.unwrap_or_else(|e| panic!("chromium did not start: {e}\n{HINT}"));
        BrowserWindow {
            session,
            url: url.to_owned(),
        }
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // a graceful shutdown also closes the browsers that a failed test left open
        let _ = shut_down(self.address);
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}

fn shut_down(address: SocketAddr) -> std::io::Result<()> {
    let timeout = Duration::from_secs(10);
    let mut stream = TcpStream::connect_timeout(&address, timeout)?;
    stream.set_read_timeout(Some(timeout))?;
    write!(
        stream,
        "GET /shutdown HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n"
    )?;
    stream.read_to_end(&mut Vec::new()).map(|_| ())
}

/// Returns a running chromedriver and its port.
///
/// chromedriver picks a port that is free for IPv6, and exits if that port is in use for IPv4, as
/// many are during the tests.
fn start_driver() -> (Child, u16) {
    for _ in 0..STARTS_MAX {
        let mut driver = Command::new("chromedriver")
            .arg("--port=0")
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap_or_else(|e| panic!("chromedriver did not start: {e}\n{HINT}"));
        let output = driver.stdout.take().expect("take chromedriver's output");
        let printed = match read_port(output) {
            Ok(port) => return (driver, port),
            Err(printed) => printed,
        };
        let _ = driver.kill();
        let _ = driver.wait();
        assert!(
            printed.contains("port not available"),
            "chromedriver did not print its port:\n{printed}\n{HINT}"
        );
    }
    panic!("chromedriver found no free port in {STARTS_MAX} starts");
}

/// Reads the port of a chromedriver from its output. The error is what it printed instead.
fn read_port(output: ChildStdout) -> Result<u16, String> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        // goes on after the receiver has left, so that the pipe never fills
        for line in BufReader::new(output).lines().map_while(Result::ok) {
            let _ = sender.send(line);
        }
    });
    let mut printed = Vec::new();
    while let Ok(line) = receiver.recv_timeout(PATIENCE) {
        if let Some((_, rest)) = line.split_once("started successfully on port ")
            && let Ok(port) = rest.trim_end_matches('.').parse()
        {
            return Ok(port);
        }
        printed.push(line);
    }
    Err(printed.join("\n"))
}

/// A browser window.
pub struct BrowserWindow {
    session: Session,
    url: String,
}

impl BrowserWindow {
    /// Opens a path of the node.
    pub async fn open(&self, path: &str) {
        self.open_url(&format!("{}{path}", self.url)).await;
    }

    /// Opens an address of another site.
    pub async fn open_url(&self, url: &str) {
        let url = self
            .current_url()
            .await
            .join(url)
            .expect("parse the address");
        let opened = self.page().post("url", json!({"url": url.as_str()})).await;
        opened.expect("open the address");
    }

    /// Opens this HTML as a page.
    pub async fn open_page(&self, html: &str) {
        self.open_url(&format!("data:text/html,{html}")).await;
    }

    fn page(&self) -> &Resource {
        self.session.page()
    }

    async fn current_url(&self) -> Url {
        let url = self.page().get_text("url").await.expect("read the address");
        let url = if url.is_empty() { "about:blank" } else { &url };
        url.parse().expect("parse the address")
    }

    /// Path and query of the current page, which must be the node's.
    pub async fn path(&self) -> String {
        let url = self.current_url().await;
        assert!(
            url.as_str().starts_with(&self.url),
            "{url} is not on the node"
        );
        url.as_str()[self.url.len()..].to_owned()
    }

    /// Waits until a script of the page has led to this path.
    pub async fn wait_for_path(&self, path: &str) {
        self.poll(path, async || (self.path().await == path).then_some(()))
            .await;
    }

    pub async fn title(&self) -> String {
        self.page().get_text("title").await.expect("read the title")
    }

    /// The visible text of the first element that matches the selector.
    pub async fn text(&self, css: &str) -> String {
        let element = self.find(css).await;
        element.get_text("text").await.expect("read the text")
    }

    /// How many elements match the selector.
    pub async fn count(&self, css: &str) -> usize {
        self.page().count(css).await.expect("find the elements")
    }

    /// The value of a field.
    pub async fn value(&self, css: &str) -> String {
        let value = self.find(css).await.get_text("property/value").await;
        value.expect("read the field")
    }

    /// Empties a field and types into it.
    pub async fn fill(&self, css: &str, text: &str) {
        let field = self.find(css).await;
        field
            .post("clear", json!({}))
            .await
            .expect("clear the field");
        field.send_keys(text).await.expect("type into the field");
    }

    /// Clicks a checkbox.
    pub async fn tick(&self, css: &str) {
        self.find(css)
            .await
            .click()
            .await
            .expect("click the checkbox");
    }

    /// Clicks a button or link, and waits for the next page. If it is in the menu of the person,
    /// opens that first.
    pub async fn press(&self, css: &str) {
        let button = self.find(css).await;
        let closed_menu = "ancestor::details[@class='person' and not(@open)]/summary";
        if let Ok(menu) = button.find_by_xpath(closed_menu).await {
            menu.click().await.expect("open the menu");
        }
        self.wait_for_next_page(css, async || button.click().await)
            .await;
    }

    /// Types into the focused element, and waits for the next page.
    pub async fn type_keys(&self, keys: &str) {
        let field = self
            .page()
            .focused_element()
            .await
            .expect("find the focused element");
        self.wait_for_next_page("keys", async || field.send_keys(keys).await)
            .await;
    }

    /// Loads the current page again.
    pub async fn reload(&self) {
        let refresh = async || self.page().post("refresh", json!({})).await;
        self.wait_for_next_page("reload", refresh).await;
    }

    /// Goes back one page.
    pub async fn back(&self) {
        self.wait_for_next_page("back", async || self.page().post("back", json!({})).await)
            .await;
    }

    async fn wait_for_next_page(&self, what: &str, action: impl AsyncFnOnce() -> DriverResult) {
        let before = self.root().await.expect("find the root element");
        action().await.unwrap_or_else(|e| panic!("{what}: {e}"));
        self.poll(what, async || {
            self.root().await.filter(|now| *now != before)
        })
        .await;
    }

    /// The URL of the root element at the driver. It changes with every page.
    async fn root(&self) -> Option<String> {
        let root = self.page().find("html").await.ok()?;
        Some(root.url().to_owned())
    }

    async fn find(&self, css: &str) -> Resource {
        self.poll(css, async || self.page().find(css).await.ok())
            .await
    }

    async fn poll<T>(&self, what: &str, mut found: impl AsyncFnMut() -> Option<T>) -> T {
        let end = Instant::now() + PATIENCE;
        loop {
            if let Some(found) = found().await {
                return found;
            }
            if Instant::now() > end {
                panic!(
                    "timed out waiting for {what}: {}",
                    self.page().get_text("source").await.unwrap_or_default()
                );
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Names and values of the node's cookies.
    pub async fn cookies(&self) -> Vec<(String, String)> {
        #[derive(Deserialize)]
        struct Cookie {
            name: String,
            value: String,
        }
        let cookies = self.page().get("cookie").await.expect("read the cookies");
        let cookies: Vec<Cookie> = serde_json::from_value(cookies).expect("parse the cookies");
        cookies.into_iter().map(|it| (it.name, it.value)).collect()
    }

    /// Sets the size of the window in CSS pixels.
    pub async fn resize(&self, width: u32, height: u32) {
        let metrics = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600});
        self.call_devtools("Emulation.setDeviceMetricsOverride", metrics)
            .await;
    }

    /// Calls a command of the DevTools protocol, which can do more than WebDriver.
    pub async fn call_devtools(&self, command: &str, params: Value) -> Value {
        self.issue(
            "goog/cdp/execute",
            json!({"cmd": command, "params": params}),
        )
        .await
    }

    /// Runs a script of the test, which the page's policy does not restrict; returns its result.
    pub async fn run(&self, script: &str) -> Value {
        let body = json!({"script": script, "args": []});
        self.issue("execute/sync", body).await
    }

    /// The console messages since the last call, except those about pages with a 4xx status.
    pub async fn complaints(&self) -> Vec<String> {
        let log = self.issue("se/log", json!({"type": "browser"})).await;
        let entries = log
            .as_array()
            .expect("read the list of log entries")
            .iter()
            .filter(|entry| !is_refusal(entry));
        entries
            .map(|entry| entry["message"].as_str().unwrap_or_default().to_owned())
            .collect()
    }

    async fn issue(&self, path: &str, body: Value) -> Value {
        self.page()
            .post(path, body)
            .await
            .unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    /// Closes the window; fails if the console shows a message.
    pub async fn close(self) {
        let complaints = self.complaints().await;
        assert!(complaints.is_empty(), "{complaints:#?}");
        self.session.close().await.expect("close the window");
    }
}

/// Whether a log entry only reports a page with a 4xx status, as for a wrong password.
fn is_refusal(entry: &Value) -> bool {
    let message = entry["message"].as_str().unwrap_or_default();
    let assets = ["/style.css", "/demo.css", "/app.js", "/favicon", "/assets/"];
    let asset = assets.iter().any(|asset| message.contains(asset));
    entry["source"] == "network" && message.contains("responded with a status of 4") && !asset
}
