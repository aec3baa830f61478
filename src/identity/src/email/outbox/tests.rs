//! Outbox: retries, limits, and what the log contains.

use sojourn_store::state::Entry;

use super::*;
use crate::test_log::client;
use crate::wiring::Identity;
use crate::{AdminAction, Cookies, PasswordSignIn, SignInStep, SignUp, Visitor};

const ADA: &str = "ada@example.com";
const HOUR_MS: i64 = 3_600_000;

fn with_mail() -> Identity {
    let (identity, _) = Identity::with_in_memory_log();
    identity.enable_mail();
    identity
}

/// Adds an admin and signs them in.
async fn admin(identity: &Identity) -> Visitor {
    let email = "admin@example.com".to_owned();
    let password = "correct horse battery".to_owned();
    let form = SignUp {
        email: email.clone(),
        password: password.clone(),
        ..SignUp::default()
    };
    identity
        .accounts
        .sign_up(form, &client())
        .await
        .expect("create the account");
    identity
        .administration
        .change_account(&email, AdminAction::MakeAdmin)
        .await
        .expect("make an admin");
    let form = PasswordSignIn { email, password };
    let step = identity
        .sign_in
        .with_password(form, &Visitor::default(), &client())
        .await
        .expect("sign in");
    let SignInStep::SignedIn(_, grant) = step else {
        panic!("the account has a second factor")
    };
    let session = [grant.session_cookie.as_str()].into();
    let cookies = Cookies {
        session,
        account: [grant.account_cookie.as_str()].into(),
    };
    identity
        .sessions
        .identify_visitor(&cookies)
        .await
        .expect("identify the visitor")
}

#[test]
fn pauses_grow_until_mail_is_given_up() {
    let mail = |attempts| {
        let new = OutgoingMail::new(MailKind::SignUp, ADA, None);
        OutgoingMail {
            attempts,
            attempted_at: 1_000,
            ..new
        }
    };
    for (attempts, pause_ms) in [
        (0, 0),
        (1, 60_000),
        (2, 120_000),
        (6, 1_920_000),
        (7, HOUR_MS),
        (u32::MAX, HOUR_MS),
    ] {
        assert!(mail(attempts).is_due(1_000 + pause_ms), "{attempts}");
        assert!(
            attempts == 0 || !mail(attempts).is_due(999 + pause_ms),
            "{attempts}"
        );
    }
    assert!(mail(7).is_due(24 * HOUR_MS - 1) && !mail(7).is_due(24 * HOUR_MS));
    assert!(
        !OutgoingMail {
            is_refused: true,
            ..mail(1)
        }
        .is_due(HOUR_MS)
    );
}

#[tokio::test]
async fn details_wait_for_the_upgrade() {
    use sojourn_store::state::format::{NEWEST, PREVIOUS};

    let (identity, log) = Identity::with_in_memory_log();
    let user = admin(&identity).await.user.expect("be signed in");
    identity.enable_mail();
    let outbox = &identity.outbox;
    for (number, details) in [(PREVIOUS, 0), (NEWEST, 1)] {
        log.set_format(number);
        let made = vec![MailDetail::RecoveryCodesMade];
        outbox
            .queue_notice(MailKind::FactorAdded, &user, made)
            .await;
        let mail = outbox.due_mails().await.pop().expect("find the email");
        assert_eq!(mail.details.len(), details);
        outbox
            .report_mail(&mail.id, Ok(()))
            .await
            .expect("report the email");
    }
}

#[tokio::test]
async fn admins_see_what_could_not_be_sent() {
    let (identity, _) = Identity::with_in_memory_log();
    let admin = admin(&identity).await;
    identity.enable_mail();
    identity
        .accounts
        .request_sign_up(ADA, &client(), None)
        .await
        .expect("ask to sign up");
    assert!(
        identity
            .outbox
            .failed_mails(&admin)
            .await
            .expect("list the failures")
            .is_empty()
    );
    let mails = identity.outbox.due_mails().await;
    let failure = MailFailure {
        reason: "x".repeat(10_000),
        cause: MailFailureCause::Refused,
    };
    identity
        .outbox
        .report_mail(&mails[0].id, Err(failure))
        .await
        .expect("report the failure");
    assert!(
        identity.outbox.due_mails().await.is_empty(),
        "a refused mail is not sent again"
    );
    let failed = identity
        .outbox
        .failed_mails(&admin)
        .await
        .expect("list the failures");
    assert!(
        failed[0].is_given_up && failed[0].to == ADA && failed[0].error.len() == ERROR_CHARS_MAX
    );
    assert!(matches!(
        identity.outbox.failed_mails(&Visitor::default()).await,
        Err(Error::NotSignedIn)
    ));
}

#[tokio::test]
async fn mails_to_one_address_are_limited() {
    let identity = with_mail();
    for _ in 0..limits::MAIL_ATTEMPTS.free_attempts {
        identity
            .accounts
            .request_recovery(ADA, &client(), None)
            .await
            .expect("ask to recover");
    }
    let refused = identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await;
    assert!(
        matches!(refused, Err(Error::RateLimited { .. })),
        "{refused:?}"
    );
    identity
        .accounts
        .request_sign_up(ADA, &client(), None)
        .await
        .expect("ask for another kind of mail");
    for _ in 0..2 * limits::MAIL_ATTEMPTS.free_attempts {
        identity
            .outbox
            .queue_mail(MailKind::NewDevice, ADA, None)
            .await
            .expect("a notice fails nothing");
    }
    let count = 2 * limits::MAIL_ATTEMPTS.free_attempts + 1;
    assert_eq!(identity.outbox.read_outbox().len(), count as usize);
}

#[tokio::test]
async fn strangers_do_not_delay_mails_about_accounts() {
    let (identity, _) = Identity::with_in_memory_log();
    let user = admin(&identity).await.user.expect("be signed in");
    identity.enable_mail();
    for n in 0..2 * BATCH_MAX {
        identity
            .accounts
            .request_sign_up(&format!("user{n}@example.com"), &client(), None)
            .await
            .expect("ask to sign up");
    }
    identity
        .outbox
        .queue_mail(MailKind::PasswordChanged, &user.email, Some(&user.id))
        .await
        .expect("queue a notice");
    assert_eq!(
        identity.outbox.due_mails().await[0].kind,
        MailKind::PasswordChanged
    );
}

#[tokio::test]
async fn anonymous_requests_leave_room_for_notices() {
    let identity = with_mail();
    let generation = identity.replica.state.generation();
    let now = identity.now();
    for n in 0..limits::REQUESTED_MAILS_MAX {
        generation.entries.put(
            &Key::mail(&n.to_string()),
            &Entry::plain(b"", now + HOUR_MS, now),
            1,
        );
    }
    let refused = identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await;
    assert!(matches!(refused, Err(Error::Full)), "{refused:?}");
    identity
        .outbox
        .queue_mail(MailKind::ConfirmFactor, ADA, Some("ada"))
        .await
        .expect("queue a mail about an account");
}

#[test]
fn links_to_an_account_follow_its_address() {
    let user = User::for_tests();
    let holder = User {
        id: "u2".into(),
        email: "old@example.com".into(),
        ..User::for_tests()
    };
    for kind in [MailKind::Recover, MailKind::ConfirmFactor] {
        let delayed = OutgoingMail::new(kind, "old@example.com", Some(&user.id));
        for holder in [None, Some(&holder)] {
            assert_eq!(
                resolve_kind(&delayed, Some(&user), holder),
                None,
                "{kind:?}"
            );
        }
        let current = OutgoingMail::new(kind, &user.email, Some(&user.id));
        assert_eq!(resolve_kind(&current, Some(&user), Some(&user)), Some(kind));
    }
}

#[tokio::test]
async fn log_contains_no_link() {
    let identity = with_mail();
    identity
        .accounts
        .request_sign_up(ADA, &client(), None)
        .await
        .expect("ask to sign up");
    let first = identity.outbox.due_mails().await;
    let failure = MailFailure {
        reason: "try again later".into(),
        cause: MailFailureCause::Temporary,
    };
    identity
        .outbox
        .report_mail(&first[0].id, Err(failure))
        .await
        .expect("report the failure");
    let (_, token) = first[0]
        .link
        .split_once("/verify/")
        .expect("find the token");
    let entries = identity.replica.state.generation().entries.mails();
    assert_eq!(entries.len(), 1);
    assert!(
        entries
            .iter()
            .all(|(_, entry)| !String::from_utf8_lossy(entry.value()).contains(token))
    );
}

#[tokio::test]
async fn recovery_takes_a_username() {
    let identity = with_mail();
    let form = SignUp {
        email: ADA.to_owned(),
        password: "correct horse battery".to_owned(),
        username: "ada".to_owned(),
        ..SignUp::default()
    };
    let account = crate::OperatorSignUp {
        form,
        ..Default::default()
    };
    identity.administration.add_account(account).await.unwrap();
    for name in ["ada", "nobody"] {
        let queued = identity
            .accounts
            .request_recovery(name, &client(), None)
            .await;
        assert_eq!(queued.unwrap(), None);
    }
    let mails = identity.outbox.due_mails().await;
    let sent: Vec<_> = mails.iter().map(|mail| (mail.kind, &*mail.to)).collect();
    assert_eq!(sent, [(MailKind::Recover, ADA)]);
    assert_eq!(
        identity.outbox.read_outbox().len(),
        1,
        "the other one is dropped"
    );
}

#[tokio::test]
async fn name_and_address_share_their_recovery_mails() {
    let (identity, _) = Identity::with_in_memory_log();
    identity.enable_mail();
    let form = SignUp {
        email: ADA.to_owned(),
        password: "correct horse battery".to_owned(),
        username: "ada".to_owned(),
        ..SignUp::default()
    };
    let account = crate::OperatorSignUp {
        form,
        ..Default::default()
    };
    identity.administration.add_account(account).await.unwrap();
    // Addresses use up the shared limit, but only names are dropped at it. No refusal shows that
    // the two belong together.
    let limit = limits::MAIL_ATTEMPTS.free_attempts as usize;
    for (login, requests, sent) in [(ADA, 2, 2), ("ada", limit, limit), (ADA, 2, limit + 2)] {
        for _ in 0..requests {
            identity
                .accounts
                .request_recovery(login, &client(), None)
                .await
                .unwrap();
        }
        // a mail that is prepared again is not charged again
        for _ in 0..2 {
            assert_eq!(identity.outbox.due_mails().await.len(), sent, "{login}");
        }
    }
}
