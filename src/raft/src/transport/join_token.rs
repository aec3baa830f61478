//! Join token: lets a new node join the cluster.
//!
//! A token contains the addresses of the voters, the public key of the cluster's authority, by which
//! the new node verifies them, and the seed of a key that may connect while the token is
//! valid. It does not contain the cluster secret. Each use of a token is bound to the key of the
//! first node that claims it, and only that node receives the secret: a leaked token is useless
//! once all its uses are bound.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};
use sojourn_base::config::OutboundProxy;
use sojourn_base::error::Error;
use sojourn_base::random;

use super::keys::{Ed25519PublicKey, PrivateKey};
use crate::types::NodeId;

/// Every token starts with this, so that people recognise it.
const PREFIX: &str = "sojourn-join-";
/// The first byte. Authority, seed and addresses follow, and after a zero byte the removed nodes, if any.
const FORMAT: u8 = 1;

/// The low bytes of a node's random id. A token may list a hundred nodes, and should stay short.
type ShortId = [u8; 4];

fn shorten(id: NodeId) -> ShortId {
    let [low @ .., _, _, _, _] = id.to_le_bytes();
    low
}

/// Identifies a token in the log, by its key and the authority that it was created under. Tokens
/// from before a rotation of the cluster secret are therefore unknown.
pub fn token_digest(authority: &Ed25519PublicKey, key: &Ed25519PublicKey) -> [u8; 32] {
    Sha256::new()
        .chain_update(authority)
        .chain_update(key)
        .finalize()
        .into()
}

/// Identifies a node in the log that a token is bound to, by its own key and the same authority.
pub fn node_digest(authority: &Ed25519PublicKey, key: &Ed25519PublicKey) -> [u8; 32] {
    Sha256::new()
        .chain_update(b"node\0")
        .chain_update(authority)
        .chain_update(key)
        .finalize()
        .into()
}

/// A join token. `Debug` hides its secret; only [`JoinToken::encode`] reveals it.
pub struct JoinToken {
    /// `host:port` of the cluster ports of members. Never empty.
    pub addresses: Vec<String>,
    /// The public key of the cluster's authority.
    pub authority: Ed25519PublicKey,
    seed: [u8; 32],
    /// The nodes that had been removed when it was made.
    removed: Vec<ShortId>,
    /// The HTTP proxy through which its holder reaches `addresses`. It is no part of the text.
    pub proxy: Option<Arc<OutboundProxy>>,
}

impl JoinToken {
    /// Creates a token for the cluster of this authority.
    pub fn generate(
        addresses: Vec<String>,
        authority: Ed25519PublicKey,
        removed: &[NodeId],
    ) -> Self {
        Self {
            addresses,
            authority,
            seed: random::bytes(),
            removed: removed.iter().copied().map(shorten).collect(),
            proxy: None,
        }
    }

    pub(crate) fn has_removed_nodes(&self) -> bool {
        !self.removed.is_empty()
    }

    pub(crate) fn was_made_after_removal_of(&self, id: NodeId) -> bool {
        self.removed.contains(&shorten(id))
    }

    /// The key that may connect to the cluster port.
    pub fn private_key(&self) -> PrivateKey {
        PrivateKey::from_seed(&self.seed)
    }

    /// The token as text, for the operator.
    pub fn encode(&self) -> String {
        let mut bytes = vec![FORMAT];
        bytes.extend_from_slice(&self.authority);
        bytes.extend_from_slice(&self.seed);
        bytes.extend_from_slice(self.addresses.join(",").as_bytes());
        if self.has_removed_nodes() {
            bytes.push(0);
            bytes.extend_from_slice(self.removed.as_flattened());
        }
        format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl FromStr for JoinToken {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let invalid = || {
            Error::BadRequest(
                "this is not a join token\nhint: `sojourn cluster token` creates one".into(),
            )
        };
        let encoded = text.trim().strip_prefix(PREFIX).ok_or_else(invalid)?;
        let bytes = URL_SAFE_NO_PAD.decode(encoded).map_err(|_| invalid())?;
        let (&format, rest) = bytes.split_first().ok_or_else(invalid)?;
        let (authority, rest) = rest.split_first_chunk::<32>().ok_or_else(invalid)?;
        let (seed, rest) = rest.split_first_chunk::<32>().ok_or_else(invalid)?;
        let mut parts = rest.splitn(2, |byte| *byte == 0);
        let addresses = str::from_utf8(parts.next().unwrap_or_default()).map_err(|_| invalid())?;
        let addresses: Vec<String> = addresses.split(',').map(str::to_owned).collect();
        let (removed, incomplete) = parts.next().unwrap_or_default().as_chunks();
        if format != FORMAT || addresses.iter().any(String::is_empty) || !incomplete.is_empty() {
            return Err(invalid());
        }
        Ok(Self {
            addresses,
            authority: *authority,
            seed: *seed,
            removed: removed.to_vec(),
            proxy: None,
        })
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "JoinToken(to {})", self.addresses.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_survives_encoding() {
        let addresses = vec!["127.0.0.1:3001".into(), "[2001:db8::1]:3001".into()];
        let token = JoinToken::generate(addresses, [7; 32], &[256, u64::MAX]);
        let read: JoinToken = format!(" {}\n", token.encode())
            .parse()
            .expect("parse the token");
        assert_eq!(
            (&read.addresses, read.authority),
            (&token.addresses, [7; 32])
        );
        assert_eq!(
            [256, u64::MAX, 1].map(|id| read.was_made_after_removal_of(id)),
            [true, true, false]
        );
        assert_eq!(
            read.private_key().public_key(),
            token.private_key().public_key()
        );
    }

    #[test]
    fn older_programs_read_token_with_one_address() {
        let token = JoinToken::generate(vec!["one:3001".into()], [7; 32], &[]);
        let bytes = [&[1][..], &[7; 32], &token.seed, b"one:3001"].concat();
        assert_eq!(
            token.encode(),
            format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
        );
    }

    #[test]
    fn invalid_token_is_rejected_with_a_hint() {
        let text = JoinToken::generate(vec!["127.0.0.1:3001".into()], [7; 32], &[]).encode();
        let truncated = &text[..text.len() - 30];
        for invalid in [
            "",
            "sojourn-join-",
            "hello",
            truncated,
            &text.replacen("AQ", "Ag", 1),
        ] {
            let error = invalid.parse::<JoinToken>().expect_err(invalid).to_string();
            assert!(error.contains("hint:"), "{error}");
        }
    }
}
