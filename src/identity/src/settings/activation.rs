//! Activation: each node starts to use the settings that the cluster has stored.
//!
//! A node does this while applying the log entry. So a node that has caught up decides by the new rules
//! from its first answer on, and whatever keeps reads fresh also keeps the settings fresh. The cost:
//! the log waits while the settings are parsed.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use sojourn_access::AccessEntries;
use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_store::state::{Effect, Entries, Key, Notification, NotificationReceiver, Record};

use super::Settings;
use crate::local::live_config::{ActiveSettings, read_generated_secret};
use crate::settings_store::{cookie_secret_key, has_redis_app, settings_key};

struct Activator {
    settings: Weak<Settings>,
    watched: [Key; 3],
}

impl Activator {
    fn activate(&self) {
        if let Some(settings) = self.settings.upgrade() {
            settings.activate_settings();
        }
    }
}

impl NotificationReceiver for Activator {
    fn receive(&self, _index: u64, _stamp: Millis, _notification: &Notification) {}

    fn record_applied(&self, record: &Record, _entries: &Entries) {
        let mut effects = record.changes.iter().flat_map(|change| &change.effects);
        if effects.any(|effect| matches!(effect, Effect::Put(key, _) if self.watched.contains(key)))
        {
            self.activate();
        }
    }

    fn missed_up_to(&self, _index: u64) {
        self.activate();
    }
}

impl Settings {
    /// Makes this node use the cluster's settings: now if there are any, and after each later change.
    pub fn follow_settings(self: &Arc<Self>) {
        self.state.subscribe(Arc::new(Activator {
            settings: Arc::downgrade(self),
            watched: [settings_key(), cookie_secret_key(), Key::setting("format")],
        }));
        self.activate_settings();
    }

    /// Calls `listener` with the settings in effect: now, and after each change. `listener` must not block.
    pub fn on_settings(&self, listener: impl Fn(&Config) + Send + Sync + 'static) {
        let mut listeners = self.settings_listeners.lock();
        listener(&self.config.load());
        listeners.push(Box::new(listener));
    }

    /// Does the leader's periodic work: undoes an expired trial, and applies the `members` of groups.
    ///
    /// Pass the previous call's result as `checked_at`. The members are checked again only if settings
    /// or users have changed since.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn maintain_settings(&self, checked_at: (u64, u64)) -> Result<(u64, u64)> {
        // a secret may have become readable
        self.activate_settings();
        let stored = self.settings_store.stored_settings();
        if !self.log.is_leader() {
            // no index of the users, so that a new leader checks the members
            return Ok((stored.record.revision, u64::MAX));
        }
        self.undo_expired_trial().await?;
        self.settings_store.bind_joined_nodes().await?;
        let revision = self.settings_store.stored_settings().record.revision;
        let current = (revision, self.state.current().users.applied());
        if current != checked_at {
            self.settle_pending_members().await?;
        }
        Ok(current)
    }

    fn follow_cookie_secret(&self) {
        let current = self.config.active.load_full();
        if current.generated_secret != read_generated_secret(&self.state) {
            self.reactivate(&current, current.entries.clone());
        }
    }

    fn reactivate(&self, current: &ActiveSettings, entries: Arc<AccessEntries>) {
        let config = Config::clone(&current.config);
        self.config.active.store(Arc::new(ActiveSettings {
            source: current.source.clone(),
            problems: current.problems.clone(),
            ..ActiveSettings::new(
                config,
                entries,
                Some(current),
                &self.state,
                &self.http_client,
            )
        }));
    }

    fn activate_settings(&self) {
        let listeners = self.settings_listeners.lock();
        self.follow_cookie_secret();
        let stored = self.settings_store.stored_settings();
        // with the present apps, so that the port is not open for a moment when the last one goes
        let has_had_app = stored.record.has_had_redis_app || has_redis_app(&stored.values);
        self.config
            .has_had_redis_app
            .store(has_had_app, Ordering::Release);
        let current = self.config.active.load_full();
        if let Some(entries) = &stored.local_entries
            && current.source.is_none()
            && !Arc::ptr_eq(entries, &current.entries)
        {
            self.reactivate(&current, entries.clone());
        }
        let is_active = current.source.as_ref().is_some_and(|source| {
            Arc::ptr_eq(source, &stored)
                || source.values == stored.values
                    && source.record.via_nodes == stored.record.via_nodes
        });
        if is_active || !stored.is_in_cluster() {
            return;
        }
        let (mut config, problems) = self.own_config.with_shared(&stored.values);
        for app in &mut config.apps {
            app.bind_via(&stored.record.via_nodes);
        }
        let entries = stored.entries().clone();
        let active = Arc::new(ActiveSettings {
            source: Some(stored),
            problems,
            ..ActiveSettings::new(
                config,
                entries,
                Some(&current),
                &self.state,
                &self.http_client,
            )
        });
        self.config.active.store(active.clone());
        listeners.iter().for_each(|listener| listener(&active));
    }
}
