//! Observed replies: what operators learn from the replies to commands on keys.
//!
//! `INFO` counts the reads that found their key and those that did not. The log names writes that
//! were refused as too large, because session stores hide that error from their apps. `status` names
//! the apps whose scripts are stopped.

use bytes::Bytes;

use super::client_session::ClientSession;
use crate::keyspace::{Access, Call, KeySpec, Reply, errors, is_script_stop, sha1_hex};

/// Hexadecimal digits of the digest that names a key in the log.
const DIGEST_DIGITS: usize = 12;

impl ClientSession {
    /// Looks at the reply to a command on keys.
    pub(super) fn observe_reply(&mut self, call: &Call, reply: &Reply) {
        if !reply.is_error() {
            return self.count_lookups(call, reply);
        }
        if is_script_stop(reply) {
            let app = self.scope.app.as_ref().map_or("default", |app| &app.name);
            let now = self.context.identity.now();
            self.context
                .stopped_scripts
                .record(app, &reply.error_text(), now);
        }
        if *reply == errors::string_too_long() || *reply == errors::collection_too_large() {
            let keys = call.spec().and_then(|spec| spec.keys_of(&call.0));
            if let Some(key) = keys.and_then(|keys| keys.first().copied()) {
                self.log_too_large(key);
            }
        }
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

    /// Logs that a value was too large for its key. The key of a session is a secret, so the line
    /// has only its configured prefix and a digest.
    pub(super) fn log_too_large(&self, key: &[u8]) {
        let Some(left_out) = self.context.log_limits.large_values.allow() else {
            return;
        };
        let session_prefix = &*self.scope.session_prefix;
        let prefix = if key.starts_with(session_prefix.as_bytes()) {
            session_prefix
        } else {
            ""
        };
        tracing::warn!(
            app = self.scope.app.as_ref().map(|app| &*app.name),
            address = %self.client_info.address,
            key = format!("{prefix}…"),
            key_sha1 = &sha1_hex(key)[..DIGEST_DIGITS],
            left_out,
            "a write at the Redis port was refused, because the value would exceed 1 MiB; hint: keep less in this \
             session or key"
        );
    }
}
