//! Checks an `Import`, and takes over each of its parts.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_proto::durable::{Answer, Import, ImportedRun, ImportedUsage, NodeSpan, Origin};
use muster_proto::import::{IMPORTED_AT_ONCE_MAX, IMPORTED_HOURS_MAX};

use super::reports::{ImportedReports, counted_once};
use crate::accounting::Group;
use crate::cluster::bounds;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::feature::Feature;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::step_id_of;

/// Latest time in an import, seconds since the epoch: in the year 2242. Sums and milliseconds of it do not overflow.
const TIME_S_MAX: u64 = 1 << 33;

impl Cluster {
    /// Returns the number of runs in `count`, and up to when the history is imported in `version`. For a stage, `count`
    /// is the first job id after the gap.
    pub(crate) fn import(&mut self, origin: &Origin, command: &Import) -> CommandResult {
        require_admin(origin)?;
        self.check_import(command)?;
        let mut reports = ImportedReports::new(&command.utc_offsets_s);
        for run in &command.runs {
            self.write_imported_run(run);
            reports.count_run(run);
        }
        if let Some(time) = command.node_time.as_ref().filter(|it| it.until_s > self.meta.imported_nodes_until_s) {
            reports.count_nodes(&time.spans, self.meta.imported_nodes_until_s..time.until_s);
            self.meta.imported_nodes_until_s = time.until_s;
        }
        self.write_imported_reports(reports);
        command.usages.iter().for_each(|usage| self.import_usage(usage));
        if !command.usages.is_empty() {
            self.forget_priorities();
            self.events.push(Event::ScheduleAgain);
        }
        let meta = &mut self.meta;
        meta.imported_runs += command.runs.len() as u64;
        meta.imported_until_s = meta.imported_until_s.max(command.history_until_s);
        meta.next_job_id = meta.next_job_id.max(command.next_job_id);
        let count = match command.stage {
            Some(stage) => self.note_stage(stage, command.next_job_id),
            None => command.runs.len() as u32,
        };
        Ok(Answer { count, version: self.meta.imported_until_s, ..done() })
    }

    fn check_import(&self, command: &Import) -> Result<(), Refusal> {
        let refuse = |why: &str| Err(Refusal::new(errno::SLURM_ERROR, why));
        let spans = command.node_time.as_ref().map_or(&[][..], |time| &time.spans);
        let hours = command.runs.iter().map(ImportedRun::hours).chain(spans.iter().map(NodeSpan::hours));
        let mut numbers = BTreeSet::new();
        let has_records = !command.runs.is_empty() || !command.usages.is_empty() || command.node_time.is_some();
        let needs_accounting = has_records || !self.has(Feature::ImportsWithoutAccounting);
        if needs_accounting && !self.settings().is_some_and(|settings| settings.accounting) {
            return refuse("an import needs AccountingStorageType=accounting_storage/slurmdbd");
        }
        if command.runs.len() + command.usages.len() + spans.len() > IMPORTED_AT_ONCE_MAX
            || hours.fold(0, u64::saturating_add) > IMPORTED_HOURS_MAX
        {
            return refuse("this part of the import is too large");
        }
        if !command.runs.is_empty() && command.known_runs != self.meta.imported_runs {
            return refuse("another import has added jobs at the same time: run one import at a time");
        }
        // A row of the history that is written twice would count twice in its digest.
        if !command.runs.iter().all(|run| is_sound(run) && numbers.insert((run.job_id, run.earlier_runs)))
            || spans.iter().any(|span| span.end_s > TIME_S_MAX)
        {
            return refuse("the times or ids of an imported record are not valid");
        }
        command.runs.iter().flat_map(|run| &run.spec).try_for_each(|spec| bounds::check(bounds::JOB, spec))
    }

    /// Usage that jobs of this cluster have caused stays.
    fn import_usage(&mut self, imported: &ImportedUsage) {
        let ImportedUsage { account, user, partition, qos, usage: Some(row) } = imported else { return };
        let group = match qos.is_empty() {
            true => {
                self.accounting.association(account, user, partition).map(|it| Group::Association(it.row.association))
            }
            false => self.accounting.qos.get(qos).map(|it| Group::Qos(it.row.qos)),
        };
        let Some(group) = group else { return };
        self.edit_usage(group, |usage| {
            usage.replace_imported(counted_once(&row.tres_seconds), row.wall_s);
            if matches!(group, Group::Association(_)) {
                usage.counted = Some(usage.tres.billing);
            }
        });
    }
}

fn is_sound(run: &ImportedRun) -> bool {
    let times = [run.submit_s, run.eligible_s, run.start_s, run.end_s, run.suspended_s];
    run.job_id != 0
        && run.end_s != 0
        && run.earlier_runs < u32::MAX
        && times.iter().all(|time| *time <= TIME_S_MAX)
        && run.steps.is_sorted_by(|one, next| step_id_of(one) < step_id_of(next))
}
