//! Seeded RNG: random numbers that a test can repeat from its seed.

/// SplitMix64 (Steele, Lea, Flood 2014): small, and good enough for test data.
pub struct SeededRng(u64);

impl SeededRng {
    /// Creates a generator from the seed in `TEST_SEED`. Also returns the seed, to print it.
    ///
    /// `.cargo/config.toml` sets the variable. A test program that runs without it uses 0.
    pub fn seeded() -> (Self, u64) {
        let seed =
            std::env::var("TEST_SEED").map_or(0, |seed| seed.parse().expect("parse TEST_SEED"));
        (Self(seed), seed)
    }

    /// Creates a generator from `seed`.
    pub fn of(seed: u64) -> Self {
        Self(seed)
    }

    /// Creates an independent generator, for a concurrent task.
    pub fn split(&mut self) -> Self {
        Self(self.next())
    }

    /// Returns a number below `end`.
    pub fn below(&mut self, end: u64) -> u64 {
        self.next() % end.max(1)
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}

/// By how much `TEST_FUZZ_FACTOR` multiplies the number of random inputs.
pub fn fuzz_factor() -> u64 {
    std::env::var("TEST_FUZZ_FACTOR")
        .map_or(1, |factor| factor.parse().expect("parse TEST_FUZZ_FACTOR"))
}
