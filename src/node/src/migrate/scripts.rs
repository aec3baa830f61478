//! Scripts: gives each script of a bundle an entry of its own, as `SCRIPT LOAD` does today.
//!
//! Formats up to 14 store all scripts of an app in one entry. That is removed last, so clients find each script at
//! every moment, and an interrupted run begins again.

use bytes::Bytes;
use sojourn_base::error::{Error, Result};
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::decide::{CompareAndSet, Op, Outcome, ScriptChange};
use sojourn_store::migrate::script_bundle;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

pub(super) async fn run(_identity: &Identity, log: &RaftLog) -> Result<()> {
    log.refresh().await?;
    let bundles = log.state().generation().entries.script_bundles();
    for (key, entry) in bundles {
        split_bundle(log, key, Bytes::copy_from_slice(entry.value())).await?;
    }
    Ok(())
}

async fn split_bundle(log: &RaftLog, key: Key, bundle: Bytes) -> Result<()> {
    let app = key.scripts_app().unwrap_or_default().to_owned();
    for text in script_bundle::decode(&bundle) {
        let is_flushed = log.state().live_entry(&key, log.now()).is_none();
        if is_flushed {
            return Ok(());
        }
        let load = Op::ChangeScripts {
            app: app.clone(),
            change: ScriptChange::Load(text),
        };
        let outcome = log.submit(load).await?;
        if outcome != Outcome::Done {
            return Err(Error::Internal(format!(
                "unexpected outcome of storing a script: {outcome:?}"
            )));
        }
    }
    // only `SCRIPT FLUSH` changes a bundle, so after `Gone` it is removed too
    let removal = CompareAndSet {
        key,
        expected: Some(bundle),
        value: None,
    };
    log.submit(Op::CompareAndSet(removal)).await.map(drop)
}
