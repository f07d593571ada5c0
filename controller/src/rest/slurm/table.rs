//! The operations below `/slurm` and `/util`.

use muster_fields::json;

use super::{cancel, cluster, configuration, hosts, jobs, nodes, resources, site, submit};
use crate::rest::operation::{Operation, Parameter, operation};

const UPDATE_TIME: Parameter = ("update_time", "Seconds since the epoch. A time in the future gives no records.");
const LISTING: &[Parameter] = &[UPDATE_TIME, ("flags", "ALL: also hidden partitions. Other flags have no effect.")];

pub(in crate::rest) static OPERATIONS: &[Operation] = &[
    operation!(GET "slurm/ping/" cluster::ping, "Ask each controller whether it responds")
        .answer("openapi_ping_array_resp")
        .empty(|out| json::pings(out, &[])),
    operation!(GET "slurm/diag/" cluster::statistics, "Read the statistics of sdiag").answer("openapi_diag_resp"),
    operation!(GET "slurm/conf" configuration::show, "Read the configuration in force")
        .since(45)
        .query(&[UPDATE_TIME])
        .answer("openapi_conf_resp"),
    operation!(GET "slurm/reconfigure/" configuration::reconfigure, "Put the files of this controller in force"),
    operation!(GET "slurm/licenses/" cluster::licenses, "List the licenses")
        .answer("openapi_licenses_resp")
        .list("licenses")
        .empty(|out| json::licenses(out, &[], 0)),
    operation!(GET "slurm/shares" cluster::shares, "List the fair shares")
        .query(&[("accounts", "Only these accounts."), ("users", "Only these users.")])
        .answer("openapi_shares_resp")
        .list("shares")
        .empty(|out| json::shares(out, &[])),
    operation!(GET "slurm/partitions/" cluster::partitions, "List the partitions")
        .query(LISTING)
        .answer("openapi_partition_resp")
        .list("partitions")
        .empty(|out| json::partitions(out, Vec::new(), 0)),
    operation!(GET "slurm/partition/{partition_name}" cluster::partitions, "Read a partition")
        .query(LISTING)
        .answer("openapi_partition_resp")
        .list("partitions")
        .empty(|out| json::partitions(out, Vec::new(), 0)),
    operation!(POST "slurm/partitions/" site::put_partitions, "Create or change partitions")
        .since(45)
        .body("openapi_partitions_mod_req"),
    operation!(DELETE "slurm/partition/{partition_name}" site::delete_partition, "Delete a partition").since(45),
    operation!(GET "slurm/reservations/" cluster::reservations, "List the reservations")
        .query(&[UPDATE_TIME])
        .answer("openapi_reservation_resp")
        .list("reservations")
        .empty(|out| json::reservations(out, &[], 0)),
    operation!(GET "slurm/reservation/{reservation_name}" cluster::reservations, "Read a reservation")
        .query(&[UPDATE_TIME])
        .answer("openapi_reservation_resp")
        .list("reservations")
        .empty(|out| json::reservations(out, &[], 0)),
    operation!(POST "slurm/reservation" site::put_reservation, "Create or change a reservation")
        .since(43)
        .body("reservation_desc_msg")
        .answer("openapi_reservation_mod_resp")
        .empty(site::no_reservations),
    operation!(POST "slurm/reservations/" site::put_reservations, "Create or change several reservations")
        .since(43)
        .body("reservation_mod_req")
        .answer("openapi_reservation_mod_resp")
        .empty(site::no_reservations),
    operation!(DELETE "slurm/reservation/{reservation_name}" site::delete_reservation, "Delete a reservation"),
    operation!(GET "slurm/nodes/" nodes::list, "List the nodes")
        .query(LISTING)
        .answer("openapi_nodes_resp")
        .list("nodes")
        .empty(|out| json::nodes(out, Vec::new(), 0)),
    operation!(GET "slurm/node/{node_name}" nodes::list, "Read a node")
        .query(LISTING)
        .answer("openapi_nodes_resp")
        .list("nodes")
        .empty(|out| json::nodes(out, Vec::new(), 0)),
    operation!(POST "slurm/nodes/" nodes::update, "Change several nodes").body("update_node_msg"),
    operation!(POST "slurm/node/{node_name}" nodes::update, "Change a node").body("update_node_msg"),
    operation!(POST "slurm/new/node/" nodes::create, "Create dynamic nodes").since(44).body("openapi_create_node_req"),
    operation!(DELETE "slurm/node/{node_name}" nodes::delete, "Delete a dynamic node"),
    operation!(GET "slurm/resources/{job_id}" resources::layout, "Read the resources of a running job on each node")
        .since(44)
        .answer("openapi_resource_layout_resp")
        .list("nodes")
        .empty(|out| json::resource_layout(out, &[])),
    operation!(GET "slurm/jobs/" jobs::list, "List the jobs")
        .query(LISTING)
        .answer("openapi_job_info_resp")
        .list("jobs")
        .empty(|out| json::jobs(out, [], 0)),
    operation!(GET "slurm/jobs/state/" jobs::states, "List only the ids and states of jobs")
        .query(&[("job_id", "Only these jobs.")])
        .answer("openapi_job_state_resp")
        .list("jobs")
        .empty(|out| json::job_states(out, [])),
    operation!(GET "slurm/job/{job_id}" jobs::one, "Read a job, or all tasks of an array")
        .query(LISTING)
        .answer("openapi_job_info_resp")
        .list("jobs")
        .empty(|out| json::jobs(out, [], 0)),
    operation!(POST "slurm/job/submit" submit::batch, "Submit a batch job")
        .query(submit::QUERY)
        .body("job_submit_req")
        .answer("openapi_job_submit_response"),
    operation!(POST "slurm/job/allocate" submit::allocation, "Request an allocation without a script")
        .body("job_alloc_req")
        .answer("openapi_job_alloc_resp"),
    operation!(POST "slurm/job/{job_id}" jobs::update, "Change, hold or release a job")
        .body("job_desc_msg")
        .answer("openapi_job_post_response")
        .empty(jobs::no_results),
    operation!(GET "slurm/job/{job_id}/requeue" jobs::requeue_one, "Requeue a job")
        .since(45)
        .query(&[
            ("Incomplete", "true: only if it has not completed."),
            ("Hold", "true: also hold it."),
            ("SpecialExit", "true: hold it in the state SPECIAL_EXIT."),
        ])
        .answer("openapi_job_requeue_resp"),
    operation!(POST "slurm/jobs/requeue" jobs::requeue_listed, "Requeue several jobs")
        .since(45)
        .body("openapi_jobs_requeue_query")
        .answer("openapi_jobs_requeue_resp"),
    operation!(DELETE "slurm/job/{job_id}" cancel::one, "Cancel or signal a job")
        .query(&[
            ("signal", "A name or a number. Without it, the job is cancelled."),
            ("flags", "BATCH_JOB: only the script gets the signal. FULL_JOB: the script and all steps."),
        ])
        .answer("openapi_kill_job_resp")
        .empty(cancel::no_status),
    operation!(DELETE "slurm/jobs/" cancel::matching, "Cancel or signal the jobs that match")
        .body("kill_jobs_msg")
        .answer("openapi_kill_jobs_resp")
        .empty(cancel::no_status),
    operation!(POST "util/hostlist" hosts::fold, "Fold names into a host list")
        .since(44)
        .body("openapi_hostnames_req_resp")
        .answer("openapi_hostlist_req_resp"),
    operation!(POST "util/hostnames" hosts::expand, "Expand a host list")
        .since(44)
        .body("openapi_hostlist_req_resp")
        .answer("openapi_hostnames_req_resp"),
];
