//! Harness: nodes inside the test process, with clocks that the test controls, and browsers that
//! talk to them.
//!
//! [`TestNode`] is one node, [`TestCluster`] several that share their state, [`TestBrowser`] an
//! HTTP client with cookies, [`TestMailbox`] a mail server, [`TestFront`] a load balancer, and
//! [`Pebble`] a certificate authority. Every node listens on free ports and has its own temporary
//! data directory. `waiting` is for nodes on old data, which serve only after an upgrade.

// `tests/it` and `tests/slow` each use only a part of it
#![allow(dead_code, unused_imports)]

mod browser;
mod cluster;
mod commands;
pub mod flood;
mod forks;
mod front;
mod mailbox;
mod pebble;
mod ports;
pub mod program;
mod socket_store;
pub mod tuning;
mod waiting;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::OnceLock;
use std::time::Duration;

use reqwest::StatusCode;
use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_base::clock::{Clock as _, ManualClock};
use sojourn_base::config::{Config, ListenAddress, Member, Setting, SettingsFile, SettingsSources};
use sojourn_control::protocol::{AppRegistration, OneTimeLink, Password, Profile, UserAddRequest};
use sojourn_control::{AppRequest, ControlClient};
use sojourn_node::{JoinOptions, RunningNode, Tuning};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::watch;

pub use browser::{TestBrowser, body};
pub use cluster::TestCluster;
use forks::ForkWatch;
pub use front::TestFront;
pub use mailbox::{ReceivedMail, TestMailbox};
pub use pebble::{Pebble, connect_trusting};
pub use socket_store::TestSocketStore;
use waiting::WaitingStart;

pub use crate::kit::ports::{free_address, reserve_port};

/// The wall clock when a test starts: a Sunday in September 2026.
pub const START: i64 = 1_790_000_000_000;
/// A password that breaks no rule.
pub const PASSWORD: &str = "correct horse battery";

/// How long a raw connection may be silent before its response counts as complete.
const RAW_SILENCE: Duration = Duration::from_millis(1_500);
/// How long [`eventually`] waits; long enough for a busy machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(20);

/// Polls a condition until it holds; panics with `what` after the process has run for 20 seconds.
pub async fn eventually(what: &str, mut is_met: impl AsyncFnMut() -> bool) {
    let started = TickTimer::start();
    while !is_met().await {
        assert!(
            started.elapsed() < WAIT_TIMEOUT,
            "timed out waiting for: {what}"
        );
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// The request that adds an app, for an OIDC client as with `--allow-everyone`.
pub fn register_for_everyone(app: AppRegistration) -> AppRequest {
    let oauth = app.oauth.as_ref();
    let is_client = oauth.is_some_and(|oauth| oauth.device || !oauth.callbacks.is_empty());
    let mut request = AppRequest::register(app, None).expect("describe the app");
    if is_client && let AppRequest::Change(change) = &mut request {
        let groups = Member::AppGroups.of(&change.name);
        let entered = change.values.enter(groups, serde_json::json!([]));
        entered.expect("enter the groups");
    }
    request
}

/// A node in this process. Its clock moves only when the test moves it.
pub struct TestNode {
    running: Option<RunningNode>,
    waiting: Option<WaitingStart>,
    /// Exists while the node runs.
    forks: Option<ForkWatch>,
    automatic_redis: OnceLock<SocketAddr>,
    dir: Arc<TempDir>,
    settings: Vec<(&'static str, String)>,
    /// The join token that it starts with.
    pub token: Option<String>,
    /// Whether it joins as a permanent learner.
    pub is_learner: bool,
    /// What a service manager would keep for it, from the next start on.
    pub socket_store: Option<TestSocketStore>,
    pub clock: Arc<ManualClock>,
    /// Applies from the next start on.
    pub tuning: Tuning,
    pub url: String,
}

impl TestNode {
    /// Starts a new node with the default settings.
    pub async fn start() -> Self {
        Self::with(&[]).await
    }

    /// Starts a new node with these settings on top of the defaults.
    pub async fn with(settings: &[(&'static str, &str)]) -> Self {
        Self::tuned(tuning::usual(), settings).await
    }

    /// Starts a new node with other timers or costs.
    pub async fn tuned(tuning: Tuning, settings: &[(&'static str, &str)]) -> Self {
        let dir = Arc::new(tempfile::tempdir().expect("create a temporary directory"));
        let settings = settings
            .iter()
            .map(|(key, value)| (*key, (*value).to_owned()))
            .collect();
        let clock = Arc::new(ManualClock::at(START));
        let mut node = Self {
            running: None,
            waiting: None,
            forks: None,
            automatic_redis: OnceLock::new(),
            dir,
            settings,
            token: None,
            is_learner: false,
            socket_store: None,
            clock,
            tuning,
            url: String::new(),
        };
        node.open().await;
        node
    }

    /// Starts a new node with a settings file, and with these settings on top.
    pub async fn with_file(toml: &str, settings: &[(&'static str, &str)]) -> Self {
        let mut node = Self {
            token: None,
            ..Self::unopened("")
        };
        node.settings = settings
            .iter()
            .map(|(key, value)| (*key, (*value).to_owned()))
            .collect();
        std::fs::write(node.dir.path().join("sojourn.toml"), toml)
            .expect("write the settings file");
        node.open().await;
        node
    }

    /// Starts a new node that joins a cluster by this token.
    pub async fn joining(
        token: &str,
        settings: &[(&'static str, String)],
        clock: Arc<ManualClock>,
    ) -> Self {
        let mut node = Self {
            settings: settings.to_vec(),
            clock,
            ..Self::unopened(token)
        };
        node.open().await;
        node
    }

    /// Prepares a node that will join by this token, without starting it.
    pub fn unopened(token: &str) -> Self {
        let dir = Arc::new(tempfile::tempdir().expect("create a temporary directory"));
        let token = Some(token.to_owned());
        let clock = Arc::new(ManualClock::at(START));
        Self {
            running: None,
            waiting: None,
            forks: None,
            automatic_redis: OnceLock::new(),
            dir,
            settings: Vec::new(),
            token,
            is_learner: false,
            socket_store: None,
            clock,
            tuning: tuning::usual(),
            url: String::new(),
        }
    }

    /// Starts the node. On old data, it returns as soon as the node [waits](Self::is_waiting).
    pub async fn open(&mut self) {
        // `exec` closes a child's files one by one, so its copy of a lock can outlast the `ForkWatch`
        eventually("the data directory is free", async || {
            match self.try_open().await {
                Ok(()) => true,
                Err(error) if error.to_string().contains("in use") => false,
                Err(error) => panic!("start the node: {error}"),
            }
        })
        .await;
    }

    /// Starts the node, or returns why it refuses to start.
    pub async fn try_open(&mut self) -> sojourn_base::error::Result<()> {
        let token = self
            .token
            .as_ref()
            .map(|token| token.parse().expect("parse the token"));
        let joining = JoinOptions {
            token,
            is_learner: self.is_learner,
            ..JoinOptions::default()
        };
        self.forks = Some(ForkWatch::start());
        let clock = self.clock.clone();
        let (on_wait, mut waiting) = watch::channel(None);
        let tuning = Tuning {
            on_wait: Some(on_wait),
            ..self.tuning.clone()
        };
        let kept = self.socket_store.as_ref().map(TestSocketStore::pass_on);
        let mut start = sojourn_node::start_tuned(self.config(), joining, kept, clock, tuning);
        tokio::select! {
            biased;
            started = &mut start => return self.finish_start(started),
            Ok(()) = waiting.changed() => {}
        }
        let node = waiting.borrow().clone().expect("find the waiting node");
        self.url = format!("http://{}", node.web);
        self.waiting = Some(WaitingStart::new(node, start));
        Ok(())
    }

    fn finish_start(
        &mut self,
        started: sojourn_base::error::Result<RunningNode>,
    ) -> sojourn_base::error::Result<()> {
        let running = started.inspect_err(|_| self.wait_for_forks())?;
        self.url = format!("http://{}", running.web);
        self.running = Some(running);
        Ok(())
    }

    /// Waits until the node ends by itself; returns the reason.
    pub async fn ended(&mut self) -> sojourn_base::error::Result<()> {
        let mut running = self.running.take().expect("find the running node");
        let wait = tokio::time::timeout(WAIT_TIMEOUT, running.wait_until_ended());
        let ended = wait.await.expect("wait for the node to end");
        running.stop().await;
        self.wait_for_forks();
        ended
    }

    fn wait_for_forks(&mut self) {
        if let Some(forks) = self.forks.take() {
            forks.wait();
        }
    }

    fn config(&self) -> Config {
        let mut flags = vec![
            (Setting::Data, self.data().display().to_string(), "--data"),
            (Setting::WebListen, "127.0.0.1:0".to_owned(), "--listen"),
            (
                Setting::MetricsListen,
                "127.0.0.1:0".to_owned(),
                "--metrics",
            ),
            (
                Setting::ClusterListen,
                "127.0.0.1:0".to_owned(),
                "--cluster-listen",
            ),
        ];
        flags.extend(self.settings.iter().map(|(key, value)| {
            (
                Setting::find(key).expect("find the setting"),
                value.clone(),
                "test",
            )
        }));
        let file = SettingsFile::Optional(self.dir.path().join("sojourn.toml"));
        let mut config = Config::load_for_node(&SettingsSources {
            file,
            environment: Vec::new(),
            flags,
        })
        .expect("load the settings");
        if let Some(address) = &mut config.redis.automatic {
            *address = ListenAddress::Tcp(self.automatic_redis());
        }
        config
    }

    /// What replaces 127.0.0.1:3003 for this node, if `redis.listen` is `auto`.
    pub fn automatic_redis(&self) -> SocketAddr {
        *self.automatic_redis.get_or_init(free_address)
    }

    pub fn running(&self) -> &RunningNode {
        self.running.as_ref().expect("find the running node")
    }

    /// Its data directory.
    pub fn data(&self) -> PathBuf {
        self.dir.path().join("node")
    }

    /// The one-time link for the first admin that the node issued when it started.
    pub fn first_admin(&self) -> Option<&OneTimeLink> {
        self.running().first_admin_link.as_ref()
    }

    /// The path of the link for the first admin.
    pub fn first_admin_path(&self) -> String {
        let link = self
            .first_admin()
            .expect("find the link for the first admin");
        format!(
            "/link/{}",
            link.url
                .rsplit('/')
                .next()
                .expect("find the token in the link")
        )
    }

    /// The public URL that the node was configured with or guessed.
    pub fn public_url(&self) -> String {
        self.running().public_url.to_string()
    }

    /// The address of its Redis server.
    pub fn redis(&self) -> SocketAddr {
        self.running
            .as_ref()
            .and_then(|node| node.redis.as_ref()?.tcp())
            .expect("find the address of the Redis server")
    }

    /// The address of the Sentinel port.
    pub fn sentinel(&self) -> SocketAddr {
        self.running
            .as_ref()
            .and_then(|node| node.sentinel.as_ref()?.tcp())
            .expect("find the address of the Sentinel port")
    }

    /// The URL of its metrics.
    pub fn metrics_url(&self) -> String {
        let address = self
            .running
            .as_ref()
            .and_then(|node| node.metrics)
            .expect("find the address of the metrics");
        format!("http://{address}/metrics")
    }

    /// Stops gracefully.
    pub async fn stop(&mut self) {
        if let Some(waiting) = self.waiting.take() {
            self.running = waiting.cancel().await;
        }
        if let Some(running) = self.running.take() {
            running.stop().await;
        }
        self.wait_for_forks();
    }

    /// Stops gracefully and starts again on the same data. The web address changes.
    pub async fn restart(&mut self) {
        self.stop().await;
        self.open().await;
    }

    /// Writes a file beside the data directory, where commands run. Returns its path.
    pub fn write_file(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = self.dir.path().join(name);
        std::fs::write(&path, content).expect("write the file");
        path.display().to_string()
    }

    /// Changes a setting from the next start on.
    pub fn set(&mut self, key: &'static str, value: &str) {
        self.settings.retain(|(existing, _)| *existing != key);
        self.settings.push((key, value.to_owned()));
    }

    /// Takes a setting back, from the next start on.
    pub fn unset(&mut self, key: &str) {
        self.settings.retain(|(known, _)| *known != key);
    }

    /// Sends an operator's command over the control socket.
    pub async fn ask(
        &self,
        request: impl Into<sojourn_control::ControlRequest>,
    ) -> Result<sojourn_control::ControlResponse, String> {
        let data = self.data();
        let request: sojourn_control::ControlRequest = request.into();
        let call =
            move || ControlClient::connect(&data).and_then(|mut client| client.call(request));
        let response = tokio::task::spawn_blocking(call)
            .await
            .expect("join the thread of the control client");
        response.map_err(|error| error.to_string())
    }

    /// The status that `sojourn status` shows.
    pub async fn status(&self) -> sojourn_control::protocol::NodeStatus {
        self.finish_indexing().await;
        match self.ask(sojourn_control::NodeRequest::Status).await {
            Ok(sojourn_control::ControlResponse::Status(status)) => status,
            other => panic!("the node did not send its status: {other:?}"),
        }
    }

    /// Sends bytes on a new connection; returns everything received until the node closes it or is
    /// silent for `RAW_SILENCE`. Bytes that are not UTF-8 become U+FFFD.
    pub async fn raw(&self, bytes: &[u8]) -> String {
        let address = self
            .url
            .strip_prefix("http://")
            .expect("strip the scheme from the URL");
        let mut stream = tokio::net::TcpStream::connect(address)
            .await
            .expect("connect to the node");
        // the node may refuse the request and close the connection before it has received
        // everything
        let _ = stream.write_all(bytes).await;
        let mut received = Vec::new();
        let mut buffer = [0; 4096];
        while let Ok(Ok(n @ 1..)) =
            tokio::time::timeout(RAW_SILENCE, stream.read(&mut buffer)).await
        {
            received.extend_from_slice(&buffer[..n]);
        }
        String::from_utf8_lossy(&received).into_owned()
    }

    /// Advances the wall clock and the boot clock.
    pub fn pass(&self, secs: i64) {
        self.clock.advance(secs * 1_000);
    }

    /// The wall clock, in milliseconds.
    pub fn wall_ms(&self) -> i64 {
        self.clock.wall_ms()
    }

    /// A new browser without cookies.
    pub fn visitor(&self) -> TestBrowser {
        TestBrowser::at(&self.url)
    }

    /// Creates an approved account, as an operator does.
    pub async fn add_account(&self, email: &str) {
        let password = Some(Password(PASSWORD.to_owned()));
        let account = UserAddRequest {
            email: email.to_owned(),
            profile: Profile::with_names("Ada", "Stout"),
            admin: false,
            password,
            ..UserAddRequest::default()
        };
        self.ask(sojourn_control::UserRequest::Add(account))
            .await
            .expect("add the account");
    }

    /// Creates an approved account; returns a browser that is signed in to it.
    pub async fn approved(&self, email: &str) -> TestBrowser {
        self.add_account(email).await;
        self.person_again(email).await
    }

    /// Adds an app of the Redis port; returns its password.
    pub async fn app(&self, name: &str, prefix: &str) -> String {
        let name = name.to_owned();
        let prefix = prefix.to_owned();
        self.add_app(AppRegistration {
            name,
            prefix,
            may_sign_in: false,
            share: 50,
            oauth: None,
        })
        .await
    }

    /// Adds an app; returns its password or client secret. An OIDC client admits every approved user.
    pub async fn add_app(&self, app: AppRegistration) -> String {
        match self.ask(register_for_everyone(app)).await {
            Ok(sojourn_control::ControlResponse::AppChanged(added)) => {
                added.secret.unwrap_or_default()
            }
            other => panic!("the app was not added: {other:?}"),
        }
    }

    /// Signs up a new user; returns a browser that is signed in.
    pub async fn person(&self, email: &str) -> TestBrowser {
        self.visitor().sign_up(email).await;
        self.person_again(email).await
    }

    /// Signs in to an existing account with a new browser.
    pub async fn person_again(&self, email: &str) -> TestBrowser {
        let mut browser = self.visitor();
        assert_eq!(
            browser.sign_in(email, PASSWORD).await.status(),
            StatusCode::OK
        );
        browser
    }
}
