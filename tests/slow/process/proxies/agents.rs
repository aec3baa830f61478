//! Agents: the official MCP clients use the example server behind each proxy, with three nodes.
//!
//! A client reads commands from its standard input, and answers each with one line. If it needs its
//! user, it prints `open URL`, and the test answers with the URL at which the browser arrived.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{ChildStdout, Command, Stdio};

use serde_json::json;

use super::front::ExampleProxy;
use crate::clients;
use crate::fixtures::agents::documents::DocumentServer;
use crate::fixtures::agents::{answer, revocation_paths};
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser, TestFront, body};
use crate::kit::cluster::{leads, together};
use crate::kit::process::Process;
use crate::kit::wait::until;

const ADA: &str = "ada@example.com";
const CLIENTS: [&str; 3] = [
    "mcp_client.cjs client",
    "mcp_client.cjs sdk",
    "venv-mcp mcp_client.py",
];

/// A process that ends with the test.
pub struct Script {
    name: String,
    process: Process,
    output: BufReader<ChildStdout>,
}

impl Script {
    pub fn start(mut command: Command) -> Self {
        command.current_dir(crate::fixtures::clients::scripts());
        let process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map(Process::killed_on_drop);
        let mut process =
            process.unwrap_or_else(|e| panic!("{command:?}: {e}\nhint: tests/all installs it"));
        Self {
            name: format!("{:?}", Vec::from_iter(command.get_args())),
            output: BufReader::new(process.stdout.take().expect("take the output")),
            process,
        }
    }

    pub fn ask(&mut self, line: &str) -> String {
        let input = self.process.stdin.as_mut().expect("find the input");
        writeln!(input, "{line}").expect("write a line");
        let mut reply = String::new();
        self.output.read_line(&mut reply).expect("read a line");
        reply.trim_end().to_owned()
    }

    /// Lets the client call a tool, for which it must ask its user. Returns its next line.
    async fn call_with_answer(&mut self, user: &mut TestBrowser, button: &str) -> String {
        let reply = self.ask("call");
        let start = reply.find("/oauth/authorize?");
        let start = start.unwrap_or_else(|| panic!("{} does not ask: {reply}", self.name));
        self.ask(&answer(user, &reply[start..], button).await)
    }
}

fn allow_agents(setup: &NodeSetup) {
    setup.done(&[
        "settings",
        "allow",
        "127.0.0.1/mcp",
        "--everyone",
        "--agents",
    ]);
}

/// `None` is the built-in proxy.
async fn check_clients(proxy: Option<ExampleProxy>) {
    let documents = DocumentServer::start().await;
    let front = TestFront::start().await;
    let setups = [(); 3].map(|()| {
        place()
            .with("SOJOURN_PUBLIC_URL", &front.url)
            .with("SOJOURN_OUTBOUND_CA_FILE", documents.ca_file())
            .with("SOJOURN_PROXY_NETWORKS", "127.0.0.1")
    });
    let service = free_address();
    let _server = Script::start(clients::command(&format!(
        "venv-mcp mcp_streaming_server.py {service}"
    )));
    let mut nodes = together(&setups);
    front.set_nodes(nodes.iter().map(|node| node.url.as_str()));
    allow_agents(&setups[0]);
    let added = setups[0].run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let mut ada = TestBrowser::at(&front.url);
    ada.sign_in(ADA, PASSWORD).await;
    until("the server listens", || {
        TcpStream::connect(&service).is_ok()
    });
    let sojourn = front.url.replace("http://localhost", "127.0.0.1");
    let proxy = proxy.map(|proxy| proxy.start(&sojourn, &service, &["127.0.0.1"]));
    let origin = match &proxy {
        Some(proxy) => proxy.url.clone(),
        None => {
            // a follower, which outlives the leader
            let follower = setups.iter().position(|it| !leads(it));
            let follower = follower.expect("find a follower");
            let origin = nodes[follower].url.clone();
            let upstream = format!("http://{service}");
            let add = [
                "app",
                "add",
                "tools",
                "--url",
                &origin,
                "--upstream",
                &upstream,
                "--allow-everyone",
            ];
            setups[follower].done(&add);
            origin
        }
    };
    let url = format!("{origin}/mcp");

    let path = "/.well-known/oauth-protected-resource/mcp";
    let metadata = body(TestBrowser::at(&origin).get(path).await).await;
    assert_eq!(metadata["resource"], url);

    let mut agents = Vec::new();
    for client in CLIENTS {
        for arguments in [url.clone(), format!("{url} {}", documents.url)] {
            agents.push(Script::start(clients::command(&format!(
                "{client} {arguments}"
            ))));
        }
    }
    let success = format!("{ADA}; streamed without a token");
    for agent in &mut agents {
        assert_eq!(
            agent.call_with_answer(&mut ada, "allow").await,
            success,
            "{}",
            agent.name
        );
    }
    let (_, page) = ada.page("/account/apps").await;
    for name in [">Documented<", ">Registered<"] {
        assert_eq!(page.matches(name).count(), CLIENTS.len(), "{page}");
    }

    let leader = setups.iter().position(leads).expect("find the leader");
    nodes.remove(leader).kill();
    front.set_nodes(nodes.iter().map(|node| node.url.as_str()));
    let others = || setups.iter().enumerate().filter(|(at, _)| *at != leader);
    until("another node leads", || others().any(|(_, it)| leads(it)));
    for agent in &mut agents {
        assert_eq!(
            agent.ask("refresh"),
            format!("{success}; new refresh token"),
            "{}",
            agent.name
        );
    }

    // the built-in proxy has taken the host 127.0.0.1
    let pages_of = |node: &NodeProcess| node.url.replace("127.0.0.1", "localhost");
    let mut ada = ada.at_url(&pages_of(&nodes[0]));
    for path in revocation_paths(&mut ada).await {
        ada.form(&path, &[]).await;
    }
    // with Ada's cookie, the other node catches up before it answers
    assert!(
        revocation_paths(&mut ada.at_url(&pages_of(&nodes[1])))
            .await
            .is_empty()
    );
    for agent in &mut agents {
        assert_eq!(
            agent.call_with_answer(&mut ada, "deny").await,
            "refused",
            "{}",
            agent.name
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies and real clients (tests/all)"]
async fn mcp_clients_work_behind_nginx() {
    check_clients(Some(ExampleProxy::Nginx)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Caddy and real clients (tests/all)"]
async fn mcp_clients_work_behind_caddy() {
    check_clients(Some(ExampleProxy::Caddy)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Traefik (tests/all)"]
async fn mcp_clients_work_behind_traefik() {
    check_clients(Some(ExampleProxy::Traefik)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs real clients (tests/all)"]
async fn mcp_clients_work_behind_the_built_in_proxy() {
    check_clients(None).await;
}

/// The memory that the node has allocated and used, without the pages of its program.
pub fn anonymous_kib(node: &NodeProcess) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.id()));
    let status = status.expect("read the status of the process");
    let line = status.lines().find_map(|it| it.strip_prefix("RssAnon:"));
    let kib = line.and_then(|it| it.split_whitespace().next()?.parse().ok());
    kib.expect("read the size")
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn ten_thousand_registrations_store_nothing() {
    let setup = place();
    let node = setup.start();
    allow_agents(&setup);
    let mut agent = node.visitor();
    let mut register = async |numbers: std::ops::Range<u32>| {
        for number in numbers {
            let callback = format!("https://agent.example/{number:0>200}");
            let request =
                json!({"client_name": format!("{number:0>64}"), "redirect_uris": [callback]});
            let response = agent.post("/oauth/register", &request).await;
            assert!(body(response).await["client_id"].is_string());
        }
    };
    let applied = || {
        setup.json(&["healthcheck"])["applied"]
            .as_u64()
            .expect("read the index")
    };
    register(0..1_000).await;
    let (index, kib, log) = (applied(), anonymous_kib(&node), node.log());
    register(1_000..11_000).await;
    let growth = anonymous_kib(&node).saturating_sub(kib);
    println!("memory grew by {growth} KiB");
    // an idle leader writes a time stamp now and then
    assert!(applied() - index < 20);
    assert_eq!(node.log(), log);
    // the names alone have 625 KiB
    assert!(growth < 512, "memory grew by {growth} KiB");
}
