//! The records of `sacct -P`. Names, comments and paths may contain `|` and line ends, so the delimiter is a random word,
//! and a record ends with the line that has its last field.

use std::io::{BufRead, Read};

/// One record, bytes. The longest field is the submit line, which Linux limits to a few MiB.
const RECORD_BYTES_MAX: usize = 16 << 20;

macro_rules! fields {
    ($($name:ident)*) => {
        /// A field of sacct, by its name there.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[expect(clippy::upper_case_acronyms, reason = "Slurm's names")]
        pub(super) enum Field { $($name,)* }
        const NAMES: &[&str] = &[$(stringify!($name),)*];
    };
}

// The first two show the delimiter in the heading. The last one is a number.
fields! {
    JobIDRaw DBIndex JobID JobName User UID Group GID Account QOS WCKey Partition Reservation Constraints Comment
    AdminComment WorkDir SubmitLine State ExitCode DerivedExitCode Submit Eligible Start Suspended Timelimit Priority Flags
    NodeList AllocTRES ReqTRES NTasks Layout UserCPU SystemCPU
    TRESUsageInTot TRESUsageInMax TRESUsageInMaxNode TRESUsageInMaxTask TRESUsageInMin TRESUsageInMinNode TRESUsageInMinTask
    TRESUsageOutTot TRESUsageOutMax TRESUsageOutMaxNode TRESUsageOutMaxTask End
}

/// The value of `--format`.
pub(super) fn format() -> String {
    NAMES.join(",")
}

/// A job or a step.
pub(super) struct Record {
    text: String,
    /// Where each field begins and ends.
    fields: Vec<(usize, usize)>,
}

impl Record {
    pub(super) fn get(&self, field: Field) -> &str {
        let (start, end) = self.fields[field as usize];
        &self.text[start..end]
    }

    /// 0: it is empty, or a word such as `Unknown`.
    pub(super) fn number<T: std::str::FromStr + Default>(&self, field: Field) -> T {
        self.get(field).parse().unwrap_or_default()
    }

    /// The first field that should have a number or a word such as `Unknown`, and has neither.
    fn unreadable(&self) -> Option<Field> {
        use Field::{Eligible, End, GID, NTasks, Priority, Start, Submit, UID};
        let is_readable = |text: &str| text.parse::<u64>().is_ok() || text.bytes().all(|it| it.is_ascii_alphabetic());
        [UID, GID, Submit, Eligible, Start, End, Priority, NTasks].into_iter().find(|it| !is_readable(self.get(*it)))
    }

    pub(super) fn is_step(&self) -> bool {
        self.get(Field::JobIDRaw).contains('.')
    }

    /// The line that sacct printed before all records.
    pub(super) fn heading(&self) -> String {
        NAMES.join(&self.text[self.fields[0].1..self.fields[1].0]) + "\n"
    }

    /// As sacct printed it.
    pub(super) fn text(&self) -> &str {
        &self.text
    }
}

/// Reads one record at a time.
pub(super) struct Records<'a> {
    input: &'a mut dyn BufRead,
    /// Empty: the heading was not read yet.
    delimiter: String,
    /// The heading ended with CR LF, as all lines do that come through a terminal.
    has_returns: bool,
    count: u64,
}

impl<'a> Records<'a> {
    pub(super) fn new(input: &'a mut dyn BufRead) -> Self {
        Self { input, delimiter: String::new(), has_returns: false, count: 0 }
    }

    /// `None`: there are no more.
    pub(super) fn next(&mut self) -> Result<Option<Record>, String> {
        if self.delimiter.is_empty() && !self.read_heading()? {
            return Ok(None);
        }
        let (mut text, mut delimiters) = (String::new(), 0);
        while delimiters + 1 < NAMES.len() {
            let line = self.line(RECORD_BYTES_MAX.saturating_sub(text.len()))?;
            if line.is_empty() && text.is_empty() {
                return Ok(None);
            }
            if !line.ends_with('\n') {
                return Err(format!("record {} of sacct is cut off, or too long", self.count + 1));
            }
            delimiters += line.matches(&self.delimiter).count();
            text += &line;
        }
        let ends = text.match_indices(&self.delimiter).map(|(at, _)| at).chain([text.len() - 1]);
        let field = |start: &mut usize, end| Some((std::mem::replace(start, end + self.delimiter.len()), end));
        let record = Record { fields: ends.scan(0, field).collect(), text };
        self.count += 1;
        match () {
            () if record.fields.len() != NAMES.len() => {
                Err(format!("record {} of sacct has too many fields", self.count))
            }
            () if record.get(Field::DBIndex).is_empty() && !record.is_step() => {
                Err("these are Muster's commands: name Slurm's with --via or --bin".to_owned())
            }
            () => match record.unreadable() {
                Some(field) => Err(format!(
                    "record {} of sacct: {field:?} is {:?}, which is no number",
                    self.count,
                    record.get(field)
                )),
                None => Ok(Some(record)),
            },
        }
    }

    /// `false`: the input is empty.
    fn read_heading(&mut self) -> Result<bool, String> {
        let heading = self.line(RECORD_BYTES_MAX)?;
        self.has_returns = heading.ends_with("\r\n");
        let delimiter = heading.strip_prefix(NAMES[0]).and_then(|rest| rest.split_once(NAMES[1]));
        match delimiter.map(|(delimiter, _)| delimiter).filter(|it| !it.is_empty()) {
            Some(delimiter) if heading.split(delimiter).count() == NAMES.len() => self.delimiter = delimiter.to_owned(),
            _ if heading.is_empty() => return Ok(false),
            _ => return Err("the output of sacct does not begin with the heading that was asked for".to_owned()),
        }
        Ok(true)
    }

    fn line(&mut self, bytes_max: usize) -> Result<String, String> {
        let mut line = Vec::new();
        (&mut *self.input).take(bytes_max as u64).read_until(b'\n', &mut line).map_err(|why| why.to_string())?;
        if self.has_returns && line.ends_with(b"\r\n") {
            line.remove(line.len() - 2);
        }
        Ok(String::from_utf8_lossy(&line).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(records: &str) -> Result<Vec<String>, String> {
        let text = format!("{}\n{records}", NAMES.join("@x@"));
        let mut input = text.as_bytes();
        let mut records = Records::new(&mut input);
        std::iter::from_fn(|| records.next().transpose()).map(|it| Ok(it?.get(Field::JobName).to_owned())).collect()
    }

    #[test]
    fn a_terminal_changes_no_number_and_a_date_is_none() {
        let end_of = |end: &str| {
            let text = format!("{}\r\n1@x@7{}{end}\r\n", NAMES.join("@x@"), "@x@".repeat(NAMES.len() - 2));
            Records::new(&mut text.as_bytes()).next().map(|record| record.map(|it| it.number::<u64>(Field::End)))
        };
        assert_eq!(end_of("1700000000"), Ok(Some(1_700_000_000)));
        assert!(end_of("2024-03-30T22:40:00").is_err_and(|why| why.contains("End is \"2024")));
    }

    #[test]
    fn a_name_cannot_forge_a_record_and_damaged_input_is_refused() {
        let record = |index: &str, name: &str| format!("1@x@{index}@x@1@x@{name}{}9\n", "@x@".repeat(NAMES.len() - 4));
        let forged = format!("a\n{}", record("7", "b").replace("@x@", "|"));
        assert_eq!(names(&(record("7", &forged) + &record("8", "c"))), Ok(vec![forged, "c".to_owned()]));
        assert!(names(record("7", "a").trim_end()).is_err_and(|why| why.contains("cut off")));
        assert!(names(&record("7", "a@x@b")).is_err_and(|why| why.contains("too many fields")));
        assert!(names(&record("", "a")).is_err_and(|why| why.contains("Muster's commands")));
    }
}
