//! Metrics: Prometheus metrics of the Redis server.

use metrics::{Counter, Gauge};

use super::refusals::RefusalReason;

const COMMANDS: &str = "sojourn_redis_commands_total";
const ERRORS: &str = "sojourn_redis_errors_total";
const CONNECTIONS: &str = "sojourn_redis_connections";
const CONNECTORS: &str = "sojourn_redis_connectors";
/// The name that Redis exporters use, so that existing dashboards show it.
const EXPIRED: &str = "redis_expired_keys_total";
const REFUSED: &str = "sojourn_redis_refused_total";
const APP_REFUSALS: &str = "sojourn_redis_app_refusals_total";

/// Handles that are registered once, so that counting stays cheap.
pub struct RedisMetrics {
    pub key_commands: Counter,
    /// Commands without keys, such as `AUTH` and `INFO`.
    pub connection_commands: Counter,
    pub errors: Counter,
    pub open_connections: Gauge,
    pub connectors: Gauge,
    /// Connections that were closed, and commands that were skipped, because they exceeded a limit.
    pub limit_violations: Counter,
    pub wrong_passwords: Counter,
    pub expired_keys: Counter,
}

impl RedisMetrics {
    /// Registers the metrics with the installed recorder.
    pub fn new() -> Self {
        metrics::describe_counter!(
            COMMANDS,
            "commands at the Redis port, on keys or on the connection"
        );
        metrics::describe_counter!(ERRORS, "error replies at the Redis port");
        metrics::describe_gauge!(CONNECTIONS, "open connections at the Redis port");
        metrics::describe_gauge!(
            CONNECTORS,
            "connectors with a link to this node; each should have one to every voter"
        );
        metrics::describe_counter!(
            REFUSED,
            "connections and commands that exceeded a limit of the Redis port, and wrong passwords there"
        );
        metrics::describe_counter!(
            APP_REFUSALS,
            "commands of an app that met a full store, a foreign key, an unknown command, or a limit for values or scripts"
        );
        metrics::describe_counter!(EXPIRED, "expired keys of apps");
        Self {
            key_commands: metrics::counter!(COMMANDS, "kind" => "keys"),
            connection_commands: metrics::counter!(COMMANDS, "kind" => "connection"),
            errors: metrics::counter!(ERRORS),
            open_connections: metrics::gauge!(CONNECTIONS),
            connectors: metrics::gauge!(CONNECTORS),
            limit_violations: metrics::counter!(REFUSED, "why" => "bound"),
            wrong_passwords: metrics::counter!(REFUSED, "why" => "password"),
            expired_keys: metrics::counter!(EXPIRED),
        }
    }
}

pub fn count_refusal(app: &str, reason: RefusalReason) {
    metrics::counter!(APP_REFUSALS, "app" => app.to_owned(), "why" => reason.label()).increment(1);
}

/// Counts a connection as open, until it is dropped.
pub struct CountedConnection(Gauge);

impl RedisMetrics {
    pub fn count_connection(&self) -> CountedConnection {
        self.open_connections.increment(1.0);
        CountedConnection(self.open_connections.clone())
    }
}

impl Drop for CountedConnection {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}
