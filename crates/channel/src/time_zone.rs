//! The time zone of this process, as `date` sees it.
//!
//! May wait: it reads only the time zones of the system.

use std::path::PathBuf;
use std::sync::LazyLock;

use jiff::tz::TimeZone;

/// `TZ`, else the system's.
pub fn time_zone() -> TimeZone {
    static NAMED: LazyLock<Option<TimeZone>> = LazyLock::new(named);
    NAMED.clone().unwrap_or_else(TimeZone::system)
}

/// `TZ=Europe/Berlin`. The library's own database would first list every zone, which takes longer than most commands.
fn named() -> Option<TimeZone> {
    let value = std::env::var("TZ").ok()?;
    let name = value.strip_prefix(':').unwrap_or(&value);
    let directory = std::env::var_os("TZDIR").map_or_else(|| "/usr/share/zoneinfo".into(), PathBuf::from);
    let path = Some(directory.join(name)).filter(|path| path.is_file())?;
    TimeZone::tzif(name, &std::fs::read(path).ok()?).ok()
}
