//! Authorize: where apps send people to sign in, and the page that asks them to allow an app.
//!
//! Nothing is stored until the app redeems its code. The whole request of the app travels as `next`
//! through the pages for signing in, for the second factor and for re-authentication, and is
//! checked again after each of them.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_base::text::{Text, text};
use sojourn_identity::{AuthorizationStep, ConsentAnswer, ConsentPrompt, DeniedAuthorization};

use super::agent_pages::{AgentConsentPage, show_refusal};
use super::departure::{post_to_origin, redirect_to_origin};
use super::request_url::{ANSWER_FIELDS, AUTHORIZE_PATH, encode_fields, parse_parameters};
use super::{MessageLink, MessagePage, redirect_with_fields};
use crate::account::paths::CONFIRM_PATH;
use crate::language::of_app;
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::signin::redirect::next_query;
use crate::signin::waiting::WaitingPage;
use crate::start::titles::title_of_app;
use crate::{HttpResponse, Page, Request, Viewer, WebContext, WebSettings, app_try};

/// `GET /oauth/authorize`
pub async fn authorize(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let fields = parse_parameters(viewer.request.query.as_bytes())?.into_fields();
    let step = context
        .identity
        .oauth
        .check_authorization(&fields, viewer)
        .await?;
    CheckedAuthorization {
        context,
        viewer,
        fields: &fields,
    }
    .take(step)
}

/// `POST /oauth/authorize`: apps may send their request as a form.
pub async fn forward_form(_context: &WebContext, request: &Request) -> Result<HttpResponse> {
    redirect_with_fields(
        AUTHORIZE_PATH,
        &parse_parameters(&request.body)?.into_fields(),
    )
}

/// `POST /consent`
pub async fn answer_consent(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let token = form.raw("consent").to_owned();
    let is_allowed = form.raw("answer") == "allow";
    let fields = form
        .into_fields()
        .into_iter()
        .filter(|(name, _)| !ANSWER_FIELDS.contains(&&**name));
    let fields: Vec<_> = fields.collect();
    let answer = ConsentAnswer {
        token: &token,
        is_allowed,
    };
    let step = context
        .identity
        .oauth
        .answer_consent(&fields, answer, viewer)
        .await?;
    CheckedAuthorization {
        context,
        viewer,
        fields: &fields,
    }
    .take(step)
}

/// A checked request of an app.
struct CheckedAuthorization<'a> {
    context: &'a WebContext,
    viewer: &'a Viewer<'a>,
    fields: &'a [(String, String)],
}

impl CheckedAuthorization<'_> {
    /// The response that leads to the next step.
    fn take(&self, step: AuthorizationStep) -> Result<HttpResponse> {
        let app_try = app_try::follow_authorization(self.context, self.viewer, self.fields, &step);
        let returns_to_app = matches!(
            step,
            AuthorizationStep::Redirect(_) | AuthorizationStep::Post(_)
        );
        let response = of_app::remember(self.respond(step)?, self.viewer, returns_to_app)?;
        app_try::record(self.context, response, app_try)
    }

    fn respond(&self, step: AuthorizationStep) -> Result<HttpResponse> {
        match step {
            AuthorizationStep::Redirect(url) => redirect_to_origin(self.viewer, &url),
            AuthorizationStep::Post(answer) => post_to_origin(self.viewer, answer),
            AuthorizationStep::Refused(reason) => self
                .viewer
                .show_as(StatusCode::BAD_REQUEST, &refusal_page(reason)),
            AuthorizationStep::SignIn {
                next, login_hint, ..
            } => {
                let hint = Some(("login_hint".to_owned(), login_hint))
                    .filter(|(_, hint)| !hint.is_empty());
                let query: Vec<_> = [("next".to_owned(), next)]
                    .into_iter()
                    .chain(hint)
                    .collect();
                response::redirect(&format!("/login?{}", encode_fields(&query)))
            }
            AuthorizationStep::SignUp { next } => {
                response::redirect(&format!("/signup{}", next_query(&next)))
            }
            AuthorizationStep::ProveAgain { next } => {
                response::redirect(&format!("{CONFIRM_PATH}{}", next_query(&next)))
            }
            AuthorizationStep::MeetRule { next, demand } => {
                response::redirect(&enter_path(&next, demand))
            }
            AuthorizationStep::Consent(prompt) => self
                .viewer
                .show(&ConsentPage::new(prompt, self.viewer.settings)),
            AuthorizationStep::Denied(denied) => self.deny(denied),
            AuthorizationStep::AgentConsent(prompt) => {
                self.viewer.show(&AgentConsentPage::new(prompt))
            }
            AuthorizationStep::AgentRefused(refusal) => {
                show_refusal(self.context, self.viewer, refusal, &self.path())
            }
        }
    }

    /// The path that repeats the request.
    fn path(&self) -> String {
        format!("{AUTHORIZE_PATH}?{}", encode_fields(self.fields))
    }

    fn deny(&self, mut denied: DeniedAuthorization) -> Result<HttpResponse> {
        denied.app = title_of_app(&self.viewer.settings.apps, &denied.app);
        let next = self.path();
        if !denied.is_waiting {
            return self
                .viewer
                .show_as(StatusCode::FORBIDDEN, &denial_page(denied, &next));
        }
        let page = WaitingPage::new(
            &next,
            Some(denied.app),
            self.context.identity.outbox.is_enabled(),
        );
        self.viewer.show_as(StatusCode::FORBIDDEN, &page)
    }
}

/// The page for a wrong request. Only the app's developer can help.
pub(crate) fn refusal_page(reason: String) -> MessagePage {
    MessagePage {
        title: text!("oauth-refused-title"),
        text: text!("oauth-refused-text"),
        hint: reason.into(),
        ..MessagePage::default()
    }
}

/// The page for people who may not use the app. `next` repeats their request.
pub(crate) fn denial_page(denied: DeniedAuthorization, next: &str) -> MessagePage {
    MessagePage {
        link: Some(MessageLink {
            href: denied.back,
            label: text!("oauth-denied-back", app = &denied.app),
        }),
        ..MessagePage::denial(&denied.app, denied.is_outside_networks, next)
    }
}

/// The page that asks whether an app may know who the person is.
#[derive(Clone, Serialize)]
pub struct ConsentPage {
    app: String,
    /// Where people continue; `None` for an app on their device.
    host: Option<String>,
    /// What the app receives, in words.
    scopes: Vec<Text>,
    /// Hidden fields of both forms.
    fields: Vec<(String, String)>,
    /// The page that leads to another account.
    other_account: String,
}

impl ConsentPage {
    pub fn new(prompt: ConsentPrompt, settings: &WebSettings) -> Self {
        let ConsentPrompt {
            app,
            host,
            is_native,
            scopes,
            token,
            mut fields,
            next,
        } = prompt;
        fields.push(("consent".to_owned(), token));
        let host = (!is_native).then_some(host);
        let scopes = describe_scopes(&scopes, settings);
        Self {
            app: title_of_app(&settings.apps, &app),
            host,
            scopes,
            fields,
            other_account: format!("/logout{}", next_query(&next)),
        }
    }
}

impl Page for ConsentPage {
    const TEMPLATE: &'static str = "consent.html";
}

/// What an app with these scopes receives, in words.
pub(crate) fn describe_scopes(scopes: &[&str], settings: &WebSettings) -> Vec<Text> {
    let describe = |scope: &&str| match *scope {
        "openid" => Some(text!("oauth-scope-openid")),
        "profile" => Some(text!("oauth-scope-profile")),
        "email" => Some(text!("oauth-scope-email")),
        "groups" => Some(text!("oauth-scope-groups")),
        "offline_access" => Some(text!("oauth-scope-offline")),
        _ => None,
    };
    let mut words: Vec<Text> = scopes.iter().filter_map(describe).collect();
    if scopes.contains(&"profile") {
        words.extend(
            settings
                .languages
                .has_choice()
                .then(|| text!("language-scope")),
        );
        let claimed = settings.attributes.iter().filter(|it| !it.claim.is_empty());
        words.extend(claimed.map(|it| it.label.clone().into()));
    }
    words
}
