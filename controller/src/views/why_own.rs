//! `muster why`: what keeps a job from starting although resources may be free, with the value that matters.

use muster_dialect::state::Reason;
use muster_dialect::time::long;
use muster_fields::own::Mentions;
use muster_model::cluster::Job;
use muster_model::config::Partition;
use muster_model::policy::Denial;
use muster_proto::durable::{HoldKind, dependency_term::Kind};

use super::dependency;
use crate::context::ReplicaContext;

/// `id` names the job in commands. `holder` is the name of the user who has held it.
pub(super) fn own_cause(
    member: &ReplicaContext,
    denial: Denial,
    job: &Job,
    id: &str,
    holder: Option<&str>,
    mentions: &mut Mentions,
) -> String {
    let mut terms = || {
        let text = dependency::open_text(member, job).unwrap_or_else(|| dependency::text(job));
        let all = job.spec().dependency.iter().flat_map(|dependency| &dependency.terms);
        for term in all.filter(|term| term.kind() != Kind::Singleton) {
            mentions.job(term.job_id.to_string());
        }
        text
    };
    match denial {
        Denial::Held => hold_text(job, id, holder),
        Denial::Dependency if job.spec().dependency.is_some() => format!("It waits for other jobs: {}.", terms()),
        Denial::DependencyNever if job.spec().dependency.is_some() => format!(
            "Its dependency can never be satisfied: {}. Cancel it, or remove the dependency with \
             \"scontrol update JobId={id} Dependency=\".",
            terms()
        ),
        Denial::BeginTime => "Its begin time has not come.".to_owned(),
        _ => format!("It has to wait, because {denial}."),
    }
}

fn hold_text(job: &Job, id: &str, holder: Option<&str>) -> String {
    if !job.is_held() {
        return "Another component of its heterogeneous job is held, or has not ended its last run.".to_owned();
    }
    let who = if job.row.hold() == HoldKind::User { &job.spec().identity.user_name } else { "An administrator" };
    let how = match (job.row.reason_detail.as_str(), holder) {
        (_, Some(holder)) => format!(" by {holder}"),
        ("", None) if job.spec().policy.hold && job.reason() == Reason::JobHeldUser => {
            ", because it was submitted with --hold".to_owned()
        }
        ("", None) => String::new(),
        (detail, None) => format!(" ({detail})"),
    };
    format!("It is held{how}. {who} can let it start with \"scontrol release {id}\".")
}

/// `rules` is absent if the partition is gone, or the caller may not see it.
pub(super) fn partition_text(name: &str, denial: Denial, rules: Option<&Partition>) -> String {
    let limit = rules.and_then(|rules| match denial {
        Denial::TimeLimit => Some(long(rules.max_time_s?.into())),
        Denial::NodeCount => {
            let least = rules.min_nodes.max(1);
            let most = rules.max_nodes.unwrap_or(u32::MAX).min(rules.nodes.len() as u32);
            Some(if most < least { "no job with its present nodes".to_owned() } else { format!("{least} to {most}") })
        }
        Denial::Memory if rules.max_mem_per_node_mib != 0 => Some(format!("{}M", rules.max_mem_per_node_mib)),
        _ => None,
    });
    let limit = limit.map_or_else(String::new, |limit| format!(" (it allows {limit})"));
    format!("Partition {name} does not admit it: {denial}{limit}.")
}
