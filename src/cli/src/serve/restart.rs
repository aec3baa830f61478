//! Restart: replaces this process by a new one after its node has stopped.
//!
//! The new program has the same process id, so service managers and containers notice nothing. It
//! has nothing else from the old one: no open file, and no thread that still works on one. Its node
//! waits until a full disk has room, or sets data aside that has diverged from the leader's.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use tokio::sync::mpsc;
use tracing::info;

use super::{AfterStop, socket_store};
use crate::Failure;

/// Pause before the next start, if there is room for it and too little for the work that failed.
const PAUSE: Duration = Duration::from_secs(2);

/// Reports the failure, and waits a moment. A signal ends the process.
pub async fn pause(
    failure: &Failure,
    plan: &str,
    signals: &mut mpsc::Receiver<&'static str>,
) -> AfterStop {
    // the process goes on, so it needs no exit code
    let _ = failure.report();
    info!("starting again {plan}");
    tokio::select! {
        () = tokio::time::sleep(PAUSE) => AfterStop::StartAgain,
        Some(signal) = signals.recv() => {
            info!(signal, "stopped");
            AfterStop::End
        }
    }
}

/// Runs this program again, with the same arguments. Returns only if that fails.
pub fn start_again() -> Failure {
    let mut args = std::env::args_os();
    let name = args.next().unwrap_or_default();
    let args: Vec<_> = args.collect();
    // an upgrade may have replaced the file; the second path leads to the program that runs
    let programs = [
        std::env::current_exe().unwrap_or_default(),
        #[cfg(target_os = "linux")]
        "/proc/self/exe".into(),
    ];
    let failures = programs.map(|program| {
        let mut command = Command::new(program);
        // the socket that it announces is closed
        command.env_remove(socket_store::PASSED_COUNT);
        command.arg0(&name).args(&args).exec()
    });
    let [.., cause] = failures;
    Failure::because("cannot start again", cause, "start the node by hand")
}
