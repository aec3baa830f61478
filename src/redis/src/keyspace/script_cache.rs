//! Script cache: finds the texts of scripts for `EVALSHA`; the leader always gets the text. Each app has its own.
//!
//! The cluster stores a text before it first runs (`decide::stored_scripts`). A text that it cannot store
//! stays in this node's memory: the app's store is full, or no leader has answered.
//! Until the upgrade is complete, an app can also have a bundle of scripts, which is only read.

use std::collections::{HashMap, VecDeque};

use bytes::Bytes;
use parking_lot::Mutex;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::limits::{
    READ_YIELD_WORK, REDIS_OP_BYTES_MAX, REDIS_SCRIPTS_BYTES_MAX, REDIS_SCRIPTS_MAX,
    SCRIPT_BYTES_MAX,
};
use sojourn_store::decide::{
    Op, Outcome, ScriptChange, ScriptHash, has_room_for_script, hash_script,
};
use sojourn_store::migrate::script_bundle;
use sojourn_store::state::{Entry, Key};

use super::lane::Lane;
use super::script_calls::{command_for_text, script_text};
use super::{Call, Keyspace, Reply, Scope, errors};

/// Scripts that are looked up before the thread is yielded to other clients.
const LOOKUPS_PER_TURN: usize = READ_YIELD_WORK / 64;
/// Bytes of scripts that are hashed in one turn: 4 ns for about 8 bytes.
const HASHED_BYTES_PER_TURN: usize = READ_YIELD_WORK * 8;
const TEXTS_PER_OP: usize = REDIS_OP_BYTES_MAX / SCRIPT_BYTES_MAX;

pub(super) const NO_SCRIPT: &str = "NOSCRIPT No matching script. Please use EVAL.";

/// This node's scripts by app name; clients with access to all keys share the empty name.
#[derive(Default)]
pub struct ScriptCache(Mutex<HashMap<String, AppScripts>>);

#[derive(Default)]
struct AppScripts {
    /// The texts that only this node has.
    unstored: HashMap<ScriptHash, Bytes>,
    /// Their hashes in the order of insertion.
    order: VecDeque<ScriptHash>,
    bytes: usize,
    /// The bundle, decoded once: clients may ask for many scripts that do not exist.
    loaded: HashMap<ScriptHash, Bytes>,
    /// Log index of the write from which `loaded` was decoded.
    loaded_index: u64,
}

/// The text of a script, and who has it.
enum Found {
    InCluster(Bytes),
    OnlyHere(Bytes),
}

/// A command that names a script which nobody has.
pub(super) struct UnknownScript {
    /// Its position among the commands.
    pub at: usize,
    /// `None` if the name is no hash.
    pub hash: Option<ScriptHash>,
}

/// Lends the value of an entry without a copy.
struct StoredText(Entry);

impl AsRef<[u8]> for StoredText {
    fn as_ref(&self) -> &[u8] {
        self.0.value()
    }
}

impl AppScripts {
    fn get(&self, hash: &ScriptHash) -> Option<Found> {
        let loaded = self.loaded.get(hash).cloned().map(Found::InCluster);
        loaded.or_else(|| self.unstored.get(hash).cloned().map(Found::OnlyHere))
    }

    fn put(&mut self, hash: ScriptHash, text: &[u8]) {
        if text.len() > SCRIPT_BYTES_MAX || self.unstored.contains_key(&hash) {
            return;
        }
        self.bytes += text.len();
        self.unstored.insert(hash, Bytes::copy_from_slice(text));
        self.order.push_back(hash);
        while self.bytes > REDIS_SCRIPTS_BYTES_MAX || self.order.len() > REDIS_SCRIPTS_MAX {
            let Some(oldest) = self.order.pop_front() else {
                break;
            };
            self.bytes -= self.unstored.remove(&oldest).map_or(0, |text| text.len());
        }
    }

    fn remove(&mut self, hash: &ScriptHash) {
        if let Some(text) = self.unstored.remove(hash) {
            self.bytes -= text.len();
            self.order.retain(|other| other != hash);
        }
    }
}

/// The scripts of one app, in the cluster and on this node.
struct ScriptStore<'a> {
    keyspace: &'a Keyspace,
    app: &'a str,
}

impl ScriptStore<'_> {
    async fn store_texts(&self, sent: &[Bytes], named: &[Bytes]) -> Result<()> {
        for texts in named.chunks(TEXTS_PER_OP) {
            self.change(ScriptChange::Keep(texts.to_vec())).await?;
        }
        for texts in sent.chunks(TEXTS_PER_OP) {
            // an earlier chunk may have had the same texts
            let is_storable = |text: &Bytes| {
                has_room_for_script(&self.keyspace.state.current().entries, self.app, text)
                    && self.stored(&hash_script(text)).is_none()
            };
            if texts.iter().any(is_storable) {
                self.change(ScriptChange::Offer(texts.to_vec())).await?;
            }
        }
        Ok(())
    }

    /// Has the leader make a change, and drops this node's copies of what it has stored.
    async fn change(&self, change: ScriptChange) -> Result<()> {
        let hashes = Vec::from_iter(change.texts().iter().map(|text| hash_script(text)));
        let op = Op::ChangeScripts {
            app: self.app.to_owned(),
            change,
        };
        let outcome = self.keyspace.log.submit(op).await?;
        if outcome != Outcome::Done {
            return Err(Error::Internal(format!(
                "unexpected outcome of a change of scripts: {outcome:?}"
            )));
        }
        for hash in hashes.iter().filter(|hash| self.stored(hash).is_some()) {
            self.with_local(|scripts| scripts.remove(hash));
        }
        Ok(())
    }

    /// Returns whether only this node has the text.
    fn cache_text(&self, text: &[u8], lane: Option<&Lane>) -> bool {
        let hash = hash_script(text);
        if let Some(lane) = lane {
            lane.add_script(&hash);
        }
        let is_new = text.len() <= SCRIPT_BYTES_MAX && self.stored(&hash).is_none();
        if is_new {
            self.with_local(|scripts| scripts.put(hash, text));
        }
        is_new
    }

    fn stored(&self, hash: &ScriptHash) -> Option<Entry> {
        self.keyspace
            .state
            .current()
            .entries
            .get(&Key::script(self.app, hash))
    }

    fn find_here(&self, hash: &ScriptHash) -> Option<Found> {
        match self.stored(hash) {
            Some(entry) => Some(Found::InCluster(Bytes::from_owner(StoredText(entry)))),
            None => self.with_local(|scripts| scripts.get(hash)),
        }
    }

    async fn find(&self, hash: Option<ScriptHash>) -> Option<Found> {
        let hash = hash?;
        if let Some(found) = self.find_here(&hash) {
            return Some(found);
        }
        // another node may have stored it just now
        self.keyspace.ensure_fresh().await.ok()?;
        self.find_here(&hash)
    }

    /// Calls `visit` with the scripts of the app, after an update from its bundle.
    fn with_local<T>(&self, visit: impl FnOnce(&mut AppScripts) -> T) -> T {
        let entry = self
            .keyspace
            .state
            .live_entry(&Key::scripts(self.app), self.keyspace.log.now());
        let mut all = self.keyspace.script_cache.0.lock();
        let app_scripts = all.entry(self.app.to_owned()).or_default();
        let index = entry.as_ref().map_or(0, |entry| entry.index());
        if app_scripts.loaded_index != index {
            let bodies = entry
                .map(|entry| script_bundle::decode(entry.value()))
                .unwrap_or_default();
            app_scripts.loaded = bodies
                .into_iter()
                .map(|body| (hash_script(&body), body))
                .collect();
            app_scripts.loaded_index = index;
        }
        visit(app_scripts)
    }
}

impl Keyspace {
    fn scripts_of<'a>(&'a self, app: &'a str) -> ScriptStore<'a> {
        ScriptStore {
            keyspace: self,
            app,
        }
    }

    /// Replaces `EVALSHA` by `EVAL` with the script's text, and stores the texts of `EVAL`.
    pub(super) async fn resolve_scripts(
        &self,
        scope: &Scope,
        calls: &mut [Call],
        lane: Option<&Lane>,
    ) -> Vec<UnknownScript> {
        let app = scope.app_name();
        let mut unknown = Vec::new();
        // of the texts that only this node has: those that were sent, and those that were named
        let mut sent = Vec::new();
        let mut named = Vec::new();
        let mut hashed_bytes = 0;
        for (at, call) in calls.iter_mut().enumerate() {
            if let Some(text) = script_text(call) {
                if self.scripts_of(app).cache_text(text, lane) {
                    sent.push(text.clone());
                }
                hashed_bytes += text.len();
            }
            if hashed_bytes > HASHED_BYTES_PER_TURN || (at + 1).is_multiple_of(LOOKUPS_PER_TURN) {
                hashed_bytes = 0;
                tokio::task::yield_now().await;
            }
            let [name, sha, ..] = call.0.as_slice() else {
                continue;
            };
            let Some(command) = command_for_text(name) else {
                continue;
            };
            let hash = parse_hash(sha);
            match self.scripts_of(app).find(hash).await {
                Some(Found::InCluster(text)) => call.0[1] = text,
                Some(Found::OnlyHere(text)) => {
                    if !named.contains(&text) {
                        named.push(text.clone());
                    }
                    call.0[1] = text;
                }
                None if call.0.len() > 2 => unknown.push(UnknownScript { at, hash }),
                // with too few arguments, the arity check rejects it later
                None => {}
            }
            call.0[0] = Bytes::from_static(command);
            *call = Call::from_client(std::mem::take(&mut call.0));
        }
        if !sent.is_empty() || !named.is_empty() {
            // boxed because it is rare; a text that cannot be stored still runs
            let _ = Box::pin(self.scripts_of(app).store_texts(&sent, &named)).await;
        }
        unknown
    }

    /// Lets this node find the script in a call, if there is one.
    pub fn cache_script(&self, scope: &Scope, call: &Call) {
        if let Some(text) = script_text(call) {
            self.scripts_of(scope.app_name()).cache_text(text, None);
        }
    }

    /// `SCRIPT LOAD`: stores a script for all nodes; returns its SHA-1.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn load_script(
        &self,
        scope: &Scope,
        text: &Bytes,
        lane: Option<&Lane>,
    ) -> Result<Reply> {
        if text.len() > SCRIPT_BYTES_MAX {
            return Ok(errors::script_too_large());
        }
        let scripts = self.scripts_of(scope.app_name());
        scripts.cache_text(text, lane);
        scripts.change(ScriptChange::Load(text.clone())).await?;
        Ok(Reply::bulk(hex::encode(&hash_script(text))))
    }

    /// `SCRIPT FLUSH`: removes all scripts of an app, from this node and from the cluster.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn flush_scripts(&self, app: &str) -> Result<()> {
        self.script_cache.0.lock().remove(app);
        self.scripts_of(app).change(ScriptChange::Flush).await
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
            let find = |sha: &Bytes| {
                self.scripts_of(scope.app_name())
                    .find_here(&parse_hash(sha)?)
            };
            known.extend(chunk.iter().map(|sha| find(sha).is_some()));
            tokio::task::yield_now().await;
        }
        known
    }
}

fn parse_hash(sha: &[u8]) -> Option<ScriptHash> {
    let sha = Some(sha).filter(|sha| sha.len() == 2 * size_of::<ScriptHash>())?;
    hex::decode(str::from_utf8(sha).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_identified_by_sha1() {
        for sha in [
            b"e0e1f9fabfc9d4800c877a703b823ac0578ff8db",
            b"E0E1F9FABFC9D4800C877A703B823AC0578FF8DB",
        ] {
            assert_eq!(parse_hash(sha), Some(hash_script(b"return 1")));
        }
        assert_eq!(parse_hash(b"e0e1"), None);
    }

    #[test]
    fn script_cache_drops_oldest_scripts() {
        let mut scripts = AppScripts::default();
        for n in 0..REDIS_SCRIPTS_MAX + 10 {
            let body = format!("return {n}");
            scripts.put(hash_script(body.as_bytes()), body.as_bytes());
        }
        assert!(scripts.get(&hash_script(b"return 0")).is_none());
        assert!(scripts.get(&hash_script(b"return 10")).is_some());
        assert_eq!(scripts.unstored.len(), REDIS_SCRIPTS_MAX);
    }
}
