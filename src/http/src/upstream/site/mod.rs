//! Site: reaches an upstream through the one node that its app names in `via`.
//!
//! A stream to that node replaces the TCP connection, so pools, retries and WebSockets work as usual. The
//! call only selects an upstream in the site's own settings. The site resolves it, connects and speaks TLS.
//! `wire` has what the two nodes send, and `relay` copies the bytes at the site.
//! `guard` keeps other apps away from a site's `services`.

pub(super) mod drain;
pub(super) mod guard;
pub(super) mod relay;
mod services;
pub(super) mod wire;

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use sojourn_base::config::Via;
use sojourn_base::limits::proxy::{CONNECT_TIMEOUT, SITE_LINK_TIMEOUT};
use tokio::time::timeout;

use super::connect::{Connector, Stream};
use super::error::UpstreamError;
use services::SiteServices;
use wire::{Call, Purpose, SiteStream};

/// What another node is to this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SiteLocation {
    ThisNode,
    Linked,
    /// This node is a learner, and opens no streams.
    Unlinked,
    Removed,
}

/// The cluster, as far as the proxy needs it.
pub trait SiteLink: Send + Sync + 'static {
    fn locate(&self, node: u64) -> SiteLocation;

    fn has_node_named(&self, name: &str) -> bool;

    /// Whether this node is a learner, and has the id or the name in `via`. A node that has joined again
    /// has a new id, but the same services beside it.
    fn means_this_learner(&self, via: &Via) -> bool;

    /// Opens a stream, which that node passes to [`UpstreamGroups::serve_call`](super::UpstreamGroups::serve_call).
    /// The error has the cause.
    fn open(&self, node: u64, call: String) -> BoxFuture<'_, Result<Box<dyn Stream>, String>>;
}

/// What all upstreams of a node know about sites.
#[derive(Default)]
pub(super) struct Sites {
    /// Set before the node serves requests.
    pub cluster: OnceLock<Arc<dyn SiteLink>>,
    pub services: SiteServices,
}

pub(super) type SharedLink = Arc<Sites>;

/// The site of one upstream.
pub(super) struct Site {
    via: Via,
    app: String,
    /// As in a [`Call`].
    server: String,
    link: SharedLink,
}

impl Site {
    /// `None` if every node connects by itself.
    pub fn of(app: &str, connector: &Connector, link: &SharedLink) -> Option<Self> {
        Some(Self {
            via: connector.via()?.clone(),
            app: app.to_owned(),
            server: connector.describe_server(),
            link: link.clone(),
        })
    }

    pub fn is_this_node(&self) -> bool {
        let bound = self.via.node.zip(self.link.cluster.get());
        bound.is_some_and(|(node, link)| link.locate(node) == SiteLocation::ThisNode)
    }

    /// Whether this node may connect to the upstream for a call about its app.
    pub fn accepts(&self, call: &Call<'_>) -> bool {
        self.server == call.server && self.is_this_node()
    }

    /// Returns the stream once the site has agreed. Until then, nothing can have reached the upstream.
    pub async fn call(
        &self,
        purpose: Purpose,
        address: Option<IpAddr>,
    ) -> Result<Box<dyn Stream>, UpstreamError> {
        let name = &self.via.name;
        let no_site = |why: &str| UpstreamError::NoSite(format!("the node {name} {why}"));
        let Some((node, link)) = self.via.node.zip(self.link.cluster.get()) else {
            return Err(no_site("has not joined, or its name is not unique"));
        };
        match link.locate(node) {
            SiteLocation::ThisNode | SiteLocation::Linked => {}
            SiteLocation::Unlinked => return Err(UpstreamError::OtherSite),
            SiteLocation::Removed if link.has_node_named(name) => {
                return Err(no_site(
                    "has joined again, but the app still names its old id",
                ));
            }
            SiteLocation::Removed => return Err(no_site("was removed from the cluster")),
        }
        let time_at_site = match purpose {
            Purpose::Connect(limit) => limit,
            // a first probe connects, and then waits for a response
            Purpose::Health | Purpose::Addresses => 2 * CONNECT_TIMEOUT,
        };
        let answer = self.ask(link.clone(), node, purpose, address);
        let answer = timeout(time_at_site + SITE_LINK_TIMEOUT, answer).await;
        answer.map_err(|_| self.no_link("it takes too long"))?
    }

    async fn ask(
        &self,
        link: Arc<dyn SiteLink>,
        node: u64,
        purpose: Purpose,
        address: Option<IpAddr>,
    ) -> Result<Box<dyn Stream>, UpstreamError> {
        let call = Call {
            purpose,
            app: &self.app,
            server: &self.server,
            address,
        };
        let stream = link.open(node, call.encode()).await;
        let stream = stream.map_err(|why| self.no_link(&why))?;
        let is_member = move || link.locate(node) != SiteLocation::Removed;
        let mut stream = SiteStream::new(stream, Box::new(is_member));
        let reply = stream.read_reply().await;
        reply.map_err(|e| self.no_link(&e.to_string()))??;
        Ok(Box::new(stream))
    }

    fn no_link(&self, why: &str) -> UpstreamError {
        UpstreamError::NoLink(format!("no stream to the node {}: {why}", self.via.name))
    }
}
