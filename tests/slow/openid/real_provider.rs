//! Real provider: people sign in with their accounts at oidc-provider, in Chromium, and a service
//! uses their tokens.
//!
//! Each page of Sojourn comes from another node than the one before, and the leader dies while a
//! person is at the provider.

use std::net::TcpStream;
use std::process::Stdio;

use reqwest::{Method, StatusCode};
use serde_json::json;

use crate::clients;
use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::openid::ADA;
use crate::fixtures::processes::free_address;
use crate::harness::{PASSWORD, TestBrowser, body};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::process::site::Site;

const BOB: &str = "bob@example.com";
const SUBMIT: &str = "main form button[type=submit]";

/// Starts a provider at this address for a site.
fn start_provider(address: &str, site: &Site) -> Process {
    let (_, port) = address.rsplit_once(':').expect("split the address");
    let mut command = clients::command("openid_provider.cjs");
    command
        .arg(port)
        .arg(format!("{}/auth/corp/callback", site.front.url))
        .current_dir(crate::fixtures::clients::scripts());
    let process = command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .map(Process::killed_on_drop);
    let provider =
        process.unwrap_or_else(|e| panic!("{command:?}: {e}\nhint: tests/all installs it"));
    until("the provider listens", || {
        TcpStream::connect(address).is_ok()
    });
    provider
}

async fn enter_name(person: &BrowserWindow, name: &str) {
    person.fill("#name", name).await;
    person.press(SUBMIT).await;
}

/// Bob has an account here, and connects it with the one at the provider.
async fn connect_account(bob: &BrowserWindow) {
    bob.open("/login").await;
    bob.press("#with-corp").await;
    enter_name(bob, "bob").await;
    // the address alone proves nothing
    bob.fill("#signin-email", BOB).await;
    bob.fill("#signin-password", PASSWORD).await;
    bob.press(SUBMIT).await;
    assert_eq!(bob.path().await, "/auth/link");
    bob.press("#link").await;
    assert_eq!(bob.path().await, "/account/security?did=added");
    bob.press("#sign-out").await;
}

/// A service asks for the provider's token of this person, and uses it there. Returns the person's
/// subject.
async fn use_provider_token(site: &Site, person: &BrowserWindow, issuer: &str) -> String {
    let added = site.setups[0].json(&[
        "app",
        "add",
        "shop",
        "--prefix",
        "shop:",
        "--may-read-tokens",
    ]);
    let password = added["password"].as_str().expect("read the app's password");
    let mut browser = TestBrowser::at(&site.nodes[0].url);
    browser.cookies = person.cookies().await;
    let path = "/api/v1/session/provider-token";
    let refused = browser
        .request(Method::POST, path)
        .send()
        .await
        .expect("send the request");
    assert_eq!(
        refused.status(),
        StatusCode::UNAUTHORIZED,
        "a browser got the token"
    );
    let request = browser
        .request(Method::POST, path)
        .basic_auth("shop", Some(password));
    let response = request.send().await.expect("send the request");
    assert_eq!(response.status(), StatusCode::OK);
    let token = body(response).await["access_token"]
        .as_str()
        .expect("read the token")
        .to_owned();
    let request = TestBrowser::at(issuer)
        .request(Method::GET, "/me")
        .bearer_auth(token);
    let user = body(request.send().await.expect("send the request")).await;
    user["sub"].as_str().expect("read the subject").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn people_sign_in_with_accounts_elsewhere() {
    let chromium = Chromium::start().await;
    let address = free_address();
    let issuer = address.replace("127.0.0.1", "http://localhost");
    let file = format!(
        "[providers.corp]\nissuer = '{issuer}'\nclient_id = 'sojourn'\nclient_secret = 'keyboard cat'\n\
         groups_claim = 'groups'\nkeep_tokens = true\n"
    );
    let mut site = Site::start(|setup| {
        std::fs::write(setup.file("sojourn.toml"), &file).expect("write the settings");
        setup.with("SOJOURN_USERS_AUTO_APPROVE", "true")
    })
    .await;
    let _provider = start_provider(&address, &site);

    let ada = chromium.browser_at(&site.front.url, JavaScript::On).await;
    ada.open("/login").await;
    ada.press("#with-corp").await;
    site.kill_leader();
    enter_name(&ada, "ada").await;
    assert_eq!(ada.path().await, "/home");
    let account = site.setups[0].json(&["user", "show", ADA]);
    assert_eq!(
        (&account["verified"], &account["groups"]),
        (&json!(true), &json!(["corp:staff"]))
    );
    // each token expires at once, so the node gets a new one for the service
    assert_eq!(use_provider_token(&site, &ada, &issuer).await, "ada");
    ada.close().await;

    let added = site.setups[0].run_with(
        &["user", "add", BOB, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let bob = chromium.browser_at(&site.front.url, JavaScript::On).await;
    connect_account(&bob).await;
    bob.open("/login").await;
    bob.press("#with-corp").await;
    enter_name(&bob, "bob").await;
    assert_eq!(bob.path().await, "/home");
    bob.open("/account").await;
    assert_eq!(bob.value("#email-email").await, BOB);
    bob.close().await;
}
