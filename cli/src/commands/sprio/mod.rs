//! `sprio`: the factors of the priorities of waiting jobs.

mod query;

use muster_dialect::options::tables::SPRIO;
use muster_fields::records::{PRIORITIES, Priority};
use muster_fields::text::Durations;
use muster_proto::wire::PriorityList;

use crate::connect::{Clusters, Reach, Reporter, Variables, block_on, listing_to_stdout, to_stdout, wanted_clusters};
use crate::listing::{Options, QueryError};
use crate::request::{command_line, usage};
use query::PriorityQuery;

/// Exit code if the controllers refuse the request, as in Slurm.
const REFUSED: u8 = 255;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SPRIO, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    if let Some(text) = options.help(PRIORITIES.fields, "") {
        return u8::from(!to_stdout(&text));
    }
    let query = match PriorityQuery::read(options) {
        Ok(query) => query,
        Err(error) => {
            let code = error.report(reporter);
            if matches!(error, QueryError::UnexpectedOperand(_)) {
                let _printed = to_stdout(&usage(&SPRIO));
            }
            return code;
        }
    };
    // Slurm's line ends with an empty one.
    query.unknown_users.iter().for_each(|name| reporter.error(&format!("Invalid user: {name}\n")));
    match Clusters::open_one(wanted_clusters(&parsed, "clusters").as_deref(), reporter) {
        Ok((_, reach)) => block_on(ask(&reach, &query, options, reporter)),
        Err(code) => code,
    }
}

async fn ask(reach: &Reach, query: &PriorityQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let list = match reach.client.priorities(query.question()).await {
        Ok(list) => list,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| reporter.error(line));
            reporter.bare(&format!("Couldn't get priority factors from controller: {}", refusal.text));
            return REFUSED;
        }
    };
    print(list, query, options, reporter)
}

fn print(list: PriorityList, query: &PriorityQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let Some(weights) = list.weights else {
        reporter.bare("You are not running a supported priority plugin\n(priority/basic).");
        reporter.bare("Only 'priority/multifactor' is supported.");
        return 1;
    };
    let listing = query.listing(options, &weights);
    listing.format.unknown.iter().for_each(|name| {
        reporter.error(&format!("Invalid job format specification: {name}"));
    });
    let mut lines: Vec<Priority> = match query.are_weights {
        true => vec![Priority::Weights(weights)],
        false => list.priorities.into_iter().filter(|job| query.takes(job)).map(Priority::Job).collect(),
    };
    if lines.is_empty() && !query.jobs.is_empty() && !list.jobs_wait {
        return u8::from(!to_stdout("Unable to find jobs matching user/id(s) specified\n"));
    }
    listing.sort(&mut lines);
    u8::from(!listing_to_stdout([listing.print(&lines, &options.printer(0, Durations::Short))]))
}
