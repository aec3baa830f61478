//! Readiness: what a node answers while it starts, waits for others, and stops.
//!
//! Each test starts the real program.

use std::net::TcpStream;
use std::os::unix::net::UnixDatagram;
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use rustix::process::Signal;

use crate::fixtures::processes::{free_address, place, three};
use crate::harness::TestBrowser;
use crate::harness::program::{NodeSetup, PATIENCE};
use crate::kit::cluster::votes;
use crate::kit::node::ready;
use crate::kit::wait::until;

#[test]
#[ignore = "is slow (.ci/run)"]
fn nodes_of_a_stopped_cluster_start_in_any_order() {
    let (setups, programs) = three();
    for program in programs.into_iter().rev() {
        assert_eq!(program.stop(), Some(0));
    }
    let first = setups[2].spawn();
    until("the first node is alive", || {
        setups[2].run(&["healthcheck", "--alive"]).status == 0
    });
    let waiting = setups[2].run(&["healthcheck"]);
    assert!(
        waiting.status == 1 && waiting.err.starts_with("error: not ready: "),
        "{}",
        waiting.err
    );
    // its exit status may say that the majority is missing
    let members = setups[2].run(&["cluster", "status", "--json"]).out;
    assert_eq!(members.matches("\"role\"").count(), 3, "{members}");
    let others = [setups[1].spawn(), setups[0].spawn()];
    let running: Vec<_> = [first].into_iter().chain(others).map(ready).collect();
    for setup in &setups {
        until("the node is ready", || {
            setup.run(&["healthcheck"]).status == 0
        });
    }
    drop(running);
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn member_starts_without_its_used_token() {
    let setups = [place(), place()];
    let first = setups[0].start();
    let token = setups[0].done(&["cluster", "token"]).trim().to_owned();
    let file = setups[1].file("token");
    let path = file.to_str().expect("get the path as UTF-8").to_owned();
    let join = ["serve", "--join-file", &path];
    let refused = setups[1]
        .spawn_with(&join)
        .ready()
        .err()
        .expect("start without a token");
    assert!(
        refused.status == Some(1) && refused.log.contains("cannot read"),
        "{}",
        refused.log
    );
    std::fs::write(&file, &token).expect("write the token");
    assert_eq!(ready(setups[1].spawn_with(&join)).stop(), Some(0));
    std::fs::write(&file, "").expect("empty the file");
    assert_eq!(ready(setups[1].spawn_with(&join)).stop(), Some(0));
    std::fs::remove_file(&file).expect("remove the file");
    assert_eq!(ready(setups[1].spawn_with(&join)).stop(), Some(0));
    assert_eq!(
        ready(setups[1].spawn_with(&["serve", "--join", ""])).stop(),
        Some(0)
    );
    assert_eq!(first.stop(), Some(0));
}

#[test]
fn node_without_its_disk_founds_no_cluster() {
    let setups = [place(), place()];
    let _first = setups[0].start();
    let token = setups[0].done(&["cluster", "token"]).trim().to_owned();
    assert_eq!(
        ready(setups[1].spawn_with(&["serve", "--join", &token])).stop(),
        Some(0)
    );
    let elsewhere = setups[1].file("not-mounted");
    std::fs::rename(setups[1].data(), &elsewhere).expect("move the data");
    for _ in 0..2 {
        // also after a restart by a supervisor
        let refused = setups[1].refused();
        assert_eq!(refused.status, Some(1), "{}", refused.log);
        assert!(
            refused
                .log
                .contains("expects one of its nodes at this address"),
            "{}",
            refused.log
        );
        assert!(
            refused.log.contains("hint: mount the disk"),
            "{}",
            refused.log
        );
    }
    std::fs::remove_dir_all(setups[1].data()).expect("remove the empty directory");
    std::fs::rename(&elsewhere, setups[1].data()).expect("move the data back");
    let _second = setups[1].start();
    until("both nodes vote", || votes(&setups[0], 2));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn stopping_node_serves_until_the_balancer_knows() {
    let setups = [place(), place()];
    let first = setups[0].start();
    let token = setups[0].done(&["cluster", "token"]).trim().to_owned();
    let second = ready(setups[1].spawn_with(&["serve", "--join", &token]));
    let mut balancer = TestBrowser::at(&second.url);
    let interval = Duration::from_millis(500);
    // the node waits twice the longest interval that it has seen, so a late request below is in time
    balancer.get("/readyz").await;
    balancer.get("/login").await;
    tokio::time::sleep(3 * interval).await;
    balancer.get("/readyz").await;
    second.signal(Signal::TERM);
    let mut refusals = 0;
    let signaled = Instant::now();
    while let Ok(answer) = balancer
        .request(reqwest::Method::GET, "/readyz")
        .send()
        .await
    {
        refusals += usize::from(answer.status() == StatusCode::SERVICE_UNAVAILABLE);
        assert!(signaled.elapsed() < PATIENCE, "the node does not stop");
        if refusals < 3 {
            assert_eq!(
                balancer.get("/login").await.status(),
                StatusCode::OK,
                "it stopped after {refusals} refusals"
            );
        }
        tokio::time::sleep(interval).await;
    }
    assert!(refusals >= 3, "the balancer saw only {refusals} refusals");
    drop(first);
}

#[test]
fn service_manager_learns_how_the_node_is() {
    let dir = tempfile::tempdir().expect("create a directory");
    let path = dir.path().join("notify");
    let manager = UnixDatagram::bind(&path).expect("bind the socket");
    manager
        .set_read_timeout(Some(PATIENCE))
        .expect("set the timeout");
    let wait_for = |expected: &str| {
        let mut message = [0; 1_024];
        loop {
            let length = match manager.recv(&mut message) {
                Ok(length) => length,
                // a pause of this process interrupts a socket that has a timeout
                Err(e) if e.kind() == std::io::ErrorKind::Interrupted => continue,
                Err(e) => panic!("{expected}: {e}"),
            };
            if String::from_utf8_lossy(&message[..length])
                .lines()
                .any(|line| line.starts_with(expected))
            {
                return;
            }
        }
    };
    let setup = NodeSetup::new().with(
        "NOTIFY_SOCKET",
        path.to_str().expect("get the path as UTF-8"),
    );
    let address = free_address();
    let setup = setup
        .with("WATCHDOG_USEC", "200000")
        .with("SOJOURN_WEB_LISTEN", &address);
    let node = setup.spawn();
    wait_for("READY=1");
    assert!(
        TcpStream::connect(&address).is_ok(),
        "services that start after the node find a closed port"
    );
    let node = ready(node);
    wait_for("WATCHDOG=1");
    wait_for("WATCHDOG=1");
    node.signal(Signal::TERM);
    wait_for("STOPPING=1");
}

#[test]
fn only_signals_to_stop_end_a_node() {
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_WEB_LISTEN", &address);
    let mut node = setup.start();
    for (signal, name) in [
        (Signal::HUP, "SIGHUP"),
        (Signal::USR1, "SIGUSR1"),
        (Signal::USR2, "SIGUSR2"),
    ] {
        node.signal(signal);
        until("the signal is logged", || node.log().contains(name));
    }
    assert_eq!(setup.run(&["healthcheck"]).status, 0);
    node.signal(Signal::QUIT);
    assert_eq!(node.wait().code(), Some(0), "{}", node.log());
}
