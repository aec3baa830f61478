//! Agents: the endpoints at which AI agents find this server and register.
//!
//! The metadata of `https://tools.example.com/mcp` is at `…/https/tools.example.com/mcp` on this
//! host, which the challenge of forward auth names. Clients that ignore the challenge ask the
//! service's host for `…/mcp`, and its proxy passes that on. Clients follow no redirect to another
//! origin there.

use hyper::{Method, StatusCode, header};
use serde_json::Value;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::{AgentRegistration, OauthError};
use utoipa::ToSchema;

use super::client::{OauthErrorBody, error_response};
use crate::authz::original_request::FORWARDED_HOST;
use crate::server::request::is_trusted_proxy;
use crate::server::response;
use crate::{HttpResponse, Request, WebContext};

pub(crate) const METADATA_PATH: &str = "/.well-known/oauth-protected-resource";

/// Names this server as the authorization server of a service that accepts AI agents (RFC 9728).
#[utoipa::path(get, path = "/.well-known/oauth-protected-resource/{resource}", tag = "openid", operation_id = "getResourceMetadata",
    params(("resource" = String, Path, description = "scheme, host and path, such as `https/tools.example.com/mcp`; or only the path, if a trusted proxy names the host")),
    responses(
        (status = 200, description = "the resource's metadata", body = serde_json::Value),
        (status = 404, description = "the access rule for this URL lacks `agents`"),
    ))]
pub async fn resource_metadata(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let rest = request.path.strip_prefix(METADATA_PATH).unwrap_or_default();
    let metadata = find_named(context, rest).or_else(|| find_proxied(context, request, rest));
    response::json(
        StatusCode::OK,
        &metadata.ok_or(Error::NotFound(ObjectKind::Resource))?,
    )
}

/// The same for a service at the root of the host that a trusted proxy names.
#[utoipa::path(get, path = "/.well-known/oauth-protected-resource", tag = "openid", operation_id = "getHostMetadata", responses(
    (status = 200, description = "the resource's metadata", body = serde_json::Value),
    (status = 404, description = "the access rule for this host lacks `agents`"),
))]
pub async fn host_metadata(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    resource_metadata(context, request).await
}

fn find_named(context: &WebContext, rest: &str) -> Option<Value> {
    let (scheme, place) = rest.strip_prefix('/')?.split_once('/')?;
    let url = format!("{scheme}://{place}");
    context.identity.agents.resource_metadata(&url)
}

fn find_proxied(context: &WebContext, request: &Request, path: &str) -> Option<Value> {
    let settings = &context.settings;
    if !is_trusted_proxy(request.peer_address, &settings.trusted_proxies) {
        return None;
    }
    let host = request
        .header(FORWARDED_HOST)
        .or_else(|| request.header(header::HOST))?;
    find_on_host(context, request, host, path)
}

fn find_on_host(context: &WebContext, request: &Request, host: &str, path: &str) -> Option<Value> {
    let is_https = context.settings.is_https || request.is_https;
    let url = format!("{}://{host}{path}", if is_https { "https" } else { "http" });
    context.identity.agents.resource_metadata(&url)
}

/// The answer on a host of the built-in proxy, if the request asks for the metadata of a resource that
/// accepts agents. `None` leaves the path to the service.
pub(crate) fn answer_on_proxied_host(
    context: &WebContext,
    request: &Request,
) -> Option<HttpResponse> {
    let rest = request.path.strip_prefix(METADATA_PATH);
    let path = rest.filter(|rest| rest.is_empty() || rest.starts_with('/'))?;
    let metadata = find_on_host(context, request, request.header(header::HOST)?, path)?;
    let mut response = match request.method {
        Method::GET | Method::HEAD => response::json(StatusCode::OK, &metadata).ok()?,
        Method::OPTIONS => response::no_content(),
        _ => return None,
    };
    response::add_cors_headers(response.headers_mut());
    Some(response)
}

/// Registers an AI agent (RFC 7591). Nothing is stored.
#[utoipa::path(post, path = "/oauth/register", tag = "openid", operation_id = "registerAgent",
    request_body = RegistrationBody,
    responses(
        (status = 201, description = "the client ID", body = AgentRegistration),
        (status = 400, description = "the request is invalid", body = OauthErrorBody),
        (status = 404, description = "no access rule has `agents`"),
    ))]
pub async fn register(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    match context.identity.agents.register(&request.body) {
        Ok(registration) => response::json(StatusCode::CREATED, &registration),
        Err(OauthError::Failed(error)) => Err(error),
        Err(refused) => Ok(error_response(refused, "/oauth/register")),
    }
}

/// What an agent says about itself. Other members are ignored.
#[derive(ToSchema)]
pub struct RegistrationBody {
    /// 1 to 8 callbacks.
    pub redirect_uris: Vec<String>,
    /// Shown to users, and cut to 64 bytes.
    pub client_name: Option<String>,
}
