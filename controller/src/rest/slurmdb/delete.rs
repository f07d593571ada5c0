//! Deletes accounts, users, associations, QOS and workload keys.
//!
//! A filter that is ignored would delete more than was meant. So a deletion refuses what other operations ignore.

use muster_fields::Problem;
use muster_fields::accounts::texts::{Effects, association};
use muster_fields::accounts::{Key, delete_associations, part};
use muster_fields::request::Member;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AccountingEffect, AssociationFilter, QosNames, WorkloadKeys};

use super::commit::{commit, plan, plan_and_commit, texts};
use super::filters::{self, Effect, Filter, unsupported};
use super::lists::ambiguous;
use super::source::with_part;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query};

pub(super) async fn account(call: &mut RestCall) -> Result<Answer, Problem> {
    let change = Change::DeleteAccounts(AssociationFilter { accounts: named(call)?, ..AssociationFilter::default() });
    plan_and_commit(call, vec![change], |effects| Ok(texts("removed_accounts", effects.names(Kind::Account)))).await
}

pub(super) async fn user(call: &mut RestCall) -> Result<Answer, Problem> {
    let change = Change::DeleteUsers(AssociationFilter { users: named(call)?, ..AssociationFilter::default() });
    plan_and_commit(call, vec![change], |effects| Ok(texts("removed_users", effects.names(Kind::User)))).await
}

pub(super) async fn qos(call: &mut RestCall) -> Result<Answer, Problem> {
    let change = Change::DeleteQos(QosNames { names: named(call)? });
    plan_and_commit(call, vec![change], |effects| Ok(texts("removed_qos", effects.names(Kind::Qos)))).await
}

/// As in slurmrestd, the status is 200 also if no user has the key.
pub(super) async fn wckey(call: &mut RestCall) -> Result<Answer, Problem> {
    let change = Change::DeleteWckeys(WorkloadKeys { users: Vec::new(), wckeys: named(call)? });
    let deleted = plan(call, vec![change.clone()]).await?.deleted_wckeys();
    commit(call, vec![change]).await?;
    Ok(texts("deleted_wckeys", deleted))
}

pub(super) async fn cluster(call: &mut RestCall) -> Result<Answer, Problem> {
    match call.name.eq_ignore_ascii_case(call.controller.cluster()) {
        true => Err(unsupported("cluster_name", "Accounts belong to this cluster, so it cannot be deleted")),
        false => Ok(Answer::not_modified()),
    }
}

pub(super) async fn associations(call: &mut RestCall) -> Result<Answer, Problem> {
    plan_and_commit(call, matching(call).await?, |effects| Ok(removed(&effects))).await
}

pub(super) async fn association(call: &mut RestCall) -> Result<Answer, Problem> {
    let only_one = |it: Effects| if it.of(Kind::Association).count() > 1 { Err(ambiguous()) } else { Ok(removed(&it)) };
    plan_and_commit(call, matching(call).await?, only_one).await
}

/// The name in the path.
fn named(call: &RestCall) -> Result<Vec<String>, Problem> {
    check_filters(call, &[]).map(|()| vec![call.name.clone()])
}

async fn matching(call: &RestCall) -> Result<Vec<Change>, Problem> {
    check_filters(call, &filters::ASSOCIATIONS)?;
    let conditions = filters::conditions(call, &filters::ASSOCIATIONS)?;
    let mut names = [Key::Accounts, Key::Users, Key::Ids, Key::Partitions, Key::Parents]
        .into_iter()
        .flat_map(|key| conditions.of(key));
    if names.all(String::is_empty) {
        return Err(invalid_query("Name an account, user, id, partition or parent_account", "#/"));
    }
    let part = part::of_associations(&conditions);
    with_part(call, false, part, move |directory| delete_associations(directory, &conditions)).await?.map_err(
        |account| invalid_query(format!("The account {account} has associations below it that do not match"), "#/"),
    )
}

/// Refuses a body, a parameter that does not act, and an empty value.
fn check_filters(call: &RestCall, filters: &[Filter]) -> Result<(), Problem> {
    if !call.body.is_null() && !Member::root(&call.body).is_empty() {
        return Err(invalid_query("This deletion takes no body", "#/"));
    }
    for (name, value) in &call.query {
        let why = match filters.iter().find(|(known, ..)| known.eq_ignore_ascii_case(name)) {
            None | Some((_, Effect::Ignored, _)) => "This deletion has no such filter",
            Some((known, Effect::Usage, _)) if call.flag(known)? => "A deletion returns no usage",
            Some(_) if value.split(',').any(str::is_empty) => "A filter of a deletion must not be empty",
            Some(_) => continue,
        };
        return Err(invalid_query(why, &format!("#/{name:.80}/")));
    }
    Ok(())
}

fn removed(effects: &Effects) -> Answer {
    let line = |effect: &AccountingEffect| match effect.user.is_empty() {
        true => format!("C = {:<10} A = {}", effects.cluster, effect.account),
        false => association::deleted(&effects.cluster, effect).trim_start().replace('\n', ""),
    };
    texts("removed_associations", effects.of(Kind::Association).map(line).collect())
}
