//! `muster why JOBID`: why a job waits or has failed, when it should start, and what would let it start now.

use muster_channel::CallError;
use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_dialect::printable::printable;
use muster_fields::own::{Why, explain, with_local_times};
use muster_fields::request::target;
use muster_proto::durable::JobTarget;
use muster_proto::wire::{JobWhy, WhyJob, reply, request};
use serde_json::json;

use super::clusters::{self, CLUSTERS};
use super::command_line::{Arguments, JSON, Subcommand};
use super::{REPORTER, print, told};
use crate::connect::{Reach, Refusal, local, unexpected, user_name};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("why", run)
    .about("JOBID", "explain why a job waits or has failed, and what would let it start now")
    .options(&[CLUSTERS, JSON])];

fn run(arguments: &Arguments<'_>) -> u8 {
    let word = arguments.operand();
    let Ok(id) = JobSpec::parse(word) else { return told(&format!("Invalid job id specified: {word}")) };
    let job = target(&id);
    clusters::for_each(arguments, Some(&job), async |reach| show(reach, &job, arguments).await)
}

async fn show(reach: &Reach, job: &JobTarget, arguments: &Arguments<'_>) -> u8 {
    let mut why = match ask(reach, job).await {
        Ok(why) => why,
        Err(refusal) => return refusal.report(REPORTER, &format!("{}: {}", arguments.operand(), refusal.text)),
    };
    if clusters::wanted(arguments).is_some() {
        for sentence in why.causes.iter_mut().chain(&mut why.remedies) {
            *sentence = clusters::with_cluster_in_commands(sentence, &reach.cluster);
        }
    }
    print(&if arguments.json() { clusters::document(json!(Why::from(why)), reach) } else { as_text(&why, job) })
}

/// The queue knows why a job waits, and its records say how it has ended.
async fn ask(reach: &Reach, target: &JobTarget) -> Result<JobWhy, Refusal> {
    let of_queue = match reach.client.call(request::Body::WhyJob(WhyJob { target: Some(target.clone()) })).await {
        Ok(reply::Body::JobWhy(why)) => Ok(why),
        Ok(_) => return Err(Refusal::of(&unexpected(), "")),
        Err(CallError::Refused(failure)) if failure.error == errno::ESLURM_INVALID_JOB_ID.code => {
            Err(Refusal::of(&CallError::Refused(failure), ""))
        }
        Err(error) => return Err(Refusal::of(&error, "")),
    };
    let why = match reach.client.job_records(target, &reach.cluster).await? {
        Some(records) => explain(of_queue.ok(), &records, records.canceller().map(user_name).as_deref()),
        None => of_queue?,
    };
    Ok(with_local_times(why, local))
}

fn as_text(why: &JobWhy, asked: &JobTarget) -> String {
    // Users know a task by its index, and not by its own job id.
    let id = asked.array_task.map_or_else(|| why.job_id.to_string(), |task| format!("{}_{task}", asked.job_id));
    let mut lines = vec![format!("Job {id} is {}.", why.state)];
    lines.extend(why.causes.iter().cloned());
    match why.ahead {
        0 => {}
        1 => lines.push("1 job is before it in the queue.".to_owned()),
        jobs => lines.push(format!("{jobs} jobs are before it in the queue.")),
    }
    let start = local(why.start_ms);
    match why.planned {
        _ if why.start_ms == 0 => {}
        true => {
            lines.push(format!("It starts at {start} at the latest, if all running jobs use their whole time limits."))
        }
        false => lines.push(format!("It can start at {start} at the earliest.")),
    }
    if !why.remedies.is_empty() {
        lines.push("It would start now with".to_owned());
        lines.extend(why.remedies.iter().map(|remedy| format!("  {remedy}")));
    }
    lines.iter().map(|line| printable(line).into_owned() + "\n").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_reads_as_sentences() {
        let why = JobWhy {
            job_id: 12,
            state: "PENDING".to_owned(),
            causes: vec!["Account pa may have 2 jobs.".to_owned()],
            ahead: 3,
            remedies: vec!["partition debug: scontrol update JobId=12 Partition=debug".to_owned()],
            ..JobWhy::default()
        };
        let text = "Job 12 is PENDING.\nAccount pa may have 2 jobs.\n3 jobs are before it in the queue.\n\
            It would start now with\n  partition debug: scontrol update JobId=12 Partition=debug\n";
        assert_eq!(as_text(&why, &JobTarget::default()), text);
        assert_eq!(json!(Why::from(why))["start_ms"], serde_json::Value::Null);
    }
}
