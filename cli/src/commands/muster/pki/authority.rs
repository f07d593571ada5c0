//! The files of the CA, and the certificates that it signs.

use muster_channel::tls::{AUTHORITY_DAYS, Authority, Identity, Key, MEMBER_DAYS};

use super::error::PkiError;
use super::place::{Pair, make_dir, write};
use super::{Pki, inform, now_s};

impl Pki<'_> {
    pub(super) fn init(&self) -> Result<u8, PkiError> {
        let cluster = &self.site.config.cluster_name;
        make_dir(&self.dir)?;
        let pair = Pair::authority(&self.dir);
        for file in [&pair.cert, &pair.key] {
            if file.exists() {
                return Err(PkiError::Exists(file.clone()));
            }
        }
        let authority = Authority::create(cluster, now_s(), self.options.days.unwrap_or(AUTHORITY_DAYS))?;
        pair.write(&authority.key_pem(), &authority.file().text(), None)?;
        inform(&format!(
            "cluster {cluster}: {} is its authority; keep {} safe",
            pair.cert.display(),
            pair.key.display()
        ));
        let dir = self.dir.display();
        inform("slurm.conf, once every host has its files:");
        CONF_LINES.iter().for_each(|line| inform(&line.replace("DIR", &dir.to_string())));
        Ok(0)
    }

    pub(super) fn authority(&self) -> Result<Authority, PkiError> {
        let pair = Pair::authority(&self.dir);
        let authority = Authority::read(&self.site.config.cluster_name, &pair.cert, &pair.key, &owners())?;
        Ok(authority.with_addresses(self.site.config.controller_addresses()))
    }

    /// Makes key and certificate of `identity`.
    pub(super) fn make(&self, authority: &Authority, identity: &Identity, owner: Option<u32>) -> Result<(), PkiError> {
        let key = Key::generate()?;
        let certificate = authority.sign(identity, &key.public(), now_s(), self.options.days.unwrap_or(MEMBER_DAYS))?;
        let pair = Pair::of(&self.dir, identity);
        pair.cert.parent().map_or(Ok(()), make_dir)?;
        pair.write(&key.pem(), &certificate, owner)
    }

    /// Renews the CA's certificate for the same key.
    pub(super) fn renew_authority(&self) -> Result<(), PkiError> {
        let renewed = self.authority()?.renewed(now_s(), self.options.days.unwrap_or(AUTHORITY_DAYS))?;
        write(&Pair::authority(&self.dir).cert, &renewed.file().text(), 0o644, None)
    }
}

const CONF_LINES: [&str; 2] = [
    "  TLSType=tls/s2n",
    "  TLSParameters=ca_cert_file=DIR/ca_cert.pem,ctld_cert_file=DIR/replica/%n_cert.pem,\
     ctld_cert_key_file=DIR/replica/%n_cert_key.pem,slurmd_cert_file=DIR/node/%n_cert.pem,\
     slurmd_cert_key_file=DIR/node/%n_cert_key.pem",
];

/// Permitted owners of the files: root, and the user who runs this.
pub(super) fn owners() -> [u32; 2] {
    [0, nix::unistd::geteuid().as_raw()]
}
