//! Prints what tasks write: to this command's own streams or to files, with labels where the user wants them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};

use muster_dialect::label::Label;

use super::streams::OutputFiles;

/// An unfinished line without a label is printed when it is this long, bytes, as in Slurm. It may be a progress bar.
const UNFINISHED_BYTES_MAX: usize = 1_024;

/// Where output goes, and what is not printed yet.
pub(crate) struct Printer {
    opened: OutputFiles,
    /// Width of the task numbers; `None`: no labels.
    label: Option<usize>,
    /// Chunks are printed as they come, each as a line.
    unbuffered: bool,
    /// A terminal shows its first task only.
    only: Option<u32>,
    /// Unfinished lines, by task and stream.
    open: BTreeMap<(u32, bool), Vec<u8>>,
}

impl Printer {
    pub(crate) fn new(opened: OutputFiles, label: Option<usize>, unbuffered: bool, only: Option<u32>) -> Self {
        Self { opened, label, unbuffered, only, open: BTreeMap::new() }
    }

    /// Writes output of a task.
    ///
    /// # Errors
    /// No process reads it any more.
    pub(crate) fn write(&mut self, task: u32, stderr: bool, data: &[u8]) -> io::Result<()> {
        if self.only.is_some_and(|only| only != task) {
            return Ok(());
        }
        let Some(width) = self.label else { return self.write_plain(task, stderr, data) };
        let mut line = self.open.remove(&(task, stderr)).unwrap_or_default();
        let out = Label { task, width }.lines(&mut line, data, self.unbuffered);
        if !line.is_empty() {
            self.open.insert((task, stderr), line);
        }
        self.put(stderr, &out)
    }

    /// Holds back an unfinished line, so that the lines of several tasks do not mix.
    fn write_plain(&mut self, task: u32, stderr: bool, data: &[u8]) -> io::Result<()> {
        if self.unbuffered || self.only.is_some() {
            return self.put(stderr, data);
        }
        let mut text = self.open.remove(&(task, stderr)).unwrap_or_default();
        text.extend_from_slice(data);
        let unfinished = text.iter().rev().take(UNFINISHED_BYTES_MAX).take_while(|byte| **byte != b'\n').count();
        if (1..UNFINISHED_BYTES_MAX).contains(&unfinished) {
            self.open.insert((task, stderr), text.split_off(text.len() - unfinished));
        }
        self.put(stderr, &text)
    }

    /// A line of the supervisor, on standard error, labelled as its node's first task.
    pub(crate) fn notice(&mut self, task: u32, text: &str) {
        let mut out = Vec::new();
        for line in text.lines() {
            match self.label {
                Some(width) => Label { task, width }.write(&mut out, line.as_bytes()),
                None => out.extend_from_slice(format!("{line}\n").as_bytes()),
            }
        }
        let _closed = self.put(true, &out);
    }

    /// A task writes no more: what it left unfinished is a line.
    pub(crate) fn finish(&mut self, task: u32) {
        for stderr in [false, true] {
            let Some(mut out) = self.open.remove(&(task, stderr)) else { continue };
            if let Some(width) = self.label {
                let line = std::mem::take(&mut out);
                Label { task, width }.write(&mut out, &line);
            }
            let _closed = self.put(stderr, &out);
        }
    }

    /// Everything that is left.
    pub(crate) fn finish_all(&mut self) {
        let tasks: Vec<u32> = self.open.keys().map(|(task, _)| *task).collect();
        tasks.into_iter().for_each(|task| self.finish(task));
    }

    fn put(&mut self, stderr: bool, data: &[u8]) -> io::Result<()> {
        if data.is_empty() {
            return Ok(());
        }
        let file: Option<&mut File> = if stderr { self.opened.error.as_mut() } else { self.opened.output.as_mut() };
        match file {
            Some(file) => file.write_all(data),
            None if stderr => io::stderr().lock().write_all(data),
            None => {
                let mut stdout = io::stdout().lock();
                stdout.write_all(data)?;
                stdout.flush()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Seek};

    fn printed(label: Option<usize>, unbuffered: bool, work: impl FnOnce(&mut Printer)) -> String {
        let file = tempfile::tempfile().expect("a file");
        let opened = OutputFiles { output: Some(file.try_clone().expect("a copy")), error: None };
        let mut printer = Printer::new(opened, label, unbuffered, None);
        work(&mut printer);
        let mut file = file;
        file.rewind().expect("a file can");
        let mut text = String::new();
        file.read_to_string(&mut text).expect("text");
        text
    }

    #[test]
    fn labels_wait_for_whole_lines() {
        let text = printed(Some(2), false, |printer| {
            printer.write(1, false, b"ab").expect("open");
            printer.write(0, false, b"x\ny\n").expect("open");
            printer.write(1, false, b"c\nrest").expect("open");
            printer.finish(1);
        });
        assert_eq!(text, " 0: x\n 0: y\n 1: abc\n 1: rest\n");
    }

    #[test]
    fn unbuffered_chunks_are_lines_of_their_own() {
        let text = printed(Some(1), true, |printer| {
            printer.write(0, false, b"abc").expect("open");
            printer.write(0, false, b"def\n").expect("open");
        });
        assert_eq!(text, "0: abc\n0: def\n");
    }

    #[test]
    fn without_labels_bytes_are_bytes_and_lines_do_not_mix() {
        let text = printed(None, false, |printer| {
            printer.write(0, false, b"a\0").expect("open");
            printer.write(1, false, b"x\n").expect("open");
            printer.write(0, false, b"b\nrest").expect("open");
            printer.finish(0);
        });
        assert_eq!(text, "x\na\0b\nrest");
    }
}
