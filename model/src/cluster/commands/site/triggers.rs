//! `SetTrigger`, `ClearTriggers`: `strigger --set` and `--clear`.

use muster_dialect::conf::parameters::USER_TRIGGERS;
use muster_dialect::errno;
use muster_proto::durable::{
    Answer, ClearTriggers, Origin, RefusalCode, SetTrigger, Trigger, TriggerEvent, TriggerRow,
};
use prost::Message;

use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::tables::cluster::Cluster;
use crate::resources::BitSet;

/// Triggers of a cluster. Each is looked at when a job ends or the state of a node changes.
const TRIGGERS_MAX: usize = 1_000;
/// Triggers of one ordinary user. As many places are left for administrators.
const USER_TRIGGERS_MAX: usize = 100;
/// Program and host list of a trigger together, bytes. One answer lists all triggers.
const TRIGGER_BYTES_MAX: usize = 2_048;

impl Cluster {
    pub(crate) fn set_trigger(&mut self, origin: &Origin, command: &SetTrigger) -> CommandResult {
        let trigger = command.trigger.as_ref().ok_or(errno::ESLURM_ACCESS_DENIED)?;
        let runs_as_user = !is_admin(origin);
        if runs_as_user {
            self.check_user_may_set(origin.uid)?;
        }
        self.check_trigger(origin, trigger)?;
        let of_controllers = trigger.events().any(|event| event >= TriggerEvent::PrimarySlurmctldFailure);
        let row = TriggerRow {
            id: self.meta.last_trigger + 1,
            trigger: Some(trigger.clone()),
            user: origin.uid,
            runs_as_user,
            sluid: self.watched_job(trigger.job_id)?,
            watched: self.listed_nodes(&trigger.nodes)?.into_iter().collect::<BitSet>().to_bytes().into(),
            controllers: command.controllers.clone().filter(|_| of_controllers),
            ..TriggerRow::default()
        };
        self.meta.last_trigger = row.id;
        self.triggers.put(row.id, row, &mut self.changed);
        Ok(done())
    }

    /// `count` of the answer is the number of removed triggers.
    pub(crate) fn clear_triggers(&mut self, origin: &Origin, command: &ClearTriggers) -> CommandResult {
        let mut ids = self.triggers_with(|row| {
            command.id.is_none_or(|id| id == row.id)
                && command.user.is_none_or(|user| user == row.user)
                && command.job_id.is_none_or(|id| row.trigger.as_ref().is_some_and(|it| it.job_id == id))
        });
        if !ids.is_empty() && !is_admin(origin) {
            ids.retain(|id| self.triggers.get(id).is_some_and(|row| is_owner(origin, row)));
            if ids.is_empty() {
                return Err(errno::ESLURM_ACCESS_DENIED.into());
            }
        }
        for id in &ids {
            self.triggers.remove(id, &mut self.changed);
        }
        Ok(Answer { count: ids.len() as u32, ..done() })
    }

    fn check_user_may_set(&self, uid: u32) -> Result<(), Refusal> {
        if !self.config().is_some_and(|config| config.conf.has_word(&USER_TRIGGERS)) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        let own = self.triggers.iter().filter(|row| row.user == uid).count();
        if own >= USER_TRIGGERS_MAX || self.triggers.len() >= TRIGGERS_MAX - USER_TRIGGERS_MAX {
            return Err(Refusal::coded(
                errno::SLURM_ERROR,
                RefusalCode::TooManyUserTriggers,
                [own, self.triggers.len()],
            ));
        }
        Ok(())
    }

    fn check_trigger(&self, origin: &Origin, trigger: &Trigger) -> Result<(), Refusal> {
        if trigger.encoded_len() > TRIGGER_BYTES_MAX {
            return Err(errno::ESLURM_PATHNAME_TOO_LONG.into());
        }
        if trigger.events.is_empty() || !trigger.program.starts_with('/') {
            return Err(Refusal::new(errno::SLURM_ERROR, "a trigger needs an event and an absolute path"));
        }
        if self.triggers.iter().any(|row| is_owner(origin, row) && row.trigger.as_ref() == Some(trigger)) {
            return Err(errno::ESLURM_TRIGGER_DUP.into());
        }
        if self.triggers.len() >= TRIGGERS_MAX {
            return Err(Refusal::new(errno::SLURM_ERROR, format!("there are {TRIGGERS_MAX} triggers already")));
        }
        Ok(())
    }

    /// Its sluid; 0: the trigger is not for a job.
    fn watched_job(&self, job_id: u32) -> Result<u64, Refusal> {
        match self.jobs.by_job_id(job_id, None) {
            _ if job_id == 0 => Ok(0),
            Some(job) if job.state().is_finished() => Err(errno::ESLURM_ALREADY_DONE.into()),
            Some(job) => Ok(job.sluid()),
            None => Err(errno::ESLURM_INVALID_JOB_ID.into()),
        }
    }
}

/// Administrators own their triggers together.
fn is_owner(origin: &Origin, row: &TriggerRow) -> bool {
    if row.runs_as_user { row.user == origin.uid } else { is_admin(origin) }
}
