//! Backup: when the cluster saves itself, where, and who can read the files.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

#[derive(Debug, Clone)]
pub struct BackupConfig {
    /// Where this node writes backups; `None`: it makes none.
    pub folder: Option<PathBuf>,
    pub schedule: BackupSchedule,
    /// How many backups stay in the folder.
    pub keep: usize,
    /// Empty: backups are not encrypted.
    pub recipients: Vec<BackupRecipient>,
    /// A command for the shell that gets the path of each new backup as `$1`.
    pub command: Option<String>,
}

/// The times of day at which backups are due.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupSchedule(Vec<TimeOfDay>);

/// Minutes after midnight in UTC, so that the machines of a cluster agree whatever their time zones
/// are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TimeOfDay(u16);

impl BackupSchedule {
    /// `times` must not be empty.
    pub(crate) fn new(mut times: Vec<TimeOfDay>) -> Self {
        times.sort_unstable();
        times.dedup();
        Self(times)
    }

    /// The first time after `at`, both in milliseconds since 1970.
    pub fn next_after(&self, at: i64) -> i64 {
        let midnight = at - at.rem_euclid(DAY_MS);
        let of_day = |midnight: i64| {
            self.0
                .iter()
                .map(move |TimeOfDay(minutes)| midnight + i64::from(*minutes) * MINUTE_MS)
        };
        of_day(midnight)
            .chain(of_day(midnight + DAY_MS))
            .find(|time| *time > at)
            .unwrap_or(midnight + DAY_MS)
    }
}

impl fmt::Display for BackupSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let times: Vec<String> = self
            .0
            .iter()
            .map(|TimeOfDay(minutes)| format!("{:02}:{:02}", minutes / 60, minutes % 60))
            .collect();
        f.write_str(&times.join(", "))
    }
}

/// Reads a time of day such as `03:00`.
pub(crate) fn parse_time_of_day(text: &str) -> Result<TimeOfDay, String> {
    let invalid =
        || format!("\"{text}\" is not a time from \"00:00\" to \"23:59\"; the time zone is UTC");
    let (hours, minutes) = text.trim().split_once(':').ok_or_else(invalid)?;
    let parse = |digits: &str, max: u16| {
        let is_number =
            (1..=2).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit());
        digits
            .parse::<u16>()
            .ok()
            .filter(|n| is_number && *n <= max)
    };
    match (parse(hours, 23), parse(minutes, 59)) {
        (Some(hours), Some(minutes)) if text.trim().len() >= 4 => {
            Ok(TimeOfDay(hours * 60 + minutes))
        }
        _ => Err(invalid()),
    }
}

#[expect(deprecated, reason = "older versions of `age` know no other kind")]
type ClassicRecipient = age::x25519::Recipient;

/// A public key of `age`. Its private key opens the backups.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackupRecipient {
    /// `age1…`, the kind that all versions of `age` know.
    Classic(ClassicRecipient),
    /// `age1pq1…`, safe from quantum computers.
    PostQuantum(age::pq::Recipient),
}

impl BackupRecipient {
    pub fn as_recipient(&self) -> &dyn age::Recipient {
        match self {
            Self::Classic(recipient) => recipient,
            Self::PostQuantum(recipient) => recipient,
        }
    }
}

impl fmt::Display for BackupRecipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Classic(recipient) => recipient.fmt(f),
            Self::PostQuantum(recipient) => recipient.fmt(f),
        }
    }
}

impl FromStr for BackupRecipient {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        parse_recipient(text)
    }
}

pub(crate) fn parse_recipient(text: &str) -> Result<BackupRecipient, String> {
    let text = text.trim();
    if text.to_ascii_uppercase().starts_with("AGE-SECRET-KEY") {
        // not repeated: the text is a secret
        return Err(
            "one of them is a private key, which must not be on this machine: write the public key, age1…".into(),
        );
    }
    if let Ok(recipient) = text.parse() {
        return Ok(BackupRecipient::Classic(recipient));
    }
    // not repeated either: it may be a part of a private key
    let hint =
        "one of them is not a public key of age, age1…; `sojourn backup --new-key FILE` prints one";
    text.parse()
        .map(BackupRecipient::PostQuantum)
        .map_err(|_| hint.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schedule(times: &[&str]) -> BackupSchedule {
        let times = times
            .iter()
            .map(|text| parse_time_of_day(text).expect("parse the time"));
        BackupSchedule::new(times.collect())
    }

    #[test]
    fn next_backup_follows_the_times_of_day() {
        let at = |text: &str| {
            text.parse::<jiff::Timestamp>()
                .expect("parse the time")
                .as_millisecond()
        };
        let schedule = schedule(&["15:30", "3:00", "03:00"]);
        assert_eq!(schedule.to_string(), "03:00, 15:30");
        for (now, next) in [
            ("2026-12-24T00:00:00Z", "2026-12-24T03:00:00Z"),
            ("2026-12-24T03:00:00Z", "2026-12-24T15:30:00Z"),
            ("2026-12-24T15:30:00.001Z", "2026-12-25T03:00:00Z"),
            ("2026-12-31T23:59:59Z", "2027-01-01T03:00:00Z"),
            ("1969-12-31T23:00:00Z", "1970-01-01T03:00:00Z"),
        ] {
            assert_eq!(schedule.next_after(at(now)), at(next), "{now}");
        }
    }

    #[test]
    fn times_have_hours_and_minutes() {
        for invalid in [
            "", "3", "3:0", "24:00", "12:60", "+3:00", "3:00 pm", "03:00:00", "²:00",
        ] {
            assert!(parse_time_of_day(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn only_public_keys_are_recipients() {
        let public = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
        let post_quantum = age::pq::Identity::generate();
        for key in [public, &post_quantum.to_public().to_string()] {
            let parsed = parse_recipient(&format!(" {key}\n")).expect("parse the key");
            assert_eq!(parsed.to_string(), key);
        }
        let secret = post_quantum.to_string();
        let secret = age::secrecy::ExposeSecret::expose_secret(&secret);
        let hint = parse_recipient(secret).expect_err("parse a private key");
        assert!(
            hint.contains("private key") && !hint.contains(secret),
            "{hint}"
        );
        assert!(parse_recipient(&public[..20]).is_err());
    }
}
