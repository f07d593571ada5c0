//! `modify cluster` changes the limits that hold for all accounts. There is one cluster, and it stays.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AssociationFilter, AssociationSettings, LimitKind, ModifyAccounts};

use super::association;
use super::conditions::{Conditions, Key, Known};
use super::directory::ROOT;
use super::session::{Session, Statement};
use super::settings;
use super::stop::Stop;
use super::word::Word;

pub(super) const CONDITIONS: &[Known] = &[(Key::Names, "names", 1), (Key::Names, "clusters", 2)];
/// Slurm has no such limits of the whole cluster.
const REFUSED: [(LimitKind, &str); 3] = [
    (LimitKind::GrpTresMins, "GrpTRESMins"),
    (LimitKind::GrpTresRunMins, "GrpTRESRunMins"),
    (LimitKind::GrpWall, "GrpWall"),
];

pub(super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let named: Vec<&Word> = words.iter().filter(|word| word.is_bare() || word.is("names", 1)).collect();
    match named.iter().flat_map(|word| word.names()).find(|name| !session.is_own(name)) {
        _ if named.is_empty() => Err(Stop::error(" Need name of cluster to add.")),
        Some(name) => Err(only_one(&format!("cluster {name}"))),
        None => {
            let name = &session.site.config.cluster_name;
            Err(Stop::told(format!(" This cluster {name} already exists.  Not adding.")))
        }
    }
}

pub(super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    match conditions.of(Key::Names) {
        [] => Err(Stop::no_conditions()),
        names if names.iter().any(|name| session.is_own(name)) => Err(only_one("delete cluster")),
        _ => Err(Stop::told(" Nothing deleted")),
    }
}

fn only_one(what: &str) -> Stop {
    Stop::error(format!("sacctmgr: error: {what}: not supported by this version: accounts belong to this cluster"))
}

pub(super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let mut settings = AssociationSettings::default();
    for word in &statement.settings {
        if ["classification", "features", "federation", "fedstate"].iter().any(|name| word.is(name, 2)) {
            return Err(Stop::error(format!("sacctmgr: error: {}: not supported by this version", word.text)));
        }
        if !settings::read(word, &mut settings)? {
            return Err(Stop::unknown_option(&word.text));
        }
    }
    if settings == AssociationSettings::default() {
        return Err(Stop::nothing_to_set());
    }
    if let Some((_, name)) = REFUSED.iter().find(|(kind, _)| settings.limits.iter().any(|it| it.kind() == *kind)) {
        return Err(Stop::error(format!(" {name} is not a valid option for the root association of a cluster.")));
    }
    let conditions = Conditions::read(&statement.conditions, CONDITIONS, Key::Names)?;
    if !session.show(&format!(" Setting\n  Default Limits:\n{}", settings::shown(&settings, None))) {
        return Err(Stop::quiet(1));
    }
    if !conditions.takes(Key::Names, &session.site.config.cluster_name) {
        return Err(Stop::told(" Nothing modified"));
    }
    let filter = Some(AssociationFilter { accounts: vec![ROOT.to_owned()], ..AssociationFilter::default() });
    let change = ModifyAccounts { filter, settings: Some(settings), ..ModifyAccounts::default() };
    let plan = session.plan(vec![Change::ModifyAccounts(change)], "")?;
    let text = association::modified_text(&plan, ("accounts", Kind::Account), "cluster defaults for associations");
    plan.commit(&text)
}
