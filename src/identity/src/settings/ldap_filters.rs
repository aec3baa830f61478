//! LDAP filters: refuses a new `user_filter` or `group_filter` with invalid syntax.
//!
//! Reading the settings checks only the parentheses, so that a node still starts with a stored invalid
//! filter.

use sojourn_base::config::{Config, Member, SettingsProblem};
use sojourn_base::error::Result;

use super::invalid_setting;
use crate::ldap::{FILTER_HINT, is_valid_filter};

pub(super) fn check_new_filters(earlier: &Config, config: &Config) -> Result<()> {
    let Some(directory) = &config.ldap else {
        return Ok(());
    };
    let known = earlier.ldap.as_ref();
    for (member, filter, stored) in [
        (
            Member::LdapUserFilter,
            &directory.user_filter,
            known.map(|known| &known.user_filter),
        ),
        (
            Member::LdapGroupFilter,
            &directory.group_filter,
            known.map(|known| &known.group_filter),
        ),
    ] {
        if !filter.is_empty() && Some(filter) != stored && !is_valid_filter(filter) {
            let key = member.of(&directory.name);
            let problem = SettingsProblem::new(format!("{key} is not an LDAP filter"), FILTER_HINT);
            return Err(invalid_setting(key.field(), problem));
        }
    }
    Ok(())
}
