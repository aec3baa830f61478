//! Random: whatever happens in a directory, and whichever node leads, the accounts follow it.
//!
//! After every sync, each leaver's account is disabled, or it may wait and `status` names it.
//! A second server lags by some rounds, and never gives anybody access.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_control::UserRequest;
use sojourn_control::protocol::AccountView;

use super::*;
use crate::fixtures::ldap::server::{BASE, Data, Entry, Fault, TestDirectory, group_dn};
use crate::fixtures::ldap::{assert_has, connect, sync, table, try_sync};
use crate::fixtures::seeded_rng::SeededRng;
use crate::fixtures::settings::status;
use crate::harness::TestCluster;

const ROUNDS: usize = 60;
/// Few, so that names are used again.
const NAMES: u64 = 14;
const GROUPS: u64 = 4;
/// Their accounts are older than the directory, and stay local.
const ADMINS: [&str; 3] = ["root0", "root1", "root2"];
/// How 389 Directory Server, OpenLDAP, Unix, FreeIPA and Active Directory disable a user.
const MARKS: [(&str, &str); 7] = [
    ("nsaccountlock", "TRUE"),
    ("pwdaccountlockedtime", "000001010000Z"),
    ("pwdendtime", "20010101000000Z"),
    ("shadowexpire", "1"),
    ("krbprincipalexpiration", "20010101000000Z"),
    ("useraccountcontrol", "514"),
    ("accountexpires", "132000000000000000"),
];

fn is_marked(entry: &Entry) -> bool {
    MARKS.iter().any(|(name, _)| entry.contains_key(name))
}

/// The last name tells the test whose account it sees.
fn add_person(data: &mut Data, name: &str) -> String {
    let id = data.add(name);
    data.set(name, "sn", &id);
    id
}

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
    match rng.below(7) {
        0 | 1 if !has_name => drop(add_person(data, &name)),
        5 | 6 => {
            let entry = data.entries.get_mut(&chosen).expect("find the entry");
            if is_marked(entry) {
                entry.retain(|name, _| MARKS.iter().all(|mark| mark.0 != *name));
            } else {
                let (name, value) = MARKS[rng.below(MARKS.len() as u64) as usize];
                entry.insert(name, vec![value.to_owned()]);
            }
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
    match node.ask(UserRequest::list_all(None)).await {
        Ok(ControlResponse::Users { users, .. }) => users,
        other => panic!("the node did not list its accounts: {other:?}"),
    }
}

/// `owners` has the entry that each account belonged to when it was first seen.
fn check_accounts(data: &Data, accounts: &[AccountView], owners: &mut BTreeMap<String, String>) {
    let mut people = list_people(data);
    people.retain(|_, dn| !is_marked(&data.entries[dn.as_str()]));
    let is_taken = |email: &str| accounts.iter().any(|it| it.email == email);
    for account in accounts.iter().filter(|it| !it.admin) {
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

/// Syncs without a confirmation. `admins` has the ID of each admin's entry. Returns whether anything is held.
async fn sync_and_check_leavers(
    node: &TestNode,
    directory: &TestDirectory,
    admins: &BTreeMap<String, String>,
) -> bool {
    let mut before = list_accounts(node).await;
    before.retain(|it| !it.disabled && !it.admin);
    let report = sync(node).await;
    let after = list_accounts(node).await;
    let status = status(node).await;
    let data = directory.data();
    let people = list_people(&data);
    let missing = before
        .iter()
        .filter(|it| !people.contains_key(&it.profile.last_name))
        .count();
    let finds_nobody = people.values().all(|dn| is_marked(&data.entries[dn]));
    let lacks_most = finds_nobody || missing > 1 && missing * 2 > before.len();
    for account in after
        .iter()
        .filter(|it| before.iter().any(|old| old.id == it.id))
    {
        if let Some(dn) = people.get(&account.profile.last_name) {
            assert_eq!(
                account.disabled,
                is_marked(&data.entries[dn]),
                "{account:?}"
            );
        } else if account.disabled {
            assert!(!lacks_most, "{account:?}");
        } else {
            assert!(lacks_most || missing > 5, "{account:?}");
            assert_has(&status, &[&format!("disable {}", account.email)]);
        }
    }
    for (email, id) in admins {
        let has_left = people.get(id).is_none_or(|dn| is_marked(&data.entries[dn]));
        let local = report.local_accounts.iter().find(|it| it.email == *email);
        assert_eq!(
            local.expect("find the admin").details.contains("gone"),
            has_left,
            "{email}"
        );
        assert_has(&status, &[email]);
    }
    report.hold.is_some()
}

/// The email address and each group of the enabled accounts, after the account's id.
async fn list_access(node: &TestNode) -> BTreeSet<String> {
    let accounts = list_accounts(node).await;
    let mut access = BTreeSet::new();
    for account in accounts.iter().filter(|account| !account.disabled) {
        let names = account.groups.iter().chain([&account.email]);
        access.extend(names.map(|name| format!("{} {name}", account.id)));
    }
    access
}

/// Syncs with the replica while the first server is down, and then with both up. Returns whether the replica
/// has tried to let somebody in.
async fn fail_over(node: &TestNode, first: &TestDirectory, replica: &TestDirectory) -> bool {
    let local = sync(node).await.local_accounts;
    let before = list_access(node).await;
    first.data().is_down = true;
    replica.data().is_down = false;
    let report = sync(node).await;
    assert_eq!(report.server, replica.url);
    assert!(list_access(node).await.is_subset(&before));
    sync_completely(node).await;
    assert!(list_access(node).await.is_subset(&before));
    for leaver in local
        .iter()
        .filter(|account| account.details.contains("gone"))
    {
        assert!(report.local_accounts.contains(leaver), "{leaver:?}");
    }
    first.data().is_down = false;
    assert_eq!(sync(node).await.server, first.url);
    replica.data().is_down = true;
    sync_completely(node).await;
    report
        .hold
        .is_some_and(|hold| hold.message.contains("first server"))
}

async fn sync_completely(node: &TestNode) {
    let report = try_sync(node, true).await.expect("sync");
    assert_eq!(report.postponed, 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn accounts_converge_to_a_changing_directory() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let cluster = TestCluster::start(3).await;
    let directory = TestDirectory::with(&[]).await;
    let mut admins = BTreeMap::new();
    for name in ADMINS {
        let email = format!("{name}@example.com");
        cluster.nodes[0].add_account(&email).await;
        cluster.nodes[0].done(&["user", "admin", &email]).await;
        admins.insert(email, add_person(&mut directory.data(), name));
    }
    for number in 0..NAMES {
        add_person(&mut directory.data(), &format!("u{number}"));
    }
    let mut holds = 0;
    let replica = TestDirectory::with(&[]).await;
    replica.data().is_down = true;
    let mut replica_holds = 0;
    connect(&cluster.nodes[0], &table(&[&directory.url, &replica.url])).await;
    let mut owners = BTreeMap::new();
    for round in 0..ROUNDS {
        let node = &cluster.nodes[rng.below(3) as usize];
        if round % 4 == 0 {
            replica.data().entries = directory.data().entries.clone();
        }
        let everybody = list_people(&directory.data()).into_values().collect();
        match round % 6 {
            0 => directory.data().set_group("g0", everybody),
            1 => directory.data().set_group("g0", Vec::new()),
            2 => {
                // `bind_dn` loses the right to read most entries
                let all = directory.data().entries.clone();
                directory.data().entries.retain(|_, _| rng.below(4) == 0);
                holds += usize::from(sync_and_check_leavers(node, &directory, &admins).await);
                directory.data().entries = all;
            }
            _ => {}
        }
        let before = list_accounts(node).await;
        let fault = [Fault::Disconnect, Fault::Code(4), Fault::Code(51)][rng.below(3) as usize];
        for _ in 0..=rng.below(4) {
            change_directory(&mut directory.data(), &mut rng);
        }
        directory.data().fault = Some((rng.below(8) as usize, fault));
        if try_sync(node, round % 2 == 0).await.is_err() {
            assert_eq!(list_accounts(node).await, before);
        }
        directory.data().fault = None;
        holds += usize::from(sync_and_check_leavers(node, &directory, &admins).await);
        if round % 10 == 4 {
            change_directory(&mut directory.data(), &mut rng);
            tokio::join!(sync(&cluster.nodes[0]), sync(&cluster.nodes[1]));
        }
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
        if round % 2 == 1 {
            replica_holds += usize::from(fail_over(node, &directory, &replica).await);
        }
    }
    assert!(holds > 0 && replica_holds > 0);
    assert!(owners.len() > 5, "{owners:?}");
}
