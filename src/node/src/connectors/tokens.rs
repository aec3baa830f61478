//! Tokens: which connector tokens the cluster accepts, and the commands that replace them.
//!
//! The log has only a random salt for each token. Its keys are derived from that and the data key, so
//! they outlast a rotation of the cluster secret and a restore. A node that was removed knows the data
//! key, but no later salt.

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_connector::tls::TokenKeys;
use sojourn_control::protocol::ConnectorTokenStep;
use sojourn_raft::RaftLog;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

/// Its value is the salt of the present token, and during an overlap that of the previous one.
const SETTING: &str = "connector_tokens";

pub type Salt = [u8; 32];

/// The salts of the valid tokens, the newest first.
pub fn read_salts(log: &RaftLog) -> Vec<Salt> {
    let entry = log.state().live_entry(&Key::setting(SETTING), log.now());
    entry.map_or_else(Vec::new, |entry| entry.value().as_chunks().0.to_vec())
}

pub fn derive_keys(data_key: &[u8; 32], salt: &Salt) -> Result<TokenKeys> {
    let seed = |purpose: &str| Sha256::digest([purpose.as_bytes(), data_key, salt].concat()).into();
    TokenKeys::from_seeds(
        seed("sojourn connector key"),
        seed("sojourn key for connectors"),
    )
}

/// Takes a step, and returns the token that is valid afterwards, with today's addresses.
///
/// # Errors
/// `Conflict` if the step is not possible now; `Unavailable` without a leader.
pub async fn take_step(log: &RaftLog, step: ConnectorTokenStep) -> Result<String> {
    log.refresh().await?;
    let addresses = log.links().voter_addresses();
    if addresses.is_empty() {
        let why = "connectors use the cluster port, and no voter has one\nhint: set cluster.listen";
        return Err(Error::Conflict(why.into()));
    }
    let data_key = log.data_key().await?;
    let before = read_salts(log);
    let after = salts_after(step, &before, random::bytes())?;
    if after != before {
        let swap = CompareAndSet {
            key: Key::setting(SETTING),
            expected: (!before.is_empty()).then(|| Bytes::from(before.concat())),
            value: Some(after.concat().into()),
        };
        if log.submit(Op::CompareAndSet(swap)).await? != Outcome::Done {
            let why =
                "another command has just changed the connector token\nhint: run this one again";
            return Err(Error::Conflict(why.into()));
        }
    }
    Ok(derive_keys(&data_key, &after[0])?.token(addresses).encode())
}

/// Never empty.
fn salts_after(step: ConnectorTokenStep, before: &[Salt], new: Salt) -> Result<Vec<Salt>> {
    let why = match (step, before) {
        (ConnectorTokenStep::Finish, [present, _]) => return Ok(vec![*present]),
        (ConnectorTokenStep::Finish, _) => {
            "there is no previous connector token to revoke\nhint: `--new --overlap` begins a replacement"
        }
        (ConnectorTokenStep::Replace, _) | (_, []) => return Ok(vec![new]),
        (ConnectorTokenStep::Show, _) => return Ok(before.to_vec()),
        (ConnectorTokenStep::Overlap, [present]) => return Ok(vec![new, *present]),
        (ConnectorTokenStep::Overlap, _) => {
            "the previous connector token is still valid\nhint: revoke it with `sojourn cluster token --connector \
             --finish`; without --new, the command prints the present token"
        }
    };
    Err(Error::Conflict(why.into()))
}
