//! Upstream: the service behind a proxy. It refuses requests in which no header names the user.

use bytes::Bytes;
use hyper::{Response, StatusCode};
use sojourn_http::{Handler, HttpListener, complete_body, serve_listener};
use sojourn_web::server::metrics::open_connections_gauge;

use super::child;

/// Role of the child process.
pub const ROLE: &str = "upstream";
pub const BODY: &[u8] = &[b'a'; 1 << 10];
pub const DOWNLOAD: &str = "/download";
pub const DOWNLOAD_BYTES: usize = 16 << 20;

/// The child process.
pub fn run_child() {
    let download: &'static [u8] = vec![b'a'; DOWNLOAD_BYTES].leak();
    let make_handler = move |_| -> Handler {
        Box::new(move |request| {
            let is_download = request.uri().path() == DOWNLOAD;
            let body = if is_download { download } else { BODY };
            let mut response = Response::new(complete_body(Bytes::from_static(body)));
            let headers = request.headers();
            let user = headers.get("remote-user");
            let user = user.or_else(|| headers.get("x-forwarded-user"));
            if user.is_none_or(|user| user.is_empty()) {
                *response.status_mut() = StatusCode::UNAUTHORIZED;
            }
            Box::pin(std::future::ready(response))
        })
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await;
        let listener = listener.expect("bind a free port");
        child::write_result(&listener.local_addr().expect("read the address"));
        let never = Box::pin(std::future::pending());
        let port = HttpListener::plain(listener);
        serve_listener(
            port,
            open_connections_gauge(),
            never,
            Box::new(make_handler),
        )
        .await;
    });
}
