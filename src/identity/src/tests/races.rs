//! Races: another request changes the account after a request has read it, and before the leader
//! decides.

use sojourn_base::error::{Error, ObjectKind};
use sojourn_store::decide::{Call, Commands, CompareAndSet, Scope};
use sojourn_store::state::{AppKeys, AppRecord, Key};

use super::*;

const BOB: &str = "bob@example.com";
const EVE: &str = "eve@example.com";
const NEW_PASSWORD: &str = "another horse battery";

/// What happens to Ada's account while someone else signs in with her password.
#[derive(Debug, Clone, Copy)]
enum Interruption {
    NewFactor,
    NewPassword,
    SignOutEverywhere,
    Disabling,
    Deletion,
}

impl Interruption {
    async fn run(self, identity: &Identity, owner: &Visitor) {
        let changed = match self {
            Self::NewFactor => {
                add_passkey(identity, owner).await;
                Ok(())
            }
            Self::NewPassword => {
                identity
                    .administration
                    .set_account_password(ADA, NEW_PASSWORD)
                    .await
            }
            Self::SignOutEverywhere => {
                identity
                    .administration
                    .change_account(ADA, AdminAction::EndSessions)
                    .await
            }
            Self::Disabling => {
                identity
                    .administration
                    .change_account(ADA, AdminAction::Disable)
                    .await
            }
            Self::Deletion => identity.administration.delete_account(ADA).await,
        };
        changed.unwrap_or_else(|error| panic!("{self:?}: {error}"));
    }
}

#[tokio::test]
async fn sign_in_fails_if_account_changes_before_it_begins() {
    for interruption in [
        Interruption::NewFactor,
        Interruption::NewPassword,
        Interruption::SignOutEverywhere,
        Interruption::Disabling,
        Interruption::Deletion,
    ] {
        let (identity, log) = with_ada().await;
        let owner = ada(&identity).await;
        let held = log.hold_op(|op| matches!(op, Op::BeginProvedSession(_)));
        let event = held.interrupt(interruption.run(&identity, &owner));
        let (signed_in, ()) = tokio::join!(sign_in(&identity, ADA, PASSWORD), event);
        assert!(
            matches!(signed_in, Err(Error::InvalidCredentials)),
            "{interruption:?}: {signed_in:?}"
        );
    }
}

#[tokio::test]
async fn mailed_link_fails_if_account_changes_before_its_use() {
    let (identity, log) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("approve the account");
    identity.enable_mail();
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let mails = identity.outbox.due_mails().await;
    let link = mails
        .iter()
        .find(|mail| mail.kind == MailKind::Recover)
        .expect("find the mail")
        .link
        .clone();
    let token = link.rsplit('/').next().expect("find the token");

    let held = log.hold_op(|op| matches!(op, Op::When { .. }));
    let browser = Browser {
        visitor: &Visitor::default(),
        client: &client(),
    };
    let recovery =
        identity
            .accounts
            .complete_recovery(token, "the password of a thief", None, browser);
    let change = held.interrupt(
        identity
            .administration
            .set_account_password(ADA, NEW_PASSWORD),
    );
    let (recovered, changed) = tokio::join!(recovery, change);
    changed.expect("set a password");
    assert!(
        matches!(recovered, Err(Error::NotFound(ObjectKind::Link))),
        "{recovered:?}"
    );
    sign_in(&identity, ADA, NEW_PASSWORD)
        .await
        .expect("sign in with the owner's password");
}

/// Bob and Ada are admins. She takes the right away from him while he changes Eve's account.
#[tokio::test]
async fn removed_admin_finishes_no_change() {
    let (identity, log) = with_ada().await;
    sign_up(&identity, EVE).await.expect("create Eve's account");
    let bob = sign_up(&identity, BOB).await.expect("create Bob's account");
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make Ada an admin");
    let ada = ada(&identity).await;
    let id_of_eve = identity
        .administration
        .find_account(EVE)
        .await
        .expect("find Eve")
        .id
        .clone();
    for (action, has_token) in [
        (AdminAction::MakeAdmin, false),
        (AdminAction::MakeAdmin, true),
        (AdminAction::Disable, false),
        (AdminAction::ResetFactors, true),
        (AdminAction::EndSessions, false),
        (AdminAction::Delete, true),
    ] {
        identity
            .administration
            .change_account(BOB, AdminAction::MakeAdmin)
            .await
            .expect("make Bob an admin");
        sign_in(&identity, EVE, PASSWORD)
            .await
            .expect("sign in as Eve");
        let owner = identity
            .administration
            .find_account(BOB)
            .await
            .expect("find Bob");
        let step = identity
            .sign_in
            .with_password(form(BOB, PASSWORD), &Visitor::default(), &client())
            .await
            .expect("sign in as Bob");
        let SignInStep::SignedIn(_, grant) = step else {
            panic!("the account has a second factor")
        };
        let visitor = identify(&identity, &grant.session_cookie, &grant.account_cookie).await;
        let admin = if has_token {
            Actor::Token(&owner)
        } else {
            Actor::from(&visitor)
        };
        let before = identity
            .administration
            .find_account_overview(EVE)
            .await
            .expect("look at Eve's account");

        let held = log.hold_op(|op| matches!(op, Op::IfSessionLive { .. } | Op::When { .. }));
        let change = identity
            .administration
            .change_account_as_admin(admin, &id_of_eve, action);
        let removal = held.interrupt(identity.administration.change_account_as_admin(
            &ada,
            &bob.id,
            AdminAction::RemoveAdmin,
        ));
        let (changed, removed) = tokio::join!(change, removal);
        removed.expect("take the right away");
        assert!(
            matches!(changed, Err(Error::NotSignedIn | Error::Forbidden(_))),
            "{action:?}: {changed:?}"
        );
        let after = identity
            .administration
            .find_account_overview(EVE)
            .await
            .expect("look at Eve's account again");
        let facts = |account: &AccountOverview| {
            (
                account.account.admin,
                account.account.disabled,
                account.factors.len(),
                account.sessions.len(),
            )
        };
        assert_eq!(facts(&after), facts(&before), "{action:?}");
    }
}

#[tokio::test]
async fn session_outlives_a_deadline_during_its_renewal() {
    let (identity, log) = with_ada().await;
    let grant = ada_grant(&identity).await;
    let is_signed_in = async || visitor_of(&identity, &grant).await.user.is_some();
    log.advance(grant.session.entry.deadline() - identity.now() - 1);
    log.commit_late(&Op::TouchSessions(vec![grant.session.key.clone()]));
    log.advance(2);
    assert!(is_signed_in().await);

    log.advance(2 * 3_600_000);
    assert!(!is_signed_in().await, "nothing has renewed it this time");
    let decided = log.decided_count();
    assert!(!is_signed_in().await);
    assert_eq!(log.decided_count(), decided, "the log has passed its end");
}

/// Runs a command of the app `shop`.
async fn run_in_shop(log: &InMemoryLog, line: &str) {
    let op = Op::RunCommands(Box::new(Commands {
        scope: Scope::of_namespace("shop"),
        calls: vec![Call::new(line.split(' '))],
        watched: Vec::new(),
        is_atomic: true,
    }));
    log.submit(op).await.expect("run the command");
}

#[tokio::test]
async fn revocation_notices_that_a_session_was_renamed() {
    let (identity, log) = Identity::with_in_memory_log();
    let shop = AppRecord {
        name: "shop".to_owned(),
        keys: AppKeys::Namespace("shop".into()),
        digest: [0; 32],
        may_sign_in: false,
        share: 50,
        created_at: 0,
        oauth: None,
        previous_digest: None,
    };
    let add_shop = Op::CompareAndSet(CompareAndSet {
        key: Key::app("shop"),
        expected: None,
        value: Some(shop.encode().into()),
    });
    log.submit(add_shop).await.expect("add the app");
    let directory = &identity.session_directory;
    directory.complete_index().await.expect("store the rules");
    run_in_shop(&log, r#"SET a {"cookie":{"originalMaxAge":1},"userId":17}"#).await;

    let session = directory.find("a").await.expect("find the session");
    run_in_shop(&log, "RENAME a b").await;
    let by_handle = directory.revoke(Actor::Operator, &session).await;
    assert!(matches!(
        by_handle,
        Err(Error::NotFound(ObjectKind::Session))
    ));

    let held = log.hold_op(|op| matches!(op, Op::RevokeSessions(_)));
    let rename = held.interrupt(run_in_shop(&log, "RENAME b c"));
    let by_user = directory.revoke_in_app(Actor::Operator, "shop", "17");
    let (revoked, ()) = tokio::join!(by_user, rename);
    assert_eq!(revoked.expect("revoke the user").sessions, 1);
    assert!(directory.find("c").await.is_err());
}
