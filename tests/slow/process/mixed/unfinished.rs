//! Unfinished: the last release runs on older data, because its own upgrade was never completed.

use sojourn_store::state::format::{NEWEST, PREVIOUS};

use super::{MixedCluster, binaries};
use crate::formats::GoldenData;
use crate::kit::cluster::together;
use crate::kit::node::ready;
use crate::kit::wait::until;
use crate::process::old_data::{
    OLD_FORMAT, complete_upgrade, place_with_redis, start_waiting, unpack,
};

const HINT: &str = "run `sojourn cluster upgrade` on an old node, or stop all nodes";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn new_node_waits_until_an_old_one_has_upgraded() {
    let (old, new) = binaries();
    let golden = GoldenData::read(OLD_FORMAT);
    let mut setups = [unpack(&golden), place_with_redis(), place_with_redis()];
    for setup in &mut setups {
        setup.set_binary(&old);
    }
    let redis = setups.each_ref();
    let mut cluster = MixedCluster {
        redis: redis.map(|setup| setup.setting("SOJOURN_REDIS_LISTEN").to_owned()),
        programs: together(&setups),
        setups,
    };

    assert_eq!(cluster.programs.remove(2).stop(), Some(0));
    cluster.setups[2].set_binary(&new);
    let starting = start_waiting(&cluster.setups[2], HINT);
    assert_ne!(cluster.setups[2].run(&["cluster", "upgrade"]).status, 0);
    assert_eq!(cluster.format(0), u64::from(OLD_FORMAT));
    // the old nodes are a quorum, and take writes meanwhile
    cluster.setups[0].done(&["group", "add", "meanwhile"]);

    complete_upgrade(&cluster.setups[0]);
    cluster.programs.push(ready(starting));
    assert_eq!(cluster.format(2), u64::from(PREVIOUS));
    cluster.setups[2].done(&["group", "show", "meanwhile"]);
    golden.check_lasting_content(&cluster.setups[2]).await;

    cluster.restart(1, &new);
    cluster.restart(0, &new);
    complete_upgrade(&cluster.setups[0]);
    for (at, setup) in cluster.setups.iter().enumerate() {
        until("the node writes the new format", || {
            cluster.format(at) == u64::from(NEWEST)
        });
        golden.check_lasting_content(setup).await;
    }
}
