//! Service request: a request to a service, with the further requests that it implies.
//!
//! Frameworks run the method in `X-HTTP-Method-Override` or `_method=` instead of the request's
//! own, and WebDAV copies and moves write to the path in `Destination`. A caller needs access to all
//! of these. Invalid values are refused.

use std::borrow::Cow;

use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use sojourn_base::limits;

use super::{AccessTarget, Ambiguity};

const METHOD_PARAMETER: &[u8] = b"_method";

/// All that the access decision reads of a request, besides who sends it.
#[derive(Debug)]
pub struct ServiceRequest<'a> {
    pub target: AccessTarget<'a>,
    implied: Vec<AccessTarget<'a>>,
    /// A WebSocket begins with a `GET`, but can then write.
    pub opens_websocket: bool,
}

/// What the client's headers add to the meaning of a request.
#[derive(Debug, Default)]
pub struct ClientHeaders<'a> {
    /// The values of `X-HTTP-Method-Override` and its relatives.
    pub method_overrides: Vec<&'a [u8]>,
    /// The path in `Destination`, as sent.
    pub destination: Option<&'a str>,
    pub opens_websocket: bool,
}

impl<'a> ServiceRequest<'a> {
    /// Parses the host as in a `Host` header, the path and query as sent, and the method if it is
    /// known.
    ///
    /// # Errors
    /// The part that is refused whatever the rules say.
    pub fn parse(
        host: &'a str,
        uri: &'a str,
        method: Option<&'a str>,
        headers: &ClientHeaders<'a>,
    ) -> Result<Self, Ambiguity> {
        let (path, query) = uri.split_once('?').unwrap_or((uri, ""));
        let target = AccessTarget::parse(host, path, method)?;
        let mut methods = overriding_methods(&headers.method_overrides, query)?;
        let mut implied = Vec::new();
        for method in &methods {
            implied.push(target.with_method(method)?);
        }
        if let Some(path) = headers.destination {
            let destination = target.with_path(path)?;
            methods.push("PUT".to_owned());
            for method in &methods {
                implied.push(destination.with_method(method)?);
            }
            implied.push(destination);
        }
        Ok(Self {
            target,
            implied,
            opens_websocket: headers.opens_websocket,
        })
    }

    /// Its own target, and those that it implies.
    pub fn targets(&self) -> impl Iterator<Item = &AccessTarget<'a>> {
        std::iter::once(&self.target).chain(&self.implied)
    }

    /// Whether it has a method override or a `Destination`.
    pub fn implies_others(&self) -> bool {
        !self.implied.is_empty()
    }
}

impl<'a> From<AccessTarget<'a>> for ServiceRequest<'a> {
    /// A request that implies no other.
    fn from(target: AccessTarget<'a>) -> Self {
        Self {
            target,
            implied: Vec::new(),
            opens_websocket: false,
        }
    }
}

/// A typed URL as a browser sends it: blanks and all that is not ASCII are percent-encoded.
pub fn encode_typed_url(typed: &str) -> String {
    const ENCODED: &AsciiSet = &CONTROLS.add(b' ');
    utf8_percent_encode(typed.trim(), ENCODED).to_string()
}

/// The methods that frameworks may run instead of the request's own.
fn overriding_methods(in_headers: &[&[u8]], query: &str) -> Result<Vec<String>, Ambiguity> {
    let members = query
        .split(['&', ';'])
        .filter_map(|member| member.split_once('='));
    let in_query = members
        .filter(|(name, _)| is_method_parameter(name))
        .map(|(_, value)| Cow::from(percent_decode_str(value)));
    let mut methods = Vec::new();
    for value in in_query.chain(in_headers.iter().copied().map(Cow::Borrowed)) {
        // Express uses the first of several, other frameworks the last
        for method in value
            .split(|byte| *byte == b',')
            .map(<[u8]>::trim_ascii)
            .filter(|method| !method.is_empty())
        {
            let is_token = method
                .iter()
                .all(|byte| byte.is_ascii_alphabetic() || *byte == b'-');
            let method = String::from_utf8_lossy(method).to_ascii_uppercase();
            if methods.contains(&method) {
                continue;
            }
            if !is_token || methods.len() == limits::METHOD_OVERRIDES_MAX {
                return Err(Ambiguity::MethodOverride);
            }
            methods.push(method);
        }
    }
    Ok(methods)
}

/// Whether a query parameter may be read as `_method`. PHP drops leading spaces, ends a name at
/// NUL, and replaces dots, spaces and brackets by underscores.
fn is_method_parameter(name: &str) -> bool {
    let is_space = |byte: &u8| *byte == b'+' || byte.is_ascii_whitespace();
    let replaced = |byte| {
        if matches!(byte, b'.' | b' ' | b'+' | b'[') {
            b'_'
        } else {
            byte
        }
    };
    let name = percent_decode_str(name)
        .take_while(|byte| *byte != 0)
        .skip_while(is_space);
    name.map(replaced).eq(METHOD_PARAMETER.iter().copied())
}
