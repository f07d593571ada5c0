//! `list transactions`: who changed what.

use muster_fields::accounts::Key;
use muster_proto::durable::{RecordRow, Series, Transaction, record_row::About};

use super::super::clusters::Usual;
use super::super::parse::conditions::{Known, read_conditions};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use super::records::{fetch, line};
use crate::connect::local;

const CONDITIONS: &[Known] = &[
    (Key::Accounts, "accounts", 3),
    (Key::Actions, "action", 4),
    (Key::Actors, "actors", 4),
    (Key::Clusters, "clusters", 3),
    (Key::End, "end", 1),
    (Key::Start, "start", 1),
    (Key::Users, "users", 1),
];
const FORMAT: &str = "timestamp,action,actor,where,info";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Actions)?;
    let is_action = |action: &str| matches!(action.split_once(' '), Some(("add" | "modify" | "remove", _)));
    if let Some(action) = conditions.of(Key::Actions).iter().find(|action| !is_action(action)) {
        return Err(Stop::error(format!("sacctmgr: error: You gave a bad action '{action}'.")));
    }
    let of_row = |one: &Session, row: RecordRow| {
        let About::Transaction(Transaction { action, actor, target, info, account, user }) = row.about? else {
            return None;
        };
        let is_meant = conditions.takes(Key::Actions, &action)
            && conditions.takes(Key::Actors, &actor)
            && conditions.takes(Key::Accounts, &account)
            && conditions.takes(Key::Users, &user);
        let cells = [
            ("Time", local(row.start_ms)),
            ("Action", action),
            ("Actor", actor),
            ("Where", target),
            ("Info", info),
            ("Account", account),
            ("User", user),
        ];
        is_meant.then(|| line(one, cells))
    };
    let lines = session.gather(conditions.of(Key::Clusters), Usual::Own, |one| {
        let found = fetch(one, &conditions, &[Series::Transactions, Series::UserTransactions], 0)?;
        Ok(found.records.into_iter().filter_map(|row| of_row(one, row)).collect())
    })?;
    let more = if conditions.has(Key::WithAssociations) { ",user,account,cluster" } else { "" };
    print(session, &conditions, &format!("{FORMAT}{more}"), &lines)
}
