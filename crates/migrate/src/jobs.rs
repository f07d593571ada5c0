//! The record of a job, with its request and its newest attempt.

use muster_model::cluster::mail;
use muster_proto::durable::{
    Attempt, Exec, Identity, JobRow, JobSpec, Notify, PlacementOptions, Policy, Request, TaskOptions, Timing,
};

use crate::old;

/// The row of a job, without its steps.
pub(crate) fn job(old: old::JobRow) -> JobRow {
    let spec = old.spec.unwrap_or_default();
    // Format 1 has subtracted `nice` from the stored priority. Format 2 subtracts it when the priority is read.
    let priority_fixed = old.priority != 0 && spec.priority == Some(old.priority);
    let is_final = priority_fixed || old.priority == 0;
    let priority = if is_final { old.priority } else { old.priority.saturating_add_signed(spec.nice).max(1) };
    JobRow {
        sluid: old.uid,
        job_id: old.job_id,
        spec: Some(Box::new(job_spec(spec))),
        submit_ms: old.submit_ms,
        eligible_ms: old.eligible_ms,
        accrue_ms: old.accrue_ms,
        priority,
        priority_fixed,
        hold: old.hold,
        reason: old.reason,
        reason_detail: old.reason_detail,
        array_job_id: old.array_job_id,
        array_task: old.array_task,
        array_sluid: old.array_uid,
        array_limit: old.array_limit,
        pending_tasks: old.pending_tasks,
        state: old.state,
        restarts: old.restarts,
        attempts: old.attempts.into_iter().next_back().map(attempt).into_iter().collect(),
        last_sched_ms: old.last_sched_ms,
        estimated_start_ms: old.estimated_start_ms,
        estimated_nodes: old.estimated_nodes,
        derived_exit: old.derived_exit,
        end_ms: old.end_ms,
        exit_status: old.exit_status,
        cancelled_by: old.cancelled_by,
        cancelled_by_set: old.cancelled_by_set,
        requeue_pending: old.requeue_pending,
        backfilled: old.backfilled,
        last_partition: old.last_partition,
        ..JobRow::default()
    }
}

/// Whether format 2 sends mail to this `--mail-user`. It refuses texts that a mail program would take for a command.
pub(crate) fn is_mail_user(text: &str) -> bool {
    text.is_empty() || mail::is_address(text)
}

/// The options of tasks, if any is set.
pub(crate) fn task_options(options: TaskOptions) -> Option<Box<TaskOptions>> {
    (options != TaskOptions::default()).then(|| Box::new(options))
}

fn job_spec(old: old::JobSpec) -> JobSpec {
    let mut asked = old.request.unwrap_or_default();
    let reservation = std::mem::take(&mut asked.reservation);
    JobSpec {
        burst_buffer: None,
        expedite: false,
        auto_resume: false,
        hang_timeout_s: 0,
        max_restarts: None,
        awaits_release: false,
        defaults: None,
        tuning: None,
        alternatives: None,
        identity: Identity {
            uid: old.uid,
            gid: old.gid,
            groups: old.groups,
            user_name: old.user_name,
            group_name: old.group_name,
            group_names: old.group_names,
            home: old.home,
            shell: old.shell,
        },
        request: request(asked, old.spread),
        policy: Policy {
            granted: None,
            account: old.account,
            qos: old.qos,
            partitions: old.partitions,
            reservation,
            wckey: old.wckey,
            priority: old.priority,
            nice: old.nice,
            hold: old.hold,
            site_factor: 0,
        },
        timing: Timing {
            time_limit_s: old.time_limit_s,
            time_min_s: old.time_min_s,
            begin_ms: old.begin_ms,
            deadline_ms: old.deadline_ms,
            immediate: old.immediate,
            delay_boot_s: old.delay_boot_s,
            warn: old.warn,
            limit_is_default: false,
        },
        exec: Exec {
            args: old.args,
            environment: old.environment,
            work_dir: old.work_dir,
            std_in: old.std_in,
            std_out: old.std_out,
            std_err: old.std_err,
            append: old.append,
            umask: old.umask,
            rlimits: old.rlimits,
            task_options: task_options(TaskOptions { container: old.container, ..TaskOptions::default() }),
        },
        notify: Notify {
            mail_types: old.mail_types,
            mail_user: Some(old.mail_user).filter(|text| is_mail_user(text)).unwrap_or_default(),
        },
        kind: old.kind,
        name: old.name,
        comment: old.comment,
        admin_comment: old.admin_comment,
        extra: old.extra,
        dependency: old.dependency,
        dependency_text: old.dependency_text,
        kill_on_invalid_dependency: old.kill_on_invalid_dependency,
        outlasts_invalid_dependency: false,
        array: old.array,
        requeue: old.requeue,
        no_kill: old.no_kill,
        reboot: old.reboot,
        script: old.script,
        command: old.command,
        export_none: old.export_none,
        alloc_host: old.alloc_host,
        alloc_sid: old.alloc_sid,
        submit_line: old.submit_line,
        network: old.network,
        mcs_label: old.mcs_label,
        cron: false,
    }
}

fn request(old: old::Request, spread_job: bool) -> Request {
    let placement = PlacementOptions { spread_job, ntasks_per_gpu: old.ntasks_per_tres, ..PlacementOptions::default() };
    Request {
        min_nodes: old.min_nodes,
        max_nodes: old.max_nodes,
        ntasks: old.ntasks,
        ntasks_set: old.ntasks_set,
        cpus_per_task: old.cpus_per_task,
        cpus_per_task_set: old.cpus_per_task_set,
        ntasks_per_node: old.ntasks_per_node,
        ntasks_per_socket: old.ntasks_per_socket,
        ntasks_per_core: old.ntasks_per_core,
        min_cpus_per_node: old.min_cpus_per_node,
        sockets_per_node: old.sockets_per_node,
        cores_per_socket: old.cores_per_socket,
        threads_per_core: old.threads_per_core,
        mem_per_node_mib: old.mem_per_node_mib,
        mem_per_cpu_mib: old.mem_per_cpu_mib,
        mem_per_gres_mib: old.mem_per_gres_mib,
        tmp_disk_mib: old.tmp_disk_mib,
        features: old.features,
        required_nodes: old.required_nodes,
        excluded_nodes: old.excluded_nodes,
        sharing: old.sharing,
        contiguous: old.contiguous,
        overcommit: old.overcommit,
        tres_per_node: old.tres_per_node,
        tres_per_job: old.tres_per_job,
        tres_per_task: old.tres_per_task,
        tres_per_socket: old.tres_per_socket,
        licenses: old.licenses,
        distribution: old.distribution,
        core_spec: old.core_spec,
        placement_options: (placement != PlacementOptions::default()).then(|| Box::new(placement)),
        ..Request::default()
    }
}

fn attempt(old: old::Attempt) -> Attempt {
    let parts = old.allocation.iter().flat_map(|allocation| &allocation.nodes);
    Attempt {
        // Format 1 has no billing weights: a job is billed by its CPUs.
        billing: parts.map(|part| u64::from(part.cpus)).sum(),
        number: old.number,
        allocation: old.allocation,
        nodes: old.nodes,
        placed_ms: old.placed_ms,
        start_ms: old.start_ms,
        end_ms: old.end_ms,
        cause: old.cause,
        wait_status: old.wait_status,
        ..Attempt::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn converted(priority: u32, spec: old::JobSpec) -> JobRow {
        job(old::JobRow { priority, spec: Some(spec), ..old::JobRow::default() })
    }

    #[test]
    fn a_job_keeps_the_priority_that_was_shown() {
        let priority = |stored, asked, nice| {
            let row = converted(stored, old::JobSpec { priority: asked, nice, ..old::JobSpec::default() });
            (row.priority, row.priority_fixed)
        };
        assert_eq!(priority(900, None, 100), (1_000, false));
        assert_eq!(priority(900, None, -100), (800, false));
        assert_eq!(priority(900, Some(900), 100), (900, true));
        assert_eq!(priority(0, Some(0), 100), (0, false), "a held job");
    }

    #[test]
    fn a_mail_address_that_is_a_command_is_dropped() {
        let address = |text: &str| {
            let row = converted(1, old::JobSpec { mail_user: text.into(), ..old::JobSpec::default() });
            row.spec.unwrap().notify.mail_user
        };
        assert_eq!([address("a@example.org"), address("|/tmp/own")], ["a@example.org", ""]);
    }
}
