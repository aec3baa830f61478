//! Aspect: one value that both an access rule and an app can have.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::config::schema::Member;

/// Rules store it: add new variants at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Aspect {
    Groups,
    Factor,
    MaxAge,
    Networks,
    PublicNetworks,
    Keys,
    Passes,
    Agents,
    Clients,
    Sign,
    DeviceTokens,
}

impl Aspect {
    pub const ALL: [Self; 11] = [
        Self::Groups,
        Self::Factor,
        Self::MaxAge,
        Self::Networks,
        Self::PublicNetworks,
        Self::Keys,
        Self::Passes,
        Self::Agents,
        Self::DeviceTokens,
        Self::Clients,
        Self::Sign,
    ];

    /// The member of an app that has it.
    pub fn member(self) -> Member {
        match self {
            Self::Groups => Member::AppGroups,
            Self::Factor => Member::AppFactor,
            Self::MaxAge => Member::AppMaxAge,
            Self::Networks => Member::AppNetworks,
            Self::PublicNetworks => Member::AppPublicNetworks,
            Self::Keys => Member::AppKeys,
            Self::Passes => Member::AppPasses,
            Self::Agents => Member::AppAgents,
            Self::DeviceTokens => Member::AppDeviceTokens,
            Self::Clients => Member::AppClients,
            Self::Sign => Member::AppSign,
        }
    }

    pub fn name(self) -> &'static str {
        self.member().name()
    }

    /// The value of a complete rule that does not name it.
    pub fn empty(self) -> Json {
        match self {
            Self::Factor => json!(1),
            Self::MaxAge => json!(""),
            Self::Groups | Self::Networks | Self::PublicNetworks | Self::Clients => json!([]),
            Self::Keys | Self::Passes | Self::Agents | Self::DeviceTokens | Self::Sign => {
                json!(false)
            }
        }
    }

    pub fn is_condition(self) -> bool {
        matches!(self, Self::Factor | Self::MaxAge | Self::Networks)
    }
}

impl Member {
    pub fn aspect(self) -> Option<Aspect> {
        Aspect::ALL.into_iter().find(|it| it.member() == self)
    }
}
