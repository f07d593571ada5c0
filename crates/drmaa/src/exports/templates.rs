//! The session, what it says about itself, and job templates.

use std::ffi::{c_int, c_uint};

use super::lists::{NewList, give};
use super::texts::{Buffer, Text, answer, null, read, read_all, set, write};
use crate::error::TEXTS;
use crate::session;
use crate::template::{SCALARS, Template, VECTORS};

/// The contact string is not looked at: the commands know their cluster.
#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_init(_contact: Text, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, session::open) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_exit(why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, session::close) }
}

#[unsafe(no_mangle)]
extern "C" fn drmaa_strerror(code: c_int) -> Text {
    TEXTS.get(code as usize).map_or(std::ptr::null(), |text| text.as_ptr())
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_version(
    major: Option<&mut c_uint>,
    minor: Option<&mut c_uint>,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || set(major, 1).and(set(minor, 0))) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_contact(to: Buffer, size: usize, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || write(to, size, "")) }
}

/// Programs choose the form of their native specification by this name.
#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_DRM_system(to: Buffer, size: usize, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || write(to, size, "SLURM")) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_DRMAA_implementation(to: Buffer, size: usize, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || write(to, size, concat!("Muster DRMAA ", env!("CARGO_PKG_VERSION")))) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_allocate_job_template(to: Option<&mut *mut Template>, why: Buffer, room: usize) -> c_int {
    let allocate = || {
        session::check_open()?;
        *to.ok_or_else(null)? = Box::into_raw(Box::default());
        Ok(())
    };
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, allocate) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_delete_job_template(template: Option<Box<Template>>, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || template.map(drop).ok_or_else(null)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_set_attribute(
    of: Option<&mut Template>,
    name: Text,
    value: Text,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || of.ok_or_else(null)?.set(&SCALARS, &read(name)?, vec![read(value)?])) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_attribute(
    of: Option<&Template>,
    name: Text,
    to: Buffer,
    size: usize,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || write(to, size, &of.ok_or_else(null)?.get(&SCALARS, &read(name)?)?.concat())) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_set_vector_attribute(
    of: Option<&mut Template>,
    name: Text,
    values: *const Text,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || of.ok_or_else(null)?.set(&VECTORS, &read(name)?, read_all(values)?)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_vector_attribute(
    of: Option<&Template>,
    name: Text,
    to: NewList<'_>,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || give(to, of.ok_or_else(null)?.get(&VECTORS, &read(name)?)?)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_attribute_names(to: NewList<'_>, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || give(to, &SCALARS)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_get_vector_attribute_names(to: NewList<'_>, why: Buffer, room: usize) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || give(to, &VECTORS)) }
}
