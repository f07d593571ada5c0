//! The bodies that have lists of records.

use muster_dialect::errno;
use muster_proto::durable::accounting_change::Change;

use super::builder::ChangeBuilder;
use super::record::Record;
use super::{account, association, limits, qos, user};
use crate::accounts::site::TRES_MARKER;
use crate::note::Problem;
use crate::request::{Member, Warnings};

/// The lists of `POST config`. Each may name records of those before it.
pub const ALL_LISTS: &[&str] = &["clusters", "tres", "qos", "accounts", "associations", "wckeys", "users", "instances"];

/// The changes for the lists with these keys. The body needs at least one of them.
pub fn posted_lists(
    mut builder: ChangeBuilder<'_>,
    keys: &[&str],
    body: &Member<'_>,
    warnings: &mut Warnings,
) -> Result<Vec<Change>, Problem> {
    Record::read(body, warnings, |body| {
        let mut has_list = false;
        for key in keys {
            has_list |= body.each(key, |record| read(&mut builder, key, record))?.is_some();
        }
        account::check_coordinators(&builder)?;
        if has_list { Ok(builder.finish()) } else { Err(body.missing(&keys.join("|"))) }
    })
}

fn read(builder: &mut ChangeBuilder<'_>, list: &str, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    match list {
        _ if record.skip_if_deleted() => Ok(()),
        "clusters" => check_cluster(builder, record),
        "tres" | "TRES" => check_tres(builder, record),
        "qos" => qos::read(builder, record),
        "accounts" => account::read(builder, record),
        "associations" => association::read(builder, record),
        "wckeys" => user::read_wckey(builder, record, None),
        "users" => user::read(builder, record),
        _ => Err(Problem::new(errno::ESLURM_NOT_SUPPORTED, "This version keeps no such records", format!("#/{list}/"))),
    }
}

/// All fields of the one cluster follow from its configuration.
fn check_cluster(builder: &ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    record.skip(&["controller", "nodes", "associations", "rpc_version", "select_plugin", "tres"]);
    record.check_flags(&["MULTIPLE_SLURMD"])?;
    builder.check_cluster(record, "name")
}

fn check_tres(builder: &ChangeBuilder<'_>, record: &mut Record<'_, '_>) -> Result<(), Problem> {
    record.skip(&["count"]);
    if record.has("type", TRES_MARKER) {
        record.skip(&["type", "name", "id"]);
        return Ok(());
    }
    if builder.tres.contains(&limits::tres_name(record, &builder.tres)?) {
        return Ok(());
    }
    Err(record.problem("type", errno::ESLURM_NOT_SUPPORTED, "Add the resource to AccountingStorageTRES in slurm.conf"))
}
