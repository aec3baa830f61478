//! Disk: if the disk of one node is full or fails, the node stops serving, and the other two
//! continue. After a full disk it comes back by itself.
//!
//! The test mounts a small file system and injects errors with strace.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use reqwest::StatusCode;

use super::load::{BackgroundLoad, Pourer};
use crate::fixtures::observer::Observer;
use crate::fixtures::processes::{free_address, make_leader, place, three};
use crate::fixtures::small_filesystem::SmallFilesystem;
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::{together, votes};
use crate::kit::process::Process;
use crate::kit::wait::until;

/// Bytes that each pour writes, so that a node soon notices a full disk.
const BALLAST: usize = 16 << 10;
/// Longest time without an acknowledged write after a disk has failed.
const GAP_MAX: Duration = Duration::from_secs(6);
/// Number of pours that show that the cluster accepts writes.
const POURS_MIN: u64 = 20;

/// An strace that makes each fsync of a process fail or hang.
struct FsyncFailure {
    _strace: Process,
}

impl FsyncFailure {
    fn every_sync_of(node: &NodeProcess) -> Self {
        Self::inject(node, "error=EIO")
    }

    fn hanging(node: &NodeProcess) -> Self {
        Self::inject(node, "delay_enter=600000000")
    }

    fn inject(node: &NodeProcess, effect: &str) -> Self {
        let mut strace = Command::new("strace");
        strace.args([
            "-f",
            "-o",
            "/dev/null",
            "-e",
            "trace=fsync,fdatasync",
            "-e",
            &format!("inject=fsync,fdatasync:{effect}"),
        ]);
        strace
            .args(["-p", &node.id().to_string()])
            .stdin(Stdio::null())
            .stderr(Stdio::piped());
        let mut child = strace
            .spawn()
            .map(Process::killed_on_drop)
            .unwrap_or_else(|e| panic!("strace: {e}\nhint: apt-get install strace"));
        let mut line = String::new();
        // stays open, because strace reports each new thread there, and ends if it cannot
        let messages = child.stderr.as_mut().expect("get standard error");
        let read = BufReader::new(messages).read_line(&mut line);
        assert!(
            read.is_ok() && line.contains("attached"),
            "strace: {line}hint: this test needs to trace processes"
        );
        Self { _strace: child }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum DiskFault {
    Full,
    SyncsFail,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NodeRole {
    Leader,
    Follower,
}

/// Checks that each node has all acknowledged changes.
async fn check_all_nodes(programs: &[NodeProcess], pourers: &[Pourer], observer: &Observer) {
    for pourer in pourers {
        let mut counts = Vec::new();
        for program in programs {
            counts.push(pourer.look(&program.url).await);
        }
        assert!(counts.iter().all(|count| *count == counts[0]), "{counts:?}");
    }
    for program in programs {
        observer.finds_all(program).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root for failing disks (tests/all)"]
async fn disk_fault_stops_only_the_affected_node() {
    // it listens at the same address after it has come back
    let setups = [
        place().with("SOJOURN_WEB_LISTEN", &free_address()),
        place(),
        place(),
    ];
    let disk = SmallFilesystem::over(&setups[0].data());
    let mut programs = together(&setups);
    let observer = Observer::of_some_life(&programs[1]).await;
    let eve = Pourer::new(&programs[2], "eve", 0)
        .await
        .visitor
        .a_while_later();
    let mut pourers = Vec::new();
    for (at, node) in programs.iter().enumerate() {
        pourers.push(Pourer::new(node, &format!("pourer{at}"), BALLAST).await);
    }
    for fault in [DiskFault::Full, DiskFault::SyncsFail] {
        for role in [NodeRole::Leader, NodeRole::Follower] {
            // as a follower, the first node follows the second
            make_leader(&setups[usize::from(role == NodeRole::Follower)]);
            let urls: Vec<String> = programs.iter().map(|program| program.url.clone()).collect();
            let urls: Vec<&str> = urls.iter().map(String::as_str).collect();
            let load = BackgroundLoad::start(
                pourers.into_iter().zip(urls.iter().copied()),
                &eve,
                &urls[1..],
            );
            until("the load has started", || load.done() > POURS_MIN);
            let failures =
                |program: &NodeProcess| program.log().matches("the log failed: ").count();
            let injected = Instant::now();
            let failures_before = failures(&programs[0]);
            let failing = match fault {
                DiskFault::Full => {
                    disk.fill();
                    None
                }
                DiskFault::SyncsFail => Some(FsyncFailure::every_sync_of(&programs[0])),
            };
            until("the node notices the fault", || {
                failures(&programs[0]) > failures_before
            });
            let stopped_after = injected.elapsed();
            let before = load.done();
            until("the other nodes accept writes", || {
                load.done() > before + POURS_MIN
            });
            let checks;
            (pourers, checks) = load.end().await;
            let log = programs[0].log();
            let causes = if fault == DiskFault::Full {
                ["No space left", "full"]
            } else {
                ["Input/output error", "I/O"]
            };
            assert!(
                log.contains("the log failed: ") && log.contains("hint: check the disk under"),
                "{log}"
            );
            assert!(causes.iter().any(|cause| log.contains(cause)), "{log}");
            let gap = pourers[1..]
                .iter()
                .map(|pourer| pourer.longest)
                .max()
                .unwrap_or_default();
            println!(
                "{fault:?}, {role:?}: stopped after {stopped_after:?}, no write for {gap:?}, {checks} checks"
            );
            assert!(
                gap < GAP_MAX,
                "{fault:?}, {role:?}: no write was acknowledged for {gap:?}"
            );
            match fault {
                DiskFault::Full => {
                    until("the node is alive", || {
                        setups[0].run(&["healthcheck", "--alive"]).status == 0
                    });
                    disk.free();
                }
                DiskFault::SyncsFail => {
                    assert_eq!(programs[0].wait().code(), Some(1));
                    drop(failing);
                    programs[0] = setups[0].start();
                }
            }
            until("the node is ready again", || {
                setups[0].run(&["healthcheck"]).status == 0
            });
            until("the node votes again", || votes(&setups[0], 3));
            check_all_nodes(&programs, &pourers, &observer).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root for failing disks (tests/all)"]
async fn node_on_a_full_disk_starts_when_there_is_room() {
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_WEB_LISTEN", &address);
    let disk = SmallFilesystem::over(&setup.data());
    disk.fill();
    let status = setup.run(&["status"]).out;
    assert!(status.contains("is full, and no node answers"), "{status}");
    let starting = setup.spawn();
    until("the node is alive", || {
        setup.run(&["healthcheck", "--alive"]).status == 0
    });
    until("the HTTP port answers", || {
        std::net::TcpStream::connect(&address).is_ok()
    });
    let mut visitor = TestBrowser::at(&format!("http://{address}"));
    assert_eq!(visitor.get("/healthz").await.status(), StatusCode::OK);
    for path in ["/readyz", "/login"] {
        let refused = visitor.get(path).await;
        assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(refused.headers().contains_key(reqwest::header::RETRY_AFTER));
        assert!(
            refused
                .text()
                .await
                .expect("read the reason")
                .contains("free disk space"),
            "{path}"
        );
    }
    let waiting = setup.run(&["healthcheck"]);
    assert!(
        waiting.status == 1 && waiting.err.contains("free disk space"),
        "{}",
        waiting.err
    );
    disk.free();
    let node = starting
        .ready()
        .unwrap_or_else(|failed| panic!("the node did not start: {}", failed.log));
    assert_eq!(visitor.get("/readyz").await.status(), StatusCode::OK);
    assert_eq!(node.stop(), Some(0));
}

#[test]
#[ignore = "needs root for failing disks (tests/all)"]
fn status_names_a_hanging_disk() {
    let ([first, _second, _third], running) = three();
    make_leader(&first);
    let hang = FsyncFailure::hanging(&running[2]);
    first.done(&["group", "add", "staff"]);
    until("status names the disk", || {
        let status = first.run(&["status"]);
        status.status == 1 && status.out.contains("hangs: a write has waited")
    });
    drop(hang);
    until("all is well", || first.run(&["status"]).status == 0);
}
