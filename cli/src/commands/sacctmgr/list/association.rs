//! `list associations`.

use muster_fields::accounts::{Key, lines, part};
use muster_fields::json;

use super::super::clusters::Usual;
use super::super::parse::conditions::{Known, read_conditions};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;

const CONDITIONS: &[Known] = &[
    (Key::Accounts, "accounts", 2),
    (Key::Accounts, "acct", 4),
    (Key::Clusters, "clusters", 1),
    (Key::Users, "users", 1),
    (Key::Partitions, "partitions", 4),
    (Key::Parents, "parent", 4),
    (Key::Ids, "ids", 1),
    (Key::DefaultQos, "defaultqos", 8),
    (Key::Qos, "qoslevel", 1),
];
const FORMAT: &str = "cluster,account,user,partition,share,priority,grpjobs,grptres,grpsubmit,grpwall,grptresmins,maxjobs,\
    maxtres,maxtrespernode,maxsubmit,maxwall,maxtresmins,qos,defaultqos,grptresrunmins";
const FORMAT_WITHOUT_LIMITS: &str = "cluster,account,user,partition";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Ids)?;
    if let Some(id) = conditions.of(Key::Ids).iter().find(|id| id.parse::<u32>().is_err()) {
        return Err(Stop::error(format!("sacctmgr: error: Invalid value for AssocId ({id})")));
    }
    let lines = session.gather(conditions.of(Key::Clusters), Usual::All, |one| {
        Ok(lines::associations(&one.directory_for(&conditions, part::of_associations)?, &conditions))
    })?;
    let format = if conditions.has(Key::WithoutLimits) { FORMAT_WITHOUT_LIMITS } else { FORMAT };
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::associations(out, &lines));
    }
    print(session, &conditions, format, &lines)
}
