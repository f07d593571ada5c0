//! The lines of QOS in the flat file.

use muster_fields::accounts::Directory;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, ModifyQos, QosSettings};

use super::super::dump;
use super::super::parse::qos;
use super::super::stop::Stop;
use super::file::{Line, Title, lines};

/// The changes for the QOS of a file. All are added before any is changed, because one may preempt a later one.
pub(super) fn qos_changes(known: &Directory, file: &[Line]) -> Result<Vec<Change>, Stop> {
    let (mut added, mut modified) = (Vec::new(), Vec::new());
    for line in file.iter().filter(|line| line.title == Title::Qos) {
        let names = vec![line.name.clone()];
        let wanted = Some(settings(line)?);
        if let Some(row) = known.qos_named(&line.name) {
            let present = lines(&dump::qos_line(row))?.first().map(settings).transpose()?;
            if present == wanted {
                continue;
            }
        } else {
            added.push(Change::AddQos(AddQos { names: names.clone(), settings: None }));
        }
        modified.push(Change::ModifyQos(ModifyQos { names, settings: wanted }));
    }
    Ok([added, modified].concat())
}

fn settings(line: &Line) -> Result<QosSettings, Stop> {
    let mut settings = QosSettings::default();
    line.options.iter().try_for_each(|word| qos::read(word, &mut settings))?;
    Ok(settings)
}
