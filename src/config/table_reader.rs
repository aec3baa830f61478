//! Table reader: reads the table of one group or app, and collects its problems.

use figment::value::{Dict, Value};

use super::layers::MergedSettings;
use super::problem::SettingsProblem;
use super::value_key::ValueKey;

pub(super) struct TableReader<'a> {
    pub key: ValueKey,
    pub merged: &'a MergedSettings,
    table: &'a Value,
    problems: &'a mut Vec<SettingsProblem>,
}

/// Reads each table of a setting. Besides their members, tables may have the `further` keys, which
/// `read` turns into other values.
pub(super) fn read_tables<T>(
    merged: &MergedSettings,
    setting: &'static str,
    further: &[&str],
    problems: &mut Vec<SettingsProblem>,
    read: impl Fn(&mut TableReader<'_>) -> T,
) -> Vec<T> {
    let no_table = |what: String| {
        let hint = format!("write [{setting}.NAME], and its settings below it");
        SettingsProblem::new(format!("{what} is not a table"), hint)
    };
    let Some(tables) = merged.find(setting).and_then(Value::as_dict) else {
        problems.push(no_table(setting.to_owned()));
        return Vec::new();
    };
    let mut all = Vec::new();
    for (name, table) in tables {
        let key = ValueKey::of_table(setting, name);
        let Some(members) = table.as_dict() else {
            problems.push(no_table(key.to_string()));
            continue;
        };
        let names = members.keys().filter(|it| !further.contains(&it.as_str()));
        problems.extend(names.filter_map(|member| key.find_member(member).err()));
        all.push(read(&mut TableReader {
            key,
            merged,
            table,
            problems,
        }));
    }
    all
}

impl<'a> TableReader<'a> {
    /// Reports a member, or with `""` the whole table. Never quotes a value, which may be a secret.
    pub fn refuse(&mut self, member: &'static str, why: &str, hint: impl Into<String>) {
        let key = self.key.with_member(member);
        let source = self.merged.source_of_value(self.table);
        let message = format!("{key} (from {source}) {why}");
        self.problems.push(SettingsProblem::new(message, hint));
    }

    pub fn get(&self, member: &str) -> Option<&'a Value> {
        self.table.as_dict().and_then(|it: &Dict| it.get(member))
    }

    /// One line of text; empty if the member is missing.
    pub fn text(&mut self, member: &'static str, chars_max: usize) -> String {
        let is_line =
            |text: &&str| text.chars().count() <= chars_max && !text.contains(char::is_control);
        let text = self.get(member).map_or(Some(""), Value::as_str);
        text.filter(is_line).map(str::to_owned).unwrap_or_else(|| {
            let hint = format!("write one line of at most {chars_max} characters");
            self.refuse(member, "is too long, or no text", hint);
            String::new()
        })
    }

    pub fn texts(&mut self, member: &'static str) -> Vec<String> {
        let Some(value) = self.get(member) else {
            return Vec::new();
        };
        let texts = value.deserialize::<Vec<String>>().ok();
        let is_line = |text: &String| !text.is_empty() && !text.contains(char::is_control);
        let texts = texts.filter(|texts| texts.iter().all(is_line));
        texts.unwrap_or_else(|| {
            let hint = format!("put brackets around it: {member} = [\"…\"]");
            self.refuse(member, "is not a list of texts", hint);
            Vec::new()
        })
    }

    pub fn flag(&mut self, member: &'static str) -> bool {
        let flag = self.get(member).map_or(Some(false), Value::to_bool);
        flag.unwrap_or_else(|| {
            self.refuse(member, "is not true or false", "write it without quotes");
            false
        })
    }

    /// Whether the member is the second of two words. The first is the default.
    pub fn is_second_choice(&mut self, member: &'static str, [first, second]: [&str; 2]) -> bool {
        let word = self.get(member).map_or(Some(first), Value::as_str);
        if word != Some(first) && word != Some(second) {
            let hint = format!("write \"{first}\" or \"{second}\"");
            self.refuse(member, "has an unknown value", hint);
        }
        word == Some(second)
    }
}
