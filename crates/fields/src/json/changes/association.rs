//! Creates or changes an association.

use muster_dialect::errno;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AddAccounts, AddUsers, AssociationFilter, AssociationRow, AssociationSettings, ModifyAccounts, ModifyUsers,
    NameChanges,
};

use super::builder::{AssociationKey, ChangeBuilder, changed, is_same_set};
use super::limits::{self, PresentLimits};
use super::record::{Record, name_lists, split_names};
use crate::json::accounting::{LimitKey, OF_ASSOCIATION, SHARES_OF_PARENT};
use crate::note::Problem;
use crate::request::Member;

/// Where a schema has the settings of an association.
pub(super) struct SettingPaths {
    pub(super) shares: &'static str,
    pub(super) qos: &'static str,
    pub(super) default_qos: &'static str,
    pub(super) limits: &'static [LimitKey],
}

const PATHS: SettingPaths =
    SettingPaths { shares: "shares_raw", qos: "qos", default_qos: "default/qos", limits: OF_ASSOCIATION };

pub(super) fn read(builder: &mut ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    let key = read_key(builder, record, None, None)?;
    builder.list_once(record, Kind::Association, &key.join(" "))?;
    record.skip(&["accounting", "lineage"]);
    record.check_flags(&["NoUpdate", "Exact", "NoUsersAreCoords"])?;
    let [account, user, partition] = &key;
    let known = builder.directory.association(account, user, partition);
    let moves = |parent: &String| user.is_empty() && known.is_none_or(|it| it.row.parent != *parent);
    let parent = record.name("parent_account")?.filter(moves);
    if parent.as_ref() == Some(account) {
        return Err(record.problem(
            "parent_account",
            errno::ESLURM_INVALID_PARENT_ACCOUNT,
            "An account cannot be its own parent",
        ));
    }
    // An account that moves loses what it has inherited.
    let present = known.map(|it| [&it.row, if parent.is_some() { &it.row } else { &it.in_force }]);
    let settings = read_settings(builder, record, &PATHS, present)?;
    let is_default = record.get("is_default", Member::flag)? == Some(true);
    let change = match user.is_empty() {
        true => {
            // A new account of the same request gets its association when it is added.
            let is_added =
                builder.is_listed(Kind::Account, account) && !builder.directory.without_association.contains(account);
            of_account(account, known.is_some() || is_added, parent, settings)
        }
        false => {
            let was_default = builder.directory.users.get(user).is_some_and(|it| it.default_account == *account);
            of_user(&key, known.is_some(), is_default && !was_default, settings)
        }
    };
    builder.changes.extend(change);
    Ok(())
}

/// The `associations` of an account or a user. They need not repeat its name.
pub(super) fn read_references(
    builder: &mut ChangeBuilder<'_>,
    record: &mut Record<'_, '_>,
    account: Option<&String>,
    user: Option<&String>,
) -> Result<Vec<AssociationKey>, Problem> {
    let keys = record.each("associations", |item| read_key(builder, item, account, user))?.unwrap_or_default();
    builder.references.extend(keys.clone());
    Ok(keys)
}

/// The settings that differ; `None`: none does. `present`: the association's own row, and the one that is listed.
pub(super) fn read_settings(
    builder: &ChangeBuilder<'_>,
    record: &mut Record<'_, '_>,
    paths: &SettingPaths,
    present: Option<[&AssociationRow; 2]>,
) -> Result<Option<AssociationSettings>, Problem> {
    let new = AssociationRow { shares: 1, ..AssociationRow::default() };
    let [own, listed] = present.unwrap_or([&new; 2]);
    let shares = record.number(paths.shares, 1)?.map(|it| if it == SHARES_OF_PARENT { u32::MAX } else { it });
    let default_qos = record.text(paths.default_qos)?.map(|name| builder.directory.qos_name(&name.to_lowercase()));
    let qos = record.get(paths.qos, name_lists)?.and_then(|texts| qos_changes(builder, &texts));
    let settings = AssociationSettings {
        shares: changed(shares, &own.shares),
        priority: changed(changed(record.number("priority", 0)?, &own.priority), &listed.priority),
        qos: qos.filter(|wanted| !has_qos(own, wanted) && !has_qos(listed, wanted)),
        default_qos: changed(changed(default_qos, &own.default_qos), &listed.default_qos),
        limits: limits::read(
            record,
            paths.limits,
            PresentLimits { own: &own.limits, listed: &listed.limits },
            &builder.tres,
        )?,
        comment: changed(record.text("comment")?, &own.comment),
        any_default_qos: false,
    };
    Ok(changed(Some(settings), &AssociationSettings::default()))
}

/// `account` and `user` take the place of those in the record.
fn read_key(
    builder: &ChangeBuilder<'_>,
    record: &mut Record<'_, '_>,
    account: Option<&String>,
    user: Option<&String>,
) -> Result<AssociationKey, Problem> {
    builder.check_cluster(record, "cluster")?;
    record.skip(&["id"]);
    let account = account.cloned().or(record.name("account")?).ok_or_else(|| record.missing("account"))?;
    let user = user.cloned().or(record.name("user")?).unwrap_or_default();
    let partition = record.text("partition")?.unwrap_or_default();
    if user.is_empty() && !partition.is_empty() { Err(record.missing("user")) } else { Ok([account, user, partition]) }
}

fn of_account(
    name: &str,
    exists: bool,
    parent: Option<String>,
    settings: Option<AssociationSettings>,
) -> Option<Change> {
    let names = vec![name.to_owned()];
    if !exists {
        let parent = parent.unwrap_or_default();
        return Some(Change::AddAccounts(AddAccounts { names, parent, settings, ..AddAccounts::default() }));
    }
    let change = ModifyAccounts { parent, settings, ..ModifyAccounts::default() };
    let filter = Some(AssociationFilter { accounts: names, ..AssociationFilter::default() });
    (change != ModifyAccounts::default()).then_some(Change::ModifyAccounts(ModifyAccounts { filter, ..change }))
}

/// In a filter, an empty partition matches only the association without one.
fn of_user(
    key: &AssociationKey,
    exists: bool,
    becomes_default: bool,
    settings: Option<AssociationSettings>,
) -> Option<Change> {
    let [accounts, users, partitions] = key.clone().map(|name| vec![name]);
    let default_account = becomes_default.then(|| accounts[0].clone());
    if !exists {
        let default_account = default_account.unwrap_or_default();
        let change = AddUsers { names: users, accounts, partitions, default_account, settings, ..AddUsers::default() };
        return Some(Change::AddUsers(change));
    }
    let change = ModifyUsers { default_account, settings, ..ModifyUsers::default() };
    let filter = Some(AssociationFilter { accounts, users, partitions, ..AssociationFilter::default() });
    (change != ModifyUsers::default()).then_some(Change::ModifyUsers(ModifyUsers { filter, ..change }))
}

/// Names replace the list, unless all have `+` or `-`. As in Slurm, `[]` changes nothing. `[""]` inherits again.
fn qos_changes(builder: &ChangeBuilder<'_>, texts: &[String]) -> Option<NameChanges> {
    let names = split_names(texts);
    let bare = |name: &String| builder.directory.qos_name(name.trim_start_matches(['+', '-']));
    (!texts.is_empty()).then(|| NameChanges {
        replace: names.is_empty() || names.iter().any(|name| !name.starts_with(['+', '-'])),
        add: names.iter().filter(|name| !name.starts_with('-')).map(bare).collect(),
        remove: names.iter().filter(|name| name.starts_with('-')).map(bare).collect(),
    })
}

fn has_qos(row: &AssociationRow, wanted: &NameChanges) -> bool {
    row.qos.as_ref().map_or(wanted.add.is_empty() && wanted.remove.is_empty(), |own| {
        own.replace == wanted.replace && is_same_set(&own.add, &wanted.add) && is_same_set(&own.remove, &wanted.remove)
    })
}
