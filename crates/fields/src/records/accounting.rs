//! Lines of `sacctmgr list`: accounts, users, associations, QOS, and records that only some lists have.

use std::borrow::Cow;
use std::sync::Arc;

use muster_dialect::tres::{TresList, TresName, sorted_by_name};
use muster_proto::durable::{AccountRow, AssociationRow, Limit, LimitKind, QosRow, UserRow};

use crate::field::Record;
use crate::value::{Value, made};

/// The parts of a line. A field of a part that the line does not have is empty.
#[derive(Debug, Clone, Default)]
pub struct AccountingLine {
    pub cluster: Arc<str>,
    pub account: Option<Arc<AccountRow>>,
    pub user: Option<Arc<UserRow>>,
    pub association: Option<Arc<AssociationLine>>,
    pub qos: Option<Arc<QosRow>>,
    /// Coordinators of the account, or accounts that the user coordinates.
    pub coordinators: Arc<str>,
    /// The accounts that name the user as their coordinator.
    pub directly_coordinated: Vec<String>,
    /// Values of other records, by the title of their column.
    pub cells: Vec<(&'static str, Value<'static>)>,
}

/// An association with the values that are shown for it.
#[derive(Debug, Clone, Default)]
pub struct AssociationLine {
    /// With or without what it inherits.
    pub row: AssociationRow,
    /// "normal,fast", or with `+` and `-` as they were set.
    pub qos: String,
    /// The same with the numbers of the QOS.
    pub qos_ids: String,
    /// The account above; empty for users.
    pub parent: String,
    pub parent_id: u32,
    /// The way from the root: `/physics/0-alice/`.
    pub lineage: String,
    pub is_deleted: bool,
    /// It is of its user's default account.
    pub is_default: bool,
    /// `tree`: the level of the account. Else 0.
    pub indent: usize,
}

/// A column: where its value comes from, and how a user's format names it.
#[derive(Clone, Copy)]
pub struct AccountingField {
    pub(crate) title: &'static str,
    /// Least letters of its name, because names may be cut.
    pub(crate) letters: usize,
    pub(crate) width: usize,
    /// `None`: only in [`AccountingLine::cells`].
    pub(crate) value: Option<fn(&AccountingLine) -> Value<'_>>,
}

impl Record for AccountingLine {
    type Take = AccountingField;

    fn value(&self, take: AccountingField) -> Value<'_> {
        let cell = self.cells.iter().find(|(title, _)| *title == take.title);
        cell.map(|(_, value)| value.clone()).or_else(|| take.value.map(|value| value(self))).unwrap_or(Value::Absent)
    }
}

impl AccountingLine {
    /// The cell of an account, a user or a QOS that was deleted.
    pub const DELETED: (&'static str, Value<'static>) = ("Flags", Value::Text(Cow::Borrowed("Deleted")));

    pub(crate) fn is_deleted(&self) -> bool {
        self.cells.contains(&Self::DELETED)
    }

    fn limits(&self) -> &[Limit] {
        match (&self.association, &self.qos) {
            (Some(association), _) => &association.row.limits,
            (None, Some(qos)) => &qos.limits,
            (None, None) => &[],
        }
    }

    /// A limit of jobs, times or priorities.
    pub(crate) fn limit(&self, kind: LimitKind) -> Option<u64> {
        self.limits().iter().find(|limit| limit.kind() == kind).map(|limit| limit.value)
    }

    /// A limit of one resource.
    pub(crate) fn limit_of(&self, kind: LimitKind, tres: &str) -> Value<'_> {
        let limit = self.limits().iter().find(|limit| limit.kind() == kind && limit.tres == tres);
        limit.map_or(Value::Absent, |limit| Value::Number(i64::try_from(limit.value).unwrap_or(i64::MAX)))
    }

    /// `cpu=9,mem=2G`
    pub(crate) fn tres(&self, kind: LimitKind) -> Value<'_> {
        made(tres_text(self.limits(), kind))
    }
}

/// The limits of resources of one kind: `cpu=9,mem=2G`.
pub fn tres_text(limits: &[Limit], kind: LimitKind) -> String {
    let own = limits.iter().filter(|limit| limit.kind() == kind);
    let list = own.filter_map(|limit| Some((TresName::parse(&limit.tres)?, limit.value))).collect();
    sorted_by_name(&TresList(list).to_string())
}
