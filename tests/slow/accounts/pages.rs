//! Pages: each page in Chromium, as wide as a phone and as a desktop screen, light and dark.
//!
//! axe-core looks for what hinders people who cannot see well or use a mouse. Nothing may be wider
//! than the window, and the console must stay empty. With `TEST_SCREENSHOTS=DIRECTORY`, all
//! variants are saved there, for people to look at.

use serde_json::json;
use sojourn_control::protocol::{Password, Profile, UserAddRequest};
use sojourn_control::{ControlResponse, UserRequest};

use crate::fixtures::accounts::{ADA, PUBLIC_URL, verify_password};
use crate::fixtures::chromium::Chromium;
use crate::fixtures::devices::{AuthenticatorApp, Passkey};
use crate::fixtures::page_check::PageCheck;
use crate::fixtures::redis::app_sessions::{find_rows, save, session_of};
use crate::harness::{PASSWORD, TestMailbox, TestNode};

const BOB: &str = "bob@example.com";
const SUBMIT: &str = "main form button[type=submit]";
/// Two apps, so that the start page is not empty.
const RULES: &str = "access = [{ host = 'wiki.example.com' }, { host = 'shop.example.com' }, \
                     { host = 'shop.example.com', path = '/', methods = ['POST'], factor = 2, max_age = '15m', \
                     networks = ['10.0.0.0/8'], keys = true }]";

/// A site that sends mail, with an approved account for Ada.
async fn site() -> (TestNode, TestMailbox) {
    let mailbox = TestMailbox::start().await;
    let settings = [
        ("public_url", PUBLIC_URL),
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
        ("web.demo", "false"),
        ("branding.support", "help@example.com"),
        ("branding.privacy", "https://example.com/privacy"),
    ];
    let node = TestNode::with_file(RULES, &settings).await;
    node.add_account(ADA).await;
    (node, mailbox)
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_for_guests_are_accessible() {
    let chromium = Chromium::start().await;
    let (node, mailbox) = site().await;
    let mut pages = PageCheck::start(&chromium, &node).await;
    node.visitor().form("/signup", &[("email", BOB)]).await;
    let sign_up = mailbox.receive(BOB, "Create your account").await;
    let invitation = match node.ask(UserRequest::invite(BOB.into(), false)).await {
        Ok(ControlResponse::Invited(invitation)) => invitation.link.url.replace(PUBLIC_URL, ""),
        other => panic!("the user was not invited: {other:?}"),
    };
    let first_admin = node.first_admin_path();
    pages
        .open_all(&[
            ("sign-in", "/login?next=/account"),
            ("sign-in-refused", "/login?failed"),
            ("sign-up", "/signup"),
            ("verify-email", "/verify-email"),
            ("new-account", sign_up.path()),
            ("invitation", invitation.as_str()),
            ("first-admin", first_admin.as_str()),
            ("invalid-link", "/verify/x"),
            ("not-found", "/nothing"),
            ("recover", "/recover"),
        ])
        .await;
    pages.window.fill("#mail-email", BOB).await;
    pages.window.press(SUBMIT).await;
    pages.check("mail-sent").await;
    pages.finish().await;

    let demo = TestNode::with(&[("users.signup", "closed")]).await;
    let mut pages = PageCheck::start(&chromium, &demo).await;
    pages
        .open_all(&[
            ("demo", "/"),
            ("sign-up-closed", "/signup"),
            ("recover-without-mail", "/recover"),
        ])
        .await;
    pages.take_cookies(&demo.approved(ADA).await).await;
    pages
        .open_all(&[("demo-signed-in", "/"), ("demo-home", "/home")])
        .await;
    pages.finish().await;
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_for_users_are_accessible() {
    let chromium = Chromium::start().await;
    let (node, mailbox) = site().await;
    let mut pages = PageCheck::start(&chromium, &node).await;
    let mut ada = node.person_again(ADA).await;
    pages.take_cookies(&ada).await;
    pages
        .open_all(&[("passkey-offer", "/account/security/offer")])
        .await;
    let (app, _) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    // the next factor makes this link invalid
    mailbox
        .receive(ADA, "Confirm your new authenticator app")
        .await;
    Passkey::add(&mut ada).await;
    let confirmation = mailbox.receive(ADA, "Confirm your new passkey").await;
    pages.take_cookies(&ada).await;
    pages
        .open_all(&[
            ("apps", "/"),
            ("account", "/account?did=names"),
            ("security-unconfirmed", "/account/security"),
            ("new-app", "/account/security/app"),
            ("new-passkey", "/account/security/passkey"),
            ("sessions", "/account/sessions"),
            ("confirm", "/account/confirm"),
            ("enter-unconfirmed", "/enter?factor=2"),
            ("sign-out", "/logout"),
            ("tokens", "/account/tokens"),
        ])
        .await;
    pages.window.fill("#token-name", "laptop").await;
    pages
        .window
        .press("form[action='/account/tokens'] button[type=submit]")
        .await;
    pages.check("new-token").await;
    pages
        .open_all(&[("confirm-link", confirmation.path())])
        .await;
    node.pass(30);
    pages
        .window
        .fill("#confirm-code", &app.code(node.wall_ms()))
        .await;
    pages.window.press(SUBMIT).await;
    pages.check("security").await;
    pages
        .open_all(&[
            ("security-lost-device", "/account/security?did=recovery"),
            ("security-leading-on", "/account/security?next=/"),
        ])
        .await;
    pages
        .window
        .tick("details:has([action='/account/security/codes']) summary")
        .await;
    pages
        .window
        .press("[action='/account/security/codes'] button.sure")
        .await;
    pages.check("recovery-codes").await;
    check_device_pages(&mut pages, &node).await;

    pages
        .take_cookies(&verify_password(node.visitor()).await)
        .await;
    pages
        .open_all(&[
            ("second-factor", "/login/verify"),
            ("recovery-code", "/login/verify?use=recovery"),
        ])
        .await;
    node.visitor().form("/recover", &[("email", ADA)]).await;
    let recovery = mailbox.receive(ADA, "Choose a new password").await;
    let with_passkey = format!("{}?with=passkey", recovery.path());
    pages
        .open_all(&[
            ("new-password", recovery.path()),
            ("new-password-passkey", with_passkey.as_str()),
        ])
        .await;
    check_pages_of_others(&mut pages, &node, &mailbox).await;
    pages.finish().await;
}

/// Signs a device in, after one wrong code.
async fn check_device_pages(pages: &mut PageCheck, node: &TestNode) {
    node.done(&["app", "add", "deploy", "--native", "--device"])
        .await;
    let request = [
        ("client_id", "deploy"),
        ("scope", "openid email offline_access"),
    ];
    let codes = crate::harness::body(node.visitor().form("/oauth/device", &request).await).await;
    let code = codes["user_code"].as_str().expect("read the code");
    pages.window.open("/device").await;
    for (typed, page) in [("wrong", "device-code"), (code, "device-consent")] {
        pages.window.fill("#device-code", typed).await;
        pages.window.press(SUBMIT).await;
        pages.check(page).await;
    }
    pages.window.press("#allow").await;
    pages.check("device-allowed").await;
}

/// An app with values of its own, and a page that is exempt from one of them.
async fn check_pages_of_an_app(pages: &mut PageCheck, node: &TestNode) {
    for command in [
        "app add docs --url https://docs.example.com --allow staff --factor 2",
        "settings allow docs.example.com/api --groups staff",
    ] {
        node.done(&command.split(' ').collect::<Vec<_>>()).await;
    }
    pages
        .open_all(&[("admin-app-access", "/admin/app?name=docs&tab=access")])
        .await;
}

/// The pages of an admin, and of someone who waits for approval.
async fn check_pages_of_others(pages: &mut PageCheck, node: &TestNode, mailbox: &TestMailbox) {
    let email = "root@example.com".to_owned();
    let password = Some(Password(PASSWORD.to_owned()));
    let admin = UserAddRequest {
        email,
        profile: Profile::with_names("Grace", ""),
        admin: true,
        password,
        ..UserAddRequest::default()
    };
    node.ask(UserRequest::Add(admin))
        .await
        .expect("add an admin");
    let mut bob = node.visitor();
    bob.sign_up_by_mail(mailbox, BOB).await;
    pages
        .take_cookies(&node.person_again("root@example.com").await)
        .await;
    for (email, admin) in [
        ("new@example.com", false),
        ("second-admin@example.com", true),
    ] {
        let invited = node.ask(UserRequest::invite(email.into(), admin)).await;
        invited.expect("invite somebody");
    }
    pages
        .open_all(&[
            ("admin-groups", "/admin/groups"),
            ("admin-app-new", "/admin/apps/new?kind=proxy"),
            ("admin-rule", "/admin/access/rule"),
            ("admin-access", "/admin/access?url=wiki.example.com"),
            ("admin-mail", "/admin/settings/mail"),
            ("admin-system", "/admin/system"),
            ("admin-rule-conditions", "/admin/access/rule?door=POST%20shop.example.com"),
            ("admin-check-conditions", "/admin/access?person=ada@example.com&url=shop.example.com&method=POST&from=192.0.2.1"),
            ("admin-settings", "/admin/settings"),
            ("admin-https", "/admin/settings/acme"),
            ("admin-languages", "/admin/settings/languages"),
            ("admin-texts", "/admin/settings/texts?q=forgot"),
            ("admin-text", "/admin/settings/texts?name=signin-no-match"),
            ("admin-providers", "/admin/settings/providers"),
            ("admin-provider-new", "/admin/settings/providers?kind=google"),
            ("admin-directory", "/admin/directory"),
            ("admin-branding", "/admin/settings/branding"),
            ("admin-invite", "/admin/invite"),
            ("admin-invitations", "/admin/invitations"),
            ("admin-import", "/admin/import"),
            ("admin-approve", "/admin/approve"),
            ("admin-activity", "/admin/activity"),
            ("admin-access", "/admin/access"),
            ("admin-apps", "/admin/apps"),
            ("admin-mail", "/admin/settings/mail"),
            ("admin-changes", "/admin/changes"),
            ("admin-system", "/admin/system"),
            ("admin-setup-sign-in", "/admin?setup=sign-in"),
            ("admin-setup", "/admin?setup=store"),
        ])
        .await;
    pages.window.press("#setup footer button").await;
    pages.check("admin").await;
    pages.open_all(&[("admin-people", "/admin/people")]).await;
    pages.window.press("main a[href^='/admin/users?']").await;
    pages.check("admin-account").await;
    pages.window.open("/admin/settings/activity").await;
    for (width, current) in [(390, "summary strong"), (1280, "> ul [aria-current]")] {
        pages.window.resize(width, 800).await;
        let script = format!(
            "const it = document.querySelector('.sections {current}'), box = it.getBoundingClientRect();
            return it.contains(document.elementFromPoint(box.right - 9, box.top + 9)) && it.textContent"
        );
        assert_eq!(pages.window.run(&script).await, "Audit log", "at {width}");
    }
    pages.window.open("/admin/access/rule").await;
    pages
        .window
        .fill("#rule-place", "wiki.example.com/public")
        .await;
    pages.window.tick("#rule-public").await;
    pages.window.press(SUBMIT).await;
    assert_eq!(pages.window.count("[name=consent]").await, 1);
    pages.check("admin-consent").await;
    check_pages_of_an_app(pages, node).await;
    pages.take_cookies(&bob).await;
    pages
        .open_all(&[
            ("waiting", "/waiting"),
            ("enter", "/enter?factor=2"),
            ("account-waiting", "/account"),
        ])
        .await;
    pages
        .window
        .tick("details:has([action='/account/delete']) summary")
        .await;
    pages
        .window
        .press("[action='/account/delete'] button.sure")
        .await;
    pages.check("deleted").await;
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_of_keys_and_guest_links_are_accessible() {
    let chromium = Chromium::start().await;
    let rules = "access = [{ host = 'photos.example.com', keys = true, passes = true }]";
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.redirect_domains", "photos.example.com"),
    ];
    let node = TestNode::with_file(rules, &settings).await;
    node.add_account(ADA).await;
    let album = "https://photos.example.com/2026";
    let link = node.done(&["pass", "add", ADA, album, "--uses", "1"]).await;
    let link = link.trim().replace(PUBLIC_URL, "");
    let mut pages = PageCheck::start(&chromium, &node).await;
    pages
        .open_all(&[("guest-link", &link), ("guest-link-invalid", "/pass/x")])
        .await;
    node.visitor().form(&link, &[]).await;
    pages.open_all(&[("guest-link-used", &link)]).await;

    pages.take_cookies(&node.person_again(ADA).await).await;
    pages.open_all(&[("key-form", "/account/tokens/key")]).await;
    pages.window.fill("#key-only", "photos.example.com").await;
    pages.window.fill("#key-name", "My phone").await;
    pages.window.press(SUBMIT).await;
    pages.check("new-key").await;
    pages
        .open_all(&[("guest-link-form", "/account/tokens/guest-link")])
        .await;
    pages.window.fill("#link-url", album).await;
    pages.window.fill("#link-also", "/assets").await;
    pages.window.press(SUBMIT).await;
    pages.check("new-guest-link").await;
    pages.finish().await;
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_of_findings_and_imports_are_accessible() {
    let chromium = Chromium::start().await;
    let node = TestNode::with(&[
        ("public_url", PUBLIC_URL),
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "16MiB"),
    ])
    .await;
    node.add_account(ADA).await;
    for command in [
        "user admin ada@example.com",
        "app add payroll --prefix sess: --url https://payroll.example.com --allow staff",
        "app add wiki --url https://wiki.example.com --allow staff",
    ] {
        node.done(&Vec::from_iter(command.split(' '))).await;
    }
    let (_, mut shop) = crate::fixtures::redis::connect_new_app(&node, "shop").await;
    shop.run(&["SET", "shop:cart", &"x".repeat(900_000)]).await;
    save(&mut shop, "shop:a", &session_of("17")).await;
    let mut ada = node.person_again(ADA).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    let mut ada = node.visitor();
    passkey.sign_in(&mut ada).await;
    ada.post("/api/v1/second-step", &json!({"demanded": false}))
        .await;
    let (handle, at) = find_rows(&ada.page("/admin/sessions?q=17").await.1).remove(0);
    let mut pages = PageCheck::start(&chromium, &node).await;
    pages.take_cookies(&ada).await;
    pages
        .open_all(&[
            ("admin-setup-passkey", "/admin"),
            ("admin-apps-enforcers", "/admin/apps"),
            ("admin-app-new-redis", "/admin/apps/new?kind=redis"),
            ("admin-app-shared", "/admin/app?name=payroll&tab=connect"),
            ("admin-app-decides", "/admin/app?name=payroll&tab=access"),
            (
                "admin-check-app-decides",
                "/admin/access?person=ada&url=payroll",
            ),
            ("admin-session-store", "/admin/system"),
            ("admin-sessions", "/admin/sessions"),
            (
                "admin-sessions-sorted",
                "/admin/sessions?app=shop&sort=largest",
            ),
            ("admin-sessions-of-user", "/admin/sessions?q=17"),
            (
                "admin-session",
                &format!("/admin/session?handle={handle}&at={at}"),
            ),
            ("admin-app-sessions", "/admin/app?name=shop&tab=sessions"),
            (
                "admin-app-no-sessions",
                "/admin/app?name=payroll&tab=sessions",
            ),
        ])
        .await;
    check_import_pages(&mut pages).await;

    pages.window.open("/admin/settings/web").await;
    pages
        .window
        .fill("[name=public_url]", "http://id.localhost:3000")
        .await;
    pages.window.press(SUBMIT).await;
    pages.check("admin-findings").await;
    pages.window.press(SUBMIT).await;
    assert_eq!(pages.window.text("#trial a").await, "Open the new URL");
    pages.check("admin-url-on-trial").await;
    pages.finish().await;
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_of_a_session_store_are_accessible() {
    let chromium = Chromium::start().await;
    let node = TestNode::with(&[("public_url", PUBLIC_URL), ("redis.listen", "127.0.0.1:0")]).await;
    node.add_account(ADA).await;
    node.done(&["user", "admin", ADA]).await;
    let ada = node.person_again(ADA).await;
    let mut pages = PageCheck::start(&chromium, &node).await;
    pages.take_cookies(&ada).await;
    pages.open_all(&[("admin-store-new", "/admin")]).await;
    let url = crate::fixtures::redis::add_namespace(&node, "shop").await;
    let mut shop = crate::fixtures::redis::connect_to(&url).await;
    save(&mut shop, "sess:a", &session_of("17")).await;
    pages
        .open_all(&[
            ("admin-store-apps", "/admin/apps"),
            ("admin-store-setup", "/admin"),
        ])
        .await;
    pages.window.press("#setup footer button").await;
    pages.check("admin-store").await;
    pages.finish().await;
}

/// The choices of columns, statuses and passwords, and their previews.
async fn check_import_pages(pages: &mut PageCheck) {
    const CHOOSE_FILE: &str = r"
        const rows = 'email,status,groups,Desk\nkim@example.com,Member,Geschäftsführung,B 12\n'
            + 'lee@example.com,On Leave,staff,C 4\nmax@example.com,Deactivated,staff,';
        const transfer = new DataTransfer();
        transfer.items.add(new File([rows], 'people.csv'));
        document.querySelector('[type=file]').files = transfer.files;";
    const CHOOSE_ACTIVE: &str =
        "document.querySelectorAll('[name^=meaning]').forEach(list => list.value = 'active')";
    pages.window.open("/admin/import").await;
    for (script, name) in [
        (CHOOSE_FILE, "admin-import-choices"),
        (CHOOSE_ACTIVE, "admin-import-preview"),
    ] {
        pages.window.run(script).await;
        pages.window.press(SUBMIT).await;
        pages.check(name).await;
    }
    assert_eq!(pages.window.text("#count-new").await, "2");

    const CHOOSE_FILE_WITH_FACTORS: &str = r"
        const rows = 'email,password,otp_required_for_login,must_change_password\n'
            + 'kim@example.com,{noop}secret,t,f\nlee@example.com,{noop}secret,f,t';
        const transfer = new DataTransfer();
        transfer.items.add(new File([rows], 'users.csv'));
        document.querySelector('[type=file]').files = transfer.files;";
    const CHOOSE_DROP: &str = "document.querySelector('[value=drop]').checked = true";
    pages.window.open("/admin/import").await;
    for (script, name) in [
        (CHOOSE_FILE_WITH_FACTORS, "admin-import-passwords"),
        (CHOOSE_DROP, "admin-import-without-passwords"),
    ] {
        pages.window.run(script).await;
        pages.window.press(SUBMIT).await;
        pages.check(name).await;
    }
}
