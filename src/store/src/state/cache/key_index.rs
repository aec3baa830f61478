//! Key index: the keys with a prefix, sorted, so that they are found without a search of all
//! entries.

use std::collections::BTreeSet;
use std::ops::Bound;

use parking_lot::RwLock;

use crate::state::Key;

pub struct KeyIndex {
    prefix: &'static str,
    keys: RwLock<BTreeSet<Key>>,
}

impl KeyIndex {
    pub fn new(prefix: &'static str) -> Self {
        Self {
            prefix,
            keys: RwLock::default(),
        }
    }

    /// Adds a key; ignores those without the prefix.
    pub fn add(&self, key: &[u8]) {
        if key.starts_with(self.prefix.as_bytes()) {
            self.keys.write().insert(Key::new(key));
        }
    }

    pub fn remove(&self, key: &[u8]) {
        if key.starts_with(self.prefix.as_bytes()) {
            self.keys.write().remove(key);
        }
    }

    /// The keys that continue with `start` after the prefix.
    pub fn list(&self, start: &str) -> Vec<Key> {
        self.iter_from(start, "").collect()
    }

    /// Like [`list`](Self::list), from the first key that does not sort before `start` and `rest`.
    /// Some keys are copied at a time, because the caller reads their entries, and a read of the
    /// cache can remove expired entries, which locks this index.
    pub fn iter_from(&self, start: &str, rest: &str) -> impl Iterator<Item = Key> + '_ {
        const COPIED_KEYS: usize = 1_000;
        let start = [self.prefix, start].concat();
        let mut from = Bound::Included(Key::new([&start, rest].concat()));
        let copy_next = move || {
            let keys = self.keys.read();
            let next: Vec<Key> = keys
                .range::<Key, _>((from.as_ref(), Bound::Unbounded))
                .take_while(|key| key.as_bytes().starts_with(start.as_bytes()))
                .take(COPIED_KEYS)
                .cloned()
                .collect();
            from = Bound::Excluded(next.last()?.clone());
            Some(next)
        };
        std::iter::from_fn(copy_next).flatten()
    }

    pub fn len(&self) -> usize {
        self.keys.read().len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_found_by_their_start() {
        let index = KeyIndex::new("a:");
        ["a:2", "a:12", "a:1", "a", "b:1", "a:10", "a:0"]
            .iter()
            .for_each(|key| index.add(key.as_bytes()));
        let keys = |start: &str| {
            index
                .list(start)
                .iter()
                .map(|key| key.as_bytes().to_vec())
                .collect::<Vec<_>>()
        };
        assert_eq!(
            (keys("1"), index.len()),
            (vec![b"a:1".to_vec(), b"a:10".to_vec(), b"a:12".to_vec()], 5)
        );
        ["a:10", "a:0", "b:1"]
            .iter()
            .for_each(|key| index.remove(key.as_bytes()));
        assert_eq!(keys(""), [&b"a:1"[..], b"a:12", b"a:2"]);
        let later: Vec<Key> = index.iter_from("1", "1").collect();
        assert_eq!(later, [Key::new("a:12")]);
    }
}
