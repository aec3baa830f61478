//! Via: the only node that connects to the upstreams of an app.
//!
//! The setting has a name, which a later node can have too. So the cluster also stores the id of the
//! node that had the name when it was set, and only that id decides.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::node_name::parse_node_name;
use crate::config::problem::SettingsProblem;

/// By app: the id of the node that its `via` is bound to.
pub type ViaNodes = BTreeMap<String, u64>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Via {
    /// As the admin has written it: the name of a node, or its id.
    pub name: String,
    /// `None` until the cluster has bound it, and in a route that was only parsed.
    pub node: Option<u64>,
}

impl Via {
    pub(crate) fn parse(value: &Json) -> Result<Self, SettingsProblem> {
        let is_node = |text: &&str| text.parse::<u64>().is_ok() || parse_node_name(text).is_ok();
        let Some(name) = value.as_str().filter(is_node) else {
            let hint = "write one name or id from `sojourn cluster status`";
            return Err(SettingsProblem::new("is not the name of a node", hint));
        };
        Ok(Self {
            name: name.to_owned(),
            node: None,
        })
    }

    pub(crate) fn is_same_node(&self, other: &Self) -> bool {
        match self.node.zip(other.node) {
            Some((own, other)) => own == other,
            None => self.name == other.name,
        }
    }
}
