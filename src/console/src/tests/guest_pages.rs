//! What guests see: the pages for signing up, in and out, and those behind links.

use hyper::Method;
use sojourn_web::test_browser::{ADA, PASSWORD, TestBrowser, context};
use sojourn_web::test_pages::DemoPage;

use super::album::{Album, mailed_path, path_of};

/// Where links from another service lead back to.
const SERVICE: &str = "https%3A%2F%2Fwiki.example.com%2Fpage";

pub(super) async fn open_all(album: &mut Album, text: &str) {
    open_without_mail(album, text).await;
    open_with_mail(album, text).await;
    open_second_factors(album, text).await;
}

async fn open_without_mail(album: &mut Album, text: &str) {
    let mut context = context();
    context.settings.redirect_domains = vec!["wiki.example.com".to_owned()];
    let mut guest = TestBrowser::new(&context);
    album.keep("landing-new", &guest.get("/").await);
    guest.post("/pour", &[]).await;
    album.keep("landing-poured", &guest.get("/").await);
    // an app may write anything into the session
    let request = guest.request(Method::GET, "/", &[]);
    let viewer = context.anyone(&request).await;
    let viewer = viewer.expect("identify the viewer");
    let poured = viewer.show(&DemoPage::new(1_234_567, Some(text), None));
    album.keep("landing-of-app", &poured.expect("show the page"));
    album.keep("logout-next", &guest.get("/logout?next=%2Faccount").await);
    let blocked = TestBrowser::new(&context).get("/login/check").await;
    album.keep("signin-no-cookies", &blocked);
    album.keep("signin", &guest.get("/login").await);
    let from_service = format!("/login?next={SERVICE}");
    album.keep("signin-service", &guest.get(&from_service).await);
    album.keep("signin-done", &guest.get("/login?done").await);
    let wrong = [("email", text), ("password", "wrong"), ("remember", "yes")];
    album.keep("signin-failed", &guest.post("/login", &wrong).await);
    let passkey = [("state", text), ("response", text)];
    album.keep(
        "signin-no-passkey",
        &guest.post("/login/passkey", &passkey).await,
    );
    album.keep("recover-no-mail", &guest.get("/recover").await);
    album.keep("link-dead", &guest.get("/link/nothing").await);
    album.keep("mail-link-dead", &guest.get("/verify/nothing").await);

    let link = context.identity.accounts.create_first_admin_link().await;
    let link = link.expect("create a link").expect("there is no admin");
    let link = path_of(&link.url);
    album.keep("link-admin", &guest.get(&link).await);
    let short = [("email", text), ("password", "short"), ("first_name", text)];
    album.keep("link-wrong", &guest.post(&link, &short).await);

    album.keep("signup", &guest.get("/signup?next=%2Fx").await);
    let names = [("first_name", text), ("last_name", text)];
    for (name, email, password) in [
        ("signup-password", "eve@example.com", "short"),
        ("signup-email", text, PASSWORD),
        ("signup-blank", "", ""),
    ] {
        let fields = [[("email", email), ("password", password)], names].concat();
        album.keep(name, &guest.post("/signup", &fields).await);
    }
    let mut ada = TestBrowser::of_ada(&context).await;
    album.keep("link-member", &ada.get(&link).await);
    album.keep("home", &ada.get("/home").await);
    album.keep("landing-member", &ada.get("/").await);
    let waiting = format!("/waiting?next={SERVICE}");
    album.keep("waiting", &ada.get(&waiting).await);
    let enter = format!("/enter?next={SERVICE}&factor=2");
    album.keep("enter", &ada.get(&enter).await);
    album.keep("logout", &ada.get("/logout").await);
    let link = context.identity.accounts.create_password_link(ADA).await;
    let link = path_of(&link.expect("create a link").url);
    album.keep("link-password", &guest.get(&link).await);

    context.settings.signup_policy = sojourn_base::config::SignupPolicy::Closed;
    album.keep("closed", &TestBrowser::new(&context).get("/signup").await);
}

async fn open_with_mail(album: &mut Album, text: &str) {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    context.identity.enable_mail();
    let mut guest = TestBrowser::new(&context);
    album.keep("signup-mail", &guest.get("/signup?next=%2Fhome").await);
    album.keep("recover", &guest.get("/recover").await);
    album.keep(
        "verify-email-wrong",
        &guest.post("/verify-email", &[("email", text)]).await,
    );
    album.keep("verify-email", &ada.get("/verify-email").await);
    album.keep("verify-email-sent", &ada.post("/verify-email", &[]).await);
    let link = mailed_path(&context).await;
    album.keep("confirm-email", &ada.get(&link).await);

    guest.post("/signup", &[("email", "eve@example.com")]).await;
    let link = mailed_path(&context).await;
    album.keep("new-account", &guest.get(&link).await);
    let blank = [("first_name", text), ("last_name", text), ("password", "x")];
    album.keep("new-account-wrong", &guest.post(&link, &blank).await);
    let sign_up = [("first_name", "Eve"), ("password", PASSWORD)];
    guest.post(&link, &sign_up).await;
    album.keep("code-done", &guest.get("/code").await);
    album.keep("mail-link-used", &guest.get(&link).await);

    let email = [("email", "ada@example.org")];
    ada.post("/account/email", &email).await;
    let link = mailed_path(&context).await;
    album.keep("confirm-change", &ada.get(&link).await);
    album.keep("mail-link-other-account", &guest.get(&link).await);

    ada.add_factor(false).await;
    let link = mailed_path(&context).await;
    album.keep("confirm-factor", &ada.get(&link).await);
    album.keep(
        "confirm-factor-wrong",
        &ada.post(&link, &[("code", text)]).await,
    );
    album.keep(
        "security-waits-for-mail",
        &ada.get("/account/security").await,
    );

    let mut lost = TestBrowser::new(&context);
    album.keep(
        "recover-sent",
        &lost.post("/recover", &[("email", ADA)]).await,
    );
    let wrong = lost.post("/code", &[("code", "00000000")]).await;
    album.keep("code-wrong", &wrong);
    album.keep(
        "code-unknown",
        &TestBrowser::new(&context).get("/code").await,
    );
    let link = mailed_path(&context).await;
    album.keep("new-password", &lost.get(&link).await);
    album.keep(
        "new-password-wrong",
        &lost.post(&link, &[("password", "short")]).await,
    );
}

async fn open_second_factors(album: &mut Album, text: &str) {
    let context = context();
    let sign_in = [("email", ADA), ("password", PASSWORD)];
    let mut ada = TestBrowser::of_ada(&context).await;
    ada.add_factor(false).await;
    let mut guest = TestBrowser::new(&context);
    guest.post("/login", &sign_in).await;
    album.keep("verify-code", &guest.get("/login/verify").await);
    album.keep(
        "verify-recovery",
        &guest.get("/login/verify?use=recovery").await,
    );
    album.keep(
        "verify-wrong",
        &guest.post("/login/verify", &[("code", text)]).await,
    );
    ada.add_factor(true).await;
    guest.post("/login", &sign_in).await;
    album.keep("verify-passkey", &guest.get("/login/verify").await);
}
