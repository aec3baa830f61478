//! Scopes: which claims about a user an app receives.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sojourn_store::state::OauthClient;

/// A set of the scopes that apps can request. Others are ignored, as OpenID Connect demands.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OauthScopes(u8);

/// All scopes with their names, in the order of output.
const SCOPE_NAMES: [(&str, OauthScopes); 5] = [
    ("openid", OauthScopes::OPENID),
    ("profile", OauthScopes::PROFILE),
    ("email", OauthScopes::EMAIL),
    ("groups", OauthScopes::GROUPS),
    ("offline_access", OauthScopes::OFFLINE_ACCESS),
];

impl OauthScopes {
    /// An ID token.
    pub const OPENID: Self = Self(1);
    /// The user's names, and the attributes that have a claim.
    pub const PROFILE: Self = Self(1 << 1);
    /// The e-mail address, if it is verified.
    pub const EMAIL: Self = Self(1 << 2);
    pub const GROUPS: Self = Self(1 << 3);
    /// A refresh token that is valid after the user has signed out.
    pub const OFFLINE_ACCESS: Self = Self(1 << 4);

    pub fn all() -> Self {
        SCOPE_NAMES
            .iter()
            .fold(Self::default(), |all, (_, scope)| all.with(*scope))
    }

    /// Reads names that are separated by spaces, or by commas as some apps send them. Unknown ones
    /// are ignored.
    pub fn parse(names: &str) -> Self {
        let known = |name: &str| {
            SCOPE_NAMES
                .iter()
                .find(|(known, _)| *known == name)
                .map(|(_, scope)| *scope)
        };
        names
            .split([' ', ','])
            .filter_map(known)
            .fold(Self::default(), Self::with)
    }

    /// The scope `groups`, if an app names that claim in the parameter `claims` (OpenID Connect
    /// Core, 5.5). It could ask for the scope, too, so it gains nothing by the parameter.
    pub fn of_claims(request: &str) -> Self {
        let request: Value = serde_json::from_str(request).unwrap_or_default();
        let names_groups = |part: &&str| request[*part].get("groups").is_some();
        if ["id_token", "userinfo"].iter().any(names_groups) {
            Self::GROUPS
        } else {
            Self::default()
        }
    }

    /// These scopes, and those that the operator gives to the app in any case.
    #[must_use]
    pub fn given_to(self, app: &OauthClient) -> Self {
        if app.always_gets_groups {
            self.with(Self::GROUPS)
        } else {
            self
        }
    }

    pub fn names(self) -> Vec<&'static str> {
        SCOPE_NAMES
            .iter()
            .filter(|(_, scope)| self.contains(*scope))
            .map(|(name, _)| *name)
            .collect()
    }

    pub fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commas_separate_scopes() {
        let scopes = OauthScopes::parse("openid,profile, email");
        assert_eq!(scopes.names(), ["openid", "profile", "email"]);
    }

    #[test]
    fn unknown_scopes_are_ignored() {
        let scopes = OauthScopes::parse("email  openid address Profile openid");
        assert_eq!(scopes.names(), ["openid", "email"]);
        assert_eq!(OauthScopes::parse(""), OauthScopes::default());
        assert_eq!(OauthScopes::all().names().len(), SCOPE_NAMES.len());
        assert_eq!(
            OauthScopes::parse(&OauthScopes::all().names().join(" ")),
            OauthScopes::all()
        );
        assert!(!scopes.contains(OauthScopes::EMAIL.with(OauthScopes::GROUPS)));
    }
}
