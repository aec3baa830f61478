//! Spring: finds the name of the user in a security context of Spring Security.
//!
//! Spring calls a method for that name, and only fields are stored. So this reads the fields that Spring's own
//! principals return. With any other principal it finds nobody, and the session is unreadable.

use super::document::{Document, Shape, Value};
use super::fields::{Fields, first_fields};
use super::formats::{Parsed, parse_field};
use super::java::CLASS_MEMBER;
use super::recognition::to_id;

const AUTHENTICATION: &str = "authentication";
const SPRING_SECURITY: &[u8] = b"org.springframework.security.";
/// The authority in which `SwitchUserFilter` keeps the authentication of the admin.
const SWITCH_USER: &[u8] = b".SwitchUserGrantedAuthority";
/// That filter adds its authority at the end, so only this many of the last ones are read.
const AUTHORITIES_MAX: usize = 8;

pub(super) fn find_name(context: &Parsed<'_>) -> Option<String> {
    let document = &context.document;
    let authentication = document.get(context.root, AUTHENTICATION)?;
    let authentication = find_impersonator(document, authentication).unwrap_or(authentication);
    let principal = document.get(authentication, "principal")?;
    let member = |name: &str| document.get(principal, name);
    // after a sign-in with OAuth or OIDC
    if let Some(attribute) = member("nameAttributeKey") {
        return to_id(document.get(member("attributes")?, &to_id(attribute)?)?);
    }
    // SAML and WebAuthn have the username there, but an app's own class may have the person's full name
    let is_of_spring = class_of(document, principal).starts_with(SPRING_SECURITY);
    let name = member("username").or_else(|| member("name").filter(|_| is_of_spring));
    to_id(name.unwrap_or(principal))
}

fn find_impersonator<'a>(document: &Document<'a>, authentication: Value<'a>) -> Option<Value<'a>> {
    let authorities = document.get(authentication, "authorities")?;
    // Jackson writes a list as a pair of its class and its elements
    let elements = document.get(authorities, "1");
    let elements = elements.filter(|list| document.shape(*list) == Some(Shape::List));
    let switch = document
        .members(elements.unwrap_or(authorities))
        .take(AUTHORITIES_MAX)
        .find(|authority| class_of(document, authority.value).ends_with(SWITCH_USER))?;
    document.get(switch.value, "source")
}

/// Empty if the value names none.
fn class_of<'a>(document: &Document<'a>, object: Value<'_>) -> &'a [u8] {
    match document.get(object, CLASS_MEMBER) {
        Some(Value::Text(name)) => name,
        _ => &[],
    }
}

/// Whether somebody may be signed in. Spring stores an attribute that it has removed as an empty value.
pub(super) fn may_be_signed_in(context: &[u8]) -> bool {
    let has_nobody = |parsed: Parsed<'_>| {
        let authentication = parsed.document.get(parsed.root, AUTHENTICATION);
        authentication.unwrap_or(parsed.root) == Value::NULL
    };
    !context.is_empty() && !parse_field(context).is_some_and(has_nobody)
}

/// Whether a hash has a field that Spring saves. Except for a new session, it saves only those that have changed.
///
/// Such a part has no other fields, so the first ones are enough.
pub(crate) fn has_field_of_spring(hash: &impl Fields) -> bool {
    first_fields(hash).any(|(name, _)| {
        matches!(name, b"lastAccessedTime" | b"maxInactiveInterval")
            || name.starts_with(b"sessionAttr:")
    })
}
