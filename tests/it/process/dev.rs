//! Dev: `sojourn dev` as a test suite uses it, and what separates it from production.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use reqwest::{Method, RequestBuilder, Response};
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::harness::program::NodeSetup;
use crate::harness::{TestBrowser, body, eventually};
use crate::kit::process::Process;

const ADA: &str = "ada@example.com";
const ADA_ID: &str = "00000000-0000-7000-8000-000000000002";
const DATA: &str = "--data=.sojourn-dev";

struct Dev {
    child: Process,
    summary: Value,
    log: PathBuf,
}

impl Dev {
    fn start(setup: &NodeSetup, flags: &[&str]) -> Self {
        let mut command = setup.command(&["dev", "--port=0", "--json"]);
        command.args(flags).env("SOJOURN_CONFIG", "missing.toml");
        // an app's own variables, which `serve` takes for misspelled settings
        command.envs([("SOJOURN_SESSION_SECRET", "secret"), ("SOJOURN_PORT", "1")]);
        Self::of(setup, command)
    }

    fn of(setup: &NodeSetup, mut command: Command) -> Self {
        let log = setup.file("log");
        command.stderr(fs::File::create(&log).expect("create the log"));
        let mut dev = Self {
            child: command
                .stdout(Stdio::piped())
                .spawn()
                .map(Process::killed_on_drop)
                .expect("start it"),
            summary: Value::Null,
            log,
        };
        let mut out = BufReader::new(dev.child.stdout.take().expect("take the pipe"));
        let mut line = String::new();
        out.read_line(&mut line).expect("read the summary");
        dev.summary = serde_json::from_str(&line).unwrap_or_else(|e| panic!("{e}: {}", dev.log()));
        dev
    }

    fn log(&self) -> String {
        fs::read_to_string(&self.log).expect("read the log")
    }

    fn text(&self, name: &str) -> &str {
        self.summary[name].as_str().expect("find the member")
    }

    fn browser(&self) -> TestBrowser {
        TestBrowser::at(self.text("url"))
    }

    fn as_app(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.browser().request(method, path);
        request.basic_auth(self.text("client_id"), Some(self.text("client_secret")))
    }

    async fn session(&self, wanted: Value) -> Response {
        send(self.as_app(Method::POST, "/dev/sessions").json(&wanted)).await
    }

    /// Requests a page of `url` or `app_url` with a new session.
    async fn visit(&self, site: &str, path: &str, wanted: Value) -> Response {
        let session = body(self.session(wanted).await).await;
        let cookie = session["cookie"].as_str().expect("find the cookie");
        let request = TestBrowser::at(self.text(site)).request(Method::GET, path);
        send(request.header("cookie", cookie)).await
    }

    /// The status of the last of more wrong secrets than production allows.
    async fn guess_secrets(&self) -> u16 {
        let browser = self.browser();
        let mut status = 0;
        for _ in 0..33 {
            let request = browser.request(Method::GET, "/dev/emails");
            status = send(request.basic_auth("dev", Some("wrong")))
                .await
                .status()
                .as_u16();
        }
        status
    }

    fn stop(mut self) {
        self.child.signal(Signal::TERM);
        let status = self.child.wait().expect("wait for it");
        assert!(status.success(), "{}", self.log());
    }
}

async fn send(request: RequestBuilder) -> Response {
    request.send().await.expect("send the request")
}

/// An app that answers 200. Returns its URL, and the heads of all requests in lower case.
async fn start_app() -> (String, watch::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("listen");
    let url = format!("http://{}", listener.local_addr().expect("read the port"));
    let (sender, heads) = watch::channel(String::new());
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let sender = sender.clone();
            tokio::spawn(async move {
                let (reader, mut writer) = stream.split();
                let mut lines = tokio::io::BufReader::new(reader).lines();
                while let Ok(Some(line)) = lines.next_line().await {
                    sender.send_modify(|all| all.push_str(&line.to_lowercase()));
                    if line.is_empty() {
                        let response = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";
                        let _ = writer.write_all(response).await;
                    }
                }
            });
        }
    });
    (url, heads)
}

fn read_files(folder: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let paths = fs::read_dir(folder).expect("list the folder");
    let paths = paths.map(|item| item.expect("read an entry").path());
    paths.map(|it| (it.clone(), fs::read(it).ok())).collect()
}

#[track_caller]
fn assert_refused(setup: &NodeSetup, args: &[&str], why: &str) {
    let Err(failed) = setup.spawn_with(args).ready() else {
        panic!("{args:?} has started");
    };
    assert!(matches!(failed.status, Some(1 | 2)), "{}", failed.log);
    assert!(failed.log.contains(why), "{args:?}: {}", failed.log);
}

#[tokio::test]
async fn tests_get_sessions_emails_and_webhooks() {
    let setup = NodeSetup::new();
    fs::write(setup.file("sojourn.toml"), "not TOML").expect("write a file");
    fs::write(setup.file("dev.toml"), "[apps.dev]\nfactor = 2").expect("write a file");
    let (app, heads) = start_app().await;
    let hook = format!("--webhook={app}/hook");
    let dev = Dev::start(
        &setup,
        &[
            "--temporary",
            "--config=dev.toml",
            "--proxy",
            "--app",
            &app,
            &hook,
        ],
    );
    let ada = json!({"id": ADA_ID, "email": ADA, "password": "password", "admin": false});
    assert_eq!(dev.summary["users"][0], ada);
    assert_eq!(dev.browser().sign_in(ADA, "password").await.status(), 200);
    let admin = json!({"email": "admin@example.com"});
    assert_eq!(dev.visit("url", "/admin", admin).await.status(), 200);
    let users = send(dev.as_app(Method::GET, "/api/v1/users")).await;
    assert_eq!(users.status(), 200);
    let redis = redis::Client::open(dev.text("redis_url")).expect("read the URL");
    redis
        .get_connection()
        .expect("authenticate at the Redis port");

    let one_factor = dev.visit("app_url", "/", json!({"email": ADA})).await;
    assert_ne!(one_factor.status(), 200);
    let wanted = json!({"email": ADA, "groups": ["pro"], "factor": 2});
    assert_eq!(dev.visit("app_url", "/", wanted).await.status(), 200);
    assert!(heads.borrow().contains(&format!("remote-user: {ADA_ID}")));
    assert!(heads.borrow().contains("remote-groups: pro"));
    eventually("a webhook", async || {
        heads.borrow().contains("webhook-signature")
    })
    .await;

    let new = json!({"email": "New@example.com"});
    let (first, second) = tokio::join!(dev.session(new.clone()), dev.session(new));
    let first = body(first).await;
    assert_eq!(first["cookies"][2]["domain"], "127.0.0.1");
    assert_eq!(first["user"], body(second).await["user"]);
    for bad in [
        json!({}),
        json!({"email": ADA, "factor": 3}),
        json!({"email": ADA, "groups": 1}),
    ] {
        assert!(dev.session(bad).await.status().is_client_error());
    }
    setup.done(&["user", "disable", ADA, "--data", dev.text("data")]);
    assert_eq!(dev.session(json!({"email": ADA})).await.status(), 409);

    check_emails(&dev).await;
    check_strangers_are_refused(&dev).await;
    let data = PathBuf::from(dev.text("data"));
    dev.stop();
    assert!(!data.exists() && !setup.data().exists());
}

async fn check_emails(dev: &Dev) {
    let mut last = json!({"id": 0});
    // more than production sends to one address
    for _ in 0..7 {
        let form = json!({"email": "eve+1@example.com"});
        let response = dev.browser().post("/api/v1/signup", &form).await;
        assert_eq!(response.status(), 202);
        let path = format!("/dev/emails?to=Eve+1@example.com&after={}", last["id"]);
        let emails = body(send(dev.as_app(Method::GET, &path)).await).await;
        assert_eq!(emails.as_array().map(Vec::len), Some(1), "{emails}");
        last = emails[0].clone();
    }
    let link = last["link"].as_str().expect("find the link");
    assert_eq!(TestBrowser::at(link).get("").await.status(), 200);
    eventually("the email is printed", async || dev.log().contains(link)).await;
    let bad = send(dev.as_app(Method::GET, "/dev/emails?after=x")).await;
    assert_eq!(bad.status(), 400);
}

async fn check_strangers_are_refused(dev: &Dev) {
    let wanted = json!({"email": "bob@example.com"});
    let anonymous = dev.browser().post("/dev/sessions", &wanted).await;
    assert_eq!(anonymous.status(), 401);
    assert_eq!(dev.guess_secrets().await, 401);
    for (name, value) in [
        ("host", "tunnel.example.com"),
        ("host", "localhost:1"),
        ("x-forwarded-for", "192.0.2.1"),
        ("forwarded", "for=192.0.2.1"),
    ] {
        for site in ["url", "app_url"] {
            let request = TestBrowser::at(dev.text(site)).request(Method::GET, "/login");
            let response = send(request.header(name, value)).await;
            assert_eq!(response.status(), 403, "{site}, {name}");
        }
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn restart_keeps_data_and_follows_flags() {
    let setup = NodeSetup::new();
    let (app, _heads) = start_app().await;
    let dev = Dev::start(&setup, &["--app", &app, "--proxy"]);
    assert!(setup.file(".sojourn-dev/.gitignore").exists());
    let before = dev.summary.clone();
    let deleted = send(dev.as_app(Method::DELETE, &format!("/api/v1/users/{ADA_ID}"))).await;
    assert!(deleted.status().is_success());
    let change = ["settings", "set", "public_url=https://id.example.com", DATA];
    assert_refused(&setup, &change, "development server");
    dev.stop();

    let dev = Dev::start(
        &setup,
        &[
            "--app",
            &app,
            "--limits",
            "--callback",
            &format!("{app}/callback"),
        ],
    );
    eventually("the signing key exists before any request", async || {
        dev.log().contains("created a key that signs")
    })
    .await;
    assert_eq!(dev.text("app_url"), app);
    for name in ["client_secret", "session_secret", "webhook_secret"] {
        assert_eq!(before[name], dev.text(name));
    }
    assert_eq!(dev.summary["users"].as_array().map(Vec::len), Some(2));
    assert_eq!(dev.session(json!({"email": ADA})).await.status(), 201);
    let cart = format!("{app}/cart");
    let link = format!("/login?next={cart}");
    let returned = dev.visit("url", &link, json!({"email": ADA})).await;
    assert_eq!(returned.headers()["location"], cart);
    assert_eq!(dev.guess_secrets().await, 429);
}

#[test]
fn production_never_opens_development_data() {
    let setup = NodeSetup::new();
    let dev = Dev::start(&setup, &[]);
    assert_refused(&setup, &["cluster", "token", DATA], "no cluster port");
    setup.done(&["backup", "backup", DATA]);
    dev.stop();
    assert_refused(&setup, &["restore", "backup"], "development data");
    assert!(read_files(&setup.data()).is_empty());

    let data = setup.file(".sojourn-dev");
    let before = read_files(&data);
    assert_refused(&setup, &["serve", DATA], "contains development data");
    assert!(read_files(&data) == before);
    fs::remove_file(data.join("development")).expect("remove the file");
    assert_refused(&setup, &["serve", DATA], "contains development data");
}

#[tokio::test]
async fn production_data_never_gets_development_routes() {
    let setup = NodeSetup::new();
    let node = setup.start();
    assert_eq!(node.visitor().get("/dev/emails").await.status(), 404);
    let wanted = json!({"email": ADA});
    let response = node.visitor().post("/dev/sessions", &wanted).await;
    assert_eq!(response.status(), 404);
    node.stop();

    let before = read_files(&setup.data());
    let args = ["dev", "--port=0", "--data=node"];
    assert_refused(&setup, &args, "no development data");
    let temporary = ["dev", "--port=0", "--data=node", "--temporary"];
    assert_refused(&setup, &temporary, "its own data directory");
    assert!(read_files(&setup.data()) == before);
    fs::write(setup.data().join("development"), "seed").expect("write a file");
    assert_refused(&setup, &args, "no development data");
}

#[test]
fn settings_of_production_are_refused() {
    let setup = NodeSetup::new();
    let (_server, port) = reserve_port();
    for toml in [
        "data = 'node'",
        "public_url = 'https://id.example.com'",
        "web.listen = '127.0.0.1:0'",
        "cluster.stale_reads = '1s'",
        "sessions.secrets = []",
        "acme.accept_terms = true",
        "backup.folder = 'backups'",
        "mail = { smtp = 'smtp://127.0.0.1:PORT', from = 'id@example.com' }",
        "[providers.corp]\nkind = 'ldap'\nurls = ['ldaps://127.0.0.1:PORT']\nbind_dn = 'cn=a'\n\
         bind_password = 'secret'\nbase_dn = 'dc=example'",
        "apps.dev.webhook = 'https://app.localhost:PORT/hook'",
        "apps.dev.logout_url = 'https://app.localhost:PORT/logout'",
    ] {
        fs::write(setup.file("dev.toml"), toml.replace("PORT", &port)).expect("write a file");
        let args = ["dev", "--port=0", "--config=dev.toml"];
        assert_refused(&setup, &args, "development server");
    }
    assert!(!setup.file(".sojourn-dev").exists());
    assert_refused(&setup, &["dev", "--temporary", "--port", &port], "--port");
}

fn reserve_port() -> (std::net::TcpListener, String) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("listen");
    let port = listener.local_addr().expect("read the port").port();
    (listener, port.to_string())
}

#[tokio::test]
async fn temporary_server_stops_with_its_parent() {
    let setup = NodeSetup::new();
    let users = setup.file("users.csv");
    fs::write(&users, "email,password\nkim@example.com,secret\n").expect("write a file");
    let mut shell = Command::new("sh");
    let script = r#""$0" dev --temporary --port 0 --json --users "$1" & wait"#;
    shell
        .args(["-c", script, env!("CARGO_BIN_EXE_sojourn")])
        .arg(users);
    let dev = Dev::of(&setup, shell);
    assert_eq!(dev.summary["users"].as_array().map(Vec::len), Some(1));
    let response = dev.browser().sign_in("kim@example.com", "secret").await;
    assert_eq!(response.status(), 200);
    let data = PathBuf::from(dev.text("data"));
    drop(dev);
    eventually("the data is deleted", async || !data.exists()).await;
}

#[tokio::test]
async fn pages_and_secrets_follow_app_and_seed() {
    let setup = NodeSetup::new();
    let (app, _heads) = start_app().await;
    let dev = Dev::start(&setup, &["--app", &app, "--seed=team"]);
    let url = dev.text("url");
    assert!(url.starts_with("http://127.0.0.1:"), "{url}");
    let mut at_localhost = TestBrowser::at(&url.replace("127.0.0.1", "localhost")).speaking("en");
    assert_eq!(
        at_localhost.get("/login").await.headers()["location"],
        format!("{url}/login")
    );
    for email in [ADA, "new@example.com"] {
        let wanted = json!({"email": email, "first_name": "Grace"});
        assert_eq!(
            body(dev.visit("url", "/profile", wanted).await).await["first_name"],
            "Grace"
        );
    }
    let session = body(dev.session(json!({"email": ADA})).await).await;
    assert_eq!(session["cookies"][0]["domain"], "127.0.0.1");
    let secret = dev.text("client_secret").to_owned();
    dev.stop();
    assert_refused(&setup, &["dev", "--port=0", "--seed=other"], "another seed");

    let dev = Dev::start(
        &setup,
        &["--temporary", "--seed=team", "--app=http://shop.localhost"],
    );
    assert_eq!(dev.text("client_secret"), secret);
    assert!(dev.log().contains("do not send the session cookie"));
}
