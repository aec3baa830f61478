//! New factor: the pages that add an authenticator app or a passkey, and the one that shows new
//! recovery codes.
//!
//! To open a page stores nothing: its form carries the seed or the challenge, sealed. Recovery
//! codes appear on a [`secret_page`]. `next` is the page to continue at.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{
    AddedFactor, FactorType, FactorView, PasskeyChallenge, PasskeyOccasion, TotpSetup, Visitor,
};

use super::paths::{SECURITY_PATH, redirect_to_security, security_path};
use super::security_page::{confirmation_form, reject_factor_form};
use crate::layout::{FormError, ReturnTo};
use crate::server::{response, secret_page};
use crate::signin::mail_code::MailForm;
use crate::signin::passkey_answer::parse_passkey_answer;
use crate::signin::redirect::{next_for_mail, next_query, requested_redirect, submitted_redirect};
use crate::{HttpResponse, Owner, Page, WebContext};

/// `GET /account/security/app`. Query: `next`.
pub async fn show_app(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = requested_redirect(&context.settings, &owner.request.parse_query()?)?;
    let page = NewAppPage::new(context.identity.factors.begin_totp(owner).await?, next);
    let page = NewAppPage {
        replaces_app: has_app(context, owner).await?,
        ..page
    };
    owner.show(&page)
}

/// Whether the account has an authenticator app.
async fn has_app(context: &WebContext, visitor: &Visitor) -> Result<bool> {
    Ok(context
        .identity
        .factors
        .list_factors(visitor)
        .await?
        .iter()
        .any(|factor| factor.kind == FactorType::Totp))
}

/// `POST /account/security/app`
pub async fn add_app(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let setup = form.text("setup")?;
    match context
        .identity
        .factors
        .add_totp(
            owner,
            setup,
            form.text("code")?,
            &next_for_mail(&next),
            owner.browser(),
        )
        .await
    {
        Ok(added) => asked_response(owner, added, &next),
        Err(Error::NotFound(_)) => redirect_to_security("expired", &next),
        // the app is there already, or there are too many factors
        Err(error @ Error::Conflict(_)) => reject_factor_form(context, owner, error).await,
        Err(error) => {
            owner
                .refuse(error, &["code"], async |form_error| {
                    Ok(NewAppPage {
                        // the app has the seed already; another QR code would only replace it
                        setup: setup.to_owned(),
                        replaces_app: has_app(context, owner).await?,
                        form_error,
                        ..NewAppPage::without_seed(next)
                    })
                })
                .await
        }
    }
}

/// `GET /account/security/passkey`. Query: `next`.
pub async fn show_passkey(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = requested_redirect(&context.settings, &owner.request.parse_query()?)?;
    owner.show(&NewPasskeyPage::load(context, owner, next).await?)
}

/// `POST /account/security/passkey`
pub async fn add_passkey(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let name = form.text("name")?;
    let answer = parse_passkey_answer(&form);
    let occasion = PasskeyOccasion::Asked {
        name,
        next: &next_for_mail(&next),
    };
    match context
        .identity
        .factors
        .add_passkey_on(occasion, form.text("state")?, &answer, owner.browser())
        .await
    {
        Ok(added) => asked_response(owner, added, &next),
        Err(Error::NotFound(_)) => redirect_to_security("expired", &next),
        Err(error @ Error::Conflict(_)) => reject_factor_form(context, owner, error).await,
        Err(error) => {
            owner
                .refuse(error, &["name"], async |form_error| {
                    Ok(NewPasskeyPage {
                        name: name.to_owned(),
                        form_error,
                        ..NewPasskeyPage::load(context, owner, next).await?
                    })
                })
                .await
        }
    }
}

/// `POST /account/security/codes`: replaces the recovery codes. The field `replaces` has the id of
/// the current set.
pub async fn create_codes(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let replaced = form.text("replaces")?;
    let is_there = |factors: Vec<FactorView>| factors.iter().any(|factor| factor.id == replaced);
    if !replaced.is_empty() && !is_there(context.identity.factors.list_factors(owner).await?) {
        // the form was sent again, and must not replace the codes that the person has just saved
        return redirect_to_security("shown", &next);
    }
    match context
        .identity
        .factors
        .create_recovery_codes(owner, &owner.client)
        .await
    {
        Ok((codes, grant)) => {
            let response = show_new_codes(owner, codes, back_to_security(&next), false)?;
            response::set_session_cookies(response, &context.settings, &grant)
        }
        Err(error) => reject_factor_form(context, owner, error).await,
    }
}

/// Like [`added_response`], but a factor that waits for its mail leads to the security page first,
/// which explains that.
fn asked_response(owner: &Owner<'_>, mut added: AddedFactor, next: &str) -> Result<HttpResponse> {
    let target = match &added.recovery_codes {
        _ if !added.needs_confirmation => next.to_owned(),
        Some(_) => back_to_security(next),
        None => security_path("mail", next),
    };
    let ticket = added.ticket.take();
    let mail_form = confirmation_form(owner, MailForm::new(next.to_owned()));
    mail_form.keep_ticket(
        added_response(owner, added, &target)?,
        owner,
        ticket.as_ref(),
    )
}

/// The response after a factor was added: the recovery codes if there are new ones, otherwise the
/// page `target`. If that is empty, people continue at their security page.
pub(super) fn added_response(
    owner: &Owner<'_>,
    added: AddedFactor,
    target: &str,
) -> Result<HttpResponse> {
    let response = match added.recovery_codes {
        Some(codes) => {
            let target = if target.is_empty() {
                SECURITY_PATH
            } else {
                target
            };
            show_new_codes(owner, codes, target.to_owned(), added.needs_confirmation)?
        }
        None if target.is_empty() => redirect_to_security("added", "")?,
        None => response::redirect(target)?,
    };
    let response = response::set_session_cookies(response, owner.settings, &added.grant)?;
    MailForm::new(String::new()).keep_ticket(response, owner, added.ticket.as_ref())
}

/// Shows new recovery codes. The page leads on to `next`.
pub(super) fn show_new_codes(
    owner: &Owner<'_>,
    codes: Vec<String>,
    next: String,
    waits_for_mail: bool,
) -> Result<HttpResponse> {
    let page = RecoveryCodesPage {
        codes,
        next,
        waits_for_mail,
    };
    let response = owner.show_as(StatusCode::CREATED, &page)?;
    let way_back = Some(page.next.as_str()).filter(|next| !next.starts_with(SECURITY_PATH));
    let security_page = back_to_security(way_back.unwrap_or_default());
    Ok(secret_page::mark(response, &security_page))
}

fn back_to_security(next: &str) -> String {
    format!("{SECURITY_PATH}{}", next_query(next))
}

/// The page that sets up an authenticator app. It contains the seed, so it has no `Debug`.
#[derive(Clone, Default, Serialize)]
pub struct NewAppPage {
    /// The sealed seed.
    pub setup: String,
    /// The seed to type, as an address and as a QR code. All are empty after a wrong code.
    pub secret: String,
    pub uri: String,
    pub qr_svg: String,
    /// Whether the account has an app, which the new one replaces.
    pub replaces_app: bool,
    pub next: String,
    pub next_query: String,
    pub form_error: Option<FormError>,
}

impl NewAppPage {
    pub fn new(seed: TotpSetup, next: String) -> Self {
        let TotpSetup {
            setup,
            secret,
            uri,
            qr_svg,
        } = seed;
        Self {
            setup,
            secret,
            uri,
            qr_svg,
            ..Self::without_seed(next)
        }
    }

    fn without_seed(next: String) -> Self {
        Self {
            next_query: next_query(&next),
            next,
            ..Self::default()
        }
    }
}

impl Page for NewAppPage {
    const TEMPLATE: &'static str = "new-app.html";
}

/// The page that adds a passkey.
#[derive(Debug, Clone, Serialize)]
pub struct NewPasskeyPage {
    pub challenge: PasskeyChallenge,
    /// Whether the password alone is not enough once the passkey counts.
    pub is_compulsory: bool,
    pub name: String,
    pub next: String,
    pub next_query: String,
    pub form_error: Option<FormError>,
}

impl NewPasskeyPage {
    async fn load(context: &WebContext, owner: &Owner<'_>, next: String) -> Result<Self> {
        let identity = &context.identity;
        Ok(Self {
            challenge: identity.factors.begin_passkey(owner).await?,
            is_compulsory: owner.must_add_factor
                || identity
                    .factors
                    .find_second_step(owner)
                    .await?
                    .is_demanded(),
            name: String::new(),
            next_query: next_query(&next),
            next,
            form_error: None,
        })
    }
}

impl Page for NewPasskeyPage {
    const TEMPLATE: &'static str = "new-passkey.html";
}

/// The page that shows new recovery codes, once. It has no `Debug` either.
#[derive(Clone, Serialize)]
pub struct RecoveryCodesPage {
    codes: Vec<String>,
    /// The page to continue at.
    next: String,
    /// Whether they count only after the link in a mail was opened.
    waits_for_mail: bool,
}

impl Page for RecoveryCodesPage {
    const TEMPLATE: &'static str = "recovery-codes.html";

    fn return_to(&self) -> ReturnTo {
        ReturnTo::Nowhere
    }
}

#[cfg(test)]
mod tests {
    use sojourn_identity::factors::test_device::show_code;

    use super::*;
    use crate::account::paths::APP_PATH;
    use crate::test_browser::{TestBrowser, context, location, read_after, text};

    #[tokio::test]
    async fn repeated_form_replaces_no_codes() {
        let context = context();
        let mut browser = TestBrowser::of_ada(&context).await;
        let page = text(&browser.get(APP_PATH).await);
        assert!(!page.contains("It replaces the app"), "{page}");
        let setup = read_after(&page, "name=\"setup\" value=\"");
        let secret = read_after(&page, "id=\"app-secret\">");
        let seed = TotpSetup {
            setup: setup.clone(),
            secret,
            uri: String::new(),
            qr_svg: String::new(),
        };
        let code = show_code(&seed, context.identity.now());
        for (status, message) in [
            (StatusCode::CREATED, "Your recovery codes"),
            (StatusCode::CONFLICT, "Recovery codes are shown only once"),
        ] {
            let response = browser
                .post(APP_PATH, &[("setup", &setup), ("code", &code)])
                .await;
            assert_eq!(response.status(), status);
            assert!(text(&response).contains(message), "{}", text(&response));
        }
        assert!(text(&browser.get(APP_PATH).await).contains("It replaces the app"));

        let page = text(&browser.get(SECURITY_PATH).await);
        let path = "/account/security/codes";
        let replaces = read_after(&page, "name=\"replaces\" value=\"");
        assert_eq!(
            browser
                .post(path, &[("replaces", &replaces)])
                .await
                .status(),
            StatusCode::CREATED
        );
        let repeated = browser.post(path, &[("replaces", &replaces)]).await;
        assert_eq!(location(&repeated), "/account/security?did=shown");
    }
}
