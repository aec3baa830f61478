//! Conditions: the answer of forward auth to a session that lacks a second factor or a recent authentication.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;

use super::original_request::OriginalRequest;
use super::other_domains::{Binding, needs_ticket};
use super::{ProxyDialect, denied_page, is_browser};
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::signin::redirect::{fit_link, validate_redirect};
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

/// How a person must have authenticated for a request, and for all that it implies.
fn find_demand(context: &WebContext, original: &OriginalRequest<'_>) -> Demand {
    let targets = original.implied_targets.iter().chain([&original.target]);
    let demands = targets.map(|target| context.identity.access.demand(target));
    demands.fold(Demand::default(), Demand::and)
}

/// Refers the client to `/enter`, in the form that the proxy understands.
pub(super) fn request_proof(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let url = original.return_url(request.header(header::REFERER), settings);
    let link_bytes_max = match dialect {
        ProxyDialect::ForwardAuth => limits::LINK_BYTES_MAX,
        _ => limits::SHORT_LINK_BYTES_MAX,
    };
    let next = validate_redirect(fit_link(&url, link_bytes_max), settings);
    let mut path = enter_path(&next.unwrap_or_default(), find_demand(context, original));
    // the host cookie may name an earlier session of this browser, which `/enter` cannot renew
    let binding = needs_ticket(context, original).then(|| Binding::of(request, settings));
    if let Some(binding) = binding.as_ref().filter(|_| original.is_link()) {
        path = binding.add_to(&path);
    }
    let unauthorized =
        || ProblemDetails::new(StatusCode::UNAUTHORIZED, text!("proxy-proof-required")).to_json();
    let mut response = match dialect {
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => unauthorized(),
        _ if !is_browser(request) => return Ok(unauthorized()),
        _ if !original.is_link() => {
            let page = denied_page::form_needs_proof(path);
            let (language, status) = (request.language(settings, None), StatusCode::UNAUTHORIZED);
            return Ok(denied_page::page_response(
                settings, language, status, &page,
            ));
        }
        // without `rd`, the proxy is nginx, which understands no redirect
        ProxyDialect::Verify if !request.parse_query().is_ok_and(|it| it.has_field("rd")) => {
            unauthorized()
        }
        ProxyDialect::ForwardAuth | ProxyDialect::Verify => response::empty(StatusCode::FOUND),
    };
    let location = HeaderValue::try_from(format!("{}{path}", settings.public_url))
        .map_err(|e| Error::internal("cannot write a redirect", e))?;
    response.headers_mut().insert(header::LOCATION, location);
    match binding {
        Some(binding) => binding.keep(response, settings),
        None => Ok(response),
    }
}
