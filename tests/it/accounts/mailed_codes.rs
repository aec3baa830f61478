//! Mailed codes: where, how long and how often the code beside a link counts.

use reqwest::{Response, StatusCode};
use sojourn_base::limits::CLIENT_MAIL_CODE_ATTEMPTS;

use super::{location, node_with_mail, nodes_with_mail};
use crate::fixtures::accounts::ADA;
use crate::fixtures::devices::Passkey;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, body};

const BOB: &str = "bob@example.com";
const NEW: &str = "another horse battery";

/// Asks for a new password. Returns the path of the link, and the code.
async fn ask_to_recover(browser: &mut TestBrowser, mailbox: &TestMailbox) -> (String, String) {
    let asked = browser.form("/recover", &[("email", ADA)]).await;
    assert_eq!(asked.status(), StatusCode::OK);
    let mail = mailbox.receive(ADA, "Choose").await;
    let code = mail.code().expect("find the code");
    (mail.path().to_owned(), code.to_owned())
}

async fn enter(browser: &mut TestBrowser, code: &str) -> Response {
    browser.form("/code", &[("code", code)]).await
}

/// Another code of the same length.
fn wrong(code: &str) -> String {
    let first = if code.starts_with('0') { '1' } else { '0' };
    format!("{first}{}", &code[1..])
}

async fn assert_refused(browser: &mut TestBrowser, code: &str, status: u16, why: &str) {
    let refused = enter(browser, code).await;
    assert_eq!(refused.status(), status, "{why}");
    let page = refused.text().await.expect("read the page");
    assert!(page.contains(why), "{page}");
}

#[tokio::test]
async fn code_continues_on_any_node() {
    let (cluster, mailbox) = nodes_with_mail(3, &[]).await;
    let mut ada = cluster.nodes[1].visitor();
    ada.form("/signup", &[("email", ADA)]).await;
    let mail = mailbox.receive(ADA, "Create your account").await;
    let code = mail.code().expect("find the code");
    assert_eq!(code.len(), 6);
    let mut ada = ada.moved_to(&cluster.nodes[2]);
    let typed = format!("{} {}", &code[..3], &code[3..]);
    let form = location(&enter(&mut ada, &typed).await);
    assert!(!ada.is_signed_in().await);
    let mut ada = ada.moved_to(&cluster.nodes[0]);
    let account = [("first_name", "Ada"), ("password", PASSWORD)];
    ada.form(&form, &account).await;
    assert!(ada.is_signed_in().await);
    let (status, _) = cluster.nodes[1].visitor().page(mail.path()).await;
    assert_eq!(status, StatusCode::NOT_FOUND, "link and code share one use");
}

#[tokio::test]
async fn code_counts_only_in_the_asking_browser() {
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    let mut ada = node.visitor();
    let (_, code) = ask_to_recover(&mut ada, &mailbox).await;
    assert_eq!(code.len(), 8, "a new password needs a longer code");
    let mut other = node.visitor();
    assert_eq!(enter(&mut other, &code).await.status(), StatusCode::GONE);
    ask_to_recover(&mut other, &mailbox).await;
    assert_refused(&mut other, &code, 422, "This code is wrong").await;
    assert!(location(&enter(&mut ada, &code).await).starts_with("/verify/"));
}

#[tokio::test]
async fn code_counts_only_for_its_own_mail() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    ada.form("/account/email", &[("email", BOB)]).await;
    let first = mailbox.receive(BOB, "").await;
    let changed = ada
        .form("/account/email", &[("email", "eve@example.com")])
        .await;
    assert_eq!(location(&changed), "/code");
    let second = mailbox.receive("eve@example.com", "").await;
    let code = second.code().expect("find the code");
    // one pair of codes in a million is equal
    if let Some(other) = first.code().filter(|other| *other != code) {
        assert_refused(&mut ada, other, 422, "This code is wrong").await;
    }
    let target = location(&enter(&mut ada, code).await);
    assert_eq!(target, "/account?did=address");
    let (_, page) = ada.page(&target).await;
    assert!(page.contains("was changed to eve@example.com"), "{page}");
}

#[tokio::test]
async fn code_expires_before_its_link() {
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    let mut ada = node.visitor();
    let (link, code) = ask_to_recover(&mut ada, &mailbox).await;
    node.pass(590);
    assert_eq!(enter(&mut ada, &code).await.status(), StatusCode::SEE_OTHER);
    node.pass(20);
    assert_refused(&mut ada, &code, 410, "This code no longer works").await;
    assert_eq!(ada.page(&link).await.0, StatusCode::OK);
}

#[tokio::test]
async fn wrong_codes_leave_only_the_links() {
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    let mut ada = node.visitor();
    for refusal in ["tried too often", "Too many wrong codes"] {
        let (_, code) = ask_to_recover(&mut ada, &mailbox).await;
        assert_refused(&mut ada, "123", 422, "Enter the 8 digits").await;
        for _ in 0..5 {
            assert_refused(&mut ada, &wrong(&code), 422, "This code is wrong").await;
        }
        assert_refused(&mut ada, &code, 429, refusal).await;
        node.pass(11 * 3_600);
    }
    let mut other = node.visitor().from([127, 0, 0, 2]);
    let (link, code) = ask_to_recover(&mut other, &mailbox).await;
    assert_refused(&mut other, &code, 429, "Too many wrong codes").await;
    assert_eq!(other.page(&link).await.0, StatusCode::OK);
    node.pass(14 * 3_600);
    let (_, code) = ask_to_recover(&mut ada, &mailbox).await;
    assert_eq!(enter(&mut ada, &code).await.status(), StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn wrong_codes_are_counted_for_the_client() {
    let (node, mailbox) = node_with_mail().await;
    let ask = async |browser: &mut TestBrowser, email: &str| {
        browser.form("/signup", &[("email", email)]).await;
        let mail = mailbox.receive(email, "Create your account").await;
        mail.code().expect("find the code").to_owned()
    };
    let mut guesser = node.visitor();
    for n in 0..CLIENT_MAIL_CODE_ATTEMPTS.free_attempts / 5 {
        // a right code is no guess, and clears none
        let code = ask(&mut guesser, &format!("own{n}@example.org")).await;
        assert_eq!(enter(&mut guesser, &code).await.status(), 303);
        let code = ask(&mut guesser, &format!("other{n}@example.com")).await;
        for _ in 0..5 {
            assert_refused(&mut guesser, &wrong(&code), 422, "This code is wrong").await;
        }
    }
    let code = ask(&mut guesser, BOB).await;
    assert_refused(&mut guesser, &code, 429, "Too many wrong codes").await;
    let mut ada = node.visitor().from([127, 0, 0, 2]);
    let code = ask(&mut ada, ADA).await;
    assert_eq!(enter(&mut ada, &code).await.status(), 303);
}

#[tokio::test]
async fn new_password_ends_earlier_codes() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.approved(ADA).await;
    let mut other = node.visitor();
    let (_, code) = ask_to_recover(&mut other, &mailbox).await;
    let change = [("current", PASSWORD), ("new", NEW)];
    let changed = ada.form("/account/password", &change).await;
    assert_eq!(changed.status(), StatusCode::SEE_OTHER);
    assert_refused(&mut other, &code, 422, "This code is wrong").await;
}

#[tokio::test]
async fn admins_and_unknown_addresses_get_no_code() {
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    node.add_account("eve@example.com").await;
    node.done(&["user", "admin", ADA]).await;
    let mut answers = Vec::new();
    for (email, has_code) in [(ADA, false), (BOB, false), ("eve@example.com", true)] {
        let mut browser = node.visitor();
        browser
            .form("/recover", &[("email", email), ("once", "a")])
            .await;
        let mail = mailbox.receive(email, "").await;
        assert_eq!(mail.code().is_some(), has_code, "{email}");
        let refused = enter(&mut browser, &wrong(mail.code().unwrap_or("00000000"))).await;
        let status = refused.status();
        let page = refused.text().await.expect("read the page");
        let lines = page.lines().filter(|line| !line.contains("name=\"once\""));
        answers.push((status, lines.collect::<String>().replace(email, "")));
    }
    assert!(answers.iter().all(|answer| *answer == answers[0]));
}

#[tokio::test]
async fn link_signs_in_no_other_browser() {
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    let mut first = node.visitor();
    first
        .form("/recover", &[("email", ADA), ("next", "/account")])
        .await;
    let mail = mailbox.receive(ADA, "Choose").await;
    let mut second = node.visitor();
    second.get(mail.path()).await;
    assert!(!second.is_signed_in().await);
    second.form(mail.path(), &[("password", NEW)]).await;
    assert!(second.is_signed_in().await);
    let late = enter(&mut first, mail.code().expect("find the code")).await;
    let page = late.text().await.expect("read the page");
    assert!(
        page.contains("This step is done") && page.contains("next=%2Faccount"),
        "{page}"
    );
    assert!(!first.is_signed_in().await);
}

#[tokio::test]
async fn form_that_arrives_thrice_sends_one_mail() {
    let (cluster, mailbox) = nodes_with_mail(3, &[]).await;
    let ask = async |at: usize, once: &str| {
        let mut browser = cluster.nodes[at].visitor();
        let asked = browser
            .form("/signup", &[("email", ADA), ("once", once)])
            .await;
        assert_eq!(asked.status(), StatusCode::OK);
        browser
    };
    let browsers = tokio::join!(ask(0, "tap"), ask(1, "tap"), ask(2, "tap"));
    let mail = mailbox.receive(ADA, "Create your account").await;
    // the browser keeps only one of the answers
    for mut browser in [browsers.0, browsers.1, browsers.2] {
        let entered = enter(&mut browser, mail.code().expect("find the code")).await;
        assert_eq!(entered.status(), StatusCode::SEE_OTHER);
    }
    // mails leave in the order of their requests
    cluster.pass(1_000);
    cluster.nodes[0]
        .visitor()
        .form("/signup", &[("email", BOB)])
        .await;
    mailbox.receive(BOB, "Create your account").await;
    assert_eq!(mailbox.count(), 0);
    ask(1, "send it again").await;
    mailbox.receive(ADA, "Create your account").await;
}

#[tokio::test]
async fn only_the_mailed_code_confirms_a_passkey() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.approved(ADA).await;
    node.pass(1);
    Passkey::add(&mut ada).await;
    let is_confirmed = async |browser: &mut TestBrowser| {
        body(browser.get("/api/v1/factors").await).await[0]["confirmed"] == true
    };
    let first = mailbox.receive(ADA, "Confirm").await;
    ada.form("/account/security/mail", &[]).await;
    let mail = mailbox.receive(ADA, "Confirm").await;
    assert_ne!(first.path(), mail.path());
    let code = mail.code().expect("find the code");
    let (_, page) = ada.page("/account/security").await;
    assert!(page.contains("mail-code"), "{page}");

    let mut thief = node.person_again(ADA).await;
    assert_eq!(enter(&mut thief, code).await.status(), StatusCode::GONE);
    thief.form("/account/security/mail", &[]).await;
    let unread = mailbox.receive(ADA, "Confirm").await;
    let guess = wrong(unread.code().expect("find the code"));
    assert_refused(&mut thief, &guess, 422, "This code is wrong").await;
    assert!(!is_confirmed(&mut thief).await);

    let question = location(&enter(&mut ada, code).await);
    ada.form(&question, &[]).await;
    assert!(is_confirmed(&mut ada).await);
    assert!(!thief.is_signed_in().await);
}

#[tokio::test]
async fn user_name_recovers_without_revealing_the_account() {
    const NEXT: &str = "/account/sessions";
    let (node, mailbox) = node_with_mail().await;
    node.add_account(ADA).await;
    node.done(&["user", "set", ADA, "--username", "brewer"])
        .await;
    let mut ada = node.visitor();
    let (_, form) = ada.page("/recover").await;
    assert!(!form.contains("type=\"email\""), "{form}");
    let unknown = node
        .visitor()
        .form("/recover", &[("email", "nobody"), ("next", NEXT)])
        .await;
    let known = ada
        .form("/recover", &[("email", " Brewer "), ("next", NEXT)])
        .await;
    assert_eq!([unknown.status(), known.status()], [StatusCode::OK; 2]);
    let unknown = unknown.text().await.expect("read the page");
    let known = known.text().await.expect("read the page");
    assert!(known.contains("If an account has the username"), "{known}");
    assert_eq!(known, unknown.replace("nobody", "brewer"));
    let mail = mailbox.receive(ADA, "Choose").await;
    // a code would give strangers more guesses at the account
    assert_eq!(mail.code(), None);
    assert!(!known.contains("name=\"code\""), "{known}");
    let guess = enter(&mut ada, "00000000")
        .await
        .text()
        .await
        .expect("read the page");
    assert!(!guess.contains("is wrong"), "{guess}");
    assert_eq!(
        location(&ada.form(mail.path(), &[("password", NEW)]).await),
        NEXT
    );
    assert!(ada.is_signed_in().await);
}
