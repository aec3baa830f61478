//! Passports: whom apps see that read sessions through Redis, and when that changes.

use serde_json::{Value, json};
use sojourn_base::config::MfaPolicy;
use sojourn_store::state::{Entry, SessionMeta, SignedIn};

use super::*;

const BOB: &str = "bob@example.com";

/// The user whom the value of the visitor's session names now.
fn passport(identity: &Identity, visitor: &Visitor) -> Value {
    let key = &visitor.session.as_ref().expect("get the session").key;
    let entry = identity
        .replica
        .state
        .live_entry(key, identity.now())
        .expect("find the session");
    let value: Value = serde_json::from_slice(entry.value()).expect("read the value");
    value["passport"]["user"].clone()
}

fn name_of(visitor: &Visitor) -> Value {
    let user = visitor.user.as_ref().or(visitor.limited_user.as_ref());
    json!(user.expect("get the user").id)
}

#[tokio::test]
async fn approval_shows_user_without_new_sign_in() {
    let (identity, _) = with_ada().await;
    let first = ada(&identity).await;
    let second = ada(&identity).await;
    identity
        .sessions
        .pour_beer(&first, &client())
        .await
        .expect("store something in the session");
    assert_eq!(passport(&identity, &first), json!(null));
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    for visitor in [&first, &second] {
        assert_eq!(passport(&identity, visitor), name_of(visitor));
    }
    let session = first.session.expect("get the session");
    let entry = identity
        .replica
        .state
        .live_entry(&session.key, identity.now())
        .expect("find the session");
    let session = Session { entry, ..session };
    assert_eq!(session.data()["beers"], 1);
    assert!(session.entry.is_signed_in());
}

#[tokio::test]
async fn approval_is_not_needed_if_nobody_waits_for_it() {
    let (identity, _) = with_ada().await;
    identity.edit_config(|config| config.users.auto_approve = true);
    let ada = ada(&identity).await;
    assert_eq!(passport(&identity, &ada), name_of(&ada));
}

#[tokio::test]
async fn new_admin_disappears_until_second_factor() {
    let (identity, _) = with_ada().await;
    identity.edit_config(|config| config.users.mfa = MfaPolicy::Admins);
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    let visitor = ada(&identity).await;
    assert_eq!(passport(&identity, &visitor), name_of(&visitor));
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make the user an admin");
    assert_eq!(passport(&identity, &visitor), json!(null));
}

#[tokio::test]
async fn leader_applies_changed_settings_once() {
    let (mut identity, log) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    let visitor = ada(&identity).await;
    for (mfa, expected) in [
        (MfaPolicy::Required, json!(null)),
        (MfaPolicy::Optional, name_of(&visitor)),
    ] {
        identity.edit_config(|config| config.users.mfa = mfa);
        let shared = Arc::new(identity);
        assert_eq!(
            shared
                .sessions
                .update_all_passports()
                .await
                .expect("look through all sessions"),
            1,
            "{mfa:?}"
        );
        assert_eq!(passport(&shared, &visitor), expected, "{mfa:?}");
        let before = log.decided_count();
        assert_eq!(
            shared
                .sessions
                .update_all_passports()
                .await
                .expect("look again"),
            0
        );
        assert_eq!(log.decided_count(), before, "nothing was wrong");
        identity = Arc::into_inner(shared).expect("be the only owner");
    }
}

#[tokio::test]
async fn changed_settings_reach_apps_without_a_pause() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    let mut worker = identity.sessions.passport_worker();
    for (auto_approve, mfa, expected) in [
        (true, MfaPolicy::Optional, name_of(&visitor)),
        (false, MfaPolicy::Optional, json!(null)),
        (true, MfaPolicy::Optional, name_of(&visitor)),
        (true, MfaPolicy::Required, json!(null)),
    ] {
        identity.edit_config(|config| {
            config.users.auto_approve = auto_approve;
            config.users.mfa = mfa;
        });
        assert!(worker.is_urgent());
        worker.run().await.expect("look through the sessions");
        assert_eq!(passport(&identity, &visitor), expected);
        assert!(!worker.is_urgent());
    }
}

#[tokio::test]
async fn leader_shows_users_approved_during_sign_in() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    // this session began with the account as it was before
    let change = UserChange::Approve {
        user: user_id(&visitor),
    };
    identity
        .users
        .change_user(change, None, Event::PasswordRehashed(""))
        .await
        .expect("approve the account");
    assert_eq!(passport(&identity, &visitor), json!(null));
    let identity = Arc::new(identity);
    identity
        .sessions
        .update_all_passports()
        .await
        .expect("look through all sessions");
    assert_eq!(passport(&identity, &visitor), name_of(&visitor));
}

#[tokio::test]
async fn idle_leader_scans_again_after_a_change() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    let mut worker = identity.sessions.passport_worker();
    worker.run().await.expect("find nothing to do");
    let change = UserChange::Approve {
        user: user_id(&visitor),
    };
    identity
        .users
        .change_user(change, None, Event::PasswordRehashed(""))
        .await
        .expect("approve the account");
    worker.run().await.expect("look through the sessions");
    assert_eq!(passport(&identity, &visitor), name_of(&visitor));
}

#[tokio::test]
async fn full_store_keeps_nobody_visible() {
    let (identity, log) = with_ada().await;
    sign_up(&identity, BOB).await.expect("sign up");
    identity
        .administration
        .change_account(BOB, AdminAction::MakeAdmin)
        .await
        .expect("make the user an admin");
    let step = identity
        .sign_in
        .with_password(form(BOB, PASSWORD), &Visitor::default(), &client())
        .await
        .expect("sign in");
    let SignInStep::SignedIn(_, grant) = step else {
        panic!("the account has a second factor")
    };
    let bob = visitor_of(&identity, &grant).await;
    assert_eq!(passport(&identity, &bob), name_of(&bob));
    // the values of these sessions must grow, and the store has no room
    for _ in 0..10 {
        ada(&identity).await;
    }
    let user = identity
        .administration
        .find_account(ADA)
        .await
        .expect("find the account");
    let change = UserChange::Approve {
        user: user.id.clone(),
    };
    identity
        .users
        .change_user(change, None, Event::PasswordRehashed(""))
        .await
        .expect("approve the account");
    let limit = Op::PutSetting {
        name: "memory_max".into(),
        value: 1_u64.to_le_bytes().to_vec().into(),
        only_if_absent: false,
    };
    log.submit(limit).await.expect("limit the memory");
    identity.edit_config(|config| config.users.mfa = MfaPolicy::Admins);
    let identity = Arc::new(identity);
    assert_eq!(
        identity
            .sessions
            .update_all_passports()
            .await
            .expect("look through all sessions"),
        1
    );
    assert_eq!(passport(&identity, &bob), json!(null));
}

#[tokio::test]
async fn sessions_of_apps_stay_as_they_are() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    let now = identity.now();
    let user = user_id(&visitor);
    let value = json!({"cookie": {}, "passport": {"user": user}}).to_string();
    let signed_in = SignedIn {
        user,
        epoch: 0,
        auth_method: AuthMethod::TrustedApp,
        account_cookie_digest: [0; 16],
    };
    let meta = SessionMeta {
        signed_in: Some(signed_in),
        started_at: now,
        absolute_deadline: now + 60_000,
        idle_timeout_ms: 0,
        remember: false,
        address: String::new(),
        client_label: "blog".to_owned(),
        authentication: None,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: false,
    };
    let key = identity.config.session_key("one");
    let entry = Entry::session(&meta, value.as_bytes(), now + 60_000, now);
    identity
        .replica
        .state
        .generation()
        .entries
        .put(&key, &entry, 1);
    let identity = Arc::new(identity);
    assert_eq!(
        identity
            .sessions
            .update_all_passports()
            .await
            .expect("look through all sessions"),
        0
    );
    let entry = identity
        .replica
        .state
        .live_entry(&key, now)
        .expect("find the session");
    assert_eq!(
        entry.value(),
        value.as_bytes(),
        "the app knows whom it has signed in"
    );
}

fn user_id(visitor: &Visitor) -> String {
    visitor.user.as_ref().expect("get the user").id.clone()
}
