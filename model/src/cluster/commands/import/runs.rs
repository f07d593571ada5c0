//! Writes an imported run and its steps into the history, as if it had ended here.

use muster_dialect::state::JobState;
use muster_proto::durable::{Allocation, Attempt, ImportedRun, JobRow};
use prost::Message;

use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::history::{history_rows, imported_sluid};
use crate::cluster::tables::job::step_id_of;
use crate::cluster::tables::past_steps::StepKey;

impl Cluster {
    pub(super) fn write_imported_run(&mut self, run: &ImportedRun) {
        let (sluid, attempt) = (imported_sluid(run.job_id), run.earlier_runs + 1);
        let association = run.spec.as_ref().and_then(|spec| {
            self.accounting.association_of(&spec.identity.user_name, &spec.policy.account, &spec.policy.partitions)
        });
        let row = JobRow { sluid, association: association.map_or(0, |it| it.row.association), ..job_row(run) };
        history_rows(row, attempt).into_iter().for_each(|row| self.changed.write_to_disk(row));
        for step in &run.steps {
            let (key, value) = (StepKey { sluid, attempt, step: step_id_of(step) }.bytes(), step.encode_to_vec());
            self.changed.write_to_disk(Row { table: Table::StepHistory, key, value: Some(value) });
        }
    }
}

fn job_row(run: &ImportedRun) -> JobRow {
    JobRow {
        job_id: run.job_id,
        spec: Some(Box::new(run.spec.clone().unwrap_or_default())),
        submit_ms: run.submit_s * 1_000,
        eligible_ms: run.eligible_s * 1_000,
        end_ms: run.end_s * 1_000,
        priority: run.priority,
        priority_fixed: true,
        array_job_id: run.array_job_id,
        array_task: run.array_task,
        pending_tasks: run.cancelled_tasks.clone(),
        het_job_id: run.het_job_id,
        het_offset: run.het_offset,
        state: run.state,
        requeue_pending: run.state == JobState::Pending.code(),
        restarts: run.earlier_runs,
        attempts: (run.start_s != 0).then(|| attempt(run)).into_iter().collect(),
        exit_status: run.exit_status,
        derived_exit: run.derived_exit,
        cancelled_by: run.cancelled_by.unwrap_or(0),
        cancelled_by_set: run.cancelled_by.is_some(),
        backfilled: run.backfilled,
        imported: Some(Box::new(run.resources.clone().unwrap_or_default())),
        ..JobRow::default()
    }
}

/// It has no nodes: those of the other site are only names, in `JobRow.imported`.
fn attempt(run: &ImportedRun) -> Attempt {
    Attempt {
        number: run.earlier_runs + 1,
        allocation: Some(Allocation::default()),
        placed_ms: run.start_s * 1_000,
        start_ms: run.start_s * 1_000,
        end_ms: run.end_s * 1_000,
        suspended_ms: run.suspended_s * 1_000,
        wait_status: run.exit_status,
        is_resized: run.is_resized,
        ..Attempt::default()
    }
}
