//! `modify cluster` changes the limits that hold for all accounts. There is one cluster, and it stays.

use muster_fields::accounts::texts::{NOTHING_MODIFIED, association, settings};
use muster_fields::accounts::{Key, ROOT};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AssociationFilter, ModifyAccounts};

use super::super::parse;
use super::super::parse::cluster::CONDITIONS;
use super::super::parse::conditions::read_conditions;
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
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

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    match conditions.of(Key::Names) {
        [] => Err(Stop::no_conditions()),
        names if names.iter().any(|name| session.is_own(name)) => Err(only_one("delete cluster")),
        _ => Err(Stop::told(" Nothing deleted")),
    }
}

fn only_one(what: &str) -> Stop {
    Stop::error(format!("sacctmgr: error: {what}: not supported by this version: accounts belong to this cluster"))
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let settings = parse::cluster::modify(&statement.settings)?;
    let conditions = read_conditions(&statement.conditions, CONDITIONS, Key::Names)?;
    if !session.show(&format!(" Setting\n  Default Limits:\n{}", settings::shown(&settings, None))) {
        return Err(Stop::quiet(1));
    }
    if !conditions.takes(Key::Names, &session.site.config.cluster_name) {
        return Err(Stop::told(NOTHING_MODIFIED));
    }
    let filter = Some(AssociationFilter { accounts: vec![ROOT.to_owned()], ..AssociationFilter::default() });
    let change = ModifyAccounts { filter, settings: Some(settings), ..ModifyAccounts::default() };
    let plan = session.plan(vec![Change::ModifyAccounts(change)], "")?;
    let text =
        association::modified_text(&plan.effects, ("accounts", Kind::Account), "cluster defaults for associations");
    plan.commit(&text)
}
