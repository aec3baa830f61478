//! Snapshot: copies of the state on disk, which replace the log before them.
//!
//! `backup` writes snapshots on request and purges the log after them, `restore` creates a new
//! cluster from a backup, and `paths` finds the files. [`super::state_machine`] writes and installs
//! the snapshots that openraft requests.

pub(crate) mod backup;
pub(crate) mod paths;
pub(crate) mod restore;
