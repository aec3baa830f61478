//! oauth2-proxy: the paths besides the check to which the settings and links of its users lead.
//!
//! Proxies serve these paths on the host of the service. Our pages and the account cookie work only
//! at `public_url`, so browsers are sent there. Any client can write the headers that name the page
//! to return to. They are worth as much as `next` in a link, and are validated like it.

use hyper::StatusCode;
use hyper::header::{self, HeaderName, HeaderValue};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use utoipa::ToSchema;

use super::answer::WAITS_FOR_APPROVAL;
use super::check::Occasion;
use super::credentials::identify_person;
use super::denied_page;
use super::original_request::{FORWARDED_HOST, FORWARDED_URI};
use super::proxy_headers::split_url;
use crate::server::response;
use crate::signin::redirect::{next_query, sign_in_path, validate_redirect};
use crate::{HttpResponse, Request, WebContext, WebSettings};

const REDIRECT: HeaderName = HeaderName::from_static("x-auth-request-redirect");

/// `GET /oauth2/start` and `GET /oauth2/sign_in`. Query: `rd` (the page after sign-in).
///
/// The redirect is also a page that continues by itself: the `error_page` of nginx and the `errors`
/// of Traefik send it with the status 401 or 403, with which browsers ignore `Location`.
pub async fn sign_in(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let settings = &context.settings;
    let target = return_url(settings, request);
    let path = sign_in_path(settings, &target, limits::LINK_BYTES_MAX);
    let url = format!("{}{path}", settings.public_url);
    let to_header = |text: &str| {
        HeaderValue::from_bytes(text.as_bytes())
            .map_err(|e| Error::internal("cannot write a redirect", e))
    };
    let page = denied_page::sign_in_required(path);
    let mut response = denied_page::page_response(
        settings,
        request.language(settings, None),
        StatusCode::FOUND,
        &page,
    );
    let headers = response.headers_mut();
    headers.insert(header::LOCATION, to_header(&url)?);
    headers.insert(header::REFRESH, to_header(&format!("0;url={url}"))?);
    Ok(response)
}

/// `GET /oauth2/sign_out`. Query: `rd` (the page afterwards). Leads to the question, because any
/// site can make a browser send this request.
pub async fn sign_out(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let settings = &context.settings;
    let next = validate_redirect(&return_url(settings, request), settings).unwrap_or_default();
    let query = next_query(&next);
    response::redirect(&format!("{}/logout{query}", settings.public_url))
}

/// Who is signed in, with the members that oauth2-proxy has.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProxyUserBody {
    /// As in `Remote-User`.
    user: String,
    /// Empty unless it is verified.
    email: String,
    groups: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    preferred_username: Option<String>,
}

/// Who is signed in, like the endpoint of the same name in oauth2-proxy.
#[utoipa::path(get, path = "/oauth2/userinfo", tag = "proxies", operation_id = "oauth2Userinfo", security(("session" = []), ("token" = ["profile"])), responses(
    (status = 200, description = "signed in", body = ProxyUserBody),
    (status = 403, description = "the account waits for approval"),
))]
pub async fn userinfo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let user = identify_person(context, request, None, Occasion::Request)
        .await?
        .user;
    let user = user.ok_or(Error::NotSignedIn)?;
    if !user.approved {
        return Err(Error::Forbidden(WAITS_FOR_APPROVAL.into()));
    }
    let headers = &context.settings.identity_headers;
    let chosen = context
        .identity
        .access
        .choose_groups(requested_host(request), &user);
    let body = ProxyUserBody {
        user: headers.remote_user(&user).to_owned(),
        email: if user.verified {
            user.email.clone()
        } else {
            String::new()
        },
        groups: chosen.unwrap_or_else(|| user.groups.clone()),
        preferred_username: headers
            .uses_usernames()
            .then(|| headers.remote_user(&user).to_owned()),
    };
    response::json(StatusCode::OK, &body)
}

/// The host that the browser asked for.
fn requested_host(request: &Request) -> &str {
    let forwarded = request.header(FORWARDED_HOST);
    forwarded
        .or(request.header(header::HOST))
        .unwrap_or_default()
}

/// The page to return to, not yet validated. A path belongs to the host that the browser asked for.
fn return_url(settings: &WebSettings, request: &Request) -> String {
    let from_headers = || request.header(REDIRECT).or(request.header(FORWARDED_URI));
    let target = read_rd(request).or_else(|| from_headers().map(str::to_owned));
    let target = target.unwrap_or_default();
    let (host, uri) = match split_url(&target) {
        Some(url) => (url.host, url.uri),
        None => (requested_host(request), target.as_str()),
    };
    // a return to one of these paths would go round in circles
    let is_page = uri.starts_with('/') && !uri.starts_with("/oauth2/");
    let uri = if is_page { uri } else { "/" };
    let is_https = settings.is_https || request.is_https || target.starts_with("https:");
    let scheme = if is_https { "https" } else { "http" };
    format!("{scheme}://{host}{uri}")
}

/// The parameter `rd`. nginx cannot encode it, so after a plain address the rest of the query
/// belongs to that address.
fn read_rd(request: &Request) -> Option<String> {
    let is_plain =
        |rd: &&str| rd.starts_with('/') || split_url(rd).is_some_and(|url| !url.host.contains('%'));
    if let Some(rd) = request.query.strip_prefix("rd=").filter(is_plain) {
        return Some(rd.to_owned());
    }
    let queries = request.parse_query().ok()?;
    let rd = queries.text("rd").ok()?;
    (!rd.is_empty()).then(|| rd.to_owned())
}
