//! Token host: the one host for which a machine or a device asks for a token (RFC 8707).

use std::borrow::Cow;
use std::collections::BTreeSet;

use sojourn_access::{parse_host, split_web_uri};
use sojourn_base::config::{AppConfig, RuleScope};

use super::{Fields, OauthError, refuse};

/// The host in the parameters with these names; `None` if none of them was sent.
///
/// # Errors
/// `invalid_target`.
pub(super) fn find_asked_host(
    fields: &Fields,
    names: &[&str],
) -> Result<Option<String>, OauthError> {
    let mut hosts = BTreeSet::new();
    for (field, value) in fields {
        if names.contains(&field.as_str()) && !value.is_empty() {
            let why =
                "The resource is not the URL of a service. Write it as https://api.example.com.";
            hosts.insert(read_host(value).ok_or_else(|| refuse("invalid_target", why))?);
        }
    }
    if hosts.len() > 1 {
        let why = "A token is for one host. Ask for a token for each.";
        return Err(refuse("invalid_target", why));
    }
    Ok(hosts.pop_first().map(Cow::into_owned))
}

/// Checks that a device's request for tokens names no other host than the `approved` one, if there is one.
///
/// # Errors
/// `invalid_target`.
pub(super) fn check_same_host(approved: Option<&str>, fields: &Fields) -> Result<(), OauthError> {
    if let Some(approved) = approved
        && find_asked_host(fields, &["resource"])?.is_some_and(|asked| asked != approved)
    {
        let why = "The resource is not the one of the authorization request.";
        return Err(refuse("invalid_target", why));
    }
    Ok(())
}

/// Whether introspection may call a token for `host` active.
///
/// Many services read only `active`, so the token must be for the host in `url`. If that is empty, it must be
/// for a host of the asking app.
pub(super) fn is_for_asker(host: &str, apps: &[AppConfig], asking_app: &str, url: &str) -> bool {
    if url.is_empty() {
        let app = apps.iter().find(|app| app.name == asking_app);
        app.is_some_and(|app| app.scopes().contains(&RuleScope::Host(host.to_owned())))
    } else {
        read_host(url).as_deref() == Some(host)
    }
}

/// The host of a URL, or a host by itself, as access rules name it.
fn read_host(resource: &str) -> Option<Cow<'_, str>> {
    parse_host(split_web_uri(resource).map_or(resource, |(authority, _)| authority))
}
