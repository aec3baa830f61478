//! Visit: a request that was allowed, for as long as its response or its WebSocket is open.
//!
//! It keeps the client's credentials, so that each check sees them with the current sessions and rules.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use sojourn_access::{RoutedApp, Routing};
use sojourn_base::config::ProxyRoute;
use sojourn_base::limits;
use sojourn_http::upstream::{
    Access, Affinity, AllowedRequest, ExchangeState, Outgoing, UpstreamGroup,
};
use tokio::time::{sleep, timeout};

use super::apps::{ProxiedApp, TABLE_LAG};
use super::permits::RequestPermits;
use super::prefix;
use super::routes::check_and_route;
use crate::authz::built_in::{Admitted, ProxiedRequest};
use crate::authz::requester::Requester;
use crate::server::ConnectionContext;

pub(super) struct Visit {
    pub connection: Arc<ConnectionContext>,
    pub app: Arc<ProxiedApp>,
    pub request: ProxiedRequest,
    pub admitted: Admitted,
    pub _permits: RequestPermits,
}

impl Visit {
    /// The app as it is now, if the request may still pass and the app still has its path. Another app
    /// may have taken that path, and admit other users.
    async fn recheck(&self, is_active: bool) -> Option<Arc<RoutedApp>> {
        let context = self.connection.context();
        let check = || self.request.recheck(&context, &self.admitted, is_active);
        let (outcome, routing) = check_and_route(&context, &self.request, check).await;
        let (Ok(true), Routing::App(routed)) = (outcome, routing) else {
            return None;
        };
        (routed.name == self.app.name()).then_some(routed)
    }

    async fn find_current_upstreams(&self) -> Option<Arc<UpstreamGroup>> {
        loop {
            let routed = self.recheck(false).await?;
            let current = self.connection.context().proxied_apps.find_current(&routed);
            if let Some(app) = current {
                return Some(app.upstreams.clone());
            }
            sleep(TABLE_LAG).await;
        }
    }
}

impl Access for Visit {
    fn is_still_allowed(self: Arc<Self>, state: ExchangeState) -> BoxFuture<'static, bool> {
        Box::pin(async move {
            let recheck = self.recheck(state.has_client_data);
            let outcome = timeout(limits::REQUEST_TIMEOUT, recheck).await;
            matches!(outcome, Ok(Some(_)))
        })
    }
}

impl AllowedRequest for Visit {
    fn affinity(&self) -> Affinity<'_> {
        match &self.admitted.requester {
            Requester::User(user) => Affinity::User(&user.id),
            Requester::Anonymous => Affinity::Address(self.request.head.client_address),
            // one machine may send all traffic
            Requester::Machine(_) => Affinity::None,
        }
    }

    fn is_safe(&self) -> bool {
        self.admitted.is_safe
    }

    fn set_path(&self, request: &mut Outgoing, route: &ProxyRoute) {
        prefix::set_path(request, &self.request, route);
    }

    fn reroute(&self) -> BoxFuture<'_, Option<Arc<UpstreamGroup>>> {
        Box::pin(async move {
            let found = timeout(limits::REQUEST_TIMEOUT, self.find_current_upstreams()).await;
            found.ok().flatten()
        })
    }
}
