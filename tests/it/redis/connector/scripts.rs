//! Scripts: a client that has sent a script once can name it by its hash, wherever it moves.

use sojourn_store::decide::redis::sha1_hex;

use super::faulty_link::Fault;
use super::moves::Shop;
use crate::redis::scripts::fill_script_store;

const PUSH: &str = "return(redis.call('RPUSH','jobs','job'))";
const NO_SCRIPT: &str = "-NOSCRIPT No matching script. Please use EVAL.";

fn by_hash(text: &str) -> String {
    format!("EVALSHA {} 0", sha1_hex(text.as_bytes()))
}

#[tokio::test]
async fn scripts_outlast_a_restart() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let count = "return(redis.call('LLEN','jobs'))";
    assert_eq!(client.run(&["EVAL", PUSH, "0"]).await, ":1");
    assert_eq!(client.run(&["EVAL_RO", count, "0"]).await, ":1");
    shop.node.restart().await;
    let replies = client
        .pipeline(&["MULTI", &by_hash(PUSH), &by_hash(count), "EXEC"])
        .await;
    assert_eq!(replies[3], "[:2, :2]");
}

#[tokio::test]
async fn transaction_with_a_lost_script_runs_nothing() {
    let mut shop = Shop::start().await;
    fill_script_store(&mut shop.direct).await;
    let mut client = shop.client().await;
    assert_eq!(client.run(&["EVAL", PUSH, "0"]).await, ":1");
    shop.node.restart().await;
    // libraries expect this error outside a transaction
    assert_eq!(client.run_line(&by_hash(PUSH)).await, NO_SCRIPT);
    client.pipeline(&["MULTI", "INCR n", &by_hash(PUSH)]).await;
    assert_eq!(client.try_run(&["EXEC"]).await, None);
    assert_eq!(shop.client().await.run_line("EXISTS n").await, ":0");
}

#[tokio::test]
async fn script_that_was_never_sent_is_unknown() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    client.run(&["EVAL", PUSH, "0"]).await;
    client.run_line("SCRIPT FLUSH").await;
    client.run_line("EVAL return(1) 0").await;
    shop.cut_link().await;
    client.pipeline(&["MULTI", "INCR n", &by_hash(PUSH)]).await;
    shop.lose_replies(&mut client, &["EXEC"], "GET n", "$1")
        .await;
    shop.link.apply(Fault::Cut);
    assert_eq!(client.read_reply().await, format!("[:1, {NO_SCRIPT}]"));
}
