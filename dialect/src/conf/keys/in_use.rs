//! The words of long lists that this version acts on, or that ask for what it always does. Other words cause a note.

/// SchedulerParameters
pub(super) const SCHEDULER: &[&str] = &[
    "bf_continue",
    "bf_interval",
    "bf_job_part_count_reserve",
    "bf_licenses",
    "bf_max_job_test",
    "bf_min_prio_reserve",
    "bf_resolution",
    "bf_shortest_first",
    "bf_window",
    "default_queue_depth",
    "disable_hetjob_steps",
    "enable_hetjob_steps",
    "enable_user_top",
    "extra_constraints",
    "jobs_per_user_per_hour",
    "max_script_size",
    "max_switch_wait",
    "nohold_on_prolog_fail",
    "pack_serial_at_end",
    "preempt_reorder_count",
    "preempt_strict_order",
    "preempt_youngest_first",
    "requeue_delay",
    "spec_cores_first",
    "whole_hetjob",
];

/// SelectTypeParameters
pub(super) const SELECT: &[&str] = &[
    "CR_CORE",
    "CR_CORE_DEFAULT_DIST_BLOCK",
    "CR_CORE_MEMORY",
    "CR_CPU",
    "CR_CPU_MEMORY",
    "CR_LLN",
    "CR_MEMORY",
    "CR_NO_DIST_TOPO_BLOCK",
    "CR_ONE_TASK_PER_CORE",
    "CR_PACK_NODES",
    "CR_SOCKET",
    "CR_SOCKET_MEMORY",
];

/// SlurmctldParameters
pub(super) const SLURMCTLD: &[&str] = &[
    "cloud_dns",
    "cloud_reg_addrs",
    "enable_configless",
    "enable_expedited_requeue",
    "idle_on_node_suspend",
    "muster_admin_hosts",
    "muster_diskless_nodes",
    "muster_election_ms",
    "muster_gpu_faults",
    "muster_idle_gpu_end",
    "muster_idle_gpu_warn",
    "muster_lua_seconds",
    "muster_lua_version",
    "muster_replica_port",
    "muster_rest_cert",
    "muster_rest_key",
    "muster_rest_port",
    "muster_rest_socket",
    "muster_rest_url",
    "muster_snapshot_count",
    "muster_snapshot_dir",
    "muster_snapshot_interval",
    "muster_suspect_nodes",
    "node_reg_mem_percent",
    "power_save_interval",
    "power_save_min_interval",
    "preempt_send_user_signal",
    "reboot_from_controller",
    "rl_bucket_size",
    "rl_enable",
    "rl_refill_period",
    "rl_refill_rate",
    "rl_table_size",
];

/// TLSParameters. `load_system_certificates` has a warning of its own.
pub(super) const TLS: &[&str] = &[
    "ca_cert_file",
    "ctld_cert_file",
    "ctld_cert_key_file",
    "load_system_certificates",
    "muster_client_cert_file",
    "muster_client_cert_key_file",
    "muster_clients",
    "muster_migrate",
    "slurmd_cert_file",
    "slurmd_cert_key_file",
];

/// AuthAltParameters
pub(super) const AUTH_ALT: &[&str] = &[
    "disable_token_creation",
    "jwks",
    "jwt_key",
    "max_token_lifespan",
    "muster_audience",
    "muster_issuer",
    "muster_user_domain",
    "userclaimfield",
];
