//! Collection edit: the effect that creates, changes or renames a large collection.

use serde::{Deserialize, Serialize};

use super::large_collection::{LargeCollection, Splice};
use crate::state::entry::Entry;
use crate::state::key::Key;

/// Approximate bytes of a splice without its items.
const SPLICE_BYTES: usize = 16;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CollectionEdit {
    /// The type, the deadline and the stamp of the result, and the last ID of a stream.
    pub head: Entry,
    pub base: EditBase,
    pub splices: Vec<Splice>,
}

/// The members to which the splices of an edit apply.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum EditBase {
    /// None: the result replaces whatever the key held.
    Empty,
    /// Those of the edited key.
    SameKey,
    /// Those of another key, which stays as it is.
    OtherKey(Key),
}

impl CollectionEdit {
    /// The edit that leads from `base` to the large collection `result`.
    pub fn new(result: &Entry, base: EditBase, splices: Vec<Splice>) -> Self {
        Self {
            head: result.without_members(),
            base,
            splices,
        }
    }

    /// The entry of `key` after this edit; `None` if its base is no large collection.
    pub fn result(&self, key: &Key, get: impl FnOnce(&Key) -> Option<Entry>) -> Option<Entry> {
        let mut members = match &self.base {
            EditBase::Empty => LargeCollection::default(),
            EditBase::SameKey => get(key)?.large()?.clone(),
            EditBase::OtherKey(source) => get(source)?.large()?.clone(),
        };
        self.splices.iter().for_each(|splice| members.apply(splice));
        Some(self.head.with_members(members))
    }

    /// Approximate size in the log.
    pub fn approx_bytes(&self) -> usize {
        let source = match &self.base {
            EditBase::OtherKey(source) => source.as_bytes().len(),
            EditBase::Empty | EditBase::SameKey => 0,
        };
        let splices = self.splices.iter();
        let splices = splices.map(|splice| SPLICE_BYTES + splice.inserted.len());
        self.head.len() + source + splices.sum::<usize>()
    }
}
