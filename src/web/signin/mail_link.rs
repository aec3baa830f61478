//! Mail link: the page behind a mailed link or an invitation.
//!
//! To open it changes nothing: mail scanners open links, too. What the form does depends on the
//! purpose of the link.

use hyper::StatusCode;
use serde::Serialize;

use super::{new_account, new_password, redirect_to_sign_in};
use crate::error::{Error, Result};
use crate::identity::{MailLink, MailLinkPurpose};
use crate::web::layout::FormError;
use crate::web::server::response;
use crate::web::{HttpResponse, Page, Request, Viewer, WebContext};

/// `GET /verify/{token}`, `GET /invite/{token}`
pub async fn show_mail_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let token = viewer.request.param("token");
    let link = match context.identity.read_mail_link(token).await {
        Err(Error::NotFound(_)) => return show_invalid_link(context, viewer),
        link => link?,
    };
    match link.purpose {
        MailLinkPurpose::SignUp | MailLinkPurpose::Invite => {
            new_account::show_form(context, viewer, &link)
        }
        MailLinkPurpose::Recover | MailLinkPurpose::Welcome => {
            new_password::show_form(context, viewer, &link)
        }
        MailLinkPurpose::VerifyEmail
        | MailLinkPurpose::ChangeEmail
        | MailLinkPurpose::ConfirmFactor => match refuse_others(viewer, &link)? {
            Some(refusal) => Ok(refusal),
            None => viewer.show(&ConfirmationPage::new(&link, form_path(viewer.request))),
        },
    }
}

/// `POST /verify/{token}`, `POST /invite/{token}`
pub async fn submit_mail_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let token = viewer.request.param("token");
    let result = match context.identity.read_mail_link(token).await {
        Ok(link) => match link.purpose {
            MailLinkPurpose::SignUp | MailLinkPurpose::Invite => {
                new_account::submit_form(context, viewer, &link).await
            }
            MailLinkPurpose::Recover | MailLinkPurpose::Welcome => {
                new_password::submit_form(context, viewer, &link).await
            }
            _ => confirm(context, viewer, &link).await,
        },
        Err(error) => Err(error),
    };
    match result {
        // used or expired, perhaps since the form was opened
        Err(Error::NotFound(_)) => show_invalid_link(context, viewer),
        Err(Error::NotSignedIn) => redirect_to_sign_in(&form_path(viewer.request)),
        result => result,
    }
}

/// The path to which the form of a link posts.
pub(super) fn form_path(request: &Request) -> String {
    format!("/verify/{}", request.param("token"))
}

/// The response to a browser that is not signed in to the account of the link; `None` if it is.
/// Otherwise strangers could confirm their address for an intruder's account.
fn refuse_others(viewer: &Viewer<'_>, link: &MailLink) -> Result<Option<HttpResponse>> {
    let path = form_path(viewer.request);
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
    link: &MailLink,
) -> Result<HttpResponse> {
    if let Some(refusal) = refuse_others(viewer, link)? {
        return Ok(refusal);
    }
    let form = viewer.request.parse_form()?;
    let token = viewer.request.param("token");
    if link.purpose == MailLinkPurpose::VerifyEmail
        && let Some(grant) = context
            .identity
            .prove_by_mail(token, viewer.browser())
            .await?
    {
        return response::set_session_cookies(
            response::redirect("/account?did=email")?,
            &context.settings,
            &grant,
        );
    }
    match context
        .identity
        .confirm_mail_link(token, form.text("code")?, viewer.browser())
        .await
    {
        Ok(grant) => {
            let is_factor = link.purpose == MailLinkPurpose::ConfirmFactor;
            let page = if is_factor {
                "/account/security?did=confirmed"
            } else {
                "/account?did=email"
            };
            let response = response::redirect(page)?;
            match &grant {
                Some(grant) => response::set_session_cookies(response, &context.settings, grant),
                None => Ok(response),
            }
        }
        Err(error) => {
            viewer
                .refuse(error, &["code"], async |form_error| {
                    Ok(ConfirmationPage {
                        form_error,
                        ..ConfirmationPage::new(link, form_path(viewer.request))
                    })
                })
                .await
        }
    }
}

/// Unknown, used and expired links get the same response. Only a link for a factor also says that
/// the factor may be gone.
fn show_invalid_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let purpose = context
        .identity
        .find_mail_link_purpose(viewer.request.param("token"));
    let page = InvalidLinkPage {
        is_for_factor: purpose == Some(MailLinkPurpose::ConfirmFactor),
    };
    viewer.show_as(StatusCode::NOT_FOUND, &page)
}

/// The page for an invalid link, which says how to get a new one.
#[derive(Debug, Clone, Serialize)]
pub struct InvalidLinkPage {
    /// Whether the link would have confirmed a passkey or an app, which may be gone.
    pub is_for_factor: bool,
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

/// A question with one button, and perhaps a field for a code.
#[derive(Debug, Clone, Serialize)]
pub struct ConfirmationPage {
    path: String,
    email: String,
    title: &'static str,
    explanation: &'static str,
    button: &'static str,
    /// Whether the form asks for a code of the new factor.
    needs_code: bool,
    form_error: Option<FormError>,
}

impl ConfirmationPage {
    pub fn new(link: &MailLink, path: String) -> Self {
        let (title, explanation, button) = match link.purpose {
            MailLinkPurpose::ChangeEmail => (
                "Change your e-mail address",
                "From now on, you sign in with this address.",
                "Change the address",
            ),
            MailLinkPurpose::ConfirmFactor => (
                "Turn on the second step",
                "From now on, signing in also needs the passkey or the app that you have just added. If you did not \
                 add one, someone else knows your password: leave this page, and change it.",
                "Turn it on",
            ),
            _ => (
                "Verify your e-mail address",
                "This address belongs to you. If you are changing your account, this also confirms that it is you. If you did \
                 not ask for the mail, leave this page: someone else may have used this browser.",
                "Verify the address",
            ),
        };
        let needs_code = link.purpose == MailLinkPurpose::ConfirmFactor;
        Self {
            path,
            email: link.email.clone(),
            title,
            explanation,
            button,
            needs_code,
            form_error: None,
        }
    }
}

impl Page for ConfirmationPage {
    const TEMPLATE: &'static str = "confirm-link.html";
}
