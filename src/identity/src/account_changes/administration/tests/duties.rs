//! Duties: accounts expire at their date, and admins hear of waiting people at most once a day.

use sojourn_base::clock::DAY_MS;
use sojourn_store::state::{Expiry, UserEdit};

use super::*;

async fn sign_up(identity: &Identity, email: &str) {
    let form = SignUp {
        email: email.to_owned(),
        password: PASSWORD.to_owned(),
        ..SignUp::default()
    };
    identity
        .accounts
        .sign_up(form, &client())
        .await
        .expect("sign up");
}

async fn expire_in(identity: &Identity, ms: i64) {
    let edit = UserEdit {
        expiry: Some(Expiry::At(identity.now() + ms)),
        ..UserEdit::default()
    };
    identity
        .accounts
        .edit_account(BOB, edit)
        .await
        .expect("set the date");
}

async fn is_disabled(identity: &Identity) -> bool {
    let bob = identity.administration.find_account(BOB).await;
    bob.expect("find the account").disabled
}

async fn disable_expired(identity: &Identity) {
    let disabled = identity.administration.disable_expired_accounts().await;
    disabled.expect("disable the expired accounts");
}

#[tokio::test]
async fn account_is_disabled_at_its_date() {
    let (identity, log) = Identity::with_in_memory_log();
    sign_up(&identity, BOB).await;
    expire_in(&identity, 1_000).await;
    for (ms, is_due) in [(999, false), (1, true)] {
        log.advance(ms);
        disable_expired(&identity).await;
        assert_eq!(is_disabled(&identity).await, is_due);
    }
    let decided = log.decided_count();
    disable_expired(&identity).await;
    assert_eq!(log.decided_count(), decided, "it expires once");
}

#[tokio::test]
async fn later_date_wins_against_the_duty() {
    let (identity, log) = Identity::with_in_memory_log();
    sign_up(&identity, BOB).await;
    expire_in(&identity, 1_000).await;
    log.advance(1_000);
    let held = log.hold_op(|_| true);
    tokio::join!(
        disable_expired(&identity),
        held.interrupt(expire_in(&identity, DAY_MS))
    );
    assert!(!is_disabled(&identity).await);
}

#[tokio::test]
async fn admins_get_one_mail_a_day_about_new_people() {
    let (identity, log) = Identity::with_in_memory_log();
    admin(&identity, ADA).await;
    // the time that passes, who signs up then, and whether a mail follows
    for (ms, email, is_mailed) in [
        (1, None, false),
        (1, Some(BOB), true),
        (DAY_MS - 1, Some("eve@example.com"), false),
        (1, None, true),
        (2 * DAY_MS, None, false),
        (28 * DAY_MS, None, true),
    ] {
        log.advance(ms);
        identity.outbox.set_enabled(false);
        if let Some(email) = email {
            sign_up(&identity, email).await;
            log.advance(i64::from(is_mailed));
        }
        identity.enable_mail();
        let reported = identity.outbox.report_waiting_people().await;
        reported.expect("tell the admins");
        let mails = identity.outbox.due_mails().await;
        assert_eq!(mails.len(), usize::from(is_mailed), "after {ms} ms");
        for mail in mails {
            assert_eq!((mail.kind, &*mail.to), (MailKind::PeopleWait, ADA));
            identity
                .outbox
                .report_mail(&mail.id, Ok(()))
                .await
                .expect("report the mail");
        }
    }
}
