//! Effects: what the commands of one step have done so far, and how to undo it.
//!
//! An effect that replaces a whole entry also replaces the last effect on its key, unless an edit
//! builds on that one. Each effect is also staged in the overlay, where later commands and later Ops
//! see it.

use std::collections::HashMap;

use foldhash::quality::RandomState;

use crate::decide::overlay::Overlay;
use crate::state::{EditBase, Effect, Entry, Key};

#[derive(Default)]
pub(super) struct Effects {
    all: Vec<Effect>,
    written: HashMap<Key, WrittenKey, RandomState>,
    /// How many of these are keys of apps.
    changed_key_count: usize,
    /// Approximate size of `all`.
    bytes: usize,
    /// How to undo the last script.
    script: Option<ScriptStart>,
}

struct WrittenKey {
    /// Its entry before the step.
    before: Option<Entry>,
    /// The position of its last effect, if the next one may replace it.
    replaceable: Option<usize>,
}

#[derive(Default)]
struct ScriptStart {
    /// Number of effects when the script began.
    effects: usize,
    /// Those of them that it has replaced, by position.
    replaced: HashMap<usize, Effect>,
    /// The entries that its keys had then.
    entries: HashMap<Key, Option<Entry>, RandomState>,
}

impl Effects {
    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn changed_key_count(&self) -> usize {
        self.changed_key_count
    }

    pub fn into_vec(self) -> Vec<Effect> {
        self.all
    }

    pub fn add(&mut self, overlay: &mut Overlay<'_>, effect: Effect) {
        let result = overlay.result_of(&effect);
        self.add_with_result(overlay, effect, result);
    }

    /// Adds an effect that leaves this entry under its key.
    pub fn add_with_result(
        &mut self,
        overlay: &mut Overlay<'_>,
        effect: Effect,
        result: Option<Entry>,
    ) {
        self.bytes += effect.approx_bytes();
        let (key, base) = match &effect {
            Effect::Put(key, _) | Effect::Remove(key) => (key, &EditBase::Empty),
            Effect::Edit(key, edit) => (key, &edit.base),
            Effect::Notify(_) => return self.all.push(effect),
        };
        if let EditBase::OtherKey(source) = base
            && let Some(source) = self.written.get_mut(source)
        {
            source.replaceable = None;
        }
        let before = overlay.stage_entry(key, result);
        if let Some(script) = &mut self.script {
            script
                .entries
                .entry(key.clone())
                .or_insert_with(|| before.clone());
        }
        let written = self.written.entry(key.clone()).or_insert_with(|| {
            self.changed_key_count += usize::from(!key.is_internal());
            WrittenKey {
                before,
                replaceable: None,
            }
        });
        if *base != EditBase::Empty {
            written.replaceable = None;
            return self.all.push(effect);
        }
        let at = *written.replaceable.get_or_insert(self.all.len());
        let Some(earlier) = self.all.get_mut(at) else {
            return self.all.push(effect);
        };
        let earlier = std::mem::replace(earlier, effect);
        self.bytes -= earlier.approx_bytes();
        if let Some(script) = self.script.as_mut().filter(|script| at < script.effects) {
            script.replaced.entry(at).or_insert(earlier);
        }
    }

    /// Marks the state to which [`undo_script`](Self::undo_script) returns.
    pub fn begin_script(&mut self) {
        self.script = Some(ScriptStart {
            effects: self.all.len(),
            ..ScriptStart::default()
        });
    }

    /// Keeps the effects of the running script.
    pub fn end_script(&mut self) {
        self.script = None;
    }

    /// Whether the running script has written a key.
    pub fn has_script_written(&self) -> bool {
        let script = self.script.as_ref();
        script.is_some_and(|script| !script.entries.is_empty())
    }

    pub fn undo_script(&mut self, overlay: &mut Overlay<'_>) {
        let Some(script) = self.script.take() else {
            return;
        };
        self.all.truncate(script.effects);
        for (at, earlier) in script.replaced {
            self.all[at] = earlier;
        }
        self.bytes = self.all.iter().map(Effect::approx_bytes).sum();
        for (key, entry) in script.entries {
            overlay.stage_entry(&key, entry);
            self.written
                .entry(key)
                .and_modify(|written| written.replaceable = None);
        }
    }

    pub fn undo_all(&mut self, overlay: &mut Overlay<'_>) {
        for (key, written) in std::mem::take(self).written {
            overlay.stage_entry(&key, written.before);
        }
    }
}
