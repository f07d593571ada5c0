//! The `SlurmctldHost` lines of a new configuration must lead to the controllers that run.

use std::time::Duration;

use futures::future::join_all;
use muster_channel::{controller_audience, dial, seal};
use muster_dialect::conf::Config;
use muster_proto::durable::ReplicaRow;
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{Claim, Ping, Request, reply, request};
use prost::Message;
use tokio::time::timeout;

use super::call::Call;
use crate::settings::VERSION;

/// Longest wait for a controller at its new address.
const PING: Duration = Duration::from_secs(2);

impl Call<'_> {
    /// `known`: the configuration in force. The error is for the operator.
    pub(super) async fn check_controller_lines(&self, new: &Config, known: &Config) -> Result<(), String> {
        let rows: Vec<ReplicaRow> =
            self.member.local.read(|cluster| cluster.replicas.iter().filter(|row| !row.retired).cloned().collect());
        let (stay, changed): (Vec<_>, Vec<_>) = rows.iter().partition(|row| keeps_address(row, new, known));
        if changed.is_empty() {
            return Ok(());
        }
        let reached = join_all(changed.iter().map(|row| self.is_reached(row, new))).await;
        // Hosts would store these files, and could not even ask for a rollback.
        if stay.is_empty() && !reached.contains(&true) {
            return Err(
                "by these SlurmctldHost lines and this SlurmctldPort, no host would reach a running controller: \
                        correct them. To move all controllers at once, use \"muster config apply --force\""
                    .to_owned(),
            );
        }
        let voters = self.member.voters().0;
        let lost = changed.iter().zip(reached).filter(|(row, reached)| !reached && voters.contains(&row.replica));
        let lost: Vec<_> = lost.filter_map(|(row, _)| Some((row, problem(row, new, known)?))).collect();
        // Asked now, because a controller may just have been stopped for its move.
        let runs = join_all(lost.iter().map(|(row, _)| self.answers_at(&row.name, &row.client_address))).await;
        let lines: Vec<_> = lost.into_iter().zip(runs).filter_map(|((_, line), runs)| runs.then_some(line)).collect();
        if lines.is_empty() {
            return Ok(());
        }
        let advice = "Correct the line. To move a controller, stop it first, or use \"muster config apply --force\"";
        Err(format!("{}. {advice}", lines.join("; ")))
    }

    async fn is_reached(&self, row: &ReplicaRow, new: &Config) -> bool {
        let Some(address) = address(new, &row.name) else { return false };
        self.answers_at(&row.name, &address).await
    }

    /// Only the controller of this name and cluster accepts the credential.
    async fn answers_at(&self, name: &str, address: &str) -> bool {
        let controller = self.controller;
        let id = controller.platform.random.id().to_vec();
        let request = Request {
            request_id: id.clone().into(),
            host: controller.name().to_owned(),
            program: "muster-controller".to_owned(),
            release: VERSION.to_owned(),
            body: Some(request::Body::Ping(Ping {})),
            ..Request::default()
        };
        let claim = Claim {
            cluster: controller.cluster().to_owned(),
            cluster_id: self.member.local.identity.cluster_id.to_vec().into(),
            request_id: id.into(),
            audience: controller_audience(name),
            sender: format!("replica:{}", controller.name()),
            ..Claim::default()
        };
        let ping = async {
            let signed = seal(&controller.credentials, request.encode_to_vec(), claim).await.ok()?;
            ControllerClient::new(dial(&controller.platform, address, PING)).call(signed).await.ok()?.into_inner().body
        };
        matches!(timeout(PING, ping).await, Ok(Some(reply::Body::Pong(_))))
    }
}

/// The second comparison lets a rollback pass after files were forced.
fn keeps_address(row: &ReplicaRow, new: &Config, known: &Config) -> bool {
    address(new, &row.name)
        .is_some_and(|new| Some(&new) == address(known, &row.name).as_ref() || new == row.client_address)
}

/// `None`: its line was removed. A line that has given way to one with a new name is taken for a typo.
fn problem(row: &ReplicaRow, new: &Config, known: &Config) -> Option<String> {
    let has_new_name = new.slurmctld_hosts.iter().any(|host| address(known, &host.name).is_none());
    let but = match address(new, &row.name) {
        Some(address) => format!("not at {address}"),
        None if has_new_name && address(known, &row.name).is_some() => "has no SlurmctldHost line".to_owned(),
        None => return None,
    };
    Some(format!("controller {} answers at {}, but {but}", row.name, row.client_address))
}

fn address(conf: &Config, name: &str) -> Option<String> {
    let host = conf.slurmctld_hosts.iter().find(|host| host.name == name)?;
    Some(muster_dialect::address::join(&host.addr, conf.slurmctld_ports.0))
}
