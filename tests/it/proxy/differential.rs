//! Differential: random exchanges have the same result through the proxy as on a direct connection.
//!
//! Each exchange runs three times: directly, and through the proxy by HTTP/1.1 and by HTTP/2. All
//! HTTP/2 streams share one connection. `plan` draws the exchanges, `clients` and `service` are their
//! two ends, and `framing` writes and reads their bodies.

mod clients;
mod framing;
mod plan;
mod service;

use std::sync::Arc;

use futures_util::future::join_all;
use tokio::time::timeout;

use super::site;
use crate::fixtures::seeded_rng::{SeededRng, fuzz_factor};
use crate::harness::program::PATIENCE;
use clients::{Clients, Route};
use plan::{Behaviour, Plan};
use service::PlannedService;

const EXCHANGES: u64 = 120;
const CONCURRENT_CLIENTS: usize = 4;

#[tokio::test]
async fn random_exchanges_match_a_direct_connection() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    for _ in 0..fuzz_factor() {
        let plans = plan::draw(&mut rng, EXCHANGES);
        let finished = timeout(PATIENCE, Box::pin(compare_all(plans))).await;
        finished.expect("finish all exchanges beside the stalled ones");
    }
}

async fn compare_all(plans: Arc<[Plan]>) {
    let service = &PlannedService::start(plans.clone()).await;
    let (node, ada) = site(&service.url).await;
    let clients = &Clients::connect(&service.url, &node.url, ada.cookie_header()).await;
    let (stalled, busy): (Vec<&Plan>, Vec<&Plan>) = plans.iter().partition(|plan| plan.stalls());
    let in_turn = |plans| compare_in_turn(clients, service, plans);
    let run_busy = async {
        join_all(busy.chunks(busy.len() / CONCURRENT_CLIENTS).map(in_turn)).await;
        for plan in &stalled {
            plan.resume();
        }
    };
    tokio::join!(join_all(stalled.chunks(1).map(in_turn)), run_busy);
}

async fn compare_in_turn(clients: &Clients, service: &PlannedService, plans: &[&Plan]) {
    let mut kept_alive = None;
    for plan in plans {
        let (direct, http1, http2) = tokio::join!(
            clients.direct(plan),
            clients.http1(plan, &mut kept_alive),
            clients.http2(plan),
        );
        assert_eq!(direct.is_none(), plan.fails(), "{plan:?}");
        let expected = service.take(plan, Route::Direct);
        assert_eq!(expected.len(), 1, "{plan:?}");
        let is_unanswered = plan.behaviour == Behaviour::HangsUp;
        for (route, answer) in [(Route::Http1, http1), (Route::Http2, http2)] {
            if is_unanswered {
                let status = answer.map(|answer| answer.status);
                assert_eq!(status, Some(502), "{route:?}: {plan:?}");
            } else {
                assert_eq!(answer, direct, "{route:?}: {plan:?}");
            }
            let mut received = service.take(plan, route);
            if is_unanswered && plan.upload.is_none() && received.len() == 2 {
                received.dedup();
            }
            assert_eq!(received, expected, "{route:?}: {plan:?}");
        }
    }
}
