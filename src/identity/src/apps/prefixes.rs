//! Prefixes: which keys an app may use, and the rules that keep apps apart.
//!
//! Apps may share a prefix, but prefixes must not partly overlap, so that no app sees another's keys
//! by accident, and each key counts for the memory of one prefix.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::state::KeyPrefixes;

/// Why an app cannot have these prefixes beside those of another one.
pub(super) fn find_partial_overlap(
    own: &KeyPrefixes,
    other_app: &str,
    theirs: &KeyPrefixes,
) -> Option<String> {
    let overlaps_partly = |theirs: &&[u8]| {
        let mut prefixes = own.iter();
        prefixes.any(|own| own != *theirs && is_overlapping(own, theirs))
    };
    let prefix = String::from_utf8_lossy(theirs.iter().find(overlaps_partly)?);
    Some(format!(
        "the prefix partly overlaps that of the app {other_app}, {prefix:?}\nhint: use the same prefix to share all \
         keys, or one that does not overlap"
    ))
}

/// Whether a key may begin with both prefixes.
pub(crate) fn is_overlapping(a: &[u8], b: &[u8]) -> bool {
    a.starts_with(b) || b.starts_with(a)
}

/// Checks the prefixes of one app, one on each line.
pub(super) fn check_prefixes(lines: &str) -> Result<()> {
    let refuse = |message: String| {
        Err(Error::Invalid {
            field: "prefix",
            message: message.into(),
        })
    };
    let prefixes = KeyPrefixes::from(lines);
    if prefixes.iter().count() > limits::APP_PREFIXES_MAX {
        return refuse(format!(
            "an app has at most {} prefixes",
            limits::APP_PREFIXES_MAX
        ));
    }
    let max = limits::SESSION_PREFIX_BYTES_MAX;
    for (at, prefix) in prefixes.iter().enumerate() {
        let is_printable = prefix.iter().all(|c| c.is_ascii_graphic() || *c == b' ');
        if !is_printable || !(1..=max).contains(&prefix.len()) {
            return refuse(format!(
                "a prefix has 1 to {max} printable ASCII characters"
            ));
        }
        let mut earlier = prefixes.iter().take(at);
        if let Some(other) = earlier.find(|other| is_overlapping(other, prefix)) {
            return refuse(format!(
                "the prefixes \"{}\" and \"{}\" overlap, so one of them is enough",
                other.escape_ascii(),
                prefix.escape_ascii()
            ));
        }
    }
    Ok(())
}
