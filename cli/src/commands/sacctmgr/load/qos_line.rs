//! A line of a QOS in the flat file.

use muster_fields::accounts::Directory;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, ModifyQos, QosSettings};

use super::super::dump;
use super::super::parse::qos;
use super::super::stop::Stop;
use super::file::{Line, lines};

/// `None`: the QOS is as the line says.
pub(super) fn qos_change(known: &Directory, line: &Line) -> Result<Option<Change>, Stop> {
    let (names, wanted) = (vec![line.name.clone()], settings(line)?);
    let Some(row) = known.qos_named(&line.name) else {
        return Ok(Some(Change::AddQos(AddQos { names, settings: Some(wanted) })));
    };
    let present = lines(&dump::qos_line(row))?.first().map(settings).transpose()?;
    Ok((present.as_ref() != Some(&wanted)).then_some(Change::ModifyQos(ModifyQos { names, settings: Some(wanted) })))
}

fn settings(line: &Line) -> Result<QosSettings, Stop> {
    let mut settings = QosSettings::default();
    line.options.iter().try_for_each(|word| qos::read(word, &mut settings))?;
    Ok(settings)
}
