//! Reads a trace of faults: a table with the columns `start_s`, `end_s` and `node`, and perhaps `class`.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::hostlist;
use muster_dialect::text::{NOT_TEXT, has_bad_byte};
use thiserror::Error;

use crate::sheet::{DecimalMark, cells, has_values, is_same_name};
use crate::warnings::Warnings;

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
    /// The values that may have been misread.
    pub warnings: Vec<String>,
}

/// Why a trace cannot be read.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum FaultTraceError {
    /// The first line that is no comment lacks a column.
    #[error("the heading has no column {0}: the first line that is no comment must name start_s, end_s and node")]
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
    /// A row with a host list is one fault for each of its nodes.
    ///
    /// # Errors
    /// See [`FaultTraceError`].
    pub fn read(text: &str) -> Result<Self, FaultTraceError> {
        let mut lines = (1..).zip(text.lines()).filter(|(_, line)| has_values(line));
        let (_, heading) = lines.find(|(_, line)| !begins_as_comment(line)).ok_or(FaultTraceError::Count)?;
        let mut reader = Reader::new(heading)?;
        reader.find_decimal_mark(lines.clone().map(|(_, row)| row));
        for (line, row) in lines {
            reader.read_line(line, row).map_err(|why| FaultTraceError::Row { line, why })?;
            if reader.faults.len() > FAULTS_MAX {
                return Err(FaultTraceError::Count);
            }
        }
        let Reader { mut faults, numbers, warnings, .. } = reader;
        if faults.is_empty() {
            return Err(FaultTraceError::Count);
        }
        faults.sort_by_key(|fault| fault.start_s);
        Ok(Self { faults, nodes: numbers.len() as u32, warnings: warnings.messages() })
    }

    /// The number of faults.
    pub fn count(&self) -> usize {
        self.faults.len()
    }
}

/// The positions of the columns, and what the rows have given so far.
struct Reader {
    separator: &'static str,
    columns: usize,
    start: usize,
    end: usize,
    node: usize,
    class: Option<usize>,
    /// `None`: the numbers of the file do not prove one.
    decimal_mark: Option<DecimalMark>,
    /// The number of each node, by its name in lower case.
    numbers: BTreeMap<String, u32>,
    faults: Vec<Fault>,
    warnings: Warnings,
}

impl Reader {
    fn new(heading: &str) -> Result<Self, FaultTraceError> {
        let separator = ["\t", ";"].into_iter().find(|separator| heading.contains(separator)).unwrap_or(",");
        let names = cells(heading, separator);
        let column = |name: &'static str| {
            names.iter().position(|it| is_same_name(it, name)).ok_or(FaultTraceError::Column(name))
        };
        Ok(Self {
            separator,
            columns: names.len(),
            start: column("start_s")?,
            end: column("end_s")?,
            node: column("node")?,
            class: column("class").ok(),
            decimal_mark: None,
            numbers: BTreeMap::new(),
            faults: Vec::new(),
            warnings: Warnings::default(),
        })
    }

    fn find_decimal_mark<'l>(&mut self, lines: impl Iterator<Item = &'l str>) {
        let mut shown = BTreeSet::new();
        for line in lines.filter(|line| !begins_as_comment(line)) {
            let row = cells(line, self.separator);
            shown.extend([self.start, self.end].into_iter().filter_map(|at| DecimalMark::shown_by(row.get(at)?)));
        }
        if shown.len() == 1 {
            self.decimal_mark = shown.pop_first();
        }
    }

    fn read_line(&mut self, line: usize, text: &str) -> Result<(), String> {
        let row = cells(text, self.separator);
        let cell = |at: usize| row.get(at).copied().unwrap_or_default();
        if begins_as_comment(text) {
            // The first column may have the number of a ticket, such as #12, or a spreadsheet's error, such as #N/A.
            if [self.start, self.end].into_iter().any(|at| DecimalMark::Point.read(cell(at)).is_some()) {
                self.warnings.add(line, "the row", text, "begins with #, so it is left out as a comment");
            }
            return Ok(());
        }
        if let Some(extra) = row.iter().skip(self.columns).find(|cell| !cell.is_empty()) {
            let why = "has no column: put quotes around a value that contains the separator";
            self.warnings.add(line, "the cell", extra, why);
        }
        let start_s = self.seconds(line, "start_s", cell(self.start))?;
        let end_s = self.seconds(line, "end_s", cell(self.end))?;
        let names = self.node_names(line, cell(self.node))?;
        if end_s < start_s || names.is_empty() {
            return Err("a fault needs a node, and cannot end before its start".to_owned());
        }
        let class = checked_name("class", self.class.map_or("", cell))?;
        let is_silent = SILENT_CLASSES.iter().any(|silent| is_same_name(silent, class));
        for name in names {
            let next = self.numbers.len() as u32;
            let node = *self.numbers.entry(name.to_lowercase()).or_insert(next);
            self.faults.push(Fault { start_s, end_s, node, is_silent });
        }
        Ok(())
    }

    fn seconds(&mut self, line: usize, column: &'static str, text: &str) -> Result<u64, String> {
        let mark = self.decimal_mark.unwrap_or(DecimalMark::usual_with(self.separator));
        let Some(number) = mark.read(text).filter(|number| number.value <= SECONDS_MAX as f64) else {
            return Err(format!(
                "{column} is {text:?}, and not a number of seconds from 0 to {SECONDS_MAX} since the beginning of the trace"
            ));
        };
        if number.is_ambiguous && self.decimal_mark.is_none() {
            self.warnings.add(line, column, text, mark.doubt());
        }
        Ok(number.value as u64)
    }

    fn node_names(&mut self, line: usize, text: &str) -> Result<Vec<String>, String> {
        let text = checked_name("node", text)?;
        if text.is_empty() || text.contains(['[', ',']) {
            return hostlist::parse(text).map_err(|why| format!("node is {text:?}, which is no host list: {why}"));
        }
        // "server 12" is one node, and "n1 n2" are two. Only the user knows which is meant.
        if text.contains([' ', ';', '|', '+', '/', '*', ']']) {
            self.warnings.add(line, "node", text, "counts as one node: write several as n[1-2] or n1,n2");
        }
        Ok(vec![text.to_owned()])
    }
}

fn begins_as_comment(line: &str) -> bool {
    line.trim_start_matches([' ', '"']).starts_with('#')
}

fn checked_name<'t>(column: &str, text: &'t str) -> Result<&'t str, String> {
    if has_bad_byte(text) {
        return Err(format!("{column} {NOT_TEXT}"));
    }
    if text.starts_with('#') {
        return Err(format!("{column} is {text:?}, which is an error value of a spreadsheet"));
    }
    Ok(text)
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
        assert!(error("start_s,end_s,node\n1,2,\u{fffd}").starts_with("line 2: node has a byte that is not UTF-8"));
        assert!(error("start_s,end_s,node\n9,1,a").contains("cannot end before its start"));
        assert_eq!(error("start_s,end_s,node\n"), "a trace needs 1 to 100000 faults");
    }

    fn trace_of(rows: &str) -> FaultTrace {
        FaultTrace::read(&format!("start_s;end_s;node;class\n{rows}")).unwrap()
    }

    #[test]
    fn a_host_list_is_a_fault_of_each_of_its_nodes() {
        let single = trace_of("1;2;n1\n1;2;n2\n1;2;n4\n");
        for list in ["n[1-2,4]", "n1,n2,n4", "\"n[1-2], n4\""] {
            assert_eq!(trace_of(&format!("1;2;{list}")), single, "{list}");
        }
        assert_eq!(trace_of("1;2;n[1-8]\n5;6;N8").nodes, 8);
        let error = |row| FaultTrace::read(&format!("start_s,end_s,node\n{row}")).unwrap_err().to_string();
        assert_eq!(error("1,2,n[1,3]"), "line 2: node is \"n[1\", which is no host list: No closing bracket");
        assert_eq!(error("1,2,n[1-60000]\n3,4,n[1-60000]"), "a trace needs 1 to 100000 faults");
    }

    #[test]
    fn an_error_value_of_a_spreadsheet_is_no_comment_and_no_name() {
        for value in ["#DIV/0!", "#N/A", "#####"] {
            for row in [format!("1,{value},a,"), format!("1,2,{value},"), format!("1,2,a,{value}")] {
                let error = FaultTrace::read(&format!("start_s,end_s,node,class\n1,2,a,\n{row}")).unwrap_err();
                assert!(error.to_string().starts_with("line 3: ") && error.to_string().contains(value), "{error}");
            }
            assert!(trace_of(&format!("1;2;a\n{value};2;a")).warnings[0].ends_with("left out as a comment"));
        }
        assert_eq!(trace_of("#####\n# Note!; x\n#TODO; x\n1;2;a"), trace_of("1;2;a"));
    }

    #[test]
    fn other_numbers_of_the_file_tell_what_a_point_means() {
        let times = |trace: &FaultTrace| (trace.faults[0].start_s, trace.faults[0].end_s, trace.warnings.len());
        assert_eq!(times(&trace_of("1.200;4.800;a")), (1_200, 4_800, 2));
        assert_eq!(times(&trace_of("1.200;4.800,5;a")), (1_200, 4_800, 0));
        assert_eq!(times(&trace_of("1.200;4800.125;a")), (1, 4_800, 0));
        assert_eq!(times(&FaultTrace::read("start_s,end_s,node\n1.200,\"4,800\",a").unwrap()), (1, 4_800, 2));
    }

    #[test]
    fn a_row_that_may_be_misread_is_named() {
        let text = "sep=,\nticket,Start s,End s,node\n#7,1,2,a\n8,1,2,n1 n2\n9,1,2,n1,n2\n10,1,2,n3,n4\n";
        let expected = [
            "line 3: the row \"#7,1,2,a\" begins with #, so it is left out as a comment",
            "line 4: node \"n1 n2\" counts as one node: write several as n[1-2] or n1,n2",
            "line 5 (and 1 more): the cell \"n2\" has no column: put quotes around a value that contains the separator",
        ];
        assert_eq!(FaultTrace::read(text).unwrap().warnings, expected);
    }
}
