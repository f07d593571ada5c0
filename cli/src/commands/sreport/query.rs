//! The query of sreport: which report, of which time, in which unit.

use muster_dialect::date;
use muster_proto::wire::ReportUsage;

use super::conditions::Conditions;
use super::kind::ReportKind;
use super::units::Units;
use crate::connect::zone;
use crate::listing::{Options, QueryError, words};

const HOUR_S: u64 = 3_600;

/// See the module.
pub(super) struct ReportQuery {
    pub(super) kind: ReportKind,
    pub(super) conditions: Conditions,
    /// Whole hours, seconds since the epoch.
    pub(super) start_s: u64,
    pub(super) end_s: u64,
    /// The usage before this time comes from the sums, and the rest from the records of jobs.
    pub(super) jobs_from_s: u64,
    pub(super) units: Units,
    /// `-T`; empty: CPUs.
    pub(super) tres: Vec<String>,
    /// Lines for the user about words that mean nothing. The report follows, and the exit code is 1.
    pub(super) complaints: Vec<String>,
}

impl ReportQuery {
    pub(super) fn read(options: Options<'_>, now_ms: u64) -> Result<Self, QueryError> {
        let (kind, rest) = ReportKind::read(&options.parsed.operands)?;
        let mut conditions = Conditions::read(kind, rest)?;
        if let Some(clusters) = options.text("cluster", "SREPORT_CLUSTER") {
            conditions.clusters.extend(words(clusters));
        }
        conditions.is_of_all_clusters |= options.parsed.has("all_clusters");
        let now = i64::try_from(now_ms / 1_000).unwrap_or(i64::MAX);
        // By default yesterday.
        let today = seconds("00:00", now)?;
        let at = |text: Option<&str>, default| text.map_or(Ok(default), |text| seconds(text, now));
        let (start, end) =
            (at(conditions.start.as_deref(), seconds("00:00", today - 1)?)?, at(conditions.end.as_deref(), today)?);
        let hour = |at| u64::try_from(date::hour_start(at, &zone())).unwrap_or(0);
        let (start_s, end_s) = (hour(start), hour(end).max(hour(start) + HOUR_S));
        let jobs_from_s = match kind.is_of_sizes() {
            true if conditions.needs_jobs() => start_s,
            true => hour(now).clamp(start_s, end_s),
            false => end_s,
        };
        let units = Units::read(options.text("time", ""))?;
        Ok(Self {
            kind,
            start_s,
            end_s,
            jobs_from_s,
            units: if conditions.counts_jobs { Units::JOBS } else { units },
            tres: options.words("tres", "SREPORT_TRES"),
            complaints: std::mem::take(&mut conditions.unknown),
            conditions,
        })
    }

    pub(super) fn question(&self) -> ReportUsage {
        use ReportKind::{AccountsByQos, JobSizesByAccountAndWckey, JobSizesByWckey, UsersByWckey, WckeysByUser};
        let is_of_keys = matches!(self.kind, UsersByWckey | WckeysByUser | JobSizesByWckey | JobSizesByAccountAndWckey);
        ReportUsage {
            start_s: self.start_s,
            end_s: self.jobs_from_s,
            by_wckey: is_of_keys || !self.conditions.wckeys.is_empty(),
            by_size: self.kind.is_of_sizes(),
            by_qos: self.kind == AccountsByQos || !self.conditions.qos.is_empty(),
        }
    }
}

fn seconds(text: &str, now: i64) -> Result<i64, QueryError> {
    date::parse_period(text, now, &zone())
        .map_err(|_| QueryError::Bare(format!("Invalid time specification (pos=0): {text}")))
}
