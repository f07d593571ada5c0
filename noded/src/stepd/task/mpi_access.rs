//! How the tasks reach the MPI server of their node. Empty for a step without one.

use std::cell::RefCell;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::PathBuf;

use rustix::io::{FdFlags, fcntl_setfd};

use crate::stepd::plan::environment::Environment;

#[derive(Default)]
pub(crate) struct MpiAccess {
    /// By local task number.
    tasks: RefCell<Vec<TaskAccess>>,
    /// Has the files of a PMIx server. It belongs to the user.
    pub(crate) directory: RefCell<Option<PathBuf>>,
}

struct TaskAccess {
    variables: Environment,
    /// The task's end of its PMI connection.
    socket: Option<OwnedFd>,
}

impl MpiAccess {
    /// Adds the next task.
    pub(crate) fn add(&self, mut variables: Environment, socket: Option<OwnedFd>) {
        variables.extend(socket.as_ref().map(|socket| ("PMI_FD".to_owned(), socket.as_raw_fd().to_string())));
        self.tasks.borrow_mut().push(TaskAccess { variables, socket });
    }

    /// In the task's process: its socket, which stays open in the program.
    pub(crate) fn inherit(&self, local: usize) -> Option<OwnedFd> {
        self.take_socket(local).filter(|socket| fcntl_setfd(socket, FdFlags::empty()).is_ok())
    }

    /// In the supervisor: closes its copy of the socket of a task that was forked.
    pub(crate) fn release(&self, local: usize) {
        drop(self.take_socket(local));
    }

    /// Adds the variables of a task.
    pub(crate) fn name(&self, local: usize, env: &mut Environment) {
        env.extend(self.tasks.borrow().get(local).into_iter().flat_map(|task| task.variables.clone()));
    }

    fn take_socket(&self, local: usize) -> Option<OwnedFd> {
        self.tasks.borrow_mut().get_mut(local)?.socket.take()
    }
}
