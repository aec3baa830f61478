//! Wrong use: an error of clap without the values that it did not expect.
//!
//! Some people write a password or a token as an argument where none belongs, and clap repeats it.
//! What a command prints often ends in the log of another program.

use clap::error::{ContextKind, ContextValue, ErrorKind};
use sojourn_base::config::is_plausible_name;

/// Hides unexpected values. Names of flags and commands stay, because people mistype them.
pub(crate) fn hide_values(mut error: clap::Error) -> clap::Error {
    let part = match error.kind() {
        ErrorKind::UnknownArgument => ContextKind::InvalidArg,
        ErrorKind::TooManyValues => ContextKind::InvalidValue,
        ErrorKind::InvalidSubcommand => ContextKind::InvalidSubcommand,
        _ => return error,
    };
    let is_name = match error.get(part) {
        Some(ContextValue::String(text)) => match part {
            ContextKind::InvalidArg => text.starts_with('-') && is_plausible_name(text),
            ContextKind::InvalidSubcommand => is_plausible_name(text),
            _ => false,
        },
        _ => true,
    };
    if !is_name {
        error.insert(part, ContextValue::String("(hidden)".into()));
        // the suggestions repeat the value
        error.remove(ContextKind::Suggested);
    }
    error
}

#[cfg(test)]
mod tests {
    use clap::{Arg, ArgAction, Command};

    use super::*;

    #[test]
    fn only_names_of_flags_and_commands_are_repeated() {
        let set =
            Command::new("set").arg(Arg::new("stdin").long("stdin").action(ArgAction::SetTrue));
        let command = Command::new("test")
            .subcommand_required(true)
            .subcommand(set);
        let error = |args: &[&str]| {
            let args = ["test"].iter().chain(args);
            let error = command
                .clone()
                .try_get_matches_from(args)
                .expect_err("accept wrong use");
            hide_values(error).to_string()
        };
        for args in [
            &["set", "hunter2"][..],
            &["set", "--stdin=hunter2"],
            &["set", "--hunter2hunter2"],
            &["hunter2_1"],
        ] {
            let text = error(args);
            assert!(
                !text.contains("hunter2") && text.contains("(hidden)"),
                "{args:?}: {text}"
            );
        }
        assert!(error(&["set", "--stdni"]).contains("'--stdni'"));
        assert!(error(&["sett"]).contains("'sett'"));
        assert!(error(&["set", "--password=hunter2"]).contains("'--password'"));
    }
}
