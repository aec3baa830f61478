//! `sojourn serve`: runs a node until a signal stops it.
//!
//! On the first SIGTERM or SIGINT, the node finishes current requests. A second signal ends the
//! process immediately, which loses no acknowledged write either. The one-time link that creates
//! the first admin is printed to a terminal or written to a private file, never logged.
//!
//! If the disk is full or a learner has diverged, this program starts again in the same process
//! (`restart`). `signals` says which signals stop a node, and `systemd` reports to the service
//! manager, which keeps the socket of the Redis port in its `socket_store`. `join_plan` decides whether a
//! new node founds a cluster, joins one, or waits for a token.

mod join_plan;
mod restart;
mod signals;
pub(super) mod socket_store;
pub(super) mod systemd;

use std::fs;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use sojourn_base::config::Setting;
use sojourn_base::config::{Config, SettingsProblem, read_secret_file};
use sojourn_base::error::Error;
use sojourn_base::listen::KeptSocket;
use sojourn_base::logging;
use sojourn_control::protocol::OneTimeLink;
use sojourn_node::private_file::{self, PrivateFile};
use sojourn_node::{JoinOptions, JoinToken, NodeProgress, RunningNode, first_admin, memory_limit};
use tokio::sync::{mpsc, watch};
use tracing::{info, warn};

use super::terminal::output::format_time;
use super::{CommonArgs, Failure};
use join_plan::JoinPlan;
pub(super) use signals::{listen_for_signals, survive_other_signals};
use systemd::ServiceManager;

/// How long a terminal may take to show where the node is. A stopped terminal must not keep it from
/// running.
const TERMINAL_TIMEOUT: Duration = Duration::from_secs(1);
const JOIN_VARIABLE: &str = "SOJOURN_JOIN";

#[derive(Debug, Args)]
pub(super) struct ServeArgs {
    /// Address of the HTTP port [default: 127.0.0.1:3000]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<String>,
    /// Address of the cluster port, for other nodes [default: 127.0.0.1:3001]
    #[arg(long, value_name = "ADDRESS")]
    cluster_listen: Option<String>,
    /// Address of the Redis port, for apps; '' for off [default: auto, which is 127.0.0.1:3003 while an app
    /// has a namespace]
    #[arg(long, value_name = "ADDRESS")]
    redis_listen: Option<String>,
    /// Address of the metrics port; '' for off [default: 127.0.0.1:3002]
    #[arg(long, value_name = "ADDRESS")]
    metrics_listen: Option<String>,
    /// Join a cluster with a token from `sojourn cluster token`; ignored if this node is already a
    /// member [env: SOJOURN_JOIN]
    #[arg(long, value_name = "TOKEN", conflicts_with = "join_file")]
    join: Option<String>,
    /// Read the join token from this file, which keeps it out of the process list
    #[arg(long, value_name = "FILE")]
    join_file: Option<PathBuf>,
    /// Name of the node that bootstraps the cluster. Every other node without data waits for a
    /// token in --join-file, so all nodes can run the same command
    #[arg(long, value_name = "NODE", requires = "join_file")]
    founder: Option<String>,
    /// Join as a learner: a replica that serves requests but does not vote, so writes never wait
    /// for it
    #[arg(long)]
    learner: bool,
}

impl ServeArgs {
    /// The first flag on the command line that belongs to `serve`.
    pub(super) fn first_given_flag(&self) -> Option<&'static str> {
        let flags = [
            (self.listen.is_some(), "--listen"),
            (self.cluster_listen.is_some(), "--cluster-listen"),
            (self.redis_listen.is_some(), "--redis-listen"),
            (self.metrics_listen.is_some(), "--metrics-listen"),
            (self.join.is_some(), "--join"),
            (self.join_file.is_some(), "--join-file"),
            (self.founder.is_some(), "--founder"),
            (self.learner, "--learner"),
        ];
        flags
            .into_iter()
            .find_map(|(is_given, flag)| is_given.then_some(flag))
    }

    /// Flags that override settings: key, value and name of the flag.
    pub(super) fn setting_flags(&self) -> impl Iterator<Item = (Setting, String, &'static str)> {
        let flags = [
            (Setting::WebListen, &self.listen, "--listen"),
            (
                Setting::ClusterListen,
                &self.cluster_listen,
                "--cluster-listen",
            ),
            (Setting::RedisListen, &self.redis_listen, "--redis-listen"),
            (
                Setting::MetricsListen,
                &self.metrics_listen,
                "--metrics-listen",
            ),
        ];
        flags
            .into_iter()
            .filter_map(|(setting, address, flag)| Some((setting, address.clone()?, flag)))
    }

    /// The join token, from the flag, its file or its variable, and whether the node joins as a learner.
    pub(super) fn join_options(&self) -> Result<JoinOptions, Failure> {
        let token = match (&self.join, &self.join_file) {
            (Some(token), _) => Some(parse_token(token)?),
            (None, Some(file)) => Some(read_token(file)?),
            (None, None) => read_join_variable()?,
        };
        let is_variable_set = std::env::var_os(JOIN_VARIABLE).is_some();
        Ok(JoinOptions {
            has_empty_token: is_variable_set && token.is_none(),
            token,
            is_learner: self.learner,
        })
    }
}

/// Not read by clap, which would take it for a flag of the other commands in the same container.
fn read_join_variable() -> Result<Option<JoinToken>, Failure> {
    let value = std::env::var_os(JOIN_VARIABLE).filter(|value| !value.is_empty());
    value
        .map(|value| parse_token(value.to_string_lossy().trim()))
        .transpose()
}

fn read_token(file: &Path) -> Result<JoinToken, Failure> {
    let text = read_secret_file(file).map_err(|why| {
        let hint = "write the output of `sojourn cluster token` to this file; the first node of a cluster starts without one";
        Failure::Other(format!("{why}\n  hint: {hint}"))
    })?;
    parse_token(&text)
}

fn parse_token(text: &str) -> Result<JoinToken, Failure> {
    text.parse()
        .map_err(|e: Error| Failure::Usage(e.to_string()))
}

pub(super) fn run(common: &CommonArgs, args: &ServeArgs) -> Result<(), Failure> {
    // before anything can fail, so that the reason is a line of the log
    logging::init().map_err(Failure::Usage)?;
    let kept_socket = socket_store::open().map(Arc::new);
    let before_stop = || give_up_unused_socket(common, args, kept_socket.as_deref());
    let result = common
        .load_serve_config(args)
        .and_then(|config| run_process(config, args, kept_socket.clone(), before_stop));
    let will_be_back_soon = matches!(result, Ok(AfterStop::End));
    if !will_be_back_soon && let Some(kept) = kept_socket {
        // clients would wait for as long as the disk is full, or each start fails
        kept.release();
    }
    let result = result.and_then(|after_stop| match after_stop {
        AfterStop::End => Ok(()),
        AfterStop::StartAgain => Err(restart::start_again()),
    });
    logging::flush();
    result
}

/// Reads the settings again, to see whether the next process leaves the Redis port to a connector.
///
/// That process could only reset the connections that have waited for it.
fn give_up_unused_socket(common: &CommonArgs, args: &ServeArgs, kept_socket: Option<&KeptSocket>) {
    if let Some(kept) = kept_socket
        && let Ok(next) = common.load_serve_config(args)
        && next.redis.automatic.is_none()
    {
        kept.give_up();
    }
}

fn run_process(
    config: Config,
    args: &ServeArgs,
    kept_socket: Option<Arc<KeptSocket>>,
    before_stop: impl FnOnce(),
) -> Result<AfterStop, Failure> {
    let plan = JoinPlan::choose(&config, args)?;
    if cfg!(debug_assertions) {
        info!("this is a debug build; for production and benchmarks, build with --release");
    }
    for SettingsProblem { message, hint } in config.warnings() {
        warn!("{message}; hint: {hint}");
    }
    memory_limit::warn_if_low(config.sessions.memory_max);
    let runtime = prepare_process()?;
    let result = runtime.block_on(run_node(config, plan, kept_socket, before_stop));
    // after a second signal, do not wait for threads that are still working
    runtime.shutdown_background();
    result
}

/// Sets the file mode and the limits that a node needs, and starts its threads.
pub(super) fn prepare_process() -> Result<tokio::runtime::Runtime, Failure> {
    private_file::restrict_new_files();
    raise_open_file_limit();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("sojourn")
        .build();
    runtime.map_err(|e| {
        Failure::because(
            "cannot start threads",
            e,
            "check the memory and process limits",
        )
    })
}

/// What the process does after its node has stopped.
enum AfterStop {
    End,
    /// The disk was full, or the data has diverged.
    StartAgain,
}

async fn run_node(
    config: Config,
    plan: JoinPlan,
    kept_socket: Option<Arc<KeptSocket>>,
    before_stop: impl FnOnce(),
) -> Result<AfterStop, Failure> {
    let mut signals = listen_for_signals()?;
    survive_other_signals()?;
    let progress = NodeProgress::default();
    let pulse = watch::Sender::new(None);
    let manager = ServiceManager::from_environment();
    let data = config.data.clone();
    let start = async {
        if manager.is_present() {
            sojourn_node::wait_for_addresses(&config, &progress).await;
        }
        let join = plan.join_options(&progress).await?;
        sojourn_node::start(config, join, kept_socket, progress.clone()).await
    };
    let announce = |node: &RunningNode| {
        pulse.send_replace(Some(node.pulse()));
        announce_ready(node)
    };
    let result = tokio::select! {
        result = run_until_stopped(start, &mut signals, announce, before_stop) => result,
        () = manager.report(&progress, pulse.subscribe()) => Ok(()),
    };
    match result {
        Err(failure @ Failure::Local(Error::DiskFull(_))) => {
            Ok(restart::pause(&failure, "as soon as the disk has room", &mut signals).await)
        }
        Err(failure @ Failure::Local(_)) if sojourn_node::has_diverged(&data) => {
            Ok(restart::pause(&failure, "to copy the leader's data", &mut signals).await)
        }
        result => result.map(|()| AfterStop::End),
    }
}

/// Raises the limit of open files to the maximum that this process may set. Each connection is an
/// open file, and the usual limit of 1,024 is lower than the number of connections that a node
/// accepts.
pub(super) fn raise_open_file_limit() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    // macOS has no hard limit, but may refuse a soft limit above this
    const OPEN_MAX: u64 = 10_240;
    let limit = getrlimit(Resource::Nofile);
    if let Err(cause) = setrlimit(
        Resource::Nofile,
        Rlimit {
            current: Some(limit.maximum.unwrap_or(OPEN_MAX)),
            ..limit
        },
    ) {
        warn!(%cause, "cannot raise the limit of open files; hint: set it with ulimit -n or LimitNOFILE");
    }
}

/// The lifecycle of a running node. A trait, so that tests can use a fake node.
trait NodeLifecycle {
    /// Returns when the node ends by itself: after a failure, or after it left its cluster.
    async fn wait_until_ended(&mut self) -> sojourn_base::error::Result<()>;
    /// Finishes current requests and stops.
    async fn stop(self);
}

impl NodeLifecycle for RunningNode {
    async fn wait_until_ended(&mut self) -> sojourn_base::error::Result<()> {
        RunningNode::wait_until_ended(self).await
    }

    async fn stop(self) {
        RunningNode::stop(self).await;
    }
}

/// Starts a node, waits for a signal or a failure, and stops the node.
async fn run_until_stopped<N: NodeLifecycle>(
    start: impl Future<Output = sojourn_base::error::Result<N>>,
    signals: &mut mpsc::Receiver<&'static str>,
    announce: impl FnOnce(&N) -> Result<(), Failure>,
    before_stop: impl FnOnce(),
) -> Result<(), Failure> {
    let mut node = tokio::select! {
        node = start => node?,
        Some(name) = signals.recv() => {
            info!(signal = name, "stopped while starting");
            return Ok(());
        }
    };
    if let Err(e) = announce(&node) {
        warn!(cause = %e, "cannot print or write where to reach the node");
    }
    let end_result = tokio::select! {
        Some(name) = signals.recv() => {
            info!(signal = name, "stopping; a second signal stops at once");
            Ok(())
        }
        result = node.wait_until_ended() => result,
    };
    before_stop();
    tokio::select! {
        () = node.stop() => {
            end_result?;
            info!("stopped");
            Ok(())
        }
        Some(name) = signals.recv() => Err(Failure::Other(format!("stopped at once by a second {name}"))),
    }
}

/// Reports the addresses of the node: a short message on a terminal, and log lines. The line
/// "ready" comes last, because scripts wait for it and then expect the link file to exist.
fn announce_ready(node: &RunningNode) -> Result<(), Failure> {
    let data = fs::canonicalize(&node.data).unwrap_or_else(|_| node.data.clone());
    let result = if io::stdout().is_terminal() {
        let message = startup_message(
            &node.public_url.to_string(),
            &data,
            node.first_admin_link.as_ref(),
        );
        print_to_terminal(message);
        Ok(())
    } else {
        node.first_admin_link
            .as_ref()
            .map_or(Ok(()), |link| write_first_admin_link(&data, link))
    };
    if let Some(address) = node.metrics {
        info!(%address, "metrics");
    }
    if let Some(address) = &node.redis {
        info!(%address, "the Redis port");
    }
    if let Some(address) = &node.sentinel {
        info!(%address, "the Sentinel port");
    }
    info!(url = %node.public_url, address = %node.web, data = %node.data.display(), "ready");
    result
}

/// Prints on a thread of its own, and does not wait for a terminal that is stopped.
fn print_to_terminal(message: String) {
    let (printed, wait) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        // nobody reads a closed terminal
        let _ = io::stdout().write_all(message.as_bytes());
        let _ = printed.send(());
    });
    let _ = wait.recv_timeout(TERMINAL_TIMEOUT);
}

fn startup_message(url: &str, data: &Path, first_admin: Option<&OneTimeLink>) -> String {
    let mut lines = format!(
        "\n  Sojourn {}\n\n  open   {url}\n  data   {}\n",
        env!("CARGO_PKG_VERSION"),
        data.display()
    );
    if let Some(link) = first_admin {
        lines += &format!(
            "  admin  {}\n         creates the first admin; works once, until {}\n",
            link.url,
            format_time(link.expires_at)
        );
    }
    lines + "\n  Press Ctrl-C to stop.\n\n"
}

/// Writes the link to a private file, and logs the path of the file.
fn write_first_admin_link(data: &Path, link: &OneTimeLink) -> Result<(), Failure> {
    let path = data.join(first_admin::LINK_FILE);
    let write = || -> io::Result<()> {
        let mut file = PrivateFile::create(&path)?;
        file.write_all(first_admin::format_file(link).as_bytes())?;
        file.persist()
    };
    write().map_err(|e| {
        Failure::because(
            format!("cannot write {}", path.display()),
            e,
            "is the disk full?",
        )
    })?;
    info!(path = %path.display(), "open the link in this file to create the first admin, or run `sojourn user add EMAIL --admin`");
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::os::unix::fs::PermissionsExt;

    use sojourn_control::protocol::OneTimeLinkPurpose;

    use super::*;

    type NodeEnd = sojourn_base::error::Result<()>;

    struct FakeNode {
        /// How it ends by itself, if it does.
        end: Option<NodeEnd>,
        can_stop: bool,
    }

    impl NodeLifecycle for FakeNode {
        async fn wait_until_ended(&mut self) -> NodeEnd {
            if let Some(end) = self.end.take() {
                end
            } else {
                pending().await
            }
        }

        async fn stop(self) {
            if !self.can_stop {
                pending::<()>().await;
            }
        }
    }

    /// Runs a node that receives this many signals after its start.
    async fn run_fake_node(end: Option<NodeEnd>, can_stop: bool, signals: usize) -> String {
        let (sender, mut receiver) = mpsc::channel(2);
        let result = run_until_stopped(
            ready(Ok(FakeNode { end, can_stop })),
            &mut receiver,
            |_| {
                (0..signals)
                    .try_for_each(|_| sender.try_send("SIGTERM"))
                    .expect("send the signals");
                Ok(())
            },
            || {},
        );
        result
            .await
            .map_or_else(|e| e.to_string(), |()| "stopped".into())
    }

    #[tokio::test]
    async fn second_signal_stops_the_node_at_once() {
        assert_eq!(run_fake_node(None, true, 1).await, "stopped");
        assert_eq!(
            run_fake_node(None, false, 2).await,
            "stopped at once by a second SIGTERM"
        );
    }

    #[tokio::test]
    async fn only_failed_node_ends_with_an_error() {
        assert_eq!(
            run_fake_node(Some(Ok(())), true, 0).await,
            "stopped",
            "it left its cluster"
        );
        let failure = Err(Error::Internal("the disk failed".into()));
        assert_eq!(
            run_fake_node(Some(failure), true, 0).await,
            "the disk failed"
        );
    }

    #[tokio::test]
    async fn start_ends_at_an_error_or_signal() {
        let (sender, mut receiver) = mpsc::channel(2);
        let start = ready(Err::<FakeNode, _>(Error::Internal(
            "the port is taken".into(),
        )));
        let result = run_until_stopped(start, &mut receiver, |_| Ok(()), || {}).await;
        assert_eq!(
            result.expect_err("start the node").to_string(),
            "the port is taken"
        );
        sender.try_send("SIGINT").expect("send the signal");
        let start = pending::<sojourn_base::error::Result<FakeNode>>();
        run_until_stopped(start, &mut receiver, |_| panic!("the node started"), || {})
            .await
            .expect("cancel the start");
    }

    fn link() -> OneTimeLink {
        let url = "http://localhost:3000/link/abc".into();
        OneTimeLink {
            url,
            expires_at: 1_700_000_000_000,
            purpose: OneTimeLinkPurpose::FirstAdmin,
        }
    }

    #[test]
    fn first_admin_link_file_is_private() {
        let dir = tempfile::tempdir().expect("create a directory");
        write_first_admin_link(dir.path(), &link()).expect("write the link");
        let path = dir.path().join(first_admin::LINK_FILE);
        assert!(
            fs::read_to_string(&path)
                .expect("read the link")
                .starts_with("http://localhost:3000/link/abc\n")
        );
        assert_eq!(
            fs::metadata(&path)
                .expect("read the mode")
                .permissions()
                .mode()
                & 0o777,
            0o600
        );
    }

    #[test]
    fn startup_message_shows_address_data_and_link() {
        let message = startup_message(
            "http://localhost:3000",
            Path::new("/data/node"),
            Some(&link()),
        );
        let expected = [
            "",
            concat!("  Sojourn ", env!("CARGO_PKG_VERSION")),
            "",
            "  open   http://localhost:3000",
            "  data   /data/node",
            "  admin  http://localhost:3000/link/abc",
            "         creates the first admin; works once, until 2023-11-14 22:13:20Z",
            "",
            "  Press Ctrl-C to stop.",
            "",
            "",
        ];
        assert_eq!(message, expected.join("\n"));
        assert!(
            !startup_message("http://localhost:3000", Path::new("/data/node"), None)
                .contains("admin")
        );
    }
}
