//! Examples: the programs in `cluster/examples`, unmodified, share one session with a node.

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::UNIX_EPOCH;

use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::clients::installed;
use crate::fixtures::devices::{AuthenticatorApp, STEP_MS};
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser, body, eventually};
use crate::kit::process::Process;
use crate::kit::wait::until;

/// Signs the session cookies of nodes and examples.
pub const SECRET: &str = "a secret that the apps and their nodes share";
const ADA: &str = "ada@example.com";

/// A running example. It is killed when this is dropped.
pub struct ExampleService {
    _process: Process,
    url: String,
}

impl ExampleService {
    /// The Express app. `redis` is the URL with its credentials.
    pub fn express(node: &NodeProcess, redis: &str) -> Self {
        Self::start(javascript_example("express.mjs"), node, redis)
    }

    fn start(mut command: Command, node: &NodeProcess, redis: &str) -> Self {
        let address = free_address();
        let (_, port) = address.rsplit_once(':').expect("split the address");
        command.envs([
            ("SOJOURN", node.url.as_str()),
            ("REDIS", redis),
            ("SECRET", SECRET),
            ("PORT", port),
        ]);
        command.env("PYTHONDONTWRITEBYTECODE", "1");
        let process = command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop);
        let process = process
            .unwrap_or_else(|e| panic!("{command:?}: {e}\nhint: tests/all installs what it needs"));
        let example = Self {
            _process: process,
            url: format!("http://127.0.0.1:{port}"),
        };
        until("the service listens", || {
            TcpStream::connect(&address).is_ok()
        });
        example
    }

    /// The user and the data that the service finds in the session. `None` if it asks the user to
    /// sign in.
    pub async fn session_of(&self, browser: &TestBrowser) -> Option<Value> {
        let response = browser.at_url(&self.url).get("/").await;
        match response.status() {
            StatusCode::OK => {
                let session = body(response).await;
                (!session["user"].is_null()).then_some(session)
            }
            StatusCode::SEE_OTHER => {
                let location = response.headers()[LOCATION]
                    .to_str()
                    .expect("decode the header");
                assert!(
                    location.contains("/login?next=http%3A%2F%2F127.0.0.1"),
                    "{location}"
                );
                None
            }
            other => panic!(
                "{} responds with {other}: {}",
                self.url,
                response.text().await.unwrap_or_default()
            ),
        }
    }

    /// Sends a form and keeps the cookies of the response, which must be a redirect.
    pub async fn send_form(&self, browser: &mut TestBrowser, path: &str, form: &[(&str, &str)]) {
        let mut at_service = browser.at_url(&self.url);
        let request = at_service.request(Method::POST, path).form(form);
        let response = at_service.send(request).await;
        assert_eq!(response.status(), StatusCode::SEE_OTHER, "{path}");
        // express-session saves the session before it sends the last byte
        response.bytes().await.expect("read the response");
        browser.cookies = at_service.cookies;
    }
}

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("cluster/examples")
        .join(name)
}

/// The command that runs an example with the installed libraries.
///
/// A file imports only packages from its own folder and those above, but `--eval` imports them
/// from the working directory.
pub fn javascript_example(name: &str) -> Command {
    let source = std::fs::read_to_string(file(name)).expect("read the example");
    let mut command = program("node", &["--input-type=module", "--eval", &source]);
    command.current_dir(installed());
    command
}

fn program(name: &str, args: &[&str]) -> Command {
    let mut command = Command::new(name);
    command.args(args);
    command
}

/// A node and all examples.
struct ExampleDeployment {
    _setup: NodeSetup,
    node: NodeProcess,
    express: ExampleService,
    flask: ExampleService,
    go: ExampleService,
    java: ExampleService,
}

impl ExampleDeployment {
    fn start() -> Self {
        let redis = free_address();
        let setup = place()
            .with("SOJOURN_REDIS_LISTEN", &redis)
            .with("SOJOURN_SESSIONS_SECRETS", SECRET);
        // apps see only approved users
        let setup = setup.with("SOJOURN_USERS_AUTO_APPROVE", "true");
        let node = setup.start();
        let add_app = |name: &str, more: &[&str]| {
            let added = setup.json(&[&["app", "add", name, "--prefix", "sess:"], more].concat());
            format!(
                "redis://{name}:{}@{redis}",
                added["password"].as_str().expect("read the app's password")
            )
        };
        let express = add_app("express", &["--own-form"]);
        let flask = add_app("flask", &[]);
        let script = |name: &str| file(name).display().to_string();
        let python = installed().join("venv/bin/python").display().to_string();
        let go = installed().join("profile").display().to_string();
        Self {
            express: ExampleService::express(&node, &express),
            flask: ExampleService::start(
                program(&python, &[&script("flask_app.py")]),
                &node,
                &flask,
            ),
            go: ExampleService::start(program(&go, &[]), &node, ""),
            java: ExampleService::start(
                program("java", &["-Xshare:auto", &script("Profile.java")]),
                &node,
                "",
            ),
            _setup: setup,
            node,
        }
    }

    fn all(&self) -> [&ExampleService; 4] {
        [&self.express, &self.flask, &self.go, &self.java]
    }

    /// Asserts that every service finds this user in the session, or none if `id` is `None`.
    async fn assert_user(&self, browser: &TestBrowser, id: Option<&str>) {
        for example in self.all() {
            let session = example.session_of(&browser.clone().a_while_later()).await;
            let user = session
                .as_ref()
                .and_then(|session| session["user"]["id"].as_str());
            assert_eq!(user, id, "{}", example.url);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn examples_share_one_session() {
    let examples = ExampleDeployment::start();
    let mut ada = examples.node.visitor();
    ada.sign_up(ADA).await;
    examples.assert_user(&ada, None).await;

    // a sign-in on Sojourn's pages signs in at every service
    ada.sign_in(ADA, PASSWORD).await;
    let id = body(ada.get("/profile").await).await["id"]
        .as_str()
        .expect("read the id")
        .to_owned();
    examples.assert_user(&ada, Some(&id)).await;
    assert_eq!(
        examples
            .express
            .session_of(&ada)
            .await
            .expect("read the session")["user"]["unverified_email"],
        ADA
    );

    // apps see each other's data; the API shows none of it to browsers
    examples
        .express
        .send_form(&mut ada, "/cart", &[("beer", "porter")])
        .await;
    examples
        .express
        .send_form(&mut ada, "/cart", &[("beer", "stout")])
        .await;
    examples
        .flask
        .send_form(&mut ada, "/notes", &[("note", "dark")])
        .await;
    let data = json!({"cart": ["porter", "stout"], "notes": ["dark"]});
    let session = ada.session().await.expect("read the session");
    assert_eq!(
        (&session["data"], &session["authenticated"]),
        (&json!({}), &json!(true))
    );
    assert_eq!(
        examples
            .express
            .session_of(&ada)
            .await
            .expect("read the session")["data"],
        data
    );
    assert_eq!(
        examples
            .flask
            .session_of(&ada)
            .await
            .expect("read the session")["data"],
        data
    );

    // a sign-out at a service ends the session everywhere, and so does one on Sojourn's pages
    for service in [&examples.express, &examples.flask] {
        let old = ada.clone();
        service.send_form(&mut ada, "/logout", &[]).await;
        examples.assert_user(&old, None).await;
        assert!(!old.a_while_later().is_signed_in().await);
        ada = examples.node.visitor();
        ada.sign_in(ADA, PASSWORD).await;
        examples.assert_user(&ada, Some(&id)).await;
    }
    let old = ada.clone();
    assert_eq!(
        ada.post("/api/v1/signout", &json!({})).await.status(),
        StatusCode::NO_CONTENT
    );
    examples.assert_user(&old, None).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (tests/all)"]
async fn own_form_signs_in_at_every_service() {
    let examples = ExampleDeployment::start();
    let mut ada = examples.node.visitor();
    let express = &examples.express;
    let form = [("email", ADA), ("password", PASSWORD)];
    express.send_form(&mut ada, "/signup", &form).await;
    express.send_form(&mut ada, "/login", &form).await;
    let profile = ada.clone().a_while_later().get("/profile").await;
    assert_eq!(profile.status(), StatusCode::OK);
    let profile = body(profile).await;
    assert_eq!(profile["unverified_email"], ADA);
    let id = profile["id"].as_str().expect("read the id");
    examples.assert_user(&ada, Some(id)).await;

    // the account page lists the session, and can end it with all others
    let mut own = examples.node.visitor();
    own.sign_in(ADA, PASSWORD).await;
    let sessions = async || body(own.clone().get("/api/v1/sessions").await).await;
    eventually("both sessions are listed", async || {
        sessions()
            .await
            .as_array()
            .is_some_and(|list| list.len() == 2)
    })
    .await;
    let (status, page) = own.clone().page("/account/sessions").await;
    assert_eq!(status, StatusCode::OK);
    for session in sessions().await.as_array().expect("read the list") {
        assert!(
            page.contains(session["handle"].as_str().expect("read the handle")),
            "{session} is not on {page}"
        );
    }
    let request = own.request(Method::DELETE, "/api/v1/sessions?others=true");
    assert!(own.send(request).await.status().is_success());
    examples.assert_user(&ada, None).await;
    assert!(!ada.clone().a_while_later().is_signed_in().await);
    assert!(own.is_signed_in().await);

    // a stranger's mistakes do not keep a known browser out, and MFA follows the password
    let now = UNIX_EPOCH.elapsed().expect("read the clock").as_millis();
    let now = i64::try_from(now).expect("convert the time");
    let (app, _) = AuthenticatorApp::add(&mut own, now).await;
    let mut stranger = TestBrowser::at(&express.url);
    for _ in 0..10 {
        let guess = [("email", ADA), ("password", "a guess")];
        assert_eq!(stranger.form("/login", &guess).await.status(), 401);
    }
    express.send_form(&mut ada, "/login", &form).await;
    assert_eq!(express.session_of(&ada).await, None);
    let code = app.code(now + STEP_MS);
    express
        .send_form(&mut ada, "/verify", &[("code", code.as_str())])
        .await;
    examples.assert_user(&ada, Some(id)).await;

    let forged = ada.at_url(&express.url).request(Method::POST, "/logout");
    let forged = forged.header("Origin", "https://example.net");
    assert_eq!(ada.send(forged).await.status(), 403);
    assert!(ada.is_signed_in().await);
}
