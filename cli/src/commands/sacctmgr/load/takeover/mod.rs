//! The accounts of another site, for `muster import slurm`.
//!
//! They become lines of a flat file, and the planner of `load` says what to add and change. Unlike `load`, what the other
//! site has removed from an account, user or QOS is removed here too.

mod lines;
mod qos;
mod removals;

use std::cell::RefCell;
use std::collections::BTreeMap;

use muster_channel::CallError;
use muster_proto::durable::ConfigFiles;
use muster_proto::durable::accounting_change::Change;
use muster_simulate::VirtualCluster;

use super::super::session::Session;
use super::super::stop::Stop;
use super::CHANGES_MAX;
use super::plan::{LoadPlan, allow_any_default_qos};
use crate::connect::Site;

/// A line of `sacctmgr show`, by the name of each field.
pub(crate) type OldRow = BTreeMap<String, String>;

/// What `sacctmgr show` has printed at the other site.
pub(crate) struct OldAccounts {
    pub(crate) qos: Vec<OldRow>,
    /// With only their own limits.
    pub(crate) associations: Vec<OldRow>,
    pub(crate) accounts: Vec<OldRow>,
    pub(crate) organizations: Vec<OldRow>,
    pub(crate) users: Vec<OldRow>,
    pub(crate) wckeys: Vec<OldRow>,
}

/// The result.
#[derive(Debug, Default)]
pub(crate) struct Takeover {
    pub(crate) changes: usize,
    /// The changes that the cluster has refused. `left_out` names them.
    pub(crate) refused: usize,
    /// Why, and what.
    pub(crate) left_out: Vec<(String, String)>,
    /// The settings and changes that have not arrived: the name of their kind, and the instance.
    pub(crate) lost: Vec<(String, String)>,
}

impl Takeover {
    fn leave_out(&mut self, why: &str, what: String) {
        self.left_out.push((why.to_owned(), what));
    }

    /// `setting` is `KEY=VALUE`, or for an item of a list `KEY=ITEM=VALUE` or `Flags=ITEM`.
    fn lose_setting(&mut self, setting: &str, owner: &str) {
        let name = match setting.rsplit_once('=') {
            Some((name, _)) if name != "Flags" => name,
            _ => setting,
        };
        let instance = format!("{setting} of {owner}");
        self.leave_out("settings that Muster does not have", instance.clone());
        self.lost.push((name.to_owned(), instance));
    }

    /// If the cluster refuses some changes, the others are still made.
    fn commit(&mut self, session: &Session, changes: &[Change]) -> Result<(), Stop> {
        match session.try_change(changes)? {
            Ok(()) => self.changes += changes.len(),
            Err(CallError::Refused(_)) if changes.len() > 1 => {
                changes.chunks(changes.len().div_ceil(2)).try_for_each(|half| self.commit(session, half))?;
            }
            Err(refusal @ CallError::Refused(_)) => {
                self.refused += 1;
                let (why, subject) = (Stop::refused(&refusal, "").line(), subject(&changes[0]));
                self.lost.push(("refused".to_owned(), format!("{subject}: {why}")));
                self.leave_out(&format!("refused ({why})"), subject);
            }
            Err(other) => return Err(Stop::refused(&other, "")),
        }
        Ok(())
    }
}

/// Makes the accounts of the cluster equal to `old`. `delete`: also deletes what `old` does not have.
pub(crate) fn take_over(site: &Site, old: &OldAccounts, delete: bool, dry_run: bool) -> Result<Takeover, String> {
    take_over_in(&Session::without_questions(site), old, delete, dry_run)
}

/// Takes the accounts into a new simulated cluster with these files, which shows what the real one would refuse.
pub(crate) fn rehearse_take_over(site: &Site, old: &OldAccounts, files: &ConfigFiles) -> Result<Takeover, String> {
    let rehearsal = Some(RefCell::new(VirtualCluster::new(files)?));
    take_over_in(&Session { rehearsal, ..Session::without_questions(site) }, old, false, false)
}

fn take_over_in(session: &Session, old: &OldAccounts, delete: bool, dry_run: bool) -> Result<Takeover, String> {
    if old.associations.is_empty() || old.qos.is_empty() {
        return Err("Slurm's sacctmgr shows no associations or no QOS: run it as root or SlurmUser".to_owned());
    }
    let mut taken = Takeover::default();
    let known = session.directory().map_err(|stop| stop.line())?;
    let lines = lines::of(old, &mut taken);
    let mut changes = qos::changes(&old.qos, &known, &mut taken);
    changes.extend(removals::of_settings(&lines, &known));
    allow_any_default_qos(&mut changes);
    let deletions = removals::of_rows(old, &lines, &known);
    changes
        .extend(LoadPlan::of_lines(session, &known, lines, Some(&known.cluster)).map_err(|stop| stop.line())?.changes);
    for deletion in deletions {
        match delete {
            true => changes.push(deletion),
            false => taken.leave_out("not in Slurm, and kept (--delete deletes them)", subject(&deletion)),
        }
    }
    if dry_run {
        return Ok(Takeover { changes: changes.len(), ..taken });
    }
    changes.chunks(CHANGES_MAX).try_for_each(|part| taken.commit(session, part)).map_err(|stop| stop.line())?;
    Ok(taken)
}

/// `user alice of physics`
fn subject(change: &Change) -> String {
    let user = |users: &[String], accounts: &[String], partitions: &[String]| {
        let parts =
            [("user ", users), (" of ", accounts), (" in ", partitions)].map(|(word, names)| (word, names.join(",")));
        parts.into_iter().filter(|(_, names)| !names.is_empty()).map(|(word, names)| format!("{word}{names}")).collect()
    };
    match change {
        Change::AddAccounts(it) => format!("account {}", it.names.join(",")),
        Change::ModifyAccounts(it) => format!("account {}", it.filter.clone().unwrap_or_default().accounts.join(",")),
        Change::DeleteAccounts(it) => format!("account {}", it.accounts.join(",")),
        Change::AddUsers(it) => user(&it.names, &it.accounts, &it.partitions),
        Change::ModifyUsers(it) => {
            it.filter.iter().map(|it| user(&it.users, &it.accounts, &it.partitions)).collect::<Vec<String>>().concat()
        }
        Change::DeleteUsers(it) => user(&it.users, &it.accounts, &it.partitions),
        Change::AddQos(it) => format!("QOS {}", it.names.join(",")),
        Change::ModifyQos(it) => format!("QOS {}", it.names.join(",")),
        Change::DeleteQos(it) => format!("QOS {}", it.names.join(",")),
        Change::AddCoordinators(it) | Change::DeleteCoordinators(it) => format!("coordinator {}", it.users.join(",")),
        Change::DeleteWckeys(it) => format!("keys of {}", it.users.join(",")),
        Change::ModifyJobs(_) => "jobs".to_owned(),
        Change::ChangeResources(it) => format!("resource {}", it.licenses.join(",")),
    }
}

/// The fields of a row that have a value, as settings. A list of resources gives one for each of them, so that an unknown
/// one does not take the others with it.
fn settings_in<'a>(row: &'a OldRow, others: &'a [&str]) -> impl Iterator<Item = String> {
    let given = row.iter().filter(|(field, value)| !value.is_empty() && !others.contains(&field.as_str()));
    given.flat_map(|(field, value)| {
        let is_list = field.contains("TRES") || field == "Flags";
        value.split(move |letter| is_list && letter == ',').map(move |item| format!("{field}={item}"))
    })
}
