//! Machines and devices: the two ways in that an app's own settings turn on.
//!
//! Rules name only machines that exist. So a new app never inherits the access of an earlier one with its
//! name, and a machine gains access only by a change of a rule, which `report` finds.

use std::collections::BTreeSet;

use sojourn_base::config::{AccessRule, AppConfig, SettingsProblem};
use sojourn_base::error::Result;

use super::comparison::{AccessChange, DEVICE_PREFIX};
use super::snapshot::Snapshot;
use crate::{AccessEntries, invalid_setting};

/// Refuses an entry that names anything but a machine, and so also the removal of a machine that an entry names.
pub(super) fn check_named(entries: &AccessEntries) -> Result<()> {
    let machines = entries.apps.iter().filter(|app| app.connection.machine);
    let machines: BTreeSet<&str> = machines.map(|app| app.name.as_str()).collect();
    for entry in entries.list() {
        let AccessRule { target, policy } = &entry.rule;
        if let Some(name) = policy.clients().find(|name| !machines.contains(name)) {
            let message = format!(
                "the rule for {target} would name {name} in clients, but there would be no such service account"
            );
            let hint = format!(
                "take {name} out of the rule first, or add it with `sojourn app add {name} --machine`"
            );
            return Err(invalid_setting(
                "clients",
                SettingsProblem::new(message, hint),
            ));
        }
    }
    Ok(())
}

/// Warns of each machine that could leave out `resource`, and no longer can.
pub(super) fn warn_of_second_hosts(before: &Snapshot<'_>, after: &Snapshot<'_>) -> Vec<String> {
    let mut names: BTreeSet<&str> = BTreeSet::new();
    for entry in after.rules.entries() {
        let mut clients = entry.policy().clients().peekable();
        if clients.peek().is_some() && !before.entries.at(entry.target()).contains(&entry) {
            names.extend(clients);
        }
    }
    let describe = |name: &str| {
        let host = before.rules.find_only_host_of(name)?;
        let is_stopped = after.rules.find_only_host_of(name).is_none()
            && after.rules.admits_machine_at(name, host);
        is_stopped.then(|| format!(
            "rules now name the service account {name} at several hosts, so it gets no token without resource\n  \
                 hint: have it send resource=https://{host}, or take it out of the other rules"
        ))
    };
    names.into_iter().filter_map(describe).collect()
}

/// One change for each existing app whose device flow is turned on or off. The same people may enter, but a
/// stranger can now ask them to type a code.
pub(super) fn compare_device_flows(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Vec<AccessChange> {
    let describe = |app: &AppConfig| {
        let opens = app.connection.device;
        if before.app(&app.name)?.connection.device == opens {
            return None;
        }
        let with_flow = if opens { after } else { before };
        let ruling = with_flow.rules.rule_on_sign_in(&app.name);
        let audience = ruling.audience().to_view();
        Some(AccessChange {
            target: format!("{DEVICE_PREFIX}{}", app.name),
            opens,
            closes: !opens,
            before: audience.clone(),
            after: audience,
        })
    };
    after.apps.iter().filter_map(describe).collect()
}
