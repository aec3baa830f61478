//! Back-channel logout: tells apps that a session has ended (OpenID Connect Back-Channel Logout).
//!
//! The leader looks through all grants again and again, and finds those whose session has ended,
//! for whatever reason: signing out, a new password, an operator, its lifetime. It sends a
//! logout token to the app, then removes the grant. So a new leader continues where the last one
//! stopped, and nothing gets lost. An app may get a token twice.
//!
//! A node that stood still may look for ended sessions in an old state, and not know yet that
//! another one leads. So it catches up and looks at each grant again before it signs anybody out.
//!
//! Each app has one request at a time, so that an app that does not answer delays no other one. The
//! leader tries for an hour, with longer and longer pauses, and signs a new token each time,
//! because they expire. Status 400 is a failure like others: an app must answer so whenever it
//! could not sign the user out (2.8), also if only its database was away. For a URL at a site, the
//! time for which that site may serve without its uplink is added to the hour. After a restore,
//! it tries for a day.
//!
//! This job also removes the revoked grants of agents, which get no logout token.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use hyper::Uri;
use sojourn_base::clock::Millis;
use sojourn_base::config::AgentCallbacks;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::logging::LogLimit;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::state::{Entries, Key, NEVER, StateVersion};

use super::OAuth;
use super::client::OauthApp;
use super::grant::{Grant, GrantEnd, StoredGrant};
use super::restored_grants::queue_logouts_after_restore;
use crate::apps::app_tasks::{AppTasks, Backoff};
use crate::local::http_client::HttpClient;
use crate::visitor::session_handle;

/// Most logout tokens that an app gets before the next look.
const BATCH_MAX: usize = 100;
/// Most sessions for which an app may fail before the next look.
const FAILURES_MAX: usize = 3;
/// How often a failing app is logged.
const LOG_INTERVAL: Duration = Duration::from_secs(300);

/// An ended grant: its app needs a logout token, or it can be removed.
struct EndedGrant {
    stored: StoredGrant,
    /// Whether the app must be notified that the session has ended.
    needs_logout: bool,
    /// Whether the grant is removed afterwards.
    is_over: bool,
    /// Whether the app has failed before.
    is_retry: bool,
}

/// The result of notifying an app of ended sessions.
struct AppReport {
    app: String,
    has_accepted: bool,
    /// The ids of the grants that remain because the app has failed.
    left: Vec<String>,
    /// Why it has failed last; empty if nothing remains.
    reason: String,
}

/// The result of reading all grants.
struct GrantScan {
    /// The grants whose session has ended, by app.
    ended: BTreeMap<String, Vec<EndedGrant>>,
    /// When the first session of the other grants expires.
    next_expiry: Millis,
}

/// A scan that has found nothing. Another is needed only after a change, or when a session expires.
struct EmptyScan {
    state: StateVersion,
    callbacks: AgentCallbacks,
    next_expiry: Millis,
}

/// The state of the job. A new leader begins without it.
struct LogoutSender {
    service: Arc<OAuth>,
    tasks: AppTasks<AppReport>,
    failing_apps: HashMap<String, Backoff>,
    /// Since when each grant remains because its app fails, by id.
    left_since: HashMap<String, Millis>,
    log_limit: LogLimit,
    empty_scan: Option<EmptyScan>,
}

impl OAuth {
    /// The worker that sends logout tokens.
    pub fn logout_worker(self: &Arc<Self>) -> impl Worker + use<> {
        LogoutSender::new(self.clone())
    }

    /// Notifies an app of ended sessions, until it has failed too often.
    async fn notify_app(&self, app: String, mut ended: Vec<EndedGrant>) -> AppReport {
        // first the grants that need no answer; the others in random order, so that failing ones do
        // not block the rest
        let order = RandomState::new();
        ended.sort_by_cached_key(|ended| {
            (
                ended.needs_logout,
                ended.is_retry,
                order.hash_one(&ended.stored.id),
            )
        });
        let mut notified = HashSet::new();
        let mut failed = HashSet::new();
        let mut left = Vec::new();
        let mut last_reason = String::new();
        let mut queue = ended.into_iter();
        for ended in queue.by_ref().take(BATCH_MAX) {
            let session = session_handle(&ended.stored.grant.session);
            if failed.contains(&session) {
                left.push(ended.stored.id);
                continue;
            }
            match self.finish_grant(&ended, notified.contains(&session)).await {
                Ok(true) => {
                    notified.insert(session);
                }
                Ok(false) => {}
                Err(reason) => {
                    tracing::debug!(
                        app,
                        reason,
                        "could not notify an app yet that a session has ended"
                    );
                    last_reason = reason;
                    failed.insert(session);
                    left.push(ended.stored.id);
                }
            }
            if failed.len() == FAILURES_MAX {
                break;
            }
        }
        if failed.len() == FAILURES_MAX && notified.is_empty() {
            // the app is down, so the hour begins for all
            left.extend(queue.map(|ended| ended.stored.id));
        }
        AppReport {
            app,
            has_accepted: !notified.is_empty(),
            left,
            reason: last_reason,
        }
    }

    /// Sends the logout token, unless the app has got one for this session. Then removes the grant,
    /// or its ended part. Returns whether the app knows that the session has ended.
    async fn finish_grant(&self, found: &EndedGrant, is_notified: bool) -> Result<bool, String> {
        let ended = self
            .look_again(found)
            .await
            .map_err(|error| error.to_string())?;
        let Some(ended) = ended else { return Ok(false) };
        if ended.needs_logout && !is_notified {
            self.send_logout_token(&ended.stored.grant).await?;
        }
        let rest = Grant {
            is_logout_sent: true,
            ..ended.stored.grant.clone()
        };
        // if the grant has changed meanwhile, the next look finds it again
        let finished = self
            .replace_grant(&ended.stored, (!ended.is_over).then_some(&rest))
            .await;
        finished
            .map(|_| ended.needs_logout)
            .map_err(|error| error.to_string())
    }

    /// The grant in a fresh state; `None` if its session lasts after all, or if another node has
    /// finished it.
    async fn look_again(&self, found: &EndedGrant) -> Result<Option<EndedGrant>> {
        self.log.refresh().await?;
        let now = self.log.now();
        let id = &found.stored.id;
        let entry = self.state.live_entry(&Key::grant(id), now);
        let stored = entry.and_then(|entry| StoredGrant::read(id.clone(), &entry));
        let callbacks = self.agents.stored_callbacks();
        let ended = stored.and_then(|stored| {
            EndedGrant::new(stored, &self.state.current().entries, &callbacks, now)
        });
        // after the time for retries, no token is sent any more
        Ok(ended.map(|ended| EndedGrant {
            needs_logout: ended.needs_logout && found.needs_logout,
            ..ended
        }))
    }

    async fn send_logout_token(&self, grant: &Grant) -> Result<(), String> {
        let app = self
            .apps
            .find_oauth_app(&grant.app)
            .await
            .map_err(|error| error.to_string())?
            .and_then(OauthApp::new);
        let can_receive =
            |app: &OauthApp| grant.is_of_app(app) && !app.client.logout_uri.is_empty();
        let Some(app) = app.filter(can_receive) else {
            return Ok(());
        };
        let token = self
            .create_logout_token(grant)
            .await
            .map_err(|error| error.to_string())?;
        let path = app
            .client
            .logout_uri
            .parse::<Uri>()
            .map(|uri| uri.path().to_owned())
            .unwrap_or_default();
        let config = self.config.snapshot();
        let url = &app.client.logout_uri;
        let answer = post_logout_token(&self.http_client, &config, &grant.app, url, &token).await;
        match answer.map_err(|error| format!("{path}: {error}"))? {
            200..=299 => Ok(()),
            status => Err(format!("{path} answers with status {status}")),
        }
    }
}

/// Returns the status. A URL on an upstream with `via` means that site's machine, not the leader's.
async fn post_logout_token(
    client: &HttpClient,
    config: &Config,
    app: &str,
    url: &str,
    token: &str,
) -> Result<u16, String> {
    let upstream = config
        .proxied_apps()
        .find(|(proxied, _)| proxied.name == app)
        .and_then(|(_, route)| route.find_site_upstream(url));
    let fields = [("logout_token", token)];
    match upstream {
        Some(upstream) => client.post_form_at_site(app, upstream, url, &fields).await,
        None => Ok(client.post_form(url, &fields, None).await?.status),
    }
}

fn scan_grants(entries: &Entries, callbacks: &AgentCallbacks, now: Millis) -> GrantScan {
    let mut scan = GrantScan {
        ended: BTreeMap::new(),
        next_expiry: NEVER,
    };
    for (id, entry) in entries.grants() {
        let Some(stored) = StoredGrant::read(id, &entry).filter(|_| entry.is_live(now)) else {
            continue;
        };
        if let Some(deadline) = session_deadline(&stored.grant, entries, now) {
            scan.next_expiry = scan.next_expiry.min(deadline);
        } else if let Some(ended) = EndedGrant::new(stored, entries, callbacks, now) {
            let app = ended.stored.grant.app.clone();
            scan.ended.entry(app).or_default().push(ended);
        }
    }
    scan
}

/// When a grant expires with its session; `None` if it has no live or idle session, or was disconnected.
fn session_deadline(grant: &Grant, entries: &Entries, now: Millis) -> Option<Millis> {
    if grant.end == GrantEnd::Disconnected {
        return None;
    }
    Some(grant.find_session(entries, now)?.grants_end())
}

impl EndedGrant {
    /// `None` if there is nothing to do.
    fn new(
        stored: StoredGrant,
        entries: &Entries,
        callbacks: &AgentCallbacks,
        now: Millis,
    ) -> Option<Self> {
        let grant = &stored.grant;
        if session_deadline(grant, entries, now).is_some() {
            return None;
        }
        let needs_logout = !grant.is_logout_sent && !grant.is_of_agent();
        let has_lost_callback = grant.is_of_agent() && !callbacks.allows(&grant.redirect_uri);
        let is_over = !grant.is_valid_offline(entries) || has_lost_callback;
        (needs_logout || is_over).then_some(Self {
            stored,
            needs_logout,
            is_over,
            is_retry: false,
        })
    }

    /// For how long its logout token is sent again.
    fn retry_ms(&self) -> i64 {
        let time = if self.stored.is_ended_by_restore() {
            limits::openid::RESTORE_LOGOUT_RETRY_TIME
        } else {
            limits::openid::LOGOUT_RETRY_TIME
        };
        i64::try_from(time.as_millis()).unwrap_or(i64::MAX)
    }
}

impl Worker for LogoutSender {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            // a failure here must not delay the other tokens
            let queued = queue_logouts_after_restore(&self.service.state, &*self.service.log).await;
            self.start_deliveries().await?;
            queued
        })
    }

    fn finish(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            for report in self.tasks.wait_for_reports().await {
                self.record(report);
            }
            Ok(())
        })
    }
}

impl LogoutSender {
    fn new(service: Arc<OAuth>) -> Self {
        Self {
            service,
            tasks: AppTasks::new(),
            failing_apps: HashMap::new(),
            left_since: HashMap::new(),
            log_limit: LogLimit::new(LOG_INTERVAL),
            empty_scan: None,
        }
    }

    async fn start_deliveries(&mut self) -> Result<()> {
        for report in self.tasks.take_reports() {
            self.record(report);
        }
        let mut ended = self.find_ended_grants().await?;
        self.mark_retries(&mut ended);
        let message = "sending its logout tokens panicked";
        let result = self
            .tasks
            .check_panics(|app| ended.contains_key(app), message);
        let now = self.service.log.now();
        for (app, mut ended) in ended {
            if self
                .failing_apps
                .get(&app)
                .is_some_and(|failing| failing.is_paused(now))
            {
                // the pause is not for sessions that have just ended
                ended.retain(|ended| !ended.is_retry);
            }
            if !ended.is_empty() && !self.tasks.is_busy(&app) {
                let service = self.service.clone();
                let name = app.clone();
                let delivery = async move { service.notify_app(name, ended).await };
                self.tasks.start(app, delivery);
            }
        }
        result
    }

    /// The grants whose session has ended, by app.
    async fn find_ended_grants(&mut self) -> Result<BTreeMap<String, Vec<EndedGrant>>> {
        let state = self.service.state.version();
        let callbacks = self.service.agents.stored_callbacks();
        let now = self.service.log.now();
        if let Some(last) = &self.empty_scan
            && last.state == state
            && last.callbacks == callbacks
            && now < last.next_expiry
        {
            return Ok(BTreeMap::new());
        }
        let generation = self.service.state.generation();
        let allowed = callbacks.clone();
        let scan =
            tokio::task::spawn_blocking(move || scan_grants(&generation.entries, &allowed, now))
                .await
                .map_err(|e| Error::internal("reading the grants", e))?;
        self.empty_scan = scan.ended.is_empty().then_some(EmptyScan {
            state,
            callbacks,
            next_expiry: scan.next_expiry,
        });
        Ok(scan.ended)
    }

    /// Marks the grants for which their app has failed, and gives up on them in the end.
    fn mark_retries(&mut self, ended: &mut BTreeMap<String, Vec<EndedGrant>>) {
        let mut left_since = std::mem::take(&mut self.left_since);
        let now = self.service.log.now();
        for (app, grants) in ended.iter_mut() {
            let site_outage_ms = self.service.site_outage_ms(app);
            for grant in grants {
                if let Some((id, since)) = left_since.remove_entry(&grant.stored.id) {
                    grant.is_retry = true;
                    grant.needs_logout &=
                        now - since < grant.retry_ms().saturating_add(site_outage_ms);
                    self.left_since.insert(id, since);
                }
            }
        }
        self.failing_apps.retain(|app, _| ended.contains_key(app));
    }

    fn record(&mut self, report: AppReport) {
        let AppReport {
            app,
            has_accepted,
            left,
            reason,
        } = report;
        if has_accepted || left.is_empty() {
            self.failing_apps.remove(&app);
        }
        if left.is_empty() {
            return;
        }
        let now = self.service.log.now();
        for id in left {
            self.left_since.entry(id).or_insert(now);
        }
        if let Some(left_out) = self.log_limit.allow() {
            tracing::warn!(
                app,
                reason,
                left_out,
                "an app does not accept that a session has ended; this is tried again"
            );
        }
        self.failing_apps
            .entry(app)
            .or_default()
            .record_failure(now);
    }
}
