//! `use_jwt_client_ids`: a token describes its user, whom the controller's name service need not have.

use std::collections::BTreeMap;

use muster_proto::wire::ClientUser;
use serde_json::Value as Json;

/// Returns the uid and the user. `None`: a part is missing or invalid.
pub(super) fn identity_in(claims: &Json) -> Option<(u32, ClientUser)> {
    let identity = &claims["id"];
    let gid = id(&claims["gid"])?;
    let name = text(&identity["name"])?;
    if name.is_empty() || !identity["gecos"].is_string() {
        return None;
    }
    let mut groups = BTreeMap::from([(gid, String::new())]);
    if let Some(named) = identity["groups"].as_object() {
        for (group, number) in named {
            groups.insert(id(number)?, text(&group.as_str().into())?);
        }
    } else {
        for number in identity["gids"].as_array()? {
            groups.insert(id(number)?, String::new());
        }
    }
    let user = ClientUser { name, gid, groups, home: text(&identity["dir"])?, shell: text(&identity["shell"])? };
    Some((id(&claims["uid"])?, user))
}

/// The largest number is no id: the kernel takes it for "keep the present one".
fn id(claim: &Json) -> Option<u32> {
    u32::try_from(claim.as_u64()?).ok().filter(|id| *id != u32::MAX)
}

/// These texts end up in logs and in the environments of jobs.
fn text(claim: &Json) -> Option<String> {
    claim.as_str().filter(|text| !text.contains(char::is_control)).map(str::to_owned)
}
