//! Output: a node whose log nobody reads goes on serving, and says why it ends.
//!
//! Each test starts the real program.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, PipeReader, PipeWriter};
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::process::{Child, Command, Stdio};

use reqwest::StatusCode;
use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};
use rustix::process::Signal;
use serde_json::Value;

use crate::fixtures::processes::free_address;
use crate::harness::TestBrowser;
use crate::harness::program::NodeSetup;
use crate::kit::process::Process;
use crate::kit::wait::until;

/// A pipe in which not even one line has room.
fn full_pipe() -> (PipeReader, PipeWriter) {
    let (reader, mut writer) = io::pipe().expect("create a pipe");
    let flags = fcntl_getfl(&writer).expect("read the flags");
    fcntl_setfl(&writer, flags | OFlags::NONBLOCK).expect("set the flags");
    while io::Write::write(&mut writer, b"\n").is_ok() {}
    fcntl_setfl(&writer, flags).expect("set the flags");
    (reader, writer)
}

fn status_of(mut child: Child) -> Option<i32> {
    until("the process ends", || {
        child.try_wait().expect("wait for the process").is_some()
    });
    child.wait().expect("wait for the process").code()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn unread_log_stops_neither_service_nor_exit() {
    let address = free_address();
    let metrics = free_address();
    let setup = NodeSetup::new()
        .with("SOJOURN_WEB_LISTEN", &address)
        .with("SOJOURN_METRICS_LISTEN", &metrics);
    // so that a few commands write more than the node keeps
    let setup = setup.with("SOJOURN_LOG", "trace,openraft=trace");
    let (reader, writer) = full_pipe();
    let mut node = Process::killed_on_drop(
        setup
            .command(&["serve"])
            .stdout(Stdio::null())
            .stderr(writer)
            .spawn()
            .expect("start"),
    );
    until("the node is ready", || {
        setup.run(&["healthcheck"]).status == 0
    });
    let dropped = async || {
        let text = TestBrowser::at(&format!("http://{metrics}"))
            .page("/metrics")
            .await
            .1;
        let count = text
            .lines()
            .find_map(|line| line.strip_prefix("sojourn_log_lines_dropped_total "));
        count
            .expect("find the metric")
            .parse::<u64>()
            .expect("parse the metric")
    };
    let mut accounts = 0;
    while dropped().await == 0 {
        accounts += 1;
        setup.done(&["user", "add", &format!("person{accounts}@example.com")]);
    }
    let mut visitor = TestBrowser::at(&format!("http://{address}"));
    assert_eq!(visitor.get("/healthz").await.status(), StatusCode::OK);

    // the reader is back
    let mut lines = BufReader::new(reader).lines().map_while(Result::ok);
    let read = lines
        .find(|line| line.contains("log lines were dropped"))
        .expect("find the line");
    let read: Value = serde_json::from_str(&read).expect("parse the line");
    assert!(
        read["level"] == "WARN" && read["lines"].as_u64() > Some(0),
        "{read}"
    );
    // … and gone again
    node.signal(Signal::TERM);
    until("the process ends", || node.has_ended());
    assert_eq!(node.wait().expect("wait for the process").code(), Some(0));
}

/// The lines that a node writes which cannot start, and its status.
fn failed_start(mut command: Command) -> (Option<i32>, Vec<String>) {
    let (reader, writer) = io::pipe().expect("create a pipe");
    let child = command
        .stdout(Stdio::null())
        .stderr(writer)
        .spawn()
        .expect("run the program");
    // it holds the other end of the pipe
    drop(command);
    (
        status_of(child),
        BufReader::new(reader)
            .lines()
            .map_while(Result::ok)
            .collect(),
    )
}

#[test]
fn reason_of_a_failed_start_is_a_log_line() {
    let node = NodeSetup::new();
    let running = node.start();
    let taken = running.url.trim_start_matches("http://");
    for (variable, value, status) in [
        ("SOJOURN_WEB_LISTEN", taken, 1),
        ("SOJOURN_WEB_LISTEN", "nowhere", 2),
        ("SOJOURN_LOG", "sojourn=loud", 2),
        // it hides no reason
        ("SOJOURN_LOG", "off", 1),
    ] {
        let setup = NodeSetup::new()
            .with("SOJOURN_WEB_LISTEN", taken)
            .with(variable, value);
        let (ended, lines) = failed_start(setup.command(&["serve"]));
        assert_eq!(ended, Some(status), "{lines:?}");
        let last: Value =
            serde_json::from_str(lines.last().expect("read a line")).expect("parse the line");
        let message = last["message"].as_str().unwrap_or_default();
        assert!(
            last["level"] == "ERROR" && message.contains("; hint: "),
            "{last}"
        );
    }
}

#[test]
fn only_debug_build_recommends_release_once() {
    let setup = NodeSetup::new();
    let log = setup.start().log();
    let expected = usize::from(cfg!(debug_assertions));
    assert_eq!(log.matches("--release").count(), expected, "{log}");
}

#[test]
fn journald_learns_the_level_of_each_line() {
    let (reader, writer) = io::pipe().expect("create a pipe");
    let duplicate = writer
        .as_fd()
        .try_clone_to_owned()
        .expect("duplicate the pipe");
    let stream = File::from(duplicate).metadata().expect("read the inode");
    let setup = NodeSetup::new().with("SOJOURN_CLUSTER_LISTEN", "203.0.113.1:1");
    let mut command = setup.command(&["serve"]);
    command.env(
        "JOURNAL_STREAM",
        format!("{}:{}", stream.dev(), stream.ino()),
    );
    let child = command
        .stdout(Stdio::null())
        .stderr(writer)
        .spawn()
        .expect("run the program");
    drop(command);
    assert_eq!(status_of(child), Some(1));
    let lines: Vec<String> = BufReader::new(reader)
        .lines()
        .map_while(Result::ok)
        .collect();
    assert!(
        lines
            .last()
            .is_some_and(|line| line.starts_with("<3>{") && line.contains("cannot listen")),
        "{lines:?}"
    );
}
