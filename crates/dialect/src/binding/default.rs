//! `CpuBind` of a node or a partition: the binding of steps that name none.

use std::fmt;

const VERBOSE: u32 = 1;
/// The number in JSON, the word of `--cpu-bind`, and the flag in JSON.
const KINDS: [(u32, &str, &str); 6] = [
    (VERBOSE, "verbose", "VERBOSE"),
    (2, "threads", "CPU_BIND_TO_THREADS"),
    (4, "cores", "CPU_BIND_TO_CORES"),
    (8, "sockets", "CPU_BIND_TO_SOCKETS"),
    (16, "ldoms", "CPU_BIND_TO_LDOMS"),
    (32, "none", "CPU_BIND_NONE"),
];

/// Holds the number that Slurm's JSON has; 0: `off`. It is displayed as a value of `--cpu-bind`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DefaultBind(pub u32);

impl DefaultBind {
    /// Reads words such as `verbose,core`, or the flags of JSON.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut sum = 0;
        for word in text.split_terminator(',').filter(|word| !word.eq_ignore_ascii_case("off")) {
            let is = |name: &str| name.eq_ignore_ascii_case(word);
            sum |= KINDS.iter().find(|(_, name, flag)| is(name) || is(name.trim_end_matches('s')) || is(flag))?.0;
        }
        Self::from_number(sum)
    }

    /// Returns `None` for an unknown type, and for several types.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        KINDS.iter().any(|(kind, ..)| (kind | VERBOSE) == (number | VERBOSE)).then_some(Self(number))
    }

    #[must_use]
    pub fn is_set(self) -> bool {
        self.0 != 0
    }

    /// The value for slurm.conf, which takes only the type, in the singular.
    #[must_use]
    pub fn in_file(self) -> String {
        Self(self.0 & !VERBOSE).to_string().trim_end_matches('s').to_owned()
    }

    /// The flags of JSON, with commas.
    #[must_use]
    pub fn flags(self) -> String {
        let flags: Vec<&str> = KINDS.iter().rev().filter(|kind| self.0 & kind.0 != 0).map(|kind| kind.2).collect();
        flags.join(",")
    }
}

impl fmt::Display for DefaultBind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<&str> = KINDS.iter().filter(|kind| self.0 & kind.0 != 0).map(|kind| kind.1).collect();
        out.write_str(&words.join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_default_binding_has_one_type_at_most() {
        let bind = DefaultBind::parse("CORE,verbose").unwrap();
        assert_eq!(format!("{} {bind} {}", bind.0, bind.flags()), "5 verbose,cores CPU_BIND_TO_CORES,VERBOSE");
        assert_eq!(["off", "core,socket", "board"].map(DefaultBind::parse), [Some(DefaultBind(0)), None, None]);
    }
}
