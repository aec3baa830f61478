//! App deploy: the two waits of `sojourn app set --wait`.
//!
//! The command waits for the new upstreams, makes one change of the settings, and waits for the removed ones.
//! It needs no signal handler: before the change there is nothing to undo, and afterwards the nodes drain by
//! themselves.

use std::io::Write;
use std::thread::sleep;
use std::time::{Duration, Instant};

use sojourn_base::config::ProxyRoute;
use sojourn_control::AppRequest;
use sojourn_control::protocol::{
    AppChange, AppSelection, AppView, PreflightReport, UpstreamReport,
};

use super::profile::list_views;
use crate::terminal::output::replace_control_chars;
use crate::{CommonArgs, Failure};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Longer, because every node probes the new upstreams each time.
const PREFLIGHT_INTERVAL: Duration = Duration::from_millis(500);

fn request(app: &AppView, applied_min: u64) -> AppRequest {
    AppRequest::Upstreams {
        name: app.name.clone(),
        applied_min,
    }
}

/// Returns when the upstreams that the change would give the app are up on all nodes.
///
/// Gives the change the present revision, so that it fails if another deploy of the app finishes first.
pub(super) fn wait_until_ready(
    common: &CommonArgs,
    change: &mut AppChange,
    limit: Duration,
) -> Result<(), Failure> {
    let deadline = Instant::now() + limit;
    let mut printed = Vec::new();
    loop {
        let report: PreflightReport = common.call_node(AppRequest::Preflight(change.clone()))?;
        change.revision.get_or_insert(report.revision);
        if report.missing.is_empty() {
            if !report.unasked.is_empty() {
                let nodes = replace_control_chars(&report.unasked.join(", "));
                eprintln!(
                    "warning: these nodes probe the upstreams only after the switch: {nodes}"
                );
            }
            return Ok(());
        }
        if Instant::now() >= deadline {
            let missing = replace_control_chars(&report.missing.join("; "));
            let hint = "nothing was changed; fix that and repeat the command, or leave out --wait to switch anyway";
            return Err(Failure::because(
                "the upstreams are not ready",
                missing,
                hint,
            ));
        }
        print_news(report.missing, &mut printed);
        sleep(PREFLIGHT_INTERVAL);
    }
}

fn print_news(missing: Vec<String>, printed: &mut Vec<String>) {
    for line in missing.iter().filter(|line| !printed.contains(line)) {
        eprintln!("waiting: {}", replace_control_chars(line));
    }
    *printed = missing;
}

/// Returns when the upstreams that the app no longer lists have none of its requests.
pub(super) fn wait_for_deploy(
    common: &CommonArgs,
    app: &AppView,
    earlier: Option<ProxyRoute>,
    limit: Duration,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let deadline = Instant::now() + limit;
    let listed = name_upstreams(app.route());
    // after a rollback, a node that has missed both changes has the same upstreams
    let applied = common.call_node::<UpstreamReport>(request(app, 0))?.applied;
    let mut printed = Vec::new();
    loop {
        let report: UpstreamReport = common.call_node(request(app, applied))?;
        if is_complete(&report, &listed, Instant::now() >= deadline)? {
            for node in &report.silent_learners {
                let node = replace_control_chars(node);
                eprintln!(
                    "warning: the learner {node} does not answer, and may still use a removed upstream"
                );
            }
            let apps = list_views(common, AppSelection::AllWithoutRules)?;
            let outcome = describe_removed(earlier, &listed, &apps);
            return Ok(writeln!(out, "all upstreams are up, {outcome}")?);
        }
        print_news(report.missing, &mut printed);
        sleep(POLL_INTERVAL);
    }
}

fn name_upstreams(route: Option<ProxyRoute>) -> Vec<String> {
    route.map(|it| it.name_upstreams()).unwrap_or_default()
}

/// Says whether the removed upstreams may stop. Other apps may list them too.
fn describe_removed(earlier: Option<ProxyRoute>, listed: &[String], apps: &[AppView]) -> String {
    let upstreams = name_upstreams(earlier).into_iter();
    let mut uses = Vec::new();
    for removed in upstreams.filter(|it| !listed.contains(it)) {
        for app in apps {
            if name_upstreams(app.route()).contains(&removed) {
                uses.push(format!("the app {} still uses {removed}", app.name));
            }
        }
    }
    if uses.is_empty() {
        return "and removed ones may stop".to_owned();
    }
    format!("but {}", uses.join(", and "))
}

fn is_complete(report: &UpstreamReport, listed: &[String], is_late: bool) -> Result<bool, Failure> {
    const WHAT: &str = "the deploy is not complete";
    if report.listed != listed {
        let hint = "`sojourn app show NAME` lists those that are in use";
        return Err(Failure::because(
            WHAT,
            "the upstreams were changed again",
            hint,
        ));
    }
    if is_late && !report.missing.is_empty() {
        let missing = replace_control_chars(&report.missing.join("; "));
        let hint = "the change stays; keep the removed upstreams running, and repeat the command to wait again";
        return Err(Failure::because(WHAT, missing, hint));
    }
    Ok(report.missing.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_deploy_names_what_is_missing() {
        let report = UpstreamReport {
            missing: vec!["two does not answer".to_owned()],
            ..UpstreamReport::default()
        };
        assert!(matches!(is_complete(&report, &[], false), Ok(false)));
        let late = is_complete(&report, &[], true);
        assert!(matches!(late, Err(Failure::Other(text)) if text.contains("two does not answer")));
    }
}
