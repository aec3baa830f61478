//! Value key: names one value of the settings that a cluster shares.
//!
//! A value is the unit that changes, conflicts and is undone: a setting such as `sessions.idle`, one
//! access rule, or one member of a table such as `providers.google.label`. A table also has a key of
//! its own, so that it can exist without members.

use std::fmt;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;

use super::access::AccessRule;
use super::layers::default_value;
use super::member::{Member, ValueKind, members_of};
use super::problem::{SettingsProblem, hide_unusual_names};
use super::schema::{self, SETTINGS, Setting, SettingKind};
use super::value::{parse_text_value, value_to_json};

/// What stands for a secret wherever values are shown.
pub const HIDDEN_VALUE: &str = "(hidden)";

/// The name of one shared value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ValueKey {
    /// The key of the setting: `sessions.idle`, `access`, `providers`.
    pub setting: &'static str,
    /// The name of the table, or the door of the rule; otherwise empty.
    pub name: String,
    /// Empty unless this is a member of a table.
    pub member: &'static str,
}

impl ValueKey {
    /// The key of a setting with a single value.
    pub fn of_setting(setting: &'static str) -> Self {
        Self::of_table(setting, "")
    }

    /// The key of a provider, an attribute, a group or an app as a whole.
    pub fn of_table(setting: &'static str, name: &str) -> Self {
        Self {
            setting,
            name: name.to_owned(),
            member: "",
        }
    }

    pub fn of_rule(rule: &AccessRule) -> Self {
        Self::of_table("access", &rule.door())
    }

    /// The keys of all shared settings with a single value, in the order of `config print`.
    pub fn all_settings() -> impl Iterator<Item = Self> {
        let shared = SETTINGS.iter().filter(|setting| setting.is_shared());
        let single = shared.filter(|setting| !setting.kind.is_collection());
        single.map(|setting| Self::of_setting(setting.key))
    }

    /// The keys of all members that this table can have.
    pub fn members(&self) -> impl Iterator<Item = Self> {
        let members = members_of(self.setting).iter();
        members.map(|member| self.with_member(member.name))
    }

    #[must_use]
    pub fn with_member(&self, member: &'static str) -> Self {
        Self {
            member,
            ..self.clone()
        }
    }

    /// The key of a member of this table, by a name that someone has written.
    ///
    /// # Errors
    /// The table has no such member.
    pub fn find_member(&self, name: &str) -> Result<Self, SettingsProblem> {
        let known = || members_of(self.setting).iter().map(|member| member.name);
        if let Some(member) = known().find(|member| *member == name) {
            return Ok(self.with_member(member));
        }
        let all = known().collect::<Vec<_>>().join(", ");
        let hint = match schema::closest_match(name, known()) {
            Some(similar) => format!("did you mean {similar}? its settings are {all}"),
            None => format!("its settings are {all}"),
        };
        let message = format!("unknown setting {self}.{}", hide_unusual_names(name));
        Err(SettingsProblem::new(message, hint))
    }

    /// The table of a member. Any other value is its own table.
    #[must_use]
    pub fn table(&self) -> Self {
        self.with_member("")
    }

    /// Whether this value stays in the cluster when it leaves a file. Without a rule or a provider's
    /// limits, more people get in, and others depend on groups and apps.
    pub fn outlives_file(&self) -> bool {
        self.member.is_empty() && matches!(self.setting, "access" | "providers" | "groups" | "apps")
    }

    /// Whether a wrong value can keep admins from signing in.
    pub fn can_lock_out(&self) -> bool {
        matches!(self.setting, "public_url" | "providers" | "users.mfa")
            || self.setting.starts_with("sessions.")
    }

    /// The secret that is sent to the server which this value names.
    pub fn secret_of_server(&self) -> Option<Self> {
        let names_server = self.setting == "providers" && matches!(self.member, "kind" | "issuer");
        names_server.then(|| self.with_member(super::providers::SECRET_KEY))
    }

    /// The values that name the server to which this secret is sent.
    pub fn server_of_secret(&self) -> impl Iterator<Item = Self> {
        let members = self.members();
        members.filter(|member| member.secret_of_server().as_ref() == Some(self))
    }

    /// The name of the value's field in a form.
    pub fn field(&self) -> &'static str {
        if self.member.is_empty() {
            self.setting
        } else {
            self.member
        }
    }

    pub fn kind(&self) -> ValueKind {
        if let Some(member) = self.find_schema_of_member() {
            return member.kind;
        }
        match self.schema().kind {
            SettingKind::AccessRules => ValueKind::Rule,
            kind if kind.is_collection() => ValueKind::Table,
            SettingKind::Secrets => ValueKind::Secrets,
            kind if kind.is_secret() => ValueKind::Secret,
            kind if kind.is_list() => ValueKind::List,
            // the only shared paths are those of logos
            SettingKind::Path => ValueKind::Logo,
            SettingKind::Boolean => ValueKind::Flag,
            SettingKind::BooleanOrAuto => ValueKind::Choice(&["auto", "true", "false"]),
            SettingKind::Choice(words) => ValueKind::Choice(words),
            SettingKind::Number(..) => ValueKind::Number,
            _ => ValueKind::Text,
        }
    }

    /// One line for operators.
    pub fn meaning(&self) -> &'static str {
        let member = self.find_schema_of_member();
        member.map_or(self.schema().meaning, |member| member.meaning)
    }

    /// The value that means the same as none; `None` if every value means something else.
    pub fn default_value(&self) -> Option<Json> {
        if let Some(member) = self.find_schema_of_member() {
            return serde_json::from_str(member.default).ok();
        }
        // without a value, `public_url` follows the address of each node
        let has_default = self.name.is_empty() && self.setting != "public_url";
        has_default.then(|| value_to_json(&default_value(self.schema())))
    }

    /// The value that a field or an argument means; `null` stands for the default. Invalid text
    /// stays text, which is reported when the settings are checked.
    pub fn parse_text(&self, text: &str) -> Json {
        let kind = self.kind();
        let text = match kind {
            ValueKind::Secret | ValueKind::AppSecret => text,
            _ => text.trim(),
        };
        let setting_kind = match kind {
            _ if text.is_empty() => return Json::Null,
            ValueKind::Lines => {
                let lines = text.lines().map(str::trim);
                return lines.filter(|line| !line.is_empty()).collect();
            }
            _ if self.member.is_empty() => self.schema().kind,
            ValueKind::List => SettingKind::Hosts,
            ValueKind::Flag => SettingKind::Boolean,
            ValueKind::Number => SettingKind::Number(0, u64::MAX),
            _ => SettingKind::Text,
        };
        value_to_json(&parse_text_value(setting_kind, text))
    }

    /// A value as operators and admins may see it.
    pub fn show(&self, value: Option<&Json>) -> Json {
        let default = self.default_value();
        match value {
            Some(value) if self.kind().is_secret() && Some(value) != default.as_ref() => {
                HIDDEN_VALUE.into()
            }
            _ => value.cloned().or(default).unwrap_or_default(),
        }
    }

    fn schema(&self) -> &'static Setting {
        schema::find_setting(self.setting).expect("find the setting of a key")
    }

    fn find_schema_of_member(&self) -> Option<&'static Member> {
        let mut members = members_of(self.setting).iter();
        members.find(|member| member.name == self.member)
    }

    /// Parses what follows `providers.` or the like.
    fn parse_in_collection(setting: &'static str, rest: &str) -> Result<Self, SettingsProblem> {
        let mut quoted = serde_json::Deserializer::from_str(rest).into_iter::<String>();
        let (name, member) = match quoted.next() {
            Some(Ok(name)) => (name, rest[quoted.byte_offset()..].trim_start_matches('.')),
            _ if setting == "access" => (rest.to_owned(), ""),
            _ => {
                let (name, member) = rest.rsplit_once('.').unwrap_or((rest, ""));
                (name.to_owned(), member)
            }
        };
        if setting == "access" && !member.is_empty() {
            let hint = "`sojourn settings allow` replaces it";
            return Err(SettingsProblem::new("a rule changes only as a whole", hint));
        }
        if setting == "access" {
            return AccessRule::at_door(&name).map(|rule| Self::of_rule(&rule));
        }
        if name.is_empty() {
            let message = format!("the name is missing after {setting}");
            return Err(SettingsProblem::new(
                message,
                format!("write {setting}.NAME"),
            ));
        }
        let table = Self::of_table(setting, &name);
        if member.is_empty() {
            Ok(table)
        } else {
            table.find_member(member)
        }
    }
}

/// As in TOML: a name with other characters than letters, digits, `-` and `_` stands in quotes.
impl fmt::Display for ValueKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.setting)?;
        let is_bare = |b: u8| b.is_ascii_alphanumeric() || b"-_".contains(&b);
        if !self.name.bytes().all(is_bare) {
            write!(f, ".{}", Json::from(self.name.as_str()))?;
        } else if !self.name.is_empty() {
            write!(f, ".{}", self.name)?;
        }
        if !self.member.is_empty() {
            write!(f, ".{}", self.member)?;
        }
        Ok(())
    }
}

impl FromStr for ValueKey {
    type Err = SettingsProblem;

    fn from_str(text: &str) -> Result<Self, SettingsProblem> {
        let (first, rest) = text.split_once('.').unwrap_or((text, ""));
        if let Some(setting) = schema::find_setting(first)
            && setting.kind.is_collection()
        {
            return Self::parse_in_collection(setting.key, rest);
        }
        match schema::find_setting(text) {
            Some(setting) if setting.is_shared() => Ok(Self::of_setting(setting.key)),
            Some(setting) => Err(SettingsProblem::new(
                format!("{} belongs to one machine", setting.key),
                "change it in the settings file of the node, and restart that node",
            )),
            None => Err(SettingsProblem::unknown_key(text, "the request")),
        }
    }
}

impl Serialize for ValueKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for ValueKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(D::Error::custom)
    }
}
