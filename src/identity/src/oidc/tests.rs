//! Authorizations: what a browser that comes from an app must do, and who gets no code. The tokens
//! are in `tokens`, signing out is in `sign_out`, and the idle timeout in `idle`.

mod idle;
mod imported_users;
mod sign_out;
mod tokens;

use std::sync::Arc;

use percent_encoding::percent_decode_str;

use super::*;
use crate::apps::OauthDetails;
use crate::test_log::{InMemoryLog, client};
use crate::{
    AdminAction, AppRegistration, Cookies, Identity, OperatorSignUp, PasswordSignIn, Profile,
    Reauthentication, SignInStep, SignUp, Visitor,
};

const ADA: &str = "ada@example.com";
const PASSWORD: &str = "correct horse battery";
const CALLBACK: &str = "https://wiki.example.com/callback";
/// A secret of PKCE, and its digest (RFC 7636, appendix B).
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const PKCE: [(&str, &str); 2] = [
    ("code_challenge", CHALLENGE),
    ("code_challenge_method", "S256"),
];

/// Ada's account, and the app `wiki`.
struct Site {
    identity: Arc<Identity>,
    log: Arc<InMemoryLog>,
    /// Empty if the app is public.
    secret: String,
}

fn registration() -> OauthDetails {
    OauthDetails {
        callbacks: vec![CALLBACK.into()],
        ..OauthDetails::default()
    }
}

fn to_fields(fields: &[(&str, &str)]) -> Vec<(String, String)> {
    fields
        .iter()
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
        .collect()
}

/// The parameters in the query of a URL.
fn parse_query(url: &str) -> Vec<(String, String)> {
    let (_, query) = url.split_once('?').expect("find the query");
    let decode = |text: &str| {
        percent_decode_str(text)
            .decode_utf8()
            .expect("decode a parameter")
            .into_owned()
    };
    let pairs = query
        .split('&')
        .map(|pair| pair.split_once('=').expect("split a parameter"));
    pairs
        .map(|(name, value)| (decode(name), decode(value)))
        .collect()
}

impl Site {
    async fn new(oauth: OauthDetails) -> Self {
        let (identity, log) = Identity::with_in_memory_log();
        let email = ADA.to_owned();
        let password = PASSWORD.to_owned();
        let form = SignUp {
            email,
            password,
            profile: Profile::with_names("Ada", "Stout"),
            ..SignUp::default()
        };
        identity
            .administration
            .add_account(OperatorSignUp {
                form,
                ..OperatorSignUp::default()
            })
            .await
            .expect("add the account");
        let app = AppRegistration {
            name: "wiki".into(),
            prefix: String::new(),
            may_sign_in: false,
            share: 50,
            oauth: None,
        };
        let (_, secret) = identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(oauth),
                ..app
            })
            .await
            .expect("add the app");
        identity.allow_everyone_at("wiki");
        Self {
            identity: Arc::new(identity),
            log,
            secret,
        }
    }

    async fn sign_in(&self, email: &str) -> Visitor {
        let form = PasswordSignIn {
            email: email.to_owned(),
            password: PASSWORD.to_owned(),
        };
        let step = self
            .identity
            .sign_in
            .with_password(form, &Visitor::default(), &client())
            .await
            .expect("sign in");
        let SignInStep::SignedIn(_, grant) = step else {
            panic!("the account has a second factor")
        };
        let session = grant.session_cookie.as_str();
        let account = grant.account_cookie.as_str();
        let cookies = Cookies {
            session: [session].into(),
            account: [account].into(),
        };
        self.identity
            .sessions
            .identify_visitor(&cookies)
            .await
            .expect("identify the visitor")
    }

    /// Sends the browser with the request of `wiki`, and more parameters.
    async fn authorize(&self, more: &[(&str, &str)], visitor: &Visitor) -> AuthorizationStep {
        let mut request = to_fields(more);
        for (name, value) in [
            ("client_id", "wiki"),
            ("redirect_uri", CALLBACK),
            ("response_type", "code"),
            ("scope", "openid profile email"),
            ("state", "s t&"),
        ] {
            if find_field(&request, name).is_empty() {
                request.push((name.to_owned(), value.to_owned()));
            }
        }
        self.identity
            .oauth
            .check_authorization(&request, visitor)
            .await
            .expect("check the request")
    }

    /// The code with which the browser returns.
    async fn code(&self, more: &[(&str, &str)], visitor: &Visitor) -> String {
        let answer = read_answer(&self.authorize(more, visitor).await);
        answer.expect("get a code")
    }
}

/// The code or the error with which the browser returns to `wiki`.
fn read_answer(step: &AuthorizationStep) -> Result<String, String> {
    let AuthorizationStep::Redirect(url) = step else {
        panic!("the browser does not return: {step:?}")
    };
    assert!(url.starts_with(CALLBACK), "{url}");
    let answer = parse_query(url);
    assert!(find_field(&answer, "iss").starts_with("http://"), "{url}");
    assert_eq!(find_field(&answer, "state"), "s t&");
    match find_field(&answer, "error") {
        "" => Ok(find_field(&answer, "code").to_owned()),
        error => Err(error.to_owned()),
    }
}

#[tokio::test]
async fn signed_in_user_returns_with_a_code() {
    let site = Site::new(registration()).await;
    let step = site
        .authorize(&[("login_hint", ADA)], &Visitor::default())
        .await;
    let AuthorizationStep::SignIn {
        next,
        app,
        login_hint,
    } = step
    else {
        panic!("expected a sign-in: {step:?}")
    };
    assert_eq!((app.as_str(), login_hint.as_str()), ("wiki", ADA));
    let ada = site.sign_in(ADA).await;
    let step = site
        .identity
        .oauth
        .check_authorization(&parse_query(&next), &ada)
        .await
        .expect("continue");
    assert!(!read_answer(&step).expect("get a code").is_empty());
}

#[tokio::test]
async fn session_cookie_alone_enters_no_app() {
    let site = Site::new(registration()).await;
    let replayed = Visitor {
        has_account_cookie: false,
        ..site.sign_in(ADA).await
    };
    let step = site.authorize(&[], &replayed).await;
    assert!(matches!(step, AuthorizationStep::SignIn { .. }), "{step:?}");
    let silent = site.authorize(&[("prompt", "none")], &replayed).await;
    assert_eq!(read_answer(&silent), Err("login_required".into()));
}

#[tokio::test]
async fn unregistered_redirect_uri_gets_no_answer() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    for wrong in [
        ("client_id", "other"),
        ("redirect_uri", "https://wiki.example.com/callback/"),
    ] {
        let step = site.authorize(&[wrong], &ada).await;
        assert!(
            matches!(step, AuthorizationStep::Refused(_)),
            "{wrong:?}: {step:?}"
        );
    }
    let mistake = site.authorize(&[("response_type", "token")], &ada).await;
    assert_eq!(
        read_answer(&mistake),
        Err("unsupported_response_type".into())
    );
}

#[tokio::test]
async fn unapproved_and_disabled_accounts_enter_no_app() {
    let site = Site::new(registration()).await;
    let email = "bob@example.com".to_owned();
    let password = PASSWORD.to_owned();
    let form = SignUp {
        email,
        password,
        ..SignUp::default()
    };
    site.identity
        .accounts
        .sign_up(form, &client())
        .await
        .expect("sign up");
    let bob = site.sign_in("bob@example.com").await;
    let step = site.authorize(&[], &bob).await;
    let AuthorizationStep::Denied(denied) = step else {
        panic!("the account is not approved: {step:?}")
    };
    assert!(
        denied.is_waiting && denied.back.starts_with(CALLBACK),
        "{denied:?}"
    );
    let silent = site.authorize(&[("prompt", "none")], &bob).await;
    assert_eq!(read_answer(&silent), Err("access_denied".into()));
    let ada = site.sign_in(ADA).await;
    let code = site.code(&[], &ada).await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::Disable)
        .await
        .expect("disable the account");
    assert_eq!(site.redeem(&code).await.map(|_| ()), Err("invalid_grant"));
}

#[tokio::test]
async fn new_proof_answers_the_request_that_wants_it() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    site.log.advance(60_000);
    assert!(read_answer(&site.authorize(&[("max_age", "10000")], &ada).await).is_ok());
    for wish in [("prompt", "login"), ("max_age", "1"), ("max_age", "0")] {
        let step = site.authorize(&[wish], &ada).await;
        let AuthorizationStep::ProveAgain { next } = step else {
            panic!("{wish:?}: {step:?}")
        };
        let request = parse_query(&next);
        let early = site
            .identity
            .oauth
            .check_authorization(&request, &ada)
            .await
            .expect("continue");
        assert!(
            matches!(early, AuthorizationStep::ProveAgain { .. }),
            "nothing was proved: {early:?}"
        );
        site.log.advance(5_000);
        let authentication = Reauthentication::Password(PASSWORD);
        let renewed = site
            .identity
            .sign_in
            .prove_again(&ada, authentication, &client())
            .await
            .expect("prove it again");
        let ada = Visitor {
            session: Some(renewed.session),
            ..ada.clone()
        };
        site.log.advance(5_000);
        let step = site
            .identity
            .oauth
            .check_authorization(&request, &ada)
            .await
            .expect("continue");
        assert!(read_answer(&step).is_ok(), "{wish:?}");
        site.log.advance(60_000);
    }
    let silent = site
        .authorize(&[("prompt", "none"), ("max_age", "1")], &ada)
        .await;
    assert_eq!(read_answer(&silent), Err("login_required".into()));
}

#[tokio::test]
async fn native_app_gets_a_code_after_consent() {
    let site = Site::new(OauthDetails {
        native: true,
        ..registration()
    })
    .await;
    let ada = site.sign_in(ADA).await;
    let thief = site.sign_in(ADA).await;
    let step = site.authorize(&PKCE, &ada).await;
    let AuthorizationStep::Consent(prompt) = step else {
        panic!("expected a question: {step:?}")
    };
    assert_eq!(
        (prompt.app.as_str(), prompt.host.as_str()),
        ("wiki", "wiki.example.com")
    );
    assert_eq!(prompt.scopes, ["openid", "profile", "email"]);
    let answer = async |token: &str, is_allowed, visitor: &Visitor| {
        let answer = ConsentAnswer { token, is_allowed };
        site.identity
            .oauth
            .answer_consent(&prompt.fields, answer, visitor)
            .await
            .expect("answer the question")
    };
    assert!(read_answer(&answer(&prompt.token, true, &ada).await).is_ok());
    assert_eq!(
        read_answer(&answer(&prompt.token, false, &ada).await),
        Err("access_denied".into())
    );
    for (token, visitor) in [("", &ada), (prompt.token.as_str(), &thief)] {
        let asked_again = answer(token, true, visitor).await;
        assert!(
            matches!(asked_again, AuthorizationStep::Consent(_)),
            "{asked_again:?}"
        );
    }
    let silent = site
        .authorize(&[PKCE[0], PKCE[1], ("prompt", "none")], &ada)
        .await;
    assert_eq!(read_answer(&silent), Err("consent_required".into()));
}

#[tokio::test]
async fn consent_is_valid_for_its_request_only() {
    let site = Site::new(OauthDetails {
        native: true,
        ..registration()
    })
    .await;
    let ada = site.sign_in(ADA).await;
    let step = site.authorize(&PKCE, &ada).await;
    let AuthorizationStep::Consent(prompt) = step else {
        panic!("expected a question: {step:?}")
    };
    let mut request = prompt.fields.clone();
    let (_, scopes) = request
        .iter_mut()
        .find(|(name, _)| name == "scope")
        .expect("find the scopes");
    scopes.push_str(" groups");
    let answer = ConsentAnswer {
        token: &prompt.token,
        is_allowed: true,
    };
    let step = site
        .identity
        .oauth
        .answer_consent(&request, answer, &ada)
        .await
        .expect("answer the question");
    let AuthorizationStep::Consent(prompt) = step else {
        panic!("Ada was not asked for her groups: {step:?}")
    };
    assert_eq!(prompt.scopes, ["openid", "profile", "email", "groups"]);
}

#[tokio::test]
async fn id_token_hint_must_name_the_user() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    let hint = tokens.id_token.expect("get an ID token");
    let silent = [("prompt", "none"), ("id_token_hint", hint.as_str())];
    assert!(read_answer(&site.authorize(&silent, &ada).await).is_ok());
    let form = SignUp {
        email: "bob@example.com".into(),
        password: PASSWORD.into(),
        ..SignUp::default()
    };
    site.identity
        .administration
        .add_account(OperatorSignUp {
            form,
            ..OperatorSignUp::default()
        })
        .await
        .expect("add the account");
    let bob = site.sign_in("bob@example.com").await;
    assert_eq!(
        read_answer(&site.authorize(&silent, &bob).await),
        Err("login_required".into())
    );
    let forged = format!("{hint}A");
    let step = site.authorize(&[("id_token_hint", &forged)], &ada).await;
    assert_eq!(read_answer(&step), Err("invalid_request".into()));
}

#[tokio::test]
async fn long_request_is_refused_before_signing_in() {
    let site = Site::new(registration()).await;
    let state = "s".repeat(sojourn_base::limits::openid::AUTHORIZATION_BYTES_MAX);
    let AuthorizationStep::Redirect(url) = site
        .authorize(&[("state", &state)], &Visitor::default())
        .await
    else {
        panic!("the request does not fit into a URL")
    };
    assert!(url.contains("error=invalid_request"));
}
