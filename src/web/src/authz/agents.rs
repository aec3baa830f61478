//! Agents: forward auth for AI agents, and the challenge that tells them where to get a token.
//!
//! An agent's token is valid only as a bearer token, and only for its resource. Anywhere else the
//! request is refused, even for a public page, because that proxy may pass the token on to its service.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::error::Result;
use sojourn_identity::access::{AccessDecision, Subject};
use sojourn_identity::{AGENT_TOKEN_PREFIX, AgentResource, Event, ValidAgent};

use super::keys::{KEY_HEADER, find_any_secret, has_key};
use super::original_request::OriginalRequest;
use super::proxy_headers::AmbiguousRequest;
use super::{ProxyDialect, allow_access, allowed_users, refuse_ambiguous, signed_identity};
use crate::oauth::agents::METADATA_PATH;
use crate::server::authenticate::{has_token as has_bearer_token, read_token};
use crate::server::problem::INVALID_TOKEN_CHALLENGE;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

/// Whether the request has an agent's token in any form, valid or not.
pub(super) fn has_token(request: &Request) -> bool {
    let is_of_agent = |secret: &str| secret.starts_with(AGENT_TOKEN_PREFIX);
    let mut secrets = list_credentials(request).filter_map(find_any_secret);
    read_token(request).is_some_and(is_of_agent) || secrets.any(|it| is_of_agent(&it))
}

fn list_credentials(request: &Request) -> impl Iterator<Item = &HeaderValue> {
    let own = request.headers.get_all(KEY_HEADER).iter();
    own.chain(request.headers.get_all(header::AUTHORIZATION))
}

/// Answers a request that has an agent's token.
pub(super) async fn answer(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    if list_credentials(request)
        .filter(|it| !it.is_empty())
        .count()
        > 1
    {
        let ambiguous = AmbiguousRequest::new("The request has more than one key or token.");
        return Ok(refuse_ambiguous(context, request, ambiguous));
    }
    let identity = &context.identity;
    let token = read_token(request).unwrap_or_default();
    let agent = identity.agents.find_agent(token).await?;
    let targets = || original.implied_targets.iter().chain([&original.target]);
    let Some(agent) = agent.filter(|agent| targets().all(|target| agent.covers(target))) else {
        let detail = "The token is invalid, revoked or expired, or it is for another resource.";
        let mut response = ProblemDetails::new(StatusCode::UNAUTHORIZED, detail).to_json();
        let headers = response.headers_mut();
        headers.insert(header::WWW_AUTHENTICATE, INVALID_TOKEN_CHALLENGE.clone());
        return Ok(response);
    };
    let host = original.target.host();
    Ok(match decide(context, request, original, dialect, &agent) {
        AccessDecision::Pass => {
            let mut response = allow_access(context, original, Some(&agent.user), dialect);
            if identity.access.signs(host) {
                let client_id = Some(agent.client_id.as_str());
                let signed = signed_identity::add_token(
                    context,
                    &mut response,
                    &agent.user,
                    host,
                    client_id,
                );
                Box::pin(signed).await?;
            }
            identity
                .agents
                .note_use(&agent, host, request.client_address);
            response
        }
        AccessDecision::PassAnonymous => allow_access(context, original, None, dialect),
        AccessDecision::Ambiguous(part) => refuse_ambiguous(context, request, part.into()),
        verdict => {
            let event = Event::ForwardAuthDenied {
                user: Some(&agent.user.id),
                host,
                verdict,
                address: request.client_address,
                token: Some(&agent.handle),
            };
            identity.security_log.report_limited(event, "proxy");
            let detail = "The access rules refuse this user, or their agents.";
            ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json()
        }
    })
}

fn decide(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
    agent: &ValidAgent,
) -> AccessDecision {
    if dialect == ProxyDialect::OAuth2 && !allowed_users::allows(&request.query, &agent.user) {
        return AccessDecision::Forbidden;
    }
    let subject = Subject {
        user: Some(&agent.user),
        credential: agent.credential,
        authentication: None,
        address: request.address_for_rules(&context.settings.trusted_proxies),
        now: context.identity.now(),
    };
    let decide = |target| context.identity.access.decide(&subject.opening(target));
    let implied = original.implied_targets.iter().map(decide);
    implied.fold(decide(&original.target), Ord::max)
}

/// Names the resource metadata in a 401 for a target that accepts agents (RFC 9728, 5.1). It replaces
/// other challenges, because clients read only the first.
pub(super) fn add_challenge(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    response: &mut HttpResponse,
) {
    if response.status() != StatusCode::UNAUTHORIZED
        || !context.identity.agents.accepts_agents(&original.target)
    {
        return;
    }
    let url = original.url(&context.settings);
    let url = url.split_once('?').map_or(&*url, |(start, _)| start);
    // this also excludes quotes
    if AgentResource::parse(url).is_none() {
        return;
    }
    let error = if has_bearer_token(request) || has_key(request) {
        ", error=\"invalid_token\""
    } else {
        ""
    };
    let origin = context.settings.origin();
    let resource = url.replacen("://", "/", 1);
    let challenge =
        format!("Bearer resource_metadata=\"{origin}{METADATA_PATH}/{resource}\"{error}");
    if let Ok(challenge) = HeaderValue::from_str(&challenge) {
        response
            .headers_mut()
            .insert(header::WWW_AUTHENTICATE, challenge);
    }
}
