//! Downgrade check: an old release accepts a file with every setting, once the operator has removed
//! what `sojourn config check --downgrade` lists for it.

use std::path::Path;

use sojourn_base::config::{Member, RULE_OPTIONS, Setting};

use super::{binaries, knows_formats};
use crate::process::cluster::nodes;
use crate::program::{CommandOutput, NodeSetup};

const TABLES_AND_RULES: &str = include_str!("../../../data/every-member.toml");
const RULE_HEADER: &str = "[[access]]\n";

/// Single settings have their defaults, as in the output of `config print`.
fn file_with_every_setting() -> String {
    assert_has_all_members_and_options(TABLES_AND_RULES);
    let mut lines: Vec<String> = Setting::all()
        .filter(|setting| !setting.kind().is_collection())
        .map(|setting| format!("{setting} = {}", setting.default_value()))
        .collect();
    lines.push(TABLES_AND_RULES.to_owned());
    lines.join("\n")
}

fn assert_has_all_members_and_options(file: &str) {
    let keys: Vec<&str> = file.lines().map(key_of).collect();
    for member in Member::ALL {
        let start = format!("{}.", member.collection().setting());
        let end = format!(".{member}");
        let is_set = keys
            .iter()
            .any(|key| key.starts_with(&start) && key.ends_with(&end));
        assert!(is_set, "add {start}NAME{end} to every-member.toml");
    }
    for (option, _) in RULE_OPTIONS {
        assert!(
            keys.contains(option),
            "add {option} to a rule in every-member.toml"
        );
    }
}

fn key_of(line: &str) -> &str {
    line.split_once(" = ").map_or("", |(key, _)| key)
}

fn check(setup: &NodeSetup, file: &str, flags: &[&str]) -> CommandOutput {
    std::fs::write(setup.file("sojourn.toml"), file).expect("write the settings");
    let mut args = vec!["config", "check", "--config", "sojourn.toml"];
    args.extend(flags);
    setup.run(&args)
}

/// The names that `--downgrade` lists for the formats after this one.
fn names_newer_than(format: u64, setup: &NodeSetup, file: &str) -> Vec<String> {
    let output = check(setup, file, &["--downgrade"]);
    assert_eq!(output.status, 0, "{}", output.err);
    let mut names = Vec::new();
    for line in output.out.lines() {
        let Some(note) = line.strip_prefix("note: releases before format ") else {
            continue;
        };
        let (since, list) = note
            .split_once(" do not start with these settings: ")
            .expect("find the list");
        if since.parse::<u64>().expect("parse the format") > format {
            names.extend(list.split(", ").map(str::to_owned));
        }
    }
    names
}

/// Removes what one name means: a rule, an option of all rules, or a key with everything below it.
fn remove(file: &str, name: &str) -> String {
    let mut parts: Vec<String> = file.split(RULE_HEADER).map(str::to_owned).collect();
    if let Some(host) = name.strip_prefix("[[access]] for ") {
        parts.retain(|rule| !rule.starts_with(&format!("host = \"{host}\"")));
    } else if let Some(option) = name.strip_suffix(" in [[access]]") {
        for rule in &mut parts[1..] {
            *rule = remove_key(rule, option);
        }
    } else {
        let key = name.split_once(" (").map_or(name, |(key, _)| key);
        parts[0] = remove_key(&parts[0], key);
    }
    parts.join(RULE_HEADER)
}

fn remove_key(text: &str, key: &str) -> String {
    let below = format!("{key}.");
    text.split_inclusive('\n')
        .filter(|line| key_of(line) != key && !line.starts_with(&below))
        .collect()
}

fn remove_all<'a>(file: &str, names: impl IntoIterator<Item = &'a String>) -> String {
    names
        .into_iter()
        .fold(file.to_owned(), |rest, name| remove(&rest, name))
}

/// The format of a new cluster of this program.
fn newest_format_of(binary: &Path) -> u64 {
    let mut setup = NodeSetup::new();
    setup.set_binary(binary);
    if !knows_formats(&setup) {
        return 1;
    }
    let node = setup.start();
    let format = nodes(&setup)[0]["format"].as_u64();
    node.kill();
    format.expect("read the format")
}

fn setup_for(binary: &Path) -> NodeSetup {
    let mut setup = NodeSetup::new().without_settings();
    setup.set_binary(binary);
    setup
}

#[test]
fn removing_the_lists_leaves_a_valid_file() {
    let setup = NodeSetup::new().without_settings();
    let file = file_with_every_setting();
    for format in [1, 4, 8, 9, 10, 11, 12, 13] {
        let rest = remove_all(&file, &names_newer_than(format, &setup, &file));
        assert_ne!(rest, file, "format {format}");
        let left = names_newer_than(format, &setup, &rest);
        assert!(left.is_empty(), "format {format}: {left:?}");
    }
}

#[test]
#[ignore = "needs the program of a release (tests/mixed)"]
fn old_release_accepts_what_is_not_listed() {
    let (old, new) = binaries();
    let file = file_with_every_setting();
    let names = names_newer_than(newest_format_of(&old), &setup_for(&new), &file);
    let rest = remove_all(&file, &names);
    let old = setup_for(&old);
    let output = check(&old, &rest, &[]);
    assert_eq!(output.status, 0, "{}", output.err);

    for kept in &names {
        let with_one_more = remove_all(&file, names.iter().filter(|name| *name != kept));
        // they are equal if another name removes the whole table
        if with_one_more != rest {
            let output = check(&old, &with_one_more, &[]);
            assert_ne!(output.status, 0, "the old release accepts {kept}");
        }
    }
}
