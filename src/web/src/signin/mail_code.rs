//! Mail code: the page that says that a mail was sent, and takes its code.
//!
//! The browser keeps the ticket for its mail, and the whole page to continue at. The mail has only a
//! short form of that page, for other browsers. Nothing here depends on whether the address has an
//! account.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::StatusCode;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sojourn_base::error::Result;
use sojourn_base::text::{Text, text};
use sojourn_base::{limits, random};
use sojourn_identity::{
    AskedMail, CodeRefusal, MailAsker, MailLinkPurpose, MailTicket, is_privileged,
};

use super::link_paths::find_asked_mail;
use super::mail_link;
use super::provider_cookies::{LINK_PATH, read_next_cookie};
use super::redirect::{
    next_for_mail, next_query, requested_redirect, submitted_redirect, target_or_home,
};
use super::step_cookies::StepCookies;
use crate::layout::{FormError, ReturnTo};
use crate::server::form::Form;
use crate::{HttpResponse, Page, Viewer, WebContext};

pub(crate) const CODE_PATH: &str = "/code";

/// The fields that each form has that asks for a mail.
#[derive(Debug, Clone, Serialize)]
pub struct MailForm {
    /// Lets the form send only one mail, however often it arrives.
    pub once: String,
    /// The validated page afterwards; empty for the default page.
    pub next: String,
    #[serde(skip)]
    next_in_mail: String,
}

impl MailForm {
    /// A form that has not been sent.
    pub fn new(next: String) -> Self {
        Self {
            once: random::token::<22>(),
            next_in_mail: next_for_mail(&next),
            next,
        }
    }

    /// The form as it was sent.
    pub fn read(viewer: &Viewer<'_>, form: &Form) -> Result<Self> {
        let next = submitted_redirect(viewer.settings, form)?;
        // another browser has no account at a provider that waits to be connected
        let next_in_mail = if next == LINK_PATH {
            next_for_mail(&read_next_cookie(viewer.request, viewer.settings))
        } else {
            next_for_mail(&next)
        };
        Ok(Self {
            once: form.text("once")?.to_owned(),
            next,
            next_in_mail,
        })
    }

    /// The form of a page that people may leave before they use its mail. By then, an app's request
    /// may have been answered.
    pub fn leaving_early(self) -> Self {
        Self {
            next: self.next_in_mail.clone(),
            ..self
        }
    }

    pub fn asker(&self) -> MailAsker<'_> {
        MailAsker {
            once: &self.once,
            next: &self.next_in_mail,
            ..MailAsker::default()
        }
    }

    /// The form that sends the mail again. It is not random, so that equal requests get equal pages.
    fn for_resending(&self) -> Self {
        let once = match self.once.as_str() {
            "" => String::new(),
            once => URL_SAFE_NO_PAD.encode(Sha256::digest(once)),
        };
        Self {
            once,
            ..self.clone()
        }
    }

    /// Answers this form with the page for the code.
    pub(super) fn show_code_page(
        &self,
        context: &WebContext,
        viewer: &Viewer<'_>,
        ticket: Option<&MailTicket>,
    ) -> Result<HttpResponse> {
        let asked = ticket.and_then(|ticket| context.identity.outbox.read_mail_ticket(&ticket.0));
        let page = CodePage::new(viewer, asked, self.for_resending());
        self.keep_ticket(viewer.show(&page)?, viewer, ticket)
    }

    /// Lets the browser that gets this response enter the code.
    pub fn keep_ticket(
        &self,
        response: HttpResponse,
        viewer: &Viewer<'_>,
        ticket: Option<&MailTicket>,
    ) -> Result<HttpResponse> {
        let Some(ticket) = ticket else {
            return Ok(response);
        };
        let next = if self.next.len() <= limits::openid::PROVIDER_NEXT_BYTES_MAX {
            &self.next
        } else {
            &self.next_in_mail
        };
        StepCookies::of_mail(viewer.settings).set(response, &ticket.0, next)
    }
}

/// `GET /code`. Query: `next`, if the browser no longer knows it.
pub async fn show_code(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let next = requested_redirect(&context.settings, &viewer.request.parse_query()?)?;
    viewer.show(&CodePage::load(context, viewer, next))
}

/// `POST /code`: does what the link of the mail does, or leads to its form.
pub async fn submit_code(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let page = CodePage::load(context, viewer, submitted_redirect(viewer.settings, &form)?);
    if page.is_done {
        return viewer.show(&page);
    }
    match exchange_code(context, viewer, form.text("code")?).await? {
        Ok(token) => mail_link::follow_code(context, viewer, &token).await,
        Err(refusal) => {
            let (status, message) = explain_refusal(refusal, page.digits);
            let has_code = matches!(refusal, CodeRefusal::Malformed | CodeRefusal::Wrong);
            let field = if has_code { "code" } else { "" };
            let page = CodePage {
                has_code,
                form_error: Some(FormError { field, message }),
                ..page
            };
            viewer.show_as(status, &page)
        }
    }
}

/// The token of a link that does the same as the one in the mail that this browser asked for last.
pub(crate) async fn exchange_code(
    context: &WebContext,
    viewer: &Viewer<'_>,
    code: &str,
) -> Result<Result<String, CodeRefusal>> {
    let ticket = StepCookies::of_mail(viewer.settings).token(viewer.request);
    let outbox = &context.identity.outbox;
    outbox
        .exchange_mail_code(ticket, code, &viewer.client)
        .await
}

pub(crate) fn explain_refusal(refusal: CodeRefusal, digits: u32) -> (StatusCode, Text) {
    match refusal {
        CodeRefusal::Malformed => (
            StatusCode::UNPROCESSABLE_ENTITY,
            text!("code-malformed", digits = digits),
        ),
        CodeRefusal::Wrong => (StatusCode::UNPROCESSABLE_ENTITY, text!("code-wrong")),
        CodeRefusal::Expired => (StatusCode::GONE, text!("code-expired")),
        CodeRefusal::UsedUp => (StatusCode::TOO_MANY_REQUESTS, text!("code-used-up")),
        CodeRefusal::LinksOnly => (StatusCode::TOO_MANY_REQUESTS, text!("code-links-only")),
    }
}

/// Whether the signed-in viewer can enter the code of a mail with this purpose.
pub(crate) fn takes_code(
    context: &WebContext,
    viewer: &Viewer<'_>,
    purpose: MailLinkPurpose,
) -> bool {
    let page = CodePage::load(context, viewer, String::new());
    page.purpose == Some(purpose) && page.has_code && !page.is_done
}

/// What the page shows.
#[derive(Debug, Clone, Serialize)]
pub struct CodePage {
    /// `None` if the browser has asked for no mail, or has forgotten it.
    purpose: Option<MailLinkPurpose>,
    email: String,
    /// Whether `email` is a user name.
    is_by_username: bool,
    has_code: bool,
    digits: u32,
    /// Whether the link or the code was used, perhaps in another browser.
    is_done: bool,
    /// Where the mail is asked for again; `None` if that is not possible from here.
    resend_path: Option<&'static str>,
    resend: MailForm,
    next_query: String,
    /// Where people who are signed in continue. Another tab may have answered an app's request.
    onward: String,
    form_error: Option<FormError>,
}

impl CodePage {
    fn new(viewer: &Viewer<'_>, asked: Option<AskedMail>, resend: MailForm) -> Self {
        let purpose = asked.as_ref().map(|asked| asked.purpose);
        let is_guest = matches!(
            purpose,
            Some(MailLinkPurpose::SignUp | MailLinkPurpose::Recover)
        );
        let is_admin = viewer.user.as_deref().is_some_and(is_privileged);
        Self {
            purpose,
            has_code: asked.as_ref().is_some_and(|it| it.has_code) && (is_guest || !is_admin),
            digits: purpose.map_or(0, MailLinkPurpose::code_digits),
            is_done: asked.as_ref().is_some_and(|asked| asked.is_done),
            is_by_username: asked.as_ref().is_some_and(AskedMail::is_by_username),
            email: asked.map(|asked| asked.email).unwrap_or_default(),
            resend_path: purpose.and_then(|purpose| find_resend_path(viewer, purpose)),
            next_query: next_query(&resend.next),
            onward: target_or_home(&resend.next_in_mail, viewer.settings).to_owned(),
            resend,
            form_error: None,
        }
    }

    /// The page for the mail that this browser asked for last.
    fn load(context: &WebContext, viewer: &Viewer<'_>, next: String) -> Self {
        let next = if next.is_empty() {
            StepCookies::of_mail(viewer.settings).next(viewer.request)
        } else {
            next
        };
        Self::new(
            viewer,
            find_asked_mail(context, viewer),
            MailForm::new(next),
        )
    }
}

fn find_resend_path(viewer: &Viewer<'_>, purpose: MailLinkPurpose) -> Option<&'static str> {
    let is_verified = viewer.user.as_ref().is_some_and(|user| user.verified);
    match purpose {
        MailLinkPurpose::SignUp => Some("/signup"),
        MailLinkPurpose::Recover => Some("/recover"),
        // the mail proves who the person is, for something that the previous page knows
        MailLinkPurpose::VerifyEmail if is_verified => None,
        MailLinkPurpose::VerifyEmail => Some("/verify-email"),
        MailLinkPurpose::ChangeEmail => Some("/account/email"),
        MailLinkPurpose::ConfirmFactor => Some("/account/security/mail"),
        MailLinkPurpose::Invite | MailLinkPurpose::Welcome => None,
    }
}

impl Page for CodePage {
    const TEMPLATE: &'static str = "mail-code.html";

    fn return_to(&self) -> ReturnTo {
        ReturnTo::Page(format!("{CODE_PATH}{}", self.next_query))
    }
}
