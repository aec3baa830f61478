//! Random: whatever happens in a directory, and whichever node leads, the accounts follow it.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_control::UserRequest;
use sojourn_control::protocol::AccountView;

use super::server::{Data, Fault, group_dn};
use super::*;
use crate::harness::TestCluster;
use crate::process::seeded_rng::SeededRng;

const ROUNDS: usize = 60;
/// Few, so that names are used again.
const NAMES: u64 = 14;
const GROUPS: u64 = 4;

/// The stable ID and the DN of each person.
fn list_people(data: &Data) -> BTreeMap<String, String> {
    let entries = data.entries.iter();
    let people =
        entries.filter_map(|(dn, entry)| Some((entry.get("entryuuid")?[0].clone(), dn.clone())));
    people.collect()
}

fn change_directory(data: &mut Data, rng: &mut SeededRng) {
    let name = format!("u{}", rng.below(NAMES));
    let people: Vec<String> = list_people(data).into_values().collect();
    let has_name = people
        .iter()
        .any(|dn| dn.starts_with(&format!("uid={name},")));
    let chosen = people[rng.below(people.len() as u64) as usize].clone();
    match rng.below(5) {
        0 | 1 if !has_name => {
            // the last name tells the test whose account it sees
            let id = data.add(&name);
            data.set(&name, "sn", &id);
        }
        2 if people.len() > 2 => drop(data.entries.remove(&chosen)),
        3 => {
            let mut entry = data.entries.remove(&chosen).expect("find the entry");
            if !has_name {
                entry.insert("mail", vec![format!("{name}@example.com")]);
                entry.insert("uid", vec![name]);
            }
            let dn = format!("uid={},ou=unit{},{BASE}", entry["uid"][0], rng.below(3));
            data.entries.insert(dn, entry);
        }
        _ => {
            let groups = (0..GROUPS).map(|n| group_dn(&format!("g{n}")));
            let members = people.into_iter().chain(groups);
            let members = members.filter(|_| rng.below(3) == 0).collect();
            data.set_group(&format!("g{}", rng.below(GROUPS)), members);
        }
    }
}

/// The groups of an entry, by repeating until no more are found.
fn find_groups(data: &Data, dn: &str) -> Vec<String> {
    let mut dns = BTreeSet::from([dn]);
    let mut names = BTreeSet::new();
    for _ in 0..GROUPS {
        for (group, entry) in &data.entries {
            if entry
                .get("member")
                .is_some_and(|all| all.iter().any(|it| dns.contains(it.as_str())))
            {
                dns.insert(group);
                names.insert(format!("corp:{}", entry["cn"][0]));
            }
        }
    }
    names.into_iter().collect()
}

async fn list_accounts(node: &TestNode) -> Vec<AccountView> {
    match node.ask(UserRequest::List { after: None }).await {
        Ok(ControlResponse::Users { users, .. }) => users,
        other => panic!("the node did not list its accounts: {other:?}"),
    }
}

/// `owners` has the entry that each account belonged to when it was first seen.
fn check_accounts(data: &Data, accounts: &[AccountView], owners: &mut BTreeMap<String, String>) {
    let mut people = list_people(data);
    let is_taken = |email: &str| accounts.iter().any(|it| it.email == email);
    for account in accounts {
        let id = &account.profile.last_name;
        assert_eq!(
            owners
                .entry(account.id.clone())
                .or_insert_with(|| id.clone()),
            id
        );
        let dn = people.remove(id);
        assert_eq!(account.disabled, dn.is_none(), "{account:?}");
        if let Some(dn) = dn {
            assert_eq!(account.groups, find_groups(data, &dn), "{account:?}");
            assert!(is_taken(&data.entries[&dn]["mail"][0]), "{account:?}");
        }
    }
    // only another account's email address keeps a person out
    for dn in people.values() {
        assert!(is_taken(&data.entries[dn]["mail"][0]), "{dn}");
    }
}

async fn sync_completely(node: &TestNode) {
    let report = try_sync(node, true).await.expect("sync");
    assert_eq!(report.postponed, 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn accounts_converge_to_a_changing_directory() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let cluster = TestCluster::start(3).await;
    let directory = TestDirectory::with(&[]).await;
    let id = directory.data().add("first");
    directory.data().set("first", "sn", &id);
    connect(&cluster.nodes[0], &table(&[&directory.url])).await;
    let mut owners = BTreeMap::new();
    for round in 0..ROUNDS {
        let node = &cluster.nodes[rng.below(3) as usize];
        let before = list_accounts(node).await;
        let fault = [Fault::Disconnect, Fault::Code(4), Fault::Code(51)][rng.below(3) as usize];
        for _ in 0..=rng.below(4) {
            change_directory(&mut directory.data(), &mut rng);
        }
        directory.data().fault = Some((rng.below(8) as usize, fault));
        if try_sync(node, true).await.is_err() {
            assert_eq!(list_accounts(node).await, before);
        }
        directory.data().fault = None;
        if round % 10 == 9 {
            let count = directory.data().binds.len();
            let next = &cluster.nodes[(cluster.leader().await + 1) % 3];
            node.done(&["cluster", "transfer", &next.id().await.to_string()])
                .await;
            cluster.run_job(Job::LdapSync).await;
            assert!(directory.data().binds.len() > count);
            sync_completely(next).await;
        }
        sync_completely(node).await;
        let accounts = list_accounts(node).await;
        check_accounts(&directory.data(), &accounts, &mut owners);
        assert_eq!(sync(node).await.changes, []);
        for account in accounts
            .iter()
            .filter(|it| it.disabled && rng.below(2) == 0)
        {
            let email = account.email.clone();
            node.ask(UserRequest::Delete { email })
                .await
                .expect("delete the account");
        }
    }
    assert!(owners.len() > 5, "{owners:?}");
}
