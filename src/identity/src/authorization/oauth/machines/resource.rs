//! Resource: the one host for which a machine asks for a token (RFC 8707).

use std::borrow::Cow;
use std::collections::BTreeSet;

use sojourn_base::config::Site;

use crate::access::{AccessRules, parse_host, split_web_uri};
use crate::authorization::oauth::{Fields, OauthError, refuse};

/// Hosts that an error names.
const NAMED_MAX: usize = 5;

/// The host in `resource` or `audience`, or else the only one whose rules name the machine.
///
/// # Errors
/// `invalid_target`.
pub(super) fn choose_host(
    name: &str,
    fields: &Fields,
    rules: &AccessRules,
) -> Result<String, OauthError> {
    let mut hosts = BTreeSet::new();
    for (field, value) in fields {
        if matches!(field.as_str(), "resource" | "audience") && !value.is_empty() {
            let why =
                "The resource is not the URL of a service. Write it as https://api.example.com.";
            hosts.insert(read_host(value).ok_or_else(|| refuse("invalid_target", why))?);
        }
    }
    match hosts.pop_first() {
        Some(host) if hosts.is_empty() => Ok(host.into_owned()),
        Some(_) => Err(refuse(
            "invalid_target",
            "A token is for one host. Ask for a token for each.",
        )),
        None => find_only_host(name, rules),
    }
}

/// The host of a URL, or a host by itself, as access rules name it.
pub(super) fn read_host(resource: &str) -> Option<Cow<'_, str>> {
    parse_host(split_web_uri(resource).map_or(resource, |(authority, _)| authority))
}

fn find_only_host(name: &str, rules: &AccessRules) -> Result<String, OauthError> {
    let sites = Vec::from_iter(rules.list_sites_of_machine(name));
    let why = match sites.as_slice() {
        [Site::Host(host)] => return Ok(host.clone()),
        [] => return Err(not_named_error(name, "HOST")),
        sites => {
            let named: Vec<String> = sites
                .iter()
                .take(NAMED_MAX)
                .map(ToString::to_string)
                .collect();
            let more = if sites.len() > NAMED_MAX {
                " and more"
            } else {
                ""
            };
            format!(
                "A token is for one host, and access rules name this machine at {}{more}. Send resource=https://HOST \
                 or audience=HOST. If your library cannot, append ?resource=https://HOST to the token URL.",
                named.join(", ")
            )
        }
    };
    Err(refuse("invalid_target", why))
}

pub(super) fn not_named_error(name: &str, host: &str) -> OauthError {
    let why = format!(
        "No access rule for {host} lets this machine pass. An admin can add {name} to the machines of that \
         rule: at /admin/access, or with `sojourn app set APP --clients MACHINES` for the app at that host."
    );
    refuse("invalid_target", why)
}
