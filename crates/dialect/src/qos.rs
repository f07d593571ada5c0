//! Flags of a QOS, as sacctmgr takes and prints them.

use std::fmt;

macro_rules! flags {
    ($($variant:ident: $doc:literal,)*) => {
        /// A flag of a QOS.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum QosFlag {
            $(#[doc = $doc] $variant,)*
        }

        impl QosFlag {
            /// All flags, in the order in which sacctmgr prints them.
            pub const ALL: &'static [QosFlag] = &[$(QosFlag::$variant),*];

            /// As sacctmgr prints it.
            #[must_use]
            pub fn text(self) -> &'static str {
                match self { $(QosFlag::$variant => stringify!($variant),)* }
            }
        }
    };
}

flags! {
    DenyOnLimit: "A job that can never run within the limits is refused at submit.",
    EnforceUsageThreshold: "Jobs of associations below `UsageThreshold` do not start.",
    NoReserve: "The backfill scheduler keeps no nodes free for its jobs.",
    PartitionMaxNodes: "Its jobs may have more nodes than `MaxNodes` of the partition.",
    PartitionMinNodes: "Its jobs may have fewer nodes than `MinNodes` of the partition.",
    OverPartQOS: "Its limits come before those of the partition's QOS.",
    PartitionTimeLimit: "Its jobs may run longer than `MaxTime` of the partition.",
    RequiresReservation: "Its jobs need a reservation.",
    NoDecay: "The usage of this QOS does not decay.",
    UsageFactorSafe: "With `safe`, time limits count with the usage factor.",
    Relative: "Its limits of resources are percentages of the site, or of the partition whose QOS it is.",
}

impl QosFlag {
    /// In any case.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.iter().find(|flag| flag.text().eq_ignore_ascii_case(text)).copied()
    }
}

impl fmt::Display for QosFlag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_read_back_in_any_case() {
        for flag in QosFlag::ALL {
            assert_eq!(QosFlag::parse(&flag.text().to_lowercase()), Some(*flag));
        }
        assert_eq!(QosFlag::parse("bogus"), None);
    }
}
