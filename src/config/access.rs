//! Access: rules for forward-auth that define which users may reach the services behind a proxy.
//!
//! The order of rules does not matter: the most specific match applies. An exact host precedes a
//! wildcard, a longer path a shorter one, and a rule with methods one without. If two rules are
//! equally specific but grant different access, both are reported as an error. Paths in rules are
//! decoded, and must not be ambiguous (no dot segments, no `//`).

use crate::text::{Text, text};
use std::collections::{BTreeSet, HashMap};
use std::fmt;

use figment::value::{Dict, Value};
use serde_json::{Map, Value as Json};

use super::layers::{MergedSettings, source_name};
use super::origin::{self, HostPattern};
use super::problem::{SettingsProblem, hide_unusual_names};
use super::schema;
use super::value::json_to_value;

const RULE_KEYS: [&str; 6] = ["host", "path", "methods", "groups", "public", "send_groups"];
const DOOR_KEYS: [&str; 3] = ["host", "path", "methods"];
const GROUP_NAME_MAX: usize = 64;

/// One rule: which users may send which requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessRule {
    pub host: HostPattern,
    /// Path prefix, decoded and without a slash at the end; empty: all paths.
    pub path: String,
    /// In upper case; empty: all methods.
    pub methods: Vec<String>,
    /// A user must be in one of these groups; empty: every approved user may pass.
    pub groups: Vec<String>,
    /// Whether requests pass without sign-in.
    pub is_public: bool,
    /// The groups that the service on this host learns of, on all paths; `None`: all. A star at the
    /// end of a name stands for any rest.
    pub send_groups: Option<Vec<String>>,
}

impl fmt::Display for AccessRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = if self.path.is_empty() {
            "/"
        } else {
            &self.path
        };
        match self.methods.as_slice() {
            [] => write!(f, "{}{path}", self.host),
            methods => write!(f, "{} {}{path}", methods.join(","), self.host),
        }
    }
}

impl AccessRule {
    /// The requests that the rule is about: `GET,POST wiki.example.com/admin`. No two rules have the
    /// same door, so it is also the rule's name.
    pub fn door(&self) -> String {
        let methods = sorted(&self.methods).join(",");
        let door = format!("{methods} {}{}", self.host, self.path);
        door.trim_start().to_owned()
    }

    /// The rule that lets every approved user pass a door. People paste URLs, so a scheme and a port
    /// are ignored.
    ///
    /// # Errors
    /// The text is no door.
    pub fn at_door(door: &str) -> Result<Self, SettingsProblem> {
        Self::from_value(door, &Map::new().into())
    }

    /// Who may pass, as a shared value: the rule's table without its door.
    pub fn to_value(&self) -> Json {
        let mut value = Map::new();
        if self.is_public {
            value.insert("public".into(), true.into());
        }
        if !self.groups.is_empty() {
            value.insert("groups".into(), sorted(&self.groups).into());
        }
        if let Some(sent) = &self.send_groups {
            value.insert("send_groups".into(), sorted(sent).into());
        }
        value.into()
    }

    /// Reverses [`door`](Self::door) and [`to_value`](Self::to_value).
    ///
    /// # Errors
    /// The first defect of the rule.
    pub fn from_value(door: &str, value: &Json) -> Result<Self, SettingsProblem> {
        if let Some(part) = DOOR_KEYS.iter().find(|key| value.get(key).is_some()) {
            let message = format!("{part} belongs into the key of a rule, not into its value");
            let hint = "write the key as access.\"GET,POST wiki.example.com/admin\"";
            return Err(SettingsProblem::new(message, hint));
        }
        parse_rule(&json_to_value(&Self::table_at(door, value))).map_err(|mut defects| {
            let (what, hint) = defects.swap_remove(0);
            let hint = Some(hint).filter(|hint| !hint.is_empty());
            let hint = hint.unwrap_or_else(|| "write a host such as wiki.example.com".into());
            SettingsProblem::new(what, hint)
        })
    }

    /// The table of a rule, as a file has it.
    pub(super) fn table_at(door: &str, value: &Json) -> Json {
        let Some(mut table) = value.as_object().cloned() else {
            return value.clone();
        };
        let door = door.trim_start();
        let has_methods = |(methods, _): &(&str, &str)| !methods.contains('/');
        let (methods, place) = door
            .split_once(' ')
            .filter(has_methods)
            .unwrap_or(("", door));
        let has_scheme = |(scheme, _): &(&str, &str)| !scheme.contains('/');
        let place = place
            .split_once("://")
            .filter(has_scheme)
            .map_or(place, |it| it.1);
        let (host, path) = place.split_at(place.find('/').unwrap_or(place.len()));
        let has_port = |(_, port): &(&str, &str)| port.parse::<u16>().is_ok();
        let host = host
            .rsplit_once(':')
            .filter(has_port)
            .map_or(host, |it| it.0);
        table.insert("host".into(), host.into());
        table.insert(
            "path".into(),
            if path.is_empty() { "/" } else { path }.into(),
        );
        table.insert("methods".into(), split_groups(methods).collect());
        table.into()
    }

    /// Whether both are about the same path and share a method, so that only one of them can decide.
    pub fn competes_with(&self, other: &Self) -> bool {
        let shares_method = self.methods.iter().any(|it| other.methods.contains(it));
        self.host == other.host
            && self.path.eq_ignore_ascii_case(&other.path)
            && (shares_method || self.methods.is_empty() && other.methods.is_empty())
    }

    /// The group of this rule that differs from one of these only in capital letters. They are two
    /// groups, so the rule does not let its members pass.
    pub fn find_similar_group(&self, groups: &[String]) -> Option<&str> {
        let is_similar = |named: &&String| {
            groups
                .iter()
                .any(|group| group != *named && group.eq_ignore_ascii_case(named))
        };
        self.groups.iter().find(is_similar).map(String::as_str)
    }
}

fn sorted(names: &[String]) -> Vec<&str> {
    let names: BTreeSet<&str> = names.iter().map(String::as_str).collect();
    names.into_iter().collect()
}

/// The names in a list of groups, which are separated by commas. A name may contain spaces.
pub fn split_groups(text: &str) -> impl Iterator<Item = &str> {
    text.split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty())
}

/// Why the name of a group is invalid; `None` if it is valid. Services receive group names in a
/// header, separated by commas.
pub fn group_name_error(name: &str) -> Option<Text> {
    let is_allowed = |c: char| c.is_ascii_graphic() && c != ',' || c == ' ';
    if name.is_empty()
        || name.trim() != name
        || !name.chars().all(is_allowed)
        || name.len() > GROUP_NAME_MAX
    {
        return Some(text!("refusal-group-name", count = GROUP_NAME_MAX));
    }
    None
}

/// Reads the valid rules of `access`, and adds those of the apps.
pub(super) fn read_rules(
    merged: &MergedSettings,
    rules_of_apps: Vec<AccessRule>,
    problems: &mut Vec<SettingsProblem>,
) -> Vec<AccessRule> {
    let source = source_name(merged, "access");
    let Some(rows) = merged.find("access").and_then(Value::as_array) else {
        let message = format!("access (from {source}) is not a list of rules");
        let hint = "write [[access]] and, below it, host = \"app.example.com\"";
        problems.push(SettingsProblem::new(message, hint));
        return Vec::new();
    };
    let mut rules = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        match parse_rule(row) {
            Ok(rule) => rules.push(rule),
            Err(defects) => problems.extend(defects.into_iter().map(|(what, hint)| {
                SettingsProblem::new(
                    format!("access rule {} (from {source}): {what}", at + 1),
                    hint,
                )
            })),
        }
    }
    if rules.len() == rows.len() {
        rules.extend(rules_of_apps);
        problems.extend(find_contradictions(&rules));
    }
    rules
}

/// Finds rules that match the same requests but grant different access. Compares each rule only with
/// the first one for the same host, path and method, because there can be thousands. Paths are
/// compared without case, because some services ignore it.
fn find_contradictions(rules: &[AccessRule]) -> Vec<SettingsProblem> {
    let granted: Vec<(bool, BTreeSet<&String>, _)> = rules
        .iter()
        .map(|rule| {
            (
                rule.is_public,
                rule.groups.iter().collect(),
                &rule.send_groups,
            )
        })
        .collect();
    let mut problems = Vec::new();
    let mut by_path: HashMap<(String, String), HashMap<Option<&String>, usize>> = HashMap::new();
    for (at, rule) in rules.iter().enumerate() {
        let first_by_method = by_path
            .entry((rule.host.to_string(), rule.path.to_ascii_lowercase()))
            .or_default();
        // a rule without methods is less specific than those with one
        let all_methods = rule.methods.is_empty().then_some(None);
        let methods = rule.methods.iter().map(Some).chain(all_methods);
        let earlier: BTreeSet<usize> = methods
            .map(|method| *first_by_method.entry(method).or_insert(at))
            .filter(|first| granted[*first] != granted[at])
            .collect();
        for first in earlier {
            let message = format!(
                "access rules {} ({}) and {} ({rule}) contradict each other",
                first + 1,
                rules[first],
                at + 1
            );
            let hint = "they match the same requests: merge them, or give one a longer path";
            problems.push(SettingsProblem::new(message, hint));
        }
    }
    problems
}

type RuleDefect = (String, String);

fn parse_rule(row: &Value) -> Result<AccessRule, Vec<RuleDefect>> {
    let Some(dict) = row.as_dict() else {
        return Err(vec![(
            "it is not a table".into(),
            "write [[access]] above it".into(),
        )]);
    };
    let mut defects: Vec<RuleDefect> = dict
        .keys()
        .filter(|key| !RULE_KEYS.contains(&key.as_str()))
        .map(|key| unknown_key(key))
        .collect();
    let mut collect = |result: Result<(), RuleDefect>| defects.extend(result.err());
    let mut rule = AccessRule {
        host: HostPattern::Exact(String::new()),
        path: String::new(),
        methods: Vec::new(),
        groups: Vec::new(),
        is_public: false,
        send_groups: None,
    };
    collect(read_text(dict, "host").and_then(|host| {
        let host = host.ok_or_else(|| {
            (
                "host is missing".into(),
                "host = \"app.example.com\"".into(),
            )
        })?;
        rule.host =
            parse_host(host).map_err(|hint| (format!("host = \"{host}\" is not a host"), hint))?;
        Ok(())
    }));
    collect(read_text(dict, "path").and_then(|path| {
        let path = path.unwrap_or("/");
        rule.path = parse_path(path)
            .map_err(|hint| (format!("path = \"{path}\" is not a valid path"), hint))?;
        Ok(())
    }));
    collect(read_text_list(dict, "methods").and_then(|methods| {
        rule.methods = methods
            .into_iter()
            .map(parse_method)
            .collect::<Result<_, _>>()?;
        Ok(())
    }));
    collect(read_groups(dict, "groups").map(|groups| rule.groups = groups));
    if dict.contains_key("send_groups") {
        collect(read_groups(dict, "send_groups").map(|groups| rule.send_groups = Some(groups)));
    }
    collect(match dict.get("public") {
        None => Ok(()),
        Some(value) => value
            .to_bool()
            .map(|public| rule.is_public = public)
            .ok_or_else(|| {
                (
                    "public is not true or false".into(),
                    "with public = true, requests pass without sign-in".into(),
                )
            }),
    });
    if rule.is_public && !rule.groups.is_empty() {
        let hint = "remove one: with public, requests pass without sign-in; with groups, only for their members";
        defects.push((
            "public and groups contradict each other".into(),
            hint.into(),
        ));
    }
    if rule.send_groups.is_some() && !(rule.path.is_empty() && rule.methods.is_empty()) {
        defects.push((
            "send_groups applies to a whole host".into(),
            "move it to a rule without path and methods".into(),
        ));
    }
    if defects.is_empty() {
        Ok(rule)
    } else {
        Err(defects)
    }
}

fn unknown_key(key: &str) -> RuleDefect {
    let hint = match schema::closest_match(key, RULE_KEYS.into_iter()) {
        Some(similar) => format!(
            "did you mean {similar}? the keys of a rule are {}",
            RULE_KEYS.join(", ")
        ),
        None => format!("the keys of a rule are {}", RULE_KEYS.join(", ")),
    };
    (format!("unknown key {}", hide_unusual_names(key)), hint)
}

fn read_text<'a>(dict: &'a Dict, key: &str) -> Result<Option<&'a str>, RuleDefect> {
    match dict.get(key) {
        None => Ok(None),
        Some(value) => value
            .as_str()
            .map(Some)
            .ok_or_else(|| (format!("{key} is not text"), "put it in quotes".into())),
    }
}

fn read_text_list<'a>(dict: &'a Dict, key: &str) -> Result<Vec<&'a str>, RuleDefect> {
    let defect = || {
        (
            format!("{key} is not a list of texts"),
            format!("put brackets around it: {key} = [\"…\"]"),
        )
    };
    let Some(value) = dict.get(key) else {
        return Ok(Vec::new());
    };
    value
        .as_array()
        .ok_or_else(defect)?
        .iter()
        .map(|item| item.as_str().ok_or_else(defect))
        .collect()
}

fn read_groups(dict: &Dict, key: &str) -> Result<Vec<String>, RuleDefect> {
    let check = |group: &str| match group_name_error(group) {
        Some(hint) => Err((
            format!("\"{group}\" is not a valid group"),
            hint.to_string(),
        )),
        None => Ok(group.to_owned()),
    };
    read_text_list(dict, key)?.into_iter().map(check).collect()
}

/// Parses a host pattern or an IPv6 address in brackets.
fn parse_host(text: &str) -> Result<HostPattern, String> {
    let address = text
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    if let Some(Ok(v6)) = address.map(str::parse::<std::net::Ipv6Addr>) {
        // parsing and printing normalizes the address
        return Ok(HostPattern::Exact(format!("[{v6}]")));
    }
    if text.contains(':') && !text.contains('/') {
        return Err("remove the port: a rule applies to all ports of the host".into());
    }
    origin::parse_host_pattern(text)
}

fn parse_path(text: &str) -> Result<String, String> {
    let path = text.strip_suffix('/').unwrap_or(text);
    if !text.starts_with('/') {
        return Err("begin it with a slash: \"/admin\"".into());
    }
    if text.contains('*') {
        return Err(
            "remove the star: a path is a prefix, so \"/admin\" includes all paths below it".into(),
        );
    }
    if text.contains('%') {
        return Err("write the path decoded, without %".into());
    }
    let has_special = text
        .chars()
        .any(|c| c.is_control() || matches!(c, '?' | '#' | ';' | '\\'));
    let has_dots_or_empty = path
        .split('/')
        .skip(1)
        .any(|segment| matches!(segment, "" | "." | ".."));
    if has_special || (has_dots_or_empty && !path.is_empty()) {
        return Err(
            "remove ?, #, ;, \\, // and dot segments: requests with such paths are always refused"
                .into(),
        );
    }
    Ok(path.to_owned())
}

fn parse_method(text: &str) -> Result<String, RuleDefect> {
    if text == "HEAD" {
        return Err((
            "\"HEAD\" is not allowed in rules".into(),
            "remove it: a rule for GET also applies to HEAD".into(),
        ));
    }
    if !text.is_empty() && text.bytes().all(|b| b.is_ascii_uppercase() || b == b'-') {
        return Ok(text.to_owned());
    }
    let suggestion = if text.is_empty() {
        "GET".to_owned()
    } else {
        text.to_ascii_uppercase()
    };
    Err((
        format!("\"{text}\" is not a method"),
        format!("write it in upper case: \"{suggestion}\""),
    ))
}
