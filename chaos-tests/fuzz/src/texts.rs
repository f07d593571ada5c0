//! Texts that users and administrators write. If a text is printed and parsed again, the value must be the same.

use jiff::tz::TimeZone;
use muster_dialect::format::{Column, Width, parse_letters, parse_names, parse_widths};
use muster_dialect::pattern::{PatternJob, PatternPlace};
use muster_dialect::{
    conf, cpus_per_node, date, dependency, distribution, exit_code, hostlist, jobid, memory, options, pattern, script,
    signal, state, step, time, tres,
};
use muster_fields::request::{SALLOC, SBATCH, SRUN};
use muster_model::config::InForce;
use muster_model::resources::licenses;
use muster_proto::durable::{ConfigFile, ConfigFiles};

/// The files of a configuration. The input contains them in this order, each followed by a 0 byte.
const FILES: [&str; 6] = ["slurm.conf", "gres.conf", "cgroup.conf", "topology.conf", "fence.conf", "more.conf"];
/// The current time for parsers.
const NOW_S: i64 = 1_795_306_514;
const JOB: PatternJob<'_> = PatternJob { job: 1, array: Some((1, 2)), user: "u", name: "n", restarts: 0 };
const PLACE: PatternPlace<'_> = PatternPlace { step: step::StepId(0), node: "n1", node_index: 0, task: 0 };

pub(crate) fn slurm_conf(data: &[u8]) {
    let texts = data.split(|byte| *byte == 0).map(|text| String::from_utf8_lossy(text).into_owned());
    let files: Vec<(String, String)> = FILES.iter().map(|name| format!("/etc/slurm/{name}")).zip(texts).collect();
    let parsed = conf::parse(&conf::Stored(&files), "/etc/slurm/slurm.conf");
    let errors = parsed.diagnostics.iter().any(|finding| finding.severity == conf::Severity::Error);
    assert_eq!(parsed.config.is_none(), errors);
    let _ = conf::parse_globals(&conf::Stored(&files), "/etc/slurm/slurm.conf");
    let files = files.into_iter().map(|(path, text)| ConfigFile { path, text }).collect();
    if let Ok(in_force) = InForce::parse(1, &ConfigFiles { files }) {
        let _ = in_force.node_lines().count();
    }
}

fn text(data: &[u8]) -> String {
    String::from_utf8_lossy(data).into_owned()
}

pub(crate) fn host_lists(data: &[u8]) {
    let Ok(mut hosts) = hostlist::parse(&text(data)) else { return };
    let folded = hostlist::fold(&hosts);
    assert_eq!(hostlist::parse(&folded).as_ref(), Ok(&hosts), "{folded}");
    hostlist::sort(&mut hosts);
    let _ = hostlist::fold_sorted(&hosts);
}

pub(crate) fn times(data: &[u8]) {
    let text = text(data);
    let _ = time::TimeLimit::parse(&text).map(|limit| limit.to_string());
    let _ = time::TimeLimit::parse_request(&text).map(|limit| limit.to_string());
    let _ = time::parse_seconds(&text);
    for zone in [TimeZone::UTC, TimeZone::fixed(jiff::tz::offset(-11))] {
        let read = [date::parse(&text, NOW_S, &zone), date::parse_past(&text, NOW_S, &zone)];
        for seconds in read.into_iter().flatten() {
            let _ = date::iso(seconds, &zone) + &date::asctime(seconds, &zone);
        }
        let _ = date::TimeFormat::from_variable(Some(&text)).print(i64::MAX, NOW_S, &zone);
    }
}

pub(crate) fn formats(data: &[u8]) {
    let text = text(data);
    // Each field prints its own name.
    let _ = parse_letters(&text, |letter| letter.is_ascii_alphabetic().then(|| letter.to_string())).header(|name| name);
    let _ = parse_names(&text, |name| name.is_ascii().then(|| name.to_owned())).header(|name| name);
    let column = |field: &str| {
        vec![Column { field: field.to_owned(), width: Width::Free, right: true, suffix: " ".into(), marks_cut: true }]
    };
    let _ = parse_widths(&text, column).row(String::clone);
    let _ = pattern::expand(&text, &JOB, &PLACE) + &pattern::show(&text, "/w", &JOB, "n1");
}

pub(crate) fn script_lines(data: &[u8]) {
    let _ = script::check(data);
    let Ok(lines) = script::directives(&text(data), "#SBATCH") else { return };
    let words: Vec<String> = lines.into_iter().flat_map(|(_, words)| words).collect();
    for table in [&SBATCH, &SALLOC, &SRUN] {
        let _ = options::parse(table, &words).map_err(|error| error.to_string());
    }
}

pub(crate) fn job_ids(data: &[u8]) {
    let text = text(data);
    let _ = jobid::JobSpec::parse_list(&text);
    let _ = jobid::JobSpec::parse(&text);
    let _ = step::StepId::parse(&text);
    let _ = jobid::ArraySpec::parse(&text, 1_001).map(|array| array.print(64));
    let _ = jobid::ArraySpec::parse(&text, u32::MAX).map(|array| array.print(64));
}

pub(crate) fn tres(data: &[u8]) {
    let text = text(data);
    let _ = tres::TresList::parse(&text).map(|list| tres::sorted_by_name(&list.to_string()));
    let _ = tres::TresWeights::parse(&text);
    let _ =
        (tres::GresRequest::parse_list(&text), tres::GresRequest::parse_gpus(&text), tres::NodeGres::parse_list(&text));
    let _ = memory::parse_mib(&text).map(memory::print_mib);
    let _ = (cpus_per_node::parse(&text), licenses::parse(&text));
}

pub(crate) fn dependencies(data: &[u8]) {
    let text = text(data);
    let _ = dependency::DependencyList::parse(&text).map(|list| list.print_with_state());
    let _ = distribution::Distribution::parse(&text).map(|distribution| distribution.to_string());
    let _ = (exit_code::ExitCode::parse(&text).is_ok(), signal::Warning::parse(&text).is_ok());
    let _ = state::StateFilter::parse(&text);
}
