//! Credentials: finds out who sends a request to a service, and what their credential was made for.
//!
//! The token of a machine, an agent or a device, a key and an access token each take precedence over cookies, even
//! if they are invalid. Nothing is decided here.

use std::sync::Arc;

use sojourn_access::{Credential, Fit, ServiceRequest};
use sojourn_base::error::{Error, Result};
use sojourn_identity::keys::ValidKey;
use sojourn_identity::{
    AGENT_TOKEN_PREFIX, Authentication, DEVICE_TOKEN_PREFIX, MachineClaims, MachineToken, Scopes,
    User, ValidAgent, ValidDevice,
};

use super::check::{Check, Occasion};
use super::{other_domains, secrets};
use crate::server::authenticate;
use crate::server::read_your_writes::may_miss_write;
use crate::{Request, WebContext};

/// Whom the credential of a request identifies.
pub(super) enum Sender {
    Person(Person),
    /// `None` if the key is invalid.
    Key(Option<Box<ValidKey>>),
    Guest(Box<ValidKey>),
    /// `None` if the token is invalid.
    Agent(Option<Box<ValidAgent>>),
    /// `None` if the token is invalid.
    Device(Option<Box<ValidDevice>>),
    /// `None` if the token is invalid.
    Machine(Option<Arc<MachineClaims>>),
}

/// Somebody with cookies, with an access token, or with nothing.
pub(super) struct Person {
    pub user: Option<Arc<User>>,
    credential: Credential<'static>,
    authentication: Option<Authentication>,
}

impl Sender {
    pub fn stranger() -> Self {
        Self::Person(Person {
            user: None,
            credential: Credential::None,
            authentication: None,
        })
    }

    /// For a key, a guest link or an agent, the user who gave it access.
    pub fn user(&self) -> Option<&Arc<User>> {
        match self {
            Self::Person(person) => person.user.as_ref(),
            Self::Key(Some(key)) | Self::Guest(key) => Some(&key.maker),
            Self::Agent(Some(agent)) => Some(&agent.user),
            Self::Device(Some(device)) => Some(&device.user),
            Self::Key(None) | Self::Agent(None) | Self::Device(None) | Self::Machine(_) => None,
        }
    }

    pub fn machine(&self) -> Option<&MachineClaims> {
        match self {
            Self::Machine(machine) => machine.as_deref(),
            Self::Person(_) | Self::Key(_) | Self::Guest(_) | Self::Agent(_) | Self::Device(_) => {
                None
            }
        }
    }

    pub fn credential(&self) -> Credential<'_> {
        match self {
            Self::Person(person) => person.credential,
            Self::Key(Some(key)) | Self::Guest(key) => key.credential,
            Self::Agent(Some(agent)) => agent.credential,
            Self::Device(Some(device)) => device.credential,
            Self::Machine(Some(machine)) => Credential::Client(machine.name()),
            Self::Key(None) | Self::Agent(None) | Self::Device(None) | Self::Machine(None) => {
                Credential::None
            }
        }
    }

    pub fn authentication(&self) -> Option<Authentication> {
        match self {
            Self::Person(person) => person.authentication,
            Self::Key(_) | Self::Guest(_) | Self::Agent(_) | Self::Device(_) | Self::Machine(_) => {
                None
            }
        }
    }

    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        match self {
            Self::Person(_) => Fit::Covered,
            Self::Key(Some(key)) | Self::Guest(key) => key.fit(request),
            Self::Agent(Some(agent)) => agent.fit(request),
            Self::Device(Some(device)) => device.fit(request),
            Self::Machine(Some(machine)) => machine.fit(request),
            Self::Key(None) => Fit::SameService,
            // only a 401 makes a program fetch a new token
            Self::Agent(None) | Self::Device(None) | Self::Machine(None) => Fit::OtherService,
        }
    }
}

/// Identifies the sender of a request. Guests are found later, because their cookies apply only
/// where this sender is refused.
///
/// # Errors
/// `BadRequest` or `Forbidden` if the credentials are ambiguous or unfit; `Unavailable`.
pub(super) async fn identify(check: &Check<'_>) -> Result<Sender> {
    let Check {
        context, request, ..
    } = *check;
    if check.occasion == Occasion::Request && may_miss_write(context, request) {
        Box::pin(context.identity.replica.catch_up()).await?;
    }
    if secrets::has_any_header(request) {
        // boxed, so that requests with cookies do not pay for their size
        if let Some(token) = secrets::find_machine_token(context, request) {
            return Box::pin(identify_machine(check, token)).await;
        } else if secrets::has_token_with(AGENT_TOKEN_PREFIX, request) {
            return Box::pin(identify_agent(context, request)).await;
        } else if secrets::has_token_with(DEVICE_TOKEN_PREFIX, request) {
            return Box::pin(identify_device(check)).await;
        } else if secrets::has_key(request) {
            return Box::pin(identify_key(context, request)).await;
        }
    }
    let person = identify_person(context, request, Some(check.host()), check.occasion).await;
    person.map(Sender::Person)
}

/// A response may outlast the five minutes of the token that asked for it.
async fn identify_machine(check: &Check<'_>, token: MachineToken<'_>) -> Result<Sender> {
    check_is_only_credential(check.request)?;
    let machines = &check.context.identity.machines;
    let machine = machines.verify(token, check.asked_at()).await?;
    Ok(Sender::Machine(machine))
}

/// An agent's token is valid only as a bearer token.
async fn identify_agent(context: &WebContext, request: &Request) -> Result<Sender> {
    check_is_only_credential(request)?;
    let token = authenticate::read_token(request).unwrap_or_default();
    let agent = context.identity.agents.find_agent(token).await?;
    Ok(Sender::Agent(agent.map(Box::new)))
}

/// A device's token is valid only as a bearer token.
async fn identify_device(check: &Check<'_>) -> Result<Sender> {
    check_is_only_credential(check.request)?;
    let token = authenticate::read_token(check.request).unwrap_or_default();
    let flow = &check.context.identity.device_flow;
    let device = flow.find_device(token, check.occasion.extends_session());
    Ok(Sender::Device(device.await?.map(Box::new)))
}

async fn identify_key(context: &WebContext, request: &Request) -> Result<Sender> {
    let keys: Vec<String> = secrets::list_keys(request).take(2).collect();
    let ([secret], false) = (keys.as_slice(), authenticate::has_sojourn_token(request)) else {
        return Err(several_credentials());
    };
    let key = context.identity.keys.find_key(secret).await?;
    Ok(Sender::Key(key.map(Box::new)))
}

fn check_is_only_credential(request: &Request) -> Result<()> {
    let values = secrets::list_header_values(request).filter(|it| !it.is_empty());
    if values.count() > 1 {
        return Err(several_credentials());
    }
    Ok(())
}

fn several_credentials() -> Error {
    Error::BadRequest("The request has more than one key or token.".into())
}

/// Identifies a person by an access token or by cookies. An invalid token identifies no user, even
/// if the request has valid cookies.
///
/// `host` is the host whose own cookie is valid, too.
pub(super) async fn identify_person(
    context: &WebContext,
    request: &Request,
    host: Option<&str>,
    occasion: Occasion,
) -> Result<Person> {
    let (user, credential, session) = if authenticate::has_sojourn_token(request) {
        match Box::pin(authenticate::verify_token(
            context,
            request,
            Scopes::PROFILE,
        ))
        .await
        {
            Err(Error::InvalidToken | Error::TokenNeedsFactor) => (None, Credential::None, None),
            user => (user?, Credential::AccessToken, None),
        }
    } else {
        let visitor = match host {
            // boxed, so that requests with the session cookie do not pay for its size
            Some(host) if other_domains::has_host_cookie(request, &context.settings, host) => {
                Box::pin(other_domains::identify_visitor(
                    context, request, host, occasion,
                ))
                .await?
            }
            _ if !occasion.extends_session() => {
                let cookies = request.cookies(&context.settings);
                Box::pin(context.identity.sessions.peek_visitor(&cookies)).await?
            }
            _ => context.identify_for_service(request).await?,
        };
        match (visitor.user, visitor.claimed_user) {
            (Some(user), _) => (Some(user), Credential::Session, visitor.session),
            (None, Some(user)) => (Some(user), Credential::AppSession, None),
            (None, None) => (None, Credential::None, None),
        }
    };
    let authentication = session.map(|session| session.meta().authentication());
    Ok(Person {
        user,
        credential,
        authentication,
    })
}
