//! Time format: durations and times as people read them.
//!
//! The server does not know the reader's time zone. Times are therefore in UTC, and say so. The
//! `datetime` attribute has the exact value, from which `app.js` shows the reader's own time. The admin
//! console instead has one zone for everyone ([`in_time_zone`]).
//!
//! Durations have at most two units. The order of the parts, the names of months and the plurals are
//! those of the reader's language.

use std::cell::RefCell;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::ser::SerializeStruct as _;
use serde::{Serialize, Serializer};
use sojourn_base::clock::Millis;
use sojourn_base::text::{Text, text};

thread_local! {
    /// The zone of the page that this thread renders, if it has one.
    static PAGE_ZONE: RefCell<Option<TimeZone>> = const { RefCell::new(None) };
}

/// Renders an English page whose times are all in this zone.
pub fn in_time_zone<T>(zone: &TimeZone, render: impl FnOnce() -> T) -> T {
    /// Restores the zone also after a panic, which the server survives.
    struct Restore(Option<TimeZone>);
    impl Drop for Restore {
        fn drop(&mut self) {
            PAGE_ZONE.set(self.0.take());
        }
    }
    let _restore = Restore(PAGE_ZONE.replace(Some(zone.clone())));
    render()
}

/// A time. Templates read `machine`, RFC 3339 for the `datetime` attribute, and `human`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DisplayTime {
    at: Millis,
    form: TimeForm,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TimeForm {
    DateAndTime,
    Date,
    UtcDay,
    Relative { now: Millis },
}

impl DisplayTime {
    /// Date, hour and minute.
    pub fn date_and_time(at: Millis) -> Self {
        Self {
            at,
            form: TimeForm::DateAndTime,
        }
    }

    /// The date alone.
    pub fn date(at: Millis) -> Self {
        Self {
            at,
            form: TimeForm::Date,
        }
    }

    /// A whole day in UTC, such as that of a last use. It has no date in another zone.
    pub fn utc_day(at: Millis) -> Self {
        Self {
            at,
            form: TimeForm::UtcDay,
        }
    }

    /// The time that remains until `at`: "in 59 minutes".
    pub fn relative(at: Millis, now: Millis) -> Self {
        Self {
            at,
            form: TimeForm::Relative { now },
        }
    }

    fn machine(&self) -> String {
        format_rfc3339(to_timestamp(self.at))
    }

    fn human(&self) -> Text {
        let stamp = to_timestamp(self.at);
        match (self.form, PAGE_ZONE.with_borrow(Option::clone)) {
            (TimeForm::DateAndTime, None) => format_utc_time(stamp),
            (TimeForm::DateAndTime, Some(zone)) => {
                let local = stamp.to_zoned_datetime(zone);
                local.strftime("%-d %b %Y, %H:%M %Z").to_string().into()
            }
            (TimeForm::Date, Some(zone)) => format_date(stamp, &zone),
            (TimeForm::UtcDay, Some(zone)) if zone.to_offset(stamp).seconds() != 0 => {
                format!("{} (UTC)", format_date(stamp, &TimeZone::UTC)).into()
            }
            (TimeForm::Date | TimeForm::UtcDay, _) => format_date(stamp, &TimeZone::UTC),
            // an app can store a session without an expiry time
            (TimeForm::Relative { .. }, _) if self.at > Timestamp::MAX.as_millisecond() => {
                text!("time-never")
            }
            (TimeForm::Relative { now }, _) => match self.at.saturating_sub(now) / 1_000 {
                secs @ 1.. => text!("time-in", duration = format_duration(secs)),
                _ => text!("time-now"),
            },
        }
    }
}

impl Serialize for DisplayTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("DisplayTime", 2)?;
        fields.serialize_field("machine", &self.machine())?;
        fields.serialize_field("human", &self.human())?;
        fields.end()
    }
}

fn format_utc_time(stamp: Timestamp) -> Text {
    let utc = TimeZone::UTC.to_datetime(stamp);
    text!(
        "time-date-and-time",
        year = utc.year(),
        month = utc.month(),
        day = utc.day(),
        hour = format!("{:02}", utc.hour()),
        minute = format!("{:02}", utc.minute())
    )
}

fn format_date(stamp: Timestamp, zone: &TimeZone) -> Text {
    let local = zone.to_datetime(stamp);
    text!(
        "time-date",
        year = local.year(),
        month = local.month(),
        day = local.day()
    )
}

/// The nearest time within the calendar's range.
fn to_timestamp(at: Millis) -> Timestamp {
    let limit = if at < 0 {
        Timestamp::MIN
    } else {
        Timestamp::MAX
    };
    Timestamp::from_millisecond(at).unwrap_or(limit)
}

fn format_rfc3339(stamp: Timestamp) -> String {
    stamp.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// A duration in at most two units, rounded down: "1 hour 5 minutes".
pub fn format_duration(secs: i64) -> Text {
    let days = secs / 86_400;
    let hours = secs % 86_400 / 3_600;
    let minutes = secs % 3_600 / 60;
    let in_days = text!("time-days", count = days);
    let in_hours = text!("time-hours", count = hours);
    let in_minutes = text!("time-minutes", count = minutes);
    match (days, hours, minutes) {
        (1.., 1.., _) => text!("time-two-units", larger = in_days, smaller = in_hours),
        (1.., _, _) => in_days,
        (_, 1.., 1..) => text!("time-two-units", larger = in_hours, smaller = in_minutes),
        (_, 1.., _) => in_hours,
        // below an hour, the smaller unit does not matter
        (_, _, 1..) => in_minutes,
        _ => text!("time-seconds", count = secs.max(0)),
    }
}

/// A waiting time, rounded up so that it is never too short: 61 seconds stay 61, 121 become "3
/// minutes".
pub fn format_wait(secs: u64) -> Text {
    let secs = i64::try_from(secs)
        .unwrap_or(i64::MAX / 2)
        .clamp(1, i64::MAX / 2);
    match secs {
        ..=99 => text!("time-seconds", count = secs),
        100..=5_999 => format_duration((secs + 59) / 60 * 60),
        _ => format_duration((secs + 3_599) / 3_600 * 3_600),
    }
}

#[cfg(test)]
mod tests {
    use sojourn_languages::english;

    use super::*;

    #[test]
    fn durations_have_at_most_two_units() {
        let cases = [
            (-5, "0 seconds"),
            (1, "1 second"),
            (59, "59 seconds"),
            (60, "1 minute"),
            (3_599, "59 minutes"),
            (3_600, "1 hour"),
            (3_900, "1 hour 5 minutes"),
            (86_400 * 30, "30 days"),
            (86_400 + 3_600 + 60, "1 day 1 hour"),
            (86_400 + 60, "1 day"),
        ];
        for (secs, words) in cases {
            assert_eq!(english(&format_duration(secs)), words, "{secs}");
        }
    }

    #[test]
    fn waiting_times_are_rounded_up() {
        let cases = [
            (0, "1 second"),
            (30, "30 seconds"),
            (99, "99 seconds"),
            (121, "3 minutes"),
            (7_201, "3 hours"),
        ];
        for (secs, words) in cases {
            assert_eq!(english(&format_wait(secs)), words, "{secs}");
        }
        assert!(!english(&format_wait(u64::MAX)).is_empty());
    }

    #[test]
    fn times_have_a_machine_and_a_human_form() {
        let at = DisplayTime::date_and_time(1_767_623_400_000);
        assert_eq!(at.machine(), "2026-01-05T14:30:00Z");
        assert_eq!(english(&at.human()), "5 Jan 2026, 14:30 UTC");
        assert_eq!(
            english(&DisplayTime::relative(90_000, 0).human()),
            "in 1 minute"
        );
        assert_eq!(english(&DisplayTime::relative(0, 90_000).human()), "now");
    }

    #[test]
    fn times_outside_the_calendar_do_not_panic() {
        for at in [Millis::MIN, Millis::MAX] {
            assert!(!english(&DisplayTime::date_and_time(at).human()).is_empty());
            let in_console =
                in_time_zone(&TimeZone::UTC, || DisplayTime::date_and_time(at).human());
            assert!(english(&in_console).ends_with(" UTC"));
            assert!(!english(&DisplayTime::relative(at, 0).human()).is_empty());
        }
    }
}
