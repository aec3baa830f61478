//! Full disk: the email that a node sends before it waits for space. It needs no write.

use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_identity::Identity;
use tokio::time::timeout;

use super::delivery::Delivery;
use super::digest::Digest;
use super::ledger::Ledger;
use crate::run_history::RunHistory;
use crate::status::{Problem, Subject};

/// The node cannot start again meanwhile.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);

pub async fn report_full_disk(identity: &Identity, history: &mut RunHistory, date: Millis) {
    let config = identity.config.snapshot();
    if config.mail.is_none() || !config.alerts.is_enabled || !history.is_disk_alert_due(date) {
        return;
    }
    if identity.settings.find_original().is_some() {
        return;
    }
    let message = format!(
        "the disk of {} is full; this node serves nobody until {} has space again",
        config.cluster.name,
        config.data.display()
    );
    let hint = "free some space, or enlarge the disk; the node then starts by itself, and sends no all-clear";
    let digest = Digest {
        new: vec![Problem::new("disk_full", Subject::Cluster, &message, hint)],
        resolved: Vec::new(),
        lasting: Vec::new(),
    };
    let mut ledger = Ledger::default();
    ledger.queue(digest.to_email(&config, date));
    let mut delivery = Delivery::new();
    let sending = delivery.send(identity, &mut ledger.unsent, date);
    if let Ok(Err(error)) = timeout(SEND_TIMEOUT, sending).await {
        tracing::warn!(%error, "the full disk could not be emailed");
    }
    let has_reached_anybody = ledger.unsent.iter().all(|email| !email.done.is_empty());
    if has_reached_anybody {
        history.record_disk_alert(date);
    }
}
