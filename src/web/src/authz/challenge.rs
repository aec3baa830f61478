//! Challenge: tells a program with a 401 which credential it can send.

use hyper::header::{self, HeaderValue};
use sojourn_identity::AgentResource;

use super::check::Check;
use super::{client_headers, secrets};
use crate::HttpResponse;
use crate::oauth::agents::METADATA_PATH;
use crate::server::authenticate::{BASIC_CHALLENGE, has_token};

/// Adds `WWW-Authenticate` to a 401 for a target that accepts agents or keys.
pub(super) fn add(check: &Check<'_>, response: &mut HttpResponse) {
    let headers = response.headers_mut();
    if let Some(challenge) = challenge_for_agents(check) {
        // it replaces other challenges, because clients read only the first
        headers.insert(header::WWW_AUTHENTICATE, challenge);
    } else if asks_for_key(check) {
        let challenge = headers.entry(header::WWW_AUTHENTICATE);
        challenge.or_insert(BASIC_CHALLENGE);
    }
}

/// Git and WebDAV clients send their password only after a challenge. A browser would show a password
/// dialog, and then send the key with forms of other sites.
fn asks_for_key(check: &Check<'_>) -> bool {
    let access = &check.context.identity.access;
    client_headers::is_program(check.request, check.original.method)
        && access.accepts_keys(check.original.target())
}

/// Names the resource metadata (RFC 9728, 5.1).
fn challenge_for_agents(check: &Check<'_>) -> Option<HeaderValue> {
    let Check {
        context, request, ..
    } = *check;
    let agents = &context.identity.agents;
    if !agents.accepts_agents(check.original.target()) {
        return None;
    }
    let url = check.original.url(&context.settings);
    let url = url.split_once('?').map_or(&*url, |(start, _)| start);
    // this also excludes quotes
    AgentResource::parse(url)?;
    let error = if has_token(request) || secrets::has_key(request) {
        ", error=\"invalid_token\""
    } else {
        ""
    };
    let origin = context.settings.origin();
    let resource = url.replacen("://", "/", 1);
    let challenge =
        format!("Bearer resource_metadata=\"{origin}{METADATA_PATH}/{resource}\"{error}");
    HeaderValue::from_bytes(challenge.as_bytes()).ok()
}
