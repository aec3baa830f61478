//! Policy: who passes an access rule.
//!
//! A policy is a list of permits, and a request passes if any of them holds. No permit denies, so their
//! order means nothing, and leaving one out can only keep people out. The cluster stores permits as they
//! are here, and requests are decided by them directly.
//!
//! # Growing
//! A new kind of asker or condition is the last variant of its enum. Each place that must know of it
//! matches exhaustively: the decision, the comparison of two policies, and the JSON form. The cluster must not
//! store a rule with it until a rolling upgrade is complete.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use unicode_normalization::UnicodeNormalization as _;

use super::aspect::Aspect;
use super::condition::Condition;
use super::rule_options::{Demand, RuleOptions};
use crate::config::parse::network::Network;
use crate::text::{Text, text};

const GROUP_NAME_MAX: usize = 64;
/// In `exempt`, it names the rules of wildcards for paths.
pub const EXEMPT_PATHS: &str = "paths";
/// Begins the name of an LDAP group whose own name is not ASCII.
pub const PUNYCODE_PREFIX: &str = "xn--";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    /// Sorted. Without any, nobody passes.
    pub permits: Vec<Permit>,
    /// The groups that the service on this host learns of, on all paths; `None`: all. A star at the
    /// end of a name stands for any rest.
    pub send_groups: Option<Vec<String>>,
    /// Whether the service on this host gets a signed identity, on all paths.
    pub signs: bool,
    /// Only rules that were stored before the upgrade have it. Their migration reads it, and the history shows it.
    pub inherits: bool,
    /// The conditions that it does not take from the entries around it.
    pub exempt: BTreeSet<Aspect>,
    /// Whether the wildcards' rules for paths do not apply to its host.
    pub exempts_paths: bool,
}

/// One way to pass a rule. It is stored as a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Permit {
    pub who: Who,
    /// All of them must hold.
    pub conditions: Vec<Condition>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Who {
    /// Also without a sign-in.
    Anyone,
    ApprovedUser,
    /// An approved user in this group.
    Member(String),
    /// Whoever has a key whose maker passes by another permit.
    KeyHolder,
    /// Whoever has a guest pass whose maker passes by another permit.
    Guest,
    /// An AI agent whose user passes by another permit.
    Agent,
    /// The app with this name, which calls as itself: a machine.
    Client(String),
    /// A program with a token from the device flow, whose user passes by another permit.
    Device,
    /// It admits no one. It holds the conditions of a closed rule, which still apply to the entries inside.
    Nobody,
}

impl Permit {
    pub const fn of(who: Who) -> Self {
        let conditions = Vec::new();
        Self { who, conditions }
    }

    /// Whether signed-in people pass by it. That includes the permit of a public rule.
    pub fn is_for_people(&self) -> bool {
        match self.who {
            Who::ApprovedUser | Who::Member(_) => true,
            Who::Anyone => self.conditions.is_empty(),
            Who::KeyHolder
            | Who::Guest
            | Who::Agent
            | Who::Device
            | Who::Client(_)
            | Who::Nobody => false,
        }
    }

    /// Whether it is meant for an approved user in these groups, whatever its conditions.
    pub fn names(&self, groups: &[String]) -> bool {
        match &self.who {
            Who::Anyone | Who::ApprovedUser => true,
            Who::Member(group) => groups.contains(group),
            Who::KeyHolder
            | Who::Guest
            | Who::Agent
            | Who::Device
            | Who::Client(_)
            | Who::Nobody => false,
        }
    }

    /// Its conditions on the authentication.
    pub fn demand(&self) -> Demand {
        let demands = self.conditions.iter().map(Demand::of);
        demands.fold(Demand::default(), Demand::and)
    }

    /// Its condition on the client's address.
    pub fn networks(&self) -> Option<&[Network]> {
        self.conditions
            .iter()
            .find_map(|condition| match condition {
                Condition::Network(networks) => Some(networks.as_slice()),
                Condition::SecondFactor | Condition::AuthenticatedWithin(_) => None,
            })
    }

    /// Whether `wider` holds whenever this one does.
    pub fn implies(&self, wider: &Self) -> bool {
        let is_included = match &wider.who {
            Who::Anyone => true,
            Who::ApprovedUser => matches!(self.who, Who::ApprovedUser | Who::Member(_)),
            Who::Member(_)
            | Who::KeyHolder
            | Who::Guest
            | Who::Agent
            | Who::Device
            | Who::Client(_)
            | Who::Nobody => self.who == wider.who,
        };
        let is_ensured = |demanded| self.conditions.iter().any(|it| it.implies(demanded));
        is_included && wider.conditions.iter().all(is_ensured)
    }

    pub fn group(&self) -> Option<&str> {
        match &self.who {
            Who::Member(group) => Some(group),
            Who::Anyone
            | Who::ApprovedUser
            | Who::KeyHolder
            | Who::Guest
            | Who::Agent
            | Who::Device
            | Who::Client(_)
            | Who::Nobody => None,
        }
    }

    /// The name of the machine that it is for.
    pub fn client(&self) -> Option<&str> {
        match &self.who {
            Who::Client(name) => Some(name),
            Who::Anyone
            | Who::ApprovedUser
            | Who::Member(_)
            | Who::KeyHolder
            | Who::Guest
            | Who::Agent
            | Who::Device
            | Who::Nobody => None,
        }
    }
}

impl Policy {
    /// Requests pass without a sign-in.
    pub fn public() -> Self {
        Self::of_permits(vec![Permit::of(Who::Anyone)])
    }

    /// The members of these groups pass; without any, every approved user.
    pub fn for_groups(groups: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let groups: BTreeSet<String> = groups.into_iter().map(Into::into).collect();
        if groups.is_empty() {
            return Self::everyone();
        }
        let members = groups.into_iter().map(Who::Member);
        Self::of_permits(members.map(Permit::of).collect())
    }

    /// Every approved user passes.
    pub fn everyone() -> Self {
        Self::of_permits(vec![Permit::of(Who::ApprovedUser)])
    }

    /// No person passes. Its options may name machines.
    pub fn clients_only() -> Self {
        Self::of_permits(Vec::new())
    }

    /// Nobody passes. Its options may name conditions.
    pub fn closed() -> Self {
        Self::of_permits(vec![Permit::of(Who::Nobody)])
    }

    /// A closed policy that asks the same of the entries inside it.
    #[must_use]
    pub fn to_closed(&self) -> Self {
        Self::closed().with_options(&self.options())
    }

    pub fn of_permits(permits: Vec<Permit>) -> Self {
        Self {
            permits,
            send_groups: None,
            signs: false,
            inherits: false,
            exempt: BTreeSet::new(),
            exempts_paths: false,
        }
    }

    /// This policy for other people. What the service learns stays.
    #[must_use]
    pub fn with_permits_of(self, other: Self) -> Self {
        Self {
            permits: other.permits,
            ..self
        }
    }

    /// This policy with these options instead of its own. A public one has none, a closed one only
    /// conditions, and one without people only its `clients` with their `networks`.
    #[must_use]
    pub fn with_options(self, options: &RuleOptions) -> Self {
        if self.is_public() {
            return self;
        }
        let within = |networks: &Vec<Network>| {
            (!networks.is_empty()).then(|| Condition::Network(networks.clone()))
        };
        let conditions = options.conditions();
        let has_conditions = |permit: &&Permit| permit.is_for_people() || permit.who == Who::Nobody;
        let people = self.permits.iter().filter(has_conditions);
        let mut permits: Vec<Permit> = people
            .map(|permit| Permit {
                who: permit.who.clone(),
                conditions: conditions.clone(),
            })
            .collect();
        if self.is_closed() {
            return Self { permits, ..self };
        }
        if !self.is_clients_only() {
            permits.extend(within(&options.public_networks).map(|condition| Permit {
                who: Who::Anyone,
                conditions: vec![condition],
            }));
            permits.extend(options.keys.then_some(Permit::of(Who::KeyHolder)));
            permits.extend(options.passes.then_some(Permit::of(Who::Guest)));
            permits.extend(options.agents.then_some(Permit::of(Who::Agent)));
            permits.extend(options.device_tokens.then_some(Permit::of(Who::Device)));
        }
        permits.extend(options.clients.iter().map(|name| Permit {
            who: Who::Client(name.clone()),
            conditions: Vec::from_iter(within(&options.networks)),
        }));
        permits.sort_unstable();
        Self { permits, ..self }
    }

    /// All networks that it names, in `networks` and in `public_networks`.
    pub fn networks(&self) -> BTreeSet<Network> {
        let lists = self.permits.iter().filter_map(Permit::networks);
        lists.flatten().copied().collect()
    }

    /// Reverses [`with_options`](Self::with_options).
    pub fn options(&self) -> RuleOptions {
        let mut options = RuleOptions::default();
        for permit in &self.permits {
            let networks = permit.networks().unwrap_or_default().to_vec();
            match &permit.who {
                Who::Anyone => options.public_networks = networks,
                Who::ApprovedUser | Who::Member(_) | Who::Nobody => {
                    options.demand = permit.demand();
                    options.networks = networks;
                }
                Who::KeyHolder => options.keys = true,
                Who::Guest => options.passes = true,
                Who::Agent => options.agents = true,
                Who::Device => options.device_tokens = true,
                Who::Client(name) => {
                    options.clients.push(name.clone());
                    options.networks = networks;
                }
            }
        }
        options
    }

    /// Only which people pass: no options, and nothing about what the service learns.
    #[must_use]
    pub fn people(&self) -> Self {
        Self::of_permits(self.permits.clone()).with_options(&RuleOptions::default())
    }

    /// Whether it keeps out any approved user, always or at times.
    pub fn restricts(&self) -> bool {
        self.groups().next().is_some() || self.is_clients_only() || self.options().has_conditions()
    }

    /// Whether it has a permit for this kind of asker.
    pub fn admits(&self, who: &Who) -> bool {
        self.permits.iter().any(|permit| permit.who == *who)
    }

    pub fn is_public(&self) -> bool {
        self.permits.contains(&Permit::of(Who::Anyone))
    }

    /// Whether it is closed to machines too.
    pub fn is_closed(&self) -> bool {
        self.admits(&Who::Nobody)
    }

    /// Whether it is closed to all people.
    pub fn is_clients_only(&self) -> bool {
        !self.permits.iter().any(Permit::is_for_people)
    }

    /// The machines that it names.
    pub fn clients(&self) -> impl Iterator<Item = &str> {
        self.permits.iter().filter_map(Permit::client)
    }

    /// The groups that it names.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        self.permits.iter().filter_map(Permit::group)
    }

    /// The group of this policy that differs from one of these only in capital letters. They are two
    /// groups, so it does not let their members pass.
    pub fn find_similar_group(&self, groups: &[String]) -> Option<&str> {
        let is_similar = |named: &&str| {
            groups
                .iter()
                .any(|it| it != named && it.eq_ignore_ascii_case(named))
        };
        self.groups().find(is_similar)
    }

    /// The table of a rule in a file, without its target.
    pub fn to_json(&self) -> Json {
        let mut table = self.options().to_table();
        if self.is_public() {
            table.insert("public".into(), true.into());
        }
        if self.is_closed() {
            table.insert("closed".into(), true.into());
        } else if self.is_clients_only() {
            table.insert("clients_only".into(), true.into());
        }
        let groups: Vec<&str> = self.groups().collect();
        if !groups.is_empty() {
            table.insert("groups".into(), groups.into());
        }
        if let Some(sent) = &self.send_groups {
            table.insert("send_groups".into(), sent.clone().into());
        }
        if self.signs {
            table.insert("sign".into(), true.into());
        }
        if self.inherits {
            table.insert("inherit".into(), true.into());
        }
        let exempt = self.list_exemptions();
        if !exempt.is_empty() {
            table.insert("exempt".into(), exempt.into());
        }
        table.into()
    }

    /// The names in its `exempt`.
    pub fn list_exemptions(&self) -> Vec<&'static str> {
        let conditions = self.exempt.iter().map(|aspect| aspect.name());
        conditions
            .chain(self.exempts_paths.then_some(EXEMPT_PATHS))
            .collect()
    }
}

/// The names in a list of groups, which are separated by commas. A name may contain spaces.
pub fn split_groups(text: &str) -> impl Iterator<Item = &str> {
    text.split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty())
}

/// Spells an LDAP group such as `Büro` as `xn--Bro-hoa` (Punycode, RFC 3492); `None` if it is far too long.
///
/// Headers carry only ASCII. The spelling is reversible, so different names stay different.
pub fn encode_group_name(name: &str) -> Option<String> {
    // encoding takes quadratic time
    if name.len() > 8 * GROUP_NAME_MAX {
        return None;
    }
    let encoded = idna::punycode::encode_str(&name.nfc().collect::<String>())?;
    Some(format!("{PUNYCODE_PREFIX}{encoded}"))
}

/// Why the name of a group is invalid; `None` if it is valid. Services receive group names in a
/// header, separated by commas.
pub fn group_name_error(name: &str) -> Option<Text> {
    if let Some((provider, own)) = name.split_once(':')
        && !own.is_ascii()
        && let Some(spelling) = encode_group_name(own).map(|it| format!("{provider}:{it}"))
        && group_name_error(&spelling).is_none()
    {
        return Some(text!("refusal-group-spelling", name = &spelling));
    }
    let is_allowed = |c: char| c.is_ascii_graphic() && c != ',' || c == ' ';
    if name.is_empty()
        || name.trim() != name
        || !name.chars().all(is_allowed)
        || name.len() > GROUP_NAME_MAX
    {
        return Some(text!("refusal-group-name", count = GROUP_NAME_MAX));
    }
    None
}
