//! Info: answers `INFO`, which clients read when they connect and monitoring tools read regularly.
//!
//! A client in a namespace gets the figures of its own app. Others get those of the whole node.

use std::fmt::Write as _;

use bytes::Bytes;

use crate::keyspace::pubsub::TopicKind;
use crate::keyspace::{DatabaseStats, Reply};
use crate::resp::VERSION;
use crate::resp::server_view::ServerView;

/// All sections, in the order of Redis.
const SECTIONS: &str =
    "server clients memory persistence stats replication cpu modules errorstats cluster keyspace";

impl ServerView<'_> {
    pub(crate) async fn info(&self, args: &[Bytes]) -> Reply {
        let names: Vec<String> = args
            .iter()
            .map(|name| String::from_utf8_lossy(name).to_lowercase())
            .collect();
        let is_all = names.is_empty()
            || names
                .iter()
                .any(|name| matches!(name.as_str(), "all" | "everything" | "default"));
        let mut text = String::new();
        for section in SECTIONS
            .split(' ')
            .filter(|section| is_all || names.iter().any(|name| name == section))
        {
            if !text.is_empty() {
                text += "\r\n";
            }
            self.write_section(section, &mut text).await;
        }
        Reply::Verbatim(text)
    }

    async fn write_section(&self, section: &str, text: &mut String) {
        let title: String = section[..1].to_uppercase() + &section[1..];
        let lines = match section {
            "server" => self.server_section(),
            "clients" => self.clients_section(),
            "memory" => self.memory_section(),
            "persistence" => [
                "loading",
                "rdb_changes_since_last_save",
                "rdb_bgsave_in_progress",
                "aof_rewrite_in_progress",
            ]
            .map(|name| (name, "0".to_owned()))
            .into_iter()
            .chain([("aof_enabled", "1".to_owned())])
            .collect(),
            "stats" => self.stats_section(),
            "replication" => vec![
                ("role", "master".into()),
                ("connected_slaves", "0".into()),
                ("master_failover_state", "no-failover".into()),
                ("master_replid", self.context.run_id.clone()),
                ("master_repl_offset", "0".into()),
            ],
            "cluster" => vec![("cluster_enabled", "0".into())],
            _ => Vec::new(),
        };
        // writing to a String cannot fail
        let _ = write!(text, "# {title}\r\n");
        if section == "keyspace" {
            for (db, keys) in self.keyspace_section().await {
                let _ = write!(text, "{db}:{keys}\r\n");
            }
        }
        for (name, value) in lines {
            let _ = write!(text, "{name}:{value}\r\n");
        }
    }

    fn server_section(&self) -> Vec<(&'static str, String)> {
        let uptime_secs = self.context.started_at.elapsed().as_secs();
        vec![
            ("redis_version", VERSION.into()),
            ("redis_git_sha1", "00000000".into()),
            ("redis_git_dirty", "0".into()),
            ("redis_mode", "standalone".into()),
            ("os", std::env::consts::OS.into()),
            ("arch_bits", usize::BITS.to_string()),
            ("process_id", std::process::id().to_string()),
            ("run_id", self.context.run_id.clone()),
            (
                "tcp_port",
                self.client_info.local_address.port().to_string(),
            ),
            ("uptime_in_seconds", uptime_secs.to_string()),
            ("uptime_in_days", (uptime_secs / 86_400).to_string()),
            ("sojourn_version", env!("CARGO_PKG_VERSION").into()),
        ]
    }

    fn clients_section(&self) -> Vec<(&'static str, String)> {
        let namespace = self.scope.namespace();
        let totals = self.context.clients.totals(namespace);
        let waiters = self.context.keyspace.waiters();
        let blocked = namespace.map_or_else(|| waiters.count(), |app| waiters.count_of(app));
        vec![
            ("connected_clients", totals.connected.to_string()),
            (
                "maxclients",
                sojourn_base::limits::CONNECTIONS_MAX.to_string(),
            ),
            ("blocked_clients", blocked.to_string()),
            ("tracking_clients", totals.tracking.to_string()),
        ]
    }

    /// Counts of this node. Values that are not counted are left out.
    fn stats_section(&self) -> Vec<(&'static str, String)> {
        let app = self.scope.app_name();
        let broker = self.context.keyspace.broker();
        let totals = self.context.clients.totals(self.scope.namespace());
        let counts = totals.counts;
        let mut lines = vec![
            ("total_connections_received", totals.accepted.to_string()),
            ("total_commands_processed", counts.commands.to_string()),
            ("total_error_replies", counts.errors.to_string()),
            (
                "pubsub_channels",
                broker.topic_count(app, TopicKind::Channel).to_string(),
            ),
            (
                "pubsub_patterns",
                broker.topic_count(app, TopicKind::Pattern).to_string(),
            ),
            (
                "pubsubshard_channels",
                broker.topic_count(app, TopicKind::ShardChannel).to_string(),
            ),
            (
                "tracking_total_keys",
                self.context
                    .keyspace
                    .tracked_key_count(self.scope)
                    .to_string(),
            ),
            ("keyspace_hits", counts.hits.to_string()),
            ("keyspace_misses", counts.misses.to_string()),
            (
                "evicted_keys",
                self.context
                    .keyspace
                    .evictions
                    .seen_by(self.scope)
                    .to_string(),
            ),
        ];
        // these are counted only for the whole node
        if self.scope.namespace().is_none() {
            let rate = self.context.ops_per_second.measure(counts.commands);
            lines.push(("instantaneous_ops_per_sec", rate.to_string()));
            lines.push((
                "expired_keys",
                self.context.keyspace.expired_count().to_string(),
            ));
        }
        lines
    }

    fn memory_section(&self) -> Vec<(&'static str, String)> {
        let used = self.context.keyspace.used_bytes(self.scope);
        vec![
            ("used_memory", used.to_string()),
            (
                "used_memory_human",
                format!("{:.2}M", used as f64 / 1_048_576.0),
            ),
            (
                "maxmemory",
                self.context.keyspace.used_bytes_max(self.scope).to_string(),
            ),
            // Also with a cache. Symfony's tags and Sidekiq need to hear that sets and lists stay.
            ("maxmemory_policy", "noeviction".into()),
            (
                "sojourn_memory_max",
                self.context.keyspace.memory_max().to_string(),
            ),
        ]
    }

    /// The number of keys that this client sees in each database, and how many of them expire.
    async fn keyspace_section(&self) -> Vec<(String, String)> {
        let Ok(databases) = self.context.keyspace.database_stats(self.scope).await else {
            return Vec::new();
        };
        let line = |(db, stats): (usize, &DatabaseStats)| {
            let text = format!("keys={},expires={},avg_ttl=0", stats.keys, stats.expires);
            (stats.keys > 0).then(|| (format!("db{db}"), text))
        };
        databases.iter().enumerate().filter_map(line).collect()
    }
}
