//! `use_client_ids`: what the name service of this host says about the sender.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use muster_proto::wire::ClientUser;
use nix::unistd::{User, getgrouplist};
use prost::Message;

use crate::groups::group_name;

/// A user with all groups and their names in a credential, bytes: about 2,000 groups.
const CLIENT_USER_BYTES_MAX: usize = 56 * 1024;
/// An answer is used for so long.
const FRESH: Duration = Duration::from_secs(10);

/// The recent answers.
#[derive(Default)]
pub(super) struct ClientUsers(Mutex<BTreeMap<u32, (Instant, ClientUser)>>);

impl ClientUsers {
    /// `None`: this host has no such user.
    pub(super) fn get(&self, uid: u32) -> Result<Option<ClientUser>, String> {
        let recent = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, user)) = recent().get(&uid).filter(|(at, _)| at.elapsed() < FRESH) {
            return Ok(Some(user.clone()));
        }
        let found = look_up(uid).map_err(|why| format!("cannot look up uid {uid}: {why}"))?;
        recent().retain(|_, (at, _)| at.elapsed() < FRESH);
        recent().extend(found.clone().map(|user| (uid, (Instant::now(), user))));
        Ok(found)
    }
}

fn look_up(uid: u32) -> io::Result<Option<ClientUser>> {
    let Some(user) = or_absent(User::from_uid(uid.into()).map_err(io::Error::from))? else { return Ok(None) };
    let gids = getgrouplist(&CString::new(user.name.clone())?, user.gid)?;
    let named = |gid: u32| Ok((gid, or_absent(group_name(gid))?.unwrap_or_default()));
    let user = ClientUser {
        name: user.name,
        gid: user.gid.as_raw(),
        groups: gids.into_iter().map(|gid| named(gid.as_raw())).collect::<io::Result<_>>()?,
        home: user.dir.to_string_lossy().into_owned(),
        shell: user.shell.to_string_lossy().into_owned(),
    };
    if user.encoded_len() > CLIENT_USER_BYTES_MAX {
        return Err(io::Error::other(format!("its groups take more than {CLIENT_USER_BYTES_MAX} bytes")));
    }
    Ok(Some(user))
}

/// glibc answers ENOENT if no source has the entry and the last one does not run, like sssd in most containers.
fn or_absent<T>(found: io::Result<Option<T>>) -> io::Result<Option<T>> {
    found.or_else(|why| if why.kind() == io::ErrorKind::NotFound { Ok(None) } else { Err(why) })
}
