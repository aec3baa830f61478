//! Calendar: days and hours in the time zone of the audit log.

use std::ops::Range;

use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, ZonedDateTime};
use sojourn_base::clock::Millis;
use sojourn_base::config::parse_duration_flag;

/// A time zone, and the present moment.
#[derive(Clone)]
pub struct Calendar {
    zone: TimeZone,
    pub now: Millis,
}

impl Calendar {
    pub fn new(zone: TimeZone, now: Millis) -> Self {
        Self { zone, now }
    }

    /// Its IANA name, such as `Europe/Berlin`.
    pub fn zone_name(&self) -> &str {
        self.zone.iana_name().unwrap_or("UTC")
    }

    pub fn local(&self, at: Millis) -> ZonedDateTime {
        let at = Timestamp::from_millisecond(at).unwrap_or_default();
        at.to_zoned_datetime(self.zone.clone())
    }

    /// Today, or the day that is `offset` days later. It may have 23 or 25 hours.
    pub fn day(&self, offset: i32) -> Range<Millis> {
        let date = self.local(self.now).date();
        self.span_of(date.saturating_add(Span::new().days(offset)))
    }

    pub fn span_of(&self, date: Date) -> Range<Millis> {
        let start = |date: Date| self.to_millis(date.into()).unwrap_or(Millis::MAX);
        start(date)..start(date.tomorrow().unwrap_or(date))
    }

    /// Reads a date, a local time, a time with an offset, or a duration before now.
    pub fn parse(&self, text: &str) -> Option<Millis> {
        if let Ok(at) = text.parse::<Timestamp>() {
            return Some(at.as_millisecond());
        }
        if let Ok(local) = text.parse::<DateTime>() {
            return self.to_millis(local);
        }
        let ago = Millis::try_from(parse_duration_flag(text).ok()?).ok()?;
        Some(self.now.saturating_sub(ago))
    }

    fn to_millis(&self, local: DateTime) -> Option<Millis> {
        Some(self.zone.to_timestamp(local).ok()?.as_millisecond())
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::clock::format_rfc3339;

    use super::*;

    fn berlin(now: &str) -> Calendar {
        let zone = TimeZone::get("Europe/Berlin").expect("find the zone");
        let now: Timestamp = now.parse().expect("parse the time");
        Calendar::new(zone, now.as_millisecond())
    }

    #[test]
    fn days_follow_the_zone_and_its_summer_time() {
        let day = berlin("2026-03-28T23:30:00Z").day(0);
        assert!(format_rfc3339(day.start).starts_with("2026-03-28T23:00"));
        assert_eq!(day.end - day.start, 23 * 3_600_000);
    }

    #[test]
    fn times_are_read_as_people_write_them() {
        let calendar = berlin("2026-12-23T23:00:00Z");
        for text in [
            "2026-12-22",
            "2026-12-22 00:00",
            "2026-12-21T23:00:00Z",
            "2d",
            "48h",
        ] {
            assert_eq!(calendar.parse(text), Some(calendar.day(-2).start), "{text}");
        }
        assert_eq!(calendar.parse("22.12.2026"), None);
    }
}
