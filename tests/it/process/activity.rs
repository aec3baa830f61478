//! Activity: every change has its event, and every event its change, while leaders are killed.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use serde_json::Value;
use sojourn_control::protocol::UserAddRequest;
use sojourn_control::{ControlClient, ControlResponse, UserRequest};

use crate::fixtures::processes::{place, three};
use crate::harness::program::NodeSetup;
use crate::kit::cluster::{leads, votes};
use crate::kit::wait::until;

const KILLS: usize = 3;
/// Accounts that are added before each kill.
const ACCOUNTS_PER_KILL: usize = 60;

/// Returns whether the node has acknowledged the account.
fn add_account(setup: &NodeSetup, email: String) -> bool {
    let request = UserRequest::Add(UserAddRequest {
        email,
        ..UserAddRequest::default()
    });
    let client = ControlClient::connect(&setup.data());
    client
        .and_then(|mut client| client.call::<ControlResponse>(request))
        .is_ok()
}

fn list_texts(list: &Value, pointer: &str) -> Vec<String> {
    let items = list.as_array().expect("read the list").iter();
    items
        .filter_map(|item| Some(item.pointer(pointer)?.as_str()?.to_owned()))
        .collect()
}

#[test]
#[ignore = "is slow (tests/all)"]
fn changes_and_events_match_after_killed_leaders() {
    let (setups, mut programs) = three();
    let acknowledged = AtomicUsize::new(0);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|threads| {
        for (writer, setup) in setups.iter().cycle().take(6).enumerate() {
            let numbers = (0..100_000).take_while(|_| !is_over.load(Ordering::Relaxed));
            let acknowledged = &acknowledged;
            threads.spawn(move || {
                for number in numbers {
                    if add_account(setup, format!("{writer}-{number}@example.com")) {
                        acknowledged.fetch_add(1, Ordering::Relaxed);
                    } else {
                        std::thread::sleep(std::time::Duration::from_millis(10));
                    }
                }
            });
        }
        for _ in 0..KILLS {
            let aim = acknowledged.load(Ordering::Relaxed) + ACCOUNTS_PER_KILL;
            until("accounts are added", || {
                acknowledged.load(Ordering::Relaxed) >= aim
            });
            let leader = setups.iter().position(leads).unwrap_or(0);
            programs.remove(leader).kill();
            programs.insert(leader, setups[leader].start());
            until("all nodes vote", || votes(&setups[leader], 3));
        }
        is_over.store(true, Ordering::Relaxed);
    });
    let accounts = BTreeSet::from_iter(list_texts(&setups[0].json(&["user", "list"]), "/email"));
    assert!(accounts.len() >= acknowledged.into_inner());
    let events = setups
        .each_ref()
        .map(|setup| setup.json(&["activity", "--action", "user.added"]));
    assert!(events.iter().all(|of_node| *of_node == events[0]));
    let mut recorded = list_texts(&events[0], "/user/name");
    recorded.sort();
    assert_eq!(recorded, Vec::from_iter(accounts));
}

#[test]
fn follower_prints_earlier_and_new_events_as_lines() {
    let setup = place();
    let node = setup.start();
    assert!(add_account(&setup, "ada@example.com".into()));
    let mut command = setup.command(&[
        "activity",
        "--action",
        "user.added",
        "--after",
        "0",
        "--follow",
        "--json",
    ]);
    let mut follower = command
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("start the command");
    let mut lines = BufReader::new(follower.stdout.take().expect("take the output")).lines();
    let mut next_name = || {
        let line = lines.next().expect("get a line").expect("read the line");
        serde_json::from_str::<Value>(&line).expect("parse the line")["user"]["name"].take()
    };
    assert_eq!(next_name(), "ada@example.com");
    assert!(add_account(&setup, "bob@example.com".into()));
    assert_eq!(next_name(), "bob@example.com");
    node.stop();
    assert_eq!(
        follower.wait().expect("wait for the command").code(),
        Some(1)
    );
}
