//! Finished imports: the keys of a namespace, or of the unnamed keyspace, whose move from Redis is over.
//!
//! Deleting such a key leaves no record for later imports. The stored entries keep their provenance, so that
//! finishing a move need not rewrite them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::codec;

/// Whether the move of the keys with each prefix is finished. The longest prefix of a key applies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedImports(BTreeMap<String, bool>);

impl FinishedImports {
    /// Reads the value of `Key::finished_imports`.
    pub fn decode(stored: Option<&[u8]>) -> Self {
        stored
            .and_then(|bytes| codec::decode(bytes).ok())
            .unwrap_or_default()
    }

    /// `None` if no move is finished.
    pub fn encode(&self) -> Option<Vec<u8>> {
        self.overlaps("").then(|| codec::encode(self))
    }

    pub fn covers(&self, raw: &[u8]) -> bool {
        let mut rows = self.0.iter();
        rows.rfind(|(prefix, _)| raw.starts_with(prefix.as_bytes()))
            .is_some_and(|(_, is_finished)| *is_finished)
    }

    /// Whether it covers any key with this prefix.
    pub fn overlaps(&self, prefix: &str) -> bool {
        let mut rows = self.0.iter();
        self.covers(prefix.as_bytes())
            || rows.any(|(longer, is_finished)| *is_finished && longer.starts_with(prefix))
    }

    /// Applies to all keys with this prefix.
    pub fn set(&mut self, prefix: &str, is_finished: bool) {
        self.0.retain(|longer, _| !longer.starts_with(prefix));
        self.0.insert(prefix.to_owned(), is_finished);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resumed_prefix_leaves_the_other_keys_finished() {
        let mut finished = FinishedImports::default();
        finished.set("", true);
        finished.set("blog:", false);
        assert!(finished.covers(b"shop:a") && !finished.covers(b"blog:a"));
        assert!(finished.overlaps("b") && !finished.overlaps("blog:"));

        finished.set("blog:old:", true);
        assert!(finished.covers(b"blog:old:a") && finished.overlaps("blog:"));
        let stored = finished.encode();
        assert_eq!(FinishedImports::decode(stored.as_deref()), finished);

        finished.set("", false);
        assert_eq!(finished.encode(), None);
    }
}
