//! The script of `sbatch --wrap`, and how it is recovered from a command line that has lost its quotes.

use muster_dialect::options::{Parsed, parse};
use muster_proto::durable::JobSpec;

use super::job::SubmitContext;
use super::stored_options::STORED_OPTIONS;
use crate::request::{SBATCH, job_of_options};

/// The script that sbatch makes of a command.
pub fn wrapped_script(command: &str) -> String {
    format!("#!/bin/sh\n# This script was created by sbatch --wrap.\n\n{command}\n")
}

/// The words after `--wrap`, and a remark about them. Those at the end belong to sbatch only if they are options whose values the job
/// has, and which the words before `--wrap` do not give.
pub(super) fn wrapped_command(spec: &JobSpec, context: &SubmitContext<'_>) -> Option<(String, String)> {
    let line = &spec.submit_line;
    let (head, rest) = line.split_once(" --wrap ").or_else(|| line.split_once(" --wrap="))?;
    let [head, words]: [Vec<String>; 2] = [head, rest].map(|text| text.split(' ').map(str::to_owned).collect());
    let given = parse(&SBATCH, &head[1..]).unwrap_or_default().options;
    let options_from = |at: usize| {
        let parsed = words[at].starts_with('-').then(|| parse(&SBATCH, &words[at..]).ok())??;
        let is_new = parsed.options.iter().all(|it| given.iter().all(|before| before.means() != it.means()));
        (is_new && parsed.operands.is_empty()).then_some(parsed)
    };
    let are_of_sbatch = |at: &usize| options_from(*at).is_some_and(|it| are_in_record(&it, spec, context));
    let end = (1..words.len()).find(are_of_sbatch).unwrap_or(words.len());
    let remark = match (1..end).find(|at| words[*at].starts_with("--") && options_from(*at).is_some()) {
        Some(at) => format!("If \"{}\" was meant for sbatch, take it out of the script.", words[at..end].join(" ")),
        None => "Check its quotes.".to_owned(),
    };
    Some((words[..end].join(" "), format!("The script comes from this command line: {line}. {remark}")))
}

fn are_in_record(parsed: &Parsed, spec: &JobSpec, context: &SubmitContext<'_>) -> bool {
    let job_of = |options| {
        job_of_options(&Parsed { options, operands: Vec::new() }, context.config, context.now_ms, context.zone).0
    };
    let plain = job_of(Vec::new());
    let is_in_record = |alone: JobSpec| {
        let mut own = STORED_OPTIONS.iter().filter(|(_, get)| get(&alone) != get(&plain)).peekable();
        let has_values = own.peek().is_some() && own.all(|(_, get)| get(&alone) == get(spec));
        has_values || (alone.policy.hold && spec.policy.hold) || (alone.array.is_some() && spec.array.is_some())
    };
    parsed.options.iter().all(|it| it.means() == "parsable" || is_in_record(job_of(vec![it.clone()])))
}
