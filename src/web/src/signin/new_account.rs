//! New account: the form behind a mailed link to sign up, and behind an invitation.
//!
//! The address is that of the link. People choose a password or add a passkey next. An
//! invitation also offers the identity providers.

use serde::Serialize;
use sojourn_base::config::UsernamePolicy;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{MailLink, Profile, ProviderButton, SessionGrant, SignUp};

use super::destination::find_app_title;
use super::link_paths::{find_next, form_path, offered_providers};
use super::provider_cookies::{LINK_PATH, read_provider_cookie};
use super::redirect::{next_for_mail, next_query, sign_in_with_notice};
use super::signed_in::signed_in_response;
use crate::layout::{FormError, password_hint};
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// Shows the form.
pub(super) fn show_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    link: &MailLink,
) -> Result<HttpResponse> {
    viewer.show(&NewAccountPage::load(
        context,
        link,
        form_path(viewer.request),
    ))
}

/// Creates the account and signs in.
pub(super) async fn submit_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    link: &MailLink,
) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let sign_up = SignUp {
        email: link.email.clone(),
        password: form.raw("password").to_owned(),
        profile: Profile::read(|field| form.text(field))?,
        username: form.text("username")?.to_owned(),
    };
    let has_passkey = form.text("with")? == "passkey";
    let page = NewAccountPage {
        profile: sign_up.profile.clone(),
        username: sign_up.username.clone(),
        ..NewAccountPage::load(context, link, form_path(viewer.request))
    };
    let next = find_next(context, viewer, link);
    match create_account(context, viewer, sign_up, has_passkey).await {
        Ok(Some(granted)) => {
            let identity = &context.identity;
            identity
                .outbox
                .keep_next_for_approval(&granted.session, &next_for_mail(&next))
                .await;
            let provider_link = identity
                .providers
                .read_provider_link(read_provider_cookie(viewer.request, &context.settings));
            let target = match provider_link {
                _ if has_passkey => format!("/account/security/passkey{}", next_query(&next)),
                // the person began at a provider, which does not prove the address
                Ok(_) => LINK_PATH.to_owned(),
                // leads people on whose account is approved
                Err(_) => format!("/waiting{}", next_query(&next)),
            };
            signed_in_response(context, viewer, &target, &granted)
        }
        // there is an account, but no session now
        Ok(None) if has_passkey => response::redirect(&format!("/recover{}", next_query(&next))),
        Ok(None) => response::redirect(&sign_in_with_notice("made", &next)),
        Err(error) => {
            let fields = [&["password", "username"], &Profile::FIELDS[..]].concat();
            viewer
                .refuse(error, &fields, async |form_error| {
                    Ok(NewAccountPage { form_error, ..page })
                })
                .await
        }
    }
}

async fn create_account(
    context: &WebContext,
    viewer: &Viewer<'_>,
    sign_up: SignUp,
    has_passkey: bool,
) -> Result<Option<SessionGrant>> {
    if sign_up.profile.first_name.trim().is_empty() {
        return Err(Error::BadRequest(text!("signup-first-name-missing")));
    }
    let token = viewer.request.param("token");
    if has_passkey {
        return context
            .identity
            .accounts
            .complete_sign_up_without_password(token, sign_up, viewer.browser())
            .await;
    }
    context
        .identity
        .accounts
        .complete_sign_up(token, sign_up, viewer.browser())
        .await
}

/// The content of the form, without the password.
#[derive(Debug, Clone, Serialize)]
pub struct NewAccountPage {
    pub path: String,
    pub email: String,
    pub is_invitation: bool,
    /// The app at which the user continues.
    pub app_title: Option<String>,
    #[serde(flatten)]
    pub profile: Profile,
    pub username: String,
    pub username_policy: UsernamePolicy,
    pub password_hint: Text,
    pub providers: Vec<ProviderButton>,
    pub form_error: Option<FormError>,
}

impl NewAccountPage {
    pub(super) fn load(context: &WebContext, link: &MailLink, path: String) -> Self {
        let invited = link.invited.as_deref();
        let has_username = invited.is_some_and(|user| !user.username.is_empty());
        Self {
            path,
            email: link.email.clone(),
            is_invitation: link.purpose.is_invitation(),
            app_title: find_app_title(&context.settings, &link.next).map(str::to_owned),
            profile: invited.map(|user| user.profile.clone()).unwrap_or_default(),
            username: String::new(),
            username_policy: if has_username {
                UsernamePolicy::Off
            } else {
                context.identity.accounts.username_policy()
            },
            password_hint: password_hint(&context.settings),
            providers: offered_providers(context, link),
            form_error: None,
        }
    }
}

impl Page for NewAccountPage {
    const TEMPLATE: &'static str = "new-account.html";
}
