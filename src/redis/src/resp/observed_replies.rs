//! Observed replies: what operators learn from the replies to commands on keys.
//!
//! `INFO` counts the reads that found their key and those that did not. A refused command is
//! logged, counted in a metric and kept for `status`, because libraries hide such errors from their apps.

use bytes::Bytes;

use super::RedisContext;
use super::client_session::{ClientSession, may_write};
use super::metrics::count_refusal;
use super::refusals::{Harm, RefusalReason, start_of_key};
use crate::keyspace::{Access, Call, KeySpec, Reply, errors, is_script_stop, sha1_hex};

/// Hexadecimal digits of the digest that names a key in the log.
const DIGEST_DIGITS: usize = 12;
/// No command of Redis has a longer name.
const COMMAND_NAME_BYTES_MAX: usize = 20;
/// Most keys of a refused command that are looked up. That takes about a millisecond.
const EXAMINED_KEYS_MAX: usize = 4_000;

impl ClientSession {
    /// Looks at the reply to a command on keys.
    pub(super) fn observe_reply(&mut self, call: &Call, reply: &Reply) {
        if call
            .spec()
            .is_some_and(|spec| spec.name == "sojourn.revoke")
        {
            record_revocation(self, call, reply);
        }
        if !reply.is_error() {
            return self.count_lookups(call, reply);
        }
        let error = reply.error_text();
        let keys = call.spec().and_then(|spec| spec.keys_of(&call.0));
        let keys = keys.unwrap_or_default();
        if error.starts_with("OOM ") {
            record_refusal(
                self,
                RefusalReason::OutOfMemory,
                "it has reached its memory limit, or the store is full",
            );
        } else if error.starts_with("NOPERM ") {
            self.record_foreign_key(&keys);
        } else if let Some(limit) = errors::find_bulk_limit(reply) {
            let detail = limit.error_text();
            record_refusal(self, RefusalReason::BulkLimit, detail.trim_prefix("ERR "));
        } else if *reply == errors::too_much_work() && may_write(call) {
            record_refusal(
                self,
                RefusalReason::BulkLimit,
                "a write needs too much work for one step",
            );
        } else if errors::is_too_large(reply) {
            record_large_write(self, &keys);
        } else if is_script(call) && is_script_stop(reply) {
            record_refusal(self, RefusalReason::StoppedScript, &error);
        } else if let Some(name) = find_unknown_command(&error) {
            let detail = format!("Sojourn has no command {}", name.to_uppercase());
            // a library probes with a single command, and never joins a consumer group for that
            let needs_group =
                name.eq_ignore_ascii_case("xgroup") || name.eq_ignore_ascii_case("xreadgroup");
            let is_needed = needs_group || self.queue.is_some() || is_script(call);
            // redis_exporter tries PFCOUNT on each key that it checks; an app would send PFADD too
            if !is_needed && name.eq_ignore_ascii_case("pfcount") {
                return;
            }
            let harm = is_needed.then_some(Harm::BrokenFeature);
            record_with_harm(self, RefusalReason::UnknownCommand, harm, &detail);
        }
    }

    /// Records a `NOPERM` error. A script can also use other keys than these.
    pub(super) fn record_foreign_key(&self, keys: &[impl AsRef<[u8]>]) {
        let mut keys = keys.iter().map(AsRef::as_ref);
        let foreign = keys.find(|key| !self.scope.may_access(key));
        let key = foreign.map_or("of a script".to_owned(), start_of_key);
        let detail = format!("the key {key} has none of its prefixes");
        record_refusal(self, RefusalReason::ForeignKey, &detail);
    }

    /// Counts the hits and misses of `MGET`, `EXISTS` and all reads of one key.
    fn count_lookups(&mut self, call: &Call, reply: &Reply) {
        let Some(spec) = call.spec() else { return };
        let is_found = |reply: &Reply| *reply != Reply::Null;
        let (hits, lookups) = match (spec.name, reply) {
            ("get" | "getex" | "getdel" | "getset", _) => (usize::from(is_found(reply)), 1),
            ("mget", Reply::Array(values)) => (
                values.iter().filter(|value| is_found(value)).count(),
                values.len(),
            ),
            ("exists" | "touch", Reply::Int(hits)) => {
                (usize::try_from(*hits).unwrap_or(0), call.0.len() - 1)
            }
            _ if spec.access == Access::Read && spec.keys == KeySpec::At(1) => {
                (usize::from(self.has_found(&call.0[1], reply)), 1)
            }
            _ => return,
        };
        self.counts.hits += hits as u64;
        self.counts.misses += lookups.saturating_sub(hits) as u64;
    }

    /// Whether a read has found its key. A missing field has the same reply as a missing key, so
    /// most replies need another lookup.
    fn has_found(&self, key: &Bytes, reply: &Reply) -> bool {
        match reply {
            Reply::Bulk(value) if !value.is_empty() => true,
            Reply::Map(fields) => !fields.is_empty(),
            _ => self
                .context
                .keyspace
                .memory_usage(&self.scope, key)
                .is_some(),
        }
    }
}

/// Adds a `SOJOURN.REVOKE` to the audit log, if it has revoked a session.
fn record_revocation(session: &ClientSession, call: &Call, reply: &Reply) {
    let has_revoked = match reply {
        Reply::Int(count) => *count > 0,
        Reply::Error(text) => {
            let count = text.strip_prefix("ERR incomplete: revoked ");
            text.starts_with("ERR revoked ") || count.is_some_and(|count| !count.starts_with('0'))
        }
        _ => false,
    };
    if let Some(user) = call.0.get(1).filter(|_| has_revoked) {
        let directory = &session.context.identity.session_directory;
        directory.record_revocation_by_app(session.scope.app_name(), user);
    }
}

/// Records that a value of a command with these keys was too large.
fn record_large_write(session: &ClientSession, keys: &[&Bytes]) {
    let keyspace = &session.context.keyspace;
    let has_value = |key: &&Bytes| {
        session.scope.may_access(key) && keyspace.memory_usage(&session.scope, key).is_some()
    };
    let old_key = keys.iter().copied().take(EXAMINED_KEYS_MAX).find(has_value);
    let key = old_key.or(keys.first().copied());
    let start = key.map_or("a command".to_owned(), |key| start_of_key(key));
    let detail = format!("the value for {start} is too large");
    let harm = old_key.map(|_| Harm::OldValue);
    record_with_harm(session, RefusalReason::LargeValue, harm, &detail);
    if let Some(key) = key {
        log_too_large(session, key);
    }
}

fn record_refusal(session: &ClientSession, reason: RefusalReason, detail: &str) {
    record_with_harm(session, reason, None, detail);
}

fn record_with_harm(
    session: &ClientSession,
    reason: RefusalReason,
    harm: Option<Harm>,
    detail: &str,
) {
    // anybody can connect, and must not be able to raise an alert
    if !session.is_authenticated() {
        return;
    }
    let app = session
        .scope
        .app
        .as_ref()
        .map_or("default", |app| &app.name);
    record_refusal_of(&session.context, app, reason, harm, detail);
}

pub(super) fn record_refusal_of(
    context: &RedisContext,
    app: &str,
    reason: RefusalReason,
    harm: Option<Harm>,
    detail: &str,
) {
    count_refusal(app, reason);
    let due = context
        .refusals
        .record(app, reason, harm, detail, context.identity.now());
    // large values have a line of their own, which identifies the key
    if let Some(detail) = due.filter(|_| reason != RefusalReason::LargeValue) {
        tracing::warn!(
            app,
            why = reason.label(),
            "a command at the Redis port was refused: {detail}; hint: {}",
            harm.map_or(reason.hint(), Harm::hint)
        );
    }
}

/// Logs that a value was too large for its key. The key of a session is a secret, so the line
/// has only its configured prefix and a digest.
fn log_too_large(session: &ClientSession, key: &[u8]) {
    let Some(left_out) = session.context.log_limits.large_values.allow() else {
        return;
    };
    let session_prefix = &*session.scope.session_prefix;
    let prefix = if key.starts_with(session_prefix.as_bytes()) {
        session_prefix
    } else {
        ""
    };
    tracing::warn!(
        app = session.scope.app.as_ref().map(|app| &*app.name),
        address = %session.client_info.address,
        key = format!("{prefix}…"),
        key_sha1 = &sha1_hex(key)[..DIGEST_DIGITS],
        left_out,
        "a write at the Redis port was refused, because its value is too large; hint: keep less in this \
         key: a session can have 1 MiB, and another string or a value of a hash 8 MiB"
    );
}

/// Other errors can quote any argument, so they must not be taken for that of a stopped script.
fn is_script(call: &Call) -> bool {
    let names = ["eval", "eval_ro", "evalsha", "evalsha_ro"];
    let is_called = |name: &str| {
        call.0
            .first()
            .is_some_and(|called| called.eq_ignore_ascii_case(name.as_bytes()))
    };
    names.into_iter().any(is_called)
}

/// The name in the error for an unknown command, also in a script. A client that has lost its place
/// in the stream can send a key or a value instead, so other words are ignored.
fn find_unknown_command(error: &str) -> Option<&str> {
    let rest = error
        .strip_prefix("ERR unknown command '")
        .or_else(|| error.strip_prefix("ERR Unknown Redis command called from script: '"))?;
    let (name, _) = rest.split_once('\'')?;
    let is_word = name
        .bytes()
        .all(|byte| byte.is_ascii_alphabetic() || b"._".contains(&byte));
    (is_word && name.len() <= COMMAND_NAME_BYTES_MAX).then_some(name)
}
