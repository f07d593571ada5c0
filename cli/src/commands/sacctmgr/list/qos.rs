//! `list qos`.

use std::sync::Arc;

use muster_fields::json;
use muster_fields::records::AccountingLine;
use muster_proto::durable::QosRow;

use super::super::conditions::{Conditions, Key};
use super::super::directory::Directory;
use super::super::qos::CONDITIONS;
use super::super::session::Session;
use super::super::stop::Stop;
use super::super::word::Word;
use super::print;

const FORMAT: &str = "name,priority,gracetime,preempt,preemptexempttime,preemptmode,flags%40,usagethreshold,usagefactor,\
    grptres,grptresmins,grptresrunmins,grpjobs,grpsubmit,grpwall,maxtres,maxtrespernode,maxtresmins,maxwall,maxtrespu,\
    maxjobspu,maxsubmitpu,maxtrespa,maxtresrunminspa,maxtresrunminspu,maxjobspa,maxsubmitpa,mintres";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    let rows = matching_qos(&session.directory_for(&conditions)?, &conditions);
    let line = |qos| AccountingLine { qos: Some(qos), ..AccountingLine::default() };
    let lines: Vec<_> = rows.into_iter().map(line).collect();
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::qos(out, &lines));
    }
    print(session, &conditions, FORMAT, &lines)
}

/// In the order of their creation.
pub(in super::super) fn matching_qos(directory: &Directory, conditions: &Conditions) -> Vec<Arc<QosRow>> {
    let is_meant = |row: &&Arc<QosRow>| {
        conditions.takes(Key::Names, &row.name)
            && conditions.takes(Key::Descriptions, &row.description)
            && conditions.takes(Key::Ids, &row.qos.to_string())
            && conditions.takes(Key::PreemptModes, &row.preempt_mode)
    };
    directory.qos.values().filter(is_meant).cloned().collect()
}
