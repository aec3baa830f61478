//! Cluster overview: asks the node for what `/admin` shows of the cluster, as `sojourn status` does.

use std::pin::Pin;
use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_control::protocol::ClusterReport;
use sojourn_web::WebContext;

/// Asks all nodes of the cluster for their status.
pub trait ClusterOverview: Send + Sync + 'static {
    /// The cluster at the time of the call. The problems are whole sentences.
    fn describe(&self) -> Pin<Box<dyn Future<Output = ClusterReport> + Send + '_>>;
}

/// The cluster at the time of the call.
///
/// # Errors
/// `Internal` if the context has not passed through [`crate::attach`].
pub(crate) async fn describe_cluster(context: &WebContext) -> Result<ClusterReport> {
    let Some(cluster) = context.extensions.get::<Arc<dyn ClusterOverview>>() else {
        return Err(Error::Internal(
            "the console has no overview of the cluster".to_owned(),
        ));
    };
    Ok(cluster.describe().await)
}
