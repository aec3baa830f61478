//! Sent headers: those that say what a request asks for, collected in one pass.
//!
//! Method overrides have many spellings, so a check must read every name anyway. Looking the others
//! up would hash each of their names.

use hyper::header::HeaderMap;
use sojourn_access::{ClientHeaders, is_same_host};

use super::client_headers::is_spelling_of;
use super::proxy_headers::{AmbiguousRequest, SingleHeader, split_url};

const METHOD_OVERRIDE_HEADERS: [&str; 3] = [
    "x-http-method-override",
    "x-http-method",
    "x-method-override",
];

#[derive(Default)]
pub(super) struct SentHeaders<'r> {
    pub host: SingleHeader<'r>,
    pub original_url: SingleHeader<'r>,
    pub original_uri: SingleHeader<'r>,
    pub original_method: SingleHeader<'r>,
    pub forwarded_host: SingleHeader<'r>,
    pub forwarded_uri: SingleHeader<'r>,
    pub forwarded_method: SingleHeader<'r>,
    opens_websocket: bool,
    destination: SingleHeader<'r>,
    method_overrides: Vec<&'r [u8]>,
}

impl<'r> SentHeaders<'r> {
    pub fn collect(headers: &'r HeaderMap) -> Self {
        let mut sent = Self::default();
        for (name, value) in headers {
            match name.as_str() {
                "host" => sent.host.add(name, value),
                "x-original-url" => sent.original_url.add(name, value),
                "x-original-uri" => sent.original_uri.add(name, value),
                "x-original-method" => sent.original_method.add(name, value),
                "x-forwarded-host" => sent.forwarded_host.add(name, value),
                "x-forwarded-uri" => sent.forwarded_uri.add(name, value),
                "x-forwarded-method" => sent.forwarded_method.add(name, value),
                "destination" => sent.destination.add(name, value),
                // proxies remove `Upgrade` from their checks
                "sec-websocket-key" | "sec-websocket-version" => sent.opens_websocket = true,
                name if is_method_override(name) => sent.method_overrides.push(value.as_bytes()),
                _ => {}
            }
        }
        sent
    }

    /// The headers that add to the meaning of a request to `host`, which is as sent.
    ///
    /// # Errors
    /// Which value cannot be parsed.
    pub fn into_client_headers(self, host: &str) -> Result<ClientHeaders<'r>, AmbiguousRequest> {
        Ok(ClientHeaders {
            destination: self.read_destination_path(host)?,
            method_overrides: self.method_overrides,
            opens_websocket: self.opens_websocket,
        })
    }

    /// The path to which WebDAV writes. Some services ignore its host, so that must be the request's
    /// own.
    fn read_destination_path(&self, host: &str) -> Result<Option<&'r str>, AmbiguousRequest> {
        let Some(destination) = self.destination.read()? else {
            return Ok(None);
        };
        // two slashes begin a host
        if destination.starts_with('/') && !destination.starts_with("//") {
            return Ok(Some(destination));
        }
        let url = split_url(destination).filter(|url| is_same_host(url.host, host));
        url.map(|url| Some(url.uri)).ok_or_else(|| {
            AmbiguousRequest::new("Destination must be a path or a URL on the same host.")
        })
    }
}

fn is_method_override(name: &str) -> bool {
    METHOD_OVERRIDE_HEADERS
        .iter()
        .any(|known| is_spelling_of(name.as_bytes(), known))
}
