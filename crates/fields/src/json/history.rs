//! The jobs of `sacct`, each with its steps.

use std::sync::Arc;

use super::object::Object;
use super::selection::{Cell, Fields};
use super::writer::Writer;
use crate::records::{HISTORY, Run, history_json};

/// The objects of a job and of its steps. `None`: the steps are left out.
struct Objects(Object<Run>, Option<Object<Run>>);

/// The jobs that have lines.
pub fn runs(out: &mut Writer<'_>, lines: &[Run]) {
    let objects = Objects::of(out, &Fields::default());
    out.key("jobs").list(lines.chunk_by(|a, b| Arc::ptr_eq(&a.job, &b.job)), |out, lines| objects.write(out, lines));
}

/// The same for jobs that come one after the other, each with its lines.
pub fn streamed_runs(out: &mut Writer<'_>, jobs: impl Iterator<Item = Vec<Run>>) {
    let objects = Objects::of(out, &Fields::default());
    out.key("jobs").list(jobs.filter(|lines| !lines.is_empty()), |out, lines| objects.write(out, &lines));
}

/// The same for `count` jobs that are read when they are needed. `read` gets the positions that will be needed next, and
/// returns the lines of the first one: none, if that job was purged meanwhile. Its error ends the document.
pub fn fetched_runs(out: &mut Writer<'_>, count: usize, read: &mut dyn FnMut(&[usize]) -> Result<Vec<Run>, String>) {
    let mut failure = None;
    let mut lines_of_first = |positions: &[usize]| {
        if failure.is_some() {
            return None;
        }
        read(positions).map_err(|why| failure = Some(why)).ok()
    };
    let objects = Objects::of(out, &Fields::default());
    let mut all = None;
    let (positions, fields) = out.pick(count, |out, picker, at| {
        let all: &Vec<usize> = all.get_or_insert_with(|| (0..count).collect());
        if let Some(lines) = lines_of_first(&all[at..]).filter(|lines| !lines.is_empty()) {
            picker.offer(|path| objects.cell(out, &lines, path), || at);
        }
    });
    let objects = Objects::of(out, &fields);
    let jobs = (0..positions.len()).map_while(|at| lines_of_first(&positions[at..]));
    out.key("jobs").list(jobs.filter(|lines| !lines.is_empty()), |out, lines| objects.write(out, &lines));
    if let Some(why) = failure {
        out.fail(why);
    }
}

impl Objects {
    fn of(out: &Writer<'_>, fields: &Fields) -> Self {
        let rows = || HISTORY.iter().chain(history_json::FIELDS);
        let of_job = Object::of_keys(rows().filter_map(|row| Some((row.json?, row.take))), out.version);
        let of_step = Object::of_keys(rows().filter_map(|row| Some((row.take.step_json?, row.take))), out.version);
        Self(of_job.only(fields), fields.below("steps").map(|below| of_step.only(&below)))
    }

    fn write(&self, out: &mut Writer<'_>, lines: &[Run]) {
        out.tres_of_run = lines[0].job.row.run_values.as_ref().map(|values| values.tracked.clone());
        out.object(|out| {
            self.0.write_members(out, &own_line(lines));
            if let Some(of_step) = &self.1 {
                out.key("steps").list(steps(lines), |out, it| of_step.write(out, it));
            }
        });
        out.tres_of_run = None;
    }

    fn cell(&self, out: &Writer<'_>, lines: &[Run], path: &str) -> Cell {
        match self.1.as_ref().zip(path.strip_prefix("steps.")) {
            Some((of_step, below)) => Cell::List(steps(lines).map(|it| of_step.cell(out, it, below)).collect()),
            None => self.0.cell(out, &own_line(lines), path),
        }
    }
}

fn own_line(lines: &[Run]) -> Run {
    Run { job: lines[0].job.clone(), step: None }
}

fn steps(lines: &[Run]) -> impl Iterator<Item = &Run> {
    lines.iter().filter(|it| it.step.is_some())
}
