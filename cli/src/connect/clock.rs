//! The time of this host, and how times are printed: in the zone of this process, as `2026-11-22T00:07:26`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::tz::TimeZone;
use muster_dialect::date::{self, TimeFormat};

/// Milliseconds since the epoch.
#[must_use]
pub(crate) fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

/// `TZ`, else the system's time zone.
#[must_use]
pub(crate) fn zone() -> TimeZone {
    muster_channel::time_zone()
}

/// How the user wants to see times.
#[must_use]
pub(crate) fn time_format() -> TimeFormat {
    TimeFormat::from_variable(std::env::var("SLURM_TIME_FORMAT").ok().as_deref())
}

/// Milliseconds since the epoch as Slurm prints an instant.
#[must_use]
pub(crate) fn local(ms: u64) -> String {
    date::iso(i64::try_from(ms / 1000).unwrap_or(i64::MAX), &zone())
}

/// `--iterate`: repeats `once` after each interval while it succeeds. Returns the last exit code.
pub(crate) async fn repeat(every_s: Option<u64>, mut once: impl AsyncFnMut() -> u8) -> u8 {
    loop {
        let code = once().await;
        let Some(seconds) = every_s.filter(|_| code == 0) else { return code };
        tokio::time::sleep(Duration::from_secs(seconds)).await;
    }
}
