//! Creates or changes an account, and its coordinators.

use muster_dialect::errno;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddAccounts, AssociationFilter, Coordinators, ModifyAccounts};

use super::association::read_references;
use super::builder::{ChangeBuilder, changed};
use super::record::Record;
use crate::accounts::ROOT;
use crate::note::Problem;
use crate::request::Member;

pub(super) fn read(builder: &mut ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    let name = record.required_name("name")?;
    builder.list_once(record, Kind::Account, &name)?;
    record.check_flags(&["WithAssociations", "WithCoordinators", "NoUsersAreCoords"])?;
    let (description, organization) = (record.name("description")?, record.name("organization")?);
    let names = vec![name.clone()];
    builder.changes.extend(match builder.directory.accounts.get(&name) {
        None => Some(Change::AddAccounts(AddAccounts { names, description, organization, ..AddAccounts::default() })),
        Some(known) => {
            let description = changed(description, &known.description.to_lowercase());
            let organization = changed(organization, &known.organization.to_lowercase());
            let change = ModifyAccounts { description, organization, ..ModifyAccounts::default() };
            let filter = Some(AssociationFilter { accounts: names, ..AssociationFilter::default() });
            (change != ModifyAccounts::default()).then_some(Change::ModifyAccounts(ModifyAccounts { filter, ..change }))
        }
    });
    read_references(builder, record, Some(&name), None)?;
    if let Some(wanted) = read_coordinators(record)? {
        replace_coordinators(builder, &name, &wanted);
    }
    Ok(())
}

/// The names that are `direct`. `None`: the list is empty, as in a record that was read without coordinators.
pub(super) fn read_coordinators(record: &mut Record<'_, '_>) -> Result<Option<Vec<String>>, Problem> {
    let all = record.each("coordinators", |item| {
        let is_direct = item.get("direct", Member::flag)?.unwrap_or(true);
        Ok(is_direct.then_some(item.required_name("name")?))
    })?;
    Ok(all.filter(|all| !all.is_empty()).map(|all| all.into_iter().flatten().collect()))
}

pub(super) fn add_coordinator(builder: &mut ChangeBuilder<'_>, account: &str, user: &String) {
    if !builder.directory.accounts.get(account).is_some_and(|known| known.coordinators.contains(user)) {
        builder.last.push(Change::AddCoordinators(one(account, user)));
    }
}

/// The cluster skips unknown names without a word. With `PrivateData`, the caller may not see which there are.
pub(super) fn check_coordinators(builder: &ChangeBuilder<'_>) -> Result<(), Problem> {
    let (accounts, users) = (&builder.directory.accounts, &builder.directory.users);
    for change in builder.last.iter().filter(|_| accounts.contains_key(ROOT) && users.contains_key(ROOT)) {
        let Change::AddCoordinators(added) = change else { continue };
        let account =
            added.accounts.iter().find(|it| !accounts.contains_key(*it) && !builder.is_listed(Kind::Account, it));
        let user = added.users.iter().find(|it| !users.contains_key(*it) && !builder.is_listed(Kind::User, it));
        if let Some(name) = account.or(user) {
            let why = format!("\"{name:.80}\" in \"coordinators\" does not exist");
            return Err(Problem::new(errno::ESLURM_REST_INVALID_QUERY, why, "#/"));
        }
    }
    Ok(())
}

fn replace_coordinators(builder: &mut ChangeBuilder<'_>, account: &str, wanted: &[String]) {
    wanted.iter().for_each(|user| add_coordinator(builder, account, user));
    let present = builder.directory.accounts.get(account).into_iter().flat_map(|known| &known.coordinators);
    let dropped = present.filter(|user| !wanted.contains(user));
    builder.last.extend(dropped.map(|user| Change::DeleteCoordinators(one(account, user))));
}

fn one(account: &str, user: &str) -> Coordinators {
    Coordinators { accounts: vec![account.to_owned()], users: vec![user.to_owned()] }
}
