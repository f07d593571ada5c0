//! `sbatch`: submits a batch script.

mod script;
mod send;
mod wait;

use muster_dialect::options::{self, Parsed};
use muster_dialect::pbs;
use muster_dialect::raw;
use muster_dialect::script::directives;
use muster_fields::request::{OptionError, SBATCH, is_switched_on};
use muster_proto::durable::JobKind;

use crate::connect::{Here, Reporter, Site, Variables, now_ms, refusal};
use crate::request::{Command, Draft, Source, choose_cluster, filter, from_environment, het, plugins, report};
use script::{Origin, SCRIPT_BYTES_DEFAULT, origin, without_script};
pub(crate) use send::Submission;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter, site) = match het::begin(&SBATCH, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let site = match site {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    prepare(&parsed, &site, words, reporter).and_then(|job| submit(&site, job, reporter)).unwrap_or_else(|code| code)
}

/// Both results are the exit code.
fn submit(site: &Site, mut submission: Submission, reporter: Reporter) -> Result<u8, u8> {
    let reporter = submission.client.reporter(reporter);
    let mut wishes = submission.client.clone();
    let chosen = choose_cluster(site, &mut wishes, || Ok(submission.clone().into_request()), reporter)?;
    let site = chosen.as_ref().unwrap_or(site);
    submission.client = wishes;
    let reach = site.reach(reporter).map_err(|error| error.report(reporter))?;
    Ok(submission.carry_out(&reach.client, site.name(), reporter))
}

/// The job that sbatch would submit with these words. Without a script, it runs `true`. Prints errors.
pub(crate) fn example(site: &Site, words: &[String]) -> Result<Submission, u8> {
    let (parsed, reporter) = het::read(&SBATCH, words)?;
    if parsed.iter().all(|it| it.operands.is_empty() && !it.has("wrap") && !it.has("external")) {
        return example(site, &[&["--wrap=true".to_owned()], words].concat());
    }
    prepare(&parsed, site, words, reporter)
}

/// Creates the request from the command line, the script and the environment. Prints errors.
fn prepare(parsed: &[Parsed], site: &Site, words: &[String], reporter: Reporter) -> Result<Submission, u8> {
    let told = |text: String| {
        reporter.error(&text);
        1
    };
    filter::load(site, &SBATCH, reporter)?;
    let default_wrap = filter::early_pass().map_err(|bad| report(&bad, reporter))?;
    let wrap = parsed.iter().find_map(|component| component.last("wrap")).flatten().or(default_wrap.as_deref());
    let operands = parsed.last().map_or(&[][..], |last| &last.operands);
    let is_external = parsed.first().is_some_and(|first| first.has("external"));
    let origin = if is_external { without_script(wrap, operands) } else { origin(wrap, operands) };
    let origin = origin.map_err(|error| told(error.to_string()))?;
    let bytes_max = site.scheduler_number("max_script_size").unwrap_or(SCRIPT_BYTES_DEFAULT);
    let script = origin.read(bytes_max).map_err(|error| told(error.to_string()))?;
    let variables = Variables::of_this_process();
    let mut drafts = drafts(parsed, &script, &origin, &variables, reporter)?;
    drafts.iter_mut().for_each(|draft| draft.expand_host_lists(site, reporter));
    let variables = if plugins::are_loaded() { Variables::of_this_process() } else { variables };
    // The last component has options such as --parsable of all others.
    let (draft, wishes) = (&drafts[0], drafts[drafts.len() - 1].client.clone());
    let here = Here::look(&[vec!["sbatch".to_owned()], words.to_vec()].concat());
    let client = draft.client.clone();
    let mut environment = draft.environment(&variables, &here).map_err(|error| told(error.to_string()))?;
    het::name_options(&drafts, &mut environment);
    // The job would keep the token beyond its end, and srun would refuse to run.
    if site.web_token().is_some() {
        environment.remove("SLURM_JWT");
    }
    let environment = environment.encoded().map_err(|error| told(error.to_string()))?;
    let name = origin.job_name();
    let command = Command {
        kind: JobKind::Batch,
        name: name.clone(),
        args: operands.iter().skip(1).cloned().collect(),
        script: absolute(&origin, &here.directory),
    };
    let drafts = drafts.into_iter().map(|draft| (draft, command.clone()));
    let (mut job, components) = het::into_jobs(drafts, &here, site).map_err(|bad| report(&bad, reporter))?;
    job.export_none = client.get_user_env || client.export.as_ref().is_some_and(crate::connect::Export::wants_login);
    // As in Slurm, such a job does not get the limits of this shell.
    if client.get_user_env && client.propagate.is_none() {
        job.exec.rlimits.clear();
    }
    if !client.open_mode_given {
        job.exec.append = site.config.job_file_append;
    }
    Ok(Submission { job, components, script, environment, client: wishes })
}

/// One for each component. `#SBATCH hetjob` begins the lines of the next one.
fn drafts(
    parsed: &[Parsed],
    script: &[u8],
    origin: &Origin<'_>,
    variables: &Variables,
    reporter: Reporter,
) -> Result<Vec<Draft>, u8> {
    let text = raw::text(script);
    let mut lines = vec![script_options(&script_words(&text, "#SBATCH", origin, reporter)?, reporter)?];
    while let Some([_, rest @ ..]) = lines.last_mut().map(|last| std::mem::take(&mut last.operands)).as_deref() {
        lines.push(script_options(rest, reporter)?);
    }
    let argv = parsed.last().map_or(&[][..], |last| &last.operands);
    plugins::give_options(parsed.iter().chain(&lines), reporter)?;
    let (mut parsed, count) = (parsed.to_vec(), parsed.len().max(lines.len()));
    parsed.resize(count, Parsed::default());
    lines.resize(count, Parsed::default());
    het::propagate(&mut parsed, &lines);
    het::propagate(&mut lines, &[]);
    parsed
        .iter()
        .zip(&lines)
        .map(|(parsed, lines)| draft(parsed, lines, argv, &text, origin, variables, reporter))
        .collect()
}

/// `#SBATCH` lines, `#PBS` lines, the environment, then the command line: a later one wins.
fn draft(
    parsed: &Parsed,
    lines: &Parsed,
    argv: &[String],
    text: &str,
    origin: &Origin<'_>,
    variables: &Variables,
    reporter: Reporter,
) -> Result<Draft, u8> {
    let mut draft = Draft::new(now_ms());
    let refuse = |bad: OptionError| report(&bad, reporter);
    filter::setup_defaults(&mut draft).map_err(refuse)?;
    draft.apply_all(&lines.options, Source::Script).map_err(refuse)?;
    if !(parsed.has("ignore-pbs")
        || draft.is_given("ignore-pbs", Source::Default)
        || variables.get("SBATCH_IGNORE_PBS").is_some_and(is_switched_on))
    {
        let pbs = pbs::translate(&script_words(text, "#PBS", origin, reporter)?);
        pbs.unknown.iter().for_each(|option| reporter.bare(&format!("sbatch: warning: #PBS {option} has no effect")));
        draft.apply_all(&script_options(&pbs.options, reporter)?.options, Source::Pbs).map_err(refuse)?;
    }
    from_environment(&mut draft, &SBATCH, variables).map_err(refuse)?;
    draft.apply_all(&parsed.options, Source::CommandLine).map_err(refuse)?;
    // As in Slurm, the line with the job's id is printed even if `slurm_cli_pre_submit` sets `quiet`.
    let is_quiet = draft.client.quiet;
    filter::pre_submit(&mut draft, argv).map_err(refuse)?;
    draft.client.quiet = is_quiet;
    draft.report_options(reporter);
    Ok(draft)
}

/// The words of the lines that begin with `prefix`.
fn script_words(text: &str, prefix: &str, origin: &Origin<'_>, reporter: Reporter) -> Result<Vec<String>, u8> {
    let found = directives(text, prefix).map_err(|error| {
        let file = match origin {
            Origin::Path(path) => path,
            Origin::Wrap(_) | Origin::StandardInput | Origin::External => "stdin",
        };
        reporter.fatal(&format!("{file}: {error}"));
        refusal::failed()
    })?;
    Ok(found.into_iter().flat_map(|(_, words)| words).collect())
}

/// Reads the words of all lines as one command line. Those of further components are left as operands.
fn script_options(words: &[String], reporter: Reporter) -> Result<Parsed, u8> {
    let parsed = options::parse(&plugins::extended(&SBATCH), words).map_err(|error| {
        reporter.bare(&error.to_string());
        SBATCH.exit_code_of_errors()
    })?;
    match parsed.operands.first().filter(|word| !["hetjob", "packjob"].contains(&word.to_lowercase().as_str())) {
        Some(word) => {
            reporter.error(&format!("Invalid directive found in batch script: {word}"));
            Err(255)
        }
        None => Ok(parsed),
    }
}

/// The script's path as `scontrol show job` shows it.
fn absolute(origin: &Origin<'_>, current: &str) -> String {
    match origin {
        Origin::Path(path) if path.starts_with('/') => (*path).to_owned(),
        Origin::Path(path) => format!("{current}/{}", path.trim_start_matches("./")),
        Origin::Wrap(_) | Origin::StandardInput | Origin::External => String::new(),
    }
}
