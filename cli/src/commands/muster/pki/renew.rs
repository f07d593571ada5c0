//! New certificates and keys for those that have some. Daemons take them up by themselves.

use muster_channel::tls::{Certificate, DAY_S};

use super::authority::owners;
use super::error::PkiError;
use super::place::{Pair, members};
use super::{Pki, inform, now_s};

impl Pki<'_> {
    pub(super) fn renew(&self) -> Result<u8, PkiError> {
        let soon = now_s() + self.options.within_days() * DAY_S;
        let due = |ends_s: u64| self.options.all || ends_s < soon;
        let ca = Pair::authority(&self.dir).cert;
        // The CA must be valid longer than the certificates that it signs, so it is renewed first.
        if due(Certificate::read(&ca, &owners())?.ends_s) {
            self.renew_authority()?;
            inform(&format!("{}: renewed with the same key; put it on every host", ca.display()));
        }
        let authority = self.authority()?;
        let (mut made, mut left) = (0u32, 0u32);
        for path in members(&self.dir) {
            let certificate = Certificate::read(&path, &self.all_owners())?;
            let Some(identity) = certificate.identity.filter(|_| due(certificate.ends_s)) else {
                left += 1;
                continue;
            };
            self.make(&authority, &identity, self.owner(&identity))?;
            inform(&format!("{identity}: renewed"));
            made += 1;
        }
        inform(&format!("{made} renewed, {left} unchanged"));
        Ok(0)
    }

    /// Users to whom `muster pki` gives files: root, this user, SlurmUser, SlurmdUser.
    pub(super) fn all_owners(&self) -> Vec<u32> {
        let names = [&self.site.config.slurm_user, &self.site.config.slurmd_user];
        let users = names.into_iter().filter_map(|name| nix::unistd::User::from_name(name).ok().flatten());
        users.map(|user| user.uid.as_raw()).chain(owners()).collect()
    }
}
