//! `list associations`.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_fields::json;
use muster_fields::records::{AccountingLine, AssociationLine};
use muster_proto::durable::{AssociationRow, NameChanges};

use super::super::directory::{Directory, Member, ROOT};
use super::super::parse::conditions::{Conditions, Key, Known};
use super::super::parse::word::Word;
use super::super::select::takes_association;
use super::super::session::Session;
use super::super::stop::Stop;
use super::super::texts::settings::signed;
use super::print;

const CONDITIONS: &[Known] = &[
    (Key::Accounts, "accounts", 2),
    (Key::Accounts, "acct", 4),
    (Key::Clusters, "clusters", 1),
    (Key::Users, "users", 1),
    (Key::Partitions, "partitions", 4),
    (Key::Parents, "parent", 4),
    (Key::Ids, "ids", 1),
    (Key::DefaultQos, "defaultqos", 8),
    (Key::Qos, "qoslevel", 1),
];
const FORMAT: &str = "cluster,account,user,partition,share,priority,grpjobs,grptres,grpsubmit,grpwall,grptresmins,maxjobs,\
    maxtres,maxtrespernode,maxsubmit,maxwall,maxtresmins,qos,defaultqos,grptresrunmins";
const FORMAT_WITHOUT_LIMITS: &str = "cluster,account,user,partition";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Ids)?;
    if let Some(id) = conditions.of(Key::Ids).iter().find(|id| id.parse::<u32>().is_err()) {
        return Err(Stop::error(format!("sacctmgr: error: Invalid value for AssocId ({id})")));
    }
    let directory = session.directory_for(&conditions)?;
    let mut members = directory.associations();
    members.retain(|member| takes_association(&directory, member, &conditions));
    let indents = if conditions.has(Key::Tree) { indents(&members) } else { vec![0; members.len()] };
    let lines = members.iter().zip(indents).map(|(member, indent)| AccountingLine {
        cluster: directory.cluster.clone(),
        association: Some(Arc::new(AssociationLine { indent, ..shown(&directory, member, &conditions) })),
        ..AccountingLine::default()
    });
    let format = if conditions.has(Key::WithoutLimits) { FORMAT_WITHOUT_LIMITS } else { FORMAT };
    let lines: Vec<_> = lines.collect();
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| json::associations(out, &lines));
    }
    print(session, &conditions, format, &lines)
}

/// Levels below the topmost account that is listed. Members of an account are one level below it.
fn indents(members: &[Member]) -> Vec<usize> {
    let mut of_account: BTreeMap<&str, usize> = BTreeMap::new();
    let indent = |row: &'_ AssociationRow, of_account: &BTreeMap<&str, usize>| {
        let above = if row.user.is_empty() { &row.parent } else { &row.account };
        of_account.get(above.as_str()).map_or(0, |indent| indent + 1)
    };
    let mut indents = Vec::new();
    for Member { row, .. } in members {
        let own = indent(row, &of_account);
        indents.push(own);
        if row.user.is_empty() {
            of_account.insert(&row.account, own);
        }
    }
    indents
}

/// Lines with the associations that the conditions take, by `of`: their account or user.
pub(super) fn grouped(
    directory: &Directory,
    conditions: &Conditions,
    of: fn(&AssociationRow) -> &str,
) -> BTreeMap<String, Vec<AccountingLine>> {
    let mut groups: BTreeMap<String, Vec<AccountingLine>> = BTreeMap::new();
    if !conditions.has(Key::WithAssociations) {
        return groups;
    }
    let members = directory.associations();
    for member in members.iter().filter(|it| takes_association(directory, it, conditions)) {
        groups.entry(of(&member.row).to_owned()).or_default().push(AccountingLine {
            cluster: directory.cluster.clone(),
            association: Some(Arc::new(shown(directory, member, conditions))),
            ..AccountingLine::default()
        });
    }
    groups
}

/// The line of an account or a user, for each of its associations.
pub(super) fn repeated(line: AccountingLine, associations: Option<Vec<AccountingLine>>) -> Vec<AccountingLine> {
    let Some(associations) = associations else { return vec![line] };
    let with = |it: AccountingLine| AccountingLine { cluster: it.cluster, association: it.association, ..line.clone() };
    associations.into_iter().map(with).collect()
}

/// The association as the conditions ask for it.
pub(super) fn shown(directory: &Directory, member: &Member, conditions: &Conditions) -> AssociationLine {
    let is_own = conditions.has(Key::WithoutParentLimits) || conditions.has(Key::WithoutParentInfo);
    let row = if is_own { &member.row } else { &member.in_force };
    let is_raw = conditions.has(Key::WithRawQos);
    let (qos, qos_ids) = match row.qos.as_ref() {
        _ if is_raw && !is_own => raw_lineage(directory, member),
        Some(changes) if is_own => raw_qos(directory, changes),
        Some(changes) => names_and_ids(directory, changes),
        None => Default::default(),
    };
    let above = if row.user.is_empty() { &row.parent } else { &row.account };
    let parent = Some(above).filter(|_| row.user.is_empty() && !conditions.has(Key::WithoutParentInfo));
    let parent_id = directory.own(above).filter(|_| !conditions.has(Key::WithoutParentInfo));
    AssociationLine {
        qos,
        qos_ids,
        parent: parent.cloned().unwrap_or_default(),
        parent_id: parent_id.map_or(0, |own| own.row.association),
        lineage: directory.lineage(row),
        is_deleted: member.deleted,
        is_default: directory.users.get(&row.user).is_some_and(|user| user.default_account == row.account),
        indent: 0,
        row: row.clone(),
    }
}

fn id(directory: &Directory, name: &str) -> String {
    directory.qos_named(name).map(|row| row.qos.to_string()).unwrap_or_default()
}

/// By name.
fn names_and_ids(directory: &Directory, changes: &NameChanges) -> (String, String) {
    let mut names = changes.add.clone();
    names.sort();
    let ids: Vec<String> = names.iter().map(|name| id(directory, name)).collect();
    (names.join(","), ids.join(","))
}

/// As it was set for the association, and for each account above it.
fn raw_lineage(directory: &Directory, member: &Member) -> (String, String) {
    let (mut names, mut ids, mut next) = (Vec::new(), Vec::new(), Some(member));
    while let Some(Member { row, in_force, .. }) = next {
        let is_top = row.account == ROOT;
        if let Some(changes) = row.qos.as_ref().or(in_force.qos.as_ref().filter(|_| is_top)) {
            let (of_names, of_ids) = raw_qos(directory, changes);
            names.push(of_names);
            ids.push(of_ids);
        }
        next = directory.own(if row.user.is_empty() { &row.parent } else { &row.account }).filter(|_| !is_top);
    }
    (names.join(","), ids.join(","))
}

/// As it was set: `+fast,-normal`.
fn raw_qos(directory: &Directory, changes: &NameChanges) -> (String, String) {
    let with_ids = |names: &[String]| names.iter().map(|name| id(directory, name)).collect();
    let ids = NameChanges { replace: changes.replace, add: with_ids(&changes.add), remove: with_ids(&changes.remove) };
    (signed(changes), signed(&ids))
}
