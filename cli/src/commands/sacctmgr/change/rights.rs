//! The rights of a user or an account that comes into a further cluster. In Slurm they exist once, so they come along.

use std::collections::BTreeSet;

use muster_fields::accounts::Directory;
use muster_fields::records::admin_level;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AdminLevel, AssociationFilter, Coordinators, ModifyUsers};

use super::super::session::{Plan, Session};
use super::super::stop::Stop;

/// A change that gives one right, and the line that says so.
type Right = (Change, String);

/// Commits a plan that adds users or accounts, together with the rights that these have in the other clusters.
pub(super) fn commit_with_rights(session: &Session, plan: Plan<'_>, text: &str) -> Result<(), Stop> {
    let others: Vec<&Directory> = session.elsewhere().collect();
    if others.is_empty() {
        return plan.commit(text);
    }
    let here = session.directory()?;
    let mut users = plan.effects.names(Kind::User);
    users.retain(|name| !here.users.contains_key(name));
    let accounts = plan.effects.names(Kind::Account);
    let levels = users.iter().filter_map(|user| level(&others, user));
    let (changes, lines): (Vec<Change>, String) = levels.chain(coordinators(&here, &others, &users, &accounts)).unzip();
    if changes.is_empty() {
        return plan.commit(text);
    }
    let cluster = session.cluster();
    let with_rights = |heading: String| format!("{text}{}\n{lines}", session.about_cluster(heading));
    match plan.with(changes) {
        Ok(whole) => whole.commit(&with_rights(format!(" Rights on cluster {cluster}, as on the others"))),
        // A coordinator may add a user, and may not make an administrator.
        Err(_) => plan.commit(&with_rights(format!(" Rights on cluster {cluster} that an administrator must give"))),
    }
}

/// Where the other clusters differ, the lowest level counts.
fn level(others: &[&Directory], user: &str) -> Option<Right> {
    let level = others.iter().filter_map(|it| it.users.get(user)).map(|row| row.admin_level()).min()?;
    let filter = AssociationFilter { users: vec![user.to_owned()], ..AssociationFilter::default() };
    let change = ModifyUsers { filter: Some(filter), admin_level: Some(level.into()), ..ModifyUsers::default() };
    let line = format!("  {user} is {}\n", admin_level(level));
    (level != AdminLevel::None).then_some((Change::ModifyUsers(change), line))
}

/// The pairs of which this cluster gets the user or the account, and then has both.
fn coordinators(here: &Directory, others: &[&Directory], users: &[String], accounts: &[String]) -> Vec<Right> {
    let rows = others.iter().flat_map(|it| it.accounts.values());
    let pairs: BTreeSet<(&String, &String)> =
        rows.flat_map(|row| row.coordinators.iter().map(|user| (user, &row.name))).collect();
    let is_new = |&(user, account): &(&String, &String)| match (users.contains(user), accounts.contains(account)) {
        (true, _) => here.accounts.contains_key(account),
        (false, is_added) => is_added && here.users.contains_key(user),
    };
    let right = |(user, account): (&String, &String)| {
        let change = Coordinators { accounts: vec![account.clone()], users: vec![user.clone()] };
        (Change::AddCoordinators(change), format!("  {user} coordinates {account}\n"))
    };
    pairs.into_iter().filter(is_new).map(right).collect()
}
