//! Accounts that are added.

use muster_proto::durable::AddAccounts;
use muster_proto::durable::accounting_effect::Kind;

use super::{Effects, lines, settings};

/// `new`: the accounts that the site did not have. Others get only an association.
pub fn added_text(new: &[String], effects: &Effects, change: &AddAccounts) -> String {
    let description = change.description.as_deref().unwrap_or("Account Name");
    let organization = change.organization.as_deref().unwrap_or("Parent/Account Name");
    let mut text = String::new();
    if !new.is_empty() {
        text += &format!(
            " Adding Account(s)\n{} Settings\n  Description     = {description}\n  Organization    = {organization}\n",
            lines(new),
        );
    }
    text += " Associations =\n";
    text.extend(
        effects.of(Kind::Association).map(|it| format!("  C = {:<10} A = {:<20}\n", effects.cluster, it.account)),
    );
    let parent = Some(change.parent.as_str()).filter(|parent| !parent.is_empty());
    text += " Settings\n";
    text += &settings::shown(&change.settings.clone().unwrap_or_default(), parent);
    text
}
