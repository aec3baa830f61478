//! Exemptions: the key `exempt`, by which an entry drops what the entries around it demand.

use std::collections::BTreeSet;

use super::aspect::Aspect;
use super::policy::EXEMPT_PATHS;
use crate::config::problem::SettingsProblem;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Exemptions {
    pub conditions: BTreeSet<Aspect>,
    /// Whether the wildcards' rules for paths do not apply to the entry's host.
    pub paths: bool,
}

impl Exemptions {
    /// # Errors
    /// A name is unknown.
    pub(crate) fn parse(names: &[&str]) -> Result<Self, SettingsProblem> {
        let mut exemptions = Self::default();
        for name in names {
            let mut conditions = Aspect::ALL
                .into_iter()
                .filter(|aspect| aspect.is_condition());
            if let Some(condition) = conditions.find(|aspect| aspect.name() == *name) {
                exemptions.conditions.insert(condition);
            } else if *name == EXEMPT_PATHS {
                exemptions.paths = true;
            } else {
                let hint = "name factor, max_age, networks or paths";
                return Err(SettingsProblem::new("exempt names an unknown value", hint));
            }
        }
        Ok(exemptions)
    }
}
