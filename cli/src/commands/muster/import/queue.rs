//! The jobs that Slurm still has. None is carried over: the last import saves those that wait, for their owners.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, lchown};
use std::path::Path;

use nix::unistd::User;

use super::super::links::failure_at;
use super::query::{Detail, Query};
use super::source::Source;
use super::summary::{REMOVAL, Summary};
use crate::connect::now_ms;

/// Job ids in one printed command, which has to fit into a terminal's line of input.
const IDS_IN_LINE_MAX: usize = 200;

/// See the module.
#[derive(Default)]
pub(super) struct Queue {
    /// Ids by owner. The waiting tasks of an array have one id.
    waiting: BTreeMap<String, Vec<u32>>,
    /// The number of nodes of the widest waiting job, and its id.
    widest: Option<(u32, u32)>,
    /// Slurm has no list of crontabs, but each active entry has a job.
    pub(super) crontab_owners: BTreeSet<String>,
}

impl Queue {
    pub(super) fn read(source: &Source, summary: &mut Summary) -> Self {
        let mut queue = Self::default();
        let is_cron = cron_jobs(&source.optional_text(Query::Descriptions, summary));
        for line in source.optional_text(Query::Owners, summary).lines() {
            let fields: Vec<&str> = line.split(',').collect();
            let [id, state, nodes, owner] = fields[..] else { continue };
            let Ok(id) = id.parse::<u32>() else { continue };
            if !is_plain(owner) {
                summary.leave_out("jobs whose owner has an unusual name", id.to_string());
            } else if is_cron.get(&id) == Some(&true) {
                queue.crontab_owners.insert(owner.to_owned());
            } else if matches!(state, "PENDING" | "REQUEUE_HOLD" | "SPECIAL_EXIT" | "RESV_DEL_HOLD") {
                queue.waiting.entry(owner.to_owned()).or_default().push(id);
                queue.widest = queue.widest.max(Some((nodes.parse().unwrap_or(1), id)));
            }
        }
        queue
    }

    /// All that the last import reads about this queue.
    pub(super) fn details(&self) -> Vec<Detail<'_>> {
        let of_jobs = self.waiting.values().flatten().flat_map(|id| [Detail::Description(*id), Detail::Script(*id)]);
        of_jobs.chain(self.crontab_owners.iter().map(|owner| Detail::Crontab(owner))).collect()
    }

    pub(super) fn name_widest(&self, summary: &mut Summary) {
        if let Some((nodes, id)) = self.widest {
            summary.add_line("Nodes that Slurm needs for its widest waiting job", format!("{nodes}, for job {id}"));
        }
    }

    /// Each run makes a new folder, because root must not write where a user may have put a link.
    pub(super) fn save(&self, source: &Source, dry_run: bool, summary: &mut Summary) -> Result<(), String> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        if dry_run {
            summary.add("saved jobs", self.waiting.values().flatten().count().to_string());
            return Ok(());
        }
        let top = std::path::absolute(format!("slurm-jobs-{}", now_ms())).map_err(|why| why.to_string())?;
        DirBuilder::new().mode(0o700).create(&top).map_err(failure_at(&top))?;
        for (owner, ids) in &self.waiting {
            let folder = top.join(owner);
            DirBuilder::new().mode(0o700).create(&folder).map_err(failure_at(&folder))?;
            let mut saved = Vec::new();
            for id in ids {
                match save_job(source, *id, &folder) {
                    Ok(()) => saved.push(id.to_string()),
                    Err(why) => summary.refuse(&format!("saving job {id} of {owner}"), &why),
                }
            }
            if let Err(why) = give_to(owner, &folder) {
                summary.refuse(&format!("giving {} to {owner}", folder.display()), &why.to_string());
            }
            summary.add("saved jobs", format!("{} in {}", saved.len(), folder.display()));
            for ids in saved.chunks(IDS_IN_LINE_MAX) {
                summary.add_line(REMOVAL, format!("scancel --state=PENDING {}", ids.join(" ")));
            }
        }
        fs::set_permissions(&top, Permissions::from_mode(0o755)).map_err(failure_at(&top))
    }
}

/// Whether each job is of a crontab. An id with a second line is not: a comment with a line break can imitate one.
fn cron_jobs(descriptions: &str) -> BTreeMap<u32, bool> {
    let mut jobs = BTreeMap::new();
    for line in descriptions.lines() {
        if let Some(id) = line.strip_prefix("JobId=").and_then(|rest| rest.split(' ').next()?.parse::<u32>().ok()) {
            jobs.entry(id).and_modify(|is_cron| *is_cron = false).or_insert(line.contains(" CronJob=Yes "));
        }
    }
    jobs
}

/// The name becomes a folder, and a word that `ssh` gives to a shell.
fn is_plain(owner: &str) -> bool {
    owner.starts_with(|it: char| it.is_alphanumeric() || it == '_')
        && owner.chars().all(|it| it.is_alphanumeric() || "_-.@".contains(it))
}

fn save_job(source: &Source, id: u32, folder: &Path) -> Result<(), String> {
    let description = source.detail(Detail::Description(id))?;
    fs::write(folder.join(format!("{id}.txt")), &description).map_err(failure_at(folder))?;
    if !String::from_utf8_lossy(&description).contains(" BatchFlag=0 ") {
        let script = source.detail(Detail::Script(id))?;
        // Slurm's command exits with 0 after a failure too.
        if script.is_empty() {
            return Err("Slurm gave no script".to_owned());
        }
        fs::write(folder.join(format!("{id}.sh")), script).map_err(failure_at(folder))?;
    }
    Ok(())
}

fn give_to(owner: &str, folder: &Path) -> io::Result<()> {
    let user = User::from_name(owner)?.ok_or_else(|| io::Error::other("this host has no such user"))?;
    let (uid, gid) = (Some(user.uid.as_raw()), Some(user.gid.as_raw()));
    for entry in fs::read_dir(folder)? {
        lchown(entry?.path(), uid, gid)?;
    }
    lchown(folder, uid, gid)
}
