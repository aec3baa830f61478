//! Object kind: what a caller has asked for and not found.
//!
//! The names are published: they are part of messages, and select the translation of
//! `error-not-found`.

use std::fmt;

/// What [`Error::NotFound`](super::Error::NotFound) is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ObjectKind {
    Action,
    App,
    Challenge,
    Change,
    ChangeOnTrial,
    ConnectedAccount,
    Demo,
    Endpoint,
    Factor,
    Group,
    GroupRule,
    Invitation,
    Link,
    Logo,
    Machine,
    Node,
    Page,
    Provider,
    ProviderToken,
    Resource,
    Rule,
    Session,
    Setup,
    Token,
    UnconfirmedFactor,
    User,
}

impl ObjectKind {
    /// The name in messages, such as "connected account".
    pub fn name(self) -> &'static str {
        match self {
            Self::Action => "action",
            Self::App => "app",
            Self::Challenge => "challenge",
            Self::Change => "change",
            Self::ChangeOnTrial => "change that waits for a confirmation",
            Self::ConnectedAccount => "connected account",
            Self::Demo => "demo",
            Self::Endpoint => "endpoint",
            Self::Factor => "factor",
            Self::Group => "group",
            Self::GroupRule => "rule for this group",
            Self::Invitation => "invitation",
            Self::Link => "link",
            Self::Logo => "logo",
            Self::Machine => "service account",
            Self::Node => "node",
            Self::Page => "page",
            Self::Provider => "provider",
            Self::ProviderToken => "provider token",
            Self::Resource => "resource",
            Self::Rule => "rule",
            Self::Session => "session",
            Self::Setup => "setup",
            Self::Token => "token",
            Self::UnconfirmedFactor => "unconfirmed factor",
            Self::User => "user",
        }
    }

    /// What an operator can do if no such object is found.
    pub fn hint(self) -> &'static str {
        match self {
            Self::App => "`sojourn app list` shows all apps",
            Self::Change | Self::ChangeOnTrial => {
                "`sojourn settings history` shows the last changes"
            }
            Self::ConnectedAccount | Self::Factor | Self::UnconfirmedFactor => {
                "`sojourn user show EMAIL` shows the account"
            }
            Self::Group => {
                "`sojourn group list` shows all groups, `sojourn group add NAME` adds one"
            }
            Self::GroupRule | Self::Resource | Self::Rule => {
                "`sojourn settings show access` shows all rules"
            }
            Self::Invitation | Self::Link => {
                "it was used, replaced or withdrawn, or has expired; `sojourn user show EMAIL` shows the account, if any"
            }
            Self::Machine => {
                "`sojourn app list` shows all apps, `sojourn app add NAME --machine` adds a service account"
            }
            Self::Node => "`sojourn cluster status` lists all nodes",
            Self::Session => "`sojourn session list` shows all live sessions",
            Self::Token => "`sojourn token list` shows all tokens",
            Self::User => "`sojourn user list` shows all accounts",
            Self::Demo | Self::Logo | Self::Provider => {
                "`sojourn settings show` shows what is configured"
            }
            Self::Action | Self::Endpoint | Self::Page => "check the URL",
            Self::Challenge | Self::ProviderToken | Self::Setup => {
                "it may have expired; start again"
            }
        }
    }
}

impl fmt::Display for ObjectKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
