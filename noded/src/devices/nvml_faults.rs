//! The faults that NVML reports: Xid events, and GPUs that have fallen off the bus. Source: the NVML API reference.

use std::ffi::c_void;

use super::nvml::{Handle, Nvml};
use super::vendor::{call, status_of};

/// `nvmlEventTypeXidCriticalError`
const XID_EVENTS: u64 = 0x8;
/// `NVML_ERROR_GPU_IS_LOST`
const GPU_IS_LOST: u32 = 15;
/// Events that one check takes. A GPU in trouble can report them without end.
const EVENTS_MAX: usize = 256;

/// `nvmlEventData_t`
#[repr(C)]
#[derive(Default)]
struct Event {
    device: Handle,
    kind: u64,
    xid: u64,
    _instances: [u32; 2],
}

pub(super) enum NvmlFault<'a> {
    Lost { file: &'a str },
    Xid { file: &'a str, xid: u64 },
}

pub(super) struct NvmlFaults {
    nvml: Nvml,
    /// `nvmlEventSet_t`
    events: *mut c_void,
    /// The GPUs that jobs can get, with their device files.
    gpus: Vec<(Handle, String)>,
}

// SAFETY: NVML is thread-safe, and its handles belong to no thread.
unsafe impl Send for NvmlFaults {}

impl NvmlFaults {
    /// Watches the GPUs that have one of these device files.
    pub(super) fn open(files: &[String]) -> Result<Self, String> {
        let nvml = Nvml::open()?;
        let mut events = std::ptr::null_mut();
        // SAFETY: the type is that of nvml.h.
        unsafe { call!(nvml.0, "nvmlEventSetCreate", &mut events => &mut *mut c_void) }?;
        let mut watched = Self { nvml, events, gpus: Vec::new() };
        for index in 0..watched.nvml.count()? {
            let Some((gpu, file)) = watched.nvml.with_file(index).ok().filter(|(_, file)| files.contains(file)) else {
                continue;
            };
            // SAFETY: the types are those of nvml.h, and the library has given both handles.
            let registered = unsafe {
                call!(watched.nvml.0, "nvmlDeviceRegisterEvents", gpu => Handle, XID_EVENTS => u64, events => *mut c_void)
            };
            if let Err(why) = registered {
                tracing::warn!("GPU {file} reports no Xid errors: {why}");
            }
            watched.gpus.push((gpu, file));
        }
        Ok(watched)
    }

    /// The events since the last call, and the GPUs that are lost now.
    pub(super) fn faults(&self) -> Vec<NvmlFault<'_>> {
        let mut faults = Vec::new();
        for event in std::iter::from_fn(|| self.next_event()).take(EVENTS_MAX).filter(|event| event.kind == XID_EVENTS)
        {
            if let Some((_, file)) = self.gpus.iter().find(|(gpu, _)| *gpu == event.device) {
                faults.push(NvmlFault::Xid { file, xid: event.xid });
            }
        }
        for (gpu, file) in &self.gpus {
            let mut memory = [0_u64; 3];
            // SAFETY: as in `open`. `nvmlMemory_t` has three numbers of 64 bits.
            let status = unsafe {
                status_of!(self.nvml.0, "nvmlDeviceGetMemoryInfo", *gpu => Handle, &mut memory => &mut [u64; 3])
            };
            if status == Some(GPU_IS_LOST) {
                faults.push(NvmlFault::Lost { file });
            }
        }
        faults
    }

    /// It does not wait.
    fn next_event(&self) -> Option<Event> {
        let mut event = Event::default();
        // SAFETY: as in `open`.
        unsafe {
            call!(self.nvml.0, "nvmlEventSetWait_v2", self.events => *mut c_void, &mut event => &mut Event, 0 => u32)
        }
        .ok()?;
        Some(event)
    }
}

impl Drop for NvmlFaults {
    fn drop(&mut self) {
        // SAFETY: the set is not used afterwards.
        let _ = unsafe { call!(self.nvml.0, "nvmlEventSetFree", self.events => *mut c_void) };
    }
}
