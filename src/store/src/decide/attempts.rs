//! Attempts: limits how often something may be tried, such as a password.
//!
//! After the free attempts, each further one starts a waiting time that doubles.

use sojourn_base::clock::Millis;

use super::overlay::MemoryClass;
use super::{AttemptBudget, Outcome, Overlay, RefundAttempts};
use crate::state::{Effect, Entry, State};

impl AttemptBudget {
    /// Whether the leader would refuse another attempt, as far as this node knows.
    pub fn is_used_up(&self, state: &State, now: Millis) -> bool {
        now < AttemptCounter::from_entry(state.live_entry(&self.key, now)).blocked_until
    }
}

pub(super) fn consume_attempts(
    view: &Overlay<'_>,
    budgets: &[AttemptBudget],
    effects: &mut Vec<Effect>,
) -> Outcome {
    let mut writes = Vec::new();
    let refusals = budgets
        .iter()
        .filter_map(|budget| consume_attempt(view, budget, &mut writes).err());
    let longest = refusals.max_by_key(|refusal| match refusal {
        Outcome::RateLimited { wait_ms } => *wait_ms,
        _ => i64::MAX,
    });
    longest.unwrap_or_else(|| {
        effects.append(&mut writes);
        Outcome::Done
    })
}

/// Counts one attempt. After the free ones, each attempt starts a waiting time that doubles.
/// Returns the refusal if there is one.
fn consume_attempt(
    view: &Overlay<'_>,
    budget: &AttemptBudget,
    effects: &mut Vec<Effect>,
) -> Result<(), Outcome> {
    let existing = view.live(&budget.key);
    let class = if budget.key.is_for_known_browser() {
        MemoryClass::AttemptFromKnownBrowser
    } else {
        MemoryClass::Attempt
    };
    if existing.is_none() && !view.has_room(class) {
        return Err(Outcome::Full);
    }
    let counter = AttemptCounter::from_entry(existing);
    if view.now < counter.blocked_until {
        return Err(Outcome::RateLimited {
            wait_ms: counter.blocked_until - view.now,
        });
    }
    let count = counter.count.saturating_add(1);
    let blocked_until = match count.checked_sub(budget.free_attempts) {
        None => 0,
        Some(doublings) => {
            let wait = budget
                .backoff_ms
                .saturating_mul(1 << doublings.min(20))
                .min(budget.backoff_max_ms);
            view.now.saturating_add(wait)
        }
    };
    // fewer attempts are remembered for a shorter time, so that attempts with invented names do not
    // fill the memory
    let remember_ms = i64::from(count.min(budget.free_attempts).max(1)) * budget.forget_after_ms
        / i64::from(budget.free_attempts.max(1));
    let deadline = view.now.saturating_add(remember_ms).max(blocked_until);
    effects.push(Effect::Put(
        budget.key.clone(),
        AttemptCounter {
            count,
            blocked_until,
        }
        .to_entry(deadline, view.now),
    ));
    Ok(())
}

pub(super) fn refund_attempts(
    view: &Overlay<'_>,
    refund: &RefundAttempts,
    effects: &mut Vec<Effect>,
) -> Outcome {
    for key in &refund.reset {
        if view.live(key).is_some() {
            effects.push(Effect::Remove(key.clone()));
        }
    }
    for key in &refund.decrement {
        if let Some(entry) = view.live(key) {
            let counter = AttemptCounter::from_entry(Some(entry.clone()));
            let fewer = AttemptCounter {
                count: counter.count.saturating_sub(1),
                blocked_until: 0,
            };
            effects.push(Effect::Put(
                key.clone(),
                fewer.to_entry(entry.deadline(), view.now),
            ));
        }
    }
    Outcome::Done
}

/// The value of a counter's entry: the count (u32) and the end of the waiting time (i64),
/// little-endian.
struct AttemptCounter {
    count: u32,
    blocked_until: Millis,
}

impl AttemptCounter {
    fn from_entry(entry: Option<Entry>) -> Self {
        let parts = entry
            .as_ref()
            .and_then(|e| e.value().split_first_chunk::<4>());
        let blocked_until = parts
            .and_then(|(_, rest)| rest.try_into().ok().map(i64::from_le_bytes))
            .unwrap_or(0);
        Self {
            count: parts.map_or(0, |(count, _)| u32::from_le_bytes(*count)),
            blocked_until,
        }
    }

    fn to_entry(&self, deadline: Millis, stamp: Millis) -> Entry {
        let mut value = self.count.to_le_bytes().to_vec();
        value.extend_from_slice(&self.blocked_until.to_le_bytes());
        Entry::plain(&value, deadline, stamp)
    }
}
