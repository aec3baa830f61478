//! Choice: selects the instance for a request by rendezvous hashing.
//!
//! All nodes choose alike without shared state, and the loss of an instance moves only its own users.
//! Nodes of two releases work side by side, so the hash must never change.

use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};

const FNV_OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;
const FNV_PRIME: u64 = 0x0100_0000_01b3;

/// Which requests go to the same instance.
#[derive(Debug, Clone, Copy)]
pub enum Affinity<'a> {
    /// Those of the user with this ID.
    User(&'a str),
    Address(IpAddr),
    /// The instances take turns.
    None,
}

/// The hashes of an upstream's origin, and of one address of its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct InstanceId {
    origin: u64,
    address: u64,
}

impl InstanceId {
    pub fn of(origin: &str) -> Self {
        Self {
            origin: hash(origin.as_bytes()),
            address: 0,
        }
    }

    pub fn at(self, address: Option<IpAddr>) -> Self {
        Self {
            address: address.map_or(0, hash_address),
            ..self
        }
    }

    /// The origin decides first, so nodes agree on the upstream even if they resolve its name differently.
    fn score(self, key: u64) -> [u64; 2] {
        [mix(self.origin ^ key), mix(self.address ^ key)]
    }
}

/// How promising an instance is for a request, from least to most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Tried,
    Down,
    /// A dying process may accept one more connection, and close that too.
    HasClosed,
    Up,
}

pub(super) struct Candidate {
    pub id: InstanceId,
    pub rank: Rank,
}

/// The index of one of the candidates with the best rank.
pub(super) fn choose(
    candidates: &[Candidate],
    affinity: Affinity<'_>,
    turns: &AtomicUsize,
) -> usize {
    let rank = candidates.iter().map(|it| it.rank).max();
    let mut best = (0..candidates.len()).filter(|at| Some(candidates[*at].rank) == rank);
    let key = match affinity {
        Affinity::User(id) => hash(id.as_bytes()),
        Affinity::Address(address) => hash_address(address),
        Affinity::None => {
            let turn = turns.fetch_add(1, Ordering::Relaxed) % best.clone().count();
            return best.nth(turn).unwrap_or(0);
        }
    };
    best.max_by_key(|at| candidates[*at].id.score(key))
        .unwrap_or(0)
}

fn hash_address(address: IpAddr) -> u64 {
    match address {
        IpAddr::V4(address) => hash(&address.to_ipv6_mapped().octets()),
        IpAddr::V6(address) => hash(&address.octets()),
    }
}

/// FNV-1a, mixed so that similar inputs differ in all bits.
fn hash(bytes: &[u8]) -> u64 {
    mix(bytes.iter().fold(FNV_OFFSET_BASIS, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(FNV_PRIME)
    }))
}

/// The finalizer of `SplitMix64`.
fn mix(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE_DOWN: [Rank; 3] = [Rank::Up, Rank::Down, Rank::Up];

    fn candidates(ranks: [Rank; 3]) -> [Candidate; 3] {
        std::array::from_fn(|at| Candidate {
            id: InstanceId::of(&format!("http://10.0.0.{at}")),
            rank: ranks[at],
        })
    }

    fn choose_for_users(ranks: [Rank; 3]) -> Vec<usize> {
        let candidates = candidates(ranks);
        let turns = AtomicUsize::new(0);
        let users = (0..3_000).map(|number| format!("user{number}"));
        users
            .map(|id| choose(&candidates, Affinity::User(&id), &turns))
            .collect()
    }

    #[test]
    fn choice_is_even_and_never_changes() {
        let chosen = choose_for_users([Rank::Up; 3]);
        let counts = [0, 1, 2].map(|at| chosen.iter().filter(|it| **it == at).count());
        assert_eq!(counts, [967, 972, 1061]);
        assert_eq!(chosen, choose_for_users([Rank::Down; 3]));
    }

    #[test]
    fn lost_instance_moves_only_its_own_users() {
        let before = choose_for_users([Rank::Up; 3]);
        for (before, after) in before.into_iter().zip(choose_for_users(ONE_DOWN)) {
            assert_eq!(before == after, before != 1);
        }
    }

    #[test]
    fn healthy_instances_take_turns() {
        let turns = AtomicUsize::new(0);
        let chosen = [(); 4].map(|()| choose(&candidates(ONE_DOWN), Affinity::None, &turns));
        assert_eq!(chosen, [0, 2, 0, 2]);
    }
}
