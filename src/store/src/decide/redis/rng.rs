//! Random members: uniform choice for `SPOP`, `SRANDMEMBER`, `HRANDFIELD` and `RANDOMKEY`.
//!
//! Nodes need not draw the same members: only the leader draws what a command removes, and the log
//! carries the result.

use std::collections::HashMap;

use super::reply::{Reply, errors};
use super::work_limit::{MEMBER_STEPS, WorkLimit};
use crate::decide::overlay::Overlay;

/// Most members in one sample with repetition.
const SAMPLE_MAX: i64 = 1 << 16;

/// The random number generator of one command.
pub(super) struct MemberRng(u64);

impl MemberRng {
    pub fn new(overlay: &Overlay<'_>) -> Self {
        Self::from_seed(overlay.next_random())
    }

    fn from_seed(seed: u64) -> Self {
        // xorshift never leaves the state 0
        Self(seed.max(1))
    }

    fn below(&mut self, bound: usize) -> usize {
        // xorshift64*
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        let random = self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 32;
        ((random * bound as u64) >> 32) as usize
    }

    pub fn choose<'a, T>(&mut self, all: &'a [T]) -> Option<&'a T> {
        all.get(self.below(all.len()))
    }

    /// `count` different random ranks below `len`, or all of them.
    fn distinct_ranks(&mut self, len: usize, count: usize) -> Vec<usize> {
        // Fisher and Yates's shuffle, which stores only the ranks that it has moved
        let mut moved = HashMap::new();
        let mut draw = |index| {
            let other = index + self.below(len - index);
            let displaced = moved.remove(&index).unwrap_or(index);
            if other == index {
                return displaced;
            }
            moved.insert(other, displaced).unwrap_or(other)
        };
        (0..count.min(len)).map(&mut draw).collect()
    }

    /// `count` ranks below `len` without repetition, or `-count` with repetition if `count` is negative.
    ///
    /// # Errors
    /// If the negative count is out of range, or the sample exceeds the work limit.
    pub fn sample(
        &mut self,
        work: &WorkLimit,
        len: usize,
        count: i64,
    ) -> Result<Vec<usize>, Reply> {
        if count < -SAMPLE_MAX {
            return Err(errors::out_of_range());
        }
        let size = usize::try_from(count.unsigned_abs()).unwrap_or(usize::MAX);
        if count < 0 && len > 0 {
            work.charge(size)?;
            return Ok((0..size).map(|_| self.below(len)).collect());
        }
        work.charge(size.min(len) * MEMBER_STEPS)?;
        // a sample of all members keeps their order
        Ok(if size >= len {
            (0..len).collect()
        } else {
            self.distinct_ranks(len, size)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::hash::BuildHasher as _;

    use super::*;

    const MEMBERS: usize = 20;
    const ROUNDS: u64 = 50_000;

    /// Chi-squared statistic of the members' counts: 19 on average, and above 44 in one of a
    /// thousand runs.
    fn chi_square(
        sample_size: usize,
        mut draw: impl FnMut(&mut MemberRng, &[usize]) -> Vec<usize>,
    ) -> f64 {
        let all = (0..MEMBERS).collect::<Vec<_>>();
        let mut counts = [0_u32; MEMBERS];
        for round in 0..ROUNDS {
            // a new seed for each command, as in production
            let seed = foldhash::quality::FixedState::with_seed(7).hash_one(round);
            draw(&mut MemberRng::from_seed(seed), &all)
                .into_iter()
                .for_each(|member| counts[member] += 1);
        }
        let expected = ROUNDS as f64 * sample_size as f64 / MEMBERS as f64;
        counts
            .iter()
            .map(|count| (f64::from(*count) - expected).powi(2) / expected)
            .sum()
    }

    #[test]
    fn every_member_is_equally_likely() {
        assert!(chi_square(1, |rng, all| rng.choose(all).into_iter().copied().collect()) < 44.0);
        assert!(chi_square(3, |rng, all| rng.distinct_ranks(all.len(), 3)) < 44.0);
        assert!(chi_square(15, |rng, all| rng.distinct_ranks(all.len(), 15)) < 44.0);
        assert!(
            chi_square(5, |rng, all| rng
                .sample(&WorkLimit::default(), all.len(), -5)
                .expect("draw a sample"))
                < 44.0
        );
    }

    #[test]
    fn distinct_sample_repeats_no_member() {
        let mut sample = MemberRng::from_seed(7).distinct_ranks(5, 5);
        sample.sort_unstable();
        assert_eq!(sample, [0, 1, 2, 3, 4]);
    }
}
