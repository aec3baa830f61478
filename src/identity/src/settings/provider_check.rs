//! Provider check: fetches the discovery document of an identity provider that a change adds or moves.
//!
//! A failure is only a warning, because the operator may set the provider up later.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::Value as Json;
use sojourn_base::config::{Collection, Member, ProviderConfig, ProviderKind, SettingValues};

use super::Settings;
use super::views::SettingsChange;
use crate::authentication::providers::metadata::Metadata;
use crate::settings_store::{FindingKind, SettingsFinding};

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";
/// How long to wait for a discovery document. Shorter than at a sign-in, since the request also saves.
const TIMEOUT: Duration = Duration::from_secs(5);

impl Settings {
    /// Fetches the discovery document of each identity provider that `change` adds or gives a new issuer.
    /// Returns one finding for each, success or failure. After a dry run, pass its values as `unsaved`.
    pub async fn try_providers(
        &self,
        change: &SettingsChange,
        mut unsaved: SettingValues,
    ) -> Vec<SettingsFinding> {
        trim_issuers(&mut unsaved);
        let stored = self.settings_store.stored_settings();
        let mut values = stored
            .values
            .select(|key| key.setting() == Collection::Providers.setting());
        values.apply(&unsaved);
        let (config, _) = self.own_config.with_shared(&values);
        let attempts: Vec<_> = config
            .providers
            .iter()
            // GitHub publishes no discovery document
            .filter(|provider| provider.kind != ProviderKind::Github)
            .filter(|provider| has_new_server(&provider.name, change))
            .map(|provider| self.try_provider(provider))
            .collect();
        join_all(attempts).await
    }

    async fn try_provider(&self, provider: &ProviderConfig) -> SettingsFinding {
        let ProviderConfig { name, issuer, .. } = provider;
        let fetch = Metadata::fetch(self.http_client.clone(), provider.clone());
        let why = match tokio::time::timeout(TIMEOUT, fetch).await {
            Ok(Ok(_)) => {
                let message = format!("the identity provider {name} answers at {issuer}");
                let hint = "sign in with it once, to test the client ID and the secret";
                return SettingsFinding::new(FindingKind::ProviderAnswers, message, hint);
            }
            Ok(Err(why)) => why.replace(char::is_control, " "),
            Err(_) => format!("{issuer} does not answer in time"),
        };
        let message = format!("the identity provider {name} cannot be used: {why}");
        let hint = if issuer.contains(DISCOVERY_PATH) {
            format!("remove {DISCOVERY_PATH} from its issuer")
        } else {
            format!("check that {issuer} is its issuer URL, and that the nodes can reach it")
        };
        SettingsFinding::new(FindingKind::ProviderFails, message, hint)
    }
}

fn has_new_server(name: &str, change: &SettingsChange) -> bool {
    let keys = [
        Collection::Providers.of(name),
        Member::ProviderKind.of(name),
        Member::ProviderIssuer.of(name),
    ];
    let keys = keys.map(|key| key.to_string());
    change.values.iter().any(|value| keys.contains(&value.key))
}

/// Strips `/.well-known/openid-configuration` from the issuer URLs of identity providers.
/// Providers often show the URL of their discovery document, which admins then paste as the issuer.
pub(super) fn trim_issuers(values: &mut SettingValues) {
    let issuers = values.select(|key| key.member() == Some(Member::ProviderIssuer));
    for key in issuers.keys() {
        let url = issuers
            .plain(key)
            .and_then(Json::as_str)
            .unwrap_or_default();
        if let Some(issuer) = url.trim_end_matches('/').strip_suffix(DISCOVERY_PATH)
            && !issuer.is_empty()
        {
            values.insert(key.clone(), issuer);
        }
    }
}
