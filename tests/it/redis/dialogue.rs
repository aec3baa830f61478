//! Dialogue: plays commands of several clients against nodes, or against redis-server, which must
//! give the same replies.

use std::net::SocketAddr;

use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestCluster;
use crate::kit::redis_server::RedisServer;

/// The number of a client, its command, and the reply. Without a command, the client reads the next
/// message. `ID2` stands for the id of client 2.
pub type Step = (usize, &'static str, &'static str);

/// Plays the steps. Clients 0 and 2 use the first node, client 1 the second, client 3 the last.
pub async fn play_on_cluster(cluster: &TestCluster, steps: &[Step]) {
    let addresses = [0, 1, 0, 2].map(|at| cluster.nodes[at].redis());
    play("Sojourn", addresses, steps).await;
}

/// Plays the steps against a new redis-server, which shows that they expect what Redis does.
pub async fn play_on_redis(steps: &[Step]) {
    let redis = RedisServer::start(&[]);
    play("Redis", [redis.address; 4], steps).await;
}

async fn play(server: &str, addresses: [SocketAddr; 4], steps: &[Step]) {
    let mut clients = Vec::new();
    for address in addresses {
        clients.push(RespClient::connect(address).await);
    }
    assert_eq!(clients[0].run_line("FLUSHALL").await, "+OK");
    let id = clients[2].run_line("CLIENT ID").await[1..].to_owned();
    for (number, (client, command, expected)) in steps.iter().enumerate() {
        let client = &mut clients[*client];
        let reply = match *command {
            "" => client.read_reply().await,
            command => client.run_line(&command.replace("ID2", &id)).await,
        };
        let expected = expected.replace("ID2", &id);
        // a reply that ends with `…` is compared up to there
        let is_expected = match expected.strip_suffix('…') {
            Some(start) => reply.starts_with(start),
            None => reply == expected,
        };
        assert!(
            is_expected,
            "{server}, step {number}: {command}\nexpected {expected}\n     got {reply}"
        );
    }
}
