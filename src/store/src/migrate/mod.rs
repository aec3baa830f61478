//! Migrate: reads the bytes that only earlier releases have written.
//!
//! Today's types decode most old log entries, snapshots and rows, because structs only grow at their end. This
//! module has the exceptions, and nothing here writes an old form. `state` calls it where it meets such data, so the
//! two share a layer.
//!
//! The data itself chooses its reader, never the cluster's format: an upgraded cluster can still have an old
//! snapshot, and a new member replays old log entries.

pub(crate) mod password_changes;
pub mod script_bundle;
pub(crate) mod snapshot_header;
pub(crate) mod user_columns;
