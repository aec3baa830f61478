//! Trial: the leader undoes a risky change in the admin console unless an admin signs in again and
//! confirms.
//!
//! A wrong `public_url`, for example, can lock everyone out. An admin may have only the console,
//! whereas an operator has commands and files. There is one trial at a time: further changes join it
//! without extending the deadline.

use std::collections::BTreeSet;

use sojourn_base::config::{SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::state::codec::Framed;

use super::Settings;
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::settings_store::{ChangeWay, Draft, StoredSettings, Trial};

impl Settings {
    /// Confirms the changes that wait to be undone automatically (the trial), so that they stay.
    /// An admin must have signed in after the changes, which shows that sign-in still works.
    ///
    /// # Errors
    /// `NotFound` if no change is on trial; `Forbidden` for an older session, and for a token.
    pub async fn confirm_settings(&self, actor: Actor<'_>) -> Result<()> {
        let written = self.settings_store.write_settings(actor, |_, draft| {
            let trial = draft.record.trial.take();
            let trial = trial.ok_or(Error::NotFound(ObjectKind::ChangeOnTrial))?;
            let has_signed_in = match actor {
                Actor::Admin(visitor, _) => {
                    visitor.require_signed_in()?.1.meta().started_at > trial.since
                }
                Actor::User(_) | Actor::Token(_) | Actor::App(_) | Actor::Earlier(_) => false,
                Actor::File | Actor::Operator | Actor::System => true,
            };
            let too_old = || Error::Forbidden(text!("refusal-settings-sign-in-again"));
            has_signed_in.ok_or_else(too_old)
        });
        let ((), change) = written.await?;
        Event::SettingsConfirmed(&change).log();
        Ok(())
    }

    /// Undoes the risky changes that no admin has confirmed by their deadline.
    pub(super) async fn undo_expired_trial(&self) -> Result<()> {
        let is_over = |trial: &mut Framed<Trial>| trial.undo_at <= self.log.now();
        let mut trial = self.settings_store.stored_settings().record.trial.clone();
        if trial.take_if(is_over).is_none() {
            return Ok(());
        }
        let written = self
            .settings_store
            .write_settings(Actor::System, |before, draft| {
                if let Some(trial) = draft.record.trial.take_if(is_over) {
                    draft.values.apply(&values_before(&trial, before));
                }
                Ok(())
            });
        written.await.map(drop)
    }

    /// Schedules an automatic undo (a trial) for changes in the console that could lock admins out.
    /// A command, a file or an API token that sets such a value confirms it instead.
    pub(super) fn update_trial(
        &self,
        actor: Actor<'_>,
        before: &StoredSettings,
        draft: &mut Draft,
        entered: &SettingValues,
        keys: &BTreeSet<ValueKey>,
    ) -> Result<()> {
        let duration_ms = i64::try_from(limits::SETTINGS_TRIAL.as_millis()).unwrap_or(i64::MAX);
        let mut trial = draft.record.trial.take().map_or_else(
            || Trial {
                undo_at: self.log.now().saturating_add(duration_ms),
                ..Trial::default()
            },
            |Framed(trial)| trial,
        );
        for key in keys.iter().filter(|key| key.can_lock_out()) {
            if ChangeWay::from(actor) == ChangeWay::Page {
                let earlier = || before.record.stored_value(key).cloned();
                trial.before.entry(key.to_string()).or_insert_with(earlier);
                trial.since = self.log.now();
            } else {
                // a provider's server and its secret belong together
                let table = key.table();
                for key in table.members().chain([key.table()]) {
                    trial.before.remove(&key.to_string());
                }
            }
        }
        if ChangeWay::from(actor) != ChangeWay::Page {
            confirm_named(&mut trial, entered);
        }
        if trial.before.is_empty() {
            return Ok(());
        }
        let mut undone = draft.values.clone();
        undone.apply(&values_before(&trial, before));
        if undone.differences(&draft.values).is_empty() {
            return Ok(());
        }
        // the undo cannot ask anyone, so it must stay possible
        let (_, problems) = self.own_config.with_shared(&undone);
        let (_, known) = self.own_config.with_shared(&before.values);
        if problems.iter().any(|problem| !known.contains(problem)) {
            return Err(Error::Conflict(text!("refusal-settings-on-trial")));
        }
        draft.record.trial = Some(Framed(trial));
        Ok(())
    }
}

/// Confirms the values on trial that `entered` sets again, even to the same value, so they are not undone.
/// A table, such as a provider, is confirmed only if `entered` names all of its values on trial.
fn confirm_named(trial: &mut Trial, entered: &SettingValues) {
    let keys = trial.before.keys().filter_map(|key| key.parse().ok());
    let keys: Vec<ValueKey> = keys.collect();
    let is_named = |key: &ValueKey| {
        entered.contains(key) || entered.get(&key.table()).is_some_and(Value::is_unset)
    };
    let unnamed = keys.iter().filter(|key| !is_named(key));
    let unconfirmed: BTreeSet<ValueKey> = unnamed.map(ValueKey::table).collect();
    for key in keys
        .iter()
        .filter(|key| !unconfirmed.contains(&key.table()))
    {
        trial.before.remove(&key.to_string());
    }
}

/// The values from before the unconfirmed changes. Applying them undoes the trial.
fn values_before(trial: &Trial, settings: &StoredSettings) -> SettingValues {
    let values = trial.before.iter().filter_map(|(key, value)| {
        let key: ValueKey = key.parse().ok()?;
        let value = settings.open(&key, value.as_ref())?;
        Some((key, value))
    });
    values.collect()
}
