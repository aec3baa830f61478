//! Write: turns a draft of the settings into one `Op`, and tries again if another change came first.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde_json::Value as Json;

use super::app_records::{is_in_app_record, to_record};
use super::record::{ChangeWay, RecordedChange, RecordedValue, Slot, StoredValue};
use super::{Draft, StoredSettings, cookie_secret_key, logo_key, read_bytes, settings_key};
use crate::config::{SharedValues, ValueKey};
use crate::decide::{CompareAndSet, Op, Outcome};
use crate::error::{Error, Result};
use crate::identity::admin::Admin;
use crate::identity::admin_role::not_admin_error;
use crate::identity::{Identity, SECURITY};
use crate::state::{AppRecord, Key, codec, format};
use crate::text::text;
use crate::{limits, random};

/// How often a change is prepared while those of other nodes come first.
const TRIES_MAX: usize = 32;
/// Keys that one line of the log names.
const LOGGED_KEYS_MAX: usize = 20;

/// Who changes the settings.
#[derive(Debug, Clone, Copy)]
pub enum Author<'a> {
    /// This node, which has started with an edited file.
    File,
    /// An operator.
    Command,
    /// An admin on a page, or by a token with the scope `settings`.
    Admin(Admin<'a>),
    /// The leader, for what is due.
    Leader,
}

impl Author<'_> {
    pub(in crate::identity) fn way(self) -> ChangeWay {
        match self {
            Self::File => ChangeWay::File,
            Self::Command => ChangeWay::Command,
            Self::Admin(Admin::Visitor(_)) => ChangeWay::Page,
            Self::Admin(Admin::TokenOwner(_)) => ChangeWay::Api,
            Self::Leader => ChangeWay::Timeout,
        }
    }
}

impl Identity {
    /// Lets `edit` change a draft of the newest settings, and writes it. `edit` may be called several
    /// times. Returns its result and the change, which has the current revision even if it is empty.
    ///
    /// # Errors
    /// Those of `edit`, of [`Admin::user_for_change`] and of the log; `Invalid` if the settings get too
    /// large.
    pub(in crate::identity) async fn write_settings<T>(
        &self,
        author: Author<'_>,
        edit: impl Fn(&StoredSettings, &mut Draft) -> Result<T>,
    ) -> Result<(T, RecordedChange)> {
        let by = match author {
            Author::Admin(admin) => admin.user_for_change(self.now())?.id.clone(),
            Author::File => self.own_config.cluster.name.clone(),
            Author::Command | Author::Leader => String::new(),
        };
        // changes of one node would only defeat each other
        let _turn = self.settings_turn.acquire().await;
        let mut refused_at = None;
        for _ in 0..TRIES_MAX {
            self.log.refresh().await?;
            self.log.needs(format::SETTINGS)?;
            let before = self.stored_settings();
            let revision = before.record.revision;
            if refused_at.replace(revision) == Some(revision) && matches!(author, Author::Admin(_))
            {
                // no other change came first, so the leader has refused the admin
                return Err(not_admin_error());
            }
            let mut draft = before.draft();
            let result = edit(&before, &mut draft)?;
            let mut change = RecordedChange {
                revision,
                at: self.now(),
                way: author.way(),
                by: by.clone(),
                values: Vec::new(),
            };
            let keys = draft.changed_keys(&before);
            if keys.is_empty() && draft.record == before.record && before.is_in_cluster() {
                return Ok((result, change));
            }
            change.revision += 1;
            self.store_values(&before, &mut draft, &keys, &mut change)
                .await?;
            let op = Op::CompareAndSetAll(self.prepare_swaps(&before, draft, &keys)?);
            let op = match author {
                Author::Admin(admin) => self.guard_op(admin, op).await?,
                Author::File | Author::Command | Author::Leader => op,
            };
            if self.log.submit(op).await? == Outcome::Done {
                log_change(&change);
                return Ok((result, change));
            }
        }
        let why = "other nodes keep changing the settings";
        Err(Error::Unavailable(why.into()))
    }

    /// Puts the changed values into the record of the draft, and into its history.
    async fn store_values(
        &self,
        before: &StoredSettings,
        draft: &mut Draft,
        keys: &BTreeSet<ValueKey>,
        change: &mut RecordedChange,
    ) -> Result<()> {
        let is_secret = |key: &ValueKey| StoredValue::needs_key(key) && draft.values.contains(key);
        let data_key = if keys.iter().any(is_secret) {
            Some(self.log.data_key().await?)
        } else {
            None
        };
        let store = |key: &ValueKey, values: &SharedValues| {
            let store = |value| StoredValue::new(key, value, data_key.as_ref());
            values.get(key).map(store).transpose()
        };
        for key in keys {
            let after = store(key, &draft.values)?;
            if let Some(StoredValue::Rule(rule)) = &after {
                self.log.needs(rule.since_format())?;
            }
            let slot = Slot {
                revision: change.revision,
                value: after.clone().filter(|_| !is_in_app_record(key)),
            };
            let earlier = draft.record.slots.insert(key.to_string(), slot);
            change.values.push(RecordedValue {
                key: key.to_string(),
                before: match earlier.and_then(|slot| slot.value) {
                    Some(value) => Some(value),
                    None => store(key, &before.values)?,
                },
                after,
            });
            // an app from before the settings exists only by its record, which may go
            if is_in_app_record(key) {
                let table = key.table();
                let slot = draft.record.slots.entry(table.to_string()).or_default();
                slot.value = store(&table, &draft.values)?;
            }
            if key.setting == "groups" && key.member == "members" {
                note_pending_members(key, before, draft);
            }
        }
        draft.record.revision = change.revision;
        // the first values replace no others, so there is nothing to go back to
        if before.is_in_cluster() && !keys.is_empty() {
            draft.record.remember(change.clone());
        }
        Ok(())
    }

    /// The new record, and all entries that follow from it.
    fn prepare_swaps(
        &self,
        before: &StoredSettings,
        mut draft: Draft,
        keys: &BTreeSet<ValueKey>,
    ) -> Result<Vec<CompareAndSet>> {
        let mut derived = self.derive_app_records(&mut draft, keys)?;
        derived.extend(derive_logos(&mut draft));
        let is_memory_max = |key: &ValueKey| key.setting == "sessions.memory_max";
        if keys.iter().any(is_memory_max) || !before.is_in_cluster() {
            let (config, _) = self
                .own_config
                .with_shared(&draft.values.select(is_memory_max));
            let bytes = config.sessions.memory_max.to_le_bytes().to_vec();
            derived.push((Key::setting("memory_max"), Some(bytes.into())));
        }
        let entries = &self.state.generation().entries;
        // `sessions.secrets` can become empty at any time
        if entries.get(&cookie_secret_key()).is_none() {
            derived.push((cookie_secret_key(), Some(random::token::<32>().into())));
        }
        let encoded = codec::encode(&draft.record);
        let logos = draft.values.logo_ids();
        let logos = logos.filter_map(|(_, id)| Some(draft.values.logo(id)?.content.len()));
        if encoded.len() > limits::SETTINGS_BYTES_MAX
            || logos.sum::<usize>() > limits::LOGOS_BYTES_MAX
        {
            let message = text!(
                "refusal-settings-too-large",
                settings = limits::SETTINGS_BYTES_MAX >> 20,
                logos = limits::LOGOS_BYTES_MAX >> 20
            );
            return Err(Error::Invalid { field: "", message });
        }
        let of_record = CompareAndSet {
            key: settings_key(),
            expected: before.encoded.clone(),
            value: Some(encoded.into()),
        };
        let swap = |(key, value)| CompareAndSet {
            expected: read_bytes(entries, &key),
            key,
            value,
        };
        Ok(derived.into_iter().map(swap).chain([of_record]).collect())
    }

    fn derive_app_records(
        &self,
        draft: &mut Draft,
        keys: &BTreeSet<ValueKey>,
    ) -> Result<Vec<(Key, Option<Bytes>)>> {
        let changed = keys.iter().filter(|key| is_in_app_record(key));
        let names: BTreeSet<&String> = changed.map(|key| &key.name).collect();
        let derive = |name: &String| {
            let key = Key::app(name);
            let stored = self.state.live_entry(&key, self.now());
            let stored = stored.and_then(|entry| AppRecord::decode(entry.value()));
            let created_at = stored.map_or_else(|| self.now(), |app| app.created_at);
            let record = match draft.app_records.remove(name) {
                Some(given) => Some(given),
                None => {
                    let app = draft.values.read_app(name);
                    let app = app.map_err(|e| Error::internal("storing an app", e))?;
                    app.and_then(|app| to_record(&app, created_at))
                }
            };
            Ok((key, record.map(|record| record.encode().into())))
        };
        names.into_iter().map(derive).collect()
    }
}

/// The logos to store, and those that neither a value nor the history names any more.
fn derive_logos(draft: &mut Draft) -> Vec<(Key, Option<Bytes>)> {
    let in_use = draft.values.logo_ids().map(|(_, id)| id.to_owned());
    let needed: BTreeSet<String> = in_use.chain(draft.record.logos_in_history()).collect();
    let stored = std::mem::replace(&mut draft.record.logos, needed);
    let needed = &draft.record.logos;
    let new = needed.difference(&stored).filter_map(|id| {
        let content = draft.values.logo(id)?.content.clone();
        Some((logo_key(id), Some(content)))
    });
    let unused = stored.difference(needed).map(|id| (logo_key(id), None));
    new.chain(unused).collect()
}

/// Notes who has entered or left the list of a group's members. The leader changes their accounts.
fn note_pending_members(key: &ValueKey, before: &StoredSettings, draft: &mut Draft) {
    let addresses = |values: &SharedValues| -> BTreeSet<String> {
        let list = values.get(key).and_then(Json::as_array).into_iter();
        let texts = list.flatten().filter_map(Json::as_str);
        texts.map(str::to_lowercase).collect()
    };
    let earlier = addresses(&before.values);
    let now = addresses(&draft.values);
    for address in earlier.symmetric_difference(&now) {
        let member = (key.name.clone(), address.clone());
        let pending = &mut draft.record.pending_members;
        pending.insert(member, now.contains(address));
    }
}

fn log_change(change: &RecordedChange) {
    if change.values.is_empty() {
        return;
    }
    let keys = change.values.iter().take(LOGGED_KEYS_MAX);
    let keys = keys.map(|value| &*value.key).collect::<Vec<_>>().join(" ");
    let RecordedChange {
        revision, way, by, ..
    } = change;
    let count = change.values.len();
    tracing::info!(target: SECURITY, revision, ?way, by, count, keys, "the settings were changed");
}
