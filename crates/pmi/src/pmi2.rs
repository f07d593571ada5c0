//! The functions of PMI-2, and the ring exchange that MVAPICH uses with it.

use std::ffi::c_int;

use crate::client::{self, Space, numbers, with};
use crate::texts::{FAIL, Number, Outcome, Text, read, set, status, unsupported, write, write_all};

unsupported! {
    PMI2_Job_Spawn PMI2_Job_Connect PMI2_Job_Disconnect PMI2_Nameserv_publish PMI2_Nameserv_lookup PMI2_Nameserv_unpublish
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_Init(spawned: Number<'_>, size: Number<'_>, rank: Number<'_>, program: Number<'_>) -> c_int {
    match client::open() {
        Ok(()) => {
            with(|client| set(spawned, 0).and(set(size, client.size)).and(set(rank, client.rank)).and(set(program, 0)))
        }
        failed => status(failed),
    }
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_Initialized() -> c_int {
    client::is_open().into()
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_Finalize() -> c_int {
    client::close()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Abort(_is_for_all: c_int, why: Text) -> c_int {
    // SAFETY: the caller has passed texts that end with NUL, or null.
    client::abort(1, unsafe { read(why) }.unwrap_or("PMI2_Abort"))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Job_GetId(to: *mut u8, room: c_int) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    with(|client| unsafe { write(to, room, &client.name) })
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_Job_GetRank(to: Number<'_>) -> c_int {
    with(|client| set(to, client.rank))
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_Info_GetSize(to: Number<'_>) -> c_int {
    with(|client| set(to, client.size))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_KVS_Put(key: Text, value: Text) -> c_int {
    // SAFETY: the caller has passed texts that end with NUL, or null.
    with(|client| unsafe { client.put(Space::Job, read(key)?, read(value)?) })
}

#[unsafe(no_mangle)]
extern "C" fn PMI2_KVS_Fence() -> c_int {
    with(|client| client.fence())
}

/// A value that does not fit is cut, and its length is given as a negative number.
#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_KVS_Get(
    _job: Text,
    _rank: c_int,
    key: Text,
    to: *mut u8,
    room: c_int,
    length: Number<'_>,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    with(|client| unsafe {
        let value = client.get(Space::Job, read(key)?, false)?.ok_or(FAIL)?;
        let fitting = &value[..value.floor_char_boundary(usize::try_from(room.saturating_sub(1)).unwrap_or(0))];
        write(to, room, fitting)?;
        set(length, value.len() as c_int * if fitting == value { 1 } else { -1 })
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Info_PutNodeAttr(key: Text, value: Text) -> c_int {
    // SAFETY: the caller has passed texts that end with NUL, or null.
    with(|client| unsafe { client.put(Space::Node, read(key)?, read(value)?) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Info_GetNodeAttr(
    key: Text,
    to: *mut u8,
    room: c_int,
    found: Number<'_>,
    waits: c_int,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { attribute(Space::Node, key, waits != 0, found, |value| write(to, room, value)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Info_GetJobAttr(key: Text, to: *mut u8, room: c_int, found: Number<'_>) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { attribute(Space::Job, key, false, found, |value| write(to, room, value)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Info_GetNodeAttrIntArray(
    key: Text,
    to: *mut c_int,
    room: c_int,
    count: Number<'_>,
    found: Number<'_>,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { attribute(Space::Node, key, false, found, |list| write_numbers(to, room, count, list)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI2_Info_GetJobAttrIntArray(
    key: Text,
    to: *mut c_int,
    room: c_int,
    count: Number<'_>,
    found: Number<'_>,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { attribute(Space::Job, key, false, found, |list| write_numbers(to, room, count, list)) }
}

/// Gives each task the values of its two neighbours.
#[unsafe(no_mangle)]
unsafe extern "C" fn PMIX_Ring(
    value: Text,
    rank: Number<'_>,
    size: Number<'_>,
    left: *mut u8,
    right: *mut u8,
    room: c_int,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    with(|client| unsafe {
        client.rings += 1;
        let (ring, tasks) = (client.rings, client.size);
        let key = |rank: c_int| format!("muster-ring-{ring}-{}", rank.rem_euclid(tasks));
        client.put(Space::Job, &key(client.rank), read(value)?)?;
        client.fence()?;
        for (to, neighbour) in [(left, client.rank - 1), (right, client.rank + 1)] {
            write(to, room, &client.get(Space::Job, &key(neighbour), false)?.ok_or(FAIL)?)?;
        }
        set(rank, client.rank).and(set(size, tasks))
    })
}

unsafe fn attribute(
    space: Space,
    key: Text,
    waits: bool,
    found: Number<'_>,
    give: impl FnOnce(&str) -> Outcome,
) -> c_int {
    with(|client| {
        // SAFETY: the caller has passed texts that end with NUL, or null.
        let value = client.get(space, unsafe { read(key) }?, waits)?;
        set(found, value.is_some().into())?;
        value.map_or(Ok(()), |value| give(&value))
    })
}

unsafe fn write_numbers(to: *mut c_int, room: c_int, count: Number<'_>, list: &str) -> Outcome {
    let all = numbers(list)?;
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { write_all(to, room, &all) }?;
    set(count, all.len() as c_int)
}
