//! Tests of the control socket: client and server over a real socket.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;

use sojourn_base::error::{Error, ObjectKind};
use sojourn_base::limits;
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tokio::sync::{Notify, watch};

use super::protocol::{Health, Password, ResponseLine};
use super::*;

mod lines;

struct StubControlHandler {
    /// The file that it returns as a backup.
    backup: PathBuf,
    /// `Status` waits for this.
    gate: Notify,
    entered: Notify,
}

impl ControlHandler for StubControlHandler {
    fn handle<'a>(
        &'a self,
        request: ControlRequest,
        _caller: &'a mut Caller,
    ) -> BoxFuture<'a, Result<ControlResponse>> {
        Box::pin(async move {
            match request {
                ControlRequest::Node(NodeRequest::Health) => Ok(ControlResponse::Health(Health {
                    ready: true,
                    reason: String::new(),
                })),
                ControlRequest::Node(NodeRequest::Status) => {
                    self.entered.notify_one();
                    self.gate.notified().await;
                    Ok(ControlResponse::Done)
                }
                ControlRequest::User(UserRequest::Show { .. }) => {
                    Err(Error::NotFound(ObjectKind::User))
                }
                ControlRequest::User(UserRequest::SetPassword {
                    password: Password(text),
                    ..
                }) if text == "right" => Ok(ControlResponse::Done),
                _ => Err(Error::internal("cannot write", "disk failure")),
            }
        })
    }

    fn backup(
        &self,
        _extent: BackupScope,
        _uid: u32,
        progress: ProgressSender,
    ) -> BoxFuture<'_, Result<tokio::fs::File>> {
        Box::pin(async move {
            progress.report(1, 2);
            tokio::task::yield_now().await;
            tokio::fs::File::open(&self.backup)
                .await
                .map_err(|e| Error::internal("no backup", e))
        })
    }
}

/// A running server with its own data directory.
struct TestControlServer {
    runtime: Runtime,
    dir: TempDir,
    data: PathBuf,
    stub: Arc<StubControlHandler>,
    stop: watch::Sender<bool>,
    running: Option<tokio::task::JoinHandle<()>>,
}

impl TestControlServer {
    fn start() -> Self {
        Self::start_in("data")
    }

    fn start_in(subdirectory: &str) -> Self {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let data = dir.path().join(subdirectory);
        std::fs::create_dir_all(&data).expect("create the data directory");
        let backup = dir.path().join("backup");
        let runtime = Runtime::new().expect("start a runtime");
        let stub = Arc::new(StubControlHandler {
            backup,
            gate: Notify::new(),
            entered: Notify::new(),
        });
        let (stop, stopped) = watch::channel(false);
        let server = runtime
            .block_on(async { ControlServer::open(&data) })
            .unwrap_or_else(|e| panic!("{e}"));
        let running = Some(runtime.spawn(server.run(stub.clone(), stopped)));
        Self {
            runtime,
            dir,
            data,
            stub,
            stop,
            running,
        }
    }

    fn connect(&self) -> ControlClient {
        ControlClient::connect(&self.data).unwrap_or_else(|e| panic!("{e}"))
    }

    fn connect_raw(&self) -> UnixStream {
        UnixStream::connect(self.data.join(SOCKET_NAME)).expect("connect")
    }

    fn stop(&mut self) {
        self.stop.send_replace(true);
        let running = self.running.take().expect("stop the server only once");
        self.runtime.block_on(running).expect("wait for the server")
    }
}

fn error_text<T: std::fmt::Debug>(result: std::result::Result<T, ControlError>) -> String {
    result.expect_err("expect an error").to_string()
}

fn ready() -> ControlResponse {
    ControlResponse::Health(Health {
        ready: true,
        reason: String::new(),
    })
}

#[test]
fn connection_continues_after_answers_and_refusals() {
    let node = TestControlServer::start();
    let mut client = node.connect();
    assert_eq!(
        client
            .call::<ControlResponse>(NodeRequest::Health)
            .expect("call the node"),
        ready()
    );
    let password = Password("right".into());
    let set = UserRequest::SetPassword {
        email: "a@example.com".into(),
        password,
    };
    assert!(!format!("{set:?}").contains("right"));
    assert_eq!(
        client.call::<ControlResponse>(set).expect("call the node"),
        ControlResponse::Done
    );
    assert_eq!(
        error_text(client.call::<ControlResponse>(UserRequest::Show {
            email: "x".into(),
            with_open_apps: false
        })),
        "user not found"
    );
    assert_eq!(
        error_text(client.call::<ControlResponse>(UserRequest::list_all(None))),
        "cannot write: disk failure"
    );
    assert_eq!(
        client
            .call::<ControlResponse>(NodeRequest::Health)
            .expect("call the node"),
        ready()
    );
}

#[test]
fn data_directory_with_long_path_works() {
    let deep = format!("{}/{}", "d".repeat(120), "e".repeat(120));
    let mut node = TestControlServer::start_in(&deep);
    assert_eq!(
        node.connect()
            .call::<ControlResponse>(NodeRequest::Health)
            .expect("call the node"),
        ready()
    );
    node.stop();
    assert!(!node.data.join(SOCKET_NAME).exists());
}

#[test]
fn socket_is_private_to_its_owner() {
    let node = TestControlServer::start();
    let metadata =
        std::fs::metadata(node.data.join(SOCKET_NAME)).expect("read the socket's metadata");
    assert_eq!(metadata.permissions().mode() & 0o777, 0o600);
}

#[test]
fn only_unused_socket_is_replaced() {
    let node = TestControlServer::start();
    let _runtime = node.runtime.enter();
    let second = ControlServer::open(&node.data)
        .err()
        .map(|e| e.to_string())
        .unwrap_or_default();
    assert!(
        second.contains("another node listens there\n  hint: stop that node first"),
        "{second}"
    );
    assert_eq!(
        node.connect()
            .call::<ControlResponse>(NodeRequest::Health)
            .expect("call the node"),
        ready()
    );

    let unused = node.dir.path().join("unused");
    std::fs::create_dir(&unused).expect("create the directory");
    drop(
        std::os::unix::net::UnixListener::bind(unused.join(SOCKET_NAME)).expect("bind the socket"),
    );
    assert!(ControlServer::open(&unused).is_ok());

    let file = node.dir.path().join(SOCKET_NAME);
    std::fs::write(&file, "precious").expect("write the file");
    assert!(ControlServer::open(node.dir.path()).is_err());
    assert_eq!(
        std::fs::read_to_string(&file).expect("read the file"),
        "precious"
    );
}

#[test]
fn missing_node_gives_hint_to_start_one() {
    let dir = tempfile::tempdir().expect("create a temporary directory");
    let unused = dir.path().join("unused");
    std::fs::create_dir(&unused).expect("create the directory");
    drop(
        std::os::unix::net::UnixListener::bind(unused.join(SOCKET_NAME)).expect("bind the socket"),
    );
    for data in [dir.path(), &dir.path().join("absent"), &unused] {
        let error = ControlClient::connect(data)
            .err()
            .map(|e| e.to_string())
            .unwrap_or_default();
        let start = format!(
            "no node runs on {}\n  hint: name your node's",
            data.display()
        );
        assert!(error.starts_with(&start), "{error}");
    }
}

#[test]
fn invalid_lines_are_refused_one_by_one() {
    let node = TestControlServer::start();
    let mut stream = node.connect_raw();
    let mut lines = BufReader::new(stream.try_clone().expect("clone the stream")).lines();
    for invalid in [
        &b"hello"[..],
        b"",
        b"{}",
        b"{\"ask\":\"explode\"}",
        b"\xff\xfe",
        b"{\"ask\":\"user_show\"}",
        b"[1]",
    ] {
        stream
            .write_all(invalid)
            .and_then(|()| stream.write_all(b"\n"))
            .expect("send a line");
        let response = lines.next().expect("wait for a line").expect("read a line");
        let Ok(ResponseLine::Failed(failure)) = serde_json::from_str(&response) else {
            panic!("{response}")
        };
        assert_eq!(failure.kind, protocol::FailureKind::Malformed, "{response}");
    }
    stream
        .write_all(b"{\"ask\":\"health\"}\n")
        .expect("send a request");
    assert!(
        lines
            .next()
            .expect("wait for a line")
            .expect("read a line")
            .contains("\"ready\":true")
    );
}

#[test]
fn newer_commands_work_or_give_a_hint() {
    let node = TestControlServer::start();
    let mut stream = node.connect_raw();
    let requests = b"{\"ask\":\"explode\",\"loud\":true}\n{\"ask\":\"health\",\"loud\":true}\n";
    stream.write_all(requests).expect("send two requests");
    let lines = BufReader::new(stream)
        .lines()
        .take(2)
        .map(|line| line.expect("read a line"));
    let responses: Vec<ResponseLine> = lines
        .map(|line| serde_json::from_str(&line).expect("parse a line"))
        .collect();
    let [ResponseLine::Failed(failure), known] = &responses[..] else {
        panic!("{responses:?}")
    };
    let error = ControlError::from(failure.clone()).to_string();
    assert_eq!(
        error,
        "the node runs a version without this command\n  hint: restart it with the new version"
    );
    assert_eq!(*known, ResponseLine::Done(Box::new(ready())));
}

#[test]
fn only_complete_lines_within_the_limit_are_executed() {
    let health = "{\"ask\":\"health\"}";
    let longest =
        health.to_owned() + &" ".repeat(limits::CONTROL_REQUEST_BYTES_MAX - health.len()) + "\n";
    let too_long = "x".repeat(limits::CONTROL_REQUEST_BYTES_MAX + 1);
    let refusal = format!(
        "a request is one line of at most {} bytes",
        limits::CONTROL_REQUEST_BYTES_MAX
    );
    let node = TestControlServer::start();
    for (sent, expected) in [
        (&*longest, "\"ready\":true"),
        (&*too_long, &*refusal),
        (health, ""),
    ] {
        let mut stream = node.connect_raw();
        stream.write_all(sent.as_bytes()).expect("send the bytes");
        stream
            .shutdown(std::net::Shutdown::Write)
            .expect("close the stream for writing");
        let mut response = String::new();
        stream
            .read_to_string(&mut response)
            .expect("read to the end");
        assert!(
            response.contains(expected) && response.is_empty() == expected.is_empty(),
            "{response}"
        );
    }
}

#[test]
fn backup_arrives_unchanged_with_progress() {
    let node = TestControlServer::start();
    let sent: Vec<u8> = (0..200_000u32).flat_map(u32::to_le_bytes).collect();
    std::fs::write(&node.stub.backup, &sent).expect("write the backup");
    let mut client = node.connect();
    let mut received = Vec::new();
    let mut steps = Vec::new();
    let backup = client.backup(BackupScope::Cluster, &mut received, &mut |step| {
        steps.push(step)
    });
    let bytes = backup.expect("receive the backup");
    assert!(received == sent && bytes == sent.len() as u64);
    let last = BackupProgress::Receiving {
        done: bytes,
        total: bytes,
    };
    assert_eq!(
        (steps.first(), steps.last()),
        (
            Some(&BackupProgress::Preparing { done: 1, total: 2 }),
            Some(&last)
        )
    );
    std::fs::write(&node.stub.backup, b"").expect("write an empty backup");
    let backup = client.backup(BackupScope::Cluster, &mut Vec::new(), &mut |_| {});
    assert_eq!(backup.expect("receive the empty backup"), 0);
    assert_eq!(
        client
            .call::<ControlResponse>(NodeRequest::Health)
            .expect("call the node"),
        ready()
    );
}

#[test]
fn backup_to_full_output_fails() {
    let node = TestControlServer::start();
    std::fs::write(&node.stub.backup, vec![7; 1_000_000]).expect("write the backup");
    let mut small = [0; 10];
    let why = error_text(node.connect().backup(
        BackupScope::Cluster,
        &mut &mut small[..],
        &mut |_| {},
    ));
    assert!(
        why.starts_with("cannot write what the node sent: "),
        "{why}"
    );
}

#[test]
fn stop_finishes_requests_and_closes_idle_connections() {
    let mut node = TestControlServer::start();
    let mut idle = node.connect_raw();
    let mut busy = node.connect();
    let request = std::thread::spawn(move || busy.call::<ControlResponse>(NodeRequest::Status));
    node.runtime.block_on(node.stub.entered.notified());
    node.stop.send_replace(true);
    let mut rest = Vec::new();
    assert_eq!(idle.read_to_end(&mut rest).expect("read to the end"), 0);
    node.stub.gate.notify_one();
    node.stop();
    assert_eq!(
        request
            .join()
            .expect("join the thread")
            .expect("call the node"),
        ControlResponse::Done
    );
    assert!(!node.data.join(SOCKET_NAME).exists());
}

#[test]
fn connections_above_limit_wait() {
    let node = TestControlServer::start();
    let mut open: Vec<ControlClient> = (0..limits::CONTROL_CONNECTIONS_MAX)
        .map(|_| node.connect())
        .collect();
    for client in &mut open {
        assert_eq!(
            client
                .call::<ControlResponse>(NodeRequest::Health)
                .expect("call the node"),
            ready()
        );
    }
    let mut late = node.connect();
    let request = std::thread::spawn(move || late.call::<ControlResponse>(NodeRequest::Health));
    open.pop();
    assert_eq!(
        request
            .join()
            .expect("join the thread")
            .expect("call the node"),
        ready()
    );
}
