//! `modify job`: comments, the derived exit code and the workload key of jobs that have ended.
//! Those that have not ended take only comments.

use bytes::Bytes;
use muster_dialect::jobid::JobSpec;
use muster_fields::accounts::{Key, Selection};
use muster_fields::records::{Job, RunId, RunSink, Submission, keep_last_runs, keep_newest_of_each_id};
use muster_fields::request::target;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{JobAmendment, ModifyJobs, PastJob, job_amendment::Field};
use muster_proto::wire::ListHistory;

use super::super::parse::conditions::{Known, given_ms, read_selection, time_ms, uids};
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use crate::connect::{block_on, local, now_ms};

const CONDITIONS: &[Known] = &[
    (Key::Clusters, "clusters", 1),
    (Key::End, "endtime", 1),
    (Key::Ids, "jobid", 1),
    (Key::Start, "starttime", 1),
    (Key::Users, "users", 1),
    (Key::Wckeys, "wckeys", 1),
];
/// Jobs in one request: the most that the cluster takes from any user.
const PART_JOBS: usize = 10;

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let conditions = read_selection(&statement.conditions, CONDITIONS, &TESTED, &[])?;
    let amendments: Vec<JobAmendment> = statement.settings.iter().map(amendment).collect::<Result<_, _>>()?;
    if amendments.is_empty() {
        return Err(Stop::nothing_to_set());
    }
    let is_note = |it: &JobAmendment| !matches!(it.field, Some(Field::Wckey(_) | Field::DerivedExit(_)));
    let mut jobs = jobs(session, &conditions)?;
    keep_newest_of_each_id(&mut jobs, Submission::of);
    jobs.retain(|job| job.status().base.is_finished() || amendments.iter().all(is_note));
    if jobs.is_empty() {
        return Err(Stop::told(" Nothing modified"));
    }
    let change = |part: &[Job]| {
        let jobs = part.iter().map(|job| PastJob { sluid: job.row.sluid, uid: job.spec.identity.uid }).collect();
        Change::ModifyJobs(ModifyJobs { jobs, amendments: amendments.clone() })
    };
    let changes: Vec<Change> = jobs.chunks(PART_JOBS).map(change).collect();
    changes.iter().try_for_each(|change| session.plan(vec![change.clone()], "").map(drop))?;
    let line = |job: &Job| format!("  {} submitted at {}\n", job.row.job_id, local(job.row.submit_ms));
    if !session.show(&format!(" Modified jobs...\n{}", jobs.iter().map(line).collect::<String>())) {
        return Err(Stop::quiet(1));
    }
    session.commit_parts(&changes, 1)
}

fn amendment(word: &Word) -> Result<JobAmendment, Stop> {
    let text = word.value().to_owned();
    let invalid = |_| Stop::error(format!("sacctmgr: error: Invalid value for DerivedExitCode ({})", word.value()));
    let field = match word {
        word if word.is("admincomment", 2) => Field::AdminComment(text),
        word if word.is("comment", 2) || word.is("derivedexitstring", 12) => Field::Comment(text),
        word if word.is("derivedexitcode", 12) || word.is("derivedec", 9) => {
            Field::DerivedExit(text.parse().map_err(invalid)?)
        }
        word if word.is("extra", 2) => Field::Extra(text),
        word if word.is("newwckey", 1) => Field::Wckey(text.to_lowercase()),
        word if word.is("systemcomment", 2) => Field::SystemComment(text),
        word if word.is("tres", 4) => return Err(Stop::not_built(&word.text)),
        word => return Err(word.unknown_option()),
    };
    Ok(JobAmendment { field: Some(field) })
}

/// The conditions that [`jobs`] evaluates.
const TESTED: [Key; 6] = [Key::Ids, Key::Users, Key::Start, Key::End, Key::Clusters, Key::Wckeys];

/// Without ids and without a start, those of today, as in sacct.
fn jobs(session: &Session, conditions: &Selection) -> Result<Vec<Job>, Stop> {
    let ids = conditions.of(Key::Ids).join(",");
    let (ids, default_ms) = match conditions.has(Key::Ids) {
        true => {
            let parsed = JobSpec::parse_list(&ids).ok().filter(|ids| !ids.is_empty());
            (parsed.ok_or_else(|| Stop::error(format!("sacctmgr: fatal: Bad job/step specified: {ids}")))?, 0)
        }
        false => (Vec::new(), time_ms("00:00", now_ms())?),
    };
    if ids.iter().any(|id| id.step.is_some()) {
        return Err(Stop::error("sacctmgr: error: a step cannot be modified: give the id of its job"));
    }
    let question = ListHistory {
        targets: ids.iter().map(target).collect(),
        users: uids(conditions)?,
        start_ms: given_ms(conditions, Key::Start)?.unwrap_or(default_ms),
        end_ms: given_ms(conditions, Key::End)?.unwrap_or(0),
        duplicates: true,
        without_steps: true,
        ..ListHistory::default()
    };
    let reach = session.reach()?;
    let pages = block_on(reach.client.read_history(question, &reach.cluster, AllJobs::default()))?;
    let mut jobs = pages.sink.0;
    keep_last_runs(&mut jobs, |job| RunId::of(&job.row));
    jobs.sort_by_key(|job| (job.row.submit_ms, job.row.job_id, job.row.array_task));
    let is_meant = |job: &Job| {
        conditions.takes(Key::Clusters, &reach.cluster) && conditions.takes(Key::Wckeys, &job.spec.policy.wckey)
    };
    Ok(jobs.into_iter().filter(is_meant).collect())
}

#[derive(Default)]
struct AllJobs(Vec<Job>);

impl RunSink for AllJobs {
    fn add(&mut self, job: Job, _: Bytes) {
        self.0.push(job);
    }
}
