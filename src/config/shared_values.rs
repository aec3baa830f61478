//! Shared values: the settings that concern all nodes, value by value.
//!
//! The same type holds what a cluster has, what a node's file says, and a change. In a change, `null`
//! returns a value to its default, or removes a rule or a table. Values are JSON in the shape of the
//! settings file, and are checked only as a whole ([`Config::with_shared`](super::Config::with_shared)).

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::access::AccessRule;
use super::apps::{digest_secret, is_valid_app_secret};
use super::branding::Logo;
use super::member::ValueKind;
use super::problem::SettingsProblem;
use super::value_key::{HIDDEN_VALUE, ValueKey};

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedValues {
    values: BTreeMap<ValueKey, Json>,
    /// The logos that values name, by their ids.
    logos: BTreeMap<String, Logo>,
}

/// Prints no values: some are secrets.
impl fmt::Debug for SharedValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SharedValues({})", self.values.len())
    }
}

impl FromIterator<(ValueKey, Json)> for SharedValues {
    fn from_iter<Pairs: IntoIterator<Item = (ValueKey, Json)>>(pairs: Pairs) -> Self {
        Self {
            values: pairs.into_iter().collect(),
            logos: BTreeMap::new(),
        }
    }
}

impl SharedValues {
    pub fn get(&self, key: &ValueKey) -> Option<&Json> {
        self.values.get(key)
    }

    pub fn contains(&self, key: &ValueKey) -> bool {
        self.values.contains_key(key)
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// All values. A table comes before its members.
    pub fn iter(&self) -> impl Iterator<Item = (&ValueKey, &Json)> {
        self.values.iter()
    }

    /// The values of one setting, such as all rules, or all groups with their members.
    pub fn of_setting(&self, setting: &'static str) -> impl Iterator<Item = (&ValueKey, &Json)> {
        let from_first = self.values.range(ValueKey::of_setting(setting)..);
        from_first.take_while(move |(key, _)| key.setting == setting)
    }

    /// A table and its members.
    pub fn of_table(&self, table: &ValueKey) -> impl Iterator<Item = (&ValueKey, &Json)> {
        let from_first = self.values.range(table..);
        from_first.take_while(|(key, _)| key.setting == table.setting && key.name == table.name)
    }

    /// A text; empty if there is none.
    pub fn text(&self, key: &ValueKey) -> &str {
        self.get(key).and_then(Json::as_str).unwrap_or_default()
    }

    /// Whether both have the same value for this key. A default counts as no value.
    pub fn agrees_with(&self, other: &Self, key: &ValueKey) -> bool {
        let default = || key.default_value();
        match (self.get(key), other.get(key)) {
            (Some(one), None) | (None, Some(one)) => Some(one) == default().as_ref(),
            (one, another) => one == another,
        }
    }

    /// The keys whose values differ.
    pub fn differences(&self, other: &Self) -> Vec<ValueKey> {
        let only_other = other.values.keys().filter(|key| !self.contains(key));
        let all = self.values.keys().chain(only_other);
        let differing = all.filter(|key| !self.agrees_with(other, key));
        let mut keys: Vec<ValueKey> = differing.cloned().collect();
        keys.sort_unstable();
        keys
    }

    /// Adds a value as it is.
    pub fn insert(&mut self, key: ValueKey, value: Json) {
        self.values.insert(key, value);
    }

    /// Adds a value that someone has written: a table with its members, a rule in any spelling, an
    /// app's secret itself.
    ///
    /// # Errors
    /// A table or a rule cannot be understood.
    pub fn enter(&mut self, key: ValueKey, value: Json) -> Result<(), SettingsProblem> {
        let value = match (key.kind(), value) {
            (_, Json::Null) => Json::Null,
            // what was shown is sent back
            (kind, value) if kind.is_secret() && value == HIDDEN_VALUE => return Ok(()),
            (ValueKind::Rule, value) => AccessRule::from_value(&key.name, &value)?.to_value(),
            (ValueKind::Table, Json::Object(members)) => {
                for (name, value) in members {
                    self.enter(key.find_member(&name)?, value)?;
                }
                Map::new().into()
            }
            (ValueKind::Table, _) => {
                let hint = format!("name one of its settings: {key}.SETTING");
                return Err(SettingsProblem::new(format!("{key} is a table"), hint));
            }
            // an invalid one stays, so that the check refuses it
            (ValueKind::AppSecret, Json::String(secret)) if is_valid_app_secret(&secret) => {
                vec![digest_secret(&secret)].into()
            }
            (_, value) => value,
        };
        self.insert(key, value);
        Ok(())
    }

    pub fn insert_rule(&mut self, rule: &AccessRule) {
        self.insert(ValueKey::of_rule(rule), rule.to_value());
    }

    /// All access rules, sorted by their doors.
    pub fn rules(&self) -> impl Iterator<Item = AccessRule> {
        let rules = self.of_setting("access");
        rules.filter_map(|(key, value)| AccessRule::from_value(&key.name, value).ok())
    }

    pub fn find_rule(&self, key: &ValueKey) -> Option<AccessRule> {
        AccessRule::from_value(&key.name, self.get(key)?).ok()
    }

    /// Adds a logo, and lets a key name it.
    pub fn insert_logo(&mut self, key: ValueKey, logo: Logo) {
        self.insert(key, logo.id().into());
        self.add_logo(logo);
    }

    /// Adds a logo that a value names already.
    pub fn add_logo(&mut self, logo: Logo) {
        self.logos.insert(logo.id(), logo);
    }

    pub fn logo(&self, id: &str) -> Option<&Logo> {
        self.logos.get(id)
    }

    /// The keys that name a logo, and its id.
    pub fn logo_ids(&self) -> impl Iterator<Item = (&ValueKey, &str)> {
        let candidates = self.iter().filter(|(key, _)| key.field().contains("logo"));
        let logos = candidates.filter(|(key, _)| key.kind() == ValueKind::Logo);
        let ids = logos.filter_map(|(key, value)| Some((key, value.as_str()?)));
        ids.filter(|(_, id)| !id.is_empty())
    }

    /// The values with these keys, and their logos.
    #[must_use]
    pub fn select(&self, is_wanted: impl Fn(&ValueKey) -> bool) -> Self {
        let values = self.iter().filter(|(key, _)| is_wanted(key));
        let values = values.map(|(key, value)| (key.clone(), value.clone()));
        Self {
            values: values.collect(),
            logos: self.logos.clone(),
        }
    }

    /// Adds the values of `other` as they are, in the place of those with the same keys.
    pub fn extend(&mut self, other: &Self) {
        self.values.extend(other.values.clone());
        self.logos.extend(other.logos.clone());
    }

    /// Makes a change. Afterwards no value is a default, and each member has its table.
    pub fn apply(&mut self, change: &Self) {
        self.logos.extend(change.logos.clone());
        for (key, value) in change.iter() {
            self.set(key, Some(value).filter(|value| !value.is_null()));
        }
    }

    /// Sets a value, or with `None` removes it: a table with its members.
    pub fn set(&mut self, key: &ValueKey, value: Option<&Json>) {
        let Some(value) = value else {
            self.values.remove(key);
            if key.member.is_empty() {
                key.members().for_each(|it| _ = self.values.remove(&it));
            }
            return;
        };
        if !key.member.is_empty() {
            self.insert(key.table(), Map::new().into());
        }
        if key.default_value().as_ref() == Some(value) {
            self.values.remove(key);
        } else {
            self.insert(key.clone(), value.clone());
        }
    }

    /// The members of a table, by their names.
    pub(super) fn members(&self, table: &ValueKey) -> Map<String, Json> {
        let members = self.of_table(table).filter(|it| !it.0.member.is_empty());
        let members = members.map(|(key, value)| (key.member.to_owned(), value.clone()));
        members.collect()
    }
}
