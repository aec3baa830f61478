//! Value key: names one value of the settings.
//!
//! A value is the unit that changes, conflicts and is undone: a setting such as `sessions.idle`, one
//! access rule, or one member of a table such as `providers.google.label`. A table also has a key of
//! its own, so that it can exist without members.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;

use super::access::target::Target;
use super::kind::{Collection, ValueKind};
use super::load::spelling::suggest;
use super::problem::{HIDDEN_VALUE, SettingsProblem, hide_unusual_names};
use super::schema::{AppRole, Member, MemberPlace, Setting};
use super::value::{Value, parse_text_value};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ValueKey {
    /// A setting with a single value.
    Setting(Setting),
    Rule(Target),
    /// The provider, attribute, group or app with this name, as a whole.
    Table(Collection, String),
    /// A member of the table with this name.
    Member(Member, String),
}

impl Collection {
    /// The key of the table with this name.
    pub fn of(self, name: &str) -> ValueKey {
        ValueKey::Table(self, name.to_owned())
    }

    /// The key of a member of the table with this name, by a name that someone has written.
    ///
    /// # Errors
    /// The table has no such member.
    pub fn find_member(self, table: &str, name: &str) -> Result<ValueKey, SettingsProblem> {
        let member = self.members().find(|member| member.name() == name);
        member.map(|member| member.of(table)).ok_or_else(|| {
            let shown = hide_unusual_names(name);
            let hint = suggest(name, "its settings", self.members().map(Member::name));
            SettingsProblem::new(format!("unknown setting {}.{shown}", self.of(table)), hint)
        })
    }
}

impl Member {
    /// The key of this member in the table with this name.
    pub fn of(self, table: &str) -> ValueKey {
        ValueKey::Member(self, table.to_owned())
    }
}

impl ValueKey {
    /// The keys of all shared settings with a single value, in the order of `config print`.
    pub fn all_settings() -> impl Iterator<Item = Self> {
        let is_single = |it: &Setting| it.is_shared() && !it.kind().is_collection();
        Setting::all().filter(is_single).map(Self::Setting)
    }

    /// The setting that it belongs to.
    pub fn setting(&self) -> Setting {
        match self {
            Self::Setting(setting) => *setting,
            Self::Rule(_) => Setting::Access,
            Self::Table(collection, _) => collection.setting(),
            Self::Member(member, _) => member.collection().setting(),
        }
    }

    /// The name of its table; empty for a setting and a rule.
    pub fn name(&self) -> &str {
        match self {
            Self::Table(_, name) | Self::Member(_, name) => name,
            Self::Setting(_) | Self::Rule(_) => "",
        }
    }

    pub fn member(&self) -> Option<Member> {
        match self {
            Self::Member(member, _) => Some(*member),
            Self::Setting(_) | Self::Rule(_) | Self::Table(..) => None,
        }
    }

    /// The table of a member. Any other value is its own table.
    #[must_use]
    pub fn table(&self) -> Self {
        match self {
            Self::Member(member, name) => member.collection().of(name),
            Self::Setting(_) | Self::Rule(_) | Self::Table(..) => self.clone(),
        }
    }

    /// The keys of all members that the cluster can store for this table.
    pub fn members(&self) -> impl Iterator<Item = Self> {
        let collection = match self {
            Self::Table(collection, _) => Some(*collection),
            Self::Setting(_) | Self::Rule(_) | Self::Member(..) => None,
        };
        let members = collection.into_iter().flat_map(Collection::members);
        members.map(|member| member.of(self.name()))
    }

    /// Whether it is a member of an app, and has this role.
    pub fn has_role(&self, role: AppRole) -> bool {
        self.member().map(Member::place) == Some(MemberPlace::Apps(role))
    }

    /// Whether it says who may open an app.
    pub fn is_own_access(&self) -> bool {
        self.has_role(AppRole::Access)
    }

    /// The app or the rule whose access it is part of. A file owns these values together; all others are single.
    pub fn entry(&self) -> Option<Self> {
        let is_part = match self {
            Self::Rule(_)
            | Self::Table(Collection::Apps, _)
            | Self::Member(Member::AppUrl | Member::AppCallbacks, _) => true,
            Self::Member(Member::AppClosed, _) => false,
            Self::Setting(_) | Self::Table(..) | Self::Member(..) => self.is_own_access(),
        };
        is_part.then(|| self.table())
    }

    /// Whether a wrong value can keep admins from signing in.
    pub fn can_lock_out(&self) -> bool {
        let setting = self.setting();
        matches!(
            setting,
            Setting::PublicUrl | Setting::Providers | Setting::UsersMfa
        ) || setting.section() == Setting::SessionsIdle.section()
    }

    /// If this is a provider's server or the secret that is sent there: the keys of both. They change
    /// together, or the secret could reach a server that it was not meant for.
    pub fn server_with_secret(&self) -> Option<[Self; 3]> {
        let of_issuer = [
            Member::ProviderKind,
            Member::ProviderIssuer,
            Member::ProviderSecret,
        ];
        let of_directory = [
            Member::LdapUrls,
            Member::LdapBindDn,
            Member::LdapBindPassword,
        ];
        let own = self.member()?;
        let mut units = [of_issuer, of_directory].into_iter();
        let unit = units.find(|unit| unit.contains(&own))?;
        Some(unit.map(|member| member.of(self.name())))
    }

    /// The name of the value's field in a form.
    pub fn field(&self) -> &'static str {
        self.member().map_or(self.setting().name(), Member::name)
    }

    pub fn kind(&self) -> ValueKind {
        self.member().map_or(self.setting().kind(), Member::kind)
    }

    /// Whether the last release does not know this key.
    pub fn is_new(&self) -> bool {
        self.setting().is_new() || self.member().is_some_and(Member::is_new)
    }

    /// One line for operators.
    pub fn meaning(&self) -> &'static str {
        self.member()
            .map_or(self.setting().meaning(), Member::meaning)
    }

    /// The value that means the same as none; `null` if every value means something else.
    pub fn default_value(&self) -> Json {
        match self {
            // without a value, `public_url` follows the address of each node
            Self::Setting(Setting::PublicUrl) | Self::Rule(_) | Self::Table(..) => Json::Null,
            Self::Setting(setting) => setting.default_value(),
            Self::Member(member, _) => member.default_value(),
        }
    }

    pub fn is_default(&self, value: &Value) -> bool {
        matches!(value, Value::Plain(json) if *json == self.default_value())
    }

    /// The value that a field or an argument means; `null` stands for the default. Invalid text
    /// stays text, which is reported when the settings are checked.
    pub fn parse_text(&self, text: &str) -> Json {
        let kind = self.kind();
        let keeps_blanks = kind.is_secret() && !kind.is_list();
        match if keeps_blanks { text } else { text.trim() } {
            "" => Json::Null,
            text => parse_text_value(kind, text),
        }
    }

    /// A value as operators and admins may see it.
    pub fn show(&self, value: Option<&Value>) -> Json {
        match value {
            Some(value) if self.kind().is_secret() && !self.is_default(value) => {
                HIDDEN_VALUE.into()
            }
            Some(value) => value.to_json().into_owned(),
            None => self.default_value(),
        }
    }

    fn sort_key(&self) -> (&'static str, Option<&Target>, &str, Option<&'static str>) {
        let target = match self {
            Self::Rule(target) => Some(target),
            Self::Setting(_) | Self::Table(..) | Self::Member(..) => None,
        };
        let member = self.member().map(Member::name);
        (self.setting().name(), target, self.name(), member)
    }
}

/// By name, so a table comes right before its members.
impl Ord for ValueKey {
    fn cmp(&self, other: &Self) -> Ordering {
        // the same order, but faster: there may be thousands of rules
        if let (Self::Rule(one), Self::Rule(another)) = (self, other) {
            return one.cmp(another);
        }
        self.sort_key().cmp(&other.sort_key())
    }
}

impl PartialOrd for ValueKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// As in TOML: a name with other characters than letters, digits, `-` and `_` stands in quotes.
impl fmt::Display for ValueKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.setting().name())?;
        let name = match self {
            Self::Setting(_) => return Ok(()),
            Self::Rule(target) => &target.to_string(),
            Self::Table(_, name) | Self::Member(_, name) => name,
        };
        let is_bare = |b: u8| b.is_ascii_alphanumeric() || b"-_".contains(&b);
        if !name.is_empty() && name.bytes().all(is_bare) {
            write!(f, ".{name}")?;
        } else {
            write!(f, ".{}", Json::from(name.as_str()))?;
        }
        self.member()
            .map_or(Ok(()), |member| write!(f, ".{member}"))
    }
}

/// Parses the key of a value that the cluster shares.
impl FromStr for ValueKey {
    type Err = SettingsProblem;

    fn from_str(text: &str) -> Result<Self, SettingsProblem> {
        let (first, rest) = text.split_once('.').unwrap_or((text, ""));
        match (Setting::find(first).map(Setting::kind), split_quoted(rest)) {
            (Some(ValueKind::Rules), None) => Target::parse(rest).map(Self::Rule),
            (Some(ValueKind::Rules), Some((target, ""))) => Target::parse(&target).map(Self::Rule),
            (Some(ValueKind::Rules), Some(_)) => Err(SettingsProblem::new(
                "a rule changes only as a whole",
                "`sojourn settings allow` replaces it",
            )),
            (Some(ValueKind::Tables(collection)), quoted) => {
                let (name, member) = rest.rsplit_once('.').unwrap_or((rest, ""));
                let (name, member) = quoted.unwrap_or((name.to_owned(), member));
                match (name.as_str(), member) {
                    ("", _) => Err(SettingsProblem::new(
                        format!("the name is missing after {first}"),
                        format!("write {first}.NAME"),
                    )),
                    (name, "") => Ok(collection.of(name)),
                    (name, member) => collection.find_member(name, member),
                }
            }
            _ => match Setting::find(text) {
                Some(setting) if setting.is_shared() => Ok(Self::Setting(setting)),
                Some(setting) => Err(SettingsProblem::new(
                    format!("{setting} belongs to one machine"),
                    "change it in the settings file of the node, and restart that node",
                )),
                None => Err(SettingsProblem::unknown_key(text, "the request")),
            },
        }
    }
}

/// A name in quotes, and what follows it after a dot.
fn split_quoted(text: &str) -> Option<(String, &str)> {
    let mut names = serde_json::Deserializer::from_str(text).into_iter::<String>();
    let name = names.next()?.ok()?;
    Some((name, text[names.byte_offset()..].trim_start_matches('.')))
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
