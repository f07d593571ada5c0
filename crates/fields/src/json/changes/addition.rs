//! `accounts_association` and `users_association`, which are `sacctmgr add`. What exists stays as it is.

use muster_proto::durable::{AddAccounts, AddUsers, AssociationSettings, LimitKind};

use super::association::{SettingPaths, read_settings};
use super::builder::ChangeBuilder;
use super::record::Record;
use super::user::read_level;
use crate::note::Problem;
use crate::request::{Member, Warnings};

const PATHS: SettingPaths = SettingPaths {
    shares: "fairshare",
    qos: "qoslevel",
    default_qos: "defaultqos",
    limits: &[
        ("grpjobs", LimitKind::GrpJobs, false),
        ("grpjobsaccrue", LimitKind::GrpJobsAccrue, false),
        ("grpsubmitjobs", LimitKind::GrpSubmitJobs, false),
        ("grptres", LimitKind::GrpTres, true),
        ("grptresmins", LimitKind::GrpTresMins, true),
        ("grptresrunmins", LimitKind::GrpTresRunMins, true),
        ("grpwall", LimitKind::GrpWall, false),
        ("maxjobs", LimitKind::MaxJobs, false),
        ("maxjobsaccrue", LimitKind::MaxJobsAccrue, false),
        ("maxsubmitjobs", LimitKind::MaxSubmitJobs, false),
        ("maxtresminsperjob", LimitKind::MaxTresMinsPerJob, true),
        ("maxtresperjob", LimitKind::MaxTresPerJob, true),
        ("maxtrespernode", LimitKind::MaxTresPerNode, true),
        ("maxtresrunmins", LimitKind::Unspecified, true),
        ("maxwalldurationperjob", LimitKind::MaxWallPerJob, false),
        ("minpriothresh", LimitKind::MinPrioThreshold, false),
    ],
};

pub fn added_accounts(
    builder: ChangeBuilder<'_>,
    body: &Member<'_>,
    warnings: &mut Warnings,
) -> Result<AddAccounts, Problem> {
    Record::read(body, warnings, |body| {
        let (parent, settings) = read_association(&builder, body)?;
        Ok(AddAccounts {
            names: required_names(body, "association_condition/accounts")?,
            description: body.name("account/description")?,
            organization: body.name("account/organization")?,
            parent,
            settings,
        })
    })
}

/// `parent` has no effect: the parent of a user is the account.
pub fn added_users(
    builder: ChangeBuilder<'_>,
    body: &Member<'_>,
    warnings: &mut Warnings,
) -> Result<AddUsers, Problem> {
    Record::read(body, warnings, |body| {
        let mut change = AddUsers {
            names: required_names(body, "association_condition/users")?,
            accounts: body.names("association_condition/accounts")?.unwrap_or_default(),
            partitions: body.get("association_condition/partitions", Member::texts)?.unwrap_or_default(),
            wckeys: body.names("association_condition/wckeys")?.unwrap_or_default(),
            default_account: body.name("user/defaultaccount")?.unwrap_or_default(),
            default_wckey: body.name("user/defaultwckey")?,
            admin_level: read_level(body, "user/adminlevel")?,
            settings: read_association(&builder, body)?.1,
        };
        if let Some(id) = body.number("user/defaultqos", 0_u32)?.filter(|id| *id != 0) {
            change
                .settings
                .get_or_insert_default()
                .default_qos
                .get_or_insert(builder.directory.qos_name(&id.to_string()));
        }
        if !change.default_account.is_empty() && !change.accounts.contains(&change.default_account) {
            // As in slurmrestd, and unlike sacctmgr, the default gives no association.
            change.default_account.clear();
            body.warnings.add("Ignoring a default that is not among the accounts".to_owned(), "#/user/defaultaccount/");
        }
        let adds_nothing = change.accounts.is_empty() && change.wckeys.is_empty();
        if adds_nothing { Err(body.missing("association_condition/accounts")) } else { Ok(change) }
    })
}

/// The parent and the settings of the new associations.
fn read_association(
    builder: &ChangeBuilder<'_>,
    body: &mut Record<'_, '_>,
) -> Result<(String, Option<AssociationSettings>), Problem> {
    builder.check_cluster(body, "association_condition/clusters")?;
    let read = |it: &mut Record<'_, '_>| {
        Ok((it.name("parent")?.unwrap_or_default(), read_settings(builder, it, &PATHS, None)?))
    };
    let found = body.get("association_condition/association", |object, warnings| Record::read(object, warnings, read));
    Ok(found?.unwrap_or_default())
}

fn required_names(body: &mut Record<'_, '_>, path: &str) -> Result<Vec<String>, Problem> {
    body.names(path)?.filter(|names| !names.is_empty()).ok_or_else(|| body.missing(path))
}
