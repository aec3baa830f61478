//! Cache rules: derives from the settings which keys the leader may evict.

use bytes::Bytes;
use sojourn_base::config::{AppConfig, Config};
use sojourn_store::state::CacheRule;

use super::app_records::to_app_keys;

/// The value of `Key::cache_rules`. `config` has the session prefixes of the unnamed keyspace.
pub(super) fn derive_cache_rules(config: &Config, apps: &[AppConfig]) -> Option<Bytes> {
    let with_cache = apps
        .iter()
        .filter(|app| app.connection.uses_redis() && app.connection.has_cache());
    let rules = with_cache.map(|app| to_cache_rule(config, app));
    CacheRule::encode_all(rules.collect()).map(Bytes::from)
}

fn to_cache_rule(config: &Config, app: &AppConfig) -> CacheRule {
    let connection = &app.connection;
    let mut kept_prefixes = connection.session_prefixes.clone();
    if !connection.has_namespace {
        kept_prefixes.push(config.sessions.prefix.clone());
        kept_prefixes.extend_from_slice(&config.redis.session_prefixes);
    }
    CacheRule {
        app: app.name.clone(),
        keys: to_app_keys(app),
        share: connection.share,
        prefixes: connection.cache_prefixes.clone(),
        databases: connection.cache_databases.clone(),
        kept_prefixes,
    }
}
