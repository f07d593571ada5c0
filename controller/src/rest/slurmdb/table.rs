//! The operations below `/slurmdb`.

use super::database::{self, empty_list};
use super::filters::{
    ACCOUNTS, ASSOCIATIONS, CLUSTERS, NO_EFFECT, QOS, USERS, WCKEYS, described, of_post, without_effect,
};
use super::{amend, change, delete, history, job_filters, lists};
use crate::rest::operation::{Operation, Parameter, operation};

const INSTANCES: &[Parameter] = &[
    ("cluster", NO_EFFECT),
    ("extra", NO_EFFECT),
    ("format", NO_EFFECT),
    ("instance_id", NO_EFFECT),
    ("instance_type", NO_EFFECT),
    ("node_list", NO_EFFECT),
    ("time_end", NO_EFFECT),
    ("time_start", NO_EFFECT),
];

pub(in crate::rest) static OPERATIONS: &[Operation] = &[
    operation!(GET "slurmdb/ping/" database::ping, "Ask whether accounting responds")
        .answer("openapi_slurmdbd_ping_resp")
        .empty(|out| empty_list(out, "pings")),
    operation!(GET "slurmdb/diag/" database::statistics, "Read the statistics of requests")
        .answer("openapi_slurmdbd_stats_resp"),
    operation!(GET "slurmdb/conf" database::settings, "Read the settings of accounting")
        .since(45)
        .answer("openapi_slurmdbd_conf_resp"),
    operation!(GET "slurmdb/config" database::everything, "Read all accounts, users, associations and QOS")
        .answer("openapi_slurmdbd_config_resp"),
    operation!(POST "slurmdb/config" change::everything, "Create or change records of all kinds")
        .body("openapi_slurmdbd_config_resp"),
    operation!(GET "slurmdb/jobs/" history::list, "List current and past jobs")
        .query(job_filters::QUERY)
        .answer("openapi_slurmdbd_jobs_resp")
        .list("jobs")
        .empty(|out| empty_list(out, "jobs")),
    operation!(GET "slurmdb/job/{job_id}" history::one, "Read a current or past job, or all tasks of an array")
        .answer("openapi_slurmdbd_jobs_resp")
        .list("jobs")
        .empty(|out| empty_list(out, "jobs")),
    operation!(POST "slurmdb/jobs/" amend::listed, "Change the records of finished jobs")
        .since(44)
        .body("openapi_job_modify_req")
        .answer("openapi_job_modify_resp")
        .empty(|out| empty_list(out, "results")),
    operation!(POST "slurmdb/job/{job_id}" amend::one, "Change the record of a finished job")
        .since(44)
        .body("job_modify")
        .answer("openapi_job_modify_resp")
        .empty(|out| empty_list(out, "results")),
    operation!(GET "slurmdb/accounts/" lists::accounts, "List the accounts")
        .query(&described(ACCOUNTS))
        .answer("openapi_accounts_resp")
        .list("accounts")
        .empty(|out| empty_list(out, "accounts")),
    operation!(GET "slurmdb/account/{account_name}" lists::accounts, "Read an account")
        .query(&described(ACCOUNTS))
        .answer("openapi_accounts_resp")
        .list("accounts")
        .empty(|out| empty_list(out, "accounts")),
    operation!(POST "slurmdb/accounts/" change::accounts, "Create or change accounts").body("openapi_accounts_resp"),
    operation!(POST "slurmdb/accounts_association/" change::add_accounts, "Add accounts below a parent")
        .body("openapi_accounts_add_cond_resp")
        .answer("openapi_accounts_add_cond_resp_str")
        .empty(|out| out.key("added_accounts").text("")),
    operation!(DELETE "slurmdb/account/{account_name}" delete::account, "Delete an account and the associations below it")
        .answer("openapi_accounts_removed_resp")
        .empty(|out| empty_list(out, "removed_accounts")),
    operation!(GET "slurmdb/users/" lists::users, "List the users")
        .query(&described(USERS))
        .answer("openapi_users_resp")
        .list("users")
        .empty(|out| empty_list(out, "users")),
    operation!(GET "slurmdb/user/{name}" lists::users, "Read a user")
        .query(&described(USERS))
        .answer("openapi_users_resp")
        .list("users")
        .empty(|out| empty_list(out, "users")),
    operation!(POST "slurmdb/users/" change::users, "Create, change or rename users").body("openapi_users_resp"),
    operation!(POST "slurmdb/users_association/" change::add_users, "Add users to accounts")
        .query(&[("update_time", NO_EFFECT), ("flags", NO_EFFECT)])
        .body("openapi_users_add_cond_resp")
        .answer("openapi_users_add_cond_resp_str")
        .empty(|out| out.key("added_users").text("")),
    operation!(DELETE "slurmdb/user/{name}" delete::user, "Delete a user with all associations"),
    operation!(GET "slurmdb/associations/" lists::associations, "List the associations")
        .query(&described(ASSOCIATIONS))
        .answer("openapi_assocs_resp")
        .list("associations")
        .empty(|out| empty_list(out, "associations")),
    operation!(GET "slurmdb/association/" lists::association, "Read the one association that matches")
        .query(&described(ASSOCIATIONS))
        .answer("openapi_assocs_resp")
        .list("associations")
        .empty(|out| empty_list(out, "associations")),
    operation!(POST "slurmdb/associations/" change::associations, "Create or change associations")
        .body("openapi_assocs_resp"),
    operation!(DELETE "slurmdb/associations/" delete::associations, "Delete the associations that match")
        .query(&described(ASSOCIATIONS))
        .answer("openapi_assocs_removed_resp")
        .empty(|out| empty_list(out, "removed_associations")),
    operation!(DELETE "slurmdb/association/" delete::association, "Delete the one association that matches")
        .query(&described(ASSOCIATIONS))
        .answer("openapi_assocs_removed_resp")
        .empty(|out| empty_list(out, "removed_associations")),
    operation!(GET "slurmdb/qos/" lists::qos, "List the QOS")
        .query(&described(QOS))
        .answer("openapi_slurmdbd_qos_resp")
        .list("qos")
        .empty(|out| empty_list(out, "qos")),
    operation!(GET "slurmdb/qos/{qos}" lists::qos, "Read a QOS")
        .query(&described(QOS))
        .answer("openapi_slurmdbd_qos_resp")
        .list("qos")
        .empty(|out| empty_list(out, "qos")),
    operation!(POST "slurmdb/qos/" change::qos, "Create or change QOS")
        .query(&of_post(QOS))
        .body("openapi_slurmdbd_qos_resp"),
    operation!(DELETE "slurmdb/qos/{qos}" delete::qos, "Delete a QOS")
        .answer("openapi_slurmdbd_qos_removed_resp")
        .empty(|out| empty_list(out, "removed_qos")),
    operation!(GET "slurmdb/wckeys/" lists::wckeys, "List the workload keys")
        .query(&described(WCKEYS))
        .answer("openapi_wckey_resp")
        .list("wckeys")
        .empty(|out| empty_list(out, "wckeys")),
    operation!(GET "slurmdb/wckey/{id}" lists::wckeys, "List the workload keys of a name")
        .query(&described(WCKEYS))
        .answer("openapi_wckey_resp")
        .list("wckeys")
        .empty(|out| empty_list(out, "wckeys")),
    operation!(POST "slurmdb/wckeys/" change::wckeys, "Give workload keys to users")
        .query(&of_post(WCKEYS))
        .body("openapi_wckey_resp"),
    operation!(DELETE "slurmdb/wckey/{id}" delete::wckey, "Take the workload key of a name from all users")
        .answer("openapi_wckey_removed_resp")
        .empty(|out| empty_list(out, "deleted_wckeys")),
    operation!(GET "slurmdb/clusters/" database::clusters, "List the one cluster")
        .query(&described(CLUSTERS))
        .answer("openapi_clusters_resp")
        .list("clusters")
        .empty(|out| empty_list(out, "clusters")),
    operation!(GET "slurmdb/cluster/{cluster_name}" database::clusters, "Read the cluster")
        .query(&described(CLUSTERS))
        .answer("openapi_clusters_resp")
        .list("clusters")
        .empty(|out| empty_list(out, "clusters")),
    operation!(POST "slurmdb/clusters/" change::clusters, "Accept this cluster, and refuse any other")
        .query(&[("update_time", NO_EFFECT)])
        .body("openapi_clusters_resp"),
    operation!(DELETE "slurmdb/cluster/{cluster_name}" delete::cluster, "Refuse to delete this cluster")
        .query(&without_effect(CLUSTERS))
        .answer("openapi_clusters_removed_resp")
        .empty(|out| empty_list(out, "deleted_clusters")),
    operation!(GET "slurmdb/tres/" database::tres, "List the tracked resources")
        .answer("openapi_tres_resp")
        .list("TRES")
        .empty(|out| empty_list(out, "TRES")),
    operation!(POST "slurmdb/tres/" change::tres, "Accept the resources of AccountingStorageTRES, and refuse others")
        .body("openapi_tres_resp"),
    operation!(GET "slurmdb/instances/" database::instances, "List cloud instances. None are recorded")
        .query(INSTANCES)
        .answer("openapi_instances_resp")
        .list("instances")
        .empty(|out| empty_list(out, "instances")),
    operation!(GET "slurmdb/instance/" database::instances, "Read a cloud instance. None are recorded")
        .query(INSTANCES)
        .answer("openapi_instances_resp")
        .list("instances")
        .empty(|out| empty_list(out, "instances")),
];
