//! Formats: only the migrations know what came before the previous release, and few files name any format.

use regex_lite::Regex;

use super::{Source, assert_none, sources};

/// The file that defines the formats.
const DEFINITION: &str = "store/src/state/format";
const MIGRATIONS: [&str; 2] = ["store/src/migrate", "node/src/migrate"];
/// These read the formats of other programs.
const FOREIGN: [&str; 2] = ["store/src/session_formats", "import/src/format"];
const FILES_MAX: usize = 15;

/// A format that a file names, and the number of its line.
struct Mention {
    line: usize,
    is_old: bool,
}

fn read_previous_format() -> u32 {
    let definition = sources().iter().find(|source| source.name == DEFINITION);
    let text = &definition.expect("find the definition").text;
    let (_, rest) = text
        .split_once("PREVIOUS: u32 = ")
        .expect("find the constant");
    let (number, _) = rest.split_once(';').expect("find its end");
    number.parse().expect("parse the number")
}

/// The product files that name a format, in code or in comments.
fn find_mentions() -> Vec<(&'static Source, Vec<Mention>)> {
    let search = r"\b[Ff]ormats? (\d+)|\bformat::(?:\{[^}]*)?\b(?:OLDEST|PREVIOUS|NEWEST)\b";
    let search = Regex::new(search).expect("compile the pattern");
    let previous = read_previous_format();
    let mut files = Vec::new();
    for source in sources() {
        let is_test = |part: &str| part == "tests" || part.starts_with("test_");
        let is_foreign = FOREIGN.iter().any(|start| source.name.starts_with(start));
        if is_foreign || source.name.split('/').any(is_test) {
            continue;
        }
        let mut parts = source.text.split("#[cfg(test)]\nmod tests {");
        let text = parts.next().unwrap_or_default();
        let mut mentions = Vec::new();
        for found in search.captures_iter(text) {
            let whole = found.get(0).expect("get the whole match");
            let number = found
                .get(1)
                .and_then(|digits| digits.as_str().parse::<u32>().ok());
            let (before, rest) = text.split_at(whole.start());
            let statement = rest.split(';').next().unwrap_or_default();
            mentions.push(Mention {
                line: before.split('\n').count(),
                is_old: number.map_or(statement.contains("OLDEST"), |number| number < previous),
            });
        }
        if !mentions.is_empty() {
            files.push((source, mentions));
        }
    }
    files
}

#[test]
fn only_migrations_name_old_formats() {
    let mut violations = Vec::new();
    for (source, mentions) in find_mentions() {
        if !MIGRATIONS
            .iter()
            .any(|start| source.name.starts_with(start))
        {
            for mention in mentions.iter().filter(|mention| mention.is_old) {
                let place = format!("src/{}.rs:{}", source.name, mention.line);
                violations.push(format!(
                    "{place}: say what the data is, not which format wrote it"
                ));
            }
        }
    }
    assert_none(&violations);
}

#[test]
fn few_files_name_a_format() {
    let files = find_mentions();
    let names: Vec<&str> = files
        .iter()
        .map(|(source, _)| source.name.as_str())
        .collect();
    assert!(
        (1..=FILES_MAX).contains(&names.len()),
        "ask `is_upgraded` instead: {names:#?}"
    );
}
