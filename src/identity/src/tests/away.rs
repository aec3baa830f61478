//! A node that was away: it stood still or was cut off, while others decided. What it read before
//! it caught up does not count, however long the read takes.

use bytes::Bytes;
use sojourn_store::decide::CompareAndSet;
use sojourn_store::state::Key;

use super::*;

/// How often a test waits for a read that takes long enough.
const TRIES_MAX: usize = 1_000;

#[tokio::test]
async fn read_from_before_catching_up_is_repeated() {
    let (identity, log) = Identity::with_in_memory_log();
    let key = Key::setting("greeting");
    let swap = |expected: Option<&'static [u8]>, value: Option<&'static [u8]>| {
        Op::CompareAndSet(CompareAndSet {
            key: key.clone(),
            expected: expected.map(Bytes::from_static),
            value: value.map(Bytes::from_static),
        })
    };
    let read = || async {
        let found = identity.replica.state.live_entry(&key, identity.now());
        // the read waits for something else, and this node catches up meanwhile
        identity.log.refresh().await?;
        Ok(found)
    };
    for may_be_stale in [false, true] {
        identity
            .log
            .submit(swap(None, Some(b"hello")))
            .await
            .expect("write the setting");
        log.miss(&swap(Some(b"hello"), None));
        let found = if may_be_stale {
            identity.log.read_fresh_or_stale(read).await
        } else {
            identity.log.read_fresh(read).await
        };
        assert!(
            found.expect("read the setting").is_none(),
            "may be stale: {may_be_stale}"
        );
    }
}

#[tokio::test]
async fn mail_that_another_leader_has_sent_is_not_repeated() {
    let (identity, log) = Identity::with_in_memory_log();
    identity.enable_mail();
    identity
        .accounts
        .request_sign_up(ADA, &client(), None)
        .await
        .expect("ask to sign up");
    let due = identity.outbox.due_mails().await;
    assert_eq!(due.len(), 1);
    log.miss(&Op::UpdateMail {
        id: due[0].id.clone(),
        mail: None,
    });
    assert!(identity.outbox.due_mails().await.is_empty());
}

#[tokio::test]
async fn session_that_ends_while_its_user_is_read_does_not_count() {
    let (identity, log) = with_ada().await;
    let old = ada_grant(&identity).await;
    let user = identity
        .administration
        .find_account(ADA)
        .await
        .expect("find the account");
    for _ in 0..TRIES_MAX {
        // a change removes the user from the cache
        let change = UserChange::Approve {
            user: user.id.clone(),
        };
        identity
            .users
            .change_user(change, None, Event::PasswordRehashed(""))
            .await
            .expect("approve the account");
        let mut identified = Box::pin(visitor_of(&identity, &old));
        // SQLite may answer before this thread looks
        if futures_util::poll!(&mut identified).is_pending() {
            log.miss(&Op::EndUserSessions(EndUserSessions {
                user: user.id.clone(),
                keep: None,
            }));
            assert!(identified.await.session.is_none());
            return;
        }
    }
    panic!("the user is never read while the visitor waits");
}

#[tokio::test]
async fn cookie_of_secret_replaced_meanwhile_is_refused() {
    let (identity, log) = with_ada().await;
    identity.settings.follow_settings();
    let grant = ada_grant(&identity).await;
    for (setting, is_valid) in [("greeting", true), ("cookie_secret", false)] {
        log.miss(&Op::PutSetting {
            name: setting.to_owned(),
            value: "another secret for tests, 32 byte".into(),
            only_if_absent: false,
        });
        let visitor = visitor_of(&identity, &grant).await;
        assert_eq!(visitor.session.is_some(), is_valid, "{setting}");
    }
}
