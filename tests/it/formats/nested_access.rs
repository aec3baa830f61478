//! Nested access: the pages of the golden data of format 11 that the upgrade restricts.

use serde_json::{Value, json};

/// Changes `expected.json` to what the data gives after the upgrade.
pub(super) fn expect_upgrade(expected: &mut Value) {
    // the inner app inherits the MFA of the outer one, and needs no row of its own
    let answers = &mut expected["format_10"]["decisions"]["answers"];
    answers["GET shared.example.edu/outer/inner"] = answers["GET shared.example.edu/outer"].clone();
    remove(
        &mut expected["shared"]["values"],
        r#"access."shared.example.edu/outer/inner""#,
    );

    // the wildcard's rule for this page wins over that for `/admin`
    let answers = &mut expected["format_11"]["decisions"]["answers"];
    for part in ["snapshot", "log", "journal"] {
        answers[format!("GET till.{part}.test/admin/keys")] = json!(
            "-sign_in_required -not_member -not_member -not_member +member -not_member -not_member -not_member"
        );
    }

    // each group lists the rows that name it
    let groups = expected["shared"]["listings"]["group list"].as_array_mut();
    for group in groups.expect("list the groups") {
        remove(group, "rules");
    }
}

fn remove(object: &mut Value, member: &str) {
    let members = object.as_object_mut().expect("read the object");
    members.remove(member).expect("remove the member");
}
