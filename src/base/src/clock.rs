//! Clock: the source of time, which tests replace.
//!
//! There are two readings. The wall clock may jump, because operators and NTP set it. The boot
//! clock only advances, and counts suspend (Linux `CLOCK_BOOTTIME`), but stands still while a
//! virtual machine is paused. Deadlines use neither directly: they are in cluster time, which
//! `raft` derives from both.

#[cfg(target_os = "linux")]
mod synchronisation;
#[cfg(any(test, feature = "test-helpers"))]
pub mod tick_timer;

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use jiff::fmt::temporal::DateTimePrinter;
use rustix::time::{ClockId, clock_gettime};

/// Milliseconds since the Unix epoch, in cluster time unless a name says otherwise.
pub type Millis = i64;

/// Milliseconds per day.
pub const DAY_MS: Millis = 86_400_000;

/// The beginning of the day in UTC, for what is recorded by day.
pub fn start_of_day(at: Millis) -> Millis {
    at - at.rem_euclid(DAY_MS)
}

/// A time as RFC 3339 in UTC with milliseconds, like JavaScript's `toISOString`. Times outside the
/// years 0 to 9999, which have four digits, become the nearest one inside.
pub fn format_rfc3339(at: Millis) -> String {
    const PRINTER: DateTimePrinter = DateTimePrinter::new().precision(Some(3));
    const YEAR_0: Millis = -62_167_219_200_000;
    let at = Timestamp::from_millisecond(at.max(YEAR_0)).unwrap_or(Timestamp::MAX);
    let mut out = String::with_capacity(28);
    // writing to a String never fails
    let _ = PRINTER.print_timestamp(&at, &mut out);
    out
}

/// Reads a time in RFC 3339, or a date such as `2027-01-31`, which means the last millisecond of
/// that day in UTC.
pub fn parse_deadline(text: &str) -> Option<Millis> {
    let with_time = if text.len() == "2027-01-31".len() {
        format!("{text}T23:59:59.999Z")
    } else {
        text.to_owned()
    };
    with_time.parse().ok().map(Timestamp::as_millisecond)
}

/// Writes and reads a time as RFC 3339, for `#[serde(with = "rfc3339")]`.
pub mod rfc3339 {
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    use super::{Millis, Timestamp, format_rfc3339};

    /// # Errors
    /// Those of the serializer.
    pub fn serialize<S: Serializer>(at: &Millis, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format_rfc3339(*at))
    }

    /// # Errors
    /// The text is no time.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Millis, D::Error> {
        let time = String::deserialize(deserializer)?.parse::<Timestamp>();
        Ok(time.map_err(D::Error::custom)?.as_millisecond())
    }
}

/// A source of time. Implementations are shared between threads and must not block.
pub trait Clock: Send + Sync + 'static {
    /// The wall clock: milliseconds since the Unix epoch, UTC. May jump either way.
    fn wall_ms(&self) -> Millis;
    /// The boot clock: microseconds since some fixed moment. Never steps back, advances during
    /// suspend.
    fn boot_us(&self) -> i64;
    /// Whether the wall clock is known to be right: the kernel says that NTP or the like has set it
    /// lately.
    fn is_synchronised(&self) -> bool {
        false
    }
}

#[cfg(target_os = "linux")]
const BOOT_CLOCK: ClockId = ClockId::Boottime;
/// On macOS, this clock keeps running while the machine sleeps.
#[cfg(not(target_os = "linux"))]
const BOOT_CLOCK: ClockId = ClockId::Monotonic;

/// The machine's own clocks.
#[derive(Debug, Default, Clone, Copy)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn wall_ms(&self) -> Millis {
        let t = clock_gettime(ClockId::Realtime);
        t.tv_sec * 1_000 + t.tv_nsec / 1_000_000
    }

    fn boot_us(&self) -> i64 {
        let t = clock_gettime(BOOT_CLOCK);
        t.tv_sec * 1_000_000 + t.tv_nsec / 1_000
    }

    #[cfg(target_os = "linux")]
    fn is_synchronised(&self) -> bool {
        synchronisation::is_synchronised()
    }
}

/// Whether this may be a virtual machine, whose hypervisor can stop all of its clocks. Only x86 processors tell.
pub fn may_be_virtual_machine() -> bool {
    #[cfg(target_arch = "x86_64")]
    {
        const HYPERVISOR_PRESENT: u32 = 1 << 31;
        std::arch::x86_64::__cpuid(1).ecx & HYPERVISOR_PRESENT != 0
    }
    #[cfg(not(target_arch = "x86_64"))]
    true
}

thread_local! {
    static HELPER_CPU_TIME: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// CPU time of this thread, including the time that helper threads spent for it.
pub fn thread_cpu_time() -> Duration {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    HELPER_CPU_TIME.get()
        + Duration::new(
            time.tv_sec.unsigned_abs(),
            u32::try_from(time.tv_nsec).unwrap_or(0),
        )
}

/// Adds the CPU time that another thread spent for this one.
pub fn add_helper_cpu_time(time: Duration) {
    HELPER_CPU_TIME.set(HELPER_CPU_TIME.get() + time);
}

/// Clocks that advance only when a test moves them, so that tests need not sleep.
#[derive(Debug)]
pub struct ManualClock {
    wall_ms: AtomicI64,
    boot_us: AtomicI64,
    is_synchronised: AtomicBool,
}

impl ManualClock {
    /// Starts the wall clock at `wall_ms` and the boot clock at one hour. The wall clock counts as
    /// synchronised.
    pub fn at(wall_ms: Millis) -> Self {
        Self {
            wall_ms: AtomicI64::new(wall_ms),
            boot_us: AtomicI64::new(3_600_000_000),
            is_synchronised: AtomicBool::new(true),
        }
    }

    /// Advances both clocks by `ms`.
    pub fn advance(&self, ms: i64) {
        assert!(ms >= 0, "time does not go backwards");
        self.wall_ms.fetch_add(ms, Ordering::SeqCst);
        self.boot_us.fetch_add(ms * 1_000, Ordering::SeqCst);
    }

    /// Moves only the wall clock by `ms`, in either direction, as an operator or a broken NTP
    /// server does. So does NTP after the machine was paused for `ms`.
    pub fn jump_wall(&self, ms: i64) {
        self.wall_ms.fetch_add(ms, Ordering::SeqCst);
    }

    /// Sets whether the wall clock counts as synchronised.
    pub fn set_synchronised(&self, is_synchronised: bool) {
        self.is_synchronised
            .store(is_synchronised, Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn wall_ms(&self) -> Millis {
        self.wall_ms.load(Ordering::SeqCst)
    }

    fn boot_us(&self) -> i64 {
        self.boot_us.load(Ordering::SeqCst)
    }

    fn is_synchronised(&self) -> bool {
        self.is_synchronised.load(Ordering::SeqCst)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_match_those_of_javascript() {
        for (at, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (-1, "1969-12-31T23:59:59.999Z"),
            (951_782_400_007, "2000-02-29T00:00:00.007Z"),
            (1_795_232_909_498, "2026-11-21T03:48:29.498Z"),
            (Millis::MIN, "0000-01-01T00:00:00.000Z"),
        ] {
            assert_eq!(format_rfc3339(at), text);
        }
        assert!(format_rfc3339(Millis::MAX).starts_with("9999-12-30T"));
    }
}
