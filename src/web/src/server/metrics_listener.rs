//! Serves `/metrics` on a listener of its own, so that it is not public.

use hyper::{StatusCode, Uri, header};
use sojourn_base::logging;
use sojourn_http::{HttpListener, serve_listener};
use warp::reply::with_header;
use warp::{Filter as _, Rejection, Reply};

use super::filters::{self, PortFilter};
use super::metrics::{
    DROPPED_LOG_LINES, install_recorder, measure_process, open_connections_gauge,
};

/// Serves `GET /metrics`, and nothing else, until `stop` is ready.
pub async fn serve(port: HttpListener, stop: impl Future<Output = ()> + Send + 'static) {
    let make_handler = filters::handle_all_with(metrics_filter());
    serve_listener(port, open_connections_gauge(), Box::pin(stop), make_handler).await;
}

fn metrics_filter() -> PortFilter {
    let path = filters::target()
        .and_then(require_metrics_path)
        .untuple_one();
    let read = warp::get().or(warp::head()).unify().map(render_metrics);
    let other_method =
        warp::any().map(|| with_header(StatusCode::METHOD_NOT_ALLOWED, header::ALLOW, "GET, HEAD"));
    path.and(read.or(other_method))
        .map(Reply::into_response)
        .boxed()
}

async fn require_metrics_path(target: Uri) -> Result<(), Rejection> {
    if target.path() == "/metrics" {
        Ok(())
    } else {
        Err(warp::reject::not_found())
    }
}

fn render_metrics() -> impl Reply {
    let recorder = install_recorder();
    metrics::counter!(DROPPED_LOG_LINES).absolute(logging::dropped_lines());
    measure_process();
    with_header(
        without_removed_apps(&recorder.render()),
        header::CONTENT_TYPE,
        "text/plain; version=0.0.4",
    )
}

/// The recorder cannot forget a series, so the gauges of a removed app are NaN. That would spoil a sum over all apps.
fn without_removed_apps(metrics: &str) -> String {
    let is_removed = |line: &str| line.contains("_bytes{app=") && line.ends_with(" NaN\n");
    let lines = metrics.split_inclusive('\n');
    lines.filter(|line| !is_removed(line)).collect()
}
