//! `cargo xtask bench report`: how long the controller takes to answer `sreport` for a year.
//!
//! 10,000 users in 1,000 accounts have run jobs all through 2025, each user in four sizes and two QOS. The roll-ups of
//! these jobs are written straight into the store. The requests take the usual way, and their sums are checked.

mod site;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use jiff::civil::date;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use muster_channel::Client;
use muster_model::accounting::{Period, Span};
use muster_model::cluster::{Row, Table};
use muster_proto::durable::{UsageRow, UsageSubject};
use muster_proto::wire::{InitCluster, ReportUsage, reply, request};
use muster_raft_store::Replica;
use prost::Message;
use site::{ROOT, client, read_jobs, start};

const USERS: u64 = 10_000;
const ACCOUNTS: u64 = 1_000;
/// CPUs of jobs.
const SIZES: [u32; 4] = [1, 8, 64, 512];
const QOS: [&str; 2] = ["normal", "long"];
const HOURS: u64 = 365 * 24;
/// Each job runs this long in two hours that follow each other.
const PART_S: u64 = 1_200;

/// Label, first hour, hour after the last, and whether sizes are asked for.
const MEASURES: [(&str, u64, u64, bool); 4] = [
    ("one day", 24, 48, false),
    ("the year", 0, HOURS, false),
    ("the year, by size of jobs", 0, HOURS, true),
    ("the year without its first and last hour", 1, HOURS - 1, false),
];

fn main() -> Result<()> {
    tokio::runtime::Runtime::new()?.block_on(run(read_jobs(10_000_000)?.into()))
}

async fn run(jobs: u64) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let controller = start(&directory.path().join("a"), "AccountingStorageType=accounting_storage/slurmdbd\n").await?;
    let root = client(ROOT, &controller);
    root.call(request::Body::InitCluster(InitCluster::default())).await?;
    let replica = controller.replica().context("a founded cluster has a replica")?;
    // Reports have nothing until usage was advanced once.
    while replica.state().read().is_ok_and(|cluster| cluster.meta().usage_ms == 0) {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let first = date(2025, 1, 1).to_zoned_datetime(TimeZone::system())?.timestamp();
    let (rows, cpu_s) = fill(&replica, first, jobs)?;
    println!("{jobs} jobs of {USERS} users in {ACCOUNTS} accounts: {rows} rows of roll-ups");
    for (name, from, to, by_size) in MEASURES {
        let [start_s, end_s] = [from, to].map(|hour| first.as_second().unsigned_abs() + hour * 3_600);
        let begun = Instant::now();
        let (sums, found) = report(&root, ReportUsage { start_s, end_s, by_size, ..ReportUsage::default() }).await?;
        println!("{name:<44}{:>8.2} s{sums:>8} sums", begun.elapsed().as_secs_f64());
        ensure!(found == cpu_s[from as usize..to as usize].iter().sum::<u64>(), "{name}: {found} CPU seconds");
    }
    controller.stop().await;
    Ok(())
}

/// Writes the year. Returns the number of rows, and the CPU seconds of each hour.
fn fill(replica: &Replica, first: Timestamp, jobs: u64) -> Result<(usize, Vec<u64>)> {
    // Of the hour, the day and the month: seconds by subject.
    let mut open: [BTreeMap<u64, u64>; 3] = Default::default();
    let (mut rows, mut cpu_s) = (0, Vec::new());
    for hour in 0..HOURS {
        let running = || (jobs * hour.saturating_sub(1) / HOURS..jobs * (hour + 1) / HOURS).map(subject_of_job);
        cpu_s.push(running().map(|number| u64::from(cpus(number)) * PART_S).sum());
        for ((sums, period), next) in open.iter_mut().zip(periods(first, hour)?).zip(periods(first, hour + 1)?) {
            running().for_each(|number| *sums.entry(number).or_default() += PART_S);
            if period != next {
                let over: Vec<Row> = std::mem::take(sums).into_iter().map(|sum| row(period, sum)).collect();
                rows += over.len();
                replica.fill_for_benchmark(&over)?;
            }
        }
    }
    Ok((rows, cpu_s))
}

/// The hour with this number, its day and its month.
fn periods(first: Timestamp, hour: u64) -> Result<[Period; 3]> {
    let at = first + i64::try_from(hour)?.hours();
    let day = at.to_zoned_datetime(TimeZone::system()).date();
    Ok([
        Period { span: Span::Hour, start: at.as_second().try_into()? },
        Period { span: Span::Day, start: date(1970, 1, 1).until(day)?.get_days().try_into()? },
        Period { span: Span::Month, start: (day.year() * 12 + i16::from(day.month()) - 1).try_into()? },
    ])
}

/// Spreads jobs evenly over users, sizes and QOS, which gives the most rows.
fn subject_of_job(job: u64) -> u64 {
    job * 7_919 % (USERS * (SIZES.len() * QOS.len()) as u64)
}

fn cpus(subject: u64) -> u32 {
    SIZES[(subject / USERS) as usize % SIZES.len()]
}

fn row(period: Period, (number, seconds): (u64, u64)) -> Row {
    let subject = UsageSubject {
        account: format!("account{}", number % ACCOUNTS),
        user: format!("user{}", number % USERS),
        qos: QOS[(number / USERS) as usize / SIZES.len()].to_owned(),
        cpus: cpus(number),
        ..UsageSubject::default()
    };
    let cpus = u64::from(subject.cpus);
    let amounts = [("cpu", cpus), ("billing", cpus), ("mem", cpus * 2_000), ("node", cpus.div_ceil(64))];
    let tres_seconds = amounts.map(|(name, amount)| (name.to_owned(), amount * seconds)).into();
    let value = Some(UsageRow { tres_seconds, ..UsageRow::default() }.encode_to_vec());
    Row { table: Table::UsageReports, key: period.key(&subject), value }
}

/// The number of sums in the answer, and their CPU seconds.
async fn report(client: &Client, query: ReportUsage) -> Result<(usize, u64)> {
    let reply::Body::UsageReport(report) = client.call(request::Body::ReportUsage(query)).await? else {
        bail!("no report")
    };
    Ok((report.totals.len(), report.totals.iter().filter_map(|total| total.tres_seconds.get("cpu")).sum()))
}
