//! `list clusters`.

use muster_fields::accounts::{Key, site};
use muster_fields::json;
use muster_proto::durable::ClusterEvent;
use muster_proto::wire::AccountingPart;

use super::super::clusters::Usual;
use super::super::parse::cluster::CONDITIONS;
use super::super::parse::conditions::{Known, read_conditions};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use crate::connect::block_on;

/// This cluster has no classification, features or federation.
const OF_LIST: &[Known] = &[
    (Key::Federations, "classification", 3),
    (Key::Federations, "features", 3),
    (Key::Federations, "federations", 3),
    (Key::States, "fedstate", 4),
    (Key::Versions, "rpc", 1),
];
const FORMAT: &str = "cluster,controlhost,controlport,rpc";
const FORMAT_OF_LIMITS: &str = ",share,grpjobs,grptres,grpsubmit,maxjobs,maxtres,maxsubmit,maxwall,qos,defaultqos";
const FORMAT_OF_FEDERATION: &str = ",federation,id,features,fedstate";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, &[CONDITIONS, OF_LIST].concat(), Key::Names)?;
    let found = session.gather(conditions.of(Key::Names), Usual::All, |one| {
        let directory = one.directory_with(AccountingPart::default())?;
        let resources = resources(one)?;
        let lines = site::clusters(&directory, &conditions, &one.site.config, &resources);
        Ok(lines.into_iter().map(|line| (line, resources.tres.clone())).collect())
    })?;
    if let Some(notation) = session.notation {
        let lines = found.iter().map(|(line, amounts): &(_, String)| (line, amounts.as_str()));
        return session.print_data(notation, |out| json::several_clusters(out, lines));
    }
    let lines: Vec<_> = found.into_iter().map(|(line, _)| line).collect();
    let limits = if conditions.has(Key::WithoutLimits) { "" } else { FORMAT_OF_LIMITS };
    let federation = if conditions.has(Key::WithFederation) { FORMAT_OF_FEDERATION } else { "" };
    print(session, &conditions, &format!("{FORMAT}{limits}{federation}"), &lines)
}

fn resources(session: &Session) -> Result<ClusterEvent, Stop> {
    Ok(site::resources(block_on(session.reach()?.client.records(site::OPEN_EVENTS)).unwrap_or_default()))
}
