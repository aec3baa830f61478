//! Outages: real nodes, and an app that keeps a copy of the accounts, are killed while these change.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use reqwest::Method;
use serde_json::Value;
use sojourn_base::clock::tick_timer::TickTimer;

use crate::fixtures::clients::{installed, scripts};
use crate::fixtures::ldap::server::{TestDirectory, dn_of};
use crate::fixtures::processes::{free_address, place};
use crate::fixtures::seeded_rng::SeededRng;
use crate::fixtures::webhooks::receiver::TestReceiver;
use crate::harness::program::NodeSetup;
use crate::harness::{TestBrowser, body};
use crate::kit::cluster::{leads, together, votes};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::ldap::responses::peak_mib;

const ROUNDS: u64 = 150;
/// Longer than two of the longest pauses.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(400);

fn setup() -> NodeSetup {
    place().with("SOJOURN_PROXY_NETWORKS", "127.0.0.1")
}

fn add_shop(node: &NodeSetup, url: &str) -> Value {
    node.json(&["app", "add", "shop", "--users", "read", "--webhook", url])
}

fn queue(node: &NodeSetup) -> Value {
    node.json(&["app", "show", "shop"])["webhook"].take()
}

/// Returns whether the command has succeeded. Many name an account that does not exist.
fn change_accounts(node: &NodeSetup, directory: &TestDirectory, rng: &mut SeededRng) -> bool {
    let email = format!("u{}@example.com", rng.below(40));
    let word = format!("w{}", rng.below(1_000));
    let output = match rng.below(8) {
        0 => node.run(&["user", "delete", &email, "--yes"]),
        1 => node.run(&["user", "disable", &email]),
        2 => node.run(&["user", "groups", &email, &word]),
        3 => node.run(&["user", "set", &email, "--first-name", &word]),
        4 | 5 => {
            let first = rng.below(30);
            let known = (first..first + 10).map(|n| format!("u{n}@example.com\n"));
            let new = (0..30).map(|n| format!("{word}-{n}@example.com\n"));
            let file = format!("email\n{}", String::from_iter(known.chain(new)));
            node.run_with(&["user", "import", "-"], file.as_bytes())
        }
        _ => {
            let name = format!("l{}", rng.below(8));
            let mut data = directory.data();
            if !data.entries.contains_key(&dn_of(&name)) {
                data.add(&name);
            }
            data.set(&name, "sn", &word);
            data.set(&name, "nsaccountlock", &(rng.below(3) == 0).to_string());
            data.set_group("staff", vec![dn_of(&name)]);
            drop(data);
            node.run(&["ldap", "sync", "--confirm"])
        }
    };
    output.status == 0
}

async fn list_users(browser: &TestBrowser, secret: &str) -> BTreeMap<String, Value> {
    let mut users = BTreeMap::new();
    let mut next = Some(String::new());
    while let Some(after) = next {
        let request = browser.request(Method::GET, &format!("/api/v1/users?after={after}"));
        let response = request.basic_auth("shop", Some(secret)).send().await;
        let page = body(response.expect("list the users")).await;
        for user in page["users"].as_array().expect("find the users") {
            users.insert(
                user["id"].as_str().expect("read the id").to_owned(),
                user.clone(),
            );
        }
        next = page["next"].as_str().map(str::to_owned);
    }
    users
}

fn read_copy(folder: &Path) -> BTreeMap<String, Value> {
    let mut users = BTreeMap::new();
    for entry in std::fs::read_dir(folder).expect("list the copy") {
        let entry = entry.expect("read an entry");
        let json = std::fs::read(entry.path()).expect("read a user");
        let id = entry.file_name().to_string_lossy().into_owned();
        users.insert(id, serde_json::from_slice(&json).expect("parse a user"));
    }
    users
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (tests/all)"]
async fn copy_equals_user_list_after_kills() {
    let (mut rng, seed) = SeededRng::seeded();
    let addresses = [(); 3].map(|()| free_address());
    let setups = addresses
        .each_ref()
        .map(|it| setup().with("SOJOURN_WEB_LISTEN", it));
    let mut nodes = together(&setups);
    let address = free_address();
    let added = add_shop(&setups[0], &format!("http://{address}/hook"));
    let secret = added["client_secret"].as_str().expect("find the secret");
    let copy = tempfile::tempdir().expect("create a directory");
    let mut command = Command::new(installed().join("venv/bin/python"));
    command.arg(scripts().join("webhook_receiver.py"));
    command.arg(&address).arg(copy.path()).args(&addresses);
    command.env("CLIENT_SECRET", secret);
    command.env(
        "WEBHOOK_SECRET",
        added["webhook_secret"].as_str().expect("find the secret"),
    );
    let mut start_app = || Process::killed_on_drop(command.spawn().expect("start the app"));
    let mut app = Some(start_app());

    let directory = TestDirectory::with(&["ada"]).await;
    let file = setups[0].file("directory.toml").display().to_string();
    std::fs::write(&file, crate::fixtures::ldap::table(&[&directory.url])).expect("write the file");
    setups[0].done(&["settings", "apply", &file]);
    // the library must find its signature among two
    setups[0].done(&["app", "rotate", "shop", "--webhook"]);

    let mut changes = 0;
    for _ in 0..ROUNDS {
        let node = &setups[rng.below(3) as usize];
        changes += u64::from(change_accounts(node, &directory, &mut rng));
        // so that kills hit different steps of a batch
        tokio::time::sleep(Duration::from_millis(rng.below(500))).await;
        match rng.below(12) {
            0 => {
                let leader = setups.iter().position(leads).unwrap_or(0);
                nodes.remove(leader).kill();
                change_accounts(&setups[(leader + 1) % 3], &directory, &mut rng);
                nodes.insert(leader, setups[leader].start());
                until("the killed node votes again", || votes(&setups[leader], 3));
            }
            1 => app = None,
            2..=5 if app.is_none() => app = Some(start_app()),
            _ => {}
        }
    }
    assert!(changes > ROUNDS / 2, "seed {seed}: only {changes} changes");

    let _app = app.unwrap_or_else(start_app);
    // afterwards, the leader's own sync changes nothing
    until("a sync completes", || {
        setups[0].run(&["ldap", "sync", "--confirm"]).status == 0
    });
    let started = TickTimer::start();
    while queue(&setups[0])["waiting"] != 0 {
        assert!(
            started.elapsed() < DRAIN_TIMEOUT,
            "seed {seed}: {}",
            queue(&setups[0])
        );
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let users = list_users(&nodes[0].visitor(), secret).await;
    assert_eq!(read_copy(copy.path()), users, "seed {seed}");
    for node in &setups {
        assert_eq!(queue(node)["waiting"], 0, "seed {seed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow, and runs with the real clients (tests/all)"]
async fn large_import_queues_on_disk() {
    let shop = TestReceiver::start(Some(503)).await;
    let rows = (0..100_000).map(|n| format!("u{n}@example.com\n"));
    let file = format!("email\n{}", String::from_iter(rows));
    let import = |node: &NodeSetup| {
        let output = node.run_with(&["user", "import", "-"], file.as_bytes());
        assert_eq!(output.status, 0, "{}", output.err);
    };
    let plain = setup();
    let process = plain.start();
    import(&plain);
    let usual_mib = peak_mib(&process);
    process.kill();

    let node = setup();
    let process = node.start();
    add_shop(&node, &shop.url);
    import(&node);
    until("the app has failed", || queue(&node)["last_error"] != "");
    let mib = peak_mib(&process);
    assert!(mib < usual_mib + 24, "{mib} MiB instead of {usual_mib}");
    assert!(shop.count() < 30, "an app that is down gets pauses");
    process.kill();
    let _process = node.start();
    assert_eq!(queue(&node)["waiting"], 100_000);
}
