//! `sojourn import`: copies the live keys of a Redis server into the running node, with their
//! expiry times.
//!
//! When an import has finished, every key that no app has changed here equals the key in Redis, or is
//! absent from both. The node remembers which keys are the import's, so the command can stop and run again
//! at any point.
//!
//! A pass reads all keys of the `source` and sends them to the `target` (`importer`). Then `deletion` removes
//! the imported keys that the server no longer has, unless `origins` doubts that they came from it, or
//! `server_info` shows a blind spot. With `--follow`, `events` name the changed keys, or else passes repeat, and
//! `known_keys` leaves out what has not changed. `advice` says when to switch the app, and `observations` whether
//! it has used both servers. At the end, `queues` and `skipped_keys` look for what is left behind.

mod advice;
mod client;
mod command_stats;
mod deletion;
mod events;
mod finish;
mod import_error;
mod importer;
mod known_keys;
mod observations;
mod origins;
mod queues;
mod redis_url;
mod report;
mod server_info;
mod skipped_keys;
mod source;
mod source_key;
mod source_stream;
mod target;

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use sojourn_base::config::Fingerprint;

use super::serve::listen_for_signals;
use super::user::password_input::read_password;
use super::{CommonArgs, Failure};
use import_error::ImportError;
use importer::Importer;
use report::Report;
use source::{RedisSource, SourceOptions};
use target::{ImportTarget, OUTAGE_MAX, RETRY_PAUSE};

#[derive(Debug, Args)]
pub(super) struct RedisImportArgs {
    /// URL that the app uses: redis://[user[:password]@]host[:port][/db], rediss:// for TLS, or unix:///path[?db=N]
    #[arg(required_unless_present = "finish")]
    url: Option<String>,
    /// Copy into the namespace of this app: all databases, unless the URL names one
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "may_sign_in")]
    app: Option<String>,
    /// Copy only keys that begin with this prefix; can be repeated
    #[arg(long, value_name = "PREFIX")]
    prefix: Vec<String>,
    /// Continue to copy changes and deletions until Ctrl-C
    #[arg(long)]
    follow: bool,
    /// End the move, and free the records of the keys that apps have deleted since the import
    #[arg(long, conflicts_with_all = ["url", "follow", "overwrite", "may_sign_in", "password_stdin", "fingerprint"])]
    finish: bool,
    /// Also replace keys that an app has written here
    #[arg(long)]
    overwrite: bool,
    /// Do not ask: delete the imported keys that the server lacks even if in doubt, and resume a finished move
    #[arg(long)]
    yes: bool,
    /// Accept the users in imported sessions as signed in, as for an app with --may-sign-in
    #[arg(long)]
    may_sign_in: bool,
    /// Read the password from standard input, which keeps it out of the process list
    #[arg(long)]
    password_stdin: bool,
    /// Accept only the TLS certificate with this SHA-256 fingerprint, such as a self-signed one; can be repeated
    #[arg(long, value_name = "FINGERPRINT", value_parser = parse_fingerprint)]
    fingerprint: Vec<Fingerprint>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl RedisImportArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if self.finish {
            return finish::finish(common, &self, out);
        }
        let password = if self.password_stdin {
            Some(read_password(
                "pipe it to the command, or write it into the URL",
            )?)
        } else {
            None
        };
        let options = SourceOptions::new(common, &self, password.map(|password| password.0))?;
        let source = connect_when_ready(&options)?;
        let is_interrupted = watch_interrupts()?;
        let mut target = ImportTarget::connect(common, &self, is_interrupted.clone())?;
        target.check_app()?;
        let earlier = target.describe_earlier()?;
        finish::resume_if_confirmed(common, &self, &earlier)?;
        target.begin_move(&earlier)?;
        let report = Report::new(&source, self.app.as_deref());
        let mut importer = Importer::new(&self, source, target, report, is_interrupted);
        let result = importer.run();
        importer.report.finish(self.json, out)?;
        result
    }
}

fn parse_fingerprint(text: &str) -> Result<Fingerprint, &'static str> {
    Fingerprint::parse(text).ok_or("expected the 64 hexadecimal digits of a SHA-256 fingerprint")
}

/// Waits for a server that is loading or busy. One that cannot be reached at all more likely has another URL.
fn connect_when_ready(options: &SourceOptions) -> Result<RedisSource, Failure> {
    let started_at = Instant::now();
    loop {
        match RedisSource::connect(options.clone()) {
            Err(ImportError::SourceBusy(_)) if started_at.elapsed() < OUTAGE_MAX => {
                std::thread::sleep(RETRY_PAUSE)
            }
            result => return result.map_err(ImportError::into_failure),
        }
    }
}

/// A flag that becomes true at Ctrl-C. The importer then finishes its work and prints the summary.
fn watch_interrupts() -> Result<Arc<AtomicBool>, Failure> {
    let is_interrupted = Arc::new(AtomicBool::new(false));
    let flag = is_interrupted.clone();
    let failed = |e| {
        Failure::because(
            "cannot receive signals",
            e,
            "does the sandbox of this process allow them?",
        )
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(failed)?;
    let mut signals = runtime.block_on(async { listen_for_signals() })?;
    let wait = move || {
        runtime.block_on(async {
            signals.recv().await;
            flag.store(true, Ordering::Relaxed);
            // a second signal ends the command immediately
            signals.recv().await;
            std::process::exit(130);
        });
    };
    std::thread::Builder::new()
        .name("signals".into())
        .spawn(wait)
        .map_err(failed)?;
    Ok(is_interrupted)
}
