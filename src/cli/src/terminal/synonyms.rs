//! Synonyms: tips for commands and flags that people expect, and that have another name here.
//!
//! clap suggests only names with a similar spelling.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};

/// A command, the word after it, and what to run instead.
const COMMANDS: [(&str, &str, &str); 10] = [
    ("cluster", "join", JOIN_TIP),
    ("cluster", "add", JOIN_TIP),
    ("cluster", "delete", "run `sojourn cluster remove NODE`"),
    (
        "user",
        "remove",
        "run `sojourn user delete EMAIL`, or `sojourn user disable EMAIL`",
    ),
    ("user", "create", "run `sojourn user add EMAIL`"),
    ("app", "delete", "run `sojourn app remove NAME`"),
    ("app", "create", "run `sojourn app add NAME`"),
    ("group", "delete", "run `sojourn group remove NAME`"),
    ("token", "delete", "run `sojourn token remove`"),
    ("pass", "delete", "run `sojourn pass remove`"),
];
/// A command that does not exist at the top, and what to run instead.
const TOP_COMMANDS: [(&str, &str); 3] = [
    (
        "start",
        "run `systemctl start sojourn`, or `sojourn serve` without a package",
    ),
    (
        "stop",
        "run `systemctl stop sojourn`, or send SIGTERM to `sojourn serve`",
    ),
    ("restart", "run `systemctl restart sojourn`"),
];
const PORT_TIP: &str = "give an address with the port, as in --listen 127.0.0.1:4000";
const BACKUP_TIP: &str = "to write a backup to backup.folder, run `sojourn backup --now`";
const JOIN_TIP: &str = "run `sojourn cluster token` on a member, and start the new node with `sojourn serve --join TOKEN`";
const GROUPS_TIP: &str = "to admit only some groups to the app, use --allow GROUPS";

pub(crate) fn add_tip(mut error: clap::Error, args: &[OsString]) -> clap::Error {
    if let Some(tip) = find_tip(&error, args) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedValue);
        error.remove(ContextKind::SuggestedArg);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}

fn find_tip(error: &clap::Error, args: &[OsString]) -> Option<&'static str> {
    let command = args
        .get(1)
        .and_then(|word| word.to_str())
        .unwrap_or_default();
    let wrong_argument = error.get(ContextKind::InvalidArg).map(ToString::to_string);
    match error.kind() {
        ErrorKind::InvalidSubcommand
            if let Some((_, tip)) = TOP_COMMANDS.iter().find(|(word, _)| *word == command) =>
        {
            Some(tip)
        }
        ErrorKind::InvalidSubcommand => COMMANDS.into_iter().find_map(|(command, word, tip)| {
            args.windows(2)
                .any(|pair| pair == [command, word])
                .then_some(tip)
        }),
        ErrorKind::InvalidValue => (wrong_argument? == "--groups <WHEN>").then_some(GROUPS_TIP),
        ErrorKind::UnknownArgument => {
            let has_listen = matches!(command, "serve" | "connect") || command.starts_with('-');
            (has_listen && wrong_argument? == "--port").then_some(PORT_TIP)
        }
        ErrorKind::MissingRequiredArgument => {
            let has_other_job = args
                .iter()
                .any(|word| word == "--check" || word == "--new-key");
            (command == "backup" && !has_other_job).then_some(BACKUP_TIP)
        }
        _ => None,
    }
}
