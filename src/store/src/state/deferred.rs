//! Deferred changes: how a change of very many keys takes effect without stopping other apps.
//!
//! Applying a key takes some microseconds, and all later log entries wait for that. So the entry that commits bulk
//! work only stores its effects, encoded in *parts* under internal keys. From then on the change is certain: whoever
//! leads adds one part after another to its records, each with the removal of the stored part. These are ordinary
//! records, so a restart, a snapshot or a new leader needs nothing else.
//!
//! While a part is stored, the app's reads and writes wait, and so does every other `Op` on a key that a remaining part
//! changes. A revocation of a user waits for the parts with sessions, which it could not find yet. A restore applies the
//! parts before it uses the state. A session check at the HTTP port does not wait: it reads one key, as it was before the
//! change or after it.

use std::collections::HashSet;
use std::io;

use sojourn_base::clock::Millis;

use super::app_keys::AppKeys;
use super::cache::Entries;
use super::cache::collection_edit::EditBase;
use super::cache::database_index::scan_position;
use super::codec;
use super::entry::{Entry, NEVER};
use super::key::{DEFERRED_PREFIX, Key, split_database, subject_of};
use super::record::Effect;

/// Most effects of a part, which a node applies in about 10 ms. A change with fewer is not deferred.
pub const PART_EFFECTS_MAX: usize = 2_500;
/// The effect that reaches so many bytes is the last one of its part.
const PART_BYTES: usize = 512 << 10;

/// The hash of a key that a part changes. Big-endian, so that the bytes sort as the numbers do.
type KeyDigest = [u8; 4];

/// Stands among the digests of a part that stores a session. No key has it.
const SESSION_MARK: KeyDigest = [0; 4];

/// The changes that are committed, and of which parts remain. Their apps have no keys in common.
#[derive(Default)]
pub struct DeferredChanges(Vec<DeferredChange>);

pub struct DeferredChange {
    /// The keys of the app that has made it.
    keys: AppKeys,
    /// In the order in which they take effect.
    pub parts: Vec<DeferredPart>,
}

/// A stored part: the number of its digests, the sorted digests, and the encoded effects.
pub struct DeferredPart(Entry);

/// Replaces the effects of a large change by those that store them as parts. `keys` are those of its app.
///
/// Some effects are not deferred. An edit needs its collection, which could expire before its part is applied. The
/// record of a lane and other internal keys are not protected by the app's wait.
pub fn defer_effects(effects: Vec<Effect>, keys: &AppKeys, now: Millis) -> Vec<Effect> {
    if effects.len() <= PART_EFFECTS_MAX {
        return effects;
    }
    let edited = find_edited_keys(&effects);
    let is_immediate = |effect: &Effect| {
        effect.key().is_some_and(|key| {
            edited.contains(key) || split_database(subject_of(key.as_bytes())).is_none()
        })
    };
    let (mut immediate, mut deferred): (Vec<_>, Vec<_>) =
        effects.into_iter().partition(is_immediate);
    // In the order of the index, which is then changed faster. The effects of one key keep their order, and so do
    // the notifications, which follow all keys.
    deferred.sort_by_cached_key(|effect| (effect.key().is_none(), effect.key().map(digest)));
    let encoded_keys = codec::encode(keys);
    let mut rest = deferred.as_slice();
    let mut number = 0;
    while !rest.is_empty() {
        let (part, later) = rest.split_at(count_part_effects(rest));
        let entry = Entry::plain(&encode_part(part), NEVER, now);
        immediate.push(Effect::Put(Key::deferred(&encoded_keys, number), entry));
        rest = later;
        number += 1;
    }
    immediate
}

/// The keys that edits change or read.
fn find_edited_keys(effects: &[Effect]) -> HashSet<Key> {
    let mut keys = HashSet::new();
    for effect in effects {
        if let Effect::Edit(key, edit) = effect {
            keys.insert(key.clone());
            if let EditBase::OtherKey(source) = &edit.base {
                keys.insert(source.clone());
            }
        }
    }
    keys
}

/// How many of these effects the next part takes.
fn count_part_effects(effects: &[Effect]) -> usize {
    let mut bytes = 0;
    let has_room = |effect: &&Effect| {
        let has_room = bytes < PART_BYTES;
        bytes += effect.approx_bytes();
        has_room
    };
    let candidates = effects.iter().take(PART_EFFECTS_MAX);
    candidates.take_while(has_room).count()
}

fn encode_part(effects: &[Effect]) -> Vec<u8> {
    let mut digests: Vec<_> = effects.iter().filter_map(Effect::key).map(digest).collect();
    if effects.iter().any(stores_session) {
        digests.push(SESSION_MARK);
    }
    digests.sort_unstable();
    let count = (digests.len() as u32).to_le_bytes();
    [&count, digests.as_flattened(), &codec::encode(&effects)].concat()
}

fn stores_session(effect: &Effect) -> bool {
    matches!(effect, Effect::Put(_, entry) if entry.is_marked_as_session())
}

/// A bar has the digest of its session, because an `Op` locks only that.
fn digest(key: &Key) -> KeyDigest {
    scan_position(subject_of(key.as_bytes())).to_be_bytes()
}

impl DeferredChanges {
    pub fn find(entries: &Entries) -> Self {
        let stored = entries.settings_with_prefix(DEFERRED_PREFIX.as_bytes());
        let of_apps = stored.chunk_by(|one, other| encoded_keys(one) == encoded_keys(other));
        let changes = of_apps.filter_map(|parts| {
            Some(DeferredChange {
                keys: codec::decode(encoded_keys(&parts[0])).ok()?,
                parts: parts.iter().cloned().map(DeferredPart).collect(),
            })
        });
        Self(changes.collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = &DeferredChange> {
        self.0.iter()
    }

    /// Applies all remaining parts, as if with the log entry `index`. Only for entries that belong to no running node.
    ///
    /// # Errors
    /// If a part is damaged.
    pub fn complete(&self, entries: &Entries, index: u64) -> io::Result<()> {
        for part in self.iter().flat_map(|change| &change.parts) {
            for effect in part.to_effects()? {
                entries.apply(&effect, index);
            }
        }
        Ok(())
    }

    /// Whether a client with these keys could see a part of a change.
    pub fn overlaps(&self, keys: &AppKeys) -> bool {
        self.iter().any(|change| change.keys.overlaps(keys))
    }

    /// Whether a remaining part changes this key. Rarely, it is also true for another key.
    pub fn may_change(&self, key: &Key) -> bool {
        let Some((db, raw)) = split_database(key.as_bytes()) else {
            return false;
        };
        let changes = self.iter().filter(|change| change.keys.covers(db, raw));
        let mut parts = changes.flat_map(|change| &change.parts);
        parts.any(|part| part.has_digest(digest(key)))
    }

    pub fn stores_sessions(&self) -> bool {
        let mut parts = self.iter().flat_map(|change| &change.parts);
        parts.any(|part| part.has_digest(SESSION_MARK))
    }
}

/// The keys of the app, from the key of a stored part.
fn encoded_keys(part: &Entry) -> &[u8] {
    let rest = &part.key()[DEFERRED_PREFIX.len()..];
    &rest[..rest.len().saturating_sub(size_of::<u32>())]
}

impl DeferredPart {
    pub fn key(&self) -> Key {
        Key::new(self.0.key())
    }

    /// Its effects, followed by its own removal. So whoever finds the part gone also finds its effects.
    ///
    /// # Errors
    /// If the part is damaged.
    pub fn to_effects(&self) -> io::Result<Vec<Effect>> {
        let mut effects: Vec<Effect> = codec::decode(self.split().1)?;
        effects.push(Effect::Remove(self.key()));
        Ok(effects)
    }

    fn has_digest(&self, wanted: KeyDigest) -> bool {
        let (digests, _) = self.split();
        digests.binary_search(&wanted).is_ok()
    }

    /// The digests and the encoded effects. A damaged part has neither.
    fn split(&self) -> (&[KeyDigest], &[u8]) {
        let halves = self
            .0
            .value()
            .split_first_chunk()
            .and_then(|(count, rest)| {
                rest.split_at_checked(u32::from_le_bytes(*count) as usize * size_of::<KeyDigest>())
            });
        let (digests, effects) = halves.unwrap_or_default();
        (digests.as_chunks().0, effects)
    }
}
