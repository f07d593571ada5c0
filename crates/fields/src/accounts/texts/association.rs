//! How Slurm prints the associations that a command changes.

use muster_proto::durable::AccountingEffect;
use muster_proto::durable::accounting_effect::Kind;

use super::{Effects, NOTHING_MODIFIED, lines};
use crate::accounts::ROOT;

/// What `modify account` and `modify user` change: the accounts or users themselves, then associations.
pub fn modified_text(effects: &Effects, (what, kind): (&str, Kind), associations: &str) -> String {
    let cluster = &effects.cluster;
    let (names, mut text) = (effects.names(kind), String::new());
    if !names.is_empty() {
        text += &format!(" Modified {what}...\n{}", lines(&names));
    }
    let changed: String = effects.of(Kind::Association).map(|effect| modified(cluster, effect)).collect();
    if !changed.is_empty() {
        text += &format!(" Modified {associations}...\n{changed}");
    }
    text
}

/// The same if nothing matches. `entity` is "user" or "account". There is a heading for each kind of setting that was given.
pub fn nothing_modified(entity: &str, of_entity: bool, of_associations: bool) -> String {
    let headings = [(of_entity, format!("{entity}s")), (of_associations, format!("{entity} associations"))];
    let parts = headings.iter().filter(|(is_given, _)| *is_given);
    parts.map(|(_, what)| format!(" Modified {what}...\n{NOTHING_MODIFIED}")).collect::<Vec<_>>().join("\n")
}

/// `  C = pol        A = physics of root`, `  C = pol        A = physics              U = alice    `.
fn modified(cluster: &str, effect: &AccountingEffect) -> String {
    let AccountingEffect { account, user, parent, .. } = effect;
    match (user.is_empty(), parent.is_empty()) {
        (false, _) => format!("  C = {cluster:<10} A = {account:<20} U = {user:<9}{}\n", partition(effect)),
        (true, false) => format!("  C = {cluster:<10} A = {account} of {parent}\n"),
        (true, true) if account == ROOT => format!("  C = {cluster:<10} A = {account}\n"),
        (true, true) => format!("  C = {cluster:<10} A = {account:<20}\n"),
    }
}

/// `  C = pol        A = physics    U = alice    `
pub fn deleted(cluster: &str, effect: &AccountingEffect) -> String {
    let AccountingEffect { account, user, .. } = effect;
    if user.is_empty() {
        return modified(cluster, effect);
    }
    format!("  C = {cluster:<10} A = {account:<10} U = {user:<9}{}\n", partition(effect))
}

/// `  C = pol        A = physics              U = alice    `
pub fn added(cluster: &str, effect: &AccountingEffect) -> String {
    let AccountingEffect { account, user, .. } = effect;
    let partition = partition(effect);
    format!("  C = {cluster:<10} A = {account:<20} U = {user:<9}{partition}\n")
}

fn partition(effect: &AccountingEffect) -> String {
    let name = &effect.partition;
    if name.is_empty() { String::new() } else { format!(" P = {name}") }
}
