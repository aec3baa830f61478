//! Logging: format, filter and rate limits of log lines.
//!
//! Lines are plain text if standard error is a terminal, JSON otherwise; times are RFC 3339 in UTC.
//! `SOJOURN_LOG`, or else `RUST_LOG`, filters them. openraft logs only errors unless the filter
//! names it: it warns many times a second about a peer that does not answer.
//!
//! No thread waits for the reader of the lines (`writer`). Under systemd, journald learns the level
//! of each line.

#[cfg(any(test, feature = "test-helpers"))]
pub mod captured_log;
mod filter;
mod writer;

use std::io::{self, IsTerminal};
use std::panic::PanicHookInfo;
use std::sync::OnceLock;
use std::time::Duration;

use filter::parse_filter;
use parking_lot::Mutex;
use tokio::time::Instant;
use tracing::Subscriber;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt as _;
use writer::{LogQueue, QueueWriter};

/// The filter if no variable sets one.
const DEFAULT_FILTER: &str = "info";
/// How long a process that ends waits for the reader of its log.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
/// The same after a panic, which the process usually survives.
const PANIC_FLUSH_TIMEOUT: Duration = Duration::from_millis(100);

/// The log of this process, once it has one.
static LOG: OnceLock<Log> = OnceLock::new();

struct Log {
    format: LogFormat,
    writer: QueueWriter,
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LogFormat {
    Json,
    Text,
    /// For a terminal with colours.
    ColoredText,
}

/// Starts logging to standard error for the rest of the process.
///
/// # Errors
/// The filter is invalid, in which case the default filter applies; or logging cannot start, or is
/// already running.
pub fn init() -> Result<(), String> {
    let variable = |name: &str| std::env::var(name).ok().filter(|v| !v.is_empty());
    let format = match (io::stderr().is_terminal(), variable("NO_COLOR")) {
        (false, _) => LogFormat::Json,
        (true, Some(_)) => LogFormat::Text,
        (true, None) => LogFormat::ColoredText,
    };
    let output = writer::open_standard_error()
        .map_err(|e| format!("cannot write to standard error: {e}"))?;
    let journal_stream = variable("JOURNAL_STREAM").unwrap_or_default();
    let has_priorities = writer::is_read_by_journald(&output, &journal_stream);
    let queue = LogQueue::start(output, report_dropped)
        .map_err(|e| format!("cannot start a thread: {e}"))?;
    let log = Log {
        format,
        writer: QueueWriter {
            queue,
            has_priorities,
            is_last: false,
        },
    };
    let configured = variable("SOJOURN_LOG").or_else(|| variable("RUST_LOG"));
    let filter = parse_filter(configured.as_deref().unwrap_or(DEFAULT_FILTER));
    let subscriber = build_subscriber(
        filter.clone().or_else(|_| parse_filter(DEFAULT_FILTER))?,
        format,
        log.writer.clone(),
    );
    tracing::subscriber::set_global_default(subscriber)
        .map_err(|_| "logging is already running".to_owned())?;
    if LOG.set(log).is_ok() {
        std::panic::set_hook(Box::new(log_panic));
    }
    filter.map(drop)
}

fn report_dropped(lines: u64) {
    tracing::warn!(
        lines,
        "log lines were dropped, because nothing read them in time"
    );
}

/// Logs a panic like any other error. What the standard library does would wait for the reader of
/// the log.
fn log_panic(panic: &PanicHookInfo<'_>) {
    let cause = panic.payload_as_str().unwrap_or_default();
    let place = panic.location().map(ToString::to_string);
    tracing::error!(
        cause,
        place,
        thread = std::thread::current().name(),
        "a thread panicked"
    );
    if let Some(log) = LOG.get() {
        log.writer.queue.flush(PANIC_FLUSH_TIMEOUT);
    }
}

/// The number of log lines that were dropped since the start.
pub fn dropped_lines() -> u64 {
    LOG.get().map_or(0, |log| log.writer.queue.dropped())
}

/// Waits until all lines are written, or the reader of the log has had its time.
pub fn flush() {
    if let Some(log) = LOG.get() {
        log.writer.queue.flush(FLUSH_TIMEOUT);
    }
}

/// Reports why this process ends, whatever the filter says: as a line of the log, or as `error: …`
/// for people at a terminal and if the process does not log. `message` may end with a line
/// `hint: …`.
pub fn report_failure(message: &str) {
    match LOG.get() {
        None => eprintln!("error: {message}"),
        Some(log) if log.format == LogFormat::Json => {
            let writer = QueueWriter {
                is_last: true,
                ..log.writer.clone()
            };
            let unfiltered = build_subscriber(
                Targets::new().with_default(LevelFilter::ERROR),
                log.format,
                writer,
            );
            let line: Vec<&str> = message.lines().map(str::trim).collect();
            tracing::subscriber::with_default(unfiltered, || {
                tracing::error!("{}", line.join("; "))
            });
        }
        Some(log) => log
            .writer
            .queue
            .push_last("", format!("error: {message}\n").as_bytes()),
    }
}

fn build_subscriber<W>(
    filter: Targets,
    format: LogFormat,
    writer: W,
) -> Box<dyn Subscriber + Send + Sync>
where
    W: for<'a> MakeWriter<'a> + Send + Sync + 'static,
{
    let lines = tracing_subscriber::fmt()
        .with_max_level(LevelFilter::TRACE)
        .with_writer(writer);
    match format {
        LogFormat::Json => Box::new(
            lines
                .json()
                .flatten_event(true)
                .with_current_span(false)
                .finish()
                .with(filter),
        ),
        LogFormat::Text => Box::new(
            lines
                .with_ansi(false)
                .with_target(false)
                .finish()
                .with(filter),
        ),
        LogFormat::ColoredText => Box::new(
            lines
                .with_ansi(true)
                .with_target(false)
                .finish()
                .with(filter),
        ),
    }
}

/// Limits log lines that clients can cause: allows the first ones of each interval and counts the
/// others.
#[derive(Debug)]
pub struct LogLimit {
    interval: Duration,
    lines_max: u32,
    current: Mutex<LogInterval>,
}

/// The lines of one interval.
#[derive(Debug)]
struct LogInterval {
    started: Option<Instant>,
    lines: u32,
    /// Lines suppressed since the last allowed one.
    suppressed: u64,
}

impl LogLimit {
    /// Allows one line per interval.
    pub const fn new(interval: Duration) -> Self {
        Self::with_lines(1, interval)
    }

    /// Allows `lines_max` lines per interval.
    pub const fn with_lines(lines_max: u32, interval: Duration) -> Self {
        Self {
            interval,
            lines_max,
            current: Mutex::new(LogInterval {
                started: None,
                lines: 0,
                suppressed: 0,
            }),
        }
    }

    /// If another line is allowed now, the number of lines suppressed before it.
    pub fn allow(&self) -> Option<u64> {
        let mut interval = self.current.lock();
        if interval
            .started
            .is_none_or(|started| started.elapsed() >= self.interval)
        {
            interval.started = Some(Instant::now());
            interval.lines = 0;
        }
        if interval.lines >= self.lines_max {
            interval.suppressed += 1;
            return None;
        }
        interval.lines += 1;
        Some(std::mem::take(&mut interval.suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::captured_log::LogBuffer;
    use super::*;

    fn capture_log(filter: &str, format: LogFormat, work: impl FnOnce()) -> String {
        let buffer = LogBuffer::default();
        let writer = buffer.clone();
        let filter = parse_filter(filter).unwrap_or_else(|e| panic!("{e}"));
        tracing::subscriber::with_default(
            build_subscriber(filter, format, move || writer.clone()),
            work,
        );
        buffer.lines()
    }

    #[test]
    fn json_lines_carry_fields_and_utc_time() {
        let line = capture_log(DEFAULT_FILTER, LogFormat::Json, || {
            tracing::info!(port = 3000, "listening")
        });
        let read: serde_json::Value = serde_json::from_str(&line).expect("parse the line");
        assert!(
            read["message"] == "listening" && read["port"] == 3000 && read["level"] == "INFO",
            "{line}"
        );
        let text = read["timestamp"].as_str().expect("read the timestamp");
        let time: jiff::Timestamp = text.parse().expect("parse the timestamp");
        assert!(
            time.as_second() > 1_700_000_000 && text.ends_with('Z'),
            "{text}"
        );
    }

    #[test]
    fn text_lines_are_plain() {
        let line = capture_log(DEFAULT_FILTER, LogFormat::Text, || {
            tracing::warn!(cause = "rain", "late")
        });
        assert!(
            line.trim_end().ends_with("WARN late cause=\"rain\""),
            "{line}"
        );
    }

    #[test]
    fn openraft_logs_only_errors_unless_named() {
        let emit = || {
            tracing::warn!(target: "openraft::core", "chatter");
            tracing::error!(target: "openraft::core", "trouble");
        };
        for filter in [DEFAULT_FILTER, "debug"] {
            let lines = capture_log(filter, LogFormat::Text, emit);
            assert!(
                lines.contains("trouble") && !lines.contains("chatter"),
                "{filter}: {lines}"
            );
        }
        assert!(capture_log("info, openraft=warn,", LogFormat::Text, emit).contains("chatter"));
    }

    #[test]
    fn comma_at_the_end_changes_no_level() {
        assert!(
            capture_log("info,", LogFormat::Text, || tracing::info!("listening"))
                .contains("listening")
        );
    }

    #[tokio::test(start_paused = true)]
    async fn log_limit_allows_first_lines_of_an_interval() {
        let one = LogLimit::new(Duration::from_secs(30));
        let two = LogLimit::with_lines(2, Duration::from_secs(30));
        assert_eq!([(); 3].map(|()| one.allow()), [Some(0), None, None]);
        assert_eq!(
            [(); 4].map(|()| two.allow()),
            [Some(0), Some(0), None, None]
        );
        tokio::time::advance(Duration::from_secs(30)).await;
        assert_eq!([(); 2].map(|()| one.allow()), [Some(2), None]);
        assert_eq!([(); 3].map(|()| two.allow()), [Some(2), Some(0), None]);
    }

    #[test]
    fn invalid_filter_is_refused_with_hint() {
        let why = parse_filter("sojourn=loud").err().unwrap_or_default();
        assert!(
            why.starts_with("invalid log filter \"sojourn=loud\": ") && why.contains("hint: "),
            "{why}"
        );
    }
}
