//! Tests of the settings and of refused forms. `sojourn-console` checks the markup of all pages.

use hyper::{Method, StatusCode, header};
use sojourn_base::error::Error;
use sojourn_languages::english;

use crate::layout::RejectedForm;
use crate::test_browser::{plain, with};
use crate::{Request, WebContext, WebSettings};

#[test]
fn password_hint_names_the_minimum_length() {
    let settings = WebSettings {
        password_chars_min: 15,
        ..WebSettings::with_public_url("http://localhost:3000")
    };
    assert!(
        super::layout::password_hint(&settings)
            .to_string()
            .starts_with("At least 15 characters.")
    );
}

#[test]
fn rejected_form_always_shows_its_message() {
    let taken = RejectedForm::from_error(Error::Conflict("taken".into()), &["email", "password"])
        .expect("map the error to the form");
    assert_eq!(
        (taken.status, taken.error.field),
        (StatusCode::CONFLICT, "email")
    );
    let unknown = Error::Invalid {
        field: "nickname",
        message: "Too short.".into(),
    };
    let unknown = RejectedForm::from_error(unknown, &["email"]).expect("map the error to the form");
    assert_eq!(
        (unknown.error.field, &*english(&unknown.error.message)),
        ("", "Too short.")
    );
    let wrong = RejectedForm::from_error(Error::InvalidCredentials, &["email"])
        .expect("map the error to the form");
    assert_eq!(
        (wrong.status, &*english(&wrong.error.message)),
        (StatusCode::UNAUTHORIZED, "Invalid credentials.")
    );
    assert!(
        RejectedForm::from_error(Error::Full, &["email"]).is_err(),
        "a full store is not the form's fault"
    );
}

#[test]
fn waiting_time_is_in_message_and_header() {
    let refusal = RejectedForm::from_error(
        Error::RateLimited {
            retry_after_secs: 61,
        },
        &[],
    )
    .expect("map the error to the form");
    assert_eq!(
        english(&refusal.error.message),
        "Too many attempts. Please wait 61 seconds."
    );
    let response = refusal.to_response(String::new());
    assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(response.headers()["retry-after"], "61");
}

#[tokio::test]
async fn sign_up_succeeds_even_without_a_session() {
    let (identity, log) = sojourn_identity::Identity::with_in_memory_log();
    let context = WebContext::with_identity(identity, "http://localhost:3000");
    // the session, with the record of the first sign-in
    log.refuse_ops(|op| matches!(op, sojourn_store::decide::Op::When { .. }));
    let fields = "email=ada%40example.com&password=correct+horse+battery&first_name=A&last_name=B&next=%2Faccount";
    let request = with(
        plain(),
        header::CONTENT_TYPE,
        "application/x-www-form-urlencoded",
    );
    let request = Request {
        method: Method::POST,
        body: fields.into(),
        ..request
    };
    let viewer = context.anyone(&request).await.expect("identify the viewer");
    let response = super::signin::signup::submit_sign_up(&context, &viewer)
        .await
        .expect("submit the form");
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    assert_eq!(
        response.headers()[header::LOCATION],
        "/login?made&next=%2Faccount"
    );
    assert!(!response.headers().contains_key(header::SET_COOKIE));
    assert!(
        context
            .identity
            .administration
            .find_account("ada@example.com")
            .await
            .is_ok()
    );
    let request = Request {
        query: "made&next=%2Faccount".to_owned(),
        ..plain()
    };
    let viewer = context.anyone(&request).await.expect("identify the viewer");
    let page = super::signin::show_sign_in(&context, &viewer)
        .await
        .expect("render the page");
    assert!(String::from_utf8_lossy(page.body()).contains("Your account has been created."));
}

#[test]
fn few_paths_accept_missing_second_factor() {
    for path in [
        "/account/security",
        "/account/security/app",
        "/account/security/factors/x/remove",
        "/account/confirm",
        "/account/confirm/corp",
        "/api/v1/factors/begin",
        "/logout",
        "/verify/x",
    ] {
        assert!(super::leads_to_second_factor(path), "{path}");
    }
    for path in [
        "/",
        "/account",
        "/account/securityx",
        "/account/security/providers/x/remove",
        "/account/security/codes",
        "/api/v1/recovery-codes",
        "/auth/corp",
        "/verify-email",
        "/admin",
        "/profile",
        "/api/v1/tokens",
    ] {
        assert!(!super::leads_to_second_factor(path), "{path}");
    }
}

#[test]
fn cookie_names_follow_the_scheme() {
    for (url, is_https, session_cookie, account_cookie) in [
        ("http://localhost:3000", false, "sojourn", "sojourn-own"),
        (
            "https://login.example.com/",
            true,
            "__Host-sojourn",
            "__Host-sojourn-own",
        ),
    ] {
        let settings = WebSettings::with_public_url(url);
        assert_eq!(
            (settings.is_https, &*settings.session_cookie),
            (is_https, session_cookie)
        );
        assert_eq!(
            (settings.account_cookie, settings.origin()),
            (account_cookie, url.trim_end_matches('/'))
        );
    }
}

#[tokio::test]
async fn only_session_checks_bypass_warp() {
    let routes = crate::test_browser::context().routes();
    let table = crate::server::route::RouteTable::new(routes.clone());
    let paths = routes.iter().map(|route| route.path);
    let mut checks: Vec<&str> = paths.filter(|path| table.is_session_check(path)).collect();
    checks.sort_unstable();
    checks.dedup();
    assert_eq!(
        checks,
        [
            "/api/authz/auth-request",
            "/api/authz/ext-authz/{path}",
            "/api/authz/forward-auth",
            "/api/v1/profile",
            "/api/v1/session",
            "/api/verify",
            "/oauth2/auth",
            "/profile"
        ]
    );
}
