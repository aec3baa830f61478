//! Derived ids: the ids of accounts that a directory's entries get, which are the same after every restore.

use sha2::{Digest as _, Sha256};
use uuid::{Builder, Uuid, Version};

/// A UUID of version 8 for the account of the entry with this stable ID. This rule must never change.
///
/// `earlier_accounts` is the number of accounts that the entry has had before.
pub fn derive_id(subject: &str, earlier_accounts: u32) -> String {
    let hash = Sha256::digest(format!("sojourn account {earlier_accounts} of {subject}"));
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hash[..16]);
    Builder::from_custom_bytes(bytes).into_uuid().to_string()
}

/// Whether this stable ID is a UUID or GUID, which no other entry ever gets. A `uid` may be given again.
///
/// It may follow the name of its attribute, and have any grouping, as in `nsuniqueid=8f3c1a02-1dd211b2-…`.
pub fn is_never_reused(subject: &str) -> bool {
    let value = subject.split_once('=').map_or(subject, |(_, value)| value);
    // `#` marks a binary value
    Uuid::try_parse(&value.replace(['#', '-'], "")).is_ok()
}

/// Whether [`derive_id`] could give this id again.
pub fn may_be_derived(id: &str) -> bool {
    Uuid::try_parse(id).is_ok_and(|uuid| uuid.get_version() == Some(Version::Custom))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derived_id_never_changes() {
        let id = derive_id("uid=ada", 0);
        assert_eq!(id, "04c9d4f2-a1c2-8ef1-94f5-0aa367c56009");
        assert!(may_be_derived(&id));
    }

    #[test]
    fn only_uuids_are_never_reused() {
        for (subject, expected) in [
            ("00000000-0000-4000-8000-000000000001", true),
            ("nsuniqueid=8f3c1a02-1dd211b2-80a5c3f1-5e7d0000", true),
            ("guid=#000102030405060708090a0b0c0d0e0f", true),
            ("uid=ada", false),
            ("uidnumber=1000", false),
        ] {
            assert_eq!(is_never_reused(subject), expected, "{subject}");
        }
    }
}
