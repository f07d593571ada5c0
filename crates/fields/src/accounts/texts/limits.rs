//! Limits as Slurm shows them before it asks.

use muster_dialect::time;
use muster_dialect::tres::split_sign;
use muster_proto::durable::{Limit, LimitKind};

use crate::accounts::NO_LIMIT;
use crate::records::tres_text;

/// The limits of a kind as Slurm shows them before it asks; `None`: they are not changed.
pub fn shown(limits: &[Limit], kind: LimitKind) -> Option<String> {
    let own: Vec<&Limit> = limits.iter().filter(|limit| limit.kind() == kind).collect();
    let first = own.first()?;
    let is_time = matches!(kind, LimitKind::GrpWall | LimitKind::MaxWallPerJob);
    Some(match first.value {
        _ if !first.tres.is_empty() && own.iter().any(|limit| limit.value != NO_LIMIT) => {
            let set: Vec<Limit> = own.into_iter().filter(|limit| limit.value != NO_LIMIT).cloned().collect();
            let absolute = Some(tres_text(&set, kind)).filter(|text| !text.is_empty());
            Vec::from_iter(absolute.into_iter().chain(set.iter().filter_map(relative))).join(",")
        }
        NO_LIMIT => "NONE".to_owned(),
        minutes if is_time => time::long(minutes.saturating_mul(60)),
        number => number.to_string(),
    })
}

/// `cpu+=4`. `None`: the limit is set to its value.
fn relative(limit: &Limit) -> Option<String> {
    let (sign, name) = split_sign(&limit.tres)?;
    let plain = Limit { tres: name.to_owned(), ..limit.clone() };
    Some(tres_text(&[plain], limit.kind()).replacen('=', &format!("{sign}="), 1))
}
