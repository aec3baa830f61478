//! One sign-out: ends the session on our pages, for a proxy, in an Express app on the Redis port
//! and in OpenID apps.
//!
//! It does not matter where the person signs out.

use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode, Url};

use super::real_apps::{RunningApp, add_ada};
use crate::clients::examples::{ExampleService, SECRET};
use crate::fixtures::openid::ADA;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::NodeProcess;
use crate::harness::{PASSWORD, TestBrowser, eventually};

/// A node, and services of each kind.
struct Services {
    node: NodeProcess,
    /// Uses the Redis port.
    express: ExampleService,
    /// These use OpenID Connect.
    apache: RunningApp,
    shop: RunningApp,
    notes: RunningApp,
}

impl Services {
    /// Where this browser counts as signed in. `notes` is missing, because it does not listen for
    /// the end of sessions.
    async fn find_signed_in(&self, browser: &TestBrowser) -> Vec<&'static str> {
        let browser = browser.clone().a_while_later();
        let check = browser.request(Method::GET, "/api/authz/forward-auth");
        let check = check
            .header("x-forwarded-method", "GET")
            .header("x-forwarded-proto", "https");
        let check = check
            .header("x-forwarded-host", "app.example.com")
            .header("x-forwarded-uri", "/");
        let proxy = check.send().await.expect("send the request").status();
        let opens = async |app: &RunningApp| {
            browser.at_url(&app.url).get("/").await.status() == StatusCode::OK
        };
        let answers = [
            ("our pages", browser.clone().is_signed_in().await),
            ("a proxy", proxy == StatusCode::OK),
            ("Express", self.express.session_of(&browser).await.is_some()),
            ("Apache", opens(&self.apache).await),
            ("shop", opens(&self.shop).await),
        ];
        answers
            .into_iter()
            .filter(|(_, is_signed_in)| *is_signed_in)
            .map(|(name, _)| name)
            .collect()
    }

    /// Signs Ada out at one of the services.
    async fn sign_out(&self, ada: &mut TestBrowser, service: &str) {
        let apache = &self.apache.url;
        let notes = &self.notes.url;
        match service {
            "our pages" => assert_eq!(
                ada.form("/logout", &[]).await.status(),
                StatusCode::SEE_OTHER
            ),
            "Express" => self.express.send_form(ada, "/logout", &[]).await,
            "Apache" => _ = open(ada, &format!("{apache}/callback?logout={apache}/")).await,
            "shop" => _ = open(ada, &format!("{}/logout", self.shop.url)).await,
            _ => {
                let response = ada.at_url(notes).form("/logout", &[]).await;
                open(
                    ada,
                    response.headers()[LOCATION]
                        .to_str()
                        .expect("read the address"),
                )
                .await;
            }
        }
    }
}

/// Opens an address and follows all redirects. Returns the last address.
pub async fn open(browser: &mut TestBrowser, url: &str) -> Url {
    let mut url = Url::parse(url).expect("parse the address");
    for _ in 0..10 {
        let mut there = browser.at_url(&url.origin().ascii_serialization());
        let response = there
            .get(&format!(
                "{}?{}",
                url.path(),
                url.query().unwrap_or_default()
            ))
            .await;
        browser.cookies = there.cookies;
        let Some(target) = response.headers().get(LOCATION) else {
            return url;
        };
        url = url
            .join(target.to_str().expect("read the address"))
            .expect("parse the address");
    }
    panic!("too many redirects: {url}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn one_sign_out_ends_everything() {
    let redis = free_address();
    let setup = place()
        .with("SOJOURN_REDIS_LISTEN", &redis)
        .with("SOJOURN_SESSIONS_SECRETS", SECRET);
    let node = setup.start();
    add_ada(&setup);
    setup.done(&["settings", "allow", "app.example.com", "--everyone"]);
    let added = setup.json(&["app", "add", "express", "--prefix", "sess:", "--own-form"]);
    let credentials = format!(
        "express:{}",
        added["password"].as_str().expect("read the app's password")
    );
    let express = ExampleService::express(&node, &format!("redis://{credentials}@{redis}"));
    let shop = RunningApp::example(&setup, "openid_express.mjs");
    let notes = RunningApp::example(&setup, "venv openid_flask.py");
    let services = Services {
        node,
        express,
        apache: RunningApp::start(&setup, "apache"),
        shop,
        notes,
    };
    for service in ["our pages", "Express", "Apache", "shop", "notes"] {
        let mut ada = services.node.visitor();
        assert_eq!(ada.sign_in(ADA, PASSWORD).await.status(), StatusCode::OK);
        for app in [&services.apache, &services.shop, &services.notes] {
            let page = open(&mut ada, &app.url).await;
            assert!(page.as_str().starts_with(&app.url), "{page}");
        }
        let all = ["our pages", "a proxy", "Express", "Apache", "shop"];
        assert_eq!(services.find_signed_in(&ada).await, all);
        let old = ada.clone();
        services.sign_out(&mut ada, service).await;
        let is_over = async || services.find_signed_in(&old).await.is_empty();
        eventually(&format!("a sign-out at {service} ends everything"), is_over).await;
    }
}
