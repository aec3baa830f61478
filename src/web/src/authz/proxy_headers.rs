//! Proxy headers: reads single headers and URLs from a reverse proxy, and rejects ambiguous ones.

use hyper::header::{HeaderName, HeaderValue};
use sojourn_access::Ambiguity;
use sojourn_base::text::{Text, text};

/// Why the original request cannot be determined.
#[derive(Debug)]
pub struct AmbiguousRequest {
    pub reason: Text,
}

impl AmbiguousRequest {
    pub fn new(reason: impl Into<Text>) -> Self {
        Self {
            reason: reason.into(),
        }
    }

    pub(super) fn duplicate_header(name: &HeaderName) -> Self {
        Self::new(format!(
            "{name} was sent more than once. The proxy must replace the header of the client."
        ))
    }

    pub(super) fn conflicting_headers(what: &str) -> Self {
        Self::new(format!(
            "The headers of the proxy disagree about {what}. The proxy must replace the headers of the client."
        ))
    }

    pub(super) fn unreadable_header(name: &HeaderName) -> Self {
        Self::new(format!("{name} has an invalid value."))
    }
}

impl From<Ambiguity> for AmbiguousRequest {
    fn from(ambiguous: Ambiguity) -> Self {
        Self::new(match ambiguous {
            Ambiguity::Host => text!("proxy-ambiguous-host"),
            Ambiguity::Path => text!("proxy-ambiguous-path"),
            Ambiguity::Method => {
                "An access rule depends on the method, but the proxy sent no valid one. It must send X-Original-Method \
                 or X-Forwarded-Method.".into()
            }
            Ambiguity::MethodOverride => {
                "X-HTTP-Method-Override or _method does not name one method.".into()
            }
        })
    }
}

/// A header that may occur only once.
#[derive(Default, Clone, Copy)]
pub(super) enum SingleHeader<'r> {
    #[default]
    Absent,
    Once(&'r HeaderName, &'r HeaderValue),
    Repeated(&'r HeaderName),
}

impl<'r> SingleHeader<'r> {
    #[inline]
    pub fn add(&mut self, name: &'r HeaderName, value: &'r HeaderValue) {
        *self = match self {
            Self::Absent => Self::Once(name, value),
            Self::Once(..) | Self::Repeated(_) => Self::Repeated(name),
        };
    }

    #[inline]
    pub fn read(self) -> Result<Option<&'r str>, AmbiguousRequest> {
        match self {
            Self::Absent => Ok(None),
            Self::Once(name, value) => value
                .to_str()
                .map(Some)
                .map_err(|_| AmbiguousRequest::unreadable_header(name)),
            Self::Repeated(name) => Err(AmbiguousRequest::duplicate_header(name)),
        }
    }

    /// Like [`read`](Self::read), and also refuses a list of values.
    #[inline]
    pub fn read_one_value(self) -> Result<Option<&'r str>, AmbiguousRequest> {
        if let Self::Once(name, value) = self
            && value.as_bytes().contains(&b',')
        {
            return Err(AmbiguousRequest::duplicate_header(name));
        }
        self.read()
    }
}

#[derive(Clone, Copy)]
pub(super) struct SplitUrl<'r> {
    pub scheme: &'static str,
    pub host: &'r str,
    pub uri: &'r str,
}

pub(super) fn split_url(url: &str) -> Option<SplitUrl<'_>> {
    let (before, rest) = url.split_once("://")?;
    let at = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (host, uri) = rest.split_at(at);
    Some(SplitUrl {
        scheme: normalize_scheme(before)?,
        host,
        uri: if uri.is_empty() { "/" } else { uri },
    })
}

/// The scheme; Traefik reports `ws` and `wss` for WebSockets.
pub(super) fn normalize_scheme(text: &str) -> Option<&'static str> {
    match text {
        "https" | "wss" => Some("https"),
        "http" | "ws" => Some("http"),
        _ => None,
    }
}
