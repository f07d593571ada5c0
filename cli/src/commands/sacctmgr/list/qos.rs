//! `list qos`.

use muster_fields::accounts::{Key, lines, part};
use muster_fields::json;

use super::super::parse::conditions::read_conditions;
use super::super::parse::qos::CONDITIONS;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;

const FORMAT: &str = "name,priority,gracetime,preempt,preemptexempttime,preemptmode,flags%40,usagethreshold,usagefactor,\
    grptres,grptresmins,grptresrunmins,grpjobs,grpsubmit,grpwall,maxtres,maxtrespernode,maxtresmins,maxwall,maxtrespu,\
    maxjobspu,maxsubmitpu,maxtrespa,maxtresrunminspa,maxtresrunminspu,maxjobspa,maxsubmitpa,mintres";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    let lines = lines::qos(&session.directory_for(&conditions, part::of_qos)?, &conditions);
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::qos(out, &lines));
    }
    print(session, &conditions, FORMAT, &lines)
}
