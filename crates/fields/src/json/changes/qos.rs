//! Creates or changes a QOS.

use std::collections::BTreeSet;

use muster_dialect::qos::QosFlag;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddQos, ModifyQos, NameChanges, QosRow, QosSettings};

use super::builder::{ChangeBuilder, changed, is_same_set};
use super::limits::{self, PresentLimits};
use super::record::Record;
use crate::accounts::{NO_FACTOR, NO_TIME, PREEMPT_MODES};
use crate::json::accounting::{OF_QOS, flag_word};
use crate::note::Problem;
use crate::request::{Amount, Member, Warnings};

/// Factors are kept in millionths.
const ONE: u64 = 1_000_000;

/// The id counts only in a record without a name.
pub(super) fn read(builder: &mut ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    let by_id = record.number("id", 0)?.and_then(|id| builder.directory.qos.get(&id));
    let name = record.name("name")?.or(by_id.map(|row| row.name.clone())).ok_or_else(|| record.missing("name"))?;
    builder.list_once(record, Kind::Qos, &name)?;
    let (known, new) = (builder.directory.qos_named(&name), QosRow::default());
    let settings = read_settings(builder, record, known.map_or(&new, |row| row))?;
    if known.is_none() {
        builder.changes.push(Change::AddQos(AddQos { names: vec![name.clone()], settings: None }));
    }
    if settings != QosSettings::default() {
        builder.last.push(Change::ModifyQos(ModifyQos { names: vec![name], settings: Some(settings) }));
    }
    Ok(())
}

fn read_settings(
    builder: &ChangeBuilder<'_>,
    record: &mut Record<'_, '_>,
    row: &QosRow,
) -> Result<QosSettings, Problem> {
    let preempt =
        record.names("preempt/list")?.map(|names| names.iter().map(|it| builder.directory.qos_name(it)).collect());
    let mut factor = |path, present: Option<u64>| {
        record.get(path, millionths).map(|wanted| changed(wanted.flatten(), &present.unwrap_or(NO_FACTOR)))
    };
    Ok(QosSettings {
        usage_factor: changed(factor("usage_factor", row.usage_factor)?, &row.usage_factor.unwrap_or(ONE)),
        limit_factor: factor("limits/factor", row.limit_factor)?,
        usage_threshold: factor("usage_threshold", row.usage_threshold)?,
        description: changed(record.name("description")?, &row.description.to_lowercase()),
        priority: changed(record.number("priority", 0)?, &row.priority),
        flags: replaced(read_flags(record, &row.flags)?, &row.flags),
        preempt: replaced(preempt, &row.preempt),
        preempt_mode: changed(read_preempt_mode(record)?, &row.preempt_mode),
        grace_s: changed(record.number("limits/grace_time", 0)?, &row.grace_s),
        preempt_exempt_s: changed(
            record.number("preempt/exempt_time", NO_TIME)?,
            &row.preempt_exempt_s.unwrap_or(NO_TIME),
        ),
        limits: limits::read(record, OF_QOS, PresentLimits { own: &row.limits, listed: &row.limits }, &builder.tres)?,
        reset_usage: false,
    })
}

fn replaced(wanted: Option<Vec<String>>, present: &[String]) -> Option<NameChanges> {
    wanted.filter(|wanted| !is_same_set(wanted, present)).map(|add| NameChanges {
        replace: true,
        add,
        remove: Vec::new(),
    })
}

/// All flags that the QOS is to have. With `ADD` or `REMOVE`, the other words change the present ones.
fn read_flags(record: &mut Record<'_, '_>, present: &[String]) -> Result<Option<Vec<String>>, Problem> {
    let Some(words) = record.names("flags")? else { return Ok(None) };
    let (mut named, mut adds, mut removes) = (Vec::new(), false, false);
    for word in &words {
        match (QosFlag::ALL.iter().find(|flag| flag_word(**flag).eq_ignore_ascii_case(word)), word.as_str()) {
            (Some(flag), _) => named.push(flag.to_string()),
            (None, "add" | "not_set") if !removes => adds = true,
            (None, "remove") if !adds => removes = true,
            // Slurm sets this one itself.
            (None, "partition_qos") => {}
            (None, _) => return Err(record.unknown_flag("flags", word)),
        }
    }
    Ok(Some(match (adds, removes) {
        (true, _) => [present, &named].concat(),
        (_, true) => present.iter().filter(|flag| !named.contains(flag)).cloned().collect(),
        _ => named,
    }))
}

/// Empty: the mode of the cluster.
fn read_preempt_mode(record: &mut Record<'_, '_>) -> Result<Option<String>, Problem> {
    let Some(words) = record.names("preempt/mode")? else { return Ok(None) };
    let modes: BTreeSet<&str> = words.iter().map(String::as_str).filter(|word| *word != "disabled").collect();
    match modes.iter().find(|mode| !PREEMPT_MODES.contains(mode)) {
        Some(unknown) => Err(record.unknown_flag("preempt/mode", unknown)),
        None => Ok(Some(Vec::from_iter(modes).join(","))),
    }
}

fn millionths(field: &Member<'_>, warnings: &mut Warnings) -> Result<Option<u64>, Problem> {
    match field.amount(warnings) {
        Ok(Amount::Unset) => Ok(None),
        Ok(Amount::Infinite | Amount::Number(-1)) => Ok(Some(NO_FACTOR)),
        Ok(Amount::Number(_)) | Err(_) => {
            let value = field.value.get("number").unwrap_or(field.value);
            let factor = value.as_f64().or_else(|| value.as_str()?.parse().ok()).filter(|it| (0.0..1e9).contains(it));
            let factor = factor.ok_or_else(|| field.unconvertible("a factor from 0 to 999999999"))?;
            Ok(Some((factor * ONE as f64).round() as u64))
        }
    }
}
