//! Records as a site's Lua scripts see them: with Slurm's names, units and values for "not set".

mod description;
mod description_fields;
mod job_record;
mod value;

pub use description::{FieldChange, JobDescription, WriteError};
pub use description_fields::BIT_FLAGS;
pub use job_record::{filter_field, filter_record, job_record};
pub use value::{INFINITE, MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL16, NO_VAL64, ScriptValue};
