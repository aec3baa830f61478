//! App record: an app's credentials and permissions.
//!
//! It is an entry with an internal key and no deadline, so every node knows all apps. Passwords and
//! secrets of apps are random and long; only their digests are stored.

use std::iter::once;

use serde::{Deserialize, Serialize};
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::clock::Millis;

use super::AppKeys;
use super::app_keys::ALL_UNNAMED_KEYS;
use super::codec::{self, Framed};

/// An app that may use the Redis port, or signs people in through OpenID Connect, or both.
///
/// It is stored as a frame: add new fields at the end. Zero, empty and `None` must mean "as
/// before".
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppRecord {
    pub name: String,
    /// Its prefixes or its namespace. With the empty prefix, it has no access to the Redis port.
    pub keys: AppKeys,
    /// SHA-256 of its password.
    pub digest: [u8; 32],
    /// Whether its sessions can sign users in (`--may-sign-in`).
    pub may_sign_in: bool,
    /// The part of `memory_max` that its entries may use, in percent.
    pub share: u8,
    /// When it was added, in cluster time.
    pub created_at: Millis,
    /// Set if the app signs people in through OpenID Connect.
    pub oauth: Option<Framed<OauthClient>>,
    /// SHA-256 of the password that stays valid beside `digest` during a rotation.
    pub previous_digest: Option<[u8; 32]>,
}

/// An app as a client of OAuth 2.0 and OpenID Connect.
///
/// It is a frame of its own: add new fields at the end. Zero, empty and `None` must mean "as
/// before".
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OauthClient {
    pub redirect_uris: Vec<String>,
    /// SHA-256 of each valid secret: two during a rotation, none for a public client.
    pub secrets: Vec<[u8; 32]>,
    /// Receives a logout token when a session ends (back-channel logout); may be empty.
    pub logout_uri: String,
    /// Where the app may send the browser after a logout.
    pub post_logout_uris: Vec<String>,
    /// Whether it runs on the user's device: any loopback port is accepted in its redirect URIs.
    pub is_native: bool,
    /// Whether it may request the access tokens of external providers.
    pub may_read_tokens: bool,
    /// Whether `preferred_username` is the user name, for people who have one. Otherwise it is the
    /// e-mail address.
    pub gets_usernames: bool,
    /// Whether it receives the groups also without the scope `groups`.
    pub always_gets_groups: bool,
    /// Whether it gets tokens for itself (client credentials).
    pub is_machine: bool,
    /// Whether people can sign in to it by the device flow.
    pub allows_device: bool,
    pub backend: Framed<BackendRights>,
}

impl OauthClient {
    pub fn signs_people_in(&self) -> bool {
        !self.redirect_uris.is_empty() || self.allows_device
    }

    /// Whether it can get tokens. An app of the Redis port that only reads those of providers cannot.
    pub fn gets_tokens(&self) -> bool {
        self.signs_people_in() || self.is_machine
    }
}

impl AppRecord {
    /// Whether the app may use the Redis port. Check this before its `keys`: the empty prefix covers
    /// all keys.
    pub fn has_redis_access(&self) -> bool {
        self.keys != ALL_UNNAMED_KEYS
    }

    /// Whether `digest` is valid. An OAuth client with a namespace uses its client secret instead.
    pub fn has_password(&self) -> bool {
        self.has_redis_access() && !self.oauth.as_deref().is_some_and(OauthClient::gets_tokens)
    }

    /// The digests of its valid passwords or client secrets, the newest first: two during a rotation,
    /// and none for a public client.
    pub fn secrets(&self) -> Vec<[u8; 32]> {
        if self.has_password() {
            return once(self.digest).chain(self.previous_digest).collect();
        }
        let client = self.oauth.as_deref();
        client
            .map(|client| client.secrets.clone())
            .unwrap_or_default()
    }

    /// Empty if it has a namespace, or no access to the Redis port.
    pub fn list_prefixes(&self) -> Vec<String> {
        let prefixes = self
            .keys
            .prefixes()
            .iter()
            .filter(|prefix| !prefix.is_empty());
        prefixes
            .map(|prefix| String::from_utf8_lossy(prefix).into_owned())
            .collect()
    }

    pub fn backend_rights(&self) -> BackendRights {
        let client = self.oauth.as_deref();
        client.map(|it| it.backend.0.clone()).unwrap_or_default()
    }

    pub fn decode(value: &[u8]) -> Option<Self> {
        codec::decode(value).ok()
    }

    /// Leaves out each `None` at the end, as stored records do: nodes compare these bytes with them.
    pub fn encode(&self) -> Vec<u8> {
        let mut frame = codec::encode(self);
        let left_out = match (&self.oauth, &self.previous_digest) {
            (_, Some(_)) => 0,
            (Some(_), None) => 1,
            (None, None) => 2,
        };
        frame.truncate(frame.len() - left_out);
        frame
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::hex;

    use super::*;

    #[test]
    fn stored_records_are_stable() {
        let record = AppRecord {
            name: "blog".into(),
            keys: "sess:".into(),
            digest: [1; 32],
            may_sign_in: true,
            share: 50,
            created_at: 1_000,
            oauth: None,
            previous_digest: None,
        };
        let older = format!("0104626c6f6705736573733a{}0132fbd007", "01".repeat(32));
        assert_eq!(hex::encode(&record.encode()), older);
        assert_eq!(AppRecord::decode(&record.encode()).as_ref(), Some(&record));
        let rotating = AppRecord {
            previous_digest: Some([3; 32]),
            ..record.clone()
        };
        let with_previous = format!("{older}0001{}", "03".repeat(32));
        assert_eq!(hex::encode(&rotating.encode()), with_previous);
        assert_eq!(AppRecord::decode(&rotating.encode()), Some(rotating));
        let client = OauthClient {
            redirect_uris: vec!["u".into()],
            secrets: vec![[2; 32]],
            may_read_tokens: true,
            ..OauthClient::default()
        };
        let record = AppRecord {
            oauth: Some(Framed(client)),
            ..record
        };
        let client = format!("012d01017501{}000000010000000000", "02".repeat(32));
        assert_eq!(hex::encode(&record.encode()), older + &client);
        assert_eq!(AppRecord::decode(&record.encode()), Some(record));
    }
}
