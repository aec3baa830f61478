//! Random sequences of changes, by every way. After each, real decisions for a fixed population are
//! compared with those before, and with what the change has reported.
//!
//! No URL is more open than the operator last said for it, in a command or in the node's file. After a restore,
//! it is no more open than in the backup, nor than in that file. Three more invariants hold:
//!
//! - No move lets somebody new reach a page of a service.
//! - After `--replace`, nobody opens a page that a new node with that file refuses them.
//! - After a restore with an unchanged file, every decision is the same.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value as Json, json};
use sojourn_access::clients::DEVICE_CALLBACK;
use sojourn_access::entries::target_of_url;
use sojourn_access::table::Table;
use sojourn_access::table::rows::find_rule;
use sojourn_access::{
    AccessDecision, AccessRules, AccessTarget, Credential, Routes, Routing, Subject,
};
use sojourn_base::config::{
    AccessRule, AppConfig, Collection, Config, Policy, RuleOptions, RuleScope, SettingValues,
    SettingsFile, SettingsSources, Target, Value, ValueKey, is_at_or_below,
};
use sojourn_base::error::{Error, ObjectKind, Result};

use super::{found_and_follow, with_cases};
use crate::actor::Actor;
use crate::settings::*;
use crate::settings_store::StoredSettings;
use crate::{Identity, IdentitySettings, User};

const HOSTS: [&str; 5] = ["a.x.org", "b.x.org", "c.d.x.org", "y.org", "localhost"];
const WILDCARDS: [&str; 2] = ["*.x.org", "*.d.x.org"];
const PATHS: [&str; 4] = ["", "/admin", "/admin/x", "/app"];
const GROUPS: [&str; 3] = ["red", "green", "blue"];
const MACHINE: &str = "billing";
const APPS: [&str; 3] = ["one", "two", "three"];
const UPSTREAMS: [&str; 2] = ["http://127.0.0.1:1", "http://127.0.0.1:2"];

#[derive(Debug, Clone)]
struct Rule {
    target: Target,
    /// The groups that the rule admits; `None` for a public rule.
    groups: Option<Vec<&'static str>>,
    /// Whether the rule has `factor = 2`. Ignored for a public rule.
    has_factor: bool,
    machine: Machine,
}

/// Whether a rule that is not public names the machine.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Machine {
    No,
    BesidesPeople,
    Alone,
}

#[derive(Debug, Clone)]
struct App {
    name: &'static str,
    urls: Vec<String>,
    is_client: bool,
    /// Whether a client allows the device flow, and whether it has callbacks besides.
    device: Option<bool>,
    groups: Option<Vec<&'static str>>,
    /// `None` leaves it as it is.
    upstream: Option<&'static str>,
}

#[derive(Debug, Clone)]
enum Step {
    Write(Rule),
    /// Saves a rule as the console's form does.
    WriteByForm(Rule),
    /// Removes the rule at this position.
    Unset(usize),
    AllowGroup(&'static str, Target),
    /// Adds or moves an app, and perhaps says who may enter it.
    PutApp(App),
    /// Adds an app as the console's form does, which always says who may enter; no group means everyone approved.
    AddByForm(App),
    RemoveApp(&'static str),
    RequireFactor(&'static str),
    /// Undoes a change, counted back from the newest.
    Undo(usize),
    /// Edits the file, and restarts the node or applies it, perhaps with `--replace`.
    EditFile(Vec<Rule>, Vec<App>, Option<bool>),
    /// Applies a public site with `--replace`. The apps are nested, and each may be missing or have no groups.
    ReplaceSite(Vec<App>),
    /// Starts as a restored node with this file. The present settings are those of the backup, which may remember the
    /// last start.
    Restore(Vec<Rule>, Vec<App>, bool),
    /// Starts as a restored node with the file of the last start.
    RestoreUnchanged,
    RestartWithOldFile,
    RestartWithoutFile,
}

fn target() -> impl Strategy<Value = Target> {
    let scope = select([&HOSTS[..], &WILDCARDS, &WILDCARDS].concat());
    let path = prop_oneof![Just(""), select(&PATHS[..])];
    let methods = select(&["", "", "", "GET", "POST", "GET,POST"][..]);
    (methods, scope, path).prop_map(|(methods, scope, path)| {
        Target::parse(&format!("{methods} {scope}{path}")).expect("parse the target")
    })
}

fn groups() -> impl Strategy<Value = Vec<&'static str>> {
    prop_oneof![1 => Just(Vec::new()), 4 => subsequence(&GROUPS[..], 1..=2)]
}

fn rule() -> impl Strategy<Value = Rule> {
    (
        target(),
        prop::option::weighted(0.8, groups()),
        prop::bool::weighted(0.3),
        select(vec![
            Machine::No,
            Machine::No,
            Machine::No,
            Machine::BesidesPeople,
            Machine::Alone,
        ]),
    )
        .prop_map(|(target, groups, has_factor, machine)| Rule {
            machine,
            target,
            groups,
            has_factor,
        })
}

fn app() -> impl Strategy<Value = App> {
    let url = (select(&HOSTS[..]), select(&["/", "/app"][..]))
        .prop_map(|(host, path)| format!("https://{host}{path}"));
    let more = prop::option::weighted(
        0.3,
        prop_oneof![url.clone(), Just("org.example:/cb".to_owned())],
    );
    let parts = (
        select(&APPS[..]),
        url,
        more,
        any::<bool>(),
        prop::option::of(groups()),
        prop::option::weighted(0.3, any::<bool>()),
    );
    parts.prop_map(|(name, url, more, is_client, groups, device)| App {
        device,
        name,
        urls: [url].into_iter().chain(more).collect(),
        is_client,
        groups,
        upstream: None,
    })
}

/// Often "Everyone approved", and often on the host that [`Step::ReplaceSite`] makes public.
fn app_of_form() -> impl Strategy<Value = App> {
    let groups = prop_oneof![Just(Vec::new()), groups()];
    (app(), groups, any::<bool>()).prop_map(|(mut app, groups, is_in_site)| {
        app.groups = Some(groups);
        if is_in_site {
            app.urls = vec![format!("https://{}/app", HOSTS[0])];
            app.is_client = false;
        }
        app
    })
}

/// An app behind a proxy, often without groups, on the host that [`Step::ReplaceSite`] makes public.
fn app_in_site() -> impl Strategy<Value = App> {
    app().prop_map(|app| App {
        urls: vec![format!("https://{}/app", HOSTS[0])],
        is_client: false,
        device: None,
        ..app
    })
}

/// Some of the apps at `/`, `/app` and `/app/inner` of the first host.
fn nested_apps() -> impl Strategy<Value = Vec<App>> {
    let places = vec![(APPS[0], "/"), (APPS[1], "/app"), (APPS[2], "/app/inner")];
    let choices = prop::collection::vec(prop::option::of(groups()), places.len());
    (subsequence(places, 1..=3), choices).prop_map(|(places, choices)| {
        let apps = places.into_iter().zip(choices);
        apps.map(|((name, path), groups)| App {
            name,
            urls: vec![format!("https://{}{path}", HOSTS[0])],
            is_client: false,
            device: None,
            groups,
            upstream: None,
        })
        .collect()
    })
}

/// Nested apps, each with the outer one's upstream, another one or none.
fn nested_services() -> impl Strategy<Value = Vec<App>> {
    let choice = select(vec![None, None, Some(UPSTREAMS[0]), Some(UPSTREAMS[1])]);
    (nested_apps(), [choice.clone(), choice]).prop_map(|(mut apps, inner)| {
        let upstreams = [Some(UPSTREAMS[0])].into_iter().chain(inner);
        for (app, upstream) in apps.iter_mut().zip(upstreams) {
            app.upstream = upstream;
        }
        apps
    })
}

/// A step that moves an app behind a proxy, by a command or by a file, and mostly names no groups.
fn move_step() -> impl Strategy<Value = Step> {
    let way = prop::option::weighted(0.3, prop::option::of(Just(false)));
    (app(), prop::bool::weighted(0.3), way).prop_map(|(app, names_groups, way)| {
        let app = App {
            is_client: false,
            device: None,
            groups: app.groups.filter(|_| names_groups),
            ..app
        };
        match way {
            Some(apply) => Step::EditFile(Vec::new(), vec![app], apply),
            None => Step::PutApp(app),
        }
    })
}

/// Deploys nested services, and moves or drops them between other steps.
fn steps_of_services() -> impl Strategy<Value = Vec<Step>> {
    let deploy = || {
        (prop::collection::vec(rule(), 0..3), nested_services())
            .prop_map(|(rules, apps)| Step::EditFile(rules, apps, Some(true)))
    };
    let later = prop_oneof![3 => move_step(), 2 => deploy(), 2 => step()];
    (deploy(), prop::collection::vec(later, 1..7))
        .prop_map(|(first, later)| [first].into_iter().chain(later).collect())
}

fn step() -> impl Strategy<Value = Step> {
    let file = (
        prop::collection::vec(rule(), 0..3),
        prop::collection::vec(app(), 0..2),
        prop::option::weighted(0.3, any::<bool>()),
    );
    prop_oneof![
        4 => rule().prop_map(Step::Write),
        1 => rule().prop_map(Step::WriteByForm),
        2 => (0..8_usize).prop_map(Step::Unset),
        2 => (select(&GROUPS[..]), target()).prop_map(|(group, target)| Step::AllowGroup(group, target)),
        6 => app().prop_map(Step::PutApp),
        3 => app_of_form().prop_map(Step::AddByForm),
        2 => app_in_site().prop_map(Step::PutApp),
        3 => (prop::collection::vec(rule(), 0..4), prop_oneof![nested_apps(), prop::collection::vec(app(), 0..3)], any::<bool>())
            .prop_map(|(rules, apps, remembers)| Step::Restore(rules, apps, remembers)),
        2 => Just(Step::RestoreUnchanged),
        4 => nested_apps().prop_map(Step::ReplaceSite),
        1 => select(&APPS[..]).prop_map(Step::RemoveApp),
        4 => select(&APPS[..]).prop_map(Step::RequireFactor),
        3 => (0..4_usize).prop_map(Step::Undo),
        3 => file.prop_map(|(rules, apps, apply)| Step::EditFile(rules, apps, apply)),
        1 => Just(Step::RestartWithOldFile),
        1 => Just(Step::RestartWithoutFile),
    ]
}

impl Rule {
    fn policy(&self) -> Policy {
        let mut options = RuleOptions::default();
        options.demand.second_factor = self.has_factor;
        let people = self
            .groups
            .clone()
            .map_or_else(Policy::public, Policy::for_groups);
        if self.machine != Machine::No {
            options.clients = vec![MACHINE.to_owned()];
        }
        if self.machine == Machine::Alone && !people.is_public() {
            return Policy::clients_only().with_options(&options);
        }
        people.with_options(&options)
    }

    fn to_values(&self) -> SettingValues {
        SettingValues::single(
            ValueKey::Rule(self.target.clone()),
            Value::Rule(self.policy()),
        )
    }

    fn to_toml(&self) -> String {
        let Target {
            scope,
            path,
            methods,
        } = &self.target;
        let table = self.policy().to_json();
        let members = table.as_object().into_iter().flatten();
        let who: String = members
            .map(|(name, value)| format!("{name} = {value}\n"))
            .collect();
        format!("[[access]]\nhost = '{scope}'\npath = '{path}/'\nmethods = {methods:?}\n{who}\n")
    }
}

impl App {
    fn members(&self) -> Json {
        let mut members = if self.is_client {
            json!({"callbacks": self.urls, "native": true, "url": "", "device": self.device.is_some()})
        } else {
            json!({"callbacks": [], "native": false, "url": self.urls[0], "device": false})
        };
        if self.device == Some(false) {
            members["callbacks"] = json!([]);
        }
        if let Some(upstream) = self.upstream {
            members["upstream"] = json!(upstream);
        }
        if let Some(groups) = &self.groups {
            members["groups"] = json!(groups);
        }
        members
    }

    fn to_values(&self) -> SettingValues {
        let mut values = SettingValues::default();
        let key = format!("apps.{}", self.name)
            .parse()
            .expect("parse the key");
        values.enter(key, self.members()).expect("enter the app");
        values
    }

    fn to_toml(&self) -> String {
        let members = self.members();
        let members = members.as_object().into_iter().flatten();
        let members: String = members
            .map(|(name, value)| format!("{name} = {value}\n"))
            .collect();
        format!("[apps.{}]\n{members}", self.name)
    }
}

/// One permitted access: a request (or, with an empty path and method, an app), and the number of a person.
type Pass = (&'static str, &'static str, &'static str, usize);

/// The number of the visitor without a sign-in.
const GUEST_NUMBER: usize = 0;
/// People with a higher number have no second factor.
const LAST_WITH_FACTOR: usize = 8;
/// The number of the machine, after all people.
const MACHINE_NUMBER: usize = 17;

/// A guest, and for each set of groups a user with a second factor and one without. The machine has no user.
fn population() -> Vec<Option<User>> {
    let user = |bits: usize| User {
        groups: (0..3)
            .filter(|at| bits >> at & 1 == 1)
            .map(|at| GROUPS[at].to_owned())
            .collect(),
        ..User::for_tests()
    };
    std::iter::once(None)
        .chain((0..16).map(user).map(Some))
        .chain([None])
        .collect()
}

fn subject_of(person: usize, user: Option<&User>) -> Subject<'_> {
    if person == MACHINE_NUMBER {
        return Subject::machine(MACHINE, None);
    }
    let credential = if person <= LAST_WITH_FACTOR {
        Credential::Assumed
    } else {
        Credential::Session
    };
    Subject {
        credential,
        ..Subject::assumed(user)
    }
}

/// Every request and app that each person of the population may open under the current settings.
fn list_passes(identity: &Identity) -> BTreeSet<Pass> {
    let settings = identity.config.load();
    let is_yes = |it| matches!(it, AccessDecision::Pass | AccessDecision::PassAnonymous);
    let mut passes = BTreeSet::new();
    for (person, user) in population().iter().enumerate() {
        let may = |target: &AccessTarget<'_>| {
            is_yes(identity.access.decide(
                &target.clone().into(),
                &subject_of(person, user.as_ref()).into(),
            ))
        };
        for host in HOSTS.into_iter().chain(["other.x.org", "other.d.x.org"]) {
            for path in [
                "/",
                "/admin/y",
                "/admin/x",
                "/admin.json",
                "/app",
                "/app/inner",
            ] {
                for method in ["GET", "POST", "PUT"] {
                    let target =
                        AccessTarget::parse(host, path, Some(method)).expect("parse the request");
                    passes.extend(may(&target).then_some((host, path, method, person)));
                }
            }
        }
        for name in APPS {
            let Some(app) = settings.apps.iter().find(|app| app.name == name) else {
                continue;
            };
            let signs_in = |it: &str| {
                is_yes(
                    settings
                        .access_rules
                        .rule_on_sign_in(app.into(), it)
                        .decide(&subject_of(person, user.as_ref())),
                )
            };
            let enters = match AccessTarget::of_url(&app.url) {
                Ok(target) if !app.is_client() => may(&target),
                _ => {
                    app.connection.callbacks.iter().any(|it| signs_in(it))
                        || app.connection.device && signs_in(DEVICE_CALLBACK)
                }
            };
            passes.extend(enters.then_some((name, "", "", person)));
        }
    }
    passes
}

fn includes(target: &Target, (host, path, method, _): Pass) -> bool {
    let mut paths = [path, path.trim_end_matches(".json")].into_iter();
    RuleScope::Host(host.to_owned())
        .with_wildcards()
        .any(|it| it == target.scope)
        && paths.any(|path| is_at_or_below(path, &target.path))
        && (target.methods.is_empty() || target.methods.iter().any(|it| it == method))
}

fn is_reported(gain: Pass, change: &SettingsChange) -> bool {
    let user = population().swap_remove(gain.3);
    let admits = |audience: &AudienceView| {
        if gain.3 == MACHINE_NUMBER {
            return audience.public || !audience.options.clients.is_empty();
        }
        let has_factors = gain.3 <= LAST_WITH_FACTOR || !audience.options.second_factor;
        user.as_ref().map_or(audience.public, |it| {
            has_factors && audience.admits(&it.groups)
        })
    };
    change.access.iter().any(|it| {
        let is_there = match it.app() {
            Some(name) => name == gain.0,
            None => Target::parse(&it.target)
                .is_ok_and(|target| !gain.1.is_empty() && includes(&target, gain)),
        };
        is_there && it.opens && admits(&it.after) && !admits(&it.before)
    })
}

struct World {
    identity: Arc<Identity>,
    dir: tempfile::TempDir,
    file: String,
    /// The file of the last start, which may have been missing.
    started_with: String,
    /// Whether the cluster has ever got a file, so that a restore may take some of its own for no edit.
    has_got_file: bool,
    last_start: Option<LastStart>,
}

impl World {
    async fn new() -> Self {
        let identity = Arc::new(Identity::with_in_memory_log().0);
        found_and_follow(&identity).await;
        let mut machine = SettingValues::default();
        let table = json!({"machine": true, "secret": "0123456789abcdefghij"});
        let key = format!("apps.{MACHINE}").parse().expect("parse the key");
        machine.enter(key, table).expect("enter the machine");
        let added = identity
            .settings
            .change_settings(Actor::Operator, machine.into());
        added.await.expect("add the machine");
        let mut world = Self {
            identity,
            dir: tempfile::tempdir().expect("create a directory"),
            file: String::new(),
            started_with: String::new(),
            has_got_file: false,
            last_start: None,
        };
        world.restart("").await.expect("start");
        world
    }

    fn load(&self, toml: &str) -> Result<Config> {
        let path = self.dir.path().join("sojourn.toml");
        std::fs::write(&path, toml).expect("write the file");
        let sources = SettingsSources {
            file: SettingsFile::Required(path),
            environment: Vec::new(),
            flags: Vec::new(),
        };
        Config::load(&sources).map_err(|problems| Error::Conflict(problems.to_string().into()))
    }

    fn open_node(&self, toml: &str) -> Result<Identity> {
        let settings = IdentitySettings {
            config: self.load(toml)?,
            hash_threads: 1,
            costs: crate::CryptoCosts::insecure_for_tests(),
            events: Arc::default(),
        };
        Identity::open(
            self.identity.replica.state.clone(),
            self.identity.log.clone(),
            settings,
        )
    }

    async fn restore(&mut self, toml: &str, remembers: bool) -> Result<Option<SettingsChange>> {
        let node = self.open_node(toml)?;
        let last = self.last_start.take().filter(|_| remembers);
        // no other step gives this error, so a node that cannot start fails the test
        let closed = node.settings.close_after_restore(last.as_ref()).await;
        closed.map_err(|error| Error::Internal(error.to_string()))?;
        self.last_start = last.and_then(|last| node.settings.record_restored_start(&last));
        self.restart(toml).await?;
        toml.clone_into(&mut self.file);
        Ok(None)
    }

    async fn restart(&mut self, toml: &str) -> Result<Option<SettingsChange>> {
        let node = self.open_node(toml)?;
        let (start, change) = node
            .settings
            .offer_settings(self.last_start.as_ref())
            .await?;
        self.last_start = Some(start);
        toml.clone_into(&mut self.started_with);
        self.has_got_file |= !toml.is_empty();
        Ok(change)
    }

    async fn apply(&mut self, toml: &str, replaces_all: bool) -> Result<SettingsChange> {
        self.has_got_file = true;
        let file = ChosenFile {
            values: Some(self.load(toml)?.own_values().values),
            replaces_all,
            ..ChosenFile::default()
        };
        let last = LastStart::default();
        self.identity
            .settings
            .apply_settings_file(&file, &last)
            .await
    }

    /// Runs one step, and returns the report of the change if this kind of step gives one.
    async fn take(&mut self, step: &Step) -> Result<Option<SettingsChange>> {
        let identity = self.identity.clone();
        let actor = Actor::Operator;
        let set = async |values: SettingValues| {
            identity
                .settings
                .change_settings(actor, values.into())
                .await
        };
        let change = match step {
            Step::Write(rule) => set(rule.to_values()).await,
            Step::WriteByForm(rule) => {
                let edit = SettingsEdit {
                    values: rule.to_values(),
                    keeps_wildcards: true,
                    repeats_groups: true,
                    ..SettingsEdit::default()
                };
                identity.settings.change_settings(actor, edit).await
            }
            Step::Unset(at) => {
                let rule = identity
                    .config
                    .snapshot()
                    .access
                    .get(*at)
                    .cloned()
                    .ok_or(Error::NotFound(ObjectKind::Rule))?;
                set(SettingValues::single(
                    ValueKey::Rule(rule.target),
                    Value::UNSET,
                ))
                .await
            }
            Step::AllowGroup(group, target) => {
                identity
                    .settings
                    .change_group(actor, group, GroupChange::Allow(target.to_string()))
                    .await
            }
            Step::PutApp(app) => set(app.to_values()).await,
            Step::AddByForm(app) => {
                let groups = app.groups.iter().flatten();
                let groups: Vec<String> = groups.map(|group| (*group).to_owned()).collect();
                let change = AppChange {
                    name: app.name.to_owned(),
                    is_new: Some(true),
                    values: app.to_values().select(|key| !key.is_own_access()),
                    groups: Some(groups).filter(|groups| !groups.is_empty()),
                    defaults_to_everyone: !app.is_client,
                    ..AppChange::default()
                };
                let changed = identity.settings.change_app(actor, change).await;
                changed.map(|changed| changed.change)
            }
            Step::ReplaceSite(apps) => self.apply(&write_site(apps), true).await,
            Step::RemoveApp(name) => identity.settings.delete_app(actor, name).await,
            Step::RequireFactor(name) => {
                let mut change = AppChange {
                    name: (*name).to_owned(),
                    is_new: Some(false),
                    ..AppChange::default()
                };
                change.options.second_factor = Some(true);
                let changed = identity.settings.change_app(actor, change).await;
                changed.map(|changed| changed.change)
            }
            Step::Undo(age) => {
                let history = identity.settings.list_settings_changes().await?;
                let change = history
                    .get(*age)
                    .ok_or(Error::NotFound(ObjectKind::Change))?;
                identity
                    .settings
                    .undo_settings(actor, Some(change.revision))
                    .await
            }
            Step::EditFile(rules, apps, apply) => {
                let toml = write_file(rules, apps);
                let Some(replaces_all) = *apply else {
                    let change = self.restart(&toml).await?;
                    self.file = toml;
                    return Ok(change);
                };
                self.apply(&toml, replaces_all).await
            }
            Step::Restore(rules, apps, remembers) => {
                return self.restore(&write_file(rules, apps), *remembers).await;
            }
            Step::RestoreUnchanged => return self.restore(&self.started_with.clone(), true).await,
            Step::RestartWithOldFile => return self.restart(&self.file.clone()).await,
            Step::RestartWithoutFile => return self.restart("").await,
        };
        change.map(Some)
    }
}

fn write_site(apps: &[App]) -> String {
    let rule = format!("[[access]]\nhost = '{}'\npublic = true\n", HOSTS[0]);
    rule + &apps.iter().map(App::to_toml).collect::<String>()
}

fn write_file(rules: &[Rule], apps: &[App]) -> String {
    let tables = rules
        .iter()
        .map(Rule::to_toml)
        .chain(apps.iter().map(App::to_toml));
    format!("users.signup = 'closed'\n{}", tables.collect::<String>())
}

/// Whether `step` is allowed to give somebody this new access. `apps` are the apps after the step.
fn is_named(step: &Step, gain: Pass, apps: &[AppConfig], was_refused: bool) -> bool {
    let (place, path, ..) = gain;
    let is_entry = path.is_empty();
    let is_on_host_of = |app: &App| {
        app.urls
            .iter()
            .any(|url| url.contains(&format!("//{place}/")))
    };
    match step {
        Step::Write(_)
        | Step::WriteByForm(_)
        | Step::Unset(_)
        | Step::Undo(_)
        | Step::EditFile(..)
        | Step::ReplaceSite(_) => true,
        Step::AllowGroup(_, target) if is_entry => {
            let app = apps.iter().filter(|app| app.name == place);
            let urls = app.flat_map(|app| app.connection.callbacks.iter().chain([&app.url]));
            let hosts = urls.filter_map(|url| {
                Some(RuleScope::Host(
                    AccessTarget::of_url(url).ok()?.host().to_owned(),
                ))
            });
            hosts
                .collect::<Vec<_>>()
                .iter()
                .flat_map(RuleScope::with_wildcards)
                .any(|it| it == target.scope)
        }
        Step::AllowGroup(_, target) => includes(target, gain),
        Step::PutApp(app) | Step::AddByForm(app) if is_entry => {
            let inherits = app.urls.iter().any(|url| is_inside(place, url, apps));
            (app.name == place || inherits) && app.groups.is_some()
        }
        Step::PutApp(app) | Step::AddByForm(app) => !is_entry && is_on_host_of(app),
        Step::RestartWithOldFile => was_refused,
        Step::RemoveApp(_)
        | Step::RequireFactor(_)
        | Step::Restore(..)
        | Step::RestoreUnchanged
        | Step::RestartWithoutFile => false,
    }
}

/// Whether the URL or a callback of the app `name` is at or below the URL `outer`.
fn is_inside(name: &str, outer: &str, apps: &[AppConfig]) -> bool {
    let named = apps.iter().filter(|app| app.name == name);
    let mut urls = named.flat_map(|app| app.connection.callbacks.iter().chain([&app.url]));
    !outer.is_empty() && urls.any(|url| url.starts_with(outer))
}

/// Whether `step` has asked that `app` be public: it names the app, or a public rule says so.
///
/// `rows` were in effect before the step, and `written` are the stored settings before and after it.
fn may_publish(
    step: &Step,
    app: &AppConfig,
    rows: &[AccessRule],
    written: [&SettingValues; 2],
) -> bool {
    let [before, after] = written;
    let url = target_of_url(app).expect("read the URL");
    let is_at_url = |rule: &Target| rule.scope == url.scope && rule.path == url.path;
    // an app may cover its whole host
    let is_rule_of_app =
        |rule: &Target| is_at_url(rule) || (rule.scope == url.scope && rule.is_whole_scope());
    let has_public_rule = after
        .rules()
        .any(|(rule, policy)| policy.is_public() && is_at_url(rule));
    let is_new = !before.contains(&Collection::Apps.of(&app.name));
    if is_new && !matches!(step, Step::Undo(_)) {
        return has_public_rule;
    }
    let names_app = match step {
        Step::Write(rule) | Step::WriteByForm(rule) => is_rule_of_app(&rule.target),
        Step::Unset(at) => rows.get(*at).is_some_and(|row| is_rule_of_app(&row.target)),
        Step::Undo(_) => before.differences(after).iter().any(|key| {
            let ValueKey::Rule(rule) = key else {
                return key.table() == Collection::Apps.of(&app.name);
            };
            is_rule_of_app(rule)
        }),
        Step::PutApp(named) => named.name == app.name,
        Step::AddByForm(_)
        | Step::AllowGroup(..)
        | Step::RemoveApp(_)
        | Step::RequireFactor(_)
        | Step::EditFile(..)
        | Step::ReplaceSite(_)
        | Step::Restore(..)
        | Step::RestoreUnchanged
        | Step::RestartWithOldFile
        | Step::RestartWithoutFile => false,
    };
    has_public_rule || names_app
}

/// Whether a rule for methods decides a request, ahead of a wildcard's rule for a longer path.
///
/// Once an app on that host has a condition, the wildcard's rule decides. Sojourn accepts that only if it closes.
fn has_rival_rule(pass: Pass, values: &SettingValues) -> bool {
    let mut rules: Vec<&Target> = values.rules().map(|(target, _)| target).collect();
    rules.retain(|rule| includes(rule, pass));
    let mut for_methods = rules.iter().filter(|rule| !rule.methods.is_empty());
    for_methods.any(|near| {
        let mut wildcards = near.scope.wildcards();
        wildcards.any(|scope| {
            let mut of_wildcard = rules.iter().filter(|rule| rule.scope == scope);
            of_wildcard.any(|far| far.path.len() > near.path.len())
        })
    })
}

/// Checks that requiring MFA for an app locks out all users without it, and changes nobody else's access.
/// The `apps` inside it inherit MFA.
fn check_factor(
    app: &AppConfig,
    apps: &[AppConfig],
    before: &BTreeSet<Pass>,
    after: &BTreeSet<Pass>,
) -> Result<(), TestCaseError> {
    let lacks_factor = |pass: &Pass| (LAST_WITH_FACTOR + 1..MACHINE_NUMBER).contains(&pass.3);
    let entry = after.iter().find(|it| it.0 == app.name && lacks_factor(it));
    prop_assert!(entry.is_none(), "{entry:?} needs no factor");
    for loss in before.difference(after) {
        // an OIDC client can cover the hosts of its callbacks
        let is_in_client =
            |host: &String| app.is_client() && is_inside(loss.0, &format!("https://{host}/"), apps);
        // a callback on localhost makes no neighbour of a client that has other hosts
        let is_local =
            |host: &String| host == "localhost" && is_inside(loss.0, "https://localhost/", apps);
        let is_at_app = loss.0 == app.name
            || app.hosts().iter().any(is_local)
            || app.hosts().iter().any(|host| host == loss.0)
            || app.hosts().iter().any(is_in_client)
            || is_inside(loss.0, &app.url, apps);
        prop_assert!(is_at_app, "{loss:?} is not at {}", app.name);
        let has_factor = (1..=LAST_WITH_FACTOR).contains(&loss.3);
        // `/admin.json` needs access to `/admin` too, but is itself a page of the host
        let path = if loss.1 == "/admin.json" { "/" } else { loss.1 };
        let was_public = [loss.1, path]
            .iter()
            .any(|path| before.contains(&(loss.0, path, loss.2, 0)));
        let needed_no_sign_in = was_public && !has_factor;
        prop_assert!(
            lacks_factor(loss) || needed_no_sign_in,
            "{loss:?} has a factor"
        );
    }
    Ok(())
}

/// The people whom `rules` let into a page. A target without methods stands for a method that no rule names.
fn list_admitted(rules: &AccessRules, page: &Target) -> BTreeSet<usize> {
    let host = page.scope.to_string();
    let method = page.methods.first().map_or("PUT", String::as_str);
    let ruling = rules.rule_on(&AccessTarget::probe(&host, &page.path, method));
    let mut admitted = BTreeSet::new();
    for (person, user) in population().iter().enumerate() {
        let decision = ruling.decide(&subject_of(person, user.as_ref()));
        if matches!(
            decision,
            AccessDecision::Pass | AccessDecision::PassAnonymous
        ) {
            admitted.insert(person);
        }
    }
    admitted
}

/// Checks that the targets of a file's rules and apps admit nobody whom that file refuses there.
fn check_file_holds(file: &SettingValues, table: &Table) -> Result<(), TestCaseError> {
    let file_table = Table::of(file);
    let mut stated = file.to_rules();
    for app in file_table.apps.iter().filter(|app| !app.is_client()) {
        let target = target_of_url(app).expect("read the URL");
        let mut policy = app.wanted.clone().unwrap_or_else(Policy::everyone);
        // an app that omits `clients` says nothing about machines
        policy = policy.with_options(&RuleOptions {
            clients: vec![MACHINE.to_owned()],
            ..RuleOptions::default()
        });
        stated.push(AccessRule { target, policy });
    }
    for rule in stated {
        let page = &rule.target;
        let mut allowed = list_admitted(&file_table.rules(), page);
        allowed.extend(list_admitted(
            &AccessRules::new(std::slice::from_ref(&rule)),
            page,
        ));
        let admitted = list_admitted(&table.rules(), page);
        prop_assert!(
            admitted.is_subset(&allowed),
            "{page} admits {admitted:?}, and the file {allowed:?}"
        );
    }
    Ok(())
}

/// Checks that the apps which a restored node's `file` has added admit nobody whom that file refuses.
fn check_new_apps(
    file: &SettingValues,
    earlier_file: &str,
    backup: &StoredSettings,
    table: &Table,
) -> Result<(), TestCaseError> {
    let file = Table::of(file);
    for app in file.apps.iter().filter(|app| !app.is_client()) {
        let is_known = earlier_file.contains(&format!("[apps.{}]", app.name))
            || backup.record.knows(&Collection::Apps.of(&app.name))
            || backup.table().apps.iter().any(|old| old.url == app.url);
        if is_known {
            continue;
        }
        for method in ["GET", "POST", "PUT"] {
            let page = Target {
                methods: vec![method.to_owned()],
                ..target_of_url(app).expect("read the URL")
            };
            let admitted = list_admitted(&table.rules(), &page);
            let allowed = match find_rule(&page, &file.rows) {
                Some(_) => list_admitted(&file.rules(), &page),
                // an admin's rule may admit any user there
                None => (GUEST_NUMBER + 1..MACHINE_NUMBER).collect(),
            };
            prop_assert!(
                admitted.is_subset(&allowed),
                "the new {page} admits {admitted:?}, and the file {allowed:?}"
            );
        }
    }
    Ok(())
}

/// Checks that the URL of a dropped app admits nobody new, unless another app or a new rule has exactly that path.
///
/// That includes the record of an earlier app, if an undo brings it back.
fn check_dropped_apps(
    step: &Step,
    before: &StoredSettings,
    after: &StoredSettings,
) -> Result<(), TestCaseError> {
    for app in &before.table().apps {
        let Some(url) = target_of_url(app).filter(|_| !app.is_client()) else {
            continue;
        };
        let mut remaining = after.table().apps.iter();
        let has_successor = remaining.any(|other| {
            let has_url = target_of_url(other).as_ref() == Some(&url);
            other.name == app.name || (has_url && !other.is_client())
        });
        let mut records = after.table().apps_at(&url.scope).iter();
        let has_earlier_record = records.any(|record| {
            record.is_removed && record.url == url && before.record.knows(&record.removed_key())
        });
        if has_earlier_record && matches!(step, Step::Undo(_)) {
            continue;
        }
        // a wildcard's rule for exactly an app's path outranks the app's groups too
        let has_wildcards = !url.is_whole_scope();
        let mut scopes = url.scope.with_wildcards();
        let has_new_rule = scopes.any(|scope| {
            let applies = has_wildcards || scope == url.scope;
            let page = Target {
                scope,
                ..url.clone()
            };
            let rule = after.values.policy_at(&page);
            applies && rule.is_some() && rule != before.values.policy_at(&page)
        });
        let [mut earlier, mut now] =
            [before, after].map(|stored| list_admitted(&stored.table().rules(), &url));
        earlier.remove(&MACHINE_NUMBER);
        now.remove(&MACHINE_NUMBER);
        if !has_successor && !has_new_rule {
            prop_assert!(
                now.is_subset(&earlier),
                "{url} admits {now:?}, and before {earlier:?}"
            );
        }
    }
    Ok(())
}

/// The first upstream to which the built-in proxy sends a page.
fn find_upstream(page: &Target, table: &Table) -> Option<String> {
    let host = page.scope.to_string();
    match Routes::new(&table.apps, &table.hosts)
        .find(&AccessTarget::probe(&host, &page.path, "PUT"))
    {
        Routing::App(app) => app.route.upstreams.first().map(ToString::to_string),
        Routing::NotFound | Routing::Ambiguous => None,
    }
}

/// Checks that each page that the service of a `moved` app answers at its old and its new URL admits nobody new.
///
/// New groups apply to the pages that were as open as the start page. An inner app that has moved along has its own.
fn check_move(moved: &App, before: &Table, after: &Table) -> Result<(), TestCaseError> {
    let urls = [before, after].map(|table| table.app(moved.name).and_then(target_of_url));
    let [Some(old_url), Some(new_url)] = urls else {
        return Ok(());
    };
    let upstream = find_upstream(&old_url, before);
    if old_url == new_url
        || upstream.is_none()
        || before
            .app(moved.name)
            .is_some_and(|app| app.route.is_none())
    {
        return Ok(());
    }
    let at_start = list_admitted(&before.rules(), &old_url);
    for rest in ["", "/admin", "/app", "/inner", "/app/inner"] {
        let [old, new] = [&old_url, &new_url].map(|url| Target {
            path: format!("{}{rest}", url.path),
            ..url.clone()
        });
        let is_served =
            find_upstream(&old, before) == upstream && find_upstream(&new, after) == upstream;
        let has_moved_along = before
            .owner(&old)
            .zip(after.owner(&new))
            .is_some_and(|(old, new)| old.name != moved.name && new.is_app(&old.name));
        let earlier = list_admitted(&before.rules(), &old);
        let gets_groups =
            moved.groups.is_some() && (at_start.is_subset(&earlier) || earlier.is_empty());
        if is_served && !has_moved_along && !gets_groups {
            let now = list_admitted(&after.rules(), &new);
            prop_assert!(
                now.is_subset(&earlier),
                "{new} admits {now:?}, and {old} admitted {earlier:?}"
            );
        }
    }
    Ok(())
}

/// Checks that `passes` has no page that a new node with this file refuses.
///
/// `--replace` keeps the groups that a command has given to an OIDC client, and these may apply to its host.
async fn check_replace(
    toml: &str,
    passes: &BTreeSet<Pass>,
    table: &Table,
) -> Result<(), TestCaseError> {
    let mut new = World::new().await;
    if new.apply(toml, true).await.is_err() {
        return Ok(());
    }
    let of_file = new.identity.settings_store.stored_settings();
    let mut kept = table.apps.clone();
    kept.retain(|app| {
        app.is_client()
            && of_file
                .table()
                .app(&app.name)
                .is_some_and(|new| new.wanted != app.wanted)
    });
    for pass in passes.difference(&list_passes(&new.identity)) {
        let is_kept = kept
            .iter()
            .any(|app| app.hosts().iter().any(|host| host == pass.0));
        prop_assert!(
            pass.1.is_empty() || is_kept,
            "a new node refuses {pass:?}:\n{toml}"
        );
    }
    Ok(())
}

async fn run(steps: Vec<Step>) -> Result<(), TestCaseError> {
    let mut world = World::new().await;
    let mut passes = list_passes(&world.identity);
    for step in &steps {
        let earlier = world.identity.config.snapshot();
        // a refused file is offered again
        let was_refused = world
            .last_start
            .as_ref()
            .is_some_and(|it| !it.refusal.is_empty());
        let old_settings = world.identity.settings_store.stored_settings();
        let had_no_file = !world.has_got_file;
        let earlier_file = world.started_with.clone();
        let result = world.take(step).await;
        let before = std::mem::replace(&mut passes, list_passes(&world.identity));
        let change = match result {
            Err(error @ Error::Internal(_)) => return Err(TestCaseError::fail(error.to_string())),
            Err(_) => {
                prop_assert!(before == passes, "a refusal has changed access: {step:?}");
                continue;
            }
            Ok(change) => change,
        };
        let config = world.identity.config.snapshot();
        if let Step::RequireFactor(name) = step
            && let Some(app) = config.apps.iter().find(|app| app.name == *name)
        {
            // the rules of a restore stand in for an app at the URL to which it could not move it
            let leftovers = world.identity.settings_store.read_leftovers(&old_settings);
            let unapplied = leftovers.unapplied_apps;
            if !unapplied.keys().any(|key| key.name() == *name) {
                // each change may narrow these rules further
                let mut kept = before.clone();
                kept.retain(|pass| {
                    unapplied.is_empty() && !has_rival_rule(*pass, &old_settings.values)
                });
                check_factor(app, &config.apps, &kept, &passes)?;
            }
        }
        let settings = world.identity.settings_store.stored_settings();
        check_dropped_apps(step, &old_settings, &settings)?;
        match step {
            Step::Restore(_, _, remembers) => {
                let file = world.load(&world.file).expect("load the file");
                let file = &file.own_values().values;
                check_new_apps(file, &earlier_file, &old_settings, settings.table())?;
                if !remembers || had_no_file {
                    check_file_holds(file, settings.table())?;
                }
            }
            Step::RestoreUnchanged => {
                prop_assert!(before == passes, "an unchanged file has changed access");
                prop_assert_eq!(old_settings.values.differences(&settings.values), []);
            }
            Step::PutApp(app) => check_move(app, old_settings.table(), settings.table())?,
            Step::ReplaceSite(apps) => {
                check_replace(&write_site(apps), &passes, settings.table()).await?
            }
            Step::EditFile(rules, apps, Some(true)) => {
                check_replace(&write_file(rules, apps), &passes, settings.table()).await?;
            }
            Step::EditFile(rules, apps, _) if rules.is_empty() && apps.len() == 1 => {
                check_move(&apps[0], old_settings.table(), settings.table())?;
            }
            _ => {}
        }
        let places: BTreeMap<&str, _> = earlier.apps.iter().map(|it| (&*it.name, it)).collect();
        for &gain in passes.difference(&before) {
            let is_entry = gain.1.is_empty();
            let is_new_app = is_entry && !places.contains_key(gain.0);
            let is_client = config
                .apps
                .iter()
                .any(|app| app.name == gain.0 && app.is_client());
            let was_behind_proxy = places.get(gain.0).is_some_and(|old| !old.is_client());
            let becomes_public = is_entry && !is_client && gain.3 == GUEST_NUMBER;
            if becomes_public
                && (was_behind_proxy || is_new_app)
                && let Some(app) = config.apps.iter().find(|app| app.name == gain.0)
            {
                let written = [&old_settings.values, &settings.values];
                let is_asked = may_publish(step, app, &earlier.access, written);
                prop_assert!(is_asked, "{} becomes public by {step:?}", app.name);
            }
            // adding an app behind a proxy changes nothing for its service
            if is_new_app && !is_client {
                continue;
            }
            if let Step::Restore(..) = step {
                prop_assert!(is_new_app, "{gain:?} is more than the backup has: {step:?}");
                continue;
            }
            let is_told = change
                .as_ref()
                .map_or(!is_entry, |change| is_reported(gain, change));
            prop_assert!(is_told, "{gain:?} is not reported by {step:?}: {change:?}");
            // a shorthand names people, and never takes a condition away
            let is_shorthand = matches!(step, Step::AllowGroup(..));
            if is_shorthand && (LAST_WITH_FACTOR + 1..MACHINE_NUMBER).contains(&gain.3) {
                let twin = (gain.0, gain.1, gain.2, gain.3 - LAST_WITH_FACTOR);
                prop_assert!(
                    !before.contains(&twin),
                    "{step:?} drops a factor at {gain:?}: {change:?}"
                );
            }
            let is_meant = is_new_app || is_named(step, gain, &config.apps, was_refused);
            prop_assert!(is_meant, "{gain:?} is not named by {step:?}: {change:?}");
        }
    }
    Ok(())
}

proptest! {
    #![proptest_config(with_cases(24))]

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn every_gain_is_named_and_reported(steps in prop::collection::vec(step(), 1..25)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("start a runtime").block_on(run(steps))?;
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn moved_and_dropped_services_open_nothing(steps in steps_of_services()) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("start a runtime").block_on(run(steps))?;
    }
}

#[tokio::test]
async fn closed_leftover_still_passes_on_its_conditions() -> Result<(), TestCaseError> {
    let rule = |target, groups, has_factor| Rule {
        target: Target::parse(target).expect("parse the target"),
        groups: Some(groups),
        has_factor,
        machine: Machine::No,
    };
    let restore_app = |url: &str, groups| {
        let app = App {
            name: "one",
            urls: vec![url.to_owned()],
            is_client: false,
            device: None,
            groups: Some(groups),
            upstream: None,
        };
        Step::Restore(Vec::new(), vec![app], false)
    };
    let gets = Target::parse("GET a.x.org").expect("parse the target");
    run(vec![
        Step::Write(rule("a.x.org", vec!["red", "blue"], false)),
        Step::AllowGroup("green", gets),
        Step::Write(rule("*.x.org", vec!["red"], true)),
        restore_app("https://a.x.org/", vec!["green", "blue"]),
        restore_app("https://a.x.org/app", vec!["green"]),
    ])
    .await
}

#[tokio::test]
async fn restored_node_starts_with_an_app_moved_into_its_old_path() -> Result<(), TestCaseError> {
    let rule = |target, groups| Rule {
        target: Target::parse(target).expect("parse the target"),
        groups: Some(groups),
        has_factor: false,
        machine: Machine::No,
    };
    let app = |name, path: &str, groups| App {
        name,
        urls: vec![format!("https://a.x.org{path}")],
        is_client: false,
        device: None,
        groups,
        upstream: None,
    };
    let wildcard = rule("*.x.org/app", vec!["green", "blue"]);
    let host = rule("a.x.org", vec!["green"]);
    run(vec![
        Step::Restore(vec![wildcard], vec![app("one", "/", None)], false),
        Step::AddByForm(app("three", "/app", Some(Vec::new()))),
        Step::Restore(vec![host], vec![app("three", "/app/inner", None)], false),
    ])
    .await
}
