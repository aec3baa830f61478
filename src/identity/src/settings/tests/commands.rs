//! What commands store for apps and rules.

use serde_json::{Value as Json, json};
use sojourn_base::config::ValueKey;
use sojourn_base::error::Result;

use super::{found_and_follow, values};
use crate::Identity;
use crate::actor::Actor;
use crate::settings::{AccessQuestion, AccessReason, AppSelection, GroupChange, SettingsChange};

const URL: &str = "https://wiki.example.com";
const RULE: &str = "access.wiki.example.com";

struct Operator(Identity);

impl Operator {
    async fn after(changes: &[Json]) -> Self {
        let (identity, _) = Identity::with_in_memory_log();
        found_and_follow(&identity).await;
        let operator = Self(identity);
        for change in changes {
            operator.set(change.clone()).await.expect("make a change");
        }
        operator
    }

    async fn set(&self, change: Json) -> Result<SettingsChange> {
        let edit = values(&[change]).into();
        self.0.settings.change_settings(Actor::Operator, edit).await
    }

    async fn change_group(&self, name: &str, change: GroupChange) -> Result<SettingsChange> {
        let settings = &self.0.settings;
        settings.change_group(Actor::Operator, name, change).await
    }

    async fn set_closed(&self, is_closed: bool) -> SettingsChange {
        let settings = &self.0.settings;
        let change = settings.set_app_closed(Actor::Operator, "wiki", is_closed);
        change.await.expect("close or open the app")
    }

    async fn undo(&self, change: &SettingsChange) -> Result<SettingsChange> {
        let revision = Some(change.revision);
        self.0
            .settings
            .undo_settings(Actor::Operator, revision)
            .await
    }

    /// The stored value; `null` if there is none.
    fn stored(&self, key: &str) -> Json {
        let key: ValueKey = key.parse().expect("parse the key");
        let stored = self.0.settings.settings_store.stored_settings();
        let value = stored.values.get(&key);
        value.map_or(Json::Null, |value| value.to_json().into_owned())
    }

    /// The answer for somebody who is not signed in.
    async fn reason_at(&self, url: &str) -> AccessReason {
        let question = AccessQuestion {
            url: url.to_owned(),
            ..AccessQuestion::default()
        };
        let check = self.0.settings.check_access(&question).await;
        check.expect("check the URL").reason
    }
}

fn wiki() -> Json {
    json!({"apps.wiki": {"url": URL, "groups": ["staff"], "factor": 2, "keys": true}})
}

#[tokio::test]
async fn new_app_admits_everyone_only_where_nothing_covers_it() {
    let app = json!({"apps.wiki": {"url": "https://wiki.example.com/w"}});
    let operator = Operator::after(std::slice::from_ref(&app)).await;
    assert_eq!(operator.stored("apps.wiki.groups"), json!([]));

    let client =
        json!({"apps.spa": {"callbacks": ["https://wiki.example.com/w/in"], "public": true}});
    for cover in [
        json!({"access.*.example.com": {"public": true}}),
        json!({"access.POST wiki.example.com": {"groups": ["staff"]}}),
        json!({"apps.site": {"url": URL, "groups": ["staff"]}}),
    ] {
        let operator = Operator::after(&[cover]).await;
        for new in [&app, &client] {
            let refusal = operator.set(new.clone()).await.expect_err("refuse it");
            assert!(refusal.to_string().contains("--allow"), "{refusal}");
        }
    }
}

#[tokio::test]
async fn app_uses_the_rule_for_its_url() {
    let rule = json!({RULE: {"groups": ["staff"], "factor": 2}});
    let operator = Operator::after(&[rule, json!({"apps.wiki.url": URL})]).await;
    assert_eq!(operator.stored("apps.wiki.groups"), Json::Null);

    let groups = json!({"apps.wiki.groups": ["hr"]});
    operator.set(groups).await.expect("name other groups");
    assert_eq!(
        operator.stored(RULE),
        json!({"groups": ["hr"], "factor": 2})
    );

    let exempt = json!({"apps.wiki.factor": 1});
    operator.set(exempt).await.expect("drop the condition");
    assert_eq!(operator.stored(RULE), Json::Null);
    assert_eq!(operator.stored("apps.wiki.groups"), json!(["hr"]));
}

#[tokio::test]
async fn rule_for_the_url_changes_the_app() {
    let rule = json!({RULE: {"groups": ["hr"], "exempt": ["networks", "paths"]}});
    let operator = Operator::after(&[wiki(), rule]).await;
    for (key, value) in [
        (RULE, Json::Null),
        ("apps.wiki.groups", json!(["hr"])),
        ("apps.wiki.keys", Json::Null),
        ("apps.wiki.networks", json!([])),
        ("apps.wiki.exempt", json!(["paths"])),
    ] {
        assert_eq!(operator.stored(key), value, "{key}");
    }
    assert!(operator.set(json!({RULE: null})).await.is_err());
}

#[tokio::test]
async fn public_app_returns_to_its_groups() {
    let operator = Operator::after(&[wiki(), json!({"access.wiki": {"public": true}})]).await;
    assert_eq!(operator.reason_at(URL).await, AccessReason::Public);
    let groups = json!({"apps.wiki.groups": ["hr"]});
    operator.set(groups).await.expect("name groups");
    assert_eq!(operator.reason_at(URL).await, AccessReason::SignInRequired);
    assert_eq!(operator.stored(RULE), Json::Null);
}

#[tokio::test]
async fn public_app_takes_no_condition_from_its_pages() {
    let page = json!({"access.wiki/admin": {"groups": ["ops"]}});
    let operator = Operator::after(&[wiki(), page]).await;
    let public = json!({"access.wiki": {"public": true}});
    let refusal = operator.set(public.clone()).await.expect_err("refuse it");
    assert!(
        refusal
            .to_string()
            .contains("wiki.example.com/admin would lose"),
        "{refusal}"
    );

    let own = json!({"access.wiki/admin": {"groups": ["ops"], "factor": 2}});
    operator.set(own).await.expect("give the page its own MFA");
    operator.set(public).await.expect("make the app public");
    assert_eq!(operator.reason_at(URL).await, AccessReason::Public);
}

#[tokio::test]
async fn name_of_app_stands_for_its_url() {
    let strict = json!({"access.wiki/hr": {"groups": ["hr"], "max_age": "1h"}});
    let other_groups = json!({"access.wiki/hr": {"groups": ["pay"]}});
    let operator = Operator::after(&[wiki(), strict, other_groups]).await;
    let page = format!("{RULE}/hr");
    assert_eq!(
        operator.stored(&page),
        json!({"groups": ["pay"], "max_age": "1h"})
    );
    assert_eq!(operator.stored("access.wiki/hr"), Json::Null);

    let removal = json!({"access.wiki/hr": null});
    operator.set(removal).await.expect("remove the rule");
    assert_eq!(operator.stored(&page), Json::Null);
}

#[tokio::test]
async fn group_on_a_page_joins_those_allowed_there() {
    let operator = Operator::after(&[wiki()]).await;
    let allow = GroupChange::Allow("wiki/pay".to_owned());
    operator
        .change_group("hr", allow)
        .await
        .expect("allow the group");
    let page = format!("{RULE}/pay");
    assert_eq!(operator.stored(&page), json!({"groups": ["hr", "staff"]}));

    for target in ["wiki", "wiki.example.com"] {
        let last = GroupChange::Disallow(target.to_owned());
        assert!(operator.change_group("staff", last).await.is_err());
    }
    assert_eq!(operator.stored("apps.wiki.groups"), json!(["staff"]));
}

#[tokio::test]
async fn only_app_open_reopens_an_app() {
    let operator = Operator::after(&[wiki()]).await;
    let removal = json!({"apps.wiki": null});
    let first_removal = operator.set(removal.clone()).await.expect("remove it");
    operator.undo(&first_removal).await.expect("bring it back");

    let closing = operator.set_closed(true).await;
    assert!(operator.undo(&closing).await.is_err());
    for value in [json!(false), Json::Null] {
        assert!(
            operator
                .set(json!({"apps.wiki.closed": value}))
                .await
                .is_err()
        );
    }
    let allow = GroupChange::Allow("wiki.example.com".to_owned());
    operator
        .change_group("hr", allow)
        .await
        .expect("allow a group");

    let last_removal = operator.set(removal).await.expect("remove it again");
    assert!(operator.undo(&first_removal).await.is_err());
    operator.undo(&last_removal).await.expect("bring it back");
    assert_eq!(operator.reason_at(URL).await, AccessReason::Closed);

    operator.set_closed(false).await;
    assert_eq!(operator.reason_at(URL).await, AccessReason::SignInRequired);
    assert_eq!(operator.stored("apps.wiki.groups"), json!(["hr", "staff"]));
    assert_eq!(operator.stored("apps.wiki.keys"), true);
}

#[tokio::test]
async fn rules_of_a_shared_host_are_listed_only_for_the_selected_apps() {
    let operator = Operator::after(&[json!({
        "apps.blog": {"url": "https://example.com/blog", "groups": ["staff"]},
        "apps.wiki": {"url": "https://example.com/wiki", "groups": ["staff"]},
    })])
    .await;
    for (selection, expected) in [
        (AppSelection::All, vec![2, 2]),
        (AppSelection::AllWithoutRules, vec![0, 0]),
        (AppSelection::Named("wiki".into()), vec![2]),
        (AppSelection::Named("shop".into()), Vec::new()),
    ] {
        let apps = operator.0.settings.show_apps(&selection).await;
        let apps = apps.expect("show the apps");
        let rule_counts: Vec<usize> = apps.iter().map(|app| app.rules.len()).collect();
        assert_eq!(rule_counts, expected, "{selection:?}");
    }
}
