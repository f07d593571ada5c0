//! `BeginGeneration`: the cluster continues from one store, after a forced recovery or a restore.

use muster_dialect::errno;
use muster_proto::durable::{ApplyConfig, BeginGeneration, Origin, ReplicaRow};

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::feature::Feature;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Ids that are skipped for each step of the generation's number: more than can have been used since the store was last
/// written. Two generations from the same snapshot have different numbers, so they have no id in common.
const IDS_PASSED_OVER: u64 = 1 << 32;
/// Fewer job ids are skipped, because there are only 67 million. An id in use is never assigned again.
const JOB_IDS_PASSED_OVER: u32 = 1_000_000;

impl Cluster {
    pub(crate) fn begin_generation(&mut self, command: &BeginGeneration) -> CommandResult {
        if command.generation <= self.meta.generation || command.store_id.len() != 16 {
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, "generation or store id"));
        }
        if let Some(files) = command.files.clone() {
            let apply =
                ApplyConfig { files: Some(files), why: "muster snapshot restore".to_owned(), ..Default::default() };
            // The restore has checked the files. The generation must begin in any case.
            let _ =
                self.apply_config(&Origin { admin: true, user_name: "root".to_owned(), ..Origin::default() }, &apply);
        }
        self.retire_all_but(command.replica);
        let known = self.replicas.get(&command.replica).cloned().unwrap_or_default();
        self.set_replica(ReplicaRow {
            replica: command.replica,
            name: command.name.clone(),
            address: command.address.clone(),
            store_id: command.store_id.clone(),
            retired: false,
            client_address: command.client_address.clone(),
            ..known
        });
        let meta = &mut self.meta;
        let steps = command.generation - meta.generation;
        meta.generation = command.generation;
        meta.next_replica = meta.next_replica.max(command.replica.saturating_add(1));
        let (first_sluid, restored_ms) = (meta.next_sluid, meta.cluster_ms);
        self.pass_over_ids(steps);
        self.begin_adoption(first_sluid, restored_ms, command.holds_jobs);
        if command.holds_jobs {
            self.hold_waiting_jobs();
        }
        if self.has(Feature::RestoreGivesNothingBack) {
            self.void_join_tokens();
            if command.holds_jobs {
                self.hold_crontabs();
            }
        }
        self.forget_leases();
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// Skips all ids that another replica may have assigned in the meantime.
    pub(crate) fn pass_over_ids(&mut self, steps: u64) {
        let meta = &mut self.meta;
        let passed_over = IDS_PASSED_OVER.saturating_mul(steps);
        let ids = [
            &mut meta.next_sluid,
            &mut meta.next_epoch,
            &mut meta.next_signal,
            &mut meta.next_outbox,
            &mut meta.next_work,
            &mut meta.next_fence,
            &mut meta.last_trigger,
        ];
        for id in ids {
            *id = id.saturating_add(passed_over);
        }
        meta.next_job_id = meta.next_job_id.saturating_add(JOB_IDS_PASSED_OVER);
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::command::Body;

    use super::*;
    use crate::cluster::testing::Scene;

    fn begin(generation: u64, replica: u64) -> Body {
        Body::BeginGeneration(BeginGeneration {
            generation,
            replica,
            name: "c".into(),
            address: "c:1".into(),
            client_address: "c:2".into(),
            store_id: vec![9; 16].into(),
            ..BeginGeneration::default()
        })
    }

    #[test]
    fn a_new_generation_keeps_one_replica_and_passes_over_every_id() {
        let mut scene = Scene::up();
        let before = scene.cluster.meta().clone();
        scene.lead(begin(2, 70));
        let after = scene.cluster.meta();
        assert_eq!((after.generation, after.next_replica), (2, 71));
        assert_eq!(after.next_sluid, before.next_sluid + IDS_PASSED_OVER);
        assert_eq!(after.next_epoch, before.next_epoch + IDS_PASSED_OVER);
        assert_eq!(after.next_job_id, before.next_job_id + JOB_IDS_PASSED_OVER);
        let left: Vec<u64> = scene.cluster.replicas.iter().filter(|row| !row.retired).map(|row| row.replica).collect();
        assert_eq!(left, [70]);
    }

    #[test]
    fn two_generations_from_the_same_snapshot_have_no_id_in_common() {
        let begun = |generation| {
            let mut scene = Scene::up();
            scene.lead(begin(generation, 70));
            scene.cluster.meta().next_sluid
        };
        assert_eq!(begun(28_000_007) - begun(28_000_000), 7 * IDS_PASSED_OVER);
    }

    #[test]
    fn a_generation_never_begins_twice() {
        let mut scene = Scene::up();
        scene.lead(begin(2, 70));
        assert!(matches!(scene.lead(begin(2, 71)), crate::cluster::Outcome::Rejected(_)));
        assert_eq!(scene.cluster.meta().next_replica, 71);
    }
}
