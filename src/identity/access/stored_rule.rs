//! Stored rule: the one model of access, as the cluster keeps it.
//!
//! Every decision answers four questions: **who** asks, with which **proof**, for which **door**, and
//! **until** when. A rule is a door with a list of permits. The most specific door decides alone, and
//! a request passes if any of its permits holds. No permit denies, so their order means nothing, and
//! a permit that is left out can only close a door.
//!
//! | question | stored in | today | later |
//! |---|---|---|---|
//! | door | the rule's key: host, path, methods | services behind a proxy, callbacks of apps | |
//! | who | [`Who`] | anyone, every approved user, a group | the holder of a key, of a guest pass, an agent |
//! | proof | [`Permit::conditions`] | a session or a token | a second factor, a network, a fresh sign-in |
//! | until | [`Permit::conditions`] | until the rule changes | a date |
//!
//! Groups and apps store no access of their own: their pages show and change these rules. A key for a
//! phone app, a guest pass or an agent will be a record of its own that carries one permit for one
//! door, because there can be many, and people create them. The door's rule then says by a [`Who`]
//! whether such records count there.
//!
//! # Growing
//! A new kind of asker or condition is the last variant of its enum, and names its format in
//! `since_format`. A rule is saved only if the cluster writes that format. So no node meets a
//! condition that it would have to ignore.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::config::AccessRule;
use crate::state::codec::Framed;
use crate::state::format;

/// Who may pass one door. It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredRule {
    permits: Vec<Framed<Permit>>,
    /// The groups that the service learns of; `None`: all.
    send_groups: Option<Vec<String>>,
}

/// One way to pass a door. It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Permit {
    who: Who,
    /// All of them must hold.
    conditions: Vec<Condition>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Who {
    /// Also without a sign-in.
    Anyone,
    ApprovedUser,
    /// An approved user in this group.
    Member(String),
}

/// What a permit demands besides who asks. Today's rules demand nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Condition {}

impl Permit {
    fn since_format(&self) -> u32 {
        let of_who = match self.who {
            Who::Anyone | Who::ApprovedUser | Who::Member(_) => format::SETTINGS,
        };
        let of_condition = |condition: &Condition| -> u32 { match *condition {} };
        let conditions = self.conditions.iter().map(of_condition);
        conditions.fold(of_who, u32::max)
    }
}

impl StoredRule {
    pub fn of(rule: &AccessRule) -> Self {
        let askers = match rule.groups.as_slice() {
            _ if rule.is_public => vec![Who::Anyone],
            [] => vec![Who::ApprovedUser],
            groups => groups.iter().cloned().map(Who::Member).collect(),
        };
        let permit = |who| {
            Framed(Permit {
                who,
                conditions: Vec::new(),
            })
        };
        Self {
            permits: askers.into_iter().map(permit).collect(),
            send_groups: rule.send_groups.clone(),
        }
    }

    /// The first format whose programs understand all of this rule.
    pub fn since_format(&self) -> u32 {
        let formats = self.permits.iter().map(|permit| permit.since_format());
        formats.fold(format::SETTINGS, u32::max)
    }

    /// The rule as files, commands and the JSON API write it; see [`AccessRule::to_value`].
    pub fn to_value(&self) -> Json {
        let mut value = Map::new();
        let mut groups = Vec::new();
        for permit in &self.permits {
            match &permit.who {
                Who::Anyone => _ = value.insert("public".into(), true.into()),
                Who::ApprovedUser => {}
                Who::Member(group) => groups.push(group.as_str()),
            }
        }
        if !groups.is_empty() {
            value.insert("groups".into(), groups.into());
        }
        if let Some(sent) = &self.send_groups {
            value.insert("send_groups".into(), sent.clone().into());
        }
        value.into()
    }
}
