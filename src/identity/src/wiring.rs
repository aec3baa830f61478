//! Wiring: builds each service from those below it. No service knows [`Identity`].

use std::sync::Arc;

use arc_swap::ArcSwap;
use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_passwords::HashPool;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;
use tokio::sync::Semaphore;

use crate::account_changes::account_import::AccountImport;
use crate::account_changes::accounts::Accounts;
use crate::account_changes::administration::Administration;
use crate::account_changes::invitations::Invitations;
use crate::apps::Apps;
use crate::audit::activity::Activity;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::authentication::factors::Factors;
use crate::authentication::providers::Providers;
use crate::authentication::providers::kept_tokens::ProviderTokens;
use crate::authentication::session_renewal::SessionRenewal;
use crate::authentication::signin::SignIn;
use crate::crypto_costs::CryptoCosts;
use crate::email::mail_links::MailLinks;
use crate::email::outbox::Outbox;
use crate::ldap::{Ldap, LdapSync};
use crate::local::access_control::AccessControl;
use crate::local::http_client::HttpClient;
use crate::local::live_config::{ActiveSettings, LiveConfig};
use crate::local::replica::Replica;
use crate::local::sealed::{Purpose, Sealer, TokenCache};
use crate::oidc::signing_keys::SigningKeyStore;
use crate::oidc::{AccountChanges, Agents, DeviceFlow, LostAccess, Machines, OAuth, OpenApps};
use crate::session_directory::SessionDirectory;
use crate::session_directory::census::SessionCensus;
use crate::sessions::Sessions;
use crate::sessions::events::SessionEventBuffer;
use crate::sessions::tickets::Tickets;
use crate::sessions::touch_queue::TouchQueue;
use crate::settings::Settings;
use crate::settings_store::SettingsStore;
use crate::settings_store::conversion::Conversion;
use crate::tokens::access_tokens::AccessTokens;
use crate::tokens::keys::Keys;
use crate::tokens::secret_pages::SecretPages;
use crate::tokens::signed_identity::SignedIdentities;
use crate::users::admins::Admins;
use crate::users::index::UserIndex;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::webhooks::Webhooks;

/// Settings of [`Identity`].
pub struct IdentitySettings {
    /// Those of this node. They apply until the cluster has settings.
    pub config: Config,
    /// Threads that hash passwords.
    pub hash_threads: usize,
    pub costs: CryptoCosts,
    /// Receives session events from `state`.
    pub events: Arc<SessionEventBuffer>,
    /// Reads the settings of an earlier release. Only tests have none.
    pub conversion: Option<Conversion>,
}

/// All services, from the bottom layer to the top. Protocols and commands call them through this.
pub struct Identity {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub http_client: HttpClient,
    pub config: Arc<LiveConfig>,
    pub recorder: Arc<Recorder>,
    pub security_log: Arc<SecurityLog>,
    pub replica: Arc<Replica>,
    pub access: Arc<AccessControl>,
    pub sealer: Arc<Sealer>,
    pub users: Arc<UserStore>,
    pub rate_limits: Arc<RateLimits>,
    pub admins: Arc<Admins>,
    pub activity: Arc<Activity>,
    pub tickets: Arc<Tickets>,
    pub sessions: Arc<Sessions>,
    pub mail_links: Arc<MailLinks>,
    pub outbox: Arc<Outbox>,
    pub settings_store: Arc<SettingsStore>,
    pub session_directory: Arc<SessionDirectory>,
    pub census: Arc<SessionCensus>,
    pub ldap: Arc<Ldap>,
    pub apps: Arc<Apps>,
    pub webhooks: Arc<Webhooks>,
    pub tokens: Arc<AccessTokens>,
    pub keys: Arc<Keys>,
    pub secret_pages: Arc<SecretPages>,
    pub signing_keys: Arc<SigningKeyStore>,
    pub signed_identities: Arc<SignedIdentities>,
    pub agents: Arc<Agents>,
    pub machines: Arc<Machines>,
    pub oauth: Arc<OAuth>,
    pub open_apps: Arc<OpenApps>,
    pub lost_access: Arc<LostAccess>,
    pub device_flow: Arc<DeviceFlow>,
    pub provider_tokens: Arc<ProviderTokens>,
    pub renewal: Arc<SessionRenewal>,
    pub factors: Arc<Factors>,
    pub sign_in: Arc<SignIn>,
    pub invitations: Arc<Invitations>,
    pub providers: Arc<Providers>,
    pub accounts: Arc<Accounts>,
    pub administration: Arc<Administration>,
    pub import: Arc<AccountImport>,
    pub ldap_sync: Arc<LdapSync>,
    pub settings: Arc<Settings>,
}

impl Identity {
    /// Creates the services over `state` and the log that feeds it.
    ///
    /// # Errors
    /// `Internal` if the password threads cannot be started, or TLS cannot be prepared.
    pub fn open(
        state: Arc<State>,
        log: Arc<dyn ReplicatedLog>,
        settings: IdentitySettings,
    ) -> Result<Self> {
        let hash_pool = HashPool::new(settings.hash_threads, settings.costs.passwords)?
            .comparing_by(settings.costs.compare_hash);
        let identity = Self::wire(
            state,
            log,
            settings.config,
            hash_pool,
            settings.costs,
            settings.events,
        )?;
        if let Some(conversion) = settings.conversion {
            identity
                .settings_store
                .conversion
                .get_or_init(|| conversion);
        }
        Ok(identity)
    }

    pub(crate) fn wire(
        state: Arc<State>,
        log: Arc<dyn ReplicatedLog>,
        config: Config,
        hash_pool: HashPool,
        costs: CryptoCosts,
        events: Arc<SessionEventBuffer>,
    ) -> Result<Self> {
        let http_client = HttpClient::new(config.outbound_ca.as_deref())
            .with_proxy(config.outbound_proxy.clone());
        let hash_pool = Arc::new(hash_pool);
        let touch_queue = TouchQueue::start(log.clone());
        let active = ActiveSettings::local(config.clone(), None, &state, &http_client);
        let own_values = Arc::new(config.own_values());
        let own_config = Arc::new(config);

        let config = Arc::new(LiveConfig {
            active: ArcSwap::from_pointee(active),
            has_had_redis_app: Default::default(),
        });
        let recorder = Arc::new(Recorder::new(state.clone(), log.clone(), config.clone()));
        let security_log = Arc::new(SecurityLog {
            recorder: recorder.clone(),
            log_limits: Default::default(),
        });
        let replica = Arc::new(Replica {
            state: state.clone(),
            log: log.clone(),
            is_draining: Default::default(),
        });
        let access = Arc::new(AccessControl {
            config: config.clone(),
        });
        let sealer = Arc::new(Sealer {
            state: state.clone(),
            log: log.clone(),
        });
        let users = Arc::new(UserStore {
            state: state.clone(),
            log: log.clone(),
            recorder: recorder.clone(),
        });
        let rate_limits = Arc::new(RateLimits {
            queues: Default::default(),
            are_enabled: own_config.limits_attempts(),
            log: log.clone(),
            security_log: security_log.clone(),
            users: users.clone(),
        });
        let admins = Arc::new(Admins {
            state: state.clone(),
            log: log.clone(),
            users: users.clone(),
        });
        let activity = Arc::new(Activity {
            log: log.clone(),
            config: config.clone(),
            users: users.clone(),
            totals: Default::default(),
        });
        let tickets = Arc::new(Tickets {
            host_cookies: TokenCache::new(Purpose::HostCookie),
            issued: Default::default(),
            local: Default::default(),
            log: log.clone(),
            config: config.clone(),
            sealer: sealer.clone(),
        });
        let sessions = Arc::new(Sessions {
            checked_passports: Default::default(),
            state: state.clone(),
            log: log.clone(),
            touch_queue: touch_queue.clone(),
            config: config.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            events,
        });
        let mail_links = Arc::new(MailLinks {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            sealer: sealer.clone(),
            users: users.clone(),
            admins: admins.clone(),
        });
        let outbox = Arc::new(Outbox {
            state: state.clone(),
            log: log.clone(),
            http_client: http_client.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            admins: admins.clone(),
            mail_links: mail_links.clone(),
            is_mail_enabled: Default::default(),
            failed_tests: parking_lot::Mutex::default(),
        });
        let settings_store = Arc::new(SettingsStore {
            state: state.clone(),
            log: log.clone(),
            own_config: own_config.clone(),
            own_values: own_values.clone(),
            recorder: recorder.clone(),
            admins: admins.clone(),
            conversion: Default::default(),
            stored_settings: Default::default(),
            settings_turn: Semaphore::new(1),
        });
        let session_directory = Arc::new(SessionDirectory {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            admins: admins.clone(),
            sessions: sessions.clone(),
            settings_store: settings_store.clone(),
        });
        let census = Arc::new(SessionCensus {
            last: Default::default(),
            history: Default::default(),
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
        });
        let ldap = Arc::new(Ldap {
            state: state.clone(),
            log: log.clone(),
            http_client: http_client.clone(),
            config: config.clone(),
            users: users.clone(),
            sign_in_slots: Semaphore::new(limits::ldap::SIGN_INS_MAX),
            last_contact: Default::default(),
        });
        ldap.serve_learners();
        let apps = Arc::new(Apps {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            rate_limits: rate_limits.clone(),
            settings_store: settings_store.clone(),
        });
        let webhooks = Arc::new(Webhooks {
            log: log.clone(),
            http_client: http_client.clone(),
            config: config.clone(),
            users: users.clone(),
        });
        let tokens = Arc::new(AccessTokens {
            state: state.clone(),
            log: log.clone(),
            touch_queue: touch_queue.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            outbox: outbox.clone(),
        });
        let keys = Arc::new(Keys {
            log: log.clone(),
            config: config.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            tickets: tickets.clone(),
            tokens: tokens.clone(),
        });
        let secret_pages = Arc::new(SecretPages {
            state: state.clone(),
            log: log.clone(),
            sealer: sealer.clone(),
        });
        let signing_keys = Arc::new(SigningKeyStore {
            state: state.clone(),
            log: log.clone(),
            signing_key_cache: Default::default(),
            key_generator: costs.key_generator,
        });
        let signed_identities = Arc::new(SignedIdentities {
            log: log.clone(),
            config: config.clone(),
            signing_keys: signing_keys.clone(),
            cache: Default::default(),
        });
        let agents = Arc::new(Agents {
            state: state.clone(),
            log: log.clone(),
            http_client: http_client.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            admins: admins.clone(),
            settings_store: settings_store.clone(),
            apps: apps.clone(),
        });
        let machines = Arc::new(Machines {
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            apps: apps.clone(),
            signing_keys: signing_keys.clone(),
            signed_identities: signed_identities.clone(),
            verified: Default::default(),
        });
        let oauth = Arc::new(OAuth {
            state: state.clone(),
            log: log.clone(),
            touch_queue: touch_queue.clone(),
            http_client: http_client.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            access: access.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            sessions: sessions.clone(),
            session_directory: session_directory.clone(),
            apps: apps.clone(),
            agents: agents.clone(),
            machines: machines.clone(),
            tokens: tokens.clone(),
            signing_keys: signing_keys.clone(),
        });
        let open_apps = Arc::new(OpenApps {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            access: access.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            session_directory: session_directory.clone(),
        });
        let account_changes = Arc::new(AccountChanges::default());
        state.subscribe(account_changes.clone());
        let lost_access = Arc::new(LostAccess {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            settings_store: settings_store.clone(),
            users: users.clone(),
            session_directory: session_directory.clone(),
            oauth: oauth.clone(),
            account_changes,
            held: Default::default(),
        });
        let device_flow = Arc::new(DeviceFlow {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            rate_limits: rate_limits.clone(),
            apps: apps.clone(),
            oauth: oauth.clone(),
            adding: Default::default(),
            polls: Default::default(),
        });
        let provider_tokens = Arc::new(ProviderTokens {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            users: users.clone(),
        });
        let renewal = Arc::new(SessionRenewal {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            users: users.clone(),
            sessions: sessions.clone(),
            oauth: oauth.clone(),
            provider_tokens: provider_tokens.clone(),
        });
        let factors = Arc::new(Factors {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            outbox: outbox.clone(),
            renewal: renewal.clone(),
            recovery_code_iterations: costs.recovery_code_iterations,
        });
        let sign_in = Arc::new(SignIn {
            config: config.clone(),
            state: state.clone(),
            log: log.clone(),
            hash_pool: hash_pool.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            outbox: outbox.clone(),
            ldap: ldap.clone(),
            provider_tokens: provider_tokens.clone(),
            renewal: renewal.clone(),
            factors: factors.clone(),
        });
        let invitations = Arc::new(Invitations {
            sessions: sessions.clone(),
            state: state.clone(),
            log: log.clone(),
            sealer: sealer.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            admins: admins.clone(),
            mail_links: mail_links.clone(),
            outbox: outbox.clone(),
        });
        let providers = Arc::new(Providers {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            sealer: sealer.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            outbox: outbox.clone(),
            settings_store: settings_store.clone(),
            ldap: ldap.clone(),
            provider_tokens: provider_tokens.clone(),
            renewal: renewal.clone(),
            factors: factors.clone(),
            sign_in: sign_in.clone(),
            mail_links: mail_links.clone(),
            invitations: invitations.clone(),
        });
        let accounts = Arc::new(Accounts {
            state: state.clone(),
            log: log.clone(),
            hash_pool: hash_pool.clone(),
            config: config.clone(),
            security_log: security_log.clone(),
            users: users.clone(),
            rate_limits: rate_limits.clone(),
            admins: admins.clone(),
            sessions: sessions.clone(),
            mail_links: mail_links.clone(),
            outbox: outbox.clone(),
            ldap: ldap.clone(),
            tokens: tokens.clone(),
            renewal: renewal.clone(),
            factors: factors.clone(),
            sign_in: sign_in.clone(),
            providers: providers.clone(),
            invitations: invitations.clone(),
        });
        let administration = Arc::new(Administration {
            last_uninvited: Default::default(),
            user_index: Arc::new(UserIndex::new(state.clone())),
            log: log.clone(),
            hash_pool: hash_pool.clone(),
            config: config.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            admins: admins.clone(),
            sessions: sessions.clone(),
            outbox: outbox.clone(),
            ldap: ldap.clone(),
            tokens: tokens.clone(),
            factors: factors.clone(),
            providers: providers.clone(),
            invitations: invitations.clone(),
            accounts: accounts.clone(),
        });
        let import = Arc::new(AccountImport {
            admins: admins.clone(),
            log: log.clone(),
            hash_pool: hash_pool.clone(),
            recorder: recorder.clone(),
            users: users.clone(),
            outbox: outbox.clone(),
            invitations: invitations.clone(),
            accounts: accounts.clone(),
            administration: administration.clone(),
        });
        let ldap_sync = Arc::new(LdapSync {
            state: state.clone(),
            log: log.clone(),
            config: config.clone(),
            recorder: recorder.clone(),
            security_log: security_log.clone(),
            users: users.clone(),
            admins: admins.clone(),
            settings_store: settings_store.clone(),
            ldap: ldap.clone(),
            invitations: invitations.clone(),
            turn: Semaphore::new(1),
        });
        let settings = Arc::new(Settings {
            state: state.clone(),
            log: log.clone(),
            http_client: http_client.clone(),
            own_config: own_config.clone(),
            own_values: own_values.clone(),
            config: config.clone(),
            users: users.clone(),
            settings_store: settings_store.clone(),
            signing_keys: signing_keys.clone(),
            invitations: invitations.clone(),
            accounts: accounts.clone(),
            administration: administration.clone(),
            ldap_sync: ldap_sync.clone(),
            settings_listeners: Default::default(),
        });
        Ok(Self {
            log,
            http_client,
            config,
            recorder,
            security_log,
            replica,
            access,
            sealer,
            users,
            rate_limits,
            admins,
            activity,
            tickets,
            sessions,
            mail_links,
            outbox,
            session_directory,
            census,
            settings_store,
            ldap,
            apps,
            webhooks,
            tokens,
            keys,
            secret_pages,
            signing_keys,
            signed_identities,
            agents,
            machines,
            oauth,
            open_apps,
            lost_access,
            device_flow,
            provider_tokens,
            renewal,
            factors,
            sign_in,
            invitations,
            providers,
            accounts,
            administration,
            import,
            ldap_sync,
            settings,
        })
    }

    /// The current cluster time.
    pub fn now(&self) -> Millis {
        self.log.now()
    }

    /// The date of a moment in cluster time, for people and for programs that compare it with their
    /// own clock.
    pub fn to_date(&self, at: Millis) -> Millis {
        self.log.to_date(at)
    }
}
