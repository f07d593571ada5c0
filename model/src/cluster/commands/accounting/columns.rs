//! How transactions name rows and their values. The words are those that Slurm 22.05 prints.

use std::collections::BTreeMap;

use muster_proto::durable::record_row::About;
use muster_proto::durable::{AccountRow, Limit, NameChanges, UserRow};

use crate::accounting::{Association, Qos};

/// Values by their names. Values that are not set are left out.
#[derive(Default)]
pub(super) struct Columns(BTreeMap<String, String>);

/// A row as transactions describe it.
pub(super) struct RowDescription {
    /// "Accounts"
    pub(super) entity: &'static str,
    /// When it is added: `physics`.
    pub(super) name: String,
    /// When it is changed or removed: `name='physics'`.
    pub(super) condition: String,
    pub(super) account: String,
    pub(super) user: String,
    pub(super) columns: Columns,
    /// The record that is kept when it is removed.
    pub(super) deletion: About,
}

impl RowDescription {
    pub(super) fn of_account(row: &AccountRow) -> Self {
        let columns = Columns::default()
            .text("description", &row.description)
            .text("organization", &row.organization)
            .text("coordinators", &row.coordinators.join(","));
        Self {
            account: row.name.clone(),
            ..Self::named("Accounts", &row.name, columns, About::DeletedAccount(row.clone()))
        }
    }

    pub(super) fn of_user(row: &UserRow) -> Self {
        // Slurm counts admin levels from 1.
        let columns = Columns::default()
            .number("admin_level", Some(row.admin_level() as u32 + 1))
            .text("default_acct", &row.default_account)
            .text("default_wckey", &row.default_wckey)
            .text("wckeys", &row.wckeys.join(","));
        Self { user: row.name.clone(), ..Self::named("Users", &row.name, columns, About::DeletedUser(row.clone())) }
    }

    pub(super) fn of_association(Association { row, .. }: &Association) -> Self {
        let columns = Columns::of_limits(&row.limits)
            .text("acct", &row.account)
            .text("user", &row.user)
            .text("partition", &row.partition)
            .text("parent_acct", &row.parent)
            .number("shares", Some(row.shares))
            .number("priority", Some(row.priority))
            .text("qos", &row.qos.as_ref().map(signed).unwrap_or_default())
            .text("def_qos", &row.default_qos)
            .text("comment", &row.comment);
        let name = format!("id_assoc={}", row.association);
        let named = Self::named("Associations", &name, columns, About::DeletedAssociation(row.clone()));
        Self { condition: name, account: row.account.clone(), user: row.user.clone(), ..named }
    }

    pub(super) fn of_qos(Qos { row, .. }: &Qos) -> Self {
        let decimal = |millionths: u64| format!("{}.{:06}", millionths / 1_000_000, millionths % 1_000_000);
        let columns = Columns::of_limits(&row.limits)
            .text("description", &row.description)
            .number("priority", Some(row.priority))
            .text("flags", &row.flags.join(","))
            .text("preempt", &row.preempt.join(","))
            .text("preempt_mode", &row.preempt_mode)
            .number("grace_time", Some(row.grace_s))
            .number("preempt_exempt_time", row.preempt_exempt_s)
            .number("usage_factor", row.usage_factor.map(decimal))
            .number("limit_factor", row.limit_factor.map(decimal))
            .number("usage_thres", row.usage_threshold.map(decimal));
        Self::named("QOS", &row.name, columns, About::DeletedQos(row.clone()))
    }

    fn named(entity: &'static str, name: &str, columns: Columns, deletion: About) -> Self {
        let (account, user) = Default::default();
        Self { entity, name: name.to_owned(), condition: format!("name='{name}'"), account, user, columns, deletion }
    }
}

impl Columns {
    /// What is different from `before`: `max_jobs=40, grp_tres/cpu=NULL`.
    pub(super) fn since(&self, before: &Self) -> String {
        let set = self.0.iter().filter(|(name, value)| before.0.get(*name) != Some(value));
        let cleared = before.0.keys().filter(|name| !self.0.contains_key(*name)).map(|name| format!("{name}=NULL"));
        set.map(|(name, value)| format!("{name}={value}")).chain(cleared).collect::<Vec<_>>().join(", ")
    }

    fn of_limits(limits: &[Limit]) -> Self {
        let column = |limit: &Limit| {
            let kind = limit.kind().as_str_name().trim_start_matches("LIMIT_KIND_").to_lowercase();
            (if limit.tres.is_empty() { kind } else { format!("{kind}/{}", limit.tres) }, limit.value.to_string())
        };
        Self(limits.iter().map(column).collect())
    }

    fn number(mut self, name: &str, value: Option<impl ToString>) -> Self {
        self.0.extend(value.map(|value| (name.to_owned(), value.to_string())));
        self
    }

    fn text(mut self, name: &str, value: &str) -> Self {
        self.0.extend((!value.is_empty()).then(|| (name.to_owned(), format!("'{value}'"))));
        self
    }
}

/// `fast,slow`, or `+fast,-normal`.
fn signed(names: &NameChanges) -> String {
    let added = names.add.iter().map(|name| if names.replace { name.clone() } else { format!("+{name}") });
    added.chain(names.remove.iter().map(|name| format!("-{name}"))).collect::<Vec<_>>().join(",")
}
