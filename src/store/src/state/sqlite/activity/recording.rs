//! Recording: stores events while the log is applied, and removes them again.
//!
//! The values before and after a change are read here, not by the node that requested it. So they
//! are right even if two admins change one account at the same time.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::Connection;
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::limits::ACTIVITY_DETAILS_BYTES_MAX;

use super::queries::{action_list, last_deletion, newest_id};
use super::{Action, ActivityEvent, ActivityKind, Detail, DetailKey, Way};
use crate::state::codec::Framed;
use crate::state::sqlite::frame_rows::FrameRow as _;
use crate::state::sqlite::token_rows;
use crate::state::sqlite::user_rows::find_user;
use crate::state::{Role, TokenKind, User, UserChange, UserOutcome, UserRow};

/// Longer values are shortened, so that one of them leaves room for others.
const VALUE_BYTES_MAX: usize = 512;

/// Applies `change` by calling `apply`, and stores the event if it took effect.
pub fn record(
    c: &Connection,
    event: &ActivityEvent,
    change: Option<&UserChange>,
    affected_users: &[&String],
    apply: fn(&Connection, &UserChange) -> rusqlite::Result<UserOutcome>,
) -> rusqlite::Result<UserOutcome> {
    let mut event = event.clone();
    let Some(change) = change else {
        return store(c, event).map(|()| UserOutcome::Recorded);
    };
    if let UserChange::Each(changes) = change {
        let outcome = apply(c, change)?;
        event.count = count_created(changes, &outcome);
        if event.count > 0 {
            store(c, event)?;
        }
        return Ok(outcome);
    }
    if let UserChange::DeleteToken { id, .. } = change {
        let token = token_rows::find_by_id(c, id)?.unwrap_or_default();
        if token.kind() != TokenKind::Token {
            event
                .details
                .push(Detail::fact(DetailKey::Kind, token.kind().name()));
            event
                .details
                .push(Detail::fact(DetailKey::Name, &token.name));
        }
        event.user = token.user;
    }
    let mut before = BTreeMap::new();
    for &id in affected_users {
        before.insert(id, find_user(c, id)?);
    }
    let outcome = apply(c, change)?;
    if outcome != UserOutcome::Done {
        return Ok(outcome);
    }
    for (id, before) in before {
        let after = find_user(c, id)?;
        let details = compare(before.as_ref(), after.as_ref());
        if *id == event.user {
            event.details.extend(details);
        } else if before.is_some() && after.is_none() {
            // an unverified account has given way to the owner of its email address
            let mut deletion = ActivityEvent::new(Action::AccountDeleted, Way::System);
            deletion.at = event.at;
            deletion.user.clone_from(id);
            deletion.details = details;
            store(c, deletion)?;
        }
    }
    if !(event.action.needs_details() && event.details.is_empty()) {
        store(c, event)?;
    }
    Ok(outcome)
}

pub fn record_all(c: &Connection, events: &[Framed<ActivityEvent>]) -> rusqlite::Result<()> {
    events.iter().try_for_each(|it| store(c, it.0.clone()))
}

/// Stores events that have waited on a node, without the data of people who were forgotten meanwhile.
pub fn record_queued(c: &Connection, events: &[Framed<ActivityEvent>]) -> rusqlite::Result<()> {
    for Framed(queued) in events {
        let mut event = queued.clone();
        for user in [&queued.user, &queued.actor] {
            if !user.is_empty() && is_forgotten(c, user, queued.at)? {
                event.forget(user);
            }
        }
        store(c, event)?;
    }
    Ok(())
}

/// Whether the account that had this id at the date `at` is gone, and no deletion says who it was.
fn is_forgotten(c: &Connection, user: &str, at: Millis) -> rusqlite::Result<bool> {
    let is_gone = find_user(c, user)?.is_none();
    Ok(match last_deletion(c, user)? {
        // an import may have given the id to another person since
        Some(deletion) => deletion.details.is_empty() && (is_gone || at <= deletion.at),
        None => is_gone,
    })
}

/// Deletes the events of one kind within these ids. The newest event stays, so that no id is used twice.
pub fn trim(c: &Connection, kind: ActivityKind, from: i64, to: i64) -> rusqlite::Result<()> {
    let actions = Action::ALL.iter().filter(|action| action.kind() == kind);
    let actions = action_list(actions);
    let sql = format!("DELETE FROM activity WHERE id BETWEEN ?1 AND ?2 AND action IN ({actions})");
    let to = to.min(newest_id(c)? - 1);
    c.prepare_cached(&sql)?.execute([from, to]).map(drop)
}

/// Removes what events say about a person: their IP addresses, and the values of their account.
pub fn forget(c: &Connection, user: &str) -> rusqlite::Result<()> {
    let mut rows = c.prepare("SELECT * FROM activity WHERE user = ?1 OR actor = ?1")?;
    let events = rows.query_map([user], ActivityEvent::read)?;
    for mut event in events.collect::<rusqlite::Result<Vec<_>>>()? {
        event.forget(user);
        event.write(c, "INSERT OR REPLACE")?;
    }
    Ok(())
}

fn store(c: &Connection, mut event: ActivityEvent) -> rusqlite::Result<()> {
    event.id = newest_id(c)? + 1;
    event.limit_details();
    event.write(c, "INSERT").map(drop)
}

impl ActivityEvent {
    /// Removes what it says about `user`, whom it is about or who acted.
    fn forget(&mut self, user: &str) {
        if self.user == user {
            self.details.clear();
        }
        if self.actor == user || self.actor.is_empty() {
            self.address.clear();
        }
    }

    /// Shortens long values and leaves out further details. A last detail with the key `…` counts those.
    pub fn limit_details(&mut self) {
        let mut bytes = 0;
        let mut kept = 0;
        for detail in self
            .details
            .iter_mut()
            .filter(|it| !it.is(DetailKey::Omitted))
        {
            for text in [&mut detail.key, &mut detail.before, &mut detail.after] {
                shorten(text);
            }
            bytes += detail.bytes();
            kept += usize::from(bytes <= ACTIVITY_DETAILS_BYTES_MAX);
        }
        if bytes > ACTIVITY_DETAILS_BYTES_MAX {
            let left_out = self.details.drain(kept..).count();
            self.details
                .push(Detail::fact(DetailKey::Omitted, format!("{left_out} more")));
        }
    }
}

fn shorten(text: &mut String) {
    if text.len() > VALUE_BYTES_MAX {
        text.truncate(text.floor_char_boundary(VALUE_BYTES_MAX - '…'.len_utf8()));
        text.push('…');
    }
}

/// How many accounts an import has added. Each one that it has changed has an event of its own.
fn count_created(changes: &[UserChange], outcome: &UserOutcome) -> u32 {
    let UserOutcome::Each(outcomes) = outcome else {
        return 0;
    };
    let created = changes.iter().zip(outcomes).filter(|(change, outcome)| {
        !matches!(change, UserChange::Record { .. }) && **outcome == UserOutcome::Done
    });
    u32::try_from(created.count()).unwrap_or(u32::MAX)
}

/// The values that differ. An account that does not exist has none.
fn compare(before: Option<&UserRow>, after: Option<&UserRow>) -> Vec<Detail> {
    let nobody = User::default();
    let [old, new] = [before, after].map(|row| row.map_or(&nobody, |row| &*row.user));
    let mut details = Vec::new();
    for ((key, before), (_, after)) in values_of(old).into_iter().zip(values_of(new)) {
        details.push(Detail::change(key, before, after));
    }
    let (old_groups, new_groups) = (list_groups(old, new), list_groups(new, old));
    details.push(Detail::change(DetailKey::Groups, old_groups, new_groups));
    if let (Some(before), Some(after)) = (before, after)
        && before.password_hash != after.password_hash
    {
        details.push(Detail::fact(DetailKey::Password, "changed"));
    }
    let names: BTreeSet<_> = old.attributes.keys().chain(new.attributes.keys()).collect();
    for name in names {
        let value = |user: &User| user.attributes.get(name).cloned().unwrap_or_default();
        details.push(Detail::attribute_change(name, value(old), value(new)));
    }
    details.retain(|detail| detail.before != detail.after);
    details
}

fn values_of(user: &User) -> Vec<(DetailKey, String)> {
    // names every field, so that a new one cannot be forgotten
    let User {
        email,
        profile,
        admin,
        approved,
        verified,
        disabled,
        username,
        role,
        expires_at,
        language,
        has_chosen_language: _,
        password_stamp: _,
        disabled_by_sync: _,
        disabled_by_app: _,
        created_by_app: _,
        creator_app: _,
        id: _,
        groups: _,
        created_at: _,
        attributes: _,
        extension: _,
    } = user;
    vec![
        (DetailKey::Email, email.clone()),
        (DetailKey::FirstName, profile.first_name.clone()),
        (DetailKey::LastName, profile.last_name.clone()),
        (DetailKey::Username, username.clone()),
        (DetailKey::Admin, admin.to_string()),
        (DetailKey::Approved, approved.to_string()),
        (DetailKey::Verified, verified.to_string()),
        (DetailKey::Disabled, disabled.to_string()),
        (DetailKey::Role, role.map_or("", Role::name).to_owned()),
        (
            DetailKey::ExpiresAt,
            expires_at.map(format_rfc3339).unwrap_or_default(),
        ),
        (DetailKey::Language, language.clone()),
    ]
}

/// The groups of `user`. If either list is long, `…` stands for the groups that are in both.
fn list_groups(user: &User, other: &User) -> String {
    let is_long = |user: &User| user.groups.join(",").len() > VALUE_BYTES_MAX;
    if !is_long(user) && !is_long(other) {
        return user.groups.join(",");
    }
    let own = user.groups.iter().filter(|it| !other.groups.contains(it));
    let groups: Vec<&str> = ["…"].into_iter().chain(own.map(String::as_str)).collect();
    groups.join(",")
}
