//! Actions: what admins do to one account, by a form in `/admin` or by the JSON API, which share
//! the names.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::settings::membership_edit;
use sojourn_identity::{
    Actor, AdminAction, Identity, OneTimeLink, Permission, UserEdit, parse_expiry,
};
use sojourn_web::layout::RejectedForm;
use sojourn_web::layout::attribute_fields::read_attributes;
use sojourn_web::server::form::Form;
use sojourn_web::server::{response, secret_page};
use sojourn_web::{HttpResponse, WebContext};

use super::account::AccountPage;
use super::action_names::{Action, FormAction, GONE, warns_of_open_apps};
use super::group_choices::{check_groups_exist, find_unknown_group};
use super::people_query::PeopleQuery;
use super::settings_frame::with_query;
use super::{ACCOUNT_PATH, PEOPLE_PATH, account_form, open_apps};
use crate::admin::Admin;

/// Applies an action to the account with this id. Returns a link that the admin must hand over.
///
/// # Errors
/// `NotFound` for an action that needs a form; those of [`sojourn_identity::Administration::change_account_as_admin`] and
/// [`sojourn_identity::Administration::send_recovery_link`].
pub(crate) async fn run_action(
    identity: &Identity,
    admin: Actor<'_>,
    id: &str,
    action: Action,
) -> Result<Option<OneTimeLink>> {
    let administration = &identity.administration;
    match action {
        Action::Change(change) => administration
            .change_account_as_admin(admin, id, change)
            .await
            .map(|()| None),
        Action::Recover => administration.send_recovery_link(admin, id).await,
        Action::FormOnly(_) => Err(Error::NotFound(ObjectKind::Action)),
    }
}

/// Does what a form asks for. Returns a link that the admin must hand over.
async fn run_form(
    context: &WebContext,
    admin: Actor<'_>,
    action: Action,
    form: &Form,
) -> Result<Option<OneTimeLink>> {
    let identity = &context.identity;
    let id = form.text("id")?;
    let action = match action {
        Action::Change(_) | Action::Recover => {
            return run_action(identity, admin, id, action).await;
        }
        Action::FormOnly(action) => action,
    };
    let result = match action {
        FormAction::Delete => {
            identity
                .administration
                .change_account_as_admin(admin, id, AdminAction::Delete)
                .await
        }
        FormAction::EndSession => match identity
            .administration
            .end_session_as_admin(admin, id, form.text("session")?)
            .await
        {
            // it has ended meanwhile
            Err(Error::NotFound(ObjectKind::Session)) => Ok(()),
            result => result,
        },
        FormAction::RevokeToken => match identity
            .administration
            .revoke_token(admin, id, form.text("token")?)
            .await
        {
            // it was revoked meanwhile
            Err(Error::NotFound(ObjectKind::Token)) => Ok(()),
            result => result,
        },
        FormAction::RevokeAgent => {
            let handle = form.text("agent")?;
            identity.agents.revoke_as_admin(admin, id, handle).await
        }
        FormAction::SetGroups => change_groups(context, admin, form).await,
        FormAction::SetExpiry => {
            let edit = UserEdit {
                expiry: Some(parse_expiry(form.text("expires_at")?)?),
                ..UserEdit::default()
            };
            identity
                .accounts
                .edit_account_as_admin(admin, id, edit)
                .await
        }
        FormAction::SetDetails => {
            let edit = read_details(identity, form)?;
            identity
                .accounts
                .edit_account_as_admin(admin, id, edit)
                .await
        }
        FormAction::SetEmail => {
            let is_verified = form.is_checked("email_verified");
            identity
                .administration
                .set_email_as_admin(admin, id, form.text("email")?, is_verified)
                .await
        }
    };
    result.map(|()| None)
}

/// The field `add` or `remove` names one group. Otherwise `groups` replaces all.
async fn change_groups(context: &WebContext, admin: Actor<'_>, form: &Form) -> Result<()> {
    let identity = &context.identity;
    admin.require(Permission::Manage, identity.now())?;
    let id = form.text("id")?;
    let edit = if form.has_field("add") {
        let edit = membership_edit(form.text("add")?, true);
        check_groups_exist(context, &edit.add_groups).await?;
        edit
    } else if form.has_field("remove") {
        // so that the admin can choose it again
        super::groups::keep_group(context, admin, form.text("remove")?, 1).await?;
        membership_edit(form.text("remove")?, false)
    } else {
        let groups = read_typed_groups(form)?;
        return identity
            .administration
            .set_groups_as_admin(admin, id, groups)
            .await;
    };
    identity
        .accounts
        .edit_account_as_admin(admin, id, edit)
        .await
}

fn read_typed_groups(form: &Form) -> Result<Vec<String>> {
    let names = form.text("groups")?.split(',').map(str::trim);
    Ok(names
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect())
}

/// The details that a form contains.
fn read_details(identity: &Identity, form: &Form) -> Result<UserEdit> {
    let read = |field| {
        let text = form.text(field)?;
        Ok::<_, Error>(form.has_field(field).then(|| text.to_owned()))
    };
    Ok(UserEdit {
        first_name: read("first_name")?,
        last_name: read("last_name")?,
        username: read("username")?,
        attributes: read_attributes(&identity.accounts.attributes(), form)?,
        ..UserEdit::default()
    })
}

/// `POST /admin/users/{action}`. Fields: `id`; `from=account` returns to the page of the account,
/// otherwise to the list that `list` or `q` describes; `session` and `agent`, handles; `token`, an id; `role`,
/// the name of an action; those of [`change_groups`] and of the pages in `account_form`.
pub async fn submit(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let id = form.text("id")?;
    let list = PeopleQuery::of_origin(&form)?;
    let redirect_to_list = |did: &str, apps: &[String]| {
        let target = format!("{PEOPLE_PATH}?did={did}&{}", list.encode());
        response::redirect(&open_apps::add_to_url(target.trim_end_matches('&'), apps))
    };
    let form_name = admin.request.param("action");
    let name = match form_name {
        "approve" if form.is_checked("email_verified") => "verify",
        "role" => form.text("role")?,
        name => name,
    };
    let typed_groups = read_typed_groups(&form)?;
    let has_new_group = find_unknown_group(context, &typed_groups).await?.is_some();
    let action = Action::parse(name)?;
    let is_deletion = matches!(action, Action::FormOnly(FormAction::Delete));
    let sets_groups = matches!(action, Action::FormOnly(FormAction::SetGroups));
    let has_form_page = form_name == "role"
        || matches!(
            action,
            Action::FormOnly(FormAction::SetDetails | FormAction::SetEmail | FormAction::SetExpiry)
        );
    let returns_to_account = form.text("from")? == "account" && !is_deletion;
    let apps = if warns_of_open_apps(name) && !returns_to_account {
        context
            .identity
            .open_apps
            .find_open_apps(&[id.to_owned()])
            .await
    } else {
        Vec::new()
    };
    match run_form(context, admin.into(), action, &form).await {
        Ok(Some(link)) => {
            let page = AccountPage::load(context, admin, &form).await?;
            let page = page.with_link(link);
            let response = admin.show_after_change(context, &page).await?;
            let account_page = with_query(ACCOUNT_PATH, "id", id);
            Ok(secret_page::mark(response, &account_page))
        }
        Ok(None) if returns_to_account => {
            let mut target = format!("{}&did={name}", with_query(ACCOUNT_PATH, "id", id));
            if has_new_group {
                target.push_str("&new-group");
            }
            if !list.encode().is_empty() {
                target = with_query(&target, "list", &list.encode());
            }
            response::redirect(&target)
        }
        Ok(None) => redirect_to_list(name, &apps),
        Err(Error::NotFound(ObjectKind::User)) => redirect_to_list(GONE, &[]),
        Err(error @ Error::Invalid { .. }) if sets_groups => {
            let mut refusal = RejectedForm::from_error(error, &[])?;
            refusal.error.message = refusal.error.message.into_sentence();
            let page = AccountPage::load(context, admin, &form).await?;
            admin
                .refuse_with(refusal, async |error| Ok(page.with_error(error)))
                .await
        }
        Err(error @ (Error::Invalid { .. } | Error::Conflict(_))) if has_form_page => {
            account_form::show_refused(context, admin, &form, error).await
        }
        Err(error) => Err(error),
    }
}
