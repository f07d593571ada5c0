//! The QOS of another site.

use muster_fields::accounts::Directory;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, Limit, ModifyQos, NameChanges, QosRow, QosSettings};

use super::super::super::parse::qos::read;
use super::super::super::parse::word::Word;
use super::removals::removed_limits;
use super::{OldRow, Takeover, settings_in};

/// The settings of a QOS that has none. Slurm shows a usage factor of 1, which is the same as none.
const UNSET: [&str; 7] = [
    "Flags=-1",
    "Preempt=",
    "PreemptExemptTime=-1",
    "UsageFactor=-1",
    "UsageThreshold=-1",
    "LimitFactor=-1",
    "Description=",
];
const FACTOR_ONE: u64 = 1_000_000;

/// All are added before any is changed, because one may preempt a later one.
pub(super) fn changes(old: &[OldRow], known: &Directory, taken: &mut Takeover) -> Vec<Change> {
    let names = old.iter().map(|row| row["Name"].to_lowercase());
    let added = names.clone().filter(|name| known.qos_named(name).is_none());
    let mut changes: Vec<Change> =
        added.map(|name| Change::AddQos(AddQos { names: vec![name], settings: None })).collect();
    for (name, row) in names.zip(old) {
        let mut settings = settings(row, taken);
        let own = known.qos_named(&name);
        if own.is_none_or(|own| !is_same(own, &settings)) {
            settings.limits.extend(own.map(|own| removed_limits(&own.limits, &settings.limits)).unwrap_or_default());
            changes.push(Change::ModifyQos(ModifyQos { names: vec![name], settings: Some(settings) }));
        }
    }
    changes
}

fn settings(row: &OldRow, taken: &mut Takeover) -> QosSettings {
    let (mut settings, mut flags) = (QosSettings::default(), Vec::new());
    for text in UNSET.map(str::to_owned).into_iter().chain(settings_in(row, &["Name"])) {
        if read(&Word::parse(&text), &mut settings).is_err() {
            taken.lose_setting(&text, &format!("QOS {}", row["Name"]));
        }
        flags.extend(settings.flags.take().unwrap_or_default().add);
    }
    settings.flags = Some(NameChanges { replace: true, add: flags, remove: Vec::new() });
    settings.usage_factor = settings.usage_factor.map(|factor| if factor == FACTOR_ONE { u64::MAX } else { factor });
    settings
}

fn is_same(row: &QosRow, new: &QosSettings) -> bool {
    let has_all = |own: &[String], new: &Option<NameChanges>| {
        new.iter().all(|new| new.add.len() == own.len() && new.add.iter().all(|name| own.contains(name)))
    };
    let has_limit = |limit: &Limit| row.limits.contains(limit);
    let factors = [row.usage_factor, row.limit_factor, row.usage_threshold].map(|it| it.or(Some(u64::MAX)));
    new.description.as_ref() == Some(&row.description)
        && new.priority.unwrap_or(0) == row.priority
        && new.grace_s.unwrap_or(0) == row.grace_s
        && new.preempt_mode.as_deref().unwrap_or_default() == row.preempt_mode
        && new.preempt_exempt_s == row.preempt_exempt_s.or(Some(u32::MAX))
        && [new.usage_factor, new.limit_factor, new.usage_threshold] == factors
        && has_all(&row.flags, &new.flags)
        && has_all(&row.preempt, &new.preempt)
        && new.limits.len() == row.limits.len()
        && new.limits.iter().all(has_limit)
}
