//! Plan: chooses the events to delete, and words that as changes for the log.
//!
//! Expired events go, and `fair_share` decides in each kind that is too large. The event of a deletion
//! stays as long as older events name its account: only it says who that was, and `activity forget`
//! finds the person by it. Planning reads the whole table, so it must not run on an async thread.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, Hash as _, Hasher as _, RandomState};
use std::io;

use sojourn_base::clock::Millis;
use sojourn_base::limits::ACTIVITY_NEW_ACCOUNT_MS;
use sojourn_store::state::sqlite::activity::{
    Action, ActivityEvent, ActivityKind, DetailKey, IDS_PER_READ,
};
use sojourn_store::state::{UserChange, Users};

use super::dropped::Losses;
use super::fair_share::{Claim, share_out};
use super::source::{Source, newcomer_until};

/// A kind that is too large is cut by this further part of its share. Finding the sources takes several
/// times as long as adding up the sizes, and a full audit log would need it every minute.
const HEADROOM_DIVISOR: u64 = 100;
/// Ranges in one `Op`.
const RANGES_MAX: usize = 500;

#[derive(Clone, Copy)]
pub struct Limits {
    /// Events up to this date are too old.
    pub expired_at: Millis,
    pub size: u64,
    /// Whether people who sign up are approved automatically.
    pub auto_approves: bool,
}

pub struct Plan {
    pub changes: Vec<UserChange>,
    pub losses: Losses,
}

struct Row {
    id: i64,
    at: Millis,
    bytes: u32,
    action: Action,
    is_kept: bool,
    /// The positions of its user and its actor in [`Accounts`].
    named: [Option<usize>; 2],
}

/// The accounts that events name.
#[derive(Default)]
struct Accounts {
    positions: HashMap<String, usize>,
    list: Vec<Account>,
}

#[derive(Clone, Copy)]
struct Account {
    newcomer_until: Millis,
    exists: bool,
}

impl Plan {
    pub fn new(users: &Users, limits: Limits) -> io::Result<Self> {
        let mut rows = Vec::new();
        users.scan_event_sizes(|id, at, action, bytes| {
            rows.push(Row {
                id,
                at,
                bytes,
                action,
                is_kept: at > limits.expired_at,
                named: [None; 2],
            });
        })?;
        let mut full = ActivityKind::ALL.to_vec();
        full.retain(|kind| kept_bytes(&rows, *kind) > kind.share_of(limits.size));
        if !full.is_empty() {
            make_room(users, &mut rows, &full, limits)?;
        }
        // the store never deletes the newest one
        rows.pop();
        let mut losses = Losses::default();
        for row in &rows {
            if !row.is_kept && row.at > limits.expired_at {
                losses.add(row.action.kind(), row.at);
            }
        }
        let changes = ActivityKind::ALL.map(|kind| to_changes(&rows, kind));
        Ok(Self {
            changes: changes.concat(),
            losses,
        })
    }
}

fn kept_bytes(rows: &[Row], kind: ActivityKind) -> u64 {
    let rows = rows
        .iter()
        .filter(|it| it.is_kept && it.action.kind() == kind);
    rows.map(|it| u64::from(it.bytes)).sum()
}

/// Gives up events until the kinds that are `full` fit into their shares.
fn make_room(
    users: &Users,
    rows: &mut [Row],
    full: &[ActivityKind],
    limits: Limits,
) -> io::Result<()> {
    let hasher = RandomState::new();
    let mut accounts = Accounts::default();
    let mut claims = ActivityKind::ALL.map(|_| Vec::new());
    users.visit_events(|event| {
        // it may have been stored since the rows were read
        let Ok(position) = rows.binary_search_by_key(&event.id, |row| row.id) else {
            return Ok(());
        };
        let row = &mut rows[position];
        let user = accounts.find(users, &event.user, event.at, limits)?;
        row.named = [user, accounts.find(users, &event.actor, event.at, limits)?];
        let kind = event.action.kind();
        if row.is_kept && full.contains(&kind) {
            let is_newcomer = user.is_some_and(|it| event.at <= accounts.list[it].newcomer_until);
            let source = Source::of(event, is_newcomer, &hasher);
            let subject = hash_subject(event, &hasher);
            let claim = Claim::new(position, row.bytes, source, event.action, subject);
            claims[kind as usize].push(claim);
        }
        Ok(())
    })?;
    for (kind, mut claims) in ActivityKind::ALL.into_iter().zip(claims) {
        let share = kind.share_of(limits.size);
        share_out(&mut claims, share - share / HEADROOM_DIVISOR);
        for claim in claims {
            rows[claim.position].is_kept = claim.is_kept;
        }
    }
    drop_deleted_newcomers(rows, &accounts.list);
    keep_needed_deletions(rows, accounts.list.len());
    Ok(())
}

/// Whom an event is about, and which of their values.
fn hash_subject(event: &ActivityEvent, hasher: &RandomState) -> u64 {
    let mut subject = hasher.build_hasher();
    event.user.hash(&mut subject);
    for detail in &event.details {
        detail.key.hash(&mut subject);
    }
    subject.finish()
}

/// Drops the events about a newcomer together with their deletion, except the changes of admins.
/// Anybody can sign up and leave, so keeping all those deletions would leave the size without a bound.
fn drop_deleted_newcomers(rows: &mut [Row], accounts: &[Account]) {
    let mut is_dropped = vec![false; accounts.len()];
    for row in rows.iter().filter(|it| it.action.is_deletion()) {
        if let [Some(user), _] = row.named {
            let account = accounts[user];
            is_dropped[user] = !row.is_kept && !account.exists && row.at <= account.newcomer_until;
        }
    }
    for row in rows {
        if row.action.kind() != ActivityKind::Changes
            && row.named[0].is_some_and(|it| is_dropped[it])
        {
            row.is_kept = false;
        }
    }
}

/// Keeps each deletion whose account an earlier event still names.
fn keep_needed_deletions(rows: &mut [Row], account_count: usize) {
    // a queued event can be stored after the deletion, but has an earlier date
    let mut first_named = vec![(i64::MAX, Millis::MAX); account_count];
    for row in rows.iter().filter(|it| it.is_kept) {
        for account in row.named.into_iter().flatten() {
            let (id, at) = first_named[account];
            first_named[account] = (id.min(row.id), at.min(row.at));
        }
    }
    for row in rows.iter_mut().filter(|it| it.action.is_deletion()) {
        if let [Some(user), _] = row.named {
            let (id, at) = first_named[user];
            row.is_kept |= id < row.id || at < row.at;
        }
    }
}

impl Accounts {
    /// The position of the account that an event of the date `at` names; `None` for an empty id.
    fn find(
        &mut self,
        users: &Users,
        id: &str,
        at: Millis,
        limits: Limits,
    ) -> io::Result<Option<usize>> {
        if id.is_empty() {
            return Ok(None);
        }
        if let Some(position) = self.positions.get(id) {
            return Ok(Some(*position));
        }
        let position = self.list.len();
        self.list
            .push(Account::load(users, id, at, limits.auto_approves)?);
        self.positions.insert(id.to_owned(), position);
        Ok(Some(position))
    }
}

impl Account {
    fn load(users: &Users, id: &str, first_seen: Millis, auto_approves: bool) -> io::Result<Self> {
        if let Some(row) = users.peek(id)? {
            return Ok(Self {
                newcomer_until: newcomer_until(&row.user, auto_approves),
                exists: true,
            });
        }
        // the deletion has the last values of the account, but not its age
        let details = users.find_last_deletion(id)?.map(|it| it.details);
        let details = details.unwrap_or_default();
        let had = |key| details.iter().any(|it| it.is(key));
        let newcomer_until = if had(DetailKey::Admin) || had(DetailKey::Role) {
            Millis::MIN
        } else if !had(DetailKey::Approved) {
            Millis::MAX
        } else if auto_approves {
            first_seen.saturating_add(ACTIVITY_NEW_ACCOUNT_MS)
        } else {
            Millis::MIN
        };
        Ok(Self {
            newcomer_until,
            exists: false,
        })
    }
}

/// The changes that delete the events of one kind that are not kept. Each covers a bounded range of ids.
fn to_changes(rows: &[Row], kind: ActivityKind) -> Vec<UserChange> {
    let mut batches: Vec<Vec<(i64, i64)>> = Vec::new();
    let mut follows_deleted = false;
    for row in rows.iter().filter(|it| it.action.kind() == kind) {
        if !row.is_kept {
            let has_room = |it: &&mut Vec<(i64, i64)>| {
                it.len() < RANGES_MAX && row.id - it[0].0 < IDS_PER_READ
            };
            match batches.last_mut().filter(has_room) {
                Some(ranges) => match ranges.last_mut() {
                    Some((_, to)) if follows_deleted => *to = row.id,
                    _ => ranges.push((row.id, row.id)),
                },
                None => batches.push(vec![(row.id, row.id)]),
            }
        }
        follows_deleted = !row.is_kept;
    }
    let trim = |(from, to)| UserChange::TrimActivity { kind, from, to };
    let batches = batches.into_iter();
    batches
        .map(|ranges| UserChange::Each(ranges.into_iter().map(trim).collect()))
        .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn bounded_ranges_cover_exactly_the_chosen_events(
            steps in prop::collection::vec((1..4_000i64, any::<bool>(), any::<bool>()), 0..40),
        ) {
            let mut id = 0;
            let rows: Vec<Row> = steps.into_iter().map(|(step, is_visit, is_kept)| {
                id += step;
                let action = if is_visit { Action::Entered } else { Action::Refused };
                Row { id, at: 0, bytes: 1, action, is_kept, named: [None; 2] }
            }).collect();
            let mut ranges = Vec::new();
            for change in to_changes(&rows, ActivityKind::Visits) {
                let UserChange::Each(trims) = change else { panic!("{change:?}") };
                let first = ranges.len();
                for trim in trims {
                    let UserChange::TrimActivity { from, to, .. } = trim else { panic!("{trim:?}") };
                    ranges.push(from..=to);
                    prop_assert!(to - ranges[first].start() < IDS_PER_READ);
                }
            }
            for row in rows.iter().filter(|it| it.action == Action::Entered) {
                prop_assert_eq!(ranges.iter().any(|it| it.contains(&row.id)), !row.is_kept);
            }
        }
    }
}
