//! Which command is meant, and of which entity.

#[cfg(test)]
mod tests;

use super::change::{account, cluster, coordinator, job, qos, resource, user};
use super::parse::statement::Statement;
use super::parse::word::{Word, is_short_for};
use super::session::Session;
use super::spread::{self, Command};
use super::stop::{Stop, printed};
use super::{archive, dump, list, load, stats};
use crate::connect::block_on;
use crate::request::version;

type Verb = fn(&Session, &[Word]) -> Result<(), Stop>;
type Modify = fn(&Session, &Statement) -> Result<(), Stop>;
type Entity = (&'static str, usize, Verb);

/// Verbs with the least letters of their names.
const VERBS: [(&str, usize, Verb); 17] = [
    ("add", 2, add),
    ("create", 2, add),
    ("delete", 3, delete),
    ("remove", 3, delete),
    ("dump", 2, dump::run),
    ("help", 2, |_, _| printed(HELP)),
    ("list", 3, list::run),
    ("show", 3, list::run),
    ("load", 2, load::run),
    ("modify", 1, modify),
    ("update", 1, modify),
    ("ping", 3, ping),
    ("version", 4, version),
    ("archive", 3, archive::run),
    ("clear", 3, stats::clear),
    // There is no slurmdbd that could do these.
    ("reconfigure", 4, |_, _| Err(not_built("reconfigure"))),
    ("shutdown", 4, |_, _| Err(not_built("shutdown"))),
];
const ADDED: [Entity; 6] = [
    ("accounts", 2, account::add),
    ("clusters", 2, cluster::add),
    ("coordinators", 2, coordinator::add),
    ("qos", 1, qos::add),
    ("resources", 1, resource::add),
    ("users", 1, user::add),
];
const DELETED: [Entity; 6] = [
    ("accounts", 2, account::delete),
    ("clusters", 2, cluster::delete),
    ("coordinators", 2, coordinator::delete),
    ("qos", 1, qos::delete),
    ("resources", 1, resource::delete),
    ("users", 1, user::delete),
];
const MODIFIED: [(&str, usize, Modify); 6] = [
    ("jobs", 1, job::modify),
    ("accounts", 2, account::modify),
    ("clusters", 2, cluster::modify),
    ("qos", 1, qos::modify),
    ("resources", 1, resource::modify),
    ("users", 1, user::modify),
];
/// Entities of Slurm that this version does not have.
const NOT_BUILT: [(&str, usize); 1] = [("federations", 1)];

pub(crate) const HELP: &str = "\
sacctmgr [OPTION...] [COMMAND]

Without a command, commands are read from standard input.

Commands:
  add ENTITY SPECS                    add an account, user, QOS, resource or coordinator
  modify ENTITY where SPECS set SPECS change accounts, users, QOS, resources, finished jobs, or the limits of clusters
  delete ENTITY where SPECS           delete accounts, users, QOS, resources or coordinators
  list ENTITY [SPECS]                 list accounts, associations, clusters, the configuration, problems, QOS,
                                      events, reservations, resources, runaway jobs, stats, transactions, TRES, users
                                      or wckeys
  archive dump [SPECS]                purge old records, and write them to a file on the leader's host
  archive load FILE                   put the records of such a file back
  clear stats                         reset the statistics of requests
  dump CLUSTER [file=FILE]            write accounts and users to a file
  load FILE [clean]                   add and change what the file says; clean: delete everything else first
  ping                                show which controllers answer
  version                             print the version
  exit, quit, !!                      in scripts: end, and repeat the last command

Known to Slurm, and not supported by this version:
  reconfigure, shutdown; federations, instances
";

/// Runs one command line, without the program's name.
pub(super) fn run(session: &Session, words: &[String]) -> u8 {
    let words: Vec<Word> = words.iter().map(|word| Word::parse(word)).collect();
    session.run_for_site(|| execute(session, &words))
}

fn execute(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let Some((verb, rest)) = words.split_first() else { return Ok(()) };
    let found = VERBS.iter().find(|(name, letters, _)| is_short_for(&verb.text, name, *letters));
    match found {
        Some((.., run)) => run(session, rest),
        // `associations` alone lists them.
        None if is_short_for(&verb.text, "associations", 3) => list::run(session, words),
        None => Err(Stop::error(format!("invalid keyword: {}", verb.text))),
    }
}

fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    entity(session, words, &ADDED, "add")
}

fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    entity(session, words, &DELETED, "delete")
}

fn entity(session: &Session, words: &[Word], entities: &[Entity], verb: &'static str) -> Result<(), Stop> {
    let valid = "\"Account\", \"Cluster\", \"Coordinator\", \"Federation\", \"QOS\", \"Resource\", or \"User\"";
    let (entity, run, rest) = find(session, words, entities, verb, valid)?;
    let joins = |word: &&Word| ["where", "set", "and"].iter().any(|join| word.is_flag(join, join.len()));
    let rest: Vec<Word> = rest.iter().filter(|word| !joins(word)).cloned().collect();
    if entity == "clusters" {
        return run(session, &rest);
    }
    let statement = &Statement { conditions: rest, settings: Vec::new() };
    spread::run(session, &Command { verb, entity, statement }, &|one, statement| run(one, &statement.conditions))
}

fn modify(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let valid = "\"Account\", \"Cluster\", \"Federation\", \"Job\", \"QOS\", \"Resource\" or \"User\"";
    let (entity, run, rest) = find(session, words, &MODIFIED, "modify", valid)?;
    spread::run(session, &Command { verb: "modify", entity, statement: &Statement::read(rest) }, &run)
}

/// The entity that the first word names, what runs for it, and the other words.
fn find<'w, F: Copy>(
    session: &Session,
    words: &'w [Word],
    entities: &[(&'static str, usize, F)],
    verb: &str,
    valid: &str,
) -> Result<(&'static str, F, &'w [Word]), Stop> {
    if session.readonly {
        return Err(Stop::error("Can't run this command in readonly mode."));
    }
    let named = |name: &str, letters| words.first().is_some_and(|word| is_short_for(word.value(), name, letters));
    if let Some((name, _, run)) = entities.iter().find(|(name, letters, _)| named(name, *letters)) {
        return Ok((name, *run, &words[1..]));
    }
    match NOT_BUILT.iter().find(|(name, letters)| named(name, *letters)) {
        Some((name, _)) => Err(not_built(&format!("{verb} {}", name.trim_end_matches('s')))),
        None => Err(Stop::error(format!("No valid entity in {verb} command\nInput line must include {valid}"))),
    }
}

fn not_built(what: &str) -> Stop {
    Stop::error(format!("sacctmgr: error: {what}: not supported by this version"))
}

/// The controllers do the work of slurmdbd.
fn ping(session: &Session, _: &[Word]) -> Result<(), Stop> {
    let all = block_on(crate::connect::ping_controllers(&session.site, session.reach()?));
    match session.notation {
        Some(notation) => session.print_data(notation, |out| muster_fields::json::database_pings(out, &all))?,
        None => {
            let line = |(at, it): (usize, &muster_fields::json::ControllerPing)| {
                let (role, state) = (if at == 0 { "primary" } else { "backup" }, if it.is_up { "UP" } else { "DOWN" });
                format!("slurmdbd({role}) at {} is {state}\n", it.name)
            };
            printed(&all.iter().enumerate().map(line).collect::<String>())?;
        }
    }
    if all.iter().any(|it| it.is_up) { Ok(()) } else { Err(Stop::quiet(1)) }
}

fn version(_: &Session, words: &[Word]) -> Result<(), Stop> {
    printed(&format!("{}\n", version::SLURM))?;
    if words.is_empty() { Ok(()) } else { Err(Stop::error("too many arguments for version keyword")) }
}
