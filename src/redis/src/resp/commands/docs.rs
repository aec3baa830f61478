//! Docs: answers `COMMAND`, which clients use for completion and help.

use bytes::Bytes;

use super::connection_commands::{self, CONNECTION_COMMANDS, ConnectionCommand};
use crate::keyspace::{self, Access, CommandSpec, KeySpec, Reply, errors};

/// One line per command: name, group, arguments, summary.
const COMMAND_DOCS: &str = include_str!("../../../../../data/redis-commands.txt");

/// The commands that name a script by its hash, and those as which they run.
const SCRIPTS_BY_HASH: [(&str, &str); 2] = [("evalsha", "eval"), ("evalsha_ro", "eval_ro")];

/// Most names in one `COMMAND DOCS` or `COMMAND INFO`. There are fewer commands.
const DOCS_NAMES_MAX: usize = 500;

/// `COMMAND`: describes the commands, as far as clients need it.
pub(super) fn describe_commands(args: &[Bytes]) -> Reply {
    let all = || {
        Reply::Array(
            key_commands()
                .map(|(name, spec)| key_command_info(name, spec))
                .chain(CONNECTION_COMMANDS.iter().map(connection_command_info))
                .collect(),
        )
    };
    let Some(subcommand) = args.first() else {
        return all();
    };
    match (subcommand.to_ascii_lowercase().as_slice(), &args[1..]) {
        (b"count", []) => Reply::count(key_commands().count() + CONNECTION_COMMANDS.len()),
        (b"list", []) => {
            let names = key_commands()
                .map(|(name, _)| name)
                .chain(CONNECTION_COMMANDS.iter().map(|command| command.name));
            Reply::Array(names.map(Reply::bulk).collect())
        }
        (b"docs", names) if names.len() <= DOCS_NAMES_MAX => command_docs(names),
        (b"info", []) => all(),
        (b"info", names) if names.len() <= DOCS_NAMES_MAX => {
            Reply::Array(names.iter().map(|name| command_info(name)).collect())
        }
        (b"getkeys", [name, _, ..]) => {
            match find_key_command(name).map(|(_, spec)| (spec, spec.accepts_arity(args.len() - 1)))
            {
                Some((spec, true)) => match spec.keys_of(&args[1..]) {
                    Some(keys) if !keys.is_empty() => {
                        Reply::Array(keys.iter().map(|key| Reply::Bulk((*key).clone())).collect())
                    }
                    _ => Reply::err("ERR The command has no key arguments"),
                },
                Some((_, false)) => {
                    Reply::err("ERR Invalid number of arguments specified for command")
                }
                None => Reply::err("ERR Invalid command specified"),
            }
        }
        _ => errors::syntax(),
    }
}

/// The commands on keys, by the names under which clients call them.
fn key_commands() -> impl Iterator<Item = (&'static str, &'static CommandSpec)> {
    let by_hash = SCRIPTS_BY_HASH.into_iter();
    keyspace::all_commands()
        .map(|spec| (spec.name, spec))
        .chain(by_hash.filter_map(|(name, runs_as)| {
            Some((name, keyspace::find_command(runs_as.as_bytes())?))
        }))
}

fn find_key_command(name: &[u8]) -> Option<(&'static str, &'static CommandSpec)> {
    key_commands().find(|(known, _)| name.eq_ignore_ascii_case(known.as_bytes()))
}

/// Whether the Redis port has a command with this name.
pub fn has_command(name: &str) -> bool {
    command_info(name.as_bytes()) != Reply::Null
}

fn command_info(name: &[u8]) -> Reply {
    match (connection_commands::find(name), find_key_command(name)) {
        (Some(command), _) => connection_command_info(command),
        (None, Some((name, spec))) => key_command_info(name, spec),
        (None, None) => Reply::Null,
    }
}

fn connection_command_info(command: &ConnectionCommand) -> Reply {
    command_info_reply(command.name, command.arity, "fast", [0, 0, 0])
}

fn key_command_info(name: &str, spec: &CommandSpec) -> Reply {
    let flag = if spec.access == Access::Read {
        "readonly"
    } else {
        "write"
    };
    let position = |at: usize| i64::try_from(at).unwrap_or(0);
    let keys = match spec.keys {
        KeySpec::None
        | KeySpec::Any
        | KeySpec::Indexed
        | KeySpec::NumKeysAt(_)
        | KeySpec::Streams => [0, 0, 0],
        KeySpec::At(at) => [position(at), position(at), 1],
        KeySpec::FirstTwo => [1, 2, 1],
        KeySpec::All => [1, -1, 1],
        KeySpec::AllButLast => [1, -2, 1],
        KeySpec::FirstAndNumKeys => [1, 1, 1],
        KeySpec::Pairs => [1, -1, 2],
    };
    command_info_reply(name, spec.arity, flag, keys)
}

/// `keys` are the positions of the first and the last key, and the step between keys.
fn command_info_reply(name: &str, arity: i16, flag: &'static str, keys: [i64; 3]) -> Reply {
    let none = || Reply::Array(Vec::new());
    let [first, last, step] = keys.map(Reply::Int);
    Reply::Array(vec![
        Reply::bulk(name),
        Reply::Int(i64::from(arity)),
        Reply::Set(vec![Reply::Status(flag.into())]),
        first,
        last,
        step,
        Reply::Set(Vec::new()),
        none(),
        none(),
        none(),
    ])
}

/// The docs of these commands, or of all. Unknown names are left out, as in Redis.
fn command_docs(names: &[Bytes]) -> Reply {
    let is_requested = |name: &str| {
        names.is_empty()
            || names
                .iter()
                .any(|requested| requested.eq_ignore_ascii_case(name.as_bytes()))
    };
    let rows = COMMAND_DOCS
        .lines()
        .filter_map(|line| line.split_once('|'))
        .filter(|(name, _)| is_requested(name));
    Reply::Map(
        rows.filter_map(|(name, rest)| Some((Reply::bulk(name), describe_command(rest)?)))
            .collect(),
    )
}

fn describe_command(row: &str) -> Option<Reply> {
    let (group, rest) = row.split_once('|')?;
    // arguments may contain `|`
    let (arguments, summary) = rest.rsplit_once('|')?;
    let mut all = vec![
        (Reply::bulk("summary"), Reply::bulk(summary)),
        (Reply::bulk("group"), Reply::bulk(group)),
    ];
    if !arguments.is_empty() {
        all.push((
            Reply::bulk("arguments"),
            Reply::Array(
                split_arguments(arguments)
                    .into_iter()
                    .map(describe_argument)
                    .collect(),
            ),
        ));
    }
    Some(Reply::Map(all))
}

/// Splits a line at spaces outside brackets.
fn split_arguments(line: &str) -> Vec<&str> {
    let mut depth = 0;
    let mut from = 0;
    let mut all = Vec::new();
    for (at, sign) in line.char_indices() {
        match sign {
            '[' => depth += 1,
            ']' => depth -= 1,
            ' ' if depth == 0 => {
                all.push(&line[from..at]);
                from = at + 1;
            }
            _ => {}
        }
    }
    all.push(&line[from..]);
    all
}

fn describe_argument(argument: &str) -> Reply {
    let optional = argument.strip_circumfix('[', ']');
    let plain = optional.unwrap_or(argument);
    let name = plain.trim_suffix("...");
    let flags = [
        optional.map(|_| "optional"),
        plain.ends_with("...").then_some("multiple"),
    ];
    let flags: Vec<Reply> = flags
        .into_iter()
        .flatten()
        .map(|flag| Reply::Status(flag.into()))
        .collect();
    let mut all = vec![
        (Reply::bulk("name"), Reply::bulk(name)),
        (Reply::bulk("type"), Reply::bulk("string")),
    ];
    if !flags.is_empty() {
        all.push((Reply::bulk("flags"), Reply::Array(flags)));
    }
    Reply::Map(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_docs() {
        let mut known: Vec<&str> = key_commands()
            .map(|(name, _)| name)
            .chain(CONNECTION_COMMANDS.iter().map(|w| w.name))
            .collect();
        known.sort_unstable();
        known.dedup();
        let documented: Vec<&str> = COMMAND_DOCS
            .lines()
            .filter_map(|line| Some(line.split_once('|')?.0))
            .collect();
        assert_eq!(documented, known);
        let Reply::Map(all) = command_docs(&[]) else {
            panic!("expected a map")
        };
        assert_eq!(all.len(), known.len());
    }

    #[test]
    fn arguments_keep_their_brackets_together() {
        let arguments = split_arguments("key [NX|XX] [EX seconds|KEEPTTL] value...");
        assert_eq!(
            arguments,
            ["key", "[NX|XX]", "[EX seconds|KEEPTTL]", "value..."]
        );
    }
}
