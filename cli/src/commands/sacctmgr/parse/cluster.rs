//! The words of `modify cluster`, and the names of clusters in other commands.

use muster_fields::accounts::Key;
use muster_proto::durable::{AssociationSettings, LimitKind};

use super::super::stop::Stop;
use super::conditions::Known;
use super::settings;
use super::word::Word;

pub(in super::super) const CONDITIONS: &[Known] = &[(Key::Names, "names", 1), (Key::Names, "clusters", 2)];
/// Slurm has no such limits of the whole cluster.
const REFUSED: [(LimitKind, &str); 3] = [
    (LimitKind::GrpTresMins, "GrpTRESMins"),
    (LimitKind::GrpTresRunMins, "GrpTRESRunMins"),
    (LimitKind::GrpWall, "GrpWall"),
];

/// The words after `set`.
pub(in super::super) fn modify(words: &[Word]) -> Result<AssociationSettings, Stop> {
    let mut settings = AssociationSettings::default();
    for word in words {
        if ["classification", "features", "federation", "fedstate"].iter().any(|name| word.is(name, 2)) {
            return Err(Stop::error(format!("sacctmgr: error: {}: not supported by this version", word.text)));
        }
        if !settings::read(word, &mut settings)? {
            return Err(word.unknown_option());
        }
    }
    if settings == AssociationSettings::default() {
        return Err(Stop::nothing_to_set());
    }
    if let Some((_, name)) = REFUSED.iter().find(|(kind, _)| settings.limits.iter().any(|it| it.kind() == *kind)) {
        return Err(Stop::error(format!(" {name} is not a valid option for the root association of a cluster.")));
    }
    Ok(settings)
}

/// A command in one cluster names no other.
pub(in super::super) fn check(names: &[String], own: &str) -> Result<(), Stop> {
    names.iter().find(|name| !name.eq_ignore_ascii_case(own)).map_or(Ok(()), |name| Err(unknown(name)))
}

pub(in super::super) fn unknown(name: &str) -> Stop {
    Stop::error(format!(" This cluster '{name}' doesn't exist.\n        Contact your admin to add it to accounting."))
}
