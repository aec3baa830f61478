//! Settings: the part of the configuration that the Redis server needs.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use sojourn_base::config::{Config, ListenAddress};
use sojourn_base::listen::{self, connection_limit::client_network};
use sojourn_identity::apps::{AppPasswordDigest, digest_password};

use crate::keyspace::Scope;

#[derive(Clone)]
pub struct RedisSettings {
    /// The digest of the password of the user `default`, who sees the whole unnamed keyspace.
    pub password: Option<AppPasswordDigest>,
    /// Whether clients need no credentials while there is no app: no password is set, and only this
    /// machine can connect.
    pub is_auth_optional: bool,
    /// Whether `redis.listen` is `auto`. Then only apps with a namespace may connect.
    pub is_automatic: bool,
    /// Whether the port should be open. An automatic one waits for an app with a namespace.
    pub is_needed: bool,
    /// This machine and trusted proxies. Any number of apps may be behind such an address.
    pub shared_networks: Vec<IpNet>,
    session_prefix: Arc<str>,
    delete_guard: Duration,
}

impl RedisSettings {
    pub fn new(config: &Config) -> Self {
        let listen = config.redis.listen.as_ref();
        let is_local = listen.is_some_and(ListenAddress::is_local);
        let mut shared_networks = listen::loopback_networks();
        shared_networks.extend(&config.redis.trusted_proxies);
        let is_automatic = listen.is_none();
        let password = config.redis.password.as_ref().filter(|_| !is_automatic);
        let has_namespace = config.apps.iter().any(|app| app.connection.has_namespace);
        Self {
            password: password.map(|password| digest_password(password.expose().as_bytes())),
            is_auth_optional: config.redis.password.is_none() && is_local,
            is_automatic,
            is_needed: listen.is_some() || (config.redis.automatic.is_some() && has_namespace),
            shared_networks,
            session_prefix: config.sessions.prefix.as_str().into(),
            delete_guard: config.redis.delete_guard,
        }
    }

    /// The key by which connections without credentials are counted: the client's network. In a
    /// shared network, each connection has a key of its own.
    pub(super) fn slot_holder(&self, address: SocketAddr) -> SocketAddr {
        let ip = address.ip().to_canonical();
        if self.shared_networks.iter().any(|net| net.contains(&ip)) {
            SocketAddr::new(ip, address.port())
        } else {
            SocketAddr::new(client_network(ip), 0)
        }
    }

    /// The scope of the user `default`.
    pub fn full_scope(&self) -> Scope {
        let guard_ms = i64::try_from(self.delete_guard.as_millis()).unwrap_or(i64::MAX);
        Scope {
            db: 0,
            app: None,
            session_prefix: self.session_prefix.clone(),
            delete_guard_ms: guard_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::{SettingsFile, SettingsSources};

    use super::*;

    #[test]
    fn connections_of_a_balancer_count_separately() {
        let directory = tempfile::tempdir().unwrap();
        let sources = SettingsSources {
            file: SettingsFile::Optional(directory.path().join("sojourn.toml")),
            environment: Vec::new(),
            flags: vec![(
                sojourn_base::config::Setting::RedisTrustedProxies,
                "10.0.0.5".into(),
                "test",
            )],
        };
        let settings = RedisSettings::new(&Config::load(&sources).unwrap());
        let holder = |address: &str| settings.slot_holder(address.parse().unwrap());
        assert_ne!(holder("10.0.0.5:1"), holder("10.0.0.5:2"));
        assert_ne!(holder("127.0.0.1:1"), holder("127.0.0.1:2"));
        assert_eq!(holder("10.0.0.6:1"), holder("10.0.0.6:2"));
    }
}
