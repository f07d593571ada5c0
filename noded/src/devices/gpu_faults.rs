//! Decides whether the answers of NVML prove a fault of a GPU.
//!
//! A fault makes jobs leave the node. So an error that the library could give on all nodes at once is never a fault.

use std::collections::BTreeMap;

use nvml_wrapper_sys::bindings as sys;

use super::messages::FaultReport;
use super::nvml_error::{Cause, NvmlError};

/// A GPU is faulty after so many checks in a row in which it gave an unknown error while another GPU answered.
const UNKNOWN_ERRORS_MIN: u32 = 5;

/// The verdict for a node is the greatest one of its GPUs.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    Healthy,
    /// The text says why the health is not known.
    Unknown(String),
    /// The text becomes the reason of the node.
    Faulty(String),
}

#[derive(Default)]
pub(super) struct FaultEvidence {
    /// The number of unknown errors in a row, by device file.
    unknown_errors: BTreeMap<String, u32>,
}

impl FaultEvidence {
    /// Judges the GPUs with these device files.
    pub(super) fn judge(&mut self, files: &[String], report: &FaultReport) -> Verdict {
        let of_gpus = files.iter().map(|file| self.judge_gpu(file, report));
        let of_events = report.event_error.iter().map(|error| Verdict::Unknown(error.to_string()));
        of_gpus.chain(of_events).max().unwrap_or(Verdict::Healthy)
    }

    fn judge_gpu(&mut self, file: &str, report: &FaultReport) -> Verdict {
        let errors_in_a_row = self.unknown_errors.remove(file).unwrap_or(0).saturating_add(1);
        let error = match answer_of(file, report) {
            Some(Ok(action)) => return judge_action(file, action),
            Some(Err(error)) => error,
            None => return Verdict::Unknown(format!("NVML does not list GPU {file}")),
        };
        if let Cause::Gpu(fault) = error.cause() {
            return Verdict::Faulty(format!("GPU {file} {fault}"));
        }
        if error.cause() == Cause::Unknown && has_answer(report) {
            self.unknown_errors.insert(file.to_owned(), errors_in_a_row);
            if errors_in_a_row >= UNKNOWN_ERRORS_MIN {
                return Verdict::Faulty(format!("GPU {file} keeps failing: {error}"));
            }
        }
        Verdict::Unknown(format!("GPU {file}: {error}"))
    }
}

/// Whether any GPU has answered, which shows that the library works.
pub(super) fn has_answer(report: &FaultReport) -> bool {
    report.actions.iter().any(|(_, action)| action.is_ok())
}

/// A GPU that is not listed may be any of the unidentified ones, so only the mildest of their errors counts.
fn answer_of(file: &str, report: &FaultReport) -> Option<Result<u32, NvmlError>> {
    match report.actions.iter().find(|(listed, _)| listed == file) {
        Some((_, action)) => Some(action.clone()),
        None => report.unidentified.iter().min_by_key(|error| error.cause()).cloned().map(Err),
    }
}

fn judge_action(file: &str, action: u32) -> Verdict {
    let need = match action {
        sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_NONE => return Verdict::Healthy,
        sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_GPU_RESET
        | sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_DRAIN_AND_RESET => "a reset",
        sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_NODE_REBOOT => "a reboot of the node",
        sys::nvmlDeviceGpuRecoveryAction_s_NVML_GPU_RECOVERY_ACTION_DRAIN_P2P => "its peer-to-peer traffic to end",
        // Action 5 is about an IMEX domain, which many nodes share.
        _ => return Verdict::Unknown(format!("the driver asks for recovery action {action} on GPU {file}")),
    };
    Verdict::Faulty(format!("GPU {file} needs {need}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(code: u32) -> NvmlError {
        NvmlError { function: "call".into(), code }
    }

    /// `answers` has the action or the error code of the GPUs a and b.
    fn report(answers: &[Result<u32, u32>], unidentified: &[u32]) -> FaultReport {
        FaultReport {
            actions: ["a", "b"].iter().zip(answers).map(|(file, it)| (file.to_string(), it.map_err(error))).collect(),
            unidentified: unidentified.iter().copied().map(error).collect(),
            ..FaultReport::default()
        }
    }

    fn finds_fault<'a>(reports: impl IntoIterator<Item = &'a FaultReport>) -> bool {
        let mut evidence = FaultEvidence::default();
        reports.into_iter().any(|it| matches!(evidence.judge(&["a".into(), "b".into()], it), Verdict::Faulty(_)))
    }

    fn fatal_codes(report_with: fn(u32) -> FaultReport) -> Vec<u32> {
        (1..=999).filter(|code| finds_fault([&report_with(*code); 10])).collect()
    }

    #[test]
    fn only_codes_that_blame_a_gpu_are_faults() {
        assert_eq!(fatal_codes(|code| report(&[Err(code), Err(code)], &[])), [8, 11, 15, 16]);
        assert_eq!(fatal_codes(|code| report(&[Ok(0), Err(code)], &[])), [8, 11, 15, 16, 999]);
        assert_eq!(fatal_codes(|code| report(&[Ok(0)], &[code])), [8, 11, 15, 16, 999]);
    }

    #[test]
    fn an_error_that_may_belong_to_an_unconfigured_gpu_is_no_fault() {
        assert!(fatal_codes(|code| report(&[Ok(0), Ok(0)], &[code])).is_empty());
        assert!(fatal_codes(|code| report(&[Ok(0)], &[code, 4])).is_empty());
    }

    #[test]
    fn unknown_errors_count_only_in_a_row() {
        let bad = report(&[Ok(0), Err(999)], &[]);
        let good = report(&[Ok(0), Ok(0)], &[]);
        assert!(!finds_fault([&bad, &bad, &bad, &bad, &good, &bad]));
    }

    #[test]
    fn only_recovery_actions_for_this_node_are_faults() {
        assert_eq!(fatal_codes(|action| report(&[Ok(0), Ok(action)], &[])), [1, 2, 3, 4]);
    }
}
