//! Formats: this program reads everything that the programs of earlier releases have written.
//!
//! `tests/golden` had each of these programs write a data directory and a backup into
//! `tests/data/formats`, and list their content. The tests open both in several ways, and look for
//! everything through the public interfaces. Unpacking needs tar and gzip.
//!
//! `releases` has the ways of opening. `format_8` checks what formats 5 to 8 added, and `format_9` to
//! `format_15` what those formats did. Data from before the last release is checked after its upgrade:
//! `waiting` covers the time before, and `upgrade` and `converted_keys` what is converted. `processes`
//! gives the data to real programs, and `versions` checks that each new format raises the version.

mod converted_access;
mod converted_keys;
mod format_10;
mod format_11;
mod format_12;
mod format_13;
mod format_14;
mod format_15;
mod format_8;
mod format_9;
mod guidance;
mod old_files;
mod processes;
mod releases;
mod upgrade;
mod versions;
mod waiting;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use futures_util::future::join_all;
use jiff::Timestamp;
use reqwest::header::AUTHORIZATION;
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use sojourn_base::clock::ManualClock;
use sojourn_control::{
    BackupScope, ControlClient, ControlRequest, SessionRequest, TokenRequest, UserRequest,
};
use sojourn_identity::CryptoCosts;
use sojourn_node::RestoreOptions;
use sojourn_store::state::format::PREVIOUS;

use crate::fixtures::redis::wire::RespClient;
use crate::harness::{TestBrowser, TestNode, body};
use format_8::{Format8Data, SharedSettings};
use format_9::Format9Data;
use format_10::{Format10Data, Format10Site};
use format_11::{Format11Data, Format11Site};
use format_12::{Format12Data, Format12Site};
use format_13::{Format13Data, Format13Site};
use format_14::{Format14Data, Format14Site};
use format_15::Format15Data;

const FORMATS_FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/formats");

/// Names and values, as a browser keeps them.
type Cookies = Vec<(String, String)>;

/// The file `expected.json`: what an old program listed just before it was killed.
#[derive(Deserialize)]
pub struct GoldenData {
    /// The format of the data directory and the backup.
    #[serde(skip)]
    format: u32,
    /// Whether `serve_directory` and `serve_old_backup` also upgrade a node that does not wait for it.
    #[serde(skip)]
    is_always_upgraded: bool,
    /// The folder of this file and of the listed events.
    #[serde(skip)]
    folder: PathBuf,
    /// The folder of the data directory and the backup: the same, unless a later release has upgraded them.
    #[serde(skip)]
    data_folder: PathBuf,
    /// What `sojourn version` printed.
    version: String,
    stopped_at_ms: i64,
    /// The password of all accounts that have one.
    password: String,
    users: Vec<Value>,
    sessions: Vec<Value>,
    apps: Vec<Value>,
    /// Present from format 8 on.
    shared: Option<SharedSettings>,
    /// From format 9 on: commands that read a large collection, and the digest of its members.
    collections: Option<BTreeMap<String, String>>,
    format_10: Option<Format10Site>,
    format_11: Option<Format11Site>,
    format_12: Option<Format12Site>,
    format_13: Option<Format13Site>,
    format_14: Option<Format14Site>,
    parts: Vec<GoldenPart>,
}

/// What is needed to use the data in one part of the files: the snapshot, the log or the journal.
#[derive(Deserialize)]
struct GoldenPart {
    /// The name of the part and of its app.
    name: String,
    /// The address of the account with the sessions and the token.
    member: String,
    app_password: String,
    /// Redis commands and their replies.
    replies: BTreeMap<String, String>,
    token: String,
    tokens: Vec<Value>,
    link: String,
    sessions: Vec<Cookies>,
    anonymous: Cookies,
    ended: Vec<Cookies>,
    /// What came with format 4.
    newer: Option<NewerData>,
    /// What came with formats 5 to 8.
    format_8: Option<Format8Data>,
    format_9: Option<Format9Data>,
    format_10: Option<Format10Data>,
    format_11: Option<Format11Data>,
    format_12: Option<Format12Data>,
    format_13: Option<Format13Data>,
    format_14: Option<Format14Data>,
    format_15: Option<Format15Data>,
}

/// What formats 2 to 4 added: second factors, providers, apps with OpenID Connect and their grants.
#[derive(Deserialize)]
struct NewerData {
    /// The address of an account with a second factor.
    guarded: String,
    recovery_code: String,
    /// The address of an account that signs in with a provider.
    linked: String,
    app: String,
    app_secret: String,
    refresh_token: String,
    /// What `user show` printed about both accounts.
    accounts: Vec<Value>,
}

impl GoldenData {
    /// Reads the data of the release that wrote this format.
    pub fn read(format: u32) -> Self {
        let folder = Path::new(FORMATS_FOLDER).join(format.to_string());
        let text = fs::read_to_string(folder.join("expected.json")).expect("read expected.json");
        let mut expected = serde_json::from_str(&text).expect("parse expected.json");
        converted_access::expect_upgrade(format, &mut expected);
        Self {
            format,
            data_folder: folder.clone(),
            folder,
            ..serde_json::from_value(expected).expect("read the expectations")
        }
    }

    /// Reads the data of `format` that the release of a later format has upgraded.
    fn read_upgraded_by(format: u32, later: u32) -> Self {
        Self {
            format: later,
            data_folder: Path::new(FORMATS_FOLDER).join(format!("{later}-from-{format}")),
            ..Self::read(format)
        }
    }

    fn always_upgraded(self) -> Self {
        Self {
            is_always_upgraded: true,
            ..self
        }
    }

    /// Prepares a node with an empty data directory. Its clocks continue from the time at which the
    /// old program ended.
    fn new_node(&self) -> TestNode {
        let mut node = TestNode::unopened("");
        node.token = None;
        node.tuning.costs = CryptoCosts::cached_for_tests();
        // the backup was written a little later
        node.clock = Arc::new(ManualClock::at(self.stopped_at_ms + 60_000));
        node.set("redis.listen", "127.0.0.1:0");
        if let Some(shared) = &self.shared {
            node.write_file("sojourn.toml", &shared.file);
            node.set("web.trusted_proxies", "127.0.0.0/8");
        }
        node
    }

    /// Prepares a node with the data directory of the old program.
    fn unpack_directory(&self) -> TestNode {
        let node = self.new_node();
        self.unpack_to(&node.data());
        node
    }

    /// The last part of `data` must be `node`.
    fn unpack_to(&self, data: &Path) {
        let mut tar = Command::new("tar");
        tar.args(["--extract", "--gzip", "--no-same-owner"])
            .arg("--file")
            .arg(self.data_folder.join("node.tar.gz"));
        tar.arg("--directory").arg(
            data.parent()
                .expect("find the parent of the data directory"),
        );
        assert!(
            tar.status().expect("run tar").success(),
            "cannot unpack node.tar.gz"
        );
    }

    /// Like [`Self::open_directory`], and upgrades data that is too old to serve.
    async fn serve_directory(&self, lost: &[&str]) -> TestNode {
        self.serve(self.open_directory(lost).await).await
    }

    /// Like [`Self::restore_old_backup`], and upgrades data that is too old to serve.
    async fn serve_old_backup(&self) -> TestNode {
        self.serve(self.restore_old_backup().await).await
    }

    /// Makes a node serve that has just been started on this data.
    async fn serve(&self, mut node: TestNode) -> TestNode {
        let must_wait = self.format < PREVIOUS;
        let folder = self.data_folder.display();
        assert_eq!(node.is_waiting(), must_wait, "{folder}");
        if must_wait || self.is_always_upgraded {
            node.upgrade().await;
        }
        node
    }

    /// Starts a node on the data directory, without the files whose names begin with one of `lost`.
    async fn open_directory(&self, lost: &[&str]) -> TestNode {
        let mut node = self.unpack_directory();
        for entry in fs::read_dir(node.data()).expect("list the data directory") {
            let path = entry.expect("list the data directory").path();
            let name = path
                .file_name()
                .and_then(|name| name.to_str())
                .expect("decode the file name");
            if lost.iter().any(|beginning| name.starts_with(beginning)) {
                let removed = if path.is_dir() {
                    fs::remove_dir_all(&path)
                } else {
                    fs::remove_file(&path)
                };
                removed.expect("remove a file");
            }
        }
        node.try_open().await.unwrap_or_else(|error| {
            panic!("{} without {lost:?}: {error}", self.data_folder.display())
        });
        node
    }

    /// Starts a node on the backup of the old program.
    async fn restore_old_backup(&self) -> TestNode {
        let dir = tempfile::tempdir().expect("create a directory");
        let backup = dir.path().join("backup");
        let mut gzip = Command::new("gzip");
        gzip.arg("-dc")
            .arg(self.data_folder.join("backup.gz"))
            .stdout(File::create(&backup).expect("create the backup"));
        assert!(
            gzip.status().expect("run gzip").success(),
            "cannot unpack backup.gz"
        );
        self.restore(backup).await
    }

    /// Starts a node on a backup.
    async fn restore(&self, backup: PathBuf) -> TestNode {
        let mut node = self.new_node();
        let data = node.data();
        let options = RestoreOptions {
            keeps_sessions: true,
            ..RestoreOptions::default()
        };
        let restore =
            move || sojourn_node::restore(&backup, &data, &options.into(), &mut |_, _| {});
        tokio::task::spawn_blocking(restore)
            .await
            .expect("join the thread")
            .expect("restore the backup");
        node.open().await;
        node
    }

    /// The sessions that a node must list. Soon after its start, the leader hides users who are not
    /// approved from apps. That write renews their sessions, so these have no fixed `expires`.
    fn expected_sessions(&self) -> Vec<Value> {
        let mut sessions = self.sessions.clone();
        for session in &mut sessions {
            let user = self
                .users
                .iter()
                .find(|user| user["email"] == session["email"]);
            if user.is_some_and(|user| user["approved"] == false) {
                session
                    .as_object_mut()
                    .expect("read a session")
                    .remove("expires");
            }
        }
        sessions
    }

    /// Checks that the node has everything, and that people and programs can use it. Afterwards,
    /// the lists differ from those of the old program.
    async fn check(&self, node: &TestNode) {
        self.check_data(node, false).await;
    }

    /// A restored node has everything except one-time links and invitations.
    async fn check_data(&self, node: &TestNode, is_restored: bool) {
        let sessions = SessionRequest::List {
            user: None,
            after: None,
        };
        check_list(
            node,
            UserRequest::list_all(None),
            "/users/users",
            &self.users,
        )
        .await;
        check_sessions(node, sessions, &self.expected_sessions()).await;
        check_output(node, "app list", &json!(self.apps)).await;
        if let Some(site) = &self.format_13 {
            site.check_values(node, &self.parts).await;
        }
        if let Some(shared) = &self.shared {
            shared.check(node, is_restored).await;
        }
        self.check_events_and_collections(node).await;
        for part in &self.parts {
            let tokens = TokenRequest::List {
                email: part.member.clone(),
            };
            check_list(node, tokens, "/tokens", &part.tokens).await;
        }
        self.check_passwords(node).await;
        for part in &self.parts {
            let (status, _) = node.visitor().page(&part.link).await;
            assert_eq!(
                status == StatusCode::OK,
                !is_restored,
                "the link of {}",
                part.name
            );
            part.check(node, &self.password).await;
            if let Some(data) = &part.format_9 {
                data.check(node, part, &self.password, is_restored).await;
            }
        }
        if let Some(site) = &self.format_12 {
            site.check_values(node, &self.parts).await;
        }
        format_8::check_queued_emails(node, self, is_restored).await;
        if let Some(site) = &self.format_13 {
            format_15::check(node, site, &self.parts, is_restored).await;
            site.check_changes(node, &self.parts).await;
        }
        if let Some((site, apps)) = self.format_14.as_ref().zip(self.format_13.as_ref()) {
            site.check(node, apps, &self.parts, is_restored).await;
        }
    }

    /// Checks that the password opens exactly the accounts that need nothing else.
    async fn check_passwords(&self, node: &TestNode) {
        let sign_in = async |email| node.visitor().sign_in(email, &self.password).await.status();
        let mut refusals = Vec::new();
        for user in &self.users {
            let email = user["email"].as_str().expect("read the address");
            let needs_factor = self.parts.iter().any(|part| part.needs_factor(email));
            let has_password =
                user["disabled"] == json!(false) && user["password_scheme"] != json!("");
            if has_password && !needs_factor {
                assert_eq!(sign_in(email).await, StatusCode::OK, "{email}");
            } else {
                refusals.push(async move { (email, sign_in(email).await) });
            }
        }
        // all at once, because a node with an LDAP directory delays each refusal by a second
        for (email, status) in join_all(refusals).await {
            assert_ne!(status, StatusCode::OK, "{email}");
            assert_ne!(status, StatusCode::TOO_MANY_REQUESTS, "{email}");
        }
    }
}

impl GoldenPart {
    /// Whether this part has an account with this email address that a password alone does not open.
    fn needs_factor(&self, email: &str) -> bool {
        self.newer.iter().any(|newer| newer.guarded == email)
            || self.format_8.iter().any(|data| data.needs_factor(email))
            || self.format_9.iter().any(|data| data.needs_factor(email))
    }

    async fn check(&self, node: &TestNode, password: &str) {
        let profile = node.visitor().request(Method::GET, "/profile");
        let profile = profile
            .header(AUTHORIZATION, format!("Bearer {}", self.token))
            .send()
            .await;
        assert_eq!(
            body(profile.expect("send the request")).await["email"],
            json!(self.member)
        );
        let signed_in = self
            .sessions
            .iter()
            .map(|cookies| (cookies, json!(self.member)));
        for (cookies, email) in signed_in.chain([(&self.anonymous, Value::Null)]) {
            let session = browser_with(node, cookies).session().await;
            let session =
                session.unwrap_or_else(|| panic!("{}: a session of {email} is lost", self.name));
            assert_eq!(
                (
                    &session["user"]["email"],
                    &session["data"]["client"]["part"]
                ),
                (&email, &json!(self.name))
            );
        }
        for cookies in &self.ended {
            let session = browser_with(node, cookies).session().await;
            assert!(
                session.is_none(),
                "{}: an ended session is accepted again",
                self.name
            );
        }
        if let Some(newer) = &self.newer {
            newer.check(node, password).await;
        }
        if let Some(data) = &self.format_8 {
            data.check(node, self, password).await;
        }
        check_replies(node.redis(), &self.name, &self.app_password, &self.replies).await;
    }
}

impl NewerData {
    /// Uses the second factor and the grant, and checks the accounts. Must run before anybody signs
    /// in to them.
    async fn check(&self, node: &TestNode, password: &str) {
        for expected in &self.accounts {
            let email = expected["email"]
                .as_str()
                .expect("read the address")
                .to_owned();
            let shown = node
                .ask(UserRequest::Show {
                    email,
                    with_open_apps: false,
                })
                .await
                .expect("show the account");
            let shown = serde_json::to_value(shown).expect("encode the account");
            for name in [
                "id",
                "factors",
                "password_scheme",
                "admin",
                "approved",
                "verified",
            ] {
                assert_eq!(
                    shown["user"][name],
                    with_millis(&expected[name]),
                    "{expected}: {name}"
                );
            }
        }
        check_recovery_code(node, &self.guarded, password, &self.recovery_code).await;
        refresh(node, &self.app, &self.app_secret, &self.refresh_token).await;
        assert!(
            self.accounts
                .iter()
                .any(|account| account["email"] == json!(self.linked))
        );
    }
}

/// Checks that an account needs a second factor after its password, and accepts this recovery code.
async fn check_recovery_code(node: &TestNode, email: &str, password: &str, code: &str) {
    let mut browser = node.visitor();
    assert_eq!(
        browser.sign_in(email, password).await.status(),
        StatusCode::FORBIDDEN,
        "a password alone opens {email}, which has two factors"
    );
    let code = json!({"code": code});
    let verified = browser.post("/api/v1/signin/verify", &code).await;
    assert_eq!(verified.status(), StatusCode::OK, "{email}");
}

/// Exchanges the refresh token of an app for new tokens, and returns these.
async fn refresh(node: &TestNode, app: &str, secret: &str, refresh_token: &str) -> Value {
    let fields = [
        ("grant_type", "refresh_token"),
        ("refresh_token", refresh_token),
    ];
    let request = node.visitor().request(Method::POST, "/oauth/token");
    let request = request.basic_auth(app, Some(secret)).form(&fields);
    let response = request.send().await.expect("send the request");
    let status = response.status();
    let tokens = body(response).await;
    assert_eq!(status, StatusCode::OK, "{app}: {tokens}");
    tokens
}

/// Checks that an app gets these replies to its Redis commands.
async fn check_replies(
    redis: SocketAddr,
    app: &str,
    password: &str,
    replies: &BTreeMap<String, String>,
) {
    let mut client = RespClient::connect(redis).await;
    assert_eq!(client.run(&["AUTH", app, password]).await, "+OK", "{app}");
    for (command, reply) in replies {
        assert_eq!(client.run_line(command).await, *reply, "{command}");
    }
}

fn browser_with(node: &TestNode, cookies: &Cookies) -> TestBrowser {
    let mut browser = node.visitor();
    browser.cookies.clone_from(cookies);
    browser.a_while_later()
}

/// Checks that the response to this request contains exactly the expected items at `path`. They may
/// have more members.
async fn check_list(
    node: &TestNode,
    request: impl Into<ControlRequest>,
    path: &str,
    expected: &[Value],
) {
    let response = serde_json::to_value(node.ask(request).await.expect("request the list"))
        .expect("encode the list");
    let listed = response
        .pointer(path)
        .and_then(Value::as_array)
        .expect("find the list");
    check_items(path, listed, expected);
}

/// Like [`check_list`]. Earlier releases left out most sessions of apps, so those may be listed in addition.
async fn check_sessions(node: &TestNode, request: SessionRequest, expected: &[Value]) {
    let response = json!(node.ask(request).await.expect("request the sessions"));
    let is_expected = |session: &Value| {
        expected
            .iter()
            .any(|known| known["handle"] == session["handle"])
    };
    let mut listed = as_items(&response["sessions"]["sessions"]).to_vec();
    listed.retain(|session| is_expected(session) || session["created_by_app"] == false);
    check_items("sessions", &listed, expected);
}

/// Checks that a command prints the expected list or item with `--json`. Items may have more
/// members.
async fn check_output(node: &TestNode, command: &str, expected: &Value) {
    let printed = with_millis(&run_json(node, command).await);
    check_items(command, as_items(&printed), as_items(expected));
}

/// Runs a command with `--json`, and returns what it prints. Spaces separate the arguments.
async fn run_json(node: &TestNode, command: &str) -> Value {
    let args: Vec<&str> = command.split(' ').chain(["--json"]).collect();
    serde_json::from_str(&node.done(&args).await).expect("parse the output")
}

fn as_items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        item => std::slice::from_ref(item),
    }
}

fn check_items(what: &str, listed: &[Value], expected: &[Value]) {
    assert_eq!(listed.len(), expected.len(), "{what}: {listed:?}");
    for (at, item) in expected.iter().enumerate() {
        let item = with_millis(item);
        let members = item.as_object().expect("read an item");
        let is_same = |found: &Value| {
            let may_differ = |name: &str| match name {
                // a version may count memory in another way, and read more formats of sessions
                "used_bytes" | "unreadable" => true,
                "user" => item["created_by_app"] == true && item["user"] == "",
                // it names the app once the session belongs to a user of Sojourn
                "agent" => item["created_by_app"] == true && item["agent"] == "",
                _ => false,
            };
            members
                .iter()
                .all(|(name, value)| may_differ(name) || found[name] == *value)
        };
        assert!(
            is_same(&listed[at]) || listed.iter().any(is_same),
            "{what}: {item} is missing in {listed:?}"
        );
    }
}

/// Commands print times in RFC 3339, but the control socket sends milliseconds.
fn with_millis(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(with_millis).collect(),
        Value::Object(members) => members
            .iter()
            .map(|(name, value)| (name.clone(), with_millis(value)))
            .collect(),
        _ => {
            let time = value
                .as_str()
                .and_then(|text| text.parse::<Timestamp>().ok());
            time.map_or_else(|| value.clone(), |time| json!(time.as_millisecond()))
        }
    }
}

/// Backs the node up to a file beside its data directory.
async fn back_up(node: &TestNode) -> PathBuf {
    let data = node.data();
    let path = node.data().with_file_name("new-backup");
    let mut file = File::create(&path).expect("create the backup");
    let back_up = move || {
        let mut client = ControlClient::connect(&data)?;
        client.backup(BackupScope::Cluster, &mut file, &mut |_| {})
    };
    tokio::task::spawn_blocking(back_up)
        .await
        .expect("join the thread")
        .expect("write the backup");
    path
}
