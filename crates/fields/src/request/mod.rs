//! What a job can request. One row has the option, its variables, its keys of `scontrol update` and of JSON, what filters read for
//! it, and its place in the job.
//!
//! The rows are in one file for each subject, and `table` joins them.

mod array;
mod cancel;
mod components;
mod counts;
mod dependency;
mod description;
mod export;
mod field;
mod further_members;
mod gpu_counts;
mod gres;
mod hint;
mod json_form;
mod labels;
mod lua_member;
mod member;
mod missing_effects;
mod of_command;
mod option_error;
pub mod partition;
mod placement;
mod refused;
pub mod reservation;
mod resources;
mod running;
mod script_lines;
mod table;
mod target;
#[cfg(test)]
mod tests;
mod time_limit;
mod timing;
mod tuning;
mod update_keys;

pub use array::{array_spec, ranges};
pub use cancel::with_conditions;
pub use components::exclude_across;
pub use counts::{complete, count_required_nodes, count_tasks_by_shape, too_few_tasks};
pub use description::{DescribedJob, described_change};
pub use export::Export;
pub use field::{Input, RequestField, Spelling, is_switched_on};
pub(crate) use further_members::{cpus_of_tasks, require_cpus};
pub use gpu_counts::gpus as gpu_count;
pub use gres::tres_per_task;
pub use hint::{BEFORE_HINT, threads_of_hint};
pub(crate) use json_form::JsonForm;
pub(crate) use lua_member::{Access, LuaMember, Width};
pub use member::{Amount, Member, Warnings};
pub use missing_effects::missing_effect;
pub use option_error::{OptionError, number};
pub use script_lines::{directory, job_of_script};
pub(crate) use script_lines::{job_of_options, script_options};
pub use table::{SALLOC, SBATCH, SRUN, by_key, by_option, options_in};
pub(crate) use table::{json_members, lua_members};
pub use target::target;
pub use time_limit::LimitChange;
