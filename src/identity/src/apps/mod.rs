//! Apps: services that use Sojourn. Every node has all apps in memory, so authentication needs no
//! other node.
//!
//! - **Apps with a namespace** have sixteen databases of their own at the Redis port, and no access to
//!   Sojourn's own sessions.
//! - **Apps with a prefix** share the unnamed keyspace with Sojourn's own sessions. An app sees only
//!   keys that begin with one of its `prefixes`.
//! - **OAuth clients** sign people in through OpenID Connect, or are machines (`oauth_clients`). They
//!   may have a namespace, but no prefix.
//!
//! Apps change only with the cluster-wide settings, which write their records. `registration` gives the values
//! of a new app, and `from_settings` checks them.

pub(crate) mod app_tasks;
mod app_try;
mod caches;
mod credentials;
mod from_settings;
mod oauth_clients;
mod prefixes;
mod registration;
mod secret_use;
#[cfg(any(test, feature = "test-helpers"))]
mod test_records;
#[cfg(test)]
mod tests;
pub(crate) mod token_format;

use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use app_try::{AppTry, TryOutcome};
pub use credentials::{AppPasswordDigest, KeptSecret, PreviousPassword, digest_password};
pub use from_settings::check_app_connection;
pub use oauth_clients::OauthDetails;
pub(crate) use prefixes::is_overlapping;
pub use registration::AppRegistration;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
pub use sojourn_store::decide::redis::AppScope;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{AppCache, AppKeys, AppRecord, Key, State};

use crate::audit::security_log::SecurityLog;
use crate::local::live_config::LiveConfig;
use crate::settings_store::SettingsStore;
use crate::users::rate_limit::RateLimits;

/// An app as operators see it, without its password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppDetails {
    pub name: String,
    /// The first of `prefixes`, or empty.
    pub prefix: String,
    /// The prefixes of its keys.
    pub prefixes: Vec<String>,
    /// Whether it has a namespace instead.
    #[serde(rename = "redis", default, skip_serializing_if = "std::ops::Not::not")]
    pub has_namespace: bool,
    /// Whether the app may sign people in.
    pub may_sign_in: bool,
    /// Share of `memory_max` that its entries may use, in percent.
    pub share: u8,
    /// Bytes that its entries use, together with those of other apps with the same prefix.
    pub used_bytes: u64,
    /// Whether a prefix covers people's sessions.
    pub sees_sessions: bool,
    pub created_at: Millis,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oauth: Option<OauthDetails>,
    /// Whether two passwords or client secrets are valid, until the operator ends the rotation.
    #[serde(default)]
    pub rotating: bool,
    /// During a rotation, the minute in which each secret was last used, if that was within an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_secret_used_at: Option<Millis>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_secret_used_at: Option<Millis>,
}

impl AppDetails {
    pub fn uses_redis(&self) -> bool {
        self.has_namespace || !self.prefixes.is_empty()
    }

    /// Whether it has a password for the Redis port, and no client secret that serves as one.
    pub fn has_password(&self) -> bool {
        self.uses_redis() && !self.oauth.as_ref().is_some_and(OauthDetails::gets_tokens)
    }

    /// All prefixes for people to read, separated by blanks.
    pub fn prefix_list(&self) -> String {
        self.prefixes.join(" ")
    }
}

/// The keys of removed apps, and those of clients without an app.
#[derive(Debug, Clone, Serialize)]
pub struct UnownedKeys {
    pub used_bytes: u64,
    /// The removed apps whose namespaces still have keys.
    pub namespaces: Vec<String>,
}

/// The registered apps and their credentials.
pub struct Apps {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) settings_store: Arc<SettingsStore>,
}

impl Apps {
    /// All apps, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn list_apps(&self) -> Result<Vec<AppDetails>> {
        self.log.refresh().await?;
        let generation = self.state.generation();
        let read = tokio::task::spawn_blocking(move || generation.entries.apps()).await;
        let mut records = read.map_err(|e| Error::internal("listing apps", e))?;
        records.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(records
            .into_iter()
            .map(|record| self.describe_app(record))
            .collect())
    }

    /// Whether an app with this name exists. Asks the leader before it answers no.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn is_app_registered(&self, name: &str) -> Result<bool> {
        if self.has_app(name) {
            return Ok(true);
        }
        self.log.refresh().await?;
        Ok(self.has_app(name))
    }

    fn read_app(&self, name: &str) -> Result<AppRecord> {
        let entry = self
            .state
            .live_entry(&Key::app(name), self.log.now())
            .ok_or(Error::NotFound(ObjectKind::App))?;
        AppRecord::decode(entry.value())
            .ok_or_else(|| Error::Internal("an app's record cannot be decoded".into()))
    }

    fn describe_app(&self, record: AppRecord) -> AppDetails {
        let has_redis_access = record.has_redis_access();
        let used_bytes = self
            .state
            .generation()
            .entries
            .bytes_used_by_app(&record.keys);
        let settings = self.config.load();
        let sessions = settings.sessions.prefix.as_bytes();
        let client = record.oauth.as_deref();
        let prefixes = record.list_prefixes();
        let [new_secret_used_at, previous_secret_used_at] = self.list_secret_uses(&record);
        AppDetails {
            prefix: prefixes.first().cloned().unwrap_or_default(),
            may_sign_in: record.may_sign_in,
            share: record.share,
            used_bytes,
            sees_sessions: prefixes
                .iter()
                .any(|prefix| is_overlapping(prefix.as_bytes(), sessions)),
            prefixes,
            has_namespace: record.keys.namespace().is_some(),
            created_at: record.created_at,
            oauth: client.map(|client| OauthDetails::of(client, has_redis_access)),
            rotating: record.secrets().len() > 1,
            new_secret_used_at,
            previous_secret_used_at,
            name: record.name,
        }
    }

    /// How much of an app's memory can be evicted.
    pub fn cached_bytes(&self, name: &str) -> u64 {
        let caches = self
            .state
            .current()
            .entries
            .app_caches()
            .unwrap_or_default();
        let own = caches.iter().find(|cache| cache.rule.app == name);
        own.map_or(0, AppCache::bytes)
    }

    /// The keys at the Redis port that belong to no app.
    pub fn describe_unowned_keys(&self) -> UnownedKeys {
        let entries = &self.state.generation().entries;
        let mut owned: Vec<AppKeys> = Vec::new();
        // apps may share some of their prefixes
        for app in entries.apps() {
            let prefixes = app.list_prefixes();
            owned.extend(prefixes.iter().map(|prefix| prefix.as_str().into()));
            owned.extend(app.keys.namespace().map(|_| app.keys.clone()));
        }
        owned.sort();
        owned.dedup();
        let owned_bytes = owned
            .iter()
            .map(|keys| entries.bytes_used_by_app(keys))
            .sum();
        let mut namespaces = entries.namespaces();
        namespaces.retain(|name| owned.iter().all(|keys| keys.namespace() != Some(name)));
        UnownedKeys {
            used_bytes: entries.bytes_used_by_apps().saturating_sub(owned_bytes),
            namespaces,
        }
    }

    /// Whether an app with this name exists.
    pub fn has_app(&self, name: &str) -> bool {
        self.state
            .live_entry(&Key::app(name), self.log.now())
            .is_some()
    }

    /// Whether any app uses the Redis port, so that all clients need credentials there.
    pub fn has_apps(&self) -> bool {
        self.state.generation().entries.has_apps()
    }

    /// Whether clients of the Redis port need credentials because there is an app, or has been one. An app
    /// that was removed must not get all keys by dropping its password.
    pub fn has_had_apps(&self) -> bool {
        self.has_apps() || self.config.has_had_redis_app.load(Ordering::Acquire)
    }

    /// Changes whenever an app is added, changed or removed, so that callers know when to drop
    /// cached apps.
    pub fn apps_version(&self) -> u64 {
        self.state.apps_version()
    }
}
