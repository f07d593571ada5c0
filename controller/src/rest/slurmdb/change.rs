//! Creates and changes accounts, users, associations, QOS and workload keys.

use muster_fields::Problem;
use muster_fields::accounts::part;
use muster_fields::accounts::texts::{account, user};
use muster_fields::json::changes::{ALL_LISTS, ChangeBuilder, added_accounts, added_users, posted_lists};
use muster_fields::request::{Member, Warnings};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;

use super::commit::{commit, plan_and_commit};
use super::posted_query::check_query;
use super::source::{config, with_part};
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;

pub(super) async fn accounts(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["accounts"]).await
}

pub(super) async fn users(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["users"]).await
}

pub(super) async fn associations(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["associations"]).await
}

pub(super) async fn qos(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["qos"]).await
}

pub(super) async fn wckeys(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["wckeys"]).await
}

pub(super) async fn clusters(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["clusters"]).await
}

pub(super) async fn tres(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, &["TRES"]).await
}

pub(super) async fn everything(call: &mut RestCall) -> Result<Answer, Problem> {
    lists(call, ALL_LISTS).await
}

pub(super) async fn add_accounts(call: &mut RestCall) -> Result<Answer, Problem> {
    check_query(call, &[])?;
    let change = read(call, added_accounts).await?;
    plan_and_commit(call, vec![Change::AddAccounts(change.clone())], |effects| {
        let text = account::added_text(&effects.names(Kind::Account), &effects, &change);
        Ok(Answer::new(move |out| out.key("added_accounts").text(&text)))
    })
    .await
}

pub(super) async fn add_users(call: &mut RestCall) -> Result<Answer, Problem> {
    check_query(call, &[])?;
    let change = read(call, added_users).await?;
    plan_and_commit(call, vec![Change::AddUsers(change.clone())], |effects| {
        let text = user::added_text(&effects, &change, "");
        Ok(Answer::new(move |out| out.key("added_users").text(&text)))
    })
    .await
}

/// As in slurmrestd, the status is 200 also if nothing differs.
async fn lists(call: &mut RestCall, keys: &'static [&str]) -> Result<Answer, Problem> {
    check_query(call, keys)?;
    let changes = read(call, |builder, body, warnings| posted_lists(builder, keys, body, warnings)).await?;
    commit(call, changes).await?;
    Ok(Answer::new(|_| {}))
}

/// Reads the body against the present accounts.
async fn read<T: Send + 'static>(
    call: &mut RestCall,
    read: impl FnOnce(ChangeBuilder<'_>, &Member<'_>, &mut Warnings) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let (body, config, mut warnings) = (call.body.take(), config(call), Warnings::default());
    let (result, warnings) = with_part(call, false, part::of_body(&body), move |directory| {
        (read(ChangeBuilder::new(directory, &config), &Member::root(&body), &mut warnings), warnings)
    })
    .await?;
    call.warnings.0.extend(warnings.0);
    result
}
