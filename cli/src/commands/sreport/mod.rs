//! `sreport`: how much the cluster, accounts and users have used.
//!
//! ```text
//! words ─► ReportQuery ─► sums of the period ─► rows of the report ─► columns ─► text
//! ```

mod columns;
mod conditions;
mod jobs;
mod kind;
mod page;
mod query;
mod rows;
mod session;
mod sums;
mod units;

use std::collections::BTreeSet;

use muster_dialect::conf::AccountingStorage;
use muster_dialect::options::Parsed;
use muster_dialect::options::tables::SREPORT;
use muster_proto::durable::Series;
use muster_proto::wire::ListRecords;

use crate::connect::{Clusters, Reach, Refusal, Reporter, Site, Variables, block_on, now_ms, to_stdout};
use crate::listing::Options;
use crate::request::command_line;
use kind::ReportKind;
use page::{ClusterRows, page};
use query::ReportQuery;
use session::Session;
use sums::Sums;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SREPORT, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    Session::run(parsed, reporter)
}

/// Prints the report that the operands name. Returns the exit code.
fn print_report(parsed: &Parsed, reporter: Reporter) -> u8 {
    let options = Options { parsed, variables: &Variables::of_this_process() };
    let mut query = match ReportQuery::read(options, now_ms()) {
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    query.complaints.iter().for_each(|line| reporter.bare(line));
    let site = match Site::read() {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    if site.config.accounting_storage == AccountingStorage::None {
        reporter.bare("Slurm accounting storage is disabled");
        return 1;
    }
    match clusters(site, &query, reporter) {
        Ok(clusters) => clusters.exit_code(block_on(ask(&clusters, &mut query, options, reporter))),
        Err(code) => code,
    }
}

/// As in Slurm, an unknown cluster has no usage, and `all` is no name.
fn clusters(site: Site, query: &ReportQuery, reporter: Reporter) -> Result<Clusters, u8> {
    let sites = match &query.conditions.clusters[..] {
        _ if query.conditions.is_of_all_clusters => site.all_clusters(reporter),
        [] => Ok(vec![site]),
        names => site.find_clusters(names, reporter).map(|(found, _)| found),
    };
    Clusters::connect(sites.inspect_err(|why| reporter.error(why)).map_err(|_| 1)?, reporter)
}

async fn ask(clusters: &Clusters, query: &mut ReportQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let all = match cluster_rows(clusters, query).await {
        Ok(all) => all,
        Err(refusal) => return refusal.report(reporter, &refusal.text),
    };
    match page(query, &all, options) {
        Ok((text, unknown)) => {
            unknown.iter().for_each(|name| reporter.bare(&format!(" Unknown field '{name}'")));
            let is_right = query.complaints.is_empty() && unknown.is_empty();
            u8::from(!to_stdout(&text) || !is_right)
        }
        Err(error) => error.report(reporter),
    }
}

async fn cluster_rows(clusters: &Clusters, query: &mut ReportQuery) -> Result<Vec<ClusterRows>, Refusal> {
    if query.conditions.individual_sizes.is_some() {
        return rows_by_individual_sizes(clusters, query).await;
    }
    let mut all = Vec::new();
    for (_, reach) in &clusters.answering {
        all.push(ClusterRows::new(query, &sums(reach, query).await?, &reach.cluster));
    }
    Ok(all)
}

/// The columns depend on the jobs of all clusters, so their sums are kept until the last one has answered.
async fn rows_by_individual_sizes(clusters: &Clusters, query: &mut ReportQuery) -> Result<Vec<ClusterRows>, Refusal> {
    let (mut all, mut sizes) = (Vec::new(), BTreeSet::new());
    for (_, reach) in &clusters.answering {
        let sums = sums(reach, query).await?;
        sizes.extend(rows::of_wanted_jobs(&sums, &query.conditions).map(|(subject, _)| subject.cpus));
        all.push((sums, &reach.cluster));
    }
    query.conditions.individual_sizes = Some(sizes.into_iter().collect());
    Ok(all.iter().map(|(sums, cluster)| ClusterRows::new(query, sums, cluster)).collect())
}

async fn sums(reach: &Reach, query: &ReportQuery) -> Result<Sums, Refusal> {
    let mut reservations = Vec::new();
    if query.kind == ReportKind::Reservations {
        let (series, start_ms, end_ms) = (Series::Reservations.into(), query.start_s * 1_000, query.end_s * 1_000);
        reservations = reach.client.records(ListRecords { series, start_ms, end_ms }).await?.records;
    }
    let mut report = reach.client.usage(query.question()).await?;
    if query.jobs_from_s < query.end_s {
        let of_jobs = jobs::totals(reach, &query.conditions, query.jobs_from_s..query.end_s, &report.tres).await?;
        report.totals.extend(of_jobs);
    }
    Ok(Sums::new(report, reservations, query))
}
