//! Tests of storing, trimming and finding events,
//! on a database without a log.

use super::*;
use crate::state::codec::Framed;
use crate::state::tests::new_user;
use crate::state::{UserChange, UserOutcome, Users};

struct Database {
    users: Users,
    _dir: tempfile::TempDir,
}

impl Database {
    /// It has the user ada.
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let users = Users::open(&dir.path().join("users.db")).expect("open the database");
        let database = Self { users, _dir: dir };
        database.apply(UserChange::Add(new_user("ada")));
        database
    }

    fn apply(&self, change: UserChange) -> UserOutcome {
        let outcomes = self
            .users
            .apply(&[(self.users.applied() + 1, 0, &change)], 0);
        outcomes.expect("apply the change").remove(0)
    }

    fn record(&self, action: Action, change: Option<UserChange>) -> UserOutcome {
        self.apply(recorded(action, change))
    }

    fn events(&self) -> Vec<ActivityEvent> {
        let all = ActivityFilter::default();
        let events = self
            .users
            .find_events(&all, 0..=i64::MAX, false, usize::MAX);
        events.expect("read the events")
    }
}

fn recorded(action: Action, change: Option<UserChange>) -> UserChange {
    let mut event = ActivityEvent::new(action, Way::Command);
    event.user = "ada".into();
    UserChange::Record {
        event: Box::new(Framed(event)),
        change: change.map(Box::new),
    }
}

fn set_groups(groups: impl IntoIterator<Item = impl ToString>) -> Option<UserChange> {
    Some(UserChange::SetGroups {
        user: "ada".into(),
        groups: groups.into_iter().map(|it| it.to_string()).collect(),
    })
}

#[test]
fn refused_and_empty_changes_leave_no_event() {
    let database = Database::new();
    let unknown = UserChange::Approve { user: "eve".into() };
    let outcome = database.record(Action::UserApproved, Some(unknown));
    assert_eq!(outcome, UserOutcome::NotFound);
    for _ in 0..2 {
        database.record(Action::UserChanged, set_groups(["staff"]));
    }
    let events = database.events();
    assert_eq!(events.len(), 1);
    assert_eq!(
        events[0].details,
        [Detail::fact(DetailKey::Groups, "staff")]
    );
}

#[test]
fn long_group_lists_keep_their_difference() {
    let database = Database::new();
    let groups = |count| (0..count).map(|n| format!("department-{n:03}"));
    database.record(Action::UserChanged, set_groups(groups(200)));
    database.record(Action::UserChanged, set_groups(groups(201)));
    let detail = database.events().remove(1).details.remove(0);
    assert_eq!([detail.before, detail.after], ["…", "…,department-200"]);
}

#[test]
fn details_are_cut_once_and_say_so() {
    let mut event = ActivityEvent::new(Action::SettingsChanged, Way::File);
    event.details = vec![Detail::fact(DetailKey::Uid, "ü".repeat(1_000)); 10];
    event.limit_details();
    let once = event.clone();
    event.limit_details();
    assert_eq!(event, once);
    assert_eq!(
        event.details.last(),
        Some(&Detail::fact(DetailKey::Omitted, "7 more"))
    );
}

#[test]
fn trimming_spares_other_kinds_and_the_newest_id() {
    let database = Database::new();
    for action in [Action::Entered, Action::BackupMade, Action::Entered] {
        database.record(action, None);
    }
    database.apply(UserChange::TrimActivity {
        kind: ActivityKind::Visits,
        from: 0,
        to: 9,
    });
    database.record(Action::Entered, None);
    let ids: Vec<i64> = database.events().iter().map(|event| event.id).collect();
    assert_eq!(ids, [2, 3, 4]);
}

#[test]
fn events_without_a_change_leave_the_caches_alone() {
    let database = Database::new();
    database.users.by_id("ada").expect("read the user");
    let day = UserChange::RecordSignIn {
        user: "ada".into(),
        day: 1,
    };
    let first = recorded(Action::SignedIn, Some(day));
    let second = recorded(Action::SignedIn, None);
    let batch = [(2, 0, &first), (3, 0, &second), (4, 0, &first)];
    database.users.apply(&batch, 0).expect("apply the batch");
    assert!(database.users.cached_user("ada").is_some());
    database.record(Action::UserChanged, set_groups(["staff"]));
    assert!(database.users.cached_user("ada").is_none());
}

#[test]
fn searches_cross_the_ranges_of_their_reads() {
    let database = Database::new();
    let event = Framed(ActivityEvent::new(Action::Entered, Way::Proxy));
    database.apply(UserChange::RecordAll(vec![
        event;
        2 * IDS_PER_READ as usize + 1
    ]));
    let all = ActivityFilter::default();
    let ids = |range, is_newest_first| {
        let events = database.users.find_events(&all, range, is_newest_first, 3);
        let events = events.expect("read the events");
        events.iter().map(|event| event.id).collect::<Vec<_>>()
    };
    assert_eq!(ids(0..=5_001, true), [5_001, 5_000, 4_999]);
    assert_eq!(ids(10_000..=i64::MAX, false), [10_000, 10_001]);
    assert_eq!(database.events().len(), 10_001);
}

fn delete_ada(database: &Database) {
    let delete = UserChange::Delete { user: "ada".into() };
    database.record(Action::UserDeleted, Some(delete));
}

/// Stores a queued refusal of ada with this date. Returns whether it has kept its personal data.
fn keeps_personal_data(database: &Database, at: Millis) -> bool {
    let event = ActivityEvent {
        at,
        user: "ada".into(),
        address: "203.0.113.7".into(),
        details: vec![Detail::fact(DetailKey::Reason, "wrong password")],
        ..ActivityEvent::new(Action::Refused, Way::Own)
    };
    database.apply(UserChange::RecordQueued(vec![Framed(event)]));
    let stored = database.events().pop().expect("find the event");
    assert_eq!(stored.address.is_empty(), stored.details.is_empty());
    !stored.address.is_empty()
}

#[test]
fn queued_events_respect_an_earlier_erasure() {
    let database = Database::new();
    assert!(keeps_personal_data(&database, 0));
    delete_ada(&database);
    assert!(keeps_personal_data(&database, 0), "she is only deleted");
    database.apply(UserChange::ForgetActivity { user: "ada".into() });
    assert!(!keeps_personal_data(&database, 0));
    assert!(!keeps_personal_data(&database, 1));
    database.apply(UserChange::Add(new_user("ada")));
    assert!(!keeps_personal_data(&database, 0));
    assert!(keeps_personal_data(&database, 1), "the id has a new owner");
}
