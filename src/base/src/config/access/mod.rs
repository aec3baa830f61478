//! Access: rules that define which users may reach a service behind a proxy, or sign in to an app.
//!
//! This module reads and checks them; `sojourn_access` decides by them. Their order does not matter. If two rules
//! have the same target but grant different access, both are reported as an error.

pub(super) mod access_value;
pub(super) mod aspect;
pub(super) mod condition;
pub(super) mod exemptions;
pub(super) mod own_access;
pub(super) mod policy;
pub(super) mod rule_options;
pub(super) mod target;

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use serde_json::{Map, Value as Json};

use super::load::spelling::suggest;
use super::problem::{SettingsProblem, hide_unusual_names};
use super::value::as_texts;
use exemptions::Exemptions;
use policy::{Permit, Policy, group_name_error};
use rule_options::{RuleOptions, read_flag};
use target::{RuleScope, Target, parse_methods, parse_path};

const TARGET_KEYS: [&str; 3] = ["host", "path", "methods"];
/// The keys of a rule besides its target.
const OPTION_KEYS: [&str; 16] = [
    "groups",
    "public",
    "send_groups",
    "factor",
    "max_age",
    "networks",
    "public_networks",
    "keys",
    "passes",
    "agents",
    "device_tokens",
    "clients",
    "clients_only",
    "sign",
    "closed",
    "exempt",
];

type Table = Map<String, Json>;

/// One rule: which users may send which requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessRule {
    pub target: Target,
    pub policy: Policy,
}

impl fmt::Display for AccessRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_root =
            self.target.path.is_empty() && !matches!(self.target.scope, RuleScope::App(_));
        write!(f, "{}{}", self.target, if is_root { "/" } else { "" })
    }
}

/// Reverses [`Policy::to_json`].
///
/// # Errors
/// The first problem of the rule.
pub(super) fn parse_policy(target: &Target, value: &Json) -> Result<Policy, SettingsProblem> {
    if let Some(part) = TARGET_KEYS.iter().find(|key| value.get(key).is_some()) {
        let message = format!("{part} belongs into the key of a rule, not into its value");
        let hint = "write the key as access.\"GET,POST wiki.example.com/admin\"";
        return Err(SettingsProblem::new(message, hint));
    }
    let table = expect_table(value)?;
    if let Some(unknown) = find_unknown_keys(table).next() {
        return Err(unknown);
    }
    let policy = read_policy(table)?;
    check_fit(target, &policy).map(|()| policy)
}

/// Reads the valid rules of `[[access]]` in the file `source`.
pub(super) fn read_rules(
    rows: &Json,
    source: &str,
    problems: &mut Vec<SettingsProblem>,
) -> Vec<AccessRule> {
    let Some(rows) = rows.as_array() else {
        let message = format!("access (from {source}) is not a list of rules");
        let hint = "write [[access]] and, below it, host = \"app.example.com\"";
        problems.push(SettingsProblem::new(message, hint));
        return Vec::new();
    };
    let mut rules = Vec::new();
    for (number, row) in (1..).zip(rows) {
        match read_rule(row) {
            Ok(rule) => rules.push(rule),
            Err(found) => problems.extend(found.into_iter().map(|it| SettingsProblem {
                message: format!("access rule {number} (from {source}): {}", it.message),
                ..it
            })),
        }
    }
    rules
}

/// The targets in `[[access]]`, also of rules whose other keys are invalid.
pub(super) fn list_targets(rows: &Json) -> Vec<Target> {
    let mut targets = Vec::new();
    for row in rows.as_array().into_iter().flatten() {
        let mut table = row.as_object().cloned().unwrap_or_default();
        table.retain(|key, _| TARGET_KEYS.contains(&key.as_str()));
        targets.extend(read_rule(&table.into()).ok().map(|rule| rule.target));
    }
    targets
}

/// Finds rules that match the same requests but grant different access. Compares each rule only with
/// the first one for the same host, path and method, because there can be thousands. Paths are
/// compared without case, because some services ignore it.
pub fn find_contradictions(rules: &[AccessRule]) -> Vec<SettingsProblem> {
    let mut problems = Vec::new();
    let mut firsts: HashMap<(&RuleScope, String, Option<&String>), usize> = HashMap::new();
    for (at, rule) in rules.iter().enumerate() {
        let target = &rule.target;
        // a rule without methods is less specific than those with one
        let all_methods = target.methods.is_empty().then_some(None);
        let methods = target.methods.iter().map(Some).chain(all_methods);
        let earlier: BTreeSet<usize> = methods
            .map(|method| (&target.scope, target.path.to_ascii_lowercase(), method))
            .map(|place| *firsts.entry(place).or_insert(at))
            .filter(|first| rules[*first].policy != rule.policy)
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

fn read_rule(row: &Json) -> Result<AccessRule, Vec<SettingsProblem>> {
    let table = expect_table(row).map_err(|problem| vec![problem])?;
    let mut problems: Vec<_> = find_unknown_keys(table).collect();
    let no_host = || SettingsProblem::new("host is missing", "host = \"app.example.com\"");
    let scope =
        read_text(table, "host").and_then(|host| RuleScope::parse(host.ok_or_else(no_host)?));
    let path = read_text(table, "path").and_then(|path| parse_path(path.unwrap_or("/")));
    let methods = read_texts(table, "methods").and_then(parse_methods);
    match (scope, path, methods, read_policy(table)) {
        (Ok(scope), Ok(path), Ok(methods), Ok(policy)) => {
            let target = Target {
                scope,
                path,
                methods,
            };
            problems.extend(target.check().and(check_fit(&target, &policy)).err());
            if problems.is_empty() {
                return Ok(AccessRule { target, policy });
            }
        }
        (scope, path, methods, policy) => {
            let errors = [scope.err(), path.err(), methods.err(), policy.err()];
            problems.extend(errors.into_iter().flatten());
        }
    }
    Err(problems)
}

fn read_policy(table: &Table) -> Result<Policy, SettingsProblem> {
    let groups = read_groups(table, "groups")?;
    let policy = match table.get("public").map_or(Some(false), Json::as_bool) {
        Some(false) => Policy::for_groups(groups),
        Some(true) if groups.is_empty() => Policy::public(),
        Some(true) => {
            let message = "public and groups contradict each other";
            let hint = "remove one: with public, requests pass without sign-in; with groups, only for their members";
            return Err(SettingsProblem::new(message, hint));
        }
        None => {
            let hint = "with public = true, requests pass without sign-in";
            return Err(SettingsProblem::new("public is not true or false", hint));
        }
    };
    let options = RuleOptions::read(table)?;
    let policy = if read_flag(table, "closed")? {
        let hint = "remove one: a closed rule admits nobody, and has only conditions";
        check_has_effect(&policy, &options, Policy::closed(), "closed", hint)?;
        Policy::closed()
    } else if read_flag(table, "clients_only")? {
        let hint = "remove one: with clients_only, no person passes, and networks apply to the service accounts in clients";
        check_has_effect(
            &policy,
            &options,
            Policy::clients_only(),
            "clients_only",
            hint,
        )?;
        Policy::clients_only()
    } else {
        policy
    };
    // other spellings of a path rely on a public rule restricting nothing
    if let Some(key) = options
        .to_table()
        .keys()
        .next()
        .filter(|_| policy.is_public())
    {
        let message = format!("public and {key} contradict each other");
        let hint = "remove one: with public, all requests pass; public_networks opens a rule to some networks only";
        return Err(SettingsProblem::new(message, hint));
    }
    let sent = read_groups(table, "send_groups")?;
    let exempt = Exemptions::parse(&read_texts(table, "exempt")?)?;
    Ok(Policy {
        send_groups: table.contains_key("send_groups").then_some(sent),
        signs: read_flag(table, "sign")?,
        exempt: exempt.conditions,
        exempts_paths: exempt.paths,
        ..policy.with_options(&options)
    })
}

/// Refuses what would have no effect in a rule that is closed to people.
fn check_has_effect(
    people: &Policy,
    options: &RuleOptions,
    closed: Policy,
    flag: &str,
    hint: &str,
) -> Result<(), SettingsProblem> {
    let written = people.clone().with_options(options).to_json();
    let kept = closed.with_options(options).to_json();
    let mut keys = written.as_object().into_iter().flat_map(Table::keys);
    keys.find(|key| kept.get(key).is_none())
        .map_or(Ok(()), |key| {
            let message = format!("{key} has no effect with {flag}");
            Err(SettingsProblem::new(message, hint))
        })
}

fn check_fit(target: &Target, policy: &Policy) -> Result<(), SettingsProblem> {
    if matches!(target.scope, RuleScope::App(_)) && policy.is_public() {
        let hint = "people always sign in to an app; without groups, every approved user may";
        return Err(SettingsProblem::new(
            format!("{target} cannot be public"),
            hint,
        ));
    }
    let is_for_machines = policy.permits.is_empty() || policy.clients().next().is_some();
    if matches!(target.scope, RuleScope::App(_)) && is_for_machines {
        let message = format!("{target} cannot have clients or clients_only");
        let hint =
            "service accounts do not sign in: name them in the rule for the host that they call";
        return Err(SettingsProblem::new(message, hint));
    }
    if matches!(target.scope, RuleScope::App(_))
        && !policy.is_closed()
        && !policy.permits.iter().all(Permit::is_for_people)
    {
        let message =
            format!("{target} cannot have public_networks, keys, passes, agents or device_tokens");
        let hint = "they apply to forward auth: move them to the rule for the app's host";
        return Err(SettingsProblem::new(message, hint));
    }
    let is_whole_host = matches!(target.scope, RuleScope::Host(_)) && target.is_whole_scope();
    if policy.exempts_paths && !is_whole_host {
        let hint = "move it to a rule for an exact host, without path and methods";
        return Err(SettingsProblem::new(
            "exempt = [\"paths\"] applies to one whole host",
            hint,
        ));
    }
    if policy.signs && !is_whole_host {
        let hint = "move it to a rule for an exact host, without path and methods";
        return Err(SettingsProblem::new("sign applies to one whole host", hint));
    }
    if policy.send_groups.is_some() && !target.is_whole_scope() {
        let hint = "move it to a rule without path and methods";
        return Err(SettingsProblem::new(
            "send_groups applies to a whole host",
            hint,
        ));
    }
    Ok(())
}

fn expect_table(value: &Json) -> Result<&Table, SettingsProblem> {
    let problem = || SettingsProblem::new("it is not a table", "write [[access]] above it");
    value.as_object().ok_or_else(problem)
}

fn find_unknown_keys(table: &Table) -> impl Iterator<Item = SettingsProblem> {
    let known = || TARGET_KEYS.into_iter().chain(OPTION_KEYS);
    let unknown = table
        .keys()
        .filter(move |key| !known().any(|it| it == *key));
    unknown.map(move |key| {
        let message = format!("unknown key {}", hide_unusual_names(key));
        if key == "inherit" {
            let hint = "rules never inherit groups, so name them in its place; without groups, a rule admits every \
                        approved user";
            return SettingsProblem::new(message, hint);
        }
        SettingsProblem::new(message, suggest(key, "the keys of a rule", known()))
    })
}

fn read_text<'a>(table: &'a Table, key: &str) -> Result<Option<&'a str>, SettingsProblem> {
    let problem = || SettingsProblem::new(format!("{key} is not text"), "put it in quotes");
    let text = table.get(key).map(|it| it.as_str().ok_or_else(problem));
    text.transpose()
}

fn read_texts<'a>(table: &'a Table, key: &str) -> Result<Vec<&'a str>, SettingsProblem> {
    let texts = table.get(key).map_or(Some(Vec::new()), as_texts);
    texts.ok_or_else(|| {
        let hint = format!("put brackets around it: {key} = [\"…\"]");
        SettingsProblem::new(format!("{key} is not a list of texts"), hint)
    })
}

/// Sorted.
fn read_groups(table: &Table, key: &str) -> Result<Vec<String>, SettingsProblem> {
    let groups: BTreeSet<&str> = read_texts(table, key)?.into_iter().collect();
    let check = |group: &str| match group_name_error(group) {
        Some(hint) => Err(SettingsProblem::new(
            format!("\"{group}\" is not a valid group"),
            hint.to_string(),
        )),
        None => Ok(group.to_owned()),
    };
    groups.into_iter().map(check).collect()
}
