//! `list tres`, `wckeys`, `problems` and `runawayjobs`.

use std::collections::BTreeSet;

use muster_fields::accounts::{Directory, Key, Member, lines, part, site};
use muster_fields::records::AccountingLine;
use muster_fields::{Value, json};
use muster_proto::durable::AdminLevel;
use muster_proto::wire::AccountingPart;

use super::super::clusters::Usual;
use super::super::parse::conditions::{Known, read_conditions};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use crate::connect::{own_name, to_stdout, user_id, user_ids};

pub(super) fn tres(session: &Session, words: &[Word]) -> Result<(), Stop> {
    const KNOWN: &[Known] = &[(Key::Types, "types", 1), (Key::Names, "names", 1), (Key::Ids, "ids", 1)];
    let conditions = read_conditions(words, KNOWN, Key::Qos)?;
    let lines = site::tres(&session.site.config, &conditions);
    match session.notation {
        Some(notation) => session.print_data(notation, |out| json::tracked_tres(out, "TRES", &lines)),
        None => print(session, &conditions, "type,name%15,id", &lines),
    }
}

pub(super) fn wckeys(session: &Session, words: &[Word]) -> Result<(), Stop> {
    const KNOWN: &[Known] = &[
        (Key::Names, "names", 1),
        (Key::Names, "wckeys", 1),
        (Key::Users, "users", 1),
        (Key::Clusters, "clusters", 1),
    ];
    let conditions = read_conditions(words, KNOWN, Key::Names)?;
    let lines = session.gather(conditions.of(Key::Clusters), Usual::All, |one| {
        require_operator(one, "Your user doesn't have privilege to perform this action")?;
        Ok(lines::wckeys(&one.directory_for(&conditions, part::of_wckeys)?, &conditions))
    })?;
    match session.notation {
        Some(notation) => session.print_data(notation, |out| json::wckeys(out, &lines)),
        None => print(session, &conditions, "wckey,cluster,user", &lines),
    }
}

/// Accounts without an association or without users, and users without an account or without a uid.
pub(super) fn problems(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, &[(Key::Clusters, "clusters", 1)], Key::Names)?;
    let mut seen = BTreeSet::new();
    let directories = session.gather(conditions.of(Key::Clusters), Usual::All, |one| {
        require_operator(one, "Access/permission denied")?;
        Ok(vec![one.directory()?])
    })?;
    let mut found = problems_of(&directories);
    // Several clusters may have the same user.
    found.retain(|problem| seen.insert(problem.clone()));
    let line = |(cluster, account, user, problem): Problem| {
        let text = |text: String| Value::Text(text.into());
        let cells = vec![("Account", text(account)), ("User", text(user)), ("Problem", text(problem.to_owned()))];
        AccountingLine { cluster: cluster.into(), cells, ..AccountingLine::default() }
    };
    print(session, &conditions, "cluster,account,user,problem", &found.into_iter().map(line).collect::<Vec<_>>())
}

/// Cluster, account, user, and what is wrong.
type Problem = (String, String, String, &'static str);

/// An association in one cluster is enough for an account or a user.
fn problems_of(directories: &[Directory]) -> Vec<Problem> {
    let members: Vec<Vec<Member>> = directories.iter().map(Directory::associations).collect();
    let rows = || members.iter().flatten().map(|member| &member.row);
    let placed_accounts: BTreeSet<&String> = rows().map(|row| &row.account).collect();
    let placed_users: BTreeSet<&String> = rows().map(|row| &row.user).collect();
    let line = |cluster: &str, account: &str, user: &str, problem: &'static str| {
        (cluster.to_owned(), account.to_owned(), user.to_owned(), problem)
    };
    let accounts = directories.iter().flat_map(|directory| directory.accounts.keys());
    let unplaced = accounts.filter(|name| !placed_accounts.contains(name));
    let mut found: Vec<Problem> = unplaced.map(|name| line("", name, "", "Account has no Associations")).collect();
    for (directory, members) in directories.iter().zip(&members) {
        let with_users: BTreeSet<&String> =
            members.iter().filter(|it| !it.row.user.is_empty()).map(|it| &it.row.account).collect();
        let empty = directory.accounts.keys().filter(|name| directory.is_in_tree(name) && !with_users.contains(name));
        found.extend(empty.map(|name| line(&directory.cluster, name, "", "Account has no users")));
    }
    let users = || directories.iter().flat_map(|directory| directory.users.keys());
    let lonely = users().filter(|name| !placed_users.contains(name));
    found.extend(lonely.map(|name| line("", "", name, "User has no Associations")));
    let uids = user_ids(users());
    let unknown = users().filter(|name| !uids.contains_key(name.as_str()));
    found.extend(unknown.map(|name| line("", "", name, "User does not have a uid")));
    found
}

/// The history is written by the same command that ends a job, so it has no job that ended elsewhere.
pub(super) fn runaway_jobs(session: &Session, _words: &[Word]) -> Result<(), Stop> {
    require_operator(session, "You must have an AdminLevel>=Operator to fix runaway jobs")?;
    let cluster = &session.site.config.cluster_name;
    let told = to_stdout(&format!("Runaway Jobs: No runaway jobs found on cluster {cluster}\n"));
    if told { Ok(()) } else { Err(Stop::quiet(1)) }
}

fn require_operator(session: &Session, why: &str) -> Result<(), Stop> {
    require_level(session, AdminLevel::Operator, &format!("sacctmgr: error: {why}"))
}

/// Some things only sacctmgr itself refuses. `why`: the line that it prints.
pub(in super::super) fn require_level(session: &Session, level: AdminLevel, why: &str) -> Result<(), Stop> {
    let name = own_name();
    let directory =
        session.directory_with(AccountingPart { users: vec![name.clone()], ..AccountingPart::default() })?;
    let uid = rustix::process::getuid().as_raw();
    let is_admin = uid == 0 || user_id(&session.site.config.slurm_user) == Ok(uid);
    let has_level = directory.users.get(&name).is_some_and(|user| user.admin_level() >= level);
    if is_admin || has_level { Ok(()) } else { Err(Stop::error(why)) }
}
