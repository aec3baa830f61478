//! Random sites: the apps and rules of `www.example.com`, as an admin states them.

use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::{btree_map, btree_set};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value as Json, json};

pub const HOST: &str = "www.example.com";
pub const WILDCARD: &str = "*.example.com";
pub const GROUPS: &[&str] = &["admins", "staff", "temps"];
pub const APP_PATHS: &[&str] = &["", "/a", "/a/b", "/a/b/c", "/d", "/d/e"];
pub const RULE_PATHS: &[&str] = &[
    "", "", "", "/a", "/a/b", "/a/b/c", "/a/b/c/x", "/d", "/d/e/x", "/x", "/x/y",
];

#[derive(Debug, Clone, PartialEq)]
pub struct Site {
    pub rules: Vec<Rule>,
    pub apps: Vec<App>,
}

#[derive(Debug, Clone, PartialEq)]
pub enum People {
    Public,
    /// Every approved user.
    Everyone,
    /// Nobody if it is empty.
    Groups(BTreeSet<&'static str>),
}

#[derive(Debug, Clone, PartialEq)]
pub struct Rule {
    pub is_wildcard: bool,
    pub path: &'static str,
    /// `None` only if it inherits.
    pub people: Option<People>,
    pub needs_mfa: bool,
    pub is_exempt: bool,
    pub inherits: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub struct App {
    pub path: &'static str,
    pub people: Option<People>,
    pub needs_mfa: Option<bool>,
    pub whole_host: bool,
    pub has_upstream: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Access {
    pub people: People,
    pub needs_mfa: bool,
}

impl Rule {
    pub fn to_setting(&self) -> Json {
        let mut table = match &self.people {
            None | Some(People::Everyone) => json!({}),
            Some(People::Public) => json!({"public": true}),
            Some(People::Groups(groups)) if groups.is_empty() => json!({"clients_only": true}),
            Some(People::Groups(groups)) => json!({"groups": groups}),
        };
        if self.needs_mfa {
            table["factor"] = json!(2);
        }
        if self.is_exempt {
            table["exempt"] = json!(["factor"]);
        }
        if self.inherits {
            table["inherit"] = json!(true);
        }
        let site = if self.is_wildcard { WILDCARD } else { HOST };
        json!({format!("access.{site}{}", self.path): table})
    }

    /// Whether it says who is allowed, and is this rule or lies around it.
    fn names_people_for(&self, inner: &Self) -> bool {
        let covers_host = self.is_wildcard || !inner.is_wildcard;
        self.people.is_some() && covers_host && inner.path.starts_with(self.path)
    }

    /// Whether it is about the same pages as an app with values. Of two such commands, the later one wins.
    fn competes_with(&self, app: &App) -> bool {
        let has_values = app.people.is_some() || app.needs_mfa.is_some();
        if self.path.is_empty() {
            let has_host = app.path.is_empty() || app.whole_host;
            has_values && has_host && !self.is_wildcard
        } else {
            has_values && self.path == app.path
        }
    }
}

impl App {
    pub fn to_setting(&self) -> Json {
        let name = format!("app{}", self.path.replace('/', "-"));
        let mut table =
            json!({"url": format!("https://{HOST}{}", self.path), "whole_host": self.whole_host});
        match &self.people {
            Some(People::Groups(groups)) => table["groups"] = json!(groups),
            Some(People::Everyone | People::Public) => table["groups"] = json!([]),
            None => {}
        }
        if let Some(needs_mfa) = self.needs_mfa {
            table["factor"] = json!(if needs_mfa { 2 } else { 1 });
        }
        if self.has_upstream {
            table["upstream"] = json!(format!("http://{name}"));
        }
        json!({format!("apps.{name}"): table})
    }
}

impl Site {
    /// One command for each rule and each app.
    pub fn to_commands(&self) -> Vec<Json> {
        let rules = self.rules.iter().map(Rule::to_setting);
        rules.chain(self.apps.iter().map(App::to_setting)).collect()
    }

    pub fn to_file(&self) -> Json {
        let commands = self.to_commands();
        let tables = commands.iter().filter_map(Json::as_object);
        tables.flat_map(Clone::clone).collect()
    }

    pub fn without_competing_rules(mut self) -> Self {
        self.rules
            .retain(|rule| !self.apps.iter().any(|app| rule.competes_with(app)));
        self.without_orphans()
    }

    /// Drops the rules that have none around them from which they could inherit their groups.
    fn without_orphans(mut self) -> Self {
        let all = self.rules.clone();
        self.rules
            .retain(|rule| all.iter().any(|outer| outer.names_people_for(rule)));
        self
    }
}

fn groups() -> impl Strategy<Value = People> {
    btree_set(select(GROUPS), 1..3).prop_map(People::Groups)
}

prop_compose! {
    fn rule()(
        is_wildcard in any::<bool>(),
        path in select(RULE_PATHS),
        people in prop_oneof![
            5 => groups().prop_map(Some),
            2 => Just(Some(People::Everyone)),
            3 => Just(Some(People::Public)),
            1 => Just(Some(People::Groups(BTreeSet::new()))),
            1 => Just(None),
        ],
        needs_mfa in option::weighted(0.5, prop::bool::weighted(0.7)),
        inherits in prop::bool::weighted(0.35),
    ) -> Rule {
        let has_groups = matches!(&people, Some(People::Groups(groups)) if !groups.is_empty());
        let takes_conditions = has_groups || matches!(people, None | Some(People::Everyone));
        Rule {
            is_wildcard: is_wildcard && people.is_some(),
            path,
            needs_mfa: takes_conditions && needs_mfa == Some(true),
            is_exempt: takes_conditions && needs_mfa == Some(false),
            inherits: if has_groups { inherits } else { people.is_none() },
            people,
        }
    }
}

prop_compose! {
    /// An app at the host itself.
    fn app()(
        people in option::weighted(0.6, prop_oneof![5 => groups(), 1 => Just(People::Everyone)]),
        needs_mfa in option::weighted(0.4, prop::bool::weighted(0.75)),
        has_upstream in any::<bool>(),
    ) -> App {
        App { path: "", people, needs_mfa, whole_host: false, has_upstream }
    }
}

prop_compose! {
    pub fn site()(
        rules in prop::collection::vec(rule(), 0..7),
        apps in btree_map(select(APP_PATHS), app(), 0..5),
        with_host in option::of(select(APP_PATHS)),
    ) -> Site {
        let rules = rules.into_iter().map(|rule| ((rule.is_wildcard, rule.path), rule));
        let apps = apps.into_iter().map(|(path, app)| App { path, whole_host: with_host == Some(path), ..app });
        let site = Site {
            rules: BTreeMap::from_iter(rules).into_values().collect(),
            apps: apps.collect(),
        };
        site.without_orphans()
    }
}
