//! Primary server: decides which LDAP server may grant access.
//!
//! That server must be the first in `urls`, and also the one that earlier syncs have recorded. If an operator
//! replaces `dc1` with `dc2`, `dc2` may have missed that Bob left, and must not enable his account again.
//!
//! The log stores `TrustedServer`: add new fields at the end.

use serde::{Deserialize, Serialize};
use sojourn_base::config::LdapConfig;

use super::record::{Fingerprint, Record};

pub(super) const SERVER_RECORD: &str = "ldap_server";

/// Whether the LDAP server that has answered may grant access (`Full`), or only take access away.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Trust {
    #[default]
    Full,
    /// The server has become the first in `urls`, and may lack changes that its predecessor had.
    NewFirst,
    /// The server is not the first in `urls`, and was asked because the first one failed.
    Fallback,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TrustedServer {
    /// The fingerprint of the trusted server's URL; `None` while no server is trusted.
    ///
    /// No server is trusted while a new primary server `dc2` waits for a confirmation. Even the former `dc1`
    /// is not, because `dc1` may still list a user whom a sync with `dc2` has disabled.
    url: Option<Fingerprint>,
}

impl TrustedServer {
    pub fn first_of(directory: &LdapConfig) -> Self {
        let url = directory.urls.first().map(|url| Fingerprint::of(url));
        Self { url }
    }

    /// The record of the trusted server to store after a sync with a server that has this `trust`.
    ///
    /// `None` after a sync with a fallback server, which leaves the stored record unchanged.
    pub fn after_sync(directory: &LdapConfig, trust: Trust) -> Option<Self> {
        match trust {
            Trust::Full => Some(Self::first_of(directory)),
            Trust::NewFirst => Some(Self { url: None }),
            Trust::Fallback => None,
        }
    }
}

impl Trust {
    /// How far the server at `url` is trusted, given its place in `urls` and the stored `TrustedServer`.
    ///
    /// If nothing is stored yet, as after an upgrade, the first server in `urls` is fully trusted.
    pub fn of(url: &str, directory: &LdapConfig, record: &Record) -> Self {
        if directory.urls.first().is_none_or(|first| first != url) {
            return Self::Fallback;
        }
        match record.decode::<TrustedServer>() {
            Some(trusted) if trusted.url != Some(Fingerprint::of(url)) => Self::NewFirst,
            Some(_) | None => Self::Full,
        }
    }

    pub fn may_lag(self) -> bool {
        self != Self::Full
    }
}
