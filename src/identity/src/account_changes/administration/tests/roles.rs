//! Roles: support changes nobody who gets a role, and nothing after it has lost its own.

use sojourn_store::state::Role;

use super::*;

const SUPPORT: AdminAction = AdminAction::SetRole(Some(Role::Support));
const AUDITOR: AdminAction = AdminAction::SetRole(Some(Role::Auditor));

async fn change(identity: &Identity, email: &str, what: AdminAction) -> Arc<User> {
    let administration = &identity.administration;
    administration
        .change_account(email, what)
        .await
        .expect("change the account");
    administration
        .find_account(email)
        .await
        .expect("find the account")
}

#[tokio::test]
async fn role_changes_win_against_support_under_way() {
    for (email, role) in [
        (BOB, AUDITOR),
        (BOB, AdminAction::MakeAdmin),
        (ADA, AUDITOR),
    ] {
        let (identity, log) = Identity::with_in_memory_log();
        admin(&identity, ADA).await;
        admin(&identity, BOB).await;
        let ada = change(&identity, ADA, SUPPORT).await;
        let bob = change(&identity, BOB, AdminAction::SetRole(None)).await;
        let held = log.hold_op(|op| matches!(op, Op::When { .. }));
        let disable =
            identity
                .administration
                .change_account_as_admin(Actor::Token(&ada), &bob.id, Disable);
        let (result, _) = tokio::join!(disable, held.interrupt(change(&identity, email, role)));
        assert!(
            matches!(result, Err(Error::Forbidden(_) | Error::NotSignedIn)),
            "{email} {role:?}: {result:?}"
        );
        let bob = identity
            .administration
            .find_account(BOB)
            .await
            .expect("find the account");
        assert!(!bob.disabled, "{email} {role:?}");
    }
}

#[tokio::test]
async fn roles_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    admin(&identity, ADA).await;
    log.set_format(format::ACTIVITY - 1);
    let refused = identity.administration.change_account(ADA, SUPPORT).await;
    assert!(matches!(refused, Err(Error::Unavailable(_))), "{refused:?}");
}
