//! Queue: adds and removes deliveries while the log is applied.

use std::collections::BTreeMap;

use rusqlite::{Connection, params};
use sojourn_base::clock::Millis;

use super::rows::{Delivery, DeliveryReport, Receiver, UserEvent, list_receivers};
use crate::state::codec::Framed;
use crate::state::sqlite::frame_rows::FrameRow as _;
use crate::state::sqlite::user_rows::find_user;
use crate::state::user::User;

/// Calls `apply`, and queues an event for each of the `affected` users whom it changes.
pub fn with_deliveries<T>(
    c: &Connection,
    index: u64,
    stamp: Millis,
    affected: &[&String],
    apply: impl FnOnce() -> rusqlite::Result<T>,
) -> rusqlite::Result<T> {
    if affected.is_empty() {
        return apply();
    }
    let receivers = list_receivers(c)?;
    if receivers.is_empty() {
        return apply();
    }
    let mut earlier = BTreeMap::new();
    for &id in affected {
        earlier.insert(id, find_user(c, id)?);
    }
    let outcome = apply()?;
    for (id, before) in earlier {
        let event = match (before, find_user(c, id)?) {
            (None, Some(_)) => UserEvent::Created,
            (Some(_), None) => UserEvent::Deleted,
            (Some(old), Some(new)) if !is_same_for_apps(&old.user, &new.user) => UserEvent::Updated,
            (Some(_), Some(_)) | (None, None) => continue,
        };
        for receiver in &receivers {
            let delivery = Delivery {
                app: receiver.app.clone(),
                user: id.clone(),
                event,
                index,
                stamp,
                failures: 0,
            };
            delivery.write(c, "INSERT OR REPLACE")?;
        }
    }
    Ok(outcome)
}

/// Compares what the API lists of an account. Log entries are applied by this rule, so a new field
/// must keep its default until its format step.
fn is_same_for_apps(old: &User, new: &User) -> bool {
    old.email == new.email
        && old.verified == new.verified
        && old.username == new.username
        && old.profile == new.profile
        && old.groups == new.groups
        && old.attributes == new.attributes
        && old.admin == new.admin
        && old.role == new.role
        && old.expires_at == new.expires_at
        && old.language == new.language
        && old.approved == new.approved
        && old.disabled == new.disabled
        && old.created_at == new.created_at
}

pub fn set_receivers(c: &Connection, apps: &[String]) -> rusqlite::Result<()> {
    for receiver in list_receivers(c)? {
        if !apps.contains(&receiver.app) {
            c.execute("DELETE FROM deliveries WHERE app = ?1", [&receiver.app])?;
            c.execute("DELETE FROM receivers WHERE app = ?1", [&receiver.app])?;
        }
    }
    for app in apps {
        let receiver = Receiver {
            app: app.clone(),
            ..Receiver::default()
        };
        receiver.write(c, "INSERT OR IGNORE")?;
    }
    Ok(())
}

pub fn record_report(c: &Connection, report: &DeliveryReport) -> rusqlite::Result<()> {
    const HAS_FAILED: &str =
        "SELECT EXISTS (SELECT 1 FROM deliveries WHERE app = ?1 AND failures > 0)";
    let mut receivers = list_receivers(c)?.into_iter();
    let Some(mut receiver) = receivers.find(|it| it.app == report.app) else {
        return Ok(());
    };
    for Framed(accepted) in &report.accepted {
        remove_unchanged(c, accepted)?;
    }
    for Framed(failed) in &report.failed {
        if remove_unchanged(c, failed)? {
            let mut retry = failed.clone();
            retry.failures = retry.failures.saturating_add(1);
            retry.write(c, "INSERT")?;
        }
    }
    if !report.failed.is_empty() {
        receiver.last_error.clone_from(&report.error);
        receiver.failing_since.get_or_insert(report.now);
        let dropped = drop_expired(c, report)?;
        if dropped > 0 {
            receiver.dropped += dropped as u64;
            receiver.dropped_at = Some(report.now);
        }
    }
    if !c.query_row(HAS_FAILED, [&report.app], |row| row.get::<_, bool>(0))? {
        receiver.last_error.clear();
        receiver.failing_since = None;
    }
    receiver.write(c, "INSERT OR REPLACE").map(drop)
}

/// Returns `false` if the row is gone, or a later change has replaced it. The app may have looked the
/// user up before that change.
fn remove_unchanged(c: &Connection, sent: &Delivery) -> rusqlite::Result<bool> {
    const SQL: &str =
        "DELETE FROM deliveries WHERE app = ?1 AND user = ?2 AND event = ?3 AND log_index = ?4";
    let event = sent.event as i64;
    let index = sent.index.cast_signed();
    let mut statement = c.prepare_cached(SQL)?;
    Ok(statement.execute(params![sent.app, sent.user, event, index])? == 1)
}

fn drop_expired(c: &Connection, report: &DeliveryReport) -> rusqlite::Result<usize> {
    // the order is total, so that every node drops the same rows
    const SQL: &str = "
        DELETE FROM deliveries WHERE (app, user, event) IN (
            SELECT app, user, event FROM deliveries WHERE app = ?1 AND stamp < ?2 ORDER BY stamp, user, event LIMIT ?3
        )
    ";
    c.execute(
        SQL,
        params![report.app, report.expired_before, report.dropped_max],
    )
}
