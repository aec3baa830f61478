//! Tests of the queue of webhooks.

use super::UserEvent::{Created, Deleted, Updated};
use super::{Backlog, Delivery, DeliveryReport, UserEvent};
use crate::state::codec::Framed;
use crate::state::tests::{new_user, set_password};
use crate::state::{UserChange, Users};

struct Database {
    users: Users,
    dir: tempfile::TempDir,
}

impl Database {
    fn with_receivers(apps: &[&str]) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let users = Users::open(&dir.path().join("users.db")).expect("open the database");
        let database = Self { users, dir };
        database.apply(set_receivers(apps));
        database
    }

    /// The stamp of each log entry is its index.
    fn apply(&self, change: UserChange) {
        let index = self.users.applied() + 1;
        let batch = [(index, index.cast_signed(), &change)];
        self.users.apply(&batch, 0).expect("apply the change");
    }

    fn queue(&self, app: &str) -> Vec<Framed<Delivery>> {
        let rows = self
            .users
            .next_deliveries(app, 100)
            .expect("read the queue");
        rows.into_iter().map(Framed).collect()
    }

    fn events(&self, app: &str) -> Vec<UserEvent> {
        self.queue(app).iter().map(|it| it.event).collect()
    }

    fn report(
        &self,
        accepted: &[Framed<Delivery>],
        failed: &[Framed<Delivery>],
        expired_before: i64,
    ) -> Backlog {
        self.apply(UserChange::Delivered(Box::new(Framed(DeliveryReport {
            app: "shop".into(),
            accepted: accepted.to_vec(),
            failed: failed.to_vec(),
            error: "status 500".into(),
            now: 77,
            expired_before,
            dropped_max: 2,
        }))));
        self.users.backlogs().expect("read the backlogs").remove(0)
    }
}

fn set_receivers(apps: &[&str]) -> UserChange {
    UserChange::SetReceivers(apps.iter().map(|app| (*app).to_owned()).collect())
}

fn join(group: &str) -> UserChange {
    UserChange::SetGroups {
        user: "ada".into(),
        groups: vec![group.into()],
    }
}

#[test]
fn only_visible_changes_are_queued() {
    let database = Database::with_receivers(&["shop", "wiki"]);
    database.apply(UserChange::Import(vec![new_user("ada")]));
    database.apply(set_password(None));
    let unknown = UserChange::Approve { user: "eve".into() };
    database.apply(UserChange::Together(vec![join("staff"), unknown]));
    assert_eq!(database.events("shop"), [Created]);
    database.apply(join("staff"));
    database.apply(UserChange::Each(vec![join("pro")]));
    database.apply(UserChange::Delete { user: "ada".into() });
    assert_eq!(database.events("shop"), [Created, Updated, Deleted]);
    database.apply(set_receivers(&["wiki"]));
    assert!(database.events("shop").is_empty());
    assert_eq!(database.events("wiki"), [Created, Updated, Deleted]);
}

#[test]
fn change_during_an_attempt_stays_queued() {
    let database = Database::with_receivers(&["shop"]);
    database.apply(UserChange::Add(new_user("ada")));
    database.apply(join("staff"));
    let sent = database.queue("shop");
    database.apply(join("pro"));
    database.report(&sent, &[], 0);
    let left = database.queue("shop");
    assert_eq!(database.events("shop"), [Updated]);
    // a former leader reports late
    database.report(&[], &sent, 0);
    assert_eq!(database.queue("shop"), left);
}

#[test]
fn failed_events_come_last_and_expire() {
    let database = Database::with_receivers(&["shop"]);
    for id in ["ada", "bob", "cyd", "dan"] {
        database.apply(UserChange::Add(new_user(id)));
    }
    let rows = database.queue("shop");
    let backlog = database.report(&[], &rows[..1], 0);
    assert_eq!(backlog.receiver.failing_since, Some(77));
    assert_eq!(database.queue("shop")[3].user, "ada");
    for dropped in [2, 3, 3] {
        let backlog = database.report(&[], &rows[3..], rows[3].stamp);
        assert_eq!(backlog.receiver.dropped, dropped);
        assert_eq!(backlog.waiting, 4 - dropped);
    }
    let backlog = database.report(&rows[3..], &[], 0);
    assert_eq!(backlog.receiver.last_error, "");
    assert_eq!(backlog.receiver.dropped_at, Some(77));
}

#[test]
fn queue_survives_snapshot_and_rebuild() {
    let database = Database::with_receivers(&["shop"]);
    database.apply(UserChange::Add(new_user("ada")));
    let backlog = database.report(&[], &database.queue("shop"), 0);
    let path = database.dir.path().join("copy.db");
    database.users.copy_to(&path).expect("copy the database");
    let c = rusqlite::Connection::open(&path).expect("open the file");
    c.execute_batch("DROP INDEX deliveries_age")
        .expect("change the schema");
    drop(c);
    let copy = Users::open(&path).expect("open the copy");
    assert_eq!(copy.backlogs().expect("read the backlogs"), [backlog]);
}

/// Older programs refuse a database in which a table that they do not know has rows.
#[test]
fn tables_stay_empty_without_a_webhook() {
    const SQL: &str = "SELECT (SELECT count(*) FROM deliveries) + (SELECT count(*) FROM receivers)";
    let database = Database::with_receivers(&[]);
    database.apply(UserChange::Add(new_user("ada")));
    let rows = database
        .users
        .read(|c| c.query_row(SQL, [], |row| row.get::<_, i64>(0)));
    assert_eq!(rows.expect("count the rows"), 0);
}
