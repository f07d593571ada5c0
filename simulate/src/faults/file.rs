//! Reads a trace of faults: a table with the columns `start_s`, `end_s` and `node`, and perhaps `class`.

use std::collections::BTreeMap;

use thiserror::Error;

/// A node with a fault of these classes falls silent. With any other class it answers, and its tasks fail.
const SILENT_CLASSES: [&str; 4] = ["silent", "power supply", "motherboard", "cpu"];
/// Faults of one trace. Each restarts a large job twice.
const FAULTS_MAX: usize = 100_000;
/// The latest time in a trace: ten years. The queue is simulated for all of it.
const SECONDS_MAX: u64 = 10 * 365 * 86_400;

/// One fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) start_s: u64,
    /// When the node is back in service.
    pub(super) end_s: u64,
    /// Nodes are numbered from 0, in the order of their first row.
    pub(super) node: u32,
    pub(super) is_silent: bool,
}

/// The faults of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultTrace {
    /// In the order of their starts.
    pub(super) faults: Vec<Fault>,
    /// The number of different nodes that it names.
    pub nodes: u32,
}

/// Why a trace cannot be read.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum FaultTraceError {
    /// The first line that is no comment lacks a column.
    #[error("the heading has no column {0}: a trace of faults needs start_s, end_s and node")]
    Column(&'static str),
    /// A row is wrong.
    #[error("line {line}: {why}")]
    Row {
        /// From 1.
        line: usize,
        /// What is wrong.
        why: String,
    },
    /// It has no rows, or too many.
    #[error("a trace needs 1 to {FAULTS_MAX} faults")]
    Count,
}

impl FaultTrace {
    /// Columns are separated by tabs, commas or semicolons. Lines that begin with `#` are comments.
    ///
    /// # Errors
    /// See [`FaultTraceError`].
    pub fn read(text: &str) -> Result<Self, FaultTraceError> {
        let is_row =
            |line: &str| !line.trim_start_matches('"').starts_with('#') && line.contains(char::is_alphanumeric);
        let mut lines = (1..).zip(text.lines()).filter(|(_, line)| is_row(line));
        let (_, heading) = lines.next().ok_or(FaultTraceError::Count)?;
        let separator = ['\t', ';'].into_iter().find(|separator| heading.contains(*separator)).unwrap_or(',');
        let names = cells(heading, separator);
        let column = |name: &'static str| {
            names.iter().position(|it| it.eq_ignore_ascii_case(name)).ok_or(FaultTraceError::Column(name))
        };
        let [start, end, node] = [column("start_s")?, column("end_s")?, column("node")?];
        let class = column("class").ok();
        let mut numbers: BTreeMap<String, u32> = BTreeMap::new();
        let mut faults = Vec::new();
        for (line, row) in lines.take(FAULTS_MAX + 1) {
            let row = cells(row, separator);
            let cell = |at: usize| row.get(at).map_or("", String::as_str);
            let wrong = |why: String| FaultTraceError::Row { line, why };
            let start_s = seconds("start_s", cell(start)).map_err(wrong)?;
            let end_s = seconds("end_s", cell(end)).map_err(wrong)?;
            if end_s < start_s || cell(node).is_empty() {
                return Err(wrong("a fault needs a node, and cannot end before its start".to_owned()));
            }
            let next = numbers.len() as u32;
            let node = *numbers.entry(cell(node).to_owned()).or_insert(next);
            let is_silent = class.is_some_and(|at| SILENT_CLASSES.iter().any(|it| it.eq_ignore_ascii_case(cell(at))));
            faults.push(Fault { start_s, end_s, node, is_silent });
        }
        if !(1..=FAULTS_MAX).contains(&faults.len()) {
            return Err(FaultTraceError::Count);
        }
        faults.sort_by_key(|fault| fault.start_s);
        Ok(Self { faults, nodes: numbers.len() as u32 })
    }

    /// The number of faults.
    pub fn count(&self) -> usize {
        self.faults.len()
    }
}

/// A separator between quotes belongs to its cell.
fn cells(line: &str, separator: char) -> Vec<String> {
    let mut is_quoted = false;
    let is_end = |letter: char| {
        is_quoted ^= letter == '"';
        letter == separator && !is_quoted
    };
    line.split(is_end).map(|cell| cell.trim().trim_matches('"').to_owned()).collect()
}

fn seconds(column: &str, text: &str) -> Result<u64, String> {
    let seconds = text.parse::<f64>().ok().filter(|seconds| (0.0..=SECONDS_MAX as f64).contains(seconds));
    let why = || {
        format!(
            "{column} is {text:?}, and not a number of seconds from 0 to {SECONDS_MAX} since the beginning of the trace"
        )
    };
    seconds.map(|seconds| seconds as u64).ok_or_else(why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tabs_commas_quotes_and_the_order_of_columns_make_no_difference() {
        let plain =
            FaultTrace::read("# a comment\nstart_s\tend_s\tnode\tclass\n90\t99\ta\tGPU\n5\t7\tb\tPower Supply\n")
                .unwrap();
        let saved = "Node,\"note\",Start_s,end_s,class\r\na,\"x, y\",90.0,99,GPU\r\n,,,,\r\nb,,5,7,\"Power Supply\"";
        assert_eq!(FaultTrace::read(saved).unwrap(), plain);
        assert_eq!(plain.faults[0], Fault { start_s: 5, end_s: 7, node: 1, is_silent: true });
    }

    #[test]
    fn an_error_names_its_line_and_its_column() {
        let error = |text| FaultTrace::read(text).unwrap_err().to_string();
        assert!(error("start_s,node\n").starts_with("the heading has no column end_s"));
        assert!(error("start_s,end_s,node\n\n1,soon,a").starts_with("line 3: end_s is \"soon\""));
        assert!(error("start_s,end_s,node\n9,1,a").contains("cannot end before its start"));
        assert_eq!(error("start_s,end_s,node\n"), "a trace needs 1 to 100000 faults");
    }
}
