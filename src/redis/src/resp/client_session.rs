//! Client session: the state of one client, and the decision what happens with each of its
//! commands.
//!
//! Consecutive commands on keys run as one batch in `keyspace`, and are checked when they run
//! (`Txn::run` in `decide`). Any other command ends the batch and runs alone, so that the order is
//! kept. Commands that run alone or wait for `EXEC` are checked here, in the order of Redis: name,
//! number of arguments, permission, and context (`MULTI`, subscriptions).

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_connector::check;
use sojourn_identity::apps::AppPasswordDigest;

use super::client_tracking::ClientTracking;
use super::clients::{ClientInfo, ClientStatus, CommandCounts};
use super::commands::connection_commands::{self, Action, ConnectionCommand};
use super::commands::subcommands;
use super::decode::RequestLimits;
use super::encode::Proto;
use super::password_use::PasswordUse;
use super::server_view::ServerView;
use super::skipped_command::SkippedCommand;
use super::transaction_queue::TransactionQueue;
use super::unfinished_commands::UnfinishedCommands;
use super::{RedisContext, topology_hints};
use crate::keyspace::lane::Lane;
use crate::keyspace::pubsub::{Message, Subscriber};
use crate::keyspace::{
    self, BlockingCall, Call, Reply, RunsOn, Scope, UnreadReplies, WatchedKey, errors,
};

/// Who the client is.
pub enum Principal {
    /// No valid credentials.
    Unauthenticated,
    /// Authenticated with `redis.password`, which had this digest; sees the whole unnamed keyspace.
    DefaultUser { digest: AppPasswordDigest },
    /// Needs no credentials while there is no app.
    AuthOptional,
    /// An app, with the digest of the password it used.
    App { digest: AppPasswordDigest },
}

/// What a session needs only behind a connector.
pub struct SessionLane {
    pub writer: Arc<Lane>,
    /// The last ones that were accepted, for the next node.
    pub credentials: Option<Credentials>,
    /// That of this node's cluster. A restore makes a new one.
    pub cluster_id: Arc<str>,
    /// Whether this node is restoring a connection that another has admitted.
    pub is_arriving: bool,
    /// Whether the connector can bring a subscriber to another node.
    pub moves_subscribers: bool,
    /// The replies to the next `EXEC`, which another node has submitted.
    pub recorded_transaction: Option<Vec<Reply>>,
}

pub struct Credentials {
    pub name: Vec<u8>,
    pub password: Vec<u8>,
}

/// The state of one client. `connection_state` says what becomes of each field when the client moves.
pub struct ClientSession {
    pub(super) context: Arc<RedisContext>,
    pub(super) client_info: Arc<ClientInfo>,
    pub(super) principal: Principal,
    /// The version of the apps and the settings when the credentials were last checked.
    pub(super) rights_version: (u64, u64),
    pub(super) password_use: PasswordUse,
    pub(super) scope: Scope,
    /// Counts this connection for its app.
    pub(super) app_connection: Option<Arc<()>>,
    pub(super) proto: Proto,
    /// The commands queued since `MULTI`.
    pub(super) queue: Option<TransactionQueue>,
    pub(super) watched_keys: Vec<WatchedKey>,
    pub(super) watched_bytes: usize,
    pub(super) unfinished_commands: UnfinishedCommands,
    pub(super) subscriber: Option<Subscriber>,
    /// Whether this node has caught up for a subscription since the running pipeline arrived.
    pub(super) has_caught_up: bool,
    /// Boxed, because few clients track keys.
    pub(super) tracking: Option<Box<ClientTracking>>,
    /// Whether the connection closes after the pending replies.
    pub is_closing: bool,
    /// Commands that remain before authentication.
    pub(super) unauthenticated_commands_left: u32,
    pub(super) counts: CommandCounts,
    pub(super) last_command: &'static str,
    /// `None` for a direct client.
    pub(super) lane: Option<Box<SessionLane>>,
}

/// What happens with a command.
enum Disposition {
    /// It runs in a batch with other commands on keys.
    RunInBatch,
    /// It runs alone, now.
    RunNow(&'static ConnectionCommand),
    /// It may wait for an element. The connection runs it, because it must read meanwhile.
    Wait(BlockingCall),
    /// It is queued until `EXEC`.
    Queue,
    Reject(Reply),
    /// The client speaks another protocol (HTTP).
    Disconnect,
}

impl ClientSession {
    pub(super) fn server(&self) -> ServerView<'_> {
        ServerView {
            context: &self.context,
            client_info: &self.client_info,
            scope: &self.scope,
        }
    }

    /// The state of a new connection.
    pub fn new(
        context: Arc<RedisContext>,
        client_info: Arc<ClientInfo>,
        lane: Option<Box<SessionLane>>,
    ) -> Self {
        let rights_version = context.rights_version();
        let scope = context.settings().full_scope();
        let mut session = Self {
            context,
            client_info,
            principal: Principal::Unauthenticated,
            rights_version,
            password_use: PasswordUse::default(),
            scope,
            app_connection: None,
            proto: Proto::Resp2,
            queue: None,
            watched_keys: Vec::new(),
            watched_bytes: 0,
            unfinished_commands: UnfinishedCommands::default(),
            subscriber: None,
            has_caught_up: false,
            tracking: None,
            is_closing: false,
            unauthenticated_commands_left: limits::REDIS_UNAUTHENTICATED_COMMANDS_MAX,
            counts: CommandCounts::default(),
            last_command: "",
            lane,
        };
        session.reset();
        session
    }

    pub(super) fn reset(&mut self) {
        self.tracking = None;
        self.deauthenticate();
        self.principal = self.initial_principal();
        self.proto = Proto::Resp2;
        self.client_info.update_status(|status| {
            *status = ClientStatus {
                counts: status.counts,
                library: std::mem::take(&mut status.library),
                user: "default".into(),
                proto: 2,
                ..ClientStatus::default()
            };
        });
    }

    /// The principal of a client without credentials.
    pub(super) fn initial_principal(&self) -> Principal {
        if self.lane.is_none() && self.context.is_auth_optional() {
            Principal::AuthOptional
        } else {
            Principal::Unauthenticated
        }
    }

    /// Withdraws all permissions. The client may authenticate again.
    pub(super) fn deauthenticate(&mut self) {
        self.principal = Principal::Unauthenticated;
        self.scope = self.context.settings().full_scope();
        self.app_connection = None;
        self.queue = None;
        self.subscriber = None;
        self.end_tracking_of_user();
        self.watched_keys.clear();
    }

    pub fn is_authenticated(&self) -> bool {
        !matches!(self.principal, Principal::Unauthenticated)
    }

    pub fn request_limits(&self) -> RequestLimits {
        if self.is_authenticated() {
            RequestLimits::AUTHENTICATED
        } else {
            RequestLimits::UNAUTHENTICATED
        }
    }

    pub fn proto(&self) -> Proto {
        self.proto
    }

    /// Whether the connection may continue: nobody has closed it, and its credentials are still
    /// valid.
    pub fn may_continue(&mut self) -> bool {
        !self.client_info.is_closing.load(Ordering::Relaxed) && self.revalidate()
    }

    /// Checks the credentials again if apps or settings have changed. Returns whether the
    /// connection may continue.
    ///
    /// A client without credentials loses its permissions as soon as there is an app. If it has
    /// subscriptions or a cache, its connection closes: it sends no commands, so it would not notice
    /// otherwise.
    pub fn revalidate(&mut self) -> bool {
        let current = self.context.rights_version();
        if self.rights_version == current {
            return true;
        }
        let settings = self.context.settings();
        let may_continue = match self.principal {
            Principal::Unauthenticated => true,
            Principal::DefaultUser { digest } => settings.password == Some(digest),
            Principal::AuthOptional if self.context.is_auth_optional() => true,
            Principal::AuthOptional => {
                let is_listening = self.subscriber.is_some() || self.tracking.is_some();
                self.deauthenticate();
                !is_listening
            }
            Principal::App { digest } => self.reload_app(&digest),
        };
        if may_continue {
            self.rights_version = current;
            self.scope = Scope {
                db: self.scope.db,
                app: self.scope.app.take(),
                ..settings.full_scope()
            };
        }
        may_continue
    }

    /// Checks the credentials against a fresh state, before a command that may write. The leader
    /// trusts this node, which may have been paused while a password was replaced.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers, or if the connection must close.
    pub(super) async fn confirm_permission(&mut self) -> Result<()> {
        self.context.keyspace.catch_up_if_stale().await?;
        if self.revalidate() && self.is_authenticated() {
            return Ok(());
        }
        self.is_closing = true;
        Err(Error::Unavailable(
            "the client's credentials were revoked".into(),
        ))
    }

    /// Returns whether the client's app still has this password, and the same keys: subscriptions,
    /// watched keys and queued commands were checked against them.
    fn reload_app(&mut self, digest: &AppPasswordDigest) -> bool {
        let name = self.scope.app.as_ref().map_or("", |app| &app.name);
        let app = self.context.identity.apps.app_by_digest(name, digest);
        let app = app.filter(|app| app.keys == *self.scope.keys());
        let is_valid = app.is_some();
        if is_valid {
            self.scope.app = app;
            self.password_use = PasswordUse::due_now();
        }
        is_valid
    }

    /// Runs commands in order, until none is left or the replies have to be sent.
    ///
    /// A command that changes the protocol version runs alone, because earlier replies must be
    /// encoded in the old version. A command that may wait is taken from `calls` and returned: the
    /// caller must run it next.
    pub async fn run_pipeline(
        &mut self,
        calls: &mut VecDeque<Call>,
        replies: &mut UnreadReplies,
    ) -> Option<BlockingCall> {
        if !self.revalidate() {
            self.is_closing = true;
            return None;
        }
        self.has_caught_up = false;
        while !calls.is_empty() {
            let (batch_len, next) = self.next_batch(calls);
            self.run_key_commands(calls, batch_len, replies).await;
            if self.is_closing || replies.is_full() {
                return None;
            }
            let Some(disposition) = next else { continue };
            let is_last =
                matches!(disposition, Disposition::RunNow(command) if changes_protocol(command));
            let is_first = is_last || (self.lane.is_some() && follows_checkpoint(&disposition));
            if is_first && !replies.is_empty() {
                return None;
            }
            let call = calls.pop_front()?;
            if let Disposition::Wait(command) = disposition {
                return Some(command);
            }
            self.run_unbatched(disposition, call, replies).await;
            if self.is_closing || is_last || replies.is_full() {
                return None;
            }
        }
        None
    }

    /// The number of commands on keys at the start of `calls` that run as one batch, and what
    /// happens with the command that ends the batch, if there is one.
    fn next_batch(&self, calls: &VecDeque<Call>) -> (usize, Option<Disposition>) {
        let mut batch_len = 0;
        let len_max = match &self.tracking {
            Some(tracking) if tracking.has_exception => 1,
            _ => limits::REDIS_BATCH_COMMANDS_MAX,
        };
        for call in calls.iter().take(len_max) {
            match self.classify(call) {
                Disposition::RunInBatch => batch_len += 1,
                other => return (batch_len, Some(other)),
            }
        }
        (batch_len, None)
    }

    async fn run_unbatched(
        &mut self,
        disposition: Disposition,
        call: Call,
        replies: &mut UnreadReplies,
    ) {
        let mut new_replies = Vec::new();
        let is_client_command =
            matches!(disposition, Disposition::RunNow(command) if command.action == Action::Client);
        self.apply_disposition(disposition, call, &mut new_replies)
            .await;
        if !is_client_command {
            self.end_caching_exception();
        }
        let first = replies.len();
        new_replies
            .into_iter()
            .for_each(|reply| replies.push(reply));
        self.is_closing |= self
            .context
            .keyspace
            .reserve_for_completed(&self.scope, first, replies)
            .is_err();
    }

    async fn apply_disposition(
        &mut self,
        disposition: Disposition,
        call: Call,
        replies: &mut Vec<Reply>,
    ) {
        self.context.metrics.connection_commands.increment(1);
        self.counts.commands += 1;
        if !self.is_authenticated() {
            self.unauthenticated_commands_left =
                self.unauthenticated_commands_left.saturating_sub(1);
            self.is_closing |= self.unauthenticated_commands_left == 0;
        }
        match disposition {
            Disposition::Reject(error) => {
                if let Some(queue) = &mut self.queue {
                    queue.abort();
                }
                self.observe_reply(&call, &error);
                replies.push(error);
            }
            Disposition::Queue => {
                self.last_command = command_name(&call);
                replies.push(self.enqueue(call).await);
            }
            Disposition::RunNow(command) => {
                self.run_connection_command(command, &call, replies).await
            }
            Disposition::Disconnect => {
                if let Some(left_out) = self.context.log_limits.http_requests.allow() {
                    let address = self.client_info.address;
                    tracing::warn!(%address, left_out, "closing a connection that sent HTTP to the Redis port");
                }
                self.is_closing = true;
            }
            // `run_pipeline` handles these commands itself
            Disposition::RunInBatch | Disposition::Wait(_) => self.is_closing = true,
        }
    }

    /// Runs the first `batch_len` commands until the replies have to be sent, and removes those
    /// that ran.
    async fn run_key_commands(
        &mut self,
        calls: &mut VecDeque<Call>,
        batch_len: usize,
        replies: &mut UnreadReplies,
    ) {
        if batch_len == 0 {
            return;
        }
        // reads catch up by themselves, and are checked afterwards
        if calls.range(..batch_len).any(may_write)
            && let Err(error) = self.confirm_permission().await
        {
            self.end_caching_exception();
            for _ in calls.drain(..batch_len) {
                replies.push(keyspace::error_reply(&error));
            }
            return;
        }
        let before = replies.len();
        let batch = &calls.make_contiguous()[..batch_len];
        let keyspace = &self.context.keyspace;
        let result = match &self.tracking {
            // boxed, so that the tasks of other clients stay small
            Some(tracking) => {
                Box::pin(keyspace.run_tracked(tracking.client(), &self.scope, batch, replies)).await
            }
            None => keyspace.run(&self.scope, batch, replies).await,
        };
        self.end_caching_exception();
        for (call, reply) in batch.iter().zip(replies.starting_at(before)) {
            self.observe_reply(call, reply);
        }
        let done = replies.len() - before;
        self.context.metrics.key_commands.increment(done as u64);
        self.counts.commands += done as u64;
        if let Some(last) = calls.drain(..done).next_back() {
            self.last_command = command_name(&last);
        }
        self.is_closing |= result.is_err();
        // this node may have learned only now that the client has lost its permission
        if !self.revalidate() || !self.is_authenticated() {
            replies.truncate(before);
            self.is_closing = true;
        }
    }

    /// The reply to a command that the decoder has skipped. Like any rejected command, it aborts a
    /// transaction.
    pub async fn refuse_oversized(&mut self, skipped: SkippedCommand) -> Reply {
        self.end_caching_exception();
        let error = skipped.error();
        self.refuse_for_size(&skipped.into_call(), error).await
    }

    fn classify(&self, call: &Call) -> Disposition {
        let is_subscribed = self.proto == Proto::Resp2 && self.subscriber.is_some();
        if let Some(command) = connection_commands::find_called(call) {
            return self.classify_connection_command(command, call, is_subscribed);
        }
        let Some(spec) = call.spec() else {
            let is = |name: &[u8]| {
                call.0
                    .first()
                    .is_some_and(|called| called.eq_ignore_ascii_case(name))
            };
            if is(b"post") || is(b"host:") {
                return Disposition::Disconnect;
            }
            if is(b"sentinel") {
                return Disposition::Reject(topology_hints::refuse_sentinel_command());
            }
            // not in the table: `keyspace` replaces them by `EVAL`
            return if is(b"evalsha") || is(b"evalsha_ro") {
                self.classify_key_command(call, "evalsha", is_subscribed)
            } else {
                Disposition::Reject(keyspace::unknown_command(&call.0))
            };
        };
        if self.is_authenticated() && keyspace::must_await_upgrade(&self.context.keyspace, spec) {
            return Disposition::Reject(errors::stream_before_upgrade());
        }
        if self.queue.is_none() && !is_subscribed && self.is_authenticated() {
            let blocking = self.context.keyspace.blocking_call(&self.scope, call);
            return blocking.map_or(Disposition::RunInBatch, Disposition::Wait);
        }
        if !spec.accepts_arity(call.0.len()) {
            return Disposition::Reject(errors::wrong_arity(spec.name));
        }
        if let Some(error) = subcommands::check_call(spec.name, &call.0) {
            return Disposition::Reject(error);
        }
        if let Some(keys) = spec.keys_of(&call.0)
            && self.is_authenticated()
            && let Err(refusal) = self.scope.check_access(&keys)
        {
            return Disposition::Reject(refusal);
        }
        self.classify_key_command(call, spec.name, is_subscribed)
    }

    fn classify_key_command(&self, call: &Call, name: &str, is_subscribed: bool) -> Disposition {
        match &self.queue {
            _ if !self.is_authenticated() => Disposition::Reject(self.refuse_unauthenticated()),
            _ if is_subscribed => Disposition::Reject(not_allowed_while_subscribed(name)),
            _ if name == "evalsha" && call.0.len() < 3 => {
                Disposition::Reject(errors::wrong_arity(name))
            }
            Some(_) => Disposition::Queue,
            None => Disposition::RunInBatch,
        }
    }

    fn classify_connection_command(
        &self,
        command: &'static ConnectionCommand,
        call: &Call,
        is_subscribed: bool,
    ) -> Disposition {
        if !command.accepts_arity(call.0.len()) {
            return Disposition::Reject(errors::wrong_arity(command.name));
        }
        if call.0.len() > limits::REDIS_CONNECTION_ARGS_MAX + 2 {
            return Disposition::Reject(Reply::err(format!(
                "ERR too many arguments for '{}' at once",
                command.name
            )));
        }
        if let Some(error) = subcommands::check_call(command.name, &call.0) {
            return Disposition::Reject(error);
        }
        if !self.is_authenticated() && !command.may_run_unauthenticated() {
            if command.action == Action::Ping
                && call.0.get(1).is_some_and(|word| word == check::QUESTION)
            {
                return Disposition::Reject(Reply::Status(
                    check::answer(self.lane.is_some()).into(),
                ));
            }
            return Disposition::Reject(self.refuse_unauthenticated());
        }
        if is_subscribed && !command.may_run_while_subscribed() {
            return Disposition::Reject(not_allowed_while_subscribed(command.name));
        }
        match self.queue {
            Some(_) if command.is_immediate() => Disposition::RunNow(command),
            Some(_) if command.may_be_queued() => Disposition::Queue,
            Some(_) => {
                let name = command.name.to_uppercase();
                Disposition::Reject(Reply::err(format!(
                    "ERR Command not allowed inside a transaction: {name}"
                )))
            }
            None => Disposition::RunNow(command),
        }
    }

    /// Waits for the next message of a subscription; forever if there is none. `None` if the client
    /// was too slow.
    pub async fn next_message(&mut self) -> Option<Message> {
        match &mut self.subscriber {
            Some(subscriber) => subscriber.next().await,
            None => std::future::pending().await,
        }
    }

    pub fn try_next_message(&mut self) -> Option<Message> {
        self.subscriber.as_mut().and_then(Subscriber::try_next)
    }

    /// Whether the app may buffer this many bytes of an incomplete command, together with queued
    /// commands and watched keys. Clients that have not authenticated have other limits.
    pub fn may_buffer(&mut self, bytes: usize) -> bool {
        let queued = self.queue.as_ref().map_or(0, TransactionQueue::bytes);
        let watched = if self.watched_keys.is_empty() {
            0
        } else {
            self.watched_bytes
        };
        let total = bytes + queued + watched;
        !self.is_authenticated()
            || self
                .unfinished_commands
                .set_bytes(total, || self.context.unfinished_bytes.get(&self.scope))
    }

    /// Publishes the bytes of replies that are being sent, for `CLIENT LIST`.
    pub fn set_unread_bytes(&self, bytes: usize) {
        self.client_info
            .unread_bytes
            .store(bytes, Ordering::Relaxed);
    }

    /// When the client last sent a command, or connected.
    pub fn last_active_at(&self) -> tokio::time::Instant {
        self.client_info
            .status()
            .last_active_at
            .unwrap_or(self.client_info.connected_at)
            .into()
    }

    /// Counts a command on keys that runs outside a batch, and shows it in `CLIENT LIST`.
    pub fn count_key_command(&mut self, call: &Call) {
        self.context.metrics.key_commands.increment(1);
        self.counts.commands += 1;
        self.last_command = command_name(call);
        self.record_activity();
    }

    pub fn count_error(&mut self) {
        self.counts.errors += 1;
        self.context.metrics.errors.increment(1);
    }

    /// Publishes counts and the last command, for `CLIENT LIST`: once for each read, not for each
    /// command.
    pub fn record_activity(&self) {
        self.client_info.update_status(|status| {
            status.queued_commands = self.queue.as_ref().map(TransactionQueue::len);
            status.last_command = self.last_command;
            status.last_active_at = Some(std::time::Instant::now());
            status.counts = self.counts;
        });
    }

    /// Publishes the whole state of this client, for `CLIENT LIST`.
    pub(super) fn update_client_info(&mut self, command: &'static str) {
        self.last_command = command;
        let count = |kind| {
            self.subscriber
                .as_ref()
                .map_or(0, |subscriber| subscriber.topics(kind).len())
        };
        self.client_info.update_status(|status| {
            status.db = self.scope.db;
            status.proto = self.proto.number();
            status.user = self
                .scope
                .app
                .as_ref()
                .map_or_else(|| "default".to_owned(), |app| app.name.clone());
            status.channels = count(keyspace::pubsub::TopicKind::Channel);
            status.patterns = count(keyspace::pubsub::TopicKind::Pattern);
            status.shard_channels = count(keyspace::pubsub::TopicKind::ShardChannel);
            status.tracking = self.tracking.as_ref().map(|tracking| tracking.status());
            status.queued_commands = self.queue.as_ref().map(TransactionQueue::len);
        });
        self.record_activity();
    }
}

/// The full name of a command, for `CLIENT LIST`.
pub(super) fn command_name(call: &Call) -> &'static str {
    let Some(name) = call.0.first() else {
        return "";
    };
    match (connection_commands::find_called(call), call.spec()) {
        (Some(command), _) => subcommands::full_name(command.name, &call.0),
        (None, Some(spec)) => subcommands::full_name(spec.name, &call.0),
        (None, None) if name.eq_ignore_ascii_case(b"evalsha_ro") => "evalsha_ro",
        (None, None) => "evalsha",
    }
}

/// Whether a command on keys may write. `EVALSHA` has no specification.
pub(super) fn may_write(call: &Call) -> bool {
    call.spec()
        .is_none_or(|spec| spec.runs_on != RunsOn::Receiver)
}

/// Whether a command of any kind may write.
pub(super) fn is_potential_write(call: &Call) -> bool {
    connection_commands::find_called(call).map_or_else(|| may_write(call), is_writing_command)
}

fn is_writing_command(command: &ConnectionCommand) -> bool {
    matches!(
        command.action,
        Action::Exec | Action::Script | Action::Config
    )
}

/// Whether a connector must get all earlier replies first: the command writes, or the next node would
/// begin with it.
fn follows_checkpoint(disposition: &Disposition) -> bool {
    matches!(disposition, Disposition::RunNow(command) if is_writing_command(command) || command.action == Action::Multi)
}

fn changes_protocol(command: &ConnectionCommand) -> bool {
    matches!(command.action, Action::Hello | Action::Reset)
}

fn not_allowed_while_subscribed(name: &str) -> Reply {
    Reply::err(format!(
        "ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this \
         context"
    ))
}
