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
const JOIN_TIP: &str = "run `sojourn cluster token` on a member, and start the new node with `sojourn serve --join TOKEN`";
const GROUPS_TIP: &str = "to admit only some groups to the app, use --allow GROUPS";

pub(crate) fn add_tip(mut error: clap::Error, args: &[OsString]) -> clap::Error {
    if let Some(tip) = find_tip(&error, args) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedValue);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}

fn find_tip(error: &clap::Error, args: &[OsString]) -> Option<&'static str> {
    match error.kind() {
        ErrorKind::InvalidSubcommand => COMMANDS.into_iter().find_map(|(command, word, tip)| {
            args.windows(2)
                .any(|pair| pair == [command, word])
                .then_some(tip)
        }),
        ErrorKind::InvalidValue => {
            let flag = error.get(ContextKind::InvalidArg)?.to_string();
            (flag == "--groups <WHEN>").then_some(GROUPS_TIP)
        }
        _ => None,
    }
}
