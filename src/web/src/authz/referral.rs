//! Referral: sends a person to the page that asks for a sign-in, a second factor or a re-authentication.
//!
//! A link is redirected. A form gets a page with a link instead, which says that nothing was saved.
//! On a host with a cookie of its own, both begin the steps of `other_domains`.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::{LINK_BYTES_MAX, SHORT_LINK_BYTES_MAX};
use sojourn_base::text::{Text, text};

use super::check::Check;
use super::dialect::ProxyDialect;
use super::other_domains::{Binding, needs_ticket};
use super::{client_headers, denied_page};
use crate::server::problem::INVALID_TOKEN_CHALLENGE;
use crate::server::{authenticate, response};
use crate::signin::enter_link::enter_path;
use crate::signin::redirect::{external_sign_in_url, fit_link, sign_in_path, validate_redirect};
use crate::url_origin::origin_of;
use crate::{HttpResponse, ProblemDetails, WebSettings};

/// What a person lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Missing {
    SignIn,
    Authentication(Demand),
}

/// Refers the client to the page for what is missing, in the form that the proxy understands.
pub(super) fn refer(check: &Check<'_>, missing: Missing) -> Result<HttpResponse> {
    let mut response = refer_in_dialect(check, missing)?;
    if authenticate::has_sojourn_token(check.request) {
        let headers = response.headers_mut();
        headers.insert(header::WWW_AUTHENTICATE, INVALID_TOKEN_CHALLENGE.clone());
    }
    Ok(response)
}

fn refer_in_dialect(check: &Check<'_>, missing: Missing) -> Result<HttpResponse> {
    let Check {
        context, request, ..
    } = *check;
    let settings = &context.settings;
    let url = check.return_url();
    // also for a session that lacks a step: the host cookie may name an earlier one, which `/enter`
    // cannot renew
    let binding = needs_ticket(context, &url).then(|| Binding::of(request, settings));
    let own_path = |bytes_max| missing.path(settings, &url, binding.as_ref(), bytes_max);
    let own_url = |bytes_max| format!("{}{}", settings.public_url, own_path(bytes_max));
    let unauthorized = || ProblemDetails::new(StatusCode::UNAUTHORIZED, missing.detail()).to_json();
    let for_nginx = || with_location(unauthorized(), &own_url(SHORT_LINK_BYTES_MAX));
    let response = match check.dialect {
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => for_nginx()?,
        _ if !client_headers::is_browser(request) => return Ok(unauthorized()),
        _ if !check.original.is_link() => {
            let page = missing.form_page(own_path(LINK_BYTES_MAX));
            let language = request.language(settings, None);
            denied_page::page_response(settings, language, StatusCode::UNAUTHORIZED, &page)
        }
        ProxyDialect::ForwardAuth => redirect(&own_url(LINK_BYTES_MAX))?,
        // without `rd`, the proxy is nginx, which understands no redirect
        ProxyDialect::Verify => match (requested_sign_in_page(check, &url), missing) {
            (None, Missing::SignIn) => return Ok(unauthorized()),
            (None, Missing::Authentication(_)) => for_nginx()?,
            (Some(page), Missing::SignIn) if origin_of(&page) != settings.origin() => {
                redirect(&page)?
            }
            (Some(_), _) => redirect(&own_url(SHORT_LINK_BYTES_MAX))?,
        },
    };
    match binding {
        Some(binding) => binding.keep(response, settings),
        None => Ok(response),
    }
}

impl Missing {
    /// Path and query of our page that asks for it, and then returns to `url`.
    pub fn path(
        self,
        settings: &WebSettings,
        url: &str,
        binding: Option<&Binding>,
        link_bytes_max: usize,
    ) -> String {
        let demand = match self {
            // the sign-in page says if the URL is too long to return to
            Self::SignIn if binding.is_none() || url.len() > link_bytes_max => {
                return sign_in_path(settings, url, link_bytes_max);
            }
            Self::SignIn => Demand::default(),
            Self::Authentication(demand) => demand,
        };
        let next = validate_redirect(fit_link(url, link_bytes_max), settings);
        let path = enter_path(&next.unwrap_or_default(), demand);
        match binding {
            Some(binding) => binding.add_to(&path),
            None => path,
        }
    }

    fn detail(self) -> Text {
        match self {
            Self::SignIn => "Not signed in.".into(),
            Self::Authentication(_) => text!("proxy-proof-required"),
        }
    }

    fn form_page(self, path: String) -> denied_page::AccessDeniedPage {
        match self {
            Self::SignIn => denied_page::form_not_sent(path),
            Self::Authentication(_) => denied_page::form_needs_step_up(path),
        }
    }
}

/// The sign-in page that the proxy names. It may be another server's on an allowed domain.
pub(super) fn requested_sign_in_page(check: &Check<'_>, url: &str) -> Option<String> {
    let queries = check.request.parse_query().ok()?;
    let rd = queries.text("rd").ok().filter(|rd| !rd.is_empty())?;
    Some(external_sign_in_url(&check.context.settings, rd, url))
}

/// `url` must be absolute: Traefik resolves a path against the address of this node.
pub(super) fn redirect(url: &str) -> Result<HttpResponse> {
    with_location(response::empty(StatusCode::FOUND), url)
}

pub(super) fn with_location(mut response: HttpResponse, url: &str) -> Result<HttpResponse> {
    let location = HeaderValue::from_bytes(url.as_bytes())
        .map_err(|e| Error::internal("cannot write a URL as a header", e))?;
    response.headers_mut().insert(header::LOCATION, location);
    Ok(response)
}
