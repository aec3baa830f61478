//! People: a person with a real browser and a phone, a company's mail server, and three nodes.
//!
//! Each page comes from another node than the one before.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::json;
use tempfile::TempDir;

use crate::clients;
use crate::fixtures::accounts::{ADA, machine_time_ms};
use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::devices::{AuthenticatorApp, STEP_MS};
use crate::harness::program::NodeSetup;
use crate::harness::{PASSWORD, TestMailbox};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::process::site::Site;

const NEW: &str = "another horse battery";
const SUBMIT: &str = "main form button[type=submit]";

/// aiosmtpd, which demands TLS and a login as a company's server does. It is killed when this is
/// dropped.
struct MailServer {
    _process: Process,
    mailbox: TestMailbox,
    /// The file with the certificate of the server, which no public authority has signed.
    certificate: String,
    _dir: TempDir,
}

impl MailServer {
    fn start() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()])
            .expect("create the certificate");
        let pem = [
            ("cert.pem", certified.cert.pem()),
            ("key.pem", certified.signing_key.serialize_pem()),
        ];
        let [certificate, key] = pem.map(|(name, content)| {
            let path = dir.path().join(name);
            std::fs::write(&path, content).expect("write a file for TLS");
            path.display().to_string()
        });
        let mut command = clients::command("venv smtp_server.py");
        command
            .args([&certificate, &key, "id", "secret"])
            .current_dir(crate::fixtures::clients::scripts());
        let process = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .map(Process::killed_on_drop);
        let mut process =
            process.unwrap_or_else(|e| panic!("{command:?}: {e}\nhint: tests/all installs it"));
        let mut lines = BufReader::new(process.stdout.take().expect("take the output"))
            .lines()
            .map_while(Result::ok);
        let port = lines.next().expect("read the port of the mail server");
        let mailbox =
            TestMailbox::of_server(format!("smtp://id:secret@localhost:{port}?tls=required"));
        let receiver = mailbox.clone();
        std::thread::spawn(move || {
            lines.for_each(|line| {
                receiver.deliver(serde_json::from_str(&line).expect("parse a mail"))
            });
        });
        Self {
            _process: process,
            mailbox,
            certificate,
            _dir: dir,
        }
    }
}

/// Three nodes that send mail.
async fn start_site(mail: &MailServer) -> Site {
    Site::start(|setup| {
        setup
            .with("SOJOURN_USERS_AUTO_APPROVE", "true")
            .with("SOJOURN_MAIL_SMTP", &mail.mailbox.url)
            .with("SOJOURN_MAIL_FROM", "Example <id@example.com>")
            .with("SOJOURN_OUTBOUND_CA_FILE", &mail.certificate)
    })
    .await
}

async fn sign_up(ada: &BrowserWindow, mailbox: &TestMailbox) {
    ada.open("/signup").await;
    ada.fill("#mail-email", ADA).await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.text("h1").await, "Check your inbox");
    ada.open(mailbox.receive(ADA, "Create your account").await.path())
        .await;
    ada.fill("#account-first_name", "Ada").await;
    ada.fill("#account-password", PASSWORD).await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.path().await, "/home");
}

async fn enter_password(ada: &BrowserWindow, password: &str) {
    ada.open("/login").await;
    ada.fill("#signin-email", ADA).await;
    ada.fill("#signin-password", password).await;
    ada.press(SUBMIT).await;
}

/// Adds an authenticator app and confirms it by mail. Returns the recovery codes, too.
async fn add_app(ada: &BrowserWindow, mailbox: &TestMailbox) -> (AuthenticatorApp, Vec<String>) {
    ada.open("/account/security").await;
    ada.press("#add-app").await;
    let app = AuthenticatorApp::new(&ada.text("#app-secret").await);
    ada.fill("#app-code", &app.code(machine_time_ms())).await;
    ada.press(SUBMIT).await;
    let codes = ada.text("#recovery-codes").await;
    let codes: Vec<String> = codes
        .split_whitespace()
        .filter(|word| word.len() == 11)
        .map(str::to_owned)
        .collect();
    assert_eq!(codes.len(), 10, "{codes:?}");
    let mail = mailbox
        .receive(ADA, "Confirm your new authenticator app")
        .await;
    ada.open(mail.path()).await;
    ada.fill("#confirm-code", &codes[1]).await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.path().await, "/account/security?did=confirmed");
    (app, codes)
}

/// Connects a phone that agrees to every request for a passkey, and adds one. Returns the id of the
/// phone.
async fn add_phone(ada: &BrowserWindow) -> String {
    ada.call_devtools("WebAuthn.enable", json!({})).await;
    let options = json!({
        "protocol": "ctap2",
        "transport": "internal",
        "hasResidentKey": true,
        "hasUserVerification": true,
        "isUserVerified": true,
        "automaticPresenceSimulation": true,
    });
    let phone = ada
        .call_devtools(
            "WebAuthn.addVirtualAuthenticator",
            json!({"options": options}),
        )
        .await;
    ada.open("/account/security").await;
    ada.press("#add-passkey").await;
    ada.fill("#passkey-name", "Phone").await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.path().await, "/account/security?did=added");
    phone["authenticatorId"]
        .as_str()
        .expect("read the id of the phone")
        .to_owned()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn person_survives_loss_of_leader_and_phone() {
    let chromium = Chromium::start().await;
    let mail = MailServer::start();
    let mut site = start_site(&mail).await;
    let ada = chromium.browser_at(&site.front.url, JavaScript::On).await;
    sign_up(&ada, &mail.mailbox).await;
    assert_eq!(
        site.setups[0].json(&["user", "show", ADA])["verified"],
        true
    );

    // in a session that began by a mailed link, a factor would need no mail
    ada.press("#sign-out").await;
    enter_password(&ada, PASSWORD).await;
    let (app, codes) = add_app(&ada, &mail.mailbox).await;
    ada.press("#sign-out").await;
    enter_password(&ada, PASSWORD).await;
    assert_eq!(ada.path().await, "/login/verify");
    site.kill_leader();
    ada.fill("#verify-code", &app.code(machine_time_ms() + STEP_MS))
        .await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.path().await, "/home");

    let phone = add_phone(&ada).await;
    ada.press("#sign-out").await;
    ada.open("/login").await;
    // the browser offers the passkey by itself, and the phone agrees
    ada.wait_for_path("/home").await;
    ada.press("#sign-out").await;

    ada.call_devtools(
        "WebAuthn.removeVirtualAuthenticator",
        json!({"authenticatorId": phone}),
    )
    .await;
    ada.open("/login").await;
    ada.press("a[href='/recover']").await;
    ada.fill("#mail-email", ADA).await;
    ada.press(SUBMIT).await;
    ada.open(
        mail.mailbox
            .receive(ADA, "Choose a new password")
            .await
            .path(),
    )
    .await;
    ada.fill("#recover-password", NEW).await;
    ada.fill("#recover-code", &codes[0]).await;
    ada.press(SUBMIT).await;
    assert_eq!(ada.path().await, "/account/security?did=recovered");
    assert_eq!(
        ada.count("form[action$='/remove']").await,
        0,
        "the lost devices are removed"
    );
    for notice in ["A recovery code was used", "Your password at"] {
        mail.mailbox.receive(ADA, notice).await;
    }
    ada.press("#sign-out").await;
    enter_password(&ada, NEW).await;
    assert_eq!(ada.path().await, "/home");
    ada.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn unknown_mail_server_gets_no_mail() {
    let mail = MailServer::start();
    // without `outbound.ca_file`, its certificate proves nothing
    let setup = NodeSetup::new().with("SOJOURN_MAIL_SMTP", &mail.mailbox.url);
    let setup = setup.with("SOJOURN_MAIL_FROM", "id@example.com");
    let node = setup.start();
    let added = setup.run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    node.visitor().form("/recover", &[("email", ADA)]).await;
    until("the node refuses the mail server", || {
        node.log().contains("the mail server cannot be used")
    });
    assert_eq!(mail.mailbox.count(), 0);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        200,
        "people can sign in without mail"
    );
}
