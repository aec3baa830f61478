//! Streams: carries bytes in both directions for the modules above the log, such as the built-in proxy.
//!
//! A stream begins with a call, which `raft` does not read. It never shares a connection with Raft. Learners
//! open none, so the proxy of one site does not reach into another.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::Request;
use parking_lot::Mutex;
use sojourn_base::limits::proxy::SITE_STREAMS_MAX;
use tokio::task::JoinSet;

use crate::RaftLog;
use crate::context::RaftContext;
use crate::transport::opener::RpcBody;
use crate::transport::pool::Priority;
use crate::transport::refusal::{RpcRefusal, RpcResult};
use crate::transport::stream::{CALL_HEADER, PeerStream, StreamHandler};
use crate::types::NodeId;

impl RaftLog {
    /// Whether the node with this id belongs to the cluster.
    pub fn has_member(&self, node: NodeId) -> bool {
        self.context.members.contains(node)
    }

    pub fn may_open_streams(&self) -> bool {
        !self.context.members.is_permanent_learner(self.context.id)
    }

    /// Opens a stream to a member. The caller limits the time.
    ///
    /// # Errors
    /// Why the member has not accepted it.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn open_stream(
        &self,
        node: NodeId,
        call: String,
    ) -> BoxFuture<'static, Result<PeerStream, String>> {
        let connection = self.context.connection_to(node, Priority::Streams);
        let call = URL_SAFE_NO_PAD.encode(call);
        Box::pin(async move {
            let connection = connection.ok_or("it is no member")?;
            let opened = connection.open_stream(&call).await;
            opened.map_err(|e| e.to_string())
        })
    }

    /// Lets `handler` serve the streams that other nodes open. Only the first call takes effect.
    pub fn serve_streams(&self, handler: StreamHandler) {
        self.context.stream_handler.get_or_init(|| handler);
    }
}

/// The streams that this node serves. Dropping it ends them.
#[derive(Default)]
pub struct IncomingStreams(Mutex<JoinSet<()>>);

impl IncomingStreams {
    /// Answers a `CONNECT`. The stream begins with the response.
    pub fn accept(
        &self,
        context: &RaftContext,
        from: Option<NodeId>,
        request: Request<RpcBody>,
    ) -> RpcResult {
        let members = &context.members;
        if from.is_none_or(|id| !members.contains(id) || members.is_permanent_learner(id)) {
            return Err(RpcRefusal::forbidden("only voters open streams".into()));
        }
        let Some(call) = read_call(&request) else {
            return Err(RpcRefusal::forbidden("the stream has no call".into()));
        };
        let Some(handler) = context.stream_handler.get().cloned() else {
            return Err(RpcRefusal::unavailable(&"it starts"));
        };
        let mut tasks = self.0.lock();
        while tasks.try_join_next().is_some() {}
        if tasks.len() >= SITE_STREAMS_MAX as usize {
            return Err(RpcRefusal::unavailable(&"too many streams are open"));
        }
        let upgrade = hyper::upgrade::on(request);
        tasks.spawn(async move {
            if let Ok(stream) = upgrade.await {
                handler(call, PeerStream::new(stream)).await;
            }
        });
        Ok(Bytes::new())
    }
}

fn read_call(request: &Request<RpcBody>) -> Option<String> {
    let encoded = request.headers().get(CALL_HEADER)?;
    String::from_utf8(URL_SAFE_NO_PAD.decode(encoded).ok()?).ok()
}
