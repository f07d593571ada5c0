//! The values of `--mpi` and `MpiDefault`.

/// The interface by which the tasks of an MPI program find each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MpiType {
    None,
    /// PMI-1 and PMI-2.
    Pmi2,
    Pmix,
}

impl MpiType {
    pub const ALL: [Self; 3] = [Self::None, Self::Pmi2, Self::Pmix];

    /// `pmix_v3` and the like mean `pmix`: its server also serves clients of other versions. `openmpi` is an old name
    /// of `none`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        match text.strip_prefix("mpi/").unwrap_or(&text) {
            "" | "none" | "openmpi" => Some(Self::None),
            "pmi2" => Some(Self::Pmi2),
            "pmix" => Some(Self::Pmix),
            other => other.strip_prefix("pmix_v")?.parse::<u8>().ok().map(|_| Self::Pmix),
        }
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Pmi2 => "pmi2",
            Self::Pmix => "pmix",
        }
    }
}
