//! What admins give: it ends with their role, it is listed, and the leader checks their right.

use sojourn_store::decide::Op;
use sojourn_store::state::{AccountStatus, UserChange};

use super::*;
use crate::OneTimeLink;
use crate::actor::Actor;

const EVE: &str = "eve@example.com";
const DAY_MS: i64 = 86_400_000;

/// A service without mail, with Ada and Bob as admins. Returns browsers in which they are signed
/// in.
async fn with_admins() -> (Identity, Arc<InMemoryLog>, Visitor, Visitor) {
    let (identity, log) = Identity::with_in_memory_log();
    for email in [ADA, BOB] {
        identity
            .accounts
            .sign_up(form(email), &client())
            .await
            .expect("create the account");
        identity
            .administration
            .change_account(email, AdminAction::MakeAdmin)
            .await
            .expect("make an admin");
    }
    let ada = visitor(&identity, ADA).await;
    let bob = visitor(&identity, BOB).await;
    (identity, log, ada, bob)
}

async fn invite(identity: &Identity, admin: &Visitor) -> String {
    let invitation = identity
        .invitations
        .invite(admin, EVE, true)
        .await
        .expect("invite Eve");
    token(&invitation.link.url)
}

async fn open_invitations(identity: &Identity) -> Vec<String> {
    let open = identity
        .invitations
        .list_invitations("", 10)
        .await
        .expect("list the invitations");
    open.into_iter()
        .map(|invitation| invitation.email)
        .collect()
}

async fn use_password_link(
    identity: &Identity,
    link: &OneTimeLink,
    password: &str,
) -> Result<Option<SessionGrant>> {
    let visitor = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &visitor,
        client: &client,
    };
    identity
        .accounts
        .redeem_password_link(&token(&link.url), password, browser)
        .await
}

#[tokio::test]
async fn what_an_admin_gave_ends_with_the_role() {
    for what in [
        AdminAction::Disable,
        AdminAction::RemoveAdmin,
        AdminAction::Delete,
    ] {
        let (identity, _, ada, bob) = with_admins().await;
        let invitation = invite(&identity, &ada).await;
        let bob = &bob.user.expect("be signed in").id;
        let link = identity
            .administration
            .send_recovery_link(&ada, bob)
            .await
            .expect("create a link")
            .expect("get the link");
        identity
            .accounts
            .read_mail_link(&invitation)
            .await
            .expect("open the invitation");
        identity
            .accounts
            .find_link_purpose(&token(&link.url))
            .await
            .expect("open the link");
        identity
            .administration
            .change_account(ADA, what)
            .await
            .expect("end the role");
        assert!(open_invitations(&identity).await.is_empty(), "{what:?}");
        for _ in 0..2 {
            let refused = complete_sign_up(&identity, &invitation).await;
            assert!(
                matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
                "{what:?}: {refused:?}"
            );
            let refused = use_password_link(&identity, &link, NEW_PASSWORD).await;
            assert!(
                matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
                "{what:?}: {refused:?}"
            );
            if what == AdminAction::Delete {
                break;
            }
            // an account that was disabled because of an intruder returns, but not what the
            // intruder gave
            identity
                .administration
                .change_account(ADA, AdminAction::Enable)
                .await
                .expect("enable the account");
            identity
                .administration
                .change_account(ADA, AdminAction::MakeAdmin)
                .await
                .expect("make an admin");
        }
    }
}

#[tokio::test]
async fn invitations_outlive_new_password_of_their_admin() {
    let (identity, _, ada, _) = with_admins().await;
    let invitation = invite(&identity, &ada).await;
    identity
        .administration
        .set_account_password(ADA, NEW_PASSWORD)
        .await
        .expect("set a password");
    complete_sign_up(&identity, &invitation)
        .await
        .expect("sign up")
        .expect("get a session");
    assert!(user(&identity, EVE).await.admin);
}

#[tokio::test]
async fn mailed_invitation_ends_with_the_role() {
    let (identity, _, ada, _) = with_admins().await;
    identity.enable_mail();
    invite(&identity, &ada).await;
    let mailed = take_link(&identity, MailKind::Invite).await;
    identity
        .accounts
        .read_mail_link(&mailed)
        .await
        .expect("open the invitation");
    invite(&identity, &ada).await;
    identity
        .administration
        .change_account(ADA, AdminAction::RemoveAdmin)
        .await
        .expect("remove the right");
    assert!(
        take_mails(&identity).await.is_empty(),
        "an invitation of a former admin is mailed"
    );
    let refused = complete_sign_up(&identity, &mailed).await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "{refused:?}"
    );
}

#[tokio::test]
async fn removed_admin_loses_all_sessions() {
    let (identity, _, ada, _) = with_admins().await;
    identity
        .administration
        .change_account(ADA, AdminAction::RemoveAdmin)
        .await
        .expect("remove the right");
    assert!(matches!(
        identity
            .accounts
            .set_profile(&ada, &Profile::with_names("Ada", ""))
            .await,
        Err(Error::NotSignedIn)
    ));
}

/// A program states again and again that Eve is no admin.
#[tokio::test]
async fn removal_of_a_missing_right_ends_no_session() {
    let (identity, log, ada, _) = with_admins().await;
    identity
        .accounts
        .sign_up(form(EVE), &client())
        .await
        .expect("create the account");
    let eve = visitor(&identity, EVE).await;
    let id = user(&identity, EVE).await.id.clone();
    identity
        .administration
        .change_account(EVE, AdminAction::RemoveAdmin)
        .await
        .expect("remove the right by a command");
    identity
        .administration
        .change_account_as_admin(&ada, &id, AdminAction::RemoveAdmin)
        .await
        .expect("remove the right as an admin");
    identity
        .accounts
        .set_profile(&eve, &Profile::with_names("Eve", ""))
        .await
        .expect("be signed in");

    // another node has just given it to her
    let change = UserChange::SetStatus {
        user: id.clone(),
        status: AccountStatus::ADMIN,
    };
    log.miss(&Op::ChangeUser { change, end: None });
    identity
        .administration
        .change_account_as_admin(&ada, &id, AdminAction::RemoveAdmin)
        .await
        .expect("remove the new right");
    assert!(!user(&identity, EVE).await.admin);
    assert!(matches!(
        identity
            .accounts
            .set_profile(&eve, &Profile::with_names("Eve", ""))
            .await,
        Err(Error::NotSignedIn)
    ));
}

/// The leader is lost after the right was taken away, and before what the admin gave ends.
#[tokio::test]
async fn half_of_a_removal_is_not_reported_as_refused() {
    for what in [
        AdminAction::Disable,
        AdminAction::RemoveAdmin,
        AdminAction::Delete,
    ] {
        let (identity, log, ada, _) = with_admins().await;
        let invitation = invite(&identity, &ada).await;
        log.refuse_ops(
            |op| matches!(op, Op::EndUserSessions(end) if end.user.starts_with("admin ")),
        );
        let half = identity.administration.change_account(ADA, what).await;
        log.refuse_ops(|_| false);
        if what == AdminAction::Delete {
            half.expect("delete the account");
            continue;
        }
        assert!(
            matches!(half, Err(Error::OutcomeUnknown)),
            "{what:?}: {half:?}"
        );
        identity
            .administration
            .change_account(ADA, what)
            .await
            .expect("repeat it");
        identity
            .administration
            .change_account(ADA, AdminAction::Enable)
            .await
            .expect("enable the account");
        identity
            .administration
            .change_account(ADA, AdminAction::MakeAdmin)
            .await
            .expect("make an admin");
        let opened = identity.accounts.read_mail_link(&invitation).await;
        assert!(
            matches!(opened, Err(Error::NotFound(ObjectKind::Link))),
            "{what:?}: {opened:?}"
        );
    }
}

/// Requests of an admin whose session was still live when they were checked.
#[tokio::test]
async fn late_requests_of_removed_admins_change_nothing() {
    let (identity, _, ada, bob) = with_admins().await;
    let ada_user = ada.user.clone().expect("be signed in");
    let bob_user = bob.user.clone().expect("be signed in");
    let handle = bob.session.as_ref().expect("have a session").handle();
    identity
        .invitations
        .invite(Actor::Operator, EVE, false)
        .await
        .expect("invite Eve");
    identity
        .administration
        .change_account(ADA, AdminAction::RemoveAdmin)
        .await
        .expect("remove the right");
    let is_refused =
        |error: Option<Error>| matches!(error, Some(Error::NotSignedIn | Error::Forbidden(_)));
    for has_mail in [false, true] {
        if has_mail {
            identity.enable_mail();
        }
        for admin in [Actor::from(&ada), Actor::Token(&ada_user)] {
            assert!(is_refused(
                identity
                    .administration
                    .end_session_as_admin(admin, &bob_user.id, &handle)
                    .await
                    .err()
            ));
            assert!(is_refused(
                identity
                    .administration
                    .send_recovery_link(admin, &bob_user.id)
                    .await
                    .err()
            ));
            assert!(is_refused(
                identity
                    .invitations
                    .invite(admin, "dan@example.com", true)
                    .await
                    .err()
            ));
            assert!(is_refused(
                identity
                    .invitations
                    .withdraw_invitations(admin, EVE)
                    .await
                    .err()
            ));
        }
    }
    identity
        .accounts
        .set_profile(&bob, &Profile::with_names("Bob", ""))
        .await
        .expect("be signed in");
    assert_eq!(open_invitations(&identity).await, [EVE]);
    assert!(identity.outbox.due_mails().await.is_empty());
}

#[tokio::test]
async fn open_invitations_are_listed_until_they_end() {
    let (identity, log, ada, _) = with_admins().await;
    identity
        .invitations
        .invite(Actor::Operator, EVE, false)
        .await
        .expect("invite Eve");
    let id = identity
        .invitations
        .invite(&ada, EVE, true)
        .await
        .expect("invite Eve again")
        .id;
    let first = &identity
        .invitations
        .list_invitations("", 10)
        .await
        .expect("list the invitations")[..];
    let [open] = first else {
        panic!("one invitation replaces the other: {first:?}")
    };
    assert_eq!(
        (
            &open.id,
            open.email.as_str(),
            open.admin,
            open.invited_by.as_deref()
        ),
        (&id, EVE, true, Some(ADA))
    );
    assert_eq!(open.expires_at, identity.now() + 7 * DAY_MS);
    assert!(matches!(
        identity
            .invitations
            .withdraw_invitations(Actor::Operator, "another")
            .await,
        Err(Error::NotFound(ObjectKind::Invitation))
    ));
    identity
        .invitations
        .withdraw_invitations(Actor::Operator, &id)
        .await
        .expect("withdraw it by its id");
    assert!(
        open_invitations(&identity).await.is_empty(),
        "it was withdrawn"
    );
    assert!(matches!(
        identity
            .invitations
            .withdraw_invitations(Actor::Operator, &id)
            .await,
        Err(Error::NotFound(ObjectKind::Invitation))
    ));

    let invitation = invite(&identity, &ada).await;
    complete_sign_up(&identity, &invitation)
        .await
        .expect("sign up")
        .expect("get a session");
    assert!(open_invitations(&identity).await.is_empty(), "it was used");
    let emails = ["c@example.com", "a@example.com", "b@example.com"];
    for email in emails {
        identity
            .invitations
            .invite(Actor::Operator, email, false)
            .await
            .expect("invite a person");
    }
    identity
        .accounts
        .sign_up(form(emails[0]), &client())
        .await
        .expect("sign up without the invitation");
    identity
        .administration
        .change_account(emails[0], AdminAction::Approve)
        .await
        .expect("approve the account");
    assert_eq!(
        open_invitations(&identity).await,
        ["a@example.com", "b@example.com"]
    );
    let page = identity
        .invitations
        .list_invitations("a@example.com", 10)
        .await
        .expect("list the second page");
    assert!(
        matches!(&page[..], [open] if open.email == "b@example.com" && open.invited_by.is_none()),
        "{page:?}"
    );
    log.advance(7 * DAY_MS);
    assert!(
        open_invitations(&identity).await.is_empty(),
        "they have expired"
    );
}

async fn assert_withdrawn(identity: &Identity, mails: Vec<RenderableMail>) {
    for mail in mails {
        let opened = identity.accounts.read_mail_link(&token(&mail.link)).await;
        assert!(
            matches!(opened, Err(Error::NotFound(ObjectKind::Link))),
            "{opened:?}"
        );
    }
}

/// The leader prepares the mail before each step of the withdrawal, and after the last.
#[tokio::test]
async fn withdrawn_invitation_is_not_mailed() {
    let steps: [fn(&Op) -> bool; 3] = [
        |op| matches!(op, Op::UpdateMail { .. }),
        |op| matches!(op, Op::EndUserSessions(_)),
        |op| matches!(op, Op::PutGrant { .. }),
    ];
    for step in steps {
        let (identity, log) = with_ada().await;
        identity
            .invitations
            .invite(Actor::Operator, BOB, true)
            .await
            .expect("invite Bob");
        let held = log.hold_op(step);
        let (withdrawn, mails) = tokio::join!(
            identity
                .invitations
                .withdraw_invitations(Actor::Operator, BOB),
            held.interrupt(identity.outbox.due_mails())
        );
        withdrawn.expect("withdraw the invitation");
        assert_withdrawn(&identity, mails).await;
        assert!(identity.outbox.due_mails().await.is_empty());
    }
}

/// The leader has found the mail, but not yet made its link.
#[tokio::test]
async fn withdrawal_ends_mail_that_is_being_prepared() {
    let (identity, _) = with_ada().await;
    identity
        .invitations
        .invite(Actor::Operator, BOB, true)
        .await
        .expect("invite Bob");
    let (mails, withdrawn) = tokio::join!(
        identity.outbox.due_mails(),
        identity
            .invitations
            .withdraw_invitations(Actor::Operator, BOB)
    );
    withdrawn.expect("withdraw the invitation");
    assert_withdrawn(&identity, mails).await;
}

/// The withdrawal looks for mails before this one is in the outbox.
#[tokio::test]
async fn withdrawal_ends_mail_that_is_queued_later() {
    let (identity, log) = with_ada().await;
    let held = log.hold_op(|op| matches!(op, Op::QueueMail(_)));
    let withdrawal = held.interrupt(async {
        log.advance(1);
        identity
            .invitations
            .withdraw_invitations(Actor::Operator, BOB)
            .await
    });
    let (invited, withdrawn) = tokio::join!(
        identity.invitations.invite(Actor::Operator, BOB, true),
        withdrawal
    );
    invited.expect("invite Bob");
    withdrawn.expect("withdraw the invitation");
    let mails = identity.outbox.due_mails().await;
    assert_withdrawn(&identity, mails).await;
}

#[tokio::test]
async fn invitation_works_without_room_in_the_list() {
    let (identity, log, ada, _) = with_admins().await;
    let earlier = invite(&identity, &ada).await;
    log.refuse_ops(|op| matches!(op, Op::PutGrant { .. }));
    let invitation = invite(&identity, &ada).await;
    assert!(matches!(
        identity.accounts.read_mail_link(&earlier).await,
        Err(Error::NotFound(ObjectKind::Link))
    ));
    identity
        .accounts
        .read_mail_link(&invitation)
        .await
        .expect("open the invitation");
    identity
        .invitations
        .withdraw_invitations(Actor::Operator, EVE)
        .await
        .expect("withdraw it by its address");
    assert!(matches!(
        identity.accounts.read_mail_link(&invitation).await,
        Err(Error::NotFound(ObjectKind::Link))
    ));
}

/// A mail that was delayed for half a day.
#[tokio::test]
async fn mailed_invitation_expires_with_the_listed_one() {
    let (identity, log) = with_ada().await;
    identity
        .invitations
        .invite(Actor::Operator, BOB, true)
        .await
        .expect("invite Bob");
    log.advance(DAY_MS / 2);
    let mailed = take_link(&identity, MailKind::Invite).await;
    log.advance(6 * DAY_MS);
    identity
        .accounts
        .read_mail_link(&mailed)
        .await
        .expect("open the invitation");
    log.advance(DAY_MS / 2);
    assert!(matches!(
        identity.accounts.read_mail_link(&mailed).await,
        Err(Error::NotFound(ObjectKind::Link))
    ));
}
