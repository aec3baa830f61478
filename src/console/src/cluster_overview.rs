//! Cluster overview: asks the node for what `/admin` shows of the cluster, as `sojourn status` does.

use std::sync::Arc;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_control::protocol::{ClusterReport, UpstreamReport};
use sojourn_identity::settings::SettingsChange;
use sojourn_web::WebContext;

type Answer<'a, T> = std::pin::Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Asks all nodes of the cluster for their status.
pub trait ClusterOverview: Send + Sync + 'static {
    /// The cluster at the time of the call. The problems are whole sentences.
    fn describe(&self) -> Answer<'_, ClusterReport>;

    /// The state on each node of the upstreams that this app has in `config`.
    fn check_upstream<'a>(&'a self, config: &'a Config, app: &'a str)
    -> Answer<'a, UpstreamReport>;
}

/// # Errors
/// `Internal` if the context has not passed through [`crate::attach`].
fn find_overview(context: &WebContext) -> Result<&Arc<dyn ClusterOverview>> {
    let missing = || Error::Internal("the console has no overview of the cluster".to_owned());
    context.extensions.get().ok_or_else(missing)
}

/// The cluster at the time of the call.
pub(crate) async fn describe_cluster(context: &WebContext) -> Result<ClusterReport> {
    Ok(find_overview(context)?.describe().await)
}

/// The state of this app's upstreams on each node.
pub(crate) async fn check_upstream(context: &WebContext, app: &str) -> Result<UpstreamReport> {
    let config = context.identity.config.snapshot();
    Ok(find_overview(context)?.check_upstream(&config, app).await)
}

/// Adds a warning for each new upstream that a node refuses or cannot reach.
pub(crate) async fn warn_of_upstreams(
    context: &WebContext,
    change: &mut SettingsChange,
) -> Result<()> {
    for app in change.apps_with_new_upstream() {
        let findings = check_upstream(context, &app).await?.findings;
        change
            .warnings
            .extend(findings.iter().map(ToString::to_string));
    }
    Ok(())
}
