//! Workload: users who sign up, sign in, use their sessions and sign out while faults are injected.
//!
//! Each session is used by two clients at once, and written to even while it is signed out.
//! Afterwards every node is asked whether the ended session is still valid. Some addresses are
//! contested: several users sign up with them. One session of each client lives until the end of
//! the run. Other users have sessions that end in every way, and that an app saves too late
//! (`late_saves`). Another app sends `transfers`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU32, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use sojourn_control::{ControlResponse, UserRequest};
use tokio::task::JoinSet;

use super::apps::HistoryApps;
use super::client::{HistoryClient, HistorySession, SignInForm};
use super::cluster::FaultyCluster;
use super::credentials::Credential;
use super::late_saves::SessionEnd;
use super::logout_tokens;
use super::record::{ActionResult, ClientAction, RunHistory};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::{PASSWORD, eventually};

/// Users at one time.
const USERS: usize = 5;
/// Clients that send transfers at one time.
const PAYERS: usize = 2;
/// A series of requests on one session has 2 to `REQUESTS + 1`.
const REQUESTS: u64 = 10;
/// A series ends after this many unknown outcomes, because the checker has to try every combination
/// of them.
const UNKNOWN_MAX: usize = 2;
/// How long requests continue on an ended session.
const AFTER_END: Duration = Duration::from_millis(2_600);
/// How long the last logout tokens may take after the run.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(30);

/// The state that all users of a run share.
pub struct WorkloadState {
    pub cluster: Arc<FaultyCluster>,
    apps: Arc<HistoryApps>,
    pub history: Arc<RunHistory>,
    next_user: AtomicU32,
    next_session: AtomicUsize,
    last_number: AtomicI64,
    /// Sessions that live until the end of the run.
    kept_sessions: AtomicUsize,
    pub is_over: AtomicBool,
}

/// The running users.
pub struct Workload {
    state: Arc<WorkloadState>,
    users: JoinSet<Option<(HistoryClient, HistorySession)>>,
    /// The tasks of `late_saves` and `transfers`.
    apps: JoinSet<()>,
}

impl Workload {
    pub fn start(cluster: &Arc<FaultyCluster>, apps: HistoryApps, rng: &mut SeededRng) -> Self {
        let state = Arc::new(WorkloadState {
            cluster: cluster.clone(),
            apps: Arc::new(apps),
            history: Arc::new(RunHistory::new()),
            next_user: AtomicU32::new(0),
            next_session: AtomicUsize::new(0),
            last_number: AtomicI64::new(0),
            kept_sessions: AtomicUsize::new(0),
            is_over: AtomicBool::new(false),
        });
        let mut users = JoinSet::new();
        for _ in 0..USERS {
            users.spawn(state.clone().run_users(rng.split()));
        }
        let mut apps = JoinSet::new();
        for end in SessionEnd::ALL {
            apps.spawn(state.clone().save_late(end, rng.split()));
        }
        for _ in 0..PAYERS {
            apps.spawn(state.clone().send_transfers(rng.split()));
        }
        apps.spawn(state.clone().read_balances(rng.split()));
        Self { state, users, apps }
    }

    /// Waits until there are `USERS` sessions that live until the end of the run.
    pub async fn wait_until_signed_in(&self) {
        let are_signed_in = async || self.state.kept_sessions.load(Ordering::SeqCst) == USERS;
        eventually("all users have a session", are_signed_in).await;
    }

    /// Lets all users finish. Then reads the remaining sessions, all accounts and the ledger from
    /// every node, and waits for the last logout tokens.
    pub async fn finish(mut self, cluster: &FaultyCluster) -> Arc<RunHistory> {
        self.state.is_over.store(true, Ordering::SeqCst);
        let mut kept = Vec::new();
        while let Some(user) = self.users.join_next().await {
            kept.extend(user.expect("join the task of a user"));
        }
        while let Some(ended) = self.apps.join_next().await {
            ended.expect("join the task of an app");
        }
        for slot in cluster.running() {
            for (client, session) in &kept {
                client.act(slot, session, ClientAction::Read).await;
            }
            let accounts = accounts(cluster, slot).await;
            self.state.history.accounts.lock().push((slot, accounts));
            let ledger = self.state.new_client().read_ledger(slot).await;
            self.state.history.ledgers.lock().push(ledger);
        }
        let history = self.state.history.clone();
        let begun = Instant::now();
        loop {
            history.set_logout_tokens(self.state.apps.logout_tokens());
            let is_complete =
                logout_tokens::missing_sessions(&history, &history.actions.lock()).is_empty();
            if is_complete || begun.elapsed() > LOGOUT_TIMEOUT {
                return history;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

impl WorkloadState {
    /// Runs one user after the other. Returns the session that was kept.
    async fn run_users(
        self: Arc<Self>,
        mut rng: SeededRng,
    ) -> Option<(HistoryClient, HistorySession)> {
        let mut kept: Option<(HistoryClient, HistorySession)> = None;
        let mut sign_outs = JoinSet::new();
        while !self.is_over.load(Ordering::SeqCst) {
            while sign_outs.len() >= 2 {
                sign_outs.join_next().await;
            }
            let client = self.new_client();
            let user = client.user;
            // a new contested address every second and a half
            let contested = self.history.now_us() / 1_500_000;
            let (email, is_own) = match rng.below(3) {
                0 => (format!("everybody{contested}@example.com"), false),
                _ => (format!("p{user}@example.com"), true),
            };
            match client.sign_up(self.pick_node(&mut rng).await, &email).await {
                ActionResult::Done => {}
                // not with a contested address: two users of one account could end each other's
                // sessions
                ActionResult::Unknown if is_own => {}
                _ => continue,
            }
            let Some(session) = self.sign_in(&client, &email, &mut rng).await else {
                continue;
            };
            if kept.is_none() {
                self.use_concurrently(&client, &session, &mut rng).await;
                kept = Some((client, session));
                self.kept_sessions.fetch_add(1, Ordering::SeqCst);
                continue;
            }
            let other = if rng.below(3) == 0 {
                self.sign_in(&client, &email, &mut rng).await
            } else {
                None
            };
            self.use_concurrently(&client, &session, &mut rng).await;
            let state = self.clone();
            let rng = rng.split();
            sign_outs.spawn(async move { state.sign_out(client, session, other, rng).await });
            if let Some((client, session)) = &kept {
                let slot = self.pick_node(&mut SeededRng::of(u64::from(user))).await;
                client.act(slot, session, ClientAction::StaleRead).await;
            }
        }
        while sign_outs.join_next().await.is_some() {}
        kept
    }

    pub fn new_client(&self) -> HistoryClient {
        let user = self.next_user.fetch_add(1, Ordering::SeqCst);
        HistoryClient::new(user, &self.cluster, &self.apps, &self.history)
    }

    fn next_number(&self) -> usize {
        self.next_session.fetch_add(1, Ordering::SeqCst)
    }

    /// A number that no client has written yet.
    pub fn next_value(&self) -> i64 {
        self.last_number.fetch_add(1, Ordering::SeqCst) + 1
    }

    pub async fn sign_in_with(
        &self,
        client: &HistoryClient,
        form: SignInForm<'_>,
        rng: &mut SeededRng,
    ) -> Option<HistorySession> {
        client
            .sign_in(self.pick_node(rng).await, form, self.next_number())
            .await
    }

    /// Signs in with "remember me", and from two of three sessions to an app, too.
    async fn sign_in(
        &self,
        client: &HistoryClient,
        email: &str,
        rng: &mut SeededRng,
    ) -> Option<HistorySession> {
        let form = SignInForm {
            email,
            password: PASSWORD,
            remember: true,
        };
        let mut session = self.sign_in_with(client, form, rng).await?;
        if rng.below(3) != 0 {
            client
                .enter_wiki(self.pick_node(rng).await, &mut session)
                .await;
        }
        Some(session)
    }

    /// Sends two series of requests at the same time.
    async fn use_concurrently(
        &self,
        client: &HistoryClient,
        session: &HistorySession,
        rng: &mut SeededRng,
    ) {
        let mut first = rng.split();
        let mut second = rng.split();
        let count = 2 + rng.below(REQUESTS);
        tokio::join!(
            self.send_requests(client, session, &mut first, count),
            self.send_requests(client, session, &mut second, count)
        );
    }

    /// Sends `count` requests one after the other, or fewer if outcomes are unknown.
    async fn send_requests(
        &self,
        client: &HistoryClient,
        session: &HistorySession,
        rng: &mut SeededRng,
        count: u64,
    ) {
        let mut unknown = 0;
        for _ in 0..count {
            let action = self.pick_action(session, rng);
            let result = client.act(self.pick_node(rng).await, session, action).await;
            unknown += usize::from(result == ActionResult::Unknown);
            if unknown >= UNKNOWN_MAX {
                return;
            }
            tokio::time::sleep(Duration::from_millis(rng.below(25))).await;
        }
    }

    fn pick_action(&self, session: &HistorySession, rng: &mut SeededRng) -> ClientAction {
        match rng.below(12) {
            0..4 => ClientAction::Add,
            4..6 => ClientAction::Write(self.next_value()),
            6..8 => ClientAction::Read,
            8 => ClientAction::OwnRead,
            9 => ClientAction::StaleRead,
            _ => pick_question(session, rng),
        }
    }

    /// Signs out while other requests still write to the session, then keeps using it for
    /// `AFTER_END`.
    ///
    /// If the user has another session, the sign-out comes from there. Some users end a personal
    /// access token before.
    async fn sign_out(
        &self,
        client: HistoryClient,
        session: HistorySession,
        other: Option<HistorySession>,
        mut rng: SeededRng,
    ) {
        let mut late_rng = rng.split();
        let mut rng_after = rng.split();
        let mut ended = vec![session.clone()];
        if rng.below(3) == 0 {
            ended.extend(self.use_token(&client, &session, &mut rng).await);
        }
        let end = async {
            tokio::time::sleep(Duration::from_millis(rng.below(30))).await;
            let slot = self.pick_node(&mut rng).await;
            match &other {
                Some(other) => client.end_by(slot, other, &session).await,
                None => client.act(slot, &session, ClientAction::End).await,
            }
        };
        tokio::join!(end, self.send_requests(&client, &session, &mut late_rng, 3));
        self.ask_for_a_while(&client, &ended, &mut rng_after).await;
    }

    /// Creates a personal access token in this session, uses it and ends it.
    async fn use_token(
        &self,
        client: &HistoryClient,
        session: &HistorySession,
        rng: &mut SeededRng,
    ) -> Option<HistorySession> {
        let (token, id) = client
            .create_token(self.pick_node(rng).await, session, self.next_number())
            .await?;
        client
            .act(
                self.pick_node(rng).await,
                &token,
                pick_question(&token, rng),
            )
            .await;
        client
            .end_token(self.pick_node(rng).await, session, &token, &id)
            .await;
        Some(token)
    }

    /// Keeps using ended sessions and tokens for `AFTER_END`, on all nodes and with all
    /// credentials.
    pub async fn ask_for_a_while(
        &self,
        client: &HistoryClient,
        ended: &[HistorySession],
        rng: &mut SeededRng,
    ) {
        let until = tokio::time::Instant::now() + AFTER_END;
        while tokio::time::Instant::now() < until {
            let session = ended[pick_index(ended.len(), rng)].clone();
            let action = match rng.below(8) {
                0 if !session.held.cookies.is_empty() => ClientAction::Add,
                1..3 if !session.held.cookies.is_empty() => ClientAction::StaleRead,
                _ => pick_question(&session, rng),
            };
            let slot = self.pick_any_node(rng).await;
            // a node that is cut off responds late: the request continues and is recorded, but
            // delays no other
            let client = client.clone();
            let request = tokio::spawn(async move { client.act(slot, &session, action).await });
            let _ = tokio::time::timeout(Duration::from_millis(300), request).await;
            tokio::time::sleep(Duration::from_millis(30 + rng.below(60))).await;
        }
    }

    /// The slot of a running node; mostly of one that is not paused.
    pub async fn pick_node(&self, rng: &mut SeededRng) -> usize {
        if rng.below(12) == 0 {
            return self.pick_any_node(rng).await;
        }
        pick_slot(|| self.cluster.unpaused(), rng).await
    }

    /// The slot of a running node, paused or not.
    async fn pick_any_node(&self, rng: &mut SeededRng) -> usize {
        pick_slot(|| self.cluster.running(), rng).await
    }
}

fn pick_index(count: usize, rng: &mut SeededRng) -> usize {
    usize::try_from(rng.below(count as u64)).expect("convert a small number")
}

/// A question with one of the credentials that are held. Half of them use an app's token, if there
/// is one: its check reads most, so it can be wrong in most ways.
fn pick_question(session: &HistorySession, rng: &mut SeededRng) -> ClientAction {
    if !session.held.access_token.is_empty() && rng.below(2) == 0 {
        return ClientAction::Ask(Credential::AccessToken);
    }
    let usable = session.held.usable();
    ClientAction::Ask(usable[pick_index(usable.len(), rng)])
}

/// One of the slots; waits until there is one.
async fn pick_slot(slots: impl Fn() -> Vec<usize>, rng: &mut SeededRng) -> usize {
    loop {
        let slots = slots();
        if !slots.is_empty() {
            return slots[pick_index(slots.len(), rng)];
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// The addresses of all accounts on a node.
async fn accounts(cluster: &FaultyCluster, slot: usize) -> Vec<String> {
    let mut emails = Vec::new();
    let mut after = None;
    loop {
        match cluster
            .send_command(slot, UserRequest::list_all(after.clone()))
            .await
        {
            Ok(ControlResponse::Users { users, next }) => {
                emails.extend(users.into_iter().map(|user| user.email));
                after = next;
            }
            other => panic!("cannot list the accounts of node {slot}: {other:?}"),
        }
        if after.is_none() {
            return emails;
        }
    }
}
