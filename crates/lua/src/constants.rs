//! The numbers in the table `slurm`.

use mlua::Table;
use muster_dialect::errno::SlurmError;
use muster_dialect::mail;
use muster_fields::script::{BIT_FLAGS, INFINITE, MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL16, NO_VAL64};

/// The text with which a function of `burst_buffer.lua` asks to be called again.
pub const BUFFER_BUSY: &str = "BUSY";

const INTEGERS: &[(&str, i64)] = &[
    ("SUCCESS", 0),
    ("SLURM_SUCCESS", 0),
    ("ERROR", -1),
    ("FAILURE", -1),
    ("SLURM_ERROR", -1),
    ("EINPROGRESS", 115),
    ("INFINITE", INFINITE),
    ("NICE_OFFSET", NICE_OFFSET),
    ("NO_VAL", NO_VAL),
    ("NO_VAL16", NO_VAL16),
    ("NO_VAL8", 0xfe),
    ("ALLOC_SID_ADMIN_HOLD", 1),
    ("ALLOC_SID_USER_HOLD", 2),
    ("JOB_SHARED_NONE", 0),
    ("JOB_SHARED_OK", 1),
    ("JOB_SHARED_USER", 2),
    ("JOB_SHARED_MCS", 3),
    ("SHARED_FORCE", 1 << 15),
];

const MAIL_TYPES: [(&str, u32); 11] = [
    ("MAIL_INVALID_DEPEND", mail::INVALID_DEPEND),
    ("MAIL_JOB_BEGIN", mail::BEGIN),
    ("MAIL_JOB_END", mail::END),
    ("MAIL_JOB_FAIL", mail::FAIL),
    ("MAIL_JOB_REQUEUE", mail::REQUEUE),
    ("MAIL_JOB_STAGE_OUT", mail::STAGE_OUT),
    ("MAIL_JOB_TIME100", mail::TIME_LIMIT),
    ("MAIL_JOB_TIME50", mail::TIME_LIMIT_50),
    ("MAIL_JOB_TIME80", mail::TIME_LIMIT_80),
    ("MAIL_JOB_TIME90", mail::TIME_LIMIT_90),
    // Slurm's spelling.
    ("MAIL_JOB_TIME890", mail::TIME_LIMIT_90),
];

const FLOATS: [(&str, f64); 3] = [("NO_VAL64", NO_VAL64), ("INFINITE64", NO_VAL64), ("MEM_PER_CPU", MEM_PER_CPU)];

pub(crate) fn add_to(slurm: &Table) -> mlua::Result<()> {
    slurm.set("SLURM_BB_BUSY", BUFFER_BUSY)?;
    INTEGERS.iter().try_for_each(|(name, number)| slurm.set(*name, *number))?;
    SlurmError::all().chain(MAIL_TYPES).try_for_each(|(name, number)| slurm.set(name, number))?;
    BIT_FLAGS.into_iter().try_for_each(|(name, bit)| slurm.set(name, 1_i64 << bit))?;
    FLOATS.into_iter().try_for_each(|(name, number)| slurm.set(name, number))
}
