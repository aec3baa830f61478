//! Token: a personal access token, with which a program acts for one user.
//!
//! The token itself is random and long. Only its digest is stored. Keys and guest links are tokens
//! too: instead of scopes, they have the targets that they open behind a reverse proxy.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::codec::Framed;

/// A set of scopes: what a token permits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scopes(u8);

/// All scopes with their names, in the order of output.
const SCOPE_NAMES: [(&str, Scopes); 5] = [
    ("profile", Scopes::PROFILE),
    ("sessions", Scopes::SESSIONS),
    ("admin", Scopes::ADMIN),
    ("settings", Scopes::SETTINGS),
    ("activity", Scopes::ACTIVITY),
];

impl Scopes {
    pub const NONE: Self = Self(0);
    /// Read the owner's profile.
    pub const PROFILE: Self = Self(1);
    /// List and end the owner's sessions.
    pub const SESSIONS: Self = Self(1 << 1);
    /// Administer accounts, and receive events of all users' sessions, as far as the owner's role
    /// allows.
    pub const ADMIN: Self = Self(1 << 2);
    /// See and change the settings, groups and apps, as far as the owner's role allows. `ADMIN` does
    /// not include it, because older tokens were not made for that.
    pub const SETTINGS: Self = Self(1 << 3);
    /// Read the audit log; only valid for admins and auditors.
    pub const ACTIVITY: Self = Self(1 << 4);

    pub fn by_name(name: &str) -> Option<Self> {
        SCOPE_NAMES
            .iter()
            .find(|(known, _)| *known == name)
            .map(|(_, scope)| *scope)
    }

    pub fn names(self) -> impl Iterator<Item = &'static str> {
        SCOPE_NAMES
            .iter()
            .filter(move |(_, scope)| self.contains(*scope))
            .map(|(name, _)| *name)
    }

    pub fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    #[must_use]
    pub fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// The scopes as a number, for `previous_rows`.
    pub(crate) fn bits(self) -> u8 {
        self.0
    }

    /// Reverses [`bits`](Self::bits).
    pub(crate) fn from_bits(bits: u8) -> Self {
        Self(bits)
    }
}

/// What a token is for. It is valid for nothing else.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenKind {
    /// For the API, as far as its scopes allow.
    Token,
    /// For a program that opens one host as the owner.
    Key,
    /// For browsers that open one host without an account.
    GuestLink,
}

impl TokenKind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Token => "token",
            Self::Key => "key",
            Self::GuestLink => "guest link",
        }
    }
}

/// What only a guest link has. It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestLink {
    /// The page to which it leads.
    pub url: String,
    /// How many browsers it admits in all. The entry at `Key::used` of its digest counts those left.
    pub uses: u32,
}

/// A personal access token, a key or a guest link, as the log and the users' database store it.
///
/// It is a frame: add new fields at the end. `UserChange::AddToken` carries only [`first_fields`].
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonalAccessToken {
    /// Public id: a UUID.
    pub id: String,
    pub user: String,
    pub name: String,
    pub digest: [u8; 32],
    pub scopes: Scopes,
    pub created_at: Millis,
    /// The start of the day (UTC) on which it was last used, in cluster time.
    pub last_used: Option<Millis>,
    /// When it expires, in cluster time; `None`: never.
    pub expires_at: Option<Millis>,
    /// What a key or a guest link opens, written like the targets of access rules. All are on one host.
    pub targets: Vec<String>,
    /// Whether its owner had authenticated with two factors when they created it.
    pub has_two_factors: bool,
    pub guest_link: Option<Framed<GuestLink>>,
}

/// The encoding of a token in `UserChange::AddToken`, which has no frame and so cannot grow.
pub(super) mod first_fields {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::PersonalAccessToken;

    pub fn serialize<S: Serializer>(it: &PersonalAccessToken, to: S) -> Result<S::Ok, S::Error> {
        let names = (&it.id, &it.user, &it.name);
        let times = (it.created_at, it.last_used, it.expires_at);
        (names, it.digest, it.scopes, times).serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Box<PersonalAccessToken>, D::Error> {
        let ((id, user, name), digest, scopes, (created_at, last_used, expires_at)) =
            Deserialize::deserialize(from)?;
        Ok(Box::new(PersonalAccessToken {
            id,
            user,
            name,
            digest,
            scopes,
            created_at,
            last_used,
            expires_at,
            ..PersonalAccessToken::default()
        }))
    }
}

impl PersonalAccessToken {
    pub fn kind(&self) -> TokenKind {
        match self.guest_link {
            Some(_) => TokenKind::GuestLink,
            None if self.targets.is_empty() => TokenKind::Token,
            None => TokenKind::Key,
        }
    }

    pub fn is_valid_at(&self, now: Millis) -> bool {
        self.expires_at.is_none_or(|end| now < end)
    }
}

/// Leaves out the digest, which identifies the token.
impl fmt::Debug for PersonalAccessToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Token({})", self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scopes_are_listed_in_fixed_order() {
        let both = Scopes::SESSIONS.with(Scopes::PROFILE);
        assert_eq!(both.names().collect::<Vec<_>>(), ["profile", "sessions"]);
        assert!(both.contains(Scopes::PROFILE) && !both.contains(Scopes::ADMIN));
        assert!(!Scopes::NONE.contains(Scopes::PROFILE));
        assert!(
            !both.contains(Scopes::PROFILE.with(Scopes::ADMIN)),
            "only one of the two is included"
        );
        assert_eq!(both.without(Scopes::PROFILE), Scopes::SESSIONS);
        assert!(
            SCOPE_NAMES
                .iter()
                .all(|(name, scope)| Scopes::by_name(name) == Some(*scope))
        );
        assert!(
            ["", "Profile", "everything"]
                .iter()
                .all(|name| Scopes::by_name(name).is_none())
        );
    }
}
