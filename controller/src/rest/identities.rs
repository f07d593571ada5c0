//! The users and groups that a request names.

use muster_dialect::errno;
use muster_fields::Problem;

use super::call::{RestCall, problem_of};
use super::query::wrong;
use crate::services::users::UsersError;

/// Users, or groups, in one query. Each is a question to the name service.
const NAMES_MAX: usize = 1_000;

/// The uid of a name or a number. `None`: it is empty.
pub(super) async fn uid_of(call: &RestCall, user: &str) -> Result<Option<u32>, Problem> {
    if user.is_empty() || user.parse::<u32>().is_ok() {
        return Ok(user.parse().ok());
    }
    let found =
        call.controller.users.by_name(user).await.map_err(|why| problem_of(why.into(), "Unable to find the user"))?;
    found
        .map(|user| Some(user.uid))
        .ok_or_else(|| Problem::new(errno::ESLURM_USER_ID_MISSING, "Unknown user", "#/user_id/"))
}

/// The gid of a name or a number. `None`: there is no such group.
pub(super) async fn gid_of(call: &RestCall, group: &str) -> Result<Option<u32>, Problem> {
    if let Ok(gid) = group.parse() {
        return Ok(Some(gid));
    }
    let name = group.to_owned();
    let found = call.in_background(move || muster_channel::group_id(&name)).await?;
    found.map_err(|why| problem_of(UsersError::Unavailable(why.to_string()).into(), "Unable to find the group"))
}

/// The uids of the parameter `users`.
pub(super) async fn queried_uids(call: &RestCall) -> Result<Vec<u32>, Problem> {
    let mut uids = Vec::new();
    for name in names(call, "users")? {
        uids.extend(uid_of(call, name).await.map_err(|problem| match problem.error {
            errno::ESLURM_USER_ID_MISSING => {
                Problem::new(errno::ESLURM_USER_ID_UNKNOWN, format!("Unable to resolve user: {name}"), "#/users/")
            }
            _ => problem,
        })?);
    }
    Ok(uids)
}

/// The gids of the parameter `groups`.
pub(super) async fn queried_gids(call: &RestCall) -> Result<Vec<u32>, Problem> {
    let mut gids = Vec::new();
    for name in names(call, "groups")? {
        let unknown =
            || Problem::new(errno::ESLURM_GROUP_ID_UNKNOWN, format!("Unable to resolve group: {name}"), "#/groups/");
        gids.push(gid_of(call, name).await?.ok_or_else(unknown)?);
    }
    Ok(gids)
}

fn names<'a>(call: &'a RestCall, key: &'a str) -> Result<Vec<&'a str>, Problem> {
    let names = Some(Vec::from_iter(call.parameters(key).map(str::trim))).filter(|names| names.len() <= NAMES_MAX);
    names.ok_or_else(|| wrong(key, format!("Expected at most {NAMES_MAX} names")))
}
