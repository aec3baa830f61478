//! Authorize: decides what a browser that comes from an app must do next, until the app gets its
//! code.
//!
//! In this order: the person signs in, proves again who they are if the app wants that, may enter
//! the app, uses a second factor if the app wants that, and agrees if that is necessary. After each
//! step the browser returns with the same request.
//!
//! The visitor needs the account cookie. Apps on the same domain receive the session cookie, and
//! could otherwise sign in to other apps with it.

use sha2::{Digest as _, Sha256};
use sojourn_access::clients::AppAccess;
use sojourn_access::{Credential, Subject};
use sojourn_base::clock::Millis;
use sojourn_base::config::{Demand, SignupPolicy};
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::state::SessionMetaRef;
use sojourn_store::state::sqlite::activity::Way;

use super::agents::{AgentPrompt, AgentRefusal};
use super::app_access::redirect_host;
use super::code::CodeAgent;
use super::request::{
    AuthorizationRequest, FormAnswer, RedirectTarget, STARTED, append_query, known_fields,
};
use super::{Fields, OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::audit::security_log::event::Event;
use crate::local::sealed::Purpose;
use crate::visitor::Session;
use crate::{User, Visitor};

const PATH: &str = "/oauth/authorize";

/// What the browser must do next.
#[derive(Debug)]
pub enum AuthorizationStep {
    /// Return to the app, with a code or an error.
    Redirect(String),
    /// The same, for an app that wants a form.
    Post(FormAnswer),
    /// Show this text for the app's developer. The browser must not be redirected.
    Refused(String),
    /// Sign in, and then continue at `next`, a path on this server.
    SignIn {
        next: String,
        app: String,
        login_hint: String,
    },
    /// Create an account, and then continue at `next`.
    SignUp { next: String },
    /// Prove again who the user is, and then continue at `next`.
    ProveAgain { next: String },
    /// Authenticate as an access rule or the app demands, and then continue at `next`.
    MeetRule { next: String, demand: Demand },
    /// Ask the user.
    Consent(ConsentPrompt),
    /// Tell the user that they may not enter the app.
    Denied(DeniedAuthorization),
    /// Ask the user about an AI agent.
    AgentConsent(AgentPrompt),
    /// Tell the user why an AI agent gets no access.
    AgentRefused(AgentRefusal),
}

/// The question whether an app may sign the user in.
#[derive(Debug)]
pub struct ConsentPrompt {
    pub app: String,
    /// The host to which the browser returns, or the scheme of a native app.
    pub host: String,
    pub is_native: bool,
    /// What the app wants to know; see `scopes`.
    pub scopes: Vec<&'static str>,
    /// Proves that the user saw this question.
    pub token: String,
    /// The request, which comes back with the answer.
    pub fields: Vec<(String, String)>,
    /// A path on this server that begins again, for example with another account.
    pub next: String,
}

/// The user's answer to a [`ConsentPrompt`].
pub struct ConsentAnswer<'a> {
    pub token: &'a str,
    pub is_allowed: bool,
}

/// An answer to the question that this user was asked about this request.
pub(super) struct CheckedAnswer {
    pub is_allowed: bool,
    /// The name that the question showed; empty for an operator's app.
    pub agent_name: String,
    /// The server that the question showed; empty if it showed only the resource.
    pub agent_server: String,
}

#[derive(Debug)]
pub struct DeniedAuthorization {
    pub app: String,
    /// Whether only the approval of the account is missing.
    pub is_waiting: bool,
    /// Whether the user could enter from another network.
    pub is_outside_networks: bool,
    /// Leads back to the app, with an error.
    pub back: String,
}

/// A validated authorization request.
pub(super) struct Authorization<'a> {
    pub target: &'a RedirectTarget,
    pub request: AuthorizationRequest,
    pub fields: &'a Fields,
    /// When the browser first came with this request, if it has been elsewhere since.
    started_at: Option<Millis>,
}

impl OAuth {
    /// Decides the next step of a browser that an app has sent. `fields` are the parameters of the
    /// app's request.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn check_authorization(
        &self,
        fields: &Fields,
        visitor: &Visitor,
    ) -> Result<AuthorizationStep> {
        self.authorize(fields, visitor, None).await
    }

    /// Continues an authorization after the user answered the question for consent. If the question
    /// is outdated, it is asked again.
    ///
    /// # Errors
    /// As for [`OAuth::check_authorization`].
    pub async fn answer_consent(
        &self,
        fields: &Fields,
        answer: ConsentAnswer<'_>,
        visitor: &Visitor,
    ) -> Result<AuthorizationStep> {
        let question = self
            .sealer
            .unseal::<([u8; 32], String, String)>(Purpose::Consent, answer.token);
        let question = question.ok().map(|question| question.content);
        let checked = question
            .filter(|(digest, ..)| *digest == digest_question(fields, visitor))
            .map(|(_, agent_name, agent_server)| CheckedAnswer {
                is_allowed: answer.is_allowed,
                agent_name,
                agent_server,
            });
        self.authorize(fields, visitor, checked).await
    }

    async fn authorize(
        &self,
        fields: &Fields,
        visitor: &Visitor,
        checked: Option<CheckedAnswer>,
    ) -> Result<AuthorizationStep> {
        if let Some(agent) = self.agents.find_id(find_field(fields, "client_id")).await?
            && self.agents.are_offered()
        {
            return Box::pin(self.authorize_agent(&agent, fields, visitor, checked)).await;
        }
        let consent = checked.map(|it| it.is_allowed);
        let target = match self.find_redirect_target(fields).await {
            Ok(target) => target,
            Err(OauthError::Refused { description, .. }) => {
                return Ok(AuthorizationStep::Refused(description));
            }
            Err(OauthError::Failed(error)) => return Err(error),
        };
        match self.decide_step(&target, fields, visitor, consent).await {
            Ok(step) => Ok(step),
            Err(OauthError::Refused { code, description }) => {
                Ok(answer(&target, &error_parameters(code, &description)))
            }
            Err(OauthError::Failed(error)) => Err(error),
        }
    }

    /// The next step. A refusal goes to the app.
    async fn decide_step(
        &self,
        target: &RedirectTarget,
        fields: &Fields,
        visitor: &Visitor,
        consent: Option<bool>,
    ) -> Result<AuthorizationStep, OauthError> {
        let request = AuthorizationRequest::parse(fields, &target.app)?;
        let authorization = self.begin_authorization(target, request, fields);
        let request = &authorization.request;
        let Ok((user, session)) = visitor.require_account_cookie() else {
            if request.prompt.is_silent {
                return Err(refuse("login_required", "The user is not signed in."));
            }
            return self.ask_to_sign_in(&authorization, target.app.name.clone());
        };
        self.check_id_token_hint(&request.id_token_hint, user)
            .await?;
        if authorization.needs_reauthentication(&session.meta(), self.log.now()) {
            if request.prompt.is_silent {
                return Err(refuse(
                    "login_required",
                    "The user must prove again who they are.",
                ));
            }
            return Ok(AuthorizationStep::ProveAgain {
                next: self.next_page(&authorization)?,
            });
        }
        if let Some(denied) = self.deny_access(&authorization, user, session, visitor)? {
            return Ok(denied);
        }
        if let Some(demand) = request
            .wanted
            .find_missing_factor(session.meta().authentication())
        {
            if request.prompt.is_silent {
                return Err(refuse(
                    "login_required",
                    "The user must use a second factor.",
                ));
            }
            let next = self.next_page(&authorization)?;
            return Ok(AuthorizationStep::MeetRule { next, demand });
        }
        match consent {
            Some(false) => return Err(refuse("access_denied", "The user refused.")),
            None if authorization.needs_consent() => {
                if request.prompt.is_silent {
                    return Err(refuse("consent_required", "The user must agree."));
                }
                return Ok(AuthorizationStep::Consent(
                    self.consent_prompt(&authorization, visitor)?,
                ));
            }
            _ => {}
        }
        let recorder = &self.recorder;
        recorder.note_visit(&user.id, &target.app.name, Way::Oidc, visitor.address);
        let code = self.create_code(target, request, user, session, CodeAgent::default());
        Ok(answer(target, &[("code", &code)]))
    }

    /// The step of a visitor who is not signed in.
    pub(super) fn ask_to_sign_in(
        &self,
        authorization: &Authorization<'_>,
        app: String,
    ) -> Result<AuthorizationStep, OauthError> {
        let next = self.next_page(authorization)?;
        let request = &authorization.request;
        // whoever returns with the request has seen the page for a new account
        let is_first_step = authorization.started_at.is_none();
        let is_open = self.config.load().users.signup == SignupPolicy::Open;
        if request.prompt.wants_sign_up && is_first_step && is_open {
            return Ok(AuthorizationStep::SignUp { next });
        }
        Ok(AuthorizationStep::SignIn {
            next,
            app,
            login_hint: request.login_hint.clone(),
        })
    }

    pub(super) fn begin_authorization<'a>(
        &self,
        target: &'a RedirectTarget,
        request: AuthorizationRequest,
        fields: &'a Fields,
    ) -> Authorization<'a> {
        let started = self
            .sealer
            .unseal::<Millis>(Purpose::Authorization, find_field(fields, STARTED));
        Authorization {
            target,
            request,
            fields,
            started_at: started.ok().map(|started| started.content),
        }
    }

    /// Checks that the user is the one whom the app expects.
    async fn check_id_token_hint(&self, hint: &str, user: &User) -> Result<(), OauthError> {
        if hint.is_empty() {
            return Ok(());
        }
        match self.read_id_token(hint).await? {
            Some(hint) if hint.sub == user.id => Ok(()),
            Some(_) => Err(refuse(
                "login_required",
                "Another user is signed in than the id_token_hint names.",
            )),
            None => Err(refuse(
                "invalid_request",
                "The id_token_hint is not an ID token of this server.",
            )),
        }
    }

    /// The step of a user who may not enter the app, or not yet.
    fn deny_access(
        &self,
        authorization: &Authorization<'_>,
        user: &User,
        session: &Session,
        visitor: &Visitor,
    ) -> Result<Option<AuthorizationStep>, OauthError> {
        let target = authorization.target;
        let app = &target.app.name;
        let subject = Subject {
            user: Some(user),
            credential: Credential::Session,
            authentication: Some(session.meta().authentication()),
            address: visitor.address_for_rules,
            now: self.log.now(),
        };
        let access = self.decide_app_access(subject, &target.app);
        let description = match access {
            AppAccess::Allowed => return Ok(None),
            AppAccess::StepUpRequired(_) if authorization.request.prompt.is_silent => {
                let description = "The user must use a second factor, or authenticate again.";
                return Err(refuse("login_required", description));
            }
            AppAccess::StepUpRequired(demand) => {
                let next = self.next_page(authorization)?;
                return Ok(Some(AuthorizationStep::MeetRule { next, demand }));
            }
            AppAccess::OutsideNetworks => "The user may not enter this app from this network.",
            AppAccess::Waiting => "The account waits for approval.",
            AppAccess::Forbidden => "The user may not enter this app.",
        };
        let event = Event::AppDenied {
            user: &user.id,
            app,
            access,
            address: visitor.address,
        };
        self.security_log.report_limited(event, "app access");
        if authorization.request.prompt.is_silent {
            return Err(refuse("access_denied", description));
        }
        let back = if target.wants_form {
            // a link cannot post, but the silent request posts the same error
            let sent = known_fields(authorization.fields).filter(|(name, _)| *name != "prompt");
            append_query(PATH.to_owned(), sent.chain([("prompt", "none")]))
        } else {
            target.url(&error_parameters("access_denied", description))
        };
        Ok(Some(AuthorizationStep::Denied(DeniedAuthorization {
            app: app.clone(),
            is_waiting: access == AppAccess::Waiting,
            is_outside_networks: access == AppAccess::OutsideNetworks,
            back,
        })))
    }

    fn consent_prompt(
        &self,
        authorization: &Authorization<'_>,
        visitor: &Visitor,
    ) -> Result<ConsentPrompt, OauthError> {
        let Authorization {
            target,
            request,
            fields,
            ..
        } = authorization;
        let question = (digest_question(fields, visitor), "", "");
        Ok(ConsentPrompt {
            app: target.app.name.clone(),
            host: redirect_host(&target.uri).to_owned(),
            is_native: target.is_open_to_device,
            scopes: request.scopes.given_to(&target.app.client).names(),
            token: self.sealer.seal(
                Purpose::Consent,
                limits::AUTHORIZATION_PAGE_LIFETIME,
                &question,
            ),
            fields: known_fields(fields)
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect(),
            next: self.next_page(authorization)?,
        })
    }

    /// The path at which the browser continues with the same request.
    pub(super) fn next_page(
        &self,
        authorization: &Authorization<'_>,
    ) -> Result<String, OauthError> {
        let fields = authorization.fields;
        let started = match authorization.started_at {
            Some(_) => find_field(fields, STARTED).to_owned(),
            None => self.sealer.seal(
                Purpose::Authorization,
                limits::AUTHORIZATION_PAGE_LIFETIME,
                &self.log.now(),
            ),
        };
        let sent = known_fields(fields).filter(|(name, _)| *name != STARTED);
        let next = append_query(PATH.to_owned(), sent.chain([(STARTED, started.as_str())]));
        if next.len() > limits::openid::AUTHORIZATION_BYTES_MAX {
            return Err(refuse(
                "invalid_request",
                "The request is too long. The parameter state should be shorter.",
            ));
        }
        Ok(next)
    }
}

impl Authorization<'_> {
    /// Whether the user must authenticate again for this request.
    pub fn needs_reauthentication(&self, session: &SessionMetaRef<'_>, now: Millis) -> bool {
        self.request
            .wanted
            .needs_reauthentication(session, self.started_at, now)
    }

    /// Whether the user must agree. For apps that can prove who they are, the operator has agreed.
    /// But any program on a device can pretend to be a native app, and a public app with
    /// `offline_access` keeps it after the sign-out.
    fn needs_consent(&self) -> bool {
        let app = &self.target.app;
        let is_offline = self.request.scopes.contains(OauthScopes::OFFLINE_ACCESS);
        let is_unproved = self.target.is_open_to_device || app.is_public() && is_offline;
        self.request.prompt.wants_consent || is_unproved
    }
}

/// The step that brings these parameters to the app.
fn answer(target: &RedirectTarget, parameters: &[(&str, &str)]) -> AuthorizationStep {
    if target.wants_form {
        AuthorizationStep::Post(target.form(parameters))
    } else {
        AuthorizationStep::Redirect(target.url(parameters))
    }
}

pub(super) fn error_parameters<'a>(code: &'a str, description: &'a str) -> [(&'a str, &'a str); 2] {
    [("error", code), ("error_description", description)]
}

/// The oldest sign-in that the app accepts whose request this page on our server is, in seconds;
/// `None` if it accepts any, or if the page is another one.
pub(crate) fn demanded_age_secs(page: &str) -> Option<u32> {
    let query = page.strip_prefix(PATH)?.strip_prefix('?')?;
    let find = |wanted: &str| {
        let mut fields = query.split('&').filter_map(|field| field.split_once('='));
        fields.find_map(|(name, value)| (name == wanted).then_some(value))
    };
    let prompt = find("prompt")
        .unwrap_or_default()
        .replace("%20", " ")
        .replace('+', " ");
    if prompt.split(' ').any(|word| word == "login") {
        return Some(0);
    }
    find("max_age")?.parse().ok()
}

/// Identifies a question for consent: the request, and the session of the user who was asked.
pub(super) fn digest_question(fields: &Fields, visitor: &Visitor) -> [u8; 32] {
    let session = visitor
        .session
        .as_ref()
        .map(|session| session.key.as_bytes())
        .unwrap_or_default();
    let request = append_query(String::new(), known_fields(fields));
    Sha256::new()
        .chain_update(request)
        .chain_update(b"\0")
        .chain_update(session)
        .finalize()
        .into()
}
