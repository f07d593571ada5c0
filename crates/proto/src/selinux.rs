//! The SELinux context of a job.

use crate::durable::JobSpec;

impl JobSpec {
    /// As the site's filter has set it. Empty: tasks get no context.
    pub fn selinux_context(&self) -> &str {
        self.exec.task_options.as_ref().map_or("", |options| &options.selinux_context)
    }
}
