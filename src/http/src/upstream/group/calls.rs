//! Calls: at a site, answers the nodes that want one of its upstreams.
//!
//! Only this node's settings decide: the app must list the upstream, with a `via` that is bound to this
//! node. It connects as for its own requests, so its `proxy.networks` applies.

use std::net::IpAddr;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use sojourn_base::limits::DRAIN_TIMEOUT;
use tokio::time::{Instant, timeout};

use super::health::Health;
use super::registry::UpstreamGroups;
use crate::upstream::connect::Stream;
use crate::upstream::error::UpstreamError;
use crate::upstream::site::relay::relay;
use crate::upstream::site::wire::{Call, Purpose, encode_reply, write_addresses, write_frame};

/// What follows the reply to a call that the site agrees to.
enum Answer {
    Connection(Box<dyn Stream>),
    Addresses(Vec<IpAddr>),
    Healthy,
}

impl UpstreamGroups {
    /// Serves a stream of another node until it ends.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn serve_call(
        self: Arc<Self>,
        call: String,
        mut caller: Box<dyn Stream>,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let Some(guard) = self.relays().enter() else {
                let refusal = UpstreamError::Unreachable("its node stops".into());
                let _ = write_frame(&mut caller, &encode_reply(Some(&refusal))).await;
                return;
            };
            let answer = self.answer(&call).await;
            let reply = encode_reply(answer.as_ref().err());
            if write_frame(&mut caller, &reply).await.is_err() {
                return;
            }
            match answer {
                Ok(Answer::Connection(upstream)) => relay(caller, upstream, &guard).await,
                Ok(Answer::Addresses(addresses)) => {
                    _ = write_addresses(&mut caller, &addresses).await
                }
                Ok(Answer::Healthy) | Err(_) => {}
            }
        })
    }

    /// Refuses further calls, and gives the relayed requests time to finish.
    pub async fn drain_calls(&self) {
        let _ = timeout(DRAIN_TIMEOUT, self.relays().finish()).await;
    }

    /// Undoes [`drain_calls`](Self::drain_calls).
    pub fn resume_calls(&self) {
        self.relays().resume();
    }

    async fn answer(&self, call: &str) -> Result<Answer, UpstreamError> {
        // temporary, because one of the two nodes may be about to apply a change
        let unlisted =
            || UpstreamError::Unreachable("its settings do not list the upstream".into());
        let call = Call::decode(call).ok_or_else(unlisted)?;
        let group = self.find(call.app).ok_or_else(unlisted)?;
        let instances = group.instances();
        let accepting = instances.iter().filter(|instance| instance.accepts(&call));
        let instance = accepting
            .max_by_key(|instance| instance.is_up())
            .ok_or_else(unlisted)?;
        let connector = instance.upstream.connector();
        match call.purpose {
            Purpose::Connect(limit) => {
                let connected = connector.connect(instance.address(), None, limit).await;
                if let Err(error) = &connected {
                    instance
                        .update_health(|health| health.record(Err(error.clone()), Instant::now()));
                }
                connected.map(Answer::Connection)
            }
            Purpose::Addresses => {
                if instance.address().is_none() {
                    self.follow_name(&group, connector).await;
                }
                let instances = group.instances_of(connector);
                let addresses = instances.iter().filter_map(|instance| instance.address());
                Ok(Answer::Addresses(addresses.collect()))
            }
            Purpose::Health => {
                if instance.health() == Health::Unprobed {
                    group.probe(instance).await;
                }
                match instance.health() {
                    Health::Up | Health::Suspect => Ok(Answer::Healthy),
                    Health::Down { cause, .. } => Err(cause),
                    Health::Unprobed => Err(unlisted()),
                }
            }
        }
    }
}
