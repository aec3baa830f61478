//! Authorize: the steps of a browser that an agent has sent, until the agent gets its code.
//!
//! They differ from those for an operator's app: the rules for the resource decide, the user is
//! always asked, and the answer always travels in the query. A form could be posted to any program
//! on the user's device. Until the agent is known to own its callback, errors are shown and never
//! redirected.

use sojourn_access::clients::AppAccess;
use sojourn_access::{AccessDecision, AccessTarget, Credential, Subject, is_on_device};
use sojourn_base::config::{check_agent_callback, is_own_callback};
use sojourn_base::error::Result;
use sojourn_base::limits;

use super::client_id::digest_callback;
use super::prompt::{AgentPrompt, AgentRefusal};
use super::resource::names_only;
use super::{AgentId, AgentResource, Agents};
use crate::audit::security_log::event::Event;
use crate::local::sealed::Purpose;
use crate::oidc::app_access::redirect_host;
use crate::oidc::authorize::{Authorization, CheckedAnswer, digest_question, error_parameters};
use crate::oidc::client::OauthApp;
use crate::oidc::code::CodeAgent;
use crate::oidc::request::{AuthorizationRequest, RedirectTarget, known_fields};
use crate::oidc::{AuthorizationStep, Fields, OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::{Session, User, Visitor};

/// The parameters of OpenID Connect that mean nothing for an agent.
const IGNORED: [&str; 5] = ["scope", "claims", "nonce", "id_token_hint", "acr_values"];

impl Agents {
    /// Checks all about the callback that needs no document.
    fn check_callback(&self, agent: &AgentId, callback: &str) -> Result<(), AgentRefusal> {
        let settings = self.config.load();
        let invalid = |why: &str| Err(AgentRefusal::Request(why.to_owned()));
        if let Err(hint) = check_agent_callback(callback) {
            return invalid(&format!("The redirect_uri is missing or invalid: {hint}."));
        }
        if is_own_callback(callback, &settings.public_url) {
            return invalid("The redirect_uri must not lead to this server.");
        }
        match agent {
            AgentId::Registered { callbacks, .. }
                if !callbacks.contains(&digest_callback(callback)) =>
            {
                invalid("The agent has not registered this redirect_uri.")
            }
            AgentId::Document if !settings.agents.fetches_documents => {
                invalid("This server fetches no metadata documents. Use the registration_endpoint.")
            }
            _ if settings.agents.callbacks.allows(callback) => Ok(()),
            _ => Err(AgentRefusal::Callback {
                callback: callback.to_owned(),
                listed: settings.agents.callbacks.0.clone(),
            }),
        }
    }
}

impl OAuth {
    pub(in crate::oidc) async fn authorize_agent(
        &self,
        agent: &AgentId,
        fields: &Fields,
        visitor: &Visitor,
        answer: Option<CheckedAnswer>,
    ) -> Result<AuthorizationStep> {
        let callback = find_field(fields, "redirect_uri");
        if let Err(refusal) = self.agents.check_callback(agent, callback) {
            return Ok(AuthorizationStep::AgentRefused(refusal));
        }
        let app = OauthApp::of_agent(find_field(fields, "client_id"));
        let target = RedirectTarget::of_agent(app, fields, self.issuer());
        // a valid answer shows that the document was checked before the question
        let owns_callback = matches!(agent, AgentId::Registered { .. }) || answer.is_some();
        let step = self.decide_agent_step(agent, &target, fields, visitor, answer);
        match step.await {
            Ok(step) => Ok(step),
            Err(OauthError::Refused { code, description }) if owns_callback => {
                let url = target.url(&error_parameters(code, &description));
                Ok(AuthorizationStep::Redirect(url))
            }
            Err(refused @ OauthError::Refused { .. }) => Ok(AuthorizationStep::AgentRefused(
                AgentRefusal::Request(refused.to_string()),
            )),
            Err(OauthError::Failed(error)) => Err(error),
        }
    }

    async fn decide_agent_step(
        &self,
        agent: &AgentId,
        target: &RedirectTarget,
        fields: &Fields,
        visitor: &Visitor,
        answer: Option<CheckedAnswer>,
    ) -> Result<AuthorizationStep, OauthError> {
        let authorization = self.begin_authorization(target, parse(fields, &target.app)?, fields);
        let resource = AgentResource::parse(find_field(fields, "resource"));
        let resource = resource.ok_or_else(invalid_target)?;
        if !names_only(resource.url(), fields) {
            let why = "The request names several resources. Send one request for each.";
            return Err(refuse("invalid_target", why));
        }
        let request = self
            .agents
            .find_request(&resource)
            .ok_or_else(invalid_target)?;
        if self
            .access
            .demand(&request.clone().into())
            .max_age_secs
            .is_some()
        {
            let service = resource.host();
            return Ok(AuthorizationStep::AgentRefused(AgentRefusal::MaxAge {
                service,
            }));
        }
        let Ok((user, session)) = visitor.require_account_cookie() else {
            return self.ask_to_sign_in(&authorization, resource.host());
        };
        if authorization.needs_reauthentication(&session.meta(), self.log.now()) {
            let next = self.next_page(&authorization)?;
            return Ok(AuthorizationStep::ProveAgain { next });
        }
        if let Some(step) = self.deny_agent(&authorization, &request, user, session, visitor)? {
            return Ok(step);
        }
        // like a key, an agent outlasts the session
        let is_refused = answer.as_ref().is_some_and(|answer| !answer.is_allowed);
        if !is_refused
            && visitor
                .require_recent_authentication(self.log.now())
                .is_err()
        {
            let next = self.next_page(&authorization)?;
            return Ok(AuthorizationStep::ProveAgain { next });
        }
        let Some(answer) = answer else {
            let name = match agent {
                AgentId::Registered { name, .. } => name.clone(),
                AgentId::Document => {
                    self.agents
                        .fetch_name(&target.app.name, &target.uri, user, visitor)
                        .await?
                }
            };
            return self.ask_about_agent(&authorization, resource, name, visitor);
        };
        if !answer.is_allowed {
            return Err(refuse("access_denied", "The user refused."));
        }
        let agent = CodeAgent {
            resource: resource.0,
            name: answer.agent_name,
            server: answer.agent_server,
        };
        let code = self.create_code(target, &authorization.request, user, session, agent);
        Ok(AuthorizationStep::Redirect(target.url(&[("code", &code)])))
    }

    /// The step of a user who may not send this request themselves, or not yet.
    fn deny_agent(
        &self,
        authorization: &Authorization<'_>,
        request: &AccessTarget<'_>,
        user: &User,
        session: &Session,
        visitor: &Visitor,
    ) -> Result<Option<AuthorizationStep>, OauthError> {
        let subject = Subject {
            user: Some(user),
            credential: Credential::Session,
            authentication: Some(session.meta().authentication()),
            address: visitor.address_for_rules,
            now: self.log.now(),
        };
        let settings = self.config.load();
        let ruling = settings.access_rules.rule_on(request).for_people();
        let access = match ruling.decide(&subject) {
            AccessDecision::Pass => return Ok(None),
            AccessDecision::StepUpRequired => {
                let next = self.next_page(authorization)?;
                let demand = ruling.demand();
                return Ok(Some(AuthorizationStep::MeetRule { next, demand }));
            }
            AccessDecision::Waits => AppAccess::Waiting,
            AccessDecision::OutsideNetworks => AppAccess::OutsideNetworks,
            AccessDecision::PassAnonymous
            | AccessDecision::SignInRequired
            | AccessDecision::Forbidden
            | AccessDecision::NotCovered
            | AccessDecision::Ambiguous(_) => AppAccess::Forbidden,
        };
        let event = Event::AppDenied {
            user: &user.id,
            app: request.host(),
            access,
            address: visitor.address,
        };
        self.security_log.report_limited(event, "app access");
        let service = request.host().to_owned();
        let refusal = AgentRefusal::Denied { service, access };
        Ok(Some(AuthorizationStep::AgentRefused(refusal)))
    }

    fn ask_about_agent(
        &self,
        authorization: &Authorization<'_>,
        resource: AgentResource,
        name: String,
        visitor: &Visitor,
    ) -> Result<AuthorizationStep, OauthError> {
        let Authorization { target, fields, .. } = authorization;
        let server = self.agents.find_server(&resource);
        // the grant gets what the user saw, even if the rules change before they answer
        let server_url = server.as_ref().map_or("", AgentResource::url);
        let question = (digest_question(fields, visitor), &name, server_url);
        let lifetime = limits::AUTHORIZATION_PAGE_LIFETIME;
        let token = self.sealer.seal(Purpose::Consent, lifetime, &question);
        Ok(AuthorizationStep::AgentConsent(AgentPrompt {
            resource: server.unwrap_or(resource),
            destination: redirect_host(&target.uri).to_owned(),
            is_on_device: is_on_device(&target.uri),
            token,
            name,
            fields: known_fields(fields)
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect(),
            next: self.next_page(authorization)?,
        }))
    }
}

fn parse(fields: &Fields, app: &OauthApp) -> Result<AuthorizationRequest, OauthError> {
    if !matches!(find_field(fields, "response_mode"), "" | "query") {
        let why = "The only response_mode for agents is query.";
        return Err(refuse("invalid_request", why));
    }
    let mut fields = fields.to_vec();
    fields.retain(|(name, _)| !IGNORED.contains(&name.as_str()));
    let request = AuthorizationRequest::parse(&fields, app)?;
    if request.prompt.is_silent {
        return Err(refuse("consent_required", "The user must agree."));
    }
    Ok(AuthorizationRequest {
        scopes: OauthScopes::OFFLINE_ACCESS,
        ..request
    })
}

fn invalid_target() -> OauthError {
    let why =
        "The parameter resource must be the URL of a service whose access rule has agents = true.";
    refuse("invalid_target", why)
}
