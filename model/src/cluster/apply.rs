//! Applies the commands of a batch, in order. Each command is implemented in a file of its own.

use muster_dialect::errno;
use muster_proto::durable::{AdminLevel, Batch, Channel, Command, Origin, PutReservation, command::Body};

use crate::cluster::audit::recorded_outcome;
use crate::cluster::command_result::{Refusal, done, is_admin, outcome_of};
use crate::cluster::level::FEATURE_LEVEL_MIN;
use crate::cluster::outcome::Outcome;
use crate::cluster::requirements::{CommandSource, requirements};
use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::{Changes, Event};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::step_edit::MOVED_BY_COMMAND;

impl Cluster {
    /// Applies one log entry, and returns an outcome for each command. Total and deterministic.
    /// `changes` gets the changed rows.
    ///
    /// A command of a newer version, or one below the oldest feature level, gives [`Outcome::Halt`]: the replica must
    /// stop, and never skips it.
    pub fn apply(&mut self, _index: u64, batch: &Batch, changes: &mut Changes) -> Vec<Outcome> {
        if let Some(level) = self.level_below_minimum(batch) {
            let halt = |_| Outcome::Halt(format!("feature level {level} is older than this version"));
            return batch.commands.iter().map(halt).collect();
        }
        let outcomes = self.apply_commands(batch);
        self.collect_changes(changes);
        outcomes
    }

    /// The feature level at which the batch would be applied, if this program lacks its rules. Today's rules could refuse
    /// a job that was accepted, and all later ids would shift.
    pub fn level_below_minimum(&self, batch: &Batch) -> Option<u32> {
        if self.is_founded() && self.meta.feature_level < FEATURE_LEVEL_MIN {
            return Some(self.meta.feature_level);
        }
        let level = match batch.commands.first().and_then(|command| command.body.as_ref()) {
            Some(Body::FoundCluster(found)) if !self.is_founded() => found.feature_level,
            // A forced recovery of a store without flushed rows does not know the level, and writes 1.
            Some(Body::BeginGeneration(_)) => return None,
            // The replacement of an entry that cannot be decoded names no level.
            _ if batch.feature_level == 0 => return None,
            _ => batch.feature_level,
        };
        if level < FEATURE_LEVEL_MIN { Some(level) } else { None }
    }

    /// As [`Cluster::apply`], for a state that is never stored, as in a simulation. Afterwards its digest is not valid.
    pub fn apply_without_rows(&mut self, batch: &Batch, events: &mut Vec<Event>) -> Vec<Outcome> {
        let outcomes = self.apply_commands(batch);
        self.changed = ChangedRows::default();
        events.append(&mut self.events);
        outcomes
    }

    fn apply_commands(&mut self, batch: &Batch) -> Vec<Outcome> {
        if batch.time_corrections == self.time_corrections() {
            self.meta.cluster_ms = self.meta.cluster_ms.max(batch.stamp_ms);
        }
        let outcomes = batch.commands.iter().map(|command| self.apply_command(batch, command)).collect();
        self.move_past_steps(batch.commands.len() * MOVED_BY_COMMAND);
        outcomes
    }

    fn apply_command(&mut self, batch: &Batch, command: &Command) -> Outcome {
        let Some(body) = &command.body else {
            return Outcome::Halt("a command that this version does not know".to_owned());
        };
        if batch.feature_level > self.understands() {
            return Outcome::Halt(format!("feature level {} is newer than this version", batch.feature_level));
        }
        let mut origin = command.origin.clone().unwrap_or_default();
        origin.admin |= self.has_rights(&origin, body);
        if let Err(refusal) = self.check_door(&origin, body) {
            return refusal.into();
        }
        let outcome = self.audited(&origin, body, |cluster| cluster.answer(&origin, batch, command, body));
        if matches!(outcome, Outcome::Done(_)) {
            self.count_site_change(body);
        }
        self.advance_external_jobs();
        self.refresh_settled();
        self.record_reservations();
        outcome
    }

    /// The refusal of a command whose number, or that of a field, is of a newer feature level. The leader must keep such a
    /// command out of the log: an older controller would stop at it, or drop the field and store other rows.
    pub fn refuse_newer(&self, command: &Command) -> Option<Outcome> {
        if self.meta.feature_level >= self.understands() {
            return None;
        }
        let needed = command.level_of_fields();
        if needed <= self.meta.feature_level || !self.is_founded() {
            return None;
        }
        let why = format!("this needs feature level {needed}: run \"muster upgrade status\"");
        Some(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why).into())
    }

    /// Whether the user may create and change reservations.
    pub fn may_reserve(&self, origin: &Origin) -> bool {
        is_admin(origin) || self.has_rights(origin, &Body::PutReservation(PutReservation::default()))
    }

    /// Whether the user may change this job. `None`: there is no such job.
    pub fn may_update(&self, origin: &Origin, target: &muster_proto::durable::JobTarget) -> Option<bool> {
        let job = self.first_of_target(target)?;
        Some(self.may_control(origin, job) || self.has_rights(origin, &Body::UpdateJob(Default::default())))
    }

    /// An account administrator may do everything, an operator everything except what concerns the site itself.
    fn has_rights(&self, origin: &Origin, body: &Body) -> bool {
        if origin.user_name.is_empty() || !self.settings().is_some_and(|settings| settings.accounting) {
            return false;
        }
        match self.accounting.admin_level(&origin.user_name) {
            AdminLevel::None => false,
            AdminLevel::Operator => requirements(body).acts_as_root == AdminLevel::Operator,
            AdminLevel::Administrator => true,
        }
    }

    /// Applies a client's request once. A repeated request gets the first answer.
    fn answer(&mut self, origin: &Origin, batch: &Batch, command: &Command, body: &Body) -> Outcome {
        let Some(mut key) = command.request.clone() else { return self.carry_out(origin, body) };
        // The stamp is ahead only if cluster time was set back since.
        key.valid_until_ms = key.valid_until_ms.saturating_sub(batch.stamp_ms.saturating_sub(self.now_ms()));
        let id = match self.admit_request(origin, &key) {
            Ok(id) => id,
            Err(outcome) => return outcome,
        };
        let outcome = self.carry_out(origin, body);
        if let Outcome::Done(answer) | Outcome::Rejected(answer) = &outcome {
            self.remember_request(id, key, answer.clone());
        }
        outcome
    }

    /// Which commands are allowed from which kind of connection. Each command checks the rights of the user.
    fn check_door(&self, origin: &Origin, body: &Body) -> Result<(), Refusal> {
        let founding = matches!(body, Body::FoundCluster(_));
        if !self.is_founded() && !founding {
            return Err(Refusal::new(errno::ESLURM_DISABLED, "the cluster is not founded"));
        }
        let allowed = match requirements(body).source {
            CommandSource::Leader => origin.channel() == Channel::Leader,
            CommandSource::Node => matches!(origin.channel(), Channel::Node | Channel::Leader),
            CommandSource::Client => matches!(origin.channel(), Channel::Client | Channel::Http | Channel::Leader),
        };
        if allowed { Ok(()) } else { Err(errno::ESLURM_ACCESS_DENIED.into()) }
    }

    fn carry_out(&mut self, origin: &Origin, body: &Body) -> Outcome {
        match body {
            Body::FoundCluster(command) => outcome_of(self.found_cluster(origin, command)),
            Body::ApplyConfig(command) => outcome_of(self.apply_config(origin, command)),
            Body::RaiseFeatureLevel(command) => self.raise_feature_level(command.level),
            Body::AdmitReplica(command) => outcome_of(self.admit_replica(command)),
            Body::RetireReplica(command) => outcome_of(self.retire_replica(command.replica)),
            Body::RetireForRepair(command) => outcome_of(self.retire_for_repair(command)),
            Body::RecordReplicaHealth(command) => outcome_of(self.record_replica_health(command)),
            Body::CreateJoinToken(command) => outcome_of(self.create_join_token(origin, command)),
            Body::RevokeJoinToken(command) => outcome_of(self.revoke_join_token(origin, command)),
            Body::EnrollHost(command) => outcome_of(self.enroll_host(command)),
            Body::RevokeHost(command) => outcome_of(self.revoke_host(origin, command)),
            Body::EnterAuthorityStage(command) => outcome_of(self.enter_authority_stage(origin, command)),
            Body::RecordControllerKey(command) => outcome_of(self.record_controller_key(command)),
            Body::RestoreTrust(command) => outcome_of(self.restore_trust(command)),
            Body::BeginGeneration(command) => outcome_of(self.begin_generation(command)),
            Body::AdoptAttempts(command) => outcome_of(self.adopt_attempts(command)),
            Body::EndAdoption(command) => outcome_of(self.end_adoption(origin, command)),
            Body::Import(command) => outcome_of(self.import(origin, command)),
            Body::EditHistory(command) => outcome_of(self.edit_history(command)),
            Body::AdvanceFeed(command) => outcome_of(self.advance_feed(command)),
            Body::SetTimeBack(command) => outcome_of(self.set_time_back(command)),
            Body::SkipEntry(_) => outcome_of(self.skip_entry()),
            Body::RecordAudit(command) => recorded_outcome(command),
            Body::SetLogging(command) => outcome_of(self.set_logging(origin, command)),
            Body::PutBlobChunk(command) => outcome_of(self.put_blob_chunk(origin, command)),
            Body::SubmitJob(command) if !command.components.is_empty() => {
                outcome_of(self.submit_het_job(origin, command))
            }
            Body::SubmitJob(command) => outcome_of(self.submit_job(origin, command)),
            Body::UpdateJob(command) => outcome_of(self.update_job(origin, command)),
            Body::CancelJobs(command) => outcome_of(self.cancel_jobs(origin, command)),
            Body::RequeueJob(command) => outcome_of(self.requeue_job(origin, command)),
            Body::EndAllocation(command) => outcome_of(self.end_allocation(origin, command)),
            Body::CommitPlan(command) => self.commit_plan(command),
            Body::ExpireJobs(command) => outcome_of(self.expire_jobs(command)),
            Body::PurgeJobs(command) => outcome_of(self.purge_jobs(&command.sluids)),
            Body::PurgeRequests(command) => {
                let count = self.purge_requests(command.max_rows);
                Outcome::Done(muster_proto::durable::Answer { count, ..done() })
            }
            Body::SuspendJob(command) => outcome_of(self.suspend_job(origin, command)),
            Body::GiveTurns(command) => self.give_turns(command),
            Body::ContinueWork(command) => self.continue_work(command.work),
            Body::NotifyJob(command) => outcome_of(self.notify_job(origin, command)),
            Body::CreateStep(command) if !command.components.is_empty() => {
                outcome_of(self.create_het_step(origin, command))
            }
            Body::CreateStep(command) => outcome_of(self.create_step(origin, command)),
            Body::UpdateStep(command) => outcome_of(self.update_step(origin, command)),
            Body::SignalStep(command) => outcome_of(self.signal_step(origin, command)),
            Body::RegisterNode(command) => outcome_of(self.register_node(command)),
            Body::SuspectNode(command) => outcome_of(self.suspect_node(command)),
            Body::LoseNode(command) => outcome_of(self.lose_node(command)),
            Body::ReturnNode(command) => outcome_of(self.return_node(command)),
            Body::RecordFeatures(command) => outcome_of(self.record_features(command)),
            Body::RecordReadings(command) => outcome_of(self.record_readings(command)),
            Body::RecordNodeHealth(command) => outcome_of(self.record_node_health(command)),
            Body::RecordGpuHealth(command) => outcome_of(self.record_gpu_health(command)),
            Body::EndInactiveJob(command) => outcome_of(self.end_inactive_job(command)),
            Body::EndHungJob(command) => outcome_of(self.end_hung_job(command)),
            Body::SetAutomation(command) => outcome_of(self.set_automation(origin, command)),
            Body::RecordRestraint(command) => outcome_of(self.record_restraint(command)),
            Body::ThawAttempt(command) => outcome_of(self.thaw_attempt(command)),
            Body::ActOnIdleGpus(command) => outcome_of(self.act_on_idle_gpus(command)),
            Body::ConfirmNodeDead(command) => outcome_of(self.confirm_node_dead(origin, command)),
            Body::ProveNodeDead(command) => outcome_of(self.prove_node_dead(command)),
            Body::UpdateNode(command) => outcome_of(self.update_node(origin, command)),
            Body::UpdatePartition(command) => outcome_of(self.update_partition(origin, command)),
            Body::RecordPrepared(command) => outcome_of(self.record_prepared(command)),
            Body::RecordRefused(command) => outcome_of(self.record_refused(command)),
            Body::RecordStepStarted(command) => outcome_of(self.record_step_started(command)),
            Body::RecordStepExit(command) => outcome_of(self.record_step_exit(command)),
            Body::RecordReleased(command) => outcome_of(self.record_released(command)),
            Body::RecordSignalled(command) => outcome_of(self.record_signalled(command)),
            Body::RequestFence(command) => outcome_of(self.request_fence(origin, command)),
            Body::BeginFenceCall(command) => outcome_of(self.begin_fence_call(command)),
            Body::EndFenceCall(command) => outcome_of(self.end_fence_call(command)),
            Body::CloseFence(command) => outcome_of(self.close_fence(command)),
            Body::RecordFenceProbe(command) => outcome_of(self.record_fence_probe(command)),
            Body::CancelFence(command) => outcome_of(self.cancel_fence(origin, command)),
            Body::ChangeAccounting(command) => outcome_of(self.change_accounting(origin, command)),
            Body::ChooseAlternatives(command) => outcome_of(self.choose_alternatives(&command.sluids)),
            Body::FollowLimits(command) => outcome_of(self.follow_limits(&command.sluids)),
            Body::ResumeNodes(_) => outcome_of(self.resume_due_nodes()),
            Body::CreateNodes(command) => outcome_of(self.create_nodes(origin, command)),
            Body::DeleteNodes(command) => outcome_of(self.delete_nodes(origin, command)),
            Body::UpdatePowerExclusions(command) => outcome_of(self.update_power_exclusions(origin, command)),
            Body::SetPowerRule(command) => outcome_of(self.set_power_rule(origin, command)),
            Body::DeletePowerRule(command) => outcome_of(self.delete_power_rule(origin, command)),
            Body::TopJobs(command) => outcome_of(self.top_jobs(origin, command)),
            Body::AdvanceUsage(command) => outcome_of(self.advance_usage(command)),
            Body::BeginStageIn(command) => outcome_of(self.begin_stage_in(command)),
            Body::FinishBufferCall(command) => outcome_of(self.finish_buffer_call(command)),
            Body::FinishCall(command) => outcome_of(self.finish_call(command)),
            Body::SetTrigger(command) => outcome_of(self.set_trigger(origin, command)),
            Body::ClearTriggers(command) => outcome_of(self.clear_triggers(origin, command)),
            Body::FireTriggers(command) => outcome_of(self.fire_triggers(command)),
            Body::PutCrontab(command) => outcome_of(self.put_crontab(origin, command)),
            Body::RepeatCronJobs(command) => outcome_of(self.repeat_cron_jobs(command)),
            Body::RebootNodes(command) => outcome_of(self.reboot_nodes(origin, command)),
            Body::AdvanceReboots(command) => outcome_of(self.advance_reboots(command)),
            Body::AdvancePower(command) => outcome_of(self.advance_power(command)),
            Body::ResetStatistics(_) => outcome_of(self.reset_statistics()),
            Body::FinishOutbox(command) => outcome_of(self.finish_outbox(&command.ids)),
            Body::PutReservation(command) => outcome_of(self.put_reservation(origin, command)),
            Body::DeleteReservation(command) => outcome_of(self.delete_reservation(origin, command)),
            Body::AdvanceReservations(command) => outcome_of(self.advance_reservations(command)),
        }
    }
}
