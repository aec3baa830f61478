//! Roles: support changes nobody who gets a role, and nothing after it has lost its own.

use sojourn_base::backend_rights::{BackendRights, UsersRight};
use sojourn_store::state::Role;

use super::*;
use crate::actor::Backend;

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
async fn admins_win_against_an_app_under_way() {
    let shop = Backend {
        name: "shop".into(),
        created_at: 0,
        rights: BackendRights {
            users: UsersRight::Manage,
            ..BackendRights::default()
        },
    };
    for (of_app, of_admin) in [
        (Delete, AUDITOR),
        (Disable, AdminAction::MakeAdmin),
        (Disable, Disable),
        (AdminAction::Enable, Disable),
    ] {
        let (identity, log) = Identity::with_in_memory_log();
        identity.import_for_tests("bob", BOB).await;
        let administration = &identity.administration;
        let held = log.hold_op(|_| true);
        let by_app = administration.change_account_as_admin(Actor::App(&shop), "bob", of_app);
        let (result, bob) = tokio::join!(by_app, held.interrupt(change(&identity, BOB, of_admin)));
        assert!(
            matches!(result, Err(Error::Forbidden(_))),
            "{of_app:?}: {result:?}"
        );
        let found = administration.find_account(BOB).await;
        assert_eq!(found.expect("find the account"), bob);
    }
}
