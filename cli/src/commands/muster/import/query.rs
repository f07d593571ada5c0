//! What the import asks Slurm, beside the jobs. No word has a meaning for a shell, so `ssh` can pass them on.

use std::collections::{BTreeMap, BTreeSet};

use crate::commands::sacctmgr::OldRow;

/// The fields have the names that `sacctmgr` takes as settings too.
const OF_BOTH: &str = "Priority,GrpJobs,GrpJobsAccrue,GrpSubmitJobs,GrpTRES,GrpTRESMins,GrpTRESRunMins,GrpWall,MaxWall,\
    MaxTRESPerJob,MaxTRESPerNode,MaxTRESMinsPerJob,MinPrioThreshold";
const OF_ASSOCIATIONS: &str =
    "Account,User,Partition,ParentName,Fairshare,QOS,DefaultQOS,MaxJobs,MaxJobsAccrue,MaxSubmitJobs";
const OF_QOS: &str = "Name,Flags,GraceTime,Preempt,PreemptMode,PreemptExemptTime,UsageFactor,UsageThreshold,LimitFactor,\
    MaxJobsPU,MaxJobsPA,MaxJobsAccruePU,MaxJobsAccruePA,MaxSubmitJobsPU,MaxSubmitJobsPA,MaxTRESPU,MaxTRESPA,\
    MaxTRESRunMinsPU,MaxTRESRunMinsPA,MinTRESPerJob";

/// One command of Slurm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Query {
    Config,
    Qos,
    Associations,
    Accounts,
    Organizations,
    Users,
    Wckeys,
    Usage,
    Events,
    Queue,
    /// Of associations. Slurm has them since 23.02.
    Comments,
    /// `MaxTRESRunMins` of associations, which older exports lack.
    RunMinutes,
    Nodes,
    Partitions,
    Reservations,
    Licenses,
    /// Remote licenses, as slurmdbd has them.
    Resources,
    Triggers,
    /// The jobs of `Queue`, with their owners and sizes.
    Owners,
    /// Only these tell in all versions of Slurm which jobs belong to a crontab.
    Descriptions,
    /// `Events` with the reasons, which older exports lack.
    Reasons,
}

/// One command of Slurm about a single job or user.
#[derive(Clone, Copy)]
pub(super) enum Detail<'a> {
    Description(u32),
    Script(u32),
    Crontab(&'a str),
}

impl Detail<'_> {
    /// Its file in an exported folder.
    pub(super) fn file(self) -> String {
        match self {
            Self::Description(id) => format!("description-{id}"),
            Self::Script(id) => format!("script-{id}"),
            Self::Crontab(user) => format!("crontab-{user}"),
        }
    }

    /// The program and its arguments.
    pub(super) fn words(self) -> Vec<String> {
        let line = match self {
            Self::Description(id) => format!("scontrol show job {id}"),
            Self::Script(id) => format!("scontrol write batch_script {id} -"),
            Self::Crontab(user) => format!("scrontab -u {user} -l"),
        };
        line.split(' ').map(str::to_owned).collect()
    }
}

impl Query {
    pub(super) const REQUIRED: [Self; 16] = [
        Self::Config,
        Self::Qos,
        Self::Associations,
        Self::Accounts,
        Self::Organizations,
        Self::Users,
        Self::Wckeys,
        Self::Usage,
        Self::Events,
        Self::Queue,
        Self::Comments,
        Self::RunMinutes,
        Self::Nodes,
        Self::Partitions,
        Self::Reservations,
        Self::Licenses,
    ];
    /// These have no restrictions. The import continues without one, and says so.
    pub(super) const OPTIONAL: [Self; 5] =
        [Self::Resources, Self::Triggers, Self::Owners, Self::Descriptions, Self::Reasons];

    /// Whether only a site with slurmdbd can answer.
    pub(super) fn needs_database(self) -> bool {
        self == Self::Usage || !self.format().is_empty()
    }

    /// Its file in an exported folder.
    pub(super) fn file(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// The program and its arguments.
    pub(super) fn words(self, cluster: &str) -> Vec<String> {
        let show = |what: &str| format!("sacctmgr -nP show {what} format={}", self.format());
        let line = match self {
            Self::Config => "scontrol show config".to_owned(),
            Self::Qos => show("qos"),
            Self::Associations => show(&format!("association cluster={cluster} WOPLimits WithRawQOSLevel")),
            Self::Comments => show(&format!("association cluster={cluster}")),
            Self::RunMinutes => show(&format!("association cluster={cluster} WOPLimits")),
            Self::Accounts => show("account WithCoord"),
            Self::Organizations => show("account"),
            Self::Users => show(&format!("user cluster={cluster}")),
            Self::Wckeys => show(&format!("wckey cluster={cluster}")),
            Self::Usage => "scontrol -o show assoc_mgr flags=assoc,qos".to_owned(),
            Self::Events | Self::Reasons => show(&format!("event cluster={cluster} start=2008-01-01")),
            Self::Queue => "squeue -ah -o %i".to_owned(),
            Self::Nodes => "scontrol -a show node".to_owned(),
            Self::Partitions => "scontrol -a show partition".to_owned(),
            Self::Reservations => "scontrol show reservation".to_owned(),
            Self::Licenses => "scontrol show licenses".to_owned(),
            Self::Resources => show(&format!("resource WithClusters cluster={cluster}")),
            Self::Triggers => "strigger --get --noheader".to_owned(),
            Self::Owners => "squeue -ah -o %A,%T,%D,%u".to_owned(),
            Self::Descriptions => "scontrol -ao show job".to_owned(),
        };
        line.split(' ').map(str::to_owned).collect()
    }

    /// Free text comes last, because it may contain the delimiter.
    fn format(self) -> String {
        match self {
            Self::Qos => format!("{OF_QOS},{OF_BOTH},Description"),
            Self::Associations => format!("{OF_ASSOCIATIONS},{OF_BOTH}"),
            Self::Comments => "Account,User,Partition,Comment".to_owned(),
            Self::RunMinutes => "Account,User,Partition,MaxTRESRunMins".to_owned(),
            Self::Accounts => "Account,Coordinators,Description".to_owned(),
            Self::Organizations => "Account,Organization".to_owned(),
            Self::Users => "User,DefaultAccount,AdminLevel,DefaultWCKey".to_owned(),
            Self::Wckeys => "User,WCKey".to_owned(),
            Self::Events => "NodeName,TimeStart,TimeEnd,State,TRES".to_owned(),
            Self::Reasons => format!("{},Reason", Self::Events.format()),
            Self::Resources => "Name,Server,ServerType,Count,Allowed,Flags,Description".to_owned(),
            _ => String::new(),
        }
    }

    /// The lines of `sacctmgr`, by field. A shorter line continues a description, and is left out.
    pub(super) fn rows(self, text: &str) -> Vec<OldRow> {
        let format = self.format();
        let count = format.split(',').count();
        // Muster takes no control character in a text, and the account must not be lost over one.
        let value = |text: &str| text.replace(char::is_control, " ");
        let row = |line: &str| format.split(',').map(str::to_owned).zip(line.splitn(count, '|').map(value)).collect();
        text.lines().map(row).filter(|row: &OldRow| row.len() == count).collect()
    }

    /// The same for the tables that give rights.
    ///
    /// # Errors
    /// A name has two lines. Free text with a line break can imitate the line of another user or account.
    pub(super) fn trusted_rows(self, text: &str) -> Result<Vec<OldRow>, String> {
        let rows = self.rows(text);
        let key = match self {
            Self::Qos => "Name",
            Self::Accounts | Self::Organizations => "Account",
            Self::Users => "User",
            _ => return Ok(rows),
        };
        let mut seen = BTreeSet::new();
        match rows.iter().map(|row| row[key].clone()).find(|name| !seen.insert(name.clone())) {
            None => Ok(rows),
            Some(name) => Err(format!(
                "Slurm's list of {} has two lines for {name:?}. A description or WCKey probably contains a line break: \
                 change it with Slurm's sacctmgr",
                self.file()
            )),
        }
    }
}

/// Adds a field that has a query of its own. Comments do, because free text must not imitate the line of an association.
pub(super) fn with_field(mut associations: Vec<OldRow>, rows: &[OldRow], field: &str) -> Vec<OldRow> {
    let key = |row: &OldRow| ["Account", "User", "Partition"].map(|field| row[field].clone());
    let values: BTreeMap<_, _> = rows.iter().map(|row| (key(row), &row[field])).collect();
    for row in &mut associations {
        let value = values.get(&key(row)).map(|text| (field.to_owned(), text.to_string()));
        row.extend(value);
    }
    associations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_goes_to_its_association() {
        let comments = Query::Comments.rows("physics|||the lab|ours\nphysics|bob||a\tguest\n");
        let bare = Query::Comments.rows("physics|bob||\nphysics|||\n");
        let texts: Vec<String> =
            with_field(bare, &comments, "Comment").iter().map(|row| row["Comment"].clone()).collect();
        assert_eq!(texts, ["a guest", "the lab|ours"]);
    }

    #[test]
    fn free_text_gives_no_rights() {
        let rows = Query::Users.trusted_rows("mallory|a|None|x|Administrator\n").unwrap();
        assert_eq!(rows[0]["AdminLevel"], "None");
        let forged = Query::Accounts.trusted_rows("physics||ours\nsub|mallory|x\nphysics|mallory|y\n");
        assert!(forged.is_err_and(|why| why.contains("physics")));
    }
}
