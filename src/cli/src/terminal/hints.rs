//! Hints: repeats `--config` in the commands that messages suggest.
//!
//! Without the flag, a copied command would reach another node, or start this one without its
//! settings. Most hints are written where the flag is unknown, many of them by the node. So it is
//! added when they are printed, to every command in backticks.

use std::path::Path;
use std::sync::OnceLock;

pub(crate) use sojourn_base::error::shell_word::quote;

/// The settings file on the command line of this process, as a word for the shell.
static CONFIG: OnceLock<String> = OnceLock::new();

/// Makes hints name this settings file, unless the environment names it for the next command, too.
pub(crate) fn remember_config(file: &Path) {
    if std::env::var_os("SOJOURN_CONFIG").is_none_or(|named| named != file) {
        CONFIG.get_or_init(|| quote(&file.to_string_lossy()));
    }
}

/// The message with `--config` in each command that it suggests, if this command got the flag.
pub(crate) fn complete(message: &str) -> String {
    match CONFIG.get() {
        Some(file) => add_config(message, file),
        None => message.to_owned(),
    }
}

fn add_config(message: &str, file: &str) -> String {
    let mut completed = String::new();
    for part in message.split_inclusive('`') {
        match part.strip_suffix('`') {
            Some(command) if command.starts_with("sojourn ") && !command.contains("--config") => {
                completed.extend([command, " --config ", file, "`"]);
            }
            _ => completed.push_str(part),
        }
    }
    completed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_get_the_flag() {
        let message = "`id` is wrong: `sojourn status` or `sojourn serve --config b`; `systemctl start sojourn`";
        assert_eq!(
            add_config(message, &quote("ada's a.toml")),
            message.replace("status", r"status --config 'ada'\''s a.toml'")
        );
    }
}
