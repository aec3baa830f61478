//! Member: what a table such as `[providers.NAME]` can contain, and how each value is entered.

use super::{apps, attributes, groups, providers};

/// How a value is entered and shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ValueKind {
    Text,
    Choice(&'static [&'static str]),
    Flag,
    Number,
    /// Texts, separated by commas or line ends.
    List,
    /// Texts that may contain commas, one on each line.
    Lines,
    Secret,
    Secrets,
    /// The password or client secret of an app. The cluster keeps only its digest.
    AppSecret,
    /// A file names it by a path, the cluster by the id of its content.
    Logo,
    /// Who may pass a door.
    Rule,
    /// A provider, an attribute, a group or an app as a whole.
    Table,
}

impl ValueKind {
    /// Whether values must never be shown.
    pub fn is_secret(self) -> bool {
        matches!(self, Self::Secret | Self::Secrets | Self::AppSecret)
    }
}

/// One setting within a table.
#[derive(Debug)]
pub(super) struct Member {
    pub name: &'static str,
    pub kind: ValueKind,
    /// As JSON; empty if no value means the same as none.
    pub default: &'static str,
    /// One line for operators.
    pub meaning: &'static str,
}

impl Member {
    /// A member that is off or empty by default.
    pub const fn new(name: &'static str, kind: ValueKind, meaning: &'static str) -> Self {
        let default = match kind {
            ValueKind::Flag => "false",
            ValueKind::List | ValueKind::Lines | ValueKind::AppSecret => "[]",
            _ => r#""""#,
        };
        Self {
            name,
            kind,
            default,
            meaning,
        }
    }

    pub const fn with_default(self, default: &'static str) -> Self {
        Self { default, ..self }
    }
}

/// The members of the tables of a setting; empty if it has no tables.
pub(super) fn members_of(setting: &str) -> &'static [Member] {
    match setting {
        "providers" => &providers::MEMBERS,
        "attributes" => &attributes::MEMBERS,
        "groups" => &groups::MEMBERS,
        "apps" => &apps::MEMBERS,
        _ => &[],
    }
}

pub(super) const fn names_of<const N: usize>(members: &[Member; N]) -> [&'static str; N] {
    let mut names = [""; N];
    let mut at = 0;
    while at < N {
        names[at] = members[at].name;
        at += 1;
    }
    names
}
