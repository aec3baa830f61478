//! Spelling: header names reach the upstream as clients usually write them.
//!
//! Small servers in devices compare names exactly. hyper writes `Title-Case`, and other spellings only
//! from a private extension of a message that it has parsed. So it parses one sample in memory. Recording
//! each client's spelling would slow down every request, and HTTP/2 has only lower case.

use hyper::Request;
use hyper::client::conn::http1::Builder;
use hyper::header::HeaderName;
use hyper::http::Extensions;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};
use tokio::sync::OnceCell;

use super::connection::Connection;
use super::upload::Upload;

const IRREGULAR_NAMES: [&str; 6] = [
    "Content-MD5",
    "Sec-WebSocket-Extensions",
    "Sec-WebSocket-Key",
    "Sec-WebSocket-Protocol",
    "Sec-WebSocket-Version",
    "SOAPAction",
];

/// Whether the usual spelling of this name is not `Title-Case`.
pub(super) fn is_irregular(name: &HeaderName) -> bool {
    let name = name.as_str();
    IRREGULAR_NAMES
        .iter()
        .any(|it| it.eq_ignore_ascii_case(name))
}

/// The extensions for a request that has an irregular name.
pub(super) async fn extensions() -> Extensions {
    static PARSED: OnceCell<Option<Extensions>> = OnceCell::const_new();
    let parsed = PARSED.get_or_init(parse_sample).await;
    parsed.clone().unwrap_or_default()
}

async fn parse_sample() -> Option<Extensions> {
    let lines = IRREGULAR_NAMES.join(": 1\r\n");
    let sample = format!("HTTP/1.1 204 No Content\r\n{lines}: 1\r\n\r\n");
    let (client, mut server) = duplex(sample.len());
    let mut builder = Builder::new();
    builder.preserve_header_case(true);
    let mut connection = Connection::open_with(builder, Box::new(client))
        .await
        .ok()?;
    let respond = async {
        // hyper accepts no response before its request
        server.read_u8().await?;
        server.write_all(sample.as_bytes()).await
    };
    let (response, _) = tokio::join!(connection.send(Request::new(Upload::default())), respond);
    Some(response.ok()?.into_parts().0.extensions)
}
