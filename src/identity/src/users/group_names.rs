//! Group names: the form in which an account or an app stores its groups.

use sojourn_base::error::{Error, Result};
use sojourn_base::{config, limits};

use super::user_store::changes::too_many_groups_error;

/// Checks the names of a user's groups, and sorts them.
pub(crate) fn normalize_groups(mut groups: Vec<String>) -> Result<Vec<String>> {
    if let Some(why) = groups
        .iter()
        .find_map(|group| config::group_name_error(group))
    {
        return Err(Error::Invalid {
            field: "groups",
            message: why,
        });
    }
    groups.sort();
    groups.dedup();
    if groups.len() > limits::GROUPS_MAX {
        return Err(too_many_groups_error());
    }
    Ok(groups)
}
