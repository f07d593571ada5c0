//! New certificates and keys for those that have some. Daemons take them up by themselves.

use muster_channel::tls::Certificate;

use super::authority::owners;
use super::error::PkiError;
use super::place::{Pair, members};
use super::{Pki, inform, now_s};

impl Pki<'_> {
    pub(super) fn renew(&self) -> Result<u8, PkiError> {
        let due = |it: &Certificate| self.options.all || it.is_due(now_s(), self.options.within_days());
        let ca = Pair::authority(&self.dir).cert;
        // The CA must be valid longer than the certificates that it signs, so it is renewed first.
        if due(&Certificate::read(&ca, &owners())?) {
            self.renew_authority()?;
            inform(&format!("{}: renewed with the same key; put it on every host", ca.display()));
        }
        let authority = self.authority()?;
        let (mut made, mut left) = (0u32, 0u32);
        for path in members(&self.dir) {
            let certificate = Certificate::read(&path, &self.all_owners())?;
            let (true, Some(identity)) = (due(&certificate), certificate.identity) else {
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
