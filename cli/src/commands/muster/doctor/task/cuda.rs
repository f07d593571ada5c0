//! The few calls of NVIDIA's driver API that the test of a GPU needs. NVML would not do: it ignores
//! `CUDA_VISIBLE_DEVICES`, so it does not tell which GPU a program gets.

use std::ffi::{CString, c_int, c_uint, c_void};
use std::io;
use std::ptr::{NonNull, null_mut};

use nix::libc::{RTLD_NOW, dlopen, dlsym};

/// The memory of the GPU that the load fills again and again, in words of 32 bits.
const LOAD_WORDS: usize = 16 << 20;

/// Calls a function of the library that returns a `CUresult`.
macro_rules! call {
    ($cuda:expr, $name:expr $(, $value:expr => $type:ty)*) => {{
        let symbol = $cuda.symbol($name)?;
        // SAFETY: each use gives the types that the driver API has for this function, and pointers to live values.
        let code = unsafe { std::mem::transmute::<NonNull<c_void>, unsafe extern "C" fn($($type),*) -> c_int>(symbol)($($value),*) };
        if code == 0 { Ok(()) } else { Err(io::Error::other(format!("{} fails with CUDA error {code}", $name))) }
    }};
}

/// The loaded library. It stays until the task ends.
pub(super) struct Cuda(NonNull<c_void>);

impl Cuda {
    /// `None`: this host does not have the library.
    pub(super) fn open() -> Option<Self> {
        // SAFETY: the name ends with NUL.
        NonNull::new(unsafe { dlopen(c"libcuda.so.1".as_ptr(), RTLD_NOW) }).map(Self)
    }

    /// The UUIDs of the GPUs that a program of this task sees.
    pub(super) fn uuids(&self) -> io::Result<Vec<u128>> {
        call!(self, "cuInit", 0 => c_uint)?;
        let mut count = 0;
        call!(self, "cuDeviceGetCount", &raw mut count => *mut c_int)?;
        (0..count).map(|ordinal| self.uuid(ordinal)).collect()
    }

    /// Keeps the first GPU busy until `is_done`.
    pub(super) fn load(&self, is_done: impl Fn() -> bool) -> io::Result<()> {
        let device = self.device(0)?;
        let mut context = null_mut();
        call!(self, "cuDevicePrimaryCtxRetain", &raw mut context => *mut *mut c_void, device => c_int)?;
        call!(self, "cuCtxSetCurrent", context => *mut c_void)?;
        let mut memory = 0;
        call!(self, "cuMemAlloc_v2", &raw mut memory => *mut u64, LOAD_WORDS * 4 => usize)?;
        while !is_done() {
            call!(self, "cuMemsetD32_v2", memory => u64, 1 => c_uint, LOAD_WORDS => usize)?;
            call!(self, "cuCtxSynchronize")?;
        }
        Ok(())
    }

    fn uuid(&self, ordinal: c_int) -> io::Result<u128> {
        let device = self.device(ordinal)?;
        // Only the newer function tells MIG devices apart.
        let name = if self.symbol("cuDeviceGetUuid_v2").is_ok() { "cuDeviceGetUuid_v2" } else { "cuDeviceGetUuid" };
        let mut bytes = [0; 16];
        call!(self, name, &raw mut bytes => *mut [u8; 16], device => c_int)?;
        Ok(u128::from_be_bytes(bytes))
    }

    fn device(&self, ordinal: c_int) -> io::Result<c_int> {
        let mut device = 0;
        call!(self, "cuDeviceGet", &raw mut device => *mut c_int, ordinal => c_int)?;
        Ok(device)
    }

    fn symbol(&self, name: &str) -> io::Result<NonNull<c_void>> {
        let terminated = CString::new(name)?;
        // SAFETY: the library is never closed, and the name ends with NUL.
        let symbol = unsafe { dlsym(self.0.as_ptr(), terminated.as_ptr()) };
        NonNull::new(symbol).ok_or_else(|| io::Error::other(format!("the library of CUDA lacks {name}")))
    }
}
