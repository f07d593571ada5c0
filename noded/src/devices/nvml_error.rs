//! What the error codes of NVML say about a GPU. Source: the codes that nvml.h lists for each call.

use nvml_wrapper_sys::bindings as sys;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, thiserror::Error, Serialize, Deserialize)]
#[error("{function} failed with error {code}{}", explanation(*code))]
pub(super) struct NvmlError {
    pub(super) function: String,
    pub(super) code: sys::nvmlReturn_t,
}

/// The variants are ordered by the weight of their evidence against the GPU.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    /// This GPU or this version of the driver lacks the feature.
    Unsupported,
    /// The library, the driver or the calling process has a problem. It may hit all nodes at once, under healthy jobs.
    Software,
    /// Both a GPU that is gone and a broken library give this code.
    Unknown,
    /// The driver blames the GPU. The text completes a sentence about that GPU.
    Gpu(&'static str),
}

impl NvmlError {
    pub(super) fn cause(&self) -> Cause {
        match self.code {
            sys::nvmlReturn_enum_NVML_ERROR_GPU_IS_LOST => Cause::Gpu("is lost"),
            sys::nvmlReturn_enum_NVML_ERROR_RESET_REQUIRED => Cause::Gpu("needs a reset"),
            sys::nvmlReturn_enum_NVML_ERROR_INSUFFICIENT_POWER => Cause::Gpu("has too little power"),
            sys::nvmlReturn_enum_NVML_ERROR_IRQ_ISSUE => Cause::Gpu("has a problem with interrupts"),
            sys::nvmlReturn_enum_NVML_ERROR_UNKNOWN => Cause::Unknown,
            sys::nvmlReturn_enum_NVML_ERROR_NOT_SUPPORTED
            | sys::nvmlReturn_enum_NVML_ERROR_FUNCTION_NOT_FOUND
            | sys::nvmlReturn_enum_NVML_ERROR_DEPRECATED => Cause::Unsupported,
            _ => Cause::Software,
        }
    }
}

impl From<NvmlError> for String {
    fn from(error: NvmlError) -> Self {
        error.to_string()
    }
}

/// Returns `None` for a feature that the GPU lacks.
pub(super) fn if_supported<T>(result: Result<T, NvmlError>) -> Result<Option<T>, NvmlError> {
    match result {
        Err(error) if error.cause() == Cause::Unsupported => Ok(None),
        result => result.map(Some),
    }
}

/// Explains the codes with which the library fails to start.
fn explanation(code: sys::nvmlReturn_t) -> &'static str {
    match code {
        sys::nvmlReturn_enum_NVML_ERROR_NO_PERMISSION => " (no permission)",
        sys::nvmlReturn_enum_NVML_ERROR_DRIVER_NOT_LOADED => " (the driver is not loaded)",
        sys::nvmlReturn_enum_NVML_ERROR_LIB_RM_VERSION_MISMATCH => " (the loaded driver has another version)",
        _ => "",
    }
}

/// Calls a function of `NvmlLib`, in an `unsafe` block. The methods of that type would panic if the library lacked it.
macro_rules! nvml_call {
    ($nvml:expr, $function:ident($($argument:expr),*)) => {{
        let code = match &$nvml.0.$function {
            Ok(function) => function($($argument),*),
            Err(_) => sys::nvmlReturn_enum_NVML_ERROR_FUNCTION_NOT_FOUND,
        };
        match code {
            sys::nvmlReturn_enum_NVML_SUCCESS => Ok(()),
            code => Err(NvmlError { function: stringify!($function).to_owned(), code }),
        }
    }};
}
pub(super) use nvml_call;

/// Calls a function whose last parameter points to its result, and returns that result. All zeros must be a valid one.
macro_rules! nvml_get {
    ($nvml:expr, $function:ident($($argument:expr),*)) => {{
        let mut result = std::mem::zeroed();
        nvml_call!($nvml, $function($($argument,)* &raw mut result)).map(|()| result)
    }};
}
pub(super) use nvml_get;
