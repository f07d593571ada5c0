//! The last step: what a draft becomes when the options are all applied.

use muster_dialect::jobid::ARRAY_IDS_MAX;
pub(crate) use muster_fields::request::directory;
use muster_fields::request::{OptionError, array_spec};
use muster_proto::durable::{Exec, Identity, JobKind, JobSpec};

use super::draft::Draft;
use crate::connect::{Here, Propagate, Site, captured};

/// Facts that the command knows besides its options.
#[derive(Clone, Debug)]
pub(crate) struct Command {
    pub kind: JobKind,
    /// Where the user gives no name.
    pub name: String,
    /// Arguments of the script, or the command with its arguments.
    pub args: Vec<String>,
    /// Path of the script, absolute.
    pub script: String,
}

impl Draft {
    /// The job to submit.
    ///
    /// # Errors
    /// Options that do not go together, or that the configuration does not allow.
    pub(crate) fn into_job(mut self, here: &Here, site: &Site, command: Command) -> Result<JobSpec, OptionError> {
        self.check_mcs(site)?;
        if (1..self.job.timing.begin_ms).contains(&self.job.timing.deadline_ms) {
            return Err(OptionError::Refused("Incompatible begin and deadline time specification".into()));
        }
        self.complete_counts(site, command.kind)?;
        self.add_job_control();
        let array = self.client.array.as_deref().filter(|text| !text.is_empty());
        // Another cluster checks its own limit.
        let array_ids_max = if self.client.cluster.is_some() { ARRAY_IDS_MAX } else { site.config.max_array_size };
        let array = array.map(|text| array_spec(text, array_ids_max)).transpose()?;
        let propagate = self.client.propagate.unwrap_or_else(|| configured(site));
        let work_dir = directory(self.client.chdir.as_deref(), &here.directory);
        // 0 stands for the user of the credential.
        let (uid, gid) = if site.web_token().is_some() { (0, 0) } else { (here.uid, here.gid) };
        let mut job = self.job;
        if !self.step.gpu_bind.is_empty() {
            job.tuning.get_or_insert_default().gpu_bind = self.step.gpu_bind;
        }
        if job.exec.task_options.as_ref().is_none_or(|options| options.requested_context.is_empty())
            && let Some(context) = own_selinux_context()
        {
            job.exec.task_options.get_or_insert_default().requested_context = context;
        }
        if job.name.is_empty() {
            job.name = command.name;
        }
        Ok(JobSpec {
            kind: command.kind.into(),
            kill_on_invalid_dependency: self.client.kill_on_invalid_dependency == Some(true),
            // Elsewhere the option asks for the default, so the job does not store it.
            outlasts_invalid_dependency: self.client.kill_on_invalid_dependency == Some(false) && kills_invalid(site),
            array,
            command: command.script,
            alloc_host: here.host.clone(),
            alloc_sid: here.sid,
            submit_line: here.line.clone(),
            identity: Identity {
                uid: self.client.uid.unwrap_or(uid),
                gid: self.client.gid.unwrap_or(gid),
                ..job.identity
            },
            exec: Exec { args: command.args, work_dir, umask: umask(here), rlimits: captured(&propagate), ..job.exec },
            ..job
        })
    }

    /// On a site with `MCSPlugin`, a user of `--exclusive=mcs` relies on a separation that Muster does not make.
    fn check_mcs(&self, site: &Site) -> Result<(), OptionError> {
        let is_asked = matches!(self.values.get("exclusive"), Some(Some(word)) if word.eq_ignore_ascii_case("mcs"));
        if is_asked && site.config.plugins("MCSPlugin").iter().any(|name| name != "none") {
            return Err(OptionError::NotBuilt("exclusive=mcs (with MCSPlugin)".into()));
        }
        Ok(())
    }
}

/// Whether the site ends all jobs whose dependency can never be satisfied.
fn kills_invalid(site: &Site) -> bool {
    let parameters = [&site.config.scheduler_parameters, &site.config.dependency_parameters];
    parameters.iter().any(|parameters| parameters.contains_key("kill_invalid_depend"))
}

/// Resource limits that are sent if the user does not choose them.
fn configured(site: &Site) -> Propagate {
    Propagate::parse(&site.config.propagate_rlimits.join(",")).unwrap_or(Propagate::All)
}

/// `SLURM_UMASK` replaces the umask of the process.
fn umask(here: &Here) -> u32 {
    let given = std::env::var("SLURM_UMASK").ok().and_then(|text| u32::from_str_radix(&text, 8).ok());
    given.filter(|mask| *mask <= 0o777).unwrap_or(here.umask)
}

/// The default of `--context`.
fn own_selinux_context() -> Option<String> {
    std::fs::metadata("/sys/fs/selinux/enforce").ok()?;
    let context = std::fs::read_to_string("/proc/self/attr/current").ok()?;
    context.contains(':').then(|| context.trim_end_matches(['\0', '\n']).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_are_absolute() {
        assert_eq!(directory(None, "/here"), "/here");
        assert_eq!(directory(Some("sub"), "/here/"), "/here/sub");
        assert_eq!(directory(Some("/else"), "/here"), "/else");
    }
}
