//! Tests of authorization requests: from an app, through our pages, and back. `identity::oauth`
//! tests the rules.

use hyper::{Method, StatusCode, header};
use serde_json::Value;
use sojourn_base::config::{AccessRule, Policy, Target};
use sojourn_identity::apps::OauthDetails;
use sojourn_identity::{AppRegistration, OperatorSignUp, Profile, SignUp};

use super::client;
use crate::server::form::Form;
use crate::test_browser::{ADA, PASSWORD, TestBrowser, context, location, text};
use crate::test_browser::{plain, with};
use crate::{HttpResponse, Request, WebContext};

const CALLBACK: &str = "https://wiki.example.com/callback";
const REQUEST: &str = "/oauth/authorize?client_id=wiki&response_type=code&scope=openid+email&state=a%26b&\
                       redirect_uri=https%3A%2F%2Fwiki.example.com%2Fcallback";

/// A site with an approved account and the app `wiki`.
async fn site(is_native: bool) -> WebContext {
    let context = context();
    let form = SignUp {
        email: ADA.to_owned(),
        password: PASSWORD.to_owned(),
        profile: Profile::with_names("Ada", ""),
        ..SignUp::default()
    };
    context
        .identity
        .administration
        .add_account(OperatorSignUp {
            form,
            ..OperatorSignUp::default()
        })
        .await
        .expect("add the account");
    let app = AppRegistration {
        name: "wiki".to_owned(),
        prefix: String::new(),
        may_sign_in: false,
        share: 25,
        oauth: None,
    };
    let redirect_uris = vec![CALLBACK.to_owned()];
    let oauth = OauthDetails {
        callbacks: redirect_uris,
        native: is_native,
        ..OauthDetails::default()
    };
    context
        .identity
        .apps
        .add_app(AppRegistration {
            oauth: Some(oauth),
            ..app
        })
        .await
        .expect("add the app");
    context.identity.edit_config(|config| {
        config.access = vec![AccessRule {
            target: Target::parse("app:wiki").expect("parse the target"),
            policy: Policy::everyone(),
        }];
    });
    context
}

async fn signed_in(context: &WebContext) -> TestBrowser<'_> {
    let mut browser = TestBrowser::new(context);
    assert_eq!(
        location(
            &browser
                .post("/login", &[("email", ADA), ("password", PASSWORD)])
                .await
        ),
        "/home"
    );
    browser
}

/// Checks that the browser returns to the app, and returns the parameters.
fn answer(response: &HttpResponse) -> &str {
    let (callback, parameters) = location(response)
        .split_once('?')
        .expect("find the parameters");
    assert_eq!(callback, CALLBACK);
    assert!(parameters.contains("state=a%26b"), "{parameters}");
    parameters
}

/// The page to continue at, decoded from the address of one of our pages.
fn next_page(response: &HttpResponse, page: &str) -> String {
    let (path, query) = location(response).split_once('?').expect("find the query");
    assert_eq!(path, page);
    Form::parse(query.as_bytes())
        .expect("parse the query")
        .raw("next")
        .to_owned()
}

#[tokio::test]
async fn authorization_continues_after_both_factors() {
    let context = site(false).await;
    let (recovery_code, _) = signed_in(&context).await.add_factor(false).await;
    let mut browser = TestBrowser::new(&context);
    let asked = browser
        .get(&format!("{REQUEST}&login_hint=ada%40example.com"))
        .await;
    let next = next_page(&asked, "/login");
    let page = text(&browser.get(location(&asked)).await);
    assert!(
        page.contains("<strong>wiki</strong>") && page.contains("value=\"ada@example.com\""),
        "{page}"
    );

    let half = browser
        .post(
            "/login",
            &[("email", ADA), ("password", PASSWORD), ("next", &next)],
        )
        .await;
    assert_eq!(next_page(&half, "/login/verify"), next);
    assert!(text(&browser.get(location(&half)).await).contains("<strong>wiki</strong>"));
    let done = browser
        .post(
            "/login/verify",
            &[("code", &recovery_code), ("next", &next)],
        )
        .await;
    // the page asks about a lost device, and has a link to continue
    assert_eq!(next_page(&done, "/account/security"), next);
    assert!(answer(&browser.get(&next).await).contains("code="));
}

#[tokio::test]
async fn authorization_continues_after_a_new_proof() {
    let context = site(false).await;
    let mut browser = signed_in(&context).await;
    assert!(answer(&browser.get(REQUEST).await).contains("code="));
    let next = next_page(
        &browser.get(&format!("{REQUEST}&prompt=login")).await,
        "/account/confirm",
    );
    let proved = browser
        .post(
            "/account/confirm",
            &[("password", PASSWORD), ("next", &next)],
        )
        .await;
    assert_eq!(location(&proved), next);
    assert!(answer(&browser.get(&next).await).contains("code="));
}

#[tokio::test]
async fn wrong_app_or_callback_never_redirects() {
    let context = site(false).await;
    for request in [
        REQUEST.replace("client_id=wiki", "client_id=other"),
        REQUEST.replace("wiki.example.com", "evil.example"),
        REQUEST.replace("%2Fcallback", "%2Fcallback%2F"),
        "/oauth/authorize".to_owned(),
    ] {
        for mut browser in [TestBrowser::new(&context), signed_in(&context).await] {
            let response = browser.get(&request).await;
            assert_eq!(response.status(), StatusCode::BAD_REQUEST, "{request}");
            assert!(
                !response.headers().contains_key(header::LOCATION),
                "{request}"
            );
            assert!(!text(&response).contains("href=\"https:"), "{request}");
        }
    }
}

#[tokio::test]
async fn native_app_needs_consent() {
    let context = site(true).await;
    let mut browser = signed_in(&context).await;
    let challenge = "A".repeat(43);
    let page = text(
        &browser
            .get(&format!(
                "{REQUEST}&code_challenge={challenge}&code_challenge_method=S256"
            ))
            .await,
    );
    assert!(
        page.contains("id=\"allow\"") && page.contains("id=\"deny\""),
        "{page}"
    );
    assert!(page.contains("Your email address"), "{page}");
    let fields = hidden_fields(&page);
    for (answered, expected) in [("allow", "code="), ("deny", "error=access")] {
        let fields = fields
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()));
        let fields: Vec<_> = fields
            .filter(|(name, _)| *name != "answer")
            .chain([("answer", answered)])
            .collect();
        let response = browser.post("/consent", &fields).await;
        assert!(
            answer(&response).contains(expected),
            "{answered}: {}",
            location(&response)
        );
    }
    // another program cannot know the token of the page
    let forged = fields.iter().filter(|(name, _)| name != "consent");
    let forged: Vec<_> = forged
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect();
    assert!(
        text(&browser.post("/consent", &forged).await).contains("id=\"allow\""),
        "the page asks again"
    );
}

/// The hidden fields of the first form in `main`.
fn hidden_fields(page: &str) -> Vec<(String, String)> {
    let (_, main) = page.split_once("<main").expect("find the main part");
    let (_, form) = main.split_once("<form").expect("find a form");
    let form = form
        .split("</form>")
        .next()
        .expect("find the end of the form");
    let read = |input: &str| {
        let (name, rest) = input.split_once("\" value=\"").expect("find the value");
        let value = rest.split('"').next().expect("find the end of the value");
        (
            name.to_owned(),
            value.replace("&#x2f;", "/").replace("&amp;", "&"),
        )
    };
    form.split("<input type=\"hidden\" name=\"")
        .skip(1)
        .map(read)
        .collect()
}

#[tokio::test]
async fn unapproved_account_waits() {
    let context = site(false).await;
    let mut browser = TestBrowser::new(&context);
    let sign_up = [
        ("email", "bob@example.com"),
        ("password", PASSWORD),
        ("first_name", "Bob"),
        ("next", REQUEST),
    ];
    assert_eq!(location(&browser.post("/signup", &sign_up).await), REQUEST);
    let response = browser.get(REQUEST).await;
    assert_eq!(response.status(), StatusCode::FORBIDDEN);
    let page = text(&response);
    assert!(
        page.contains("Waiting for approval") && page.contains("before you can open wiki"),
        "{page}"
    );
}

#[tokio::test]
async fn posted_request_becomes_a_link() {
    let context = site(false).await;
    let fields = [("client_id", "wiki"), ("state", "a&b")];
    let response = TestBrowser::new(&context)
        .post("/oauth/authorize", &fields)
        .await;
    assert_eq!(
        location(&response),
        "/oauth/authorize?client_id=wiki&state=a%26b"
    );
    let mut browser = signed_in(&context).await;
    let page = text(
        &browser
            .post("/oauth/logout", &[("client_id", "wiki")])
            .await,
    );
    assert!(page.contains("wiki has asked to sign you out"), "{page}");
    assert!(
        browser.cookies.contains_key("sojourn"),
        "the person is asked first"
    );
    browser
        .post(
            "/oauth/logout",
            &[("client_id", "wiki"), ("confirmed", "yes")],
        )
        .await;
    assert!(!browser.cookies.contains_key("sojourn"));
}

#[tokio::test]
async fn other_sites_cannot_confirm_a_logout() {
    let context = site(false).await;
    let request = with(
        plain(),
        header::CONTENT_TYPE,
        "application/x-www-form-urlencoded",
    );
    let request = with(
        request,
        header::HeaderName::from_static("sec-fetch-site"),
        "cross-site",
    );
    let request = Request {
        method: Method::POST,
        body: "client_id=wiki&confirmed=yes".into(),
        ..request
    };
    let viewer = context.anyone(&request).await.expect("identify the viewer");
    let response = super::logout::submit_form(&context, &viewer)
        .await
        .expect("handle the form");
    assert_eq!(location(&response), "/oauth/logout?client_id=wiki");
}

#[tokio::test]
async fn errors_for_apps_have_the_form_of_oauth() {
    let context = site(false).await;
    let form = |body: &'static str| {
        let request = with(
            plain(),
            header::CONTENT_TYPE,
            "application/x-www-form-urlencoded",
        );
        Request {
            method: Method::POST,
            body: body.into(),
            ..request
        }
    };
    for (body, status, code) in [
        (
            "grant_type=authorization_code&client_id=wiki&client_secret=wrong",
            401,
            "invalid_client",
        ),
        ("grant_type=authorization_code", 401, "invalid_client"),
        ("grant_type=a&grant_type=b", 400, "invalid_request"),
    ] {
        let response = client::exchange_token(&context, &form(body))
            .await
            .expect("handle the request");
        assert_eq!(response.status().as_u16(), status, "{body}");
        assert_eq!(response.headers()[header::CONTENT_TYPE], "application/json");
        let error: Value = serde_json::from_slice(response.body()).expect("read the error");
        assert_eq!(error["error"], code, "{body}");
        assert!(
            error["error_description"]
                .as_str()
                .is_some_and(|text| text.ends_with('.')),
            "{error}"
        );
        assert_eq!(
            response.headers().contains_key(header::WWW_AUTHENTICATE),
            status == 401
        );
    }
    let response = client::userinfo(&context, &plain())
        .await
        .expect("handle the request");
    assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
    let challenge = response.headers()[header::WWW_AUTHENTICATE]
        .to_str()
        .expect("read the header");
    assert!(challenge.contains("error=\"invalid_token\""), "{challenge}");
}
