//! Script cache: script texts by SHA-1, for `EVALSHA`. Each app has its own.
//!
//! Each node caches the latest scripts that it ran; the leader always gets the text. Scripts of
//! `SCRIPT LOAD` are also replicated, in one entry for each app, so that every node finds them,
//! also after a restart. Both keep a limited number of scripts. A client that gets `NOSCRIPT` sends
//! the text.

use std::collections::{HashMap, VecDeque};

use bytes::{Bytes, BytesMut};
use parking_lot::Mutex;
use sojourn_base::error::Result;
use sojourn_base::limits::{
    READ_YIELD_WORK, REDIS_LOADED_SCRIPT_BYTES_MAX, REDIS_LOADED_SCRIPTS_MAX,
    REDIS_SCRIPT_CACHE_BYTES_MAX, REDIS_SCRIPT_CACHE_MAX, SCRIPT_BYTES_MAX,
};
use sojourn_store::decide::redis::sha1_hex;
use sojourn_store::state::Key;

use super::{Call, Keyspace, Reply, Scope};

/// Scripts that are looked up before the thread is yielded to other clients.
const LOOKUPS_PER_TURN: usize = READ_YIELD_WORK / 64;
/// Bytes of scripts that are hashed in one turn: 4 ns for about 8 bytes.
const HASHED_BYTES_PER_TURN: usize = READ_YIELD_WORK * 8;

const SHA1_HEX_CHARS: usize = 40;

/// This node's scripts by app name; clients with access to all keys share the empty name.
#[derive(Default)]
pub struct ScriptCache(Mutex<HashMap<String, AppScripts>>);

#[derive(Default)]
struct AppScripts {
    /// Texts by SHA-1.
    bodies: HashMap<String, Bytes>,
    /// Hashes in the order of insertion.
    order: VecDeque<String>,
    bytes: usize,
    /// The replicated scripts, decoded once: clients may ask for many scripts that do not exist.
    loaded: HashMap<String, Bytes>,
    /// Log index of the write from which `loaded` was decoded.
    loaded_index: u64,
}

impl AppScripts {
    fn get(&self, sha: &str) -> Option<&Bytes> {
        self.bodies.get(sha).or_else(|| self.loaded.get(sha))
    }

    fn put(&mut self, sha: String, body: &[u8]) {
        if body.len() > SCRIPT_BYTES_MAX || self.bodies.contains_key(&sha) {
            return;
        }
        self.bytes += body.len();
        self.bodies
            .insert(sha.clone(), Bytes::copy_from_slice(body));
        self.order.push_back(sha);
        while self.bytes > REDIS_SCRIPT_CACHE_BYTES_MAX || self.order.len() > REDIS_SCRIPT_CACHE_MAX
        {
            let Some(oldest) = self.order.pop_front() else {
                break;
            };
            self.bytes -= self.bodies.remove(&oldest).map_or(0, |body| body.len());
        }
    }
}

impl Keyspace {
    /// Replaces `EVALSHA` by `EVAL` with the script's text, and caches the texts of `EVAL`. Returns
    /// the positions of commands with an unknown script, with their error replies.
    pub(super) async fn resolve_evalsha(
        &self,
        scope: &Scope,
        calls: &mut [Call],
    ) -> Vec<(usize, Reply)> {
        let mut unknown = Vec::new();
        let mut hashed_bytes = 0;
        for (at, call) in calls.iter_mut().enumerate() {
            hashed_bytes += self.cache_script(scope, call);
            if hashed_bytes > HASHED_BYTES_PER_TURN {
                hashed_bytes = 0;
                tokio::task::yield_now().await;
            }
            let [name, sha, ..] = call.0.as_slice() else {
                continue;
            };
            let Some(command) = command_for_text(name) else {
                continue;
            };
            // with too few arguments, the arity check rejects it later
            match self.find_script(scope, sha).await {
                Some(found) => call.0[1] = found,
                None if call.0.len() > 2 => unknown.push((
                    at,
                    Reply::err("NOSCRIPT No matching script. Please use EVAL."),
                )),
                None => {}
            }
            call.0[0] = Bytes::from_static(command);
            *call = Call::from_client(std::mem::take(&mut call.0));
        }
        unknown
    }

    /// Caches the script in a call, if there is one; returns its length.
    pub fn cache_script(&self, scope: &Scope, call: &Call) -> usize {
        let Some(body) = script_text(call) else {
            return 0;
        };
        self.cache_script_text(scope, body);
        body.len()
    }

    fn cache_script_text(&self, scope: &Scope, body: &[u8]) {
        let sha = sha1_hex(body);
        self.with_app_scripts(scope, |scripts| scripts.put(sha, body));
    }

    async fn find_script(&self, scope: &Scope, sha: &[u8]) -> Option<Bytes> {
        let sha = parse_sha1_hex(sha)?;
        let find = || self.with_app_scripts(scope, |scripts| scripts.get(&sha).cloned());
        if let Some(body) = find() {
            return Some(body);
        }
        // it may have been loaded on another node just now
        if self.is_up_to_date() || self.log.refresh().await.is_err() {
            return None;
        }
        find()
    }

    /// Calls `visit` with the scripts of an app, after an update from the replicated entry.
    fn with_app_scripts<T>(&self, scope: &Scope, visit: impl FnOnce(&mut AppScripts) -> T) -> T {
        let app = scope.app_name();
        let entry = self.state.live_entry(&Key::scripts(app), self.log.now());
        let mut all = self.script_cache.0.lock();
        let app_scripts = all.entry(app.to_owned()).or_default();
        let index = entry.as_ref().map_or(0, |entry| entry.index());
        if app_scripts.loaded_index != index {
            let bodies = entry
                .map(|entry| decode_scripts(Bytes::copy_from_slice(entry.value())))
                .unwrap_or_default();
            app_scripts.loaded = bodies
                .into_iter()
                .map(|body| (sha1_hex(&body), body))
                .collect();
            app_scripts.loaded_index = index;
        }
        visit(app_scripts)
    }

    /// `SCRIPT LOAD`: stores a script for all nodes; returns its SHA-1.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn load_script(&self, scope: &Scope, body: &[u8]) -> Result<Reply> {
        self.cache_script_text(scope, body);
        if body.len() + 4 <= REDIS_LOADED_SCRIPT_BYTES_MAX {
            self.update_loaded_scripts(scope, |old| add_loaded_script(old, body))
                .await?;
        }
        Ok(Reply::bulk(sha1_hex(body)))
    }

    /// `SCRIPT FLUSH`: removes all scripts of this app, from this node and from the replicated
    /// state.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn flush_scripts(&self, scope: &Scope) -> Result<()> {
        self.with_app_scripts(scope, |scripts| *scripts = AppScripts::default());
        self.update_loaded_scripts(scope, |_| None).await
    }

    async fn update_loaded_scripts(
        &self,
        scope: &Scope,
        change: impl Fn(Option<Bytes>) -> Option<Bytes>,
    ) -> Result<()> {
        self.update_internal_key(scope, &Key::scripts(scope.app_name()), change)
            .await
    }

    /// `SCRIPT EXISTS`: whether each script is known.
    pub async fn scripts_exist(&self, scope: &Scope, shas: &[Bytes]) -> Vec<bool> {
        let known = self.scripts_exist_here(scope, shas).await;
        if known.iter().all(|is_known| *is_known) {
            return known;
        }
        // one may have been loaded on another node just now; if the leader does not answer, the
        // local result counts
        let _ = self.ensure_fresh().await;
        self.scripts_exist_here(scope, shas).await
    }

    async fn scripts_exist_here(&self, scope: &Scope, shas: &[Bytes]) -> Vec<bool> {
        let mut known = Vec::with_capacity(shas.len());
        for chunk in shas.chunks(LOOKUPS_PER_TURN) {
            let is_known = |scripts: &AppScripts, name: &Bytes| {
                parse_sha1_hex(name).is_some_and(|name| scripts.get(&name).is_some())
            };
            self.with_app_scripts(scope, |scripts| {
                known.extend(chunk.iter().map(|name| is_known(scripts, name)))
            });
            tokio::task::yield_now().await;
        }
        known
    }
}

/// The replicated value after a script was loaded: the latest scripts that fit.
fn add_loaded_script(old: Option<Bytes>, body: &[u8]) -> Option<Bytes> {
    let mut scripts = old.clone().map(decode_scripts).unwrap_or_default();
    if scripts.iter().any(|existing| existing == body) {
        return old;
    }
    scripts.push_back(Bytes::copy_from_slice(body));
    while scripts.len() > REDIS_LOADED_SCRIPTS_MAX
        || encode_scripts(&scripts).len() > REDIS_LOADED_SCRIPT_BYTES_MAX
    {
        scripts.pop_front();
    }
    Some(encode_scripts(&scripts))
}

/// Whether a command has the text or the hash of a script.
pub(super) fn is_script_call(call: &Call) -> bool {
    let name = call.0.first();
    script_text(call).is_some() || name.is_some_and(|name| command_for_text(name).is_some())
}

/// The command that runs a script's text instead of its hash: `EVAL` for `EVALSHA`.
pub(super) fn command_for_text(name: &[u8]) -> Option<&'static [u8]> {
    if name.eq_ignore_ascii_case(b"evalsha") {
        Some(b"eval")
    } else if name.eq_ignore_ascii_case(b"evalsha_ro") {
        Some(b"eval_ro")
    } else {
        None
    }
}

/// The text of the script in an `EVAL`, `EVAL_RO` or `SCRIPT LOAD`.
fn script_text(call: &Call) -> Option<&Bytes> {
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    match call.0.as_slice() {
        [name, text, ..] if is(name, "eval") || is(name, "eval_ro") => Some(text),
        [name, subcommand, text] if is(name, "script") && is(subcommand, "load") => Some(text),
        _ => None,
    }
}

fn parse_sha1_hex(sha: &[u8]) -> Option<String> {
    (sha.len() == SHA1_HEX_CHARS).then(|| String::from_utf8_lossy(sha).to_ascii_lowercase())
}

fn encode_scripts(scripts: &VecDeque<Bytes>) -> Bytes {
    let mut out = BytesMut::new();
    for body in scripts {
        out.extend_from_slice(&u32::try_from(body.len()).unwrap_or(u32::MAX).to_le_bytes());
        out.extend_from_slice(body);
    }
    out.freeze()
}

fn decode_scripts(mut encoded: Bytes) -> VecDeque<Bytes> {
    let mut bodies = VecDeque::new();
    while let Some(length) = encoded
        .first_chunk::<4>()
        .map(|length| u32::from_le_bytes(*length) as usize)
    {
        if encoded.len() < 4 + length {
            break;
        }
        bodies.push_back(encoded.slice(4..4 + length));
        encoded = encoded.slice(4 + length..);
    }
    bodies
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_identified_by_sha1() {
        assert_eq!(
            sha1_hex(b"return 1"),
            "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
        );
        assert_eq!(
            parse_sha1_hex(b"E0E1F9FABFC9D4800C877A703B823AC0578FF8DB"),
            Some(sha1_hex(b"return 1"))
        );
        assert_eq!(parse_sha1_hex(b"e0e1"), None);
    }

    #[test]
    fn encoded_scripts_are_decoded_unchanged() {
        let all: VecDeque<Bytes> = [&b"a"[..], b"", b"ccc"]
            .into_iter()
            .map(Bytes::from_static)
            .collect();
        assert_eq!(decode_scripts(encode_scripts(&all)), all);
        assert_eq!(
            decode_scripts(Bytes::from_static(b"\x05\0\0\0abc")),
            VecDeque::new()
        );
    }

    #[test]
    fn script_cache_drops_oldest_scripts() {
        let mut scripts = AppScripts::default();
        for n in 0..REDIS_SCRIPT_CACHE_MAX + 10 {
            let body = format!("return {n}");
            scripts.put(sha1_hex(body.as_bytes()), body.as_bytes());
        }
        assert_eq!(scripts.get(&sha1_hex(b"return 0")), None);
        assert!(scripts.get(&sha1_hex(b"return 10")).is_some());
        assert_eq!(scripts.bodies.len(), REDIS_SCRIPT_CACHE_MAX);
    }
}
