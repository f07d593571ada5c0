//! `add` and `delete coordinator`.

use muster_fields::accounts::texts::lines;
use muster_fields::accounts::{Directory, ROOT};
use muster_proto::durable::Coordinators;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::wire::AccountingPart;

use super::super::parse::coordinator::read;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let change = read(words)?;
    if change.accounts.is_empty() {
        return Err(Stop::error(" You need to specify an account list here."));
    }
    if change.users.is_empty() {
        return Err(Stop::error(" You need to specify a user list here."));
    }
    let change = known_here(session, change)?;
    let text = format!(
        " Adding Coordinator User(s)\n{} To Account(s) and all sub-accounts\n{}",
        lines(&change.users),
        lines(&change.accounts)
    );
    session
        .plan(vec![Change::AddCoordinators(change)], " Problem adding coordinator: Access/permission denied")?
        .commit(&text)
}

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let change = read(words)?;
    if change.accounts.is_empty() && change.users.is_empty() {
        return Err(Stop::error(" You need to specify a user list or account list here."));
    }
    let change = known_here(session, change)?;
    let mut text = match (change.users.is_empty(), change.accounts.is_empty()) {
        (true, _) => format!(" Removing all users from Accounts\n{}", lines(&change.accounts)),
        (false, true) => format!(" Removing Coordinators with user name\n{} From all accounts\n", lines(&change.users)),
        (false, false) => format!(
            " Removing Coordinators with user name\n{} From Account(s)\n{}",
            lines(&change.users),
            lines(&change.accounts)
        ),
    };
    let plan = session.plan(vec![Change::DeleteCoordinators(change)], "")?;
    let removed = plan.effects.of(Kind::Coordinator);
    let removed: String = removed.map(|it| format!("  U = {:<9} A = {:<10}\n", it.user, it.account)).collect();
    if removed.is_empty() {
        return Err(Stop::told(text + " Nothing removed"));
    }
    text += &format!(" Removed Coordinators (sub accounts not listed)...\n{removed}");
    plan.commit(&text)
}

/// The change without the accounts and users that only other clusters have. A name that no cluster has is an error.
fn known_here(session: &Session, change: Coordinators) -> Result<Coordinators, Stop> {
    let users = change.users.iter().cloned().chain([ROOT.to_owned()]).collect();
    let part = AccountingPart { users, accounts: change.accounts.clone(), with_members: false };
    let directory = session.directory_with(part)?;
    // With `PrivateData`, the caller may not see which accounts and users there are.
    if !directory.accounts.contains_key(ROOT) || !directory.users.contains_key(ROOT) {
        return Ok(change);
    }
    check(&session.elsewhere().chain([&directory]).collect::<Vec<_>>(), &change)?;
    let mut here = change.clone();
    here.accounts.retain(|name| directory.accounts.contains_key(name));
    here.users.retain(|name| directory.users.contains_key(name));
    // An empty list would mean all.
    if here.accounts.is_empty() != change.accounts.is_empty() || here.users.is_empty() != change.users.is_empty() {
        return Err(Stop::told(" No cluster has both the account and the user."));
    }
    Ok(here)
}

fn check(all: &[&Directory], change: &Coordinators) -> Result<(), Stop> {
    let accounts = change.accounts.iter().filter(|name| !all.iter().any(|it| it.accounts.contains_key(*name)));
    let users = change.users.iter().filter(|name| !all.iter().any(|it| it.users.contains_key(*name)));
    let accounts = accounts.map(|name| format!(" You specified a non-existent account '{name}'."));
    let users = users.map(|name| format!(" You specified a non-existent user '{name}'."));
    let missing: Vec<String> = accounts.chain(users).collect();
    if missing.is_empty() { Ok(()) } else { Err(Stop::error(missing.join("\n"))) }
}
