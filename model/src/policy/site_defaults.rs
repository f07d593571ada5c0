//! What slurm.conf adds to a request or takes from it: `DefCpuPerGPU`, `DefMemPerGPU`,
//! `AllowSpecResourcesUsage` and `max_switch_wait`. Source: slurm.conf(5).

use muster_dialect::conf::{Config, Topologies, TopologyKind, parameters};
use muster_dialect::tres::GresRequest;
use muster_proto::durable::{GresBinding, Request, Timing};

use crate::config::Partition;
use crate::inventory::GpuDefaults;
use crate::resources::UNLIMITED;

/// Slurm's default of `max_switch_wait`, seconds.
const SWITCH_WAIT_S: u64 = 300;

/// `partition`: the first one that the job names.
pub fn apply(request: &mut Request, config: &Config, partition: &Partition, topologies: &Topologies) {
    if request.has_spec_resources() && !config.allows_core_spec() {
        request.core_spec = 0;
        request.clear_spec_options();
    }
    if let Some(options) = &mut request.placement_options {
        let most_s = config.scheduler_number("max_switch_wait").unwrap_or(SWITCH_WAIT_S);
        options.switch_wait_s = u64::from(options.switch_wait_s).min(most_s) as u32;
        options.waits_for_switches = options.switches != 0
            && topologies.named_or_default(&partition.topology).is_some_and(|it| it.kind == TopologyKind::Tree);
    }
}

/// Gives a job with GPUs the CPUs and the memory for each, unless it names its own.
pub fn size_by_gpus(request: &mut Request, defaults: GpuDefaults) {
    if defaults == GpuDefaults::default() || !has_gpus(request) {
        return;
    }
    if defaults.cpus != 0 && !request.cpus_per_task_set && request.options().cpus_per_gpu == 0 {
        request.options_mut().cpus_per_gpu = u32::try_from(defaults.cpus).unwrap_or(u32::MAX);
    }
    if request.mem_per_node_mib.or(request.mem_per_cpu_mib).is_none() && request.mem_per_gres_mib == 0 {
        request.mem_per_gres_mib = defaults.mem_mib;
    }
}

/// `ENFORCE_BINDING_GRES`: a job with GPUs gets only cores near them, unless it says otherwise.
pub fn bind_to_gpus(request: &mut Request) {
    if request.options().gres_binding() == GresBinding::Preferred && has_gpus(request) {
        request.options_mut().set_gres_binding(GresBinding::Enforced);
    }
}

/// Gives a job without `--delay-boot` the site's `delay_boot`.
pub fn delay_boot(timing: &mut Timing, config: &Config) {
    timing.delay_boot_s = match timing.delay_boot_s {
        0 => config.word_number::<u32>(&parameters::DELAY_BOOT).unwrap_or(0) * 60,
        // Commands send `--delay-boot=0` like a time limit of 0.
        UNLIMITED => 0,
        own_s => own_s,
    };
}

fn has_gpus(request: &Request) -> bool {
    let lists = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
    lists.iter().any(|list| GresRequest::gpus(&GresRequest::parse_list(list).unwrap_or_default()) != 0)
}
