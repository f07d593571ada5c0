//! A [`RunFilter`] as a part of the request, so that the controller sends only the runs that are listed.

use std::ops::RangeInclusive;

use muster_dialect::hostlist;
use muster_dialect::state::{JobState, JobStatus, StateFilter};
use muster_proto::wire::{NumberRange, RunConditions};

use super::filter::JobFilter;
use super::history_filter::{RunFilter, RunState};

impl RunFilter {
    /// The filter that a controller applies. A list that it cannot read excludes nothing, and is left to the command.
    pub fn of(conditions: RunConditions) -> Self {
        let states: Option<Vec<RunState>> = conditions.states.iter().map(|word| RunState::parse(word)).collect();
        let of_job = JobFilter {
            qos: conditions.qos,
            reservations: conditions.reservations,
            nodes: hostlist::parse(&conditions.nodes).unwrap_or_default().into_iter().collect(),
            ..JobFilter::default()
        };
        Self {
            of_job,
            states: states.unwrap_or_default(),
            groups: conditions.groups,
            associations: conditions.associations,
            wckeys: conditions.wckeys,
            constraints: conditions.constraints,
            reasons: conditions.reasons,
            flags: conditions.flags,
            reservation_ids: conditions.reservation_ids,
            exit_statuses: conditions.exit_statuses,
            nodes: conditions.node_count.map(|range| range.min..=range.max),
            cpus: conditions.cpu_count.map(|range| range.min..=range.max),
            time_limits_s: conditions.time_limit_s.map(|range| range.min..=range.max),
        }
    }

    /// `None`: it takes every run.
    pub(super) fn conditions(&self) -> Option<Box<RunConditions>> {
        let conditions = RunConditions {
            states: self.states.iter().map(|state| state_word(*state).to_owned()).collect(),
            nodes: hostlist::fold_sorted(&Vec::from_iter(&self.of_job.nodes)),
            qos: self.of_job.qos.clone(),
            reservations: self.of_job.reservations.clone(),
            reservation_ids: self.reservation_ids.clone(),
            groups: self.groups.clone(),
            associations: self.associations.clone(),
            wckeys: self.wckeys.clone(),
            constraints: self.constraints.clone(),
            reasons: self.reasons.clone(),
            flags: self.flags.clone(),
            exit_statuses: self.exit_statuses.clone(),
            node_count: number_range(&self.nodes),
            cpu_count: number_range(&self.cpus),
            time_limit_s: number_range(&self.time_limits_s),
        };
        if conditions == RunConditions::default() { None } else { Some(Box::new(conditions)) }
    }
}

fn state_word(state: RunState) -> &'static str {
    match state {
        RunState::Requeued => "REQUEUED",
        RunState::Of(StateFilter::Base(base)) => base.long(),
        RunState::Of(StateFilter::Flag(flag)) => JobStatus::new(JobState::Pending, flag).long(),
        RunState::Of(StateFilter::All) => "ALL",
    }
}

fn number_range(range: &Option<RangeInclusive<u32>>) -> Option<NumberRange> {
    match range.clone()?.into_inner() {
        (0, u32::MAX) => None,
        (min, max) => Some(NumberRange { min, max }),
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::state::SQUEUE_STATES;

    use super::*;

    #[test]
    fn a_controller_reads_each_condition_as_it_was_written() {
        let texts = |text: &str| vec![text.to_owned()];
        let conditions = RunConditions {
            states: SQUEUE_STATES.split(',').chain(["ALL"]).map(str::to_owned).collect(),
            nodes: "gpu07,n[1-3]".to_owned(),
            qos: texts("high"),
            reservations: texts("course"),
            reservation_ids: vec![1],
            groups: vec![2],
            associations: vec![3],
            wckeys: texts("key"),
            constraints: texts("fast"),
            reasons: texts("none"),
            flags: texts("SchedMain"),
            exit_statuses: vec![256],
            node_count: Some(NumberRange { min: 0, max: 0 }),
            cpu_count: Some(NumberRange { min: 2, max: 8 }),
            time_limit_s: Some(NumberRange { min: 60, max: u32::MAX }),
        };
        assert_eq!(RunFilter::of(conditions.clone()).conditions(), Some(Box::new(conditions)));
    }

    #[test]
    fn a_list_with_an_unknown_word_excludes_nothing() {
        let states = vec!["FAILED".to_owned(), "OF_A_LATER_RELEASE".to_owned()];
        let conditions = RunConditions { states, nodes: "n[".to_owned(), ..RunConditions::default() };
        assert_eq!(RunFilter::of(conditions).conditions(), None);
    }
}
