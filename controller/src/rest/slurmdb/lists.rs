//! Lists accounts, users, associations, QOS and workload keys: all, or the one in the path.

use std::sync::Arc;

use muster_fields::accounts::part::{self, PartOf};
use muster_fields::accounts::{Conditions, Directory, Key, lines};
use muster_fields::records::AccountingLine;
use muster_fields::{Problem, json};

use super::filters::{self, Effect, Filter};
use super::source::{warn_if_empty, with_directory, with_part};
use super::usage::with_usage;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query};

pub(super) async fn accounts(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = found(call, "accounts", &filters::ACCOUNTS, part::of_accounts, lines::accounts).await?;
    Ok(Answer::list(all.len(), move |out| json::accounts(out, &all)))
}

pub(super) async fn users(call: &mut RestCall) -> Result<Answer, Problem> {
    let (all, cluster) = (
        found(call, "users", &filters::USERS, part::of_users, listed_users).await?,
        call.controller.cluster().to_owned(),
    );
    Ok(Answer::list(all.len(), move |out| json::users(out, &all, &cluster)))
}

pub(super) async fn associations(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = found_associations(call).await?;
    Ok(Answer::list(all.len(), move |out| json::associations(out, &all)))
}

pub(super) async fn association(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = found_associations(call).await?;
    if all.len() > 1 { Err(ambiguous()) } else { Ok(Answer::new(move |out| json::associations(out, &all))) }
}

pub(super) async fn qos(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = found(call, "qos", &filters::QOS, part::of_qos, lines::qos).await?;
    Ok(Answer::list(all.len(), move |out| json::qos(out, &all)))
}

pub(super) async fn wckeys(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = found(call, "wckeys", &filters::WCKEYS, part::of_wckeys, lines::wckeys).await?;
    Ok(Answer::list(all.len(), move |out| json::wckeys(out, &all)))
}

pub(super) fn ambiguous() -> Problem {
    invalid_query("More than one association matches", "#/")
}

/// Users have their workload keys only on request.
pub(super) fn user_lines(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let mut all = lines::users(directory, conditions);
    if !conditions.has(Key::Wckeys) {
        all.iter_mut().flat_map(|line| &mut line.user).for_each(|user| Arc::make_mut(user).wckeys.clear());
    }
    all
}

/// As in Slurm, a user's default account comes with the associations, and the default workload key with the keys.
fn listed_users(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let mut all = user_lines(directory, conditions);
    for user in all.iter_mut().flat_map(|line| &mut line.user).map(Arc::make_mut) {
        if !conditions.has(Key::WithAssociations) {
            user.default_account.clear();
        }
        if !conditions.has(Key::Wckeys) {
            user.default_wckey.clear();
        }
    }
    all
}

/// As in Slurm, `user=` without a name means any user, and so leaves out the accounts themselves.
async fn found_associations(call: &mut RestCall) -> Result<Vec<AccountingLine>, Problem> {
    let mut all =
        found(call, "associations", &filters::ASSOCIATIONS, part::of_associations, lines::associations).await?;
    if call.whole_parameters("user").eq([""]) {
        all.retain(|line| line.association.as_ref().is_some_and(|it| !it.row.user.is_empty()));
    }
    Ok(all)
}

async fn found(
    call: &mut RestCall,
    subject: &str,
    filters: &[Filter],
    part_of: PartOf,
    lines: fn(&Directory, &Conditions) -> Vec<AccountingLine>,
) -> Result<Vec<AccountingLine>, Problem> {
    let conditions = filters::conditions(call, filters)?;
    filters::warn_of_flags(call, filters);
    let (with_deleted, part) = (conditions.has(Key::WithDeleted), part_of(&conditions));
    let mut all = with_part(call, with_deleted, part, move |directory| lines(directory, &conditions)).await?;
    if with_deleted {
        all = with_directory(call, |present| mark_deleted(all, present)).await?;
    }
    if let Some((name, ..)) = filters.iter().find(|(_, effect, _)| matches!(effect, Effect::Usage))
        && call.flag(name)?
    {
        all = with_usage(call, all).await?;
    }
    warn_if_empty(call, subject, all.len());
    Ok(all)
}

/// The rows of users and QOS do not say whether they were deleted.
fn mark_deleted(mut all: Vec<AccountingLine>, present: &Directory) -> Vec<AccountingLine> {
    for line in &mut all {
        let is_deleted = line.user.as_ref().is_some_and(|row| !present.users.contains_key(&row.name))
            || line.qos.as_ref().is_some_and(|row| !present.qos.contains_key(&row.qos));
        line.cells.extend(is_deleted.then_some(AccountingLine::DELETED));
    }
    all
}
