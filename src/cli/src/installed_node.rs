//! Installed node: the node that systemd runs, which commands use if nothing names another one.
//!
//! `cluster/sojourn.service` keeps its settings and its data at fixed places. Its settings may be
//! readable only for the node's user, so commands that talk to the node do not read them. `serve`
//! and `restore` fill a data directory, so they never choose this one by themselves.

use std::fs::File;
use std::path::{Path, PathBuf};

use sojourn_base::config::{Config, Setting, SettingsFile, SettingsProblem, SettingsSources};

use super::Failure;

/// The settings file of the unit, below the root.
const SETTINGS_FILE: &str = "etc/sojourn/sojourn.toml";
/// The data directory that the unit sets, below the root.
const DATA_DIR: &str = "var/lib/sojourn";
/// The folder for backups that the unit creates, below the root.
const BACKUP_DIR: &str = "var/lib/sojourn-backups";
/// The example that the packages copy to the settings file, below the root.
const EXAMPLE_FILE: &str = "usr/share/sojourn/sojourn.toml";
/// The group as which the unit runs the node.
const GROUP: &str = "sojourn";
/// What names the data directory in messages about settings.
const DATA_SOURCE: &str = "the systemd unit";

/// A directory that takes the place of `/` in tests.
const ROOT_VARIABLE: &str = "TEST_SYSTEM_ROOT";

/// The files of the installed node.
pub(super) struct InstalledNode {
    /// `None` if there is no such file.
    settings: Option<PathBuf>,
    /// `None` if there is no such directory. The settings then name another one.
    pub(super) data: Option<PathBuf>,
}

impl InstalledNode {
    /// The installed node, unless the environment or the working directory names another one.
    pub(super) fn find() -> Option<Self> {
        let settings = settings_file();
        let data = below_root(DATA_DIR);
        let local_settings = Path::new("sojourn.toml");
        let names_another = if local_settings.exists() {
            !is_same_file(local_settings, &settings)
        } else {
            // a start that fails leaves this directory empty
            !is_missing_or_empty(Path::new("data/node"))
        };
        let installed = Self {
            settings: Some(settings).filter(|file| file.exists()),
            data: Some(data).filter(|dir| dir.is_dir()),
        };
        let is_installed = installed.settings.is_some() || installed.data.is_some();
        (is_installed && !names_another && std::env::var_os("SOJOURN_DATA").is_none())
            .then_some(installed)
    }

    /// Adds the settings of this node, and tells the operator.
    ///
    /// # Errors
    /// This user may not read them.
    pub(super) fn add_to(self, sources: &mut SettingsSources) -> Result<(), Failure> {
        if let Some(file) = self.settings {
            File::open(&file).map_err(|e| {
                let hint = "run this with sudo, or as the user that runs the node";
                Failure::because(format!("cannot read {}", file.display()), e, hint)
            })?;
            eprintln!(
                "  note: using the settings of the installed node, {}",
                file.display()
            );
            sources.file = SettingsFile::Required(file);
        }
        sources.flags.extend(
            self.data
                .map(|data| (Setting::Data, data.display().to_string(), DATA_SOURCE)),
        );
        Ok(())
    }
}

fn below_root(path: &str) -> PathBuf {
    let root = std::env::var_os(ROOT_VARIABLE).unwrap_or_else(|| "/".into());
    Path::new(&root).join(path)
}

/// The settings file of the unit, whether it exists or not.
pub(super) fn settings_file() -> PathBuf {
    below_root(SETTINGS_FILE)
}

/// The only folder outside its data in which the unit lets the node write backups.
pub(super) fn backup_folder() -> PathBuf {
    below_root(BACKUP_DIR)
}

/// Whether the settings file is still the example of the package, byte for byte.
pub(super) fn has_unedited_example() -> bool {
    let read = |path| std::fs::read(below_root(path)).ok();
    read(EXAMPLE_FILE).is_some_and(|example| read(SETTINGS_FILE) == Some(example))
}

/// The id of the unit's group, once the package or the operator has added it.
pub(super) fn find_group_id() -> Option<u32> {
    let groups = std::fs::read_to_string(below_root("etc/group")).ok()?;
    // group(5): name, password, id, members
    groups.lines().find_map(|line| {
        let mut fields = line.split(':');
        fields.next().filter(|name| *name == GROUP)?;
        fields.nth(1)?.parse().ok()
    })
}

/// The failure that the installed node does not run on its directory.
pub(super) fn not_running(data: &Path) -> Failure {
    let hint = match find_settings_problem() {
        Some(problem) => format!(
            "{}; `sojourn config check` says more; correct that, and run `systemctl restart sojourn`",
            problem.message
        ),
        None => "`journalctl -u sojourn` shows why it has stopped or cannot start; `systemctl start sojourn` starts \
                 it; --data names another node"
            .to_owned(),
    };
    Failure::Other(format!(
        "no node runs on {}\n  hint: {hint}",
        data.display()
    ))
}

/// The first mistake in the settings file of the unit, if this user may read that.
fn find_settings_problem() -> Option<SettingsProblem> {
    let file = settings_file();
    File::open(&file).ok()?;
    let problems = Config::load_for_node(&SettingsSources::from_process(Some(file))).err()?;
    problems.0.into_iter().next()
}

fn is_missing_or_empty(directory: &Path) -> bool {
    match directory.read_dir() {
        Ok(mut entries) => entries.next().is_none(),
        Err(_) => !directory.exists(),
    }
}

fn is_same_file(one: &Path, other: &Path) -> bool {
    let resolve = |path: &Path| std::fs::canonicalize(path).ok();
    resolve(one).is_some_and(|one| resolve(other) == Some(one))
}
