//! Filter: selects people. The list in the console, `sojourn user list` and the API share it, and
//! the names of its parameters.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{Millis, format_rfc3339, parse_deadline, start_of_day};
use sojourn_base::config::split_groups;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::Role;

use super::person::Person;

const DAY_MS: Millis = 86_400_000;

/// Selects the people for whom all its parts hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeopleFilter {
    pub view: PeopleView,
    pub role: Option<RoleFilter>,
    /// Members of any of these groups.
    pub groups: Vec<String>,
    /// People who already had an account on that day, and have not signed in on it or later.
    pub no_sign_in_since: Option<Since>,
}

/// The people in one state. From `Waiting` to `Expiring`, the views leave out disabled accounts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PeopleView {
    #[default]
    All,
    /// Not approved yet.
    Waiting,
    /// Without a confirmed passkey or authenticator app.
    NoFactor,
    /// Without a password, a factor and an account at an identity provider.
    CannotSignIn,
    /// No sign-in for 90 days.
    Away,
    /// With an expiry date.
    Expiring,
    Disabled,
    /// Admins, support and auditors.
    Admins,
    /// Created in the last 7 days.
    New,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleFilter {
    Any,
    Admin,
    Support,
    Auditor,
}

/// A day in UTC, written as `90d` or `2026-01-31`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Since {
    DaysAgo(u16),
    Date(Millis),
}

impl PeopleFilter {
    /// Reads the parameters `view`, `role`, `group` and `no_sign_in_since`. Empty ones select everyone.
    ///
    /// # Errors
    /// `BadRequest`, which says what the parameter may be; those of `parameter`.
    pub fn from_parameters<'a>(parameter: impl Fn(&str) -> Result<&'a str>) -> Result<Self> {
        fn parse<T: FromStr<Err = String>>(text: &str) -> Result<Option<T>> {
            let parsed = (!text.is_empty()).then(|| text.parse()).transpose();
            parsed.map_err(|why: String| Error::BadRequest(why.into()))
        }
        Ok(Self {
            view: parse(parameter("view")?)?.unwrap_or_default(),
            role: parse(parameter("role")?)?,
            groups: split_groups(parameter("group")?)
                .map(str::to_owned)
                .collect(),
            no_sign_in_since: parse(parameter("no_sign_in_since")?)?,
        })
    }

    /// The parameters that [`PeopleFilter::from_parameters`] reads.
    pub fn to_parameters(&self) -> [(&'static str, String); 4] {
        let view = Some(self.view).filter(|view| *view != PeopleView::All);
        let since = self.no_sign_in_since.map(|since| since.to_string());
        [
            ("view", view.map_or("", PeopleView::name).to_owned()),
            ("role", self.role.map_or("", RoleFilter::name).to_owned()),
            ("group", self.groups.join(",")),
            ("no_sign_in_since", since.unwrap_or_default()),
        ]
    }

    pub fn selects_everyone(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn selects(&self, person: &Person, now: Millis) -> bool {
        let is_member = self.groups.iter().any(|it| person.groups.contains(it));
        self.view.selects(person, now)
            && self.role.is_none_or(|role| role.selects(person))
            && (is_member || self.groups.is_empty())
            && self
                .no_sign_in_since
                .is_none_or(|since| since.is_after_last_visit(person, now))
    }
}

impl PeopleView {
    pub const ALL: [Self; 9] = [
        Self::All,
        Self::Waiting,
        Self::NoFactor,
        Self::CannotSignIn,
        Self::Away,
        Self::Expiring,
        Self::Disabled,
        Self::Admins,
        Self::New,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Waiting => "waiting",
            Self::NoFactor => "no-factor",
            Self::CannotSignIn => "cannot-sign-in",
            Self::Away => "away",
            Self::Expiring => "expiring",
            Self::Disabled => "disabled",
            Self::Admins => "admins",
            Self::New => "new",
        }
    }

    pub(crate) fn selects(self, person: &Person, now: Millis) -> bool {
        let is_enabled = !person.is_disabled;
        match self {
            Self::All => true,
            Self::Waiting => is_enabled && !person.is_approved,
            Self::NoFactor => is_enabled && !person.has_second_factor,
            Self::CannotSignIn => is_enabled && !person.can_sign_in,
            Self::Away => is_enabled && Since::DaysAgo(90).is_after_last_visit(person, now),
            Self::Expiring => is_enabled && person.expires,
            Self::Disabled => person.is_disabled,
            Self::Admins => RoleFilter::Any.selects(person),
            Self::New => person.created_at > now - 7 * DAY_MS,
        }
    }
}

impl RoleFilter {
    const ALL: [Self; 4] = [Self::Any, Self::Admin, Self::Support, Self::Auditor];

    pub fn name(self) -> &'static str {
        match self {
            Self::Any => "any",
            Self::Admin => "admin",
            Self::Support => "support",
            Self::Auditor => "auditor",
        }
    }

    fn selects(self, person: &Person) -> bool {
        match self {
            Self::Any => person.is_admin || person.role.is_some(),
            Self::Admin => person.is_admin,
            Self::Support => person.role == Some(Role::Support),
            Self::Auditor => person.role == Some(Role::Auditor),
        }
    }
}

impl Since {
    /// The creation of an account is a visit, too, so that nobody disables newcomers as dormant.
    fn is_after_last_visit(self, person: &Person, now: Millis) -> bool {
        let day = start_of_day(match self {
            Self::DaysAgo(days) => now - Millis::from(days) * DAY_MS,
            Self::Date(date) => date,
        });
        person.created_at < day && person.last_sign_in < Some(day)
    }
}

fn find_by_name<T: Copy>(
    what: &str,
    all: &[T],
    name: fn(T) -> &'static str,
    text: &str,
) -> Result<T, String> {
    let found = all.iter().copied().find(|it| name(*it) == text);
    found.ok_or_else(|| {
        let names: Vec<&str> = all.iter().copied().map(name).collect();
        format!("the {what} must be one of {}", names.join(", "))
    })
}

impl FromStr for PeopleView {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        find_by_name("view", &Self::ALL, Self::name, text)
    }
}

impl FromStr for RoleFilter {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        find_by_name("role", &Self::ALL, Self::name, text)
    }
}

impl FromStr for Since {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let since = match text.strip_suffix('d') {
            Some(days) => days.parse().ok().map(Self::DaysAgo),
            None => parse_deadline(text).map(Self::Date),
        };
        since.ok_or_else(|| {
            "write a number of days such as 90d, or a date such as 2026-01-31".into()
        })
    }
}

impl fmt::Display for Since {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DaysAgo(days) => write!(f, "{days}d"),
            Self::Date(date) => f.write_str(format_rfc3339(*date).split('T').next().unwrap_or("")),
        }
    }
}
