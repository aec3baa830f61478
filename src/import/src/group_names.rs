//! Group names: gives each distinguished name of a group a name that no other group has.
//!
//! `cn=staff,ou=groups,dc=example` becomes `staff`. If several groups have that name, each also gets
//! the parents that tell them apart, as Keycloak writes it: `wiki/admins` and `payroll/admins`.

use std::collections::{BTreeMap, HashMap};

use sojourn_identity::ldap::distinguished_name::{self, first_value, normalize};

use super::column_names::quote_all;
use super::record::Value;
use super::{FileError, group_lists};

/// The name for each distinguished name, as the file spells it.
#[derive(Default)]
pub struct GroupNames(BTreeMap<String, String>);

impl GroupNames {
    /// Remembers the distinguished names in a cell.
    pub fn add(&mut self, value: &Value) {
        for group in group_lists::read(value).unwrap_or_default() {
            if distinguished_name::is_valid(&group) {
                self.0
                    .entry(group)
                    .or_insert_with_key(|group| first_value(group));
            }
        }
    }

    /// Renames the groups that share a name. Returns a note for each such name.
    pub fn keep_apart(&mut self) -> Result<Vec<String>, FileError> {
        let mut by_name: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (group, name) in &self.0 {
            let groups = by_name.entry(name.to_lowercase()).or_default();
            groups.push(group.clone());
        }
        let mut notes = Vec::new();
        for groups in by_name.into_values() {
            let names = shortest_paths(&groups);
            if names
                .iter()
                .any(|name| !name.eq_ignore_ascii_case(&names[0]))
            {
                let names = quote_all(names.iter().map(String::as_str));
                notes.push(format!("groups with the same name stay apart as {names}"));
            }
            self.0.extend(groups.into_iter().zip(names));
        }
        let mut owners = HashMap::new();
        for (group, name) in &self.0 {
            if let Some(other) = owners.insert(name.to_lowercase(), group)
                && normalize(other) != normalize(group)
            {
                return Err(FileError::new(
                    format!("the groups `{other:.200}` and `{group:.200}` would become one"),
                    "rename one of them in the file",
                ));
            }
        }
        Ok(notes)
    }

    pub fn get<'a>(&'a self, group: &'a str) -> &'a str {
        self.0.get(group).map_or(group, String::as_str)
    }
}

/// The path of each group, without the parents that all of them share.
fn shortest_paths(groups: &[String]) -> Vec<String> {
    let paths: Vec<Vec<String>> = groups
        .iter()
        .map(|group| distinguished_name::path(group))
        .collect();
    let is_shared_parent = |at: &usize| {
        paths.iter().all(|path| {
            at + 1 < path.len() && path[*at].to_lowercase() == paths[0][*at].to_lowercase()
        })
    };
    let shared = (0..paths[0].len()).take_while(is_shared_parent).count();
    paths.iter().map(|path| path[shared..].join("/")).collect()
}
