//! Says why a run had no more time before its own time limit: in Slurm's words for the job's output, and in sentences
//! for `muster why`, `seff` and the web page.

use muster_dialect::printable::printable;
use muster_dialect::time::TimeLimit;
use muster_proto::durable::{Attempt, EndCause, SpentBudget, early_end::Cause};

/// The text of Slurm's line `*** REASON: … ***`.
pub fn reason(attempt: &Attempt) -> Option<String> {
    let text = match cause(attempt)? {
        Cause::Budget(budget) => reason_of_budget(budget),
        Cause::EndedReservation(name) => format!("Reservation {name}, which this job was running under, has ended"),
        Cause::ComingReservation(_) => "A reservation begins, for which this run had a shorter time limit".to_owned(),
    };
    Some(printable(&text).into())
}

/// The cause, and what helps. It has no amounts, which `PrivateData` may hide from the reader.
pub(crate) fn sentences(attempt: &Attempt) -> Option<String> {
    let text = match cause(attempt)? {
        Cause::Budget(budget) => sentences_of_budget(budget),
        Cause::EndedReservation(name) => format!(
            "It was ended with its reservation {name}. Submit it without that, or ask an administrator for a longer one."
        ),
        Cause::ComingReservation(_) => {
            "Its run had a shorter time limit because of a reservation, and it could not be requeued. Submit it again."
                .to_owned()
        }
    };
    Some(printable(&text).into())
}

/// What a reservation means for the job's newest run, if that got a shorter time limit.
pub fn shortening(attempt: &Attempt, limit_s: u32) -> Option<String> {
    if attempt.cause() == EndCause::Requeued && matches!(cause(attempt), Some(Cause::ComingReservation(_))) {
        return Some(format!(
            "Run {} has ended for a reservation. The next one gets the full time limit.",
            attempt.number
        ));
    }
    if attempt.shortened_until_ms == 0 || attempt.cause() != EndCause::None {
        return None;
    }
    let [shorter, full] = [limit_s, attempt.asked_limit_s].map(|seconds| TimeLimit::from_field(seconds).short());
    Some(format!(
        "Run {} has a time limit of only {shorter}, because a reservation begins then. \
         At that limit, the job is requeued with its full one of {full}.",
        attempt.number
    ))
}

fn cause(attempt: &Attempt) -> Option<&Cause> {
    attempt.early_end.as_ref()?.cause.as_ref()
}

fn reason_of_budget(budget: &SpentBudget) -> String {
    let or_null = |name: &str| if name.is_empty() { "(null)".to_owned() } else { name.to_owned() };
    let holder = if budget.qos.is_empty() {
        let (user, partition) = (or_null(&budget.user), or_null(&budget.partition));
        format!("association (acc={}/user={user}/part={partition})", budget.account)
    } else {
        format!("QOS {}'s", budget.qos)
    };
    let limit = match budget.resource.as_str() {
        "" if budget.qos.is_empty() => "wall limit".to_owned(),
        "" => "wall limit of".to_owned(),
        resource => format!("max TRES({resource}) minutes of"),
    };
    format!("Job is at or exceeds {holder} group {limit} {} with {}", budget.limit_s / 60, budget.used_s / 60)
}

fn sentences_of_budget(budget: &SpentBudget) -> String {
    let (holder, other) = if !budget.qos.is_empty() {
        (format!("QOS {}", budget.qos), "QOS")
    } else if budget.user.is_empty() {
        (format!("account {}", budget.account), "account")
    } else {
        (format!("user {} in account {}", budget.user, budget.account), "account")
    };
    let minutes = match budget.resource.as_str() {
        "" => "run time (GrpWall)".to_owned(),
        resource => format!("{resource} minutes (GrpTRESMins)"),
    };
    format!(
        "It was ended because {holder} had used up its budget of {minutes}. \
         Ask an administrator for more, or submit it with another {other}."
    )
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::EarlyEnd;

    use super::*;

    fn spent(qos: &str, user: &str, resource: &str) -> Attempt {
        let budget = SpentBudget {
            qos: qos.to_owned(),
            account: "lab".to_owned(),
            user: user.to_owned(),
            resource: resource.to_owned(),
            limit_s: 6_000,
            used_s: 11_490,
            ..SpentBudget::default()
        };
        Attempt { early_end: Some(Box::new(EarlyEnd { cause: Some(Cause::Budget(budget)) })), ..Attempt::default() }
    }

    #[test]
    fn the_reason_is_that_of_slurm() {
        let cases = [
            (spent("", "alice", "mem"), "association (acc=lab/user=alice/part=(null)) group max TRES(mem) minutes of"),
            (spent("", "", ""), "association (acc=lab/user=(null)/part=(null)) group wall limit"),
            (spent("q1", "", "cpu"), "QOS q1's group max TRES(cpu) minutes of"),
            (spent("q1", "", ""), "QOS q1's group wall limit of"),
        ];
        for (attempt, limit) in cases {
            assert_eq!(reason(&attempt), Some(format!("Job is at or exceeds {limit} 100 with 191")));
        }
    }

    #[test]
    fn the_sentences_name_the_budget_and_what_helps() {
        assert_eq!(
            sentences(&spent("", "", "gres/gpu")).unwrap(),
            "It was ended because account lab had used up its budget of gres/gpu minutes (GrpTRESMins). \
             Ask an administrator for more, or submit it with another account."
        );
    }
}
