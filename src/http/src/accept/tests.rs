//! Tests of `accept` with real connections on loopback. Paused time skips to the next deadline when
//! all tasks wait.

use bytes::Bytes;
use futures_util::stream::{self, Stream, StreamExt as _};
use http_body_util::{BodyExt as _, Either, Full, StreamBody};
use hyper::body::Frame;
use hyper_util::rt::TokioExecutor;
use sojourn_base::tls_provider::tls_provider;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::*;
use crate::complete_body;

/// A listener that answers every request with `hello`: `/slow` after a minute, `/panic` never.
/// `/dots` sends a dot per minute, ten times, and `/flood` an endless body. `/events` is an event
/// stream that stays silent, and `/large` is larger than the first window of HTTP/2. `/read` reads
/// the request's body first, and `/stuck` neither reads nor answers.
struct HttpTestListener {
    address: SocketAddr,
    stop: Option<oneshot::Sender<()>>,
    task: JoinHandle<()>,
}

async fn test_listener(limits: HttpLimits) -> HttpTestListener {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (stop, stopped) = oneshot::channel();
    let port = HttpListener {
        listener,
        tls: None,
        limits,
        exempt_networks: Vec::new(),
        is_draining: Arc::default(),
    };
    let stopped = async {
        stopped.await.ok();
    };
    let task = tokio::spawn(serve_listener(
        port,
        Gauge::noop(),
        Box::pin(stopped),
        Box::new(|_| Box::new(|request| Box::pin(respond(request)))),
    ));
    HttpTestListener {
        address,
        stop: Some(stop),
        task,
    }
}

async fn respond(mut request: Request<Incoming>) -> Response<ResponseBody> {
    if request.uri().path() == "/read" {
        while request.body_mut().frame().await.is_some() {}
    }
    match request.uri().path() {
        "/slow" => tokio::time::sleep(Duration::from_secs(60)).await,
        "/stuck" => std::future::pending::<()>().await,
        "/panic" => panic!("on purpose"),
        "/large" => return Response::new(complete_body(Bytes::from(vec![0; 100_000]))),
        "/events" => {
            let response = Response::builder().header(header::CONTENT_TYPE, "text/event-stream");
            return response.body(streamed(stream::pending())).unwrap();
        }
        _ => {}
    }
    Response::new(match request.uri().path() {
        "/dots" => streamed(stream::iter(0..10).then(|_| async {
            tokio::time::sleep(Duration::from_secs(60)).await;
            Bytes::from_static(b".")
        })),
        "/flood" => streamed(stream::repeat_with(|| Bytes::from_static(&[0; 1 << 16]))),
        _ => complete_body(Bytes::from_static(b"hello")),
    })
}

fn streamed(chunks: impl Stream<Item = Bytes> + Send + 'static) -> ResponseBody {
    Either::Right(StreamBody::new(chunks.map(|chunk| Ok(Frame::data(chunk)))).boxed_unsync())
}

impl HttpTestListener {
    async fn connect(&self) -> TcpStream {
        TcpStream::connect(self.address).await.unwrap()
    }

    fn stop(&mut self) {
        self.stop.take().unwrap().send(()).unwrap();
    }
}

const GET: &[u8] = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n";

/// Sends `bytes` and reads until the server closes the connection. Returns the response and the
/// time this took.
async fn closed_after(mut stream: TcpStream, bytes: &[u8]) -> (String, Duration) {
    let started_at = Instant::now();
    stream.write_all(bytes).await.unwrap();
    let mut received = Vec::new();
    let _ = stream.read_to_end(&mut received).await;
    (
        String::from_utf8_lossy(&received).into_owned(),
        started_at.elapsed(),
    )
}

/// Sends `bytes` and reads one response on a connection that stays open.
async fn send_and_read(stream: &mut TcpStream, bytes: &[u8]) -> String {
    stream.write_all(bytes).await.unwrap();
    let mut received = Vec::new();
    while !received.ends_with(b"hello") {
        assert_ne!(
            stream.read_buf(&mut received).await.unwrap(),
            0,
            "closed: {}",
            String::from_utf8_lossy(&received)
        );
    }
    String::from_utf8(received).unwrap()
}

fn is_about(time: Duration, limit: Duration) -> bool {
    time >= limit && time < limit + Duration::from_secs(1)
}

#[tokio::test(start_paused = true)]
async fn incomplete_head_is_closed_after_head_timeout() {
    let test_listener = test_listener(HttpLimits::default()).await;
    for partial_head in [
        &b""[..],
        b"G",
        b"GET / HTTP/1.1\r\nHost: a\r\n",
        b"PRI * HTTP/",
    ] {
        let (received, time) = closed_after(test_listener.connect().await, partial_head).await;
        assert!(
            is_about(time, sojourn_base::limits::HEADER_READ_TIMEOUT),
            "{partial_head:?}: {time:?}"
        );
        assert_eq!(received, "");
    }
}

#[tokio::test(start_paused = true)]
async fn slow_head_gets_no_extra_time() {
    let test_listener = test_listener(HttpLimits::default()).await;
    let (mut read, mut write) = test_listener.connect().await.into_split();
    let started_at = Instant::now();
    let drip = tokio::spawn(async move {
        write.write_all(b"GET / HTTP/1.1\r\nx: ").await.unwrap();
        while write.write_all(b"a").await.is_ok() {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    });
    let _ = read.read_to_end(&mut Vec::new()).await;
    assert!(
        is_about(
            started_at.elapsed(),
            sojourn_base::limits::HEADER_READ_TIMEOUT
        ),
        "{:?}",
        started_at.elapsed()
    );
    drip.abort();
}

#[tokio::test(start_paused = true)]
async fn incomplete_second_head_is_closed_before_idle_timeout() {
    let test_listener = test_listener(HttpLimits::default()).await;
    let mut stream = test_listener.connect().await;
    send_and_read(&mut stream, GET).await;
    tokio::time::sleep(Duration::from_secs(60)).await;
    let (_, time) = closed_after(stream, b"GET / HT").await;
    assert!(
        is_about(time, sojourn_base::limits::HEADER_READ_TIMEOUT),
        "{time:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn idle_connection_is_closed_after_idle_timeout() {
    let test_listener = test_listener(HttpLimits::default()).await;
    let mut stream = test_listener.connect().await;
    for _ in 0..3 {
        assert!(
            send_and_read(&mut stream, GET)
                .await
                .starts_with("HTTP/1.1 200")
        );
        tokio::time::sleep(HttpLimits::default().idle_timeout - Duration::from_secs(1)).await;
    }
    send_and_read(&mut stream, GET).await;
    let (_, time) = closed_after(stream, b"").await;
    assert!(
        is_about(time, HttpLimits::default().idle_timeout),
        "{time:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn unfinished_response_does_not_count_as_idle() {
    let idle_timeout = Duration::from_secs(5);
    let head_timeout = Duration::from_secs(2);
    let test_listener = test_listener(HttpLimits {
        idle_timeout,
        head_timeout,
        ..HttpLimits::default()
    })
    .await;
    let mut stream = test_listener.connect().await;
    let started_at = Instant::now();
    send_and_read(&mut stream, b"GET /slow HTTP/1.1\r\nHost: a\r\n\r\n").await;
    assert!(is_about(started_at.elapsed(), Duration::from_secs(60)));
    let (received, time) = closed_after(
        test_listener.connect().await,
        b"GET /dots HTTP/1.1\r\nHost: a\r\n\r\n",
    )
    .await;
    assert_eq!(received.matches("1\r\n.\r\n").count(), 10, "{received}");
    assert!(is_about(time, Duration::from_secs(10 * 60 + 5)), "{time:?}");
}

/// In real time, because the kernel measures TCP_USER_TIMEOUT.
#[tokio::test]
async fn client_that_reads_nothing_is_disconnected_for_others() {
    let limits = HttpLimits {
        stall_timeout: Duration::from_secs(1),
        connections_max: 1,
        ..HttpLimits::default()
    };
    let test_listener = test_listener(limits).await;
    let mut stalled = test_listener.connect().await;
    stalled
        .write_all(b"GET /flood HTTP/1.1\r\nHost: a\r\n\r\n")
        .await
        .unwrap();
    let mut next = test_listener.connect().await;
    let response = timeout(Duration::from_secs(20), send_and_read(&mut next, GET)).await;
    assert!(
        response
            .expect("get a response in time")
            .starts_with("HTTP/1.1 200")
    );
    drop(stalled);
}

#[tokio::test]
async fn request_that_arrives_during_stop_is_answered() {
    let mut test_listener = test_listener(HttpLimits::default()).await;
    let mut stream = test_listener.connect().await;
    assert!(
        send_and_read(&mut stream, GET)
            .await
            .starts_with("HTTP/1.1 200")
    );
    // no await in between, so that no other task runs
    stream.write_all(GET).await.unwrap();
    test_listener.stop.take().unwrap().send(()).unwrap();
    let mut received = Vec::new();
    stream
        .read_to_end(&mut received)
        .await
        .expect("read the response without a reset");
    assert!(String::from_utf8_lossy(&received).starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn too_long_head_is_refused() {
    let test_listener = test_listener(HttpLimits::default()).await;
    let long = format!(
        "GET / HTTP/1.1\r\nHost: a\r\nx: {}\r\n\r\n",
        "a".repeat(sojourn_base::limits::HEADER_BYTES_MAX)
    );
    let (received, _) = closed_after(test_listener.connect().await, long.as_bytes()).await;
    assert!(
        received.is_empty() || received.starts_with("HTTP/1.1 431"),
        "{received}"
    );
    let many = format!(
        "GET / HTTP/1.1\r\nHost: a\r\n{}\r\n",
        "x: a\r\n".repeat(200)
    );
    let (received, _) = closed_after(test_listener.connect().await, many.as_bytes()).await;
    assert!(received.starts_with("HTTP/1.1 431"), "{received}");
}

#[tokio::test]
async fn invalid_http_is_refused() {
    let test_listener = test_listener(HttpLimits::default()).await;
    for bad in [
        &b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n"[..],
        b"*1\r\n$4\r\nPING\r\n\r\n",
        b"GET / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
        b"POST / HTTP/1.1\r\nTransfer-Encoding: xchunked\r\n\r\n",
        b"GET / HTTP/1.1\r\na: b\r\n c: d\r\n\r\n",
    ] {
        let (received, _) = closed_after(test_listener.connect().await, bad).await;
        assert!(
            received.starts_with("HTTP/1.1 400"),
            "{:?}: {received}",
            String::from_utf8_lossy(bad)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn connection_above_the_limit_waits() {
    let test_listener = test_listener(HttpLimits {
        connections_max: 1,
        ..HttpLimits::default()
    })
    .await;
    let mut first = test_listener.connect().await;
    send_and_read(&mut first, GET).await;
    let mut second = test_listener.connect().await;
    second.write_all(GET).await.unwrap();
    let early_response = timeout(Duration::from_secs(5), second.read_u8()).await;
    assert!(early_response.is_err());
    drop(first);
    assert_eq!(second.read_u8().await.unwrap(), b'H');
}

#[tokio::test(start_paused = true)]
async fn longest_idle_connection_is_closed_for_the_next() {
    let test_listener = test_listener(HttpLimits {
        connections_max: 4,
        ..HttpLimits::default()
    })
    .await;
    let mut working = test_listener.connect().await;
    working
        .write_all(b"GET /slow HTTP/1.1\r\nHost: a\r\n\r\n")
        .await
        .unwrap();
    let mut first = test_listener.connect().await;
    let mut second = test_listener.connect().await;
    send_and_read(&mut second, GET).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    send_and_read(&mut first, GET).await;
    let mut third = test_listener.connect().await;
    assert_eq!(
        second.read(&mut [0]).await.unwrap(),
        0,
        "the connection that was idle for longest is closed"
    );
    for stream in [&mut first, &mut third] {
        send_and_read(stream, GET).await;
    }
    let mut fourth = test_listener.connect().await;
    send_and_read(&mut fourth, GET).await;
    send_and_read(&mut working, b"").await;
}

#[tokio::test]
async fn connections_above_the_address_limit_are_refused() {
    let test_listener = test_listener(HttpLimits {
        connections_per_address_max: 2,
        ..HttpLimits::default()
    })
    .await;
    let mut one = test_listener.connect().await;
    let mut two = test_listener.connect().await;
    send_and_read(&mut one, GET).await;
    send_and_read(&mut two, GET).await;
    let (received, _) = closed_after(test_listener.connect().await, GET).await;
    assert_eq!(received, "");
    send_and_read(&mut one, GET).await;
    drop(two);
    // the permit is free once the listener has noticed that the connection closed
    let once = b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    while closed_after(test_listener.connect().await, once)
        .await
        .0
        .is_empty()
    {}
}

#[tokio::test]
async fn loopback_connections_are_not_counted() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let limit = PerAddressLimit::new(0, HttpListener::plain(listener).exempt_networks, "");
    for (address, is_exempt) in [
        ("127.0.0.1", true),
        ("127.9.9.9", true),
        ("::1", true),
        ("10.0.0.1", false),
        ("::2", false),
    ] {
        assert_eq!(
            limit.acquire(address.parse().unwrap()).is_some(),
            is_exempt,
            "{address}"
        );
    }
}

#[tokio::test]
async fn stopping_closes_idle_connections_at_once() {
    let mut test_listener = test_listener(HttpLimits::default()).await;
    let mut idle = test_listener.connect().await;
    send_and_read(&mut idle, GET).await;
    let fresh = test_listener.connect().await;
    test_listener.stop();
    test_listener.task.await.unwrap();
    assert_eq!(idle.read(&mut [0]).await.unwrap(), 0);
    drop(fresh);
    assert!(TcpStream::connect(test_listener.address).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn stopping_waits_for_requests_until_drain_timeout() {
    let slow = b"GET /slow HTTP/1.1\r\nHost: a\r\n\r\n";
    let patient = HttpLimits {
        drain_timeout: Duration::from_secs(90),
        ..HttpLimits::default()
    };
    for (limits, is_complete) in [(patient, true), (HttpLimits::default(), false)] {
        let mut test_listener = test_listener(limits).await;
        let mut stream = test_listener.connect().await;
        stream.write_all(slow).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        test_listener.stop();
        let started_at = Instant::now();
        let (received, _) = closed_after(stream, b"").await;
        test_listener.task.await.unwrap();
        assert_eq!(received.ends_with("hello"), is_complete);
        let expected = if is_complete {
            Duration::from_secs(59)
        } else {
            sojourn_base::limits::DRAIN_TIMEOUT
        };
        assert!(is_about(started_at.elapsed(), expected));
    }
}

/// Only a listener that closes its connections by itself stops in time with these limits.
fn endless_patience() -> HttpLimits {
    let hour = Duration::from_secs(3_600);
    HttpLimits {
        drain_timeout: hour,
        head_timeout: hour,
        ..HttpLimits::default()
    }
}

#[tokio::test]
async fn stalled_uploads_do_not_block_other_streams() {
    let test_listener = test_listener(endless_patience()).await;
    let io = TokioIo::new(test_listener.connect().await);
    let builder = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
    let (mut sender, connection) = builder.handshake::<_, String>(io).await.unwrap();
    tokio::spawn(connection);
    let post = |url: &str| Request::post(url).body("x".repeat(2 << 20)).unwrap();
    for _ in 0..8 {
        tokio::spawn(sender.send_request(post("http://a/stuck")));
    }
    let busy = sender.send_request(post("http://a/read"));
    let response = timeout(Duration::from_secs(60), busy).await.unwrap();
    assert_eq!(response.unwrap().status(), 200);
}

#[tokio::test]
async fn unread_uploads_beyond_the_memory_limit_close_a_connection() {
    let test_listener = test_listener(endless_patience()).await;
    let mut bystander = test_listener.connect().await;
    send_and_read(&mut bystander, GET).await;
    let body = Bytes::from(vec![0; limits::STREAM_WINDOW_BYTES as usize]);
    let mut senders = Vec::new();
    let mut uploads = JoinSet::new();
    while uploads.len() * body.len() <= limits::UNSENT_BYTES_MAX {
        let io = TokioIo::new(test_listener.connect().await);
        let builder = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
        let (mut sender, connection) = builder.handshake::<_, Full<Bytes>>(io).await.unwrap();
        tokio::spawn(connection);
        for _ in 0..limits::STREAMS_MAX {
            let request = Request::post("http://a/stuck").body(Full::new(body.clone()));
            uploads.spawn(sender.send_request(request.unwrap()));
        }
        senders.push(sender);
    }
    let ended = timeout(Duration::from_secs(60), uploads.join_next()).await;
    assert!(matches!(ended, Ok(Some(Ok(Err(_))))), "{ended:?}");
    send_and_read(&mut bystander, GET).await;
    drop(senders);
}

#[tokio::test(start_paused = true)]
async fn late_answer_to_ping_ends_no_request() {
    let test_listener = test_listener(HttpLimits::default()).await;
    // the preface, empty settings, and the headers of `GET http://a/slow`
    let request = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\
                    \0\0\x0c\x01\x05\0\0\0\x01\x82\x86\x04\x05/slow\x01\x01a";
    let (received, _) = closed_after(test_listener.connect().await, request).await;
    assert!(received.contains("hello"), "{received:?}");
}

#[tokio::test]
async fn stopping_ends_only_event_streams_of_http2() {
    let mut test_listener = test_listener(endless_patience()).await;
    let io = TokioIo::new(test_listener.connect().await);
    let mut builder = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
    builder.initial_stream_window_size(1_000_u32);
    let (mut sender, connection) = builder.handshake::<_, String>(io).await.unwrap();
    tokio::spawn(connection);
    let get = |url: &str| Request::get(url).body(String::new()).unwrap();
    let events = sender.send_request(get("http://a/events")).await.unwrap();
    let large = sender.send_request(get("http://a/large")).await.unwrap();
    test_listener.stop();
    let ended = timeout(Duration::from_secs(60), events.into_body().collect()).await;
    assert!(ended.unwrap().is_ok());
    let large = large.into_body().collect().await.unwrap();
    assert_eq!(large.to_bytes().len(), 100_000);
    test_listener.task.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn silent_clients_do_not_delay_the_stop() {
    // the preface and empty settings
    let http2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    for last_words in [http2, "GET / HTTP/1.1\r\n"] {
        let mut test_listener = test_listener(endless_patience()).await;
        let mut stream = test_listener.connect().await;
        stream.write_all(last_words.as_bytes()).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        test_listener.stop();
        let stopped = timeout(SILENCE_AFTER_STOP * 4, test_listener.task).await;
        assert!(stopped.is_ok(), "{last_words:?}");
    }
}

#[tokio::test]
async fn panic_closes_only_its_own_connection() {
    let test_listener = test_listener(HttpLimits::default()).await;
    let mut other = test_listener.connect().await;
    send_and_read(&mut other, GET).await;
    let (received, _) = closed_after(
        test_listener.connect().await,
        b"GET /panic HTTP/1.1\r\nHost: a\r\n\r\n",
    )
    .await;
    assert_eq!(received, "");
    send_and_read(&mut other, GET).await;
    send_and_read(&mut test_listener.connect().await, GET).await;
}

/// A certificate for `localhost` and its key, as PEM files in a temporary directory.
fn certificate() -> (tempfile::TempDir, rcgen::Certificate) {
    let rcgen::CertifiedKey { cert, signing_key } =
        rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("cert.pem"), cert.pem()).unwrap();
    std::fs::write(dir.path().join("key.pem"), signing_key.serialize_pem()).unwrap();
    (dir, cert)
}

async fn listening_tls(dir: &Path) -> SocketAddr {
    let files = load_tls(&dir.join("cert.pem"), &dir.join("key.pem")).unwrap();
    let tls = Some(PortAcceptor::Files(files.acceptor));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let port = HttpListener {
        tls,
        ..HttpListener::plain(listener)
    };
    tokio::spawn(serve_listener(
        port,
        Gauge::noop(),
        Box::pin(std::future::pending()),
        Box::new(|peer| {
            Box::new(move |_| {
                let body = complete_body(format!("tls: {}", peer.is_tls).into());
                Box::pin(std::future::ready(Response::new(body)))
            })
        }),
    ));
    address
}

#[tokio::test]
async fn certificate_enables_tls_for_both_http_versions() {
    use tokio_rustls::rustls::{ClientConfig, RootCertStore};
    let (dir, cert) = certificate();
    let address = listening_tls(dir.path()).await;
    let mut roots = RootCertStore::empty();
    roots.add(cert.der().clone()).unwrap();
    let mut config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let connector = tokio_rustls::TlsConnector::from(Arc::new(config.clone()));
    let stream = TcpStream::connect(address).await.unwrap();
    let stream = connector
        .connect("localhost".try_into().unwrap(), stream)
        .await
        .unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));

    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let connector = tokio_rustls::TlsConnector::from(Arc::new(config));
    let stream = TcpStream::connect(address).await.unwrap();
    let mut stream = connector
        .connect("localhost".try_into().unwrap(), stream)
        .await
        .unwrap();
    stream
        .write_all(b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        .await
        .unwrap();
    let mut received = String::new();
    let _ = stream.read_to_string(&mut received).await;
    assert!(received.ends_with("tls: true"), "{received}");
}

#[tokio::test(start_paused = true)]
async fn invalid_or_unfinished_tls_handshake_is_closed() {
    let (dir, _) = certificate();
    let address = listening_tls(dir.path()).await;
    let (received, time) =
        closed_after(TcpStream::connect(address).await.unwrap(), b"\x16\x03\x01").await;
    assert!(
        is_about(time, sojourn_base::limits::TLS_HANDSHAKE_TIMEOUT) && received.is_empty(),
        "{time:?}"
    );
    let (received, _) = closed_after(TcpStream::connect(address).await.unwrap(), GET).await;
    assert!(!received.starts_with("HTTP"), "{received}");
}

#[test]
fn unusable_tls_files_are_refused() {
    let (one, _) = certificate();
    let (other, _) = certificate();
    let cert = one.path().join("cert.pem");
    let key = one.path().join("key.pem");
    let missing = Path::new("/nonexistent/cert.pem");
    for (cert, key, reasons) in [
        (missing, missing, ["/nonexistent/cert.pem", "hint:"]),
        (&*cert, &*other.path().join("key.pem"), ["does not fit", ""]),
        (&*key, &*key, ["holds no certificate", ""]),
    ] {
        let Err(error) = load_tls(cert, key) else {
            panic!("accepted {}", cert.display())
        };
        assert!(
            reasons
                .iter()
                .all(|reason| error.to_string().contains(reason)),
            "{error}"
        );
    }
}
