//! Model app: a web server and a worker with sessions, a cache, a lock and a queue. It notes each wrong answer.

use std::collections::BTreeMap;

use redis::{Commands as _, Connection};

use super::connect;
use crate::fixtures::seeded_rng::SeededRng;

const SESSION: &str = r#"{"cookie":{"originalMaxAge":null},"passport":{"user":7}}"#;
const ROWS: u64 = 12;
const USERS: u64 = 30;
const STEPS_OF_A_WHILE: u32 = 150;

pub struct ModelApp {
    pub web_server: Connection,
    pub worker: Connection,
    pub violations: Vec<String>,
    rng: SeededRng,
    /// The version of each row of its SQL database.
    rows: [u64; ROWS as usize],
    /// The key of each session that has existed, and whether its user is still signed in.
    sessions: BTreeMap<String, bool>,
    is_locked: bool,
    /// How often each job has run.
    runs: Vec<u32>,
}

impl ModelApp {
    pub fn start(url: &str, rng: SeededRng) -> Self {
        Self {
            web_server: connect(url),
            worker: connect(url),
            violations: Vec::new(),
            rng,
            rows: Default::default(),
            sessions: BTreeMap::new(),
            is_locked: false,
            runs: Vec::new(),
        }
    }

    /// Works without a break while the operator does something.
    pub fn run_during<T: Send>(&mut self, operator: impl FnOnce() -> T + Send) -> T {
        std::thread::scope(|scope| {
            let operator = scope.spawn(operator);
            while !operator.is_finished() {
                self.step();
            }
            operator.join().expect("wait for the operator")
        })
    }

    pub fn run_for_a_while(&mut self) {
        (0..STEPS_OF_A_WHILE).for_each(|_| self.step());
    }

    pub fn run_waiting_jobs(&mut self) {
        while self.run_job() {}
    }

    /// Checks every session, row and job.
    pub fn check_all(&mut self) {
        self.run_waiting_jobs();
        (0..ROWS).for_each(|row| self.read_row(row));
        for key in self.sessions.keys().cloned().collect::<Vec<_>>() {
            self.check_session(&key);
        }
        let wrong = self.runs.iter().enumerate().filter(|(_, runs)| **runs != 1);
        let wrong = wrong.map(|(job, runs)| format!("job {job} has run {runs} times"));
        self.violations.extend(wrong);
    }

    fn step(&mut self) {
        let row = self.rng.below(ROWS);
        match self.rng.below(20) {
            0..3 => self.sign_in_or_out(),
            3..9 => self.read_row(row),
            9..12 => self.change_row(row),
            12..14 => self.take_or_release_lock(),
            14..18 => self.add_job(),
            _ => {
                self.run_job();
            }
        }
    }

    fn either_process(&mut self) -> &mut Connection {
        match self.rng.below(2) {
            0 => &mut self.web_server,
            _ => &mut self.worker,
        }
    }

    /// Like MediaWiki, it keeps some sessions in its cache, where Sojourn does not recognise them.
    fn sign_in_or_out(&mut self) {
        let live = self.sessions.iter().filter(|(_, is_live)| **is_live);
        let chosen = live.map(|(key, _)| key).nth(self.rng.below(USERS) as usize);
        if let Some(key) = chosen.cloned() {
            self.check_session(&key);
            let () = self.web_server.del(&key).expect("sign out");
            self.sessions.insert(key, false);
            return;
        }
        let number = self.sessions.len();
        let (key, value) = match self.rng.below(2) {
            0 => (format!("sess:{number}"), SESSION),
            _ => (format!("cache:login:{number}"), "ada"),
        };
        let () = self.web_server.set_ex(&key, value, 900).expect("sign in");
        self.sessions.insert(key, true);
    }

    fn check_session(&mut self, key: &str) {
        let exists: bool = self.web_server.exists(key).expect("read the session");
        if exists != self.sessions[key] {
            self.violations.push(format!("{key} exists: {exists}"));
        }
    }

    fn read_row(&mut self, row: u64) {
        let key = format!("cache:row:{row}");
        let version = self.rows[row as usize];
        let cached: Option<u64> = self.web_server.get(&key).expect("read the cache");
        match cached {
            Some(cached) if cached == version => {}
            Some(cached) => self
                .violations
                .push(format!("{key} has version {cached}, not {version}")),
            None => self.web_server.set(&key, version).expect("fill the cache"),
        }
    }

    fn change_row(&mut self, row: u64) {
        self.rows[row as usize] += 1;
        let key = format!("cache:row:{row}");
        let () = self.either_process().del(key).expect("invalidate the row");
    }

    /// Each process tries to take it, so that one that gets a held lock is noticed.
    fn take_or_release_lock(&mut self) {
        let is_taken: bool = self
            .either_process()
            .set_nx("cache:lock", 1)
            .expect("take the lock");
        if is_taken == self.is_locked {
            let message = format!(
                "the lock was held: {}, and taken: {is_taken}",
                self.is_locked
            );
            self.violations.push(message);
        }
        self.is_locked = is_taken;
        if !is_taken {
            for process in [&mut self.web_server, &mut self.worker] {
                let () = process.del("cache:lock").expect("release the lock");
            }
        }
    }

    fn add_job(&mut self) {
        let () = self
            .web_server
            .lpush("jobs", self.runs.len())
            .expect("add a job");
        self.runs.push(0);
    }

    /// Returns whether there was one.
    fn run_job(&mut self) -> bool {
        let job: Option<usize> = self.worker.rpop("jobs", None).expect("take a job");
        job.inspect(|job| self.runs[*job] += 1).is_some()
    }
}
