//! The settings of a cluster, changed through `assess` as commands and files change them.

use serde_json::Value as Json;
use sojourn_base::config::{Policy, SettingValues, Target};
use sojourn_base::error::Result;

use crate::edit::{EditKind, Intent};
use crate::impact::assess;
use crate::table::Table;
use crate::table::rows::policy_for;

#[derive(Clone)]
pub(super) struct Cluster {
    pub values: SettingValues,
    pub table: Table,
}

pub(super) fn parse_settings(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    values
}

pub(super) fn intent(kind: EditKind, change: &Json) -> Intent {
    let entered = parse_settings(change);
    Intent {
        kind,
        file: entered.select(|_| kind != EditKind::Command),
        entered,
        ..Intent::default()
    }
}

impl Cluster {
    pub fn new() -> Self {
        let values = SettingValues::default();
        Self {
            table: Table::of(&values),
            values,
        }
    }

    pub fn from_file(file: &Json) -> Result<Self> {
        let mut cluster = Self::new();
        cluster.submit(&Intent {
            is_first: true,
            ..intent(EditKind::Replace, file)
        })?;
        Ok(cluster)
    }

    pub fn submit(&mut self, intent: &Intent) -> Result<()> {
        let mut after = self.values.clone();
        after.apply(&intent.entered);
        assess(&self.values, &self.table, &mut after, intent)?;
        self.table = Table::of(&after);
        self.values = after;
        Ok(())
    }

    #[track_caller]
    pub fn run(&mut self, command: &Json) {
        self.submit(&intent(EditKind::Command, command))
            .expect("run the command");
    }

    pub fn policy(&self, page: &str) -> Policy {
        policy_for(
            &Target::parse(page).expect("parse the page"),
            &self.table.rows,
        )
    }
}
