//! Groups of the host's name service. The C library returns all members with a group, and nix gives up at 1 MiB of them.

use std::ffi::{CStr, CString, c_char, c_int};
use std::mem::MaybeUninit;
use std::{io, ptr};

use nix::libc;

/// The first buffer for a group, bytes. A directory may fetch the group again for each larger one.
const FIRST_BYTES: usize = 1 << 20;
/// One group with the names of its members, bytes.
const GROUP_BYTES_MAX: usize = 512 << 20;

/// The id of a group. `None`: there is no such group.
///
/// # Errors
/// The name service has failed.
pub fn group_id(name: &str) -> io::Result<Option<u32>> {
    let Ok(name) = CString::new(name) else { return Ok(None) };
    // SAFETY: `look_up` passes valid pointers, and the size of the buffer.
    let found =
        look_up(|group, buffer, size, found| unsafe { libc::getgrnam_r(name.as_ptr(), group, buffer, size, found) });
    Ok(found?.map(|(gid, _)| gid))
}

/// The name of a group. `None`: it has none.
///
/// # Errors
/// The name service has failed.
pub fn group_name(gid: u32) -> io::Result<Option<String>> {
    // SAFETY: `look_up` passes valid pointers, and the size of the buffer.
    let found = look_up(|group, buffer, size, found| unsafe { libc::getgrgid_r(gid, group, buffer, size, found) });
    Ok(found?.map(|(_, name)| name))
}

/// `call` is getgrnam_r(3) or getgrgid_r(3).
fn look_up(
    call: impl Fn(*mut libc::group, *mut c_char, usize, *mut *mut libc::group) -> c_int,
) -> io::Result<Option<(u32, String)>> {
    let mut size = FIRST_BYTES;
    loop {
        let mut buffer: Vec<c_char> = Vec::with_capacity(size);
        let (mut group, mut found) = (MaybeUninit::uninit(), ptr::null_mut());
        match call(group.as_mut_ptr(), buffer.as_mut_ptr(), size, &raw mut found) {
            0 if found.is_null() => return Ok(None),
            0 => {
                // SAFETY: `found` points to `group`, which is filled in. Its name is a string in `buffer`.
                let (gid, name) = unsafe { ((*found).gr_gid, CStr::from_ptr((*found).gr_name)) };
                return Ok(Some((gid, name.to_string_lossy().into_owned())));
            }
            libc::ERANGE if size < GROUP_BYTES_MAX => size *= 8,
            error => return Err(io::Error::from_raw_os_error(error)),
        }
    }
}
