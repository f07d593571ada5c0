//! Reads the limits of an association or a QOS.

use muster_dialect::errno;
use muster_dialect::tres::TresName;
use muster_proto::durable::{Limit, LimitKind};

use super::record::Record;
use crate::accounts::NO_LIMIT;
use crate::json::accounting::LimitKey;
use crate::json::shape::tres;
use crate::note::Problem;

/// The limits that a record has so far.
#[derive(Clone, Copy, Default)]
pub(super) struct PresentLimits<'a> {
    pub(super) own: &'a [Limit],
    /// With the inherited ones.
    pub(super) listed: &'a [Limit],
}

/// The limits to set and to remove. A list of resources replaces the record's own list.
pub(super) fn read(
    record: &mut Record<'_, '_>,
    keys: &[LimitKey],
    present: PresentLimits<'_>,
    tracked: &[String],
) -> Result<Vec<Limit>, Problem> {
    let mut wanted = Vec::new();
    for &(path, kind, is_list) in keys {
        let limit = |(tres, value)| Limit { kind: kind.into(), tres, value };
        if kind == LimitKind::Unspecified {
            record.refuse(path)?;
        } else if !is_list {
            wanted.extend(record.number(path, NO_LIMIT)?.map(|value| limit((String::new(), value))));
        } else if let Some(given) = record.each(path, |item| amount(item, tracked).map(limit))? {
            let dropped = present.own.iter().filter(|own| own.kind() == kind && !has(&given, own));
            wanted.extend(dropped.map(|own| limit((own.tres.clone(), NO_LIMIT))));
            wanted.extend(given);
        }
    }
    wanted.retain(|it| if it.value == NO_LIMIT { has(present.own, it) } else { !present.listed.contains(it) });
    Ok(wanted)
}

/// `gres/gpu`, from `type` and `name`, or else from `id`.
pub(super) fn tres_name(item: &mut Record<'_, '_>, tracked: &[String]) -> Result<String, Problem> {
    let (id, name) = (item.number("id", 0_u32)?.unwrap_or(0), item.text("name")?.unwrap_or_default());
    let has_id = |name: &&String| tres(tracked, [(name.as_str(), 0)].into_iter())[0]["id"] == id;
    let found = match item.name("type")? {
        Some(kind) => TresName::parse(format!("{kind}/{name}").trim_end_matches('/')).map(|it| it.to_string()),
        None => tracked.iter().find(has_id).cloned(),
    };
    found.ok_or_else(|| item.problem("type", errno::ESLURM_INVALID_TRES, "Unknown resource"))
}

fn amount(item: &mut Record<'_, '_>, tracked: &[String]) -> Result<(String, u64), Problem> {
    Ok((tres_name(item, tracked)?, item.number("count", NO_LIMIT)?.ok_or_else(|| item.missing("count"))?))
}

/// Whether one of `limits` counts the same thing.
fn has(limits: &[Limit], limit: &Limit) -> bool {
    limits.iter().any(|it| (it.kind, &it.tres) == (limit.kind, &limit.tres))
}
