//! Confirm: people prove again who they are, before a change that could lock them out of their
//! account (step-up).
//!
//! If a handler returns `StepUpRequired`, the server shows this form instead. It carries the path
//! and the fields of the original form in hidden fields, but no passwords, and nothing is stored.
//! After the user re-authenticates, the original handler runs at once.
//!
//! Attackers must not choose what runs then. The path and the fields come only from a form of our
//! own pages, never from a link. The path must be that of a form of `account` or of the admin
//! console. It is looked up in a table, and nothing is requested or redirected. `step_up_purpose`
//! names the step.
//!
//! People who sign in only through a provider prove it there, if it tells when they signed in, or
//! by email. If Sojourn can send no mail, any provider will do. The form continues after the code
//! of an email. After its link or a provider, people return to the form's page.

use std::fmt::Write as _;

use bytes::Bytes;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Method, StatusCode};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{
    FactorAuthentication, FactorType, MailLinkPurpose, PasskeyChallenge, ProviderButton,
    Reauthentication, SecondStep, SessionGrant, Visitor, is_privileged,
};

use super::next_step::NextStep;
use super::paths::{CONFIRM_PATH, SECURITY_PATH};
use super::providers::list_step_up_methods;
use super::step_up_purpose;
use crate::language::switch::STEP_FIELD;
use crate::layout::{FormError, Reader, RejectedForm, ReturnTo};
use crate::server::form::Form;
use crate::server::request::is_unsafe;
use crate::server::response;
use crate::server::route::{RouteKind, RouteMatch, RouteTable};
use crate::server::submission::call_route;
use crate::signin::mail_code::{CODE_PATH, MailForm, exchange_code, explain_refusal};
use crate::signin::mail_link::follow_code;
use crate::signin::passkey_answer::parse_passkey_answer;
use crate::signin::redirect::{next_query, redirect_to_sign_in, requested_redirect};
use crate::{
    BodyType, HttpResponse, Owner, Page, ProblemDetails, Request, Route, Viewer, WebContext,
    WebSettings,
};

/// The field of the forms that ask for a mailed link, and that bring its code.
const MAIL_FIELD: &str = "mail";

/// The forms that may continue after step-up: all of `account` and of the admin console.
pub(crate) fn resumable_forms(context: &WebContext) -> RouteTable {
    let console_routes = context.console_routes.iter().cloned();
    let routes = super::routes().into_iter().chain(console_routes);
    let is_form =
        |route: &Route| route.kind == RouteKind::Page && route.body_type == BodyType::Form;
    let forms = routes.filter(|route| is_form(route) && !route.path.starts_with(CONFIRM_PATH));
    RouteTable::new(forms.collect())
}

/// Asks the user to re-authenticate after a handler returned `StepUpRequired`. A form continues
/// afterwards, a page is opened again.
pub(crate) async fn ask_for_step_up(
    context: &WebContext,
    request: &Request,
) -> Result<HttpResponse> {
    if !is_unsafe(&request.method) {
        return response::redirect(&format!(
            "{CONFIRM_PATH}{}",
            next_query(&request.path_and_query())
        ));
    }
    let viewer = context.anyone(request).await?;
    let page = ConfirmPage::load(context, &viewer, NextStep::of_form(request)?).await?;
    viewer.show_as(StatusCode::FORBIDDEN, &page)
}

/// `GET /account/confirm`. Query: `next` (the page afterwards), `factor=2` (it needs a second factor).
pub async fn show_form(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let queries = request.parse_query()?;
    let next = requested_redirect(&context.settings, &queries)?;
    let Some(owner) = context.find_owner(request).await? else {
        // a new sign-in re-authenticates the user, too
        return redirect_to_sign_in(&next);
    };
    let step = NextStep {
        next,
        needs_factor: queries.raw("factor") == "2",
        ..NextStep::default()
    };
    owner.show(&ConfirmPage::load(context, &owner, step).await?)
}

/// `POST /account/confirm`: a password, a code, the answer of a passkey, or the wish for a mailed
/// link. The form of the language switch shows the page again.
pub async fn submit_step_up(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    if form.has_field(STEP_FIELD) {
        let fields = Form::parse(form.raw(STEP_FIELD).as_bytes())?;
        let step = NextStep::parse(&fields, &context.settings)?;
        return owner.show(&ConfirmPage::load(context, owner, step).await?);
    }
    let step = NextStep::parse(&form, &context.settings)?;
    if form.has_field(MAIL_FIELD) && form.has_field("code") {
        return submit_mailed_code(context, owner, form.text("code")?, step).await;
    }
    if form.has_field(MAIL_FIELD) {
        return send_mail(context, owner, step).await;
    }
    let answer = parse_passkey_answer(&form);
    let (field, authentication) = if form.has_field("response") {
        (
            "",
            Reauthentication::Factor(FactorAuthentication::Passkey {
                state: form.raw("state"),
                response: &answer,
            }),
        )
    } else if form.has_field("code") {
        (
            "code",
            Reauthentication::Factor(FactorAuthentication::Code(form.raw("code"))),
        )
    } else {
        ("password", Reauthentication::Password(form.raw("password")))
    };
    match context
        .identity
        .sign_in
        .prove_again(owner, authentication, &owner.client)
        .await
    {
        Ok(grant) => step.take(context, owner, &grant).await,
        Err(error) => {
            let is_wrong = matches!(error, Error::InvalidCredentials);
            let mut refusal = RejectedForm::from_error(error, &[])?;
            if is_wrong {
                refusal.error = FormError {
                    field,
                    message: wrong_authentication_message(field),
                };
            }
            owner
                .refuse_with(refusal, async |form_error| {
                    Ok(ConfirmPage {
                        form_error,
                        ..ConfirmPage::load(context, owner, step).await?
                    })
                })
                .await
        }
    }
}

/// Mails a link that proves who the person is. This page leads on after they have opened it.
pub(super) async fn send_mail(
    context: &WebContext,
    viewer: &Viewer<'_>,
    step: NextStep,
) -> Result<HttpResponse> {
    let page = ConfirmPage::load(context, viewer, step).await?;
    let form = MailForm::new(page.step.page_after_link());
    match context
        .identity
        .accounts
        .request_step_up_email(viewer, Some(form.asker()))
        .await
    {
        Ok(ticket) => {
            let asked = ticket
                .as_ref()
                .and_then(|it| context.identity.outbox.read_mail_ticket(&it.0));
            let is_admin = viewer.user.as_deref().is_some_and(is_privileged);
            let takes_code = asked.is_some_and(|asked| asked.has_code) && !is_admin;
            let response = viewer.show(&page.after_mail(takes_code))?;
            form.keep_ticket(response, viewer, ticket.as_ref())
        }
        Err(error) => {
            let refusal = RejectedForm::from_refusal(error)?;
            viewer
                .refuse_with(refusal, async |form_error| {
                    Ok(ConfirmPage { form_error, ..page })
                })
                .await
        }
    }
}

/// Continues after the code from the email of [`send_mail`].
async fn submit_mailed_code(
    context: &WebContext,
    owner: &Owner<'_>,
    code: &str,
    step: NextStep,
) -> Result<HttpResponse> {
    let token = match exchange_code(context, owner, code).await? {
        Ok(token) => token,
        Err(refusal) => {
            let digits = MailLinkPurpose::VerifyEmail.code_digits();
            let (status, message) = explain_refusal(refusal, digits);
            let page = ConfirmPage {
                form_error: Some(FormError {
                    field: "code",
                    message,
                }),
                ..ConfirmPage::load(context, owner, step).await?
            };
            return owner.show_as(status, &page.after_mail(true));
        }
    };
    let accounts = &context.identity.accounts;
    match accounts.prove_by_mail(&token, owner.browser()).await {
        Ok(Some(grant)) => step.take(context, owner, &grant).await,
        // it does something else, or its page says why it no longer works
        Ok(None) | Err(Error::NotFound(_)) => follow_code(context, owner, &token).await,
        Err(error) => Err(error),
    }
}

fn wrong_authentication_message(field: &str) -> Text {
    match field {
        "password" => text!("confirm-wrong-password"),
        "code" => text!("confirm-wrong-code"),
        _ => text!("confirm-wrong-passkey"),
    }
}

impl NextStep {
    /// Sends the form, or opens the page. The response has the cookies that the step-up has renewed.
    async fn take(
        &self,
        context: &WebContext,
        owner: &Owner<'_>,
        grant: &SessionGrant,
    ) -> Result<HttpResponse> {
        let response = if self.action.is_empty() {
            response::redirect(if self.next.is_empty() {
                SECURITY_PATH
            } else {
                &self.next
            })?
        } else {
            self.run_form(context, owner, grant).await?
        };
        set_cookies_first(response, &context.settings, grant)
    }

    /// Runs the handler of the original form. Its errors become a response, too, because the
    /// browser needs the cookies.
    async fn run_form(
        &self,
        context: &WebContext,
        owner: &Owner<'_>,
        grant: &SessionGrant,
    ) -> Result<HttpResponse> {
        let request = owner.request;
        let reader = Reader::of(request, &context.settings, owner);
        let forms = resumable_forms(context);
        let RouteMatch::Endpoint(endpoint, params) = forms.find(&Method::POST, &self.action) else {
            let problem =
                ProblemDetails::new(StatusCode::BAD_REQUEST, text!("error-form-not-continued"));
            return Ok(problem.to_page(&context.settings, reader));
        };
        let request = Request {
            path: self.action.clone(),
            query: String::new(),
            body: Bytes::from(self.fields.clone()),
            headers: add_new_cookies(request.headers.clone(), &context.settings, grant)?,
            params,
            form_page: endpoint.route.form_page,
            ..request.clone()
        };
        match call_route(context, &endpoint.route, &request).await {
            Ok(response) => Ok(response),
            Err(Error::NotSignedIn) => endpoint.route.redirect_to_sign_in(&request),
            Err(error) => Ok(ProblemDetails::from_error(error, endpoint.route.path)
                .to_page(&context.settings, reader)),
        }
    }
}

/// The headers of a request with the cookies that its browser is about to get.
fn add_new_cookies(
    mut headers: HeaderMap,
    settings: &WebSettings,
    grant: &SessionGrant,
) -> Result<HeaderMap> {
    let mut cookies = format!("{}={}", settings.account_cookie, grant.account_cookie);
    if !grant.session_cookie.is_empty() {
        let _ = write!(
            cookies,
            "; {}={}",
            settings.session_cookie, grant.session_cookie
        );
    }
    let cookies = HeaderValue::from_bytes(cookies.as_bytes())
        .map_err(|e| Error::internal("cannot write the new cookies", e))?;
    headers.append(header::COOKIE, cookies);
    Ok(headers)
}

/// Adds the cookies of the step-up before those of the form: a browser keeps the last one of each
/// name, and the form may have removed or renewed them again.
fn set_cookies_first(
    mut response: HttpResponse,
    settings: &WebSettings,
    grant: &SessionGrant,
) -> Result<HttpResponse> {
    let later: Vec<HeaderValue> = response
        .headers()
        .get_all(header::SET_COOKIE)
        .iter()
        .cloned()
        .collect();
    response.headers_mut().remove(header::SET_COOKIE);
    let mut response = response::set_session_cookies(response, settings, grant)?;
    for cookie in later {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// What the page shows besides the viewer.
#[derive(Clone, Serialize)]
pub struct ConfirmPage {
    /// The heading, which says why the user must re-authenticate.
    pub purpose: Text,
    pub step: NextStep,
    /// Whether the password is enough.
    pub has_password: bool,
    /// Whether the page asks for a code of the authenticator app, or a recovery code.
    pub has_codes: bool,
    pub passkey: Option<PasskeyChallenge>,
    /// Providers at which the person can prove it, if they have no password and need no factor.
    pub providers: Vec<ProviderButton>,
    /// Whether a mailed link can prove it instead.
    pub offers_mail: bool,
    /// Whether this mail is under way.
    pub is_mailed: bool,
    /// Whether that mail has a code.
    pub takes_mailed_code: bool,
    /// The page to return to from a provider, or after the mailed link.
    pub return_page: String,
    pub form_error: Option<FormError>,
}

impl ConfirmPage {
    async fn load(context: &WebContext, visitor: &Visitor, step: NextStep) -> Result<Self> {
        let factors = context.identity.factors.list_factors(visitor).await?;
        let has = |kinds: &[FactorType]| {
            factors
                .iter()
                .any(|factor| factor.confirmed && kinds.contains(&factor.kind))
        };
        let second_step = context.identity.factors.find_second_step(visitor).await?;
        let needs_factor = second_step.is_demanded()
            || second_step == SecondStep::Optional
                && step_up_purpose::needs_factor(context, visitor, &step)?;
        let has_password = !needs_factor && context.identity.accounts.has_password(visitor).await?;
        let has_codes = !has_password && has(&[FactorType::Totp, FactorType::RecoveryCodes]);
        let has_passkey = has(&[FactorType::Passkey]);
        let has_own_authentication = has_password || needs_factor;
        let mut providers = if has_own_authentication {
            Vec::new()
        } else {
            list_step_up_methods(context, visitor).await?
        };
        let proving = context.identity.providers.proving_providers();
        providers.retain(|provider| proving.contains(provider));
        Ok(Self {
            purpose: step_up_purpose::describe(context, visitor, &step).await?,
            return_page: step.return_page(),
            step,
            has_password,
            has_codes,
            providers,
            offers_mail: !has_own_authentication && context.identity.outbox.is_enabled(),
            is_mailed: false,
            takes_mailed_code: false,
            passkey: has_passkey.then(|| context.identity.factors.passkey_request()),
            form_error: None,
        })
    }

    /// The page while the email is under way.
    fn after_mail(self, takes_mailed_code: bool) -> Self {
        Self {
            is_mailed: true,
            takes_mailed_code,
            has_password: false,
            providers: Vec::new(),
            ..self
        }
    }
}

impl Page for ConfirmPage {
    const TEMPLATE: &'static str = "confirm.html";

    fn return_to(&self) -> ReturnTo {
        if self.is_mailed {
            ReturnTo::Page(format!("{CODE_PATH}{}", next_query(&self.return_page)))
        } else {
            ReturnTo::Confirmation(self.step.to_fields())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::account::paths::{PROFILE_PATH, TOKENS_PATH};
    use crate::test_browser::plain;

    fn step_of(path: &str, body: &'static str) -> NextStep {
        let request = Request {
            method: Method::POST,
            path: path.to_owned(),
            body: body.into(),
            ..plain()
        };
        NextStep::of_form(&request).expect("read the form")
    }

    #[test]
    fn form_is_carried_without_passwords() {
        let step = step_of("/account/tokens", "name=a%26b&expires=90");
        assert_eq!(
            (&*step.action, &*step.fields, &*step.next),
            ("/account/tokens", "name=a%26b&expires=90", "")
        );
        let step = step_of("/account/password", "current=secret&new=secret");
        assert_eq!(
            (&*step.action, &*step.fields, &*step.next),
            ("", "", "/account/security?did=proved")
        );
    }

    #[test]
    fn provider_returns_to_the_page_of_the_form() {
        let page = |action: &str, next: &str| {
            let step = NextStep {
                action: action.to_owned(),
                next: next.to_owned(),
                ..NextStep::default()
            };
            step.return_page()
        };
        assert_eq!(page("", "/oauth/authorize?x"), "/oauth/authorize?x");
        assert_eq!(page("/account/tokens/x/end", ""), TOKENS_PATH);
        assert_eq!(page("/account/email", ""), PROFILE_PATH);
        assert_eq!(
            page("/account/security/codes", "/x"),
            "/account/security?next=%2Fx"
        );
        assert_eq!(page("/admin/users/disable", ""), "/admin");
        assert_eq!([page("/auth/google", ""), page("", "")], [SECURITY_PATH; 2]);
    }
}
