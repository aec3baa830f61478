//! Sign-in beyond its answer: how long a refusal takes, which attempts count, and what is logged.
//! Second factors are in `two_steps`, re-authentication in `step_up`, sessions that get new cookies
//! in `continued`, accounts at providers in `providers`, and what apps see of a session in
//! `passports`. `away` is about nodes that did not hear from the others, and `races` about changes
//! at the same time.

mod away;
mod continued;
mod passports;
mod providers;
mod races;
mod step_up;
mod two_steps;

use std::sync::Arc;
use std::time::Instant;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::logging::captured_log::capture_thread_log;
use sojourn_passwords::{HashPool, Requester};
use sojourn_store::decide::{EndUserSessions, Op};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{NewUser, UserChange};

use super::*;
use crate::authentication::factors::AddedFactor;
use crate::authentication::factors::test_device::TestDevice;
use crate::test_log::{InMemoryLog, client};

const ADA: &str = "ada@example.com";
const PASSWORD: &str = "correct horse battery";
/// A bcrypt hash of `password` with cost 12.
const BCRYPT: &str = "$2y$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe";

fn form(email: &str, password: &str) -> PasswordSignIn {
    PasswordSignIn {
        email: email.to_owned(),
        password: password.to_owned(),
    }
}

async fn sign_in(identity: &Identity, email: &str, password: &str) -> Result<()> {
    identity
        .sign_in
        .with_password(form(email, password), &Visitor::default(), &client())
        .await
        .map(|_| ())
}

async fn sign_up(identity: &Identity, email: &str) -> Result<Arc<User>> {
    let form = SignUp {
        email: email.to_owned(),
        password: PASSWORD.to_owned(),
        ..SignUp::default()
    };
    identity.accounts.sign_up(form, &client()).await
}

/// A service with one account.
async fn with_ada() -> (Identity, Arc<InMemoryLog>) {
    let (identity, log) = Identity::with_in_memory_log();
    sign_up(&identity, ADA).await.expect("create the account");
    (identity, log)
}

/// Signs in to that account.
async fn ada(identity: &Identity) -> Visitor {
    let grant = ada_grant(identity).await;
    identify(identity, &grant.session_cookie, &grant.account_cookie).await
}

async fn ada_grant(identity: &Identity) -> SessionGrant {
    let step = identity
        .sign_in
        .with_password(form(ADA, PASSWORD), &Visitor::default(), &client())
        .await
        .expect("sign in");
    let SignInStep::SignedIn(_, grant) = step else {
        panic!("the account has a second factor")
    };
    grant
}

/// The visitor whose browser has these cookies.
async fn identify(identity: &Identity, session_cookie: &str, account_cookie: &str) -> Visitor {
    let cookies = Cookies {
        session: [session_cookie].into(),
        account: [account_cookie].into(),
    };
    identity
        .sessions
        .identify_visitor(&cookies)
        .await
        .expect("identify the visitor")
}

/// The visitor whose browser has just got these cookies.
async fn visitor_of(identity: &Identity, grant: &SessionGrant) -> Visitor {
    identify(identity, &grant.session_cookie, &grant.account_cookie).await
}

/// Replaces the password, if `current` is right.
async fn change_password(
    identity: &Identity,
    visitor: &Visitor,
    current: &str,
) -> Result<SessionGrant> {
    let request = PasswordChange {
        current,
        new: "another horse battery",
        ends_tokens: false,
    };
    identity
        .accounts
        .change_password(visitor, request, &client())
        .await
}

/// Adds a passkey to the visitor's account.
async fn add_passkey(identity: &Identity, visitor: &Visitor) -> (TestDevice, AddedFactor) {
    let challenge = identity
        .factors
        .begin_passkey(visitor)
        .await
        .expect("create a challenge");
    let (device, response) = TestDevice::create(
        &challenge.options,
        &identity.config.load().public_url.to_string(),
    );
    let browser = Browser {
        visitor,
        client: &client(),
    };
    let added = identity
        .factors
        .add_passkey(visitor, &challenge.state, &response, "phone", browser)
        .await;
    (device, added.expect("add the passkey"))
}

/// Adds a passkey, and demands the second step.
async fn add_second_step(identity: &Identity, visitor: &Visitor) -> (TestDevice, AddedFactor) {
    let (device, added) = add_passkey(identity, visitor).await;
    let grant = &added.grant;
    let browser = Browser {
        visitor: &identify(identity, &grant.session_cookie, &grant.account_cookie).await,
        client: &client(),
    };
    let chosen = identity.factors.choose_second_step(true, browser).await;
    let (_, grant) = chosen.expect("demand the second step");
    (device, AddedFactor { grant, ..added })
}

#[tokio::test]
async fn sign_out_everywhere_wins_over_requests_under_way() {
    let (identity, _) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make the user an admin");
    // the session was looked up before it ends
    let visitor = ada(&identity).await;
    let (user, session) = visitor.require_account_cookie().expect("get the user");
    identity
        .sessions
        .end_sessions_of(user, None)
        .await
        .expect("end all sessions");
    let token = AccessTokenRequest {
        name: "late".into(),
        scopes: vec!["sessions".into()],
        lifetime_ms: None,
    };
    for (what, refused) in [
        (
            "names",
            identity
                .accounts
                .set_profile(&visitor, &Profile::with_names("Eve", "Stout"))
                .await
                .err(),
        ),
        (
            "password",
            change_password(&identity, &visitor, PASSWORD).await.err(),
        ),
        (
            "token",
            identity
                .tokens
                .add_token(&visitor, token, &client())
                .await
                .err(),
        ),
        (
            "account",
            identity
                .administration
                .change_account_as_admin(&visitor, &user.id, AdminAction::Approve)
                .await
                .err(),
        ),
        (
            "sessions",
            identity
                .sessions
                .end_sessions_of(user, Some(session))
                .await
                .err(),
        ),
    ] {
        assert!(
            matches!(refused, Some(Error::NotSignedIn)),
            "{what}: {refused:?}"
        );
    }
    let user = ada(&identity)
        .await
        .user
        .expect("sign in with the old password");
    assert!(user.admin && user.profile.first_name.is_empty());
    assert!(
        identity
            .tokens
            .list_tokens_for(ADA)
            .await
            .expect("list the tokens")
            .is_empty()
    );
}

/// An approved user who signed up in 1970.
fn bob(password_hash: String) -> NewUser {
    NewUser {
        id: "bob".to_owned(),
        email: "bob@example.com".to_owned(),
        profile: Profile::default(),
        password_hash,
        created_at: 0,
        admin: false,
        approved: true,
        verified: true,
    }
}

#[tokio::test]
async fn new_browser_is_reported_after_first_day() {
    let (identity, _) = Identity::with_in_memory_log();
    identity.enable_mail();
    let requester = Requester {
        email: "bob@example.com",
        address: None,
        is_known: true,
    };
    let bob = bob(identity
        .sign_in
        .hash_pool
        .hash(PASSWORD, requester)
        .await
        .expect("hash the password"));
    let id = "eve".to_owned();
    let email = "eve@example.com".to_owned();
    let created_at = identity.now();
    identity
        .accounts
        .add_user(
            NewUser {
                id,
                email,
                created_at,
                ..bob.clone()
            },
            &UserEdit::default(),
            Event::PasswordRehashed(""),
        )
        .await
        .expect("create a new account");
    identity
        .accounts
        .add_user(bob, &UserEdit::default(), Event::PasswordRehashed(""))
        .await
        .expect("create an old account");
    let sign_in = async |email: &str, client: &Client| {
        let step = identity
            .sign_in
            .with_password(form(email, PASSWORD), &Visitor::default(), client)
            .await
            .expect("sign in");
        let SignInStep::SignedIn(_, grant) = step else {
            panic!("the account has a second factor")
        };
        grant.device_cookie
    };
    sign_in("eve@example.com", &client()).await;
    assert!(
        identity.outbox.due_mails().await.is_empty(),
        "the first sign-in is no news"
    );
    let known = Client {
        device_cookie: sign_in("bob@example.com", &client()).await,
        ..client()
    };
    let mails = identity.outbox.due_mails().await;
    assert!(
        matches!(&mails[..], [mail] if mail.kind == MailKind::NewDevice && mail.to == "bob@example.com")
    );
    identity
        .outbox
        .report_mail(&mails[0].id, Ok(()))
        .await
        .expect("send the mail");
    sign_in("bob@example.com", &known).await;
    assert!(
        identity.outbox.due_mails().await.is_empty(),
        "the browser is known"
    );
}

#[tokio::test]
async fn unknown_address_takes_as_long_as_costly_hash() {
    let identity = Identity::with_in_memory_log().0.with_slow_hashes();
    sign_up(&identity, ADA).await.expect("create the account");
    identity
        .accounts
        .add_user(
            bob(BCRYPT.to_owned()),
            &UserEdit::default(),
            Event::PasswordRehashed(""),
        )
        .await
        .expect("create the account");
    let requester = Requester {
        email: "bob@example.com",
        address: None,
        is_known: false,
    };
    identity
        .sign_in
        .hash_pool
        .verify("wrong", Some(BCRYPT), requester)
        .await
        .expect("verify the password");
    let costly = identity.sign_in.hash_pool.slowest_check();
    assert!(!costly.is_zero());
    for email in ["bob@example.com", "nobody@example.com", ADA] {
        let started = Instant::now();
        assert!(matches!(
            sign_in(&identity, email, "wrong horse battery").await,
            Err(Error::InvalidCredentials)
        ));
        // a lower bound, which no pause can break
        assert!(
            started.elapsed() >= costly,
            "{email}: {:?} of {costly:?}",
            started.elapsed()
        );
    }
}

#[tokio::test]
async fn failed_sign_in_refunds_its_attempt() {
    let (identity, log) = with_ada().await;
    // the session, with the record of the day's first sign-in
    log.refuse_ops(|op| matches!(op, Op::When { .. }));
    for n in 0..70 {
        let refused = sign_in(&identity, ADA, PASSWORD).await;
        assert!(
            matches!(refused, Err(Error::Unavailable(_))),
            "{n}: {refused:?}"
        );
    }
    log.refuse_ops(|_| false);
    for n in 0..limits::ACCOUNT_PASSWORD_ATTEMPTS.free_attempts {
        assert!(
            matches!(
                sign_in(&identity, ADA, "wrong horse battery").await,
                Err(Error::InvalidCredentials)
            ),
            "{n}"
        );
    }
    let refused = sign_in(&identity, ADA, PASSWORD).await;
    assert!(
        matches!(refused, Err(Error::RateLimited { .. })),
        "verified attempts count"
    );
}

#[tokio::test]
async fn early_refusals_cost_no_write() {
    let (mut identity, log) = with_ada().await;
    let before = log.decided_count();
    let long = "x".repeat(limits::PASSWORD_BYTES_MAX + 1);
    assert!(matches!(
        sign_in(&identity, ADA, &long).await,
        Err(Error::InvalidCredentials)
    ));
    identity = identity.with_hash_pool(HashPool::single_threaded(0));
    for _ in 0..100 {
        assert!(matches!(
            sign_in(&identity, ADA, PASSWORD).await,
            Err(Error::Unavailable(_))
        ));
    }
    assert_eq!(log.decided_count(), before);
}

/// A client at an IPv6 address in the given /64 of a /48.
fn at(site: u16, customer: u16) -> Client {
    Client {
        address: [0x2001, 0xdb8, site, customer, 0, 0, 0, 1].into(),
        ..client()
    }
}

#[tokio::test]
async fn repeated_sign_ins_do_not_block_others() {
    let (identity, _) = Identity::with_in_memory_log();
    // with real costs, so that the queue fills
    let identity = identity.with_hash_pool(HashPool::single_threaded(2));
    for email in [ADA, "bob@example.com"] {
        sign_up(&identity, email).await.expect("create the account");
    }
    let visitor = Visitor::default();
    // sign-ins to one account from many addresses of one site
    let clients: Vec<Client> = (0..20).map(|customer| at(1, customer)).collect();
    let burst = clients.iter().map(|client| {
        identity
            .sign_in
            .with_password(form(ADA, PASSWORD), &visitor, client)
    });
    let other = at(2, 0);
    let (burst, bob) = tokio::join!(
        futures_util::future::join_all(burst),
        identity
            .sign_in
            .with_password(form("bob@example.com", PASSWORD), &visitor, &other)
    );
    assert!(burst.iter().any(Result::is_err), "the queue was full");
    bob.expect("sign in to another account from another network");
}

#[tokio::test]
async fn ipv6_site_has_a_budget_of_its_own() {
    let (identity, _) = Identity::with_in_memory_log();
    let free =
        u16::try_from(limits::APP_CREDENTIAL_ATTEMPTS.free_attempts * limits::SITE_ATTEMPTS_FACTOR)
            .expect("convert the limit");
    for customer in 0..free {
        identity
            .rate_limits
            .count_failed_app_login(&at(1, customer))
            .await
            .expect("attempt from another address");
    }
    assert!(matches!(
        identity
            .rate_limits
            .count_failed_app_login(&at(1, free))
            .await,
        Err(Error::RateLimited { .. })
    ));
    identity
        .rate_limits
        .count_failed_app_login(&at(2, 0))
        .await
        .expect("attempt from another site");
}

#[tokio::test]
async fn security_log_contains_no_user_input() {
    let (log, _until_the_end) = capture_thread_log();
    let assert_logged = |expected: &[&str]| {
        let lines = log.take_lines();
        let line = lines
            .lines()
            .find(|line| line.contains("sojourn::security"))
            .unwrap_or_default();
        assert!(
            expected.iter().all(|word| line.contains(word)),
            "{expected:?}: {lines}"
        );
        for typed in ["ada@", "nobody", "horse"] {
            assert!(!lines.contains(typed), "{lines}");
        }
    };
    let (identity, _) = with_ada().await;
    let ada = identity
        .administration
        .find_account(ADA)
        .await
        .expect("get the account");
    assert_logged(&["INFO", "signed up", &ada.id, "192.0.2.7"]);
    let visitor = self::ada(&identity).await;
    assert_logged(&["INFO", "signed in", &ada.id, "192.0.2.7"]);
    sign_in(&identity, "nobody@example.com", "wrong horse battery")
        .await
        .expect_err("sign in to an unknown account");
    assert_logged(&["WARN", "refused", "192.0.2.7"]);
    sign_in(&identity, ADA, "wrong horse battery")
        .await
        .expect_err("use a wrong password");
    assert_logged(&["WARN", "refused", &ada.id, "192.0.2.7"]);
    change_password(&identity, &visitor, "wrong horse battery")
        .await
        .expect_err("use a wrong password");
    assert_logged(&["WARN", "refused", &ada.id]);
    change_password(&identity, &visitor, PASSWORD)
        .await
        .expect("change the password");
    assert_logged(&["INFO", "changed", &ada.id, "192.0.2.7"]);
    let link = identity
        .accounts
        .create_password_link(ADA)
        .await
        .expect("create a link")
        .url;
    let token = link.rsplit('/').next().expect("get the token");
    let browser = Browser {
        visitor: &Visitor::default(),
        client: &client(),
    };
    identity
        .accounts
        .redeem_password_link(token, PASSWORD, browser)
        .await
        .expect("use the link");
    assert!(!log.lines().contains(token));
    assert_logged(&["INFO", "link was spent", &ada.id, "192.0.2.7"]);
    for _ in 0..limits::ACCOUNT_PASSWORD_ATTEMPTS.free_attempts {
        sign_in(&identity, ADA, "wrong horse battery")
            .await
            .expect_err("use a wrong password");
    }
    log.take_lines();
    sign_in(&identity, ADA, PASSWORD)
        .await
        .expect_err("exceed the rate limit");
    assert_logged(&["WARN", "too many tries", "192.0.2.7"]);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn failed_changes_refund_their_attempts() {
    let (identity, log) = with_ada().await;
    log.refuse_ops(|op| matches!(op, Op::ChangeUser { .. }));
    for n in 0..70 {
        let refused = sign_up(&identity, "bob@example.com").await;
        assert!(
            matches!(refused, Err(Error::Unavailable(_))),
            "{n}: {refused:?}"
        );
    }
    log.refuse_ops(|_| false);
    let visitor = ada(&identity).await;
    log.refuse_ops(|op| matches!(op, Op::When { .. }));
    for n in 0..30 {
        let refused = change_password(&identity, &visitor, PASSWORD).await;
        assert!(
            matches!(refused, Err(Error::Unavailable(_))),
            "{n}: {refused:?}"
        );
    }
    log.refuse_ops(|op| matches!(op, Op::RefundAttempts(_)));
    let changed = change_password(&identity, &visitor, PASSWORD).await;
    assert!(
        changed.is_ok(),
        "a failed refund must not fail the change: {changed:?}"
    );
}

#[tokio::test]
async fn token_creation_is_rate_limited() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    let client = client();
    let request = AccessTokenRequest {
        name: "ci".into(),
        scopes: vec!["profile".into()],
        lifetime_ms: None,
    };
    let add = || {
        identity
            .tokens
            .add_token(&visitor, request.clone(), &client)
    };
    for _ in 0..limits::TOKEN_CREATION_ATTEMPTS.free_attempts {
        let issued = add().await.expect("make a token");
        identity
            .tokens
            .end_own_token(&visitor, &issued.token.id)
            .await
            .expect("end it");
    }
    assert!(matches!(add().await, Err(Error::RateLimited { .. })));
}
