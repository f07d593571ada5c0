//! `list accounts`.

use muster_fields::accounts::{Key, lines, part};
use muster_fields::json;

use super::super::parse::account::CONDITIONS;
use super::super::parse::conditions::read_conditions;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::{confirm_conditions, print};

const FORMAT: &str = "account,description,organization";
const FORMAT_OF_ASSOCIATIONS: &str = ",cluster,parentname,user,share,priority,grpjobs,grpnodes,grpcpus,grpmem,grpsubmit,\
    grpwall,grpcpumins,maxjobs,maxnodes,maxcpus,maxsubmit,maxwall,maxcpumins,qos,defaultqos";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    if session.associations {
        conditions.add(Key::WithAssociations, Vec::new());
    }
    confirm_conditions(session, &conditions, &[Key::Clusters, Key::Parents, Key::Users, Key::Partitions, Key::Qos])?;
    let lines = super::gathered::by_name(session, &conditions, part::of_accounts, lines::accounts)?;
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::accounts(out, &lines));
    }
    let mut format = FORMAT.to_owned();
    if conditions.has(Key::WithAssociations) {
        format += FORMAT_OF_ASSOCIATIONS;
    }
    if conditions.has(Key::WithCoordinators) {
        format += ",coordinators";
    }
    print(session, &conditions, &format, &lines)
}
