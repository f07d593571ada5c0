//! The schemas below `/slurm`.

use muster_proto::wire::{LicenseInfo, PartitionInfo};

use super::component::{Component, List, declared, part, written};
use super::{members, specimens};
use crate::json;
use crate::records::{Node, Reservation};

pub(super) const COMPONENTS: &[Component] = &[
    written(
        "openapi_job_info_resp",
        "Jobs that wait, run, or have ended within MinJobAge.",
        |out| json::jobs(out, [specimens::job()], 0),
        "jobs:job_info_msg last_*:uint64",
    ),
    part(
        "job_info",
        "A job. The waiting tasks of an array are one record, with `array_task_string`.",
        "job_resources:job_res step_id:slurm_step_id exit_code,derived_exit_code:process_exit_code_verbose \
         billable_tres:float64 \
         accrue_time,deadline,eligible_time,end_time,last_sched_evaluation,memory_per_cpu,memory_per_node:uint64 \
         preempt_time,preemptable_time,pre_sus_time,resize_time,start_time,submit_time,suspend_time:uint64 \
         cores_per_socket,cpus_per_task,minimum_cpus_per_node,sockets_per_node,tasks_per_*,threads_per_core:uint16 \
         priority_by_partition:priority_by_partition",
    )
    .described(members::of_job),
    part("slurm_step_id", "The ids of a job.", ""),
    declared("part_prio", "Muster writes none.", "partition:text priority:int"),
    part("job_res", "The allocation of a job, or null.", "nodes/allocation:job_res_nodes threads_per_core:uint16")
        .nullable(),
    part("job_res_node", "What a job holds on one node.", "sockets:job_res_socket_array"),
    part("job_res_socket", "A socket of an allocated node.", "cores:job_res_core_array"),
    part("job_res_core", "A core: ALLOCATED to this job, or UNALLOCATED.", ""),
    written("openapi_job_state_resp", "Ids and states of jobs.", |out| json::job_states(out, [specimens::job()]), ""),
    declared("openapi_resource_layout_resp", "The nodes of a running job.", "nodes:node_resource_layout_list"),
    declared(
        "node_resource_layout",
        "The cores, memory and devices of a job on one node.",
        "node,core_bitmap:text sockets_per_node,cores_per_socket,mem_alloc:int channel:uint32 \
         gres:node_gres_layout_list",
    ),
    declared("node_gres_layout", "The devices of one type.", "name,type,index:text count:int"),
    declared(
        "job_desc_msg",
        "A new job, or a change of one. A batch job needs `script`, `current_working_directory` and `environment` \
         (NAME=VALUE). `argv` begins with the script's name. `end_time` and `site_factor` act only in a change. \
         `allocation_node_…`, `reserve_ports`, `tasks_per_board`, `maximum_cpus`, `profile`, `wait_all_nodes`, \
         `cpu_binding…`, `memory_binding…` and `memory_update_…` have no effect. A member of slurmrestd that is missing here is refused by name.",
        "array,clusters,current_working_directory,group_id,kill_warning_signal,script,tres_freq,user_id:text \
         argv,environment:string_array flags,kill_warning_flags,mail_type,profile,shared:words \
         immediate,kill_on_node_fail,requeue,wait_all_nodes:flag \
         allocation_node_list:text allocation_node_port,end_time,reserve_ports,site_factor,tasks_per_board:int \
         container,cpu_binding,cpus_per_tres,memory_binding,memory_per_tres,tres_bind:text spank_environment:string_array \
         cpu_binding_flags,memory_binding_type:words delay_boot,wait_for_switch:int \
         distribution_plane_size:uint16 required_switches:uint32 \
         rlimits/as,rlimits/core,rlimits/cpu,rlimits/data,rlimits/fsize,rlimits/memlock,rlimits/nofile,rlimits/nproc,rlimits/rss,rlimits/stack:uint64 \
         maximum_cpus,maximum_nodes,minimum_boards_per_node,minimum_cpus,minimum_nodes,minimum_sockets_per_board:int \
         memory_update_delay,memory_update_margin:int \
         kill_warning_delay,segment_size:uint16 priority:uint32 begin_time,memory_per_cpu,memory_per_node:uint64",
    )
    .described(members::of_request),
    declared(
        "job_submit_req",
        "One job, or in `jobs` its components.",
        "job:job_desc_msg jobs:job_desc_msg_list script:text",
    ),
    declared("job_alloc_req", "One job, or in `hetjob` its components.", "job:job_desc_msg hetjob:job_desc_msg_list"),
    declared("openapi_job_submit_response", "The new job.", "job_id:int step_id,job_submit_user_msg:text"),
    declared("openapi_job_alloc_resp", "The new allocation.", "job_id:int job_submit_user_msg:text"),
    declared("openapi_job_post_response", "`results` is null. A refusal is in `errors`.", "results:objects_or_null"),
    declared(
        "openapi_jobs_requeue_query",
        "Flags: Hold, Incomplete, SpecialExit.",
        "jobs:selected_step_list flags:words",
    ),
    declared("openapi_job_requeue_resp", "A refusal is in `errors`.", ""),
    declared("openapi_jobs_requeue_resp", "`errors` names the first job that refused.", ""),
    declared(
        "kill_jobs_msg",
        "Ids or filters, all of which must match. An empty or unknown member is refused.",
        "account,job_name,partition,qos,reservation,signal,user_id,user_name,wckey:text flags,job_state,jobs:words \
         nodes:hostlist_string",
    ),
    declared("openapi_kill_job_resp", "`status` is empty unless the job refused.", "status:kill_jobs_resp_msg"),
    declared("openapi_kill_jobs_resp", "`status` has the jobs that refused.", "status:kill_jobs_resp_msg"),
    declared(
        "kill_jobs_resp_job",
        "Why a job got no signal.",
        "error/code:int error/message,error/string,federation/sibling,step_id:text job_id:uint32",
    ),
    written(
        "openapi_nodes_resp",
        "Nodes.",
        |out| json::nodes(out, vec![Node::default()], 0),
        "nodes:nodes last_update:uint64",
    ),
    part(
        "node",
        "A node. `state` has its base state, then its flags. `cpu_load` is in hundredths.",
        "boot_time,free_mem,last_busy,reason_changed_at,resume_after,slurmd_start_time:uint64 \
         tls_cert_last_renewal:uint64 energy:acct_gather_energy active_features,features,partitions:csv_string",
    )
    .described(members::of_node),
    part("acct_gather_energy", "Watts and joules of the node. All 0 without AcctGatherEnergyType.", ""),
    declared(
        "update_node_msg",
        "A change, as with `scontrol update`. DRAIN needs a reason. `resume_after` is in seconds.",
        "comment,extra,gres,reason:text features,features_act:csv_string address,hostname,name:hostlist_string \
         state:words resume_after,weight:uint32 cpu_bind:int",
    ),
    declared("openapi_create_node_req", "A NodeName line of slurm.conf.", "node_conf:text"),
    written(
        "openapi_partition_resp",
        "Partitions.",
        |out| json::partitions(out, vec![PartitionInfo::default()], 0),
        "partitions:partition_info_msg last_update:uint64",
    ),
    part(
        "partition_info",
        "A partition, as `scontrol show partition` has it.",
        "defaults/partition_memory_*,maximums/partition_memory_*:uint64 maximums/over_time_limit,timeouts/*:uint16",
    ),
    declared("openapi_partitions_mod_req", "Partitions to create or change.", "partitions:update_partition_msg_list"),
    written(
        "openapi_reservation_resp",
        "Reservations.",
        |out| json::reservations(out, &[Reservation::default()], 0),
        "reservations:reservation_info_msg last_update:uint64",
    ),
    part(
        "reservation_info",
        "A reservation, as `scontrol show reservation` has it.",
        "start_time,end_time:uint64 core_specializations:reservation_info_core_spec",
    ),
    declared("reservation_core_spec", "Muster writes none.", "node,core:text"),
    declared(
        "reservation_desc_msg",
        "A new reservation, or a change of the one with this name. `duration` is in minutes.",
        "burst_buffer,comment,features,name,partition:text accounts,groups,licenses,users:csv_string flags:words \
         core_count,duration,max_start_delay,node_count,purge_completed/time:uint32 start_time,end_time:uint64 \
         node_list:hostlist_string tres:tres_list",
    ),
    declared("reservation_mod_req", "Reservations to create or change.", "reservations:reservation_desc_msg_list"),
    declared("openapi_reservation_mod_resp", "What was created or changed.", "reservations:reservation_desc_msg_list"),
    written(
        "openapi_licenses_resp",
        "Licenses.",
        |out| json::licenses(out, &[LicenseInfo::default()], 0),
        "licenses:licenses last_update:uint64",
    ),
    part("license", "A license, as `scontrol show licenses` has it.", ""),
    written(
        "openapi_shares_resp",
        "Fair shares.",
        |out| json::shares(out, &specimens::shares()),
        "shares:shares_resp_msg",
    ),
    part("shares_resp_msg", "Each account is followed by what is below it.", "shares:assoc_shares_obj_list"),
    part(
        "assoc_shares_obj_wrap",
        "A line of sshare.",
        "effective_usage,fairshare/*,shares_normalized,usage_normalized:float64 \
         tres/usage:shares_float128_tres_list tres/*:shares_uint64_tres_list",
    ),
    part("shares_uint64_tres", "A limit of a resource, or what running jobs hold of it.", "value:uint64"),
    part("shares_float128_tres", "The used seconds of a resource.", ""),
    written(
        "openapi_ping_array_resp",
        "The controllers, in the order of slurm.conf.",
        |out| json::pings(out, &specimens::pings()),
        "pings:controller_ping_array",
    ),
    part("controller_ping", "`latency` is in microseconds. `primary` marks the first controller, not the leader.", ""),
    written(
        "openapi_diag_resp",
        "The statistics of sdiag.",
        |out| json::statistics(out, &specimens::statistics()),
        "statistics:stats_msg",
    ),
    part(
        "stats_msg",
        "Durations are microseconds. One cycle schedules and backfills, and is shown under both names.",
        "req_time*,job_states_ts,bf_when_last_cycle:uint64 schedule_exit:schedule_exit_fields \
         bf_exit:bf_exit_fields rpcs_by_message_type:stats_msg_rpcs_by_type rpcs_by_user:stats_msg_rpcs_by_user \
         pending_rpcs:stats_msg_rpcs_queue pending_rpcs_by_hostlist:stats_msg_rpcs_dump",
    ),
    part("schedule_exit_fields", "Each cycle counts as `end_job_queue`.", ""),
    part("bf_exit_fields", "Each cycle counts as `end_job_queue`.", ""),
    part("stats_msg_rpc_type", "The requests of one kind.", "average_time:uint64"),
    part("stats_msg_rpc_user", "The requests of one user.", "average_time:uint64"),
    declared("stats_msg_rpc_queue", "Muster writes none.", "type_id,count:int message_type:text"),
    declared("stats_msg_rpc_dump", "Muster writes none.", "type_id:int message_type:text count:hostlist_string"),
    written(
        "openapi_conf_resp",
        "The configuration in force.",
        |out| json::configuration(out, &specimens::config(), &[]),
        "slurm_conf:slurm_conf slurm_conf_meta:slurm_conf_meta",
    ),
    part(
        "slurm_conf",
        "The keys of slurm.conf.",
        "controllers:controllers_array SrunPortRange:port_range DefMemPerCPU,MaxMemPerCPU:uint64 \
         EpilogTimeout,PrologTimeout:uint16",
    ),
    part("slurm_conf_meta", "The lines of `scontrol show config` that are no keys.", "ClusterId:uint16"),
    part("controller", "A SlurmctldHost line.", ""),
    part("port_range", "The first and the last port.", ""),
];

pub(super) const LISTS: &[List] = &[
    ("assoc_shares_obj_list", "assoc_shares_obj_wrap"),
    ("controller_ping_array", "controller_ping"),
    ("controllers_array", "controller"),
    ("job_desc_msg_list", "job_desc_msg"),
    ("job_info_msg", "job_info"),
    ("job_res_core_array", "job_res_core"),
    ("job_res_nodes", "job_res_node"),
    ("job_res_socket_array", "job_res_socket"),
    ("kill_jobs_resp_msg", "kill_jobs_resp_job"),
    ("licenses", "license"),
    ("node_gres_layout_list", "node_gres_layout"),
    ("node_resource_layout_list", "node_resource_layout"),
    ("nodes", "node"),
    ("partition_info_msg", "partition_info"),
    ("priority_by_partition", "part_prio"),
    ("reservation_desc_msg_list", "reservation_desc_msg"),
    ("reservation_info_core_spec", "reservation_core_spec"),
    ("reservation_info_msg", "reservation_info"),
    ("shares_float128_tres_list", "shares_float128_tres"),
    ("shares_uint64_tres_list", "shares_uint64_tres"),
    ("stats_msg_rpcs_by_type", "stats_msg_rpc_type"),
    ("stats_msg_rpcs_by_user", "stats_msg_rpc_user"),
    ("stats_msg_rpcs_dump", "stats_msg_rpc_dump"),
    ("stats_msg_rpcs_queue", "stats_msg_rpc_queue"),
    ("update_partition_msg_list", "partition_info"),
];
