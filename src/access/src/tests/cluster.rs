//! The settings of a cluster, changed through `assess` as commands, files and undo change them.

use std::collections::BTreeSet;
use std::rc::Rc;

use serde_json::{Value as Json, json};
use sojourn_base::config::{SettingValues, Target, Value};
use sojourn_base::error::Result;

use super::user;
use crate::impact::{AccessReport, assess};
use crate::{
    AccessDecision, AccessEntries, AccessTarget, CopiedPermit, EditKind, Intent, Ruling, Subject,
};

#[derive(Clone, Default)]
pub(super) struct Cluster {
    pub values: SettingValues,
    pub entries: Rc<AccessEntries>,
    pub copies: BTreeSet<CopiedPermit>,
    /// The values before the last change.
    earlier: SettingValues,
    file_rules: BTreeSet<Target>,
}

pub(super) fn parse_settings(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    values
}

/// The table of an app with these groups.
pub(super) fn app(place: &str, groups: &[&str]) -> Json {
    json!({"url": format!("https://{place}"), "groups": groups})
}

/// A table with further members.
pub(super) fn with(mut table: Json, members: Json) -> Json {
    for (name, value) in members.as_object().expect("read the members") {
        table[name] = value.clone();
    }
    table
}

impl Cluster {
    /// A new cluster after one command.
    #[track_caller]
    pub fn with(command: Json) -> Self {
        let mut cluster = Self::default();
        cluster.run(command);
        cluster
    }

    pub fn submit(
        &mut self,
        kind: EditKind,
        entered: SettingValues,
        accepts_gains: bool,
    ) -> Result<AccessReport> {
        let intent = Intent {
            kind,
            entered,
            accepts_gains,
            file_rules: self.file_rules.clone(),
            copies: self.copies.clone(),
            // this cluster does not know who owns an app
            accepts_lifted_restrictions: true,
            ..Intent::default()
        };
        let mut after = self.values.clone();
        after.apply(&intent.entered);
        let report = assess(&self.values, &self.entries, &mut after, &intent)?;
        if let Some(copies) = &report.copies {
            self.copies.clone_from(copies);
        }
        self.entries = Rc::new(AccessEntries::of(&after));
        self.earlier = std::mem::replace(&mut self.values, after);
        if kind == EditKind::File {
            let rules = intent.entered.rules();
            self.file_rules
                .extend(rules.map(|(target, _)| target.clone()));
        }
        Ok(report)
    }

    pub fn try_run(&mut self, command: Json) -> Result<AccessReport> {
        self.submit(EditKind::Command, parse_settings(&command), false)
    }

    /// Returns the lines of the report.
    #[track_caller]
    pub fn run(&mut self, command: Json) -> Vec<String> {
        let report = self.try_run(command).expect("run the command");
        let lines = report.changes.iter().map(ToString::to_string);
        lines.chain(report.warnings).collect()
    }

    #[track_caller]
    pub fn run_accepting_gains(&mut self, command: Json) -> AccessReport {
        self.submit(EditKind::Command, parse_settings(&command), true)
            .expect("run the command")
    }

    #[track_caller]
    pub fn assert_refuses(&mut self, command: Json, reason: &str) {
        let refusal = self.try_run(command).expect_err("refuse the command");
        assert!(refusal.to_string().contains(reason), "{refusal}");
    }

    pub fn apply(&mut self, file: Json) -> Result<AccessReport> {
        self.submit(EditKind::File, parse_settings(&file), false)
    }

    pub fn undo(&mut self) -> Result<AccessReport> {
        let mut undo = SettingValues::default();
        for key in self.values.differences(&self.earlier) {
            let earlier = self.earlier.get(&key).cloned();
            undo.insert(key, earlier.unwrap_or(Value::UNSET));
        }
        self.submit(EditKind::Undo, undo, false)
    }

    /// The stored rules, each with its value.
    pub fn rules(&self) -> Json {
        let rules = self.values.rules();
        let table = rules.map(|(target, policy)| (target.to_string(), policy.to_json()));
        Json::Object(table.collect())
    }

    /// The ruling for `GET HOST/PATH`, or for `app:NAME`.
    pub fn rule_on(&self, page: &str) -> Ruling<'_> {
        if let Some(name) = page.strip_prefix("app:") {
            return self.entries.rules.rule_on_sign_in(name);
        }
        let url = format!("https://{page}");
        let target = AccessTarget::of_url(&url).expect("parse the page");
        self.entries.rules.rule_on(&target)
    }

    /// Who may open a page, as reports say it.
    pub fn audience(&self, page: &str) -> String {
        self.rule_on(page).audience().to_view().to_string()
    }

    /// Whether a user in these groups may open a page, if they meet its conditions.
    pub fn admits(&self, page: &str, groups: &[&str]) -> bool {
        let decision = self
            .rule_on(page)
            .decide(&Subject::assumed(Some(&user(groups))));
        decision <= AccessDecision::PassAnonymous
    }

    /// The names of the conditions at a page.
    pub fn conditions(&self, page: &str) -> Vec<&'static str> {
        let options = self
            .rule_on(page)
            .audience()
            .options()
            .expect("find the options");
        let conditions = options.conditions().into_iter();
        conditions
            .map(|condition| condition.aspect().name())
            .collect()
    }
}
