//! Resource: the one host for which a machine asks for a token (RFC 8707).

use sojourn_access::AccessRules;

use crate::oidc::token_host::find_asked_host;
use crate::oidc::{Fields, OauthError, refuse};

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
    let asked = find_asked_host(fields, &["resource", "audience"])?;
    asked.map_or_else(|| find_only_host(name, rules), Ok)
}

fn find_only_host(name: &str, rules: &AccessRules) -> Result<String, OauthError> {
    if let Some(host) = rules.find_only_host_of(name) {
        return Ok(host.to_owned());
    }
    let sites = Vec::from_iter(rules.list_scopes_of_machine(name));
    let why = match sites.as_slice() {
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
        "No access rule for {host} lets this service account pass. An admin can add {name} to the service accounts of that \
         rule: at /admin/access, or with `sojourn app set APP --clients MACHINES` for the app at that host."
    );
    refuse("invalid_target", why)
}
