//! `AutoDetect=rsmi`: AMD's GPUs. Sources: the API references of ROCm SMI and of its successor, AMD SMI.

use std::ffi::c_void;

use libloading::Library;
use muster_model::profile::GpuLoad;

use super::messages::{Detected, EachGpu, Energy, Reading};
use super::vendor::{self, GPUS_MAX};

/// `RSMI_IOLINK_TYPE_XGMI`
const XGMI: u32 = 2;
/// `ROCR_VISIBLE_DEVICES` alone.
const VARIABLES: u32 = 1 << 2;

/// `AMDSMI_INIT_AMD_GPUS`
const INIT_GPUS: u64 = 1 << 1;
const ROCM_SMI: &[&str] =
    &["librocm_smi64.so", "librocm_smi64.so.1", "librocm_smi64.so.7", "/opt/rocm/lib/librocm_smi64.so"];
const AMD_SMI: &[&str] = &["libamd_smi.so", "libamd_smi.so.27", "libamd_smi.so.26", "/opt/rocm/lib/libamd_smi.so"];
/// The kernel's list of processors and GPUs. The number of an entry is the `hsa_id` of AMD SMI.
const KFD_NODES: &str = "/sys/class/kfd/kfd/topology/nodes";

/// `amdsmi_socket_handle` and `amdsmi_processor_handle`
type Handle = *mut c_void;

/// Room for a structure of AMD SMI, of which only the first member is read. They grow from version to version.
type Record = [u64; 1_024];

/// Calls a function that returns 0 for success. It needs an `unsafe` block, and the types of the vendor's header.
macro_rules! call {
    ($library:expr, $name:expr $(, $value:expr => $type:ty)*) => {
        match $library.get::<unsafe extern "C" fn($($type),*) -> u32>($name.as_bytes()).map(|it| it($($value),*)) {
            Ok(0) => Ok(()),
            Ok(code) => Err(format!("{} failed with error {code}", $name)),
            Err(_) => Err(format!("the library has no {}", $name)),
        }
    };
}

/// Calls the function of the open library for a GPU. ROCm SMI takes its index, and AMD SMI its handle.
macro_rules! of_gpu {
    ($smi:expr, $names:expr, $index:expr $(, $value:expr => $type:ty)*) => {
        match &$smi.handles {
            None => call!($smi.library, $names[0], $index => u32 $(, $value => $type)*),
            Some(all) => call!($smi.library, $names[1], all[$index as usize] => Handle $(, $value => $type)*),
        }
    };
}

/// The initialised library.
pub(super) struct Rsmi {
    library: Library,
    /// Only AMD SMI has them.
    handles: Option<Vec<Handle>>,
}

impl Rsmi {
    pub(super) fn open() -> Result<Self, String> {
        // SAFETY: the administrator has asked for this library, and the system's search path finds it.
        let load = |name: &str| unsafe { Library::new(name) };
        match vendor::open(ROCM_SMI, load) {
            // SAFETY: the type is that of rocm_smi.h.
            Ok(library) => unsafe { call!(library, "rsmi_init", 0 => u64) }.map(|()| Self { library, handles: None }),
            Err(why) => Self::open_successor(vendor::open(AMD_SMI, load).map_err(|next| format!("{why}; {next}"))?),
        }
    }

    fn open_successor(library: Library) -> Result<Self, String> {
        // SAFETY: the type is that of amdsmi.h.
        unsafe { call!(library, "amdsmi_init", INIT_GPUS => u64) }?;
        let mut smi = Self { library, handles: Some(Vec::new()) };
        // SAFETY: the types are those of amdsmi.h, and `listed` gives the length of its buffer.
        let sockets = listed(|count, to| unsafe {
            call!(smi.library, "amdsmi_get_socket_handles", count => &mut u32, to => *mut Handle)
        })?;
        for socket in sockets {
            // SAFETY: likewise.
            let gpus = listed(|count, to| unsafe {
                call!(smi.library, "amdsmi_get_processor_handles", socket => Handle, count => &mut u32, to => *mut Handle)
            })?;
            smi.handles.get_or_insert_default().extend(gpus);
        }
        Ok(smi)
    }

    /// Lists the GPUs in the order of the library.
    pub(super) fn detect(&self) -> Result<EachGpu<Detected>, String> {
        let mut gpus: EachGpu<Detected> = (0..self.count()?).map(|index| gpu(self, index)).collect();
        let found: Vec<u32> = (0..).zip(&gpus).filter(|(_, gpu)| gpu.is_ok()).map(|(index, _)| index).collect();
        for (index, gpu) in found.iter().zip(gpus.iter_mut().flatten()) {
            gpu.links = found.iter().map(|other| (other != index && are_linked(self, *index, *other)).into()).collect();
        }
        Ok(gpus)
    }

    /// Reads the GPUs in the order of the library. Some GPUs know only their power.
    pub(super) fn readings(&self) -> Result<EachGpu<Reading>, String> {
        let order = runtime_order();
        let read = |index| {
            let file = device_file(self, index)?;
            let number = order.iter().position(|listed| *listed == file).map(|at| at as u32);
            let energy = self.counter(index).or_else(|_| self.power(index));
            Ok(Reading { file, number, load: self.load(index), history: Vec::new(), energy })
        };
        Ok((0..self.count()?).map(read).collect())
    }

    fn count(&self) -> Result<u32, String> {
        if let Some(handles) = &self.handles {
            return Ok(handles.len() as u32);
        }
        let mut count = 0;
        // SAFETY: the type is that of rocm_smi.h.
        unsafe { call!(self.library, "rsmi_num_monitor_devices", &mut count => &mut u32) }.map(|()| count.min(GPUS_MAX))
    }

    fn load(&self, index: u32) -> GpuLoad {
        // ROCm SMI writes one number. AMD SMI writes an `amdsmi_engine_usage_t`, which begins with the same.
        let names = ["rsmi_dev_busy_percent_get", "amdsmi_get_gpu_activity"];
        let mut record = [0_u32; size_of::<Record>() / 4];
        // SAFETY: the record has room for either.
        let percent = unsafe { of_gpu!(self, names, index, record.as_mut_ptr() => *mut u32) }.ok().map(|()| record[0]);
        let used = self.memory(["rsmi_dev_memory_usage_get", "amdsmi_get_gpu_memory_usage"], index);
        let total = self.memory(["rsmi_dev_memory_total_get", "amdsmi_get_gpu_memory_total"], index);
        vendor::plausible_load(percent, used, total)
    }

    fn memory(&self, names: [&str; 2], index: u32) -> Option<u64> {
        /// `RSMI_MEM_TYPE_VRAM` and `AMDSMI_MEM_TYPE_VRAM`
        const VRAM: u32 = 0;
        let mut bytes = 0;
        // SAFETY: all callers name functions with these types.
        unsafe { of_gpu!(self, names, index, VRAM => u32, &mut bytes => &mut u64) }.ok().map(|()| bytes)
    }

    fn counter(&self, index: u32) -> Result<Energy, String> {
        let names = ["rsmi_dev_energy_count_get", "amdsmi_get_energy_count"];
        let (mut ticks, mut tick_uj, mut ns) = (0_u64, 0_f32, 0);
        // SAFETY: the types are those of both headers.
        unsafe { of_gpu!(self, names, index, &mut ticks => &mut u64, &mut tick_uj => &mut f32, &mut ns => &mut u64) }?;
        // The library reports success for a GPU without a counter.
        if ticks == u64::MAX {
            return Err("the GPU has no counter".to_owned());
        }
        Ok(Energy::Microjoules((ticks as f64 * f64::from(tick_uj)) as u64))
    }

    /// Only with ROCm SMI: the structure of AMD SMI has changed its members.
    fn power(&self, index: u32) -> Result<Energy, String> {
        let mut microwatts = 0;
        // SAFETY: the types are those of rocm_smi.h.
        unsafe { call!(self.library, "rsmi_dev_power_ave_get", index => u32, 0 => u32, &mut microwatts => &mut u64) }?;
        Ok(Energy::Milliwatts(microwatts / 1_000))
    }

    /// Empty if the library does not know it.
    fn brand(&self, index: u32) -> String {
        let mut record: Record = [0; _];
        let to = record.as_mut_ptr();
        // SAFETY: the types are those of both headers. `amdsmi_asic_info_t` begins with the name, of 256 bytes.
        let _ = unsafe {
            match &self.handles {
                None => call!(self.library, "rsmi_dev_brand_get", index => u32, to => *mut u64, 256 => u32),
                Some(all) => {
                    call!(self.library, "amdsmi_get_gpu_asic_info", all[index as usize] => Handle, to => *mut u64)
                }
            }
        };
        vendor::text(&record.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<_>>())
    }
}

impl Drop for Rsmi {
    fn drop(&mut self) {
        let name = if self.handles.is_some() { "amdsmi_shut_down" } else { "rsmi_shut_down" };
        // SAFETY: it has no arguments.
        let _ = unsafe { call!(self.library, name) };
    }
}

/// `fill` gets the room in its buffer, and writes how much of it is used.
fn listed(fill: impl FnOnce(&mut u32, *mut Handle) -> Result<(), String>) -> Result<Vec<Handle>, String> {
    let (mut count, mut handles) = (GPUS_MAX, vec![Handle::default(); GPUS_MAX as usize]);
    fill(&mut count, handles.as_mut_ptr())?;
    handles.truncate(count as usize);
    Ok(handles)
}

fn device_file(smi: &Rsmi, index: u32) -> Result<String, String> {
    let names = ["rsmi_dev_drm_render_minor_get", "amdsmi_get_gpu_enumeration_info"];
    let mut record = [0_u32; size_of::<Record>() / 4];
    // SAFETY: the types are those of both headers. `amdsmi_enumeration_info_t` begins with this number.
    unsafe { of_gpu!(smi, names, index, record.as_mut_ptr() => *mut u32) }?;
    Ok(format!("/dev/dri/renderD{}", record[0]))
}

fn gpu(smi: &Rsmi, index: u32) -> Result<Detected, String> {
    let mut pci = 0;
    // SAFETY: the types are those of both headers.
    unsafe { of_gpu!(smi, ["rsmi_dev_pci_id_get", "amdsmi_get_gpu_bdf_id"], index, &mut pci => &mut u64) }?;
    Ok(Detected {
        kind: vendor::type_of(&smi.brand(index)),
        files: vec![device_file(smi, index)?],
        variables: VARIABLES,
        cpus: cpus(pci),
        ..Detected::default()
    })
}

/// Lists the device files as `ROCR_VISIBLE_DEVICES` counts them. The kernel is asked, because old libraries cannot tell.
fn runtime_order() -> Vec<String> {
    let mut files = Vec::new();
    for node in 0..GPUS_MAX {
        let Ok(properties) = std::fs::read_to_string(format!("{KFD_NODES}/{node}/properties")) else { break };
        let minor = properties.lines().find_map(|line| line.strip_prefix("drm_render_minor ")?.parse::<u32>().ok());
        // A processor has the minor number 0.
        if let Some(minor @ 1..) = minor {
            files.push(format!("/dev/dri/renderD{minor}"));
        }
    }
    files
}

fn are_linked(smi: &Rsmi, from: u32, to: u32) -> bool {
    let (names, mut hops, mut kind) = (["rsmi_topo_get_link_type", "amdsmi_topo_get_link_type"], 0, 0);
    // SAFETY: the types are those of both headers. If it fails, both numbers stay 0.
    let _ = unsafe {
        match &smi.handles {
            None => of_gpu!(smi, names, from, to => u32, &mut hops => &mut u64, &mut kind => &mut u32),
            Some(all) => {
                of_gpu!(smi, names, from, all[to as usize] => Handle, &mut hops => &mut u64, &mut kind => &mut u32)
            }
        }
    };
    (hops, kind) == (1, XGMI)
}

/// The processors near a PCI device; empty if the kernel does not know them.
fn cpus(pci: u64) -> Vec<u32> {
    let address = format!("{:04x}:{:02x}:{:02x}.{}", pci >> 32, (pci >> 8) & 0xff, (pci >> 3) & 0x1f, pci & 7);
    let list = std::fs::read_to_string(format!("/sys/bus/pci/devices/{address}/local_cpulist")).unwrap_or_default();
    let range = |text: &str| {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Some(first.parse::<u32>().ok()?..=last.parse().ok()?)
    };
    list.trim().split(',').filter_map(range).flatten().collect()
}
