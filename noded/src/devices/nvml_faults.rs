//! Asks NVML for Xid events, and for the state of each GPU. Source: the NVML API reference.

use nvml_wrapper_sys::bindings as sys;

use super::messages::FaultReport;
use super::nvml::{Gpu, Nvml};
use super::nvml_error::{Cause, NvmlError, if_supported, nvml_call, nvml_get};

const XID_EVENTS: u64 = sys::nvmlEventTypeXidCriticalError as u64;
const NO_ACTION: u32 = sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_NONE;
/// Events that one check takes. A GPU in trouble can report them without end.
const EVENTS_MAX: usize = 256;

#[derive(Default)]
pub(super) struct NvmlFaults {
    events: Option<sys::nvmlEventSet_t>,
    /// The GPUs that were registered for `events`.
    registered: Vec<Gpu>,
}

impl NvmlFaults {
    /// Reports on the GPUs that have one of these device files, and collects their events from now on.
    pub(super) fn report(&mut self, nvml: &Nvml, files: &[String]) -> Result<FaultReport, NvmlError> {
        let mut report = FaultReport::default();
        let mut answering = Vec::new();
        for gpu in nvml.gpus()? {
            match gpu {
                Ok(gpu) if files.contains(&gpu.file()) => {
                    let action = recovery_action(nvml, gpu);
                    if action.is_ok() {
                        answering.push(gpu);
                    }
                    report.actions.push((gpu.file(), action));
                }
                Ok(_) => {}
                Err(error) => report.unidentified.push(error),
            }
        }
        if let Err(error) = self.collect_events(nvml, &answering, &mut report.xids) {
            report.event_error = Some(error);
            self.free_events(nvml);
        }
        Ok(report)
    }

    /// It does not wait for an event.
    fn collect_events(&mut self, nvml: &Nvml, gpus: &[Gpu], xids: &mut Vec<(String, u64)>) -> Result<(), NvmlError> {
        let events = self.register(nvml, gpus)?;
        for _ in 0..EVENTS_MAX {
            // SAFETY: the structure has only numbers and a pointer.
            let mut event: sys::nvmlEventData_t = unsafe { std::mem::zeroed() };
            // SAFETY: the library has given the set.
            match unsafe { nvml_call!(nvml, nvmlEventSetWait_v2(events, &mut event, 0)) } {
                Err(error) if error.code == sys::nvmlReturn_enum_NVML_ERROR_TIMEOUT => break,
                result => result?,
            }
            if event.eventType == XID_EVENTS
                && let Some(gpu) = self.registered.iter().find(|gpu| gpu.handle == event.device)
            {
                xids.push((gpu.file(), event.eventData));
            }
        }
        Ok(())
    }

    fn register(&mut self, nvml: &Nvml, gpus: &[Gpu]) -> Result<sys::nvmlEventSet_t, NvmlError> {
        let events = match self.events {
            Some(events) => events,
            // SAFETY: the library is initialised.
            None => unsafe { nvml_get!(nvml, nvmlEventSetCreate()) }?,
        };
        self.events = Some(events);
        for gpu in gpus {
            if self.registered.iter().all(|known| known.handle != gpu.handle) {
                // SAFETY: the library has given both handles.
                if_supported(unsafe { nvml_call!(nvml, nvmlDeviceRegisterEvents(gpu.handle, XID_EVENTS, events)) })?;
                self.registered.push(*gpu);
            }
        }
        Ok(events)
    }

    /// An error can leave the set in an undefined state, so the next report makes a new one.
    fn free_events(&mut self, nvml: &Nvml) {
        if let Some(events) = std::mem::take(self).events {
            // SAFETY: the set is not used afterwards.
            let _ = unsafe { nvml_call!(nvml, nvmlEventSetFree(events)) };
        }
    }
}

/// The driver stores the action, so it also shows a fault from a time when the daemon did not read events.
fn recovery_action(nvml: &Nvml, gpu: Gpu) -> Result<u32, NvmlError> {
    // Old drivers lack the action, but this call reaches the GPU with all of them.
    // SAFETY: the library has given the handle, and the result is plain data.
    let memory = if_supported(unsafe { nvml_get!(nvml, nvmlDeviceGetMemoryInfo(gpu.handle)) });
    match action_field(nvml, gpu) {
        Ok(action) if action != NO_ACTION => Ok(action),
        Err(error) if matches!(error.cause(), Cause::Gpu(_)) => Err(error),
        // nvml.h does not say which error a driver gives for a field that it does not know.
        _ => memory.map(|_| NO_ACTION),
    }
}

fn action_field(nvml: &Nvml, gpu: Gpu) -> Result<u32, NvmlError> {
    // SAFETY: the structure has only numbers.
    let mut field: sys::nvmlFieldValue_t = unsafe { std::mem::zeroed() };
    field.fieldId = sys::field_id::NVML_FI_DEV_GET_GPU_RECOVERY_ACTION;
    // SAFETY: the library has given the handle, and there is one field.
    unsafe { nvml_call!(nvml, nvmlDeviceGetFieldValues(gpu.handle, 1, &mut field)) }?;
    match field.nvmlReturn {
        // SAFETY: all bytes of the union are initialised.
        sys::nvmlReturn_enum_NVML_SUCCESS => Ok(unsafe { field.value.uiVal }),
        code => Err(NvmlError { function: "nvmlDeviceGetFieldValues".to_owned(), code }),
    }
}
