//! The kernel's peak of memory. It includes cached files, so it is only reported, and never compared with a limit.

use std::path::{Path, PathBuf};

use super::files::{number, read};
use super::{CPUACCT, MEMORY};
use crate::step_protocol::confinement::{Cgroups, Hierarchy};

impl Cgroups {
    /// The peak of all steps of the job together on this node.
    pub(crate) fn job_peak_bytes(&self) -> Option<u64> {
        let hierarchy = self.with(MEMORY)?;
        peak_bytes(hierarchy, &self.of_job(hierarchy)?)
    }

    /// `None` without `jobacct_gather/cgroup`.
    pub(crate) fn task_peak_bytes(&self, local: usize) -> Option<u64> {
        self.with(CPUACCT)?;
        let hierarchy = self.with(MEMORY)?;
        peak_bytes(hierarchy, &self.of_task(hierarchy, local))
    }

    /// The memory of the job that the kernel could take back now. Files in a tmpfs are not part of it.
    pub(crate) fn job_cache_bytes(&self) -> Option<u64> {
        let hierarchy = self.with(MEMORY)?;
        let keys: &[&str] = match hierarchy.is_unified {
            true => &["active_file", "inactive_file", "slab_reclaimable"],
            false => &["total_active_file", "total_inactive_file"],
        };
        let stat = read(&self.of_job(hierarchy)?, "memory.stat");
        Some(keys.iter().map(|key| number(&stat, key)).sum())
    }

    fn of_job(&self, hierarchy: &Hierarchy) -> Option<PathBuf> {
        let mut job = PathBuf::from(&hierarchy.base);
        job.extend(self.groups[..self.step_depth()?].iter().map(|group| &group.name));
        Some(job)
    }
}

/// Version 2 has a peak since Linux 5.19. Version 1 can limit memory and swap together, so swap counts there. Without
/// `memory.use_hierarchy`, it shows 0 for the group of a job.
fn peak_bytes(hierarchy: &Hierarchy, group: &Path) -> Option<u64> {
    let files: &[&str] = match hierarchy.is_unified {
        true => &["memory.peak"],
        false => &["memory.memsw.max_usage_in_bytes", "memory.max_usage_in_bytes"],
    };
    files.iter().filter_map(|file| read(group, file).parse::<u64>().ok()).find(|bytes| *bytes != 0)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::step_protocol::confinement::Group;

    #[test]
    fn version_2_has_the_peak_in_the_group_of_the_job_unless_the_kernel_is_old() {
        let root = tempfile::tempdir().unwrap();
        let base = root.path().display().to_string();
        let hierarchies = vec![Hierarchy { base, is_unified: true, controllers: vec![MEMORY.to_owned()] }];
        let groups = ["job", "step_0", "user"].map(|name| Group { name: name.to_owned(), ..Group::default() });
        let cgroups = Cgroups { hierarchies, groups: groups.into(), ..Cgroups::default() };
        let job = root.path().join("job");
        fs::create_dir(&job).unwrap();
        assert_eq!(cgroups.job_peak_bytes(), None);
        fs::write(job.join("memory.peak"), "900\n").unwrap();
        fs::write(job.join("memory.stat"), "file 700\nshmem 400\ninactive_file 200\nactive_file 100\n").unwrap();
        assert_eq!((cgroups.job_peak_bytes(), cgroups.job_cache_bytes()), (Some(900), Some(300)));
    }
}
