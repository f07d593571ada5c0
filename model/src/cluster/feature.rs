//! Every behaviour that a feature level turns on.
//!
//! Old and new controllers apply the same log during an upgrade, and must write the same rows. So each change in what apply
//! writes has a row here, and stays off until the cluster has its level. A row lives for one release: the first change after
//! a release raises `FEATURE_LEVEL_MIN`, and deletes the rows up to it with their old branches.

/// Makes the enum from rows of name, level and one sentence.
macro_rules! features {
    ($($name:ident = $level:literal, $sentence:literal;)*) => {
        /// A behaviour that a cluster has from some feature level on.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Feature {
            $(#[doc = $sentence] $name,)*
        }

        impl Feature {
            /// All features, in the order of their levels.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The first level that has it.
            pub const fn level(self) -> u32 {
                match self {
                    $(Self::$name => $level,)*
                }
            }

            /// One sentence that says what it does.
            pub const fn sentence(self) -> &'static str {
                match self {
                    $(Self::$name => $sentence,)*
                }
            }
        }
    };
}

features! {
    LicensesUntilReleased = 15, "A run that has ended keeps its licenses until no process of it is left.";
    EveryFailedEpilog = 15, "Every failed epilog drains its node.";
    SizesOfRuns = 15, "A run keeps each of its sizes, the times of its suspensions, and the account that it had before a requeue.";
    ForeignAccounts = 15, "Without enforcement, a job that names an account which its user lacks gets the user's default account.";
    UnjoinedNodesStayOn = 15, "No node is switched off that has neither registered nor been switched on by Muster.";
    ImportsWithoutAccounting = 15, "A cluster without accounting takes the next job id and the stage of a move from an import.";
    WarnedRunsKeepLimit = 15, "A shortened run that has had its signal keeps its time limit.";
    RestoreGivesNothingBack = 15, "A restore voids the older join tokens, and holds the entries of crontabs.";
    SameDefaults = 15, "All clusters have the same defaults for `ScronParameters`, `ProctrackType`, `suspend_grace_time` and `muster_admin_hosts`.";
    RanksOfEveryStep = 15, "The ranks of a step follow the topology even if its request does not ask for that.";
    Repairs = 15, "A controller with a damaged or reverted store replaces it, and the audit records the health of controllers.";
    FenceProbes = 15, "Fence devices are asked for their state each day, and a fence operation keeps the error of its agents.";
    ChoiceOfDevices = 15, "The types of a GRES are taken in the order of `Gres=`, a device comes from the socket with the most free cores, and `LL_SHARED_GRES` spreads the parts of GPUs.";
    ReservationAtEndOfJob = 15, "A reservation can begin in the second in which a job's time limit ends.";
    UpdatesOfGpus = 15, "`scontrol update` changes `TresPerJob` and `TresPerTask` of a waiting job. Its owner can only lower them.";
    OutdatedPlans = 15, "Apply checks `--constraint`, `OVERLAP` and the nodes of a preemption, and an outdated plan gives an `--immediate` job a second try.";
    WholeNodeCounts = 15, "A reservation for more nodes than its partition has is refused.";
}

impl Feature {
    /// Whether a cluster or a program of this level has it.
    pub const fn is_in(self, level: u32) -> bool {
        level >= self.level()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/feature-levels.md");
    const TABLE_HEAD: &str = "| level | from this level on |\n|---|---|\n";

    #[test]
    fn the_rows_are_in_the_order_of_their_levels() {
        assert!(Feature::ALL.is_sorted_by_key(|feature| feature.level()));
    }

    #[test]
    #[allow(clippy::disallowed_methods, reason = "this test reads and renews a page of the manual")]
    fn the_reference_lists_every_feature() {
        let page = std::fs::read_to_string(PAGE).unwrap();
        let (introduction, _) = page.split_once(TABLE_HEAD).unwrap();
        let mut expected = format!("{introduction}{TABLE_HEAD}");
        for feature in Feature::ALL {
            expected += &format!("| {} | {} |\n", feature.level(), feature.sentence());
        }
        muster_golden::expect_file(PAGE, &expected);
    }
}
