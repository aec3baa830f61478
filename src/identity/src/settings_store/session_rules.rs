//! Session rules: derives from the settings the rules by which the leader tells sessions from other keys.

use sojourn_base::config::{AppConfig, Config, Setting, SettingValues, ValueKey};
use sojourn_base::error::Result;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::{AppSessionRules, Entry, Key, SessionRules};

use super::app_records::to_app_keys;
use super::{SettingsStore, settings_key};

impl SettingsStore {
    /// Stores the rules if they do not follow from the settings. A change of the settings does that itself, so it
    /// is needed only after an upgrade, and while the nodes use their files.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn store_session_rules(&self) -> Result<()> {
        self.log.refresh().await?;
        let stored = self.stored_settings();
        let Some(of_rules) = self.swap_session_rules(&stored.values, stored.is_in_cluster()) else {
            return Ok(());
        };
        // it is refused after a change of the settings, which has then stored its own rules
        let unchanged = stored.encoded.clone().map(|encoded| CompareAndSet {
            key: settings_key(),
            expected: Some(encoded.clone()),
            value: Some(encoded),
        });
        let swaps = unchanged.into_iter().chain([of_rules]).collect();
        self.log.submit(Op::CompareAndSetAll(swaps)).await.map(drop)
    }

    /// `None` if the stored rules are those of `values`.
    pub(super) fn swap_session_rules(
        &self,
        values: &SettingValues,
        is_in_cluster: bool,
    ) -> Option<CompareAndSet> {
        let entries = &self.state.generation().entries;
        let stored = entries.get(&Key::session_rules());
        let judged = entries.get(&Key::judged_revision());
        let judged = judged.as_ref().map(Entry::value);
        let earlier = stored
            .as_ref()
            .and_then(|stored| SessionRules::decode(stored.value(), judged));
        let mut wanted = self.derive_session_rules(values, is_in_cluster);
        if !self.log.is_upgraded() {
            wanted = wanted.with_table_of(earlier.as_ref());
        }
        let rules = wanted.replacing(earlier.as_ref())?;
        Some(CompareAndSet {
            key: Key::session_rules(),
            expected: stored.map(|stored| stored.value().to_vec().into()),
            value: Some(rules.encode().into()),
        })
    }

    fn derive_session_rules(&self, values: &SettingValues, is_in_cluster: bool) -> SessionRules {
        let apps = values.to_apps();
        if !is_in_cluster {
            return to_session_rules(&self.own_config, &apps);
        }
        to_session_rules(&self.with_session_prefixes(values), &apps)
    }

    /// This node's own settings, with the session prefixes and the public URL of `values`.
    pub(super) fn with_session_prefixes(&self, values: &SettingValues) -> Config {
        let is_shared = |key: &ValueKey| {
            matches!(
                key.setting(),
                Setting::SessionsPrefix | Setting::RedisSessionPrefixes | Setting::PublicUrl
            )
        };
        let (config, _) = self.own_config.with_shared(&values.select(is_shared));
        config
    }
}

fn to_session_rules(config: &Config, apps: &[AppConfig]) -> SessionRules {
    SessionRules::new(
        &config.sessions.prefix,
        &config.redis.session_prefixes,
        apps.iter().filter_map(to_app_rules).collect(),
    )
    .with_issuer(config.public_url.to_string())
}

/// `None` if the app has no keys.
fn to_app_rules(app: &AppConfig) -> Option<AppSessionRules> {
    let connection = &app.connection;
    (connection.has_namespace || !connection.prefixes.is_empty()).then(|| AppSessionRules {
        name: app.name.clone(),
        keys: to_app_keys(app),
        session_prefixes: connection.session_prefixes.clone(),
        has_sojourn_users: connection.has_sojourn_users,
        user_paths: connection.session_user_paths.clone(),
    })
}
