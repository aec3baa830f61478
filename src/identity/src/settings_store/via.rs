//! Via: binds the `via` of each app to the id of a node.
//!
//! A binding changes only with the value, or when a command repeats the value. So a new node does not get
//! the apps of a removed one by having its name, not even from a file that is applied again. A file may
//! name a node that has yet to join. An undo restores the earlier id, whichever node has the name by then.

use sojourn_access::{EditKind, invalid_setting};
use sojourn_base::config::{Member, SettingsProblem, ValueKey, ViaNodes};
use sojourn_base::error::{Error, Result};

use super::SettingsStore;
use super::stored::{Draft, StoredSettings};
use crate::actor::Actor;

impl SettingsStore {
    /// # Errors
    /// `Invalid` if a command or an undo names no node, or several.
    pub(super) fn bind_via(&self, before: &StoredSettings, draft: &mut Draft) -> Result<()> {
        let intent = &mut draft.intent;
        let is_file = intent.kind == EditKind::File;
        let mut nodes = ViaNodes::new();
        for app in draft.values.names_with(Member::AppVia) {
            let key = Member::AppVia.of(app);
            let restored = intent.restored_via_nodes.get(app);
            let is_changed = restored.is_some() || !before.values.agrees_with(&draft.values, &key);
            let is_set =
                is_changed || intent.kind == EditKind::Command && intent.entered.sets(&key);
            let bound = before.record.via_nodes.get(app).copied();
            if let Some(node) = bound.filter(|_| !is_set) {
                nodes.insert(app.to_owned(), node);
                continue;
            }
            let found = match restored {
                Some(node) => vec![*node],
                None => self.find_nodes(draft.values.text(&key)),
            };
            if let [node] = found[..] {
                nodes.insert(app.to_owned(), node);
                if bound.is_some_and(|earlier| earlier != node) {
                    draft.rewritten.insert(key);
                }
            } else if is_set && !is_file {
                return Err(unclear_node_error(&key, &found));
            }
        }
        intent.via_nodes = [before.record.via_nodes.clone(), nodes.clone()];
        let is_site = |node: &u64| self.log.is_permanent_learner(*node);
        intent.edge_sites = nodes.values().copied().filter(is_site).collect();
        draft.record.via_nodes = nodes;
        Ok(())
    }

    /// Binds the apps whose node has joined since a file named it.
    pub(crate) async fn bind_joined_nodes(&self) -> Result<()> {
        let stored = self.stored_settings();
        let has_joined = stored.values.names_with(Member::AppVia).any(|app| {
            let key = Member::AppVia.of(app);
            !stored.record.via_nodes.contains_key(app)
                && self.find_nodes(stored.values.text(&key)).len() == 1
        });
        if has_joined {
            // every write binds them
            self.write_settings(Actor::File, |_, _| Ok(())).await?;
        }
        Ok(())
    }

    /// The members with this name or id.
    fn find_nodes(&self, wanted: &str) -> Vec<u64> {
        let mut members = self.log.member_names(&self.own_config.cluster.name);
        members.retain(|id, name| name.as_str() == wanted || wanted.parse::<u64>() == Ok(*id));
        members.into_keys().collect()
    }
}

fn unclear_node_error(key: &ValueKey, found: &[u64]) -> Error {
    let problem = if found.is_empty() {
        SettingsProblem::new(
            format!("{key} names no node of this cluster"),
            "let the node join first; `sojourn cluster status` lists the names",
        )
    } else {
        SettingsProblem::new(
            format!("{key} is the name of {} nodes", found.len()),
            "use the id from `sojourn cluster status`, or give each node its own cluster.name",
        )
    };
    invalid_setting(key.field(), problem)
}
