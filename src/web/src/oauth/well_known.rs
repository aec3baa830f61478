//! Well-known: addresses below `/.well-known` at which programs look for this server's services.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::error::{Error, Result};

use super::client;
use crate::account::paths::SECURITY_PATH;
use crate::server::form::Form;
use crate::server::response;
use crate::{HttpResponse, Request, WebContext};

/// The same metadata as for OpenID Connect, where plain OAuth clients look for it (RFC 8414).
#[utoipa::path(get, path = "/.well-known/oauth-authorization-server", tag = "openid", operation_id = "getAuthorizationServer", responses(
    (status = 200, description = "the provider's metadata", body = serde_json::Value),
))]
pub async fn authorization_server(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    client::configuration(context, request).await
}

/// Names the issuer for an email address, for Tailscale among others (RFC 7033).
#[utoipa::path(get, path = "/.well-known/webfinger", tag = "openid", operation_id = "getWebfinger",
    params(("resource" = String, Query, description = "any address, such as `acct:ada@example.com`")),
    responses(
        (status = 200, description = "a link to the issuer", body = serde_json::Value, content_type = "application/jrd+json"),
        (status = 400, description = "the parameter `resource` is missing"),
    ))]
pub async fn webfinger(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    // RFC 7033, 4.3; there is only one link, so the filter is ignored
    let query = Form::parse_with_repeatable(request.query.as_bytes(), &["rel"])?;
    let resource = query.raw("resource");
    if resource.is_empty() {
        return Err(Error::BadRequest(
            "The parameter resource is missing.".into(),
        ));
    }
    let mut response = response::json(StatusCode::OK, &context.identity.oauth.webfinger(resource))?;
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/jrd+json"),
    );
    Ok(response)
}

/// `GET /.well-known/change-password`: where password managers send people.
pub async fn change_password(_context: &WebContext, _request: &Request) -> Result<HttpResponse> {
    response::redirect(SECURITY_PATH)
}
