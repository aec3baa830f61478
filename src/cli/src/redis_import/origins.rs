//! Origins: whether the keys that earlier imports wrote came from this server.
//!
//! Only then does a key that the server lacks mean a deletion. The cluster records a source for each database
//! and prefix. A server is known by its run ID, which changes when it restarts. `deletion` tells a restarted
//! server from a new one at the same address.

use sojourn_control::protocol::ImportSource;

/// The recorded sources of other servers whose keys this import could delete.
pub(super) fn find_others<'s>(
    recorded: &'s [ImportSource],
    own: &'s ImportSource,
) -> impl Iterator<Item = &'s ImportSource> {
    recorded.iter().filter(|other| {
        let overlaps =
            other.prefix.starts_with(&own.prefix) || own.prefix.starts_with(&other.prefix);
        other.db == own.db && overlaps && !is_same_server(other, own)
    })
}

/// The recorded sources that may be this server before a restart. There are none once it is recorded itself:
/// that question was decided before it copied anything.
pub(super) fn find_earlier_runs(
    recorded: &[ImportSource],
    own: &ImportSource,
) -> Vec<ImportSource> {
    if recorded.contains(own) {
        return Vec::new();
    }
    let others = find_others(recorded, own);
    others
        .filter(|other| other.address == own.address)
        .cloned()
        .collect()
}

/// The recorded sources of other servers that no key needs any more, once all keys of `own` are this server's.
pub(super) fn find_replaced(recorded: &[ImportSource], own: &ImportSource) -> Vec<ImportSource> {
    let others = find_others(recorded, own);
    others
        .filter(|other| other.prefix.starts_with(&own.prefix))
        .cloned()
        .collect()
}

/// Without run IDs, the address only keeps the list of sources short. `deletion` does not rely on it.
fn is_same_server(one: &ImportSource, other: &ImportSource) -> bool {
    let is_identified = !one.run_id.is_empty() || one.address == other.address;
    one.run_id == other.run_id && is_identified
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(db: u8, prefix: &str, address: &str, run_id: &str) -> ImportSource {
        ImportSource {
            db,
            prefix: prefix.into(),
            address: address.into(),
            run_id: run_id.into(),
        }
    }

    #[test]
    fn other_servers_matter_where_keys_overlap() {
        let own = source(0, "shop:", "a:1", "one");
        for (recorded, is_other, is_replaced) in [
            (source(0, "shop:", "alias:1", "one"), false, false),
            (source(0, "shop:", "a:1", ""), true, true),
            (source(1, "shop:", "b:1", "two"), false, false),
            (source(0, "blog:", "b:1", "two"), false, false),
            (source(0, "shop:", "a:1", "two"), true, true),
            (source(0, "shop:cart:", "b:1", ""), true, true),
            (source(0, "", "b:1", "two"), true, false),
        ] {
            let recorded = [recorded];
            let others = find_others(&recorded, &own).count();
            assert_eq!(others == 1, is_other, "{recorded:?}");
            assert_eq!(
                find_replaced(&recorded, &own).len() == 1,
                is_replaced,
                "{recorded:?}"
            );
        }
    }

    #[test]
    fn restart_is_considered_only_at_the_first_import() {
        let own = source(0, "", "a:1", "new");
        let earlier = source(0, "", "a:1", "old");
        let mut recorded = vec![earlier.clone(), source(0, "", "b:1", "other")];
        assert_eq!(find_earlier_runs(&recorded, &own), [earlier]);
        recorded.push(own.clone());
        assert_eq!(find_earlier_runs(&recorded, &own), []);
    }
}
