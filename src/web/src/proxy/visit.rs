//! Visit: a request that was allowed, for as long as its response or its WebSocket is open.
//!
//! It keeps the client's credentials, so that each check sees them with the current sessions and rules.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use sojourn_base::limits;
use sojourn_http::upstream::Access;
use tokio::time::timeout;

use super::apps::{ProxiedApp, RequestPermits};
use crate::authz::built_in::{Admitted, ProxiedRequest};
use crate::server::ConnectionContext;

pub(super) struct Visit {
    pub connection: Arc<ConnectionContext>,
    pub app: Arc<ProxiedApp>,
    pub request: ProxiedRequest,
    pub admitted: Admitted,
    pub _permits: RequestPermits,
}

impl Access for Visit {
    fn is_still_allowed(self: Arc<Self>) -> BoxFuture<'static, bool> {
        Box::pin(async move {
            let context = self.connection.context();
            let recheck = self.request.recheck(&context, &self.admitted);
            let outcome = timeout(limits::REQUEST_TIMEOUT, recheck).await;
            matches!(outcome, Ok(Ok(true))) && self.app.is_current(&context)
        })
    }
}
