//! The three kinds of lists that the library gives to its caller. They are all the same.

use std::ffi::c_int;

use super::texts::{Buffer, answer, null, set, write};
use crate::error::{Code, Outcome};

pub(super) struct List {
    items: Vec<String>,
    given: usize,
}

/// Where a function writes a new list.
pub(super) type NewList<'a> = Option<&'a mut *mut List>;

pub(super) fn give(to: NewList<'_>, items: &[impl ToString]) -> Outcome {
    let list = List { items: items.iter().map(ToString::to_string).collect(), given: 0 };
    *to.ok_or_else(null)? = Box::into_raw(Box::new(list));
    Ok(())
}

macro_rules! list_functions {
    ($next:ident, $count:ident, $release:ident) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $next(list: Option<&mut List>, to: Buffer, room: usize) -> c_int {
            // SAFETY: each buffer is null, or has the size that the caller names.
            unsafe { answer(std::ptr::null_mut(), 0, || write(to, room, next(list.ok_or_else(null)?)?)) }
        }

        #[unsafe(no_mangle)]
        unsafe extern "C" fn $count(list: Option<&List>, to: Option<&mut usize>) -> c_int {
            // SAFETY: no diagnosis is written to a null buffer.
            unsafe { answer(std::ptr::null_mut(), 0, || set(to, list.ok_or_else(null)?.items.len())) }
        }

        #[unsafe(no_mangle)]
        extern "C" fn $release(list: Option<Box<List>>) {
            drop(list);
        }
    };
}

list_functions!(drmaa_get_next_attr_name, drmaa_get_num_attr_names, drmaa_release_attr_names);
list_functions!(drmaa_get_next_attr_value, drmaa_get_num_attr_values, drmaa_release_attr_values);
list_functions!(drmaa_get_next_job_id, drmaa_get_num_job_ids, drmaa_release_job_ids);

fn next(list: &mut List) -> Outcome<&str> {
    let item = list.items.get(list.given).ok_or_else(|| Code::NoMoreElements.because(""))?;
    list.given += 1;
    Ok(item)
}
