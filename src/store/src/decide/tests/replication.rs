//! Replication: the same records give the same state, whether a node applies them one by one, in
//! batches, after a restart, or on top of a snapshot that was taken meanwhile.

use std::path::Path;

use proptest::prelude::*;
use proptest::sample::Index;
use tempfile::TempDir;

use super::histories::{HistoryStep, any_step, encoded_entries};
use super::*;
use crate::state::codec::{self, Framed};
use crate::state::format::{ClusterFormat, NEWEST};
use crate::state::{
    Factor, FactorKind, LinkUse, NEVER, NewUser, Profile, ProviderAccount, Record, State,
    UserChange, UserOutcome, snapshot,
};

type LogRecords = Vec<(u64, Record)>;
type Answers = Vec<Vec<Option<UserOutcome>>>;

#[derive(Debug, Clone)]
enum AnyUserChange {
    Add {
        id: u8,
        email: u8,
    },
    SetPassword {
        id: u8,
        hash: u8,
        only_if: Option<u8>,
    },
    SetDisabled {
        id: u8,
        disabled: bool,
    },
    SetNames {
        id: u8,
        name: u8,
    },
    Delete {
        id: u8,
    },
    AddLink {
        id: Option<u8>,
        link: u8,
    },
    SpendLink {
        id: u8,
        link: u8,
    },
    SpendAdminLink {
        id: u8,
        link: u8,
    },
    AddPasskey {
        id: u8,
        passkey: u8,
    },
    MoveToAddress {
        id: u8,
        email: u8,
    },
    AddLinked {
        id: u8,
        subject: u8,
    },
    LinkProvider {
        id: u8,
        subject: u8,
    },
    UnlinkProvider {
        id: u8,
        subject: u8,
    },
    UnlinkAllProviders {
        id: u8,
    },
    SetProviderGroups {
        id: u8,
        count: u8,
    },
}

fn any_user_change() -> impl Strategy<Value = AnyUserChange> {
    let n = || 0..4u8;
    prop_oneof![
        4 => (n(), n()).prop_map(|(id, email)| AnyUserChange::Add { id, email }),
        2 => (n(), n(), prop::option::of(n()))
            .prop_map(|(id, hash, only_if)| AnyUserChange::SetPassword { id, hash, only_if }),
        1 => (n(), any::<bool>()).prop_map(|(id, disabled)| AnyUserChange::SetDisabled { id, disabled }),
        1 => (n(), n()).prop_map(|(id, name)| AnyUserChange::SetNames { id, name }),
        1 => n().prop_map(|id| AnyUserChange::Delete { id }),
        2 => (prop::option::of(n()), n()).prop_map(|(id, link)| AnyUserChange::AddLink { id, link }),
        1 => (n(), n()).prop_map(|(id, link)| AnyUserChange::SpendLink { id, link }),
        1 => (n(), n()).prop_map(|(id, link)| AnyUserChange::SpendAdminLink { id, link }),
        2 => (n(), n()).prop_map(|(id, passkey)| AnyUserChange::AddPasskey { id, passkey }),
        2 => (n(), n()).prop_map(|(id, email)| AnyUserChange::MoveToAddress { id, email }),
        2 => (n(), n()).prop_map(|(id, subject)| AnyUserChange::AddLinked { id, subject }),
        2 => (n(), n()).prop_map(|(id, subject)| AnyUserChange::LinkProvider { id, subject }),
        1 => (n(), n()).prop_map(|(id, subject)| AnyUserChange::UnlinkProvider { id, subject }),
        1 => n().prop_map(|id| AnyUserChange::UnlinkAllProviders { id }),
        1 => (n(), n()).prop_map(|(id, count)| AnyUserChange::SetProviderGroups { id, count }),
    ]
}

fn new_user(id: u8, email: u8) -> NewUser {
    let email = format!("{email}@example.com");
    let password_hash = format!("hash{id}");
    NewUser {
        email,
        password_hash,
        ..crate::state::tests::new_user(&format!("user{id}"))
    }
}

fn provider_account(id: u8, subject: u8, now: Millis) -> ProviderAccount {
    ProviderAccount {
        provider: "corp".into(),
        issuer: "https://id.example.com".into(),
        subject: subject.to_string(),
        user: format!("user{id}"),
        email: String::new(),
        linked_at: now,
        last_used: None,
    }
}

impl AnyUserChange {
    fn to_change(&self, now: Millis) -> UserChange {
        let user = |id: &u8| format!("user{id}");
        let hash = |n: &u8| format!("hash{n}");
        match self {
            Self::Add { id, email } => UserChange::Add(new_user(*id, *email)),
            Self::SetPassword {
                id,
                hash: new,
                only_if,
            } => UserChange::SetPassword {
                user: user(id),
                hash: hash(new),
                only_if: only_if.as_ref().map(hash),
            },
            Self::SetDisabled { id, disabled } => UserChange::SetDisabled {
                user: user(id),
                disabled: *disabled,
            },
            Self::SetNames { id, name } => UserChange::SetNames {
                user: user(id),
                profile: Profile::with_names(format!("name{name}"), ""),
            },
            Self::Delete { id } => UserChange::Delete { user: user(id) },
            Self::AddLink { id, link } => UserChange::AddLink {
                digest: [*link; 32],
                usage: id
                    .as_ref()
                    .map_or(LinkUse::FirstAdmin, |id| LinkUse::SetPassword(user(id))),
                expires_at: now + IDLE,
                now,
            },
            Self::SpendLink { id, link } => UserChange::SpendLink {
                digest: [*link; 32],
                user: user(id),
                hash: "spent".into(),
                now,
            },
            Self::SpendAdminLink { id, link } => {
                let user = NewUser {
                    admin: true,
                    ..new_user(*id, *id)
                };
                UserChange::SpendAdminLink {
                    digest: [*link; 32],
                    user,
                    now,
                }
            }
            Self::AddPasskey { id, passkey } => {
                let kind = FactorKind::Passkey {
                    credential_id: vec![*passkey],
                    algorithm: -7,
                    public_key: Vec::new(),
                    counter: 0,
                };
                let user = user(id);
                let id = format!("{id}-{passkey}");
                let name = String::new();
                let factor = Factor {
                    id,
                    user,
                    name,
                    created_at: now,
                    last_used: None,
                    confirmed: true,
                    is_optional: false,
                    recovery_codes_id: String::new(),
                    kind,
                };
                UserChange::AddFactor {
                    factor: Framed(factor),
                    max: 2,
                }
            }
            // removes the factors only if the address is free
            Self::MoveToAddress { id, email } => UserChange::Together(vec![
                UserChange::RemoveFactors {
                    user: user(id),
                    id: None,
                },
                UserChange::SetEmail {
                    user: user(id),
                    email: format!("{email}@example.com"),
                },
            ]),
            Self::AddLinked { id, subject } => UserChange::AddLinkedUser {
                user: Framed(new_user(*id, *id)),
                account: Framed(provider_account(*id, *subject, now)),
            },
            Self::LinkProvider { id, subject } => UserChange::LinkProvider {
                account: Framed(provider_account(*id, *subject, now)),
                max: 2,
            },
            Self::UnlinkProvider { id, subject } => {
                let ProviderAccount {
                    user,
                    issuer,
                    subject,
                    ..
                } = provider_account(*id, *subject, now);
                UserChange::UnlinkProvider {
                    user,
                    issuer,
                    subject,
                }
            }
            Self::UnlinkAllProviders { id } => UserChange::UnlinkAllProviders { user: user(id) },
            Self::SetProviderGroups { id, count } => {
                let groups = (0..*count).map(|n| n.to_string()).collect();
                UserChange::SetProviderGroups {
                    user: user(id),
                    provider: "corp".into(),
                    groups,
                    max: 2,
                }
            }
        }
    }
}

/// A state in its own directory.
struct TestReplica {
    state: State,
    dir: TempDir,
}

/// Opens the state of an upgraded cluster.
fn open_state(dir: &Path) -> State {
    let state = State::open(dir).expect("open the state");
    let format = codec::encode(&ClusterFormat {
        number: NEWEST,
        version: String::new(),
    });
    state
        .generation()
        .entries
        .put(&Key::setting("format"), &Entry::plain(&format, NEVER, 0), 0);
    store_session_rules(&state.generation().entries);
    state
}

impl TestReplica {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        Self {
            state: open_state(dir.path()),
            dir,
        }
    }

    fn apply(&self, records: &[(u64, Record)]) -> Answers {
        let records: Vec<(u64, &Record)> = records
            .iter()
            .map(|(index, record)| (*index, record))
            .collect();
        self.state.apply(&records).expect("apply the records")
    }

    /// Opens the same directory again, without entries.
    fn reopened(self) -> Self {
        let Self { state, dir } = self;
        drop(state);
        Self {
            state: open_state(dir.path()),
            dir,
        }
    }

    fn snapshot(&self, index: u64, stamp: Millis, path: &Path) {
        let head = snapshot::SnapshotHead {
            index,
            stamp,
            label: vec![7],
        };
        snapshot::write(&self.state.generation(), &head, path).expect("write the snapshot");
    }

    /// Everything that can be read at `now`, in a form that can be compared.
    fn readable_state(&self, now: Millis) -> impl PartialEq + std::fmt::Debug + use<> {
        let generation = self.state.generation();
        let entries = encoded_entries(
            generation
                .entries
                .iter()
                .filter(|(_, entry)| now < entry.deadline()),
        );
        let users = generation.users.list("", 1_000).expect("list the users");
        let links: Vec<_> = (0..4)
            .map(|n| {
                generation
                    .users
                    .find_link(&[n; 32], now)
                    .expect("find the link")
            })
            .collect();
        let sessions = ["user0", "user1"].map(|user| {
            let mut keys: Vec<_> = generation
                .entries
                .sessions_of_user(user, now)
                .into_iter()
                .map(|s| s.0)
                .collect();
            keys.sort();
            keys
        });
        let factors_of = |n: u8| {
            generation
                .users
                .factors_of(&format!("user{n}"))
                .expect("read the factors")
        };
        let accounts_of = |n: u8| {
            generation
                .users
                .provider_accounts_of(&format!("user{n}"))
                .expect("read the accounts")
        };
        let factors: Vec<_> = (0..4).map(|n| (factors_of(n), accounts_of(n))).collect();
        (
            entries,
            users,
            links,
            factors,
            sessions,
            generation.users.has_admin().expect("look for an admin"),
        )
    }
}

/// Decides a history on a new leader. Returns its log, its final state, and SQLite's answers.
fn decide_history(
    history: &[(HistoryStep, Option<AnyUserChange>)],
) -> (LogRecords, TestReplica, Answers) {
    let leader = TestReplica::new();
    let mut records = LogRecords::new();
    let mut answers = Vec::new();
    let mut now = NOW;
    for (step, user_change) in history {
        now += step.wait_ms;
        let epoch = |user: &str| leader.state.epoch(user, now);
        let mut ops = vec![step.op.to_op(epoch)];
        if let Some(user_change) = user_change {
            let end =
                matches!(user_change, AnyUserChange::Delete { .. }).then(|| EndUserSessions {
                    user: "user0".into(),
                    keep: None,
                });
            ops.push(Op::ChangeUser {
                change: user_change.to_change(now),
                end,
            });
        }
        let generation = leader.state.generation();
        let mut view = Overlay::new(&generation.entries, now);
        let changes = ops
            .iter()
            .map(|op| decide(&mut view, op).0)
            .filter(|change| !change.is_empty())
            .collect();
        // some log entries carry no record: changes of membership, and the first one of a term
        let index = records
            .last()
            .map_or(1, |(index, _)| index + 1 + (now as u64 % 2));
        let record = vec![(
            index,
            Record {
                stamp: now,
                changes,
            },
        )];
        answers.extend(leader.apply(&record));
        records.extend(record);
    }
    (records, leader, answers)
}

fn any_history() -> impl Strategy<Value = Vec<(HistoryStep, Option<AnyUserChange>)>> {
    prop::collection::vec((any_step(), prop::option::of(any_user_change())), 1..40)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn batched_records_give_the_same_state(history in any_history(), batch_size in 1..9usize) {
        let (records, leader, answers) = decide_history(&history);
        let follower = TestReplica::new();
        let outcomes: Vec<_> = records.chunks(batch_size).flat_map(|batch| follower.apply(batch)).collect();
        prop_assert_eq!(outcomes, answers, "SQLite must answer the same on every node");
        let now = follower.state.stamp();
        prop_assert_eq!(now, leader.state.stamp());
        prop_assert!(follower.readable_state(now) == leader.readable_state(now));
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn fuzzy_snapshot_and_later_records_are_complete(history in any_history(), cuts in any::<[Index; 2]>()) {
        let (records, leader, _) = decide_history(&history);
        // the file contains later changes than its label says, because writes went on meanwhile
        let [a, b] = cuts.map(|cut| cut.index(records.len() + 1));
        let label = a.min(b);
        let applied = a.max(b);
        let busy = TestReplica::new();
        busy.apply(&records[..applied]);
        let (index, stamp) = records[..label].last().map_or((0, 0), |(index, record)| (*index, record.stamp));
        let file = busy.dir.path().join("s.snapshot");
        busy.snapshot(index, stamp, &file);

        let fresh = TestReplica::new();
        let head = fresh.state.install(&file).expect("install the snapshot");
        prop_assert_eq!((head.index, fresh.state.stamp()), (index, stamp));
        fresh.apply(&records[label..]);
        let now = leader.state.stamp();
        prop_assert!(fresh.readable_state(now) == leader.readable_state(now), "label {}, applied {}", label, applied);

        // the same snapshot, loaded by a restarted node that has its users' database
        let restarted = busy.reopened();
        restarted.state.load(&file).expect("load the snapshot");
        restarted.apply(&records[label..]);
        let is_equal = restarted.readable_state(now) == leader.readable_state(now);
        prop_assert!(is_equal, "label {}, applied {}", label, applied);
    }

    #[test]
    fn restarted_node_replays_the_log(history in any_history(), stop in any::<Index>()) {
        let (records, leader, _) = decide_history(&history);
        let stop = stop.index(records.len() + 1);
        let node = TestReplica::new();
        node.apply(&records[..stop]);
        let node = node.reopened();
        node.apply(&records);
        let now = leader.state.stamp();
        prop_assert!(node.readable_state(now) == leader.readable_state(now), "stopped after {}", stop);
    }
}

#[test]
fn users_skip_applied_changes_in_a_replay() {
    let node = TestReplica::new();
    let add = |index, id, email| {
        let change = Change {
            effects: Vec::new(),
            user_change: Some(UserChange::Add(new_user(id, email))),
        };
        (
            index,
            Record {
                stamp: NOW,
                changes: vec![change],
            },
        )
    };
    let first = [add(5, 1, 1)];
    assert_eq!(node.apply(&first), [[Some(UserOutcome::Done)]]);
    assert_eq!(
        node.apply(&[add(6, 2, 1)]),
        [[Some(UserOutcome::Conflict)]],
        "the address is taken"
    );
    let node = node.reopened();
    assert_eq!(node.state.generation().users.applied(), 6);
    // a replay must neither repeat a change nor conflict with it
    assert_eq!(node.apply(&first), [[Some(UserOutcome::Done)]]);
    assert_eq!(node.apply(&[add(6, 2, 1)]), [[Some(UserOutcome::Done)]]);
    assert_eq!(node.apply(&[add(7, 3, 3)]), [[Some(UserOutcome::Done)]]);
    let users = node
        .state
        .generation()
        .users
        .list("", 10)
        .expect("list the users");
    assert!(
        users
            .iter()
            .map(|row| row.user.id.as_str())
            .eq(["user1", "user3"])
    );
}

#[test]
fn snapshot_omits_expired_entries() {
    let node = TestReplica::new();
    let put = |name: &str, deadline| Effect::Put(key(name), Entry::plain(b"x", deadline, NOW));
    let effects = vec![put("past", NOW), put("live", NOW + 1)];
    let record = Record {
        stamp: NOW,
        changes: vec![Change {
            effects,
            user_change: None,
        }],
    };
    node.apply(&[(1, record)]);
    let file = node.dir.path().join("s.snapshot");
    node.snapshot(1, NOW, &file);
    let fresh = TestReplica::new();
    fresh.state.install(&file).expect("install the snapshot");
    let keys: Vec<Key> = fresh
        .state
        .generation()
        .entries
        .iter()
        .map(|(key, _)| key)
        .collect();
    assert!(keys.contains(&key("live")) && !keys.contains(&key("past")));
}

#[test]
fn log_completes_snapshot_taken_during_writes() {
    const LABEL: usize = 500;
    let record = |index: u64| {
        let key = key(&(index % 50).to_string());
        let effect = match index % 7 {
            0 => Effect::Remove(key),
            _ => Effect::Put(key, Entry::plain(&index.to_le_bytes(), Millis::MAX, NOW)),
        };
        let user = index
            .is_multiple_of(100)
            .then(|| UserChange::Add(new_user((index / 100) as u8, (index / 100) as u8)));
        (
            index,
            Record {
                stamp: NOW,
                changes: vec![Change {
                    effects: vec![effect],
                    user_change: user,
                }],
            },
        )
    };
    let records: LogRecords = (1..=4_000).map(record).collect();
    let direct = TestReplica::new();
    let busy = TestReplica::new();
    let fresh = TestReplica::new();
    direct.apply(&records);
    busy.apply(&records[..LABEL]);
    let file = busy.dir.path().join("s.snapshot");
    std::thread::scope(|threads| {
        threads.spawn(|| {
            records[LABEL..]
                .chunks(3)
                .for_each(|batch| drop(busy.apply(batch)))
        });
        busy.snapshot(LABEL as u64, NOW, &file);
    });
    fresh.state.install(&file).expect("install the snapshot");
    fresh.apply(&records[LABEL..]);
    assert!(fresh.readable_state(NOW) == direct.readable_state(NOW));
}
