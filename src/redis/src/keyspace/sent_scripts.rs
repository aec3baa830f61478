//! Sent scripts: the scripts whose text a client behind a connector has sent, and may therefore name by their hash.
//!
//! They travel with the client, so they are a Bloom filter of fixed size. It never misses a script. With
//! thirty scripts, it takes about one in two thousand others for sent, which at worst closes a connection.

use sojourn_store::decide::ScriptHash;

const FILTER_BYTES: usize = 128;
const BITS_PER_SCRIPT: usize = 3;

#[derive(Clone, PartialEq, Eq)]
pub struct SentScripts([u8; FILTER_BYTES]);

impl SentScripts {
    pub const NONE: Self = Self([0; FILTER_BYTES]);
    /// For a filter that cannot be read.
    const ANY: Self = Self([u8::MAX; FILTER_BYTES]);

    pub fn decode(bytes: &[u8]) -> Self {
        match bytes {
            [] => Self::NONE,
            _ => bytes.try_into().map_or(Self::ANY, Self),
        }
    }

    /// Empty for the many clients without scripts.
    pub fn as_bytes(&self) -> &[u8] {
        if *self == Self::NONE { &[] } else { &self.0 }
    }

    pub(super) fn add(&mut self, hash: &ScriptHash) {
        for bit in bits_of(hash) {
            self.0[bit / 8] |= 1 << (bit % 8);
        }
    }

    pub(super) fn may_contain(&self, hash: &ScriptHash) -> bool {
        bits_of(hash).all(|bit| self.0[bit / 8] & (1 << (bit % 8)) != 0)
    }
}

/// Nodes of all releases must choose the same ones.
fn bits_of(hash: &ScriptHash) -> impl Iterator<Item = usize> {
    let pairs = hash.as_chunks().0.iter().take(BITS_PER_SCRIPT);
    pairs.map(|pair| usize::from(u16::from_le_bytes(*pair)) % (FILTER_BYTES * 8))
}
