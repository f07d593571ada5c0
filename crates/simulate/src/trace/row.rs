//! One row of `sacct -P`, and the job in it. Each value is understood, or a warning names it.

use jiff::tz::TimeZone;
use muster_dialect::text::{NOT_TEXT, has_bad_byte};
use muster_dialect::time;
use muster_model::resources::UNLIMITED;

use super::{TraceError, TraceJob, date, resources};
use crate::sheet::{DecimalMark, cells, is_same_name};
use crate::warnings::Warnings;

pub(super) const ELAPSED: [&str; 2] = ["ElapsedRaw", "Elapsed"];
pub(super) const CPUS: [&str; 5] = ["AllocCPUS", "NCPUS", "AllocTRES", "ReqCPUS", "ReqTRES"];
/// Columns that users fill, so they can contain the delimiter.
const FREE_TEXTS: [&str; 6] = ["JobName", "Comment", "AdminComment", "Constraints", "WorkDir", "SubmitLine"];
/// Columns with names, by which jobs are told apart or get their resources.
const NAMES: [&str; 8] = ["Cluster", "Partition", "Account", "User", "QOS", "Licenses", "ReqTRES", "AllocTRES"];
/// Columns that have changed the waits on the real cluster. Only old versions of Slurm have the last two.
const NOT_SIMULATED: [&str; 5] = ["Constraints", "Reservation", "SegmentSize", "ReqGRES", "AllocGRES"];
/// Seconds by which a job that is killed at its limit can outlast it: the period of the check, and `KillWait`.
const OVERRUN_S: u32 = 300;

/// The heading.
pub(super) struct Columns<'l> {
    /// The names, with only their letters and digits.
    names: Vec<String>,
    delimiter: &'l str,
}

/// A value that is not empty, with the name of its column.
#[derive(Clone, Copy)]
pub(super) struct Cell<'l> {
    pub(super) column: &'static str,
    pub(super) text: &'l str,
}

/// See the module.
pub(super) struct Row<'r, 'l> {
    pub(super) columns: &'r Columns<'l>,
    /// From 1.
    pub(super) line: usize,
    pub(super) cells: Vec<&'l str>,
    pub(super) warnings: &'r mut Warnings,
}

impl<'l> Columns<'l> {
    pub(super) fn new(heading: &'l str) -> Result<Self, TraceError> {
        // `--delimiter` may have several characters. A longer gap between two names has an empty column in it.
        let gaps = heading.split(|letter: char| letter.is_alphanumeric() || letter == '_');
        let gaps = gaps.map(|gap| gap.trim_matches([' ', '"', '\r'])).filter(|gap| !gap.is_empty());
        let delimiter = gaps.min_by_key(|gap| gap.len()).ok_or(TraceError::NoDelimiter)?;
        let bare = |name: &str| name.replace(|letter: char| !letter.is_alphanumeric(), "");
        Ok(Self { names: cells(heading, delimiter).into_iter().map(bare).collect(), delimiter })
    }

    pub(super) fn need(&self, names: &[&'static str]) -> Result<(), TraceError> {
        if names.iter().any(|name| self.position(name).is_some()) { Ok(()) } else { Err(TraceError::Column(names[0])) }
    }

    /// One cell for each column. Delimiters in a text belong to it, if no other column could have them.
    pub(super) fn split<'t>(&self, line: usize, text: &'t str) -> Result<Vec<&'t str>, TraceError> {
        let mut cells = cells(text, self.delimiter);
        let (found, expected, delimiter) = (cells.len(), self.names.len(), self.delimiter);
        if found == expected {
            return Ok(cells);
        }
        match FREE_TEXTS.iter().filter_map(|name| self.position(name)).collect::<Vec<_>>()[..] {
            [at] if found > expected && delimiter != "," => {
                cells.drain(at..at + found - expected);
                Ok(cells)
            }
            _ => Err(TraceError::Line(
                line,
                format!(
                    "{found} fields for {expected} columns: a value has a line end, or the delimiter {delimiter:?}"
                ),
            )),
        }
    }

    /// Two names that differ only in bytes that were no text would count as one.
    pub(super) fn check_names(&self, line: usize, cells: &[&str]) -> Result<(), TraceError> {
        for column in NAMES {
            if self.first(cells, &[column]).is_some_and(|cell| has_bad_byte(cell.text)) {
                return Err(TraceError::Line(line, format!("{column} {NOT_TEXT}")));
            }
        }
        Ok(())
    }

    /// The value of the first of these columns that has one.
    pub(super) fn first<'t>(&self, cells: &[&'t str], names: &[&'static str]) -> Option<Cell<'t>> {
        let cell = |column: &&'static str| Some(Cell { column, text: cells.get(self.position(column)?)? });
        names.iter().filter_map(cell).find(|cell| !cell.text.is_empty())
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|column| column.eq_ignore_ascii_case(name))
    }
}

impl<'l> Row<'_, 'l> {
    /// `None`: the job never ran, or a warning says why it is left out.
    pub(super) fn job(&mut self, zone: &TimeZone) -> Option<TraceJob> {
        let run_s = self.run_s().filter(|seconds| *seconds > 0)?;
        let mut job = TraceJob { run_s, submit_s: self.submit_s(zone)?, ..TraceJob::default() };
        resources::read(self, &mut job);
        if job.cpus == 0 {
            let cell = self.required(&CPUS);
            self.warn(cell, "gives no number of CPUs, so the job is left out");
            return None;
        }
        self.read_limit(&mut job);
        job.partition = self.name("Partition");
        // Accounting knows these names only in lower case.
        job.account = self.name("Account").to_lowercase();
        job.user = self.name("User").to_lowercase();
        job.qos = self.name("QOS").to_lowercase();
        for column in NOT_SIMULATED {
            if let Some(cell) = self.first(&[column]).filter(|cell| cell.text != "0") {
                self.warn(cell, "is not simulated");
            }
        }
        Some(job)
    }

    pub(super) fn first(&self, names: &[&'static str]) -> Option<Cell<'l>> {
        self.columns.first(&self.cells, names)
    }

    /// Empty if the trace lacks the column.
    pub(super) fn text(&self, column: &'static str) -> &'l str {
        self.first(&[column]).map_or("", |cell| cell.text)
    }

    pub(super) fn warn(&mut self, cell: Cell, why: &str) {
        self.warnings.add(self.line, cell.column, cell.text, why);
    }

    /// A number without a unit, also as a spreadsheet prints it.
    pub(super) fn number(&mut self, cell: Cell) -> Option<f64> {
        let mark = DecimalMark::usual_with(self.columns.delimiter);
        let number = mark.read(cell.text)?;
        if number.is_ambiguous {
            self.warn(cell, mark.doubt());
        }
        Some(number.value)
    }

    /// As [`Row::first`], but an empty cell if none of the columns has a value.
    fn required(&self, names: &[&'static str]) -> Cell<'l> {
        let column = names.iter().find(|name| self.columns.position(name).is_some()).unwrap_or(&names[0]);
        self.first(names).unwrap_or(Cell { column, text: "" })
    }

    fn run_s(&mut self) -> Option<u32> {
        let cell = self.required(&ELAPSED);
        let seconds = self.duration_s(cell, 1).filter(|seconds| *seconds != UNLIMITED);
        if seconds.is_none() {
            self.warn(cell, "is not a duration, so the job is left out");
        }
        seconds
    }

    /// Until it was eligible, the job was held, or waited for other jobs or for its begin time.
    fn submit_s(&mut self, zone: &TimeZone) -> Option<u64> {
        let is_set = |cell: &Cell| !["Unknown", "None"].iter().any(|word| is_same_name(word, cell.text));
        if let Some(eligible) = self.first(&["Eligible"]).filter(is_set)
            && let Some(seconds) = self.date_s(eligible, zone, "Submit is used")
        {
            return Some(seconds);
        }
        self.date_s(self.required(&["Submit"]), zone, "the job is left out")
    }

    fn date_s(&mut self, cell: Cell, zone: &TimeZone, otherwise: &str) -> Option<u64> {
        let Some(moment) = date::read(cell.text, zone) else {
            let why =
                format!("is not a date such as 2026-12-31T23:59:00, so {otherwise}: use SLURM_TIME_FORMAT=standard");
            self.warn(cell, &why);
            return None;
        };
        if !moment.has_time_of_day {
            self.warn(cell, "has no time of day, so the job comes at midnight");
        }
        Some(moment.seconds)
    }

    fn read_limit(&mut self, job: &mut TraceJob) {
        for column in ["TimelimitRaw", "Timelimit"] {
            let Some(cell) = self.first(&[column]) else { continue };
            if is_same_name(cell.text, "Partition_Limit") {
                job.has_partition_limit = true;
                return;
            }
            let Some(seconds) = self.duration_s(cell, 60) else {
                self.warn(cell, resources::UNREADABLE);
                continue;
            };
            // As in `--time`, 0 asks for no limit.
            let limit_s = if seconds == 0 { UNLIMITED } else { seconds };
            if job.run_s > limit_s.saturating_add(OVERRUN_S) {
                self.warn(cell, "is shorter than the run time, so the job ends at this limit");
            }
            job.limit_s = Some(limit_s);
            return;
        }
    }

    /// A number of units, or `[days-]hours:minutes:seconds`, or [`UNLIMITED`].
    fn duration_s(&mut self, cell: Cell, unit_s: u32) -> Option<u32> {
        let Some(number) = self.number(cell) else {
            let seconds = time::parse_seconds(cell.text).ok()?;
            return seconds.map_or(Some(UNLIMITED), |seconds| u32::try_from(seconds).ok());
        };
        // A spreadsheet turns 02:00:00 into 0.0833, a part of a day.
        if number.fract() != 0.0 && !cell.column.ends_with("Raw") {
            return None;
        }
        Some((number * f64::from(unit_s)).ceil() as u32)
    }

    fn name(&mut self, column: &'static str) -> String {
        let Some(cell) = self.first(&[column]) else { return String::new() };
        if cell.text.starts_with('#') {
            self.warn(cell, "is an error value of a spreadsheet, and is ignored");
            return String::new();
        }
        if cell.text.ends_with('+') {
            self.warn(cell, "seems to be cut off, so different names may count as one: use sacct -P");
        }
        cell.text.replace(char::is_control, "?")
    }
}
