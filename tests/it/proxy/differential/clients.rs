//! Clients: send the request of a plan by each route. `None` means that no complete response arrived.

use bytes::Bytes;
use futures_util::stream;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Empty, StreamBody};
use hyper::Request;
use hyper::body::Frame;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::AsyncWriteExt as _;
use tokio::task::yield_now;

use super::framing::{Body, Content, Framing, read_body};
use super::plan::{Behaviour, Plan};
use crate::fixtures::http_wire::Wire;
use crate::proxy::WIKI;

/// Tells the service the plan and the route of a request.
pub const EXCHANGE_HEADER: &str = "x-exchange";
const COMPARED_HEADERS: [&str; 4] = ["location", "set-cookie", "content-type", "cache-control"];

type Upload = UnsyncBoxBody<Bytes, !>;

#[derive(Debug, Clone, Copy)]
pub enum Route {
    Direct,
    Http1,
    Http2,
}

impl Route {
    pub fn label(self, plan: &Plan) -> String {
        format!("{} {self:?}", plan.number)
    }
}

#[derive(Debug, PartialEq, Eq)]
pub struct Answer {
    pub status: u16,
    /// The values of each of `COMPARED_HEADERS`, one a line.
    headers: [String; 4],
    body: Content,
}

pub struct Clients {
    service_url: String,
    node_url: String,
    cookies: String,
    http2: SendRequest<Upload>,
}

impl Clients {
    pub async fn connect(service_url: &str, node_url: &str, cookies: String) -> Self {
        let stream = TokioIo::new(Wire::connect(node_url).await.0.into_inner());
        let mut builder = Builder::new(TokioExecutor::new());
        // as in browsers, one unread stream cannot fill the connection's window
        builder.initial_stream_window_size(64_u32 << 10);
        builder.initial_connection_window_size(4_u32 << 20);
        let handshake = builder.handshake::<_, Upload>(stream).await;
        let (http2, connection) = handshake.expect("begin HTTP/2");
        tokio::spawn(connection);
        Self {
            service_url: service_url.to_owned(),
            node_url: node_url.to_owned(),
            cookies,
            http2,
        }
    }

    pub async fn direct(&self, plan: &Plan) -> Option<Answer> {
        let mut wire = Wire::connect(&self.service_url).await;
        self.exchange(&mut wire, plan, Route::Direct).await
    }

    pub async fn http1(&self, plan: &Plan, kept_alive: &mut Option<Wire>) -> Option<Answer> {
        let mut wire = match kept_alive.take() {
            Some(wire) => wire,
            None => Wire::connect(&self.node_url).await,
        };
        let answer = self.exchange(&mut wire, plan, Route::Http1).await?;
        if !plan.fails() && plan.behaviour != Behaviour::AnswersEarly {
            *kept_alive = Some(wire);
        }
        Some(answer)
    }

    /// Like Python's `requests`, reads nothing before it has written the whole request.
    async fn exchange(&self, wire: &mut Wire, plan: &Plan, route: Route) -> Option<Answer> {
        let Plan { method, target, .. } = plan;
        let cookies = &self.cookies;
        let label = route.label(plan);
        let framing = plan
            .upload
            .as_ref()
            .map(Body::header_line)
            .unwrap_or_default();
        let head = format!(
            "{method} {target} HTTP/1.1\r\nHost: {WIKI}\r\nCookie: {cookies}\r\n\
             {EXCHANGE_HEADER}: {label}\r\nX-Tag: b\r\nX-Tag: a\r\n{framing}\r\n"
        );
        wire.0.write_all(head.as_bytes()).await.ok()?;
        if let Some(upload) = &plan.upload {
            upload.write(wire).await?;
        }
        let head = wire.try_head().await?;
        let status = head.subject().parse().expect("parse the status");
        let headers = COMPARED_HEADERS.map(|name| head.values(name).join("\n"));
        plan.stall_if(Behaviour::DownloadStalls).await;
        let body = if plan.has_download(status) {
            read_body(wire, &head, plan.download.read_bytes).await?
        } else {
            Content::default()
        };
        Some(Answer {
            status,
            headers,
            body,
        })
    }

    pub async fn http2(&self, plan: &Plan) -> Option<Answer> {
        let mut sender = self.http2.clone();
        sender.ready().await.expect("keep the connection of HTTP/2");
        let response = sender.send_request(self.http2_request(plan)).await.ok()?;
        let (head, mut body) = response.into_parts();
        let headers = COMPARED_HEADERS.map(|name| {
            let values = head.headers.get_all(name).iter();
            let values = values.map(|value| value.to_str().expect("read a header"));
            Vec::from_iter(values).join("\n")
        });
        plan.stall_if(Behaviour::DownloadStalls).await;
        let mut bytes = Vec::new();
        while let Some(frame) = body.frame().await {
            let data = frame.ok()?.into_data().expect("get no trailers");
            for piece in data.chunks(plan.download.read_bytes) {
                bytes.extend_from_slice(piece);
                yield_now().await;
            }
        }
        Some(Answer {
            status: head.status.as_u16(),
            headers,
            body: Content(bytes.into()),
        })
    }

    fn http2_request(&self, plan: &Plan) -> Request<Upload> {
        let mut request = Request::builder()
            .method(plan.method)
            .uri(format!("http://{WIKI}{}", plan.target))
            .header("cookie", &self.cookies)
            .header(EXCHANGE_HEADER, Route::Http2.label(plan))
            .header("x-tag", "b")
            .header("x-tag", "a");
        let mut body = Upload::new(Empty::<Bytes>::new());
        if let Some(upload) = &plan.upload {
            let content = &upload.content.0;
            if upload.framing == Framing::Length {
                request = request.header("content-length", content.len());
            }
            let pieces = content.chunks(upload.write_bytes);
            let frames: Vec<Result<Frame<Bytes>, !>> = pieces
                .map(|piece| Ok(Frame::data(content.slice_ref(piece))))
                .collect();
            body = Upload::new(StreamBody::new(stream::iter(frames)));
        }
        request.body(body).expect("build the request")
    }
}
