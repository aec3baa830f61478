//! Account form: a page that asks before an action on one account, or that edits one part of it.
//!
//! Each form has a page of its own, so that saving one loses nothing that was typed into another.

use serde::Serialize;
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::{AccountView, Permission, Profile};
use sojourn_web::layout::FormError;
use sojourn_web::layout::attribute_fields::{AttributeField, read_attributes};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::account::redirect_if_gone;
use super::action_names::warns_of_open_apps;
use super::people_query::PeopleQuery;
use super::{AccountRow, open_apps};
use crate::admin::Admin;

/// The actions that have such a page, and who may see it.
const FORMS: [(&str, Permission); 8] = [
    ("details", Permission::Help),
    ("disable", Permission::Help),
    ("end-sessions", Permission::Help),
    ("reset-factors", Permission::Help),
    ("delete", Permission::Manage),
    ("email", Permission::Manage),
    ("expiry", Permission::Manage),
    ("role", Permission::Manage),
];

/// `GET /admin/users/{action}`. Query: `id`, `list`.
pub async fn show_form(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let page = AccountFormPage::load(context, admin, &admin.request.parse_query()?).await;
    redirect_if_gone(page.and_then(|page| admin.show(&page)))
}

/// Shows a refused form again, with what was entered.
pub(super) async fn show_refused(
    context: &WebContext,
    admin: &Admin<'_>,
    form: &Form,
    error: Error,
) -> Result<HttpResponse> {
    let fields = [&["username", "email", "expires_at"], &Profile::FIELDS[..]].concat();
    let defined = &context.settings.attributes;
    let load = async |form_error| {
        Ok(AccountFormPage {
            entered: Entered {
                profile: Profile::read(|field| form.text(field))?,
                username: form.text("username")?.to_owned(),
                attributes: AttributeField::list(defined, &read_attributes(defined, form)?),
                email: form.text("email")?.to_owned(),
                is_verified: form.is_checked("email_verified"),
                expires_at: form.text("expires_at")?.to_owned(),
            },
            form_error,
            ..AccountFormPage::load(context, admin, form).await?
        })
    };
    admin.refuse(error, &fields, load).await
}

#[derive(Clone, Serialize)]
struct AccountFormPage {
    action: &'static str,
    account: AccountRow,
    open_apps: Vec<String>,
    list: String,
    entered: Entered,
    form_error: Option<FormError>,
}

/// The values in the fields.
#[derive(Clone, Serialize)]
struct Entered {
    #[serde(flatten)]
    profile: Profile,
    username: String,
    attributes: Vec<AttributeField>,
    email: String,
    is_verified: bool,
    expires_at: String,
}

impl Entered {
    fn of(account: &AccountView, context: &WebContext) -> Self {
        let expires_at = account.expires_at.map(format_rfc3339).unwrap_or_default();
        Self {
            profile: account.profile.clone(),
            username: account.username.clone(),
            attributes: AttributeField::list(&context.settings.attributes, &account.attributes),
            email: String::new(),
            is_verified: false,
            expires_at: expires_at.split('T').take(1).collect(),
        }
    }
}

impl AccountFormPage {
    async fn load(context: &WebContext, admin: &Admin<'_>, fields: &Form) -> Result<Self> {
        let form = FORMS
            .into_iter()
            .find(|(name, _)| *name == admin.request.param("action"));
        let (action, permission) = form.ok_or(Error::NotFound(ObjectKind::Action))?;
        permission.check(&admin.user)?;
        let administration = &context.identity.administration;
        let account = administration
            .show_account(admin, fields.text("id")?)
            .await?
            .account;
        let open_apps = if warns_of_open_apps(action) || action == "expiry" {
            open_apps::load_titles(context, std::slice::from_ref(&account.id)).await
        } else {
            Vec::new()
        };
        Ok(Self {
            action,
            open_apps,
            entered: Entered::of(&account, context),
            account: AccountRow::new(account, &admin.user.id),
            list: PeopleQuery::of_origin(fields)?.encode(),
            form_error: None,
        })
    }
}

impl Page for AccountFormPage {
    const TEMPLATE: &'static str = "person-form.html";
}
