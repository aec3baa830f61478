//! The URLs around a link in an email: where its form posts, and where the user continues.

use sojourn_base::text::{Text, text};
use sojourn_identity::{AskedMail, MailLink, MailLinkPurpose, ProviderButton};

use super::redirect::validate_redirect;
use super::step_cookies::StepCookies;
use crate::{Request, Viewer, WebContext};

/// The path to which the form of a link posts.
pub(super) fn form_path(request: &Request) -> String {
    link_path(request.param("token"))
}

pub(super) fn link_path(token: &str) -> String {
    format!("/verify/{token}")
}

/// The token in this path, if it is that of an invitation. The invitation may no longer be open.
pub(super) fn find_invitation<'a>(context: &WebContext, path: &'a str) -> Option<&'a str> {
    let token = path.strip_prefix("/verify/")?;
    let link = context.identity.mail_links.read_old_mail_link(token)?;
    link.purpose.is_invitation().then_some(token)
}

/// Why the sign-in page appears, if this path is that of a link that works only in its own account.
pub(super) fn explain_sign_in(context: &WebContext, path: &str) -> Option<Text> {
    let token = path.strip_prefix("/verify/")?;
    let link = context.identity.mail_links.read_old_mail_link(token)?;
    match link.purpose {
        MailLinkPurpose::ChangeEmail => Some(text!("signin-for-new-email")),
        MailLinkPurpose::VerifyEmail | MailLinkPurpose::ConfirmFactor => {
            Some(text!("signin-for-link"))
        }
        MailLinkPurpose::SignUp
        | MailLinkPurpose::Recover
        | MailLinkPurpose::Invite
        | MailLinkPurpose::Welcome => None,
    }
}

/// The validated page after a link that has just been used.
pub(super) fn find_next_of_used_link(context: &WebContext, token: &str) -> String {
    let link = context.identity.mail_links.read_old_mail_link(token);
    link.and_then(|link| validate_redirect(&link.next, &context.settings))
        .unwrap_or_default()
}

/// The identity providers that the page of this link offers.
pub(super) fn offered_providers(context: &WebContext, link: &MailLink) -> Vec<ProviderButton> {
    if !link.purpose.is_invitation() {
        return Vec::new();
    }
    context.identity.providers.provider_buttons()
}

/// The validated page after a link. The browser that asked for it knows more than the link.
pub(super) fn find_next(context: &WebContext, viewer: &Viewer<'_>, link: &MailLink) -> String {
    let is_own = |asked: AskedMail| {
        asked.purpose == link.purpose && (asked.email == link.email || asked.is_by_username())
    };
    if find_asked_mail(context, viewer).is_some_and(is_own) {
        return StepCookies::of_mail(viewer.settings).next(viewer.request);
    }
    validate_redirect(&link.next, viewer.settings).unwrap_or_default()
}

pub(super) fn find_asked_mail(context: &WebContext, viewer: &Viewer<'_>) -> Option<AskedMail> {
    let ticket = StepCookies::of_mail(viewer.settings).token(viewer.request);
    context.identity.outbox.read_mail_ticket(ticket)
}
