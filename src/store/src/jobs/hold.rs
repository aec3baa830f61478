//! Hold: a restored copy runs no job that acts outside the cluster, until an operator activates it.
//!
//! The copy has the addresses and secrets of its original, so apps, users and monitors could not tell the two apart.
//! What these jobs would send stays queued, because the copy may be a real move.

use sojourn_base::error::{Error, Result};

use crate::state::{Key, State};

/// The name of the setting that has the original's public URL, for as long as the copy is held.
pub const SETTING: &str = "restored_copy";
pub const HINT: &str = "if this cluster replaces that one, run `sojourn cluster activate`; a copy for testing should stay as it is";

/// The public URL of the cluster that this one is a copy of; `None` unless it is held.
pub fn find_original(state: &State) -> Option<String> {
    let entry = state.current().entries.get(&Key::setting(SETTING))?;
    Some(String::from_utf8_lossy(entry.value()).into_owned())
}

pub fn describe(original: &str) -> String {
    format!(
        "this is a restored copy of {original} with another public_url, so it sends no email, webhook, heartbeat or \
         logout token, orders no certificate, and makes no scheduled backup"
    )
}

/// For a command that does the work of such a job, or waits for it.
///
/// # Errors
/// `Conflict` while the cluster is held.
pub fn check_is_released(state: &State) -> Result<()> {
    match find_original(state) {
        Some(original) => Err(Error::Conflict(
            format!("{}\nhint: {HINT}", describe(&original)).into(),
        )),
        None => Ok(()),
    }
}
