//! `list accounts`.

use std::sync::Arc;

use muster_fields::Value;
use muster_fields::json;
use muster_fields::records::AccountingLine;
use muster_proto::durable::AccountRow;

use super::super::parse::account::CONDITIONS;
use super::super::parse::conditions::{Conditions, Key};
use super::super::parse::word::Word;
use super::super::select;
use super::super::session::Session;
use super::super::stop::Stop;
use super::{association, confirm_conditions, print};

const FORMAT: &str = "account,description,organization";
const FORMAT_OF_ASSOCIATIONS: &str = ",cluster,parentname,user,share,priority,grpjobs,grpnodes,grpcpus,grpmem,grpsubmit,\
    grpwall,grpcpumins,maxjobs,maxnodes,maxcpus,maxsubmit,maxwall,maxcpumins,qos,defaultqos";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    if session.associations {
        conditions.add(Key::WithAssociations, Vec::new());
    }
    confirm_conditions(session, &conditions, &[Key::Clusters, Key::Parents, Key::Users, Key::Partitions, Key::Qos])?;
    let directory = session.directory_for(&conditions)?;
    let mut associations = association::grouped(&directory, &conditions, |row| &row.account);
    let has_coordinators = conditions.has(Key::WithCoordinators);
    let line = |row: Arc<AccountRow>| {
        let coordinators = if has_coordinators { directory.coordinators(&row.name) } else { Vec::new() };
        let associations = associations.remove(&row.name);
        let is_deleted = directory.own(&row.name).is_some_and(|own| own.deleted);
        let cells = if is_deleted { vec![("Flags", Value::Text("Deleted".into()))] } else { Vec::new() };
        let coordinators = coordinators.join(",").into();
        association::repeated(
            AccountingLine { coordinators, cells, account: Some(row), ..AccountingLine::default() },
            associations,
        )
    };
    let lines: Vec<AccountingLine> = select::accounts(&directory, &conditions).into_iter().flat_map(line).collect();
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::accounts(out, &lines));
    }
    let mut format = FORMAT.to_owned();
    if conditions.has(Key::WithAssociations) {
        format += FORMAT_OF_ASSOCIATIONS;
    }
    if has_coordinators {
        format += ",coordinators";
    }
    print(session, &conditions, &format, &lines)
}
