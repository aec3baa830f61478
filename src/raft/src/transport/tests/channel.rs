//! Tests of the calls that share a channel.

use futures_util::future::{Either, select};
use sojourn_store::state::format::{ClusterFormat, NEWEST};

use super::*;

/// A connection of node 2 whose channel is open.
async fn open_channel(server: &TestPeerServer) -> Arc<PeerConnection> {
    let endpoint = PeerEndpoint {
        address: server.address.clone(),
        key: Some(server.key),
    };
    let timers = LinkTimers::answering_within(Duration::from_secs(10));
    let opener = Opener::new(endpoint, dialer(&authority(), 2), timers);
    let format = ClusterFormat {
        number: NEWEST,
        version: String::new(),
    };
    let connection =
        PeerConnection::new(opener, HeaderMap::new(), FormatHeaders::new(NEWEST, format));
    while !connection.notify(routes::TERM, &codec::encode(&0_usize)) {
        whoami(&connection).await.expect("call the peer");
    }
    // the notice comes first
    ask_for_text(&connection, 0).await.expect("call the peer");
    assert_eq!(server.handler.counted.swap(0, Ordering::Relaxed), 2);
    connection
}

async fn ask_for_text(connection: &PeerConnection, len: usize) -> Result<String, CallError> {
    connection.call(routes::TERM, &len).await
}

#[tokio::test]
async fn long_answer_holds_up_no_other() {
    const LONG: usize = 16 << 20;
    let server = open_for_member().await;
    let connection = open_channel(&server).await;
    let long = Box::pin(ask_for_text(&connection, LONG));
    let short = Box::pin(ask_for_text(&connection, 3));
    let Either::Right((short, long)) = select(long, short).await else {
        panic!("the long answer came first");
    };
    assert_eq!(short.expect("get the short answer"), "xxx");
    assert_eq!(long.await.expect("get the long answer").len(), LONG);
}

#[tokio::test]
async fn removed_member_is_refused_in_its_channel() {
    let server = open_for_member().await;
    let connection = open_channel(&server).await;
    server.policy.members.lock().clear();
    let refused = ask_for_text(&connection, 1).await;
    assert!(
        matches!(refused, Err(CallError::Refused { .. })),
        "{refused:?}"
    );
    assert!(is_closed_soon(&connection).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn closing_channel_leaves_no_outcome_unknown() {
    const CALLERS: usize = 16;
    let server = open_for_member().await;
    let connection = open_channel(&server).await;
    let call_until_closed = async || {
        let mut answered = 0;
        loop {
            match ask_for_text(&connection, 1).await {
                Ok(_) => answered += 1,
                Err(CallError::Unavailable(_)) => {}
                Err(CallError::NotSent(_)) => return answered,
                Err(error) => panic!("{error:?}"),
            }
        }
    };
    let stop = async {
        while server.handler.counted.load(Ordering::Relaxed) < CALLERS {
            tokio::task::yield_now().await;
        }
        server.stop.send_replace(true);
    };
    let callers = futures_util::future::join_all((0..CALLERS).map(|_| call_until_closed()));
    let (answered, ()) = tokio::join!(callers, stop);
    let counted = server.handler.counted.load(Ordering::Relaxed);
    assert_eq!(answered.iter().sum::<usize>(), counted);
}
