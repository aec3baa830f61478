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
}
