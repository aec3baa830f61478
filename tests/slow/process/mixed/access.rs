//! Access: while both versions run, a new node decides by the old rules, and operators can still close an app.

use serde_json::Value;
use sojourn_store::state::format::NEWEST;

use super::{MixedCluster, binaries};
use crate::fixtures::processes::{free_address, make_leader};
use crate::kit::wait::until;
use crate::process::old_data::complete_upgrade;

const OLD_NODE: usize = 0;
const NEW_NODE: usize = 1;

impl MixedCluster {
    fn run_line(&self, at: usize, command: &str) -> String {
        self.setups[at].done(&Vec::from_iter(command.split(' ')))
    }

    /// Waits until all nodes give this answer about a page of the wiki's host.
    fn wait_for_decision(&self, user: &str, path: &str, is_allowed: bool) {
        let url = format!("https://example.com{path}");
        let email = format!("{user}@example.com");
        for setup in &self.setups {
            until(
                &format!("{user} at {path} is allowed: {is_allowed}"),
                || {
                    let output =
                        setup.run(&["settings", "check", &url, "--user", &email, "--json"]);
                    let answer: Value = serde_json::from_str(&output.out).unwrap_or_default();
                    answer["allowed"] == is_allowed
                },
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn leaking_app_closes_while_both_versions_run() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    for command in [
        "user add ada@example.com --group staff",
        "user add bob@example.com --group staff",
        "user add tim@example.com --group temps",
        "app add wiki --url https://example.com/wiki --allow staff,temps",
    ] {
        cluster.run_line(OLD_NODE, command);
    }
    cluster.restart(NEW_NODE, &new);
    make_leader(&cluster.setups[NEW_NODE]);
    // only the old model gives an app the rest of its host
    cluster.wait_for_decision("tim", "/static", true);

    for command in [
        &["app", "set", "wiki", "--allow", "staff"][..],
        &["app", "close", "wiki"],
    ] {
        let refusal = cluster.setups[NEW_NODE].run(command).err;
        for way in ["cluster upgrade", "runs the old version", "group leave"] {
            assert!(refusal.contains(way), "{command:?}: {refusal}");
        }
    }
    cluster.run_line(NEW_NODE, "settings set apps.wiki.title=Wiki");
    cluster.run_line(OLD_NODE, "app set wiki --allow staff");
    cluster.run_line(NEW_NODE, "group leave staff bob@example.com");
    for path in ["/wiki", "/static"] {
        cluster.wait_for_decision("tim", path, false);
        cluster.wait_for_decision("bob", path, false);
        cluster.wait_for_decision("ada", path, true);
    }
    let report = cluster.run_line(NEW_NODE, "cluster upgrade --check");
    assert!(
        report.contains("sets apps.wiki.whole_host = true"),
        "{report}"
    );

    cluster.restart(2, &new);
    cluster.restart(OLD_NODE, &new);
    complete_upgrade(&cluster.setups[NEW_NODE]);
    assert_eq!(cluster.format(NEW_NODE), u64::from(NEWEST));
    cluster.wait_for_decision("ada", "/static", true);
    cluster.wait_for_decision("tim", "/wiki", false);
    cluster.run_line(NEW_NODE, "app close wiki");
    cluster.wait_for_decision("ada", "/wiki", false);
    cluster.run_line(NEW_NODE, "app open wiki");
    cluster.wait_for_decision("ada", "/wiki", true);
}
