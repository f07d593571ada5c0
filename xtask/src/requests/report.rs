//! Runs the comparison, and prints each undocumented difference and the sums.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use super::compare::{Verdict, compare};
use super::corpus::{self, Row};
use super::site::Site;

/// The bar: so many of 1,000 repositories may get another answer without a documented reason.
const DIFFERENT_PER_MILLE: u32 = 5;
/// Commands that run at the same time. Their submits share entries of the log.
const CLIENTS: usize = 4;

/// Takes each `every`-th row.
pub(crate) fn run(every: usize) -> Result<()> {
    let rows: Vec<_> = corpus::read()?.into_iter().step_by(every.max(1)).collect();
    let site = Site::start()?;
    let submitted = submit_all(&site, &rows)?;
    let mut jobs = site.jobs()?;
    let (mut same, mut documented, mut different) = (0, BTreeMap::new(), 0);
    for (row, id) in rows.iter().zip(submitted) {
        match compare(&row.options, &row.slurm, &id.map(|id| jobs.remove(&id).unwrap_or_default())) {
            Verdict::Same => same += row.repositories,
            Verdict::Documented(reason) => *documented.entry(reason).or_insert(0) += row.repositories,
            Verdict::Different(what) => {
                println!("{}\t{}\t{what}", row.repositories, row.options);
                different += row.repositories;
            }
        }
    }
    let all: u32 = rows.iter().map(|row| row.repositories).sum();
    let line =
        |count: u32, what: &str| println!("{count:>6} {:>6.2} %  {what}", f64::from(count) * 100.0 / f64::from(all));
    println!("\n{} sets of options, weighted by repositories:", rows.len());
    line(same, "same");
    documented.into_iter().for_each(|(reason, count)| line(count, &format!("documented: {reason}")));
    line(different, "different");
    ensure!(different * 1_000 <= all * DIFFERENT_PER_MILLE, "less than 99.5 % are the same or documented");
    Ok(())
}

/// The answers of [`Site::submit`], in the order of the rows.
fn submit_all(site: &Site, rows: &[Row]) -> Result<Vec<Result<String, (i32, String)>>> {
    let submit = |part: &[Row]| part.iter().map(|row| site.submit(&row.script())).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let parts = rows.chunks(rows.len().div_ceil(CLIENTS));
        let clients: Vec<_> = parts.map(|part| scope.spawn(move || submit(part))).collect();
        clients.into_iter().flat_map(|client| client.join().expect("a submit does not panic")).collect()
    })
}
