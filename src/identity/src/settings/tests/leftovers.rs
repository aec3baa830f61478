//! Leftovers of an earlier version, which does not list them: only those that `--replace` may have written narrow.

use serde_json::{Value as Json, json};
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::Target;

use super::found_and_follow;
use super::invariants::values;
use crate::Identity;
use crate::actor::Actor;
use crate::settings::{ChosenFile, LastStart};

fn app(name: &str, path: &str, groups: &[&str]) -> Json {
    let members = json!({"url": format!("https://a.org{path}"), "groups": groups});
    json!({format!("apps.{name}"): members})
}

async fn replace(identity: &Identity, file: &[Json]) {
    let file = ChosenFile {
        values: Some(values(file)),
        replaces_all: true,
        ..ChosenFile::default()
    };
    let last = LastStart::default();
    let applied = identity.settings.apply_settings_file(&file, &last).await;
    applied.expect("apply the file");
}

fn admits_temps(identity: &Identity, page: &str) -> bool {
    let stored = identity.settings_store.stored_settings();
    let page = Target::parse(page).expect("parse the page");
    let policy = policy_for(&page, &stored.table().rows);
    policy.groups().any(|group| group == "temps")
}

#[tokio::test]
async fn unlisted_records_of_replace_narrow() {
    let (identity, _) = Identity::with_in_memory_log();
    found_and_follow(&identity).await;
    let portal = app("portal", "", &["staff", "temps"]);
    let menu = app("menu", "/menu", &["temps"]);
    let page = json!({"access.a.org/reports/edit": {"groups": ["temps"], "factor": 2}});
    let reports = app("reports", "/reports", &["temps"]);
    replace(&identity, &[portal.clone(), menu.clone(), reports, page]).await;
    replace(&identity, &[portal, menu]).await;
    let removed = identity.settings.delete_app(Actor::Operator, "menu").await;
    removed.expect("remove the app");

    // an earlier version revokes the group: it has no list, and narrows nothing
    let revoked = identity
        .settings_store
        .write_settings(Actor::Operator, |_, draft| {
            draft
                .values
                .apply(&values(&[app("portal", "", &["staff"])]));
            draft.record.slots.remove("leftovers");
            draft.access = Some(sojourn_access::impact::AccessReport::default());
            Ok(())
        });
    revoked.await.expect("revoke the group");
    let pages = ["a.org/reports", "a.org/reports/edit", "a.org/menu"];
    assert_eq!(pages.map(|page| admits_temps(&identity, page)), [true; 3]);

    let narrowed = identity.settings_store.narrow_leftovers().await;
    narrowed.expect("narrow the leftovers");
    assert_eq!(
        pages.map(|page| admits_temps(&identity, page)),
        [false, false, true]
    );
}
