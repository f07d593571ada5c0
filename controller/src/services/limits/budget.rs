//! Request budgets: a token bucket for each user. A request takes one token and a long answer more; tokens are refilled with time.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use super::rate_limits::RateLimits;

/// Tokens are counted in thousandths, so that refills need no fractions.
const MILLI: i64 = 1_000;

/// Whether a user may send a request now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BudgetCheck {
    Allowed,
    /// Not yet: after this time.
    RetryAfter(Duration),
}

#[derive(Clone, Copy, Debug)]
struct Bucket {
    /// Thousandths of a token. Below 0 after an answer that cost more than was left.
    left: i64,
    at: Instant,
}

/// By uid.
#[derive(Debug)]
pub(super) struct Budgets {
    limits: RateLimits,
    buckets: BTreeMap<u32, Bucket>,
}

impl Budgets {
    pub(super) fn new(limits: RateLimits) -> Self {
        Self { limits, buckets: BTreeMap::new() }
    }

    pub(super) fn apply_config(&mut self, limits: RateLimits) {
        if limits != self.limits {
            *self = Self::new(limits);
        }
    }

    pub(super) fn spend(&mut self, uid: u32, now: Instant) -> BudgetCheck {
        let limits = self.limits;
        let bucket = self.bucket(uid, now);
        if bucket.left < MILLI {
            return BudgetCheck::RetryAfter(time_for(&limits, MILLI - bucket.left).max(SHORTEST));
        }
        bucket.left -= MILLI;
        BudgetCheck::Allowed
    }

    /// Charges for the rows of an answer. Returns how long the user is in debt: a watch waits that long.
    pub(super) fn charge_rows(&mut self, uid: u32, rows: usize, now: Instant) -> Duration {
        self.charge(uid, rows.checked_div(self.limits.rows_a_token).unwrap_or(0), now)
    }

    /// Takes tokens, also those that are not there. Returns how long the user is in debt.
    pub(super) fn charge(&mut self, uid: u32, tokens: usize, now: Instant) -> Duration {
        if tokens == 0 {
            return Duration::ZERO;
        }
        let limits = self.limits;
        let full = full(&limits);
        let bucket = self.bucket(uid, now);
        // The debt is one bucket at most, so the longest wait is the time that two buckets take to fill.
        bucket.left =
            bucket.left.saturating_sub(i64::try_from(tokens).unwrap_or(i64::MAX).saturating_mul(MILLI)).max(-full);
        time_for(&limits, -bucket.left)
    }

    /// The bucket of `uid` as it is now.
    fn bucket(&mut self, uid: u32, now: Instant) -> &mut Bucket {
        let (limits, full) = (self.limits, full(&self.limits));
        let key = if self.buckets.contains_key(&uid) || self.has_room(now) { uid } else { OTHERS };
        let bucket = self.buckets.entry(key).or_insert(Bucket { left: full, at: now });
        let (refilled, at) = refill(&limits, *bucket, now);
        bucket.left = refilled.min(full);
        bucket.at = at;
        bucket
    }

    /// Whether another bucket fits. Full buckets are dropped first, because a new bucket is full too.
    fn has_room(&mut self, now: Instant) -> bool {
        if self.buckets.len() >= self.limits.table_size {
            let (limits, full) = (self.limits, full(&self.limits));
            self.buckets.retain(|_, bucket| refill(&limits, *bucket, now).0 < full);
        }
        self.buckets.len() < self.limits.table_size
    }
}

/// The bucket that users share when the table is full. No user has this uid.
const OTHERS: u32 = u32::MAX;
/// Shortest pause that a client is asked for.
const SHORTEST: Duration = Duration::from_millis(20);

fn full(limits: &RateLimits) -> i64 {
    i64::try_from(limits.bucket_size).unwrap_or(i64::MAX / MILLI).saturating_mul(MILLI)
}

/// How long it takes to refill so many thousandths of a token.
fn time_for(limits: &RateLimits, milli: i64) -> Duration {
    Duration::from_millis(u64::try_from(milli).unwrap_or(0) * limits.refill_period_s / limits.refill_rate)
}

/// The content of the bucket at `now`, and the instant up to which refills were counted.
fn refill(limits: &RateLimits, bucket: Bucket, now: Instant) -> (i64, Instant) {
    let ms = now.saturating_duration_since(bucket.at).as_millis();
    let came = ms.saturating_mul(u128::from(limits.refill_rate)) / u128::from(limits.refill_period_s);
    match i64::try_from(came) {
        // Less than a thousandth of a token: counted next time.
        Ok(0) => (bucket.left, bucket.at),
        Ok(came) => (bucket.left.saturating_add(came), now),
        Err(_) => (full(limits), now),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORDS: RateLimits =
        RateLimits { bucket_size: 3, refill_rate: 2, refill_period_s: 1, table_size: 2, rows_a_token: 10 };

    #[test]
    fn a_user_who_spent_all_waits_and_another_does_not() {
        let (mut budgets, start) = (Budgets::new(WORDS), Instant::now());
        for _ in 0..3 {
            assert_eq!(budgets.spend(1, start), BudgetCheck::Allowed);
        }
        let BudgetCheck::RetryAfter(pause) = budgets.spend(1, start) else { panic!("three tokens are three requests") };
        assert_eq!(pause, Duration::from_millis(500));
        assert_eq!(budgets.spend(2, start), BudgetCheck::Allowed);
        assert_eq!(budgets.spend(1, start + pause), BudgetCheck::Allowed);
        assert_ne!(budgets.spend(1, start + pause), BudgetCheck::Allowed);
    }

    #[test]
    fn a_long_answer_costs_more_and_the_debt_is_bounded() {
        let (mut budgets, start) = (Budgets::new(WORDS), Instant::now());
        budgets.charge_rows(1, 20, start);
        assert_eq!(budgets.spend(1, start), BudgetCheck::Allowed);
        assert_ne!(budgets.spend(1, start), BudgetCheck::Allowed);
        budgets.charge_rows(1, usize::MAX, start);
        // Three tokens of debt and one to spend, at two a second.
        assert_eq!(budgets.spend(1, start), BudgetCheck::RetryAfter(Duration::from_secs(2)));
    }

    #[test]
    fn a_full_table_forgets_those_who_spent_nothing_and_else_shares() {
        let (mut budgets, start) = (Budgets::new(WORDS), Instant::now());
        for uid in [1, 2] {
            assert_eq!(budgets.spend(uid, start), BudgetCheck::Allowed);
        }
        // No user's bucket is full yet, so the third user shares one.
        assert_eq!(budgets.spend(3, start), BudgetCheck::Allowed);
        assert!(!budgets.buckets.contains_key(&3) && budgets.buckets.len() <= WORDS.table_size + 1);
        assert_eq!(budgets.spend(4, start + Duration::from_secs(60)), BudgetCheck::Allowed);
        assert!(budgets.buckets.contains_key(&4));
    }
}
