//! The functions of PMI-1. A job has one space of values, so its name is not looked at.

use std::ffi::c_int;

use crate::client::{self, KEY_BYTES_MAX, NAME_BYTES_MAX, Space, VALUE_BYTES_MAX, with};
use crate::texts::{FAIL, Number, Text, read, set, status, unsupported, write, write_all};

/// Defines functions that write one number of the open client.
macro_rules! numbers {
    ($($name:ident: $value:expr,)*) => {$(
        #[unsafe(no_mangle)]
        extern "C" fn $name(to: Number<'_>) -> c_int {
            let value: fn(&client::Client) -> c_int = $value;
            with(|client| set(to, value(client)))
        }
    )*};
}

numbers! {
    PMI_Get_size: |client| client.size,
    PMI_Get_universe_size: |client| client.size,
    PMI_Get_rank: |client| client.rank,
    PMI_Get_appnum: |_| 0,
    PMI_Get_id_length_max: |_| NAME_BYTES_MAX,
    PMI_KVS_Get_name_length_max: |_| NAME_BYTES_MAX,
    PMI_KVS_Get_key_length_max: |_| KEY_BYTES_MAX,
    PMI_KVS_Get_value_length_max: |_| VALUE_BYTES_MAX,
}

unsupported! {
    PMI_Publish_name PMI_Unpublish_name PMI_Lookup_name PMI_KVS_Create PMI_KVS_Destroy PMI_KVS_Iter_first
    PMI_KVS_Iter_next PMI_Spawn_multiple PMI_Parse_option PMI_Args_to_keyval PMI_Free_keyvals PMI_Get_options
}

#[unsafe(no_mangle)]
extern "C" fn PMI_Init(spawned: Number<'_>) -> c_int {
    status(set(spawned, 0).and_then(|()| client::open()))
}

#[unsafe(no_mangle)]
extern "C" fn PMI_Initialized(to: Number<'_>) -> c_int {
    status(set(to, client::is_open().into()))
}

#[unsafe(no_mangle)]
extern "C" fn PMI_Finalize() -> c_int {
    client::close()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_Abort(exit_code: c_int, why: Text) -> c_int {
    // SAFETY: the caller has passed texts that end with NUL, or null.
    client::abort(exit_code, unsafe { read(why) }.unwrap_or("PMI_Abort"))
}

#[unsafe(no_mangle)]
extern "C" fn PMI_Barrier() -> c_int {
    with(|client| client.fence())
}

#[unsafe(no_mangle)]
extern "C" fn PMI_Get_clique_size(to: Number<'_>) -> c_int {
    with(|client| set(to, client.local_ranks()?.len() as c_int))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_Get_clique_ranks(to: *mut c_int, room: c_int) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    with(|client| unsafe { write_all(to, room, &client.local_ranks()?) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_KVS_Get_my_name(to: *mut u8, room: c_int) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    with(|client| unsafe { write(to, room, &client.name) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_Get_id(to: *mut u8, room: c_int) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { PMI_KVS_Get_my_name(to, room) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_Get_kvs_domain_id(to: *mut u8, room: c_int) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { PMI_KVS_Get_my_name(to, room) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_KVS_Put(_space: Text, key: Text, value: Text) -> c_int {
    // SAFETY: the caller has passed texts that end with NUL, or null.
    with(|client| unsafe { client.put(Space::Job, read(key)?, read(value)?) })
}

/// The server has each value at once.
#[unsafe(no_mangle)]
extern "C" fn PMI_KVS_Commit(_space: Text) -> c_int {
    with(|_| Ok(()))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn PMI_KVS_Get(_space: Text, key: Text, to: *mut u8, room: c_int) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    with(|client| unsafe { write(to, room, &client.get(Space::Job, read(key)?, false)?.ok_or(FAIL)?) })
}
