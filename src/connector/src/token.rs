//! Token: lets a connector and the nodes of one cluster recognise each other.
//!
//! It has the connector's private key, the fingerprint of the nodes' key, and addresses. It lacks the
//! nodes' private key, so its holder cannot pose as a node. Neither key has anything to do with those of
//! the members, so it cannot call any other route of the cluster port.

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};
use sojourn_base::error::Error;

/// Every token starts with this, so that people recognise it.
const PREFIX: &str = "sojourn-connect-";
/// The first byte. The seed, the fingerprint, the addresses and a checksum follow.
const FORMAT: u8 = 1;
/// Without a checksum, a token that was cut off would have a wrong address.
const CHECKSUM_BYTES: usize = 4;

/// The SHA-256 digest of a public key.
pub type Fingerprint = [u8; 32];

/// `Debug` hides its secret; only [`ConnectorToken::encode`] reveals it.
#[derive(Clone, PartialEq, Eq)]
pub struct ConnectorToken {
    /// The seed of the connector's key.
    pub(crate) seed: [u8; 32],
    pub(crate) node_key: Fingerprint,
    /// `host:port` of the voters' cluster ports.
    pub addresses: Vec<String>,
}

impl ConnectorToken {
    /// The token as text, for the operator.
    pub fn encode(&self) -> String {
        let addresses = self.addresses.join(",");
        let mut bytes = [
            &[FORMAT],
            &self.seed[..],
            &self.node_key,
            addresses.as_bytes(),
        ]
        .concat();
        bytes.extend(checksum(&bytes));
        format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }

    fn decode(encoded: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(encoded).ok()?;
        let (content, expected) = bytes.split_last_chunk()?;
        let rest = content.strip_prefix(&[FORMAT])?;
        let (seed, rest) = rest.split_first_chunk()?;
        let (node_key, addresses) = rest.split_first_chunk()?;
        let addresses = str::from_utf8(addresses).ok()?.split(',');
        (checksum(content) == *expected).then(|| Self {
            seed: *seed,
            node_key: *node_key,
            addresses: addresses.map(str::to_owned).collect(),
        })
    }
}

fn checksum(content: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let digest = Sha256::digest(content);
    std::array::from_fn(|at| digest[at])
}

impl FromStr for ConnectorToken {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        // a mail program or an editor may have broken the line
        let text: String = text.split_whitespace().collect();
        let why = match text.strip_prefix(PREFIX).map(Self::decode) {
            Some(Some(token)) => return Ok(token),
            Some(None) => "the connector token is incomplete or damaged",
            None if text.starts_with("sojourn-join-") => {
                "this is a join token, not a connector token"
            }
            None => "this is not a connector token",
        };
        let hint = "`sojourn cluster token --connector` prints it on any node";
        Err(Error::BadRequest(format!("{why}\nhint: {hint}").into()))
    }
}

impl fmt::Debug for ConnectorToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ConnectorToken(to {})", self.addresses.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token() -> ConnectorToken {
        ConnectorToken {
            seed: [1; 32],
            node_key: [2; 32],
            addresses: vec!["10.0.0.1:3001".into(), "[2001:db8::1]:3001".into()],
        }
    }

    #[test]
    fn token_survives_a_broken_line() {
        let text = token().encode();
        let (first, second) = text.split_at(72);
        let read = format!(" {first}\r\n{second}\n").parse::<ConnectorToken>();
        assert_eq!(read.unwrap(), token());
    }

    #[test]
    fn every_shortened_token_is_refused() {
        let text = token().encode();
        for length in 0..text.len() {
            let error = text[..length].parse::<ConnectorToken>().unwrap_err();
            assert!(error.to_string().contains("hint:"), "{error}");
        }
    }
}
