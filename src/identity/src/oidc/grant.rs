//! Grant: what one app may do for one user, after the user signed in there.
//!
//! A grant is an entry that begins when a code is redeemed. It ends with the session in which the
//! user signed in. With `offline_access` it outlives the session, but not a change of the user's
//! credentials. A grant that ended early remains until the session ends, because the app must hear
//! of that, too. The grant of an AI agent is always offline, and belongs to no session.
//!
//! The id begins with the user's id, so that the grants of a user are found without a look at all
//! others.
//!
//! Sojourn cannot see whether people work in the app, and must not sign them out while they do. So
//! the idle timeout ends no grant: its session stays as an idle one until its lifetime is over.
//! Before that, what an app does counts as use of the session, unless the app goes on without it.

use std::cmp::Reverse;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_access::clients::{AppAccess, DEVICE_CALLBACK};
use sojourn_access::{Credential, Subject};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::{limits, random};
use sojourn_store::decide::{Condition, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Authentication, Entries, Entry, Key, State, codec};

use super::client::OauthApp;
use super::{OAuth, OauthScopes};
use crate::User;
use crate::audit::security_log::event::Event;
use crate::local::live_config::LiveConfig;
use crate::sessions::liveness::SessionTime;
use crate::users::user_store::UserStore;

/// How much longer than the session a grant is kept, so that the leader can tell the app of the
/// session's end.
const KEPT_AFTER_SESSION_MS: i64 = 2 * 3_600_000;
/// Beginning of the ids of entries that contain tokens of external providers.
const PROVIDER_TOKEN_PREFIX: &str = "token:";

/// The content of a grant's entry.
///
/// It is stored as a frame: add new fields at the end. Zero, empty and `None` must mean "as
/// before".
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Grant {
    pub app: String,
    /// When the app was added. A new app with the same name gets no old grants.
    pub app_created_at: Millis,
    pub user: String,
    /// The session in which the user signed in to the app. The app knows it by its handle, the
    /// claim `sid`.
    pub session: Key,
    /// When the session ends even if it is used.
    pub session_ends_at: Millis,
    /// The user's session epoch, under which `offline_access` is valid.
    pub epoch: u64,
    pub scopes: OauthScopes,
    /// Where the app received the code. Access rules name its host.
    pub redirect_uri: String,
    /// How the user had proved who they are.
    pub authentication: Authentication,
    pub created_at: Millis,
    /// Identifies the code, whose second use ends the grant.
    pub code_digest: [u8; 32],
    /// SHA-256 of the refresh token's secret.
    pub refresh_digest: [u8; 32],
    /// SHA-256 of the previous secret, which a public app has replaced.
    pub replaced_digest: [u8; 32],
    pub refreshed_at: Millis,
    /// Derives the next secret from the current one, so that the server can repeat an answer that
    /// was lost.
    pub rotation_key: [u8; 32],
    pub end: GrantEnd,
    /// Whether the app was notified that the session has ended.
    pub is_logout_sent: bool,
    /// The sessions that continue `session` under new ids; see
    /// [`continued_grants`](super::continued_grants).
    pub continued: Vec<Key>,
    /// The URL that an agent may use; empty for an operator's app. `app` is then the agent's client ID.
    pub resource: String,
    /// What the agent calls itself.
    pub agent_name: String,
    /// The URL above `resource` that the user has allowed, too; empty if there is none.
    pub server: String,
    /// When refresh tokens were replaced shortly before `refreshed_at`, newest first.
    pub earlier_refreshes: Vec<Millis>,
    /// The host that the user has allowed a device to call.
    pub host: Option<String>,
    /// Whether it stands for all sessions of its user in the app; see [`restored_grants`](super::restored_grants).
    pub is_for_all_sessions: bool,
}

/// Whether a grant ended before its session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum GrantEnd {
    No,
    /// The app's tokens are invalid. The app signs the user out when the session ends.
    Revoked,
    /// The user has disconnected the app, or has lost access to it. The app must sign them out now.
    Disconnected,
}

/// A grant as it was read.
pub(super) struct StoredGrant {
    pub id: String,
    /// The entry's value, which must be unchanged when the grant is replaced.
    pub value: Bytes,
    pub deadline: Millis,
    pub grant: Grant,
}

/// A grant whose tokens are valid now.
pub(super) struct LiveGrant {
    pub stored: StoredGrant,
    pub user: Arc<User>,
    pub app: OauthApp,
}

impl Grant {
    /// A grant without scopes for the user of a session. `secret` is that of its first refresh token.
    pub fn new(
        app: &OauthApp,
        user: &str,
        session: &Entry,
        secret: &[u8; 32],
        now: Millis,
    ) -> Self {
        let meta = session.session_meta_or_empty();
        Self {
            app: app.name.clone(),
            app_created_at: app.created_at,
            user: user.to_owned(),
            session: Key::new(session.key()),
            session_ends_at: meta.absolute_deadline,
            epoch: meta.epoch().unwrap_or_default(),
            scopes: OauthScopes::default(),
            redirect_uri: String::new(),
            authentication: meta.authentication(),
            created_at: now,
            code_digest: [0; 32],
            refresh_digest: Sha256::digest(secret).into(),
            replaced_digest: [0; 32],
            refreshed_at: now,
            rotation_key: random::bytes(),
            end: GrantEnd::No,
            is_logout_sent: false,
            continued: Vec::new(),
            resource: String::new(),
            agent_name: String::new(),
            server: String::new(),
            earlier_refreshes: Vec::new(),
            host: None,
            is_for_all_sessions: false,
        }
    }

    pub fn is_of_agent(&self) -> bool {
        !self.resource.is_empty()
    }

    /// The URL that the user has allowed an agent to use, with the paths below it.
    pub fn allowed_url(&self) -> &str {
        if self.server.is_empty() {
            &self.resource
        } else {
            &self.server
        }
    }

    /// Whether this is the app that got the grant.
    pub fn is_of_app(&self, app: &OauthApp) -> bool {
        self.app == app.name && self.app_created_at == app.created_at
    }

    /// The session's entry, if it is live or idle.
    pub fn find_session(&self, entries: &Entries, now: Millis) -> Option<Entry> {
        self.find_session_at(entries, SessionTime::at(now))
    }

    fn find_session_at(&self, entries: &Entries, time: SessionTime) -> Option<Entry> {
        let epoch = entries.epoch(&self.user);
        let is_signed_in = |entry: &Entry| {
            let is_current = entry.session_meta_or_empty().epoch() == Some(epoch);
            is_current && time.keeps_grants(entry) && entry.is_of_user(&self.user)
        };
        self.sessions()
            .find_map(|session| entries.get(session).filter(is_signed_in))
    }

    /// Whether the app keeps its access after the user has signed out.
    pub fn is_valid_offline(&self, entries: &Entries) -> bool {
        let is_offline = self.scopes.contains(OauthScopes::OFFLINE_ACCESS);
        is_offline && self.end == GrantEnd::No && entries.epoch(&self.user) == self.epoch
    }

    /// Its user; `None` if the account is gone, or needs a second factor that `auth` lacks.
    pub async fn find_user(
        &self,
        users: &UserStore,
        config: &LiveConfig,
        auth: Authentication,
    ) -> Result<Option<Arc<User>>> {
        let cached = users.state.current().users.cached_user(&self.user);
        let row = match cached {
            Some(row) => Some(row),
            None => users.find_by_id(self.user.clone()).await?,
        };
        let row = row.filter(|row| !users.has_expired_in_outage(&row.user));
        let user = row.map(|row| row.user.clone());
        Ok(user.filter(|user| auth.has_two_factors() || !config.demands_second_factor(user)))
    }

    /// How long the entry is kept, unless it is written again.
    fn ttl_ms(&self, now: Millis, site_outage_ms: i64) -> i64 {
        let after_session = (self.session_ends_at - now)
            .max(0)
            .saturating_add(KEPT_AFTER_SESSION_MS)
            .saturating_add(site_outage_ms);
        let is_offline =
            self.scopes.contains(OauthScopes::OFFLINE_ACCESS) && self.end == GrantEnd::No;
        if is_offline {
            after_session.max(offline_lifetime_ms())
        } else {
            after_session
        }
    }
}

fn offline_lifetime_ms() -> i64 {
    i64::try_from(limits::openid::OFFLINE_GRANT_LIFETIME.as_millis()).unwrap_or(i64::MAX)
}

/// How the ids of a user's grants begin. Imported users may be called `token`: a space, which no
/// user's id contains, sets their grants apart from tokens of external providers.
fn id_start(user: &str) -> String {
    let start = format!("{user}:");
    if start.starts_with(PROVIDER_TOKEN_PREFIX) {
        format!(" {start}")
    } else {
        start
    }
}

impl StoredGrant {
    /// A grant that is not stored yet.
    pub fn new(grant: Grant) -> Self {
        let id = format!("{}{}", id_start(&grant.user), random::token::<16>());
        Self {
            id,
            value: codec::encode(&grant).into(),
            deadline: 0,
            grant,
        }
    }

    /// `None` if the entry is something else, or damaged.
    pub fn read(id: String, entry: &Entry) -> Option<Self> {
        if id.starts_with(PROVIDER_TOKEN_PREFIX) {
            return None;
        }
        let grant = codec::decode(entry.value()).ok()?;
        Some(Self {
            id,
            value: Bytes::copy_from_slice(entry.value()),
            deadline: entry.deadline(),
            grant,
        })
    }

    /// All grants of a user that have not expired.
    pub fn all_of(state: &State, user: &str, now: Millis) -> Vec<Self> {
        let generation = state.generation();
        let grants = generation
            .entries
            .grants_with_prefix(&id_start(user))
            .into_iter();
        let live = grants.filter(|(_, entry)| entry.is_live(now));
        // imported ids may contain a colon, so the grants of a longer id can begin with this one,
        // too
        live.filter_map(|(id, entry)| Self::read(id, &entry).filter(|it| it.grant.user == user))
            .collect()
    }

    /// The `Op` that stores it. `Gone` if its id is taken.
    pub fn creation_op(&self, now: Millis, site_outage_ms: i64) -> Op {
        Op::PutGrant {
            id: self.id.clone(),
            expected: None,
            value: Some(self.value.clone()),
            ttl_ms: self.grant.ttl_ms(now, site_outage_ms),
        }
    }

    /// Whether it must be written again soon, because the app uses it without a session. Once a day
    /// is enough.
    pub fn needs_renewal(&self, now: Millis) -> bool {
        const DAY_MS: i64 = 86_400_000;
        let is_offline = self.grant.scopes.contains(OauthScopes::OFFLINE_ACCESS);
        is_offline && self.deadline - now < offline_lifetime_ms() - DAY_MS
    }
}

/// Submits an `Op` that concerns a grant. `false` if one of its conditions does not hold.
pub(super) async fn submit_grant(log: &dyn ReplicatedLog, op: Op) -> Result<bool> {
    match log.submit(op).await? {
        Outcome::Done => Ok(true),
        Outcome::Gone => Ok(false),
        Outcome::Full => Err(Error::Full),
        other => Err(Error::Internal(format!(
            "unexpected outcome of a changed grant: {other:?}"
        ))),
    }
}

/// How the user of a valid grant has proved who they are.
fn find_valid_authentication(
    state: &State,
    grant: &Grant,
    time: SessionTime,
) -> Option<Authentication> {
    let generation = state.current();
    if grant.end != GrantEnd::No {
        return None;
    }
    match grant.find_session_at(&generation.entries, time) {
        Some(session) => Some(session.session_meta_or_empty().authentication()),
        None => grant
            .is_valid_offline(&generation.entries)
            .then_some(grant.authentication),
    }
}

impl OAuth {
    /// How long an app may work on while its logout URL cannot be reached; 0 unless that URL is at a site.
    pub(super) fn site_outage_ms(&self, name: &str) -> i64 {
        let config = self.config.snapshot();
        let Some((_, route)) = config.proxied_apps().find(|(app, _)| app.name == name) else {
            return 0;
        };
        let app = self.apps.oauth_app(name).and_then(OauthApp::new);
        if app.is_none_or(|app| route.find_site_upstream(&app.client.logout_uri).is_none()) {
            return 0;
        }
        let outage = config
            .cluster
            .edge_stale_reads
            .max(config.cluster.stale_reads);
        i64::try_from(outage.as_millis()).unwrap_or(i64::MAX)
    }

    /// The grant with this id, if its tokens are valid now and the user may enter the app. Counts
    /// as use of the session.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub(super) async fn find_live_grant(&self, id: &str) -> Result<Option<LiveGrant>> {
        let live = self
            .log
            .read_fresh_or_stale(|| self.lookup_live_grant(id))
            .await?;
        if let Some(live) = &live {
            self.record_session_use(live);
        }
        Ok(live)
    }

    pub(super) async fn lookup_live_grant(&self, id: &str) -> Result<Option<LiveGrant>> {
        let entry = self.state.live_entry(&Key::grant(id), self.log.now());
        match entry.and_then(|entry| StoredGrant::read(id.to_owned(), &entry)) {
            Some(stored) => self.check_grant(stored).await,
            None => Ok(None),
        }
    }

    /// Checks all that a grant depends on: the session, the app, the account, and the rules for
    /// access.
    ///
    /// The caller checks that this node was fresh.
    pub(super) async fn check_grant(&self, stored: StoredGrant) -> Result<Option<LiveGrant>> {
        let grant = &stored.grant;
        let mut auth = find_valid_authentication(&self.state, grant, self.sessions.session_time());
        for session in grant.sessions() {
            if auth.is_some() {
                break;
            }
            let time = Box::pin(self.sessions.time_after_renewal(session)).await?;
            auth = find_valid_authentication(&self.state, grant, time);
        }
        let Some(auth) = auth else {
            return Ok(None);
        };
        if fault_injection::is_injected(Fault::LateConfirmation) && !self.log.is_fresh() {
            // imitates a disk so slow that this node catches up during the read
            self.log.refresh().await?;
        }
        let Some(user) = grant.find_user(&self.users, &self.config, auth).await? else {
            return Ok(None);
        };
        if grant.is_of_agent() {
            let app = OauthApp::of_agent(&grant.app);
            let is_allowed = self.agents.may_get_tokens(grant, &user);
            return Ok(is_allowed.then_some(LiveGrant { stored, user, app }));
        }
        let app = self.apps.oauth_app(&grant.app).and_then(OauthApp::new);
        let Some(app) = app.filter(|app| grant.is_of_app(app)) else {
            return Ok(None);
        };
        // a machine keeps its record when people can no longer sign in to it
        let is_flow_enabled = if grant.redirect_uri == DEVICE_CALLBACK {
            app.client.allows_device
        } else {
            !app.client.redirect_uris.is_empty()
        };
        if !is_flow_enabled {
            return Ok(None);
        }
        let subject = Subject {
            user: Some(&user),
            credential: Credential::Grant,
            authentication: Some(auth),
            address: None,
            now: self.log.now(),
        };
        if self.decide_app_access(subject, &app) != AppAccess::Allowed {
            return Ok(None);
        }
        Ok(Some(LiveGrant { stored, user, app }))
    }

    /// Renews the session in which the user signed in to the app, so that people who work only
    /// there stay signed in.
    ///
    /// An app with `offline_access` also works while nobody is there. If it does not end its own
    /// session with ours, its users lose nothing there when ours ends, so its requests renew
    /// nothing.
    fn record_session_use(&self, live: &LiveGrant) {
        let grant = &live.stored.grant;
        let now = self.log.now();
        let needs_session = !grant.scopes.contains(OauthScopes::OFFLINE_ACCESS)
            || !live.app.client.logout_uri.is_empty();
        let session = grant
            .find_session(&self.state.current().entries, now)
            .filter(|_| needs_session);
        if let Some(session) = session
            && session.is_live(now)
            && session
                .session_meta_or_empty()
                .needs_touch(session.deadline(), now)
        {
            self.touch_queue.push_session(&Key::new(session.key()));
        }
    }

    /// How long a new access token of this grant is valid.
    pub(super) fn access_token_lifetime_ms(&self, grant: &Grant) -> i64 {
        let longest =
            i64::try_from(limits::openid::APP_TOKEN_LIFETIME.as_millis()).unwrap_or(i64::MAX);
        let Some(session) = grant.find_session(&self.state.current().entries, self.log.now())
        else {
            return longest;
        };
        let idle_timeout_ms = session.session_meta_or_empty().idle_timeout_ms;
        // apps are told whole seconds
        (idle_timeout_ms / limits::openid::APP_TOKENS_PER_IDLE_TIMEOUT).clamp(1_000, longest)
    }

    pub(super) fn grants_of(&self, user: &str) -> Vec<StoredGrant> {
        StoredGrant::all_of(&self.state, user, self.log.now())
    }

    /// Stores a grant, and records the use of its code. `false` if that was used before, or if the session
    /// has ended.
    pub(super) async fn store_new_grant(
        &self,
        stored: &StoredGrant,
        unused: Condition,
        event: Event<'_>,
    ) -> Result<bool> {
        if !self.keep_session_for(&stored.grant).await? {
            return Ok(false);
        }
        let create = Op::When {
            conditions: vec![unused],
            op: Box::new(
                stored.creation_op(self.log.now(), self.site_outage_ms(&stored.grant.app)),
            ),
            change: None,
        };
        let create = Op::IfSessionLive {
            session: stored.grant.session.clone(),
            op: Box::new(create),
        };
        if !self
            .submit_grant(self.recorder.with_event(create, event))
            .await?
        {
            return Ok(false);
        }
        event.log();
        if let Err(error) = self.drop_excess_grants(stored).await {
            tracing::warn!(%error, "could not remove old grants; the next sign-in to the app tries it again");
        }
        Ok(true)
    }

    /// Makes the session of a new grant outlast its idle timeout. `false` if it has ended.
    async fn keep_session_for(&self, grant: &Grant) -> Result<bool> {
        let session = self.state.live_entry(&grant.session, self.log.now());
        let is_kept = session.is_some_and(|session| session.session_meta_or_empty().has_grants());
        if is_kept || grant.is_of_agent() || !self.log.is_upgraded() {
            return Ok(true);
        }
        self.submit_grant(Op::KeepForGrants(grant.session.clone()))
            .await
    }

    /// Replaces a grant, or removes it. `false` if it has changed since it was read.
    pub(super) async fn replace_grant(
        &self,
        stored: &StoredGrant,
        new: Option<&Grant>,
    ) -> Result<bool> {
        let op = Op::PutGrant {
            id: stored.id.clone(),
            expected: Some(stored.value.clone()),
            value: new.map(|grant| codec::encode(grant).into()),
            ttl_ms: new.map_or(0, |grant| {
                grant.ttl_ms(self.log.now(), self.site_outage_ms(&grant.app))
            }),
        };
        self.submit_grant(op).await
    }

    /// See [`submit_grant`].
    pub(super) async fn submit_grant(&self, op: Op) -> Result<bool> {
        submit_grant(&*self.log, op).await
    }

    /// Ends a grant before its session. Repeats this if another request changes the grant
    /// meanwhile.
    pub(super) async fn end_grant(&self, mut stored: StoredGrant, end: GrantEnd) -> Result<()> {
        const TRIES_MAX: usize = 5;
        if stored.grant.is_of_agent() {
            return self.agents.revoke_for_user(&stored.grant).await;
        }
        for _ in 0..TRIES_MAX {
            if self
                .replace_grant(
                    &stored,
                    Some(&Grant {
                        end,
                        ..stored.grant.clone()
                    }),
                )
                .await?
            {
                return Ok(());
            }
            self.log.refresh().await?;
            let entry = self
                .state
                .live_entry(&Key::grant(&stored.id), self.log.now());
            match entry.and_then(|entry| StoredGrant::read(stored.id.clone(), &entry)) {
                Some(current) => stored = current,
                None => return Ok(()),
            }
        }
        Err(Error::Unavailable(
            "the app uses its access at the same time".into(),
        ))
    }

    /// Revokes the refresh tokens of all apps and agents that outlive their sessions.
    ///
    /// # Errors
    /// Those of the log; `Unavailable` if a grant changes meanwhile. Some grants are left then.
    pub async fn revoke_offline_grants(&self) -> Result<()> {
        const WRITES_MAX: usize = 128;
        let grants = self.state.generation().entries.grants();
        for batch in grants.chunks(WRITES_MAX) {
            let mut writes = Vec::new();
            for (id, _) in batch {
                writes.push(self.revoke_if_offline(id));
            }
            try_join_all(writes).await?;
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    async fn revoke_if_offline(&self, id: &str) -> Result<()> {
        let entry = self.state.live_entry(&Key::grant(id), self.log.now());
        let stored = entry.and_then(|entry| StoredGrant::read(id.to_owned(), &entry));
        let stored = stored.filter(|it| it.grant.is_valid_offline(&self.state.current().entries));
        let Some(stored) = stored else {
            return Ok(());
        };
        if !stored.grant.is_of_agent() {
            return self.end_grant(stored, GrantEnd::Revoked).await;
        }
        // `end_grant` would record that the user has revoked the agent
        if self.replace_grant(&stored, None).await? {
            return Ok(());
        }
        let why = "an agent refreshes its token at the same time";
        Err(Error::Unavailable(why.into()))
    }

    /// Ends the oldest grants of the same user and app if there are too many beside a new one.
    /// So a user cannot fill the store by signing in to an app again and again.
    pub(super) async fn drop_excess_grants(&self, new: &StoredGrant) -> Result<()> {
        if new.grant.is_of_agent() {
            return self.drop_excess_agents(new).await;
        }
        let mut others = self.grants_of(&new.grant.user);
        others.retain(|other| other.grant.app == new.grant.app && other.id != new.id);
        // their logout tokens must go out, and no sign-in adds to them
        others.retain(|other| !other.is_ended_by_restore());
        others.sort_by_key(|other| Reverse(other.grant.created_at));
        let mut kept = 1;
        let mut kept_of_session = 1;
        for other in &others {
            let is_same_session = other.grant.is_of_session(&new.grant.session);
            let is_excess = kept >= limits::openid::GRANTS_PER_APP_MAX
                || is_same_session && kept_of_session >= limits::openid::GRANTS_PER_SESSION_MAX;
            if !is_excess {
                kept += 1;
                kept_of_session += usize::from(is_same_session);
            } else if is_same_session || other.grant.end == GrantEnd::Disconnected {
                self.replace_grant(other, None).await?;
            } else {
                // without its grant, no revocation would reach the app's session any more
                let ended = Grant {
                    end: GrantEnd::Disconnected,
                    ..other.grant.clone()
                };
                self.replace_grant(other, Some(&ended)).await?;
            }
        }
        Ok(())
    }
}
