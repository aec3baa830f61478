//! Cluster: joins nodes by token, and asks them about the members.

use serde_json::Value;

use super::node::{CommandOutput, NodeProcess, NodeSetup, ready};
use super::wait::until;

/// Starts a cluster with a node in each setup. The second joins with `--join`, the third with
/// `--join-file`.
pub fn together(setups: &[NodeSetup; 3]) -> Vec<NodeProcess> {
    let one = setups[0].start();
    let token = setups[0]
        .done(&["cluster", "token", "--uses", "2", "--ttl", "10m"])
        .trim()
        .to_owned();
    let two = ready(setups[1].spawn_with(&["serve", "--join", &token]));
    let file = setups[2].file("token");
    std::fs::write(&file, &token).expect("write the file");
    let three = ready(setups[2].spawn_with(&[
        "serve",
        "--join-file",
        file.to_str().expect("get the path as UTF-8"),
    ]));
    until("all nodes vote", || votes(&setups[0], 3));
    for node in [&one, &two, &three] {
        assert!(
            !node.log().contains(&token[13..]),
            "the log contains a join token"
        );
    }
    vec![one, two, three]
}

/// Creates a join token. Retries, because a lost packet can cause an election at any time.
pub fn join_token(setup: &NodeSetup) -> String {
    let mut token = String::new();
    until("the node creates a join token", || {
        let output = setup.run(&["cluster", "token"]);
        token = output.out;
        output.status == 0
    });
    token.trim().to_owned()
}

/// Lists the members of the cluster, as this node sees them.
pub fn nodes(setup: &NodeSetup) -> Vec<Value> {
    // while the majority is lost, the command prints the list and fails
    let CommandOutput { out, err, .. } = setup.run(&["cluster", "status", "--json"]);
    serde_json::from_str(&out).unwrap_or_else(|e| panic!("{e}: {out}{err}"))
}

pub fn node_id(setup: &NodeSetup) -> String {
    let members = nodes(setup);
    let own = members.iter().find(|node| node["is_this"] == true);
    own.expect("find this node")["id"].to_string()
}

/// Whether exactly `count` voters answer.
pub fn votes(setup: &NodeSetup, count: usize) -> bool {
    nodes(setup)
        .iter()
        .filter(|node| node["role"] != "learner" && node["answers"] == true)
        .count()
        == count
}

/// Whether this node leads.
pub fn leads(setup: &NodeSetup) -> bool {
    nodes(setup)
        .iter()
        .any(|node| node["is_this"] == true && node["role"] == "leader")
}
