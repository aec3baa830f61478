//! Mail link: the page behind a mailed link or an invitation.
//!
//! To open it changes nothing: mail scanners open links, too. What the form does depends on the
//! purpose of the link.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{MailLink, MailLinkPurpose};

use super::link_paths::{find_next, link_path};
use super::new_account::NewAccountPage;
use super::new_password::NewPasswordPage;
use super::redirect::{next_query, redirect_to_sign_in, target_or_home, validate_redirect};
use super::{confirm_factor, new_account, new_password};
use crate::layout::{FormError, RejectedForm};
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// `GET /verify/{token}`, `GET /invite/{token}`
pub async fn show_mail_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let token = viewer.request.param("token");
    let link = match context.identity.accounts.read_mail_link(token).await {
        Err(Error::NotFound(_)) => return show_invalid_link(context, viewer, token),
        link => link?,
    };
    let viewer = &viewer.with_default_language(&link.language);
    match link.purpose {
        MailLinkPurpose::SignUp | MailLinkPurpose::Invite => {
            new_account::show_form(context, viewer, &link)
        }
        MailLinkPurpose::Welcome if link.invited.is_some() => {
            new_account::show_form(context, viewer, &link)
        }
        MailLinkPurpose::Recover | MailLinkPurpose::Welcome => {
            new_password::show_form(context, viewer, &link)
        }
        MailLinkPurpose::VerifyEmail
        | MailLinkPurpose::ChangeEmail
        | MailLinkPurpose::ConfirmFactor => match refuse_others(viewer, token, &link)? {
            Some(refusal) => Ok(refusal),
            None if link.purpose == MailLinkPurpose::ConfirmFactor => {
                confirm_factor::show_form(context, viewer, &find_next(context, viewer, &link)).await
            }
            None => viewer.show(&ConfirmationPage::load(context, viewer, token, &link)),
        },
    }
}

/// `POST /verify/{token}`, `POST /invite/{token}`
pub async fn submit_mail_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let token = viewer.request.param("token");
    let result = match context.identity.accounts.read_mail_link(token).await {
        Ok(link) => {
            let viewer = &viewer.with_default_language(&link.language);
            match link.purpose {
                MailLinkPurpose::SignUp | MailLinkPurpose::Invite => {
                    new_account::submit_form(context, viewer, &link).await
                }
                // a form without the names sets only the password
                MailLinkPurpose::Welcome
                    if link.invited.is_some()
                        && viewer.request.parse_form()?.has_field("first_name") =>
                {
                    new_account::submit_form(context, viewer, &link).await
                }
                MailLinkPurpose::Recover | MailLinkPurpose::Welcome => {
                    new_password::submit_form(context, viewer, &link).await
                }
                MailLinkPurpose::VerifyEmail
                | MailLinkPurpose::ChangeEmail
                | MailLinkPurpose::ConfirmFactor => confirm(context, viewer, token, &link).await,
            }
        }
        Err(error) => Err(error),
    };
    explain_failure(context, viewer, token, result)
}

/// Continues after a right code, with the link that replaces it. If that link only asks whether
/// the person is sure, the code has answered it.
pub(crate) async fn follow_code(
    context: &WebContext,
    viewer: &Viewer<'_>,
    token: &str,
) -> Result<HttpResponse> {
    let result = match context.identity.accounts.read_mail_link(token).await {
        Ok(link)
            if matches!(
                link.purpose,
                MailLinkPurpose::VerifyEmail | MailLinkPurpose::ChangeEmail
            ) =>
        {
            confirm(context, viewer, token, &link).await
        }
        Ok(_) => response::redirect(&link_path(token)),
        Err(error) => Err(error),
    };
    explain_failure(context, viewer, token, result)
}

/// Shows an invitation again, with the reason why an identity provider did not accept it.
pub(super) async fn show_refused_invitation(
    context: &WebContext,
    viewer: &Viewer<'_>,
    token: &str,
    refusal: RejectedForm,
) -> Result<HttpResponse> {
    let link = match context.identity.accounts.read_mail_link(token).await {
        Err(Error::NotFound(_)) => return show_invalid_link(context, viewer, token),
        link => link?,
    };
    let viewer = &viewer.with_default_language(&link.language);
    if link.purpose == MailLinkPurpose::Welcome && link.invited.is_none() {
        let page = NewPasswordPage::load(context, &link, link_path(token));
        return viewer
            .refuse_with(refusal, async |form_error| {
                Ok(NewPasswordPage { form_error, ..page })
            })
            .await;
    }
    let page = NewAccountPage::load(context, &link, link_path(token));
    viewer
        .refuse_with(refusal, async |form_error| {
            Ok(NewAccountPage { form_error, ..page })
        })
        .await
}

fn explain_failure(
    context: &WebContext,
    viewer: &Viewer<'_>,
    token: &str,
    result: Result<HttpResponse>,
) -> Result<HttpResponse> {
    match result {
        // used or expired, perhaps since the form was opened
        Err(Error::NotFound(_)) => show_invalid_link(context, viewer, token),
        Err(Error::NotSignedIn) => redirect_to_sign_in(&link_path(token)),
        result => result,
    }
}

/// The response to a browser that is not signed in to the account of the link; `None` if it is.
/// Otherwise strangers could confirm their address for an intruder's account.
fn refuse_others(
    viewer: &Viewer<'_>,
    token: &str,
    link: &MailLink,
) -> Result<Option<HttpResponse>> {
    let path = link_path(token);
    match viewer.require_account_cookie() {
        Err(_) => redirect_to_sign_in(&path).map(Some),
        // the password alone is not enough now to move the account to another address
        Ok(_) if viewer.must_add_factor && link.purpose == MailLinkPurpose::ChangeEmail => {
            redirect_to_sign_in(&path).map(Some)
        }
        Ok((user, _)) if user.id == link.user => Ok(None),
        Ok(_) => viewer
            .show_as(StatusCode::FORBIDDEN, &OtherAccountPage { path })
            .map(Some),
    }
}

async fn confirm(
    context: &WebContext,
    viewer: &Viewer<'_>,
    token: &str,
    link: &MailLink,
) -> Result<HttpResponse> {
    if let Some(refusal) = refuse_others(viewer, token, link)? {
        return Ok(refusal);
    }
    let next = find_next(context, viewer, link);
    if link.purpose == MailLinkPurpose::ConfirmFactor {
        return confirm_factor::submit_form(context, viewer, &next).await;
    }
    let notice_page = if link.purpose == MailLinkPurpose::ChangeEmail {
        "/account?did=address"
    } else {
        "/account?did=email"
    };
    let target = if next.is_empty() { notice_page } else { &next };
    if link.purpose == MailLinkPurpose::VerifyEmail
        && let Some(grant) = context
            .identity
            .accounts
            .prove_by_mail(token, viewer.browser())
            .await?
    {
        return response::set_session_cookies(
            response::redirect(target)?,
            &context.settings,
            &grant,
        );
    }
    match context
        .identity
        .accounts
        .confirm_mail_link(token, "", viewer.browser())
        .await
    {
        Ok(grant) => {
            let response = response::redirect(target)?;
            match &grant {
                Some(grant) => response::set_session_cookies(response, &context.settings, grant),
                None => Ok(response),
            }
        }
        Err(error) => {
            viewer
                .refuse(error, &[], async |form_error| {
                    Ok(ConfirmationPage {
                        form_error,
                        ..ConfirmationPage::load(context, viewer, token, link)
                    })
                })
                .await
        }
    }
}

/// Used and expired links get the same response. It leads to a new link, and keeps the way back.
fn show_invalid_link(
    context: &WebContext,
    viewer: &Viewer<'_>,
    token: &str,
) -> Result<HttpResponse> {
    let link = context.identity.mail_links.read_old_mail_link(token);
    let viewer = viewer.with_default_language(link.as_ref().map_or("", |link| &link.language));
    let next = link
        .as_ref()
        .and_then(|link| validate_redirect(&link.next, &context.settings));
    let page = InvalidLinkPage {
        purpose: link.map(|link| link.purpose),
        next_query: next_query(&next.unwrap_or_default()),
    };
    viewer.show_as(StatusCode::NOT_FOUND, &page)
}

/// The page for an invalid link, which says how to get a new one.
#[derive(Debug, Clone, Serialize)]
pub struct InvalidLinkPage {
    /// `None` if this site has not made the link.
    purpose: Option<MailLinkPurpose>,
    next_query: String,
}

impl Page for InvalidLinkPage {
    const TEMPLATE: &'static str = "invalid-link.html";
}

/// The page for people who are signed in to another account than that of the link.
#[derive(Debug, Clone, Serialize)]
pub struct OtherAccountPage {
    /// The path of the link, to which they return after they sign out.
    pub path: String,
}

impl Page for OtherAccountPage {
    const TEMPLATE: &'static str = "other-account.html";
}

/// A question with one button.
#[derive(Debug, Clone, Serialize)]
pub struct ConfirmationPage {
    path: String,
    email: String,
    purpose: MailLinkPurpose,
    /// Where people continue if they do not confirm.
    onward: String,
    form_error: Option<FormError>,
}

impl ConfirmationPage {
    fn load(context: &WebContext, viewer: &Viewer<'_>, token: &str, link: &MailLink) -> Self {
        let next = find_next(context, viewer, link);
        Self {
            path: link_path(token),
            email: link.email.clone(),
            purpose: link.purpose,
            onward: target_or_home(&next, &context.settings).to_owned(),
            form_error: None,
        }
    }
}

impl Page for ConfirmationPage {
    const TEMPLATE: &'static str = "confirm-link.html";
}
