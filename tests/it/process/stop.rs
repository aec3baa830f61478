//! Stop: signals and `cluster leave` end a node gracefully, and two nodes never share a directory or port.

use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use rustix::process::Signal;
use sojourn_base::clock::tick_timer::TickTimer;

use crate::fixtures::processes::{free_address, place};
use crate::harness::PASSWORD;
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::kit::cluster::votes;
use crate::kit::node::ready;
use crate::kit::wait::until;

const CONTINUE: &[u8; 25] = b"HTTP/1.1 100 Continue\r\n\r\n";

/// A sign-in request without its last byte.
struct SlowSignIn {
    stream: TcpStream,
    last: u8,
}

impl SlowSignIn {
    fn begin(node: &NodeProcess, email: &str) -> Self {
        let host = node.url.trim_start_matches("http://");
        let body = format!(r#"{{"email":"{email}","password":"{PASSWORD}"}}"#);
        let head = format!(
            "POST /api/v1/signin HTTP/1.1\r\nhost: {host}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\
             expect: 100-continue\r\n\r\n",
            body.len()
        );
        let mut stream = TcpStream::connect(host).expect("connect to the node");
        stream
            .set_read_timeout(Some(PATIENCE))
            .expect("set the timeout");
        let (body, last) = body.as_bytes().split_at(body.len() - 1);
        stream.write_all(head.as_bytes()).expect("send the head");
        // the node answers when it waits for the body: from then on, the request is in progress
        let mut response = [0; CONTINUE.len()];
        stream.read_exact(&mut response).expect("read the response");
        assert_eq!(response, *CONTINUE);
        stream.write_all(body).expect("send the body");
        Self {
            stream,
            last: last[0],
        }
    }

    /// Sends the last byte, and returns the response.
    fn finish(mut self) -> String {
        self.stream
            .write_all(&[self.last])
            .expect("send the last byte");
        let mut response = String::new();
        self.stream
            .read_to_string(&mut response)
            .expect("read the response");
        response
    }
}

/// Waits until the log of the node contains this text.
fn wait_for_log(node: &NodeProcess, text: &str) {
    let deadline = Instant::now() + PATIENCE;
    while !node.log().contains(text) {
        assert!(
            Instant::now() < deadline,
            "{text:?} is not in the log: {}",
            node.log()
        );
        std::thread::sleep(Duration::from_millis(2));
    }
}

#[tokio::test]
async fn signal_lets_requests_finish_before_exit() {
    for signal in [Signal::TERM, Signal::INT] {
        let setup = NodeSetup::new();
        let mut node = setup.start();
        node.visitor().sign_up("ada@example.com").await;
        let slow = SlowSignIn::begin(&node, "ada@example.com");
        node.signal(signal);
        wait_for_log(&node, "stopping");
        let response = slow.finish();
        assert!(
            response.starts_with("HTTP/1.1 200 ") && response.contains("sojourn="),
            "{response}"
        );
        assert_eq!(node.wait().code(), Some(0), "{}", node.log());
        assert!(
            TcpStream::connect(node.url.trim_start_matches("http://")).is_err(),
            "the port is still open"
        );
    }
}

#[tokio::test]
async fn second_sigterm_stops_at_once_without_loss() {
    let setup = NodeSetup::new();
    let mut node = setup.start();
    let ada = {
        let mut ada = node.visitor();
        ada.sign_up("ada@example.com").await;
        assert_eq!(
            ada.sign_in("ada@example.com", PASSWORD).await.status(),
            StatusCode::OK
        );
        ada
    };
    let _slow = SlowSignIn::begin(&node, "ada@example.com");
    node.signal(Signal::TERM);
    wait_for_log(&node, "stopping");
    let signaled = TickTimer::start();
    node.signal(Signal::TERM);
    assert_eq!(node.wait().code(), Some(1));
    assert!(
        signaled.elapsed() < sojourn_base::limits::DRAIN_TIMEOUT / 2,
        "the node waited for the slow request"
    );
    assert!(
        node.log().contains("stopped at once by a second SIGTERM"),
        "{}",
        node.log()
    );
    let node = setup.start();
    assert!(ada.at_url(&node.url).is_signed_in().await);
}

#[test]
fn second_node_on_a_data_directory_is_refused() {
    let setup = NodeSetup::new();
    let first = setup.start();
    let second = setup.refused();
    assert_eq!(second.status, Some(1), "{}", second.log);
    let data = setup.data().display().to_string();
    assert!(
        second.log.contains(&format!("{data} is in use by ")),
        "{}",
        second.log
    );
    assert!(second.log.contains("hint: "), "{}", second.log);
    assert_eq!(
        setup.done(&["healthcheck"]),
        "ready\n",
        "the first node was disturbed"
    );
    assert_eq!(first.stop(), Some(0));
    assert_eq!(
        setup.start().stop(),
        Some(0),
        "the directory is still locked"
    );
}

#[test]
fn restore_refuses_a_directory_in_use() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let file = setup.file("backup");
    setup.done(&["backup", &file.display().to_string()]);
    let refused = setup.run(&["restore", &file.display().to_string()]);
    assert_eq!(refused.status, 1);
    assert!(refused.err.contains("is in use by "), "{}", refused.err);
    assert_eq!(node.stop(), Some(0));
}

#[test]
fn tls_files_are_checked_before_data_is_written() {
    let pair = || {
        rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("create a certificate")
    };
    let one = pair();
    let other = pair();
    let setup = NodeSetup::new();
    let cert = setup.file("cert.pem");
    let key = setup.file("key.pem");
    let cert_path = cert.display().to_string();
    let key_path = key.display().to_string();
    let setup = setup
        .with("SOJOURN_WEB_TLS_CERT", &cert_path)
        .with("SOJOURN_WEB_TLS_KEY", &key_path);
    let valid_key = one.signing_key.serialize_pem();
    for (chain, private, faulty_file) in [
        (None, Some(valid_key.clone()), &cert_path),
        (Some(one.cert.pem()), None, &key_path),
        (
            Some("no certificate".into()),
            Some(valid_key.clone()),
            &cert_path,
        ),
        (Some(one.cert.pem()), Some("no key".into()), &key_path),
        (
            Some(one.cert.pem()),
            Some(other.signing_key.serialize_pem()),
            &key_path,
        ),
    ] {
        for (file, text) in [(&cert, chain), (&key, private)] {
            let _ = std::fs::remove_file(file);
            if let Some(text) = text {
                std::fs::write(file, text).expect("write the file");
            }
        }
        let refused = setup.refused();
        assert_eq!(refused.status, Some(1), "{}", refused.log);
        assert!(
            refused.log.contains(faulty_file) && refused.log.contains("hint: "),
            "{}",
            refused.log
        );
        assert!(
            !setup.data().exists(),
            "the refused node created a data directory: {}",
            refused.log
        );
        let checked = setup.run(&["config", "check"]);
        assert!(
            checked.status == 1 && checked.err.contains(faulty_file),
            "`config check` accepts it: {}",
            checked.err
        );
    }
    std::fs::write(&key, valid_key).expect("write the key");
    assert_eq!(setup.done(&["config", "check"]), "the settings are valid\n");
    let node = setup.start();
    assert!(
        node.log().contains("\"url\":\"https://localhost:"),
        "{}",
        node.log()
    );
    assert_eq!(node.stop(), Some(0));
}

#[test]
fn second_node_on_a_port_is_refused() {
    let first = NodeSetup::new();
    let node = first.start();
    let address = node.url.trim_start_matches("http://").to_owned();
    let second = NodeSetup::new().with("SOJOURN_WEB_LISTEN", &address);
    let refused = second.refused();
    assert_eq!(refused.status, Some(1), "{}", refused.log);
    assert!(
        refused.log.contains(&format!("cannot listen on {address}")),
        "{}",
        refused.log
    );
    assert!(
        refused.log.contains("hint: ") && refused.log.contains("web.listen"),
        "{}",
        refused.log
    );
    let files: Vec<_> = std::fs::read_dir(second.data())
        .expect("read the data directory")
        .flatten()
        .collect();
    assert!(files.is_empty(), "the refused node left {files:?}");
    drop(node);
    let third = second.start();
    assert!(
        second.data().join("first-admin-link").exists(),
        "no first admin link after a failed start"
    );
    assert_eq!(third.stop(), Some(0));
}

/// Sends commands without a pause until one gets another answer than a number. Returns the last
/// number and that answer.
fn count_up(address: &str, key: usize, pipelined: usize) -> (i64, String) {
    let mut stream = TcpStream::connect(address).expect("connect to the Redis port");
    stream
        .set_read_timeout(Some(PATIENCE))
        .expect("set the timeout");
    let mut answers = BufReader::new(stream.try_clone().expect("duplicate the stream"));
    let mut last = 0;
    let commands = format!("INCR key{key}\r\n").repeat(pipelined);
    loop {
        if stream.write_all(commands.as_bytes()).is_err() {
            return (last, String::new());
        }
        for _ in 0..pipelined {
            let mut answer = String::new();
            if answers.read_line(&mut answer).is_err() {
                return (last, String::new());
            }
            match answer.strip_prefix(':') {
                Some(number) => last = number.trim().parse().expect("parse the number"),
                None => return (last, answer),
            }
        }
    }
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn stopping_node_answers_every_redis_command() {
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &address);
    let node = setup.start();
    let counted = std::thread::scope(|scope| {
        let clients: Vec<_> = (0..16)
            .map(|key| {
                scope.spawn({
                    let address = &address;
                    move || count_up(address, key, 1 + key % 4 * 50)
                })
            })
            .collect();
        let has_begun = || setup.json(&["healthcheck"])["applied"].as_u64() > Some(200);
        until("the clients have written", has_begun);
        assert_eq!(node.stop(), Some(0));
        clients
            .into_iter()
            .map(|client| client.join().expect("count"))
            .collect::<Vec<_>>()
    });
    let _node = setup.start();
    let mut stream = TcpStream::connect(&address).expect("connect to the Redis port");
    let mut answers = BufReader::new(stream.try_clone().expect("duplicate the stream"));
    for (key, (last, answer)) in counted.into_iter().enumerate() {
        assert!(
            answer.starts_with("-LOADING "),
            "client {key} got {answer:?} after {last}"
        );
        write!(stream, "INCR key{key}\r\n").expect("send the command");
        let mut next = String::new();
        answers.read_line(&mut next).expect("read the answer");
        assert_eq!(
            next,
            format!(":{}\r\n", last + 1),
            "a refused command was carried out"
        );
    }
}

/// Starts and stops a node, and sends it commands until it refuses one. Then sends `last_bytes`.
///
/// `None` if the node closes the connection first, as it must if this thread stands still for a moment.
fn send_to_refusing_node(last_bytes: &[u8]) -> Option<(NodeSetup, NodeProcess, TcpStream)> {
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &address);
    let node = setup.start();
    let mut stream = TcpStream::connect(&address).expect("connect to the Redis port");
    let mut answers = BufReader::new(stream.try_clone().expect("duplicate the stream"));
    node.signal(Signal::TERM);
    let mut answer = String::new();
    while !answer.starts_with("-LOADING ") {
        answer.clear();
        stream.write_all(b"INCR key\r\n").ok()?;
        answers.read_line(&mut answer).ok()?;
    }
    stream.write_all(last_bytes).ok()?;
    Some((setup, node, stream))
}

#[test]
fn stopping_node_refuses_only_one_redis_command() {
    let (_setup, _node, mut stream) = (0..100)
        .find_map(|_| send_to_refusing_node(b"INCR key\r\n"))
        .expect("get a refusal from a stopping node");
    let mut rest = String::new();
    // a reset ends the connection, too
    let _ = stream.read_to_string(&mut rest);
    assert_eq!(rest, "");
}

#[test]
fn stopping_node_buffers_nothing_after_protocol_error() {
    let (_setup, mut node, mut stream) = (0..100)
        .find_map(|_| send_to_refusing_node(b"*x\r\n"))
        .expect("get a refusal from a stopping node");
    // far more than the system buffers
    let sent = (0..1_024)
        .take_while(|_| stream.write_all(&[b'x'; 64 << 10]).is_ok())
        .count();
    assert!(sent < 1_024, "the node read 64 MB");
    assert_eq!(node.wait().code(), Some(0), "{}", node.log());
}

#[test]
fn silent_redis_clients_do_not_delay_the_stop() {
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &address);
    let node = setup.start();
    let mut subscriber = TcpStream::connect(&address).expect("connect to the Redis port");
    let mut answers = BufReader::new(subscriber.try_clone().expect("duplicate the stream"));
    subscriber
        .write_all(b"SUBSCRIBE news\r\n")
        .expect("subscribe");
    answers
        .read_line(&mut String::new())
        .expect("read the answer");
    let signaled = TickTimer::start();
    assert_eq!(node.stop(), Some(0));
    assert!(
        signaled.elapsed() < sojourn_base::limits::DRAIN_TIMEOUT / 4,
        "{:?}",
        signaled.elapsed()
    );
    let mut rest = String::new();
    answers
        .read_to_string(&mut rest)
        .expect("read until the end of the connection");
}

/// Two voters. The second has a Redis port at this address.
fn two_voters(redis: &str) -> ([NodeSetup; 2], [NodeProcess; 2]) {
    let second = place()
        .with("SOJOURN_CLUSTER_NAME", "second")
        .with("SOJOURN_WEB_LISTEN", &free_address())
        .with("SOJOURN_REDIS_LISTEN", redis);
    let setups = [place(), second];
    let first = setups[0].start();
    let token = setups[0].done(&["cluster", "token"]);
    let second = ready(setups[1].spawn_with(&["serve", "--join", token.trim()]));
    until("both nodes vote", || setups.iter().all(|it| votes(it, 2)));
    (setups, [first, second])
}

fn wait_for_closed_http_port(node: &NodeProcess) {
    let address = node.url.trim_start_matches("http://");
    until("the port closes", || TcpStream::connect(address).is_err());
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn leaving_node_finishes_its_requests_first() {
    for command in [&["cluster", "leave"][..], &["cluster", "remove", "second"]] {
        let redis = free_address();
        let (setups, [first, mut second]) = two_voters(&redis);
        first.visitor().sign_up("ada@example.com").await;
        let slow = SlowSignIn::begin(&second, "ada@example.com");
        std::thread::scope(|scope| {
            scope.spawn(|| setups[1].done(command));
            wait_for_closed_http_port(&second);
            assert!(
                TcpStream::connect(&redis).is_ok(),
                "the Redis port closes last"
            );
            let response = slow.finish();
            assert!(response.starts_with("HTTP/1.1 200 "), "{response}");
        });
        assert_eq!(second.wait().code(), Some(0), "{}", second.log());
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn drained_node_serves_again_if_leaving_fails() {
    let redis = free_address();
    let (setups, [first, second]) = two_voters(&redis);
    let slow = SlowSignIn::begin(&second, "ada@example.com");
    std::thread::scope(|scope| {
        let leave = scope.spawn(|| setups[1].run(&["cluster", "leave"]));
        wait_for_closed_http_port(&second);
        first.kill();
        drop(slow);
        assert_ne!(leave.join().expect("run the command").status, 0);
    });
    let _first = setups[0].start();
    until("the node is ready", || {
        setups[1].run(&["healthcheck"]).status == 0
    });
    until("the Redis port opens", || {
        TcpStream::connect(&redis).is_ok()
    });
    assert_eq!(
        second.visitor().get("/healthz").await.status(),
        StatusCode::OK
    );
}

#[test]
fn refused_leave_does_not_drain_the_node() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let refused = setup.run(&["cluster", "leave"]);
    assert!(refused.err.contains("the last voter"), "{}", refused.err);
    assert_eq!(setup.done(&["healthcheck"]), "ready\n");
    assert!(!node.log().contains("draining"), "{}", node.log());
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn removed_node_runs_no_more_redis_commands() {
    let redis = free_address();
    let (setups, _nodes) = two_voters(&redis);
    let stream = TcpStream::connect(&redis).expect("connect to the Redis port");
    let mut answers = BufReader::new(&stream);
    // the answer is empty once the connection has closed
    let mut ask = |command: &str| {
        let mut answer = String::new();
        let _ = (&stream).write_all(command.as_bytes());
        let _ = answers.read_line(&mut answer);
        answer
    };
    std::thread::scope(|scope| {
        scope.spawn(|| setups[0].done(&["cluster", "remove", "second"]));
        let mut answer = String::new();
        until("the node refuses a command", || {
            // an idle connection would be closed at once
            answer = ask("PING\r\n");
            answer != "+PONG\r\n"
        });
        // a node that merely stops serves on for a moment, and then gives another reason
        assert!(
            answer.is_empty() || answer.starts_with("-LOADING this node has no leader"),
            "{answer}"
        );
        until("the port closes", || TcpStream::connect(&redis).is_err());
    });
}

#[test]
fn voter_restarts_with_a_warning_about_learner() {
    let setup = NodeSetup::new();
    assert_eq!(setup.start().stop(), Some(0));
    let node = ready(setup.spawn_with(&["serve", "--learner"]));
    wait_for_log(&node, "--learner has no effect");
}
