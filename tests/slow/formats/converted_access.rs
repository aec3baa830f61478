//! Converted access: where the golden data decides differently after the upgrade.

use serde_json::{Value, json};

use super::format_10::CLOSED;

/// The pages of removed and moved apps, which have records from format 11 on.
const LEFT_BEHIND: [&str; 5] = [
    "GET removed.example.net/",
    "GET old.example.edu/",
    "GET apps.snapshot.test/retired",
    "GET apps.log.test/retired",
    "GET apps.journal.test/retired",
];

/// Changes `expected.json` to what the data gives after the upgrade.
pub(super) fn expect_upgrade(format: u32, expected: &mut Value) {
    if format == 11 {
        expect_nested_apps(expected);
    }
    if format >= 11 {
        for site in ["format_10", "format_11"] {
            let answers = &mut expected[site]["decisions"]["answers"];
            for request in LEFT_BEHIND {
                if let Some(answer) = answers.get_mut(request) {
                    *answer = json!(CLOSED);
                }
            }
        }
    }
    // groups listed the rows of a computed table, and now list entries
    let listings = expected.pointer_mut("/shared/listings");
    for (command, listing) in listings
        .and_then(Value::as_object_mut)
        .into_iter()
        .flatten()
    {
        if command.starts_with("group ") {
            remove_rules(listing);
        }
    }
}

fn expect_nested_apps(expected: &mut Value) {
    // the inner app inherits the MFA of the outer one
    let answers = &mut expected["format_10"]["decisions"]["answers"];
    answers["GET shared.example.edu/outer/inner"] = answers["GET shared.example.edu/outer"].clone();

    // the wildcard's rule for this page wins over that for `/admin`
    let answers = &mut expected["format_11"]["decisions"]["answers"];
    for part in ["snapshot", "log", "journal"] {
        answers[format!("GET till.{part}.test/admin/keys")] = json!(
            "-sign_in_required -not_member -not_member -not_member +member -not_member -not_member -not_member"
        );
    }
}

fn remove_rules(listing: &mut Value) {
    if let Some(groups) = listing.as_array_mut() {
        groups.iter_mut().for_each(remove_rules);
    } else if let Some(group) = listing.as_object_mut() {
        group.remove("rules");
    }
}
