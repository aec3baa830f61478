//! Live configuration: the settings in effect on this node, which `settings` replaces after a change.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use arc_swap::{ArcSwap, Guard};
use sojourn_access::{AccessEntries, AccessRules, RoutedApp, Routes, ServiceRequest};
use sojourn_base::config::{Config, MfaPolicy, SettingsProblem};
use sojourn_base::random;
use sojourn_store::state::{Key, ProviderAccount, State, User};

use crate::authentication::providers::list::ProviderList;
use crate::local::app_urls::AppUrls;
use crate::local::cookie::Signer;
use crate::local::http_client::HttpClient;
use crate::permission::is_privileged;
use crate::settings_store::stored::{StoredSettings, cookie_secret_key};

/// The settings in effect, and what is derived from them. A change replaces all of it at once.
pub(crate) struct ActiveSettings {
    pub config: Arc<Config>,
    pub signer: Signer,
    /// The generated cookie secret when `signer` was made.
    pub generated_secret: Option<Vec<u8>>,
    pub entries: Arc<AccessEntries>,
    /// Those of `entries`.
    pub access_rules: Arc<AccessRules>,
    pub routes: Arc<Routes>,
    pub app_urls: AppUrls,
    pub providers: ProviderList,
    /// `None` while this node uses its local configuration.
    pub source: Option<Arc<StoredSettings>>,
    /// What is wrong with them on this machine.
    pub problems: Vec<SettingsProblem>,
}

impl ActiveSettings {
    /// The settings of a node that uses its local configuration.
    pub fn local(config: Config, earlier: Option<&Self>, state: &State, http: &HttpClient) -> Self {
        let entries = AccessEntries::new(&config.access, config.apps.clone());
        Self::new(config, Arc::new(entries), earlier, state, http)
    }

    /// Providers that are the same in `earlier` keep what they know of their servers.
    pub fn new(
        mut config: Config,
        entries: Arc<AccessEntries>,
        earlier: Option<&Self>,
        state: &State,
        http: &HttpClient,
    ) -> Self {
        config.access = entries.to_rules();
        let configured = config.sessions.secrets.iter();
        let mut secrets: Vec<Vec<u8>> = configured.map(|it| it.expose().into()).collect();
        let generated_secret = read_generated_secret(state);
        if secrets.is_empty() {
            // the first settings bring this entry
            let generated = generated_secret.clone();
            secrets.push(generated.unwrap_or_else(|| random::bytes::<32>().into()));
        }
        let known_providers = earlier.map(|earlier| &earlier.providers);
        Self {
            signer: Signer::new(&secrets),
            generated_secret,
            access_rules: entries.rules.clone(),
            entries,
            routes: Arc::new(Routes::new(&config.apps)),
            app_urls: AppUrls::new(&config.apps),
            providers: ProviderList::new(&config.providers, known_providers, http),
            config: Arc::new(config),
            source: None,
            problems: Vec::new(),
        }
    }

    /// Whether one of these accounts is at a provider or a directory that the settings still have.
    pub fn serves_any(&self, accounts: &[ProviderAccount]) -> bool {
        let is_in_directory = accounts.iter().any(ProviderAccount::is_in_directory);
        self.providers.serves_any(accounts) || is_in_directory && self.ldap.is_some()
    }
}

pub(crate) fn read_generated_secret(state: &State) -> Option<Vec<u8>> {
    let entry = state.current().entries.get(&cookie_secret_key())?;
    Some(entry.value().to_vec())
}

impl Deref for ActiveSettings {
    type Target = Config;

    fn deref(&self) -> &Config {
        &self.config
    }
}

/// The settings in effect on this node.
pub struct LiveConfig {
    pub(crate) active: ArcSwap<ActiveSettings>,
    /// As in the stored settings; see [`crate::Apps::has_had_apps`].
    pub(crate) has_had_redis_app: AtomicBool,
}

impl LiveConfig {
    /// The settings at this moment. Load them once for values that belong together.
    pub(crate) fn load(&self) -> Guard<Arc<ActiveSettings>> {
        self.active.load()
    }

    /// The settings in effect on this node.
    pub fn snapshot(&self) -> Arc<Config> {
        self.load().config.clone()
    }

    /// The apps and rules in effect on this node.
    pub fn entries(&self) -> Arc<AccessEntries> {
        self.load().entries.clone()
    }

    /// The same, with closed apps as they are once they are open again.
    pub fn reopened_entries(&self) -> Arc<AccessEntries> {
        let active = self.load();
        match &active.source {
            Some(stored) if active.entries.apps.iter().any(|app| app.is_closed) => {
                Arc::new(AccessEntries::of_reopened(&stored.values))
            }
            Some(_) | None => active.entries.clone(),
        }
    }

    /// The routes of the built-in proxy.
    pub fn routes(&self) -> Arc<Routes> {
        self.load().routes.clone()
    }

    /// Whether no setting has changed since [`routes`](Self::routes) returned these.
    pub fn has_routes(&self, routes: &Arc<Routes>) -> bool {
        Arc::ptr_eq(&self.load().routes, routes)
    }

    /// See [`AccessRules::may_strip`].
    pub fn may_strip(
        &self,
        request: &ServiceRequest<'_>,
        routes: &Routes,
        app: &RoutedApp,
    ) -> bool {
        self.load().access_rules.may_strip(request, routes, app)
    }

    pub(crate) fn session_key(&self, sid: &str) -> Key {
        Key::session(&self.load().sessions.prefix, sid)
    }

    /// Whether the policy `users.mfa` demands a second factor of this user.
    pub(crate) fn demands_second_factor(&self, user: &User) -> bool {
        match self.load().users.mfa {
            MfaPolicy::Optional => false,
            MfaPolicy::Admins => is_privileged(user),
            MfaPolicy::Required => true,
        }
    }

    /// Whether no user needs a second factor.
    pub(crate) fn demands_no_factors(&self) -> bool {
        self.load().users.mfa == MfaPolicy::Optional
    }
}
