//! `sstat`: what running steps have used so far. The cluster names their nodes, and the nodes measure when they are asked.

mod ask;

use muster_dialect::format::parse_widths;
use muster_dialect::jobid::JobSpec;
use muster_dialect::options::tables::SSTAT;
use muster_fields::records::{RUNNING_STEPS, RunningStep, running_step_columns};
use muster_fields::text::{Durations, Listing};

use crate::connect::{Site, Variables, block_on, listing_to_stdout, now_ms, to_stdout};
use crate::listing::{Options, QueryError};
use crate::request::command_line;
use ask::Survey;

/// The default formats: without options, and with `-i`.
const FORMAT: &str = "jobid,alloctres,maxvmsize,maxvmsizenode,maxvmsizetask,avevmsize,maxrss,maxrssnode,maxrsstask,averss,\
    maxpages,maxpagesnode,maxpagestask,avepages,mincpu,mincpunode,mincputask,avecpu,ntasks,avecpufreq,reqcpufreqmin,\
    reqcpufreqmax,reqcpufreqgov,consumedenergy,maxdiskread,maxdiskreadnode,maxdiskreadtask,avediskread,maxdiskwrite,\
    maxdiskwritenode,maxdiskwritetask,avediskwrite,tresusageinave,tresusageinmax,tresusageinmaxnode,tresusageinmaxtask,\
    tresusageinmin,tresusageinminnode,tresusageinmintask,tresusageintot,tresusageoutave,tresusageoutmax,\
    tresusageoutmaxnode,tresusageoutmaxtask,tresusageoutmin,tresusageoutminnode,tresusageoutmintask,tresusageouttot";
const FORMAT_PIDS: &str = "jobid,nodelist,pids";

/// Runs the command with the words after its name. As in Slurm, a job that cannot be shown leaves the exit code 0.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SSTAT, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    if let Some(text) = options.help(RUNNING_STEPS, "") {
        return u8::from(!to_stdout(&text));
    }
    let (listing, jobs) = match listing(options).and_then(|listing| Ok((listing, jobs(options)?))) {
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    let reach = match Site::read().map(|site| site.reach(reporter)) {
        Ok(Ok(reach)) => reach,
        Ok(Err(error)) => return error.report(reporter),
        Err(error) => return error.report(reporter),
    };
    let printer = options.printer(now_ms(), Durations::Long);
    // The titles come before messages about jobs.
    let titles = listing.print(&[], &printer);
    if !listing_to_stdout([&titles]) {
        return 1;
    }
    let survey = Survey { reach, reporter, all_steps: parsed.has("allsteps"), by_node: parsed.has("pidformat") };
    u8::from(!listing_to_stdout([&listing.print(&block_on(survey.lines(&jobs)), &printer)[titles.len()..]]))
}

fn listing(options: Options<'_>) -> Result<Listing<RunningStep>, QueryError> {
    let given = options.joined("format");
    let default = if options.parsed.has("pidformat") { FORMAT_PIDS } else { FORMAT };
    options.table(parse_widths(if given.is_empty() { default } else { &given }, running_step_columns))
}

/// Of `-j` and of the operands.
fn jobs(options: Options<'_>) -> Result<Vec<JobSpec>, QueryError> {
    match format!("{},{}", options.joined("jobs"), options.parsed.operands.join(",")).trim_matches(',') {
        "" => Err(QueryError::Value("You didn't give me any jobs to stat.".into())),
        text => JobSpec::parse_list(text).map_err(|_| QueryError::Fatal(format!("Bad job/step specified: {text}"))),
    }
}
