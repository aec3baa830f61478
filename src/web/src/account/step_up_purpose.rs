//! Step-up purpose: the sentence that tells the user on the `confirm` page why they must
//! re-authenticate.
//!
//! It follows from the step that runs afterwards, so it cannot promise something else. Names in it
//! are looked up in our own data. No word of a link or of a field ever appears in it.

use sojourn_base::error::Result;
use sojourn_base::text::{Text, text};
use sojourn_identity::{FactorType, TokenKind, Visitor};

use super::next_step::NextStep;
use super::paths::{
    APP_PATH, CODES_PATH, EMAIL_PATH, GUEST_LINK_PATH, KEY_PATH, LOST_PATH, OFFER_PATH,
    PASSKEY_PATH, SECOND_STEP_PATH, SECURITY_PATH, TOKENS_PATH,
};
use crate::WebContext;
use crate::layout::device::passkey_name;
use crate::server::form::Form;
use crate::signin::destination::find_service;
use crate::signin::provider_cookies::LINK_PATH;

const FACTORS_PATH: &str = "/account/security/factors/";

/// The heading of the page.
pub(super) async fn describe(
    context: &WebContext,
    visitor: &Visitor,
    step: &NextStep,
) -> Result<Text> {
    let described = if step.action.is_empty() {
        describe_page(context, &step.next).await
    } else {
        let form = Form::parse(step.fields.as_bytes())?;
        describe_form(context, visitor, &step.action, &form).await?
    };
    Ok(described.unwrap_or_else(|| text!("confirm-title")))
}

/// Whether the step needs more than the password, if the account has a factor. `identity` decides
/// that; the page only must not ask for a password that cannot help.
pub(super) fn needs_factor(
    context: &WebContext,
    visitor: &Visitor,
    step: &NextStep,
) -> Result<bool> {
    let (user, session) = visitor.require_account_cookie()?;
    let auth = session.meta().authentication();
    let path = if step.action.is_empty() {
        &step.next
    } else {
        &step.action
    };
    let changes_factors = [
        APP_PATH,
        PASSKEY_PATH,
        OFFER_PATH,
        CODES_PATH,
        LOST_PATH,
        SECOND_STEP_PATH,
        FACTORS_PATH,
        EMAIL_PATH,
    ]
    .iter()
    .any(|it| path.starts_with(it));
    if changes_factors && context.identity.factors.are_asked_for_by_rules() {
        return Ok(true);
    }
    Ok(match step.action.as_str() {
        SECOND_STEP_PATH => !auth.has_two_factors(),
        CODES_PATH => !auth.exceeds_password(),
        EMAIL_PATH => {
            context.identity.outbox.is_enabled() && user.verified && !auth.exceeds_password()
        }
        _ => step.needs_factor,
    })
}

async fn describe_page(context: &WebContext, next: &str) -> Option<Text> {
    let (path, query) = next.split_once('?').unwrap_or((next, ""));
    match path {
        APP_PATH => Some(text!("confirm-to-add-app")),
        PASSKEY_PATH => Some(text!("confirm-to-add-passkey")),
        SECURITY_PATH if query.starts_with("did=proved") => Some(text!("confirm-to-set-password")),
        _ if path.starts_with("/admin/") => Some(text!("confirm-to-change-settings")),
        // only apps have a name of ours; a link could choose the name of a host
        _ if path.starts_with('/') => find_service(context, next)
            .await
            .map(|service| text!("confirm-to-continue-to", service = service)),
        _ => Some(text!("confirm-to-continue")),
    }
}

async fn describe_form(
    context: &WebContext,
    visitor: &Visitor,
    action: &str,
    form: &Form,
) -> Result<Option<Text>> {
    let segments: Vec<&str> = action.split('/').skip(1).collect();
    let identity = &context.identity;
    Ok(match (action, segments.as_slice()) {
        (EMAIL_PATH, _) => Some(text!("confirm-to-change-email")),
        ("/account/delete", _) => Some(text!("confirm-to-delete-account")),
        (APP_PATH, _) => Some(text!("confirm-to-add-app")),
        (PASSKEY_PATH | OFFER_PATH, _) => Some(text!("confirm-to-add-passkey")),
        (CODES_PATH, _) => Some(text!("confirm-to-make-codes")),
        (LOST_PATH, _) => Some(text!("confirm-to-remove-lost")),
        (SECOND_STEP_PATH, _) => Some(text!(
            "confirm-to-choose-second-step",
            demanded = form.is_checked("demanded")
        )),
        (TOKENS_PATH, _) => Some(text!("confirm-to-make-token")),
        (KEY_PATH, _) => Some(text!("confirm-to-make-key")),
        (GUEST_LINK_PATH, _) => Some(text!("confirm-to-make-guest-link")),
        (LINK_PATH, _) | (_, ["auth", _]) => Some(text!("confirm-to-connect")),
        ("/admin/invite", _) => Some(text!("confirm-to-invite")),
        ("/admin/invite/withdraw", _) => Some(text!("confirm-to-withdraw")),
        (_, ["account", "security", "factors", id, "remove"]) => {
            let factors = identity.factors.list_factors(visitor).await?;
            let factor = factors.into_iter().find(|factor| factor.id == *id);
            factor.and_then(|factor| match factor.kind {
                FactorType::Passkey => Some(text!(
                    "confirm-to-remove-passkey",
                    name = passkey_name(factor.name)
                )),
                FactorType::Totp => Some(text!("confirm-to-remove-app")),
                FactorType::RecoveryCodes | FactorType::Provider => None,
            })
        }
        (_, ["account", "security", "providers", id, "remove"]) => {
            let accounts = identity.providers.list_provider_accounts(visitor).await?;
            let account = accounts.into_iter().find(|account| account.id == *id);
            account.map(|account| text!("confirm-to-disconnect", provider = account.label))
        }
        (_, ["account", "tokens", id, "end"]) => {
            let tokens = identity.tokens.list_own_tokens(visitor).await?;
            let token = tokens.into_iter().find(|token| token.id == *id);
            token.map(|token| match token.kind() {
                TokenKind::Token => text!("confirm-to-end-token", name = token.name),
                TokenKind::Key => text!("confirm-to-end-key", name = token.name),
                TokenKind::GuestLink => text!("confirm-to-end-guest-link", name = token.name),
            })
        }
        (_, ["admin", "users", name]) => {
            // the form itself refuses an unknown account, and anyone but an admin
            let found = identity
                .administration
                .show_account(visitor, form.raw("id"))
                .await
                .ok();
            found.map(|found| describe_admin_action(name, found.account.email))
        }
        (_, ["admin", "groups", _]) => Some(text!("confirm-to-change-group")),
        (_, ["admin", "app" | "apps", _]) => Some(text!("confirm-to-change-app")),
        (_, ["admin", "access", _]) => Some(text!("confirm-to-change-access")),
        (_, ["admin", "settings" | "changes" | "logo", ..]) => {
            Some(text!("confirm-to-change-settings"))
        }
        _ => None,
    })
}

fn describe_admin_action(name: &str, email: String) -> Text {
    match name {
        "approve" | "verify" => text!("confirm-to-approve", email = email),
        "disable" => text!("confirm-to-disable", email = email),
        "enable" => text!("confirm-to-enable", email = email),
        "make-admin" => text!("confirm-to-make-admin", email = email),
        "remove-admin" => text!("confirm-to-remove-admin", email = email),
        "reset-factors" => text!("confirm-to-reset-factors", email = email),
        "end-sessions" | "end-session" => text!("confirm-to-sign-out-user", email = email),
        "recover" => text!("confirm-to-recover-user", email = email),
        "delete" => text!("confirm-to-delete-user", email = email),
        "groups" => text!("confirm-to-set-groups", email = email),
        _ => text!("confirm-to-change-user", email = email),
    }
}
