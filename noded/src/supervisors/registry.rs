//! [`Steps`] with real processes. Its calls hand their work to the spool's thread, and never touch the spool themselves.

mod earlier_steps;
mod hooks;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use muster_channel::outside::Resident;
use muster_channel::{BoxFuture, BoxStream};
use muster_dialect::conf::HealthCheck;
use muster_model::agent::{AttemptKey, FoundStep, Input, StepKey};
use muster_proto::durable::{GpuHealth, Measure, RecordFeatures};
use muster_proto::wire::{
    BroadcastDone, BroadcastStart, FilePart, LaunchStep, PidInfo, PrepareAttempt, ReadFilePart, Trouble,
};
use tokio::net::UnixStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tracing::{Instrument, Span, debug, info, warn};

use super::Probes;
use super::context::{Context, StepSettings};
use super::newest_write::NewestWrite;
use super::steps::{Ending, News, SpoolWork, Steps};
use super::{cleanup, namespaces, thaw_checks, unkillable, watch};
use crate::broadcast;
use crate::containment::daemon_children;
use crate::file_reading::not_read;
use crate::hooks::{Hook, HookContext};
use crate::host::{self, Load, shortage};
use crate::job_user::JobUser;
use crate::namespace::JobDirectory;
use crate::spool::{Spool, lease_file, room, step_socket};
use crate::step_protocol::messages::{End, Launch, Quiet, Signal, ToStep, to_step};

/// Orders that wait for one supervisor.
const ORDERS_WAITING_MAX: usize = 256;
/// How long a check of the node's health waits for the spool.
const CHECK_WAIT_MAX: Duration = Duration::from_secs(5);
/// How long a daemon that stops waits for the starts that it has ordered. The spool may hang.
const STARTS_WAIT_MAX: Duration = Duration::from_secs(1);

/// The supervisors of this node. Clones share them.
#[derive(Clone)]
pub struct Supervisors {
    pub(super) context: Arc<Context>,
    spool_thread: Resident,
    lease_write: Arc<NewestWrite<()>>,
    /// Where orders go, for each supervisor that is watched.
    orders: Arc<Mutex<BTreeMap<StepKey, mpsc::Sender<ToStep>>>>,
    /// Each start that is under way holds a receiver.
    starts: tokio::sync::watch::Sender<()>,
}

impl Supervisors {
    /// Those that work in `spool`.
    ///
    /// # Errors
    /// The spool's thread cannot be started.
    pub fn new(spool: &Spool, settings: StepSettings) -> io::Result<Self> {
        if let Err(e) = daemon_children::adopt_orphans() {
            warn!("processes of killed supervisors may not be found: {e}");
        }
        Ok(Self {
            context: Arc::new(Context::new(spool, settings)),
            spool_thread: Resident::start("SlurmdSpoolDir", &spool.path.to_string_lossy())?,
            lease_write: Arc::default(),
            orders: Arc::default(),
            starts: tokio::sync::watch::Sender::default(),
        })
    }

    /// Lets the ordered starts happen before the daemon ends. After a rollback, the next daemon would count their steps as lost.
    pub async fn finish_starts(&self) {
        if timeout(STARTS_WAIT_MAX, self.starts.closed()).await.is_err() {
            warn!("ending although {} steps are still being started", self.starts.receiver_count());
        }
    }

    /// Applies a new configuration to everything that is started from now on.
    pub fn reconfigure(&self, settings: StepSettings) {
        self.context.set_settings(settings);
    }

    /// Whether steps can get the cgroups that the site asks for.
    #[must_use]
    pub fn can_confine(&self) -> bool {
        !self.context.settings().confinement.has_problem()
    }

    /// Feeds the hardware watchdog whenever one is configured.
    ///
    /// # Errors
    /// Its thread cannot be started.
    pub fn start_watchdog(&self) -> std::io::Result<super::Watchdog> {
        super::Watchdog::start(self.context.clone())
    }

    /// `launch` makes the launch file. `None`: the supervisor runs already.
    fn watch(&self, step: StepKey, launch: impl FnOnce(&Context) -> Option<Launch> + Send + 'static) {
        let (orders, waiting) = mpsc::channel(ORDERS_WAITING_MAX);
        self.orders().insert(step, orders);
        self.context.stored_lease.on_ordered(step);
        self.context.gpus.on_step_started(step.attempt);
        let supervisors = self.clone();
        let starting = self.starts.subscribe();
        self.spawn(self.context.names.of_step(step), async move {
            watch::watch(&supervisors.context, step, launch(&supervisors.context), starting, waiting).await;
            supervisors.orders().remove(&step);
            unkillable::run_program_if_left(&supervisors.context, step).await;
        });
    }

    /// Starts a task on the spool's thread. What it logs names the job.
    fn spawn(&self, job: Span, work: impl Future<Output = ()> + Send + 'static) {
        self.spool_thread.spawn(work.instrument(job));
    }

    /// Asks a supervisor. Without an answer in time, the result is empty.
    async fn ask<T: Default + Send + 'static>(
        &self,
        question: impl Future<Output = io::Result<T>> + Send + 'static,
    ) -> T {
        match timeout(step_socket::ANSWER_MAX, self.spool_thread.call(question)).await {
            Ok(Ok(Ok(answer))) => answer,
            _ => T::default(),
        }
    }

    fn order(&self, step: StepKey, body: to_step::Body) {
        let _job = self.context.names.of_step(step).entered();
        debug!(target: "flag::Steps", order = ?body, "Steps");
        let orders = self.orders();
        match orders.get(&step).map(|orders| orders.try_send(ToStep { body: Some(body) })) {
            Some(Ok(())) => {}
            Some(Err(e)) => warn!("an order was lost: {e}"),
            None => info!("an order came when the step had no supervisor"),
        }
    }

    fn orders(&self) -> MutexGuard<'_, BTreeMap<StepKey, mpsc::Sender<ToStep>>> {
        self.orders.lock().expect("no holder of this lock panics")
    }
}

impl Steps for Supervisors {
    fn open(&self, news: News) -> BoxFuture<'_, Vec<FoundStep>> {
        self.context.set_news(news);
        Box::pin(async { self.spool_thread.call(self.clone().find_all()).await.expect("it is closed only later") })
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.spool_thread.stop())
    }

    fn use_spool(&self, work: SpoolWork) {
        self.spool_thread.run(work);
    }

    fn is_spool_hanging(&self) -> bool {
        self.spool_thread.hangs()
    }

    fn lease_until_ms(&self) -> u64 {
        // May wait: there is no session yet.
        lease_file::read(&self.context.spool, &host::boot_id()).unwrap_or(0)
    }

    fn keep_lease(&self, until_ms: u64) {
        self.context.set_lease(until_ms);
        let context = self.context.clone();
        // May wait: it runs on the spool's thread.
        let write = move |()| context.stored_lease.write_lease_file(&context.spool);
        self.lease_write.put(|_| (), write, |work| self.use_spool(work));
    }

    fn set_lease_relied_on(&self, is_relied_on: bool) {
        self.context.stored_lease.set_relied_on(is_relied_on);
    }

    fn thaw(&self, steps: &[StepKey], until_ms: u64) {
        self.context.leases.allow_thaw(steps, until_ms);
        self.context.stored_lease.on_thawed(steps);
        for &step in steps {
            if self.context.leases.may_be_frozen(step) && self.context.thaw_checks.begin(step) {
                let context = self.context.clone();
                // May wait: it runs on the spool's thread.
                self.spawn(context.names.of_step(step), async move { thaw_checks::check(&context, step).await });
            }
        }
    }

    fn await_srun(&self, step: StepKey) {
        let Some(orders) = self.orders().get(&step).cloned() else {
            let dir = self.context.directory(step);
            // May wait: it runs on the spool's thread. It fails if the supervisor has delivered all output.
            return self.spawn(Span::none(), async move { _ = step_socket::await_srun(&dir).await });
        };
        // It is repeated, so it must not fill the queue of a supervisor that hangs.
        if orders.capacity() == orders.max_capacity() {
            let _ = orders.try_send(ToStep { body: Some(to_step::Body::AwaitSrun(true)) });
        }
    }

    fn start(&self, step: StepKey, launch: LaunchStep) {
        self.context.names.learn(step.attempt, launch.facts.as_ref());
        let lease_until_ms = self.context.stored_lease.until_ms();
        self.watch(step, move |context| {
            // May wait: it runs on the spool's thread.
            let launch = Launch { order: Some(Box::new(launch)), ..context.launch_file(step, lease_until_ms) };
            Some(context.settings().confinement.apply(launch))
        });
    }

    fn start_extern(&self, step: StepKey, prepare: PrepareAttempt) {
        self.context.names.learn(step.attempt, prepare.facts.as_ref());
        let lease_until_ms = self.context.stored_lease.until_ms();
        self.watch(step, move |context| {
            // May wait: it runs on the spool's thread.
            let launch = Launch { prepare: Some(Box::new(prepare)), ..context.launch_file(step, lease_until_ms) };
            Some(context.settings().confinement.apply_to_extern(launch))
        });
    }

    fn notify(&self, step: StepKey, text: String) {
        self.order(step, to_step::Body::Notify(text));
    }

    fn set_end_reason(&self, step: StepKey, reason: String) {
        self.order(step, to_step::Body::EndReason(reason));
    }

    fn signal(&self, step: StepKey, signal: u32, batch_only: bool) {
        self.order(step, to_step::Body::Signal(Signal { signal, batch_only }));
    }

    fn suspend(&self, step: StepKey, suspended: bool) {
        self.context.leases.set_suspended(step, suspended);
        self.order(step, to_step::Body::Suspend(suspended));
    }

    fn lower_memory(&self, step: StepKey, mem_mib: u64) {
        let limits = self.context.settings().confinement.job_memory(mem_mib);
        self.order(step, to_step::Body::LowerMemory(limits));
    }

    fn end(&self, step: StepKey, how: Ending) {
        let Ending { cause, kill_wait_s, whole, at_once } = how;
        self.order(step, to_step::Body::End(End { cause: cause as i32, kill_wait_s, whole, at_once }));
    }

    fn kill(&self, step: StepKey) {
        self.order(step, to_step::Body::Kill(true));
        let dir = self.context.directory(step);
        self.spawn(self.context.names.of_step(step), async move { watch::kill_if_hung(&dir).await });
    }

    fn prolog(&self, attempt: AttemptKey, prepare: PrepareAttempt) {
        self.run_hook(Hook::Prolog, attempt, prepare);
    }

    fn reboot(&self, features: String) {
        let settings = self.context.settings();
        muster_channel::spawn(async move {
            let (node_name, slurm_conf) = (&settings.node_name[..], &settings.slurm_conf[..]);
            HookContext { hooks: &settings.hooks, node_name, slurm_conf }.reboot(&features).await;
        });
    }

    fn run_helpers(&self, activate: Vec<String>) -> BoxFuture<'_, RecordFeatures> {
        let settings = self.context.settings();
        Box::pin(async move {
            let (node_name, slurm_conf) = (&settings.node_name[..], &settings.slurm_conf[..]);
            HookContext { hooks: &settings.hooks, node_name, slurm_conf }.run_helpers(&activate).await
        })
    }

    fn health_check(&self) -> Option<(HealthCheck, u32)> {
        let hooks = &self.context.settings().hooks;
        Some((hooks.health_check.clone(), hooks.node_cpus))
    }

    fn check_health(&self) -> BoxFuture<'_, ()> {
        let settings = self.context.settings();
        Box::pin(async move {
            let (node_name, slurm_conf) = (&settings.node_name[..], &settings.slurm_conf[..]);
            HookContext { hooks: &settings.hooks, node_name, slurm_conf }.check_health().await;
        })
    }

    fn epilog(&self, attempt: AttemptKey, prepare: PrepareAttempt) {
        self.run_hook(Hook::Epilog, attempt, prepare);
    }

    fn verify_empty(&self, attempt: AttemptKey) {
        let context = self.context.clone();
        self.spawn(context.names.of_attempt(attempt), async move {
            cleanup::end_attempt(&context, attempt).await;
            // A fault of a GPU may have ended the job.
            context.check_gpus().await;
            context.report(Input::ContainmentEmpty { attempt }).await;
        });
    }

    fn clean(&self, attempt: AttemptKey) {
        self.context.gpus.on_job_ended(attempt);
        let context = self.context.clone();
        self.spawn(context.names.of_attempt(attempt), async move {
            // A supervisor that still keeps output for srun loses its files, not its connection.
            // May wait: it runs on the spool's thread.
            context.steps_of(attempt).await.for_each(|step| context.remove_files(step));
            // No epilog has run if the site turned namespaces off while the job ran.
            namespaces::remove(&context, attempt).await;
            context.names.forget(attempt);
        });
    }

    fn on_exit_recorded(&self, step: StepKey) {
        let context = self.context.clone();
        self.spawn(context.names.of_step(step), async move { cleanup::remove_ended(&context, step).await });
    }

    fn attach(&self, step: StepKey) -> BoxFuture<'_, io::Result<BoxStream>> {
        let supervisors = self.clone();
        let connect = async move {
            let is_watched = || supervisors.orders().contains_key(&step);
            watch::attach(&supervisors.context.directory(step), is_watched).await?.into_std()
        };
        Box::pin(async {
            // The stream moves to the caller's runtime, so that output flows while the spool hangs.
            let stream = UnixStream::from_std(self.spool_thread.call(connect).await??)?;
            Ok(Box::new(stream) as BoxStream)
        })
    }

    fn pids(&self, step: StepKey, job_id: u32) -> BoxFuture<'_, Vec<PidInfo>> {
        let dir = self.context.directory(step);
        Box::pin(async move {
            // May wait: it runs on the spool's thread.
            let mut pids = self.ask(async move { step_socket::list_pids(&dir).await }).await;
            pids.iter_mut().for_each(|pid| pid.job_id = job_id);
            pids
        })
    }

    fn measure(&self, step: StepKey) -> BoxFuture<'_, Vec<Measure>> {
        let dir = self.context.directory(step);
        // May wait: it runs on the spool's thread.
        Box::pin(self.ask(async move { step_socket::measure(&dir).await }))
    }

    fn quiet_time(&self, step: StepKey) -> BoxFuture<'_, Option<Quiet>> {
        let dir = self.context.directory(step);
        // May wait: it runs on the spool's thread.
        Box::pin(self.ask(async move { step_socket::quiet_time(&dir).await.map(Some) }))
    }

    fn probes(&self) -> Option<Probes> {
        Some(Probes { context: self.context.clone(), spool_thread: self.spool_thread.clone(), waiting: Arc::default() })
    }

    fn read_file(&self, request: ReadFilePart) -> BoxFuture<'_, FilePart> {
        let context = self.context.clone();
        let read = async move { context.readers.read(&context.settings().program, request).await };
        Box::pin(async { self.spool_thread.call(read).await.unwrap_or_else(not_read) })
    }

    fn gpu_health(&self) -> Option<tokio::sync::watch::Receiver<GpuHealth>> {
        Some(self.context.gpus.subscribe())
    }

    fn set_drained(&self, is_drained: bool) {
        self.context.gpus.set_drained(is_drained);
    }

    fn broadcast(
        &self,
        user: JobUser,
        start: BroadcastStart,
        data: mpsc::Receiver<Bytes>,
    ) -> BoxFuture<'_, BroadcastDone> {
        let context = self.context.clone();
        let write = async move {
            let settings = context.settings();
            let attempt = AttemptKey { sluid: start.sluid, attempt: start.attempt };
            let namespace = JobDirectory::of(&context.spool, attempt).handle();
            context.writers.write(&settings.program, &user, &namespace, start, data).await
        };
        Box::pin(async { self.spool_thread.call(write).await.unwrap_or_else(|e| broadcast::not_written(&e)) })
    }

    fn check(&self) -> BoxFuture<'_, Result<(), String>> {
        let context = self.context.clone();
        let check = async move {
            context.settings().confinement.check()?;
            context.settings().confinement.check_cpus()?;
            context.watchdog.check()?;
            shortage::check().map_err(|e| format!("cannot start processes: {e}"))?;
            room::check(&context.spool)
        };
        Box::pin(async {
            match timeout(CHECK_WAIT_MAX, self.spool_thread.call(check)).await {
                Ok(Ok(checked)) => checked,
                _ => Err(format!("SlurmdSpoolDir {} does not answer", self.context.spool.display())),
            }
        })
    }

    fn late_kill(&self) -> Option<String> {
        self.context.leases.late_kill()
    }

    fn troubles(&self) -> Vec<Trouble> {
        crate::host::troubles()
    }

    fn program(&self) -> Option<PathBuf> {
        Some(self.context.settings().program.clone())
    }

    fn load(&self) -> Load {
        host::load()
    }
}
