//! Mail request: pages that ask for a mailed link: to sign up, to verify an address, to set a new
//! password.
//!
//! The answer is the same for every address, whether it has an account or not. Only the mail tells.
//! Without mail, the pages say who can help.

use serde::Serialize;
use sojourn_base::config::SignupPolicy;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{MailAsker, MailTicket, ProviderButton, Visitor};

use super::destination::{find_app_title, find_service};
use super::mail_code::MailForm;
use super::redirect::{next_query, requested_redirect};
use crate::authz::other_domains::return_as_user;
use crate::layout::FormError;
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// What the mailed link is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MailRequest {
    SignUp,
    /// The link verifies an address. A guest has no account yet, so that it is the link to sign up,
    /// sent again.
    VerifyEmail,
    Recover,
}

impl MailRequest {
    fn path(self) -> &'static str {
        match self {
            Self::SignUp => "/signup",
            Self::VerifyEmail => "/verify-email",
            Self::Recover => "/recover",
        }
    }
}

/// `GET /recover`. Query: `next` (the page after the new password).
pub async fn show_recovery(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = MailRequestPage::open(context, viewer, MailRequest::Recover).await?;
    let email = viewer.user.as_ref().map_or("", |user| &user.email);
    viewer.show(&page.with_email(email))
}

/// `POST /recover`
pub async fn submit_recovery(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = MailRequestPage::read(context, viewer, MailRequest::Recover).await?;
    if !page.has_mail {
        return viewer.show(&page);
    }
    let asker = ask_for_app(context, &page.form);
    let result = context
        .identity
        .accounts
        .request_recovery(&page.email, &viewer.client, Some(asker))
        .await;
    page.answer(context, viewer, result).await
}

/// `GET /verify-email`. Query: `next` (the page afterwards).
pub async fn show_verification(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = MailRequestPage::open(context, viewer, MailRequest::VerifyEmail).await?;
    match find_owner_email(viewer) {
        Some((_, true)) => page.skip(),
        Some((email, false)) => viewer.show(&page.of_owner(email)),
        None if context.settings.signup_policy != SignupPolicy::Open => Err(Error::NotSignedIn),
        None => viewer.show(&page),
    }
}

/// `POST /verify-email`
pub async fn submit_verification(
    context: &WebContext,
    viewer: &Viewer<'_>,
) -> Result<HttpResponse> {
    let mut page = MailRequestPage::read(context, viewer, MailRequest::VerifyEmail).await?;
    if !page.has_mail {
        return viewer.show(&page);
    }
    let identity = &context.identity;
    let result = match find_owner_email(viewer) {
        Some((_, true)) => return page.skip(),
        Some((email, false)) => {
            page = page.of_owner(email);
            let asker = Some(page.form.asker());
            identity
                .accounts
                .request_email_verification(viewer, asker)
                .await
        }
        None => {
            let asker = Some(ask_for_app(context, &page.form));
            identity
                .accounts
                .request_sign_up(&page.email, &viewer.client, asker)
                .await
        }
    };
    match result {
        // sign-up is closed: only users can verify an address
        Err(Error::Forbidden(_)) => Err(Error::NotSignedIn),
        result => page.answer(context, viewer, result).await,
    }
}

/// The request of this form, for an email that names the app in which the user began.
pub(super) fn ask_for_app<'a>(context: &'a WebContext, form: &'a MailForm) -> MailAsker<'a> {
    let mut asker = form.asker();
    asker.app_title = find_app_title(&context.settings, asker.next).unwrap_or_default();
    asker
}

/// The address of the signed-in user, and whether it is verified.
fn find_owner_email(visitor: &Visitor) -> Option<(&str, bool)> {
    let (user, _) = visitor.require_account_cookie().ok()?;
    Some((user.email.as_str(), user.verified))
}

/// What a page shows that asks for a mail.
#[derive(Debug, Clone, Serialize)]
pub struct MailRequestPage {
    purpose: MailRequest,
    path: &'static str,
    pub(super) email: String,
    /// Whether the address is that of the signed-in user, who cannot enter another one.
    is_owner: bool,
    /// Whether the field also takes a user name.
    takes_username: bool,
    pub(super) form: MailForm,
    next_query: String,
    /// The service that sent the person here.
    service: Option<String>,
    /// Where else people can sign up.
    providers: Vec<ProviderButton>,
    /// Whether an admin must approve a new account.
    needs_approval: bool,
    has_mail: bool,
    form_error: Option<FormError>,
}

impl MailRequestPage {
    async fn new(context: &WebContext, purpose: MailRequest, form: MailForm) -> Self {
        let is_sign_up = purpose == MailRequest::SignUp;
        let providers = is_sign_up.then(|| context.identity.providers.provider_buttons());
        Self {
            purpose,
            path: purpose.path(),
            email: String::new(),
            is_owner: false,
            // if in doubt, the field accepts both
            takes_username: purpose == MailRequest::Recover
                && context.identity.users.has_usernames().await.unwrap_or(true),
            next_query: next_query(&form.next),
            service: find_service(context, &form.next).await,
            form,
            providers: providers.unwrap_or_default(),
            needs_approval: is_sign_up && context.identity.accounts.needs_approval(),
            has_mail: context.identity.outbox.is_enabled(),
            form_error: None,
        }
    }

    /// The page before the request.
    pub(super) async fn open(
        context: &WebContext,
        viewer: &Viewer<'_>,
        purpose: MailRequest,
    ) -> Result<Self> {
        let next = requested_redirect(&context.settings, &viewer.request.parse_query()?)?;
        let next = return_as_user(context, &next);
        Ok(Self::new(context, purpose, MailForm::new(next)).await)
    }

    /// The page as its form was sent.
    pub(super) async fn read(
        context: &WebContext,
        viewer: &Viewer<'_>,
        purpose: MailRequest,
    ) -> Result<Self> {
        let form = viewer.request.parse_form()?;
        let page = Self::new(context, purpose, MailForm::read(viewer, &form)?).await;
        Ok(page.with_email(form.text("email")?))
    }

    fn with_email(self, email: &str) -> Self {
        Self {
            email: email.to_owned(),
            ..self
        }
    }

    fn of_owner(self, email: &str) -> Self {
        Self {
            is_owner: true,
            ..self.with_email(email)
        }
    }

    /// Leads on, because the address is verified.
    fn skip(&self) -> Result<HttpResponse> {
        response::redirect(match self.form.next.as_str() {
            "" => "/account",
            next => next,
        })
    }

    /// The response after the request for a mail.
    pub(super) async fn answer(
        self,
        context: &WebContext,
        viewer: &Viewer<'_>,
        result: Result<Option<MailTicket>>,
    ) -> Result<HttpResponse> {
        match result {
            Ok(ticket) => self.form.show_code_page(context, viewer, ticket.as_ref()),
            Err(error) => {
                viewer
                    .refuse(error, &["email"], async |form_error| {
                        Ok(Self { form_error, ..self })
                    })
                    .await
            }
        }
    }
}

impl Page for MailRequestPage {
    const TEMPLATE: &'static str = "ask-for-mail.html";
}
