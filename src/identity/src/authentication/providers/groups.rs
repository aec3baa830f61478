//! Groups: takes over the groups that a provider names at a sign-in.
//!
//! Services receive all groups in one header, so a name is ASCII without a comma, and their number
//! is limited. The log names each group that is left out, because a service may need it.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use sojourn_base::config::{ProviderConfig, group_name_error};
use sojourn_base::limits;
use sojourn_store::state::UserChange;

use super::Providers;
use super::id_token::{Claims, is_true};
use crate::User;

/// The claim in which a provider lists the claims that it has left out (OpenID Connect Core,
/// section 5.6.2).
const CLAIM_NAMES: &str = "_claim_names";
/// Most names in one log line, and most characters of each. Microsoft sends up to 200 groups.
const LOGGED_NAMES_MAX: usize = 200;
const LOGGED_NAME_CHARS_MAX: usize = 100;

/// What an answer says about the user's groups.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClaimedGroups {
    /// All of them, as the provider writes them.
    Listed(Vec<Value>),
    /// The answer does not tell, for this reason.
    Unknown(String),
}

/// The value of the claim that contains groups. `realm_access.roles` also stands for a member of
/// another claim.
pub(super) fn find_groups<'a>(claims: &'a Claims, name: &str) -> Option<&'a Value> {
    claims.get(name).or_else(|| {
        let (outer, path) = name.split_once('.')?;
        claims
            .get(outer)?
            .pointer(&format!("/{}", path.replace('.', "/")))
    })
}

/// Reads the claim that the settings name. Most providers leave it out for users without groups.
pub(super) fn read_groups(config: &ProviderConfig, claims: &Claims) -> ClaimedGroups {
    let name = config.groups_claim.as_str();
    if name.is_empty() {
        return ClaimedGroups::Listed(Vec::new());
    }
    let is_elsewhere = claims
        .get(CLAIM_NAMES)
        .is_some_and(|names| names.get(name).is_some())
        || name == "groups" && is_true(claims, "hasgroups");
    match find_groups(claims, name) {
        Some(Value::Array(names)) => ClaimedGroups::Listed(names.clone()),
        // they are not fetched: the token names the server, and there are more than a user can have
        None if is_elsewhere => ClaimedGroups::Unknown(
            "the user has too many for the ID token; hint: let the provider send only the groups that are assigned \
             to this app"
                .into(),
        ),
        None | Some(Value::Null) => ClaimedGroups::Listed(Vec::new()),
        Some(name) => ClaimedGroups::Listed(vec![name.clone()]),
    }
}

/// The names of the groups that the user has from this provider.
pub(super) fn groups_from<'a>(provider: &str, user: &'a User) -> BTreeSet<&'a str> {
    let groups = user.groups.iter();
    groups
        .filter_map(|group| group.strip_prefix(provider)?.strip_prefix(':'))
        .collect()
}

/// The change that replaces the user's groups from this provider.
pub(super) fn set_groups(provider: &str, user: &User, names: BTreeSet<&str>) -> UserChange {
    UserChange::SetProviderGroups {
        user: user.id.clone(),
        provider: provider.to_owned(),
        groups: names.into_iter().map(str::to_owned).collect(),
        max: u32::try_from(limits::GROUPS_MAX).unwrap_or(u32::MAX),
    }
}

impl Providers {
    /// The change that gives the user these groups of a provider; `None` if they have them, or if
    /// the groups are unknown.
    pub(super) fn take_over_groups(
        &self,
        provider: &str,
        user: &User,
        claimed: &ClaimedGroups,
    ) -> Option<UserChange> {
        let listed = match claimed {
            ClaimedGroups::Listed(listed) => listed,
            ClaimedGroups::Unknown(reason) => {
                if let Some(left_out) = self.security_log.allow("unknown groups") {
                    tracing::warn!(
                        provider,
                        user = user.id,
                        reason,
                        left_out,
                        "a provider does not name a user's groups; the earlier ones stay until they lapse"
                    );
                }
                return None;
            }
        };
        let mut names = self.find_valid_names(provider, user, listed);
        let current = groups_from(provider, user);
        let room = limits::GROUPS_MAX.saturating_sub(user.groups.len() - current.len());
        if names.len() > room {
            // a new group at the provider must not displace one that the user needs
            names.sort_by_cached_key(|name| {
                let is_in_rule = self.is_group_of_access_rule(&format!("{provider}:{name}"));
                (!is_in_rule, !current.contains(name))
            });
            let surplus: Vec<Value> = names.drain(room..).map(Value::from).collect();
            let reason = format!(
                "a user can be in at most {} groups; hint: let the provider send fewer",
                limits::GROUPS_MAX
            );
            self.log_omitted_groups(provider, user, &surplus, &reason);
        }
        let new: BTreeSet<&str> = names.into_iter().collect();
        (new != current).then(|| set_groups(provider, user, new))
    }

    /// The names that groups can have here, sorted.
    fn find_valid_names<'a>(
        &self,
        provider: &str,
        user: &User,
        listed: &'a [Value],
    ) -> Vec<&'a str> {
        let mut names = BTreeSet::new();
        let mut invalid = Vec::new();
        for value in listed {
            match value.as_str() {
                Some("") => {}
                Some(name) if group_name_error(&format!("{provider}:{name}")).is_none() => {
                    names.insert(name);
                }
                _ => invalid.push(value.clone()),
            }
        }
        if !invalid.is_empty() {
            let rule = group_name_error("").unwrap_or_default();
            let reason = format!("with the provider's name, {rule}; hint: rename them there");
            self.log_omitted_groups(provider, user, &invalid, &reason);
        }
        names.into_iter().collect()
    }

    fn is_group_of_access_rule(&self, group: &str) -> bool {
        let settings = self.config.load();
        let mut named = settings.access.iter().flat_map(|rule| rule.policy.groups());
        named.any(|named| named == group)
    }

    fn log_omitted_groups(&self, provider: &str, user: &User, omitted: &[Value], reason: &str) {
        let Some(left_out) = self.security_log.allow("omitted groups") else {
            return;
        };
        let shorten = |value: &Value| -> String {
            let text = value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned);
            text.chars().take(LOGGED_NAME_CHARS_MAX).collect()
        };
        let names: Vec<String> = omitted.iter().take(LOGGED_NAMES_MAX).map(shorten).collect();
        let groups = json!(names).to_string();
        tracing::warn!(
            provider,
            user = user.id,
            groups,
            count = omitted.len(),
            reason,
            left_out,
            "groups of a provider are left out"
        );
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::ProviderKind;

    use super::*;

    #[test]
    fn setting_names_the_claim_with_groups() {
        for (claim, claims, expected) in [
            ("groups", json!({"groups": "staff"}), vec![json!("staff")]),
            ("groups", json!({"groups": null}), vec![]),
            ("", json!({"groups": ["staff"]}), vec![]),
            ("roles", json!({"_claim_names": {"groups": "src1"}}), vec![]),
            (
                "realm_access.roles",
                json!({"realm_access": {"roles": ["staff"]}}),
                vec![json!("staff")],
            ),
            (
                "https://a.b/groups",
                json!({"https://a.b/groups": ["staff"]}),
                vec![json!("staff")],
            ),
        ] {
            let config = ProviderConfig {
                groups_claim: claim.into(),
                ..ProviderConfig::for_tests(ProviderKind::Oidc, "https://id.example.com")
            };
            let claims = claims.as_object().expect("get the claims");
            assert_eq!(
                read_groups(&config, claims),
                ClaimedGroups::Listed(expected),
                "{claim}"
            );
        }
    }
}
