//! `muster doctor`: checks the whole cluster from this host, and says what to do about each finding.
//!
//! Every wait has a limit, so dead and busy hosts cannot hold the command up.

mod clusters;
mod deep;
mod names;
mod ports;
mod report;
mod task;
mod test_jobs;
mod verdict;

pub(super) use muster_fields::own::doctor::sleeps;

use std::fs::File;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::time::{Duration, Instant};

use muster_channel::CallError;
use muster_channel::tls::WARN_DAYS;
use muster_dialect::errno;
use muster_fields::own::doctor::{self, Advice, Check, Findings, Level, NoFences};
use muster_proto::wire::{ListFences, ListNodes, ListPowerRules, ListReplicas, Need, reply, request};

use self::report::Facts;
use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::ping::{Answer, ping_with_links};
use super::{print, told, with_site};
use crate::connect::{Reach, Site, block_on, now_ms, os_error};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[DOCTOR, Subcommand::new("doctor task", task::run).about("WORD...", "")];

const DOCTOR: Subcommand = Subcommand::new("doctor", run)
    .about("[NODES]", "check the whole cluster, and run a test job on each node that has room")
    .exit_codes("1 if a check fails. Warnings do not count. With --nagios: 1 warning, 2 critical, 3 unknown")
    .options(&[
        flag("no-jobs", "run no test jobs"),
        valued("wait", "SECONDS", "how long all test jobs together may take; with --deep, each step (default: 60)"),
        flag("deep", "also prove steps across nodes, limits, GPUs and fence devices, on NODES or all nodes"),
        valued("user", "NAME", "with --deep: the owner of the test jobs, whose home is tried too (default: the caller)"),
        flag("failover", "with --deep: hand the lead to each controller in turn, while jobs are submitted"),
        valued("report", "FILE", "write the findings, versions and settings into this file, without secrets"),
        flag("nagios", "print one line with performance data, as a check of Nagios or Zabbix"),
        JSON,
    ])
    .details(
        "Checks munge, controllers, clocks, disks, background tasks, names, certificates, versions, nodes, devices, fencing\nand the site's other clusters.",
    );

const WAIT_S: u64 = 60;
/// A cluster that takes longer to list its nodes counts as having no leader.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);

fn run(arguments: &Arguments<'_>) -> u8 {
    if arguments.has("nagios") {
        return as_check(arguments);
    }
    with_findings(arguments, |findings| {
        let as_json = || format!("{:#}\n", serde_json::json!(findings.report()));
        let code = print(&if arguments.json() { as_json() } else { findings.as_text() });
        code.max(u8::from(findings.has_failed()))
    })
}

/// If the cluster could not be examined, the result is unknown.
fn as_check(arguments: &Arguments<'_>) -> u8 {
    let mut result = (3, "MUSTER UNKNOWN: the checks did not run; standard error says why\n".to_owned());
    if arguments.json() {
        told("--nagios excludes --json");
    } else {
        let began = Instant::now();
        with_findings(arguments, |findings| {
            result = findings.as_check(began.elapsed());
            0
        });
    }
    print(&result.1);
    result.0
}

fn with_findings(arguments: &Arguments<'_>, show: impl FnOnce(Findings) -> u8) -> u8 {
    let wait_s = match (arguments.has("no-jobs"), arguments.value("wait").map(str::parse::<u16>)) {
        (false, None) => Some(WAIT_S),
        (true, None) => None,
        (false, Some(Ok(seconds @ 1..))) => Some(seconds.into()),
        (false, Some(_)) => return told(&format!("--wait takes a number from 1 to {}", u16::MAX)),
        (true, Some(_)) => return told("--no-jobs excludes --wait"),
    };
    let deep = match deep::Options::read(arguments) {
        Ok(deep) => deep,
        Err(why) => return told(&why),
    };
    let cannot_write = |why: std::io::Error| told(&format!("--report: cannot write the file: {}", os_error(&why)));
    with_site(|site, reach| {
        // A wrong path should not show only after minutes of tests.
        let create = |path: &str| File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
        let file = match arguments.value("report").map(create).transpose() {
            Ok(file) => file,
            Err(why) => return cannot_write(why),
        };
        let mut facts = Facts::default();
        let mut findings = block_on(examine(site, reach, wait_s.map(Duration::from_secs), deep.as_ref(), &mut facts));
        // The first findings say enough about a cluster that cannot be asked for its list.
        let listed = match site.listed_on_host() {
            Ok(none) if none.is_empty() && !findings.has_failed() => site.listed_in_force(super::REPORTER),
            listed => listed,
        };
        match listed {
            Ok(listed) => {
                let others: Vec<Site> = listed.iter().map(|it| site.of_listed(it)).collect();
                block_on(clusters::check(&mut findings, site, reach, &others));
            }
            Err(why) => findings.add(Check::Clusters, Level::Warning, "this host", &why, Advice::LIST_CLUSTERS),
        }
        let written = match file {
            Some(mut file) => file.write_all(block_on(report::text(site, reach, &findings, &facts)).as_bytes()),
            None => Ok(()),
        };
        let code = show(findings);
        written.map_or_else(cannot_write, |()| code)
    })
}

async fn examine(
    site: &Site,
    reach: &Reach,
    wait: Option<Duration>,
    deep: Option<&deep::Options>,
    facts: &mut Facts,
) -> Findings {
    let mut findings = Findings::new(WARN_DAYS);
    let asked_ms = now_ms();
    let pinged = ping_with_links(site, reach).await;
    if let Some((_, _, Answer::NotAsked(why))) = pinged.first() {
        findings.add(Check::Munge, Level::Failed, "this host", why, Advice::START_MUNGED);
        return findings;
    }
    doctor::check_answers(&mut findings, &pinged, (asked_ms / 1000, now_ms() / 1000));
    let ask = async |body| tokio::time::timeout(ANSWER_WITHIN, reach.client.call(body)).await;
    let asked =
        (ask(request::Body::ListReplicas(ListReplicas {})), ask(request::Body::ListNodes(ListNodes::default())));
    let (replicas, mut list) = match tokio::join!(asked.0, asked.1) {
        (Ok(Ok(reply::Body::Replicas(replicas))), Ok(Ok(reply::Body::Nodes(list)))) => (replicas, list),
        (Ok(Ok(_)), Ok(Err(why))) => {
            let advice = if is_denied(&why) { Advice::RUN_AS_ROOT } else { Advice::ASK_STATUS };
            findings.add(Check::Nodes, Level::Failed, "this host", &why.to_string(), advice);
            return findings;
        }
        // Each refusal has its finding, and says nothing about a leader.
        _ if pinged.iter().all(|(_, _, answer)| matches!(answer, Answer::Refused(_))) => return findings,
        _ => {
            doctor::check_without_leader(&mut findings, "this host", &pinged);
            return findings;
        }
    };
    doctor::check_cluster(&mut findings, &pinged, &replicas, &mut list);
    facts.replicas.clone_from(&replicas);
    facts.nodes.clone_from(&list.nodes);
    let answer = ask(request::Body::ListFences(ListFences::default())).await;
    let fences = match &answer {
        Ok(Ok(reply::Body::Fences(fences))) => Ok(fences),
        Ok(Err(why)) if is_denied(why) => Err(NoFences::Denied),
        _ => Err(NoFences::Silent),
    };
    let lacks_rights = matches!(fences, Err(NoFences::Denied));
    doctor::check_fencing(&mut findings, fences);
    if let Ok(Ok(reply::Body::PowerRules(rules))) = ask(request::Body::ListPowerRules(ListPowerRules {})).await {
        doctor::check_power_rules(&mut findings, &rules);
    }
    let resolved = names::check(&mut findings, site, &list.nodes).await;
    let unreachable = ports::check(&mut findings, &list.nodes, &resolved).await;
    let mut problems = replicas.replicas.iter().flat_map(|replica| &replica.problems);
    if problems.any(|problem| problem.need() == Need::CurrentState) {
        // Such controllers accept no test job.
        return findings;
    }
    let Some(wait) = wait else { return findings };
    if let Some(options) = deep {
        if lacks_rights {
            findings.add(
                Check::Jobs,
                Level::Failed,
                "this host",
                "--deep is for root and SlurmUser",
                Advice::RUN_AS_ROOT,
            );
        } else if let Err(why) = deep::run(&mut findings, site, reach, options, facts, wait).await {
            findings.add(Check::Jobs, Level::Failed, "this host", &format!("--deep has stopped: {why}"), Advice::NONE);
        }
    } else {
        // A test job there would only wait for its time-out.
        list.nodes.retain(|node| node.row.as_ref().is_some_and(|row| !unreachable.contains(&row.name)));
        test_jobs::run(&mut findings, reach, &list.nodes, wait).await;
    }
    findings
}

fn is_denied(error: &CallError) -> bool {
    matches!(error, CallError::Refused(failure) if failure.error == errno::ESLURM_ACCESS_DENIED.code)
}
