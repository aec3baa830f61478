//! Values: settings, value by value.
//!
//! The same type holds what a cluster has, what a node's sources say, and a change. Values are checked
//! only as a whole, when they become a `Config`.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::access::policy::Policy;
use super::access::target::{RuleScope, Target, is_at_or_below};
use super::access::{AccessRule, parse_policy};
use super::kind::ValueKind;
use super::parse::fingerprint::Fingerprint;
use super::parse::secret::{digest_secret, is_valid_app_secret};
use super::problem::{HIDDEN_VALUE, SettingsProblem};
use super::schema::{Member, Setting};
use super::sections::branding::Logo;
use super::value::{Value, as_items, as_texts};
use super::value_key::ValueKey;

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "SentValues", try_from = "SentValues")]
pub struct SettingValues {
    values: BTreeMap<ValueKey, Value>,
    /// The logos that values name, by their ids.
    logos: BTreeMap<String, Logo>,
}

/// Values as a command sends them to its node.
#[derive(Serialize, Deserialize)]
struct SentValues {
    values: BTreeMap<ValueKey, Json>,
    logos: BTreeMap<String, Logo>,
}

impl From<SettingValues> for SentValues {
    fn from(SettingValues { values, logos }: SettingValues) -> Self {
        let values = values.into_iter();
        let values = values.map(|(key, value)| (key, value.to_json().into_owned()));
        let values = values.collect();
        Self { values, logos }
    }
}

impl TryFrom<SentValues> for SettingValues {
    type Error = SettingsProblem;

    fn try_from(SentValues { values, logos }: SentValues) -> Result<Self, SettingsProblem> {
        let mut entered = Self {
            logos,
            ..Self::default()
        };
        for (key, value) in values {
            entered.enter(key, value)?;
        }
        Ok(entered)
    }
}

/// Prints no values: some are secrets.
impl fmt::Debug for SettingValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SettingValues({})", self.values.len())
    }
}

impl FromIterator<(ValueKey, Value)> for SettingValues {
    fn from_iter<Pairs: IntoIterator<Item = (ValueKey, Value)>>(pairs: Pairs) -> Self {
        Self {
            values: pairs.into_iter().collect(),
            logos: BTreeMap::new(),
        }
    }
}

impl SettingValues {
    /// The change of one value.
    pub fn single(key: ValueKey, value: impl Into<Value>) -> Self {
        [(key, value.into())].into_iter().collect()
    }

    pub fn get(&self, key: &ValueKey) -> Option<&Value> {
        self.values.get(key)
    }

    /// A value that is not a rule.
    pub fn plain(&self, key: &ValueKey) -> Option<&Json> {
        match self.get(key)? {
            Value::Plain(json) => Some(json),
            Value::Rule(_) => None,
        }
    }

    /// A text; empty if there is none.
    pub fn text(&self, key: &ValueKey) -> &str {
        self.plain(key).and_then(Json::as_str).unwrap_or_default()
    }

    /// A list of texts, if the key has one.
    pub fn texts(&self, key: &ValueKey) -> Option<Vec<&str>> {
        as_texts(self.plain(key)?)
    }

    pub fn contains(&self, key: &ValueKey) -> bool {
        self.values.contains_key(key)
    }

    /// Whether a change gives this key a value, and does not unset it.
    pub fn sets(&self, key: &ValueKey) -> bool {
        self.get(key).is_some_and(|value| !value.is_unset())
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// All values. A table comes before its members.
    pub fn iter(&self) -> impl Iterator<Item = (&ValueKey, &Value)> {
        self.values.iter()
    }

    pub fn keys(&self) -> impl Iterator<Item = &ValueKey> {
        self.values.keys()
    }

    /// The values of one setting, such as all rules, or all groups with their members.
    pub fn of_setting(&self, setting: Setting) -> impl Iterator<Item = (&ValueKey, &Value)> {
        let from_first = self.values.range(ValueKey::Setting(setting)..);
        from_first.take_while(move |(key, _)| key.setting() == setting)
    }

    /// The names of the tables of a setting.
    pub fn names_in(&self, setting: Setting) -> impl Iterator<Item = &str> {
        let keys = self.of_setting(setting).map(|(key, _)| key);
        keys.filter(|key| matches!(key, ValueKey::Table(..)))
            .map(ValueKey::name)
    }

    /// The names of the tables that have this member.
    pub fn names_with(&self, member: Member) -> impl Iterator<Item = &str> {
        let values = self.of_setting(member.collection().setting());
        let found =
            values.filter(move |(key, value)| key.member() == Some(member) && !value.is_unset());
        found.map(|(key, _)| key.name())
    }

    /// A table and its members.
    pub fn of_table(&self, table: &ValueKey) -> impl Iterator<Item = (&ValueKey, &Value)> {
        let from_first = self.values.range(table..);
        from_first.take_while(|(key, _)| key.table() == *table)
    }

    /// All access rules.
    pub fn rules(&self) -> impl Iterator<Item = (&Target, &Policy)> {
        self.of_setting(Setting::Access).filter_map(as_rule)
    }

    /// The access rules with exactly this scope.
    pub fn rules_at(&self, scope: RuleScope) -> impl Iterator<Item = (&Target, &Policy)> {
        let from_first = self.values.range(ValueKey::Rule(scope.clone().into())..);
        let is_at_scope =
            move |key: &ValueKey| matches!(key, ValueKey::Rule(it) if it.scope == scope);
        let at_scope = from_first.take_while(move |(key, _)| is_at_scope(key));
        at_scope.filter_map(as_rule)
    }

    /// The rules of a scope for this path or a shorter one. Skips the others, of which there may be
    /// thousands.
    pub fn rules_above(&self, scope: &RuleScope, path: &str) -> Vec<(&Target, &Policy)> {
        let seek = |path: String| {
            let first = Target {
                path,
                ..Target::from(scope.clone())
            };
            self.values.range(ValueKey::Rule(first)..)
        };
        let mut rest = seek(String::new());
        let mut found = Vec::new();
        while let Some((key, value)) = rest.next()
            && let ValueKey::Rule(target) = key
            && target.scope == *scope
        {
            if is_at_or_below(path, &target.path) {
                found.extend(as_rule((key, value)));
                continue;
            }
            // paths are sorted by bytes, but match in any letter case
            let pairs = target.path.chars().zip(path.chars());
            let equal = pairs.take_while(|(one, other)| one.eq_ignore_ascii_case(other));
            let common: String = equal.map(|it| it.0).collect();
            let next = path[common.len()..].chars().next().unwrap_or(char::MAX);
            let nexts = [
                next.to_ascii_uppercase(),
                next.to_ascii_lowercase(),
                char::MAX,
            ];
            let mut starts = nexts.into_iter().map(|it| format!("{common}{it}"));
            if let Some(start) = starts.find(|it| *it > target.path) {
                rest = seek(start);
            }
        }
        found
    }

    pub fn to_rules(&self) -> Vec<AccessRule> {
        self.rules().map(to_rule).collect()
    }

    /// The access rules with these scopes, one scope after another.
    pub fn rules_of(&self, scopes: impl Iterator<Item = RuleScope>) -> Vec<AccessRule> {
        let rules = scopes.flat_map(|scope| self.rules_at(scope));
        rules.map(to_rule).collect()
    }

    pub fn policy_at(&self, target: &Target) -> Option<&Policy> {
        let found = self.values.get_key_value(&ValueKey::Rule(target.clone()));
        found.and_then(as_rule).map(|(_, policy)| policy)
    }

    /// Whether both have the same value for this key. A default is the same as no value.
    pub fn agrees_with(&self, other: &Self, key: &ValueKey) -> bool {
        are_equivalent(key, self.get(key), other.get(key))
    }

    /// The keys whose values differ, sorted.
    pub fn differences(&self, other: &Self) -> Vec<ValueKey> {
        let mut ours = self.values.iter().peekable();
        let mut theirs = other.values.iter().peekable();
        let mut keys = Vec::new();
        loop {
            let order = match (ours.peek(), theirs.peek()) {
                (Some(one), Some(another)) => one.0.cmp(another.0),
                (Some(_), None) => Ordering::Less,
                (None, _) => Ordering::Greater,
            };
            let one = ours.next_if(|_| order.is_le());
            let another = theirs.next_if(|_| order.is_ge());
            let Some((key, _)) = one.or(another) else {
                return keys;
            };
            if !are_equivalent(key, one.map(|it| it.1), another.map(|it| it.1)) {
                keys.push(key.clone());
            }
        }
    }

    /// Adds a value as it is.
    pub fn insert(&mut self, key: ValueKey, value: impl Into<Value>) {
        self.values.insert(key, value.into());
    }

    pub fn insert_rule(&mut self, target: Target, policy: Policy) {
        self.insert(ValueKey::Rule(target), Value::Rule(policy));
    }

    /// Adds a value that someone has written: a table with its members, a rule, an app's secret itself.
    ///
    /// # Errors
    /// A table or a rule cannot be understood.
    pub fn enter(&mut self, key: ValueKey, value: Json) -> Result<(), SettingsProblem> {
        let value = match (&key, value) {
            (_, Json::Null) => Value::UNSET,
            // what was shown is sent back
            (key, value) if key.kind().is_secret() && value == HIDDEN_VALUE => return Ok(()),
            (ValueKey::Rule(target), value) => Value::Rule(parse_policy(target, &value)?),
            (ValueKey::Table(collection, table), Json::Object(members)) => {
                for (name, value) in members {
                    self.enter(collection.find_member(table, &name)?, value)?;
                }
                Value::table()
            }
            (ValueKey::Table(..), _) => {
                let hint = format!("name one of its settings: {key}.SETTING");
                return Err(SettingsProblem::new(format!("{key} is a table"), hint));
            }
            // an invalid one stays, so that the check refuses it
            (ValueKey::Member(Member::AppSecret, _), Json::String(secret))
                if is_valid_app_secret(&secret) =>
            {
                vec![digest_secret(&secret)].into()
            }
            // their order means nothing
            (ValueKey::Member(Member::AppGroups, _), Json::Array(mut groups)) => {
                groups.sort_by(|one, other| one.as_str().cmp(&other.as_str()));
                groups.dedup();
                groups.into()
            }
            // one upstream is stored as text, so that both ways to write it are equal
            (ValueKey::Member(Member::AppUpstream, _), Json::Array(mut all))
                if matches!(all.as_slice(), [] | [Json::String(_)]) =>
            {
                Value::Plain(all.pop().unwrap_or_else(|| "".into()))
            }
            (ValueKey::Member(Member::AppUpstreamCert, _), value) => {
                Value::Plain(normalize_fingerprints(&value).unwrap_or(value))
            }
            (_, value) => value.into(),
        };
        self.insert(key, value);
        Ok(())
    }

    /// Adds a logo, and lets a key name it.
    pub fn insert_logo(&mut self, key: ValueKey, logo: Logo) {
        self.insert(key, logo.id());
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
        let keys = self.keys().filter(|key| key.kind() == ValueKind::Logo);
        let ids = keys.map(|key| (key, self.text(key)));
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
            self.set(key, value.clone());
        }
    }

    /// Changes one value. Unsetting a table removes its members.
    pub fn set(&mut self, key: &ValueKey, value: impl Into<Value>) {
        let value = value.into();
        if value.is_unset() {
            key.members().for_each(|it| _ = self.values.remove(&it));
        } else if key.member().is_some() {
            self.insert(key.table(), Value::table());
        }
        if value.is_unset() || key.is_default(&value) {
            self.values.remove(key);
        } else {
            self.insert(key.clone(), value);
        }
    }
}

fn are_equivalent(key: &ValueKey, one: Option<&Value>, another: Option<&Value>) -> bool {
    match (one, another) {
        (Some(one), None) | (None, Some(one)) => key.is_default(one),
        (one, another) => one == another,
    }
}

/// One spelling, so that a file and a command agree. `None` if any is invalid.
fn normalize_fingerprints(value: &Json) -> Option<Json> {
    let texts = as_items(value)?.into_iter();
    texts
        .map(|text| Some(Fingerprint::parse(text)?.to_string()))
        .collect()
}

fn as_rule<'a>((key, value): (&'a ValueKey, &'a Value)) -> Option<(&'a Target, &'a Policy)> {
    match (key, value) {
        (ValueKey::Rule(target), Value::Rule(policy)) => Some((target, policy)),
        _ => None,
    }
}

fn to_rule((target, policy): (&Target, &Policy)) -> AccessRule {
    AccessRule {
        target: target.clone(),
        policy: policy.clone(),
    }
}
