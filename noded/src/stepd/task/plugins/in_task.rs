//! The callbacks that run in the process of a task, between fork and exec. Errors are lines for the user.

use std::borrow::Cow;
use std::io::Read;
use std::mem::take;
use std::os::fd::{AsRawFd, BorrowedFd};

use muster_spank::{Callback, host, parse_variables};

use super::description::select_task;
use super::in_supervisor::Plugins;
use super::messages;
use crate::stepd::plan::environment::{self, Environment};
use crate::stepd::plan::{Plan, TaskPlan};

impl Plugins {
    pub(crate) fn kept_descriptors(&self) -> Vec<BorrowedFd<'_>> {
        let gate = self.gate.borrow().as_ref().map(|(reader, _)| reader.as_raw_fd());
        let numbers = self.descriptors.take().into_iter().map(u32::cast_signed).chain(gate);
        // SAFETY: they were open at the fork, and only their numbers are used.
        numbers.map(|number| unsafe { BorrowedFd::borrow_raw(number) }).collect()
    }

    /// Calls task_init_privileged, and waits for the supervisor's task_post_fork.
    pub(crate) fn init_privileged(&self, task: &TaskPlan) -> Result<(), String> {
        self.refusal.take().map_or(Ok(()), Err)?;
        let gate = self.gate.borrow();
        let Some((stack, mut gate)) = self.stack.get().zip(gate.as_ref().map(|(reader, _)| reader)) else {
            return Ok(());
        };
        select_task(task.local, std::process::id(), None);
        environment::of_task(&mut host().environment, task.local, task.global, std::process::id());
        stack.call(Callback::TaskInitPrivileged).map_err(|failure| failure.to_string())?;
        gate.read_exact(&mut [0]).map_err(|_| "spank: task_post_fork() failed".to_owned())
    }

    pub(crate) fn on_files_open(&self) {
        if self.stack.get().is_some() {
            messages::print_from_now_on();
        }
    }

    /// That of the step, as the plug-ins have changed it.
    pub(crate) fn environment(&self, plan: &Plan) -> Environment {
        if self.stack.get().is_some() {
            return take(&mut host().environment);
        }
        let mut env = plan.environment.clone();
        self.add_late_variables(&mut env);
        env
    }

    /// Calls task_init. Returns the command to execute.
    pub(crate) fn init_task<'a>(&self, argv: &'a [String], env: &mut Environment) -> Result<Cow<'a, [String]>, String> {
        let Some(stack) = self.stack.get() else { return Ok(argv.into()) };
        host().environment = take(env);
        stack.call(Callback::TaskInit).map_err(|failure| failure.to_string())?;
        *env = take(&mut host().environment);
        Ok([&host().wrapper[..], argv].concat().into())
    }

    pub(super) fn add_late_variables(&self, env: &mut Environment) {
        env.extend(parse_variables(&self.late_variables.borrow()));
    }
}
