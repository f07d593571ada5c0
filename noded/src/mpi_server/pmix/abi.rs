//! The types and numbers of `pmix_common.h` that we use. They are the same in all versions of `libpmix.so.2`.

use std::any::Any;
use std::ffi::{CString, c_char, c_int, c_void};

pub(super) type Status = c_int;
pub(super) const SUCCESS: Status = 0;
pub(super) const TIMEOUT: Status = -24;
pub(super) const UNREACHABLE: Status = -25;
pub(super) const NOT_SUPPORTED: Status = -47;
pub(super) const LOST_CONNECTION: Status = -61;
/// Done at once: the callback will not be called.
pub(super) const OPERATION_SUCCEEDED: Status = -157;
/// Ranks from here on stand for sets of ranks.
pub(super) const RANK_VALID: u32 = u32::MAX - 50;

pub(super) type Context = *mut c_void;
pub(super) type OpCallback = Option<unsafe extern "C" fn(Status, Context)>;
pub(super) type ReleaseCallback = unsafe extern "C" fn(Context);
pub(super) type ModexCallback = unsafe extern "C" fn(Status, *const u8, usize, Context, ReleaseCallback, Context);
pub(super) type FetchCallback = unsafe extern "C" fn(Status, *const u8, usize, Context);
pub(super) type EventCallback = Option<unsafe extern "C" fn(Status, *const Info, usize, OpCallback, Context, Context)>;
pub(super) type EventHandler =
    unsafe extern "C" fn(usize, Status, *const Proc, *const Info, usize, *const Info, usize, EventCallback, Context);

/// `pmix_server_module_t`: pointers to functions, null for those that the host does not have. Version 4 has 28, and
/// later versions append more.
pub(super) type Module = [*const c_void; 64];

/// `pmix_proc_t`.
#[repr(C)]
#[derive(Clone, Copy)]
pub(super) struct Proc {
    pub(super) namespace: [c_char; 256],
    pub(super) rank: u32,
}

/// `pmix_info_t`.
#[repr(C)]
pub(super) struct Info {
    key: [c_char; 512],
    flags: u32,
    value: Tagged,
}

/// `pmix_value_t`.
#[repr(C)]
struct Tagged {
    kind: u16,
    data: Data,
}

#[repr(C)]
union Data {
    flag: bool,
    short: u16,
    number: u32,
    pointer: *const c_void,
    /// The size of the largest member, `pmix_envar_t`.
    whole: [usize; 3],
}

/// `pmix_data_array_t`.
#[repr(C)]
struct Array {
    kind: u16,
    size: usize,
    array: *const Info,
}

const BOOL: u16 = 1;
const STRING: u16 = 3;
const UINT16: u16 = 13;
const UINT32: u16 = 14;
const INFO: u16 = 24;
const DATA_ARRAY: u16 = 39;
const PROC_RANK: u16 = 40;

pub(super) enum Value {
    Flag(bool),
    Text(String),
    Short(u16),
    Number(u32),
    Rank(u32),
    List(Vec<(&'static str, Value)>),
}

/// An array of [`Info`], with the memory that it points to.
pub(super) struct Infos {
    pub(super) array: Vec<Info>,
    kept: Vec<Box<dyn Any>>,
}

impl Infos {
    pub(super) fn new(pairs: Vec<(&'static str, Value)>) -> Self {
        let mut infos = Self { array: Vec::new(), kept: Vec::new() };
        for (key, value) in pairs {
            let value = infos.tagged(value);
            infos.array.push(Info { key: fixed(key), flags: 0, value });
        }
        infos
    }

    fn tagged(&mut self, value: Value) -> Tagged {
        let (kind, mut data);
        data = Data { whole: [0; 3] };
        match value {
            Value::Flag(flag) => (kind, data.flag) = (BOOL, flag),
            Value::Short(short) => (kind, data.short) = (UINT16, short),
            Value::Number(number) => (kind, data.number) = (UINT32, number),
            Value::Rank(rank) => (kind, data.number) = (PROC_RANK, rank),
            Value::Text(text) => {
                (kind, data.pointer) =
                    (STRING, self.keep(CString::new(text).unwrap_or_default().into_bytes_with_nul()));
            }
            Value::List(pairs) => {
                let Self { array, kept } = Self::new(pairs);
                self.kept.extend(kept);
                let array = Array { kind: INFO, size: array.len(), array: self.keep(array).cast() };
                (kind, data.pointer) = (DATA_ARRAY, self.keep(vec![array]));
            }
        }
        Tagged { kind, data }
    }

    /// The pointer is valid for as long as `self` lives.
    fn keep<T: 'static>(&mut self, items: Vec<T>) -> *const c_void {
        let pointer = items.as_ptr().cast();
        self.kept.push(Box::new(items));
        pointer
    }
}

/// A C string in an array. A text that is too long is cut.
pub(super) fn fixed<const N: usize>(text: &str) -> [c_char; N] {
    let mut array = [0; N];
    array[..N - 1].iter_mut().zip(text.bytes()).for_each(|(to, byte)| *to = byte as c_char);
    array
}

#[cfg(target_pointer_width = "64")]
const _: () = assert!(size_of::<Info>() == 552 && size_of::<Proc>() == 260);
