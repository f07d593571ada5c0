//! Gives a host the configuration in force and its certificates: `muster join`, `muster renew`, `--conf-server`.

use std::time::Duration;

use muster_channel::joining::{KEY_IS_REVOKED, TOKEN_IS_VOID};
use muster_channel::outside::Lane;
use muster_channel::tls::{Authority, Identity, MEMBER_DAYS, PublicKey, Role};
use muster_dialect::conf::Config;
use muster_dialect::errno;
use muster_proto::durable::{EnrollHost, JoinRole, command};
use muster_proto::join_token::{hash_of, id_of};
use muster_proto::wire::{Enroll, Enrolled, reply};

use super::call::{ApiResult, Call};
use super::change::answer_of;
use crate::nodes::await_silent_epoch;
use crate::request::Refusal;

pub(super) static SECRETS: Lane = Lane::new("the cluster's keys", 4);
/// The files are small, so a file system that takes longer hangs.
pub(super) const READ_MAX: Duration = Duration::from_secs(5);

/// The names under which a host gets certificates. A login host has none.
#[derive(Debug, Default, PartialEq, Eq)]
struct HostNames {
    controller: String,
    node: String,
}

impl Call<'_> {
    pub(super) async fn enroll(&self, request: Enroll) -> ApiResult {
        self.read_index().await?;
        let config = self.member.config().ok_or_else(Refusal::any_controller)?;
        if request.configless && !config.conf.slurmctld_parameters.contains_key("enable_configless") {
            let why = "--conf-server needs SlurmctldParameters=enable_configless; without it, join with a token";
            return Err(Refusal::with(errno::ESLURM_CONFIGLESS_DISABLED, why));
        }
        let authority = self.current_authority().await?;
        let names = match request.secret.is_empty() {
            true => self.renewed_names(&request)?,
            false => self.admit_host(&request, &config.conf, authority.is_some()).await.inspect_err(|refusal| {
                if let Refusal::Failed(failure) = refusal {
                    tracing::warn!(host = ?self.caller.host, why = ?failure.message, "a host was refused");
                }
            })?,
        };
        let mut enrolled =
            Enrolled { files: Some(config.public_files().clone()), version: config.version, ..Enrolled::default() };
        if let Some(authority) = authority.map(|it| it.with_addresses(config.conf.controller_addresses())) {
            enrolled.authority = authority.file().text();
            enrolled.node_certificate = self.sign(&authority, Role::Node, &names.node, &request.node_key)?;
            if !names.controller.is_empty() {
                let key = &request.controller_key;
                enrolled.controller_certificate = self.sign(&authority, Role::Replica, &names.controller, key)?;
                enrolled.authority_key = authority.key_pem();
                enrolled.token_key = self.token_key().await?;
            }
            enrolled.has_token_key = self.controller.auth.web_tokens.own_key.is_some();
        }
        Ok(reply::Body::Enrolled(Enrolled { node: names.node, controller: names.controller, ..enrolled }))
    }

    /// The cluster's own authority, if it has one. Another controller has to answer while this one's files are behind the state.
    pub(super) async fn current_authority(&self) -> Result<Option<Authority>, Refusal> {
        let version = self.member.local.read(|cluster| cluster.trust().version);
        let controller = self.controller.clone();
        let read = SECRETS.call("the key of the authority", READ_MAX, move || controller.authority()).await;
        let authority = read.map_err(|_| Refusal::any_controller())?.map_err(|why| refused(why.to_string()))?;
        if authority.as_ref().is_some_and(|authority| authority.file().trust.version < version) {
            return Err(Refusal::any_controller());
        }
        Ok(authority)
    }

    fn check_key_not_revoked(&self, key: &[u8]) -> Result<(), Refusal> {
        let Some(id) = PublicKey::parse(key).map(|key| key.id()) else { return Ok(()) };
        if self.member.local.read(|cluster| cluster.trust().has_revoked(&id)) {
            let why = "the key of this host is revoked: join again with a new token of \"muster token create\"";
            return Err(Refusal::with(errno::SlurmError::new(KEY_IS_REVOKED), why));
        }
        Ok(())
    }

    /// Empty if `muster init` has made none.
    async fn token_key(&self) -> Result<String, Refusal> {
        let Some(path) = &self.controller.auth.web_tokens.own_key else { return Ok(String::new()) };
        let file = path.clone();
        let read = SECRETS.io(path.display().to_string(), READ_MAX, move || std::fs::read_to_string(file)).await;
        read.map_err(|why| refused(format!("{}: {why}", path.display())))
    }

    /// Without a token, only a node gets a certificate, and only for the key with which it has joined. It need not show a
    /// valid one, because the new certificate is of no use without that key.
    fn renewed_names(&self, request: &Enroll) -> Result<HostNames, Refusal> {
        let name = match &self.caller.certificate {
            Some((shown, _)) if shown.role == Role::Node => &shown.name,
            _ => &request.renewed_node,
        };
        if name.is_empty() {
            self.check_key_not_revoked(&request.controller_key)?;
            return Ok(HostNames::default());
        }
        if self.caller.certificate.is_none() && !self.controller.auth.administrators.may_be_node(self.caller.uid) {
            return Err(refused("only root, SlurmUser and SlurmdUser may renew a node's certificate".to_owned()));
        }
        self.check_key_not_revoked(&request.node_key)?;
        let key = public_key(&request.node_key)?.id();
        let node = self.member.local.read(|cluster| cluster.nodes.by_name(name).cloned());
        if !node.is_some_and(|node| !node.is_retired() && node.row.key[..] == key) {
            return Err(refused(format!(
                "this certificate is not the newest of a node {name}: join again with a token"
            )));
        }
        Ok(HostNames { node: name.clone(), ..HostNames::default() })
    }

    /// Finds the names of a host with a token, and commits them.
    async fn admit_host(&self, request: &Enroll, config: &Config, signs: bool) -> Result<HostNames, Refusal> {
        self.require_leader()?;
        if !self.controller.auth.administrators.may_be_node(self.caller.uid) {
            return Err(refused("only root, SlurmUser and SlurmdUser may join a host".to_owned()));
        }
        self.check_can_sign(signs)?;
        let (hash, now_ms) = (hash_of(&request.secret), self.member.now_ms());
        let role = self.member.local.read(|cluster| cluster.join_token(&hash, now_ms).map(|token| token.role()));
        let role = role.map_err(|why| Refusal::with(errno::SlurmError::new(TOKEN_IS_VOID), why))?;
        let names = host_names(config, role, &request.name, &self.caller.host).map_err(refused)?;
        if !names.node.is_empty() {
            self.check_key_not_revoked(&request.node_key)?;
        }
        if !names.controller.is_empty() {
            self.check_key_not_revoked(&request.controller_key)?;
        }
        let mut command = EnrollHost {
            token_hash: hash.to_vec().into(),
            host: self.caller.host.clone(),
            controller: names.controller.clone(),
            node: names.node.clone(),
            ..EnrollHost::default()
        };
        if signs && !names.node.is_empty() {
            command.node_key = public_key(&request.node_key)?.id().to_vec().into();
            let known =
                self.member.local.read(|cluster| cluster.nodes.by_name(&names.node).map(|it| it.row.key.clone()));
            if known.as_ref() != Some(&command.node_key) {
                command.silent_epoch = await_silent_epoch(self.member, &names.node).await;
            }
        }
        // Apply checks the token again: it may have been revoked meanwhile.
        answer_of(self.member.proposer.propose_as_leader(command::Body::EnrollHost(command)).await?)?;
        let (host, token) = (&self.caller.host, id_of(&hash));
        tracing::info!(?host, token, node = names.node, controller = names.controller, "a host has joined");
        Ok(names)
    }

    /// With TLS, a token is of use only if this controller has the authority's key, and secrets need encryption.
    pub(super) fn check_can_sign(&self, has_authority: bool) -> Result<(), Refusal> {
        if has_authority {
            return self.caller.require_private(self.controller.name());
        }
        if self.controller.uses_tls() {
            let name = self.controller.name();
            return Err(refused(format!(
                "controller {name} has its certificates from TLSParameters, and cannot sign others: see \"muster pki --help\""
            )));
        }
        Ok(())
    }

    /// Empty without a name.
    fn sign(&self, authority: &Authority, role: Role, name: &str, key: &[u8]) -> Result<String, Refusal> {
        if name.is_empty() {
            return Ok(String::new());
        }
        let identity = Identity::new(self.controller.cluster(), role, name);
        let identity = identity.ok_or_else(|| refused(format!("{name:?} cannot be named in a certificate")))?;
        let now_s = (self.controller.platform.wall_ms)() / 1000;
        authority.sign(&identity, &public_key(key)?, now_s, MEMBER_DAYS).map_err(|why| refused(why.to_string()))
    }
}

/// What the configuration says that a host is, as far as its token allows. `name` is empty unless the operator gave it.
fn host_names(config: &Config, role: JoinRole, name: &str, host: &str) -> Result<HostNames, String> {
    let (controller, node) = match name {
        "" => (config.controller_of_host(host), config.node_of_host(host)),
        name => (config.slurmctld_hosts.iter().find(|line| line.name == name), config.node(name)),
    };
    let node = node.map(|node| node.name.clone()).unwrap_or_default();
    match (role, controller) {
        (JoinRole::Controller, Some(line)) => Ok(HostNames { controller: line.name.clone(), node }),
        (JoinRole::Controller, None) => Err(format!(
            "this token is for controllers, and no SlurmctldHost line of the configuration in force names {}. Add the line, \
             or use a token for nodes",
            if name.is_empty() { host } else { name }
        )),
        (JoinRole::Node, _) if node.is_empty() && !name.is_empty() => {
            Err(format!("this token is for nodes, and no NodeName line of the configuration in force names {name}"))
        }
        (JoinRole::Node, _) => Ok(HostNames { node, ..HostNames::default() }),
    }
}

fn public_key(bytes: &[u8]) -> Result<PublicKey, Refusal> {
    PublicKey::parse(bytes).ok_or_else(|| refused("the request has no public key on P-256".to_owned()))
}

fn refused(why: String) -> Refusal {
    Refusal::with(errno::ESLURM_ACCESS_DENIED, why)
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    #[test]
    fn the_role_follows_from_the_token_and_the_configuration() {
        let text = "ClusterName=c\nSlurmctldHost=c1\nSlurmctldHost=both\nNodeName=both\nNodeName=n1 NodeHostname=box\n";
        let config = parse(&Stored(&[("/s".to_owned(), text.to_owned())]), "/s").config.unwrap();
        let names = |role, name, host| {
            host_names(&config, role, name, host).ok().map(|names| format!("{}/{}", names.controller, names.node))
        };
        let (controller, node) = (JoinRole::Controller, JoinRole::Node);
        for (role, name, host, expected) in [
            (controller, "", "c1.example", Some("c1/")),
            (controller, "", "both", Some("both/both")),
            (controller, "", "box", None),
            (node, "", "box.example", Some("/n1")),
            (node, "n1", "login", Some("/n1")),
            (node, "", "login", Some("/")),
            (node, "", "c1", Some("/")),
            (node, "both", "both", Some("/both")),
            (node, "c1", "c1", None),
        ] {
            assert_eq!(names(role, name, host).as_deref(), expected, "{role:?} {name} {host}");
        }
    }
}
