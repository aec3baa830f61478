//! Fair share: chooses the events that go when a kind has more than its share.
//!
//! The sources that hold most are cut down to one level, each losing its own oldest events (max-min
//! fairness). So a flood displaces itself. The level never falls below a floor: if the kind is still too
//! large then, it is full of ordinary events, and the oldest of all go.
//!
//! The same rule applies within each group: among the members of a crowd, among the actions of a source,
//! and among the subjects of an action. So nobody hides one deed behind many others.

use sojourn_store::state::sqlite::activity::Action;

use super::source::Source;

/// A group is not cut below this part of the room, because it is no flood then.
const FLOOR_DIVISOR: u64 = 100;
/// The same for a crowd, which stands for many people.
const CROWD_FLOOR_DIVISOR: u64 = 8;

/// An event that needs room.
#[derive(Debug, Clone, Copy)]
pub struct Claim {
    /// Its position among all events, oldest first.
    pub position: usize,
    bytes: u32,
    /// The groups that it belongs to, the widest first.
    path: [u64; 5],
    is_in_crowd: bool,
    pub is_kept: bool,
}

impl Claim {
    /// `subject` is equal for the events of an action that change the same things.
    pub fn new(position: usize, bytes: u32, source: Source, action: Action, subject: u64) -> Self {
        let [first, second, third] = source.path().map(Option::unwrap_or_default);
        Self {
            position,
            bytes,
            path: [first, second, third, action as u64, subject],
            is_in_crowd: source.is_in_crowd(),
            is_kept: true,
        }
    }
}

/// Gives up claims until the others fit into `room` bytes. Their order is not preserved.
pub fn share_out(claims: &mut [Claim], room: u64) {
    fit(claims, room, 0);
}

/// `claims` have the same path up to `depth`.
fn fit(claims: &mut [Claim], room: u64, depth: usize) {
    if kept_bytes(claims) <= room {
        return;
    }
    if depth < claims[0].path.len() {
        claims.sort_unstable_by_key(|it| (it.path[depth], it.position));
        let groups = claims.chunk_by_mut(|a, b| a.path[depth] == b.path[depth]);
        let groups: Vec<&mut [Claim]> = groups.collect();
        let demands = groups.iter().map(|it| Demand::of(it, room, depth));
        let demands: Vec<Demand> = demands.collect();
        let level = find_level(&demands, room);
        for (group, demand) in groups.into_iter().zip(demands) {
            fit(group, demand.granted_at(level), depth + 1);
        }
    }
    claims.sort_unstable_by_key(|it| it.position);
    let mut bytes = kept_bytes(claims);
    for claim in claims.iter_mut().filter(|it| it.is_kept) {
        if bytes <= room {
            break;
        }
        bytes -= u64::from(claim.bytes);
        claim.is_kept = false;
    }
}

/// The bytes that a group has, and those that it keeps at any level.
struct Demand {
    bytes: u64,
    floor: u64,
}

impl Demand {
    fn of(group: &[Claim], room: u64, depth: usize) -> Self {
        let newest = group[group.len() - 1];
        let divisor = if depth == 0 && newest.is_in_crowd {
            CROWD_FLOOR_DIVISOR
        } else {
            FLOOR_DIVISOR
        };
        Self {
            bytes: kept_bytes(group),
            // one event is no flood, however large it is
            floor: (room / divisor).max(newest.bytes.into()),
        }
    }

    fn granted_at(&self, level: u64) -> u64 {
        self.bytes.min(level.max(self.floor))
    }
}

/// The highest level at which all groups fit into `room`; 0 if not even their floors do.
fn find_level(demands: &[Demand], room: u64) -> u64 {
    let (mut low, mut high) = (0, room);
    while low < high {
        let level = high - (high - low) / 2;
        if demands.iter().map(|it| it.granted_at(level)).sum::<u64>() <= room {
            low = level;
        } else {
            high = level - 1;
        }
    }
    low
}

fn kept_bytes(claims: &[Claim]) -> u64 {
    let kept = claims.iter().filter(|it| it.is_kept);
    kept.map(|it| u64::from(it.bytes)).sum()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Which of these events, each with its account and its bytes, are kept.
    fn keep(events: &[(u64, u32)], room: u64) -> Vec<bool> {
        let claim = |(position, (account, bytes)): (usize, &(u64, u32))| {
            let source = Source::Single(account + 2);
            Claim::new(position, *bytes, source, Action::SignedIn, 0)
        };
        let mut claims: Vec<Claim> = events.iter().enumerate().map(claim).collect();
        share_out(&mut claims, room);
        assert!(kept_bytes(&claims) <= room);
        claims.sort_by_key(|it| it.position);
        claims.iter().map(|it| it.is_kept).collect()
    }

    proptest! {
        #[test]
        fn one_source_loses_only_its_oldest_excess(
            sizes in prop::collection::vec(1..300u32, 0..40),
            room in 0..6_000u64,
        ) {
            let events: Vec<_> = sizes.iter().map(|bytes| (0, *bytes)).collect();
            let mut bytes = 0;
            let fits = sizes.iter().rev().map(|size| {
                bytes += u64::from(*size);
                bytes <= room
            });
            let mut expected: Vec<bool> = fits.collect();
            expected.reverse();
            prop_assert_eq!(keep(&events, room), expected);
        }

        #[test]
        fn source_within_its_equal_part_loses_nothing(
            events in prop::collection::vec((0..64u64, 100..300u32), 0..300),
            room in 3_000..30_000u64,
        ) {
            // half of the events are those of account 0, and few those of account 6
            let events: Vec<_> = events.iter().map(|(n, bytes)| (u64::from((n | 64).trailing_zeros()), *bytes)).collect();
            for ((account, _), is_kept) in events.iter().zip(keep(&events, room)) {
                let own = events.iter().filter(|it| it.0 == *account);
                prop_assert!(is_kept || own.map(|it| u64::from(it.1)).sum::<u64>() > room / 7);
            }
        }

        #[test]
        #[ignore = "is slow (.ci/run)"]
        fn oldest_events_go_first_under_ordinary_load(
            events in prop::collection::vec((0..500u64, 200..300u32), 3_000..4_000),
        ) {
            prop_assert!(keep(&events, 650_000).is_sorted());
        }
    }

    #[test]
    fn flood_into_a_full_log_displaces_one_percent() {
        let ordinary = (0..1_000).map(|n| (n + 1, 100));
        let events: Vec<_> = ordinary.chain([(0, 100); 5_000]).collect();
        let kept = keep(&events, 100_000);
        assert_eq!(kept[..1_000].iter().filter(|it| !**it).count(), 10);
        assert!(kept[..1_000].is_sorted());
    }
}
