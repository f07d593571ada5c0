//! Users that are added.

use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddUsers, AdminLevel};

use super::{Effects, association, lines, settings};
use crate::records::admin_level;

/// `skipped`: lines about accounts that do not exist.
pub fn added_text(effects: &Effects, change: &AddUsers, skipped: &str) -> String {
    let cluster = &effects.cluster;
    let (users, mut text) = (effects.names(Kind::User), String::new());
    if !users.is_empty() {
        text += &format!(" Adding User(s)\n{}", lines(&users));
        let level = change.admin_level.and_then(|level| AdminLevel::try_from(level).ok());
        let settings = [
            Some(&change.default_account).filter(|it| !it.is_empty()).map(|it| format!("  Default Account = {it}\n")),
            change.default_wckey.as_ref().map(|it| format!("  Default WCKey   = {it}\n")),
            level.map(|level| format!("  Admin Level     = {}\n", admin_level(level))),
        ];
        text += " Settings\n";
        text.extend(settings.into_iter().flatten());
    }
    let associations: String = effects.of(Kind::Association).map(|it| association::added(cluster, it)).collect();
    // Slurm has these lines in the place of the heading.
    text += if skipped.is_empty() && !associations.is_empty() { " Associations =\n" } else { skipped };
    text += &associations;
    let wckey = |user: &str, key: &str| format!("  U = {user:<9.9} W = {key:<10.10} C = {cluster:<10.10}\n");
    let wckeys: String = effects.of(Kind::Wckey).map(|it| wckey(&it.user, &it.name)).collect();
    if !wckeys.is_empty() {
        text += &format!(" WCKeys =\n{wckeys}");
    }
    if !associations.is_empty() && change.settings.is_some() {
        text += " Non Default Settings\n";
        text += &settings::shown(&change.settings.clone().unwrap_or_default(), None);
    }
    text
}
