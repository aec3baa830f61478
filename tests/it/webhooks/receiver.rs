//! Receiver: an app on this machine that records webhooks, and answers as the test says.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use ring::hmac;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

pub struct Received {
    pub headers: BTreeMap<String, String>,
    body: String,
}

impl Received {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).expect("parse the event")
    }

    pub fn is_signed_by(&self, secret: &str) -> bool {
        let key = secret.trim().trim_start_matches("whsec_");
        let key = STANDARD.decode(key).expect("decode the secret");
        let id = &self.headers["webhook-id"];
        let content = format!("{id}.{}.{}", self.headers["webhook-timestamp"], self.body);
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), content.as_bytes());
        let expected = format!("v1,{}", STANDARD.encode(tag));
        self.headers["webhook-signature"]
            .split(' ')
            .any(|it| it == expected)
    }
}

pub struct TestReceiver {
    pub url: String,
    status: watch::Sender<Option<u16>>,
    received: Arc<Mutex<Vec<Received>>>,
    _task: JoinSet<()>,
}

impl TestReceiver {
    /// Without a status, requests wait for [`Self::answer`].
    pub async fn start(status: Option<u16>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listen");
        let address = listener.local_addr().expect("read the address");
        let (status, mut wanted) = watch::channel(status);
        let received: Arc<Mutex<Vec<Received>>> = Arc::default();
        let requests = received.clone();
        let mut task = JoinSet::new();
        task.spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let Some(request) = read_request(&mut stream).await else {
                    continue;
                };
                requests.lock().push(request);
                let status = wanted.wait_for(Option::is_some).await.map(|it| *it);
                let Ok(Some(status)) = status else { return };
                let response = format!(
                    "HTTP/1.1 {status} X\r\nlocation: /other\r\ncontent-length: 7\r\n\r\nprivate"
                );
                // the node may have left
                let _ = stream.write_all(response.as_bytes()).await;
            }
        });
        Self {
            url: format!("http://{address}/hook"),
            status,
            received,
            _task: task,
        }
    }

    pub fn answer(&self, status: u16) {
        self.status.send_replace(Some(status));
    }

    pub fn count(&self) -> usize {
        self.received.lock().len()
    }

    /// Removes the requests so far, and asserts their number.
    #[track_caller]
    pub fn take(&self, count: usize) -> Vec<Received> {
        let requests = std::mem::take(&mut *self.received.lock());
        assert_eq!(requests.len(), count);
        requests
    }
}

async fn read_request(stream: &mut TcpStream) -> Option<Received> {
    let mut lines = BufReader::new(stream).lines();
    lines.next_line().await.ok()?;
    let mut headers = BTreeMap::new();
    loop {
        let line = lines.next_line().await.ok()??;
        let Some((name, value)) = line.split_once(": ") else {
            break;
        };
        headers.insert(name.to_owned(), value.to_owned());
    }
    let length = headers.get("content-length").map_or("0", String::as_str);
    let length: usize = length.parse().ok()?;
    let mut body = vec![0; length];
    lines.get_mut().read_exact(&mut body).await.ok()?;
    let body = String::from_utf8(body).ok()?;
    Some(Received { headers, body })
}
