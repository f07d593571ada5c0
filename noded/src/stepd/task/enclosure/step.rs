//! The enclosure of one step, derived from its launch file.

use muster_dialect::binding::{CpuBind, MemBind};
use muster_dialect::distribution::{Distribution, Inner, NodeOrder};
use muster_dialect::errno::{ESLURM_CONTAINER_NOT_CONFIGURED, ESLURMD_CPU_BIND_ERROR};
use muster_dialect::step::StepId;
use muster_model::resources::BitSet;

use super::affinity::Binding;
use super::container::Container;
use super::cpu_binding::CpuBinding;
use super::dealing::Demand;
use crate::containment::security_label::SecurityLabel;
use crate::step_protocol::confinement::{Affinity, Cgroups};
use crate::step_protocol::messages::{EXIT_CODE_1, Launch};
use crate::stepd::plan::TaskPlan;
use crate::stepd::plan::environment::Environment;

/// srun exits with the low byte of Slurm's error number.
const BIND_FAILED: u32 = (ESLURMD_CPU_BIND_ERROR.code & 0xff) << 8;

pub(crate) struct Enclosure<'a> {
    cgroups: Option<&'a Cgroups>,
    binding: Option<Binding>,
    pub(crate) namespace: &'a str,
    /// 0: none.
    imex_channel: u32,
    labels: [Option<SecurityLabel<'a>>; 2],
    pub(crate) container: Option<Container<'a>>,
}

impl<'a> Enclosure<'a> {
    /// The error is the step's wait status, and a text whose last line is the reason.
    pub(crate) fn of(launch: &'a Launch, tasks: usize) -> Result<Self, (u32, String)> {
        let confinement = launch.confinement.as_deref();
        let binding = confinement.and_then(|it| it.affinity.as_ref()).map(|affinity| binding(launch, affinity, tasks));
        let binding =
            binding.transpose().map_err(|why| (BIND_FAILED, format!("{why}\n{}", ESLURMD_CPU_BIND_ERROR.text())))?;
        let container = match (launch.task_options().container, confinement.and_then(|it| it.runtime.as_ref())) {
            (bundle, _) if bundle.is_empty() => None,
            (bundle, Some(runtime)) => Some(Container::new(launch, runtime, bundle)),
            (_, None) => return Err((EXIT_CODE_1, ESLURM_CONTAINER_NOT_CONFIGURED.text())),
        };
        let context = launch.job().map(|job| job.selinux_context()).filter(|context| !context.is_empty());
        let profile = confinement.and_then(|it| it.apparmor_profile.as_deref());
        let labels = [context.map(SecurityLabel::SeLinux), profile.map(SecurityLabel::AppArmor)];
        let imex_channel = launch.facts().map_or(0, |facts| facts.imex_channel);
        Ok(Self { cgroups: launch.cgroups(), binding, namespace: &launch.namespace, imex_channel, labels, container })
    }

    /// Lets this process, and those that it starts, see the job's IMEX channel and no other.
    pub(crate) fn show_imex_channel(&self) -> std::io::Result<()> {
        if self.imex_channel == 0 {
            return Ok(());
        }
        let shown = crate::namespace::show_imex_channel(self.imex_channel);
        shown.map_err(|e| std::io::Error::other(format!("cannot make IMEX channel {}: {e}", self.imex_channel)))
    }

    /// Puts this process into the cgroups and the namespace of a task. To be called after the fork, before it becomes the user.
    pub(crate) fn enter(&self, task: &TaskPlan) -> std::io::Result<()> {
        let entered = self.cgroups.map_or(Ok(()), |cgroups| cgroups.enter(task.local));
        entered.map_err(|e| std::io::Error::other(format!("cannot enter the cgroups of the step: {e}")))?;
        crate::namespace::enter(self.namespace)?;
        if self.namespace.is_empty() { Ok(()) } else { self.show_imex_channel() }
    }

    /// Whether the step's programs get a security label.
    pub(crate) fn has_label(&self) -> bool {
        self.labels.iter().any(Option::is_some)
    }

    /// Gives the step's security labels to all programs that this process starts. The error is a line for the user.
    pub(crate) fn label_programs(&self) -> Result<(), String> {
        self.labels.into_iter().flatten().try_for_each(SecurityLabel::set_for_exec)
    }

    /// The cores that a task is bound to; `None`: tasks are not bound.
    pub(crate) fn cores(&self, local: usize) -> Option<BitSet> {
        self.binding.as_ref().map(|binding| binding.cpus.of_task(local).iter().map(|it| it.core).collect())
    }

    /// Binds this process, and sets the variables that say how. The error is a line for the user.
    pub(crate) fn bind(&self, task: &TaskPlan, node_name: &str, env: &mut Environment) -> Result<(), String> {
        self.binding.as_ref().map_or(Ok(()), |binding| binding.apply(task, node_name, env))
    }
}

fn binding(launch: &Launch, affinity: &Affinity, tasks: usize) -> Result<Binding, String> {
    let order = launch.order.as_ref().expect("tasks come from an order");
    let cores = order.place.as_ref().map(|place| BitSet::from_bytes(&place.cores)).unwrap_or_default();
    let Some(spec) = order.spec.as_ref().filter(|_| StepId(launch.step).is_normal()) else {
        return Ok(Binding { cpus: CpuBinding::of_script(affinity, &cores), memory: MemBind::default() });
    };
    let options = launch.task_options();
    let distribution = Distribution::parse(&spec.distribution).unwrap_or_default();
    let fills_sockets = affinity.fills_sockets || matches!(distribution.nodes, Some(NodeOrder::Plane(_)));
    let demand = Demand {
        tasks,
        cpus_per_task: spec.cpus_per_task.max(1) as usize,
        threads_per_core: options.threads_per_core as usize,
        tasks_per_socket: options.tasks_per_socket as usize,
        sockets: distribution.sockets.unwrap_or(if fills_sockets { Inner::Block } else { Inner::Cyclic }),
        cores: distribution.cores.unwrap_or(Inner::Block),
    };
    let of_job = order.facts.as_ref().map_or("", |facts| &facts.cpu_bind);
    let words = format!("{},{of_job},{}", affinity.default_bind, options.cpu_bind);
    let bind = CpuBind::parse(&words).map_err(|e| e.to_string())?;
    let memory = MemBind::parse(&options.mem_bind).map_err(|e| e.to_string())?;
    Ok(Binding { cpus: CpuBinding::of(affinity, &cores, &bind, &demand)?, memory })
}
