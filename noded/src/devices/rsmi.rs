//! `AutoDetect=rsmi`: AMD's GPUs. Source: the API reference of ROCm SMI.

use libloading::Library;
use muster_model::energy::MeterValue;
use muster_proto::durable::Device;

use super::vendor::{self, Detected, GPUS_MAX, call};

/// `RSMI_IOLINK_TYPE_XGMI`
const XGMI: u32 = 2;
/// `ROCR_VISIBLE_DEVICES` alone.
const VARIABLES: u32 = 1 << 2;

/// In the order of the library.
pub(super) fn detect() -> Result<Vec<Detected>, String> {
    let rsmi = Rsmi::open()?;
    let (library, count) = (&rsmi.0, rsmi.count()?);
    let left_out = |why: &String| tracing::warn!("AutoDetect=rsmi: a GPU is left out: {why}");
    let found: Vec<(u32, Detected)> =
        (0..count).filter_map(|at| Some((at, gpu(library, at).inspect_err(left_out).ok()?))).collect();
    let indexes: Vec<u32> = found.iter().map(|(index, _)| *index).collect();
    let with_links = |(index, mut gpu): (u32, Detected)| {
        gpu.device.links =
            indexes.iter().map(|other| (*other != index && are_linked(library, index, *other)).into()).collect();
        gpu
    };
    Ok(found.into_iter().map(with_links).collect())
}

/// The initialised library.
pub(super) struct Rsmi(Library);

impl Rsmi {
    pub(super) fn open() -> Result<Self, String> {
        let library = vendor::open(&["librocm_smi64.so", "librocm_smi64.so.1", "/opt/rocm/lib/librocm_smi64.so"])?;
        // SAFETY: the type is that of rocm_smi.h.
        unsafe { call!(library, "rsmi_init", 0 => u64) }?;
        Ok(Self(library))
    }

    pub(super) fn count(&self) -> Result<u32, String> {
        let mut count = 0;
        // SAFETY: the type is that of rocm_smi.h.
        unsafe { call!(self.0, "rsmi_num_monitor_devices", &mut count => &mut u32) }.map(|()| count.min(GPUS_MAX))
    }

    /// The device file of a GPU, and what it has used. Some GPUs know only their power.
    pub(super) fn meter(&self, index: u32) -> Result<(String, MeterValue), String> {
        Ok((device_file(&self.0, index)?, self.counter(index).or_else(|_| self.power(index))?))
    }

    fn counter(&self, index: u32) -> Result<MeterValue, String> {
        let (name, mut ticks, mut tick_uj, mut ns) = ("rsmi_dev_energy_count_get", 0_u64, 0_f32, 0);
        // SAFETY: the types are those of rocm_smi.h.
        unsafe {
            call!(self.0, name, index => u32, &mut ticks => &mut u64, &mut tick_uj => &mut f32, &mut ns => &mut u64)
        }?;
        Ok(MeterValue::Counter { microjoules: (ticks as f64 * f64::from(tick_uj)) as u64, range_uj: 0 })
    }

    fn power(&self, index: u32) -> Result<MeterValue, String> {
        let mut microwatts = 0;
        // SAFETY: the types are those of rocm_smi.h.
        unsafe { call!(self.0, "rsmi_dev_power_ave_get", index => u32, 0 => u32, &mut microwatts => &mut u64) }?;
        Ok(MeterValue::Milliwatts(microwatts / 1_000))
    }
}

impl Drop for Rsmi {
    fn drop(&mut self) {
        // SAFETY: it has no arguments.
        let _ = unsafe { call!(self.0, "rsmi_shut_down") };
    }
}

fn device_file(library: &Library, index: u32) -> Result<String, String> {
    let mut minor = 0;
    // SAFETY: the types are those of rocm_smi.h.
    unsafe { call!(library, "rsmi_dev_drm_render_minor_get", index => u32, &mut minor => &mut u32) }?;
    Ok(format!("/dev/dri/renderD{minor}"))
}

fn gpu(library: &Library, index: u32) -> Result<Detected, String> {
    let (mut pci, mut brand) = (0, [0; 256]);
    // SAFETY: the types are those of rocm_smi.h, and the length is that of the buffer.
    unsafe {
        call!(library, "rsmi_dev_pci_id_get", index => u32, &mut pci => &mut u64)?;
        // Without its brand, a GPU has no type.
        let _ = call!(library, "rsmi_dev_brand_get", index => u32, brand.as_mut_ptr() => *mut u8, 256 => u32);
    }
    let device = Device {
        r#type: vendor::type_of(&vendor::text(&brand)),
        files: vec![device_file(library, index)?],
        variables: VARIABLES,
        ..Device::default()
    };
    Ok(Detected { device, cpus: cpus(pci), uuid: String::new() })
}

fn are_linked(library: &Library, from: u32, to: u32) -> bool {
    let (function, mut hops, mut kind) = ("rsmi_topo_get_link_type", 0, 0);
    // SAFETY: the types are those of rocm_smi.h. If it fails, both numbers stay 0.
    let _ = unsafe { call!(library, function, from => u32, to => u32, &mut hops => &mut u64, &mut kind => &mut u32) };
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
