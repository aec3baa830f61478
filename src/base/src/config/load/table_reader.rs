//! Table reader: reads the table of one provider, attribute, group or app, and collects its problems.

use serde_json::Value as Json;

use super::read::SettingsReader;
use super::spelling::closest_match;
use crate::config::kind::{Collection, ValueKind};
use crate::config::problem::SettingsProblem;
use crate::config::schema::Member;
use crate::config::value::as_texts;
use crate::config::value_key::ValueKey;

pub(crate) struct TableReader<'r, 'a> {
    pub name: &'r str,
    pub settings: &'r mut SettingsReader<'a>,
    collection: Collection,
}

impl<'a> SettingsReader<'a> {
    /// Reads each table of a collection, in the order of their names.
    pub(crate) fn tables<T>(
        &mut self,
        collection: Collection,
        mut read: impl FnMut(&mut TableReader<'_, 'a>) -> T,
    ) -> Vec<T> {
        let names = self.values.names_in(collection.setting());
        names
            .map(|name| read(&mut self.table(collection, name)))
            .collect()
    }

    pub(crate) fn table<'r>(
        &'r mut self,
        collection: Collection,
        name: &'r str,
    ) -> TableReader<'r, 'a> {
        TableReader {
            name,
            settings: self,
            collection,
        }
    }

    /// Reports a value. Never quotes it, because it may be a secret in the wrong place.
    pub(crate) fn refuse(&mut self, key: &ValueKey, why: &str, hint: impl Into<String>) {
        let message = format!("{key}{} {why}", self.origin_of(key));
        self.problems.push(SettingsProblem::new(message, hint));
    }
}

impl<'a> TableReader<'_, 'a> {
    pub fn refuse(&mut self, member: Member, why: &str, hint: impl Into<String>) {
        self.settings.refuse(&member.of(self.name), why, hint);
    }

    pub fn refuse_name(&mut self, hint: impl Into<String>) {
        let table = self.collection.of(self.name);
        self.settings
            .refuse(&table, "has a name that cannot be used", hint);
    }

    pub fn get(&self, member: Member) -> Option<&'a Json> {
        self.settings.values.plain(&member.of(self.name))
    }

    /// Empty if the member is missing.
    pub fn text(&mut self, member: Member) -> String {
        let text = self.get(member).map_or(Some(""), Json::as_str);
        if text.is_none() {
            self.refuse(member, "is not text", "put it in quotes");
        }
        text.unwrap_or_default().to_owned()
    }

    /// One line of text; empty if the member is missing.
    pub fn line(&mut self, member: Member, chars_max: usize) -> String {
        let text = self.text(member);
        if text.chars().count() <= chars_max && !text.contains(char::is_control) {
            return text;
        }
        let hint = format!("write one line of at most {chars_max} characters");
        self.refuse(member, "is too long, or has a line break", hint);
        String::new()
    }

    pub fn texts(&mut self, member: Member) -> Vec<String> {
        let is_line = |text: &&str| !text.is_empty() && !text.contains(char::is_control);
        let texts = self.get(member).map_or(Some(Vec::new()), as_texts);
        let texts = texts.filter(|texts| texts.iter().all(is_line));
        if texts.is_none() {
            let hint = format!("put brackets around it: {member} = [\"…\"]");
            self.refuse(member, "is not a list of texts", hint);
        }
        texts.into_iter().flatten().map(str::to_owned).collect()
    }

    pub fn flag(&mut self, member: Member) -> bool {
        let flag = self.get(member).map_or(Some(false), Json::as_bool);
        if flag.is_none() {
            self.refuse(member, "is not true or false", "write it without quotes");
        }
        flag.unwrap_or_default()
    }

    /// One of the words that the schema allows. The first is the default.
    pub fn choice(&mut self, member: Member) -> &'static str {
        let ValueKind::Choice(words @ [default, ..]) = member.kind() else {
            return "";
        };
        let text = self.text(member);
        let word = words.iter().find(|word| **word == text);
        if word.is_none() && !text.is_empty() {
            let hint = match closest_match(&text, words.iter().copied()) {
                Some(similar) => format!("did you mean \"{similar}\"?"),
                None => format!("write {}", member.kind().describe_allowed()),
            };
            self.refuse(member, "has an unknown value", hint);
        }
        word.unwrap_or(default)
    }
}
