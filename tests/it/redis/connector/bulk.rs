//! Bulk: a large transaction moves with its client, and runs once.

use super::faulty_link::Fault;
use super::moves::Shop;
use crate::fixtures::redis::queue_all;

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn large_transaction_moves_and_runs_once() {
    const COUNT: usize = 12_000;
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let value = "x".repeat(8_000_000);
    let large = (0..4).map(|n| format!("SET large{n} {value}"));
    let increments = (0..COUNT).map(|_| "INCR n".to_owned());
    queue_all(&mut client, large.chain(increments)).await;
    shop.cut_link().await;
    assert_eq!(client.run_line("STRLEN large3").await, "+QUEUED");

    let total = format!("${COUNT}");
    shop.lose_replies(&mut client, &["EXEC"], "GET n", &total)
        .await;
    shop.link.apply(Fault::Cut);
    let reply = client.read_reply().await;
    assert!(
        reply.starts_with("[+OK, +OK, +OK, +OK, :1, :2, "),
        "{reply:.200}"
    );
    assert!(reply.ends_with(&format!(":{COUNT}, :8000000]")));
    assert_eq!(shop.direct.run_line("GET n").await, total);
}
