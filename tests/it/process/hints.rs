//! Hints: a wrong command names the right one.
//!
//! `breakages` follows the hints of `status`.

use std::net::TcpListener;

use crate::harness::program::NodeSetup;

#[test]
fn wrong_commands_name_the_right_ones() {
    let setup = NodeSetup::new();
    assert!(
        setup
            .run(&["user", "list"])
            .err
            .contains("data directory with --data")
    );
    let _node = setup.start();
    for (command, hint) in [
        ("cluster join", "sojourn serve --join TOKEN"),
        ("user remove ada", "sojourn user delete"),
        ("app delete wiki", "sojourn app remove"),
        ("app add wiki --groups staff", "--allow GROUPS"),
        ("import staff.csv", "sojourn user import"),
        ("cluster token", "cluster.listen"),
        ("start", "systemctl start sojourn"),
        ("stop", "systemctl stop sojourn"),
        ("--port 4000", "--listen 127.0.0.1:4000"),
        ("serve --port=4000", "--listen 127.0.0.1:4000"),
        ("backup", "sojourn backup --now"),
        ("session revoke --user 17", "add --app NAME"),
        ("session list --user 17", "add --app NAME"),
        ("settings set maxmemory=1GB", "sessions.memory_max"),
    ] {
        let error = setup.run(&Vec::from_iter(command.split(' '))).err;
        assert!(error.contains(hint), "{command}: {error}");
    }
    let refused = NodeSetup::new().with("SOJOURN_PORT", "4000").refused();
    assert!(
        refused.log.contains("SOJOURN_WEB_LISTEN"),
        "{}",
        refused.log
    );
}

#[test]
fn taken_port_names_a_flag_that_helps() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("bind a port");
    let address = taken.local_addr().expect("read the address").to_string();
    for (variable, flag) in [
        ("SOJOURN_WEB_LISTEN", "--listen"),
        ("SOJOURN_METRICS_LISTEN", "--metrics-listen"),
    ] {
        let setup = NodeSetup::new().with(variable, &address);
        assert!(setup.refused().log.contains(flag));
        assert!(
            setup
                .spawn_with(&["serve", flag, "127.0.0.1:0"])
                .ready()
                .is_ok()
        );
    }
}

/// The hint about `--app` must not catch a username.
#[test]
fn sessions_are_revoked_by_username() {
    let setup = NodeSetup::new();
    let _node = setup.start();
    setup.done(&["user", "add", "ada@example.com"]);
    setup.done(&["user", "set", "ada@example.com", "--username", "ada"]);
    for command in ["list", "revoke"] {
        setup.done(&["session", command, "--user", "ada"]);
    }
}
