//! Retention: has all nodes keep the messages of an app while it has subscribers behind a connector.
//!
//! A node with such a subscriber writes the app's marker before it confirms the subscription, and renews it
//! from then on. See `history`.

use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_base::limits::connector::{LEASE_MS, RECORD_MS};
use sojourn_store::decide::{LaneAction, LaneStep};
use tokio::time::sleep;

use super::history::MARKER_LANE;
use crate::keyspace::lane::submit_empty;
use crate::keyspace::{Keyspace, Scope};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The age at which a marker is renewed. The rest of its time outlasts a connector's wait for a node.
const RENEWAL_MS: Millis = 15_000;

/// Writes the marker of the client's app, unless it is recent.
///
/// # Errors
/// `Unavailable`, `OutcomeUnknown`, `Full`.
pub async fn keep_messages(keyspace: &Keyspace, scope: &Scope) -> Result<()> {
    let Some(app) = &scope.app else {
        return Ok(());
    };
    let now = keyspace.now();
    let kept_until = keyspace.broker.history.lock().kept_until(app);
    if kept_until.is_some_and(|until| until - now > RECORD_MS - RENEWAL_MS) {
        return Ok(());
    }
    let step = LaneStep {
        lane: MARKER_LANE,
        generation: 0,
        deadline: now + LEASE_MS,
        action: LaneAction::Move,
    };
    submit_empty(&*keyspace.log, scope, step).await
}

/// Never returns.
pub async fn renew_markers(keyspace: &Keyspace) {
    loop {
        sleep(CHECK_INTERVAL).await;
        for subscribers in keyspace.broker.all_subscribers() {
            if let Some(scope) = subscribers.movable_scope.get() {
                // the next round tries again
                let _ = keep_messages(keyspace, scope).await;
            }
        }
    }
}
