//! Assets: the files that pages load: style sheet, script, icon and logos. All are in memory.
//!
//! Their addresses contain a hash of the content, so browsers may cache them forever.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use bytes::Bytes;
use hyper::StatusCode;
use hyper::header::{self, HeaderMap, HeaderValue};
use sha2::{Digest as _, Sha256};
use sojourn_base::config::LogoSource;
use sojourn_base::error::{Error, ObjectKind, Result};

use crate::server::response;
use crate::{HttpResponse, Request, WebContext};

/// Cache time of an address that names its content, seconds: one year.
const VERSIONED_MAX_AGE_SECS: u32 = 31_536_000;
/// Cache time of any other address, seconds. During an upgrade, another node may have sent another
/// version.
const UNVERSIONED_MAX_AGE_SECS: u32 = 60;

pub static STYLESHEET: &str = include_str!("../../../../templates/layout/style.css");
pub static FAVICON: &str = include_str!("../../../../templates/layout/favicon.svg");
pub static SCRIPT: &str = include_str!("../../../../templates/layout/app.js");

static SCRIPT_ASSET: LazyLock<Asset> =
    LazyLock::new(|| Asset::new("text/javascript; charset=utf-8", SCRIPT));
static SCRIPT_HREF: LazyLock<String> = LazyLock::new(|| SCRIPT_ASSET.href("/app.js"));

/// For a logo that a browser opens as a page: an SVG file may contain styles and images, but must
/// not run scripts.
const LOGO_POLICY: HeaderValue = HeaderValue::from_static(
    "default-src 'none'; style-src 'unsafe-inline'; img-src data:; font-src data:; form-action 'none'; \
     frame-ancestors 'none'; base-uri 'none'; sandbox",
);

/// The address of the script, with the version of its content.
pub fn script_href() -> &'static str {
    &SCRIPT_HREF
}

/// `GET /style.css`
pub async fn serve_stylesheet(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    context.settings.branding.stylesheet.serve(request)
}

/// `GET /app.js`
pub async fn serve_script(_context: &WebContext, request: &Request) -> Result<HttpResponse> {
    SCRIPT_ASSET.serve(request)
}

/// `GET /favicon.svg`
pub async fn serve_favicon(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    context.settings.branding.icon.serve(request)
}

/// `GET /assets/logo`. The page "Not allowed" shows it at the origin of a service.
pub async fn serve_logo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    serve_logo_asset(context.settings.branding.logo.as_ref(), request)
        .map(response::allow_embedding)
}

/// `GET /assets/logo-dark`
pub async fn serve_dark_logo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    serve_logo_asset(context.settings.branding.logo_dark.as_ref(), request)
        .map(response::allow_embedding)
}

/// `GET /assets/apps/{version}`: the logo of an app. Its address does not tell which apps there are.
pub async fn serve_app_logo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let mut logos = context
        .settings
        .apps
        .iter()
        .filter_map(|app| app.logo.as_deref());
    let logo = logos.find(|logo| logo.version == request.param("version"));
    serve_logo_asset(logo, request)
}

fn serve_logo_asset(logo: Option<&Asset>, request: &Request) -> Result<HttpResponse> {
    let mut response = logo
        .ok_or(Error::NotFound(ObjectKind::Logo))?
        .serve(request)?;
    response
        .headers_mut()
        .insert(header::CONTENT_SECURITY_POLICY, LOGO_POLICY);
    Ok(response)
}

/// A file that pages load.
#[derive(Debug)]
pub struct Asset {
    content_type: &'static str,
    content: Bytes,
    /// 72 bits of the content's hash, enough to distinguish versions.
    version: String,
}

impl Asset {
    pub fn new(content_type: &'static str, content: impl Into<Bytes>) -> Self {
        let content = content.into();
        let version = BASE64_URL_SAFE_NO_PAD.encode(&Sha256::digest(&content)[..9]);
        Self {
            content_type,
            content,
            version,
        }
    }

    /// `None` if the logo cannot be read; `config` has warned of it.
    pub fn of_logo(source: &LogoSource) -> Option<Self> {
        let logo = source.load().ok()?;
        Some(Self::new(logo.content_type, logo.content))
    }

    /// The address of an app's logo.
    pub fn app_logo_href(&self) -> String {
        self.href(&format!("/assets/apps/{}", self.version))
    }

    /// The address of the file at `path`, with the version of its content.
    pub fn href(&self, path: &str) -> String {
        format!("{path}?v={}", self.version)
    }

    /// The file, or 304 if the browser has it.
    ///
    /// # Errors
    /// `Internal` if the version cannot be written in a header.
    pub fn serve(&self, request: &Request) -> Result<HttpResponse> {
        let is_versioned = request.query.strip_prefix("v=") == Some(self.version.as_str());
        let max_age_secs = if is_versioned {
            VERSIONED_MAX_AGE_SECS
        } else {
            UNVERSIONED_MAX_AGE_SECS
        };
        let mut response = response::asset(self.content_type, self.content.clone(), max_age_secs);
        if is_cached_by_browser(&request.headers, &self.version) {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            response.body_mut().clear();
        }
        let etag = HeaderValue::from_bytes(format!("\"{}\"", self.version).as_bytes())
            .map_err(|e| Error::internal("cannot write the version as a header", e))?;
        response.headers_mut().insert(header::ETAG, etag);
        Ok(response)
    }
}

/// Whether the browser has this version already (RFC 9110, section 13.1.2).
fn is_cached_by_browser(headers: &HeaderMap, tag: &str) -> bool {
    let sent = headers
        .get_all(header::IF_NONE_MATCH)
        .iter()
        .filter_map(|value| value.to_str().ok());
    sent.flat_map(|value| value.split(','))
        .any(|one| one.trim().trim_start_matches("W/").trim_matches('"') == tag)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_browser::plain;

    fn script(headers: HeaderMap, query: &str) -> HttpResponse {
        let request = Request {
            headers,
            query: query.to_owned(),
            ..plain()
        };
        SCRIPT_ASSET.serve(&request).expect("serve the script")
    }

    #[test]
    fn only_versioned_address_is_cached_for_long() {
        let (_, named) = script_href()
            .split_once('?')
            .expect("split the address at its query");
        for (query, seconds) in [
            (named, VERSIONED_MAX_AGE_SECS),
            ("", UNVERSIONED_MAX_AGE_SECS),
            ("v=another", UNVERSIONED_MAX_AGE_SECS),
        ] {
            let response = script(HeaderMap::new(), query);
            assert_eq!(
                response.headers()[header::CACHE_CONTROL],
                format!("public, max-age={seconds}"),
                "{query:?}"
            );
            assert_eq!(response.body(), SCRIPT);
        }
    }

    #[test]
    fn cached_asset_is_not_sent_again() {
        let etag = script(HeaderMap::new(), "").headers()[header::ETAG].clone();
        let has = |value: HeaderValue| HeaderMap::from_iter([(header::IF_NONE_MATCH, value)]);
        let response = script(has(etag.clone()), "");
        assert_eq!(
            (response.status(), response.body().len()),
            (StatusCode::NOT_MODIFIED, 0)
        );
        assert_eq!(response.headers()[header::ETAG], etag);
        assert_eq!(
            script(has(HeaderValue::from_static("\"older\"")), "").status(),
            StatusCode::OK
        );
    }

    #[test]
    fn assets_load_nothing() {
        assert!(!STYLESHEET.contains("url(") && !STYLESHEET.contains("@import"));
        assert!(!FAVICON.contains("href") && !FAVICON.contains("script"));
        assert!(
            ["import ", "import(", "http:", "https:"]
                .iter()
                .all(|load| !SCRIPT.contains(load))
        );
    }
}
