//! Scan: reads the events that match a filter, a range of ids at a time.
//!
//! Sign-ins share the readers of the database, and a checkpoint waits for them. So no read covers
//! more than [`IDS_PER_READ`] ids, and the connection is released in between.

use std::collections::BTreeSet;
use std::io;
use std::ops::{Range, RangeInclusive};

use rusqlite::types::Value;
use rusqlite::{OptionalExtension as _, Row, params, params_from_iter};
use sojourn_base::clock::Millis;

use super::queries::{action_list, last_deletion, newest_id};
use super::{Action, ActivityEvent, Detail, DetailKey};
use crate::state::sqlite::frame_rows::FrameRow as _;
use crate::state::sqlite::row_crc::check_row;
use crate::state::{Users, codec};

pub const IDS_PER_READ: i64 = 5_000;
/// Deleted accounts that one name can select. Each one lengthens the condition of a search.
const ACCOUNTS_MAX: usize = 100;

/// An account, and the ids of the events that can be about it. An import may give the id of a deleted
/// account to another person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lifetime {
    pub user: String,
    pub events: RangeInclusive<i64>,
}

/// An event matches if it matches one entry of every list that is not empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActivityFilter {
    pub time: Range<Millis>,
    pub actions: Vec<Action>,
    /// Whom it is about.
    pub users: Vec<Lifetime>,
    /// The admin who acted.
    pub actors: Vec<Lifetime>,
    /// Either of the two.
    pub people: Vec<Lifetime>,
    pub apps: Vec<String>,
    /// An event about any app at this host matches `apps`, too.
    pub host: Option<String>,
    pub addresses: Vec<String>,
    /// The detail `email` must be each of these.
    pub emails: Vec<String>,
}

impl Default for ActivityFilter {
    fn default() -> Self {
        Self {
            time: Millis::MIN..Millis::MAX,
            actions: Vec::new(),
            users: Vec::new(),
            actors: Vec::new(),
            people: Vec::new(),
            apps: Vec::new(),
            host: None,
            addresses: Vec::new(),
            emails: Vec::new(),
        }
    }
}

/// The columns of an event, which are much faster to read than its frame.
pub struct EventSummary<'a> {
    pub id: i64,
    pub at: Millis,
    pub action: Action,
    pub count: u32,
    pub user: &'a str,
    pub app: &'a str,
}

impl ActivityFilter {
    /// The `WHERE` clause for the matching events within `ids`, and its parameters.
    fn to_sql(&self, ids: &RangeInclusive<i64>) -> (String, Vec<Value>) {
        let mut sql = "id BETWEEN ? AND ? AND at >= ? AND at < ?".to_owned();
        let bounds = [*ids.start(), *ids.end(), self.time.start, self.time.end];
        let mut values = bounds.map(Value::from).to_vec();
        if !self.actions.is_empty() {
            sql += &format!(" AND action IN ({})", action_list(&self.actions));
        }
        for (column, texts, host) in [
            ("app", &self.apps, self.host.as_ref()),
            ("address", &self.addresses, None),
        ] {
            if !texts.is_empty() {
                let or_host = host.map_or("", |_| " OR app <> '' AND instr(frame, ?) > 0");
                sql += &format!(
                    " AND ({column} IN (?{}){or_host})",
                    ", ?".repeat(texts.len() - 1)
                );
                values.extend(texts.iter().cloned().map(Value::from));
                values.extend(host.map(|host| encode_fact(DetailKey::Host, host)));
            }
        }
        for email in &self.emails {
            sql += " AND instr(frame, ?) > 0";
            values.push(encode_fact(DetailKey::Email, email));
        }
        for (condition, lifetimes) in [
            ("? = user", &self.users),
            ("? = actor", &self.actors),
            ("? IN (user, actor)", &self.people),
        ] {
            if !lifetimes.is_empty() {
                // the plus keeps SQLite to the range of ids above
                let one = format!("({condition} AND +id BETWEEN ? AND ?)");
                sql += &format!(" AND ({})", vec![one; lifetimes.len()].join(" OR "));
            }
            for Lifetime { user, events } in lifetimes {
                values.push(user.clone().into());
                values.extend([*events.start(), *events.end()].map(Value::from));
            }
        }
        (sql, values)
    }
}

impl Users {
    /// The ids from the oldest event to the newest one; empty if there is none.
    pub fn activity_ids(&self) -> io::Result<RangeInclusive<i64>> {
        const OLDEST: &str = "SELECT coalesce(min(id), 1) FROM activity";
        self.read(|c| Ok(c.query_row(OLDEST, [], |row| row.get(0))?..=newest_id(c)?))
    }

    /// Up to `limit` matching events within `ids`.
    pub fn find_events(
        &self,
        filter: &ActivityFilter,
        ids: RangeInclusive<i64>,
        is_newest_first: bool,
        limit: usize,
    ) -> io::Result<Vec<ActivityEvent>> {
        let mut parts = self.split_ids(ids)?;
        if is_newest_first {
            parts.reverse();
        }
        let order = if is_newest_first { "DESC" } else { "ASC" };
        let mut events = Vec::new();
        for part in parts {
            let missing = limit - events.len();
            if missing == 0 {
                break;
            }
            let (condition, values) = filter.to_sql(&part);
            let sql = format!("SELECT * FROM activity WHERE {condition} ORDER BY id {order}");
            self.read(|c| {
                let mut rows = c.prepare_cached(&sql)?;
                let found = rows.query_map(params_from_iter(values), ActivityEvent::read)?;
                found
                    .take(missing)
                    .try_for_each(|it| it.map(|it| events.push(it)))
            })?;
        }
        Ok(events)
    }

    /// Calls `each` for all matching events within `ids`, oldest first.
    pub fn scan_events(
        &self,
        filter: &ActivityFilter,
        ids: RangeInclusive<i64>,
        mut each: impl FnMut(EventSummary<'_>),
    ) -> io::Result<()> {
        self.scan("count, user, app", filter, ids, |row| {
            each(EventSummary {
                id: row.get(0)?,
                at: row.get(1)?,
                action: read_action(row)?,
                count: row.get(3)?,
                user: row.get_ref(4)?.as_str()?,
                app: row.get_ref(5)?.as_str()?,
            });
            Ok(())
        })
    }

    /// Calls `each` with the id, the time, the action and the stored bytes of every event, oldest first.
    pub fn scan_event_sizes(
        &self,
        mut each: impl FnMut(i64, Millis, Action, u32),
    ) -> io::Result<()> {
        // 36 for the numbers and the header of a row
        const BYTES: &str = "36 + length(frame) + octet_length(user) + octet_length(actor) \
                             + octet_length(app) + octet_length(address)";
        self.scan(BYTES, &ActivityFilter::default(), 0..=i64::MAX, |row| {
            each(row.get(0)?, row.get(1)?, read_action(row)?, row.get(3)?);
            Ok(())
        })
    }

    /// Calls `each` with every event, oldest first. It may read from the database.
    pub fn visit_events(
        &self,
        mut each: impl FnMut(&ActivityEvent) -> io::Result<()>,
    ) -> io::Result<()> {
        for part in self.split_ids(0..=i64::MAX)? {
            let events = self.find_events(&ActivityFilter::default(), part, false, usize::MAX)?;
            events.iter().try_for_each(&mut each)?;
        }
        Ok(())
    }

    /// The first deletion of this account at or after the event `from`.
    pub fn find_deletion(&self, user: &str, from: i64) -> io::Result<Option<ActivityEvent>> {
        const SQL: &str = "SELECT * FROM activity INDEXED BY activity_deletions
                           WHERE is_deletion = 1 AND user = ?1 AND id >= ?2 ORDER BY id LIMIT 1";
        self.read(|c| {
            let mut rows = c.prepare_cached(SQL)?;
            rows.query_row(params![user, from], ActivityEvent::read)
                .optional()
        })
    }

    /// The newest deletion of an account with this id.
    pub fn find_last_deletion(&self, user: &str) -> io::Result<Option<ActivityEvent>> {
        self.read(|c| last_deletion(c, user))
    }

    /// The lifetime of the account with this id that ends with the event `end`.
    pub fn find_lifetime(&self, user: &str, end: i64) -> io::Result<Lifetime> {
        const SQL: &str = "SELECT coalesce(max(id), 0) FROM activity INDEXED BY activity_deletions
                           WHERE is_deletion = 1 AND user = ?1 AND id < ?2";
        let earlier: i64 = self.read(|c| c.query_row(SQL, params![user, end], |row| row.get(0)))?;
        Ok(Lifetime {
            user: user.to_owned(),
            events: earlier + 1..=end,
        })
    }

    /// The last deletions of accounts that had this email address or user name.
    pub fn find_deletions_by_login(&self, login: &str) -> io::Result<Vec<ActivityEvent>> {
        // a short login matches most deletions, so only their ids are sorted in memory
        const SQL: &str = "
            SELECT * FROM activity WHERE id IN (
                SELECT id FROM activity INDEXED BY activity_deletions
                WHERE is_deletion = 1 AND instr(frame, ?1) > 0
            ) ORDER BY id DESC
        ";
        let has_login = |event: &ActivityEvent| logins_in(event).any(|it| it.before == login);
        self.read(|c| {
            let mut rows = c.prepare(SQL)?;
            let events = rows.query_map([login.as_bytes()], ActivityEvent::read)?;
            let events = events.filter(|event| event.as_ref().map_or(true, has_login));
            events.take(ACCOUNTS_MAX).collect()
        })
    }

    /// The ids of the deleted accounts for which any event names this email address or user name. It
    /// reads the whole table, but needs no event of the deletion.
    pub fn find_former_owners(&self, login: &str) -> io::Result<Vec<String>> {
        const SQL: &str =
            "SELECT * FROM activity WHERE id BETWEEN ?1 AND ?2 AND instr(frame, ?3) > 0
                           AND user <> '' AND user NOT IN (SELECT id FROM users)";
        let mut owners = BTreeSet::new();
        for part in self.split_ids(0..=i64::MAX)? {
            self.read(|c| {
                let values = params![part.start(), part.end(), login.as_bytes()];
                for event in c
                    .prepare_cached(SQL)?
                    .query_map(values, ActivityEvent::read)?
                {
                    let event = event?;
                    if logins_in(&event).any(|it| it.before == login || it.after == login) {
                        owners.insert(event.user);
                    }
                }
                Ok(())
            })?;
        }
        Ok(owners.into_iter().take(ACCOUNTS_MAX).collect())
    }

    fn scan(
        &self,
        columns: &str,
        filter: &ActivityFilter,
        ids: RangeInclusive<i64>,
        mut each: impl FnMut(&Row<'_>) -> rusqlite::Result<()>,
    ) -> io::Result<()> {
        for part in self.split_ids(ids)? {
            let (condition, values) = filter.to_sql(&part);
            let sql = format!(
                "SELECT id, at, action, {columns} FROM activity WHERE {condition} ORDER BY id"
            );
            self.read(|c| {
                let mut statement = c.prepare_cached(&sql)?;
                let mut rows = statement.query(params_from_iter(values))?;
                while let Some(row) = rows.next()? {
                    each(row)?;
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Ranges that cover the stored events within `ids`. Each begins at an event, because old
    /// changes can be millions of ids apart.
    fn split_ids(&self, ids: RangeInclusive<i64>) -> io::Result<Vec<RangeInclusive<i64>>> {
        const SQL: &str = "SELECT min(id) FROM activity WHERE id BETWEEN ?1 AND ?2";
        self.read(|c| {
            let mut find_first = c.prepare_cached(SQL)?;
            let mut parts = Vec::new();
            let mut from = *ids.start();
            while let Some::<i64>(first) =
                find_first.query_row([from, *ids.end()], |row| row.get(0))?
            {
                from = first + IDS_PER_READ;
                parts.push(first..=(from - 1).min(*ids.end()));
            }
            Ok(parts)
        })
    }
}

/// The bytes that the frame of an event with this fact contains.
fn encode_fact(key: DetailKey, value: &str) -> Value {
    // without the version byte
    Value::Blob(codec::encode(&Detail::fact(key, value)).split_off(1))
}

fn logins_in(event: &ActivityEvent) -> impl Iterator<Item = &Detail> {
    let details = event.details.iter();
    details.filter(|it| it.is(DetailKey::Email) || it.is(DetailKey::Username))
}

fn read_action(row: &Row<'_>) -> rusqlite::Result<Action> {
    let number = usize::from(row.get::<_, u16>(2)?);
    check_row(number < Action::ALL.len(), ActivityEvent::TABLE)?;
    Ok(Action::ALL[number])
}
