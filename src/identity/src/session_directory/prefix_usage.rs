//! Prefix usage: which prefixes use the memory of an app, so that an operator can name its cache.
//!
//! Any key may be the ID of a session that Sojourn does not recognise. So a prefix consists only of plain words,
//! and never of the last word of a key.

use std::cmp::Reverse;
use std::collections::HashMap;

use serde::Serialize;
use sojourn_store::state::key::split_database;
use sojourn_store::state::{AppKeys, Entry};

/// Further prefixes of an app count as keys without one.
const COUNTED_PREFIXES_MAX: usize = 1_000;
const SHOWN_PREFIXES_MAX: usize = 12;
const PREFIX_BYTES_MAX: usize = 48;
/// The shortest IDs of PHP have 22 characters.
const WORD_BYTES_MAX: usize = 14;

/// The keys of an app that have the same database and prefix, and are sessions or not.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct PrefixUsage {
    pub database: u8,
    /// Empty for keys without one.
    pub prefix: String,
    pub are_sessions: bool,
    pub keys: u64,
    pub bytes: u64,
    /// The part of `bytes` that can be evicted.
    pub cached_bytes: u64,
}

/// Counts the entries of one app.
pub struct PrefixCounter {
    keys: AppKeys,
    groups: HashMap<(u8, String, bool), PrefixUsage>,
}

impl PrefixCounter {
    pub fn new(keys: AppKeys) -> Self {
        let groups = HashMap::new();
        Self { keys, groups }
    }

    pub fn add(&mut self, entry: &Entry, is_session: bool, is_cached: bool) {
        let Some((db, raw)) = split_database(entry.key()) else {
            return;
        };
        let own_len = self.keys.prefix_len_of(db, raw).unwrap_or(0);
        let prefix = &raw[..own_len + find_prefix_len(&raw[own_len..])];
        let mut group = (db.number, prefix.escape_ascii().to_string(), is_session);
        if self.groups.len() >= COUNTED_PREFIXES_MAX && !self.groups.contains_key(&group) {
            group = (db.number, String::new(), is_session);
        }
        let usage = self.groups.entry(group).or_default();
        let bytes = entry.memory_cost();
        usage.keys += 1;
        usage.bytes += bytes;
        usage.cached_bytes += if is_cached { bytes } else { 0 };
    }

    /// Those that use the most memory, the largest first.
    pub fn into_largest(self) -> Vec<PrefixUsage> {
        let mut all = Vec::new();
        for ((database, prefix, are_sessions), usage) in self.groups {
            all.push(PrefixUsage {
                database,
                prefix,
                are_sessions,
                ..usage
            });
        }
        all.sort_by_key(|usage| (Reverse(usage.bytes), usage.prefix.clone()));
        all.truncate(SHOWN_PREFIXES_MAX);
        all
    }
}

/// How much of a key is its prefix: the plain words before the first colon that follows a letter.
///
/// It includes the next word if that ends in "session", because MediaWiki has these among its cached keys.
pub fn find_prefix_len(raw: &[u8]) -> usize {
    let start = &raw[..raw.len().min(PREFIX_BYTES_MAX)];
    let mut len = 0;
    let mut is_complete = false;
    for piece in start.split_inclusive(|byte| !byte.is_ascii_alphanumeric()) {
        let Some((separator, word)) = piece.split_last() else {
            break;
        };
        if !separator.is_ascii_punctuation() || !is_plain_word(word) {
            break;
        }
        if is_complete && !word.to_ascii_lowercase().ends_with(b"session") {
            break;
        }
        len += piece.len();
        is_complete |= *separator == b':' && raw[..len].iter().any(u8::is_ascii_alphabetic);
    }
    len
}

/// Whether people rather than a random generator have written this, like `cache`, `PHPREDIS`, `WANCache`, `v2` or `1`.
fn is_plain_word(word: &[u8]) -> bool {
    let letters = match word.split_last() {
        Some((last, letters)) if last.is_ascii_digit() => letters,
        _ => word,
    };
    let mut after_capitals = letters.iter().skip_while(|byte| byte.is_ascii_uppercase());
    after_capitals.all(u8::is_ascii_lowercase) && word.len() <= WORD_BYTES_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefix_has_no_part_of_an_id() {
        for (key, prefix) in [
            ("page:about:en", "page:"),
            ("PHPREDIS_SESSION:5f0c1d2e3a4b", "PHPREDIS_SESSION:"),
            ("laravel_cache_:Xk3fQ9vLm2", "laravel_cache_:"),
            (":1:views.cache_page.5f0c1d.en", ":1:views.cache_page."),
            (
                ":1:django.contrib.sessions.cachek3fq9vlm2",
                ":1:django.contrib.sessions.",
            ),
            ("WANCache:wiki:page:1|#|v", "WANCache:"),
            ("wiki:MWSession:5f0c1d2e3a4b", "wiki:MWSession:"),
            ("wiki:pcache:idhash:1", "wiki:"),
            ("5f0c1d2e3a4b5c6d7e8f9a0b1c:lock", ""),
            ("abcdefghijklmnopqrstuv:lock", ""),
            ("xK3f-Q9vLm2_a:data", ""),
            ("alloptions", ""),
            ("\u{1b}[0m:a", ""),
            ("", ""),
        ] {
            assert_eq!(&key[..find_prefix_len(key.as_bytes())], prefix);
        }
    }
}
