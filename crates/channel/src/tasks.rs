//! Starts tasks with little work for the compiler.
//!
//! tokio's code for a task is compiled anew for each type of future. With a boxed future, all tasks that have the same result
//! share one copy. That costs an allocation for each task.

use futures::FutureExt;
use tokio::task::JoinHandle;

/// The same as [`tokio::spawn`].
pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}
