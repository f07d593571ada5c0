//! The lists of jobs below `/muster`, from the table of their columns.

use serde_json::{Map, Value as Json, json};

use super::selection::{Cell, Fields};
use super::writer::Writer;
use crate::key::Shape;
use crate::own::{JOB_COLUMNS, RowContext};
use crate::records::{Job, PackedJobs, Run};

/// The jobs of the queue for which `takes` holds.
pub fn queued_rows(out: &mut Writer<'_>, all: &PackedJobs, takes: impl Fn(&Job) -> bool, context: &RowContext) {
    let (mut reader, mut failure) = (all.reader(false), None);
    let (positions, fields) = out.pick(all.len(), |out, picker, at| match reader.get(at) {
        Ok(job) if takes(job) => picker.offer(|path| cell(out, job, context, path), || at),
        Ok(_) => {}
        Err(why) => failure = Some(why),
    });
    out.key("jobs").list(positions, |out, at| match reader.get(at) {
        Ok(job) => write(out, job, context, &fields),
        Err(why) => failure = Some(why),
    });
    if let Some(why) = failure {
        out.fail(why);
    }
}

/// `count` runs of the history. `read` is as for [`super::fetched_runs`].
pub fn past_rows(out: &mut Writer<'_>, count: usize, read: &mut dyn FnMut(&[usize]) -> Result<Vec<Run>, String>) {
    let context = &RowContext { is_history: true, ..RowContext::default() };
    let mut failure = None;
    let mut first_of = |positions: &[usize]| {
        if failure.is_some() {
            return None;
        }
        read(positions).map_err(|why| failure = Some(why)).ok()?.into_iter().next()
    };
    let all: Vec<usize> = (0..count).collect();
    let (positions, fields) = out.pick(count, |out, picker, at| {
        if let Some(run) = first_of(&all[at..]) {
            picker.offer(|path| cell(out, &run.job, context, path), || at);
        }
    });
    let runs = (0..positions.len()).filter_map(|at| first_of(&positions[at..]));
    out.key("jobs").list(runs, |out, run| write(out, &run.job, context, &fields));
    if let Some(why) = failure {
        out.fail(why);
    }
}

/// The schema of both documents.
pub fn job_rows_schema() -> Json {
    let mut properties = Map::new();
    for column in JOB_COLUMNS {
        let integer = json!({ "type": "integer" });
        let mut schema = match column.shape {
            Shape::Number => integer,
            Shape::Flag => json!({ "type": "boolean" }),
            Shape::Words => json!({ "type": "array", "items": { "type": "string" } }),
            Shape::Optional => {
                let flag = json!({ "type": "boolean" });
                json!({ "type": "object", "properties": { "set": flag, "infinite": flag, "number": integer } })
            }
            _ => json!({ "type": "string" }),
        };
        schema["description"] = column.about.into();
        properties.insert(column.key.to_owned(), schema);
    }
    let jobs = json!({ "type": "array", "items": { "type": "object", "properties": properties } });
    json!({ "type": "object", "description": "One row for each record or run.", "properties": { "jobs": jobs } })
}

fn cell(out: &Writer<'_>, job: &Job, context: &RowContext, path: &str) -> Cell {
    let (key, below) = path.split_once('.').unwrap_or((path, ""));
    let column = JOB_COLUMNS.iter().find(|it| it.key == key);
    column.map_or(Cell::Missing, |it| it.shape.cell(out, &(it.take)(job, context), below))
}

fn write(out: &mut Writer<'_>, job: &Job, context: &RowContext, fields: &Fields) {
    out.object(|out| {
        for column in JOB_COLUMNS {
            if fields.below(column.key).is_some() {
                column.shape.write(out.key(column.key), &(column.take)(job, context));
            }
        }
    });
}
