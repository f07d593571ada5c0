//! Runs the simulation: `sim SEED` prints the trace and the violations of a seed, `sim --seeds N [FROM]` runs many.

use std::collections::BTreeMap;
use std::process::{Command, ExitCode, Stdio};

use anyhow::{Context, Result, bail};
use muster_chaos_tests::sim::{Heard, LinkFaults, Report, STATES, STORIES, Shape, Story, Training, run};
use tracing_subscriber::Layer;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

const USAGE: &str = "usage: sim [SIZE] [--calm] [--again N] [--brief] SEED | sim [SIZE] [--calm] --seeds N [FROM]
       sim [--again N] [--brief] --story NAME | sim --stories | sim --states
  SIZE: --replicas N (3), --nodes N (4), --submitters N (3).
  --fencing: nodes can be fenced. --leases: they keep leases. --changes: replicas, disks, clocks, slurm.conf and programs change meanwhile.
  --witnesses: at least six nodes, which extend each other's leases.
  --bad-day: slow disks, distance, wrong clocks and a dead leader, which last; not together with --changes.
  --accounts: with accounts, limits and preemption; not together with --changes.
  --site: programs, a filter, a feed, power saving, reservations, triggers, a crontab, heterogeneous jobs, an import; no other kind.
  --dynamic: all nodes but two (three with --racks) register themselves, are deleted, and return.
  --racks: nodes are in two blocks, and jobs have segments or a block alone.
  --repairs: stores of controllers are damaged and reverted.
  --training: at least five nodes, and a job that recovers by itself; only with --fencing, --leases or --witnesses.
  --outages: a rack, a room and a shared service are away under healthy jobs, with every automatic rule.
  --links: random sets of links lose packets in one direction, and nothing else fails; only with --fencing, --leases or --witnesses.
  --each-link: the same for each single link of a site with two nodes. Four consecutive seeds share the links.
  --gangs: jobs share cores, and take turns.
  --crowd: no jobs; thousands of --nodes register, and return after the leader's death. With --bad-day they restart then.
  --restore: all controllers lose their disks, and an older snapshot is restored; no other kind.
  --brief leaves the trace out. --again N runs the seed N times more, in this process, and shows where a run departs.
  RUST_LOG=muster_controller=debug,muster_noded=debug shows the daemons' own words.";

struct Wanted {
    shape: Shape,
    many: bool,
    again: u64,
    brief: bool,
    numbers: Vec<u64>,
    story_seed: Option<u64>,
}

fn main() -> Result<ExitCode> {
    let words = tracing_subscriber::fmt::layer().without_time().with_writer(std::io::stderr);
    let words = words.with_filter(tracing_subscriber::EnvFilter::from_default_env());
    let counted = tracing_subscriber::filter::filter_fn(|data| {
        data.is_event() && data.target().starts_with("muster_") && *data.level() <= tracing::Level::INFO
    });
    tracing_subscriber::registry().with(words).with(Heard.with_filter(counted)).init();
    let wanted = parse()?;
    let broken = match (wanted.many, wanted.numbers.as_slice()) {
        (false, [seed]) => one(*seed, &wanted),
        (true, [count]) => many(1, *count, &wanted.shape)?,
        (true, [count, from]) => many(*from, *count, &wanted.shape)?,
        _ => bail!("{USAGE}"),
    };
    Ok(if broken { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

fn parse() -> Result<Wanted> {
    let mut wanted =
        Wanted { shape: Shape::default(), many: false, again: 0, brief: false, numbers: Vec::new(), story_seed: None };
    let mut words = std::env::args().skip(1);
    while let Some(word) = words.next() {
        match word.as_str() {
            "--seeds" => wanted.many = true,
            "--again" => wanted.again = words.next().context(USAGE)?.parse().context(USAGE)?,
            "--brief" => wanted.brief = true,
            "--calm" => wanted.shape.faults = false,
            "--story" => {
                let name = words.next().context(USAGE)?;
                let story = Story::named(&name).context("no story of that name")?;
                wanted.shape = Shape::of(story);
                wanted.story_seed = Some(story.seed);
            }
            "--stories" => list(&STORIES.map(|story| story.name)),
            "--states" => list(STATES),
            "--changes" => wanted.shape.changes = true,
            "--accounts" => wanted.shape.accounts = true,
            "--site" => wanted.shape.site = true,
            "--dynamic" => wanted.shape.dynamic = true,
            "--racks" => wanted.shape.racks = true,
            "--repairs" => wanted.shape.repairs = true,
            "--gangs" => wanted.shape.gangs = true,
            "--training" => wanted.shape = wanted.shape.with_training(Training::Resumes),
            "--outages" => wanted.shape = wanted.shape.with_outages(),
            "--links" => wanted.shape = wanted.shape.with_links(LinkFaults::Random),
            "--each-link" => wanted.shape = wanted.shape.with_links(LinkFaults::Each),
            "--crowd" => wanted.shape.crowd = true,
            "--restore" => wanted.shape.restore = true,
            "--leases" => wanted.shape.leases = true,
            "--witnesses" => wanted.shape = wanted.shape.with_witnesses(),
            "--bad-day" => wanted.shape = wanted.shape.with_bad_day(),
            "--fencing" => wanted.shape.fencing = true,
            "--replicas" => wanted.shape.replicas = words.next().context(USAGE)?.parse().context(USAGE)?,
            "--nodes" => wanted.shape.nodes = words.next().context(USAGE)?.parse().context(USAGE)?,
            "--submitters" => wanted.shape.submitters = words.next().context(USAGE)?.parse().context(USAGE)?,
            number => wanted.numbers.push(number.parse().context(USAGE)?),
        }
    }
    let kinds = kinds(&wanted.shape);
    let alone = kinds.iter().find(|kind| ["--site", "--restore"].contains(kind));
    if let Some(kind) = alone.filter(|_| kinds.len() > 1) {
        bail!("{kind} goes with no other kind");
    }
    if (wanted.shape.accounts || wanted.shape.bad_day || wanted.shape.dynamic) && wanted.shape.changes {
        bail!("{USAGE}");
    }
    if wanted.shape.repairs && (wanted.shape.replicas < 3 || wanted.shape.restore) {
        bail!("--repairs needs three controllers, and does not go with --restore");
    }
    if wanted.shape.racks && (wanted.shape.changes || wanted.shape.gangs || wanted.shape.accounts) {
        bail!("--racks does not go with --changes, --gangs or --accounts");
    }
    let goes_with_training =
        |kind: &&str| ["--training", "--outages", "--fencing", "--leases", "--witnesses"].contains(kind);
    if wanted.shape.training.is_some() && !kinds.iter().all(goes_with_training) {
        bail!("--training and --outages go only with --fencing, --leases and --witnesses");
    }
    let goes_with_links =
        |kind: &&str| ["--links", "--each-link", "--fencing", "--leases", "--witnesses"].contains(kind);
    if wanted.shape.links.is_some() && !kinds.iter().all(goes_with_links) {
        bail!("--links and --each-link go only with --fencing, --leases and --witnesses");
    }
    // A seed on the command line replaces the story's own.
    if wanted.numbers.is_empty() {
        wanted.numbers.extend(wanted.story_seed);
    }
    Ok(wanted)
}

/// The options that ask for the kinds of this shape.
fn kinds(shape: &Shape) -> Vec<&'static str> {
    let kinds = [
        (shape.changes, "--changes"),
        (shape.accounts, "--accounts"),
        (shape.bad_day, "--bad-day"),
        (shape.witnesses, "--witnesses"),
        (shape.leases, "--leases"),
        (shape.fencing, "--fencing"),
        (shape.site, "--site"),
        (shape.dynamic, "--dynamic"),
        (shape.racks, "--racks"),
        (shape.repairs, "--repairs"),
        (shape.gangs, "--gangs"),
        (shape.training.is_some_and(|it| it != Training::Fleet), "--training"),
        (shape.training == Some(Training::Fleet), "--outages"),
        (shape.restore, "--restore"),
        (shape.crowd, "--crowd"),
        (shape.links == Some(LinkFaults::Random), "--links"),
        (shape.links == Some(LinkFaults::Each), "--each-link"),
    ];
    kinds.into_iter().filter_map(|(is_on, option)| is_on.then_some(option)).collect()
}

fn list(words: &[&str]) {
    words.iter().for_each(|word| println!("{word}"));
    std::process::exit(0);
}

fn one(seed: u64, wanted: &Wanted) -> bool {
    let report = run(seed, &wanted.shape, true);
    if !wanted.brief {
        report.trace.iter().for_each(|line| println!("{line}"));
    }
    println!("{}", summary(&report));
    print_counts(&report.reached);
    let departed = (0..wanted.again).filter(|_| departs(&report, &run(seed, &wanted.shape, true))).count();
    departed != 0 || !report.breaches.is_empty()
}

fn departs(first: &Report, other: &Report) -> bool {
    println!("{}", summary(other));
    let mut pairs = first.trace.iter().zip(&other.trace).enumerate();
    let departure = pairs.find(|(_, (one, two))| one != two);
    if let Some((at, (one, two))) = departure {
        println!("departs at line {at}:\n  {one}\n  {two}");
    }
    first.trace_hash != other.trace_hash
}

/// Each seed runs in a process of its own, so that no thread-local state reaches the next run.
fn many(from: u64, count: u64, shape: &Shape) -> Result<bool> {
    let mut sum: BTreeMap<String, u64> = BTreeMap::new();
    let mut broken = false;
    for seed in from..from + count {
        let mut child = Command::new(std::env::current_exe()?);
        child.args(["--brief", "--replicas", &shape.replicas.to_string(), "--nodes", &shape.nodes.to_string()]);
        child.args(["--submitters", &shape.submitters.to_string(), &seed.to_string()]);
        child.args(kinds(shape)).args((!shape.faults).then_some("--calm"));
        let output = child.stderr(Stdio::inherit()).output()?;
        broken |= !output.status.success();
        for line in String::from_utf8_lossy(&output.stdout).lines() {
            match line.trim().split_once(' ').and_then(|(count, what)| Some((count.parse::<u64>().ok()?, what))) {
                Some((count, what)) => *sum.entry(what.to_owned()).or_default() += count,
                None => println!("{line}"),
            }
        }
    }
    sum.iter().for_each(|(what, count)| println!("{count:>8} {what}"));
    Ok(broken)
}

fn summary(report: &Report) -> String {
    let Report { seed, trace_hash, virtual_ms, cpu_seconds, breaches, .. } = report;
    let verdict = if breaches.is_empty() {
        "all guarantees kept".to_owned()
    } else {
        format!("BROKEN\n  {}", breaches.join("\n  "))
    };
    format!("seed {seed}: trace {trace_hash:016x}, {virtual_ms} virtual ms, {cpu_seconds:.1} CPU s: {verdict}")
}

fn print_counts(reached: &BTreeMap<&'static str, u64>) {
    reached.iter().for_each(|(what, count)| println!("{count:>8} {what}"));
}
