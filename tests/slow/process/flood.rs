//! Flood: a thousand unauthenticated clients at the cluster ports do not disturb the cluster.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::fixtures::processes::{signed_up, three};
use crate::kit::cluster::{nodes, votes};
use crate::kit::wait::until;

/// Number of clients without a certificate of the cluster.
const STRANGERS: usize = 1_000;
/// Pause of each stranger between two connections.
const PAUSE: Duration = Duration::from_millis(200);
/// The first byte of an alert (RFC 8446, 5.1).
const ALERT: u8 = 21;

/// What the strangers observed.
#[derive(Default)]
struct FloodOutcome {
    /// Connections that the node closed.
    closed: AtomicUsize,
    /// Connections on which the node sent anything but an alert.
    answered: AtomicUsize,
}

/// Connects again and again until `is_over`. Sends nothing, an HTTP request or an incomplete TLS
/// record.
async fn connect_repeatedly(
    address: String,
    number: usize,
    outcome: Arc<FloodOutcome>,
    is_over: Arc<AtomicBool>,
) {
    while !is_over.load(Ordering::Relaxed) {
        if let Ok(Ok(mut stream)) =
            timeout(Duration::from_secs(1), TcpStream::connect(&address)).await
        {
            let sent: &[u8] = match number % 3 {
                0 => b"",
                1 => b"GET / HTTP/1.1\r\nhost: node.sojourn\r\n\r\n",
                // a TLS record that never ends
                _ => &[22, 3, 1, 64, 0, 1, 0],
            };
            // the node may have closed the connection already
            let _ = stream.write_all(sent).await;
            let mut read = Vec::new();
            if let Ok(Ok(_) | Err(_)) =
                timeout(Duration::from_secs(10), stream.read_to_end(&mut read)).await
            {
                outcome.closed.fetch_add(1, Ordering::Relaxed);
            }
            if read.first().is_some_and(|first| *first != ALERT) {
                outcome.answered.fetch_add(1, Ordering::Relaxed);
            }
        }
        sleep(PAUSE).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn cluster_works_during_flood_of_strangers() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    let addresses: Vec<String> = nodes(&setups[0])
        .iter()
        .map(|node| {
            node["address"]
                .as_str()
                .expect("read the address")
                .to_owned()
        })
        .collect();
    let outcome = Arc::new(FloodOutcome::default());
    let is_over = Arc::new(AtomicBool::new(false));
    let mut strangers = JoinSet::new();
    for number in 0..STRANGERS {
        strangers.spawn(connect_repeatedly(
            addresses[number % 3].clone(),
            number,
            outcome.clone(),
            is_over.clone(),
        ));
    }
    let mut latencies = Vec::new();
    for count in 0..60 {
        let mut writer = ada.at_url(&programs[count % 3].url);
        let started = Instant::now();
        assert_eq!(
            writer.patch(&json!({"count": count})).await.status(),
            StatusCode::OK,
            "write {count}"
        );
        latencies.push(started.elapsed());
        assert!(
            ada.at_url(&programs[(count + 1) % 3].url)
                .is_signed_in()
                .await,
            "check {count}"
        );
    }
    latencies.sort();
    println!(
        "writes: p50 {:?}, slowest {:?}",
        latencies[30], latencies[59]
    );
    assert!(latencies[57] < Duration::from_secs(1), "{latencies:?}");

    // a restarted node must reconnect to the others during the flood
    let restarted = Instant::now();
    assert_eq!(programs.remove(2).stop(), Some(0));
    programs.push(setups[2].start());
    until("the restarted node votes", || votes(&setups[2], 3));
    println!(
        "restarted in {:?}; {} connections closed",
        restarted.elapsed(),
        outcome.closed.load(Ordering::Relaxed)
    );
    assert!(ada.at_url(&programs[2].url).is_signed_in().await);
    is_over.store(true, Ordering::Relaxed);
    timeout(Duration::from_secs(30), strangers.join_all())
        .await
        .expect("stop the strangers");
    assert!(outcome.closed.load(Ordering::Relaxed) > STRANGERS);
    assert_eq!(
        outcome.answered.load(Ordering::Relaxed),
        0,
        "a node sent more than an alert to a stranger"
    );
}
