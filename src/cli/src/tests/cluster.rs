//! Commands of `sojourn cluster`: what they print, and what they request from the node.

use sojourn_control::protocol::{AccessChange, UpgradeBlock, UpgradeStatus};

use super::*;

/// How a node of the first version answers `ClusterUpgrade`.
pub const UNKNOWN_UPGRADE: &str = "invalid request: unknown variant `cluster_upgrade`, expected one of `health`, `status` at line 1 column 38";

/// A cluster that writes `format`, and a node that reads up to format 2.
fn upgrade_report(format: u32, blocked_by: Vec<UpgradeBlock>) -> UpgradeReport {
    let format_version = if format == 1 {
        String::new()
    } else {
        "0.3.0".into()
    };
    let status = UpgradeStatus {
        format,
        format_version,
        newest: 2,
        blocked_by,
    };
    UpgradeReport {
        waits_for: Vec::new(),
        is_converting: false,
        status,
        access: Some(Vec::new()),
        steps: Vec::new(),
    }
}

/// A gain and two losses.
fn access_changes() -> Vec<AccessChange> {
    let only = |groups: &[&str]| serde_json::json!({"public": false, "groups": [groups]});
    let changes = serde_json::json!([
        {"target": "wiki.example.com/help", "opens": true, "closes": true,
         "before": only(&["admins"]), "after": only(&["staff"])},
        {"target": "app:ci", "opens": false, "closes": true,
         "before": only(&["admins", "staff"]), "after": only(&["admins"])},
        {"target": "POST ci.example.com", "opens": false, "closes": true,
         "before": only(&["staff"]), "after": only(&[])},
    ]);
    serde_json::from_value(changes).expect("read the changes")
}

fn node_reporting(format: u32, access: Option<Vec<AccessChange>>) -> StubCommandNode {
    let node = StubCommandNode::start(true);
    *node.stub.upgrade.lock() = Some(UpgradeReport {
        waits_for: Vec::new(),
        is_converting: false,
        access,
        ..upgrade_report(format, Vec::new())
    });
    node
}

fn silent_node() -> UpgradeBlock {
    UpgradeBlock {
        id: 12,
        address: "10.0.0.12:3001".into(),
        reason: "it does not answer".into(),
    }
}

#[test]
fn cluster_status_marks_nodes_that_do_not_answer() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["cluster", "status"]), @"
    ID  NAME  ROLE     ADDRESS         APPLIED  LAG  ANSWERS  VERSION
    11  one   leader   10.0.0.11:3001  4711     0    in 2 ms  0.1.0    this node
    12  -     learner  10.0.0.12:3001  ?        ?    no       ?
    ");
    // a node of the first version does not know this request, and the list comes without the answer
    assert_eq!(
        node.last_request(),
        ClusterRequest::Upgrade { check: true }.into()
    );
    let json = node.run_successfully(&["cluster", "status", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json[0]["role"], &json[1]["answers"]),
        (&"leader".into(), &false.into())
    );
}

#[test]
fn cluster_status_names_nodes_that_block_upgrade() {
    let node = StubCommandNode::start(true);
    *node.stub.upgrade.lock() = Some(upgrade_report(1, vec![silent_node()]));
    insta::assert_snapshot!(node.run_successfully(&["cluster", "status"]), @"
    ID  NAME  ROLE     ADDRESS         APPLIED  LAG  ANSWERS  VERSION
    11  one   leader   10.0.0.11:3001  4711     0    in 2 ms  0.1.0    this node
    12  -     learner  10.0.0.12:3001  ?        ?    no       ?

    the cluster writes format 1; nodes can still go back to the previous version
    the upgrade to format 2 waits for node 12 at 10.0.0.12:3001: it does not answer
    ");
    let json = node.run_successfully(&["cluster", "status", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json[0]["format"], json[0].get("blocks_upgrade")),
        (&1.into(), None)
    );
    assert_eq!(
        (&json[1]["id"], &json[1]["blocks_upgrade"]),
        (&12.into(), &"it does not answer".into())
    );
}

#[test]
fn cluster_upgrade_fails_while_nodes_block_it() {
    let node = StubCommandNode::start(true);
    *node.stub.upgrade.lock() = Some(upgrade_report(1, vec![silent_node()]));
    insta::assert_snapshot!(node.run(&["cluster", "upgrade"]).expect_err("upgrade without a node"), @"
    the cluster writes format 1; nodes can still go back to the previous version
    the upgrade to format 2 waits for node 12 at 10.0.0.12:3001: it does not answer
    the upgrade to format 2 was not completed
      hint: start the new version on these nodes, or remove them; then run the command again
    ");
    assert_eq!(
        node.last_request(),
        ClusterRequest::Upgrade { check: false }.into()
    );
    node.run_successfully(&["cluster", "upgrade", "--check"]);
    assert_eq!(
        node.last_request(),
        ClusterRequest::Upgrade { check: true }.into()
    );
}

#[test]
fn cluster_upgrade_shows_whether_nodes_can_return() {
    let node = StubCommandNode::start(true);
    *node.stub.upgrade.lock() = Some(upgrade_report(1, Vec::new()));
    insta::assert_snapshot!(node.run_successfully(&["cluster", "upgrade", "--check"]), @"
    the cluster writes format 1; nodes can still go back to the previous version
    it will write format 2 within an hour, or now with `sojourn cluster upgrade`
    ");
    *node.stub.upgrade.lock() = Some(upgrade_report(2, Vec::new()));
    let output = node.run_successfully(&["cluster", "upgrade"]);
    assert_eq!(
        output,
        "the cluster writes format 2; nodes cannot go back to versions before 0.3.0\n"
    );
}

#[test]
fn upgrade_with_gains_waits_for_the_command() {
    let node = node_reporting(1, Some(access_changes()));
    insta::assert_snapshot!(node.run_successfully(&["cluster", "upgrade", "--check"]), @"
    the cluster writes format 1; nodes can still go back to the previous version
    the upgrade to format 2 waits for `sojourn cluster upgrade`, because someone would gain access
    wiki.example.com/help will be open to members of staff (now: members of admins)
    the app ci will be limited to members of admins (now: members of admins or staff)
    POST ci.example.com will be closed to everyone (now: members of staff)
    ");
    let status = node.run_successfully(&["cluster", "status"]);
    assert!(status.contains("cluster upgrade --check"), "{status}");
    assert!(!status.contains("within an hour"), "{status}");

    let json = node.run_successfully(&["cluster", "upgrade", "--check", "--json"]);
    let report: UpgradeReport = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(report.access, Some(access_changes()));
    let older: UpgradeStatus = serde_json::from_str(&json).expect("parse it as older commands do");
    assert_eq!(older, report.status);
}

#[test]
fn automatic_upgrade_is_promised_only_if_nothing_holds_it() {
    let node = node_reporting(1, Some(access_changes().split_off(1)));
    let output = node.run_successfully(&["cluster", "upgrade", "--check"]);
    assert!(output.contains("within an hour"), "{output}");
    *node.stub.upgrade.lock() = Some(UpgradeReport {
        waits_for: vec!["an operator".into()],
        ..upgrade_report(1, Vec::new())
    });
    let output = node.run_successfully(&["cluster", "upgrade", "--check"]);
    assert!(output.ends_with("waits for an operator\n"), "{output}");
}

#[test]
fn cluster_upgrade_prints_what_it_changed() {
    let node = node_reporting(2, Some(access_changes()));
    insta::assert_snapshot!(node.run_successfully(&["cluster", "upgrade"]), @"
    the cluster writes format 2; nodes cannot go back to versions before 0.3.0
    wiki.example.com/help is now open to members of staff (before: members of admins)
    the app ci is now limited to members of admins (before: members of admins or staff)
    POST ci.example.com is now closed to everyone (before: members of staff)
    ");
}

#[test]
fn command_unknown_to_node_gives_hint() {
    let error = StubCommandNode::start(true)
        .run(&["cluster", "upgrade"])
        .expect_err("ask an older node");
    assert_eq!(
        error,
        "the node runs a version without this command\n  hint: restart it with the new version"
    );
}

#[test]
fn cluster_token_prints_only_the_token() {
    let node = StubCommandNode::start(true);
    assert_eq!(
        node.run_successfully(&["cluster", "token", "--uses", "3", "--ttl", "90m"]),
        "sojourn-join-abc\n"
    );
    assert_eq!(
        node.last_request(),
        ClusterRequest::Token {
            uses: 3,
            ttl_ms: 5_400_000
        }
        .into()
    );
    node.run_successfully(&["cluster", "token"]);
    assert_eq!(
        node.last_request(),
        ClusterRequest::Token {
            uses: 1,
            ttl_ms: 3_600_000
        }
        .into()
    );
    let error = node
        .run(&["cluster", "token", "--ttl", "5"])
        .expect_err("parse a duration without unit");
    assert!(error.contains("add a unit"), "{error}");
}

#[test]
fn membership_commands_send_the_node_id() {
    let node = StubCommandNode::start(true);
    for (args, request) in [
        (
            &["cluster", "promote", "12"][..],
            ClusterRequest::Promote { id: 12 },
        ),
        (
            &["cluster", "remove", "12"],
            ClusterRequest::Remove { id: 12 },
        ),
        (
            &["cluster", "transfer", "12"],
            ClusterRequest::Transfer { id: 12 },
        ),
        (
            &["cluster", "transfer", "ONE"],
            ClusterRequest::Transfer { id: 11 },
        ),
        (&["cluster", "leave"], ClusterRequest::Leave),
    ] {
        let output = node.run_successfully(args);
        assert!(
            ["node 12 ", "node ONE ", "this node "]
                .iter()
                .any(|start| output.starts_with(start)),
            "{output}"
        );
        assert_eq!(node.last_request(), request.into());
    }
    assert_eq!(
        node.run(&["cluster", "remove", "13"]),
        Err("node not found".into())
    );
    let unknown = node
        .run(&["cluster", "remove", "two"])
        .expect_err("remove an unknown node");
    assert_eq!(
        unknown,
        "no node is called two\n  hint: `sojourn cluster status` lists all nodes"
    );
}

#[test]
fn secret_rotation_reports_completion_or_missing_nodes() {
    let output = StubCommandNode::start(true).run_successfully(&["cluster", "rotate-secret"]);
    assert!(
        output.starts_with("the cluster has a new secret"),
        "{output}"
    );
    let node = StubCommandNode::start(false);
    insta::assert_snapshot!(node.run_successfully(&["cluster", "rotate-secret"]), @"
    the rotation waits for node 12 at 10.0.0.12:3001
    the rotation waits for node 14
    it continues by itself when these nodes return or are removed; `sojourn cluster status` shows the progress
    ");
    assert_eq!(node.last_request(), ClusterRequest::RotateSecret.into());
}
