//! Factors of an account: adding, using and removing them.

mod optional_passkeys;

use serde_json::json;
use sojourn_base::config::MfaPolicy;
use sojourn_store::state::AuthMethod;
use sojourn_store::state::codec::Framed;

use super::test_device::{TestDevice, show_code};
use super::*;
use crate::test_log::client;
use crate::wiring::Identity;
use crate::{Browser, Cookies, OperatorSignUp, PasswordSignIn, SessionGrant, SignInStep, SignUp};

const PASSWORD: &str = "correct horse battery";
const ORIGIN: &str = "http://localhost:3000";

/// The cookies of a browser that is signed in.
struct TestBrowser {
    session: String,
    account: String,
}

impl TestBrowser {
    fn new(grant: &SessionGrant) -> Self {
        Self {
            session: grant.session_cookie.clone(),
            account: grant.account_cookie.clone(),
        }
    }

    async fn visitor(&self, identity: &Identity) -> Visitor {
        let session = self.session.as_str();
        let account = self.account.as_str();
        let cookies = Cookies {
            session: [session].into(),
            account: [account].into(),
        };
        identity
            .sessions
            .identify_visitor(&cookies)
            .await
            .expect("identify the visitor")
    }

    /// Takes over the cookies that the response sets.
    fn accept(&mut self, grant: &SessionGrant) {
        *self = Self::new(grant);
    }
}

async fn sign_up(identity: &Identity) -> Arc<User> {
    let form = SignUp {
        email: "ada@example.com".into(),
        password: PASSWORD.into(),
        ..SignUp::default()
    };
    identity
        .accounts
        .sign_up(form, &client())
        .await
        .expect("create the account")
}

async fn sign_in(identity: &Identity) -> SignInStep {
    let form = PasswordSignIn {
        email: "ada@example.com".into(),
        password: PASSWORD.into(),
    };
    identity
        .sign_in
        .with_password(form, &Visitor::default(), &client())
        .await
        .expect("sign in")
}

async fn browser_of_ada(identity: &Identity) -> TestBrowser {
    let SignInStep::SignedIn(_, grant) = sign_in(identity).await else {
        panic!("the account has a second factor")
    };
    TestBrowser::new(&grant)
}

/// Adds an authenticator app.
async fn add_app(identity: &Identity, browser: &mut TestBrowser) -> (TotpSetup, AddedFactor) {
    let visitor = browser.visitor(identity).await;
    let setup = identity
        .factors
        .begin_totp(&visitor)
        .await
        .expect("create a seed");
    let code = show_code(&setup, identity.now());
    let client = client();
    let visitor = &visitor;
    let added = identity
        .factors
        .add_totp(
            visitor,
            &setup.setup,
            &code,
            "",
            Browser {
                visitor,
                client: &client,
            },
        )
        .await;
    let added = added.expect("add the app");
    browser.accept(&added.grant);
    (setup, added)
}

/// Adds a passkey and returns its device and its id.
async fn add_passkey(identity: &Identity, browser: &mut TestBrowser) -> (TestDevice, String) {
    let visitor = browser.visitor(identity).await;
    let before = passkeys(identity, &visitor).await;
    let challenge = identity
        .factors
        .begin_passkey(&visitor)
        .await
        .expect("create a challenge");
    let (device, response) = TestDevice::create(&challenge.options, ORIGIN);
    let client = client();
    let visitor = &visitor;
    let request = Browser {
        visitor,
        client: &client,
    };
    let added = identity
        .factors
        .add_passkey(visitor, &challenge.state, &response, "", request)
        .await;
    browser.accept(&added.expect("add the passkey").grant);
    let after = passkeys(identity, visitor).await;
    (
        device,
        after
            .into_iter()
            .find(|id| !before.contains(id))
            .expect("find the passkey"),
    )
}

/// The ids of the visitor's passkeys.
async fn passkeys(identity: &Identity, visitor: &Visitor) -> Vec<String> {
    let factors = identity
        .factors
        .list_factors(visitor)
        .await
        .expect("list the factors");
    factors
        .into_iter()
        .filter(|factor| factor.kind == FactorType::Passkey)
        .map(|factor| factor.id)
        .collect()
}

/// Signs in with the password and a code.
async fn finish(identity: &Identity, code: &str) -> Result<()> {
    let SignInStep::SecondFactor(pending) = sign_in(identity).await else {
        panic!("the password was enough")
    };
    let visitor = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &visitor,
        client: &client,
    };
    identity
        .sign_in
        .finish(&pending.token, FactorAuthentication::Code(code), browser)
        .await
        .map(|_| ())
}

#[tokio::test]
async fn each_app_code_signs_in_once() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let (setup, _) = add_app(&identity, &mut browser_of_ada(&identity).await).await;
    let [current, next] = [0, totp::STEP_MS].map(|later| show_code(&setup, identity.now() + later));
    let refused = finish(&identity, &current).await;
    assert!(
        matches!(refused, Err(Error::InvalidCredentials)),
        "the code has added the app: {refused:?}"
    );
    finish(&identity, &format!("{} {}", &next[..3], &next[3..]))
        .await
        .expect("sign in with the next code");
    let refused = finish(&identity, &next).await;
    assert!(
        matches!(refused, Err(Error::InvalidCredentials)),
        "the code is used up: {refused:?}"
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn each_recovery_code_signs_in_once() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let mut browser = browser_of_ada(&identity).await;
    let (_, added) = add_app(&identity, &mut browser).await;
    let codes = added.recovery_codes.expect("get recovery codes");
    finish(&identity, &codes[0].to_uppercase())
        .await
        .expect("sign in with a recovery code");
    let refused = finish(&identity, &codes[0]).await;
    assert!(
        matches!(refused, Err(Error::InvalidCredentials)),
        "the code is used up: {refused:?}"
    );
    let visitor = browser.visitor(&identity).await;
    let factors = identity
        .factors
        .list_factors(&visitor)
        .await
        .expect("list the factors");
    assert!(
        factors
            .iter()
            .any(|factor| factor.kind == FactorType::RecoveryCodes && factor.left == 9),
        "{factors:?}"
    );
    let (new_codes, _) = identity
        .factors
        .create_recovery_codes(&visitor, &client())
        .await
        .expect("replace the codes");
    finish(&identity, &codes[1])
        .await
        .expect_err("use a replaced code");
    finish(&identity, &new_codes[1])
        .await
        .expect("sign in with a new code");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn account_makes_few_sets_of_codes() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let mut browser = browser_of_ada(&identity).await;
    // comes with the first set
    add_app(&identity, &mut browser).await;
    for n in 1..limits::RECOVERY_CODE_SETS.free_attempts {
        let visitor = browser.visitor(&identity).await;
        let created = identity
            .factors
            .create_recovery_codes(&visitor, &client())
            .await;
        browser.accept(&created.unwrap_or_else(|e| panic!("set {n}: {e}")).1);
    }
    let refused = identity
        .factors
        .create_recovery_codes(&browser.visitor(&identity).await, &client())
        .await;
    assert!(
        matches!(refused, Err(Error::RateLimited { .. })),
        "{refused:?}"
    );
}

#[tokio::test]
async fn each_passkey_answer_signs_in_once() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let (mut device, _) = add_passkey(&identity, &mut browser_of_ada(&identity).await).await;
    let visitor = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &visitor,
        client: &client,
    };
    let request = identity.factors.passkey_request();
    let answer = device.answer(&request.options, ORIGIN);
    let sign_in = || {
        identity
            .sign_in
            .with_passkey(&request.state, &answer, browser)
    };
    let (user, grant) = sign_in().await.expect("sign in with the passkey");
    assert_eq!(user.email, "ada@example.com");
    assert!(grant.session.meta().authentication().has_two_factors());
    assert!(
        matches!(sign_in().await, Err(Error::InvalidCredentials)),
        "the answer is used up"
    );
    let foreign = device.answer(&request.options, "https://evil.example");
    let refused = identity
        .sign_in
        .with_passkey(&request.state, &foreign, browser)
        .await;
    assert!(matches!(refused, Err(Error::InvalidCredentials)));
}

#[tokio::test]
async fn new_factor_ends_other_sessions() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let mut browser = browser_of_ada(&identity).await;
    let other = browser_of_ada(&identity).await;
    let waiting = other.visitor(&identity).await;
    let (setup, added) = add_app(&identity, &mut browser).await;
    assert!(added.recovery_codes.is_some_and(|codes| codes.len() == 10));
    assert!(other.visitor(&identity).await.user.is_none());
    let refused = identity
        .factors
        .create_recovery_codes(&waiting, &client())
        .await;
    assert!(
        matches!(refused, Err(Error::NotSignedIn)),
        "the session ended meanwhile: {refused:?}"
    );
    let visitor = browser.visitor(&identity).await;
    let (_, session) = visitor
        .require_recent_authentication(identity.now())
        .expect("stay signed in");
    assert!(
        session.meta().authentication().has_two_factors(),
        "the session has proved the new factor"
    );
    // a second app replaces the first, and keeps the recovery codes
    let (_, added) = add_app(&identity, &mut browser).await;
    assert!(added.recovery_codes.is_none());
    let factors = identity
        .factors
        .list_factors(&browser.visitor(&identity).await)
        .await
        .expect("list the factors");
    assert_eq!(
        factors
            .iter()
            .filter(|factor| factor.kind == FactorType::Totp)
            .count(),
        1
    );
    finish(
        &identity,
        &show_code(&setup, identity.now() + totp::STEP_MS),
    )
    .await
    .expect_err("use the replaced app");
}

#[tokio::test]
async fn unconfirmed_factor_does_not_count() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    identity.enable_mail();
    let mut browser = browser_of_ada(&identity).await;
    let (_, added) = add_app(&identity, &mut browser).await;
    assert!(added.needs_confirmation);
    assert!(
        matches!(sign_in(&identity).await, SignInStep::SignedIn(..)),
        "the password is still enough"
    );
    let visitor = browser.visitor(&identity).await;
    let (user, session) = visitor.require_signed_in().expect("stay signed in");
    assert!(!session.meta().authentication().has_two_factors());
    let refused = identity
        .factors
        .create_recovery_codes(&visitor, &client())
        .await;
    assert!(
        matches!(refused, Err(Error::Conflict(_))),
        "the mailed link would confirm codes of a thief: {refused:?}"
    );
    identity
        .users
        .apply_user_change(
            UserChange::ConfirmFactors {
                user: user.id.clone(),
            },
            None,
            Event::PasswordRehashed(""),
        )
        .await
        .expect("confirm it");
    assert!(matches!(
        sign_in(&identity).await,
        SignInStep::SecondFactor(_)
    ));
}

#[tokio::test]
async fn link_replaces_confirmation() {
    let (identity, _) = Identity::with_in_memory_log();
    let user = sign_up(&identity).await;
    identity.enable_mail();
    let visitor = Visitor::default();
    let client = client();
    let request = Browser {
        visitor: &visitor,
        client: &client,
    };
    let grant = identity
        .sign_in
        .without_password(&user, AuthMethod::Link, request)
        .await
        .expect("sign in");
    let (_, added) = add_app(
        &identity,
        &mut TestBrowser::new(&grant.expect("get a session")),
    )
    .await;
    assert!(!added.needs_confirmation);
    assert!(matches!(
        sign_in(&identity).await,
        SignInStep::SecondFactor(_)
    ));
}

#[tokio::test]
async fn last_way_to_sign_in_stays() {
    let (identity, _) = Identity::with_in_memory_log();
    let form = SignUp {
        email: "ada@example.com".into(),
        password: String::new(),
        ..SignUp::default()
    };
    let user = identity
        .administration
        .add_account(OperatorSignUp {
            form,
            ..OperatorSignUp::default()
        })
        .await
        .expect("add the account");
    let visitor = Visitor::default();
    let client = client();
    let request = Browser {
        visitor: &visitor,
        client: &client,
    };
    let grant = identity
        .sign_in
        .without_password(&user, AuthMethod::Link, request)
        .await
        .expect("sign in");
    let mut browser = TestBrowser::new(&grant.expect("get a session"));
    let (_, first) = add_passkey(&identity, &mut browser).await;
    let visitor = browser.visitor(&identity).await;
    let client = &client;
    let refused = identity
        .factors
        .remove_factor(&visitor, &first, client)
        .await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    let (_, second) = add_passkey(&identity, &mut browser).await;
    let visitor = browser.visitor(&identity).await;
    let (one, other) = tokio::join!(
        identity.factors.remove_factor(&visitor, &first, client),
        identity.factors.remove_factor(&visitor, &second, client)
    );
    assert_ne!(one.is_ok(), other.is_ok(), "{one:?} {other:?}");
    assert_eq!(passkeys(&identity, &visitor).await.len(), 1);
}

#[tokio::test]
async fn recovery_codes_end_with_the_last_factor() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let mut browser = browser_of_ada(&identity).await;
    let visitor = browser.visitor(&identity).await;
    assert!(matches!(
        identity
            .factors
            .create_recovery_codes(&visitor, &client())
            .await,
        Err(Error::Conflict(_))
    ));
    assert!(matches!(
        identity
            .factors
            .remove_factor(&visitor, "unknown", &client())
            .await,
        Err(Error::NotFound(_))
    ));
    let (_, id) = add_passkey(&identity, &mut browser).await;
    let visitor = browser.visitor(&identity).await;
    identity
        .factors
        .remove_factor(&visitor, &id, &client())
        .await
        .expect("remove the passkey");
    assert!(
        identity
            .factors
            .list_factors(&visitor)
            .await
            .expect("list the factors")
            .is_empty()
    );
    assert!(
        matches!(sign_in(&identity).await, SignInStep::SignedIn(..)),
        "the password is enough again"
    );
}

/// With the policy `users.mfa`, a session that has proved a factor must not outlive the last one.
#[tokio::test]
async fn demanded_factor_is_replaced_but_not_removed() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    identity.edit_config(|config| config.users.mfa = MfaPolicy::Required);
    let mut browser = browser_of_ada(&identity).await;
    let visitor = browser.visitor(&identity).await.for_adding_factor();
    let setup = identity
        .factors
        .begin_totp(&visitor)
        .await
        .expect("create a seed");
    let request = Browser {
        visitor: &visitor,
        client: &client(),
    };
    let added = identity
        .factors
        .add_totp(
            &visitor,
            &setup.setup,
            &show_code(&setup, identity.now()),
            "",
            request,
        )
        .await;
    browser.accept(&added.expect("add the app").grant);

    let visitor = browser.visitor(&identity).await;
    let required = identity
        .factors
        .find_required_factor(&visitor)
        .await
        .expect("look for it")
        .expect("need the app");
    let refused = identity
        .factors
        .remove_factor(&visitor, &required, &client())
        .await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    add_passkey(&identity, &mut browser).await;
    let visitor = browser.visitor(&identity).await;
    assert_eq!(
        identity
            .factors
            .find_required_factor(&visitor)
            .await
            .expect("look for it"),
        None
    );
    let grant = identity
        .factors
        .remove_factor(&visitor, &required, &client())
        .await
        .expect("remove the app");
    browser.accept(&grant);
    assert!(browser.visitor(&identity).await.user.is_some());
}

/// The policy may demand a factor later.
#[tokio::test]
async fn session_forgets_the_last_factor() {
    for signs_in_with_passkey in [false, true] {
        let (identity, _) = Identity::with_in_memory_log();
        sign_up(&identity).await;
        let mut browser = browser_of_ada(&identity).await;
        let (mut device, id) = add_passkey(&identity, &mut browser).await;
        if signs_in_with_passkey {
            let request = identity.factors.passkey_request();
            let response = device.answer(&request.options, ORIGIN);
            let stranger = Browser {
                visitor: &Visitor::default(),
                client: &client(),
            };
            let signed_in = identity
                .sign_in
                .with_passkey(&request.state, &response, stranger)
                .await;
            browser.accept(&signed_in.expect("sign in with the passkey").1);
        }
        let visitor = browser.visitor(&identity).await;
        browser.accept(
            &identity
                .factors
                .remove_factor(&visitor, &id, &client())
                .await
                .expect("remove the passkey"),
        );
        let visitor = browser.visitor(&identity).await;
        visitor
            .require_recent_authentication(identity.now())
            .expect("keep the time of the proof");
        identity.edit_config(|config| config.users.mfa = MfaPolicy::Required);
        assert!(
            browser.visitor(&identity).await.must_add_factor,
            "by passkey: {signs_in_with_passkey}"
        );
    }
}

/// SQLite answers only after the other sessions have ended.
#[tokio::test]
async fn refused_passkey_ends_no_session() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let laptop = browser_of_ada(&identity).await;
    let phone = browser_of_ada(&identity).await;
    let visitor = laptop.visitor(&identity).await;
    let challenge = identity
        .factors
        .begin_passkey(&visitor)
        .await
        .expect("create a challenge");
    let (_, response) = TestDevice::create(&challenge.options, ORIGIN);

    // bob has registered this passkey
    let form = SignUp {
        email: "bob@example.com".into(),
        password: PASSWORD.into(),
        ..SignUp::default()
    };
    let bob = identity
        .accounts
        .sign_up(form, &client())
        .await
        .expect("create the account");
    let credential_id = passkey::read_credential_id(&response).expect("read the id");
    let factor = Factor {
        id: "bobs".into(),
        user: bob.id.clone(),
        name: String::new(),
        created_at: 0,
        last_used: None,
        confirmed: true,
        is_optional: false,
        recovery_codes_id: String::new(),
        kind: FactorKind::Passkey {
            credential_id,
            algorithm: -7,
            public_key: Vec::new(),
            counter: 0,
        },
    };
    let change = UserChange::AddFactor {
        factor: Framed(factor),
        max: 1,
    };
    identity
        .users
        .apply_user_change(change, None, Event::PasswordRehashed(""))
        .await
        .expect("add the passkey");

    let request = Browser {
        visitor: &visitor,
        client: &client(),
    };
    let refused = identity
        .factors
        .add_passkey(&visitor, &challenge.state, &response, "", request)
        .await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    assert!(
        phone.visitor(&identity).await.user.is_some(),
        "the refused change has ended a session"
    );
}

#[tokio::test]
async fn wrong_input_adds_no_factor() {
    let (identity, log) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let visitor = browser_of_ada(&identity).await.visitor(&identity).await;
    let setup = identity.factors.begin_totp(&visitor).await;
    let challenge = identity.factors.begin_passkey(&visitor).await;
    let setup = setup.expect("create a seed");
    let challenge = challenge.expect("create a challenge");
    let decided = log.decided_count();
    let client = client();
    let visitor = &visitor;
    let browser = Browser {
        visitor,
        client: &client,
    };
    let late = show_code(&setup, identity.now() + 10 * totp::STEP_MS);
    let sealed = setup.setup.as_str();
    let foreign = challenge.state.as_str();
    for (token, code, expected) in [
        (sealed, "", "code"),
        (sealed, "12345", "code"),
        (sealed, late.as_str(), "code"),
        ("", "123456", "setup"),
        (foreign, "123456", "setup"),
    ] {
        let refused = identity
            .factors
            .add_totp(visitor, token, code, "", browser)
            .await;
        let is_expected = match &refused {
            Err(Error::Invalid { field, .. }) => *field == expected,
            Err(Error::NotFound(what)) => what.name() == expected,
            _ => false,
        };
        assert!(is_expected, "{code}: {refused:?}");
    }
    let (_, response) = TestDevice::create(&challenge.options, "https://evil.example");
    for response in [response, json!(null), json!({"id": "AAAA"})] {
        let refused = identity
            .factors
            .add_passkey(visitor, &challenge.state, &response, "", browser)
            .await;
        assert!(
            matches!(
                refused,
                Err(Error::Invalid {
                    field: "response",
                    ..
                })
            ),
            "{refused:?}"
        );
    }
    let state = identity.factors.passkey_request().state;
    let refused = identity
        .factors
        .add_passkey(visitor, &state, &json!({}), "", browser)
        .await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Challenge))),
        "a challenge for signing in: {refused:?}"
    );
    assert_eq!(log.decided_count(), decided, "refusals cost no write");
}
