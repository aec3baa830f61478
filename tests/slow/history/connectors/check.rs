//! Check: finds replies that one unbroken connection could not have given.
//!
//! No fault of the nemesis takes the quorum away for as long as a connector waits for one. So every
//! error, closed connection and missing reply is a violation. Only the first violation of a
//! connection is reported, because a wrong counter spoils all later replies.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use sojourn_base::clock::{Millis, format_rfc3339};

use super::step::{Outcome, Step, StepId};

/// All that one connection has sent and received.
pub struct ConnectionRecord {
    pub number: usize,
    pub connector: SocketAddr,
    pub pipelines: Vec<PipelineRecord>,
    /// Its counter after the run.
    pub last_count: u64,
}

pub struct PipelineRecord {
    /// By the wall clock, to find the lines in the logs.
    pub sent_at: Millis,
    pub took: Duration,
    pub exchanges: Vec<(Step, Outcome)>,
}

impl ConnectionRecord {
    pub fn exchanges(&self) -> impl Iterator<Item = &(Step, Outcome)> {
        self.pipelines
            .iter()
            .flat_map(|pipeline| &pipeline.exchanges)
    }

    pub fn step_id(&self, position: usize) -> StepId {
        StepId {
            connection: self.number,
            position,
        }
    }

    fn popped_jobs(&self) -> impl Iterator<Item = StepId> {
        self.exchanges().filter_map(|(_, outcome)| match outcome {
            Outcome::Popped(job) => Some(*job),
            _ => None,
        })
    }

    fn name(&self) -> String {
        format!("connection {} to {}", self.number, self.connector)
    }
}

impl PipelineRecord {
    fn describe(&self) -> String {
        let sent_at = format_rfc3339(self.sent_at);
        format!(
            "{:?}, sent at {sent_at}, took {:?}",
            self.exchanges, self.took
        )
    }
}

/// All violations of the promises.
pub fn violations(records: &[ConnectionRecord]) -> Vec<String> {
    let mut violations = Vec::new();
    for record in records {
        if let Some(what) = wrong_reply(record).or_else(|| reordered_jobs(record)) {
            violations.push(format!("{} {what}", record.name()));
        }
    }
    violations.extend(miscounted_jobs(records));
    violations
}

/// How much the clients have done, and when one of them waited longest.
pub fn summary(records: &[ConnectionRecord]) -> String {
    let steps = records.iter().flat_map(ConnectionRecord::exchanges).count();
    let jobs = records
        .iter()
        .flat_map(ConnectionRecord::popped_jobs)
        .count();
    let slowest = records
        .iter()
        .flat_map(|record| &record.pipelines)
        .filter(|pipeline| {
            pipeline
                .exchanges
                .iter()
                .all(|(step, _)| *step != Step::Pop)
        })
        .max_by_key(|pipeline| pipeline.took)
        .map(PipelineRecord::describe)
        .unwrap_or_default();
    format!(
        "behind connectors: {} connections, {steps} steps, {jobs} jobs popped\n  \
         slowest pipeline without BRPOP: {slowest}",
        records.len()
    )
}

/// Every step must succeed, and the counter must always equal the number of writes before it.
fn wrong_reply(record: &ConnectionRecord) -> Option<String> {
    let mut count = 0;
    for pipeline in &record.pipelines {
        let before = count;
        let steps = pipeline.exchanges.iter().map(|(step, _)| step);
        count += steps.filter(|step| step.raises_count()).count() as u64;
        if let Some(what) = wrong_reply_in(pipeline, before, count) {
            let pipeline = pipeline.describe();
            return Some(format!("{what}: after {before} writes, {pipeline}"));
        }
    }
    let last_count = record.last_count;
    (last_count != count).then(|| {
        format!(
            "had a write run late, or lost one: {count} writes left the counter at {last_count}"
        )
    })
}

/// `before` and `after` are the right values of the counter around the pipeline.
fn wrong_reply_in(pipeline: &PipelineRecord, before: u64, after: u64) -> Option<&'static str> {
    let mut expected = before;
    let mut early_read = None;
    for (step, outcome) in &pipeline.exchanges {
        expected += u64::from(step.raises_count());
        match *outcome {
            Outcome::Failed(_) => return Some("noticed a fault"),
            Outcome::Count(seen) if seen < expected => {
                return Some("lost a write, or had an old one run late");
            }
            Outcome::Count(seen) if seen > expected => {
                if *step != Step::Read || seen > after {
                    return Some("had a write run twice, or out of order");
                }
                // unless the reply to a write shows that the counter itself is too high
                early_read = Some("read a later write of the same pipeline");
            }
            Outcome::Count(_) | Outcome::Done | Outcome::Popped(_) | Outcome::TimedOut => {}
        }
    }
    early_read
}

/// A worker must get the jobs of each producer in the order in which they were pushed.
fn reordered_jobs(worker: &ConnectionRecord) -> Option<String> {
    let mut last_by_producer = BTreeMap::new();
    worker.popped_jobs().find_map(|job| {
        let last = last_by_producer.insert(job.connection, job)?;
        (job < last).then(|| format!("popped jobs out of order: {job:?} after {last:?}"))
    })
}

/// The job of an acknowledged push must be popped once, and that of a failed one at most once.
fn miscounted_jobs(records: &[ConnectionRecord]) -> Vec<String> {
    let mut pops: BTreeMap<StepId, usize> = BTreeMap::new();
    for job in records.iter().flat_map(ConnectionRecord::popped_jobs) {
        *pops.entry(job).or_default() += 1;
    }
    let mut violations = Vec::new();
    for record in records {
        let exchanges = record.pipelines.iter().flat_map(|pipeline| {
            let exchanges = pipeline.exchanges.iter();
            exchanges.map(move |exchange| (pipeline, exchange))
        });
        for (position, (pipeline, (step, outcome))) in exchanges.enumerate() {
            if !step.pushes_job() {
                continue;
            }
            let job = record.step_id(position);
            let count = pops.remove(&job).unwrap_or_default();
            let least = usize::from(!matches!(outcome, Outcome::Failed(_)));
            if !(least..=1).contains(&count) {
                let pipeline = pipeline.describe();
                violations.push(format!(
                    "the job of {job:?} was popped {count} times: {pipeline}"
                ));
            }
        }
    }
    if !pops.is_empty() {
        violations.push(format!("workers popped jobs that nobody pushed: {pops:?}"));
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Count, Done, Popped, TimedOut};
    use super::Step::{Increment, Pop, Push, Read, Script, Set, Transaction};
    use super::*;

    type Pipeline<'a> = &'a [(Step, Outcome)];

    fn connection(number: usize, pipelines: &[Pipeline], last_count: u64) -> ConnectionRecord {
        let record = |exchanges: &Pipeline| PipelineRecord {
            sent_at: 0,
            took: Duration::ZERO,
            exchanges: exchanges.to_vec(),
        };
        ConnectionRecord {
            number,
            connector: SocketAddr::from(([127, 0, 0, 1], 3003)),
            pipelines: pipelines.iter().map(record).collect(),
            last_count,
        }
    }

    /// A worker that pops the jobs at these positions of connection 0.
    fn worker(number: usize, positions: &[usize]) -> ConnectionRecord {
        let pop = |&position: &usize| {
            let job = StepId {
                connection: 0,
                position,
            };
            (Pop, Popped(job))
        };
        let pops: Vec<_> = positions.iter().map(pop).collect();
        connection(number, &[&pops, &[(Pop, TimedOut)]], 0)
    }

    /// Connection 0, which pushes jobs at the positions 0 to 2.
    fn producer() -> ConnectionRecord {
        let first = [(Push, Done), (Script, Count(1))];
        connection(0, &[&first, &[(Transaction, Count(2))]], 2)
    }

    #[track_caller]
    fn assert_finds(records: &[ConnectionRecord], expected: &str) {
        let violations = violations(records);
        assert!(
            violations.len() == 1 && violations[0].contains(expected),
            "{expected}: {violations:?}"
        );
    }

    #[test]
    fn unbroken_connections_have_no_violations() {
        let first = [(Read, Count(0)), (Increment, Count(1)), (Set, Done)];
        let records = [
            producer(),
            worker(1, &[0, 2]),
            worker(2, &[1]),
            connection(3, &[&first, &[(Read, Count(2))]], 2),
        ];
        assert_eq!(violations(&records), Vec::<String>::new());
    }

    #[test]
    fn repeated_write_is_found() {
        let cases: [Pipeline; 3] = [
            &[(Increment, Count(2))],
            &[(Increment, Count(1)), (Read, Count(2))],
            &[(Read, Count(1)), (Increment, Count(2))],
        ];
        for pipeline in cases {
            assert_finds(&[connection(0, &[pipeline], 2)], "run twice");
        }
    }

    #[test]
    fn read_of_later_write_is_found() {
        let pipeline = [(Read, Count(1)), (Increment, Count(1))];
        assert_finds(&[connection(0, &[&pipeline], 1)], "read a later write");
    }

    #[test]
    fn old_write_that_runs_late_is_found() {
        let writes = [(Set, Done), (Increment, Count(2))];
        let read = [(Read, Count(1))];
        assert_finds(&[connection(0, &[&writes, &read], 1)], "old one run late");
    }

    #[test]
    fn write_after_last_reply_is_found() {
        let pipeline = [(Increment, Count(1))];
        assert_finds(&[connection(0, &[&pipeline], 2)], "left the counter at 2");
    }

    #[test]
    fn failed_push_is_one_violation() {
        for positions in [&[][..], &[0]] {
            let pipeline = [(Push, Outcome::Failed("-TRYAGAIN".to_owned()))];
            let records = [connection(0, &[&pipeline], 0), worker(1, positions)];
            assert_finds(&records, "noticed a fault");
        }
    }

    #[test]
    fn lost_repeated_and_invented_jobs_are_found() {
        let cases: [(&[usize], _); 3] = [
            (&[], "popped 0 times"),
            (&[1, 2], "popped 2 times"),
            (&[2, 3], "nobody pushed"),
        ];
        for (positions, expected) in cases {
            let records = [producer(), worker(1, &[0, 1]), worker(2, positions)];
            assert_finds(&records, expected);
        }
    }

    #[test]
    fn reordered_jobs_are_found() {
        assert_finds(&[producer(), worker(1, &[0, 2, 1])], "out of order");
    }
}
