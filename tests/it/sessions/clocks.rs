//! Wall clocks that jump: no session ends early, and none outlives its deadline.
//!
//! [`ManualClock::jump_wall`] does what NTP does after a pause: the boot clock, which stood still,
//! goes on from there.
//!
//! [`ManualClock::jump_wall`]: sojourn_base::clock::ManualClock::jump_wall

use serde_json::Value;
use sojourn_base::clock::Clock as _;
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::{PASSWORD, START, TestBrowser, TestCluster, TestNode, eventually};
use crate::redis::start_three_nodes;

const YEAR_MS: i64 = 365 * 86_400_000;
const HOUR: i64 = 3_600;
const SLACK: i64 = 60;

async fn expires_in(visitor: &mut TestBrowser) -> i64 {
    visitor.session().await.expect("find the session")["expires_in"]
        .as_i64()
        .expect("parse the seconds")
}

/// Jumps in years, as broken time servers and operators cause them.
const JUMPS: [i64; 8] = [10, -10, -10, 10, 20, -30, 15, -5];

#[tokio::test]
async fn wall_clock_jumps_change_no_session_lifetime() {
    let node = TestNode::with(&[("sessions.lifetime", "2h")]).await;
    node.clock.set_synchronised(false);
    let mut ada = node.person("ada@example.com").await;
    for years in JUMPS {
        node.clock.jump_wall(years * YEAR_MS);
        node.run_job(Job::Clocks).await;
        node.pass(1);
        node.run_job(Job::Clocks).await;
        assert!(ada.is_signed_in().await, "after {years} years");
    }
    let passed = JUMPS.len() as i64;
    assert!((HOUR - passed - 1..=HOUR).contains(&expires_in(&mut ada).await));

    for years in JUMPS {
        node.clock.jump_wall(years * YEAR_MS);
        node.run_job(Job::Clocks).await;
        node.pass(600);
        node.run_job(Job::Clocks).await;
        assert!(ada.is_signed_in().await, "after {years} years, in use");
        eventually("the deadline is extended", async || {
            expires_in(&mut ada).await >= HOUR.min(7_200 - 5 - elapsed(&node)) - 5
        })
        .await;
    }
    let left = 7_200 - elapsed(&node);
    assert!((expires_in(&mut ada).await - left).abs() <= 4, "{left}");
    node.clock.jump_wall(-50 * YEAR_MS);
    node.run_job(Job::Clocks).await;
    node.pass(left + 4);
    node.run_job(Job::Clocks).await;
    assert!(!ada.is_signed_in().await, "the lifetime is over");
}

/// Seconds since the test started, by the boot clock.
fn elapsed(node: &TestNode) -> i64 {
    node.clock.boot_us() / 1_000_000 - HOUR
}

#[tokio::test]
async fn idle_session_ends_on_time_despite_jumps() {
    for years in [10, -10] {
        let node = TestNode::start().await;
        node.clock.set_synchronised(false);
        let mut ada = node.person("ada@example.com").await;
        let bob = node.person("bob@example.com").await;
        node.clock.jump_wall(years * YEAR_MS);
        node.run_job(Job::Clocks).await;
        node.pass(HOUR - 2);
        node.run_job(Job::Clocks).await;
        assert!(ada.is_signed_in().await, "{years}");
        node.pass(SLACK + 4);
        assert!(!bob.clone().is_signed_in().await, "{years}");
    }
}

#[tokio::test]
async fn sessions_created_under_wrong_clock_last_normally() {
    let node = TestNode::start().await;
    node.clock.set_synchronised(false);
    node.visitor().sign_up("ada@example.com").await;
    for years in JUMPS {
        node.clock.jump_wall(years * YEAR_MS);
        node.run_job(Job::Clocks).await;
        let mut ada = node.visitor();
        ada.sign_in("ada@example.com", PASSWORD).await;
        assert_eq!(expires_in(&mut ada).await, HOUR, "{years}");
        node.clock.jump_wall(-years * YEAR_MS);
        assert_eq!(expires_in(&mut ada).await, HOUR, "{years}");
    }
}

#[tokio::test]
async fn node_restarted_in_past_keeps_cluster_time() {
    let mut node = TestNode::start().await;
    let mut ended = node.person("ended@example.com").await;
    node.pass(HOUR);
    let mut ada = node.person("ada@example.com").await;
    // the first session expires after the last write to the log
    node.pass(SLACK);
    assert!(!ended.is_signed_in().await);
    node.stop().await;
    node.clock.jump_wall(-10 * YEAR_MS);
    node.restart().await;
    node.run_job(Job::Clocks).await;
    (ended, ada) = (ended.moved_to(&node), ada.moved_to(&node));
    assert!(
        !ended.is_signed_in().await,
        "the expired session stays expired"
    );
    assert!((HOUR - SLACK - 1..=HOUR - SLACK).contains(&expires_in(&mut ada).await));
    let bob = node.person("bob@example.com").await;
    node.pass(HOUR + SLACK + 2);
    assert!(!ada.is_signed_in().await && !bob.clone().is_signed_in().await);
    assert!(
        node.wall_ms() < START,
        "the wall clock is still in the past"
    );
}

#[tokio::test]
async fn restarts_between_jumps_revive_no_session() {
    let mut node = TestNode::start().await;
    let mut expired = node.person("ada@example.com").await;
    node.pass(HOUR + SLACK);
    assert!(!expired.is_signed_in().await);
    for years in [-10, -10, 5, -20, 3] {
        node.stop().await;
        node.clock.jump_wall(years * YEAR_MS);
        node.restart().await;
        node.run_job(Job::Clocks).await;
        expired = expired.moved_to(&node);
        assert!(!expired.is_signed_in().await, "{years}");
        let mut bob = node.visitor();
        assert_eq!(
            bob.sign_in("ada@example.com", PASSWORD).await.status(),
            200,
            "{years}"
        );
        assert!(bob.is_signed_in().await);
    }
}

/// Lets seconds pass on these nodes until the condition holds. Returns how many.
async fn pass_until(nodes: &[TestNode], what: &str, mut is_met: impl AsyncFnMut() -> bool) -> i64 {
    for passed in 1..=200 {
        nodes.iter().for_each(|node| node.pass(1));
        compare_clocks(nodes).await;
        if is_met().await {
            return passed;
        }
    }
    panic!("waited in vain until {what}");
}

/// Has the leader compare the wall clocks with cluster time, as it does once a second in production.
pub async fn compare_clocks(nodes: &[TestNode]) {
    // a read index tells the leader a follower's wall clock, and the follower the result
    let refresh_all = async || {
        for node in nodes {
            node.running()
                .log()
                .refresh()
                .await
                .expect("ask the leader");
        }
    };
    refresh_all().await;
    let leader = nodes.iter().find(|node| node.running().log().is_leader());
    leader.expect("find the leader").run_job(Job::Clocks).await;
    refresh_all().await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn paused_machine_ends_sessions_on_time() {
    let nodes = [TestNode::start().await];
    let mut ended = nodes[0].person("ada@example.com").await;
    let remembered = {
        let mut browser = nodes[0].visitor();
        let fields = [
            ("email", "ada@example.com"),
            ("password", PASSWORD),
            ("remember", "yes"),
        ];
        browser.form("/login", &fields).await;
        browser
    };
    // these sessions began before the pause
    nodes[0].pass(60);
    compare_clocks(&nodes).await;
    nodes[0].clock.jump_wall(2 * HOUR * 1_000);
    compare_clocks(&nodes).await;
    let mut new = nodes[0].person("bob@example.com").await;
    let passed = pass_until(&nodes, "the session ends", async || {
        !ended.is_signed_in().await
    })
    .await;
    assert!(passed <= 60, "{passed} s after the clock was right");
    assert!(
        remembered.clone().is_signed_in().await,
        "30 days are not over"
    );
    assert!(new.is_signed_in().await, "it began after the pause");
    let left = expires_in(&mut new).await;
    assert!((HOUR - 60..=HOUR + 60).contains(&left), "{left}");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn paused_cluster_ends_sessions_on_time() {
    let cluster = TestCluster::start(3).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    // the session began before the pause
    cluster.pass(60_000);
    compare_clocks(&cluster.nodes).await;
    // the clock of one machine stays wrong
    for node in &cluster.nodes[1..] {
        node.clock.jump_wall(2 * HOUR * 1_000);
    }
    for node in &cluster.nodes {
        let mut browser = ada.moved_to(node);
        let passed = pass_until(&cluster.nodes, "the session ends", async || {
            !browser.is_signed_in().await
        })
        .await;
        assert!(passed <= 60, "{passed} s after the clocks were right");
    }
    let mut bob = cluster.nodes[0].person("bob@example.com").await;
    for node in &cluster.nodes {
        bob = bob.moved_to(node);
        assert!((HOUR - 60..=HOUR).contains(&expires_in(&mut bob).await));
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn clock_of_one_node_ends_no_session() {
    let cluster = TestCluster::start(3).await;
    let mut ada = cluster.nodes[0].person("ada@example.com").await;
    for at in 0..3 {
        cluster.nodes[at].clock.jump_wall(10 * YEAR_MS);
        compare_clocks(&cluster.nodes).await;
        cluster.pass(60_000);
        compare_clocks(&cluster.nodes).await;
        assert!(ada.is_signed_in().await, "node {at}");
        cluster.nodes[at].clock.jump_wall(-10 * YEAR_MS);
    }
}

/// A machine without a battery starts in the past, and NTP corrects its clock a little later.
#[tokio::test]
async fn start_in_the_past_is_corrected() {
    let mut nodes = [TestNode::start().await];
    let mut ended = nodes[0].person("ada@example.com").await;
    nodes[0].pass(60);
    nodes[0].stop().await;
    nodes[0].clock.jump_wall(-10 * YEAR_MS);
    nodes[0].clock.set_synchronised(false);
    nodes[0].restart().await;
    compare_clocks(&nodes).await;
    ended = ended.moved_to(&nodes[0]);
    let mut new = nodes[0].person("bob@example.com").await;
    assert!(ended.is_signed_in().await, "nobody knows better");
    // the machine was off for a night
    nodes[0].clock.jump_wall(10 * YEAR_MS + 9 * HOUR * 1_000);
    nodes[0].clock.set_synchronised(true);
    let passed = pass_until(&nodes, "the session ends", async || {
        !ended.is_signed_in().await
    })
    .await;
    assert!(passed <= 60, "{passed} s after the clock was right");
    assert!(new.is_signed_in().await && (HOUR - 60..=HOUR).contains(&expires_in(&mut new).await));
}

async fn seconds(client: &mut RespClient, command: &str) -> i64 {
    let reply = client.run_line(command).await;
    reply
        .trim_start_matches(':')
        .parse()
        .unwrap_or_else(|_| panic!("{command} returned {reply}"))
}

/// Sets deadlines as dates, by the wall clock of `right`, and reads them on each node.
async fn check_dates(nodes: &[TestNode], right: &TestNode) {
    let today = right.wall_ms() / 1_000;
    for node in nodes {
        let mut client = connect(node).await;
        let time = client.run(&["TIME"]).await;
        assert!(
            time.starts_with(&format!("[${today}"))
                || time.starts_with(&format!("[${}", today - 1)),
            "{time}"
        );
        let end = today + 500;
        let script = format!("return redis.call('SET', 'script', 1, 'EXAT', {end})");
        for command in [
            format!("SET set 1 EXAT {end}"),
            format!("SET pset 1 PXAT {end}000"),
            "MSET at 1 pat 1 getex 1".to_owned(),
            format!("EXPIREAT at {end}"),
            format!("PEXPIREAT pat {end}000"),
            format!("GETEX getex EXAT {end}"),
        ] {
            let reply = client.run_line(&command).await;
            assert!(!reply.starts_with('-'), "{command}: {reply}");
        }
        assert_eq!(client.run(&["EVAL", &script, "0"]).await, "+OK");
        for command in ["MULTI", &format!("SET transaction 1 EXAT {end}"), "EXEC"] {
            client.run_line(command).await;
        }
        for name in ["set", "pset", "at", "pat", "getex", "script", "transaction"] {
            let ttl = seconds(&mut client, &format!("TTL {name}")).await;
            assert!((498..=501).contains(&ttl), "{name} ends in {ttl} s");
            let date = seconds(&mut client, &format!("EXPIRETIME {name}")).await;
            assert!((date - end).abs() <= 1, "{name} ends at {date}, not {end}");
            let date = seconds(&mut client, &format!("PEXPIRETIME {name}")).await;
            assert!(
                (date - end * 1_000).abs() <= 50,
                "{name} ends at {date}, not {end}000"
            );
        }
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn dates_in_redis_commands_follow_wall_clock() {
    let nodes = [start_open_node().await];
    check_dates(&nodes, &nodes[0]).await;
    for (is_synchronised, hours) in [(false, 5), (false, -30), (true, -2)] {
        nodes[0].clock.set_synchronised(is_synchronised);
        nodes[0].clock.jump_wall(hours * HOUR * 1_000);
        compare_clocks(&nodes).await;
        check_dates(&nodes, &nodes[0]).await;
    }
}

/// Cluster time was right; all wall clocks but one are set back. Then the dates follow the majority
/// on every node.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn dates_are_equal_on_all_nodes() {
    let cluster = start_three_nodes().await;
    for node in &cluster.nodes[1..] {
        node.clock.jump_wall(-5 * HOUR * 1_000);
    }
    compare_clocks(&cluster.nodes).await;
    check_dates(&cluster.nodes, &cluster.nodes[1]).await;
}

/// A client sets a date while the node's clock is behind. The correction must not move the date.
#[tokio::test]
async fn late_correction_moves_no_date() {
    let nodes = [start_open_node().await];
    let mut client = connect(&nodes[0]).await;
    let end = nodes[0].wall_ms() / 1_000 + 6 * HOUR;
    assert_eq!(
        client
            .run(&["SET", "k", "1", "EXAT", &end.to_string()])
            .await,
        "+OK"
    );
    nodes[0].clock.jump_wall(5 * HOUR * 1_000);
    let is_corrected = async || (HOUR - 60..=HOUR).contains(&seconds(&mut client, "TTL k").await);
    pass_until(&nodes, "the key lives for another hour", is_corrected).await;
    assert_eq!(seconds(&mut client, "EXPIRETIME k").await, end);
}

#[tokio::test]
async fn cookie_date_in_session_follows_wall_clock() {
    let node = start_open_node().await;
    node.visitor().sign_up("ada@example.com").await;
    node.clock.jump_wall(-5 * HOUR * 1_000);
    node.run_job(Job::Clocks).await;
    let mut ada = node.visitor();
    let fields = [
        ("email", "ada@example.com"),
        ("password", PASSWORD),
        ("remember", "yes"),
    ];
    ada.form("/login", &fields).await;
    let reply = connect(&node)
        .await
        .run(&["GET", &format!("sess:{}", ada.sid())])
        .await;
    let session: Value = serde_json::from_str(&reply[1..]).expect("parse the session");
    let expires: jiff::Timestamp = session["cookie"]["expires"]
        .as_str()
        .expect("find the date")
        .parse()
        .expect("parse the date");
    let left_secs = (expires.as_millisecond() - node.wall_ms()) / 1_000;
    assert!((left_secs - 30 * 24 * HOUR).abs() <= 2, "{left_secs} s");
}
