//! `muster filter test`: what a job_submit.lua would change or refuse.

use muster_dialect::options::{Opt, Takes};
use muster_proto::durable::ConfigFile;
use muster_proto::wire::{TestFilter, reply, request};

use super::command_line::{Arguments, Subcommand};
use super::{REPORTER, print, told, with_site};
use crate::commands::sbatch;
use crate::connect::refusal::{Refusal, unexpected};
use crate::connect::{Site, block_on};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("filter test", test)
    .about("FILE [OPTIONS...]", "show what this job_submit.lua would change or refuse")
    .options(&[Opt::long("last", Takes::Required)
        .about("N", "test with the last N jobs that the leader has received, as their users submitted them")])
    .exit_codes("1 if the script does not load, or fails for a job")
    .details(
        "\
OPTIONS are those of sbatch, after two hyphens: muster filter test new.lua -- --uid=alice -N2 job.sh
The script runs on the leader as SlurmUser, with the programs that it starts. No job is submitted.",
    )];

fn test(arguments: &Arguments<'_>) -> u8 {
    with_site(|site, reach| {
        let asked = question(arguments, site).map(|it| block_on(reach.client.call(request::Body::TestFilter(it))));
        match asked {
            Ok(Ok(reply::Body::Done(done))) => print(&done.message).max(u8::from(done.count != 0)),
            Ok(other) => {
                let refusal = Refusal::of(&other.err().unwrap_or_else(unexpected), "the result");
                refusal.report(REPORTER, &refusal.text)
            }
            Err(code) => code.min(1),
        }
    })
}

/// Prints errors.
fn question(arguments: &Arguments<'_>, site: &Site) -> Result<TestFilter, u8> {
    let (path, words) = (arguments.operand(), Vec::from_iter(arguments.operands[1..].iter().map(ToString::to_string)));
    let text = muster_channel::read_configuration(path).map_err(|why| told(&format!("{path}: {why}")))?;
    let script = Some(ConfigFile { path: path.to_owned(), text });
    match arguments.value("last").map(str::parse) {
        None => Ok(TestFilter { script, job: Some(sbatch::example(site, &words)?.into_request()), last: 0 }),
        Some(Ok(last @ 1..)) if words.is_empty() => Ok(TestFilter { script, job: None, last }),
        Some(_) => Err(told("--last takes a number from 1, and no options of sbatch")),
    }
}
