//! The longest of the recent durations.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// A duration counts for at least one period, and for at most two.
const PERIOD: Duration = Duration::from_secs(4);

/// Several threads may use it.
#[derive(Debug, Default)]
pub(crate) struct Peak(Mutex<Periods>);

#[derive(Debug, Default)]
struct Periods {
    began: Option<Instant>,
    present: Duration,
    previous: Duration,
}

impl Peak {
    pub(crate) fn note(&self, took: Duration) {
        let mut periods = self.periods();
        periods.present = periods.present.max(took);
    }

    pub(crate) fn get(&self) -> Duration {
        let periods = self.periods();
        periods.present.max(periods.previous)
    }

    fn periods(&self) -> MutexGuard<'_, Periods> {
        let (mut periods, now) = (self.0.lock().unwrap_or_else(PoisonError::into_inner), Instant::now());
        match periods.began {
            Some(began) if now < began + PERIOD => {}
            Some(began) if now < began + PERIOD * 2 => {
                *periods = Periods { began: Some(began + PERIOD), present: Duration::ZERO, previous: periods.present };
            }
            _ => *periods = Periods { began: Some(now), ..Periods::default() },
        }
        periods
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_longest_duration_counts_until_two_periods_have_passed() {
        let (peak, ms) = (Peak::default(), Duration::from_millis);
        peak.note(ms(70));
        peak.note(ms(20));
        tokio::time::sleep(PERIOD).await;
        peak.note(ms(30));
        assert_eq!(peak.get(), ms(70));
        tokio::time::sleep(PERIOD).await;
        assert_eq!(peak.get(), ms(30));
        tokio::time::sleep(PERIOD).await;
        assert_eq!(peak.get(), ms(0));
    }
}
