//! Secrets of files: the cluster notes which secrets of apps came from a file, on any node and from any path.
//!
//! `settings apply --replace` removes an app with such a secret once the file lacks it. It keeps an app whose secret a
//! command has made, because no file could restore that.

use std::collections::BTreeSet;

use sojourn_access::edit::EditKind;
use sojourn_base::config::{Member, ValueKey};

use super::record::SettingsRecord;
use super::{Draft, StoredSettings};

const SLOT: &str = "secrets_of_files";

/// The keys whose last value a file has set. An undo may bring back one that has no value now.
pub(crate) fn list(record: &SettingsRecord) -> BTreeSet<ValueKey> {
    record.read_note(SLOT)
}

/// Takes note of the secrets that a change sets.
pub(super) fn follow(before: &StoredSettings, draft: &mut Draft) {
    let earlier = list(&before.record);
    let mut keys = earlier.clone();
    match draft.intent.kind {
        EditKind::File | EditKind::Replace => {
            let entered = &draft.intent.entered;
            let secrets = entered.keys().filter(|key| is_secret_of_app(key));
            keys.extend(secrets.filter(|key| entered.sets(key)).cloned());
        }
        EditKind::Command => keys.retain(|key| {
            !draft.values.contains(key) || before.values.agrees_with(&draft.values, key)
        }),
        // the secret that an undo puts in the place of a file's may be that of a command
        EditKind::UndoLast | EditKind::UndoEarlier => keys.retain(|key| {
            let has_both = before.values.contains(key) && draft.values.contains(key);
            !has_both || before.values.agrees_with(&draft.values, key)
        }),
    }
    if keys != earlier {
        draft.record.write_note(SLOT, &keys);
    }
}

fn is_secret_of_app(key: &ValueKey) -> bool {
    matches!(
        key.member(),
        Some(Member::AppSecret | Member::AppWebhookSecret)
    )
}
