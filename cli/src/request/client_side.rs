//! Options that the command carries out itself: output, waiting, environment, and the program that it runs.

use super::launch::LaunchOptions;
use super::x11::X11Nodes;
use crate::connect::{Export, Propagate, Reporter};

impl ClientSide {
    /// The reporter of the command line, with `--quiet` or `--verbose` from a later source such as a filter.
    pub(crate) fn reporter(&self, of_line: Reporter) -> Reporter {
        let verbose = i8::try_from(self.verbose).unwrap_or(i8::MAX);
        let verbosity = if self.quiet || of_line.verbosity < 0 { -1 } else { of_line.verbosity.max(verbose) };
        Reporter { verbosity, ..of_line }
    }

    /// What is unknown if a submit gets no answer. The user has to know in which cluster to look.
    pub(crate) fn unknown_submit(&self) -> String {
        let place = self.cluster.as_ref().map(|name| format!(" to cluster {name}")).unwrap_or_default();
        format!("whether the job was submitted{place}")
    }
}

/// Wishes that stay on this side of the wire.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClientSide {
    /// Set by srun before options are applied: `-W` is a number there, and a flag of sbatch.
    pub is_srun: bool,
    pub quiet: bool,
    pub verbose: u8,
    pub launch: LaunchOptions,
    pub parsable: bool,
    /// `srun --async`.
    pub is_async: bool,
    /// `sbatch --wait`.
    pub wait: bool,
    pub test_only: bool,
    pub wrap: Option<String>,
    pub export: Option<Export>,
    /// As written, for `SLURM_EXPORT_ENV`.
    pub export_text: Option<String>,
    /// `--hint`, as it was written.
    pub hint: Option<String>,
    /// `--gres` and `--gpus-per-node`, which the request has in one list.
    pub gres: String,
    pub gpus_per_node: String,
    pub export_file: Option<String>,
    pub get_user_env: bool,
    /// `--kill-on-invalid-dep`; `None`: the configuration decides.
    pub kill_on_invalid_dependency: Option<bool>,
    pub propagate: Option<Propagate>,
    /// `--uid`.
    pub uid: Option<u32>,
    /// `--gid`.
    pub gid: Option<u32>,
    /// `--clusters`.
    pub cluster: Option<String>,
    pub chdir: Option<String>,
    /// Checked against `MaxArraySize`, which only the configuration knows.
    pub array: Option<String>,
    /// `--immediate[=seconds]`; 0 is "now".
    pub immediate_s: Option<u32>,
    pub jobid: Option<u32>,
    pub no_shell: bool,
    /// `salloc --kill-command[=signal]`.
    pub kill_command: Option<u8>,
    pub bell: bool,
    pub x11: Option<X11Nodes>,
    pub disable_status: bool,
    pub quit_on_interrupt: bool,
    /// `srun --ignore-signals`, by number.
    pub ignored_signals: Vec<u8>,
    pub open_mode_given: bool,
    /// The command line has `--tres-per-task=cpu=`.
    pub has_cpus_of_tres: bool,
    pub relative_given: bool,
    pub kill_on_bad_exit_given: bool,
    /// `--interactive`: salloc's shell on a node.
    pub interactive: bool,
}
