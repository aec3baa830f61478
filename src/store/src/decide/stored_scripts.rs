//! Stored scripts: the texts that every node finds for `EVALSHA`.
//!
//! Each script has an entry under its hash. An app has two lists of them, oldest first and with separate
//! limits: one for `SCRIPT LOAD`, and one for `EVAL`. A full list takes a text of `EVAL` only once a client
//! has used its hash. So an app that sends `EVAL` a new text for each call soon writes nothing more, and
//! displaces nothing. Each new text that is loaded or named writes its list again, which has at most 24 KB.

use std::collections::VecDeque;

use sha1::{Digest as _, Sha1};
use sojourn_base::limits::{REDIS_SCRIPTS_BYTES_MAX, REDIS_SCRIPTS_MAX};

use super::Overlay;
use super::script_change::ScriptChange;
use crate::state::{Effect, Entries, Entry, Key, NEVER};

/// The SHA-1 of a script's text.
pub type ScriptHash = [u8; 20];

/// A script in a list: its hash, and the length of its text in four bytes.
type Row = [u8; 24];

/// The names of an app's lists. No hash is as short.
const LOADED: &[u8] = b"loaded";
const EVALUATED: &[u8] = b"evaluated";

pub fn hash_script(text: &[u8]) -> ScriptHash {
    Sha1::digest(text).into()
}

/// Whether the leader would store this text of `EVAL`, as far as this node knows.
pub fn has_room_for_script(entries: &Entries, app: &str, text: &[u8]) -> bool {
    let list = entries.get(&Key::script(app, EVALUATED));
    has_room(rows_in(list.as_ref()).iter(), text)
}

struct ScriptList {
    key: Key,
    rows: VecDeque<Row>,
}

impl ScriptList {
    fn read(view: &Overlay<'_>, app: &str, name: &[u8]) -> Self {
        let key = Key::script(app, name);
        let rows = rows_in(view.live(&key).as_ref()).to_vec().into();
        Self { key, rows }
    }

    fn contains(&self, hash: &ScriptHash) -> bool {
        self.rows.iter().any(|row| hash_in(row) == hash)
    }

    /// Adds a script, and removes the oldest ones that are in its way.
    fn add(&mut self, view: &Overlay<'_>, app: &str, text: &[u8], effects: &mut Vec<Effect>) {
        while !has_room(self.rows.iter(), text)
            && let Some(oldest) = self.rows.pop_front()
        {
            effects.push(Effect::Remove(Key::script(app, hash_in(&oldest))));
        }
        let hash = hash_script(text);
        let length = u32::try_from(text.len()).unwrap_or(u32::MAX);
        let mut row = Row::default();
        row[..hash.len()].copy_from_slice(&hash);
        row[hash.len()..].copy_from_slice(&length.to_le_bytes());
        self.rows.push_back(row);
        let entry = Entry::plain(text, NEVER, view.now);
        effects.push(Effect::Put(Key::script(app, &hash), entry));
    }

    fn into_effect(mut self, view: &Overlay<'_>) -> Effect {
        let value = self.rows.make_contiguous().as_flattened();
        Effect::Put(self.key, Entry::plain(value, NEVER, view.now))
    }
}

pub(super) fn change_scripts(view: &Overlay<'_>, app: &str, change: &ScriptChange) -> Vec<Effect> {
    let mut loaded = ScriptList::read(view, app, LOADED);
    let mut evaluated = ScriptList::read(view, app, EVALUATED);
    let mut effects = Vec::new();
    match change {
        ScriptChange::Load(text) => {
            let hash = hash_script(text);
            if evaluated.contains(&hash) {
                evaluated.rows.retain(|row| hash_in(row) != hash);
                effects.push(evaluated.into_effect(view));
            }
            if !loaded.contains(&hash) {
                loaded.add(view, app, text, &mut effects);
                effects.push(loaded.into_effect(view));
            }
        }
        ScriptChange::Offer(texts) | ScriptChange::Keep(texts) => {
            let may_displace = matches!(change, ScriptChange::Keep(_));
            for text in texts {
                let hash = hash_script(text);
                let is_new = !loaded.contains(&hash) && !evaluated.contains(&hash);
                if is_new && (may_displace || has_room(evaluated.rows.iter(), text)) {
                    evaluated.add(view, app, text, &mut effects);
                }
            }
            if !effects.is_empty() {
                effects.push(evaluated.into_effect(view));
            }
        }
        ScriptChange::Flush => {
            let rows = loaded.rows.iter().chain(&evaluated.rows);
            let scripts = rows.map(|row| Key::script(app, hash_in(row)));
            let keys = scripts.chain([loaded.key, evaluated.key, Key::scripts(app)]);
            let existing = keys.filter(|key| view.live(key).is_some());
            effects.extend(existing.map(Effect::Remove));
        }
    }
    effects
}

fn rows_in(list: Option<&Entry>) -> &[Row] {
    list.map_or(&[], |list| list.value().as_chunks().0)
}

fn hash_in(row: &Row) -> &[u8] {
    &row[..size_of::<ScriptHash>()]
}

fn has_room<'a>(rows: impl ExactSizeIterator<Item = &'a Row>, text: &[u8]) -> bool {
    let length_in = |&[.., a, b, c, d]: &Row| u32::from_le_bytes([a, b, c, d]) as usize;
    rows.len() < REDIS_SCRIPTS_MAX
        && rows.map(length_in).sum::<usize>() + text.len() <= REDIS_SCRIPTS_BYTES_MAX
}
