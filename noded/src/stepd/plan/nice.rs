//! `PropagatePrioProcess`: the nice value of tasks. That of the command that has submitted them comes in a variable.

use rustix::process::{getpriority_process, setpriority_process};

use super::environment::Environment;
use crate::step_protocol::confinement::NiceRule;
use crate::step_protocol::messages::Launch;

pub(super) const VARIABLE: &str = "SLURM_PRIO_PROCESS";

pub(crate) struct Nice {
    rule: NiceRule,
    of_command: i32,
    is_root: bool,
}

impl Nice {
    /// Returns `None` if tasks keep the value of the daemon. Otherwise it removes the variable, as Slurm does.
    pub(super) fn take(launch: &Launch, env: &mut Environment) -> Option<Self> {
        let rule = launch.confinement.as_ref()?.nice_rule();
        if rule == NiceRule::Daemon {
            return None;
        }
        let of_command = env.remove(VARIABLE).and_then(|text| text.parse().ok()).unwrap_or(0);
        Some(Self { rule, of_command, is_root: launch.user() == Some(0) })
    }

    /// To be called in the task's process, before it becomes the user.
    pub(crate) fn apply(&self) {
        if let Ok(of_daemon) = getpriority_process(None) {
            // The kernel cuts the value to its range. A daemon without CAP_SYS_NICE cannot lower it.
            let _ = setpriority_process(None, self.beside(of_daemon));
        }
    }

    fn beside(&self, of_daemon: i32) -> i32 {
        match self.rule {
            NiceRule::Daemon => of_daemon,
            NiceRule::Command if self.is_root => self.of_command,
            NiceRule::Command => self.of_command.max(of_daemon),
            NiceRule::AboveDaemon => self.of_command.max(of_daemon + 1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_root_gets_a_higher_priority_than_the_daemon() {
        let nice = |rule, is_root| Nice { rule, of_command: -5, is_root }.beside(2);
        assert_eq!([nice(NiceRule::Command, true), nice(NiceRule::Command, false)], [-5, 2]);
        assert_eq!([nice(NiceRule::AboveDaemon, true), nice(NiceRule::AboveDaemon, false)], [3, 3]);
    }
}
