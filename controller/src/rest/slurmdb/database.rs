//! The operations that read the database as a whole: its state, its settings, its cluster, and all of its accounts.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::accounts::{Conditions, Key, lines, site};
use muster_fields::json::{self, ControllerPing, Writer};
use muster_proto::durable::ClusterEvent;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{AccountingPart, ListLicenses, Stats};
use tokio::time::Instant;

use super::source::{config, warn_if_empty, with_directory, with_part};
use super::{filters, lists};
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};

/// The database responds if a read succeeds, because each read needs a majority of the controllers.
pub(super) async fn ping(call: &mut RestCall) -> Result<Answer, Problem> {
    let sent = Instant::now();
    let silence = [errno::SLURMCTLD_COMMUNICATIONS_CONNECTION_ERROR, errno::SLURMCTLD_COMMUNICATIONS_RECEIVE_ERROR];
    let is_up = match call.ask(Body::ListLicenses(ListLicenses {}), "Unable to ping").await {
        Err(problem) if !silence.contains(&problem.error) => return Err(problem),
        asked => asked.is_ok(),
    };
    let latency_us = sent.elapsed().as_micros().try_into().unwrap_or(u64::MAX);
    let ping = ControllerPing { name: call.controller.name().to_owned(), is_up, latency_us };
    Ok(Answer::new(move |out| json::database_pings(out, &[ping])))
}

pub(super) async fn statistics(call: &mut RestCall) -> Result<Answer, Problem> {
    let asked = call.ask(Body::Stats(Stats::default()), "Unable to query statistics").await?;
    let Reply::Stats(stats) = asked else { return Err(unexpected()) };
    Ok(Answer::list(stats.users.len(), move |out| json::database_statistics(out, &stats)))
}

pub(super) async fn settings(call: &mut RestCall) -> Result<Answer, Problem> {
    let config = config(call);
    Ok(Answer::new(move |out| json::database_configuration(out, &config)))
}

pub(super) async fn tres(call: &mut RestCall) -> Result<Answer, Problem> {
    let all = site::tres_with_marker(&config(call));
    Ok(Answer::new(move |out| json::tracked_tres(out, "TRES", &all)))
}

pub(super) async fn clusters(call: &mut RestCall) -> Result<Answer, Problem> {
    let (conditions, config) = (filters::conditions(call, &filters::CLUSTERS)?, config(call));
    let resources = resources(call).await?;
    let amounts = resources.tres.clone();
    let of_root = Some(AccountingPart::default());
    let all = with_part(call, false, of_root, move |it| site::clusters(it, &conditions, &config, &resources)).await?;
    warn_if_empty(call, "clusters", all.len());
    Ok(Answer::new(move |out| json::clusters(out, &all, &amounts)))
}

/// Muster keeps no records of cloud instances.
pub(super) async fn instances(call: &mut RestCall) -> Result<Answer, Problem> {
    call.warnings.add("slurmdb_instances_get() found nothing".to_owned(), "_dump_instance_cond");
    Ok(Answer::new(|out| empty_list(out, "instances")))
}

/// All lists, from one state of the accounts.
pub(super) async fn everything(call: &mut RestCall) -> Result<Answer, Problem> {
    let (mut all, config, resources) = (Conditions::default(), config(call), resources(call).await?);
    all.add(Key::WithAssociations, Vec::new());
    all.add(Key::WithCoordinators, Vec::new());
    let has_instances = call.version.number() <= 44;
    with_directory(call, move |directory| {
        let clusters = site::clusters(directory, &all, &config, &resources);
        let [accounts, users, qos, wckeys, associations] =
            [lines::accounts, lists::user_lines, lines::qos, lines::wckeys, lines::associations]
                .map(|of| of(directory, &all));
        Answer::list(users.len() + qos.len() + associations.len(), move |out| {
            json::clusters(out, &clusters, &resources.tres);
            json::tracked_tres(out, "tres", &site::tres_with_marker(&config));
            json::accounts(out, &accounts);
            json::users(out, &users, &config.cluster_name);
            json::qos(out, &qos);
            json::wckeys(out, &wckeys);
            json::associations(out, &associations);
            if has_instances {
                empty_list(out, "instances");
            }
        })
    })
    .await
}

pub(super) fn empty_list(out: &mut Writer<'_>, key: &str) {
    out.key(key).list([], Writer::text);
}

/// Empty if `PrivateData` hides the events.
async fn resources(call: &RestCall) -> Result<ClusterEvent, Problem> {
    match call.ask(Body::ListRecords(site::OPEN_EVENTS), "Unable to query the cluster").await {
        Ok(Reply::Records(events)) => Ok(site::resources(events)),
        Err(problem) if problem.error == errno::ESLURM_ACCESS_DENIED => Ok(ClusterEvent::default()),
        other => Err(other.err().unwrap_or_else(unexpected)),
    }
}
