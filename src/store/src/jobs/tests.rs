//! The runner's schedules and reports, in paused time.

use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::*;

/// What the test tells the workers, and what they have done.
struct Script {
    role: NodeRole,
    result: fn() -> Result<()>,
    is_urgent: fn() -> bool,
    run_time: Duration,
    workers: usize,
    runs: Vec<Instant>,
}

struct ScriptedWorker(Arc<Mutex<Script>>);

impl Worker for ScriptedWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            self.0.lock().runs.push(Instant::now());
            let run_time = self.0.lock().run_time;
            sleep(run_time).await;
            (self.0.lock().result)()
        })
    }

    fn is_urgent(&self) -> bool {
        (self.0.lock().is_urgent)()
    }
}

/// A leader with one job.
struct Node {
    jobs: Jobs,
    script: Arc<Mutex<Script>>,
    started: Instant,
    task: JoinHandle<()>,
}

impl Node {
    fn start(job: Job) -> Self {
        Self::with(job, Vec::new())
    }

    fn with(job: Job, unscheduled: Vec<Job>) -> Self {
        let script = Arc::new(Mutex::new(Script {
            role: NodeRole {
                leading_term: Some(1),
                is_held: false,
            },
            result: || Ok(()),
            is_urgent: || false,
            run_time: Duration::ZERO,
            workers: 0,
            runs: Vec::new(),
        }));
        let shared = script.clone();
        let jobs = Jobs::new(move || shared.lock().role, unscheduled);
        let shared = script.clone();
        let task = jobs.supervise(job, move || {
            shared.lock().workers += 1;
            ScriptedWorker(shared.clone())
        });
        Self {
            jobs,
            script,
            started: Instant::now(),
            task: tokio::spawn(task),
        }
    }

    /// Waits until just after this second. Returns the seconds in which runs have begun meanwhile.
    async fn runs_until(&self, second: u64) -> Vec<u64> {
        let end = self.started + Duration::from_millis(second * 1_000 + 100);
        tokio::time::sleep_until(end).await;
        let runs = std::mem::take(&mut self.script.lock().runs);
        runs.iter()
            .map(|at| (*at - self.started).as_secs())
            .collect()
    }

    fn trouble(&self) -> Option<JobTrouble> {
        self.jobs.reports().remove(0).trouble
    }
}

const NO_RUNS: [u64; 0] = [];

#[tokio::test(start_paused = true)]
async fn jobs_run_at_once_and_then_periodically() {
    for (job, pause) in [
        (Job::AccountExpiry, 60),
        (Job::AuditTrim, 60),
        (Job::Backups, 1),
        (Job::Clocks, 1),
        (Job::LdapSync, 300),
    ] {
        let node = Node::start(job);
        assert_eq!(node.runs_until(2 * pause).await, [0, pause, 2 * pause]);
        assert_eq!(node.script.lock().workers, 1);
        assert_eq!(node.trouble(), None);
        node.task.abort();
    }
}

#[tokio::test(start_paused = true)]
async fn each_term_begins_with_a_new_worker() {
    let node = Node::start(Job::LdapSync);
    node.script.lock().role.leading_term = None;
    assert_eq!(node.runs_until(400).await, NO_RUNS);
    node.script.lock().role.leading_term = Some(2);
    assert_eq!(node.runs_until(410).await, [400]);
    node.script.lock().role.leading_term = Some(4);
    assert_eq!(node.runs_until(420).await, [410]);
    assert_eq!(node.script.lock().workers, 2);
}

#[tokio::test(start_paused = true)]
async fn job_of_every_node_ignores_elections() {
    let node = Node::start(Job::Status);
    assert_eq!(node.runs_until(2).await, [0]);
    node.script.lock().role.leading_term = None;
    assert_eq!(node.runs_until(10).await, [5, 10]);
    assert_eq!(node.script.lock().workers, 1);
}

#[tokio::test(start_paused = true)]
async fn slow_scan_lengthens_the_pause_within_a_limit() {
    for (run_secs, next_run) in [(2, 202), (10, 310)] {
        let node = Node::start(Job::Passports);
        node.script.lock().run_time = Duration::from_secs(run_secs);
        assert_eq!(node.runs_until(next_run).await, [0, next_run]);
    }
}

#[tokio::test(start_paused = true)]
async fn counting_pauses_200_times_its_duration() {
    for (run_secs, next_run) in [(0, 15), (3, 603), (10, 910)] {
        let node = Node::start(Job::Counts);
        node.script.lock().run_time = Duration::from_secs(run_secs);
        assert_eq!(node.runs_until(next_run).await, [0, next_run]);
    }
}

#[tokio::test(start_paused = true)]
async fn urgent_work_skips_the_pause_without_spinning() {
    let node = Node::start(Job::LdapSync);
    assert_eq!(node.runs_until(10).await, [0]);
    node.script.lock().is_urgent = || true;
    node.script.lock().result = || Err(Error::Full);
    assert_eq!(node.runs_until(12).await, [10, 11, 11, 12]);
    node.script.lock().is_urgent = || false;
    assert_eq!(node.runs_until(320).await, [312]);
}

#[tokio::test(start_paused = true)]
async fn panicking_job_runs_again_and_is_reported() {
    let node = Node::start(Job::LdapSync);
    node.script.lock().result = || panic!("on purpose");
    assert_eq!(node.runs_until(0).await, [0]);
    assert_eq!(node.trouble(), Some(JobTrouble::Panicked));
    assert_eq!(node.runs_until(130).await, [1, 3, 7, 15, 31, 63, 123]);
    assert_eq!(node.script.lock().workers, 8);
    assert_eq!(node.jobs.reports()[0].failures, 8);

    node.script.lock().result = || Ok(());
    assert_eq!(node.runs_until(483).await, [183, 483]);
    assert_eq!(
        node.trouble(),
        Some(JobTrouble::Restarted { secs_ago: 360 })
    );
    tokio::time::advance(Duration::from_hours(24)).await;
    assert_eq!(node.trouble(), None);
}

#[tokio::test(start_paused = true)]
async fn panic_between_runs_does_not_end_the_job() {
    let node = Node::start(Job::LdapSync);
    node.script.lock().is_urgent = || panic!("on purpose");
    assert_eq!(node.runs_until(1).await, [0]);
    assert_eq!(node.trouble(), Some(JobTrouble::Panicked));
    node.script.lock().is_urgent = || false;
    assert_eq!(node.runs_until(10).await, [1]);
}

#[tokio::test(start_paused = true)]
async fn lasting_errors_are_reported_while_the_node_leads() {
    let node = Node::start(Job::LdapSync);
    node.script.lock().result = || Err(Error::OutcomeUnknown);
    assert_eq!(node.runs_until(59).await, [0, 1, 3, 7, 15, 31]);
    assert_eq!(node.trouble(), None);
    node.runs_until(63).await;
    let failing = JobTrouble::Failing {
        for_secs: 63,
        error: "outcome unknown".into(),
    };
    assert_eq!(node.trouble(), Some(failing));
    node.script.lock().role.leading_term = None;
    node.runs_until(64).await;
    assert_eq!(node.trouble(), None);
}

#[tokio::test(start_paused = true)]
async fn run_that_hangs_is_reported_until_it_ends() {
    let node = Node::start(Job::Status);
    node.script.lock().run_time = Duration::from_secs(400);
    assert_eq!(node.runs_until(299).await, [0]);
    assert_eq!(node.trouble(), None);
    assert_eq!(node.runs_until(300).await, NO_RUNS);
    assert_eq!(node.trouble(), Some(JobTrouble::Stuck { for_secs: 300 }));
    node.runs_until(400).await;
    assert_eq!(node.trouble(), None);
}

#[tokio::test(start_paused = true)]
async fn unscheduled_job_runs_only_on_request() {
    let node = Node::with(Job::AuditTrim, vec![Job::AuditTrim]);
    assert_eq!(node.runs_until(100).await, NO_RUNS);
    node.script.lock().result = || Err(Error::Full);
    let result = node.jobs.run_now(Job::AuditTrim).await;
    assert!(matches!(result, Err(Error::Full)));
    assert_eq!(node.runs_until(200).await, [100]);
    node.jobs.schedule(Job::AuditTrim);
    assert_eq!(node.runs_until(201).await, [200]);

    node.script.lock().role.leading_term = None;
    let result = node.jobs.run_now(Job::AuditTrim).await;
    assert!(matches!(result, Err(Error::Unavailable(_))));
    assert_eq!(node.runs_until(300).await, NO_RUNS);
}

#[tokio::test(start_paused = true)]
async fn long_run_after_one_error_is_not_reported() {
    let node = Node::start(Job::Backups);
    node.script.lock().result = || Err(Error::OutcomeUnknown);
    assert_eq!(node.runs_until(0).await, [0]);
    node.script.lock().run_time = Duration::from_hours(1);
    assert_eq!(node.runs_until(3_000).await, [1]);
    assert_eq!(node.trouble(), None);
}

#[tokio::test(start_paused = true)]
async fn election_neither_skips_nor_renews_the_start_delay() {
    let node = Node::start(Job::ProviderGroups);
    assert_eq!(node.runs_until(1_000).await, NO_RUNS);
    node.script.lock().role.leading_term = Some(2);
    assert_eq!(node.runs_until(7_200).await, [3_600, 7_200]);
}
