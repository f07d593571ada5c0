//! Descriptions of what `sacctmgr` requests. The transactions of accounting have each row that it changed.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AdminLevel, AssociationFilter, AssociationSettings, ChangeAccounting, Limit, NameChanges, QosSettings,
};

use crate::cluster::description::{Description, shortened};

/// Changes, or limits of one change, that the audit reads of one command. More would not fit in its entry.
const CHANGES_MAX: usize = 64;

pub(super) fn changes(command: &ChangeAccounting) -> Description {
    command
        .changes
        .iter()
        .take(CHANGES_MAX)
        .filter_map(|it| it.change.as_ref())
        .fold(Description::of("accounting"), add)
}

fn add(said: Description, change: &Change) -> Description {
    let verb = |verb: &str| said.flag(verb, true);
    let level = |level: Option<i32>| Some(AdminLevel::try_from(level?).ok()?.as_str_name().replace("ADMIN_LEVEL_", ""));
    match change {
        Change::AddAccounts(it) => {
            verb("add-account").list("names", &it.names).field("parent", &it.parent).association(it.settings.as_ref())
        }
        Change::AddUsers(it) => verb("add-user")
            .list("names", &it.names)
            .list("accounts", &it.accounts)
            .list("partitions", &it.partitions)
            .optional("admin_level", level(it.admin_level))
            .list("wckeys", &it.wckeys)
            .association(it.settings.as_ref()),
        Change::AddQos(it) => verb("add-qos").list("names", &it.names).qos(it.settings.as_ref()),
        Change::ModifyAccounts(it) => verb("modify-account")
            .filter(it.filter.as_ref())
            .optional("parent", it.parent.as_ref())
            .flag("reset_usage", it.reset_usage)
            .association(it.settings.as_ref()),
        Change::ModifyUsers(it) => verb("modify-user")
            .filter(it.filter.as_ref())
            .optional("admin_level", level(it.admin_level))
            .optional("default_account", it.default_account.as_ref())
            .optional("new_name", it.new_name.as_ref())
            .flag("reset_usage", it.reset_usage)
            .association(it.settings.as_ref()),
        Change::ModifyQos(it) => verb("modify-qos").list("names", &it.names).qos(it.settings.as_ref()),
        Change::DeleteAccounts(it) => {
            verb("delete-account").filter(Some(it)).flag("only-associations", it.keeps_accounts)
        }
        Change::DeleteUsers(it) => verb("delete-user").filter(Some(it)),
        Change::DeleteQos(it) => verb("delete-qos").list("names", &it.names),
        Change::AddCoordinators(it) => verb("add-coordinator").list("accounts", &it.accounts).list("users", &it.users),
        Change::DeleteCoordinators(it) => {
            verb("delete-coordinator").list("accounts", &it.accounts).list("users", &it.users)
        }
        Change::DeleteWckeys(it) => verb("delete-wckey").list("users", &it.users).list("wckeys", &it.wckeys),
        Change::ModifyJobs(it) => verb("modify-job").field("count", it.jobs.len()),
        Change::ChangeResources(it) => verb(&format!("{}-resource", it.how().as_str_name().to_lowercase()))
            .list("names", &it.licenses)
            .optional("count", it.count)
            .optional("allowed", it.allowed)
            .optional("last_consumed", it.last_consumed),
    }
}

impl Description {
    fn filter(self, filter: Option<&AssociationFilter>) -> Self {
        let Some(it) = filter else { return self };
        self.list("accounts", &it.accounts).list("users", &it.users).list("partitions", &it.partitions)
    }

    fn association(self, settings: Option<&AssociationSettings>) -> Self {
        let Some(it) = settings else { return self };
        self.optional("shares", it.shares)
            .optional("priority", it.priority)
            .name_changes("qos", it.qos.as_ref())
            .optional("default_qos", it.default_qos.as_ref())
            .limits(&it.limits)
    }

    fn qos(self, settings: Option<&QosSettings>) -> Self {
        let Some(it) = settings else { return self };
        self.optional("priority", it.priority)
            .name_changes("flags", it.flags.as_ref())
            .name_changes("preempt", it.preempt.as_ref())
            .flag("reset_usage", it.reset_usage)
            .limits(&it.limits)
    }

    fn name_changes(self, key: &str, changes: Option<&NameChanges>) -> Self {
        let Some(it) = changes else { return self };
        self.list(&format!("{key}{}", if it.replace { "" } else { "+" }), &it.add).list(&format!("{key}-"), &it.remove)
    }

    /// As `max_jobs=4 grp_tres=cpu=-1`, where -1 removes a limit.
    fn limits(self, limits: &[Limit]) -> Self {
        limits.iter().take(CHANGES_MAX).fold(self, |said, limit| {
            let key = limit.kind().as_str_name().trim_start_matches("LIMIT_KIND_").to_lowercase();
            let sign = if limit.tres.is_empty() { "" } else { "=" };
            said.field(&key, format_args!("{}{sign}{}", shortened(&limit.tres), limit.value.cast_signed()))
        })
    }
}
