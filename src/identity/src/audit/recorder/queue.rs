//! Queue: the events that wait until they are written.
//!
//! The first refusal of its kind is written at once, so that an admin who looks for it finds it.
//! Equal ones within the next minute become one further event with a count.
//!
//! A source may have only as many events waiting as there is room left. So one flood fills half of the
//! queue, two fill a third each, and others always find room. The same holds within a crowd.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

use sojourn_base::clock::Millis;
use sojourn_base::limits::ACTIVITY_QUEUE_MAX;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::sqlite::activity::{ActivityEvent, ActivityKind};

use super::dropped::Losses;
use super::source::Source;
use crate::local::metrics::count_dropped_event;

/// Events in one `Op`.
const BATCH_MAX: usize = 200;
const REPEAT_WINDOW_MS: Millis = 60_000;

/// A kind, a depth in the path of a source, and the key there. Depth 0 is the whole kind.
type Group = (usize, usize, u64);

#[derive(Default)]
pub struct EventQueue {
    events: VecDeque<(ActivityEvent, Source)>,
    /// How many events of each group wait.
    counts: HashMap<Group, usize>,
    /// By refusal without its time.
    repeats: HashMap<ActivityEvent, Repeats>,
    /// What was dropped, until the cluster knows it.
    pub losses: Losses,
}

struct Repeats {
    source: Source,
    since: Millis,
    last_at: Millis,
    count: u32,
}

impl EventQueue {
    /// Returns `false` if the event was dropped, because too many of its source wait.
    pub fn push(&mut self, event: ActivityEvent, source: Source) -> bool {
        if event.action.kind() != ActivityKind::Refusals {
            return self.append(event, source);
        }
        let at = event.at;
        let key = ActivityEvent {
            at: 0,
            ..event.clone()
        };
        if let Some(repeats) = self.repeats.get_mut(&key) {
            repeats.count = repeats.count.saturating_add(1);
            repeats.last_at = at;
            return true;
        }
        let is_queued = self.append(event, source);
        if is_queued && self.repeats.len() < ACTIVITY_QUEUE_MAX {
            let first = Repeats {
                source,
                since: at,
                last_at: at,
                count: 0,
            };
            self.repeats.insert(key, first);
        }
        is_queued
    }

    /// Queues the repeated refusals whose minute is over at `now`.
    pub fn release_repeats(&mut self, now: Millis) {
        let is_over =
            |repeats: &Repeats| !(0..REPEAT_WINDOW_MS).contains(&now.saturating_sub(repeats.since));
        let over: Vec<_> = self.repeats.extract_if(|_, it| is_over(it)).collect();
        for (event, repeats) in over {
            if repeats.count > 0 {
                let merged = ActivityEvent {
                    at: repeats.last_at,
                    count: repeats.count,
                    ..event
                };
                self.append(merged, repeats.source);
            }
        }
    }

    /// The oldest events. They stay until [`Self::remove_written`].
    pub fn next_batch(&self) -> Vec<Framed<ActivityEvent>> {
        let oldest = self.events.iter().take(BATCH_MAX);
        oldest.map(|(event, _)| Framed(event.clone())).collect()
    }

    /// Returns whether more events wait.
    pub fn remove_written(&mut self, count: usize) -> bool {
        for (event, source) in self.events.drain(..count) {
            for group in groups_of(event.action.kind(), source) {
                if let Entry::Occupied(mut waiting) = self.counts.entry(group) {
                    *waiting.get_mut() -= 1;
                    if *waiting.get() == 0 {
                        waiting.remove();
                    }
                }
            }
        }
        !self.events.is_empty()
    }

    fn append(&mut self, event: ActivityEvent, source: Source) -> bool {
        let kind = event.action.kind();
        let counts = groups_of(kind, source).filter_map(|group| self.counts.get(&group));
        if counts.sum::<usize>() >= ACTIVITY_QUEUE_MAX {
            count_dropped_event();
            self.losses.add(kind, event.at);
            return false;
        }
        for group in groups_of(kind, source) {
            *self.counts.entry(group).or_default() += 1;
        }
        self.events.push_back((event, source));
        true
    }
}

fn groups_of(kind: ActivityKind, source: Source) -> impl Iterator<Item = Group> {
    let keys = [0].into_iter().chain(source.path().into_iter().flatten());
    keys.enumerate()
        .map(move |(depth, key)| (kind as usize, depth, key))
}

#[cfg(test)]
mod tests {
    use sojourn_store::state::sqlite::activity::{Action, Way};

    use super::*;

    fn event(action: Action, user: usize, at: Millis) -> ActivityEvent {
        ActivityEvent {
            at,
            user: user.to_string(),
            ..ActivityEvent::new(action, Way::Proxy)
        }
    }

    fn times_and_counts(queue: &EventQueue) -> Vec<(Millis, u32)> {
        queue
            .next_batch()
            .iter()
            .map(|it| (it.at, it.count))
            .collect()
    }

    #[test]
    fn repeated_refusals_become_one_event() {
        let mut queue = EventQueue::default();
        for at in [0, 10, 20, 30] {
            queue.push(event(Action::Refused, 1, at), Source::Single(2));
        }
        queue.release_repeats(REPEAT_WINDOW_MS - 1);
        assert_eq!(times_and_counts(&queue), [(0, 1)]);
        queue.release_repeats(REPEAT_WINDOW_MS);
        assert_eq!(times_and_counts(&queue), [(0, 1), (30, 3)]);
    }

    #[test]
    fn flood_of_refusals_leaves_room_for_visits() {
        let mut queue = EventQueue::default();
        let refusals = (0..2 * ACTIVITY_QUEUE_MAX).map(|user| event(Action::Refused, user, 0));
        let sources = (2..).map(Source::Single);
        let queued = refusals
            .zip(sources)
            .filter(|(it, source)| queue.push(it.clone(), *source))
            .count();
        assert_eq!(queued, ACTIVITY_QUEUE_MAX);
        assert!(queue.push(event(Action::Entered, 0, 0), Source::Single(2)));
    }

    #[test]
    fn floods_leave_room_for_every_other_source() {
        let mut queue = EventQueue::default();
        let mut users = 0..;
        let mut push = |source| {
            let user = users.next().expect("count on");
            queue.push(event(Action::Refused, user, 7), source)
        };
        let floods: [fn(u64) -> Source; 5] = [
            |_| Source::Single(2),
            |_| Source::Anonymous(2, 2),
            |n| Source::Anonymous(3, n),
            |_| Source::Newcomer(2),
            |n| Source::Newcomer(n + 4),
        ];
        for (at, flood) in floods.into_iter().enumerate() {
            let queued = (0..).take_while(|n| push(flood(*n))).count();
            assert!(queued > 0, "flood {at} has found no room");
        }
        assert!(push(Source::Single(3)));
        assert_ne!(queue.losses, Losses::default());
        while queue.remove_written(1) {}
        assert!(queue.counts.is_empty());
    }
}
