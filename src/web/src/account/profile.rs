//! Profile: the names, the attributes and the address of an account, a copy of its data, and its deletion.

use bytes::Bytes;
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{EmailChange, Profile};

use super::confirm::send_mail;
use super::next_step::NextStep;
use super::paths::{PROFILE_PATH, PROVED};
use super::redirect_with_notice;
use crate::layout::app_link::AppLink;
use crate::layout::attribute_fields::{AttributeField, read_attributes};
use crate::layout::time_format::DisplayTime;
use crate::layout::{FormError, ReturnTo};
use crate::server::response;
use crate::signin::mail_code::{CODE_PATH, MailForm};
use crate::{HttpResponse, Owner, Page, WebContext};

/// The notice that `?did=…` shows after an action. `email` is the account's current address.
fn find_notice(did: &str, email: &str) -> Option<Text> {
    Some(match did {
        "details" => text!("account-did-details"),
        "names" => text!("account-did-names"),
        "address" => text!("account-did-address", email = email),
        "language" => text!("language-saved"),
        // the link that verifies an address leads here
        "email" => text!("account-did-email"),
        PROVED => text!("account-did-proved"),
        _ => return None,
    })
}

/// `GET /account`. Query: `did` (a notice); the fields of [`Profile`] (entered before a new
/// sign-in); `next` (the page of an app to link back to).
pub async fn show_profile(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let mut page = ProfilePage::load(context, owner).await?;
    let queries = owner.request.parse_query()?;
    page.notice = find_notice(queries.text("did")?, &owner.user.email);
    if Profile::FIELDS.iter().any(|field| queries.has_field(field)) {
        page.names.profile = Profile::read(|field| queries.text(field))?;
        page.names.is_unsaved = true;
    }
    AppLink::remember(owner.show(&page)?, owner.request, owner.settings)
}

/// `POST /account/profile`
pub async fn save_names(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let profile = Profile::read(|field| form.text(field))?;
    match context.identity.accounts.set_profile(owner, &profile).await {
        Ok(_) => redirect_with_notice(PROFILE_PATH, "names"),
        Err(error) => {
            owner
                .refuse(error, &Profile::FIELDS, async |form_error| {
                    let names = NameForm {
                        profile,
                        form_error,
                        is_unsaved: false,
                    };
                    Ok(ProfilePage {
                        names,
                        ..ProfilePage::load(context, owner).await?
                    })
                })
                .await
        }
    }
}

/// `POST /account/attributes`
pub async fn save_attributes(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let defined = &context.settings.attributes;
    let entered = read_attributes(defined, &owner.request.parse_form()?)?;
    match context
        .identity
        .accounts
        .set_own_attributes(owner, entered.clone())
        .await
    {
        Ok(()) => redirect_with_notice(PROFILE_PATH, "details"),
        Err(error) => {
            owner
                .refuse(error, &[], async |form_error| {
                    let mut texts = owner.user.attributes.clone();
                    texts.extend(entered);
                    let mut page = ProfilePage::load(context, owner).await?;
                    page.details.attributes = AttributeField::list(defined, &texts);
                    page.details.form_error = form_error;
                    Ok(page)
                })
                .await
        }
    }
}

/// `POST /account/email`. What was entered is not kept over a sign-in: a link could then suggest
/// another address, to which the account would go.
pub async fn change_email(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let email = form.text("email")?;
    let mail_form = MailForm::read(owner, &form)?;
    match context
        .identity
        .accounts
        .change_email(owner, email, &owner.client, Some(mail_form.asker()))
        .await
    {
        Ok(EmailChange::Done(grant)) => {
            let response = redirect_with_notice(PROFILE_PATH, "address")?;
            response::set_session_cookies(response, &context.settings, &grant)
        }
        Ok(EmailChange::NeedsCurrentAddress) => {
            send_mail(context, owner, NextStep::of_form(owner.request)?).await
        }
        Ok(EmailChange::MailSent(ticket)) => {
            mail_form.keep_ticket(response::redirect(CODE_PATH)?, owner, ticket.as_ref())
        }
        Err(error) => {
            owner
                .refuse(error, &["email"], async |form_error| {
                    let mut page = ProfilePage::load(context, owner).await?;
                    page.email.value = email.to_owned();
                    page.email.form_error = form_error;
                    Ok(page)
                })
                .await
        }
    }
}

/// `GET /account/data`: the account's data as a file, without the user's audit events.
pub async fn download_data(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let data = context.identity.accounts.export_own_data(owner).await?;
    // people read this file, too
    let text = serde_json::to_vec_pretty(&data)
        .map_err(|e| Error::internal("cannot encode the data of a user", e))?;
    let mut response = response::encoded_json(StatusCode::OK, Bytes::from(text));
    let disposition = HeaderValue::from_static("attachment; filename=\"account.json\"");
    response
        .headers_mut()
        .insert(header::CONTENT_DISPOSITION, disposition);
    Ok(response)
}

/// `POST /account/delete`
pub async fn delete_account(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    match context.identity.accounts.delete_own_account(owner).await {
        Ok(()) => response::clear_session_cookies(owner.show(&DeletedPage)?, &context.settings),
        Err(error) => {
            owner
                .refuse(error, &[], async |delete_error| {
                    Ok(ProfilePage {
                        delete_error,
                        ..ProfilePage::load(context, owner).await?
                    })
                })
                .await
        }
    }
}

/// The page that people see after they deleted their account.
#[derive(Debug, Clone, Serialize)]
pub struct DeletedPage;

impl Page for DeletedPage {
    const TEMPLATE: &'static str = "deleted.html";

    fn return_to(&self) -> ReturnTo {
        ReturnTo::Nowhere
    }
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct ProfilePage {
    /// Whether the LDAP directory has the name and the email address.
    pub is_in_directory: bool,
    pub since: DisplayTime,
    pub notice: Option<Text>,
    pub names: NameForm,
    pub details: OwnDetails,
    pub email: EmailForm,
    /// The tag of the language that the person has chosen; empty if pages follow the browser.
    pub chosen_language: &'static str,
    pub delete_error: Option<FormError>,
}

/// The form with the person's name.
#[derive(Debug, Clone, Default, Serialize)]
pub struct NameForm {
    #[serde(flatten)]
    pub profile: Profile,
    pub form_error: Option<FormError>,
    /// Whether the names were entered before a new sign-in, and are not saved yet.
    pub is_unsaved: bool,
}

/// The user name and the attributes.
#[derive(Debug, Clone, Default, Serialize)]
pub struct OwnDetails {
    pub username: String,
    pub attributes: Vec<AttributeField>,
    pub form_error: Option<FormError>,
}

/// The form with the address.
#[derive(Debug, Clone, Default, Serialize)]
pub struct EmailForm {
    pub value: String,
    pub is_verified: bool,
    /// Whether a mailed link confirms addresses. Otherwise an administrator does.
    pub has_mail: bool,
    pub form_error: Option<FormError>,
}

impl ProfilePage {
    /// The page without notices and errors.
    async fn load(context: &WebContext, owner: &Owner<'_>) -> Result<Self> {
        Ok(Self {
            is_in_directory: context.identity.ldap.manages(&owner.user.id).await?,
            since: DisplayTime::date(owner.user.created_at),
            notice: None,
            names: NameForm {
                profile: owner.user.profile.clone(),
                ..NameForm::default()
            },
            details: OwnDetails {
                username: owner.user.username.clone(),
                attributes: AttributeField::list(
                    &context.settings.attributes,
                    &owner.user.attributes,
                ),
                form_error: None,
            },
            email: EmailForm {
                value: owner.user.email.clone(),
                is_verified: owner.user.verified,
                has_mail: context.identity.outbox.is_enabled(),
                form_error: None,
            },
            chosen_language: find_chosen_language(owner),
            delete_error: None,
        })
    }
}

fn find_chosen_language(owner: &Owner<'_>) -> &'static str {
    let of_account = owner.settings.languages.find(&owner.user.language);
    let chosen = of_account.filter(|_| owner.user.has_chosen_language);
    chosen.map_or("", |language| language.tag)
}

impl Page for ProfilePage {
    const TEMPLATE: &'static str = "profile.html";
}
