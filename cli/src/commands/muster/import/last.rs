//! Remote licenses, triggers and crontabs. They would act twice while both systems run, so only `--last` takes them.

use std::os::unix::process::CommandExt;

use nix::unistd::User;

use super::query::{Detail, Query};
use super::queue::Queue;
use super::shown::Listings;
use super::source::Source;
use super::summary::{REMOVAL, Summary};
use super::target::{Target, own_command};

/// See the module.
pub(super) struct LastImport<'a> {
    pub(super) source: &'a Source,
    pub(super) target: &'a Target<'a>,
    /// Until then, each thing is only named.
    pub(super) is_due: bool,
}

impl LastImport<'_> {
    pub(super) fn licenses(&self, licenses: &Listings, summary: &mut Summary) {
        for row in Query::Resources.rows(&self.source.optional_text(Query::Resources, summary)) {
            let name = format!("{}@{}", row["Name"], row["Server"]);
            if licenses.muster.contains_key(&name) || !licenses.slurm.contains_key(&name) {
                continue;
            }
            let mut words = Vec::from(["sacctmgr", "-i", "add", "resource", "Type=License"].map(str::to_owned));
            words.push(format!("Cluster={}", self.target.reach.cluster));
            words
                .extend(row.iter().filter(|(_, value)| !value.is_empty()).map(|(key, value)| format!("{key}={value}")));
            self.take("remote license", &name, summary, || self.target.change(&words));
        }
    }

    pub(super) fn triggers(&self, summary: &mut Summary) {
        let slurm_user = self.source.setting("SlurmUser").and_then(|user| user.split('(').next());
        // Without a trigger, the command fails.
        let present = self.target.ask(&Query::Triggers.words("")).unwrap_or_default();
        let mut is_trusted = true;
        for line in self.source.optional_text(Query::Triggers, summary).lines() {
            let words: Vec<&str> = line.split_whitespace().collect();
            let [id, kind, resource, events, offset, user, ref program @ ..] = words[..] else { continue };
            let name = format!("{id} ({events}, of {user})");
            // A user's program with a line break could imitate any later line.
            is_trusted &= user == "root" || Some(user) == slurm_user;
            if kind == "job" || !is_trusted {
                summary.leave_out("triggers of jobs, and all from the first one of an ordinary user", name);
                continue;
            }
            let exists = present.lines().any(|own| own.split_whitespace().skip(2).eq(words[2..].iter().copied()));
            let command = trigger_command(resource, events, offset, program);
            if self.take("trigger", &name, summary, || if exists { Ok(()) } else { self.change_as(user, &command) }) {
                summary.add_line(REMOVAL, format!("strigger --clear --id={id}"));
            }
        }
    }

    pub(super) fn crontabs(&self, queue: &Queue, summary: &mut Summary) {
        for owner in &queue.crontab_owners {
            if self.take("crontab", owner, summary, || self.install_crontab(owner)) {
                summary.add_line(REMOVAL, format!("scrontab -u {owner} -r"));
            }
        }
    }

    /// Returns whether the cluster has the thing now, so that Slurm may lose it.
    fn take(&self, kind: &str, name: &str, summary: &mut Summary, create: impl FnOnce() -> Result<(), String>) -> bool {
        if !self.is_due {
            summary.leave_out(format!("{kind}s, until --last"), name);
            return false;
        }
        if let Err(why) = create() {
            summary.refuse(&format!("{kind} {name}"), &why);
            return false;
        }
        summary.add(kind, name.to_owned());
        !self.target.dry_run
    }

    fn install_crontab(&self, owner: &str) -> Result<(), String> {
        let text = self.source.detail(Detail::Crontab(owner))?;
        match self.target.ask(&Detail::Crontab(owner).words()) {
            Ok(own) if own.trim() == String::from_utf8_lossy(&text).trim() => Ok(()),
            _ if self.target.has_crontab(owner)? => {
                Err("the user has another one in Muster, and has to merge them".to_owned())
            }
            _ => self.target.change_with(own_command(&["scrontab", "-u", owner, "-"].map(str::to_owned)), &text),
        }
    }

    /// A trigger belongs to the user who sets it.
    fn change_as(&self, user: &str, words: &[String]) -> Result<(), String> {
        let user = User::from_name(user).ok().flatten().ok_or("this host has no such user")?;
        let mut command = own_command(words);
        command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
        self.target.change_with(command, &[])
    }
}

/// `program` begins with the column of flags, which is empty or `PERM`.
fn trigger_command(resource: &str, events: &str, offset: &str, mut program: &[&str]) -> Vec<String> {
    let mut words = vec!["strigger".to_owned(), "--set".to_owned(), format!("--offset={offset}")];
    words.extend(events.split(',').map(|event| format!("--{event}")));
    if resource != "*" {
        words.push(format!("--node={resource}"));
    }
    if let ["PERM", rest @ ..] = program {
        words.push("--flags=PERM".to_owned());
        program = rest;
    }
    words.push(format!("--program={}", program.join(" ")));
    words
}
