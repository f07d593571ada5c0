//! sprio's lines: the factors of a job's priority, or their weights.

use muster_proto::wire::{PriorityFactor, PriorityInfo, PriorityWeights};

use crate::field::{Columns, Field, Record};
use crate::value::{Value, made, number, text};

/// Digits of a factor after the point.
const DIGITS: usize = 7;

/// A line of sprio.
#[derive(Debug, Clone)]
pub enum Priority {
    /// A job in one of its partitions.
    Job(PriorityInfo),
    /// `-w`
    Weights(PriorityWeights),
}

/// Where a field gets its value for a job, and for the line of weights; `None`: it is empty there.
#[derive(Clone, Copy)]
pub struct PriorityField {
    job: fn(&PriorityInfo) -> Value<'_>,
    weight: Option<fn(&PriorityWeights) -> Value<'_>>,
}

impl Record for Priority {
    type Take = PriorityField;

    fn value(&self, take: PriorityField) -> Value<'_> {
        match self {
            Self::Job(job) => (take.job)(job),
            Self::Weights(weights) => take.weight.map_or(Value::Absent, |weight| weight(weights)),
        }
    }
}

type OfJob = fn(&PriorityInfo) -> Value<'_>;
type OfWeights = fn(&PriorityWeights) -> Value<'_>;

const fn of_job(letter: char, name: &'static str, header: &'static str, job: OfJob) -> Field<Priority> {
    Field::new(Some(letter), name, header, PriorityField { job, weight: None }).or("")
}

const fn both(
    letter: char,
    name: &'static str,
    header: &'static str,
    job: OfJob,
    weight: OfWeights,
) -> Field<Priority> {
    Field::new(Some(letter), name, header, PriorityField { job, weight: Some(weight) }).or("")
}

/// sprio's columns.
pub const PRIORITIES: Columns<Priority> = Columns { fields: FIELDS, aliases: &[], all: "" };

const FIELDS: &[Field<Priority>] = &[
    both('a', "AgeNormalized", "AGE", |j| normalized(j.age.as_ref()), |w| number(w.age)),
    both('A', "AgeWeighted", "AGE", |j| weighted(j.age.as_ref()), |w| number(w.age)),
    both('b', "AssocNormalized", "ASSOC", |j| normalized(j.association.as_ref()), |w| number(w.association)),
    both('B', "AssocWeighted", "ASSOC", |j| weighted(j.association.as_ref()), |w| number(w.association)),
    // Only jobs of a federation have one.
    of_job('c', "Cluster", "CLUSTER", |_| Value::Text("(null)".into())),
    both('f', "FairShareNormalized", "FAIRSHARE", |j| normalized(j.fair_share.as_ref()), |w| number(w.fair_share)),
    both('F', "FairShareWeighted", "FAIRSHARE", |j| weighted(j.fair_share.as_ref()), |w| number(w.fair_share)),
    both('i', "JobID", "JOBID", |j| number(j.job_id), |_| Value::Text("Weights".into())),
    both('j', "JobSizeNormalized", "JOBSIZE", |j| normalized(j.job_size.as_ref()), |w| number(w.job_size)),
    both('J', "JobSizeWeighted", "JOBSIZE", |j| weighted(j.job_size.as_ref()), |w| number(w.job_size)),
    of_job('n', "QOSName", "QOSNAME", |j| text(&j.qos_name)),
    of_job('N', "Nice", "NICE", |j| number(j.nice)),
    of_job('o', "Account", "ACCOUNT", |j| text(&j.account)),
    both('p', "PartitionNormalized", "PARTITION", |j| normalized(j.partition_factor.as_ref()), |w| number(w.partition)),
    both('P', "PartitionWeighted", "PARTITION", |j| weighted(j.partition_factor.as_ref()), |w| number(w.partition)),
    both('q', "QOSNormalized", "QOS", |j| normalized(j.qos.as_ref()), |w| number(w.qos)),
    both('Q', "QOSWeighted", "QOS", |j| weighted(j.qos.as_ref()), |w| number(w.qos)),
    of_job('r', "Partition", "PARTITION", |j| text(&j.partition)),
    both('S', "SiteWeighted", "SITE", |j| number(j.site), |_| Value::Number(1)),
    of_job('t', "TRESNormalized", "TRES", |j| made(tres(&j.tres, |factor| format!("{:.2}", share(factor.value))))),
    both(
        'T',
        "TRESWeighted",
        "TRES",
        |j| made(tres(&j.tres, |factor| factor.weighted.to_string())),
        |w| Value::Text(if w.tres.is_empty() { "(null)" } else { &w.tres }.into()),
    ),
    of_job('u', "User", "USER", |j| text(&j.user_name)),
    of_job('y', "PriorityNormalized", "PRIORITY", |j| Value::Share(j.priority)),
    of_job('Y', "Priority", "PRIORITY", |j| number(j.priority)),
];

fn normalized(factor: Option<&PriorityFactor>) -> Value<'static> {
    Value::Fraction(factor.map_or(0, |factor| factor.value), DIGITS)
}

fn weighted(factor: Option<&PriorityFactor>) -> Value<'static> {
    number(factor.map_or(0, |factor| factor.weighted))
}

/// `cpu=100,mem=10`
fn tres(factors: &[PriorityFactor], amount: impl Fn(&PriorityFactor) -> String) -> String {
    factors.iter().map(|factor| format!("{}={}", factor.tres, amount(factor))).collect::<Vec<_>>().join(",")
}

/// From units of 2^-32.
fn share(value: u64) -> f64 {
    value as f64 / (1_u64 << 32) as f64
}
