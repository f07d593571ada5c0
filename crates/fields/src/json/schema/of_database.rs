//! The schemas below `/slurmdb`.

use super::component::{Component, List, declared, part, written};
use super::members;
use super::specimens::{self, lines};
use crate::json;

pub(super) const COMPONENTS: &[Component] = &[
    written(
        "openapi_slurmdbd_jobs_resp",
        "The jobs of sacct.",
        |out| json::runs(out, &specimens::runs()),
        "jobs:job_list",
    ),
    part(
        "job",
        "One run of a job.",
        "association:assoc_short exit_code,derived_exit_code:process_exit_code_verbose steps:step_list \
         required/memory_*,time/planned:uint64 tres/*:tres_list wckey:wckey_tag_struct",
    )
    .described(members::of_run),
    part(
        "step",
        "A step of a run.",
        "exit_code:process_exit_code_verbose nodes/list:hostlist tres/*:tres_list \
         statistics/energy/consumed,time/start,time/end:uint64",
    )
    .described(members::of_step),
    part("wckey_tag_struct", "The WCKey of a job.", ""),
    declared(
        "job_modify",
        "A change of a job's record, as with `sacctmgr modify job`.",
        "comment/administrator,comment/job,comment/system,extra,wckey:text \
         derived_exit_code:process_exit_code_verbose",
    ),
    declared(
        "openapi_job_modify_req",
        "One change for several jobs.",
        "job_id_list:selected_step_list job_rec:job_modify",
    ),
    declared("openapi_job_modify_resp", "The changed jobs.", "results:string_list"),
    written("openapi_accounts_resp", "Accounts.", |out| json::accounts(out, &lines()), "accounts:account_list"),
    part("account", "An account.", "associations:assoc_short_list coordinators:coord_list"),
    part("coord", "A coordinator of an account, or an account that a user coordinates.", ""),
    declared(
        "openapi_accounts_add_cond_resp",
        "As `sacctmgr add account`.",
        "association_condition:accounts_add_cond account:account_short",
    ),
    declared("accounts_add_cond", "The accounts to add.", "accounts,clusters:string_list association:assoc_rec_set"),
    declared("account_short", "The settings of each new account.", "description,organization:text"),
    declared("openapi_accounts_add_cond_resp_str", "What was added, as text.", "added_accounts:text"),
    declared("openapi_accounts_removed_resp", "The removed accounts.", "removed_accounts:string_list"),
    written("openapi_users_resp", "Users.", |out| json::users(out, &lines(), ""), "users:user_list"),
    part("user", "A user.", "associations:assoc_short_list coordinators:coord_list wckeys:wckey_list"),
    declared(
        "openapi_users_add_cond_resp",
        "As `sacctmgr add user`.",
        "association_condition:users_add_cond user:user_short",
    ),
    declared(
        "users_add_cond",
        "Each user gets an association with each account and partition.",
        "accounts,clusters,partitions,users,wckeys:string_list association:assoc_rec_set",
    ),
    declared(
        "user_short",
        "The settings of each new user.",
        "adminlevel:words defaultaccount,defaultwckey:text defaultqos:int",
    ),
    declared("openapi_users_add_cond_resp_str", "What was added, as text.", "added_users:text"),
    written("openapi_assocs_resp", "Associations.", |out| json::associations(out, &lines()), "associations:assoc_list"),
    part(
        "assoc",
        "An association with its limits. In a change, `infinite` removes a limit.",
        "accounting:accounting_list max/tres/*:tres_list qos:qos_string_id_list",
    ),
    part("assoc_short", "What identifies an association.", ""),
    declared(
        "assoc_rec_set",
        "The settings of each new association, named as in sacctmgr.",
        "comment,defaultqos,parent:text fairshare:int qoslevel:qos_string_id_list \
         grpjobs,grpjobsaccrue,grpsubmitjobs,grpwall,maxjobs,maxjobsaccrue,maxsubmitjobs:uint32 \
         maxwalldurationperjob,minpriothresh,priority:uint32 \
         grptres,grptresmins,grptresrunmins,maxtresminsperjob,maxtresperjob,maxtrespernode:tres_list",
    ),
    declared("accounting", "The use of a resource in one period.", "allocated/seconds,id,id_alt,start:int TRES:tres"),
    declared("openapi_assocs_removed_resp", "The removed associations.", "removed_associations:string_list"),
    written("openapi_slurmdbd_qos_resp", "QOS.", |out| json::qos(out, &lines()), "qos:qos_list"),
    part(
        "qos",
        "A QOS with its limits. In a change, `infinite` removes a limit.",
        "limits/max/tres/*,limits/min/tres/*:tres_list limits/factor,usage_factor,usage_threshold:float64",
    ),
    declared("openapi_slurmdbd_qos_removed_resp", "The removed QOS.", "removed_qos:string_list"),
    written("openapi_wckey_resp", "WCKeys.", |out| json::wckeys(out, &lines()), "wckeys:wckey_list"),
    part("wckey", "A WCKey of one user.", "accounting:accounting_list"),
    declared("openapi_wckey_removed_resp", "The removed WCKeys.", "deleted_wckeys:string_list"),
    written(
        "openapi_clusters_resp",
        "This cluster.",
        |out| json::clusters(out, &lines(), ""),
        "clusters:cluster_rec_list",
    ),
    part("cluster_rec", "A cluster with the resources of its nodes.", "associations/root:assoc_short tres:tres_list"),
    declared("openapi_clusters_removed_resp", "The removed clusters.", "deleted_clusters:string_list"),
    written(
        "openapi_tres_resp",
        "The tracked resources.",
        |out| json::tracked_tres(out, "TRES", &lines()),
        "TRES:tres_list",
    ),
    declared("openapi_instances_resp", "Instances of cloud nodes.", "instances:instance_list"),
    declared(
        "instance",
        "The machine that a cloud node has run on.",
        "cluster,extra,instance_id,instance_type,node_name:text time/time_start,time/time_end:int",
    ),
    declared(
        "openapi_slurmdbd_config_resp",
        "All records of accounting but jobs.",
        "accounts:account_list associations:assoc_list clusters:cluster_rec_list instances:instance_list \
         qos:qos_list tres:tres_list users:user_list wckeys:wckey_list",
    ),
    written(
        "openapi_slurmdbd_conf_resp",
        "The configuration of accounting.",
        |out| json::database_configuration(out, &specimens::config()),
        "slurmdbd_conf:slurmdbd_conf",
    ),
    part(
        "slurmdbd_conf",
        "The keys of slurmdbd.conf. Those without a meaning here are empty.",
        "Purge*:slurmdb_purge_units",
    ),
    part("slurmdb_purge_units", "How long records are kept.", ""),
    written(
        "openapi_slurmdbd_stats_resp",
        "The statistics of sacctmgr.",
        |out| json::database_statistics(out, &specimens::statistics()),
        "statistics:stats_rec",
    ),
    part("stats_rec", "Durations are microseconds.", "rollups:rollup_stats RPCs:stats_rpc_list users:stats_user_list"),
    part("rollup_stats", "All 0: usage is summed up while jobs run.", ""),
    part("stats_rpc", "The requests of one kind.", ""),
    part("stats_user", "The requests of one user.", ""),
    written(
        "openapi_slurmdbd_ping_resp",
        "The controllers, which are also the database.",
        |out| json::database_pings(out, &specimens::pings()),
        "pings:slurmdbd_ping_array",
    ),
    part("slurmdbd_ping", "`latency` is in microseconds.", ""),
];

pub(super) const LISTS: &[List] = &[
    ("account_list", "account"),
    ("accounting_list", "accounting"),
    ("assoc_list", "assoc"),
    ("assoc_short_list", "assoc_short"),
    ("cluster_rec_list", "cluster_rec"),
    ("coord_list", "coord"),
    ("instance_list", "instance"),
    ("job_list", "job"),
    ("qos_list", "qos"),
    ("qos_string_id_list", "text"),
    ("slurmdbd_ping_array", "slurmdbd_ping"),
    ("stats_rpc_list", "stats_rpc"),
    ("stats_user_list", "stats_user"),
    ("step_list", "step"),
    ("user_list", "user"),
    ("wckey_list", "wckey"),
];
