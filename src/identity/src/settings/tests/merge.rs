//! The merge of single values: some cases, and a comparison with a model that knows one value at a time.

use proptest::prelude::*;
use serde_json::{Value as Json, json};
use sojourn_base::config::{OwnValues, Setting, SettingValues, Value, ValueKey};

use super::with_cases;
use crate::settings::LastStart;
use crate::settings::merge::{Cluster, Merge, merge};
use crate::settings_store::SettingsRecord;

/// A simulated cluster that accepts every change, and one node that starts against it.
#[derive(Default)]
struct World {
    values: SettingValues,
    record: SettingsRecord,
    last: Option<LastStart>,
}

fn own(file: &Json) -> OwnValues {
    let mut own = OwnValues::default();
    for (key, value) in file.as_object().into_iter().flatten() {
        let key = key.parse().expect("parse the key");
        own.values
            .enter(key, value.clone())
            .expect("enter the value");
    }
    own
}

impl World {
    fn founded_by(file: &Json) -> Self {
        let mut world = Self::default();
        world.change(&own(file).values);
        world.start(&own(file));
        world
    }

    fn change(&mut self, change: &SettingValues) {
        let before = self.values.clone();
        self.values.apply(change);
        self.record.revision += 1;
        for key in before.differences(&self.values) {
            self.record
                .slots
                .entry(key.to_string())
                .or_default()
                .revision = self.record.revision;
        }
    }

    /// Starts the node with this configuration, and returns the keys whose edits the cluster did not take.
    fn start(&mut self, own: &OwnValues) -> Vec<String> {
        let cluster = Cluster {
            values: &self.values,
            record: &self.record,
        };
        let Merge {
            change,
            held,
            start,
        } = merge(own, self.last.as_ref(), cluster);
        self.change(&change);
        self.last = Some(LastStart {
            revision: self.record.revision,
            ..start
        });
        held.iter().map(ToString::to_string).collect()
    }

    fn shown(&self) -> Json {
        let values = self.values.iter();
        values
            .map(|(key, value)| (key.to_string().replace('"', ""), key.show(Some(value))))
            .collect()
    }
}

#[test]
fn merge_changes_no_entry_and_brings_back_no_app() {
    let wiki = |title: &str, group: &str| json!({"title": title, "url": "https://a.org", "groups": [group]});
    let mut world = World::founded_by(&json!({
        "apps.wiki": wiki("Wiki", "staff"), "apps.blog": {"title": "Blog"}, "access.b.org": {"public": true},
    }));
    world.change(&own(&json!({"apps.blog": null})).values);
    let file = json!({"apps.wiki": wiki("Notes", "hr"), "apps.blog": {"title": "News"}});
    assert_eq!(world.start(&own(&file)), [""; 0]);
    let expected = json!({
        "access.b.org": {"public": true}, "apps.wiki": {}, "apps.wiki.groups": ["staff"],
        "apps.wiki.title": "Notes", "apps.wiki.url": "https://a.org",
    });
    assert_eq!(world.shown(), expected);
}

#[test]
fn start_of_an_older_version_loses_nothing() {
    let name = json!({"branding.name": "Acme"});
    let mut world = World::founded_by(&json!({"users.mfa": "required", "branding.name": "Acme"}));
    let last = world.last.as_mut().expect("find the last start");
    last.sources = None;
    let before = world.shown();
    for _ in 0..2 {
        assert_eq!(world.start(&own(&name)), [""; 0]);
        assert_eq!(world.shown(), before);
    }
    assert!(
        world
            .last
            .is_some_and(|last| last.absent.keys().eq(["users.mfa"]))
    );
}

#[test]
fn edited_secret_waits_for_the_variable_of_its_server() {
    let file = |secret| json!({"providers.corp": {"kind": "gitlab", "client_id": "i", "client_secret": secret}});
    let mut first = own(&file("first"));
    let issuer: ValueKey = "providers.corp.issuer".parse().expect("parse the key");
    first
        .values
        .insert(issuer.clone(), "https://git.example.com");
    first
        .outside_file
        .insert(issuer.clone(), "A_VARIABLE".into());
    let mut world = World::default();
    world.change(&first.values);
    world.start(&first);
    let held = world.start(&own(&file("second")));
    assert_eq!(
        held,
        ["providers.corp.client_secret", "providers.corp.issuer"]
    );
    assert_eq!(world.values.text(&issuer), "https://git.example.com");
}

const KEYS: [Setting; 2] = [Setting::BrandingName, Setting::SessionsPrefix];

/// For each key, one of a few values, or none.
type Values = [Option<u8>; 2];

#[derive(Debug, Clone)]
enum Step {
    Command(usize, Option<u8>),
    Start { file: Values, variables: Values },
}

/// The reference model's state for one key.
#[derive(Debug, Default)]
struct Model {
    cluster: Option<u8>,
    was_ever_in_cluster: bool,
    has_changed_since_start: bool,
    was_ever_named: bool,
    /// The value that the node last submitted, and whether it came from a variable.
    base: Option<(u8, bool)>,
    /// While that variable is missing: what the file has said, and whether the cluster has changed since.
    in_its_place: Option<Option<u8>>,
    is_missing: bool,
    has_changed_since_missing: bool,
}

impl Model {
    fn set(&mut self, value: Option<u8>) {
        if self.cluster != value {
            self.cluster = value;
            self.was_ever_in_cluster = true;
            self.has_changed_since_start = true;
            self.has_changed_since_missing = true;
        }
    }

    fn start(&mut self, file: Option<u8>, has_file: bool, variable: Option<u8>) {
        let is_settled =
            self.is_missing && (self.has_changed_since_missing || self.cluster.is_none());
        let is_edit_of_file = file.is_some() && self.in_its_place.is_some_and(|it| it != file);
        let is_absent = match self.base {
            Some((base, true)) => {
                variable.is_none() && file != Some(base) && !(is_settled && is_edit_of_file)
            }
            Some((_, false)) => variable.is_none() && !has_file,
            None => false,
        };
        if is_absent {
            self.has_changed_since_missing &= self.is_missing;
            self.in_its_place = if has_file {
                Some(file)
            } else {
                self.in_its_place
            };
        } else {
            let (now, base) = (variable.or(file), self.base.map(|it| it.0));
            let may_write = match now {
                Some(_) => self.was_ever_named || !self.was_ever_in_cluster,
                None => self.cluster == base,
            };
            if now != base && may_write && !self.has_changed_since_start {
                self.set(now);
            }
            self.was_ever_named = now.is_some() || self.was_ever_named && self.was_ever_in_cluster;
            self.base = now.map(|now| (now, variable.is_some()));
            self.in_its_place = None;
        }
        self.is_missing = is_absent;
        self.has_changed_since_start = false;
    }
}

fn step() -> impl Strategy<Value = Step> {
    let value = |share| prop::option::weighted(share, 0..3_u8);
    let start = ([value(0.6), value(0.6)], [value(0.2), value(0.2)]);
    prop_oneof![
        1 => (0..2_usize, value(0.8)).prop_map(|(at, value)| Step::Command(at, value)),
        3 => start.prop_map(|(file, variables)| Step::Start { file, variables }),
    ]
}

fn to_value(number: Option<u8>) -> Value {
    number.map(|number| number.to_string()).into()
}

proptest! {
    #![proptest_config(with_cases(500))]

    #[test]
    fn merge_agrees_with_a_simple_model(steps in prop::collection::vec(step(), 1..16)) {
        let mut world = World::founded_by(&json!({}));
        let mut models = [Model::default(), Model::default()];
        let keys = KEYS.map(ValueKey::Setting);
        for step in steps {
            match step {
                Step::Command(at, value) => {
                    world.change(&SettingValues::single(keys[at].clone(), to_value(value)));
                    models[at].set(value);
                }
                Step::Start { file, variables } => {
                    let mut own = OwnValues::default();
                    let has_file = (0..2).any(|at| file[at].is_some() && variables[at].is_none());
                    for (at, key) in keys.iter().enumerate() {
                        own.values.set(key, to_value(variables[at].or(file[at])));
                        own.outside_file.extend(variables[at].map(|_| (key.clone(), "A_VARIABLE".to_owned())));
                        models[at].start(file[at], has_file, variables[at]);
                    }
                    world.start(&own);
                }
            }
            for (key, model) in keys.iter().zip(&models) {
                let value = world.values.get(key).cloned().unwrap_or(Value::UNSET);
                prop_assert_eq!(value, to_value(model.cluster), "{}: {:?}", key, model);
            }
        }
    }
}
