//! Adds, changes and deletes QOS.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddQos, ModifyQos, QosNames, QosRow, RefusalCode};

use super::draft::Draft;
use super::settings::{LINES_SHOWN, name};
use crate::accounting::{Accounting, Association, Group, NORMAL_QOS};
use crate::cluster::command_result::Refusal;

impl Draft<'_> {
    pub(super) fn add_qos(&mut self, change: &AddQos) -> Result<(), Refusal> {
        self.require_administrator()?;
        for qos in &change.names {
            let qos = name(qos)?;
            if self.accounting.qos.contains_key(&qos) {
                continue;
            }
            let mut row =
                QosRow { qos: self.next_qos, name: qos.clone(), description: qos.clone(), ..QosRow::default() };
            self.next_qos += 1;
            self.set_qos(&mut row, &change.settings.clone().unwrap_or_default())?;
            self.accounting.put_qos(row);
            self.note_name(Kind::Qos, &qos)?;
        }
        Ok(())
    }

    pub(super) fn modify_qos(&mut self, change: &ModifyQos) -> Result<(), Refusal> {
        self.require_administrator()?;
        let settings = change.settings.clone().unwrap_or_default();
        for qos in self.named_qos(&change.names)? {
            let Some(known) = self.accounting.qos.get(&qos) else { continue };
            let mut row = known.row.clone();
            if settings.reset_usage {
                self.resets.push(Group::Qos(row.qos));
            }
            self.set_qos(&mut row, &settings)?;
            self.accounting.put_qos(row);
            self.note_name(Kind::Qos, &qos)?;
        }
        match preempts_itself(&self.accounting) {
            true => Err(errno::ESLURM_QOS_PREEMPTION_LOOP.into()),
            false => Ok(()),
        }
    }

    pub(super) fn delete_qos(&mut self, names: &QosNames) -> Result<(), Refusal> {
        self.require_administrator()?;
        for qos in self.named_qos(&names.names)? {
            if qos == NORMAL_QOS {
                return Err(Refusal::new(errno::SLURM_ERROR, format!("The QOS '{NORMAL_QOS}' can not be removed.")));
            }
            let has_default = |it: &&Arc<Association>| it.row.default_qos == qos;
            let wrong = self.accounting.associations.values().filter(has_default).take(LINES_SHOWN);
            let lines: String = wrong.map(|it| self.default_qos_line(it)).collect();
            if !lines.is_empty() {
                let why = format!(
                    "Associations listed below have these as their Default QOS.\n{lines} Please either remove the qos' \
                     listed above from list and resubmit,\n or change the default qos to remove the qos.\n Changes \
                     Discarded"
                );
                return Err(Refusal::new(errno::SLURM_ERROR, why));
            }
            self.check_unused(&qos)?;
            self.accounting.qos.remove(&qos);
            self.forget_qos(&qos);
            self.note_name(Kind::Qos, &qos)?;
        }
        Ok(())
    }

    /// Without its QOS, a job would escape the limits of that QOS.
    fn check_unused(&self, qos: &str) -> Result<(), Refusal> {
        let Some(jobs) = self.some_jobs(|owner| owner.qos == qos) else { return Ok(()) };
        let mut values = vec![self.cluster.meta.cluster_name.clone(), qos.to_owned()];
        for job in jobs {
            let spec = job.spec();
            values.extend([job.row.job_id.to_string(), spec.policy.account.clone(), spec.identity.user_name.clone()]);
        }
        Err(Refusal::coded(errno::ESLURM_JOBS_RUNNING_ON_ASSOC, RefusalCode::QosHasJobs, values))
    }

    /// Removes the name from all lists.
    fn forget_qos(&mut self, qos: &str) {
        let is_other = |name: &String| name != qos;
        for known in self.accounting.qos.clone().values().filter(|it| it.row.preempt.iter().any(|it| it == qos)) {
            let preempt = known.row.preempt.iter().filter(|name| is_other(name)).cloned().collect();
            self.accounting.put_qos(QosRow { preempt, ..known.row.clone() });
        }
        for known in self.accounting.associations.clone().values() {
            let mut row = known.row.clone();
            if let Some(names) = &mut row.qos {
                names.add.retain(is_other);
                names.remove.retain(is_other);
            }
            if row != known.row {
                self.settle_empty_qos(&mut row);
                self.accounting.put_association(row);
            }
        }
    }

    fn named_qos(&self, names: &[String]) -> Result<Vec<String>, Refusal> {
        if names.is_empty() {
            return Ok(self.accounting.qos.keys().cloned().collect());
        }
        let mut named = names.iter().map(|qos| name(qos)).collect::<Result<Vec<_>, _>>()?;
        named.retain(|qos| self.accounting.qos.contains_key(qos));
        Ok(named)
    }
}

/// Whether a QOS may preempt another one that may preempt it, perhaps through further ones.
fn preempts_itself(accounting: &Accounting) -> bool {
    accounting.qos.keys().any(|start| {
        let (mut seen, mut next) = (BTreeSet::new(), vec![start]);
        while let Some(name) = next.pop() {
            let preempt = accounting.qos.get(name).map(|qos| &qos.row.preempt);
            next.extend(preempt.into_iter().flatten().filter(|name| seen.insert(*name)));
        }
        seen.contains(start)
    })
}
