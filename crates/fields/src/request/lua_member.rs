//! The members of `job_desc` that are a plain text or count. Those with a syntax are in `script/description_fields.rs`.

use muster_proto::durable::{JobField, JobSpec};

/// How `job_submit.lua` reads and writes the value of an option.
#[derive(Clone, Copy)]
pub(crate) struct LuaMember {
    pub(crate) name: &'static str,
    /// `Unspecified`: a change of a job cannot have it.
    pub(crate) field: JobField,
    pub(crate) access: Access,
}

/// A setter returns `None` for an invalid value.
#[derive(Clone, Copy)]
pub(crate) enum Access {
    Text {
        get: fn(&JobSpec) -> &str,
        set: fn(&mut JobSpec, &str) -> Option<()>,
    },
    /// The job has 0 for "not set", and the setter gets `None` for it.
    Count {
        width: Width,
        get: fn(&JobSpec) -> u64,
        set: fn(&mut JobSpec, Option<u64>) -> Option<()>,
    },
}

/// The size of the member in Slurm, on which its value for "not set" depends.
#[derive(Clone, Copy)]
pub(crate) enum Width {
    /// 16 bits.
    Short,
    /// 32 bits.
    Long,
}

/// `lua_text!("partition", Partitions, policy.partitions)`
macro_rules! lua_text {
    ($name:literal, $field:ident, $($place:ident).+) => {
        super::lua_member::LuaMember {
            name: $name,
            field: muster_proto::durable::JobField::$field,
            access: super::lua_member::Access::Text {
                get: |job| &job.$($place).+,
                set: |job, text| {
                    text.clone_into(&mut job.$($place).+);
                    Some(())
                },
            },
        }
    };
}
pub(super) use lua_text;

/// `lua_count!("pn_min_tmp_disk", Long, TmpDisk, request.tmp_disk_mib)`
macro_rules! lua_count {
    ($name:literal, $width:ident, $field:ident, $($place:ident).+) => {
        super::lua_member::LuaMember {
            name: $name,
            field: muster_proto::durable::JobField::$field,
            access: super::lua_member::Access::Count {
                width: super::lua_member::Width::$width,
                get: |job| job.$($place).+.into(),
                set: |job, count| {
                    job.$($place).+ = count.unwrap_or(0).try_into().ok()?;
                    Some(())
                },
            },
        }
    };
}
pub(super) use lua_count;
