//! `sshare`: shares, usage and fair share of accounts and users.

mod query;

use muster_dialect::options::Parsed;
use muster_dialect::options::tables::SSHARE;
use muster_fields::json;
use muster_fields::records::{SHARES, Share};
use muster_fields::text::Durations;

use crate::connect::{Reach, Reporter, Site, Variables, block_on, to_stdout};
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
    let reach = Site::read().and_then(|site| {
        let is_known = check_cluster(&site, &parsed, reporter);
        if is_known { site.reach(reporter).map(Some) } else { Ok(None) }
    });
    match reach {
        Ok(Some(reach)) => block_on(ask(&reach, &query, options, reporter)),
        Ok(None) => 1,
        Err(error) => error.report(reporter),
    }
}

/// `-M`: prints the name of this cluster, or that there is no other.
fn check_cluster(site: &Site, parsed: &Parsed, reporter: Reporter) -> bool {
    let Some(names) = parsed.last("clusters").flatten() else { return true };
    if site.is_meant(names) {
        return to_stdout(&format!("CLUSTER: {}\n", site.config.cluster_name));
    }
    site.report_unknown_cluster(names, reporter);
    false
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
