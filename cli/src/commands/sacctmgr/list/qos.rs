//! `list qos`.

use muster_fields::json;
use muster_fields::records::AccountingLine;

use super::super::parse::conditions::{Conditions, Key};
use super::super::parse::qos::CONDITIONS;
use super::super::parse::word::Word;
use super::super::select;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;

const FORMAT: &str = "name,priority,gracetime,preempt,preemptexempttime,preemptmode,flags%40,usagethreshold,usagefactor,\
    grptres,grptresmins,grptresrunmins,grpjobs,grpsubmit,grpwall,maxtres,maxtrespernode,maxtresmins,maxwall,maxtrespu,\
    maxjobspu,maxsubmitpu,maxtrespa,maxtresrunminspa,maxtresrunminspu,maxjobspa,maxsubmitpa,mintres";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    let rows = select::qos(&session.directory_for(&conditions)?, &conditions);
    let line = |qos| AccountingLine { qos: Some(qos), ..AccountingLine::default() };
    let lines: Vec<_> = rows.into_iter().map(line).collect();
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::qos(out, &lines));
    }
    print(session, &conditions, FORMAT, &lines)
}
