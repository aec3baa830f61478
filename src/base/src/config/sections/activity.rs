//! Activity: the limits and the time zone of the audit log.

use std::time::Duration;

use jiff::tz::{TimeZone, TimeZoneDatabase};

use crate::config::load::read::SettingsReader;
use crate::config::schema::Setting;

#[derive(Debug, Clone)]
pub struct ActivityConfig {
    /// Zero: nothing is recorded.
    pub keep: Duration,
    /// Bytes of all rows.
    pub size: u64,
    pub time_zone: TimeZone,
}

pub(crate) fn read_activity(read: &mut SettingsReader<'_>) -> ActivityConfig {
    let find_zone = |name: &str| {
        let zone = TimeZoneDatabase::bundled().get(name.trim());
        zone.map_err(|_| String::new())
    };
    ActivityConfig {
        keep: read.duration(Setting::ActivityKeep),
        size: read.size(Setting::ActivitySize),
        time_zone: read.parsed(Setting::ActivityTimeZone, find_zone),
    }
}
