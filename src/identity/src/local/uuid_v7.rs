//! Ids of accounts, tokens, factors and emails.

use sojourn_base::clock::Millis;
use sojourn_base::random;

/// A UUID of version 7. These sort by creation time, which keeps index inserts cheap.
pub fn new_uuid(now: Millis) -> String {
    uuid::Builder::from_unix_timestamp_millis(now.unsigned_abs(), &random::bytes())
        .into_uuid()
        .to_string()
}
