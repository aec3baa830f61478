//! File commands: `sojourn settings apply`, `diff` and `release`, which are about a configuration file.

use std::io::Write;
use std::path::{Path, PathBuf};

use sojourn_base::config::{SettingValues, Settings, SettingsProblem, SettingsSources, ValueKey};
use sojourn_control::SettingsRequest;
use sojourn_control::protocol::{ChosenFile, SettingsChange};

use super::change_output::{print_finding, print_values};
use crate::terminal::output;
use crate::{CommonArgs, Failure};

pub(super) fn choose_file(
    file: Option<PathBuf>,
    replaces_all: bool,
) -> Result<ChosenFile, Failure> {
    if file.is_none() {
        eprintln!(
            "note: these are the values of this node's start; to apply later edits, name the file"
        );
    }
    let path = file.as_ref().and_then(|file| file.canonicalize().ok());
    Ok(ChosenFile {
        path: path.unwrap_or_default().display().to_string(),
        values: file
            .map(|file| read_file(&file, replaces_all))
            .transpose()?,
        replaces_all,
        ..ChosenFile::default()
    })
}

pub(crate) fn read_file(path: &Path, replaces_all: bool) -> Result<SettingValues, Failure> {
    let settings = Settings::merge(&SettingsSources::from_process(Some(path.to_owned())))?;
    let own = settings.to_own_values()?;
    if replaces_all && !own.has_file() {
        let message = format!(
            "{} names no cluster-wide setting, so it would remove all of them",
            path.display()
        );
        let hint = "check the path, and the program that wrote the file; `sojourn settings unset KEY` removes one value";
        return Err(SettingsProblem::new(message, hint).into());
    }
    let of_machine = settings.machine_settings_in_file();
    if !of_machine.is_empty() {
        let keys = of_machine.join(", ");
        eprintln!(
            "note: these belong to one machine, and change only when its node restarts: {keys}"
        );
    }
    Ok(own.values)
}

pub(super) fn print_diff(
    common: &CommonArgs,
    file: PathBuf,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let file = choose_file(Some(file), true)?;
    let try_file = |accepts_gains: bool| {
        common.call_node::<SettingsChange>(SettingsRequest::Apply(ChosenFile {
            accepts_gains,
            is_dry_run: true,
            ..file.clone()
        }))
    };
    // it shows the gains, instead of refusing them
    let change = try_file(true)?;
    if json {
        output::print_json(out, &change)?;
    } else if change.values.is_empty() {
        // such as the apps and rules that commands have added
        change.findings.iter().for_each(print_finding);
        writeln!(out, "the cluster has the settings of this file")?;
    } else {
        print_values(&change, out)?;
        let flags = if try_file(false).is_ok() {
            "--replace"
        } else {
            "--replace --accept-gains"
        };
        eprintln!(
            "  hint: nothing was changed; `sojourn settings apply FILE {flags}` makes these changes"
        );
    }
    change.values.is_empty().ok_or(Failure::Reported)
}

pub(super) fn release(
    common: &CommonArgs,
    keys: &[String],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let entries: Result<Vec<ValueKey>, SettingsProblem> =
        keys.iter().map(|key| key.parse()).collect();
    let entries = entries?;
    let request = SettingsRequest::Release {
        entries: entries.clone(),
    };
    common.call_node::<()>(request)?;
    for entry in entries {
        writeln!(out, "{entry} now belongs to the cluster")?;
    }
    eprintln!(
        "  hint: starts ignore it in the configuration file, until `sojourn settings apply FILE` takes it back"
    );
    Ok(())
}
