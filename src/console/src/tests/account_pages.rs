//! What the owner of an account sees.

use sojourn_identity::{AdminAction, OperatorSignUp, Profile, SignUp};
use sojourn_web::test_browser::{ADA, PASSWORD, TestBrowser, context, read_after};

use super::album::Album;

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    let long = format!("{text}{}", "x".repeat(100));
    let names = [("first_name", text), ("last_name", text)];
    let too_long = [("first_name", long.as_str()), ("last_name", text)];
    ada.post("/account/profile", &names).await;
    album.keep("profile", &ada.get("/account").await);
    album.keep("profile-saved", &ada.get("/account?did=names").await);
    album.keep(
        "profile-names",
        &ada.post("/account/profile", &too_long).await,
    );
    let email = [("email", text)];
    album.keep("profile-email", &ada.post("/account/email", &email).await);
    album.keep("home-named", &ada.get("/home").await);

    album.keep("sessions", &ada.get("/account/sessions").await);
    let sign_in = [("email", ADA), ("password", PASSWORD)];
    TestBrowser::new(&context).post("/login", &sign_in).await;
    album.keep("sessions-two", &ada.get("/account/sessions").await);
    album.keep("apps-none", &ada.get("/account/apps").await);

    let of_nobody = [("sojourn_stamp", "-")];
    album.keep("outdated-form", &ada.post("/logout", &of_nobody).await);
    album.keep("tokens-none", &ada.get("/account/tokens").await);
    let token = [("name", text), ("scope_profile", "yes"), ("expires", "90")];
    album.keep("tokens-new", &ada.post("/account/tokens", &token).await);
    album.keep("tokens", &ada.get("/account/tokens").await);
    let token = [("name", long.as_str()), ("scope_sessions", "yes")];
    album.keep("tokens-wrong", &ada.post("/account/tokens", &token).await);

    album.keep("security", &ada.get("/account/security").await);
    album.keep("security-blank", &ada.post("/account/password", &[]).await);
    let short = [("current", PASSWORD), ("new", "short")];
    album.keep(
        "security-short",
        &ada.post("/account/password", &short).await,
    );
    album.keep("confirm", &ada.get("/account/confirm?next=%2Fhome").await);
    let wrong = [("password", "wrong"), ("fields", text)];
    album.keep("confirm-wrong", &ada.post("/account/confirm", &wrong).await);

    let app = album.keep("new-app", &ada.get("/account/security/app").await);
    assert!(app.contains("app-secret"), "{app}");
    let setup = read_after(&app, "name=\"setup\" value=\"");
    let code = [("setup", setup.as_str()), ("code", text)];
    album.keep(
        "new-app-wrong",
        &ada.post("/account/security/app", &code).await,
    );
    let passkeys = "/account/security/passkey";
    let page = album.keep("new-passkey", &ada.get(passkeys).await);
    let state = read_after(&page, "name=\"state\" value=\"");
    let passkey = [("state", &*state), ("name", text), ("response", text)];
    album.keep("new-passkey-wrong", &ada.post(passkeys, &passkey).await);

    let approved = context
        .identity
        .administration
        .change_account(ADA, AdminAction::Approve);
    approved.await.expect("approve the account");
    album.keep("passkey-offer", &ada.get("/account/security/offer").await);
    ada.add_factor(true).await;
    let leading_on = "/account/security?next=%2Fhome";
    album.keep("security-optional", &ada.get(leading_on).await);
    album.keep("confirm-optional", &ada.get("/account/confirm").await);
    let demand = [("demanded", "yes")];
    ada.post("/account/security/second-step", &demand).await;
    album.keep("security-demanded", &ada.get("/account/security").await);
    ada.add_factor(false).await;
    album.keep("new-app-replaces", &ada.get("/account/security/app").await);
    ada.add_factor(true).await;
    album.keep("security-factors", &ada.get("/account/security").await);
    let recovered = "/account/security?did=recovery&next=%2Fhome";
    album.keep("security-recovered", &ada.get(recovered).await);
    album.keep("confirm-factors", &ada.get("/account/confirm").await);
    album.keep(
        "recovery-codes",
        &ada.post("/account/security/codes", &[]).await,
    );
    album.keep("deleted", &ada.post("/account/delete", &[]).await);

    // nothing but a link can prove who owns this account
    let form = SignUp {
        email: "bob@example.com".to_owned(),
        password: String::new(),
        profile: Profile::with_names(text, ""),
        ..SignUp::default()
    };
    let bob = OperatorSignUp {
        form,
        ..OperatorSignUp::default()
    };
    let bob = context.identity.administration.add_account(bob).await;
    let mut browser = TestBrowser::new(&context);
    browser.sign_in_as(&bob.expect("add the account")).await;
    album.keep("confirm-nothing", &browser.get("/account/confirm").await);
    album.keep(
        "security-no-password",
        &browser.get("/account/security").await,
    );
}
