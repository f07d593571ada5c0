//! `AutoDetect=nvml`: NVIDIA's GPUs and their MIG devices. Sources: the NVML API reference, and the MIG user guide.

use std::ffi::{c_ulong, c_void};

use libloading::Library;
use muster_model::energy::MeterValue;
use muster_model::profile::GpuLoad;
use muster_proto::durable::Device;
use tracing::warn;

use super::vendor::{self, Detected, GPUS_MAX, call};

/// `NVML_NVLINK_MAX_LINKS`
const NVLINKS: u32 = 36;
/// Maps MIG instances to their device files.
const MIG_MINORS: &str = "/proc/driver/nvidia-caps/mig-minors";
/// `CUDA_VISIBLE_DEVICES` alone.
const VARIABLES: u32 = 1;

/// `nvmlDevice_t`
pub(super) type Handle = *mut c_void;

/// `nvmlPciInfo_t`
#[repr(C)]
#[derive(Default)]
struct PciInfo {
    _legacy_text: [u8; 16],
    /// Domain, bus, device.
    address: [u32; 3],
    _ids: [u32; 2],
    _text: [u8; 32],
}

/// `nvmlUtilization_t`
#[repr(C)]
#[derive(Default)]
struct Utilization {
    gpu: u32,
    _memory: u32,
}

/// `nvmlMemory_t`, in bytes. What is used includes what the driver keeps for itself.
#[repr(C)]
#[derive(Default)]
struct Memory {
    total: u64,
    _free: u64,
    used: u64,
}

/// In the order of their PCI addresses. A GPU that does not answer is left out.
pub(super) fn detect() -> Result<Vec<Detected>, String> {
    let nvml = Nvml::open()?;
    let mut gpus: Vec<([u32; 3], Handle)> = (0..nvml.count()?).filter_map(|at| logged(nvml.gpu(at))).collect();
    gpus.sort_unstable();
    let mut all = Vec::new();
    for (address, gpu) in gpus {
        all.extend(logged(nvml.devices(gpu)).into_iter().flatten().map(|device| (address, gpu, device)));
    }
    let addresses: Vec<[u32; 3]> = all.iter().map(|(address, _, _)| *address).collect();
    let complete = |(_, gpu, device): (_, Handle, Device)| {
        let peers: Vec<[u32; 3]> = (0..NVLINKS).filter_map(|link| nvml.peer(gpu, link)).collect();
        let links = addresses.iter().map(|other| peers.iter().filter(|peer| *peer == other).count() as u32).collect();
        let uuid = nvml.text("nvmlDeviceGetUUID", gpu).unwrap_or_default();
        Detected { device: Device { links, variables: VARIABLES, ..device }, cpus: nvml.cpus(gpu), uuid }
    };
    Ok(all.into_iter().map(complete).collect())
}

fn logged<T>(result: Result<T, String>) -> Option<T> {
    result.inspect_err(|why| warn!("AutoDetect=nvml: a GPU is left out: {why}")).ok()
}

/// The initialised library.
pub(super) struct Nvml(pub(super) Library);

impl Nvml {
    pub(super) fn open() -> Result<Self, String> {
        let library = vendor::open(&["libnvidia-ml.so.1", "libnvidia-ml.so"])?;
        // SAFETY: it has no arguments.
        unsafe { call!(library, "nvmlInit_v2") }?;
        Ok(Self(library))
    }

    pub(super) fn count(&self) -> Result<u32, String> {
        let mut count = 0;
        // SAFETY: the type is that of nvml.h.
        unsafe { call!(self.0, "nvmlDeviceGetCount_v2", &mut count => &mut u32) }.map(|()| count.min(GPUS_MAX))
    }

    fn gpu(&self, index: u32) -> Result<([u32; 3], Handle), String> {
        let (mut gpu, mut pci) = (Handle::default(), PciInfo::default());
        // SAFETY: the types are those of nvml.h, and the library has given the handle.
        unsafe {
            call!(self.0, "nvmlDeviceGetHandleByIndex_v2", index => u32, &mut gpu => &mut Handle)?;
            call!(self.0, "nvmlDeviceGetPciInfo_v3", gpu => Handle, &mut pci => &mut PciInfo)?;
        }
        Ok((pci.address, gpu))
    }

    /// The library's numbers of the GPUs that answer, in the order of their PCI addresses.
    pub(super) fn in_bus_order(&self) -> Result<Vec<u32>, String> {
        let mut gpus: Vec<_> = (0..self.count()?).filter_map(|at| Some((self.gpu(at).ok()?.0, at))).collect();
        gpus.sort_unstable();
        Ok(gpus.into_iter().map(|(_, at)| at).collect())
    }

    /// A GPU with its device file.
    pub(super) fn with_file(&self, index: u32) -> Result<(Handle, String), String> {
        let (_, gpu) = self.gpu(index)?;
        Ok((gpu, format!("/dev/nvidia{}", self.number("nvmlDeviceGetMinorNumber", gpu)?)))
    }

    /// The device file of a GPU, and what it has used. GPUs before Volta know only their power.
    pub(super) fn meter(&self, index: u32) -> Result<(String, MeterValue), String> {
        let (gpu, file) = self.with_file(index)?;
        let (function, mut millijoules) = ("nvmlDeviceGetTotalEnergyConsumption", 0_u64);
        // SAFETY: as in `gpu`.
        let value = match unsafe { call!(self.0, function, gpu => Handle, &mut millijoules => &mut u64) } {
            Ok(()) => MeterValue::Counter { microjoules: millijoules.saturating_mul(1_000), range_uj: 0 },
            Err(_) => MeterValue::Milliwatts(self.number("nvmlDeviceGetPowerUsage", gpu)?.into()),
        };
        Ok((file, value))
    }

    /// The device file of a GPU, and what it does now. With MIG it has no load, and with unified memory no memory of its own.
    pub(super) fn load(&self, index: u32) -> Result<(String, GpuLoad), String> {
        let (gpu, file) = self.with_file(index)?;
        let mut rates = Utilization::default();
        let mut memory = Memory::default();
        // SAFETY: as in `gpu`.
        let of_rates =
            unsafe { call!(self.0, "nvmlDeviceGetUtilizationRates", gpu => Handle, &mut rates => &mut Utilization) };
        // SAFETY: as in `gpu`.
        let of_memory = unsafe { call!(self.0, "nvmlDeviceGetMemoryInfo", gpu => Handle, &mut memory => &mut Memory) };
        let percent = of_rates.ok().map(|()| rates.gpu);
        let used_bytes = of_memory.ok().map(|()| memory.used);
        Ok((file, vendor::plausible_load(percent, used_bytes, Some(memory.total))))
    }

    /// The GPU itself, or its MIG devices.
    fn devices(&self, gpu: Handle) -> Result<Vec<Device>, String> {
        let (minor, name) = (self.number("nvmlDeviceGetMinorNumber", gpu)?, self.text("nvmlDeviceGetName", gpu)?);
        let whole =
            Device { r#type: vendor::type_of(&name), files: vec![format!("/dev/nvidia{minor}")], ..Device::default() };
        let (mut mode, mut pending) = (0, 0);
        // SAFETY: as in `gpu`. Without MIG the call fails, and the mode stays 0.
        let _ = unsafe {
            call!(self.0, "nvmlDeviceGetMigMode", gpu => Handle, &mut mode => &mut u32, &mut pending => &mut u32)
        };
        if mode == 0 {
            return Ok(vec![whole]);
        }
        let minors = std::fs::read_to_string(MIG_MINORS).map_err(|e| format!("{MIG_MINORS}: {e}"))?;
        let places = 0..self.number("nvmlDeviceGetMaxMigDeviceCount", gpu)?.min(GPUS_MAX);
        places.filter_map(|at| self.mig(gpu, at)).map(|mig| self.mig_device(mig, &whole, minor, &minors)).collect()
    }

    fn mig(&self, gpu: Handle, index: u32) -> Option<Handle> {
        let (function, mut mig) = ("nvmlDeviceGetMigDeviceHandleByIndex", Handle::default());
        // SAFETY: as in `gpu`.
        unsafe { call!(self.0, function, gpu => Handle, index => u32, &mut mig => &mut Handle) }.ok().map(|()| mig)
    }

    /// Its type has the model and the profile: `nvidia_a100_3g.20gb`.
    fn mig_device(&self, mig: Handle, whole: &Device, minor: u32, minors: &str) -> Result<Device, String> {
        let instance = format!("gpu{minor}/gi{}", self.number("nvmlDeviceGetGpuInstanceId", mig)?);
        let compute = format!("{instance}/ci{}", self.number("nvmlDeviceGetComputeInstanceId", mig)?);
        let mut files = whole.files.clone();
        for name in [instance, compute] {
            let minor = minors.lines().find_map(|line| line.strip_prefix(&name)?.strip_prefix("/access "));
            let minor = minor.ok_or_else(|| format!("{MIG_MINORS} has no {name}"))?;
            files.push(format!("/dev/nvidia-caps/nvidia-cap{minor}"));
        }
        let (name, model) = (self.text("nvmlDeviceGetName", mig)?, whole.r#type.split('-').next().unwrap_or_default());
        let r#type = format!("{model}_{}", name.rsplit(' ').next().unwrap_or_default());
        Ok(Device { r#type, files, uuid: self.text("nvmlDeviceGetUUID", mig)?, ..Device::default() })
    }

    /// The address at the other end of an active link.
    fn peer(&self, gpu: Handle, link: u32) -> Option<[u32; 3]> {
        let (remote, mut active, mut pci) = ("nvmlDeviceGetNvLinkRemotePciInfo_v2", 0, PciInfo::default());
        // SAFETY: as in `gpu`.
        unsafe {
            call!(self.0, "nvmlDeviceGetNvLinkState", gpu => Handle, link => u32, &mut active => &mut u32).ok()?;
            call!(self.0, remote, gpu => Handle, link => u32, &mut pci => &mut PciInfo).ok()?;
        }
        (active != 0).then_some(pci.address)
    }

    /// Empty if the library does not know them.
    fn cpus(&self, gpu: Handle) -> Vec<u32> {
        const WORDS: u32 = 128;
        let (function, mut mask) = ("nvmlDeviceGetCpuAffinity", [0; WORDS as usize]);
        // SAFETY: as in `gpu`, and the mask has so many words.
        let _ = unsafe { call!(self.0, function, gpu => Handle, WORDS => u32, mask.as_mut_ptr() => *mut c_ulong) };
        let bits = c_ulong::BITS;
        (0..WORDS * bits).filter(|cpu| (mask[(cpu / bits) as usize] >> (cpu % bits)) & 1 == 1).collect()
    }

    fn number(&self, function: &str, device: Handle) -> Result<u32, String> {
        let mut number = 0;
        // SAFETY: all callers name functions with these types.
        unsafe { call!(self.0, function, device => Handle, &mut number => &mut u32) }.map(|()| number)
    }

    fn text(&self, function: &str, device: Handle) -> Result<String, String> {
        let mut buffer = [0; 256];
        // SAFETY: all callers name functions with these types, and the length is that of the buffer.
        unsafe { call!(self.0, function, device => Handle, buffer.as_mut_ptr() => *mut u8, 256 => u32) }?;
        Ok(vendor::text(&buffer))
    }
}

impl Drop for Nvml {
    fn drop(&mut self) {
        // SAFETY: it has no arguments, and no handle is used afterwards.
        let _ = unsafe { call!(self.0, "nvmlShutdown") };
    }
}
