//! Local apps: remembers which apps use the URL of the automatic Redis port, `127.0.0.1:3003`.
//!
//! A new `redis.listen`, or TLS, breaks that URL at the next start. The apps then no longer reach the
//! node, so only this memory can tell the operator. An app is forgotten when it connects at the new
//! address, or after a day, because it may have moved to another node.
//!
//! The file only serves `status`, so a damaged one is taken to be empty, and a failed write stops nothing.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::config::{Config, ListenAddress, RedisConfig};
use sojourn_redis::resp::RedisContext;
use sojourn_store::state::files::write_private_file;

const FILE: &str = "local-apps.json";

pub struct LocalApps {
    path: PathBuf,
    record: Mutex<Record>,
    /// What the file has. It is locked during a write.
    saved: Mutex<Record>,
}

/// The apps whose URL no longer works at a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrandedApps {
    /// Their URL, without credentials.
    pub url: String,
    pub apps: Vec<String>,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Record {
    /// `None` while there are no `apps`.
    port: Option<LocalPort>,
    apps: BTreeSet<String>,
    /// The date since which their URL does not work.
    broken_since: Option<Millis>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct LocalPort {
    address: SocketAddr,
    has_tls: bool,
}

impl LocalApps {
    pub fn read(data: &Path) -> Self {
        let path = data.join(FILE);
        let stored = fs::read(&path).unwrap_or_default();
        let record: Record = serde_json::from_slice(&stored).unwrap_or_default();
        Self {
            path,
            saved: Mutex::new(record.clone()),
            record: Mutex::new(record),
        }
    }

    /// Takes note of the apps that have connected. Returns whether there is anything to [`save`](Self::save).
    pub fn update(&self, config: &Config, context: Option<&RedisContext>, date: Millis) -> bool {
        let connected = context.map(RedisContext::list_users).unwrap_or_default();
        let mut record = self.record.lock();
        let before = record.clone();
        record.update(config, connected, date);
        *record != before
    }

    pub fn find_stranded(&self) -> Option<StrandedApps> {
        let record = self.record.lock();
        let port = record.port.filter(|_| record.broken_since.is_some())?;
        let scheme = if port.has_tls { "rediss" } else { "redis" };
        Some(StrandedApps {
            url: format!("{scheme}://{}", port.address),
            apps: record.apps.iter().cloned().collect(),
        })
    }

    /// Writes the file if it is outdated. Blocks.
    pub fn save(&self) {
        let mut saved = self.saved.lock();
        let record = self.record.lock().clone();
        if record == *saved {
            return;
        }
        let json = serde_json::to_vec(&record).unwrap_or_default();
        match write_private_file(&self.path, &json) {
            Ok(()) => *saved = record,
            Err(error) => tracing::warn!(%error, "cannot write {FILE}; hint: is the disk full?"),
        }
    }
}

impl Record {
    fn update(&mut self, config: &Config, connected: BTreeSet<String>, date: Millis) {
        let Some(port) = self.port.or_else(|| LocalPort::automatic(&config.redis)) else {
            return;
        };
        self.port = Some(port);
        if port.is_served_by(&config.redis) {
            self.apps.extend(connected);
            self.broken_since = None;
        } else {
            let is_recent = date - *self.broken_since.get_or_insert(date) < DAY_MS;
            self.apps
                .retain(|app| is_recent && !connected.contains(app));
        }
        let with_namespace = config
            .apps
            .iter()
            .filter(|app| app.connection.has_namespace);
        let names: BTreeSet<&String> = with_namespace.map(|app| &app.name).collect();
        self.apps.retain(|app| names.contains(app));
        if self.apps.is_empty() {
            *self = Self::default();
        }
    }
}

impl LocalPort {
    fn automatic(config: &RedisConfig) -> Option<Self> {
        Some(Self {
            address: config.automatic.as_ref()?.tcp()?,
            has_tls: config.tls.is_some(),
        })
    }

    /// Whether a URL for this port works with these settings.
    fn is_served_by(self, config: &RedisConfig) -> bool {
        let listen = config.listen.as_ref().or(config.automatic.as_ref());
        let Some(listen) = listen.and_then(ListenAddress::tcp) else {
            return false;
        };
        let has_ip = listen.ip() == self.address.ip() || listen.ip().is_unspecified();
        has_ip && listen.port() == self.address.port() && config.tls.is_some() == self.has_tls
    }
}
