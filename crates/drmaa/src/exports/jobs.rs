//! Jobs: their submission, their control, and their ends.

use std::ffi::{c_int, c_long};
use std::time::Duration;

use super::lists::{NewList, give};
use super::texts::{Buffer, Text, answer, null, read, read_all, set, write};
use crate::job::{self, ABORTED};
use crate::session;
use crate::template::Template;

/// Linux's, from 1.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP \
                       TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_run_job(
    id: Buffer,
    size: usize,
    template: Option<&Template>,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each buffer is null, or has the size that the caller names.
    let run = || unsafe {
        // Without room for its id, no job is submitted.
        write(id, size, "")?;
        write(id, size, &session::submit(template.ok_or_else(null)?)?)
    };
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, run) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_run_bulk_jobs(
    ids: NewList<'_>,
    template: Option<&Template>,
    first: c_int,
    last: c_int,
    step: c_int,
    why: Buffer,
    room: usize,
) -> c_int {
    let run = || {
        let (ids, template) = ids.zip(template).ok_or_else(null)?;
        give(Some(ids), &session::submit_bulk(template, first, last, step)?)
    };
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, run) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_control(id: Text, action: c_int, why: Buffer, room: usize) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || session::control(&read(id)?, action)) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_job_ps(id: Text, state: Option<&mut c_int>, why: Buffer, room: usize) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe {
        answer(why, room, || session::check_open().and_then(|()| set(state, job::find(&read(id)?)?.state as c_int)))
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_synchronize(
    ids: *const Text,
    seconds: c_long,
    reaps: c_int,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    unsafe { answer(why, room, || session::synchronize(&read_all(ids)?, limit(seconds), reaps != 0)) }
}

/// Each result is optional.
#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_wait(
    id: Text,
    ended: Buffer,
    size: usize,
    status: Option<&mut c_int>,
    seconds: c_long,
    usage: NewList<'_>,
    why: Buffer,
    room: usize,
) -> c_int {
    // SAFETY: each text ends with NUL, and each buffer has the size that the caller names.
    let wait = || unsafe {
        let (id, job) = session::wait(&read(id)?, limit(seconds))?;
        let _ = (write(ended, size, &id), set(status, job.status), give(usage, &job.usage));
        Ok(())
    };
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, wait) }
}

/// Defines functions that write one fact about a status.
macro_rules! of_status {
    ($($name:ident: $fact:expr,)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(to: Option<&mut c_int>, status: c_int, why: Buffer, room: usize) -> c_int {
            let fact: fn(c_int) -> c_int = $fact;
            // SAFETY: each buffer is null, or has the size that the caller names.
            unsafe { answer(why, room, || set(to, fact(status))) }
        }
    )*};
}

of_status! {
    drmaa_wifaborted: |status| (status == ABORTED).into(),
    drmaa_wifexited: |status| (status != ABORTED && signal(status) == 0).into(),
    drmaa_wexitstatus: |status| status.max(0) >> 8 & 0xff,
    drmaa_wifsignaled: |status| (signal(status) != 0).into(),
    drmaa_wcoredump: |status| status.max(0) >> 7 & 1,
}

#[unsafe(no_mangle)]
unsafe extern "C" fn drmaa_wtermsig(to: Buffer, size: usize, status: c_int, why: Buffer, room: usize) -> c_int {
    let name = usize::try_from(signal(status) - 1).ok().and_then(|at| SIGNALS.split(' ').nth(at));
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { answer(why, room, || write(to, size, &name.map(|name| format!("SIG{name}")).unwrap_or_default())) }
}

fn signal(status: c_int) -> c_int {
    status.max(0) & 0x7f
}

/// A negative number means for ever.
fn limit(seconds: c_long) -> Option<Duration> {
    u64::try_from(seconds).ok().map(Duration::from_secs)
}
