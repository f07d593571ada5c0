//! Creates, changes or renames a user, and adds workload keys.

use muster_dialect::errno;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddUsers, AssociationFilter, ModifyUsers, UserRow};

use super::account::{add_coordinator, read_coordinators};
use super::association::read_references;
use super::builder::{ChangeBuilder, changed};
use super::record::Record;
use crate::accounts::parse_level;
use crate::note::Problem;

/// The lists of a user only add associations, keys and accounts to coordinate.
pub(super) fn read(builder: &mut ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    let name = record.required_name("name")?;
    builder.list_once(record, Kind::User, &name)?;
    record.check_flags(&["NONE"])?;
    record.refuse("default/qos")?;
    let known = find_or_add(builder, record, &name)?;
    let change = read_settings(record, known.unwrap_or(&UserRow::default()))?;
    let associations = read_references(builder, record, None, Some(&name))?;
    record.each("wckeys", |item| read_wckey(builder, item, Some(&name)))?;
    if known.is_none() {
        let account =
            change.default_account.iter().filter(|it| associations.iter().all(|[account, ..]| account != *it));
        builder.references.extend(account.map(|account| [account.clone(), name.clone(), String::new()]));
        change.default_wckey.iter().for_each(|key| add_wckey(builder, &name, key));
    }
    builder.last.extend((change != ModifyUsers::default()).then(|| modified(&name, change)));
    read_coordinators(record)?.iter().flatten().for_each(|account| add_coordinator(builder, account, &name));
    Ok(())
}

/// `user` takes the place of the one in the record.
pub(super) fn read_wckey(
    builder: &mut ChangeBuilder<'_>,
    record: &mut Record<'_, '_>,
    user: Option<&String>,
) -> Result<(), Problem> {
    builder.check_cluster(record, "cluster")?;
    record.skip(&["accounting", "id"]);
    record.check_flags(&[])?;
    let user = user.cloned().or(record.name("user")?).ok_or_else(|| record.missing("user"))?;
    add_wckey(builder, &user, &record.required_name("name")?);
    Ok(())
}

/// An admin level, as changes have it.
pub(super) fn read_level(record: &mut Record<'_, '_>, path: &str) -> Result<Option<i32>, Problem> {
    match record.names(path)?.unwrap_or_default().join(",").as_str() {
        "" | "not set" => Ok(None),
        word => parse_level(word).map(|level| Some(level.into())).ok_or_else(|| record.unknown_flag(path, word)),
    }
}

/// Makes sure that a user has this name. Returns the row that the user had before.
fn find_or_add<'a>(
    builder: &mut ChangeBuilder<'a>,
    record: &mut Record<'_, '_>,
    name: &String,
) -> Result<Option<&'a UserRow>, Problem> {
    let old_name = changed(record.name("old_name")?, name);
    let known = builder.directory.users.get(old_name.as_ref().unwrap_or(name));
    builder.changes.extend(match (old_name, known) {
        (Some(_), None) => return Err(record.problem("old_name", errno::ESLURM_USER_ID_MISSING, "Unknown user")),
        (Some(old), Some(_)) => {
            Some(modified(&old, ModifyUsers { new_name: Some(name.clone()), ..ModifyUsers::default() }))
        }
        (None, None) => Some(Change::AddUsers(AddUsers { names: vec![name.clone()], ..AddUsers::default() })),
        (None, Some(_)) => None,
    });
    Ok(known.map(|row| &**row))
}

fn read_settings(record: &mut Record<'_, '_>, present: &UserRow) -> Result<ModifyUsers, Problem> {
    Ok(ModifyUsers {
        default_account: changed(record.name("default/account")?, &present.default_account),
        default_wckey: changed(record.name("default/wckey")?, &present.default_wckey),
        admin_level: changed(read_level(record, "administrator_level")?, &present.admin_level),
        ..ModifyUsers::default()
    })
}

fn add_wckey(builder: &mut ChangeBuilder<'_>, user: &str, key: &String) {
    if !builder.directory.users.get(user).is_some_and(|known| known.wckeys.contains(key)) {
        let change = AddUsers { names: vec![user.to_owned()], wckeys: vec![key.clone()], ..AddUsers::default() };
        builder.changes.push(Change::AddUsers(change));
    }
}

fn modified(user: &str, change: ModifyUsers) -> Change {
    let filter = Some(AssociationFilter { users: vec![user.to_owned()], ..AssociationFilter::default() });
    Change::ModifyUsers(ModifyUsers { filter, ..change })
}
