//! Real Apache: its session ends when somebody or a rule ends it, and not while its user works.
//!
//! One Apache has the printed settings, and refreshes its tokens. The other never calls Sojourn after a sign-in, so
//! only a logout token can sign its user out.

use std::time::{Duration, Instant};

use reqwest::{Method, StatusCode};

use super::one_sign_out::open;
use super::real_apps::{RunningApp, add_ada};
use crate::fixtures::openid::ADA;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser, eventually};

const IDLE: Duration = Duration::from_secs(2);
const SILENT: &str = "silent";

struct Office {
    setup: NodeSetup,
    node: NodeProcess,
    id: String,
}

impl Office {
    fn start() -> Self {
        // Apache must find the restored node at the same URL
        let setup = place().with("SOJOURN_WEB_LISTEN", &free_address());
        let node = setup.start();
        let id = add_ada(&setup);
        Self { setup, node, id }
    }

    fn run(&self, command: &str) -> String {
        self.setup.done(&command.split(' ').collect::<Vec<_>>())
    }

    fn start_silent_apache(&self) -> RunningApp {
        RunningApp::start_edited(&self.setup, SILENT, "apache", |settings| {
            settings.replace("OIDCRefreshAccessToken", "# ")
        })
    }

    /// A new browser in which Ada is signed in to the app.
    async fn enter(&self, app: &RunningApp) -> TestBrowser {
        let mut ada = self.node.visitor();
        assert_eq!(ada.sign_in(ADA, PASSWORD).await.status(), StatusCode::OK);
        open(&mut ada, &app.url).await;
        assert!(self.serves(app, &ada).await);
        ada
    }

    async fn serves(&self, app: &RunningApp, browser: &TestBrowser) -> bool {
        let request = browser.at_url(&app.url).request(Method::GET, "/");
        let response = request.send().await.expect("send the request");
        let page = response.text().await.expect("read the page");
        page.contains(&self.id)
    }

    /// Ada uses only the app, until her session at Sojourn has been idle for this long.
    async fn work(&self, app: &RunningApp, ada: &mut TestBrowser, time: Duration) {
        let started = Instant::now();
        eventually("the time has passed", async || {
            assert!(self.serves(app, ada).await, "Ada was signed out");
            started.elapsed() > time
        })
        .await;
        assert!(!ada.is_signed_in().await);
    }

    async fn assert_leaves(&self, app: &RunningApp, ada: &TestBrowser, why: &str) {
        let what = format!("{why} signs Ada out");
        eventually(&what, async || !self.serves(app, ada).await).await;
    }

    fn back_up(&self) -> String {
        let file = self.setup.file("backup").display().to_string();
        self.setup.done(&["backup", &file]);
        file
    }

    fn restore(self, file: &str) -> Self {
        let Self { setup, node, id } = self;
        node.stop();
        std::fs::remove_dir_all(setup.data()).expect("remove the data");
        setup.done(&["restore", file]);
        let node = setup.start();
        Self { setup, node, id }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn busy_user_stays_until_she_is_signed_out() {
    let office = Office::start();
    let apache = office.start_silent_apache();
    office.run("group add staff");
    office.run(&format!("group join staff {ADA}"));
    office.run(&format!("app set {SILENT} --allow staff"));
    office.run(&format!("settings set sessions.idle={}s", IDLE.as_secs()));

    let mut ada = office.enter(&apache).await;
    let listed = office.setup.json(&["session", "list", "--user", ADA]);
    let mut phone = office.enter(&apache).await;
    office.work(&apache, &mut ada, 3 * IDLE).await;
    let handle = listed[0]["handle"].as_str().expect("read the handle");
    office.run(&format!("session revoke {handle}"));
    office.assert_leaves(&apache, &ada, "a revocation").await;

    office.work(&apache, &mut phone, Duration::ZERO).await;
    office.run(&format!("group leave staff {ADA}"));
    office.assert_leaves(&apache, &phone, "a lost group").await;

    office.run(&format!("group join staff {ADA}"));
    office.run("settings set sessions.lifetime=4s");
    let ada = office.enter(&apache).await;
    office.assert_leaves(&apache, &ada, "the lifetime").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn nobody_stays_after_a_restore() {
    let office = Office::start();
    let silent = office.start_silent_apache();
    let apache = RunningApp::start(&office.setup, "apache");
    let before = office.enter(&silent).await;
    // tokens then last 20 seconds, so Apache refreshes them with each request
    office.run("settings set sessions.idle=60s");
    let file = office.back_up();
    let after = office.enter(&apache).await;

    let office = office.restore(&file);
    office.assert_leaves(&silent, &before, "a restore").await;
    let said = office.run(&format!("user disable {ADA}"));
    office.assert_leaves(&apache, &after, "disabling her").await;
    // this version ignores a logout token without `sid` if the ID token had one
    assert!(
        said.contains(&format!("signed in to apache, {SILENT}\n")),
        "{said}"
    );
}
