//! File checks: whether a new cluster could start with the apps and rules of a configuration.

use std::collections::BTreeSet;

use sojourn_access::{AccessEntries, EditKind, Intent, impact};
use sojourn_base::config::{Collection, Config, Member, SettingValues, SettingsProblem, Value};
use sojourn_base::error::{Error, Result};

/// Checks that a new cluster could start with the apps and access rules of this configuration.
///
/// # Errors
/// `Invalid` if they cannot be read, or are ambiguous.
pub fn check_own_access(config: &Config) -> Result<()> {
    check_is_readable(config)?;
    assess_first(config.own_values().values)
}

/// Like [`check_own_access`], for a file that may belong to an existing cluster.
///
/// Returns warnings, for example if a rule names a machine in `clients` that the file does not define.
/// That is no error, because the cluster may have the machine.
///
/// # Errors
/// As for [`check_own_access`].
pub fn check_file_access(config: &Config) -> Result<Vec<SettingsProblem>> {
    let mut values = config.own_values().values;
    let entries = AccessEntries::of(&values);
    let listed = entries.list().into_iter();
    let missing: BTreeSet<String> = listed
        .flat_map(|entry| entry.policy().clients())
        .filter(|name| !values.contains(&Member::AppMachine.of(name)))
        .map(str::to_owned)
        .collect();
    let mut warnings = Vec::new();
    for name in &missing {
        values.insert(Collection::Apps.of(name), Value::table());
        values.insert(Member::AppMachine.of(name), true);
        warnings.push(SettingsProblem::new(
            format!("a rule names {name} in clients, but this configuration has no such service account"),
            format!("the cluster must already have it; for a new cluster, set machine = true in [apps.{name}]"),
        ));
    }
    warnings.extend(impact::list_url_problems(&entries));
    assess_first(values)?;
    Ok(warnings)
}

/// # Errors
/// `Invalid` if the node has started without the apps and rules of its file, because they have errors.
pub(super) fn check_is_readable(config: &Config) -> Result<()> {
    config.entry_problems().map_or(Ok(()), |problems| {
        let message = problems.to_string().into();
        Err(Error::Invalid { field: "", message })
    })
}

fn assess_first(mut values: SettingValues) -> Result<()> {
    let none = SettingValues::default();
    let intent = Intent {
        kind: EditKind::File,
        entered: values.clone(),
        ..Intent::default()
    };
    impact::assess(&none, &AccessEntries::default(), &mut values, &intent).map(drop)
}
