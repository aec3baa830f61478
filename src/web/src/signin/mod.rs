//! Sign-in: the pages that people see before they are signed in, and when they sign out.
//!
//! This file takes the password or a passkey, and `second_factor` what must follow. `providers`
//! signs people in through an identity provider. `signup` creates accounts. If email is configured,
//! `mail_request` requests an email, `mail_code` takes its code, and `mail_link` leads to the form
//! behind its link: `new_account` or `new_password`. Operators hand out the links of
//! `one_time_link`. `redirect` finds where people continue, and `cookie_check` why they cannot.
//! `enter` asks for what the access rule of a service demands beyond a session.
//!
//! Opening a page never changes anything: email scanners and browsers open links before people do.
//! Each page works without scripts; only passkeys need them.

pub(crate) mod confirm_factor;
mod cookie_check;
pub(crate) mod destination;
pub(crate) mod enter;
pub(crate) mod enter_link;
mod link_paths;
pub(crate) mod mail_code;
pub(crate) mod mail_link;
pub(crate) mod mail_request;
pub(crate) mod new_account;
pub(crate) mod new_password;
pub(crate) mod one_time_link;
pub(crate) mod passkey_answer;
pub(crate) mod provider_cookies;
pub(crate) mod providers;
pub(crate) mod redirect;
pub(crate) mod second_factor;
pub(crate) mod signed_in;
pub(crate) mod signout;
pub(crate) mod signup;
pub(crate) mod step_cookies;
pub(crate) mod waiting;

use serde::Serialize;
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::{Text, text};
use sojourn_identity::{PasskeyChallenge, PasswordSignIn, ProviderButton, SignInStep};

use super::account::passkey_offer;
use super::authz::arrival_url::final_page;
use super::authz::other_domains::return_as_user;
use super::layout::templates_in;
use super::layout::{FormError, RejectedForm};
use super::server::form::Form;
use super::server::request::is_at_public_url;
use super::server::response;
use super::server::route::pages;
use super::{HttpResponse, Page, Request, Route, Viewer, WebContext, WebSettings};
use cookie_check::{explain_lost_session, redirect_with_check};
use destination::{find_service, find_titled_host};
use mail_code::CODE_PATH;
use passkey_answer::parse_passkey_answer;
use provider_cookies::{LINK_PATH, read_next_cookie, read_provider_cookie};
use redirect::{next_query, other_service, requested_redirect, submitted_redirect, target_or_home};
use signed_in::signed_in_response;

/// The routes for signing up, in and out.
pub(super) fn routes() -> Vec<Route> {
    pages! {
        GET "/login" => show_sign_in(anyone);
        POST "/login" => submit_sign_in(anyone);
        GET "/enter" => enter::enter(anyone);
        GET "/login/check" => cookie_check::check_cookies(anyone);
        GET "/login/passkey" => show_passkey_challenge();
        POST "/login/passkey" => submit_passkey(anyone) from "/login";
        GET "/login/verify" => second_factor::show_second_factor(anyone);
        POST "/login/verify" => second_factor::submit_second_factor(anyone);
        GET "/auth/{name}" => providers::begin_sign_in();
        GET "/auth/{name}/callback" => providers::finish_sign_in();
        GET "/logout" => signout::show_sign_out(anyone);
        POST "/logout" => signout::submit_sign_out(anyone);
        GET "/signup" => signup::show_sign_up(anyone);
        POST "/signup" => signup::submit_sign_up(anyone);
        GET "/register" => signup::show_sign_up(anyone);
        POST "/register" => signup::submit_sign_up(anyone);
        GET "/waiting" => waiting::show_waiting(anyone);
        GET "/verify-email" => mail_request::show_verification(anyone);
        POST "/verify-email" => mail_request::submit_verification(anyone) from "/verify-email";
        GET "/recover" => mail_request::show_recovery(anyone);
        POST "/recover" => mail_request::submit_recovery(anyone);
        GET CODE_PATH => mail_code::show_code(anyone);
        POST CODE_PATH => mail_code::submit_code(anyone);
        GET "/verify/{token}" => mail_link::show_mail_link(anyone);
        POST "/verify/{token}" => mail_link::submit_mail_link(anyone);
        GET "/invite/{token}" => mail_link::show_mail_link(anyone);
        POST "/invite/{token}" => mail_link::submit_mail_link(anyone);
        GET "/link/{token}" => one_time_link::show_link(anyone);
        POST "/link/{token}" => one_time_link::submit_link(anyone);
    }
}

pub(super) const TEMPLATES: &[(&str, &str)] = templates_in![
    "signin":
    "signin.html", "verify.html", "logout.html", "signup.html", "closed.html", "waiting.html",
    "ask-for-mail.html", "mail-code.html", "new-account.html", "confirm-link.html", "new-password.html",
    "invalid-link.html", "other-account.html", "link.html", "confirm-factor.html",
    "enter.html",
];

/// `GET /login`. Query: `next` (the page after sign-in, also accepted as `rd`), `failed` (the JSON
/// API refused the form), `login_hint` (the address that an app expects), and the names of notices.
pub async fn show_sign_in(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let queries = viewer.request.parse_query()?;
    // only once, because a proxy may put the former host into every request
    if !queries.has_field("moved") && is_at_former_host(context, viewer.request) {
        let url = context.settings.origin();
        let query = &viewer.request.query;
        return response::redirect(format!("{url}/login?moved&{query}").trim_end_matches('&'));
    }
    let asked = requested_redirect(&context.settings, &queries)?;
    let next = return_as_user(context, &asked);
    // without the account cookie, the account page redirects here, so the form must be shown
    if viewer.has_account_cookie && viewer.must_add_factor {
        return response::redirect(&format!("/account/security{}", next_query(&next)));
    }
    if viewer.is_owner() {
        // some proxies answer every refusal with this page, also that of the arrival URL
        let page = final_page(&asked);
        if let Some(demand) = enter::find_unmet_demand(context, viewer, &page, Demand::default())? {
            return response::redirect(&enter_link::enter_path(&page, demand));
        }
        let next = if page == asked { next } else { page };
        return response::redirect(target_or_home(&next, &context.settings));
    }
    let mut page = SignInPage::load(context, viewer.request, next)
        .await
        .with_passkey(context);
    let hint = queries.text("login_hint")?;
    if !hint.is_empty() && hint.len() <= limits::EMAIL_BYTES_MAX {
        hint.clone_into(&mut page.email);
    }
    if context.identity.replica.is_cut_off() {
        page.form_error = Some(FormError::whole_form(text!("error-cut-off")));
    } else if queries.has_field("failed") {
        page.is_refused = true;
        page.form_error = Some(FormError::whole_form(text!("error-invalid-credentials")));
    } else if let Some(why) = explain_lost_session(viewer.request, &context.settings) {
        page.form_error = Some(FormError::whole_form(why));
    } else {
        page.notice = find_notice(&queries);
    }
    viewer.show(&page)
}

/// A session that began at an earlier `public_url` would not reach the apps, which send users to the present one.
fn is_at_former_host(context: &WebContext, request: &Request) -> bool {
    let host = request.header(hyper::header::HOST).unwrap_or_default();
    !is_at_public_url(request, &context.settings) && context.identity.settings.is_former_host(host)
}

/// The notice that the query asks for. Other words show nothing.
fn find_notice(queries: &Form) -> Option<Text> {
    let notices = [
        ("done", text!("signin-notice-password-set")),
        ("second", text!("signin-notice-second-step")),
        ("made", text!("signin-notice-account-created")),
        ("expired", text!("signin-notice-expired")),
        ("shortened", text!("signin-notice-link-shortened")),
    ];
    let mut notices = notices.into_iter();
    notices.find_map(|(name, notice)| queries.has_field(name).then_some(notice))
}

/// `POST /login`
pub async fn submit_sign_in(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    // the current session of this browser, if any, ends when the new one begins
    let next = submitted_redirect(&context.settings, &form)?;
    let email = form.text("email")?;
    if context.identity.replica.is_cut_off() {
        // a write into a silent link would end with "outcome unknown"
        context.identity.replica.catch_up().await?;
    }
    let sign_in = PasswordSignIn {
        email: email.to_owned(),
        password: form.raw("password").to_owned(),
    };
    match context
        .identity
        .sign_in
        .with_password(sign_in, viewer, &viewer.client)
        .await
    {
        Ok(SignInStep::SignedIn(user, granted)) => {
            if passkey_offer::is_due(context, viewer, &form, &user, &next).await {
                let offer = passkey_offer::offer_path(&next);
                let response = signed_in_response(context, viewer, &offer, &granted)?;
                return passkey_offer::mark_offered(response, &context.settings);
            }
            signed_in_response(context, viewer, &next, &granted)
        }
        Ok(SignInStep::SecondFactor(pending)) => {
            let target = format!("/login/verify{}", next_query(&next));
            let response = redirect_with_check(viewer.request, &target)?;
            response::set_pending_cookie(response, &context.settings, &pending.token)
        }
        Err(error) => {
            let is_refused = matches!(error, Error::InvalidCredentials);
            viewer
                .refuse(error, &["email", "password"], async |form_error| {
                    Ok(SignInPage {
                        email: email.to_owned(),
                        is_refused,
                        form_error,
                        ..SignInPage::load(context, viewer.request, next).await
                    })
                })
                .await
        }
    }
}

/// `GET /login/passkey`: a new challenge for `app.js`, if a page has none or has been open for long.
pub async fn show_passkey_challenge(context: &WebContext, _: &Request) -> Result<HttpResponse> {
    response::json(
        hyper::StatusCode::OK,
        &context.identity.factors.passkey_request(),
    )
}

/// `POST /login/passkey`
pub async fn submit_passkey(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let answer = parse_passkey_answer(&form);
    match context
        .identity
        .sign_in
        .with_passkey(form.raw("state"), &answer, viewer.browser())
        .await
    {
        Ok((_, granted)) => signed_in_response(context, viewer, &next, &granted),
        Err(error) => {
            let rejected = |message| {
                let refusal = RejectedForm::from_error(Error::InvalidCredentials, &[]);
                let error = FormError::whole_form(message);
                refusal.map(|refusal| RejectedForm { error, ..refusal })
            };
            let refusal = match error {
                Error::InvalidCredentials => rejected(text!("signin-passkey-refused"))?,
                Error::Forbidden(_) => rejected(text!("signin-passkey-unconfirmed"))?,
                error => RejectedForm::from_error(error, &[])?,
            };
            viewer
                .refuse_with(refusal, async |form_error| {
                    Ok(SignInPage {
                        form_error,
                        ..SignInPage::load(context, viewer.request, next)
                            .await
                            .with_passkey(context)
                    })
                })
                .await
        }
    }
}

/// What the sign-in page shows: the form as entered, without the password, and messages.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SignInPage {
    pub email: String,
    /// The validated page after sign-in; empty for the default page.
    pub next: String,
    pub next_query: String,
    /// The service that sent the person here.
    pub service: Option<String>,
    /// Its host, if `service` is its title.
    pub host: Option<String>,
    /// Why a link from an email has led here.
    pub link_hint: Option<Text>,
    pub providers: Vec<ProviderButton>,
    /// The account at a provider that is connected after this sign-in.
    pub new_provider_account: Option<NewProviderAccount>,
    pub passkey: Option<PasskeyChallenge>,
    /// Whether a mail can replace a forgotten password.
    pub has_recovery: bool,
    /// Whether people may enter a user name instead of their address.
    pub has_usernames: bool,
    /// Whether the address or the password is wrong.
    pub is_refused: bool,
    /// Whether every refusal says that the LDAP directory does not answer, whoever tried.
    pub is_directory_down: bool,
    /// Whether some users have their password in an LDAP directory, and so cannot set a new one here.
    pub has_directory: bool,
    pub form_error: Option<FormError>,
    pub notice: Option<Text>,
}

/// An account at a provider that waits to be connected.
#[derive(Debug, Clone, Serialize)]
pub struct NewProviderAccount {
    provider: String,
    account: String,
    /// Whether the provider does not prove the address of the account.
    is_address_unproved: bool,
}

impl SignInPage {
    pub fn new(next: String, settings: &WebSettings) -> Self {
        let service = other_service(&next, settings).map(str::to_owned);
        Self {
            next_query: next_query(&next),
            service,
            next,
            ..Self::default()
        }
    }

    /// The page with everything that it offers. `next` is validated.
    async fn load(context: &WebContext, request: &Request, next: String) -> Self {
        let identity = &context.identity;
        let settings = &context.settings;
        let has_link = next == LINK_PATH;
        let target = if has_link {
            read_next_cookie(request, settings)
        } else {
            next.clone()
        };
        let link = has_link.then(|| {
            identity
                .providers
                .read_provider_link(read_provider_cookie(request, settings))
        });
        let link = link.and_then(Result::ok);
        Self {
            service: find_service(context, &target).await,
            host: find_titled_host(settings, &target),
            link_hint: link_paths::explain_sign_in(context, &target),
            providers: identity.providers.provider_buttons(),
            email: link
                .as_ref()
                .map(|link| link.account.clone())
                .filter(|name| name.contains('@'))
                .unwrap_or_default(),
            new_provider_account: link.map(|link| NewProviderAccount {
                provider: link.provider,
                account: link.account,
                is_address_unproved: link.is_address_unproved,
            }),
            has_recovery: identity.outbox.is_enabled(),
            is_directory_down: identity.ldap.is_down(),
            has_directory: identity.ldap.directory().is_some(),
            // if in doubt, the field accepts both
            has_usernames: identity.users.has_usernames().await.unwrap_or(true),
            ..Self::new(next, settings)
        }
    }

    /// Adds the challenge for a passkey. Browsers offer passkeys in the field for the address, and
    /// behind a button.
    ///
    /// A page that refuses a password must not have one: the challenge is random, and refusals for
    /// known and unknown addresses are equal, byte by byte. There, `app.js` fetches one.
    fn with_passkey(self, context: &WebContext) -> Self {
        Self {
            passkey: Some(context.identity.factors.passkey_request()),
            ..self
        }
    }
}

impl Page for SignInPage {
    const TEMPLATE: &'static str = "signin.html";
}

#[cfg(test)]
mod tests;
