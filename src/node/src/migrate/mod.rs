//! Migrate: converts what old data means, once, after an upgrade. `store::migrate` reads its bytes.
//!
//! 1. A node whose data is from before format 15 votes and replicates, but serves nobody (`wait`).
//! 2. `sojourn cluster upgrade` raises the format, and with it sets a marker (`command`). If the cluster has no
//!    settings, it then stores those of its node's file.
//! 3. While the marker exists, the leader runs the migrations, and then removes it (`runner`).
//! 4. Each node that has waited writes a snapshot, and serves. Data at format 15 is served all along, by
//!    the `entries` that the migration will store.
//!
//! `hold` says which of these steps a cluster is at.
//!
//! # Decisions
//! - **Old data waits for an operator,** because newer rules can change access. Until then nothing is written, so
//!   the old binary still opens it.
//! - **A migration makes ordinary writes, and can be repeated.** So a new leader simply starts over. Bad data must not
//!   make one fail, because it is retried for ever.

mod command;
mod entries;
mod hold;
mod ldap;
mod runner;
mod scripts;
mod sessions;
mod wait;

pub(crate) use command::{check, convert_settings, guard_upgrade, upgrade};
pub(crate) use entries::conversion;
pub(crate) use hold::{Hold, MigrationNote, is_pending, may_serve};
pub use runner::MigrationStep;
pub(crate) use runner::start_job;
pub(crate) use wait::Wait;
pub use wait::WaitingNode;
