//! Trust: which server may grant access. It must be the first in `urls`, and the one that syncs remember.
//!
//! The struct is a frame: add new fields at the end.

use serde::{Deserialize, Serialize};
use sojourn_base::config::LdapConfig;

use super::record::{Fingerprint, Record};

pub(super) const SERVER_RECORD: &str = "ldap_server";

/// How far the server that has answered is believed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Trust {
    #[default]
    Full,
    /// It has become the first in `urls`, and may lag behind the one that it replaces.
    NewFirst,
    /// It is not the first in `urls`.
    Fallback,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TrustedServer {
    /// `None` while a new first server is held: the former one may lack what that one has taken away.
    url: Option<Fingerprint>,
}

impl TrustedServer {
    pub fn first_of(directory: &LdapConfig) -> Self {
        let url = directory.urls.first().map(|url| Fingerprint::of(url));
        Self { url }
    }

    /// What a sync remembers. `None` leaves the record as it is.
    pub fn after_sync(directory: &LdapConfig, trust: Trust) -> Option<Self> {
        match trust {
            Trust::Full => Some(Self::first_of(directory)),
            Trust::NewFirst => Some(Self { url: None }),
            Trust::Fallback => None,
        }
    }
}

impl Trust {
    /// Without a record, as after an upgrade, the first server is trusted.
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
