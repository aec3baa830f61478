//! The sizes and costs that all kinds of password hashes must keep to, and the errors for others.

use std::ops::RangeInclusive;

/// The most PBKDF2 iterations: a few seconds.
pub const PBKDF2_ROUNDS_MAX: u32 = 10_000_000;
/// Shorter hashes could match by chance; longer ones only cost time.
pub const ACCEPTED_HASH_BYTES: RangeInclusive<usize> = 16..=64;
pub const ACCEPTED_SALT_BYTES: RangeInclusive<usize> = 1..=128;

pub fn damaged_hash_error(scheme: &str) -> String {
    format!("the {scheme} password hash is damaged")
}

pub fn costly_hash_error(scheme: &str) -> String {
    format!("the parameters of the {scheme} hash would cost too much memory or time to verify")
}
