//! Status: what operators see when nodes are missing or differ.
//!
//! Each test starts the real program.

use std::fs;

use crate::fixtures::processes::{metrics, place, three};
use crate::harness::program::{CommandOutput, NodeProcess, NodeSetup};
use crate::kit::cluster::{leads, nodes, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

/// Adds a node with this name to the cluster of `first`.
fn join(first: &NodeSetup, setup: &NodeSetup) -> NodeProcess {
    let token = first.done(&["cluster", "token"]).trim().to_owned();
    ready(setup.spawn_with(&["serve", "--join", &token]))
}

/// The output of `sojourn status`, and whether all is well.
fn status(setup: &NodeSetup) -> (bool, String) {
    let CommandOutput { status, out, err } = setup.run(&["status"]);
    assert_eq!(
        (status != 0, err.as_str()),
        (!out.starts_with("all is well: "), ""),
        "{out}"
    );
    (status == 0, out)
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn all_is_well_only_when_joined_nodes_vote() {
    let setups = [place(), place(), place()];
    let mut programs = vec![setups[0].start()];
    for setup in &setups[1..] {
        programs.push(join(&setups[0], setup));
        until("all is well", || status(&setups[0]).0);
        assert!(votes(&setups[0], programs.len()));
    }

    // an edge node never votes
    let edge = place();
    let token = setups[0].done(&["cluster", "token"]);
    let _edge = ready(edge.spawn_with(&["serve", "--join", token.trim(), "--learner"]));
    until("all is well", || status(&setups[0]).0);
    assert!(votes(&setups[0], 3));
}

#[test]
#[ignore = "is slow (tests/all)"]
fn lost_majority_is_no_success() {
    let (setups, mut programs) = three();
    until("all is well", || setups.iter().all(|setup| status(setup).0));
    let survivor = programs.remove(0);
    programs.into_iter().for_each(NodeProcess::kill);
    until("the loss is noticed", || {
        status(&setups[0])
            .1
            .starts_with("not well: the majority is lost: no answer from")
    });
    assert!(
        status(&setups[0]).1.contains("(2 of 3 voters)")
            && status(&setups[0]).1.contains("\n  hint: start these")
    );
    for args in [&["cluster", "status"][..], &["cluster", "status", "--json"]] {
        let listed = setups[0].run(args);
        assert!(
            listed.status == 1 && listed.err.starts_with("error: the majority is lost"),
            "{}",
            listed.err
        );
        assert!(
            listed.out.contains("voter") && !listed.out.contains("leader"),
            "{}",
            listed.out
        );
    }
    for (args, hint) in [
        (&["user", "list"][..], "`sojourn status`"),
        (&["settings", "show"], "`sojourn status`"),
        (&["backup", "saved"], "--stale"),
    ] {
        let error = setups[0].run(args).err;
        assert!(
            error.contains("has no quorum") && error.contains(hint) && !error.contains("try again"),
            "{error}"
        );
    }

    // a node without a process, and one that waits for the others
    assert_eq!(survivor.stop(), Some(0));
    let (_, stopped) = status(&setups[0]);
    assert!(
        stopped.starts_with("not well: no node runs on ") && stopped.contains("\n  hint: start it"),
        "{stopped}"
    );
    let _first = setups[1].spawn();
    until("the node waits for the others", || {
        status(&setups[1])
            .1
            .starts_with("not well: the majority is lost")
    });
    let _second = setups[2].spawn();
    until("two of three nodes are enough", || {
        let (_, text) = status(&setups[1]);
        text.starts_with("not well: no answer from ") && !text.contains("also:")
    });
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn settings_that_differ_are_named() {
    let file = |length| format!("users.password_min = {length}\n");
    let named = |name: &str, file: &str| {
        let setup = place()
            .with("SOJOURN_CLUSTER_NAME", name)
            .with("SOJOURN_METRICS_LISTEN", "127.0.0.1:0");
        fs::write(setup.file("sojourn.toml"), file).expect("write the settings");
        setup
    };
    let one = named("one", &file(11));
    let two = named("two", &file(13));
    let first = one.start();
    let second = join(&one, &two);
    until("both nodes vote", || votes(&one, 2));
    for setup in [&one, &two] {
        let problem = "the settings of two differ from those of the cluster, which stay in effect: users.password_min";
        until("the status names the setting", || {
            status(setup).1.starts_with(&format!("not well: {problem}"))
        });
        let listed = setup.run(&["cluster", "status"]);
        assert!(
            listed.status == 0 && listed.out.contains(&format!("problem: {problem}")),
            "{}",
            listed.out
        );
    }
    let metric = |value: u8| {
        let line = format!("sojourn_problem{{kind=\"settings_differ\"}} {value}");
        until("the metric follows", || metrics(&first).contains(&line));
    };
    metric(1);
    assert_eq!(second.stop(), Some(0));
    fs::write(two.file("sojourn.toml"), file(11)).expect("write the settings");
    let _second = two.start();
    until("the settings are equal", || {
        status(&one).0 && status(&two).0
    });
    metric(0);
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn commands_accept_names_of_nodes() {
    let named = |name: &str| place().with("SOJOURN_CLUSTER_NAME", name);
    let one = named("one");
    let two = named("two");
    let three = named("two");
    let _first = one.start();
    let _second = join(&one, &two);
    until("both nodes vote", || votes(&one, 2));
    one.done(&["cluster", "transfer", "two"]);
    until("the named node leads", || leads(&two));
    let unknown = one.run(&["cluster", "transfer", "nine"]);
    assert_eq!(
        (unknown.status, unknown.err.lines().next()),
        (1, Some("error: no node is called nine"))
    );

    let third = join(&one, &three);
    until("all nodes vote", || votes(&one, 3));
    let ambiguous = one.run(&["cluster", "remove", "two"]);
    assert!(
        ambiguous.status == 1 && ambiguous.err.contains("2 nodes are called two"),
        "{}",
        ambiguous.err
    );
    for node in nodes(&one).iter().filter(|node| node["name"] == "two") {
        assert!(
            ambiguous.err.contains(&node["id"].to_string()),
            "{}",
            ambiguous.err
        );
    }

    // other nodes know the name of a lost node, also after a restart
    third.kill();
    let renamed = three.with("SOJOURN_CLUSTER_NAME", "three");
    let third = renamed.start();
    until("the cluster has stored the new name", || {
        third
            .log()
            .contains("the cluster knows the name of this node")
    });
    third.kill();
    until("the lost node is named", || {
        status(&one)
            .1
            .starts_with("not well: no answer from three\n")
    });
    one.done(&["cluster", "remove", "three"]);
    until("the cluster is smaller", || nodes(&one).len() == 2);
}

#[test]
fn commands_find_the_installed_node() {
    let setup = place();
    let root = setup.file("root");
    let settings = root.join("etc/sojourn");
    let data = root.join("var/lib/sojourn");
    [&settings, &data]
        .into_iter()
        .for_each(|dir| fs::create_dir_all(dir).expect("create a directory"));
    fs::write(settings.join("sojourn.toml"), "users.password_min = 11\n")
        .expect("write the settings");
    let run = |args: &[&str]| {
        let mut command = setup.command(args);
        command
            .env_remove("SOJOURN_DATA")
            .env("TEST_SYSTEM_ROOT", &root);
        let output = command.output().expect("run the command");
        let text = [output.stdout, output.stderr].concat();
        (
            output.status.code(),
            String::from_utf8(text).expect("read the output"),
        )
    };
    let (status, text) = run(&["user", "list"]);
    assert_eq!(status, Some(1));
    assert!(
        text.contains("/root/var/lib/sojourn\n  hint: `journalctl -u sojourn`"),
        "{text}"
    );
    let valid = fs::read(settings.join("sojourn.toml")).expect("read the settings");
    fs::write(settings.join("sojourn.toml"), "maxmemory = 1\n").expect("write the settings");
    let (status, text) = run(&["status"]);
    assert!(
        status == Some(1) && text.contains("hint: unknown setting maxmemory"),
        "{text}"
    );
    assert!(run(&["config", "check"]).1.contains("sessions.memory_max"));
    fs::write(settings.join("sojourn.toml"), valid).expect("write the settings");

    let _installed = ready(setup.spawn_with(&[
        "serve",
        "--data",
        data.to_str().expect("get the path as UTF-8"),
    ]));
    // as a start leaves it that finds its ports taken
    fs::create_dir_all(setup.file("data/node")).expect("create a directory");
    assert_eq!(run(&["healthcheck"]), (Some(0), "ready\n".to_owned()));
    assert!(run(&["status"]).1.starts_with("all is well: "));
    let (_, printed) = run(&["config", "print"]);
    assert!(
        printed.contains("password_min = 11\n") && printed.contains("/var/lib/sojourn\"\n"),
        "{printed}"
    );

    // whatever names another node comes first
    let other = setup.file("other").display().to_string();
    assert!(
        run(&["user", "list", "--data", &other])
            .1
            .contains(&format!("no node runs on {other}\n"))
    );
    let installed_settings = settings.join("sojourn.toml");
    fs::write(&installed_settings, format!("data = '{other}'\n")).expect("write the settings");
    let installed_settings = installed_settings.to_str().expect("get the path as UTF-8");
    let (_, text) = run(&["user", "list", "--config", installed_settings]);
    assert!(
        text.contains(&format!("no node runs on {other}\n")),
        "{text}"
    );

    // a restore does not choose the directory of the installed node
    assert_eq!(run(&["backup", "saved"]).0, Some(0));
    let (status, text) = run(&["restore", "saved"]);
    assert!(
        status == Some(0) && text.contains("restored into data/node"),
        "{text}"
    );
    assert!(
        run(&["user", "list"])
            .1
            .contains("/data/node\n  hint: start it")
    );
}

#[test]
fn hints_repeat_the_settings_file() {
    let setup = NodeSetup::new();
    let file = setup.file("node.toml").display().to_string();
    fs::write(&file, "").expect("write the settings");
    let assert_repeated = |args: &[&str]| {
        let output = setup.run(&[args, &["--config", &file]].concat());
        let text = output.out + &output.err;
        assert!(text.contains(&format!(" --config {file}`")), "{text}");
    };
    assert_repeated(&["user", "list"]);
    assert_repeated(&["status"]);
    let _node = ready(setup.spawn_with(&["serve"]));
    assert_repeated(&["app", "remove", "unknown"]);
    assert_repeated(&["app", "add", "shop", "--prefix", "shop:"]);
}
