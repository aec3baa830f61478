//! App webhook: `sojourn app rotate --webhook`, and the queue in `sojourn app show`.

use std::io::Write;

use serde_json::json;
use sojourn_control::AppRequest;
use sojourn_control::protocol::{ChangedApp, SecretRotation, WebhookView};

use crate::terminal::output::print_json;
use crate::{CommonArgs, Failure};

pub(crate) fn rotate_secret(
    common: &CommonArgs,
    name: String,
    step: SecretRotation,
    is_json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let changed: ChangedApp = common.call_node(AppRequest::RotateWebhook { name, step })?;
    let name = changed.app.name;
    match changed.webhook_secret {
        Some(secret) if is_json => {
            print_json(out, &json!({"name": name, "webhook_secret": secret}))?
        }
        Some(secret) => writeln!(out, "{secret}")?,
        None if step == SecretRotation::Undo => writeln!(
            out,
            "only the previous secret signs the webhooks of {name} now"
        )?,
        None => writeln!(out, "only the new secret signs the webhooks of {name} now")?,
    }
    if changed.app.webhook.is_some_and(|it| it.rotating) {
        eprintln!(
            "  hint: once the app has it, run `sojourn app rotate {name} --webhook --finish`"
        );
    }
    Ok(())
}

pub(super) fn describe_queue(webhook: &WebhookView) -> Vec<(&'static str, String)> {
    let mut pairs = vec![("events waiting", webhook.waiting.to_string())];
    if !webhook.last_error.is_empty() {
        pairs.push(("last error", webhook.last_error.clone()));
    }
    if let Some(at) = &webhook.dropped_at {
        pairs.push((
            "events dropped",
            format!("{}, last at {at}", webhook.dropped),
        ));
    }
    pairs
}
