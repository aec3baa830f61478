//! HTTP: accepts connections, speaks HTTP/1.1 and HTTP/2 on them, and limits what each may cost.
//!
//! What a request means is decided by a [`Handler`] of `sojourn-web`. For the built-in reverse proxy,
//! `upstream` passes a request on to another server.
//!
//! Nothing public here is generic, so hyper's code is compiled once for all listeners, and in this
//! crate. A change in `sojourn-web` does not compile it again.

mod accept;
mod endless;
mod head_limit;
mod http_limits;
mod idle_timeout;
mod stalled_streams;
pub mod upstream;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{Either, Full};
use hyper::body::Incoming;
use hyper::{Request, Response};

pub use accept::{HttpListener, HttpPeer, load_tls, serve_listener};
pub use http_limits::HttpLimits;

/// Answers the requests of one connection. If it panics, the connection closes without a response.
pub type Handler =
    Box<dyn Fn(Request<Incoming>) -> BoxFuture<'static, Response<ResponseBody>> + Send + Sync>;

/// Creates the handler of each new connection. It must not panic.
pub type HandlerFactory = Box<dyn Fn(HttpPeer) -> Handler + Send + Sync>;

/// A body that is complete, or one that is sent while it is produced.
pub type ResponseBody =
    Either<Full<Bytes>, UnsyncBoxBody<Bytes, Box<dyn std::error::Error + Send + Sync>>>;

/// The body of a response that is known in full.
pub fn complete_body(bytes: Bytes) -> ResponseBody {
    Either::Left(Full::new(bytes))
}
