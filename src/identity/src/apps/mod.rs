//! Apps: services that use Sojourn. Every node has all apps in memory, so authentication needs no
//! other node.
//!
//! - **Apps with a namespace** have sixteen databases of their own at the Redis port, and no access to
//!   Sojourn's own sessions. Only a change of the settings creates one.
//! - **Apps with a prefix** share the unnamed keyspace with Sojourn's own sessions. An app sees only
//!   keys that begin with one of its `prefixes`.
//! - **OAuth clients** sign people in through OpenID Connect, or are machines (`oauth_clients`). They
//!   may have a namespace, but no prefix.
//!
//! The settings can describe both, too (`from_settings`), and have the history of their changes.

pub(crate) mod app_tasks;
mod app_try;
mod caches;
mod credentials;
mod from_settings;
mod oauth_clients;
mod prefixes;
mod secret_use;
pub(crate) mod token_format;

use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use app_try::{AppTry, TryOutcome};
use bytes::Bytes;
pub use credentials::{AppPasswordDigest, KeptSecret, PreviousPassword, digest_password};
pub use from_settings::check_app_connection;
pub use oauth_clients::{OauthChange, OauthDetails};
use prefixes::check_prefixes;
pub(crate) use prefixes::is_overlapping;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::config::{Collection, Value};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::{limits, random};
pub use sojourn_store::decide::redis::AppScope;
use sojourn_store::decide::redis::IMPORT_APP_NAME;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppCache, AppKeys, AppRecord, Key, OauthClient, State, format};

use crate::actor::Actor;
use crate::audit::security_log::SecurityLog;
use crate::local::live_config::LiveConfig;
use crate::settings_store::SettingsStore;
use crate::settings_store::read_record;
use crate::users::rate_limit::RateLimits;

/// The Redis user whose password gives access to all keys.
const DEFAULT_USER_NAME: &str = "default";

/// An app to add.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppRegistration {
    pub name: String,
    /// The prefixes of its keys, one on each line; empty if it has no access to the Redis port. A
    /// node of an older version refuses several lines, whereas it would ignore a further member.
    pub prefix: String,
    /// Whether its claims about who is signed in count.
    pub may_sign_in: bool,
    /// The memory limit of its entries, in percent of `sessions.memory_max`.
    pub share: u8,
    /// Set if the app uses OpenID Connect, or may read tokens of providers.
    #[serde(default)]
    pub oauth: Option<OauthDetails>,
}

/// An app as operators see it, without its password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppDetails {
    pub name: String,
    /// The first of `prefixes`, or empty.
    pub prefix: String,
    /// The prefixes of its keys. A node of an older version reports only `prefix`.
    #[serde(default)]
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
        self.has_namespace || !self.prefix.is_empty()
    }

    /// Whether it has a password for the Redis port, and no client secret that serves as one.
    pub fn has_password(&self) -> bool {
        self.uses_redis() && !self.oauth.as_ref().is_some_and(OauthDetails::gets_tokens)
    }

    /// All prefixes for people to read, separated by blanks.
    pub fn prefix_list(&self) -> String {
        if self.prefixes.is_empty() {
            self.prefix.clone()
        } else {
            self.prefixes.join(" ")
        }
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
    /// Adds an app and returns its password, which is not stored.
    ///
    /// # Errors
    /// `Invalid`; `Conflict` if the name is taken or a prefix partly overlaps another app's;
    /// `Unavailable` for several prefixes until the cluster was upgraded.
    pub async fn add_app(&self, new: AppRegistration) -> Result<(AppDetails, String)> {
        if let Some(oauth) = new.oauth.clone() {
            return self.add_oauth_app(Actor::Operator, new, oauth, None).await;
        }
        check_prefixes(&new.prefix)?;
        let password = random::token::<32>();
        let view = self
            .insert_app(
                Actor::Operator,
                new,
                digest_password(password.as_bytes()),
                None,
            )
            .await?;
        Ok((view, password))
    }

    /// Adds an app with callback URLs whose client secret is fixed already.
    ///
    /// # Errors
    /// Those of [`Apps::add_app`]; `Invalid` for a public app and one of the Redis port.
    pub async fn add_app_with_secret(
        &self,
        new: AppRegistration,
        secret: String,
    ) -> Result<(AppDetails, String)> {
        credentials::check_chosen_secret(&secret)?;
        let oauth = new.oauth.clone().unwrap_or_default();
        if oauth.callbacks.is_empty() || oauth.public || oauth.native {
            return Err(credentials::no_choice_error());
        }
        self.add_oauth_app(Actor::Operator, new, oauth, Some(secret))
            .await
    }

    async fn insert_app(
        &self,
        actor: Actor<'_>,
        new: AppRegistration,
        digest: AppPasswordDigest,
        oauth: Option<OauthClient>,
    ) -> Result<AppDetails> {
        check_name_and_share(&new)?;
        self.log.refresh().await?;
        let record = AppRecord {
            name: new.name,
            keys: new.prefix.as_str().into(),
            digest,
            may_sign_in: new.may_sign_in,
            share: new.share,
            created_at: self.log.now(),
            oauth: oauth.map(Framed),
            previous_digest: None,
        };
        if record.keys.prefixes().iter().count() > 1 {
            self.log.needs(format::LISTS)?;
        }
        self.check_prefix_overlap(&record).await?;
        if !self
            .compare_and_set_app(actor, &record.name, None, Some(&record))
            .await?
        {
            return Err(Error::Conflict(
                "an app with this name already exists".into(),
            ));
        }
        // another node may have added an overlapping app meanwhile: the one that comes second in
        // the log sees the first
        if let Err(overlap) = self.check_prefix_overlap(&record).await {
            self.compare_and_set_app(actor, &record.name, Some(record.encode()), None)
                .await?;
            return Err(overlap);
        }
        Ok(self.describe_app(record))
    }

    /// All apps, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn list_apps(&self) -> Result<Vec<AppDetails>> {
        self.log.refresh().await?;
        let mut records = self.load_app_records().await?;
        records.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(records
            .into_iter()
            .map(|record| self.describe_app(record))
            .collect())
    }

    /// Removes an app, which invalidates its password. Its entries remain until they expire.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the app was changed meanwhile.
    pub async fn remove_app(&self, name: &str) -> Result<()> {
        let (_, current) = self.load_app(name).await?;
        if !self
            .compare_and_set_app(Actor::Operator, name, Some(current), None)
            .await?
        {
            return Err(concurrent_change_error());
        }
        Ok(())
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

    async fn load_app(&self, name: &str) -> Result<(AppRecord, Vec<u8>)> {
        self.log.refresh().await?;
        let entry = self
            .state
            .live_entry(&Key::app(name), self.log.now())
            .ok_or(Error::NotFound(ObjectKind::App))?;
        let record = AppRecord::decode(entry.value())
            .ok_or_else(|| Error::Internal("an app's record cannot be decoded".into()))?;
        Ok((record, entry.value().to_vec()))
    }

    /// Writes or removes an app's record. `false` if the current record is not `expected`.
    async fn compare_and_set_app(
        &self,
        actor: Actor<'_>,
        name: &str,
        expected: Option<Vec<u8>>,
        value: Option<&AppRecord>,
    ) -> Result<bool> {
        if self.settings_store.stored_settings().is_in_cluster() {
            return self.set_app_in_settings(actor, name, expected, value).await;
        }
        let value = value.map(|record| Bytes::from(record.encode()));
        let op = Op::CompareAndSet(CompareAndSet {
            key: Key::app(name),
            expected: expected.map(Bytes::from),
            value,
        });
        match self.log.submit(op).await? {
            Outcome::Done => Ok(true),
            Outcome::Gone => Ok(false),
            other => Err(Error::Internal(format!(
                "unexpected outcome of an app change: {other:?}"
            ))),
        }
    }

    /// Writes the record as a change of the settings, so that it can be undone, and no old file
    /// replaces it.
    async fn set_app_in_settings(
        &self,
        actor: Actor<'_>,
        name: &str,
        expected: Option<Vec<u8>>,
        value: Option<&AppRecord>,
    ) -> Result<bool> {
        let before = expected.as_deref().and_then(AppRecord::decode);
        let known = before.map(|app| app.secrets()).unwrap_or_default();
        let written = self.settings_store.write_settings(actor, |_, draft| {
            let current = self.state.live_entry(&Key::app(name), self.log.now());
            if current.as_ref().map(|entry| entry.value()) != expected.as_deref() {
                return Ok(false);
            }
            match value {
                Some(record) => {
                    // another node may have given the same one to another app just now
                    for digest in record.secrets().iter().filter(|new| !known.contains(new)) {
                        self.check_secret_is_unique(record, digest)?;
                    }
                    read_record(record, &mut draft.values);
                    let apps = draft.values.to_apps();
                    if let Some(app) = apps.iter().find(|app| app.name == name) {
                        caches::check_cache(app, &apps)?;
                    }
                    draft.app_records.insert(name.to_owned(), record.clone());
                }
                None => draft.values.set(&Collection::Apps.of(name), Value::UNSET),
            }
            Ok(true)
        });
        Ok(written.await?.0)
    }

    async fn load_app_records(&self) -> Result<Vec<AppRecord>> {
        let generation = self.state.generation();
        let read = tokio::task::spawn_blocking(move || generation.entries.apps()).await;
        read.map_err(|e| Error::internal("listing apps", e))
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

fn check_name_and_share(new: &AppRegistration) -> Result<()> {
    let refuse = |field, message: String| {
        Err(Error::Invalid {
            field,
            message: message.into(),
        })
    };
    let is_valid = |c: u8| c.is_ascii_alphanumeric() || b"._-".contains(&c);
    let AppRegistration { name, share, .. } = new;
    if name.is_empty() || name.len() > limits::APP_NAME_BYTES_MAX || !name.bytes().all(is_valid) {
        let max = limits::APP_NAME_BYTES_MAX;
        return refuse(
            "name",
            format!("an app's name has 1 to {max} letters, digits, dots, - and _"),
        );
    }
    // a client id may be fixed in the app; a user of the Redis port is always configured
    if !new.prefix.is_empty() && name.bytes().any(|c| c.is_ascii_uppercase()) {
        return refuse(
            "name",
            "an app with a prefix has only lower-case letters in its name".into(),
        );
    }
    if name == DEFAULT_USER_NAME {
        return refuse(
            "name",
            format!(
                "the name {DEFAULT_USER_NAME} is reserved for the password with access to all keys"
            ),
        );
    }
    if name == IMPORT_APP_NAME {
        return refuse(
            "name",
            format!("the name {IMPORT_APP_NAME} is reserved for keys imported from another store"),
        );
    }
    if !(1..=100).contains(share) {
        return refuse("share", "a share is 1 to 100 percent".into());
    }
    Ok(())
}

fn concurrent_change_error() -> Error {
    Error::Conflict(
        "the app was changed by another command meanwhile\nhint: check it with `sojourn app list`, then try again"
            .into(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wiring::Identity;

    fn new(name: &str, prefix: &str) -> AppRegistration {
        AppRegistration {
            name: name.into(),
            prefix: prefix.into(),
            may_sign_in: false,
            share: 50,
            oauth: None,
        }
    }

    #[tokio::test]
    async fn app_password_works_until_rotated_or_removed() {
        let (identity, _) = Identity::with_in_memory_log();
        let registration = AppRegistration {
            may_sign_in: true,
            ..new("shop", "shop:")
        };
        let (view, first) = identity
            .apps
            .add_app(registration)
            .await
            .expect("add the app");
        let is_valid = |name, password: &str| {
            identity
                .apps
                .app_by_password(name, password.as_bytes())
                .is_some()
        };
        assert!(!view.sees_sessions && view.used_bytes == 0);
        let scope = identity
            .apps
            .app_by_password("shop", first.as_bytes())
            .expect("find the app");
        assert_eq!(
            (scope.name.as_str(), &scope.keys),
            ("shop", &"shop:".into())
        );
        assert!(scope.may_sign_in && scope.share == 50);
        assert!(!is_valid("shop", "wrong") && !is_valid("other", &first));
        let changes = identity.apps.apps_version();
        let (_, second) = identity
            .apps
            .rotate_secret("shop", None, PreviousPassword::Revoked)
            .await
            .expect("rotate the password");
        assert!(!is_valid("shop", &first) && is_valid("shop", &second));
        assert_ne!(
            identity.apps.apps_version(),
            changes,
            "cached apps are out of date"
        );
        identity
            .apps
            .remove_app("shop")
            .await
            .expect("remove the app");
        assert!(!is_valid("shop", &second));
        assert!(matches!(
            identity.apps.remove_app("shop").await,
            Err(Error::NotFound(ObjectKind::App))
        ));
        assert!(matches!(
            identity
                .apps
                .rotate_secret("shop", None, PreviousPassword::Revoked)
                .await,
            Err(Error::NotFound(ObjectKind::App))
        ));
    }

    #[tokio::test]
    async fn partly_overlapping_prefixes_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        identity
            .apps
            .add_app(new("a", "shop:"))
            .await
            .expect("add the app");
        identity
            .apps
            .add_app(new("b", "shop:"))
            .await
            .expect("add an app with the same prefix");
        identity
            .apps
            .add_app(new("c", "shelf:"))
            .await
            .expect("add an app with another prefix");
        for overlap in ["shop:cart:", "shop", "s", "rl:\nshelf:top:"] {
            let refused = identity
                .apps
                .add_app(new("d", overlap))
                .await
                .expect_err("add an overlapping prefix")
                .to_string();
            assert!(refused.contains("partly overlaps"), "{overlap}: {refused}");
        }
        assert!(
            matches!(
                identity.apps.add_app(new("a", "x:")).await,
                Err(Error::Conflict(_))
            ),
            "the name is taken"
        );
        let apps = identity.apps.list_apps().await.expect("list the apps");
        assert!(apps.iter().map(|app| app.name.as_str()).eq(["a", "b", "c"]));
    }

    #[tokio::test]
    async fn invalid_registrations_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        let long = "a".repeat(65);
        for bad in ["", "default", "import", "Shop", "sh op", "ä", &long] {
            let refused = identity.apps.add_app(new(bad, "x:")).await;
            assert!(
                matches!(refused, Err(Error::Invalid { field: "name", .. })),
                "{bad}"
            );
        }
        let many: Vec<String> = (0..=limits::APP_PREFIXES_MAX)
            .map(|n| format!("{n}:"))
            .collect();
        // an empty line would open all keys
        for bad in [
            "",
            "tab\t",
            "ä:",
            &long,
            "a:\n",
            "\na:",
            "a:\na:",
            "a:b\na:",
            &many.join("\n"),
        ] {
            let refused = identity.apps.add_app(new("a", bad)).await;
            assert!(
                matches!(
                    refused,
                    Err(Error::Invalid {
                        field: "prefix",
                        ..
                    })
                ),
                "{bad}"
            );
        }
        for share in [0, 101] {
            let refused = identity
                .apps
                .add_app(AppRegistration {
                    share,
                    ..new("a", "x:")
                })
                .await;
            assert!(matches!(
                refused,
                Err(Error::Invalid { field: "share", .. })
            ));
        }
        identity
            .apps
            .add_app(new(&long[..64], &long[..64]))
            .await
            .expect("add the longest names");
    }

    #[tokio::test]
    async fn further_prefixes_wait_for_the_upgrade() {
        let (identity, log) = Identity::with_in_memory_log();
        log.set_format(format::LISTS - 1);
        identity
            .apps
            .add_app(new("a", "a:"))
            .await
            .expect("add the app");
        let added = identity.apps.add_app(new("b", "b:\nc:")).await;
        assert!(matches!(added, Err(Error::Unavailable(_))));
        let changed = identity.apps.set_app_prefixes("a", &["d:".into()]).await;
        assert!(matches!(changed, Err(Error::Unavailable(_))));
    }

    #[tokio::test]
    async fn second_password_waits_for_the_upgrade() {
        let (identity, log) = Identity::with_in_memory_log();
        log.set_format(format::PASSWORD_OVERLAP - 1);
        let apps = &identity.apps;
        apps.add_app(new("a", "a:")).await.expect("add the app");
        let rotate = |previous| apps.rotate_secret("a", None, previous);
        let refused = rotate(PreviousPassword::StaysValid).await;
        assert!(matches!(refused, Err(Error::Unavailable(_))));
        assert!(rotate(PreviousPassword::Revoked).await.is_ok());
        log.set_format(format::PASSWORD_OVERLAP);
        assert!(rotate(PreviousPassword::StaysValid).await.is_ok());
    }

    #[tokio::test]
    async fn session_access_depends_on_the_prefix() {
        let (identity, _) = Identity::with_in_memory_log();
        for (name, prefix, reaches) in [
            ("a", "sess:", true),
            ("b", "other:", false),
            ("c", "rl:\nsess:", true),
        ] {
            let (view, _) = identity
                .apps
                .add_app(new(name, prefix))
                .await
                .expect("add the app");
            assert_eq!(view.sees_sessions, reaches, "{prefix}");
        }
    }
}
