//! Webhooks: the cleanup and the warnings when a change affects an app's webhook, and the view of its
//! queue.

use hyper::Uri;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::config::{
    Config, Member, ProxyRoute, SettingValues, SettingsProblem, Value, is_local_url,
};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::sqlite::deliveries::Backlog;
use utoipa::ToSchema;

/// The state of an app's webhook.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookView {
    /// The number of events that the app has not accepted yet.
    pub waiting: u64,
    /// Why an attempt has last failed; empty if no event waits for a retry.
    pub last_error: String,
    /// The number of events that have expired. After that, the app must list its users again.
    pub dropped: u64,
    /// When the last one did.
    #[schema(required = true, format = DateTime)]
    pub dropped_at: Option<String>,
    /// Whether two secrets sign each request.
    pub rotating: bool,
}

impl WebhookView {
    pub(super) fn add_backlog(&mut self, backlog: Backlog, log: &dyn ReplicatedLog) {
        let receiver = backlog.receiver;
        self.waiting = backlog.waiting;
        self.last_error = receiver.last_error;
        self.dropped = receiver.dropped;
        self.dropped_at = receiver
            .dropped_at
            .map(|at| format_rfc3339(log.to_date(at)));
    }
}

/// Removes the webhook of an app that has lost its `users` right, and the secret of any removed webhook.
pub(super) fn drop_needless_webhooks(before: &SettingValues, after: &mut SettingValues) {
    for app in before.names_with(Member::AppWebhook) {
        let url = Member::AppWebhook.of(app);
        // a new URL stays, so that the check refuses it
        if !after.contains(&Member::AppUsers.of(app)) && after.agrees_with(before, &url) {
            after.set(&url, Value::UNSET);
        }
        if !after.contains(&url) {
            after.set(&Member::AppWebhookSecret.of(app), Value::UNSET);
        }
    }
}

pub(super) fn warn_of_webhooks(
    before: &SettingValues,
    after: &SettingValues,
    node: &Config,
) -> Vec<SettingsProblem> {
    let mut warnings = Vec::new();
    for app in before.names_with(Member::AppWebhook) {
        if !after.contains(&Member::AppWebhook.of(app)) {
            warnings.push(SettingsProblem::new(
                format!("{app} gets no more webhooks, and any that wait are dropped"),
                "if it gets a webhook again, also by an undo, it must list its users again",
            ));
        }
    }
    let has_networks = node.calls_only_loopback || !node.proxy.networks.is_empty();
    for app in after.names_with(Member::AppWebhook) {
        let key = Member::AppWebhook.of(app);
        let url = after.text(&key);
        let is_internal = url.starts_with("http:") || url.parse().is_ok_and(|it| is_local_url(&it));
        warnings.extend(warn_of_proxied_host(app, before, after));
        if is_internal && !has_networks && !after.agrees_with(before, &key) {
            warnings.push(SettingsProblem::new(
                format!("this node will send nothing to {key}, because it is not https at a public address"),
                "add its IP address to proxy.networks in the configuration file of each node",
            ));
        }
    }
    warnings
}

/// Warns if a new webhook URL leads through the built-in proxy, since nodes refuse to call their own ports.
/// The hint names the same endpoint at the app's upstream.
fn warn_of_proxied_host(
    app: &str,
    before: &SettingValues,
    after: &SettingValues,
) -> Option<SettingsProblem> {
    let key = Member::AppWebhook.of(app);
    let direct = find_url_at_upstream(app, after)?;
    if after.agrees_with(before, &key) && find_url_at_upstream(app, before).is_some() {
        return None;
    }
    Some(SettingsProblem::new(
        format!(
            "{key} leads to the built-in proxy, and gets nothing where its host resolves to the node's loopback or private address"
        ),
        format!("use the upstream's URL: `sojourn app set {app} --webhook {direct}`"),
    ))
}

/// Rewrites an app's webhook URL to go straight to its first upstream, bypassing the built-in proxy.
/// `None` unless the webhook is on the host and port at which the proxy serves the app.
fn find_url_at_upstream(app: &str, values: &SettingValues) -> Option<String> {
    let webhook: Uri = values.text(&Member::AppWebhook.of(app)).parse().ok()?;
    let route = ProxyRoute::from_table(|member| values.plain(&member.of(app)))?;
    if !webhook
        .authority()?
        .as_str()
        .eq_ignore_ascii_case(&route.origin.authority())
    {
        return None;
    }
    let path = webhook.path_and_query()?.as_str();
    let stripped = path.strip_prefix(&route.path).filter(|_| route.strips_path);
    Some(format!(
        "{}{}",
        route.upstreams.first()?,
        stripped.unwrap_or(path)
    ))
}
