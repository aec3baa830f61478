//! The invariants of access, each after a random sequence of commands.
//!
//! In half of the sequences, the first app is an OIDC client: alone on its host, or beside the others.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value as Json, json};
use sojourn_access::edit::EditKind;
use sojourn_access::entries::rule_on_app;
use sojourn_access::{AccessTarget, AudienceView};
use sojourn_base::config::{AccessValue, Aspect, Member, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, Result};

use super::{found_and_follow, with_cases};
use crate::Identity;
use crate::actor::Actor;
use crate::settings::{ChosenFile, LastStart, SettingsChange, SettingsEdit};

/// No two apps have the same URL. Each has a home, and a place to move to.
const APPS: [(&str, [&str; 2]); 4] = [
    ("one", ["a.x.org", "t.x.org/one"]),
    ("two", ["t.x.org/two", "b.x.org"]),
    ("three", ["t.x.org/three", "b.x.org/three"]),
    ("inner", ["t.x.org/two/inner", "c.x.org"]),
];
const GROUPS: [&str; 3] = ["blue", "green", "red"];

/// Who is admitted, by method and page.
type Answers = BTreeMap<String, AudienceView>;

fn groups() -> impl Strategy<Value = Vec<&'static str>> {
    subsequence(&GROUPS[..], 1..=2)
}

/// Generates the name of an app and a random change of that app.
fn app_change() -> impl Strategy<Value = (&'static str, Json)> {
    let member = prop_oneof![
        3 => groups().prop_map(|it| json!({"groups": it})),
        4 => select(vec![json!({"factor": 2}), json!({"factor": 1}), json!({"keys": true}), json!({"public_networks": ["10.0.0.0/8"]})]),
    ];
    (select(&APPS[..]), member).prop_map(|((name, _), table)| (name, of_app(name, &table)))
}

fn of_app(name: &str, table: &Json) -> Json {
    json!({format!("apps.{name}"): table})
}

/// Generates an access rule. Rules for pages name no group of an app, so they admit none that the app
/// does not.
fn rule() -> impl Strategy<Value = Json> {
    prop_oneof![
        (groups(), 1..=2_u8).prop_map(
            |(groups, factor)| json!({"access.*.x.org": {"groups": groups, "factor": factor}})
        ),
        select(vec![
            json!({"access.*.x.org": {}}),
            json!({"access.*.x.org/admin": {"networks": ["10.0.0.0/8"]}}),
            json!({"access.POST *.x.org": {"groups": ["ops"]}}),
            json!({"access.a.x.org/admin": {"groups": ["ops"]}}),
        ]),
    ]
}

fn history() -> impl Strategy<Value = Vec<Json>> {
    let moved = (select(&APPS[..]), 0..2_usize).prop_map(|((name, urls), at)| {
        of_app(name, &json!({"url": format!("https://{}", urls[at])}))
    });
    let change = prop_oneof![rule(), app_change().prop_map(|it| it.1), moved];
    let client = prop::option::of(0..2_usize);
    (prop::collection::vec(change, 0..12), client).prop_map(|(mut history, client)| {
        if let Some(at) = client {
            let (name, urls) = APPS[0];
            history.pop();
            history.insert(
                0,
                of_app(name, &json!({"url": format!("https://{}", urls[at])})),
            );
            let key = format!("apps.{name}");
            history
                .iter_mut()
                .filter_map(|it| it.get_mut(&key))
                .for_each(add_callback);
        }
        history
    })
}

/// Makes an app an OIDC client at the URL that these members name.
fn add_callback(members: &mut Json) {
    if let Some(callback) = members["url"].as_str().map(|url| format!("{url}/cb")) {
        members["callbacks"] = json!([callback]);
        members["native"] = json!(true);
    }
}

pub(super) fn values(changes: &[Json]) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in changes.iter().filter_map(Json::as_object).flatten() {
        values
            .enter(key.parse().expect("parse the key"), value.clone())
            .expect("enter the value");
    }
    values
}

struct Office(Identity);

impl Office {
    async fn found(identity: Identity) -> Self {
        found_and_follow(&identity).await;
        Self(identity)
    }

    async fn after(history: &[Json]) -> Self {
        let office = Self::found(Identity::with_in_memory_log().0).await;
        office.play(history).await;
        office
    }

    async fn play(&self, history: &[Json]) {
        self.set(&json!({"access.*.x.org": {}}))
            .await
            .expect("add the wildcard");
        for (name, [url, _]) in APPS {
            let app = of_app(name, &json!({"url": format!("https://{url}")}));
            self.set(&app).await.expect("add the app");
        }
        for change in history {
            let before = self.answers();
            if let Err(error) = self.set(change).await {
                assert!(!matches!(error, Error::Internal(_)), "{error}");
                assert_eq!(self.answers(), before, "{error}");
            }
        }
    }

    async fn set(&self, change: &Json) -> Result<SettingsChange> {
        let edit = values(std::slice::from_ref(change)).into();
        self.0.settings.change_settings(Actor::Operator, edit).await
    }

    async fn replace(&self, file: &[Json], is_dry_run: bool) -> SettingsChange {
        let named = values(file);
        let file = ChosenFile {
            values: Some(named.select(|key| named.sets(key))),
            replaces_all: true,
            is_dry_run,
            ..ChosenFile::default()
        };
        let last = LastStart::default();
        self.0
            .settings
            .apply_settings_file(&file, &last)
            .await
            .expect("apply the file")
    }

    fn url(&self, name: &str) -> String {
        let stored = self.0.settings_store.stored_settings();
        stored.values.text(&Member::AppUrl.of(name)).to_owned()
    }

    fn ask(&self, url: &str, method: &str) -> AudienceView {
        let target = AccessTarget::of_url(url)
            .and_then(|it| it.with_method(method))
            .expect("parse the URL");
        self.0
            .config
            .load()
            .access_rules
            .rule_on(&target)
            .audience()
            .to_view()
    }

    fn pages(&self, url: &str) -> Answers {
        let requests = [("GET", "/"), ("POST", "/x"), ("GET", "/admin")];
        requests
            .map(|(method, path)| {
                (
                    format!("{method} {url}{path}"),
                    self.ask(&format!("{url}{path}"), method),
                )
            })
            .into()
    }

    /// Who may sign in to an app, if it is an OIDC client.
    fn sign_in(&self, name: &str) -> Option<AudienceView> {
        let config = self.0.config.load();
        let stored = self.0.settings_store.stored_settings();
        let app = stored.table().app(name).filter(|it| it.is_client())?;
        Some(rule_on_app(&config.access_rules, app)?.audience().to_view())
    }

    fn entry(&self, name: &str) -> AudienceView {
        self.sign_in(name)
            .unwrap_or_else(|| self.ask(&self.url(name), "GET"))
    }

    /// The sign-in to an app, and its pages. A client on a shared host has no pages.
    fn answers_of(&self, name: &str) -> Answers {
        let stored = self.0.settings_store.stored_settings();
        let mut answers = Answers::new();
        if stored
            .table()
            .hosts_of(name)
            .iter()
            .any(|it| it.place.is_some())
        {
            answers = self.pages(&self.url(name));
        }
        answers.extend(self.sign_in(name).map(|it| ("sign-in".to_owned(), it)));
        answers
    }

    /// A change with a URL, which the callback of a client follows.
    fn place(&self, name: &str, mut members: Json) -> Json {
        if self.sign_in(name).is_some() {
            add_callback(&mut members);
        }
        of_app(name, &members)
    }

    fn answers(&self) -> Answers {
        let places = APPS.iter().flat_map(|it| it.1).chain(["t.x.org"]);
        places
            .flat_map(|it| self.pages(&format!("https://{it}")))
            .collect()
    }
}

async fn check_no_history(history: &[Json], mut file: Vec<Json>, groups: &[Vec<&str>]) {
    let old = Office::after(history).await;
    for ((name, _), groups) in APPS.iter().zip(groups) {
        // `--replace` keeps an app's MFA unless the file names it
        let stored = old.0.settings_store.stored_settings();
        let factor = stored
            .values
            .plain(&Member::AppFactor.of(name))
            .filter(|it| **it == 2);
        file.push(old.place(
            name,
            json!({"url": old.url(name), "groups": groups, "factor": factor}),
        ));
    }
    let new = Office::found(Identity::with_in_memory_log().0).await;
    for office in [&old, &new] {
        office.replace(&file, false).await;
        assert_eq!(office.replace(&file, true).await.values, []);
    }
    // the URLs that apps have left stay closed until an operator opens them
    let stored = old.0.settings_store.stored_settings();
    let records = stored
        .values
        .keys()
        .filter(|key| matches!(key, ValueKey::RemovedApp(_)));
    let removal: SettingValues = records.map(|key| (key.clone(), Value::UNSET)).collect();
    let removed = old
        .0
        .settings_store
        .write_settings(Actor::Operator, |_, draft| {
            draft.intent.kind = EditKind::UndoLast;
            draft.values.apply(&removal);
            Ok(())
        });
    removed.await.expect("remove the records");
    old.replace(&file, false).await;
    assert_eq!(old.answers(), new.answers());
    assert_eq!(old.entry(APPS[0].0), new.entry(APPS[0].0));
}

async fn check_revoking(history: &[Json], name: &str) {
    let office = Office::after(history).await;
    let lost = GROUPS.map(str::to_owned);
    office
        .set(&of_app(name, &json!({"groups": GROUPS})))
        .await
        .expect("allow the groups");
    assert!(office.entry(name).admits(&lost));
    office
        .set(&of_app(name, &json!({"groups": ["others"]})))
        .await
        .expect("revoke the groups");
    for (page, audience) in office.answers_of(name) {
        assert!(!audience.admits(&lost), "{page}: {audience}");
    }
}

async fn check_tightening(history: &[Json]) {
    let office = Office::after(history).await;
    let strict = json!({"access.*.x.org": {"groups": ["others"], "factor": 2, "max_age": "5m"}});
    let change = office.set(&strict).await.expect("tighten the wildcard");
    let warnings = change.warnings.concat();
    let stored = office.0.settings_store.stored_settings();
    for (name, _) in APPS {
        let url = office.url(name);
        let audience = office.entry(name);
        if audience.has_no_people() {
            continue;
        }
        assert_eq!(audience.options.max_age.as_deref(), Some("5m"), "{name}");
        let app = stored.table().hosts_of(name)[0];
        // a client without pages inherits from the app that has its callback
        let around = stored.table().apps_around(&app.url);
        let factor = std::iter::once(app)
            .chain(around)
            .find_map(|app| app.access.own.get(Aspect::Factor));
        let is_exempt = factor == Some(&AccessValue::SecondFactor(false));
        assert_eq!(audience.options.second_factor, !is_exempt, "{name}");
        if is_exempt || audience.admits(&GROUPS.map(str::to_owned)) {
            let target = AccessTarget::of_url(&url).expect("parse the URL");
            let is_listed = app.place.is_none()
                && change
                    .access
                    .iter()
                    .any(|it| it.app() == Some(name) && it.after == audience);
            assert!(
                is_listed || warnings.contains(name) || warnings.contains(target.host()),
                "{name}: {warnings}"
            );
        }
    }
}

async fn check_neighbours(history: &[Json], name: &str, change: &Json) {
    let office = Office::after(history).await;
    let stored = office.0.settings_store.stored_settings();
    let is_neighbour = |other: &str| {
        other != name
            && !stored
                .table()
                .enclosing_apps(other)
                .any(|outer| outer.is_app(name))
    };
    let others = || APPS.map(|(other, _)| is_neighbour(other).then(|| office.answers_of(other)));
    let before = others();
    office.set(change).await.expect("change the app");
    assert_eq!(others(), before);
}

async fn check_leaving(history: &[Json], name: &str) {
    let office = Office::after(history).await;
    let own = json!({"groups": ["ops"], "factor": 2, "networks": ["10.0.0.0/8"]});
    office
        .set(&of_app(name, &own))
        .await
        .expect("restrict the app");
    let before = office.answers();
    let moved = json!({"url": "https://new.x.org", "groups": ["ops"]});
    office
        .set(&office.place(name, moved))
        .await
        .expect("move the app");
    let there = office.pages("https://new.x.org");
    let options = office.ask("https://new.x.org", "GET").options;
    assert!(options.second_factor && options.networks == ["10.0.0.0/8"]);
    let options = office.entry(name).options;
    assert!(options.second_factor && options.networks == ["10.0.0.0/8"]);
    for (name, _) in APPS {
        office
            .0
            .settings
            .delete_app(Actor::Operator, name)
            .await
            .expect("remove the app");
        assert_eq!(office.answers(), before, "{name}");
        assert_eq!(office.pages("https://new.x.org"), there, "{name}");
    }
}

#[tokio::test]
async fn stale_rule_takes_no_mfa_from_a_client() {
    let client = json!({"native": true, "device": true, "groups": ["red"]});
    let office = Office::after(&[of_app("cli", &client)]).await;
    let edit = SettingsEdit {
        revision: Some(office.0.settings_store.stored_settings().record.revision),
        ..values(&[json!({"access.app:cli": {"groups": ["blue"]}})]).into()
    };
    office
        .set(&json!({"apps.cli.factor": 2}))
        .await
        .expect("require MFA");
    let stale = office.0.settings.change_settings(Actor::Operator, edit);
    assert!(matches!(stale.await, Err(Error::Conflict(_))));
}

fn run(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.expect("start a runtime").block_on(Box::pin(test));
}

proptest! {
    #![proptest_config(with_cases(16))]

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn replace_leaves_no_history(
        history in history(),
        rules in prop::collection::vec(rule(), 0..4),
        groups in prop::collection::vec(groups(), APPS.len()),
    ) {
        run(check_no_history(&history, rules, &groups));
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn revoked_group_opens_no_page(history in history(), app in select(&APPS[..])) {
        run(check_revoking(&history, app.0));
    }

    #[test]
    fn tightened_wildcard_reaches_or_names_each_app(history in history()) {
        run(check_tightening(&history));
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn command_for_one_app_changes_no_neighbour(history in history(), change in app_change()) {
        run(check_neighbours(&history, change.0, &change.1));
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn moved_and_removed_apps_keep_their_decisions(history in history(), app in select(&APPS[..])) {
        run(check_leaving(&history, app.0));
    }
}
