//! sshare's lines: associations with their shares and usage.

use muster_dialect::format::{Column, Width};
use muster_proto::wire::ShareInfo;

use crate::field::{Field, Record, by_name};
use crate::value::{Value, made, number, text};

/// `Fairshare=parent`
const PARENT: u32 = u32::MAX;
/// The `LevelFS` of an association that has used nothing.
const INFINITE: u64 = u64::MAX;
/// Digits after the point.
const DIGITS: usize = 6;

/// An association.
#[derive(Debug, Clone, Default)]
pub struct Share {
    pub info: ShareInfo,
    pub cluster: String,
}

/// A column of sshare.
#[derive(Clone, Copy)]
pub struct ShareField {
    width: usize,
    right: bool,
    value: fn(&Share) -> Value<'_>,
}

impl Record for Share {
    type Take = ShareField;

    fn value(&self, take: ShareField) -> Value<'_> {
        (take.value)(self)
    }
}

const fn field(name: &'static str, width: usize, value: fn(&Share) -> Value<'_>) -> Field<Share> {
    Field::new(None, name, name, ShareField { width, right: true, value }).or("")
}

/// The column for a name in `--format`, which may be abbreviated.
pub fn share_columns(name: &str) -> Vec<Column<&'static Field<Share>>> {
    let begins = |field: &&Field<Share>| field.name.get(..name.len()).is_some_and(|it| it.eq_ignore_ascii_case(name));
    let field = by_name(SHARES, name).or_else(|| SHARES.iter().find(begins));
    let column = |field: &'static Field<Share>| Column {
        field,
        width: Width::Fixed(field.take.width),
        right: field.take.right,
        suffix: " ".to_owned(),
        marks_cut: true,
    };
    field.map(column).into_iter().collect()
}

/// In the order of `--helpformat`.
pub const SHARES: &[Field<Share>] = &[
    Field::new(None, "Account", "Account", ShareField { width: 20, right: false, value: account }).or(""),
    field("Cluster", 10, |s| text(&s.cluster)),
    field("EffectvUsage", 13, |s| fraction(Some(s.info.effective_usage))),
    field("FairShare", 10, |s| fraction(s.info.fair_share)),
    field("GrpTRESMins", 30, |s| text(&s.info.limit_minutes)),
    field("GrpTRESRaw", 30, |s| text(&s.info.used_minutes)),
    field("ID", 6, |s| number(s.info.association)),
    field("LevelFS", 10, |s| match s.info.level {
        Some(INFINITE) => Value::Text("inf".into()),
        level => fraction(level),
    }),
    field("NormShares", 11, |s| fraction(s.info.norm_shares)),
    field("NormUsage", 11, |s| fraction(s.info.norm_usage)),
    field("Partition", 12, |s| text(&s.info.partition)),
    field("RawShares", 10, |s| made(raw_shares(&s.info))),
    field("RawUsage", 11, |s| number(s.info.raw_usage)),
    field("TRESRunMins", 30, |s| text(&s.info.running_minutes)),
    field("User", 10, |s| text(&s.info.user)),
];

/// Indented by the accounts above it.
fn account(share: &Share) -> Value<'_> {
    made(format!("{:depth$}{}", "", share.info.account, depth = share.info.depth as usize))
}

/// The account `root` has none.
pub(crate) fn raw_shares(info: &ShareInfo) -> String {
    match info.shares {
        _ if info.account == "root" && info.user.is_empty() => String::new(),
        PARENT => "parent".to_owned(),
        shares => shares.to_string(),
    }
}

fn fraction(value: Option<u64>) -> Value<'static> {
    value.map_or(Value::Absent, |value| Value::Fraction(value, DIGITS))
}
