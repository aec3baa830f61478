//! Subject: who asks for access, how they authenticated, and from where.

use std::net::IpAddr;

use sojourn_base::clock::Millis;
use sojourn_base::config::{Demand, Network};
use sojourn_store::state::{Authentication, User};

#[derive(Debug, Clone, Copy)]
pub struct Subject<'a> {
    /// `None` if nobody is signed in, and for a machine. For a key, a guest pass or an agent, the user who gave it access.
    pub user: Option<&'a User>,
    pub credential: Credential<'a>,
    /// How and when the user authenticated; `None` if the credential does not say.
    pub authentication: Option<Authentication>,
    /// The client's IP address, never that of a proxy. `None` is in no network.
    pub address: Option<IpAddr>,
    /// The time of the request, in cluster time.
    pub now: Millis,
}

/// What identifies the user or the machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Credential<'a> {
    /// Nothing: the request is anonymous.
    None,
    /// No request, but the question whether the user could enter if they met all conditions.
    Assumed,
    Session,
    /// A session in which an app with `--may-sign-in` has named the user.
    AppSession,
    AccessToken,
    /// A code or token of an OIDC client. `max_age` and `networks` were checked when it was granted.
    Grant,
    /// A key. It has two factors if it was made with them, and the account still has a second one.
    Key {
        has_two_factors: bool,
    },
    /// A guest pass; `has_two_factors` as for a key.
    GuestPass {
        has_two_factors: bool,
    },
    /// An agent's token. It has two factors if the session in which the user allowed it had.
    Agent {
        has_two_factors: bool,
    },
    /// A token for one host from the device flow; `has_two_factors` as for an agent.
    Device {
        has_two_factors: bool,
    },
    /// The token of the machine with this name, which acts for no user.
    Client(&'a str),
}

impl Credential<'_> {
    /// Whether a user has handed it to a program or a guest. It passes only rules that name its kind.
    pub fn is_delegated(self) -> bool {
        matches!(
            self,
            Self::Key { .. } | Self::GuestPass { .. } | Self::Agent { .. } | Self::Device { .. }
        )
    }

    /// Whether it passes only where a rule says so.
    pub(super) fn needs_own_permit(self) -> bool {
        self.is_delegated() || matches!(self, Self::Client(_))
    }
}

impl<'a> Subject<'a> {
    /// For the question whether a user could enter, outside a request of theirs to that target.
    pub fn assumed(user: Option<&'a User>) -> Self {
        Self {
            user,
            credential: Credential::Assumed,
            authentication: None,
            address: None,
            now: 0,
        }
    }

    /// A machine, which sends a request from this address.
    pub fn machine(name: &'a str, address: Option<IpAddr>) -> Self {
        Self {
            credential: Credential::Client(name),
            address,
            ..Self::assumed(None)
        }
    }

    /// Whether the user has authenticated as demanded.
    pub fn meets(&self, demand: Demand) -> bool {
        let asks_no_age = demand.max_age_secs.is_none();
        let meets_with = |has_two_factors: bool| has_two_factors || !demand.second_factor;
        let has_two_factors = self
            .authentication
            .is_some_and(|authentication| authentication.has_two_factors());
        match self.credential {
            Credential::Assumed => true,
            Credential::Session => meets_with(has_two_factors) && self.is_recent(demand),
            Credential::Grant => meets_with(has_two_factors),
            Credential::Key { has_two_factors }
            | Credential::GuestPass { has_two_factors }
            | Credential::Agent { has_two_factors }
            | Credential::Device { has_two_factors } => meets_with(has_two_factors) && asks_no_age,
            Credential::None
            | Credential::AppSession
            | Credential::AccessToken
            | Credential::Client(_) => meets_with(false) && asks_no_age,
        }
    }

    fn is_recent(&self, demand: Demand) -> bool {
        let Some(secs) = demand.max_age_secs else {
            return true;
        };
        self.authentication.is_some_and(|authentication| {
            // time 0 means that an identity provider did not say when
            let is_young = authentication.at != 0
                && self.now.saturating_sub(authentication.at) < i64::from(secs) * 1_000;
            is_young && !(demand.second_factor && authentication.is_second_factor_older())
        })
    }

    pub(super) fn is_in(&self, networks: &[Network]) -> bool {
        let is_inside = |address| networks.iter().any(|network| network.contains(address));
        self.address.is_some_and(is_inside)
    }
}
