//! The processors of each task, by `--cpu-bind` and the automatic binding of srun(1).

use muster_dialect::binding::{BindList, CpuBind, CpuRule, Level, mask_text};
use muster_model::resources::BitSet;

use super::dealing::{Demand, deal};
use crate::step_protocol::confinement::{Affinity, Processor};

/// Longest `SLURM_CPU_BIND_LIST`, bytes. The kernel starts no program with a variable of 128 KiB, so a longer one is empty.
const BIND_LIST_BYTES_MAX: usize = 120 * 1024;

type Mask = Vec<Processor>;

pub(super) struct CpuBinding {
    /// One for each task, or one for all.
    masks: Vec<Mask>,
    /// The word in the line of `verbose`; `None`: quiet.
    pub(super) label: Option<&'static str>,
    pub(super) variables: Vec<(&'static str, String)>,
}

/// The processors of the node, and those of the step.
struct Processors<'a> {
    node: &'a [Processor],
    step: Mask,
}

impl CpuBinding {
    /// A batch script or an interactive shell has all cores of its job, and no variables that srun would read.
    pub(super) fn of_script(affinity: &Affinity, cores: &BitSet) -> Self {
        Self { masks: vec![Processors::of(affinity, cores, 0).step], label: None, variables: Vec::new() }
    }

    /// The error says why the rule does not fit the step's cores, in Slurm's words.
    pub(super) fn of(affinity: &Affinity, cores: &BitSet, bind: &CpuBind, demand: &Demand) -> Result<Self, String> {
        let all = Processors::of(affinity, cores, 0);
        let is_whole = all.step.len() == all.node.len();
        let (masks, (kind, label), list) = match &bind.rule {
            Some(rule @ CpuRule::None) if is_whole => (vec![all.step], rule.names(), String::new()),
            None | Some(CpuRule::None | CpuRule::To(_)) => {
                let masks = Processors::of(affinity, cores, demand.threads_per_core).generate(affinity, bind, demand);
                let list = masks.iter().map(|mask| all.text(mask)).collect::<Vec<_>>().join(",");
                (masks, CpuRule::To(Level::Threads).names(), list)
            }
            Some(rule @ CpuRule::Cpus(list)) => {
                (all.listed(list, demand, |it| it.number)?, rule.names(), list.to_string())
            }
            Some(rule) if !is_whole => return Err(needs_whole_node(bind, rule, all.node)),
            Some(rule @ CpuRule::Domains(list)) => {
                (all.listed(list, demand, |it| it.domain)?, rule.names(), list.to_string())
            }
            Some(rule @ CpuRule::Rank) => (all.ranked(|it| it.number), rule.names(), String::new()),
            Some(rule @ CpuRule::DomainRank) => (all.ranked(|it| it.domain), rule.names(), String::new()),
        };
        let variables = bind.variables(kind, if list.len() > BIND_LIST_BYTES_MAX { "" } else { &list });
        Ok(Self { masks, label: bind.is_verbose.then_some(label), variables })
    }

    pub(super) fn of_task(&self, local: usize) -> &[Processor] {
        &self.masks[local % self.masks.len()]
    }
}

impl<'a> Processors<'a> {
    fn of(affinity: &'a Affinity, cores: &BitSet, threads_per_core: usize) -> Self {
        let node = &affinity.processors[..];
        Self { node, step: first_threads(&select(node, |it| cores.contains(it.core)), threads_per_core) }
    }

    /// One mask for all tasks if they have no level, or need more processors than there are.
    fn generate(self, affinity: &Affinity, bind: &CpuBind, demand: &Demand) -> Vec<Mask> {
        let usable = first_threads(&self.step, usize::from(affinity.counts_cores));
        let whole_cores = self.widen(&self.step, Level::Cores);
        let cpus = if affinity.counts_cores { usable.len() } else { whole_cores.len() };
        let needed = demand.tasks.saturating_mul(demand.cpus_per_task);
        let fallback = || CpuBind::parse(&affinity.fallback_bind).ok()?.rule;
        match bind.rule.clone().or_else(|| self.matching_level(needed).map(CpuRule::To)).or_else(fallback) {
            Some(CpuRule::To(level)) if needed <= cpus => {
                deal(&usable, demand, level == Level::Cores).iter().map(|dealt| self.widen(dealt, level)).collect()
            }
            _ => vec![whole_cores],
        }
    }

    /// The level of which the step has exactly as many whole parts as its tasks need processors.
    fn matching_level(&self, needed: usize) -> Option<Level> {
        let parts = |key: fn(&Processor) -> u32| self.step.iter().map(key).collect::<BitSet>();
        let (sockets, cores) = (parts(|it| it.socket), parts(|it| it.core));
        let has_whole_sockets = self.node.iter().all(|it| cores.contains(it.core) || !sockets.contains(it.socket));
        match needed {
            _ if has_whole_sockets && needed == sockets.len() as usize => Some(Level::Sockets),
            _ if needed == cores.len() as usize => Some(Level::Cores),
            _ => (needed == self.step.len()).then_some(Level::Threads),
        }
    }

    /// As in Slurm, a NUMA node includes processors that the step does not have. Only `ConstrainCores` keeps it from them.
    fn widen(&self, dealt: &[Processor], level: Level) -> Mask {
        let (among, key): (&[Processor], fn(&Processor) -> u32) = match level {
            Level::Threads => (&self.step, |it| it.number),
            Level::Cores => (self.node, |it| it.core),
            Level::Sockets => (&self.step, |it| it.socket),
            Level::Domains => (self.node, |it| it.domain),
        };
        let parts: BitSet = dealt.iter().map(key).collect();
        select(among, |it| parts.contains(key(it)))
    }

    /// Each task needs at least one processor of the step, and gets no others.
    fn listed(&self, list: &BindList, demand: &Demand, key: fn(&Processor) -> u32) -> Result<Vec<Mask>, String> {
        let of_task = |local| {
            let named: BitSet = list.of_task(local).iter().copied().collect();
            Some(select(&self.step, |it| named.contains(key(it)))).filter(|mask| !mask.is_empty())
        };
        (0..demand.tasks).map(of_task).collect::<Option<_>>().ok_or_else(|| {
            format!("CPU binding outside of job step allocation, allocated CPUs are: {}.", self.text(&self.step))
        })
    }

    fn ranked(&self, key: fn(&Processor) -> u32) -> Vec<Mask> {
        let parts: BitSet = self.node.iter().map(key).collect();
        parts.iter().map(|part| select(self.node, |it| key(it) == part)).collect()
    }

    /// `0x0F`, as wide as the node.
    fn text(&self, mask: &[Processor]) -> String {
        format!("0x{}", mask_text(&numbers(mask), self.node.len().div_ceil(4)).to_ascii_uppercase())
    }
}

pub(super) fn numbers(mask: &[Processor]) -> Vec<u32> {
    mask.iter().map(|it| it.number).collect()
}

fn select(among: &[Processor], is_wanted: impl Fn(&Processor) -> bool) -> Mask {
    among.iter().copied().filter(is_wanted).collect()
}

/// So many threads of each core; 0: all.
fn first_threads(among: &[Processor], count: usize) -> Mask {
    let count = if count == 0 { usize::MAX } else { count };
    among.chunk_by(|a, b| a.core == b.core).flat_map(|core| core.iter().take(count)).copied().collect()
}

fn needs_whole_node(bind: &CpuBind, rule: &CpuRule, node: &[Processor]) -> String {
    let verbose = if bind.is_verbose { "verbose," } else { "" };
    let threads = if first_threads(node, 1).len() == node.len() { ",one_thread" } else { "" };
    format!("Entire node must be allocated for {verbose}{}{threads}", rule.names().0.trim_end_matches(':'))
}

#[cfg(test)]
mod tests {
    use muster_dialect::distribution::Inner::{Block, Cyclic, FullCyclic};

    use super::*;

    const TWO: Demand =
        Demand { tasks: 2, cpus_per_task: 1, threads_per_core: 0, tasks_per_socket: 0, sockets: Cyclic, cores: Block };

    /// On all of 2 sockets x 2 cores x 2 threads. Each socket is a NUMA node.
    fn masks(affinity: Affinity, bind: &str, demand: Demand) -> String {
        let processor = |n| Processor { number: n, host_number: n, core: n / 2, socket: n / 4, domain: n / 4 };
        let affinity = Affinity { processors: (0..8).map(processor).collect(), ..affinity };
        let binding = CpuBinding::of(&affinity, &BitSet::first(4), &CpuBind::parse(bind).unwrap(), &demand).unwrap();
        (0..demand.tasks).map(|task| mask_text(&numbers(binding.of_task(task)), 1)).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn numa_nodes_and_the_third_level_are_as_the_manual_says() {
        for (bind, demand, expected) in [
            ("ldoms", TWO, "f f0"),
            ("rank_ldom", Demand { tasks: 3, ..TWO }, "f f0 f"),
            ("map_ldom:1,0", TWO, "f0 f"),
            ("mask_ldom:3,2", TWO, "ff f0"),
            ("threads", Demand { sockets: Block, cores: Cyclic, ..TWO }, "1 4"),
            ("threads", Demand { sockets: Block, cores: FullCyclic, cpus_per_task: 2, ..TWO }, "5 a"),
            ("threads", Demand { sockets: Block, tasks_per_socket: 1, ..TWO }, "1 10"),
            ("threads", Demand { threads_per_core: 1, cpus_per_task: 2, ..TWO }, "5 50"),
            ("cores", Demand { threads_per_core: 1, ..TWO }, "3 30"),
        ] {
            assert_eq!(masks(Affinity::default(), bind, demand), expected, "{bind}");
        }
    }

    #[test]
    fn the_site_decides_what_a_cpu_is_and_what_happens_without_a_match() {
        let by_cores = Affinity { counts_cores: true, ..Affinity::default() };
        assert_eq!(masks(by_cores, "", Demand { cpus_per_task: 2, ..TWO }), "f f0");
        let with_fallback = Affinity { fallback_bind: "cores".into(), ..Affinity::default() };
        assert_eq!(masks(with_fallback, "", Demand { tasks: 3, ..TWO }), "3 30 c");
    }
}
