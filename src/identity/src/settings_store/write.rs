//! Write: turns a draft of the settings into one `Op`, and tries again if another change came first.

use std::collections::BTreeSet;

use bytes::Bytes;
use sojourn_base::config::{Member, Setting, SettingValues, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_base::{limits, random};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppRecord, Key, UserChange, UserOutcome, codec};

use super::activity::describe_change;
use super::app_records::{is_in_app_record, to_record};
use super::cache_rules::derive_cache_rules;
use super::consent::Consent;
use super::record::{ChangeWay, RecordedValue, SettingsRevision, Slot, StoredValue};
use super::{
    Draft, SettingsStore, StoredSettings, conversion, cookie_secret_key, logo_key, read_bytes,
    settings_key,
};
use crate::actor::Actor;
use crate::audit::recorder::with_prepared;
use crate::audit::security_log::event::Event;
use crate::permission::{Permission, not_admin_error};

/// How often a change is prepared while those of other nodes come first.
const TRIES_MAX: usize = 32;

impl SettingsStore {
    /// Lets `edit` change a draft of the newest settings, and writes it. `edit` may be called several
    /// times. Returns its result and the change, which has the current revision even if it is empty.
    ///
    /// # Errors
    /// Those of `edit`, of `assess_impact` and of the log; `Invalid` if the settings get too large.
    pub(crate) async fn write_settings<T>(
        &self,
        actor: Actor<'_>,
        edit: impl Fn(&StoredSettings, &mut Draft) -> Result<T>,
    ) -> Result<(T, SettingsRevision)> {
        actor.require(Permission::Manage, self.log.now())?;
        let by = match actor {
            Actor::File => self.own_config.cluster.name.clone(),
            _ => actor.user().map(|user| user.id.clone()).unwrap_or_default(),
        };
        // changes of one node would only defeat each other
        let _turn = self.settings_turn.acquire().await;
        let mut refused_at = None;
        for _ in 0..TRIES_MAX {
            self.log.refresh().await?;
            let before = self.stored_settings();
            let revision = before.record.revision;
            if refused_at.replace(revision) == Some(revision) && actor.admin().is_some() {
                // no other change came first, so the leader has refused the admin
                return Err(not_admin_error());
            }
            let mut draft = before.draft();
            let result = edit(&before, &mut draft)?;
            self.assess_impact(&before, &mut draft)?;
            let access = draft
                .access
                .as_ref()
                .map(|it| it.changes.clone())
                .unwrap_or_default();
            if let Actor::Admin(_, consent) = actor {
                match consent {
                    Some(consent) => consent.check(&access, &draft.findings)?,
                    // a page that cannot ask, such as an upload, must let nobody in
                    None => Consent::default().check(&access, &[])?,
                }
            }
            let mut change = SettingsRevision {
                revision,
                at: self.log.now(),
                way: ChangeWay::from(actor),
                by: by.clone(),
                values: Vec::new(),
                via_nodes_before: before.record.via_nodes.clone(),
            };
            let keys = draft.changed_keys(&before);
            change
                .via_nodes_before
                .retain(|app, _| keys.contains(&Member::AppVia.of(app)));
            if keys.is_empty() && draft.record == before.record && before.is_in_cluster() {
                return Ok((result, change));
            }
            let is_about_audit_log = keys.iter().any(|key| key.setting().is_for_operators());
            if actor.admin().is_some() && is_about_audit_log {
                return Err(Error::Forbidden(text!("refusal-settings-for-operators")));
            }
            if !before.is_in_cluster() {
                conversion::found(&before, &mut draft, self.log.is_upgraded())?;
            }
            change.revision += 1;
            let event = describe_change(actor, &change, &before, &draft, &keys);
            draft.record.has_had_redis_app |=
                has_redis_app(&before.values) || has_redis_app(&draft.values);
            for key in &keys {
                note_pending_members(actor, key, &before, &mut draft);
            }
            self.store_values(&before, &mut draft, &keys, &mut change)
                .await?;
            let receivers = change_receivers(&before.values, &draft.values);
            let mut op = Op::CompareAndSetAll(self.prepare_swaps(&before, draft, &keys)?);
            if receivers.is_some() {
                op = Op::When {
                    conditions: Vec::new(),
                    op: Box::new(op),
                    change: receivers,
                };
            }
            let op = self.admins.guard_op(actor, op).await?;
            let op = if is_about_audit_log && before.is_in_cluster() {
                with_prepared(op, event)
            } else {
                self.recorder.with_stored(op, event)
            };
            let outcome = self.log.submit(op).await?;
            if matches!(outcome, Outcome::Done | Outcome::User(UserOutcome::Done)) {
                Event::SettingsChanged(&change, &access).log();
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
        change: &mut SettingsRevision,
    ) -> Result<()> {
        let is_secret = |key: &ValueKey| StoredValue::needs_key(key) && draft.values.contains(key);
        let data_key = if keys.iter().any(is_secret) {
            Some(self.log.data_key().await?)
        } else {
            None
        };
        let store = |key: &ValueKey, values: &SettingValues| {
            let store = |value| StoredValue::new(key, value, data_key.as_ref());
            values.get(key).map(store).transpose()
        };
        for key in keys {
            let after = store(key, &draft.values)?;
            if is_new_value(key, &draft.values) {
                self.log.check_upgraded()?;
            }
            let slot = Slot {
                revision: draft.restated.get(key).copied().unwrap_or(change.revision),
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
        let mut derived = self.derive_app_records(&draft.values, keys)?;
        derived.extend(derive_logos(&mut draft));
        let is_memory_max = |key: &ValueKey| key.setting() == Setting::SessionsMemoryMax;
        if keys.iter().any(is_memory_max) || !before.is_in_cluster() {
            let (config, _) = self
                .own_config
                .with_shared(&draft.values.select(is_memory_max));
            let bytes = config.sessions.memory_max.to_le_bytes().to_vec();
            derived.push((Key::setting("memory_max"), Some(bytes.into())));
        }
        let entries = &self.state.generation().entries;
        let config = self.with_session_prefixes(&draft.values);
        let cache_rules = derive_cache_rules(&config, &draft.values.to_apps());
        if cache_rules != read_bytes(entries, &Key::cache_rules()) {
            derived.push((Key::cache_rules(), cache_rules));
        }
        // `sessions.secrets` can become empty at any time
        if entries.get(&cookie_secret_key()).is_none() {
            derived.push((cookie_secret_key(), Some(random::token::<32>().into())));
        }
        let encoded = codec::encode(&draft.record);
        let logos = draft.values.logo_ids();
        let logos = logos.filter_map(|(_, id)| Some(draft.values.logo(id)?.content.len()));
        let is_too_large = encoded.len() > limits::SETTINGS_BYTES_MAX
            || logos.sum::<usize>() > limits::LOGOS_BYTES_MAX;
        // no entry could be removed to make room for the conversion
        let may_convert = keys.is_empty() && !before.has_stored_entries();
        if is_too_large && !may_convert {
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
        let of_rules = self.swap_session_rules(&draft.values, true);
        let swaps = derived.into_iter().map(swap).chain(of_rules);
        Ok(swaps.chain([of_record]).collect())
    }

    fn derive_app_records(
        &self,
        values: &SettingValues,
        keys: &BTreeSet<ValueKey>,
    ) -> Result<Vec<(Key, Option<Bytes>)>> {
        let changed = keys.iter().filter(|key| is_in_app_record(key));
        let names: BTreeSet<&str> = changed.map(ValueKey::name).collect();
        let derive = |name: &str| {
            let key = Key::app(name);
            let stored = self.state.live_entry(&key, self.log.now());
            let stored = stored.and_then(|entry| AppRecord::decode(entry.value()));
            let created_at = stored.map_or_else(|| self.log.now(), |app| app.created_at);
            let app = values.read_app(name);
            let app = app.map_err(|e| Error::internal("storing an app", e))?;
            let record = app.and_then(|app| to_record(&app, created_at));
            Ok((key, record.map(|record| record.encode().into())))
        };
        names.into_iter().map(derive).collect()
    }
}

/// Whether the last release would ignore this value, so that it must wait until the upgrade is complete.
pub(crate) fn is_new_value(key: &ValueKey, values: &SettingValues) -> bool {
    let is_new_choice =
        *key == ValueKey::Setting(Setting::RedisReads) && values.text(key) == "leased";
    is_new_choice || (key.is_new() && values.contains(key))
}

/// Applying the log reads no settings, so the users' database has its own list of the apps with a webhook.
fn change_receivers(before: &SettingValues, after: &SettingValues) -> Option<UserChange> {
    let apps = || after.names_with(Member::AppWebhook);
    let differs = before.names_with(Member::AppWebhook).ne(apps());
    differs.then(|| UserChange::SetReceivers(apps().map(str::to_owned).collect()))
}

pub(crate) fn has_redis_app(values: &SettingValues) -> bool {
    [Member::AppRedis, Member::AppPrefixes]
        .into_iter()
        .any(|member| values.names_with(member).next().is_some())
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
fn note_pending_members(
    actor: Actor<'_>,
    key: &ValueKey,
    before: &StoredSettings,
    draft: &mut Draft,
) {
    if key.member() != Some(Member::GroupMembers) {
        return;
    }
    let addresses = |values: &SettingValues| -> BTreeSet<String> {
        let texts = values.texts(key).into_iter().flatten();
        texts.map(str::to_lowercase).collect()
    };
    let earlier = addresses(&before.values);
    let now = addresses(&draft.values);
    for address in earlier.symmetric_difference(&now) {
        let member = (key.name().to_owned(), address.clone());
        let authors = &mut draft.record.member_authors;
        authors.insert(member.clone(), Framed(actor.to_author()));
        let pending = &mut draft.record.pending_members;
        pending.insert(member, now.contains(address));
    }
}
