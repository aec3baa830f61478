//! The identity providers of the settings, each with what it knows of its server.

use std::sync::Arc;

use sojourn_base::config::ProviderConfig;
use sojourn_store::state::ProviderAccount;

use super::metadata::may_have_issuer;
use super::provider::Provider;
use crate::local::http_client::HttpClient;

/// The providers from the settings.
pub struct ProviderList(Vec<Arc<Provider>>);

impl ProviderList {
    /// Those of `known` are kept if their settings are the same.
    pub fn new(configs: &[ProviderConfig], known: Option<&Self>, http: &HttpClient) -> Self {
        let open = |config: &ProviderConfig| {
            let known = known.and_then(|known| known.find(&config.name));
            let same = known.filter(|provider| provider.config == *config);
            same.unwrap_or_else(|| Arc::new(Provider::new(config.clone(), http.clone())))
        };
        Self(configs.iter().map(open).collect())
    }

    pub(super) fn find(&self, name: &str) -> Option<Arc<Provider>> {
        let found = self.0.iter().find(|provider| provider.config.name == name);
        found.cloned()
    }

    /// Whether one of these accounts is at a provider that the settings still have.
    ///
    /// As at a sign-in, the issuer identifies the provider, whatever its name.
    pub fn serves_any(&self, accounts: &[ProviderAccount]) -> bool {
        let mut accounts = accounts.iter();
        accounts.any(|account| {
            self.iter()
                .any(|provider| may_have_issuer(&provider.config, &account.issuer))
        })
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Provider> {
        self.0.iter().map(Arc::as_ref)
    }
}
