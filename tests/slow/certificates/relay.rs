//! Relay: an HTTPS proxy in front of Pebble, which stops or falsifies one step of an order.
//!
//! Pebble builds its URLs from the header `Host`, so all requests of a node come through here.

use std::error::Error;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use serde_json::{Value, json};
use sojourn_base::listen::load_tls;
use tokio::net::TcpListener;
use tokio::sync::{Notify, oneshot};

use crate::harness::program::PATIENCE;
use crate::harness::{Pebble, connect_trusting, free_address};

// how Pebble's paths begin
pub const ANY: &str = "/";
pub const DIRECTORY: &str = "/dir";
pub const NEW_ACCOUNT: &str = "/sign-me-up";
pub const NEW_ORDER: &str = "/order-plz";
pub const CHALLENGE: &str = "/chalZ/";
pub const FINALIZE: &str = "/finalize-order/";
pub const DOWNLOAD: &str = "/certZ/";
pub const REVOKE: &str = "/revoke-cert";
pub const KEY_CHANGE: &str = "/rollover-account-key";
pub const ACCOUNT: &str = "/my-account/";
/// The relay responds to this itself, because only some versions of Pebble can.
const ADVICE: &str = "/advice";

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone)]
pub enum Fault {
    /// Closes the connection.
    Down,
    /// Responds in Pebble's place.
    Reply(Response<Full<Bytes>>),
}

/// Whether Pebble has executed a request that is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    Before,
    After,
}

pub struct Relay {
    /// The value for `acme.directory`.
    pub directory: String,
    shared: Arc<Shared>,
}

/// A request that waits. If this is dropped, its connection is closed.
pub struct Held {
    has_arrived: Arc<Notify>,
    release: oneshot::Sender<()>,
}

struct Trap {
    moment: Moment,
    path: &'static str,
    has_arrived: Arc<Notify>,
    released: oneshot::Receiver<()>,
}

struct Shared {
    pebble: SocketAddr,
    ca_file: PathBuf,
    fault: Mutex<Option<(&'static str, Fault)>>,
    trap: Mutex<Option<Trap>>,
    /// The paths of the requests that have reached Pebble.
    passed: Mutex<Vec<String>>,
    /// The URL and the response for renewal information.
    advice: Mutex<Option<(String, Value)>>,
    /// The certificates for which that was requested.
    advised: Mutex<Vec<String>>,
    /// The field `replaces` of orders.
    replaced: Mutex<Vec<String>>,
}

impl Relay {
    /// It has the same certificate as Pebble.
    pub async fn start(pebble: &Pebble) -> Self {
        let address = free_address();
        let listener = TcpListener::bind(address).await.expect("bind the address");
        let tls = load_tls(&pebble.ca_file, &pebble.key_file, &[]).expect("load the certificate");
        let shared = Arc::new(Shared {
            pebble: pebble.address,
            ca_file: pebble.ca_file.clone(),
            fault: Mutex::default(),
            trap: Mutex::default(),
            passed: Mutex::default(),
            advice: Mutex::default(),
            advised: Mutex::default(),
            replaced: Mutex::default(),
        });
        let relay = Self {
            directory: format!("https://{address}{DIRECTORY}"),
            shared: shared.clone(),
        };
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let handshake = tls.acceptor.accept(stream);
                let shared = shared.clone();
                tokio::spawn(async move {
                    let Ok(stream) = handshake.await else { return };
                    let service = service_fn(move |request| shared.clone().respond(request));
                    let server = hyper::server::conn::http1::Builder::new();
                    // fails by a fault, or if the node is killed
                    let _ = server.serve_connection(TokioIo::new(stream), service).await;
                });
            }
        });
        relay
    }

    /// Applies to all requests for this path until `repair`.
    pub fn inject(&self, path: &'static str, fault: Fault) {
        *self.shared.fault.lock() = Some((path, fault));
    }

    /// Suggests to renew every certificate in the minute after this date.
    pub fn advise(&self, date: i64) {
        let [start, end] = [date, date + 60_000].map(|it| {
            jiff::Timestamp::from_millisecond(it)
                .expect("convert the date")
                .to_string()
        });
        let body = json!({"suggestedWindow": {"start": start, "end": end}});
        *self.shared.advice.lock() = Some((self.directory.replace(DIRECTORY, ADVICE), body));
    }

    pub fn advised(&self) -> Vec<String> {
        self.shared.advised.lock().clone()
    }

    pub fn replaced(&self) -> Vec<String> {
        self.shared.replaced.lock().clone()
    }

    pub fn repair(&self) {
        *self.shared.fault.lock() = None;
    }

    /// Holds the next request for this path.
    pub fn hold(&self, moment: Moment, path: &'static str) -> Held {
        let (release, released) = oneshot::channel();
        let has_arrived = Arc::new(Notify::new());
        *self.shared.trap.lock() = Some(Trap {
            moment,
            path,
            has_arrived: has_arrived.clone(),
            released,
        });
        Held {
            has_arrived,
            release,
        }
    }

    /// How many requests for this path have reached Pebble.
    pub fn count(&self, path: &str) -> usize {
        let passed = self.shared.passed.lock();
        passed.iter().filter(|it| it.starts_with(path)).count()
    }
}

impl Fault {
    pub fn reply(status: u16, headers: &[(&str, &str)], body: impl Into<Bytes>) -> Self {
        let mut response = Response::builder().status(status);
        for (name, value) in headers {
            response = response.header(*name, *value);
        }
        let response = response.body(Full::new(body.into()));
        Self::Reply(response.expect("build the response"))
    }
}

impl Held {
    pub async fn arrival(&self) {
        let arrival = tokio::time::timeout(PATIENCE, self.has_arrived.notified());
        arrival.await.expect("wait for the request to the CA");
    }

    pub fn release(self) {
        // the node may have closed the connection
        let _ = self.release.send(());
    }
}

fn read_replaces(request: &[u8]) -> Option<String> {
    let signed: Value = serde_json::from_slice(request).ok()?;
    let payload = URL_SAFE_NO_PAD.decode(signed["payload"].as_str()?).ok()?;
    let payload: Value = serde_json::from_slice(&payload).ok()?;
    payload["replaces"].as_str().map(str::to_owned)
}

impl Shared {
    async fn respond(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> Outcome<Response<Full<Bytes>>> {
        let path = request.uri().path().to_owned();
        let fault = self.fault.lock().clone();
        match fault.filter(|(faulty, _)| path.starts_with(faulty)) {
            Some((_, Fault::Down)) => return Err("the CA is down".into()),
            Some((_, Fault::Reply(response))) => return Ok(response),
            None => {}
        }
        let (advice_url, advice) = self.advice.lock().clone().unzip();
        if let Some((rest, advice)) = path.strip_prefix(ADVICE).zip(advice) {
            self.advised.lock().push(rest[1..].to_owned());
            let response = Response::builder().header("retry-after", "600");
            return Ok(response.body(Full::from(advice.to_string()))?);
        }
        self.wait_if_held(Moment::Before, &path).await?;
        let (head, sent) = request.into_parts();
        let sent = sent.collect().await?.to_bytes();
        self.replaced.lock().extend(read_replaces(&sent));
        let request = Request::from_parts(head, Full::new(sent));
        let stream = connect_trusting(&self.ca_file, self.pebble, "127.0.0.1").await?;
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake::<_, Full<Bytes>>(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        self.passed.lock().push(path.clone());
        let (mut head, body) = sender.send_request(request).await?.into_parts();
        let mut body = body.collect().await?.to_bytes();
        if path == DIRECTORY {
            let mut urls: Value = serde_json::from_slice(&body)?;
            urls["renewalInfo"] = json!(advice_url);
            body = urls.to_string().into();
            head.headers.remove("content-length");
        }
        self.wait_if_held(Moment::After, &path).await?;
        Ok(Response::from_parts(head, Full::new(body)))
    }

    async fn wait_if_held(&self, moment: Moment, path: &str) -> Outcome<()> {
        let applies = |trap: &mut Trap| trap.moment == moment && path.starts_with(trap.path);
        let trap = self.trap.lock().take_if(applies);
        if let Some(trap) = trap {
            trap.has_arrived.notify_one();
            trap.released.await?;
        }
        Ok(())
    }
}
