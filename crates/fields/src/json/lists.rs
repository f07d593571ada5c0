//! The members of the documents about jobs, nodes and partitions.

use std::sync::Arc;

use muster_dialect::sluid::sluid;
use muster_proto::wire::{LicenseInfo, PartitionInfo, Watched};
use serde_json::json;

use super::object::Object;
use super::selection::Fields;
use super::writer::Writer;
use crate::records::{
    JOBS, Job, Line, NODES, Node, PackedJobs, Reservation, STEPS, Step, job_fields, job_json, node_fields, node_json,
    partition_fields, reservation, step,
};

/// The fields in which the nodes of one entry of `sinfo --json` agree, as `-O` takes them.
pub const SINFO_FORMAT: &str = "Partition,StateComplete,Gres,GresUsed,Reason,Reservation";

/// Whether a controller answers.
#[derive(Clone, Debug)]
pub struct ControllerPing {
    pub name: String,
    pub is_up: bool,
    pub latency_us: u64,
}

pub fn jobs(out: &mut Writer<'_>, all: impl IntoIterator<Item = Job>, now_ms: u64) {
    let object = job_object(out);
    job_list(out, all, now_ms, |out, job| write_job(out, &object, &job));
}

/// The same without a copy of each job. A selection reads only the fields that it names.
pub fn packed_jobs(out: &mut Writer<'_>, all: &PackedJobs) {
    let (object, mut reader, mut failure) = (job_object(out), all.reader(false), None);
    let (positions, fields) = out.pick(all.len(), |out, picker, at| match reader.get(at) {
        Ok(job) => picker.offer(|path| object.cell(out, job, path), || at),
        Err(why) => failure = Some(why),
    });
    failure.into_iter().for_each(|why| out.fail(why));
    let object = object.only(&fields);
    job_list(out, positions, all.now_ms, |out, at| {
        reader.get(at).map(|job| write_job(out, &object, job)).map_err(|why| out.fail(why)).unwrap_or(0)
    });
}

/// One event of a stream of changes. `fields`: of jobs, and of nodes.
pub fn changes(out: &mut Writer<'_>, watched: Watched, cluster: &str, fields: &[Fields; 2]) {
    let (of_job, of_node) = (job_object(out).only(&fields[0]), node_object(out).only(&fields[1]));
    out.key("jobs").list(Job::all(watched.jobs, watched.now_ms, cluster), |out, job| of_job.write(out, &job));
    out.key("nodes").list(watched.nodes, |out, it| of_node.write(out, &Line::of_node(Node::new(it, &Arc::default()))));
    out.key("gone").list(watched.gone, |out, gone| out.text(&sluid(gone)));
}

fn job_object(out: &Writer<'_>) -> Object<Job> {
    Object::of(&[JOBS.fields, job_fields::OTHERS, job_json::FIELDS], out.version)
}

fn node_object(out: &Writer<'_>) -> Object<Line> {
    Object::of(&[NODES.fields, node_fields::NODE_SHOWN, node_json::OF_NODE], out.version)
}

/// Returns when the scheduler last looked at the job.
fn write_job(out: &mut Writer<'_>, object: &Object<Job>, job: &Job) -> u64 {
    object.write(out, job);
    job.row.last_sched_ms.max(job.row.submit_ms)
}

fn job_list<T>(
    out: &mut Writer<'_>,
    all: impl IntoIterator<Item = T>,
    now_ms: u64,
    mut write: impl FnMut(&mut Writer<'_>, T) -> u64,
) {
    let mut last_sched_ms = 0;
    out.key("jobs").list(all, |out, job| last_sched_ms = last_sched_ms.max(write(out, job)));
    time(out.key("last_backfill"), last_sched_ms);
    time(out.key("last_update"), now_ms);
}

/// `squeue --only-job-state`. As in Slurm, a task or a component is named by its own job id.
pub fn job_states(out: &mut Writer<'_>, all: impl IntoIterator<Item = Job>) {
    out.key("jobs").list(all, |out, job| {
        let row = &job.row;
        let id = match (row.array_task, row.het_job_id) {
            (Some(task), _) => format!("{}_{task}", row.job_id),
            (None, 0) => job.id(),
            (None, _) => format!("{}+{}", row.job_id, row.het_offset),
        };
        out.tree(&json!({ "job_id": id, "state": job.states() }));
    });
}

pub fn steps(out: &mut Writer<'_>, all: &[Step], now_ms: u64) {
    let object = Object::of(&[STEPS.fields, step::OTHERS], out.version);
    out.key("steps").list(all, |out, step| {
        object.write(out, step);
        out.placeholders
            .extend(step.info.array_task.is_none().then_some("Dumping (0xfffffffe) as place holder for null"));
    });
    time(out.key("last_update"), now_ms);
}

pub fn nodes(out: &mut Writer<'_>, all: Vec<Node>, now_ms: u64) {
    let (object, all) = (node_object(out), Vec::from_iter(all.into_iter().map(Line::of_node)));
    let (positions, fields) =
        out.pick(all.len(), |out, picker, at| picker.offer(|path| object.cell(out, &all[at], path), || at));
    let object = object.only(&fields);
    out.key("nodes").list(positions, |out, at| object.write(out, &all[at]));
    time(out.key("last_update"), now_ms);
}

/// The entries of `sinfo`.
pub fn lines(out: &mut Writer<'_>, all: &[Line], now_ms: u64) {
    let [of_line, of_partition] =
        [node_json::OF_LINE, partition_fields::FIELDS].map(|it| Object::of(&[it], out.version));
    out.key("sinfo").list(all, |out, line| {
        out.object(|out| {
            of_line.write_members(out, line);
            of_partition.write(out.key("partition"), line);
        });
    });
    if out.version.0 <= 44 {
        time(out.key("last_update"), now_ms);
    }
}

pub fn partitions(out: &mut Writer<'_>, all: Vec<PartitionInfo>, now_ms: u64) {
    let object = Object::of(&[partition_fields::FIELDS], out.version);
    out.key("partitions").list(all, |out, partition| object.write(out, &Line::of_partition(partition)));
    time(out.key("last_update"), now_ms);
}

pub fn reservations(out: &mut Writer<'_>, all: &[Reservation], now_ms: u64) {
    let object = Object::of(&[reservation::FIELDS], out.version);
    out.key("reservations").list(all, |out, reservation| object.write(out, reservation));
    time(out.key("last_update"), now_ms);
}

/// No license is bound to nodes.
pub fn licenses(out: &mut Writer<'_>, all: &[LicenseInfo], now_ms: u64) {
    out.key("licenses").list(all, |out, it| {
        let (consumed, updated_s) =
            it.remote.as_ref().map_or((0, 0), |row| (row.last_consumed, row.updated_ms / 1_000));
        let mut license = json!({
            "LicenseName": it.name, "Total": it.total, "Used": it.used, "Free": it.free(),
            "Reserved": it.reserved, "Remote": it.remote.is_some(), "LastConsumed": consumed,
            "LastDeficit": it.deficit, "LastUpdate": updated_s,
        });
        if out.version.0 >= 44 {
            license["Nodes"] = "".into();
        }
        out.tree(&license);
    });
    time(out.key("last_update"), now_ms);
}

/// In the order of the configuration.
pub fn pings(out: &mut Writer<'_>, all: &[ControllerPing]) {
    out.key("pings").list(all.iter().enumerate(), |out, (at, it)| {
        let mut ping =
            json!({ "hostname": it.name, "responding": it.is_up, "latency": it.latency_us, "primary": at == 0 });
        if out.version.0 >= 45 {
            ping["status"] = if it.is_up { "No error" } else { "Unable to contact slurm controller" }.into();
        } else {
            ping["pinged"] = if it.is_up { "UP" } else { "DOWN" }.into();
            ping["mode"] = if at == 0 { "primary".to_owned() } else { format!("backup{at}") }.into();
        }
        out.tree(&ping);
    });
}

fn time(out: &mut Writer<'_>, ms: u64) {
    out.optional(Some((ms / 1_000).cast_signed()), false);
}

#[cfg(test)]
mod tests {
    use super::super::document::tests::read;
    use super::*;
    use crate::json::runs;
    use crate::records::Run;

    #[test]
    fn each_version_has_each_record_with_its_own_keys() {
        for version in 41..=45 {
            let all = read(version, |out| {
                out.key("live").object(|out| jobs(out, [Job::default()], 0));
                out.key("past").object(|out| runs(out, &Run::lines(Job::default(), true, |_| true)));
                out.key("step").object(|out| steps(out, &[Step::default()], 0));
                out.key("node").object(|out| nodes(out, vec![Node::default()], 0));
                out.key("line").object(|out| lines(out, &[Line::of_node(Node::default())], 0));
                out.key("reservation").object(|out| reservations(out, &[Reservation::default()], 0));
            });
            let job = &all["live"]["jobs"][0];
            assert_eq!(job["job_state"], json!(["PENDING"]));
            assert_eq!([job["power"].is_object(), job["container_type"].is_string()], [version < 45, version == 45]);
            assert_eq!(all["past"]["jobs"][0]["sluid"].is_string(), version == 45);
        }
    }

    #[test]
    fn older_versions_have_their_own_words_and_types() {
        let mut job = Job::default();
        (job.row.job_id, job.spec.exec.work_dir, job.spec.exec.std_out) = (7, "/w".into(), "%j.txt".into());
        job.spec.submit_line = "sbatch -o %j.txt job.sh".into();
        (job.info.nodes, job.info.select_type) = ("n1".into(), "CR_CORE_MEMORY".into());
        job.spec.set_kind(muster_proto::durable::JobKind::Batch);
        job.spec.request.set_sharing(muster_proto::durable::Sharing::Exclusive);
        let told = [42, 44, 45].map(|version| {
            let all = read(version, |out| {
                out.key("live").object(|out| jobs(out, [job.clone()], 0));
                out.key("step").object(|out| steps(out, &[Step::default()], 0));
                partitions(out, vec![PartitionInfo::default()], 0);
            });
            let (job, partition) = (&all["live"]["jobs"][0], &all["partitions"][0]);
            let of_job = [&job["standard_output"], &job["shared"], &job["job_resources"]["select_type"]];
            let warnings = all["warnings"].as_array().unwrap().len();
            json!([of_job, partition["cpus"]["task_binding"], partition["maximums"]["shares"], warnings])
        });
        let expected = [
            json!([["/w/7.txt", ["none"], ["CORE"]], 0, 1, 0]),
            json!([["/w/%j.txt", ["none"], ["CORE"]], 0, 1, 1]),
            json!([["/w/%j.txt", [], ["CR_CORE_MEMORY"]], [], 0, 1]),
        ];
        assert_eq!(told, expected);
    }

    #[test]
    fn the_resources_of_a_run_keep_the_ids_that_it_has_stored() {
        let mut job = Job::default();
        job.info.requested.get_or_insert_default().tres = "cpu=2,gres/gpu=1,gres/nic=1,license/matlab=1".into();
        let positions = [("gres/gpu", 3), ("gres/nic", 0), ("license/matlab", 1)];
        job.row.run_values.get_or_insert_default().tracked = positions.map(|(name, at)| (name.to_owned(), at)).into();
        let all = read(45, |out| runs(out, &Run::lines(job, true, |_| true)));
        let items = all["jobs"][0]["tres"]["requested"].as_array().unwrap();
        let ids: Vec<_> = items.iter().map(|item| [&item["name"], &item["id"]]).collect();
        assert_eq!(json!(ids), json!([["nic", 0], ["", 1], ["matlab", 1001], ["gpu", 1003]]));
    }

    #[test]
    fn resources_of_the_site_have_ids_from_1001() {
        let mut job = Job::default();
        job.info.requested.get_or_insert_default().tres = "cpu=2,gres/gpu=1".into();
        let all = read(45, |out| runs(out, &Run::lines(job, true, |_| true)));
        let gpus = json!({ "type": "gres", "name": "gpu", "id": 1001, "count": 1 });
        assert_eq!(
            all["jobs"][0]["tres"]["requested"],
            json!([{ "type": "cpu", "name": "", "id": 1, "count": 2 }, gpus])
        );
    }
}
