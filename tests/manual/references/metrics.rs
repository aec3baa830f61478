//! Metrics: the reference of `/metrics`, from the `HELP` and `TYPE` lines of a node.
//!
//! The source code says which metrics exist, and the test waits until the node has reported them all.
//! Metrics that a new single node may lack are always described from the source, so that the page does
//! not depend on the machine or the moment.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

use super::page::{Page, code, join, sentence};
use crate::kit::wait::PATIENCE;
use crate::markdown::regex;
use crate::program::{Node, http_get};
use crate::repository::Repository;

const INTRODUCTION: &str = "
This page lists every Prometheus metric of Sojourn. Each node serves its own metrics at `/metrics` on
[`metrics.listen`](settings.md#metricslisten), so scrape every node. [Monitoring](../operate/monitoring.md) explains
the setup and the alerts. The metrics of the Redis port are present only if that port is enabled.

```sh
curl http://127.0.0.1:3002/metrics
```
";

/// Metrics that are not always present: name, labels, and when they are.
const CONDITIONAL: [(&str, &[&str], &str); 19] = [
    (
        "sojourn_acme_certificate_expires_timestamp_seconds",
        &["host"],
        "on a node with `web.acme`, once the host has a certificate",
    ),
    (
        "sojourn_acme_certificate_lifetime_seconds",
        &["host"],
        "on a node with `web.acme`, once the host has a certificate",
    ),
    (
        "sojourn_app_cache_bytes",
        &["app"],
        "if an app uses the Redis port",
    ),
    (
        "sojourn_app_memory_bytes",
        &["app"],
        "if an app uses the Redis port",
    ),
    (
        "sojourn_app_share_bytes",
        &["app"],
        "if an app uses the Redis port",
    ),
    (
        "sojourn_redis_evicted_keys_total",
        &["app"],
        "after an eviction",
    ),
    (
        "sojourn_proxy_requests_total",
        &["app", "status"],
        "after a request for an app with an upstream",
    ),
    (
        "sojourn_redis_app_refusals_total",
        &["app", "why"],
        "after such a refusal",
    ),
    ("sojourn_proxy_retries_total", &["app"], "after a retry"),
    (
        "sojourn_upstream_healthy",
        &["app", "upstream"],
        "if an app has an upstream",
    ),
    ("sojourn_upstream_up", &["app"], "if an app has an upstream"),
    ("sojourn_backup_last_bytes", &[], "after a scheduled backup"),
    (
        "sojourn_ldap_last_sync_timestamp_seconds",
        &[],
        "after a sync with an LDAP directory",
    ),
    (
        "sojourn_backup_last_timestamp_seconds",
        &[],
        "after a scheduled backup",
    ),
    (
        "sojourn_backup_next_timestamp_seconds",
        &[],
        "if backups are scheduled",
    ),
    (
        "sojourn_certificate_expires_timestamp_seconds",
        &[],
        "if the node has a TLS certificate",
    ),
    (
        "sojourn_disk_size_bytes",
        &[],
        "if the operating system reports it",
    ),
    (
        "sojourn_memory_limit_bytes",
        &[],
        "if the operating system reports it",
    ),
    (
        "sojourn_setting_differs",
        &["node", "setting"],
        "after a setting has differed",
    ),
];

/// Sections, and how the names of their metrics begin after `sojourn_`. The first match wins.
const SECTIONS: [(&str, &[&str]); 9] = [
    ("Users and sessions", &["accounts", "sessions", "signins_"]),
    ("HTTP", &["http_"]),
    ("Built-in proxy and ACME", &["proxy_", "upstream_", "acme_"]),
    ("Redis port", &["redis_"]),
    ("Email", &["mail"]),
    ("Backups", &["backup_"]),
    (
        "Storage and memory",
        &[
            "app_",
            "disk_",
            "entries",
            "memory_",
            "log_bytes",
            "log_commits",
            "log_entries",
        ],
    ),
    ("Process", &["process_"]),
    ("Node and cluster", &[""]),
];

/// Labels of counters whose values all exist from the start. Those of other labels depend on the run.
const LABELS_WITH_FIXED_VALUES: [&str; 3] = ["kind", "way", "why"];

#[derive(Default)]
struct Metric {
    kind: String,
    help: String,
    labels: BTreeMap<String, BTreeSet<String>>,
    condition: Option<&'static str>,
}

pub fn generate() -> String {
    let source = read_source();
    let mut metrics = scrape_all(&find_names(&source));
    for (name, labels, condition) in CONDITIONAL {
        let is_counter = name.ends_with("_total");
        let kind = if is_counter { "counter" } else { "gauge" };
        let metric = Metric {
            kind: kind.to_owned(),
            help: find_help(&source, name),
            labels: labels
                .iter()
                .map(|it| (it.to_string(), BTreeSet::new()))
                .collect(),
            condition: Some(condition),
        };
        metrics.insert(name.to_owned(), metric);
    }
    let mut page = Page::new("Metrics", INTRODUCTION);
    for (title, prefixes) in SECTIONS {
        let section = metrics.extract_if(.., |name, _| {
            let name = name.trim_start_matches("sojourn_");
            prefixes.iter().any(|prefix| name.starts_with(prefix))
        });
        page.section(title, "");
        page.table(
            ["Metric", "Type", "Labels", "Description"],
            section.map(row),
        );
    }
    page.finish()
}

fn row((name, metric): (String, Metric)) -> [String; 4] {
    let labels = metric.labels.iter().map(|(label, values)| {
        let has_fixed_values = LABELS_WITH_FIXED_VALUES.contains(&label.as_str());
        if metric.kind == "counter" && has_fixed_values && !values.is_empty() {
            return format!(
                "`{label}`: {}",
                join(values.iter().map(|it| code(it)), ", ")
            );
        }
        code(label)
    });
    let labels = join(labels, ", ");
    let mut description = sentence(&metric.help);
    if let Some(condition) = metric.condition {
        description += &format!(" Present only {condition}.");
    }
    [code(&name), metric.kind, labels, description]
}

/// The code of all files that use the crate `metrics`, without their tests.
fn read_source() -> String {
    let repository = Repository::project();
    let uses_metrics = regex(r"use metrics::|metrics::\w+!");
    let is_code =
        |it: &&str| it.starts_with("src/") && it.ends_with(".rs") && !it.contains("tests");
    let texts = repository
        .files()
        .filter(is_code)
        .map(|file| repository.read(file));
    texts
        .filter(|text| text.contains("metrics::") && uses_metrics.is_match(text))
        .filter_map(|text| text.split("\nmod tests {").next().map(str::to_owned))
        .collect()
}

fn find_names(source: &str) -> BTreeSet<String> {
    let literal = regex(r#""((?:sojourn|redis)_[a-z0-9_]+)""#);
    literal
        .captures_iter(source)
        .map(|it| it[1].to_owned())
        .collect()
}

/// The string that follows the name of the metric, or the constant that holds the name.
fn find_help(source: &str, name: &str) -> String {
    let constant = regex(&format!(r#"const (\w+): &str = "{name}""#)).captures(source);
    let key = constant.map_or(format!("\"{name}\""), |it| it[1].to_owned());
    let described = regex(&format!(r#"(?s){key},\s*"((?:[^"\\]|\\.)*)""#)).captures(source);
    let described = described.unwrap_or_else(|| panic!("the source does not describe {name}"));
    regex(r"\\\n\s*|\\")
        .replace_all(&described[1], "")
        .into_owned()
}

/// Scrapes a new node until it has reported each of these metrics that is not conditional.
fn scrape_all(names: &BTreeSet<String>) -> BTreeMap<String, Metric> {
    let node = Node::start();
    // the metrics of requests appear with the first one
    http_get(node.web, "/healthz");
    let is_conditional = |name: &str| CONDITIONAL.iter().any(|it| it.0 == name);
    let deadline = Instant::now() + PATIENCE;
    loop {
        let metrics = parse(&http_get(node.metrics, "/metrics"));
        let is_missing = |name: &&String| !metrics.contains_key(*name) && !is_conditional(name);
        let missing: Vec<_> = names.iter().filter(is_missing).collect();
        if missing.is_empty() {
            for name in metrics.keys().filter(|name| !name.starts_with("process_")) {
                assert!(names.contains(name), "{name} was not found in the source");
            }
            // the first complete scrape may have overlapped with the registration of label values
            return parse(&http_get(node.metrics, "/metrics"));
        }
        assert!(
            Instant::now() < deadline,
            "a new node does not report {missing:?}\nhint: add them to CONDITIONAL in {}",
            file!()
        );
        thread::sleep(Duration::from_millis(100));
    }
}

/// Reads Prometheus's text format, in which samples follow the `HELP` and `TYPE` of their metric.
fn parse(exposition: &str) -> BTreeMap<String, Metric> {
    let label = regex(r#"(\w+)="([^"]*)""#);
    let mut metrics = BTreeMap::<String, Metric>::new();
    let mut current = "";
    for line in exposition.lines() {
        match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
            ["#", "HELP", name, help] => metrics.entry(name.into()).or_default().help = help.into(),
            ["#", "TYPE", name, kind] => {
                metrics.entry(name.into()).or_default().kind = kind.into();
                current = name;
            }
            // `le` is the bound of a histogram's bucket
            _ => {
                for found in label.captures_iter(line).filter(|it| &it[1] != "le") {
                    let labels = &mut metrics.entry(current.into()).or_default().labels;
                    labels
                        .entry(found[1].into())
                        .or_default()
                        .insert(found[2].into());
                }
            }
        }
    }
    metrics
}
