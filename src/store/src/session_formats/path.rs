//! Path: finds the values at a path such as `passport/user`, in a document of any format.
//!
//! One name of a path can have a `*`, and may then end in `{sha1}`. If a path goes on inside a string, the string is
//! read as a document: Symfony keeps its token like that, and an ID token is one too.

use std::borrow::Cow;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::document::{DEPTH_MAX, Document, Value};
use super::formats;

/// Most members that one `*` matches. A pickle can give all of them the same large value.
const MATCHES_MAX: usize = 8;
const PATH_BYTES_MAX: usize = 256;
/// Stands for as many hexadecimal digits.
const SHA1: &str = "{sha1}";
const SHA1_DIGITS: usize = 40;
/// How an ID token begins: `{"` in base64.
const JWT_START: &[u8] = b"eyJ";

/// Gets a value at the end of a path, and the name that `*` has matched on the way, if any.
type Visitor<'v> = dyn FnMut(&Document<'_>, Value<'_>, Option<&[u8]>) + 'v;

/// Checks a path that an operator has written.
///
/// # Errors
/// Says what is wrong with it.
pub fn check_path(path: &str) -> Result<(), &'static str> {
    if path.split('/').any(str::is_empty) {
        Err("it has an empty name")
    } else if path.len() > PATH_BYTES_MAX || path.split('/').count() > DEPTH_MAX {
        Err("it is too long")
    } else if path.matches('*').count() > 1 {
        Err("it has more than one *")
    } else {
        Ok(())
    }
}

/// Follows paths in one value. The strings that it reads as documents share a limit.
pub(super) struct Search {
    bytes_left: usize,
}

impl Search {
    pub fn new() -> Self {
        Self {
            bytes_left: REDIS_VALUE_BYTES_MAX,
        }
    }

    pub fn has(&mut self, document: &Document<'_>, from: Value<'_>, path: &str) -> bool {
        let mut is_found = false;
        self.visit(document, from, path, None, &mut |_, _, _| is_found = true);
        is_found
    }

    pub fn text(&mut self, document: &Document<'_>, from: Value<'_>, path: &str) -> Option<String> {
        let mut found = None;
        self.visit(document, from, path, None, &mut |_, value, _| {
            found = value.text().map(Cow::into_owned);
        });
        String::from_utf8(found?).ok()
    }

    pub fn visit(
        &mut self,
        document: &Document<'_>,
        from: Value<'_>,
        path: &str,
        matched: Option<&[u8]>,
        visitor: &mut Visitor<'_>,
    ) {
        if path.is_empty() {
            return visitor(document, from, matched);
        }
        if let Some(text) = from.text() {
            return self.visit_inside(&text, path, matched, visitor);
        }
        let (name, rest) = path.split_once('/').unwrap_or((path, ""));
        let Some((start, end)) = name.split_once('*') else {
            if let Some(value) = document.get(from, name) {
                self.visit(document, value, rest, matched, visitor);
            }
            return;
        };
        let matches = document.members(from).filter_map(|member| {
            let name = member.name.text()?;
            let is_match = has_ending(name.strip_prefix(start.as_bytes())?, end);
            is_match.then_some((name, member.value))
        });
        for (name, value) in matches.take(MATCHES_MAX) {
            self.visit(document, value, rest, Some(&name), visitor);
        }
    }

    fn visit_inside(
        &mut self,
        text: &[u8],
        path: &str,
        matched: Option<&[u8]>,
        visitor: &mut Visitor<'_>,
    ) {
        let Some(bytes_left) = self.bytes_left.checked_sub(text.len()) else {
            return;
        };
        self.bytes_left = bytes_left;
        let claims = decode_claims(text);
        if let Some(inner) = formats::parse(claims.as_deref().unwrap_or(text)) {
            self.visit(&inner.document, inner.root, path, matched, visitor);
        }
    }
}

fn has_ending(name: &[u8], ending: &str) -> bool {
    let Some(before_digest) = ending.strip_suffix(SHA1) else {
        return name.ends_with(ending.as_bytes());
    };
    name.split_last_chunk::<SHA1_DIGITS>()
        .is_some_and(|(start, digest)| {
            start.ends_with(before_digest.as_bytes()) && digest.iter().all(u8::is_ascii_hexdigit)
        })
}

/// The payload of a JSON Web Token. Its signature is not checked: the app has done that.
fn decode_claims(text: &[u8]) -> Option<Vec<u8>> {
    let mut parts = text
        .starts_with(JWT_START)
        .then(|| text.split(|byte| *byte == b'.'))?;
    BASE64_URL_SAFE_NO_PAD.decode(parts.nth(1)?).ok()
}
