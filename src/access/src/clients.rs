//! Clients: who may sign in to an OIDC client.
//!
//! The client's own entry, `app:NAME`, says who is allowed. The conditions at all its callbacks apply too, whichever
//! one a sign-in returns to, because the tokens are the same.

use sojourn_base::config::{Demand, is_local_url};

use super::covering::Covering;
use super::ruling::{Reading, Ruling};
use super::{AccessRules, OTHER_METHOD};

/// Stands for the callback in a sign-in by the device flow. Grants store it.
pub const DEVICE_CALLBACK: &str = "urn:sojourn:device";

/// Whether a user may sign in to an OIDC client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppAccess {
    Allowed,
    /// Only after an admin approved the account.
    Waiting,
    /// Only after the user has authenticated like this.
    StepUpRequired(Demand),
    /// Not from the client's IP address.
    OutsideNetworks,
    Forbidden,
}

impl AccessRules {
    /// The entries for a sign-in to the client with this name, and for the tokens that it gave.
    pub fn rule_on_sign_in(&self, name: &str) -> Ruling<'_> {
        let entries = self.sign_in_entries(name);
        let Some(mut covering) = Covering::of(entries.iter().collect(), false) else {
            return Reading::NoEntryForHost.into();
        };
        for entry in entries {
            for callback in &entry.callbacks {
                let host = callback.scope.to_string();
                let around = self.list_around(&host, &callback.path, Some(OTHER_METHOD));
                covering.inherit(around, &entry.rule.policy.exempt);
            }
        }
        Ruling::from(Reading::Covered(covering)).for_people()
    }
}

/// Whether a redirect URI leads to a program on the user's own device.
pub fn is_on_device(uri: &str) -> bool {
    split_web_uri(uri).is_none() || uri.parse().is_ok_and(|uri| is_local_url(&uri))
}

/// Host, port and path of an http or https URI.
pub fn split_web_uri(uri: &str) -> Option<(&str, &str)> {
    let rest = uri
        .strip_prefix("https://")
        .or_else(|| uri.strip_prefix("http://"))?;
    let rest = &rest[..rest.find(['?', '#']).unwrap_or(rest.len())];
    let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    Some((host, if path.is_empty() { "/" } else { path }))
}
