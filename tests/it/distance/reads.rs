//! Reads: a distant node answers a connection that sends commands while earlier ones still wait for the leader.

use super::cluster::LinkedCluster;
use super::network::Link;

const NEARBY: Link = Link {
    round_trip_ms: 10,
    mbit_per_sec: 100,
};
const ROUNDS: u64 = 300;

fn send(connection: &mut redis::Connection, bytes: &[u8]) {
    connection.send_packed_command(bytes).expect("send");
}

fn read_number(connection: &mut redis::Connection) -> u64 {
    let reply = connection.recv_response().expect("read a reply");
    redis::FromRedisValue::from_redis_value(reply).expect("read a number")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (.ci/run)"]
async fn waiting_connection_sees_each_acknowledged_write() {
    let mut cluster = LinkedCluster::one_voter(&[]).await;
    cluster.join(Some(NEARBY), &["--learner"]);
    let mut writer = cluster.connect_redis(0);
    let mut reader = cluster.connect_redis(1);
    let get = redis::cmd("GET").arg("shared").get_packed_command();
    let increment_own = redis::cmd("INCR").arg("own").get_packed_command();
    let get_own = redis::cmd("GET").arg("own").get_packed_command();
    let is_split = |round: u64| round.is_multiple_of(7);
    let writes_too = |round: u64| round.is_multiple_of(50);

    for round in 1..=ROUNDS {
        // the write is acknowledged before the last byte of the read is sent
        let (before, after) = get.split_at(if is_split(round) { 10 } else { 0 });
        send(&mut reader, before);
        let written = redis::cmd("INCR").arg("shared").query::<u64>(&mut writer);
        assert_eq!(written.expect("increment the key"), round);
        send(&mut reader, after);
        if writes_too(round) {
            send(&mut reader, &increment_own);
            send(&mut reader, &get_own);
        }
    }

    for round in 1..=ROUNDS {
        let seen = read_number(&mut reader);
        assert!(seen >= round, "read {seen} after write {round}");
        if writes_too(round) {
            assert_eq!(read_number(&mut reader), read_number(&mut reader));
        }
    }
}
