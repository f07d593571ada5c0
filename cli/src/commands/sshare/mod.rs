//! `sshare`: shares, usage and fair share of accounts and users.

mod query;

use muster_dialect::options::tables::SSHARE;
use muster_fields::json;
use muster_fields::records::{SHARES, Share};
use muster_fields::text::Durations;

use crate::connect::{BlockTitles, Clusters, Reach, Reporter, Variables, block_on, to_stdout};
use crate::listing::Options;
use crate::request::command_line;
use query::ShareQuery;

/// Exit code if the controllers refuse the request, as in Slurm.
const REFUSED: u8 = 255;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SSHARE, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    if parsed.has("helpformat") {
        return u8::from(!to_stdout(&field_names()));
    }
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    let query = match ShareQuery::read(options) {
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    if reporter.verbosity > 0 {
        query.explain(reporter);
    }
    // As in Slurm, sshare ignores `SLURM_CLUSTERS`, and has titles even with `--noheader`.
    let names = parsed.last("clusters").flatten();
    let titles = if names.is_some() && query.notation.is_none() { BlockTitles::Names } else { BlockTitles::None };
    match Clusters::open(names, reporter) {
        Ok(clusters) => clusters
            .exit_code(block_on(clusters.each(titles, async |reach| ask(reach, &query, options, reporter).await))),
        Err(code) => code,
    }
}

async fn ask(reach: &Reach, query: &ShareQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let list = match reach.client.shares(query.question()).await {
        Ok(list) => list,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| reporter.error(line));
            reporter.bare(&format!("Couldn't get shares from controller: {}", refusal.text));
            return REFUSED;
        }
    };
    let shares = list.into_iter().map(|info| Share { info, cluster: reach.cluster.clone() });
    let shares = query.shown(shares);
    match query.notation {
        Some(notation) => notation.print(reach, |out| json::shares(out, &shares)),
        None => u8::from(!to_stdout(&query.listing.print(&shares, &options.printer(0, Durations::Long)))),
    }
}

/// `--helpformat`: four names on a line, each as wide as the longest.
fn field_names() -> String {
    let line = |fields: &[_]| {
        let names = fields.iter().map(|field: &muster_fields::Field<Share>| format!("{:<17}", field.name));
        names.collect::<Vec<_>>().join(" ") + "\n"
    };
    SHARES.chunks(4).map(line).collect()
}
