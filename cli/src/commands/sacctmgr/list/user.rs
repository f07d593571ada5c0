//! `list users`.

use std::sync::Arc;

use muster_fields::json;
use muster_fields::records::AccountingLine;
use muster_proto::durable::UserRow;

use super::super::parse::conditions::{Conditions, Key};
use super::super::parse::user::CONDITIONS;
use super::super::parse::word::Word;
use super::super::select;
use super::super::session::Session;
use super::super::stop::Stop;
use super::{association, confirm_conditions, print};

const FORMAT_OF_ASSOCIATIONS: &str = ",cluster,account,partition,share,priority,maxjobs,maxnodes,maxcpus,maxsubmit,maxwall,\
    maxcpumins,qos,defaultqos";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    if session.associations {
        conditions.add(Key::WithAssociations, Vec::new());
    }
    confirm_conditions(session, &conditions, &[Key::Accounts, Key::Partitions, Key::Qos])?;
    let directory = session.directory_for(&conditions)?;
    let mut associations = association::grouped(&directory, &conditions, |row| &row.user);
    let has_coordinators = conditions.has(Key::WithCoordinators);
    let line = |row: Arc<UserRow>| {
        let coordinated = if has_coordinators { directory.coordinated(&row.name) } else { Vec::new() };
        let associations = associations.remove(&row.name);
        let coordinators = coordinated.join(",").into();
        association::repeated(
            AccountingLine { coordinators, user: Some(row), ..AccountingLine::default() },
            associations,
        )
    };
    let lines: Vec<AccountingLine> = select::users(&directory, &conditions).into_iter().flat_map(line).collect();
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::users(out, &lines, &directory.cluster));
    }
    let wckey = if session.site.config.track_wckey { "defaultwckey," } else { "" };
    let mut format = format!("user,defaultaccount,{wckey}adminlevel");
    if conditions.has(Key::WithAssociations) {
        format += FORMAT_OF_ASSOCIATIONS;
    }
    if has_coordinators {
        format += ",coordinators";
    }
    print(session, &conditions, &format, &lines)
}
