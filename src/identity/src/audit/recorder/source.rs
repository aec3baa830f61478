//! Source: who has caused an event. The queue and the stored events share their room out by it.
//!
//! That is not always whom the event is about: a wrong password for Bob's account comes from the IP
//! address that sent it. Accounts and IP addresses that cost nothing form crowds, each of which is one
//! source. Within a crowd, its members share the room again.

use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;

use sojourn_base::clock::Millis;
use sojourn_base::limits::ACTIVITY_NEW_ACCOUNT_MS;
use sojourn_base::listen::connection_limit::{client_network, site_network};
use sojourn_store::state::User;
use sojourn_store::state::sqlite::activity::{ActivityEvent, ActivityKind, Way};

use crate::audit::security_log::stored::is_anonymous;
use crate::permission::is_privileged;

/// The source of an event, as hashes. Their key is random, so nobody can pose as another source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// An established account, or the backend of an app.
    /// Operators and Sojourn itself together are one, and so is the directory.
    Single(u64),
    Newcomer(u64),
    /// An IPv6 /48 and its /64, or an IPv4 address twice.
    Anonymous(u64, u64),
}

impl Source {
    /// `is_newcomer` tells whether the account that the event is about is one.
    pub fn of(event: &ActivityEvent, is_newcomer: bool, hasher: &RandomState) -> Self {
        if event.action.kind() == ActivityKind::Changes {
            let backend = (event.way == Way::Api && event.actor.is_empty()).then_some(&event.app);
            return Self::Single(hasher.hash_one((
                &event.actor,
                backend,
                event.way == Way::Directory,
            )));
        }
        if is_anonymous(event) {
            let address = event.address.parse::<IpAddr>().ok();
            let site = address.map(site_network);
            let client = address.map(client_network);
            return Self::Anonymous(hasher.hash_one(site), hasher.hash_one(client));
        }
        let account = hasher.hash_one(&event.user);
        if is_newcomer {
            Self::Newcomer(account)
        } else {
            Self::Single(account)
        }
    }

    pub fn is_in_crowd(self) -> bool {
        !matches!(self, Self::Single(_))
    }

    /// The keys of the groups that it belongs to, from the widest one to itself.
    pub fn path(self) -> [Option<u64>; 3] {
        const NEWCOMERS: u64 = 0;
        const ANONYMOUS: u64 = 1;
        match self {
            Self::Single(key) => [Some(key), None, None],
            Self::Newcomer(account) => [Some(NEWCOMERS), Some(account), None],
            Self::Anonymous(site, client) => [Some(ANONYMOUS), Some(site), Some(client)],
        }
    }
}

/// The date up to which the events of an account are those of a newcomer.
///
/// Approval ends that. If sign-ups are approved automatically, it proves nothing, and age does instead.
pub fn newcomer_until(user: &User, auto_approves: bool) -> Millis {
    if !user.approved {
        Millis::MAX
    } else if auto_approves && !is_privileged(user) {
        user.created_at.saturating_add(ACTIVITY_NEW_ACCOUNT_MS)
    } else {
        Millis::MIN
    }
}
