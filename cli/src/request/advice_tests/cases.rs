//! Every site with every request and every workload.

use std::collections::BTreeMap;

use muster_dialect::state::JobState;
use muster_fields::own::{NextRun, advise};
use muster_fields::records::Job;
use muster_proto::durable::LimitKind::{MaxTresMinsPerJob, MaxTresPerJob, MaxWallPerJob, MinTresPerJob};

use super::site::{Settings, TestSite};
use super::workload::{Launch, Workload};

const SITES: [Settings; 9] = [
    ("", "", &[]),
    ("", "DefMemPerCPU=100 MaxTime=60", &[]),
    ("", "DefMemPerCPU=100 MaxMemPerCPU=500 MaxTime=90", &[]),
    ("", "DefMemPerNode=2000 MaxMemPerNode=4500", &[]),
    ("", "DefMemPerCPU=200 DefCpuPerGPU=2", &[]),
    ("", "DefMemPerGPU=500 OverSubscribe=EXCLUSIVE", &[]),
    ("ThreadsPerCore=2", "DefMemPerCPU=100", &[]),
    ("", "DefMemPerCPU=100", &[(MaxWallPerJob, "", 80), (MaxTresPerJob, "mem", 5_000)]),
    ("", "DefMemPerCPU=100", &[(MinTresPerJob, "cpu", 2), (MaxTresMinsPerJob, "cpu", 320)]),
];
const SHAPES: [&str; 13] = [
    "",
    "-c4",
    "-c4 -t15 --time-min=10",
    "-n4",
    "-N1 -n2 -c4",
    "-N2 --ntasks-per-node=2 -c2",
    "-n3 -c4",
    "-c4 --gres=gpu:a100:2",
    "--gpus-per-node=4",
    "--gpus=a100:2 --cpus-per-gpu=2",
    "-N2 --gpus=2",
    "-n2 --gpus-per-task=1",
    "-n2 --gpus-per-task=2",
];
const MEMORY: [&str; 5] = ["", "--mem=1000", "--mem=4000", "--mem-per-cpu=700", "--mem-per-gpu=1000"];
const LAUNCHES: [Launch; 6] = [
    Launch::Directly,
    Launch::AllTasks,
    Launch::OneTask,
    Launch::WithFourCpus,
    Launch::WithOwnMemory,
    Launch::WithTwoGpus,
];
/// `task_mib`, `wait_s`, `cpu_s` and `is_sampled`.
const PROGRAMS: [(u64, u64, u64, bool); 6] = [
    (50, 60, 1, false),
    (300, 600, 500, false),
    (390, 100, 50, true),
    (900, 0, 2_000, false),
    (4_400, 60, 1, false),
    (50, 4_500, 1, true),
];

/// One script on one site.
struct Script<'a> {
    site: &'a TestSite,
    options: String,
    /// By the options on the command line.
    started: BTreeMap<String, Job>,
}

#[test]
fn advice_that_is_followed_lets_the_job_complete() {
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    let mut failures = Vec::new();
    for settings in SITES {
        let site = TestSite::new(settings);
        for options in SHAPES.iter().flat_map(|shape| MEMORY.map(|memory| format!("{shape} {memory}"))) {
            let Ok(first) = site.sbatch(&options, "").and_then(|spec| site.start(spec)) else { continue };
            let mut script = Script { site: &site, options, started: [(String::new(), first)].into() };
            for tasks in workloads() {
                match script.follow(&tasks) {
                    Ok(outcome) => *counts.entry(outcome).or_default() += 1,
                    Err(why) => failures.push(format!("{settings:?} | {} | {why} | {tasks:?}", script.options)),
                }
            }
        }
    }
    println!("{} cases of advice: {counts:?}", counts.values().sum::<u32>());
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    for outcome in ["completes with less", "completes with more", "told that more is impossible"] {
        assert!(counts[outcome] > 200, "{counts:?}");
    }
}

/// Single jobs, and arrays whose first task is small.
fn workloads() -> Vec<Vec<Workload>> {
    let mut all = Vec::new();
    for (task_mib, wait_s, cpu_s, is_sampled) in PROGRAMS {
        let work = Workload { launch: Launch::Directly, task_mib, wait_s, cpu_s, is_sampled };
        all.extend(LAUNCHES.map(|launch| vec![Workload { launch, ..work }]));
        all.push(vec![Workload { task_mib: 10, wait_s: 10, cpu_s: 1, ..work }, work]);
    }
    all
}

impl Script<'_> {
    /// Returns what came of it. Twice as much may still be too little, so a job that fails follows its next advice too.
    fn follow(&mut self, tasks: &[Workload]) -> Result<&'static str, String> {
        let mut line = String::new();
        let mut ended = self.run(&line, tasks)?;
        let had_completed = has_completed(&ended);
        for _ in 0..10 {
            ended[0].info.advice = advise(&ended, &|spec| self.site.cluster.state().try_request(spec));
            let next = NextRun::of(&ended);
            if next.advice_notes.iter().any(|note| note.contains("no larger request is possible")) {
                return Ok("told that more is impossible");
            }
            if next.advice.is_empty() {
                let needs_advice = !had_completed && matches!(tasks[0].launch, Launch::Directly | Launch::AllTasks);
                return if needs_advice { Err(format!("no advice after{line}")) } else { Ok("no advice") };
            }
            line = format!("{line} {}", next.options());
            ended = self.run(&line, tasks).map_err(|why| format!("{why} with{line}"))?;
            if has_completed(&ended) {
                return Ok(if had_completed { "completes with less" } else { "completes with more" });
            }
            if had_completed {
                break;
            }
        }
        Err(format!("it fails with{line}"))
    }

    fn run(&mut self, line: &str, tasks: &[Workload]) -> Result<Vec<Job>, String> {
        if !self.started.contains_key(line) {
            let typed = self.site.start(self.site.sbatch(&self.options, line)?)?;
            let pressed = self.site.start(self.site.button(&self.started[""], &self.options, line)?)?;
            if typed.info != pressed.info || typed.row.attempts[0].allocation != pressed.row.attempts[0].allocation {
                return Err("the button gives another job".to_owned());
            }
            self.started.insert(line.to_owned(), typed);
        }
        Ok(tasks.iter().map(|task| task.run(self.started[line].clone())).collect())
    }
}

fn has_completed(jobs: &[Job]) -> bool {
    jobs.iter().all(|job| job.status().base == JobState::Completed)
}
