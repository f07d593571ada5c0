//! The free amounts of a node over time: running jobs return theirs at their time limits, and planned starts take some.

use crate::sched::amounts::Amounts;

/// Seconds since the epoch.
pub(super) type Time = u32;

/// When a node could serve a job: its position, and the first and last start time.
pub(super) type Span = (u32, Time, Time);

/// No end.
pub(super) const NEVER: Time = Time::MAX;

/// Free amounts from each time on, ascending. The first entry holds now. Empty: nothing is ever free.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Timeline(Vec<(Time, Amounts)>);

impl Timeline {
    /// `free` is free now, and `returns` come back later. Together they are at most `total`.
    pub(super) fn new(free: Amounts, total: Amounts, mut returns: Vec<(Time, Amounts)>) -> Self {
        returns.sort_unstable_by_key(|(at, _)| *at);
        let mut steps = Vec::with_capacity(returns.len() + 1);
        steps.push((0, free));
        let mut sum = free;
        for (at, back) in returns {
            sum = sum.plus(back).min(total);
            match steps.last_mut() {
                Some((last, free)) if *last == at => *free = sum,
                _ => steps.push((at, sum)),
            }
        }
        Self(steps)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What is free now.
    pub(super) fn now(&self) -> Amounts {
        self.0.first().map_or_else(Amounts::default, |(_, free)| *free)
    }

    /// The first time at which `amounts` are free. 0: now; [`NEVER`]: at no time.
    pub(super) fn first_with(&self, amounts: Amounts) -> Time {
        self.0.iter().find(|(_, free)| amounts.fit(*free)).map_or(NEVER, |(at, _)| *at)
    }

    /// What is free all the time from now until `until`.
    pub(super) fn until(&self, until: Time) -> Amounts {
        let within = self.0.iter().skip(1).take_while(|(at, _)| *at < until);
        within.fold(self.now(), |least, (_, free)| least.min(*free))
    }

    /// Takes amounts from `from` until `until`.
    pub(super) fn take(&mut self, from: Time, until: Time, amounts: Amounts) {
        self.change(from, until, |free| free.minus(amounts));
    }

    /// Changes what is free from `from` until `until`.
    pub(super) fn change(&mut self, from: Time, until: Time, change: impl Fn(Amounts) -> Amounts) {
        if from >= until {
            return;
        }
        let first = self.split(from);
        let last = if until == NEVER { self.0.len() } else { self.split(until) };
        for (_, free) in &mut self.0[first..last] {
            *free = change(*free);
        }
    }

    /// The position of the step that begins at `at`. Makes it, if there is none.
    fn split(&mut self, at: Time) -> usize {
        let place = self.0.partition_point(|(from, _)| *from < at);
        let begins = self.0.get(place).is_some_and(|(from, _)| *from == at);
        if !begins && let Some((_, before)) = place.checked_sub(1).and_then(|before| self.0.get(before)).copied() {
            self.0.insert(place, (at, before));
        }
        place
    }

    /// The spans (first, last) of start times at which `amounts` are free for `length` seconds.
    #[inline]
    pub(super) fn starts(&self, amounts: Amounts, length: u32, mut each: impl FnMut(Time, Time)) {
        let mut since = None;
        for (at, free) in &self.0 {
            let fits = amounts.fit(*free);
            match since {
                None if fits => since = Some(*at),
                Some(first) if !fits => {
                    if *at - first >= length {
                        each(first, *at - length);
                    }
                    since = None;
                }
                _ => {}
            }
        }
        if let Some(first) = since {
            each(first, NEVER);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::sched::amounts::tests::cores;

    /// (from, length, cores) of up to five planned starts on a node with 8 cores, 4 of them free now.
    fn line(holds: &[(u32, u32, u32)]) -> Timeline {
        let mut line = Timeline::new(cores(4), cores(8), vec![(20, cores(3)), (10, cores(1))]);
        holds.iter().for_each(|(from, length, count)| line.take(*from, from + length, cores(*count)));
        line
    }

    proptest! {
        /// The same as trying each second.
        #[test]
        fn starts_are_where_the_amounts_are_free_all_the_time(
            holds in prop::collection::vec((0u32..40, 1u32..20, 1u32..5), 0..5),
            asked in 1u32..9,
            length in 1u32..15,
        ) {
            let line = line(&holds);
            let free = |at: u32| {
                let own: u32 = [(0, 4), (10, 1), (20, 3)].iter().filter(|(from, _)| *from <= at).map(|(_, count)| count).sum();
                let held = holds.iter().filter(|(from, length, _)| (*from..from + length).contains(&at));
                held.fold(own, |left, (_, _, count)| left.saturating_sub(*count))
            };
            let mut found = Vec::new();
            line.starts(cores(asked), length, |first, last| found.push(first..=last));
            for at in 0..70 {
                let serves = (at..at + length).all(|second| free(second) >= asked);
                prop_assert_eq!(found.iter().any(|span| span.contains(&at)), serves, "at {}: {:?}", at, line);
            }
            prop_assert_eq!(line.until(length).cores(), (0..length).map(free).min().unwrap());
        }
    }
}
