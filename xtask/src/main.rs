//! Tasks for development: `cargo xtask verify` checks rules that the compiler does not, and never writes.

mod bench;
mod mutants;
mod requests;
mod soak;
mod verify;

use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use lexopt::prelude::*;

const USAGE: &str = "\
usage: cargo xtask COMMAND

  verify                 check which crate and folder uses which, the purity of model/, calls that can wait, links, and what \"fix\" writes
  fix                    write the table of layers in ARCHITECTURE.md from the code
  bounds                 print every limit of the code with its reason
  bench [OPTION]...      measure a cluster of three controllers on this machine
    --against slurm      beside Debian's Slurm, in the same run (root: installs it)
    --against FOLDER     beside the muster-controller, muster-noded and muster of another build
    --rounds N           of the measures that are taken in turn (3)
    --kills N            of the leader (20)
  bench decisions         the cost of an automatic decision, and of the choice of an IMEX channel, with 10,000 nodes
  bench filter            the rate of sbatch with and without a job_submit.lua of 100 lines
  bench rest [OPTION]...  submits and lists by the REST API, and jobs that start beside them; --against and --rounds as above
  bench steps [OPTION]... srun with binding and cgroups, and the memory on a node; --against and --rounds as above
  bench tasks [OPTION]... a tiny script as a task of an array and as a step, beside xargs and HyperQueue; --against and --rounds as above
    --tasks N            of each kind (1000)
  bench flood [OPTION]... what clients that poll cost those who work
    --pollers N          that list the queue each second (1000)
    --jobs N             in the queue (1000)
    --starts N           timed, quiet and in the flood (500)
  bench scale [OPTION]... how a large state is restarted, saved and handed over
    --jobs N             in the queue (100000)
    --stops N            planned stops of the leader (20)
    --rate N             submits a second while latencies are taken (2000)
    --users              the jobs belong to 10,000 users (root)
    --accounts           the same with 1,000 accounts and 200 QOS, with limits and fair share
  bench sched [OPTION]... the cost of a scheduling cycle on a cluster in memory; without options: a table of many
    --nodes N            of the cluster (1000)
    --types N            of hardware among them (1)
    --busy N             percent of the nodes (95)
    --jobs N             that wait (10000)
    --kinds N            of requests among them (1000)
    --arrays             every tenth job is an array
    --wide               all jobs request 1 to 1,000 whole nodes
    --blocks             the nodes are in blocks of 16, and every second large job has segments
    --accounts           1,000 accounts, 10,000 users and 200 QOS, with limits and fair share
    --preempt            new jobs may preempt all others
    --shared             two jobs may have each core
    --events N           that are measured (100)
  bench quality TRACE [OPTION]... waits in a simulation, beside FCFS, EASY and conservative backfill
                         a trace in SWF, or made, made-narrow, made-wide: a year of 547,500 jobs
    --cpus N             processors of the site (128)
    --speed N            jobs come so many times faster (1)
    --jobs N             the first ones only
    --planned N          bf_job_part_count_reserve of Muster (1)
    --exact              run times as time limits
    --longer N           users request up to so many times the run time, if the trace does not say (5)
    --shortest           bf_shortest_first of Muster
    --alone              only Muster
  bench nodes [OPTION]... how long jobs take on many nodes, and a change of the leader
    --nodes N            in this process (1000)
    --kills N            of the leader (3)
    --relayed            the nodes have no link to the leader, and their relays are killed instead
    --goals              fail if a figure misses its goal
  bench failover [OPTION] after kill -9, with a silent host, slow disks, busy processors and a slow network (root)
    --goals              fail if a figure misses its goal
  bench history [OPTION] how long sacct takes with a long history
    --jobs N             that have finished (1000000)
  bench report [OPTION]  how long sreport takes for a year
    --jobs N             in that year (10000000)
  bench pipelined        durable submits a second, with a credential a request and with a pass
  mutants [--list] [NAME]...
                         put bugs back, one at a time, in a scratch tree: the seed or test named must catch each
  requests [OPTION]      submit 8,129 real sets of #SBATCH options, and compare with Slurm's answers
    --every N            only each Nth of them (1)
  soak [OPTION]...       run fresh seeds of the simulation, and say what they reached
    --minutes N          as many seeds as fit (5)
    --jobs N             at a time (1)
    --replicas N         controllers of each cluster (3)
    --nodes N            nodes of each cluster (4)
    --from SEED          the first seed (from the clock)
";

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    let mut parser = lexopt::Parser::from_env();
    match parser.next()? {
        Some(Value(command)) if command == "verify" => verify::run(),
        Some(Value(command)) if command == "fix" => verify::fix(),
        Some(Value(command)) if command == "bounds" => verify::print_bounds(),
        Some(Value(command)) if command == "bench" => bench(parser),
        Some(Value(command)) if command == "mutants" => mutants(parser),
        Some(Value(command)) if command == "requests" => requests(parser),
        Some(Value(command)) if command == "soak" => soak::run(&soak_plan(parser)?),
        Some(Value(command)) => bail!("unknown command {command:?}\n{USAGE}"),
        Some(Short('h') | Long("help")) => {
            print!("{USAGE}");
            Ok(())
        }
        Some(argument) => Err(argument.unexpected()).context(USAGE),
        None => bail!("no command\n{USAGE}"),
    }
}

fn bench(mut parser: lexopt::Parser) -> Result<()> {
    let first = parser.try_raw_args().and_then(|raw| raw.peek().map(ToOwned::to_owned)).unwrap_or_default();
    if let Some(name) = ["history", "report"].into_iter().find(|name| first == *name) {
        return bench::run_history(name, parser.raw_args()?.skip(1));
    }
    if first == "failover" {
        let _ = parser.next()?;
        return match parser.next()? {
            None => bench::run_failover(false),
            Some(Long("goals")) => bench::run_failover(true),
            // For the script of this benchmark.
            Some(Long("relay")) => bench::run_relay(),
            Some(argument) => Err(argument.unexpected()).context(USAGE),
        };
    }
    if bench::measured_elsewhere()? {
        return Ok(());
    }
    if first == "pipelined" {
        return bench::run_pipelined();
    }
    if first == "decisions" {
        return bench::run_decisions();
    }
    if first == "filter" {
        return bench::run_filter();
    }
    if first == "rest" {
        parser.next()?;
        return bench::run_rest(&bench_plan(parser)?);
    }
    if first == "steps" {
        let _ = parser.next()?;
        return bench::run_steps(&bench_plan(parser)?);
    }
    if first == "tasks" {
        let _ = parser.next()?;
        return bench::run_tasks(&bench_plan(parser)?);
    }
    if first == "flood" {
        let _ = parser.next()?;
        return bench::run_flood(&flood(parser)?);
    }
    if first == "scale" {
        let _ = parser.next()?;
        return bench::run_scale(&scale(parser)?);
    }
    if first == "sched" {
        let _ = parser.next()?;
        let has_options = parser.raw_args()?.peek().is_some();
        return if has_options { bench::run_sched(&sched(parser)?) } else { bench::run_sched_table() };
    }
    if first == "quality" {
        let _ = parser.next()?;
        return bench::run_quality(&quality(parser)?);
    }
    if first == "nodes" {
        let _ = parser.next()?;
        return bench::run_nodes(&nodes(parser)?);
    }
    bench::run(&bench_plan(parser)?)
}

fn requests(mut parser: lexopt::Parser) -> Result<()> {
    match parser.next()? {
        None => requests::run(1),
        Some(Long("every")) => requests::run(parser.value()?.parse()?),
        Some(argument) => Err(argument.unexpected()).context(USAGE),
    }
}

fn nodes(mut parser: lexopt::Parser) -> Result<bench::Nodes> {
    let mut nodes = bench::Nodes { nodes: 1_000, kills: 3, are_relayed: false, checks_goals: false };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("goals") => nodes.checks_goals = true,
            Long("relayed") => nodes.are_relayed = true,
            Long("nodes") => nodes.nodes = parser.value()?.parse()?,
            Long("kills") => nodes.kills = parser.value()?.parse()?,
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(nodes)
}

fn sched(mut parser: lexopt::Parser) -> Result<bench::Sched> {
    let mut sched = bench::Sched {
        nodes: 1_000,
        node_types: 1,
        busy: 95,
        jobs: 10_000,
        kinds: 1_000,
        mix: bench::Mix::Usual,
        blocks: false,
        events: 100,
    };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("nodes") => sched.nodes = parser.value()?.parse()?,
            Long("jobs") => sched.jobs = parser.value()?.parse()?,
            Long("types") => sched.node_types = parser.value()?.parse()?,
            Long("busy") => sched.busy = parser.value()?.parse()?,
            Long("arrays") => sched.mix = bench::Mix::Arrays,
            Long("wide") => sched.mix = bench::Mix::Wide,
            Long("accounts") => sched.mix = bench::Mix::Accounts,
            Long("preempt") => sched.mix = bench::Mix::Preempt,
            Long("shared") => sched.mix = bench::Mix::Shared,
            Long("blocks") => sched.blocks = true,
            Long("kinds") => sched.kinds = parser.value()?.parse()?,
            Long("events") => sched.events = parser.value()?.parse()?,
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(sched)
}

fn quality(mut parser: lexopt::Parser) -> Result<bench::Quality> {
    let trace = std::path::PathBuf::new();
    let mut quality = bench::Quality {
        trace,
        cpus: 128,
        speed: 1.0,
        jobs: usize::MAX,
        exact: false,
        longer: 5,
        planned: 1,
        shortest: false,
        alone: false,
    };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("cpus") => quality.cpus = parser.value()?.parse()?,
            Long("speed") => quality.speed = parser.value()?.parse()?,
            Long("jobs") => quality.jobs = parser.value()?.parse()?,
            Long("planned") => quality.planned = parser.value()?.parse()?,
            Long("exact") => quality.exact = true,
            Long("longer") => quality.longer = parser.value()?.parse()?,
            Long("shortest") => quality.shortest = true,
            Long("alone") => quality.alone = true,
            Value(trace) => quality.trace = trace.into(),
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(quality)
}

fn scale(mut parser: lexopt::Parser) -> Result<bench::Scale> {
    let mut scale = bench::Scale { jobs: 100_000, stops: 20, rate: 2_000.0, owners: bench::Owners::Caller };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("jobs") => scale.jobs = parser.value()?.parse()?,
            Long("users") => scale.owners = bench::Owners::Users,
            Long("accounts") => scale.owners = bench::Owners::Accounts,
            Long("stops") => scale.stops = parser.value()?.parse()?,
            Long("rate") => scale.rate = parser.value()?.parse()?,
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(scale)
}

fn flood(mut parser: lexopt::Parser) -> Result<bench::Flood> {
    let mut flood = bench::Flood { pollers: 1_000, jobs: 1_000, starts: 500 };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("pollers") => flood.pollers = parser.value()?.parse()?,
            Long("jobs") => flood.jobs = parser.value()?.parse()?,
            Long("starts") => flood.starts = parser.value()?.parse()?,
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(flood)
}

fn bench_plan(mut parser: lexopt::Parser) -> Result<bench::Plan> {
    let mut plan = bench::Plan { against: None, rounds: 3, kills: 20, tasks: 1_000 };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("against") => {
                let peer = parser.value()?;
                plan.against = Some(if peer == "slurm" { bench::Peer::Slurm } else { bench::Peer::Other(peer.into()) });
            }
            Long("rounds") => plan.rounds = parser.value()?.parse()?,
            Long("kills") => plan.kills = parser.value()?.parse()?,
            Long("tasks") => plan.tasks = parser.value()?.parse::<std::num::NonZeroU32>()?.get(),
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(plan)
}

fn mutants(mut parser: lexopt::Parser) -> Result<()> {
    let (mut names, mut list) = (Vec::new(), false);
    while let Some(argument) = parser.next()? {
        match argument {
            Long("list") => list = true,
            Value(name) => names.push(name.string()?),
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    mutants::run(&names, list)
}

fn soak_plan(mut parser: lexopt::Parser) -> Result<soak::Plan> {
    let mut plan = soak::Plan { minutes: 5, jobs: 1, replicas: 3, nodes: 4, from: None };
    while let Some(argument) = parser.next()? {
        match argument {
            Long("minutes") => plan.minutes = parser.value()?.parse()?,
            Long("jobs") => plan.jobs = parser.value()?.parse()?,
            Long("replicas") => plan.replicas = parser.value()?.parse()?,
            Long("nodes") => plan.nodes = parser.value()?.parse()?,
            Long("from") => plan.from = Some(parser.value()?.parse()?),
            argument => return Err(argument.unexpected()).context(USAGE),
        }
    }
    Ok(plan)
}
