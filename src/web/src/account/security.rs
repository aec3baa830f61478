//! Security: the ways to sign in to an account: passkeys, authenticator app, recovery codes,
//! accounts at providers, and password.
//!
//! If the operator's policy demands a second factor that is missing, this is the only page of the
//! account, and it says what to do.
//!
//! `next` is the page that the person wanted. Every form and link here passes it on.

use hyper::StatusCode;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{MailLinkPurpose, PasswordChange, PasswordSignIn, SignInStep, Visitor};

use super::lost_device;
use super::new_factor::show_new_codes;
use super::paths::{
    AFTER_RECOVERY_CODE, CONFIRM_PATH, PROVED, RECOVERED, redirect_to_security, security_path,
};
use super::security_page::{SecurityPage, confirmation_form, reject_factor_form};
use crate::layout::{FormError, RejectedForm};
use crate::server::form::Form;
use crate::server::response;
use crate::signin::mail_code::{MailForm, takes_code};
use crate::signin::redirect::{next_query, requested_redirect, submitted_redirect, target_or_home};
use crate::{HttpResponse, Owner, Request, WebContext};

/// `GET /account/security`. Query: `did` (a notice), `next` (the page to continue at).
pub async fn show_security(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let queries = owner.request.parse_query()?;
    let next = requested_redirect(&context.settings, &queries)?;
    let mut page = SecurityPage::load(context, owner, &next).await?;
    if page.must_add_factor && page.has_confirmed_factor() {
        // a mailed link has confirmed it meanwhile: the session only has to prove it
        let next = target_or_home(&next, &context.settings);
        return response::redirect(&format!("{CONFIRM_PATH}{}", next_query(next)));
    }
    let did = queries.text("did")?;
    if did == AFTER_RECOVERY_CODE && page.has_confirmed_factor() {
        return lost_device::show_question(context, owner, next).await;
    }
    page.notice = find_notice(did, &page);
    page.is_warning = matches!(did, RECOVERED | "shown" | "expired");
    page.is_at_password = did == PROVED;
    page.takes_mailed_code = takes_code(context, owner, MailLinkPurpose::ConfirmFactor);
    owner.show(&page)
}

/// The notice for a value of `did`. Other values show nothing.
fn find_notice(did: &str, page: &SecurityPage) -> Option<Text> {
    Some(match did {
        "password" => text!("security-did-password"),
        "disconnected" => text!("security-did-disconnected"),
        RECOVERED if !page.has_confirmed_factor() => text!("security-did-recovered"),
        "added" => text!("security-did-added"),
        "removed" => text!("security-did-removed"),
        "chosen" => text!("security-did-chosen"),
        "mail" => text!("security-did-mail"),
        // a mailed link leads here
        "confirmed" if page.has_confirmed_factor() => text!("security-did-confirmed"),
        "confirmed" => text!("security-did-confirm-nothing"),
        "shown" => text!("security-did-shown"),
        PROVED => text!("security-did-proved"),
        "expired" => text!("security-did-expired"),
        _ => return None,
    })
}

/// `POST /account/password`
pub async fn change_password(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let form = request.parse_form()?;
    let Some(owner) = context.find_owner(request).await? else {
        let repeated = finish_repeated_change(context, request, &form).await?;
        return repeated.ok_or(Error::NotSignedIn);
    };
    let next = submitted_redirect(&context.settings, &form)?;
    let change = PasswordChange {
        current: form.raw("current"),
        new: form.raw("new"),
        ends_tokens: form.is_checked("end_tokens"),
    };
    let has_accounts = async || {
        let accounts = context
            .identity
            .providers
            .list_provider_accounts(&owner)
            .await;
        accounts.map(|accounts| !accounts.is_empty())
    };
    let had_accounts = has_accounts().await?;
    let changed = if change.repeats_password() {
        // a person who meant to change it must not leave with the old one
        Err(Error::Invalid {
            field: "new",
            message: text!("refusal-password-unchanged"),
        })
    } else {
        let accounts = &context.identity.accounts;
        accounts
            .change_password(&owner, change, &owner.client)
            .await
    };
    let error = match changed {
        Ok(grant) => {
            let notice = if had_accounts && !has_accounts().await? {
                "disconnected"
            } else {
                "password"
            };
            let response = redirect_to_security(notice, &next)?;
            return response::set_session_cookies(response, &context.settings, &grant);
        }
        Err(error) => error,
    };
    let owner_now = context.find_owner(request).await?;
    let is_signed_out = owner_now.is_none();
    // an equal request has set the password, and is about to replace the cookies
    let has_changed = owner_now.is_some_and(|now| epoch_of(&now) != epoch_of(&owner));
    if (is_signed_out || has_changed || matches!(error, Error::Conflict(_)))
        && let Some(response) = finish_repeated_change(context, request, &form).await?
    {
        return Ok(response);
    }
    if is_signed_out {
        return Err(Error::NotSignedIn);
    }
    owner
        .refuse_with(reject_password_form(error)?, async |password_error| {
            Ok(SecurityPage {
                password_error,
                ..SecurityPage::load(context, &owner, &next).await?
            })
        })
        .await
}

/// The epoch of the visitor's session, which rises with each change of credentials.
fn epoch_of(visitor: &Visitor) -> Option<u64> {
    visitor.session.as_ref()?.meta().epoch()
}

/// The answer to a form for a new password that was sent twice, by a double click. `None` if it was
/// not.
///
/// The first request has set the password, and given the session new cookies. If the browser drops
/// that answer, it has only the old ones. So it is signed in with the new password, as on the
/// sign-in page. A thief with a copy of the old cookies does not have that password.
async fn finish_repeated_change(
    context: &WebContext,
    request: &Request,
    form: &Form,
) -> Result<Option<HttpResponse>> {
    let email = form.text("username")?.to_owned();
    let password = form.raw("new").to_owned();
    if email.is_empty() || password.is_empty() {
        return Ok(None);
    }
    let mut client = request.client(&context.settings);
    // the user may have declined to stay signed in
    client.remember = Some(false);
    let sign_in = PasswordSignIn { email, password };
    match context
        .identity
        .sign_in
        .with_password(sign_in, &Visitor::default(), &client)
        .await
    {
        Ok(SignInStep::SignedIn(_, grant)) => {
            let next = submitted_redirect(&context.settings, form)?;
            let response = redirect_to_security("password", &next)?;
            response::set_session_cookies(response, &context.settings, &grant).map(Some)
        }
        Ok(SignInStep::SecondFactor(_)) => Err(Error::NotSignedIn),
        Err(_) => Ok(None),
    }
}

/// Maps an error to a field of the password form. `identity` calls the new password "password";
/// here it is `new`.
fn reject_password_form(error: Error) -> Result<RejectedForm> {
    match error {
        Error::Forbidden(_) => Ok(RejectedForm {
            status: StatusCode::FORBIDDEN,
            error: FormError {
                field: "current",
                message: text!("security-wrong-password"),
            },
            retry_after_secs: None,
        }),
        Error::Invalid { message, field } => {
            let field = if field == "current" { field } else { "new" };
            RejectedForm::from_error(Error::Invalid { field, message }, &["current", "new"])
        }
        other => RejectedForm::from_error(other, &[]),
    }
}

/// `POST /account/security/factors/{id}/remove`
pub async fn remove_factor(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = submitted_redirect(&context.settings, &owner.request.parse_form()?)?;
    match context
        .identity
        .factors
        .remove_factor(owner, owner.request.param("id"), &owner.client)
        .await
    {
        Ok(grant) => response::set_session_cookies(
            redirect_to_security("removed", &next)?,
            &context.settings,
            &grant,
        ),
        // the button was pressed twice: the result is what the person wanted
        Err(Error::NotFound(_)) => redirect_to_security("removed", &next),
        Err(error) => reject_factor_form(context, owner, error).await,
    }
}

/// `POST /account/security/second-step`. Field: `demanded`, or none to let the password work alone.
pub async fn choose_second_step(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let (codes, grant) = match context
        .identity
        .factors
        .choose_second_step(form.is_checked("demanded"), owner.browser())
        .await
    {
        Ok(chosen) => chosen,
        Err(error) => return reject_factor_form(context, owner, error).await,
    };
    let target = security_path("chosen", &next);
    let response = match codes {
        Some(codes) => show_new_codes(owner, codes, target, false)?,
        None => response::redirect(&target)?,
    };
    response::set_session_cookies(response, &context.settings, &grant)
}

/// `POST /account/security/mail`: sends the mail that confirms new factors again.
pub async fn send_confirmation(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = MailForm::read(owner, &owner.request.parse_form()?)?;
    let next = form.next.clone();
    let form = confirmation_form(owner, form);
    match context
        .identity
        .factors
        .resend_factor_confirmation(owner, form.asker())
        .await
    {
        Ok(ticket) => {
            form.keep_ticket(redirect_to_security("mail", &next)?, owner, ticket.as_ref())
        }
        // the link was opened meanwhile, or the factor was removed: the page finds out
        Err(Error::NotFound(_)) => redirect_to_security("confirmed", &next),
        Err(error) => reject_factor_form(context, owner, error).await,
    }
}
