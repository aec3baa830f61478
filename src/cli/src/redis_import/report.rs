//! Report: what an import tells the operator: its progress, what it leaves behind, and a summary.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use serde::Serialize;

use super::source::RedisSource;
use crate::Failure;
use crate::terminal::output::{self, count_keys, replace_control_chars};

const SKIPPED_SHOWN_MAX: u64 = 20;
/// Number of bytes that are printed of a skipped key.
const KEY_SHOWN_BYTES: usize = 12;
/// Time between two lines about the progress, if there is no terminal for a bar.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Counts of what happened to the keys.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct RedisImportSummary {
    /// Writes of keys; with `--follow`, a key can count several times.
    pub copied: u64,
    /// Keys that existed here with the same value.
    pub same: u64,
    /// Keys that stay as they are here: an app has changed or deleted them.
    pub kept: u64,
    /// Keys that cannot be stored here.
    pub skipped: u64,
    /// Keys that disappeared from the server: before they were copied, or later, which removed them
    /// here too.
    pub gone: u64,
    /// Imported keys that the server lacks, and that stay here until the operator confirms their deletion.
    #[serde(skip_serializing_if = "is_zero")]
    pub unconfirmed: u64,
    /// Keys of the app's cache that are not copied, because the app may have written here.
    #[serde(skip_serializing_if = "is_zero")]
    pub cached: u64,
    /// Keys of the app's cache that were copied, but did not fit.
    #[serde(skip_serializing_if = "is_zero")]
    pub evicted: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

pub(super) struct Report {
    pub summary: RedisImportSummary,
    skipped_by_reason: BTreeMap<String, u64>,
    bar: ProgressBar,
    progress_shown_at: Instant,
}

impl Report {
    /// Says what the import leaves out or cannot know.
    pub fn new(source: &RedisSource, app: Option<&str>) -> Self {
        let report = Self {
            summary: RedisImportSummary::default(),
            skipped_by_reason: BTreeMap::new(),
            bar: output::progress_bar(
                "copying",
                source.key_count(),
                "{human_pos} of {human_len} keys, {per_sec}",
            ),
            progress_shown_at: Instant::now(),
        };
        for note in source.list_notes(app) {
            report.tell(&note);
        }
        report.warn_of_blind_spots(source);
        report
    }

    pub fn warn_of_blind_spots(&self, source: &RedisSource) {
        for spot in source.blind_spots() {
            self.tell(spot.warning());
        }
    }

    /// Counts keys of the first pass.
    pub fn advance(&mut self, keys: usize) {
        self.bar.inc(keys as u64);
        if self.bar.is_hidden() && self.progress_shown_at.elapsed() >= PROGRESS_INTERVAL {
            self.progress_shown_at = Instant::now();
            let total = count_keys(self.bar.length().unwrap_or_default());
            eprintln!("read {} of {total}", self.bar.position());
        }
    }

    pub fn restart_progress(&self) {
        self.bar.set_position(0);
    }

    pub fn end_progress(&self) {
        self.bar.finish_and_clear();
    }

    /// Prints to standard error, above the bar.
    pub fn tell(&self, message: &str) {
        self.bar.suspend(|| eprintln!("{message}"));
    }

    pub fn skip(&mut self, key: &[u8], why: &str) {
        let why = replace_control_chars(why).to_string();
        self.summary.skipped += 1;
        if self.summary.skipped <= SKIPPED_SHOWN_MAX {
            // the key of a session is a secret, so print only its beginning
            let start = String::from_utf8_lossy(&key[..key.len().min(KEY_SHOWN_BYTES)]);
            let ellipsis = if key.len() > KEY_SHOWN_BYTES {
                "…"
            } else {
                ""
            };
            self.tell(&format!(
                "skipped {}{ellipsis}: {why}",
                replace_control_chars(&start)
            ));
        }
        *self.skipped_by_reason.entry(why).or_default() += 1;
    }

    pub fn finish(&self, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
        self.end_progress();
        if self.summary.skipped > SKIPPED_SHOWN_MAX {
            for (why, count) in &self.skipped_by_reason {
                eprintln!(
                    "skipped {} in all with this reason: {why}",
                    count_keys(*count)
                );
            }
        }
        if json {
            return Ok(output::print_json(out, &self.summary)?);
        }
        let RedisImportSummary {
            copied,
            same,
            kept,
            skipped,
            gone,
            ..
        } = self.summary;
        Ok(writeln!(
            out,
            "copied {copied}, unchanged {same}, kept {kept} as they are here, skipped {skipped}, deleted {gone}"
        )?)
    }
}
