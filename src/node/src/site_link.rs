//! Site link: gives the built-in proxy the streams between nodes, for apps with `via` and for deploys.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::{Request, StatusCode};
use sojourn_base::config::{Origin, Via};
use sojourn_base::outbound::http::HttpError;
use sojourn_http::upstream::{SiteLink, SiteLocation, Stream, UpstreamGroups};
use sojourn_identity::{Identity, UpstreamSender};
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;

use crate::upstreams::preflight;

/// Lets the proxy of this node call sites, and answer as one.
pub fn attach(identity: &Identity, log: &Arc<RaftLog>, upstreams: Arc<UpstreamGroups>) {
    upstreams.set_link(Arc::new(ClusterLink {
        log: Arc::downgrade(log),
        own_name: identity.config.snapshot().cluster.name.clone(),
    }));
    identity
        .http_client
        .set_upstream_sender(Arc::new(OwnRequests(upstreams.clone())));
    let config = Arc::downgrade(&identity.config);
    log.serve_streams(Arc::new(move |call, stream| {
        let upstreams = upstreams.clone();
        match preflight::read_call(&call).zip(config.upgrade()) {
            Some((plan, config)) => Box::pin(async move {
                preflight::answer(&config.snapshot(), &upstreams, &plan, stream).await;
            }),
            None => upstreams.serve_call(call, Box::new(stream)),
        }
    }));
}

struct OwnRequests(Arc<UpstreamGroups>);

impl UpstreamSender for OwnRequests {
    fn send<'a>(
        &'a self,
        app: &'a str,
        upstream: &'a Origin,
        request: Request<Bytes>,
    ) -> BoxFuture<'a, Result<StatusCode, HttpError>> {
        let Self(groups) = self;
        Box::pin(groups.send_own_request(app, upstream, request))
    }
}

struct ClusterLink {
    /// Weak, because the log keeps the upstreams.
    log: Weak<RaftLog>,
    own_name: String,
}

impl SiteLink for ClusterLink {
    fn locate(&self, node: u64) -> SiteLocation {
        match self.log.upgrade().filter(|log| log.has_member(node)) {
            None => SiteLocation::Removed,
            Some(log) if log.node_id() == node => SiteLocation::ThisNode,
            Some(log) if log.may_open_streams() => SiteLocation::Linked,
            Some(_) => SiteLocation::Unlinked,
        }
    }

    fn has_node_named(&self, name: &str) -> bool {
        self.log.upgrade().is_some_and(|log| {
            let names = log.member_names(&self.own_name);
            names.values().any(|known| known == name)
        })
    }

    fn means_this_learner(&self, via: &Via) -> bool {
        let learner = self.log.upgrade().filter(|log| log.is_edge_site());
        learner.is_some_and(|log| via.node == Some(log.node_id()) || via.name == self.own_name)
    }

    fn open(&self, node: u64, call: String) -> BoxFuture<'_, Result<Box<dyn Stream>, String>> {
        Box::pin(async move {
            let log = self.log.upgrade().ok_or("this node stops")?;
            let stream: Box<dyn Stream> = Box::new(log.open_stream(node, call).await?);
            Ok(stream)
        })
    }
}
