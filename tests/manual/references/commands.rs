//! Commands: the reference of the command line, from `--help` of every command.

use std::collections::BTreeMap;
use std::path::Path;

use super::page::{Page, capitalize, code, join, link_to, prose, sentence};
use crate::markdown::regex;
use crate::program::sojourn;

const INTRODUCTION: &str = "
This page lists every command of the `sojourn` program. `sojourn COMMAND --help` prints the same text.

Commands that manage users, apps, settings or the cluster talk to a running node, so run them on the machine of a node.
Every command accepts `--config`, `--data` and `--help`, which are described once, under [`sojourn`](#sojourn).
";

const GLOBAL_OPTIONS: [&str; 4] = ["--config <", "--data <", "-h, --help", "-V, --version"];

/// The name of an option, and its description.
type Row = [String; 2];

/// The options so far, each with the title of the first command that has it.
type Described = BTreeMap<Row, String>;

/// Fewer options of an earlier command are described again, because that is quicker to read than a link.
const LINKED_FROM_ROWS: usize = 4;

pub fn generate() -> String {
    let mut page = Page::new("Commands", INTRODUCTION);
    add_command(&mut page, &mut Described::new(), &[], "");
    page.finish()
}

/// Adds a command and all commands below it.
fn add_command(page: &mut Page, described: &mut Described, words: &[&str], summary: &str) {
    let help = Help::read(words);
    if words.len() <= 1 {
        page.section(&title(words), &prose(&summary.replace('\n', " ")));
    } else {
        page.subsection(&title(words));
    }
    for paragraph in help.about.split("\n\n") {
        page.paragraph(&sentence(paragraph));
    }
    page.code_block(&help.usage);
    // the table of contents lists the commands of the top level
    if !words.is_empty() {
        let commands = help.commands.iter();
        page.links(commands.map(|command| title(&[words, &[&command.name]].concat())));
    }
    for (heading, options) in &help.options {
        let rows = options
            .iter()
            .filter(|option| is_shown_under(words, option))
            .map(|option| [code(&option.name), describe_option(&option.text)]);
        add_options(page, described, &title(words), heading, rows.collect());
    }
    for paragraph in help.notes.split("\n\n") {
        add_note(page, paragraph);
    }
    for command in &help.commands {
        add_command(
            page,
            described,
            &[words, &[&command.name]].concat(),
            &command.text,
        );
    }
}

/// Only names the options that an earlier command has too, if there are many.
fn add_options(
    page: &mut Page,
    described: &mut Described,
    command: &str,
    heading: &str,
    mut rows: Vec<Row>,
) {
    let mut repeated = BTreeMap::<String, Vec<Row>>::new();
    for row in &rows {
        let first = described
            .entry(row.clone())
            .or_insert_with(|| command.to_owned());
        if first != command {
            repeated.entry(first.clone()).or_default().push(row.clone());
        }
    }
    repeated.retain(|_, same| same.len() >= LINKED_FROM_ROWS);
    rows.retain(|row| !repeated.values().any(|same| same.contains(row)));
    page.table([heading, "Description"], rows);
    for (first, same) in repeated {
        let names = join(same.into_iter().map(|[name, _]| name), ", ");
        page.paragraph(&format!("As for {}: {names}.", link_to(&first)));
    }
}

/// Global options appear only under `sojourn`. Its other options appear under `sojourn serve`.
fn is_shown_under(words: &[&str], option: &Entry) -> bool {
    let is_global = GLOBAL_OPTIONS
        .iter()
        .any(|name| option.name.starts_with(name));
    is_global == words.is_empty()
}

fn title(words: &[&str]) -> String {
    code(&[&["sojourn"], words].concat().join(" "))
}

/// Puts each possible value, and each note such as `[default: 1h]`, on a line of its own.
fn describe_option(text: &str) -> String {
    let text = regex(r"(?m)^- ([\w-]+)").replace_all(text, "\0`$1`");
    let text = regex(r"\[(default|env|alias|aliases|possible\svalues):\s([^\]]*)\]")
        .replace_all(&text, "\0$1: $2");
    let text = text.replace("Possible values:", "\0Possible values:");
    let lines = text
        .split('\0')
        .map(|line| join(line.split_whitespace().map(str::to_owned), " "));
    let lines = lines.filter(|line| !line.is_empty());
    let finish = |(at, line): (usize, String)| match at {
        0 => sentence(&line),
        _ => capitalize(&prose(&line)),
    };
    join(lines.enumerate().map(finish), "<br>")
}

/// Indented lines are examples.
fn add_note(page: &mut Page, paragraph: &str) {
    let lines: Vec<&str> = paragraph.lines().collect();
    for run in lines.chunk_by(|a, b| a.starts_with("  ") == b.starts_with("  ")) {
        if run[0].starts_with("  ") {
            page.code_block(&join(run.iter().map(|line| line[2..].to_owned()), "\n"));
        } else {
            page.paragraph(&prose(&run.join("\n")));
        }
    }
}

/// The parts of a help text, in their order.
struct Help {
    about: String,
    usage: String,
    commands: Vec<Entry>,
    /// Arguments and options, by their heading.
    options: Vec<(String, Vec<Entry>)>,
    notes: String,
}

struct Entry {
    name: String,
    text: String,
}

impl Help {
    fn read(words: &[&str]) -> Self {
        let output = sojourn(Path::new("/")).args(words).arg("--help").output();
        let output = output.expect("run the program");
        assert!(output.status.success(), "{words:?}: {output:?}");
        Self::parse(&String::from_utf8(output.stdout).expect("read the help as UTF-8"))
    }

    fn parse(text: &str) -> Self {
        let (about, rest) = text.split_once("Usage: ").expect("find the usage");
        let (usage, mut rest) = rest.split_once("\n\n").expect("find the end of the usage");
        let list = regex(r"^(Commands:\n|(?:[^\n]+):\n {2,6}[-<\[])");
        let mut commands = Vec::new();
        let mut options = Vec::new();
        while list.is_match(rest) {
            let (heading, body) = rest.split_once(":\n").expect("find the heading");
            let end = regex(r"(?m)^\S")
                .find(body)
                .map_or(body.len(), |it| it.start());
            let entries = parse_entries(&body[..end]);
            match heading {
                "Commands" => commands = entries,
                _ => options.push((heading.to_owned(), entries)),
            }
            rest = &body[end..];
        }
        commands.retain(|command| command.name != "help");
        Self {
            about: about.to_owned(),
            usage: join(usage.lines().map(|line| line.trim().to_owned()), "\n"),
            commands,
            options,
            notes: rest.to_owned(),
        }
    }
}

/// An entry's text follows its name after two spaces, or on lines that are indented further.
fn parse_entries(list: &str) -> Vec<Entry> {
    let start = regex(r"^(?: {2}(\S+(?: \S+)*)| {6}(--\S+(?: \S+)*))(.*)");
    let mut entries: Vec<Entry> = Vec::new();
    for line in list.lines() {
        if let Some(found) = start.captures(line) {
            let name = found.get(1).or(found.get(2)).expect("find the name");
            entries.push(Entry {
                name: name.as_str().to_owned(),
                text: found[3].trim().to_owned(),
            });
        } else {
            let entry = entries.last_mut().expect("begin the list with an entry");
            entry.text.extend(["\n", line.trim()]);
        }
    }
    for entry in &mut entries {
        entry.text = entry.text.trim().to_owned();
    }
    entries
}
