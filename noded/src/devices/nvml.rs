//! NVIDIA's GPUs and their MIG devices. Sources: the NVML API reference, and the MIG user guide.

use std::ffi::{c_char, c_ulong};
use std::ptr;

use muster_model::profile::GpuLoad;
use nvml_wrapper_sys::bindings::{self as sys, NvmlLib, nvmlDevice_t as Handle};

use super::messages::{Detected, EachGpu, Energy, Reading};
use super::nvml_error::{NvmlError, if_supported, nvml_call, nvml_get};
use super::vendor::{self, GPUS_MAX};

/// `NVML_NVLINK_MAX_LINKS` of the newest drivers. The binding has a lower one.
const NVLINKS: u32 = 36;
/// Samples of the load that are read of one GPU.
const SAMPLES_MAX: u32 = 4_096;
/// Maps MIG instances to their device files.
const MIG_MINORS: &str = "/proc/driver/nvidia-caps/mig-minors";
/// `CUDA_VISIBLE_DEVICES` alone.
const VARIABLES: u32 = 1;

/// Domain, bus, device.
type PciAddress = [u32; 3];

#[derive(Clone, Copy)]
pub(super) struct Gpu {
    pub(super) handle: Handle,
    address: PciAddress,
    minor: u32,
}

impl Gpu {
    pub(super) fn file(&self) -> String {
        format!("/dev/nvidia{}", self.minor)
    }
}

/// The initialised library.
pub(super) struct Nvml(pub(super) NvmlLib);

impl Nvml {
    pub(super) fn open() -> Result<Self, String> {
        // SAFETY: the administrator has asked for this library, and the system's search path finds it.
        let library = vendor::open(&["libnvidia-ml.so.1", "libnvidia-ml.so"], |name| unsafe { NvmlLib::new(name) })?;
        let nvml = Self(library);
        // SAFETY: it has no arguments.
        unsafe { nvml_call!(nvml, nvmlInit_v2()) }?;
        Ok(nvml)
    }

    pub(super) fn detect(&self) -> Result<EachGpu<Detected>, NvmlError> {
        let mut found = Vec::new();
        let mut all = Vec::new();
        for gpu in self.gpus()? {
            match gpu.map_err(String::from).and_then(|gpu| Ok((gpu, self.devices(gpu)?))) {
                Ok((gpu, devices)) => found.extend(devices.into_iter().map(|device| (gpu, device))),
                Err(why) => all.push(Err(why)),
            }
        }
        let addresses: Vec<PciAddress> = found.iter().map(|(gpu, _)| gpu.address).collect();
        for (gpu, device) in found {
            let peers: Vec<PciAddress> = (0..NVLINKS).filter_map(|link| self.peer(gpu.handle, link)).collect();
            let links_to = |other| peers.iter().filter(|peer| *peer == other).count() as u32;
            all.push(Ok(Detected { links: addresses.iter().map(links_to).collect(), ..device }));
        }
        Ok(all)
    }

    pub(super) fn readings(&self) -> Result<EachGpu<Reading>, NvmlError> {
        let read = |(number, gpu): (u32, Result<Gpu, NvmlError>)| {
            let gpu = gpu?;
            let energy = self.energy(gpu.handle).map_err(String::from);
            let (load, history) = (self.load(gpu.handle), self.history(gpu.handle).unwrap_or_default());
            Ok(Reading { file: gpu.file(), number: Some(number), load, history, energy })
        };
        Ok((0..).zip(self.gpus()?).map(read).collect())
    }

    /// Lists the GPUs in the order of their PCI addresses, and then the errors of the GPUs that do not answer.
    pub(super) fn gpus(&self) -> Result<Vec<Result<Gpu, NvmlError>>, NvmlError> {
        // SAFETY: the library is initialised.
        let count: u32 = unsafe { nvml_get!(self, nvmlDeviceGetCount_v2()) }?;
        let mut gpus: Vec<_> = (0..count.min(GPUS_MAX)).map(|index| self.gpu(index)).collect();
        gpus.sort_by_key(|gpu| gpu.as_ref().map_or([u32::MAX; 3], |gpu| gpu.address));
        Ok(gpus)
    }

    fn gpu(&self, index: u32) -> Result<Gpu, NvmlError> {
        // SAFETY: the library has given the handle, and all results are plain data.
        unsafe {
            let handle = nvml_get!(self, nvmlDeviceGetHandleByIndex_v2(index))?;
            let pci = nvml_get!(self, nvmlDeviceGetPciInfo_v3(handle))?;
            let minor = nvml_get!(self, nvmlDeviceGetMinorNumber(handle))?;
            Ok(Gpu { handle, address: address_of(&pci), minor })
        }
    }

    /// GPUs before Volta know only their power.
    fn energy(&self, gpu: Handle) -> Result<Energy, NvmlError> {
        // SAFETY: as in `gpu`.
        let counter = unsafe { nvml_get!(self, nvmlDeviceGetTotalEnergyConsumption(gpu)) };
        if let Some(millijoules) = if_supported(counter)? {
            return Ok(Energy::Microjoules(millijoules.saturating_mul(1_000)));
        }
        // SAFETY: as in `gpu`.
        let milliwatts = unsafe { nvml_get!(self, nvmlDeviceGetPowerUsage(gpu)) }?;
        Ok(Energy::Milliwatts(milliwatts.into()))
    }

    /// With MIG a GPU has no load, and with unified memory no memory of its own.
    fn load(&self, gpu: Handle) -> GpuLoad {
        // SAFETY: as in `gpu`.
        let rates = unsafe { nvml_get!(self, nvmlDeviceGetUtilizationRates(gpu)) }.ok();
        let (used, total) = self.memory(gpu).ok().unzip();
        vendor::plausible_load(rates.map(|it| it.gpu), used, total)
    }

    /// The used bytes, and all bytes. Before release 510, the driver counts what it reserves for itself as used.
    fn memory(&self, gpu: Handle) -> Result<(u64, u64), NvmlError> {
        let version = size_of::<sys::nvmlMemory_v2_t>() as u32 | (2 << 24);
        let mut memory = sys::nvmlMemory_v2_t { version, total: 0, reserved: 0, free: 0, used: 0 };
        // SAFETY: as in `gpu`.
        if unsafe { nvml_call!(self, nvmlDeviceGetMemoryInfo_v2(gpu, &mut memory)) }.is_ok() {
            return Ok((memory.used, memory.total));
        }
        // SAFETY: as in `gpu`.
        unsafe { nvml_get!(self, nvmlDeviceGetMemoryInfo(gpu)) }.map(|memory| (memory.used, memory.total))
    }

    /// The driver samples the load several times a second, and keeps the newest samples. Their times are of the wall clock.
    fn history(&self, gpu: Handle) -> Result<Vec<(u64, u32)>, NvmlError> {
        const LOAD: sys::nvmlSamplingType_t = sys::nvmlSamplingType_enum_NVML_GPU_UTILIZATION_SAMPLES;
        let (mut kind, mut count) = (0, 0);
        // SAFETY: as in `gpu`. Without a buffer, the call only tells the number of samples.
        unsafe { nvml_call!(self, nvmlDeviceGetSamples(gpu, LOAD, 0, &mut kind, &mut count, ptr::null_mut())) }?;
        // SAFETY: a sample has only numbers.
        let mut samples = vec![unsafe { std::mem::zeroed::<sys::nvmlSample_t>() }; count.min(SAMPLES_MAX) as usize];
        count = samples.len() as u32;
        // SAFETY: as in `gpu`, and the buffer has room for `count` samples.
        unsafe { nvml_call!(self, nvmlDeviceGetSamples(gpu, LOAD, 0, &mut kind, &mut count, samples.as_mut_ptr())) }?;
        if kind != sys::nvmlValueType_enum_NVML_VALUE_TYPE_UNSIGNED_INT {
            return Ok(Vec::new());
        }
        let now_ms = (muster_channel::Platform::real().wall_ms)();
        // SAFETY: `kind` names this member of the union.
        let aged =
            |it: &sys::nvmlSample_t| (now_ms.saturating_sub(it.timeStamp / 1_000), unsafe { it.sampleValue.uiVal });
        Ok(samples.iter().take(count as usize).map(aged).filter(|(_, percent)| *percent <= 100).collect())
    }

    /// The GPU itself, or its MIG devices.
    fn devices(&self, gpu: Gpu) -> Result<Vec<Detected>, String> {
        let whole = Detected {
            kind: vendor::type_of(&self.name(gpu.handle)?),
            files: vec![gpu.file()],
            variables: VARIABLES,
            cpus: self.cpus(gpu.handle),
            uuid: self.uuid(gpu.handle).unwrap_or_default(),
            ..Detected::default()
        };
        let mut mode = sys::NVML_DEVICE_MIG_DISABLE;
        // SAFETY: as in `gpu`.
        let _pending = if_supported(unsafe { nvml_get!(self, nvmlDeviceGetMigMode(gpu.handle, &mut mode)) })?;
        if mode == sys::NVML_DEVICE_MIG_DISABLE {
            return Ok(vec![whole]);
        }
        let minors = std::fs::read_to_string(MIG_MINORS).map_err(|e| format!("{MIG_MINORS}: {e}"))?;
        // SAFETY: as in `gpu`.
        let places = unsafe { nvml_get!(self, nvmlDeviceGetMaxMigDeviceCount(gpu.handle)) }?;
        let migs = (0..places.min(GPUS_MAX)).filter_map(|at| self.mig(gpu.handle, at));
        migs.map(|mig| self.mig_device(mig, &whole, gpu.minor, &minors)).collect()
    }

    fn mig(&self, gpu: Handle, index: u32) -> Option<Handle> {
        // SAFETY: as in `gpu`.
        unsafe { nvml_get!(self, nvmlDeviceGetMigDeviceHandleByIndex(gpu, index)) }.ok()
    }

    /// Its type has the model and the profile: `nvidia_a100_3g.20gb`.
    fn mig_device(&self, mig: Handle, whole: &Detected, minor: u32, minors: &str) -> Result<Detected, String> {
        // SAFETY: as in `gpu`.
        let instance = format!("gpu{minor}/gi{}", unsafe { nvml_get!(self, nvmlDeviceGetGpuInstanceId(mig)) }?);
        // SAFETY: as in `gpu`.
        let compute = format!("{instance}/ci{}", unsafe { nvml_get!(self, nvmlDeviceGetComputeInstanceId(mig)) }?);
        let mut files = whole.files.clone();
        for name in [instance, compute] {
            let minor = minors.lines().find_map(|line| line.strip_prefix(&name)?.strip_prefix("/access "));
            let minor = minor.ok_or_else(|| format!("{MIG_MINORS} has no {name}"))?;
            files.push(format!("/dev/nvidia-caps/nvidia-cap{minor}"));
        }
        let model = whole.kind.split('-').next().unwrap_or_default();
        let kind = format!("{model}_{}", self.name(mig)?.rsplit(' ').next().unwrap_or_default());
        Ok(Detected { kind, files, mig_uuid: self.uuid(mig)?, ..whole.clone() })
    }

    /// The address at the other end of an active link.
    fn peer(&self, gpu: Handle, link: u32) -> Option<PciAddress> {
        // SAFETY: as in `gpu`.
        let state = unsafe { nvml_get!(self, nvmlDeviceGetNvLinkState(gpu, link)) }.ok()?;
        if state == sys::nvmlEnableState_enum_NVML_FEATURE_DISABLED {
            return None;
        }
        // SAFETY: as in `gpu`.
        let pci = unsafe { nvml_get!(self, nvmlDeviceGetNvLinkRemotePciInfo_v2(gpu, link)) }.ok()?;
        Some(address_of(&pci))
    }

    /// Empty if the library does not know them.
    fn cpus(&self, gpu: Handle) -> Vec<u32> {
        const WORDS: u32 = 128;
        let mut mask = [0; WORDS as usize];
        // SAFETY: as in `gpu`, and the mask has so many words.
        let _ = unsafe { nvml_call!(self, nvmlDeviceGetCpuAffinity(gpu, WORDS, mask.as_mut_ptr())) };
        let bits = c_ulong::BITS;
        (0..WORDS * bits).filter(|cpu| (mask[(cpu / bits) as usize] >> (cpu % bits)) & 1 == 1).collect()
    }

    fn name(&self, device: Handle) -> Result<String, NvmlError> {
        // SAFETY: as in `gpu`, and `text` gives the length of its buffer.
        text(|buffer, length| unsafe { nvml_call!(self, nvmlDeviceGetName(device, buffer, length)) })
    }

    fn uuid(&self, device: Handle) -> Result<String, NvmlError> {
        // SAFETY: as in `name`.
        text(|buffer, length| unsafe { nvml_call!(self, nvmlDeviceGetUUID(device, buffer, length)) })
    }
}

impl Drop for Nvml {
    fn drop(&mut self) {
        // SAFETY: no handle is used afterwards. After a failed start, the call only returns an error.
        let _ = unsafe { nvml_call!(self, nvmlShutdown()) };
    }
}

fn address_of(pci: &sys::nvmlPciInfo_t) -> PciAddress {
    [pci.domain, pci.bus, pci.device]
}

fn text(fill: impl FnOnce(*mut c_char, u32) -> Result<(), NvmlError>) -> Result<String, NvmlError> {
    let mut buffer = [0_u8; 256];
    fill(buffer.as_mut_ptr().cast(), buffer.len() as u32)?;
    Ok(vendor::text(&buffer))
}
