//! `scontrol show assoc_mgr [users=] [accounts=] [qos=] [flags=]`: each limit with what is in use of it.

use muster_fields::text::{LimitsPage, Section};
use muster_proto::wire::{ListAccounting, ListShares, reply, request};

use super::super::{Control, ask};
use crate::connect::{Reach, Refusal, block_on, unexpected, user_ids};
use crate::listing::words;

/// Empty lists: all.
#[derive(Default)]
struct Query {
    users: Vec<String>,
    accounts: Vec<String>,
    qos: Vec<String>,
    sections: Vec<Section>,
}

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let query = match Query::read(words) {
        Ok(query) => query,
        Err(why) => return control.fail(&why),
    };
    match control.reach().map(|reach| block_on(query.page(control, &reach))) {
        Ok(Ok(page)) => control.print(&page),
        Ok(Err(refusal)) => control.fail(&format!("slurm_load_assoc_mgr_info error: {}", refusal.text)),
        Err(code) => code,
    }
}

impl Query {
    fn read(given: &[String]) -> Result<Self, String> {
        let mut query = Self::default();
        for word in given {
            let (key, value) = word.split_once('=').filter(|(key, _)| !key.is_empty()).unwrap_or(("?", ""));
            let is = |name: &str| name.starts_with(&key.to_ascii_lowercase());
            match () {
                () if is("users") => query.users.extend(words(value)),
                () if is("accounts") => query.accounts.extend(words(&value.to_lowercase())),
                () if is("qos") => query.qos.extend(words(&value.to_lowercase())),
                () if is("flags") => {
                    query.sections = words(value).iter().map(|it| section(it)).collect::<Result<_, _>>()?
                }
                () => return Err(format!("Invalid input: {word}\nRequest aborted")),
            }
        }
        Ok(query)
    }

    async fn page(&self, control: &Control, reach: &Reach) -> Result<String, Refusal> {
        let question = request::Body::ListAccounting(ListAccounting { with_use: true, ..ListAccounting::default() });
        let reply::Body::Accounting(mut list) = ask(reach, question).await? else {
            return Err(Refusal::of(&unexpected(), ""));
        };
        let shows = |section: &Section| self.sections.is_empty() || self.sections.contains(section);
        let mut shares = Vec::new();
        if shows(&Section::Associations) {
            let (accounts, users) = (self.accounts.clone(), self.users.clone());
            shares = reach.client.shares(ListShares { accounts, users, only_users: false }).await?;
        }
        let has = |names: &[String], name: &String| names.is_empty() || names.contains(name);
        list.qos.retain(|row| has(&self.qos, &row.name));
        let is_shown = |account: &String, user: &String| {
            has(&self.accounts, account) && (user.is_empty() || has(&self.users, user))
        };
        let listed = list.users.iter().map(|row| &row.name).filter(|_| shows(&Section::Users));
        let names = listed.chain(shares.iter().map(|share| &share.user));
        let uids = user_ids(names.filter(|name| !name.is_empty() && has(&self.users, name)));
        let page = LimitsPage {
            list: &list,
            shares: &shares,
            tres: &Vec::from_iter(reach.tracked_tres.iter().map(ToString::to_string)),
            uid_of: &|name| uids.get(name).copied(),
            shows_user: &|name| has(&self.users, name),
            shows_association: &is_shown,
            form: &control.form,
        };
        let all = [Section::Users, Section::Associations, Section::Qos].into_iter();
        Ok(page.print(all.filter(shows)))
    }
}

fn section(flag: &str) -> Result<Section, String> {
    let all = [("user", Section::Users), ("assoc", Section::Associations), ("qos", Section::Qos)];
    let found = all.into_iter().find(|(name, _)| flag.to_ascii_lowercase().starts_with(name));
    found
        .map(|(_, section)| section)
        .ok_or(format!("invalid flag '{flag}', valid options are 'Assoc, QOS, and/or Users'"))
}
