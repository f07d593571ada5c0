//! `salloc`: holds an allocation while a command runs.

mod hold;
mod program;

use muster_dialect::options::tables::SALLOC;
use muster_proto::durable::JobKind;

use crate::connect::{Here, Reach, Reporter, Site, Variables, block_on, now_ms};
use crate::request::{Command, Draft, Signals, Source, command_line, from_environment, obtain};
use hold::Held;
use program::Program;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SALLOC, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let site = match Site::read() {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    let mine = Variables::of_this_process();
    let mut draft = Draft::new(now_ms());
    let applied = from_environment(&mut draft, &SALLOC, &mine)
        .and_then(|()| draft.apply_all(&parsed.options, Source::CommandLine));
    if let Err(bad) = applied {
        return bad.report(reporter);
    }
    draft.report_options(reporter);
    match site.reach(reporter) {
        Ok(reach) => block_on(allocate(&site, &reach, draft, &parsed.operands, words, reporter)),
        Err(error) => error.report(reporter),
    }
}

async fn allocate(
    site: &Site,
    reach: &Reach,
    draft: Draft,
    operands: &[String],
    words: &[String],
    reporter: Reporter,
) -> u8 {
    let mine = Variables::of_this_process();
    let here = Here::look(&[vec!["salloc".to_owned()], words.to_vec()].concat());
    let client = draft.client.clone();
    let mut environment = mine.clone();
    draft.name_options(&mut environment);
    draft.name_gpus(&mut environment);
    draft.name_memory(&mut environment);
    let program = Program::choose(operands, site, &mine);
    let name = if client.no_shell { "no-shell" } else { "interactive" };
    let command =
        Command { kind: JobKind::Alloc, name: name.to_owned(), args: operands.to_vec(), script: String::new() };
    let chdir = client.chdir.clone();
    let job = match draft.into_job(&here, site, command) {
        Ok(job) => job,
        Err(bad) => return bad.report(reporter),
    };
    let Ok(mut signals) = Signals::install() else {
        reporter.error("signals cannot be waited for");
        return 1;
    };
    let granted = match obtain(&reach.client, job, Vec::new(), &client, &mut signals, reporter).await {
        Ok(granted) => granted,
        Err(denied) => return denied.0,
    };
    reporter.info(&format!("Granted job allocation {}", granted.job_id));
    if !site.config.scripts.prolog.is_empty() || !site.config.scripts.prolog_slurmctld.is_empty() {
        // Slurm prints these lines before and after the prologs, which have ended by now. Wrappers read the second.
        reporter.info("Waiting for resource configuration");
        reporter.info(&format!("Nodes {} are ready for job", granted.info.nodes));
    }
    if client.bell {
        crate::connect::to_stderr("\u{7}");
    }
    if client.no_shell {
        return 0;
    }
    granted.name(&site.config.cluster_name, &mut environment);
    let held = Held { client: &reach.client, granted: &granted, reporter, kill: client.kill_command };
    held.run(&program, &environment, chdir.as_deref(), &mut signals).await
}
