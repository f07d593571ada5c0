//! The subject of a mail and the variables of `MailProg`, as Slurm 22.05 has them.

use muster_dialect::exit_code::ExitCode;
use muster_dialect::hook_variables;
use muster_dialect::mail::{BEGIN, END, FAIL, INVALID_DEPEND, MARKS, REQUEUE, STAGE_OUT};
use muster_dialect::printable::printable;
use muster_dialect::state::JobState;
use muster_dialect::time::long;
use muster_dialect::variables::Variable;
use muster_fields::interruption::story;
use muster_model::cluster::Cluster;
use muster_proto::durable::{ArrayMailRow, JobRow, MailFacts, OutboxRow};

use super::mail::Mail;

/// `None`: the job is no longer in memory, so the mail is too old to be useful.
pub(crate) fn compose(cluster: &Cluster, row: &OutboxRow) -> Option<Mail> {
    let (job, facts, config) = (cluster.jobs.get(row.sluid)?, row.facts.as_ref()?, cluster.config()?);
    let mut all = cluster.hook_variables(job);
    all.extend(variables(&job.row, facts));
    all.extend(config.files.files.first().map(|file| ("SLURM_CONF", file.path.clone())));
    let mut subject = subject(&job.row, &job.spec().name, facts);
    if let Some(interruption) = &row.interruption {
        // Slurm's part of the subject stays as programs expect it.
        subject += &format!(". {}", story(interruption));
        all.push(("MUSTER_INTERRUPTION", story(interruption)));
    }
    if !row.warning.is_empty() {
        subject += &format!(". {}", row.warning);
        all.push(("MUSTER_WARNING", row.warning.clone()));
    }
    let qualified = |to: &str| match &config.conf.mail_domain {
        Some(domain) if job.spec().notify.mail_user.is_empty() && !to.contains('@') => format!("{to}@{domain}"),
        _ => to.to_owned(),
    };
    Some(Mail {
        id: row.id,
        to: row.text.split(',').map(qualified).collect::<Vec<_>>().join(","),
        subject,
        variables: all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
    })
}

fn subject(row: &JobRow, name: &str, facts: &MailFacts) -> String {
    let (id, array) = (row.job_id, row.array_job_id);
    let job = match (facts.array, row.array_task) {
        (Some(_), _) => format!("Array Summary Job_id={array}_* ({array})"),
        (None, Some(task)) => format!("Array Task Job_id={array}_{task} ({id})"),
        (None, None) => format!("Job_id={id}"),
    };
    let (time, exit) = (long(facts.seconds), ExitCode::from_wait_status(facts.wait_status.cast_signed()));
    let details = match (facts.event, facts.array) {
        (END | FAIL, Some(summary)) => array_result(summary),
        (INVALID_DEPEND, _) | (_, Some(_)) => String::new(),
        (STAGE_OUT, None) => format!(", StageOut time {time}"),
        (BEGIN, None) => format!(", Queued time {time}"),
        (END | FAIL, None) if exit.signal != 0 => format!(", Run time {time}, {}", state(facts)),
        (END | FAIL, None) => format!(", Run time {time}, {}, ExitCode {}", state(facts), exit.code),
        (_, None) => format!(", Run time {time}"),
    };
    format!("Slurm {job} Name={} {}{details}", printable(name), event(facts))
}

fn array_result(summary: ArrayMailRow) -> String {
    match (summary.min_exit.unwrap_or(0), summary.max_exit) {
        _ if summary.max_signal != 0 => format!(", Mixed, MaxSignal [{}]", summary.max_signal),
        (0, 0) => ", COMPLETED, ExitCode [0-0]".to_owned(),
        (0, max) => format!(", Mixed, ExitCode [0-{max}]"),
        (min, max) => format!(", FAILED, ExitCode [{min}-{max}]"),
    }
}

fn event(facts: &MailFacts) -> String {
    if let Some((percent, _)) = MARKS.iter().find(|(_, event)| *event == facts.event) {
        return format!("Reached {percent}% of time limit");
    }
    let words = match facts.event {
        BEGIN => "Began",
        END => "Ended",
        FAIL => "Failed",
        STAGE_OUT => "Staged Out",
        REQUEUE => "Requeued",
        INVALID_DEPEND => "Invalid dependency",
        muster_dialect::mail::IDLE_GPUS => "Idle GPUs",
        _ => "Reached time limit",
    };
    words.to_owned()
}

fn state(facts: &MailFacts) -> &'static str {
    JobState::from_code(facts.state).unwrap_or(JobState::Pending).long()
}

/// These replace variables of the job that have the same names.
fn variables(row: &JobRow, facts: &MailFacts) -> Vec<Variable> {
    let time = if facts.event == BEGIN { "SLURM_JOB_QUEUED_TIME" } else { "SLURM_JOB_RUN_TIME" };
    let mut all = vec![
        ("SLURM_JOB_MAIL_TYPE", event(facts)),
        ("SLURM_JOB_STATE", state(facts).to_owned()),
        (time, long(facts.seconds)),
    ];
    if facts.array.is_some() {
        all.extend(["SLURM_JOB_ID", "SLURM_JOBID"].map(|name| (name, row.array_job_id.to_string())));
    }
    if matches!(facts.event, END | FAIL) {
        all.extend(hook_variables::exit(facts.wait_status, row.derived_exit));
        let own = ArrayMailRow { max_exit: facts.wait_status >> 8, ..ArrayMailRow::default() };
        let ArrayMailRow { min_exit, max_exit, max_signal, .. } = facts.array.unwrap_or(own);
        all.push(("SLURM_JOB_EXIT_CODE_MAX", max_exit.to_string()));
        all.extend(min_exit.map(|code| ("SLURM_JOB_EXIT_CODE_MIN", code.to_string())));
        all.extend((max_signal != 0).then(|| ("SLURM_JOB_TERM_SIGNAL_MAX", max_signal.to_string())));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_job_adds_no_header() {
        let facts = MailFacts { event: MARKS[1].1, seconds: 51, ..MailFacts::default() };
        assert_eq!(
            subject(&JobRow::default(), "x\nBcc: all", &facts),
            "Slurm Job_id=0 Name=x?Bcc: all Reached 80% of time limit, Run time 00:00:51"
        );
    }
}
