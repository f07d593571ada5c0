//! From the entries of a crontab to jobs. They start in the user's home directory, with the login environment.

use muster_dialect::cron::{self, Entry};
use muster_dialect::options::{self, Parsed};
use muster_fields::request::SBATCH;
use muster_proto::durable::{CronEntry, CronJob, JobKind, SubmitJob};
use nix::unistd::{Uid, User};

use super::{Crontab, fail};
use crate::connect::{Here, Variables, now_ms};
use crate::request::{Command, Draft, Source, plugins, report};

/// Options of sbatch that make no sense for a recurring job.
const REFUSED: &[&str] =
    &["array", "begin", "deadline", "help", "parsable", "test-only", "uid", "usage", "version", "wait", "wrap"];

pub(super) fn of(crontab: &Crontab, text: &str) -> Result<Vec<CronJob>, u8> {
    let entries = cron::entries(text).map_err(|why| fail(crontab.reporter, &why.to_string()))?;
    let mut here = Here::look(&["scrontab".to_owned()]);
    if let Ok(Some(user)) = User::from_uid(Uid::from_raw(crontab.user)) {
        (here.uid, here.gid, here.directory) =
            (crontab.user, user.gid.as_raw(), user.dir.to_string_lossy().into_owned());
    }
    let one = |entry: Entry| {
        let (first_line, last_line) = entry.lines.clone().into_inner();
        let refused = |_| fail(crontab.reporter, &format!("the job of line {} is refused", last_line + 1));
        let job = job(crontab, &entry, &here).map_err(refused)?;
        let entry = CronEntry { schedule: entry.schedule, first_line, last_line, ..CronEntry::default() };
        Ok(CronJob { entry: Some(entry), job: Some(job) })
    };
    entries.into_iter().map(one).collect()
}

fn job(crontab: &Crontab, entry: &Entry, here: &Here) -> Result<SubmitJob, u8> {
    let reporter = crontab.reporter;
    let parsed = parse(&entry.options).map_err(|why| fail(reporter, &why))?;
    plugins::give_cron_options(&parsed)?;
    let mut draft = Draft::new(now_ms());
    draft.apply_all(&parsed.options, Source::Script).map_err(|bad| report(&bad, reporter))?;
    if draft
        .client
        .cluster
        .as_ref()
        .is_some_and(|name| name != "all" && !name.split(',').any(|it| it.eq_ignore_ascii_case(crontab.site.name())))
    {
        return Err(fail(reporter, "--clusters: the jobs of a crontab run in the cluster that keeps it"));
    }
    let environment = draft.environment(&Variables::default(), here).and_then(|variables| variables.encoded());
    let environment = environment.map_err(|why| fail(reporter, &why.to_string()))?;
    let name = entry.command.split_whitespace().next().unwrap_or_default().to_owned();
    let command = Command { kind: JobKind::Batch, script: name.clone(), name, args: Vec::new() };
    let mut spec = draft.into_job(here, &crontab.site, command).map_err(|bad| report(&bad, reporter))?;
    (spec.cron, spec.export_none) = (true, true);
    spec.exec.append |= !parsed.has("open-mode") && crontab.site.config.job_file_append;
    let script = format!("#!/bin/sh\n# This script was created by scrontab.\n\n{}\n", entry.command);
    Ok(SubmitJob { spec: Some(spec), script: script.into(), environment: environment.into(), ..SubmitJob::default() })
}

fn parse(words: &[String]) -> Result<Parsed, String> {
    let parsed = options::parse(&plugins::extended(&SBATCH), words).map_err(|why| why.to_string())?;
    if let Some(name) =
        SBATCH.refused(&parsed).map(|(name, _)| name).or_else(|| REFUSED.iter().copied().find(|name| parsed.has(name)))
    {
        return Err(format!("--{name}: not supported in a crontab"));
    }
    match parsed.operands.first() {
        Some(word) => Err(format!("Invalid directive: {word}")),
        None => Ok(parsed),
    }
}
