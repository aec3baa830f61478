//! Accounts by mail: sign-up, recovery, invitations and new addresses. The tests open the links
//! that the leader would send.

mod admins;
mod disabling_rows;
mod double_clicks;
mod many_invitations;

use std::sync::Arc;

use sojourn_base::config::MfaPolicy;
use sojourn_base::error::{Error, ObjectKind, Result};

use crate::actor::Actor;
use crate::authentication::factors::FactorAuthentication;
use crate::authentication::factors::test_device::TestDevice;
use crate::test_log::{InMemoryLog, client};
use crate::{
    AddedFactor, AdminAction, Browser, Cookies, EmailChange, FactorType, Identity, MailKind,
    MailLinkPurpose, PasswordSignIn, Profile, Reauthentication, RenderableMail, SessionGrant,
    SignInStep, SignUp, User, Visitor,
};

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const PASSWORD: &str = "correct horse battery";
const NEW_PASSWORD: &str = "another horse battery";

fn form(email: &str) -> SignUp {
    SignUp {
        email: email.to_owned(),
        password: PASSWORD.to_owned(),
        ..SignUp::default()
    }
}

/// A service with an account of Ada, which was made before mail was on.
async fn with_ada() -> (Identity, Arc<InMemoryLog>) {
    let (identity, log) = Identity::with_in_memory_log();
    identity
        .accounts
        .sign_up(form(ADA), &client())
        .await
        .expect("create the account");
    identity.enable_mail();
    (identity, log)
}

async fn user(identity: &Identity, email: &str) -> Arc<User> {
    identity
        .administration
        .find_account(email)
        .await
        .expect("find the account")
}

async fn sign_in(identity: &Identity, email: &str, password: &str) -> Result<SignInStep> {
    let form = PasswordSignIn {
        email: email.to_owned(),
        password: password.to_owned(),
    };
    identity
        .sign_in
        .with_password(form, &Visitor::default(), &client())
        .await
}

async fn identify(identity: &Identity, grant: &SessionGrant) -> Visitor {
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

/// A browser in which the account is signed in.
async fn visitor(identity: &Identity, email: &str) -> Visitor {
    match sign_in(identity, email, PASSWORD).await.expect("sign in") {
        SignInStep::SignedIn(_, grant) => identify(identity, &grant).await,
        SignInStep::SecondFactor(_) => panic!("the account has a second factor"),
    }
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
        .add_passkey(visitor, &challenge.state, &response, "", browser)
        .await;
    (device, added.expect("add a passkey"))
}

/// The mails that wait, which count as sent from now on.
async fn take_mails(identity: &Identity) -> Vec<RenderableMail> {
    let mails = identity.outbox.due_mails().await;
    for mail in &mails {
        identity
            .outbox
            .report_mail(&mail.id, Ok(()))
            .await
            .expect("report the mail");
    }
    mails
}

/// The token in the link of the only mail of this kind.
async fn take_link(identity: &Identity, kind: MailKind) -> String {
    let mut mails = take_mails(identity).await;
    mails.retain(|mail| mail.kind == kind);
    assert_eq!(mails.len(), 1, "{kind:?}");
    token(&mails[0].link)
}

fn token(link: &str) -> String {
    link.rsplit('/').next().expect("find the token").to_owned()
}

async fn recover(
    identity: &Identity,
    token: &str,
    second: Option<FactorAuthentication<'_>>,
) -> Result<Option<SessionGrant>> {
    let visitor = Visitor::default();
    let client = client();
    identity
        .accounts
        .complete_recovery(
            token,
            NEW_PASSWORD,
            second,
            Browser {
                visitor: &visitor,
                client: &client,
            },
        )
        .await
}

async fn complete_sign_up(identity: &Identity, token: &str) -> Result<Option<SessionGrant>> {
    let visitor = Visitor::default();
    let client = client();
    // the address of the form does not matter
    identity
        .accounts
        .complete_sign_up(
            token,
            form(BOB),
            Browser {
                visitor: &visitor,
                client: &client,
            },
        )
        .await
}

#[tokio::test]
async fn requests_treat_all_addresses_alike() {
    let (identity, log) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    take_mails(&identity).await;
    let mut costs = Vec::new();
    for email in [ADA, BOB] {
        let before = log.decided_count();
        identity
            .accounts
            .request_sign_up(email, &client(), None)
            .await
            .expect("ask to sign up");
        identity
            .accounts
            .request_recovery(email, &client(), None)
            .await
            .expect("ask to recover");
        costs.push(log.decided_count() - before);
    }
    assert_eq!(costs, [2, 2], "one write for each request");
    let mails = take_mails(&identity).await;
    assert_eq!(mails.len(), 4);
    for (email, kind) in [
        (ADA, MailKind::AddressTaken),
        (ADA, MailKind::Recover),
        (BOB, MailKind::SignUp),
        (BOB, MailKind::NoAccount),
    ] {
        assert!(
            mails
                .iter()
                .any(|mail| mail.to == email && mail.kind == kind),
            "{email}: {kind:?}"
        );
    }
}

#[tokio::test]
async fn sign_up_link_works_once() {
    let (identity, _) = with_ada().await;
    assert!(matches!(
        identity.accounts.sign_up(form(BOB), &client()).await,
        Err(Error::Forbidden(_))
    ));
    identity
        .accounts
        .request_sign_up(BOB, &client(), None)
        .await
        .expect("ask to sign up");
    let token = take_link(&identity, MailKind::SignUp).await;
    let link = identity
        .accounts
        .read_mail_link(&token)
        .await
        .expect("open the link");
    assert_eq!(
        (link.purpose, link.email.as_str()),
        (MailLinkPurpose::SignUp, BOB)
    );
    let grant = complete_sign_up(&identity, &token)
        .await
        .expect("sign up")
        .expect("get a session");
    let bob = identify(&identity, &grant)
        .await
        .user
        .expect("be signed in");
    assert!(bob.verified && !bob.approved && bob.email == BOB);
    for refused in [
        complete_sign_up(&identity, &token).await.err(),
        identity.accounts.read_mail_link(&token).await.err(),
    ] {
        assert!(
            matches!(refused, Some(Error::NotFound(ObjectKind::Link))),
            "{refused:?}"
        );
    }
    let refused = recover(&identity, &token, None).await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "a link has one purpose: {refused:?}"
    );
}

#[tokio::test]
async fn owner_of_address_replaces_strangers_account() {
    let (identity, _) = with_ada().await;
    let stranger = visitor(&identity, ADA).await;
    let old = stranger.user.clone().expect("be signed in");
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let token = take_link(&identity, MailKind::Recover).await;
    recover(&identity, &token, None)
        .await
        .expect("recover the account")
        .expect("get a session");
    let new = user(&identity, ADA).await;
    assert!(new.id != old.id && new.verified);
    assert!(matches!(
        identity
            .accounts
            .set_profile(&stranger, &Profile::with_names("Eve", ""))
            .await,
        Err(Error::NotSignedIn)
    ));
    assert!(matches!(
        sign_in(&identity, ADA, PASSWORD).await,
        Err(Error::InvalidCredentials)
    ));
}

#[tokio::test]
async fn recovery_asks_for_second_factor() {
    let (identity, _) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("approve the account");
    let owner = visitor(&identity, ADA).await;
    let (mut device, added) = add_passkey(&identity, &owner).await;
    let owner = identify(&identity, &added.grant).await;
    let client = client();
    let origin = identity.config.load().public_url.to_string();
    let browser = Browser {
        visitor: &owner,
        client: &client,
    };
    // its first factor counts after the link was used by someone who is signed in and has the new
    // codes
    let token = take_link(&identity, MailKind::ConfirmFactor).await;
    let codes = added.recovery_codes.expect("get recovery codes");
    let code = codes[0].as_str();
    let anonymous = Visitor::default();
    let refused = identity
        .accounts
        .confirm_mail_link(
            &token,
            code,
            Browser {
                visitor: &anonymous,
                client: &client,
            },
        )
        .await;
    assert!(matches!(refused, Err(Error::NotSignedIn)), "{refused:?}");
    for wrong in ["", "123456", "abcde-23456"] {
        let refused = identity
            .accounts
            .confirm_mail_link(&token, wrong, browser)
            .await;
        assert!(
            matches!(refused, Err(Error::Invalid { field: "code", .. })),
            "{wrong}: {refused:?}"
        );
    }
    let grant = identity
        .accounts
        .confirm_mail_link(&token, code, browser)
        .await
        .expect("confirm the passkey");
    let owner = identify(&identity, &grant.expect("get new cookies")).await;
    let (_, session) = owner.require_signed_in().expect("be signed in");
    assert!(session.meta().authentication().has_two_factors());
    let factor = Reauthentication::Factor(FactorAuthentication::Code(code));
    let refused = identity.sign_in.prove_again(&owner, factor, &client).await;
    assert!(
        matches!(refused, Err(Error::InvalidCredentials)),
        "the link has used up the code"
    );
    let browser = Browser {
        visitor: &owner,
        client: &client,
    };
    let chosen = identity.factors.choose_second_step(true, browser).await;
    chosen.expect("demand the second step");

    identity
        .accounts
        .request_recovery(ADA, &client, None)
        .await
        .expect("ask to recover");
    let token = take_link(&identity, MailKind::Recover).await;
    assert!(
        identity
            .accounts
            .read_mail_link(&token)
            .await
            .expect("open the link")
            .needs_second_factor
    );
    let refused = recover(&identity, &token, None).await;
    assert!(
        matches!(refused, Err(Error::Invalid { field: "code", .. })),
        "{refused:?}"
    );
    let refused = recover(
        &identity,
        &token,
        Some(FactorAuthentication::Code("123456")),
    )
    .await;
    assert!(
        matches!(refused, Err(Error::InvalidCredentials)),
        "{refused:?}"
    );
    let request = identity.factors.passkey_request();
    let answer = device.answer(&request.options, &origin);
    let factor = FactorAuthentication::Passkey {
        state: &request.state,
        response: &answer,
    };
    let grant = recover(&identity, &token, Some(factor))
        .await
        .expect("recover the account")
        .expect("get a session");
    assert!(grant.session.meta().authentication().has_two_factors());
    let factors = identity
        .factors
        .list_factors(&identify(&identity, &grant).await)
        .await
        .expect("list the factors");
    let mut kinds = Vec::from_iter(factors.iter().map(|factor| factor.kind));
    kinds.sort_by_key(|kind| *kind == FactorType::RecoveryCodes);
    assert_eq!(
        kinds,
        [FactorType::Passkey, FactorType::RecoveryCodes],
        "the proved one stays, with the codes"
    );
    assert!(matches!(
        identity
            .accounts
            .set_profile(&owner, &Profile::with_names("Eve", ""))
            .await,
        Err(Error::NotSignedIn)
    ));
}

/// An operator approved the account, but its address is not verified.
#[tokio::test]
async fn squatters_factor_cannot_stop_recovery() {
    let (identity, _) = Identity::with_in_memory_log();
    identity
        .accounts
        .sign_up(form(ADA), &client())
        .await
        .expect("create the account");
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    // without mail, the passkey counts at once
    add_passkey(&identity, &visitor(&identity, ADA).await).await;
    identity.enable_mail();
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let token = take_link(&identity, MailKind::Recover).await;
    assert!(
        !identity
            .accounts
            .read_mail_link(&token)
            .await
            .expect("open the link")
            .needs_second_factor
    );
    let grant = recover(&identity, &token, None)
        .await
        .expect("recover the account")
        .expect("get a session");
    let factors = identity
        .factors
        .list_factors(&identify(&identity, &grant).await)
        .await
        .expect("list the factors");
    assert!(
        factors.is_empty(),
        "the squatter can still sign in: {factors:?}"
    );
}

#[tokio::test]
async fn new_password_ends_older_recovery_links() {
    let (identity, _) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("approve the account");
    take_mails(&identity).await;
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let token = take_link(&identity, MailKind::Recover).await;
    identity
        .administration
        .set_account_password(ADA, NEW_PASSWORD)
        .await
        .expect("set a password");
    let refused = recover(&identity, &token, None).await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "{refused:?}"
    );
    assert!(
        take_mails(&identity)
            .await
            .iter()
            .any(|mail| mail.kind == MailKind::PasswordChanged)
    );
}

#[tokio::test]
async fn invitation_works_without_mail() {
    let (identity, _) = Identity::with_in_memory_log();
    let invitation = identity
        .invitations
        .invite(Actor::Operator, BOB, true)
        .await
        .expect("invite Bob");
    assert!(!invitation.mailed && identity.outbox.due_mails().await.is_empty());
    let token = token(&invitation.link.url);
    complete_sign_up(&identity, &token)
        .await
        .expect("sign up")
        .expect("get a session");
    let bob = user(&identity, BOB).await;
    assert!(bob.admin && bob.approved && bob.verified);
    assert!(matches!(
        identity
            .invitations
            .invite(Actor::Operator, BOB, false)
            .await,
        Err(Error::Conflict(_))
    ));
    assert!(
        matches!(
            identity
                .invitations
                .withdraw_invitations(Actor::Operator, BOB)
                .await,
            Err(Error::Conflict(_))
        ),
        "it was used"
    );
    identity
        .administration
        .delete_account(BOB)
        .await
        .expect("delete the account");
    let refused = complete_sign_up(&identity, &token).await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "{refused:?}"
    );
}

/// Bob signs up without his invitation. The old link must not give him an admin's account later.
#[tokio::test]
async fn free_address_has_no_old_invitations() {
    let (identity, _) = Identity::with_in_memory_log();
    identity
        .accounts
        .sign_up(form(ADA), &client())
        .await
        .expect("create the account");
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make an admin");
    let ada = visitor(&identity, ADA).await;
    for freed_by in ["operator", "admin", "deletion", "new address"] {
        let invitation = identity
            .invitations
            .invite(Actor::Operator, BOB, true)
            .await
            .expect("invite Bob");
        identity
            .accounts
            .sign_up(form(BOB), &client())
            .await
            .expect("create the account");
        identity
            .administration
            .change_account(BOB, AdminAction::Approve)
            .await
            .expect("approve the account");
        let bob = visitor(&identity, BOB).await;
        let id = user(&identity, BOB).await.id.clone();
        let freed = match freed_by {
            "operator" => identity.administration.delete_account(BOB).await,
            "admin" => {
                identity
                    .administration
                    .change_account_as_admin(&ada, &id, AdminAction::Delete)
                    .await
            }
            "deletion" => identity.accounts.delete_own_account(&bob).await,
            _ => identity
                .accounts
                .change_email(&bob, "new@example.com", &client(), None)
                .await
                .map(|_| ()),
        };
        freed.expect("free the address");
        let refused = complete_sign_up(&identity, &token(&invitation.link.url)).await;
        assert!(
            matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
            "{freed_by}: {refused:?}"
        );
    }
}

#[tokio::test]
async fn replaced_and_withdrawn_invitations_are_refused() {
    let (identity, _) = with_ada().await;
    let mut links = Vec::new();
    for makes_admin in [true, false] {
        let invitation = identity
            .invitations
            .invite(Actor::Operator, BOB, makes_admin)
            .await
            .expect("invite Bob");
        links.push(token(&invitation.link.url));
    }
    let refused = complete_sign_up(&identity, &links[0]).await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "it was replaced: {refused:?}"
    );
    let mailed = take_link(&identity, MailKind::Invite).await;
    for link in [&links[1], &mailed] {
        identity
            .accounts
            .read_mail_link(link)
            .await
            .expect("open the invitation");
    }
    identity
        .invitations
        .invite(Actor::Operator, BOB, true)
        .await
        .expect("invite Bob again");
    identity
        .invitations
        .withdraw_invitations(Actor::Operator, BOB)
        .await
        .expect("withdraw the invitation");
    assert!(
        identity.outbox.due_mails().await.is_empty(),
        "a withdrawn invitation is mailed"
    );
    for link in [&links[1], &mailed] {
        let refused = complete_sign_up(&identity, link).await;
        assert!(
            matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
            "{refused:?}"
        );
    }
}

#[tokio::test]
async fn admin_changes_groups_sessions_and_deletes_account() {
    let (identity, _) = Identity::with_in_memory_log();
    for email in [ADA, BOB] {
        identity
            .accounts
            .sign_up(form(email), &client())
            .await
            .expect("create the account");
    }
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make an admin");
    let ada = visitor(&identity, ADA).await;
    let bob = visitor(&identity, BOB).await;
    let id = user(&identity, BOB).await.id.clone();
    let groups = |names: &[&str]| {
        names
            .iter()
            .map(|name| (*name).to_owned())
            .collect::<Vec<_>>()
    };
    let refused = identity
        .administration
        .set_groups_as_admin(&ada, &id, groups(&["a,b"]))
        .await;
    assert!(
        matches!(
            refused,
            Err(Error::Invalid {
                field: "groups",
                ..
            })
        ),
        "{refused:?}"
    );
    identity
        .administration
        .set_groups_as_admin(&ada, &id, groups(&["staff", "ops", "staff"]))
        .await
        .expect("set the groups");
    assert_eq!(user(&identity, BOB).await.groups, ["ops", "staff"]);
    let refused = identity
        .administration
        .set_groups_as_admin(&bob, &id, groups(&["admins"]))
        .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");

    let handle = bob.session.as_ref().expect("have a session").handle();
    identity
        .administration
        .end_session_as_admin(&ada, &id, &handle)
        .await
        .expect("end the session");
    assert!(matches!(
        identity
            .accounts
            .set_profile(&bob, &Profile::with_names("Bob", ""))
            .await,
        Err(Error::NotSignedIn)
    ));
    let refused = identity
        .administration
        .end_session_as_admin(&ada, &id, &handle)
        .await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Session))),
        "{refused:?}"
    );
    identity
        .administration
        .change_account_as_admin(&ada, &id, AdminAction::Delete)
        .await
        .expect("delete the account");
    assert!(matches!(
        identity.administration.find_account(BOB).await,
        Err(Error::NotFound(_))
    ));
}

#[tokio::test]
async fn admins_without_demanded_factor_are_found() {
    let (identity, _) = Identity::with_in_memory_log();
    for email in [ADA, BOB] {
        identity
            .accounts
            .sign_up(form(email), &client())
            .await
            .expect("create the account");
    }
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make an admin");
    let users = [user(&identity, ADA).await, user(&identity, BOB).await];
    assert!(
        identity
            .administration
            .find_missing_factors(&users)
            .await
            .expect("search")
            .is_empty(),
        "second factors are optional"
    );
    identity.edit_config(|config| config.users.mfa = MfaPolicy::Admins);
    let missing = identity
        .administration
        .find_missing_factors(&users)
        .await
        .expect("search");
    assert!(
        missing.len() == 1 && missing.contains(&users[0].id),
        "{missing:?}"
    );
    add_passkey(
        &identity,
        &visitor(&identity, ADA).await.for_adding_factor(),
    )
    .await;
    assert!(
        identity
            .administration
            .find_missing_factors(&users)
            .await
            .expect("search")
            .is_empty()
    );
}

#[tokio::test]
async fn password_link_adds_factor_without_mail() {
    let (identity, _) = with_ada().await;
    let link = identity
        .accounts
        .create_password_link(ADA)
        .await
        .expect("create a link");
    let anonymous = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &anonymous,
        client: &client,
    };
    let grant = identity
        .accounts
        .redeem_password_link(&token(&link.url), NEW_PASSWORD, browser)
        .await;
    let owner = identify(
        &identity,
        &grant.expect("set a password").expect("get a session"),
    )
    .await;
    let (_, added) = add_passkey(&identity, &owner).await;
    assert!(
        !added.needs_confirmation,
        "the owner waits for a mail that may never arrive"
    );
}

#[tokio::test]
async fn new_address_counts_after_its_link() {
    let (identity, _) = with_ada().await;
    let ada = visitor(&identity, ADA).await;
    let changed = identity
        .accounts
        .change_email(&ada, " New@Example.com", &client(), None)
        .await
        .expect("ask for a new address");
    assert!(matches!(changed, EmailChange::MailSent(_)));
    assert_eq!(user(&identity, ADA).await.email, ADA);
    let token = take_link(&identity, MailKind::ChangeEmail).await;
    let client = client();
    let browser = Browser {
        visitor: &ada,
        client: &client,
    };
    identity
        .accounts
        .confirm_mail_link(&token, "", browser)
        .await
        .expect("confirm the address");
    assert!(user(&identity, "new@example.com").await.verified);
    let mut recipients: Vec<String> = take_mails(&identity)
        .await
        .into_iter()
        .map(|mail| mail.to)
        .collect();
    recipients.sort();
    assert_eq!(recipients, [ADA, "new@example.com"]);
}

#[tokio::test]
async fn password_alone_cannot_replace_verified_address() {
    let (identity, _) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("approve the account");
    take_mails(&identity).await;
    let refused = identity
        .accounts
        .change_email(&visitor(&identity, ADA).await, BOB, &client(), None)
        .await;
    assert!(
        matches!(refused, Ok(EmailChange::NeedsCurrentAddress)),
        "{refused:?}"
    );
    assert!(
        take_mails(&identity).await.is_empty(),
        "a thief gets a link to take over the account"
    );
    // a link to her verified address proves enough
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let token = take_link(&identity, MailKind::Recover).await;
    let grant = recover(&identity, &token, None)
        .await
        .expect("recover the account")
        .expect("get a session");
    let changed = identity
        .accounts
        .change_email(&identify(&identity, &grant).await, BOB, &client(), None)
        .await;
    assert!(matches!(
        changed.expect("ask for a new address"),
        EmailChange::MailSent(_)
    ));
}

#[tokio::test]
async fn new_address_without_mail_is_unverified() {
    let (identity, _) = Identity::with_in_memory_log();
    for email in [ADA, BOB] {
        identity
            .accounts
            .sign_up(form(email), &client())
            .await
            .expect("create the account");
    }
    let ada = visitor(&identity, ADA).await;
    assert!(matches!(
        identity
            .accounts
            .change_email(&ada, BOB, &client(), None)
            .await,
        Err(Error::Conflict(_))
    ));
    let changed = identity
        .accounts
        .change_email(&ada, "new@example.com", &client(), None)
        .await
        .expect("change it");
    assert!(matches!(changed, EmailChange::Done(_)));
    assert!(!user(&identity, "new@example.com").await.verified);
}

#[tokio::test]
async fn own_data_has_its_published_members() {
    let (identity, _) = with_ada().await;
    let (_, added) = add_passkey(
        &identity,
        &visitor(&identity, ADA).await.for_adding_factor(),
    )
    .await;
    let ada = identify(&identity, &added.grant).await;
    let data = identity
        .accounts
        .export_own_data(&ada)
        .await
        .expect("export the data");
    let members = |value: &serde_json::Value| {
        let members = value.as_object().expect("get the members");
        let mut names: Vec<String> = members.keys().cloned().collect();
        names.sort();
        names.join(" ")
    };
    assert_eq!(
        members(&data),
        "admin approved attributes changes connected_accounts created_at email email_verified factors first_name \
         groups id last_name last_sign_in sessions tokens username"
    );
    assert_eq!(
        members(&data["sessions"][0]),
        "address client expires_at is_current started_at"
    );
    assert_eq!(
        members(&data["factors"][0]),
        "created_at kind last_used name"
    );
    let mut kinds = data["factors"]
        .as_array()
        .expect("get the factors")
        .iter()
        .map(|factor| &factor["kind"]);
    assert!(kinds.any(|kind| kind == "passkey"), "{data}");
}

#[tokio::test]
async fn only_admin_cannot_delete_their_account() {
    let (identity, _) = with_ada().await;
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make an admin");
    let ada = visitor(&identity, ADA).await;
    let data = identity
        .accounts
        .export_own_data(&ada)
        .await
        .expect("export the data");
    assert!(
        data["email"] == ADA
            && data["sessions"]
                .as_array()
                .is_some_and(|sessions| sessions.len() == 1)
    );
    assert!(matches!(
        identity.accounts.delete_own_account(&ada).await,
        Err(Error::Conflict(_))
    ));
    identity
        .administration
        .change_account(ADA, AdminAction::RemoveAdmin)
        .await
        .expect("remove the admin");
    let ada = visitor(&identity, ADA).await;
    identity
        .accounts
        .delete_own_account(&ada)
        .await
        .expect("delete the account");
    assert!(matches!(
        identity.administration.find_account(ADA).await,
        Err(Error::NotFound(_))
    ));
}
