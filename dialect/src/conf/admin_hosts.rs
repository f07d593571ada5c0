//! `SlurmctldParameters=muster_admin_hosts`.

use super::diagnostics::Findings;
use super::globals::Globals;
use crate::hostlist;

const WORD: &str = "muster_admin_hosts";

/// Only a warning, because controllers of an older release accept the same files.
pub(super) fn check(globals: &Globals, findings: &mut Findings) {
    let words = globals.words("SlurmctldParameters");
    for list in words.get(WORD).into_iter().flat_map(|lists| lists.split('+')) {
        if hostlist::parse(list).is_err() {
            let why = format!("SlurmctldParameters: \"{list}\" of {WORD} is no host list, and names no admin host");
            findings.warn(globals.fields.place("SlurmctldParameters"), why);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::conf::{Stored, parse};

    #[test]
    fn a_list_that_is_not_valid_is_named() {
        let warnings = |lists: &str| {
            let text = format!(
                "ClusterName=c\nSlurmctldHost=h\nNodeName=n1\nSlurmctldParameters=muster_admin_hosts={lists}\n"
            );
            let found = parse(&Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf").diagnostics;
            found.iter().filter(|it| it.to_string().contains("names no admin host")).count()
        };
        assert_eq!(["a+login[1-2]", "all", "a+login[2-x]"].map(warnings), [0, 0, 1]);
    }
}
