//! Accounts that are added.

use muster_proto::durable::AddAccounts;

use super::{lines, settings};

pub fn added_text(added: &[String], change: &AddAccounts, cluster: &str) -> String {
    let description = change.description.as_deref().unwrap_or("Account Name");
    let organization = change.organization.as_deref().unwrap_or("Parent/Account Name");
    let association = |name: &String| format!("  C = {cluster:<10} A = {name:<20}\n");
    let associations: String = added.iter().map(association).collect();
    let mut text = format!(
        " Adding Account(s)\n{} Settings\n  Description     = {description}\n  Organization    = {organization}\n \
         Associations =\n{associations}",
        lines(added),
    );
    let parent = Some(change.parent.as_str()).filter(|parent| !parent.is_empty());
    text += " Settings\n";
    text += &settings::shown(&change.settings.clone().unwrap_or_default(), parent);
    text
}
