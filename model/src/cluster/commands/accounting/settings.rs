//! Takes settings over into the rows of associations and QOS.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::errno;
use muster_dialect::qos::QosFlag;
use muster_dialect::tres::{TresName, split_sign};
use muster_proto::durable::{AssociationRow, AssociationSettings, Limit, LimitKind, NameChanges, QosRow, QosSettings};

use super::draft::Draft;
use crate::accounting::{Association, NO_LIMIT, ROOT, apply_names, merge};
use crate::cluster::command_result::Refusal;

/// Longest name of an account, user or QOS, bytes.
const NAME_BYTES_MAX: usize = 255;
/// Longest description, bytes.
const TEXT_BYTES_MAX: usize = 4_096;
/// Associations, jobs or users that a refusal names.
pub(super) const LINES_SHOWN: usize = 10;
/// The value that removes a time or a factor.
const UNSET_S: u32 = u32::MAX;

impl Draft<'_> {
    /// Changes an association.
    pub(super) fn set_association(
        &self,
        row: &mut AssociationRow,
        settings: &AssociationSettings,
    ) -> Result<(), Refusal> {
        self.check_limits(&settings.limits)?;
        merge(&mut row.limits, &settings.limits);
        row.shares = settings.shares.unwrap_or(row.shares);
        row.priority = settings.priority.unwrap_or(row.priority);
        if let Some(comment) = &settings.comment {
            self.text(comment)?;
            row.comment.clone_from(comment);
        }
        if let Some(change) = &settings.qos {
            self.check_qos_names(change.add.iter().chain(&change.remove))?;
            change_names(&mut row.qos, change);
            self.settle_empty_qos(row);
            // If its last QOS was removed, it must not inherit that one.
            if row.qos.is_none() && !change.replace {
                change_names(&mut row.qos, change);
            }
        }
        if let Some(name) = &settings.default_qos {
            self.check_qos_names(Some(name).filter(|name| !name.is_empty()).into_iter())?;
            row.default_qos.clone_from(name);
        }
        self.check_coordinator(row, settings)
    }

    /// As in Slurm, an association whose list of QOS has become empty inherits again. The root keeps the empty list,
    /// because it would allow `normal` without one.
    pub(super) fn settle_empty_qos(&self, row: &mut AssociationRow) {
        let is_empty = row.qos.as_ref().is_none_or(|own| own.replace && own.add.is_empty());
        if is_empty {
            row.qos = if is_root(row) { Some(NameChanges { replace: true, ..NameChanges::default() }) } else { None };
        }
    }

    /// A description as it is stored.
    pub(super) fn text(&self, text: &str) -> Result<String, Refusal> {
        let why = match text.chars().find(|letter| letter.is_control()) {
            Some(letter) => format!("a text has the control character '{}'", letter.escape_debug()),
            None if text.len() <= TEXT_BYTES_MAX => return Ok(text.to_lowercase()),
            None => format!("a text has more than {TEXT_BYTES_MAX} bytes"),
        };
        Err(Refusal::new(errno::SLURM_ERROR, why))
    }

    /// [`Draft::set_association`] for a QOS.
    pub(super) fn set_qos(&self, row: &mut QosRow, settings: &QosSettings) -> Result<(), Refusal> {
        self.check_limits(&settings.limits)?;
        merge(&mut row.limits, &settings.limits);
        if let Some(description) = &settings.description {
            row.description = self.text(description)?;
        }
        row.priority = settings.priority.unwrap_or(row.priority);
        if let Some(change) = &settings.flags {
            row.flags = changed_flags(&row.flags, change)?;
        }
        if let Some(change) = &settings.preempt {
            self.check_qos_names(change.add.iter().chain(&change.remove))?;
            let mut names: BTreeSet<String> = row.preempt.iter().cloned().collect();
            apply_names(&mut names, change);
            row.preempt = names.into_iter().collect();
        }
        if let Some(mode) = &settings.preempt_mode {
            row.preempt_mode = self.text(mode)?;
        }
        row.grace_s = settings.grace_s.unwrap_or(row.grace_s);
        if let Some(exempt_s) = settings.preempt_exempt_s {
            row.preempt_exempt_s = Some(exempt_s).filter(|exempt_s| *exempt_s != UNSET_S);
        }
        let factors = [
            (&mut row.usage_factor, settings.usage_factor),
            (&mut row.limit_factor, settings.limit_factor),
            (&mut row.usage_threshold, settings.usage_threshold),
        ];
        for (own, new) in factors.into_iter().filter(|(_, new)| new.is_some()) {
            *own = new.filter(|new| *new != NO_LIMIT);
        }
        Ok(())
    }

    fn check_limits(&self, limits: &[Limit]) -> Result<(), Refusal> {
        for limit in limits {
            let name = match split_sign(&limit.tres) {
                Some((_, name)) if !name.is_empty() => name,
                _ => &limit.tres,
            };
            if limit.kind() == LimitKind::Unspecified || (!name.is_empty() && TresName::parse(name).is_none()) {
                return Err(Refusal::new(errno::SLURM_ERROR, format!("no TRES known by type {}", limit.tres)));
            }
        }
        Ok(())
    }

    pub(super) fn check_qos_names<'n>(&self, mut names: impl Iterator<Item = &'n String>) -> Result<(), Refusal> {
        match names.find(|name| !self.accounting.qos.contains_key(*name)) {
            Some(unknown) => {
                let mut known: Vec<_> = self.accounting.qos.values().map(|qos| &qos.row).collect();
                known.sort_by_key(|row| row.qos);
                let known: Vec<&str> = known.iter().map(|row| row.name.as_str()).collect();
                let why = format!("You gave a bad qos '{unknown}'. Valid QOS's are {}", known.join(","));
                Err(Refusal::new(errno::ESLURM_INVALID_QOS, why))
            }
            None => Ok(()),
        }
    }

    /// None of these associations may have a default QOS that its jobs may not use.
    pub(super) fn check_default_qos<'r>(
        &self,
        associations: impl Iterator<Item = &'r Arc<Association>>,
    ) -> Result<(), Refusal> {
        let accounting = &self.accounting;
        let line = |association: &Arc<Association>| self.default_qos_line(association);
        let is_wrong = |association: &Arc<Association>| {
            let default = accounting.default_qos(association);
            default.is_some_and(|name| accounting.allowed_qos(association).iter().all(|qos| qos.row.name != name))
        };
        let lines: String = associations.filter(|it| is_wrong(it)).take(LINES_SHOWN).map(line).collect();
        if lines.is_empty() {
            return Ok(());
        }
        let why = format!(
            "These associations don't have access to their default qos.\n Please give them access before they the default \
             can be set to this.\n{lines}"
        );
        Err(Refusal::new(errno::ESLURM_NO_REMOVE_DEFAULT_QOS, why))
    }

    /// An association with its default QOS, as messages show it.
    pub(super) fn default_qos_line(&self, association: &Arc<Association>) -> String {
        let (row, cluster) = (&association.row, &self.cluster.meta.cluster_name);
        let default = self.accounting.default_qos(association).unwrap_or_default();
        let user = if row.user.is_empty() { String::new() } else { format!(" U = {:<9}", row.user) };
        format!("  DefQOS = {default:<10} C = {cluster:<10} A = {:<20}{user}\n", row.account)
    }
}

/// A name as it is stored: in lower case, and without characters that have a meaning in lists and files.
pub(super) fn name(text: &str) -> Result<String, Refusal> {
    let is_bad = |c: char| c.is_whitespace() || c.is_control() || ",:='\"|".contains(c);
    if text.is_empty() || text.len() > NAME_BYTES_MAX || text.contains(is_bad) {
        return Err(Refusal::new(errno::SLURM_ERROR, format!("Invalid name '{}'", text.escape_debug())));
    }
    Ok(text.to_lowercase())
}

/// Whether the settings change the allowed QOS or the default one.
pub(super) fn sets_qos(settings: &AssociationSettings) -> bool {
    settings.qos.is_some() || settings.default_qos.is_some()
}

fn is_root(row: &AssociationRow) -> bool {
    row.account == ROOT && row.user.is_empty()
}

fn change_names(own: &mut Option<NameChanges>, change: &NameChanges) {
    if change.replace {
        *own = (!change.add.is_empty()).then(|| change.clone());
        return;
    }
    let own = own.get_or_insert_default();
    for name in &change.add {
        own.remove.retain(|known| known != name);
        if !own.add.contains(name) {
            own.add.push(name.clone());
        }
    }
    for name in &change.remove {
        own.add.retain(|known| known != name);
        if !own.replace && !own.remove.contains(name) {
            own.remove.push(name.clone());
        }
    }
}

/// In the order in which sacctmgr prints them.
fn changed_flags(own: &[String], change: &NameChanges) -> Result<Vec<String>, Refusal> {
    let known = |name: &String| {
        QosFlag::parse(name).ok_or_else(|| {
            Refusal::new(errno::SLURM_ERROR, format!("Unknown QOS flag used in:\n  '{}'", name.escape_debug()))
        })
    };
    let all = |names: &[String]| names.iter().map(known).collect::<Result<BTreeSet<_>, _>>();
    let own = if change.replace { BTreeSet::new() } else { all(own)? };
    let (add, remove) = (all(&change.add)?, all(&change.remove)?);
    Ok(own.union(&add).filter(|flag| !remove.contains(flag)).map(|flag| flag.text().to_owned()).collect())
}
