//! Snapshot header: in format 1, it ends after the number of the format.

/// Whether a version follows this number in the header of a snapshot or a backup.
pub fn has_version(number: u8) -> bool {
    number > 1
}
