//! hwloc 2. It is loaded for one reading and unloaded again, so that supervisors and an idle daemon do not carry it.
//!
//! May wait: it runs before the session begins, or in a lane.

use std::ffi::{c_int, c_uint, c_void};
use std::ptr::null_mut;

use libloading::Library;

use super::{SocketUnit, Thread};

/// The number in the name fixes the binary interface below.
const LIBRARY: &str = "libhwloc.so.15";
/// Of `hwloc_obj_type_t`.
const PACKAGE: c_int = 1;
const CORE: c_int = 2;
const PROCESSING_UNIT: c_int = 3;
const L3_CACHE: c_int = 6;
const NUMA_NODE: c_int = 13;

type Handle = *mut c_void;

/// The beginning of `struct hwloc_obj`.
#[repr(C)]
struct Object {
    kind: c_int,
    subtype: Handle,
    os_index: c_uint,
    name: Handle,
    total_memory: u64,
    attributes: Handle,
    depth: c_int,
    logical_index: c_uint,
    cousins_and_parent: [Handle; 3],
    sibling_rank: c_uint,
    siblings: [Handle; 2],
    arity: c_uint,
    children: [Handle; 3],
    symmetric_subtree: c_int,
    memory_arity: c_uint,
    memory_first_child: Handle,
    io_arity: c_uint,
    io_first_child: Handle,
    misc_arity: c_uint,
    misc_first_child: Handle,
    cpuset: Handle,
}

/// The threads that this process may use. `None` if the library is missing or fails.
pub(super) fn threads(unit: SocketUnit) -> Option<Vec<Thread>> {
    let socket_kind = match unit {
        SocketUnit::Package => PACKAGE,
        SocketUnit::L3Cache => L3_CACHE,
        SocketUnit::NumaNode => NUMA_NODE,
    };
    // SAFETY: the signatures are those of hwloc.h. The topology is used only between its load and its destruction.
    unsafe {
        let library = Library::new(LIBRARY).ok()?;
        let init = library.get::<unsafe extern "C" fn(*mut Handle) -> c_int>(b"hwloc_topology_init\0").ok()?;
        let load = library.get::<unsafe extern "C" fn(Handle) -> c_int>(b"hwloc_topology_load\0").ok()?;
        let destroy = library.get::<unsafe extern "C" fn(Handle)>(b"hwloc_topology_destroy\0").ok()?;
        let mut topology = null_mut();
        if init(&mut topology) != 0 {
            return None;
        }
        let threads = if load(topology) == 0 { read(&library, topology, socket_kind) } else { None };
        destroy(topology);
        threads
    }
}

/// # Safety
/// `topology` was loaded by `library`.
unsafe fn read(library: &Library, topology: Handle, socket_kind: c_int) -> Option<Vec<Thread>> {
    type ByDepth = unsafe extern "C" fn(Handle, c_int, c_uint) -> *const Object;
    // SAFETY: the signatures are those of hwloc.h. Objects live as long as their topology, and these kinds have a cpuset.
    unsafe {
        let depth = library.get::<unsafe extern "C" fn(Handle, c_int) -> c_int>(b"hwloc_get_type_depth\0").ok()?;
        let object = library.get::<ByDepth>(b"hwloc_get_obj_by_depth\0").ok()?;
        let is_set = library.get::<unsafe extern "C" fn(Handle, c_uint) -> c_int>(b"hwloc_bitmap_isset\0").ok()?;
        let [sockets, cores, domains, units] = [socket_kind, CORE, NUMA_NODE, PROCESSING_UNIT].map(|kind| {
            (0..).map_while(|index| object(topology, depth(topology, kind), index).as_ref()).collect::<Vec<&Object>>()
        });
        let thread = |unit: &Object| {
            let has_unit = |object: &&&Object| is_set(object.cpuset, unit.os_index) != 0;
            Thread {
                socket: sockets.iter().find(has_unit).map_or(0, |socket| socket.logical_index),
                core: cores.iter().find(has_unit).map_or(unit.logical_index, |core| core.logical_index),
                number: unit.os_index,
                domain: domains.iter().find(has_unit).map_or(0, |domain| domain.os_index),
            }
        };
        Some(units.into_iter().map(thread).collect())
    }
}
