//! Moves: a busy app moves with a stop, and notices nothing. Without a stop, the import warns.

use super::connect;
use super::model_app::ModelApp;
use super::server::EVENTS;
use super::shop::{Following, Shop};
use crate::fixtures::seeded_rng::SeededRng;
use crate::kit::redis_server::RedisServer;

/// Runs `switch` on an app that an import follows: with and without events, and with and without a named cache.
fn for_each_setup(switch: impl Fn(&Shop, &mut ModelApp, Following, &str)) {
    let (mut rng, seed) = SeededRng::seeded();
    for (options, cache) in [
        (&EVENTS[..], "cache:"),
        (&[], "cache:"),
        (&EVENTS, "other:"),
    ] {
        let shop = Shop::with_cache(cache);
        let redis = RedisServer::start(options);
        let url = redis.server_url();
        let mut app = ModelApp::start(&url, rng.split());
        app.run_for_a_while();
        let following = app.run_during(|| shop.follow(&url, &[]));
        app.run_for_a_while();
        let setup = format!("seed {seed}, {options:?}, {cache}");
        switch(&shop, &mut app, following, &setup);
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn app_that_stops_notices_nothing() {
    for_each_setup(|shop, app, following, setup| {
        let output = following.interrupt();
        assert_eq!(output.status, 0, "{setup}: {}", output.err);
        assert!(
            output.err.contains("all keys are copied"),
            "{setup}: {}",
            output.err
        );
        assert!(
            output.err.contains("next: stop all"),
            "{setup}: {}",
            output.err
        );
        assert!(!output.err.contains("warning"), "{setup}: {}", output.err);
        app.web_server = connect(&shop.url);
        app.worker = connect(&shop.url);
        app.run_for_a_while();
        app.check_all();
        assert_eq!(app.violations, [""; 0], "{setup}");
    });
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn app_on_both_servers_is_warned() {
    for_each_setup(|shop, app, following, setup| {
        app.web_server = connect(&shop.url);
        app.run_for_a_while();
        app.run_waiting_jobs();
        app.worker = connect(&shop.url);
        let output = app.run_during(|| following.interrupt());
        app.check_all();
        assert_eq!(output.status, 0, "{setup}: {}", output.err);
        assert_ne!(
            app.violations, [""; 0],
            "{setup}: the model notices nothing"
        );
        let warning = output.err.split_once("used both servers at once");
        let (_, warning) = warning.unwrap_or_else(|| panic!("{setup}: {}", output.err));
        assert!(warning.contains("jobs (database 0)"), "{setup}: {warning}");
    });
}
