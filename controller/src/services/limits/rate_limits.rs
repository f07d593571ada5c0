//! Rate limits of requests: the `rl_*` words of `SlurmctldParameters`.

use muster_dialect::conf::{Config, parameters};

/// How much one user may request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RateLimits {
    /// Tokens that a bucket holds.
    pub(super) bucket_size: u64,
    /// Tokens that are refilled every `refill_period_s`.
    pub(super) refill_rate: u64,
    pub(super) refill_period_s: u64,
    /// Number of users that have their own bucket.
    pub(super) table_size: usize,
    /// So many rows of an answer cost one more token. 0: rows cost nothing.
    pub(super) rows_a_token: usize,
}

/// Without `rl_enable`: normal use never reaches these limits, and a single user cannot overload a controller. A listing of
/// 100,000 jobs costs a thousand tokens.
const GENEROUS: RateLimits =
    RateLimits { bucket_size: 10_000, refill_rate: 1_000, refill_period_s: 1, table_size: 8_192, rows_a_token: 100 };
/// Upper limit of `rl_table_size`.
const TABLE_SIZE_MAX: u64 = 100_000;

impl RateLimits {
    pub(crate) fn of(config: &Config) -> Self {
        if !config.has_word(&parameters::RL_ENABLE) {
            return GENEROUS;
        }
        let number = |word| config.word_number::<u64>(word).expect("the word has a default");
        Self {
            bucket_size: number(&parameters::RL_BUCKET_SIZE),
            refill_rate: number(&parameters::RL_REFILL_RATE),
            refill_period_s: number(&parameters::RL_REFILL_PERIOD),
            table_size: number(&parameters::RL_TABLE_SIZE).min(TABLE_SIZE_MAX) as usize,
            rows_a_token: 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    fn of(parameters: &str) -> RateLimits {
        let text = format!(
            "ClusterName=c\nSlurmctldHost=a\nAuthType=auth/none\nSlurmctldParameters={parameters}\nNodeName=n1\n\
             PartitionName=p Nodes=ALL\n"
        );
        let parsed = parse(&Stored(&[("slurm.conf".to_owned(), text)]), "slurm.conf");
        RateLimits::of(&parsed.config.expect("a configuration"))
    }

    #[test]
    fn limits_are_generous_unless_the_configuration_sets_others() {
        assert_eq!(of("enable_configless"), GENEROUS);
        assert_eq!(of("rl_bucket_size=5"), GENEROUS, "as in Slurm: no effect without rl_enable");
        let slurms =
            RateLimits { bucket_size: 30, refill_rate: 2, refill_period_s: 1, table_size: 8_192, rows_a_token: 0 };
        assert_eq!(of("rl_enable"), slurms);
        let asked = of("rl_enable,rl_bucket_size=7,rl_refill_rate=3,rl_refill_period=2,rl_table_size=9");
        assert_eq!(
            asked,
            RateLimits { bucket_size: 7, refill_rate: 3, refill_period_s: 2, table_size: 9, rows_a_token: 0 }
        );
    }
}
