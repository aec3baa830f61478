//! Chart: one or two series over time, laid out for the SVG in `activity-parts.html`.
//!
//! The second one hangs below the axis, on a scale of its own: refusals are much rarer than sign-ins.

use std::ops::Range;

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_identity::activity::{Calendar, Totals};

const HOUR_MS: Millis = 3_600_000;
const DAY_MS: Millis = 24 * HOUR_MS;
/// Longer periods have a bar for each day.
const HOURLY_MS_MAX: Millis = 2 * DAY_MS + HOUR_MS;
/// Of longer periods, the chart shows the end.
const DAYS_MAX: Millis = 92;
/// Pixels for the lower series.
const DEPTH: u64 = 28;
/// A plain chart has a bar for each quarter of an hour up to this length.
const QUARTERLY_MS_MAX: Millis = 6 * HOUR_MS;
const PLAIN_HEIGHT: u64 = 96;
/// So that the first bar of a plain chart does not fill its whole width.
const PLAIN_SLOTS_MIN: usize = 12;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Chart {
    is_hourly: bool,
    /// Pixels for the upper series.
    height: u64,
    upper_max: u64,
    lower_max: u64,
    bars: Vec<Bar>,
    /// How many bars fit side by side.
    slots: usize,
    /// Its index, unless the upper series is empty.
    busiest: Option<usize>,
    /// The sums of both series.
    upper: u64,
    lower: u64,
}

#[derive(Debug, Clone, Serialize)]
struct Bar {
    /// "9:00" or "8 Dec".
    name: String,
    has_label: bool,
    /// Whether its time is not over yet.
    is_current: bool,
    href: String,
    upper: u64,
    lower: u64,
    height: u64,
    depth: u64,
}

pub(super) struct BarValues {
    upper: u64,
    lower: u64,
    /// Where a click leads; may be empty.
    href: String,
}

impl BarValues {
    /// Sign-ins and visits above the axis, refusals below it.
    pub fn of_activity(totals: &Totals, period: &Range<Millis>, href: String) -> Self {
        let tally = totals.tally(period.clone());
        Self {
            upper: tally.passed,
            lower: tally.refused,
            href,
        }
    }
}

impl Chart {
    /// `measure` returns what the bar of a period shows.
    pub fn new(
        calendar: &Calendar,
        time: Range<Millis>,
        height: u64,
        measure: impl Fn(&Range<Millis>) -> BarValues,
    ) -> Self {
        let is_hourly = time.end.saturating_sub(time.start) <= HOURLY_MS_MAX;
        let periods = split(calendar, &time, is_hourly);
        Self::of_periods(
            calendar,
            &periods,
            is_hourly,
            periods.len(),
            height,
            measure,
        )
    }

    /// One series, for a `time` of at most two days.
    pub fn plain(
        calendar: &Calendar,
        time: &Range<Millis>,
        measure: impl Fn(&Range<Millis>) -> u64,
    ) -> Self {
        let periods = if time.end - time.start <= QUARTERLY_MS_MAX {
            split_into_quarters(time)
        } else {
            split(calendar, time, true)
        };
        let slots = periods.len().max(PLAIN_SLOTS_MIN);
        Self::of_periods(calendar, &periods, true, slots, PLAIN_HEIGHT, |period| {
            BarValues {
                upper: measure(period),
                lower: 0,
                href: String::new(),
            }
        })
    }

    fn of_periods(
        calendar: &Calendar,
        periods: &[Range<Millis>],
        is_hourly: bool,
        slots: usize,
        height: u64,
        measure: impl Fn(&Range<Millis>) -> BarValues,
    ) -> Self {
        let values: Vec<BarValues> = periods.iter().map(measure).collect();
        let upper_max = round_up(values.iter().map(|value| value.upper).max());
        let lower_max = round_up(values.iter().map(|value| value.lower).max());
        let label_step = slots.div_ceil(6).max(1);
        let bars = periods
            .iter()
            .zip(&values)
            .enumerate()
            .map(|(at, (period, value))| Bar {
                name: calendar
                    .local(period.start)
                    .strftime(if is_hourly { "%-H:%M" } else { "%-d %b" })
                    .to_string(),
                has_label: at % label_step == usize::from(label_step > 2),
                is_current: period.contains(&calendar.now),
                href: value.href.clone(),
                upper: value.upper,
                lower: value.lower,
                height: (value.upper * height).div_ceil(upper_max),
                depth: (value.lower * DEPTH).div_ceil(lower_max),
            });
        let busy = (0..values.len()).filter(|at| values[*at].upper > 0);
        Self {
            is_hourly,
            height,
            upper_max,
            lower_max,
            bars: bars.collect(),
            slots,
            busiest: busy.max_by_key(|at| values[*at].upper),
            upper: values.iter().map(|value| value.upper).sum(),
            lower: values.iter().map(|value| value.lower).sum(),
        }
    }
}

/// The hour that contains this moment. In some time zones, hours begin at half past.
pub(super) fn hour_of(calendar: &Calendar, at: Millis) -> Range<Millis> {
    let offset = Millis::from(calendar.local(at).offset().seconds()) * 1_000;
    let start = at - (at + offset).rem_euclid(HOUR_MS);
    start..start + HOUR_MS
}

/// The local hours or days that cover `time`.
fn split(calendar: &Calendar, time: &Range<Millis>, is_hourly: bool) -> Vec<Range<Millis>> {
    let period_of = |at| {
        if is_hourly {
            hour_of(calendar, at)
        } else {
            calendar.span_of(calendar.local(at).date())
        }
    };
    let first = period_of(time.start.max(time.end.saturating_sub(DAYS_MAX * DAY_MS)));
    let periods = std::iter::successors(Some(first), |last| Some(period_of(last.end)));
    periods
        .take_while(|value| value.start < time.end)
        .take(DAYS_MAX as usize + 1)
        .collect()
}

/// The hours of every time zone begin with one of these quarters.
fn split_into_quarters(time: &Range<Millis>) -> Vec<Range<Millis>> {
    const QUARTER_MS: Millis = HOUR_MS / 4;
    let quarters = time.start / QUARTER_MS..=(time.end - 1) / QUARTER_MS;
    quarters
        .map(|quarter| quarter * QUARTER_MS..(quarter + 1) * QUARTER_MS)
        .collect()
}

/// The top of a scale: an even number with at most two significant digits.
fn round_up(largest: Option<u64>) -> u64 {
    let largest = largest.unwrap_or(0).max(1);
    let step = match 10u64.pow(largest.ilog10()) {
        1 => 2,
        magnitude if largest <= 2 * magnitude && magnitude > 10 => magnitude / 5,
        magnitude => magnitude,
    };
    largest.next_multiple_of(step)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scales_end_at_round_numbers() {
        let tops = [0, 3, 11, 104, 352, 1_001].map(|largest| round_up(Some(largest)));
        assert_eq!(tops, [2, 4, 20, 120, 400, 1_200]);
    }
}
