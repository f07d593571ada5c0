//! The report as text.

use std::fmt::Write as _;

use muster_dialect::time::short;

use crate::figures::{Group, Power, Report, Waits};

/// Groups of each kind that are shown: those with the most jobs.
const GROUPS_MAX: usize = 12;

/// Lines for a terminal: the conclusion, the settings, and the waits of each group.
pub fn table(report: &Report) -> String {
    let mut text = format!("{}\n{} jobs", conclusion(report), report.jobs);
    if report.left_out > 0 {
        let _ = write!(text, ", and {} that never ran or are not complete", report.left_out);
    }
    text.push('\n');
    if report.lacks_limits {
        text.push_str("Some jobs have no time limit in the trace. Their run time was used instead.\n");
    }
    text.push('\n');
    for (at, setting) in report.settings.iter().enumerate() {
        let (used, length) = (setting.used * 100.0, short(setting.length_s));
        let _ = writeln!(text, "({}) {}", at + 1, setting.setting);
        let _ = writeln!(
            text,
            "    {} CPUs, {used:.1} % used in {length}; {} backfilled",
            setting.cpus, setting.backfilled
        );
        if let Some(Power { energy_kwh, peak_watts }) = setting.power {
            let _ = writeln!(text, "    estimated: {energy_kwh:.1} kWh, {peak_watts} W at the peak");
        }
        if setting.ended_early > 0 {
            let _ = writeln!(text, "    {} runs ended early, by preemption or by a limit", setting.ended_early);
        }
        for (why, jobs) in &setting.refused {
            let _ = writeln!(text, "    {jobs} refused: {why}");
        }
    }
    let head = ["GROUP", "", "JOBS", "MEAN", "MEDIAN", "95%", "LONGEST", "SLOWDOWN", "STARVED"];
    let _ = writeln!(text, "\nWaits:\n{}", line(&head.map(str::to_owned)));
    for kind in ["all", "partition", "account", "cpus"] {
        for group in largest(report, kind) {
            for (at, waits) in group.waits.iter().enumerate() {
                let name = if at > 0 { String::new() } else { name(group) };
                let _ = writeln!(text, "{}", line(&row(name, at, waits)));
            }
        }
    }
    text
}

/// A setting that leaves jobs out has short waits for the wrong reason. So it is best only if all others leave out as many.
fn conclusion(report: &Report) -> String {
    let Some(all) = report.groups.iter().find(|group| group.kind == "all") else { return String::new() };
    let never = |waits: &Waits| report.jobs.saturating_sub(waits.jobs);
    let mean = |waits: &Waits| short(waits.mean_s as u64);
    let best = all.waits.iter().enumerate().min_by_key(|(_, waits)| (never(waits), waits.mean_s as u64));
    let mut text = match (best, &all.waits[..]) {
        (None, _) => return String::new(),
        (Some((_, best)), _) if best.jobs == 0 => "No job could start.\n".to_owned(),
        (_, [only]) => format!("Jobs wait {} on average, and {} at the longest.\n", mean(only), short(only.longest_s)),
        (Some((0, first)), _) => {
            format!("No change is better than (1), in which jobs wait {} on average.\n", mean(first))
        }
        (Some((at, best)), waits) => {
            format!("({}) is best: jobs wait {} on average, against {} in (1).\n", at + 1, mean(best), mean(&waits[0]))
        }
    };
    for (at, waits) in all.waits.iter().enumerate().filter(|(_, waits)| never(waits) != 0) {
        let _ = writeln!(text, "In ({}), {} of the jobs never start. The waits leave them out.", at + 1, never(waits));
    }
    text
}

/// In the order of their names.
fn largest<'r>(report: &'r Report, kind: &str) -> Vec<&'r Group> {
    let mut groups: Vec<(usize, &Group)> =
        report.groups.iter().filter(|group| group.kind == kind).enumerate().collect();
    let jobs = |group: &Group| group.waits.first().map_or(0, |waits| waits.jobs + waits.starved);
    groups.sort_by_key(|(at, group)| (std::cmp::Reverse(jobs(group)), *at));
    groups.truncate(GROUPS_MAX);
    groups.sort_by_key(|(at, _)| *at);
    groups.into_iter().map(|(_, group)| group).collect()
}

fn name(group: &Group) -> String {
    format!("{} {}", group.kind, group.name).trim_end().to_owned()
}

fn row(name: String, at: usize, waits: &Waits) -> [String; 9] {
    let if_any = |text: String| if waits.jobs == 0 { "-".to_owned() } else { text };
    [
        name,
        format!("({})", at + 1),
        waits.jobs.to_string(),
        if_any(short(waits.mean_s as u64)),
        if_any(short(waits.median_s)),
        if_any(short(waits.p95_s)),
        if_any(short(waits.longest_s)),
        if_any(format!("{:.1}", waits.slowdown)),
        waits.starved.to_string(),
    ]
}

fn line(columns: &[String; 9]) -> String {
    let [name, at, rest @ ..] = columns;
    let rest: String = rest.iter().map(|column| format!(" {column:>11}")).collect();
    format!("{name:<24} {at:<4}{rest}")
}
