//! Redis commands: the reference of the Redis port, from `COMMAND`, `COMMAND DOCS` and the `HELP` of
//! commands with subcommands.

use std::collections::{BTreeMap, BTreeSet};

use redis::Value;

use super::page::{Page, capitalize, code, join, sentence};
use crate::kit::resp::RespConnection;
use crate::program::Node;

const INTRODUCTION: &str = "
This page lists every command that the Redis port knows, including a few that it recognizes only to refuse them.
[Redis compatibility](redis.md) describes the differences from Redis, and
[Redis sessions](../integrate/redis-sessions.md) shows how to connect an app.

Square brackets mark optional arguments, `|` separates alternatives, and `...` follows what can be repeated.
";

pub fn generate() -> String {
    let node = Node::start();
    let mut client = RespConnection::to(node.redis);
    let all = client.call(&["COMMAND"]).expect("list the commands");
    let names = items(&all).iter().map(|command| text(&items(command)[0]));
    let mut groups = BTreeMap::<String, Vec<[String; 2]>>::new();
    for name in BTreeSet::from_iter(names) {
        let reply = client
            .call(&["COMMAND", "DOCS", name])
            .expect("read the documentation");
        let [_name, docs @ Value::Array(_)] = items(&reply) else {
            panic!("COMMAND DOCS does not describe {name}");
        };
        let rows = groups.entry(title(text(field(docs, "group")))).or_default();
        let name = name.to_uppercase();
        let arguments = items(field(docs, "arguments"));
        let syntax = [name.clone()]
            .into_iter()
            .chain(arguments.iter().map(describe_argument));
        rows.push([
            code(&join(syntax, " ")),
            sentence(text(field(docs, "summary"))),
        ]);
        if arguments
            .first()
            .is_some_and(|first| text(field(first, "name")) == "subcommand")
        {
            // a refused command has no help
            if let Ok(help) = client.call(&[name.as_str(), "HELP"]) {
                rows.extend(subcommand_rows(&name, &help));
            }
        }
    }
    let mut page = Page::new("Redis commands", INTRODUCTION);
    for (title, rows) in groups {
        page.section(&title, "");
        page.table(["Command", "Description"], rows);
    }
    page.finish()
}

fn title(group: &str) -> String {
    match group {
        "generic" => "Keys".to_owned(),
        "hash" => "Hashes".to_owned(),
        "pubsub" => "Pub/sub".to_owned(),
        "list" | "set" | "sorted-set" | "stream" | "string" => {
            capitalize(&group.replace('-', " ")) + "s"
        }
        _ => capitalize(group),
    }
}

fn describe_argument(argument: &Value) -> String {
    let has_flag = |flag: &str| {
        items(field(argument, "flags"))
            .iter()
            .any(|found| text(found) == flag)
    };
    let mut syntax = text(field(argument, "name")).to_owned();
    if has_flag("multiple") {
        syntax += "...";
    }
    if has_flag("optional") {
        format!("[{syntax}]")
    } else {
        syntax
    }
}

/// After a heading, the help has two lines for each subcommand: its syntax and its summary.
fn subcommand_rows(command: &str, help: &Value) -> Vec<[String; 2]> {
    let pairs = items(help).get(1..).unwrap_or_default().chunks(2);
    pairs
        .filter(|pair| text(&pair[0]) != "HELP")
        .map(|pair| {
            let syntax = format!("{command} {}", text(&pair[0]).replace(['<', '>'], ""));
            [code(syntax.trim()), sentence(text(&pair[1]))]
        })
        .collect()
}

/// The value of a map, which RESP2 sends as an array of keys and values.
fn field<'a>(map: &'a Value, key: &str) -> &'a Value {
    let pair = items(map).chunks(2).find(|pair| text(&pair[0]) == key);
    pair.map_or(&Value::Nil, |pair| &pair[1])
}

fn items(reply: &Value) -> &[Value] {
    reply.as_sequence().unwrap_or_default()
}

fn text(reply: &Value) -> &str {
    match reply {
        Value::SimpleString(text) => text,
        Value::BulkString(bytes) => str::from_utf8(bytes).expect("read a string as UTF-8"),
        other => panic!("expected a string, found {other:?}"),
    }
}
