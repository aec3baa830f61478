//! Authentication: a sign-in at a provider proves only who signed in there, and when.

use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_store::state::Authentication;

use super::*;
use crate::apps::OauthDetails;

const HOUR_MS: i64 = 3_600_000;
const BOB: &str = "bob@example.com";
const CALLBACK: &str = "https://wiki.example.com/callback";

/// Claims of Bob, who signed in at the provider at this time, in seconds.
fn bob_since(at: impl Into<Value>) -> Value {
    let mut claims = claims("7", BOB);
    claims["auth_time"] = at.into();
    claims
}

fn authentication_of(visitor: &Visitor) -> Authentication {
    visitor
        .session
        .as_ref()
        .expect("get the session")
        .meta()
        .authentication()
}

#[tokio::test]
async fn proof_is_as_old_as_sign_in_there() {
    let site = site(|_| {}).await;
    let now = site.identity.now();
    let at = |proved_at: Millis| json!(proved_at / 1_000);
    for (auth_time, proved_at) in [
        (at(now), now),
        // the clocks may differ
        (at(now + 30_000), now),
        (at(now - 30_000), now),
        (at(now - 3 * HOUR_MS), now - 3 * HOUR_MS),
        (json!(null), 0),
        (json!("this morning"), 0),
        // in milliseconds
        (json!(now), 0),
        (json!(i64::MIN), 0),
        (json!(i64::MAX), 0),
        (json!(-1), 0),
    ] {
        let bob = site.visit(bob_since(auth_time.clone())).await;
        assert_eq!(
            authentication_of(&bob),
            Authentication {
                methods: AuthMethods::PROVIDER,
                at: proved_at
            },
            "{auth_time}"
        );
        let accepted = bob.require_recent_authentication(now);
        match accepted {
            Ok(_) => assert_eq!(proved_at, now, "{auth_time}"),
            Err(error) => assert!(
                matches!(error, Error::StepUpRequired) && proved_at < now,
                "{auth_time}: {error:?}"
            ),
        }
    }
}

#[tokio::test]
async fn provider_asks_again_if_an_app_wants_it() {
    let site = site(|config| config.keep_tokens = true).await;
    for (page, expected) in [
        (
            "/oauth/authorize?client_id=wiki&prompt=login",
            Some("prompt=login%20consent&max_age=0&"),
        ),
        (
            "/oauth/authorize?prompt=consent%20login&max_age=5",
            Some("prompt=login%20consent&max_age=0&"),
        ),
        (
            "/oauth/authorize?client_id=wiki&max_age=300",
            Some("prompt=consent&max_age=300&"),
        ),
        ("/oauth/authorize?max_age=soon", None),
        ("/oauth/authorize?state=prompt%3Dlogin", None),
        ("/account?prompt=login", None),
        ("", None),
    ] {
        let redirect = site
            .identity
            .providers
            .begin_provider_sign_in_for(page, "corp", None)
            .await
            .expect("begin a sign-in");
        let (_, query) = redirect.url.split_once('?').expect("find the query");
        let query = query.replace('+', "%20");
        assert!(
            query.starts_with(expected.unwrap_or("prompt=consent&response_type=")),
            "{page}: {query}"
        );
    }
    // a step-up needs no tokens, so nobody has to agree to them again
    let bob = site.visit(bob_since(json!(null))).await;
    let redirect = site
        .identity
        .providers
        .begin_provider_step_up("corp", "", &bob)
        .await
        .expect("begin a proof");
    assert!(
        redirect.url.contains("?prompt=login&max_age=0&")
            && !redirect.url.contains("offline_access")
    );
}

#[tokio::test]
async fn answer_without_time_counts_only_if_nothing_is_better() {
    for (claims, has_mail, has_told_time, is_accepted) in [
        (&["sub", "email"][..], false, false, true),
        (&["sub", "email"], true, false, false),
        (&["sub", "email"], false, true, false),
        // the browser may have left out that the provider must tell it
        (&["sub", "auth_time"], false, false, false),
        (&[], false, false, false),
    ] {
        let site = site(|_| {}).await;
        site.provider.set_supported_claims(claims);
        if has_mail {
            site.identity.enable_mail();
        }
        let now_secs = site.identity.now() / 1_000;
        let bob = site
            .visit(bob_since(if has_told_time {
                json!(now_secs)
            } else {
                json!(null)
            }))
            .await;
        let redirect = site
            .identity
            .providers
            .begin_provider_step_up("corp", "", &bob)
            .await
            .expect("begin a proof");
        let answer = site.finish(&redirect, bob_since(json!(null)), &bob).await;
        let case = format!("{claims:?}, mail: {has_mail}, told before: {has_told_time}");
        match answer {
            Ok(ProviderOutcome::SignedIn(SignInStep::SignedIn(_, grant), _)) => {
                assert!(
                    is_accepted && grant.session.meta().authentication().at == site.identity.now(),
                    "{case}"
                );
            }
            Err(Error::Forbidden(_)) => assert!(!is_accepted, "{case}"),
            other => panic!("{case}: {other:?}"),
        }
    }
}

/// Where the browser goes with a request of the app `wiki`.
async fn authorize(site: &Site, more: &[(&str, &str)], visitor: &Visitor) -> AuthorizationStep {
    let request = [
        ("client_id", "wiki"),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
    ];
    let fields = request
        .iter()
        .chain(more)
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    site.identity
        .oauth
        .check_authorization(&fields.collect::<Vec<_>>(), visitor)
        .await
        .expect("check the request")
}

#[tokio::test]
async fn apps_take_no_old_sign_in_for_a_new_one() {
    let site = site(|_| {}).await;
    let app = AppRegistration {
        name: "wiki".into(),
        prefix: String::new(),
        may_sign_in: false,
        share: 50,
        oauth: None,
    };
    let oauth = OauthDetails {
        callbacks: vec![CALLBACK.into()],
        ..OauthDetails::default()
    };
    site.identity
        .apps
        .add_app(AppRegistration {
            oauth: Some(oauth),
            ..app
        })
        .await
        .expect("add the app");
    site.identity.allow_everyone_at("wiki");
    site.visit(claims("7", BOB)).await;
    site.identity
        .administration
        .change_account(BOB, AdminAction::Approve)
        .await
        .expect("approve the account");
    let now_secs = site.identity.now() / 1_000;
    for wish in [("prompt", "login"), ("max_age", "60")] {
        // the person is sent to sign in, and comes back with a session that began after the request
        let AuthorizationStep::SignIn { next, .. } =
            authorize(&site, &[wish], &Visitor::default()).await
        else {
            panic!("a stranger enters the app")
        };
        let (_, started) = next
            .rsplit_once("started=")
            .expect("find the time of the request");
        for (auth_time, is_accepted) in [
            (json!(now_secs), true),
            (json!(now_secs - 3_600), false),
            // the app is told no time, which `max_age` demands
            (json!(null), wish.0 == "prompt"),
        ] {
            let bob = site.visit(bob_since(auth_time.clone())).await;
            let step = authorize(&site, &[wish, ("started", started)], &bob).await;
            let has_code =
                matches!(&step, AuthorizationStep::Redirect(url) if url.contains("code="));
            assert_eq!(has_code, is_accepted, "{wish:?} {auth_time}: {step:?}");
            assert!(
                has_code || matches!(step, AuthorizationStep::ProveAgain { .. }),
                "{step:?}"
            );
        }
        // the same session is no new sign-in for the next request
        let bob = site.visit(bob_since(json!(null))).await;
        site.log.advance(1_000);
        let step = authorize(&site, &[wish], &bob).await;
        assert!(
            matches!(step, AuthorizationStep::ProveAgain { .. }),
            "{wish:?}: {step:?}"
        );
        site.log.advance(-1_000);
    }
}

#[tokio::test]
async fn mailed_link_proves_what_provider_cannot() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let client = client();
    let bob = site.visit(bob_since(json!(null))).await;
    assert!(
        matches!(
            identity.accounts.request_step_up_email(&bob, None).await,
            Err(Error::Forbidden(_))
        ),
        "mail is off"
    );
    identity.enable_mail();
    let ada = ada(identity).await;
    assert!(
        matches!(
            identity.accounts.request_step_up_email(&ada, None).await,
            Err(Error::Forbidden(_))
        ),
        "Ada has a password"
    );
    identity
        .accounts
        .request_step_up_email(&bob, None)
        .await
        .expect("ask for a mail");
    let mails = identity.outbox.due_mails().await;
    let [mail] = &mails[..] else {
        panic!("expected one mail: {mails:?}")
    };
    assert_eq!((mail.kind, mail.to.as_str()), (MailKind::VerifyEmail, BOB));
    let token = mail.link.rsplit('/').next().expect("find the token");

    let open = async |visitor: &Visitor| {
        identity
            .accounts
            .prove_by_mail(
                token,
                Browser {
                    visitor,
                    client: &client,
                },
            )
            .await
    };
    assert!(matches!(
        open(&Visitor::default()).await,
        Err(Error::NotSignedIn)
    ));
    assert!(
        open(&ada)
            .await
            .expect("open the link of somebody else")
            .is_none()
    );
    let grant = open(&bob)
        .await
        .expect("open the link")
        .expect("get new cookies");
    let cookie = identity.config.load().signer.sign(&grant.session.sid);
    let proved = identify(identity, &cookie, &grant.account_cookie).await;
    proved
        .require_recent_authentication(identity.now())
        .expect("have proved it");
    assert!(
        matches!(open(&proved).await, Err(Error::NotFound(ObjectKind::Link))),
        "the link works once"
    );
}
