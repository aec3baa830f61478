//! Executes `sojourn user` by calling `identity`.

use sojourn_base::error::shell_word::quote;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_control::protocol::{AddedUser, DefinedAttribute, UserAddRequest};
use sojourn_control::{Caller, ControlResponse, UserRequest};
use sojourn_identity::{
    AccountView, Actor, AdminAction, Expiry, Identity, InvitationTerms, OneTimeLink,
    OperatorSignUp, SignUp, parse_language,
};

/// Executes a request.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(
    identity: &Identity,
    request: UserRequest,
    caller: &mut Caller,
) -> Result<ControlResponse> {
    // include changes that other nodes have just made
    identity.replica.catch_up().await?;
    match request {
        UserRequest::Add(account) => add_account(identity, account).await,
        UserRequest::List { filter, after } => {
            let after = after.unwrap_or_default();
            let found = identity
                .administration
                .search_accounts(
                    Actor::Operator,
                    filter,
                    "",
                    &after,
                    limits::CONTROL_PAGE_ROWS,
                )
                .await?;
            Ok(ControlResponse::Users {
                users: found.users,
                next: found.next_after,
            })
        }
        UserRequest::Show {
            email,
            with_open_apps,
        } => show_overview(identity, &email, with_open_apps).await,
        UserRequest::Disable { email } => disable(identity, &email).await,
        UserRequest::Enable { email } => {
            change_account(identity, &email, AdminAction::Enable).await
        }
        UserRequest::Approve {
            email,
            email_verified: false,
        } => change_account(identity, &email, AdminAction::Approve).await,
        UserRequest::Approve {
            email,
            email_verified: true,
        } => change_account(identity, &email, AdminAction::ApproveAndVerify).await,
        UserRequest::Admin { email, admin: true } => {
            change_account(identity, &email, AdminAction::MakeAdmin).await
        }
        UserRequest::Admin {
            email,
            admin: false,
        } => change_account(identity, &email, AdminAction::RemoveAdmin).await,
        UserRequest::Role { email, role } => {
            change_account(identity, &email, AdminAction::SetRole(role)).await
        }
        UserRequest::ResetFactors {
            email,
            keeps_tokens: false,
        } => change_account(identity, &email, AdminAction::ResetFactors).await,
        UserRequest::ResetFactors {
            email,
            keeps_tokens: true,
        } => change_account(identity, &email, AdminAction::ResetFactorsKeepingTokens).await,
        UserRequest::MailLink { email } => identity
            .administration
            .mail_recovery_link(&email)
            .await
            .map(ControlResponse::Mail),
        UserRequest::Invite {
            email,
            admin,
            expiry,
            language,
            groups,
            is_permanent,
        } => {
            let expiry = (is_permanent || expiry != Expiry::Never).then_some(expiry);
            invite(identity, &email, admin, expiry, &language, groups).await
        }
        UserRequest::WithdrawInvitation { email } => withdraw_invitation(identity, &email).await,
        UserRequest::Invitations { after } => {
            list_invitations(identity, &after.unwrap_or_default()).await
        }
        UserRequest::HasAdmin => identity
            .administration
            .has_active_admin()
            .await
            .map(ControlResponse::HasAdmin),
        UserRequest::Groups { email, groups } => {
            identity
                .administration
                .set_account_groups(&email, groups)
                .await?;
            show_account(identity, &email).await
        }
        UserRequest::Delete { email } => identity
            .administration
            .delete_account(&email)
            .await
            .map(|()| ControlResponse::Done),
        UserRequest::SetPassword { email, password } => identity
            .administration
            .set_account_password(&email, &password.0)
            .await
            .map(|()| ControlResponse::Done),
        UserRequest::Link { email } => create_link(identity, &email)
            .await
            .map(ControlResponse::Link),
        UserRequest::Import(chunk) => {
            let mut report = identity
                .import
                .import_accounts(chunk.rows, &chunk.options, &mut caller.imported_rows)
                .await?;
            report.open_apps = identity.open_apps.find_for_import(&report).await;
            Ok(ControlResponse::Imported(report))
        }
        UserRequest::Edit { email, edit } => {
            let user = identity.accounts.edit_account(&email, edit).await?;
            show_account(identity, &user.email).await
        }
        UserRequest::Attributes => Ok(list_attributes(identity)),
    }
}

/// For an email address without an account, this withdraws its invitation.
async fn disable(identity: &Identity, email: &str) -> Result<ControlResponse> {
    let disabled = change_account(identity, email, AdminAction::Disable).await;
    let has_no_account = matches!(disabled, Err(Error::NotFound(_)));
    let invitations = &identity.invitations;
    if has_no_account
        && invitations
            .withdraw_if_invited(Actor::Operator, email)
            .await?
    {
        return Ok(ControlResponse::Done);
    }
    disabled
}

async fn withdraw_invitation(identity: &Identity, name: &str) -> Result<ControlResponse> {
    let withdrawn = identity
        .invitations
        .withdraw_invitations(Actor::Operator, name)
        .await
        .map_err(|error| match error {
            Error::Conflict(why) => Error::Conflict(
                format!("{why}\nhint: `sojourn user disable EMAIL` closes the account").into(),
            ),
            other => other,
        });
    withdrawn.map(|()| ControlResponse::Done)
}

async fn list_invitations(identity: &Identity, after: &str) -> Result<ControlResponse> {
    let limit = limits::CONTROL_PAGE_ROWS as usize;
    let page = identity.invitations.list_invitations(after, limit).await?;
    let next = page
        .last()
        .filter(|_| page.len() == limit)
        .map(|last| last.email.clone());
    Ok(ControlResponse::Invitations {
        invitations: page,
        next,
    })
}

async fn change_account(
    identity: &Identity,
    email: &str,
    action: AdminAction,
) -> Result<ControlResponse> {
    identity
        .administration
        .change_account(email, action)
        .await?;
    show_account(identity, email).await
}

async fn show_overview(
    identity: &Identity,
    email: &str,
    with_open_apps: bool,
) -> Result<ControlResponse> {
    let overview = identity.administration.find_account_overview(email).await?;
    let mut account = overview.into_view();
    if with_open_apps {
        let ids = std::slice::from_ref(&account.id);
        account.open_apps = identity.open_apps.find_open_apps(ids).await;
    }
    Ok(ControlResponse::User(account))
}

async fn show_account(identity: &Identity, email: &str) -> Result<ControlResponse> {
    find_account(identity, email)
        .await
        .map(ControlResponse::User)
}

/// The account without its factors.
async fn find_account(identity: &Identity, email: &str) -> Result<AccountView> {
    Ok(identity
        .administration
        .find_account_overview(email)
        .await?
        .account)
}

async fn invite(
    identity: &Identity,
    email: &str,
    makes_admin: bool,
    expiry: Option<Expiry>,
    language: &str,
    groups: Vec<String>,
) -> Result<ControlResponse> {
    let terms = InvitationTerms {
        makes_admin,
        expiry,
        groups,
        language: parse_language(language)?,
    };
    let invitations = &identity.invitations;
    let invited = invitations
        .invite_on_terms(Actor::Operator, email, &terms)
        .await;
    let invitation = explain_disabled(identity, email, invited).await?;
    Ok(ControlResponse::Invited(invitation))
}

/// Says so if the email address is taken by a disabled account. Deleting that would give a rehire a new id.
async fn explain_disabled<T>(identity: &Identity, email: &str, result: Result<T>) -> Result<T> {
    if matches!(result, Err(Error::Conflict(_)))
        && find_account(identity, email)
            .await
            .is_ok_and(|account| account.disabled)
    {
        let email = quote(email);
        let why = format!(
            "there is already an account with this email address, and it is disabled\nhint: `sojourn user enable \
             {email}` brings it back with the id by which apps know it"
        );
        return Err(Error::Conflict(why.into()));
    }
    result
}

async fn add_account(identity: &Identity, new: UserAddRequest) -> Result<ControlResponse> {
    let has_password = new.password.is_some();
    let form = SignUp {
        email: new.email,
        password: new.password.map(|password| password.0).unwrap_or_default(),
        profile: new.profile,
        username: new.username,
    };
    let email = form.email.clone();
    let added = identity
        .administration
        .add_account(OperatorSignUp {
            form,
            admin: new.admin,
            attributes: new.attributes,
            groups: new.groups,
        })
        .await;
    let quoted = quote(&email);
    let added = added.map_err(|error| match error {
        Error::Conflict(why) if new.admin => Error::Conflict(
            format!("{why}\nhint: `sojourn user admin {quoted}` makes this account an admin")
                .into(),
        ),
        Error::Conflict(why) => Error::Conflict(
            format!(
                "{why}\nhint: `sojourn user link {quoted}` prints a link that sets the password"
            )
            .into(),
        ),
        other => other,
    });
    let user = explain_disabled(identity, &email, added).await?;
    let link = if has_password {
        None
    } else {
        Some(identity.accounts.create_password_link(&user.email).await?)
    };
    Ok(ControlResponse::UserAdded(AddedUser {
        user: find_account(identity, &user.email).await?,
        link,
    }))
}

/// Creates a link that sets the account's password.
///
/// If there is no such account and no admin, the link makes the first admin. That helps an
/// operator who has lost the link of the first start.
async fn create_link(identity: &Identity, email: &str) -> Result<OneTimeLink> {
    match identity.accounts.create_password_link(email).await {
        Err(Error::NotFound(what)) => identity
            .accounts
            .create_first_admin_link()
            .await?
            .ok_or(Error::NotFound(what)),
        result => result,
    }
}

fn list_attributes(identity: &Identity) -> ControlResponse {
    let attributes = identity.accounts.attributes();
    let attributes = attributes.iter().map(|it| DefinedAttribute {
        name: it.name.clone(),
        label: it.label.clone(),
        header: it.header.clone(),
    });
    ControlResponse::Attributes(attributes.collect())
}
