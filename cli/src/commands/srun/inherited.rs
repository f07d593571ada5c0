//! Variables of the job that say the same thing in two ways, and may contradict each other.

use muster_dialect::options::Parsed;
use muster_fields::request::OptionError;

use crate::connect::{Reporter, Variables};
use crate::request::MEMORY_VARIABLES;

/// Leaves one number of CPUs for each task. An option replaces the variables, and so ends their contradiction.
///
/// # Errors
/// A script has changed one variable and not the other.
pub(super) fn reconcile(parsed: &Parsed, variables: &mut Variables) -> Result<(), OptionError> {
    let has_option = |names: [&str; 3]| names.into_iter().any(|name| parsed.has(name));
    let kinds_of_memory = MEMORY_VARIABLES.into_iter().filter(|name| variables.get(name).is_some()).count();
    if kinds_of_memory > 1 && !has_option(["mem", "mem-per-cpu", "mem-per-gpu"]) {
        let text = "SLURM_MEM_PER_CPU, SLURM_MEM_PER_GPU, and SLURM_MEM_PER_NODE are mutually exclusive.";
        return Err(OptionError::Fatal(text.into()));
    }
    let Some(list) = variables.get("SLURM_TRES_PER_TASK") else { return Ok(()) };
    let of_list = list.split(',').find_map(|item| item.strip_prefix("cpu=").or_else(|| item.strip_prefix("cpu:")));
    let (of_job, of_srun) = (variables.get("SLURM_CPUS_PER_TASK"), variables.get("SRUN_CPUS_PER_TASK"));
    if let (Some(cpus), Some(other), None) = (of_job, of_list, of_srun)
        && cpus != other
        && !has_option(["cpus-per-task", "cpus-per-gpu", "tres-per-task"])
    {
        return Err(OptionError::Fatal(format!(
            "cpus-per-task set by two different environment variables SLURM_CPUS_PER_TASK={cpus} != \
             SLURM_TRES_PER_TASK=cpu={other}"
        )));
    }
    if of_job.or(of_srun).is_some() {
        let others = list.split(',').filter(|item| !item.starts_with("cpu")).collect::<Vec<_>>().join(",");
        variables.set("SLURM_TRES_PER_TASK", others);
    }
    Ok(())
}

pub(super) fn warn_of_wider_tasks(parsed: &Parsed, variables: &Variables) {
    let count = |text: Option<&str>| text?.parse::<u32>().ok();
    if let Some(of_step) = count(parsed.last("cpus-per-task").flatten())
        && let Some(of_job) = count(variables.get("SLURM_CPUS_PER_TASK"))
        && of_step > of_job
    {
        Reporter::new("srun").info(&format!(
            "Job step's --cpus-per-task value exceeds that of job ({of_step} > {of_job}). Job step may never run."
        ));
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::options::parse;
    use muster_fields::request::SRUN;

    use super::*;

    fn agree(option: &str, variables: &[(&str, &str)]) -> bool {
        let parsed = parse(&SRUN, &[option.to_owned(), "true".to_owned()]).unwrap();
        reconcile(&parsed, &mut Variables::of(variables)).is_ok()
    }

    #[test]
    fn variables_that_contradict_each_other_are_refused_unless_an_option_decides() {
        let memory = [("SLURM_MEM_PER_CPU", "100"), ("SLURM_MEM_PER_NODE", "300")];
        assert_eq!([agree("-n1", &memory), agree("--mem=1", &memory), agree("-n1", &memory[1..])], [false, true, true]);
        let cpus = |count| [("SLURM_CPUS_PER_TASK", count), ("SLURM_TRES_PER_TASK", "cpu=4,gres/gpu=1")];
        assert_eq!([agree("-n1", &cpus("2")), agree("-c2", &cpus("2")), agree("-n1", &cpus("4"))], [false, true, true]);
    }
}
