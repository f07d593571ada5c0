//! Reads the meters that the configuration names.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use muster_channel::outside::{Lane, Thing};
use muster_channel::{BoxFuture, read_configuration};
use muster_dialect::conf::{ACCT_GATHER_CONF, Config, EnergyConf, InletSensor, NodeConf};
use muster_model::energy::{MeterValue, Sample};
use tokio::sync::{Notify, watch};
use tracing::warn;

use super::{dcmi, rapl};
use crate::devices::{NodeGpus, gpu_samples};
use crate::host::reading::unless_gone;
use crate::journal::JournalStore;
use crate::settings::{Meters, Samples};

/// Any other inlet temperature comes from a broken sensor.
const PLAUSIBLE_MILLIDEGREES: RangeInclusive<i32> = -50_000..=100_000;

static METERS: Lane = Lane::new("meters", 1).hangs_after(Duration::from_secs(10));

/// What one node measures.
#[derive(Clone)]
pub struct MeterSettings {
    energy: EnergyConf,
    inlet: Option<InletSensor>,
    /// Why the last sample had no inlet temperature.
    inlet_failure: watch::Sender<Option<String>>,
    node_cpus: u32,
}

impl MeterSettings {
    /// Also reads the acct_gather.conf beside `slurm_conf`, and logs what has no effect.
    #[must_use]
    pub fn of(config: &Config, node: &NodeConf, slurm_conf: &Path) -> Self {
        let (mut energy, path) = (config.energy(), slurm_conf.with_file_name(ACCT_GATHER_CONF));
        if energy.ipmi {
            // May wait: this runs at the start, or in the lane of the configuration.
            let file = unless_gone(read_configuration(&path)).inspect_err(|e| warn!("{}: {e}", path.display()));
            for (key, why) in energy.read_file(&file.ok().flatten().unwrap_or_default()) {
                why.inspect(|why| warn!("{}: {key} has no effect: {why}", path.display()));
            }
        }
        let mut inlet = config.inlet_sensor().inspect_err(|why| warn!("{why}")).unwrap_or_default();
        if let Some(InletSensor::File(path)) = &mut inlet {
            *path = path.replace("%n", &node.name);
        }
        Self { energy, inlet, inlet_failure: watch::Sender::new(None), node_cpus: node.cpus }
    }

    /// The file of the inlet temperature, for the node's trials. A read would wake the sensor, so the trial only looks
    /// for the file, and reports what the last sample has found in it.
    #[must_use]
    pub fn inlet_thing(&self) -> Option<Thing> {
        let Some(InletSensor::File(path)) = self.inlet.clone() else { return None };
        let failure = self.inlet_failure.subscribe();
        Some(Thing::new("muster_inlet", path.clone(), move || {
            // May wait: a trial runs in a lane.
            std::fs::metadata(&path).map_err(|why| format!("{path}: {why}"))?;
            failure.borrow().clone().map_or(Ok(()), Err)
        }))
    }

    /// Whether the energy of GPUs is measured.
    #[must_use]
    pub fn measures_gpus(&self) -> bool {
        self.energy.gpu
    }

    fn is_on(&self) -> bool {
        self.energy.ipmi || self.energy.rapl || self.energy.gpu || self.inlet.is_some()
    }
}

/// The last answers of the BMC. `None`: it was not asked.
#[derive(Clone, Default)]
struct BmcAnswers {
    milliwatts: Option<Result<u64, String>>,
    inlet_millidegrees: Option<Result<i32, String>>,
}

/// See the module.
pub struct HostMeters {
    settings: watch::Receiver<MeterSettings>,
    bmc: watch::Receiver<BmcAnswers>,
    due: Arc<Notify>,
    reader: Arc<Mutex<Reader>>,
    store: Arc<dyn JournalStore>,
}

impl HostMeters {
    /// Starts the periodic samples. `gpus` returns the GPUs that this node has at that moment.
    pub fn start(
        settings: watch::Receiver<MeterSettings>,
        gpus: impl Fn() -> NodeGpus + Send + 'static,
        store: Arc<dyn JournalStore>,
    ) -> Self {
        let ((answers, bmc), due) = (watch::channel(BmcAnswers::default()), Arc::new(Notify::new()));
        muster_channel::spawn(period_loop(settings.clone(), answers, due.clone()));
        let reader = Reader { gpus: Box::new(gpus), failures: BTreeSet::new() };
        Self { settings, bmc, due, reader: Arc::new(Mutex::new(reader)), store }
    }
}

impl Meters for HostMeters {
    fn due(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.due.notified())
    }

    fn read(&self) -> BoxFuture<'_, Option<Samples>> {
        let (reader, settings, bmc) = (self.reader.clone(), self.settings.borrow().clone(), self.bmc.borrow().clone());
        let target = match &settings.inlet {
            Some(InletSensor::File(path)) => format!("{path} or a device"),
            Some(InletSensor::Dcmi) | None => "a device".to_owned(),
        };
        let samples = METERS.call(target, Duration::MAX, move || {
            reader.lock().unwrap_or_else(PoisonError::into_inner).read(&settings, bmc)
        });
        Box::pin(async { samples.await.ok() })
    }

    fn node_cpus(&self) -> u32 {
        self.settings.borrow().node_cpus
    }

    fn store(&self) -> Arc<dyn JournalStore> {
        self.store.clone()
    }
}

/// A BMC is slow, so it is asked only once in each period.
async fn period_loop(mut settings: watch::Receiver<MeterSettings>, bmc: watch::Sender<BmcAnswers>, due: Arc<Notify>) {
    loop {
        let now = settings.borrow_and_update().clone();
        let asks_inlet = now.inlet == Some(InletSensor::Dcmi);
        let milliwatts = if now.energy.ipmi { Some(dcmi::milliwatts().await) } else { None };
        let inlet_millidegrees = if asks_inlet { Some(dcmi::inlet_millidegrees().await) } else { None };
        bmc.send_replace(BmcAnswers { milliwatts, inlet_millidegrees });
        due.notify_one();
        tokio::select! {
            changed = settings.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(Duration::from_secs(now.energy.period_s)), if now.is_on() => {}
        }
    }
}

/// The part that may block.
struct Reader {
    gpus: Box<dyn Fn() -> NodeGpus + Send>,
    /// Errors of the previous samples, which are not logged again.
    failures: BTreeSet<String>,
}

impl Reader {
    fn read(&mut self, settings: &MeterSettings, bmc: BmcAnswers) -> Samples {
        let EnergyConf { ipmi, rapl, gpu, .. } = settings.energy;
        let of_bmc = |power| Sample { meter: "bmc".to_owned(), gpus: None, value: MeterValue::Milliwatts(power) };
        let mut meters = if rapl { rapl::samples() } else { Vec::new() };
        meters.extend(bmc.milliwatts.filter(|_| ipmi).map(|answer| answer.map(of_bmc)));
        if gpu {
            meters.extend(gpu_samples(&(self.gpus)()));
        }
        let inlet = match &settings.inlet {
            Some(InletSensor::File(path)) => Some(millidegrees_in(path)),
            Some(InletSensor::Dcmi) | None => bmc.inlet_millidegrees,
        };
        let inlet = inlet.map(|it| it.and_then(plausible)).transpose();
        settings.inlet_failure.send_replace(inlet.clone().err());
        let failures: BTreeSet<String> =
            meters.iter().filter_map(|it| it.as_ref().err()).chain(inlet.as_ref().err()).cloned().collect();
        failures.difference(&self.failures).for_each(|why| warn!("a meter gives no reading: {why}"));
        self.failures = failures;
        Samples {
            kinds: format!("ipmi={ipmi} rapl={rapl} gpu={gpu}"),
            meters: meters.into_iter().flatten().collect(),
            inlet_millidegrees: inlet.unwrap_or_default(),
        }
    }
}

fn millidegrees_in(path: &str) -> Result<i32, String> {
    // May wait: this runs in the lane of the meters.
    let text = read_configuration(path).map_err(|e| format!("{path}: {e}"))?;
    text.trim().parse().map_err(|_| format!("{path} has no whole number"))
}

fn plausible(millidegrees: i32) -> Result<i32, String> {
    let is_plausible = PLAUSIBLE_MILLIDEGREES.contains(&millidegrees);
    is_plausible.then_some(millidegrees).ok_or_else(|| "the inlet temperature is not plausible".to_owned())
}
