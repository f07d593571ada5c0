//! The operations that read the cluster as a whole: ping, statistics, licenses, shares, partitions and reservations.

use std::time::Duration;

use futures::future::join_all;
use muster_dialect::address;
use muster_fields::Problem;
use muster_fields::json::{self, ControllerPing};
use muster_fields::records::{Reservation, Share, is_hidden};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListLicenses, ListPartitions, ListReservations, ListShares, Ping, Stats};
use tokio::time::Instant;

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// A controller that takes longer does not respond.
pub(in crate::rest) const PING_MAX: Duration = Duration::from_secs(1);

pub(super) async fn ping(call: &mut RestCall) -> Result<Answer, Problem> {
    let client = &call.client(PING_MAX);
    let ping = |(name, address): (String, String)| async move {
        let sent = Instant::now();
        let is_up = client.call_one(&address, Body::Ping(Ping {})).await.is_ok();
        ControllerPing { name, is_up, latency_us: sent.elapsed().as_micros().try_into().unwrap_or(u64::MAX) }
    };
    let all = join_all(controllers(call).into_iter().map(ping)).await;
    Ok(Answer::new(move |out| json::pings(out, &all)))
}

/// The name and the address of each controller of the configuration.
pub(in crate::rest) fn controllers(call: &RestCall) -> Vec<(String, String)> {
    let (hosts, port) =
        (call.controller.with_config(|it| it.slurmctld_hosts.clone()), call.controller.local_config.slurmctld_ports.0);
    hosts.into_iter().map(|host| (host.name, address::join(&host.addr, port))).collect()
}

pub(super) async fn statistics(call: &mut RestCall) -> Result<Answer, Problem> {
    let asked = call.ask(Body::Stats(Stats::default()), "Unable to query statistics").await?;
    let Reply::Stats(stats) = asked else { return Err(unexpected()) };
    Ok(Answer::list(stats.users.len(), move |out| json::statistics(out, &stats)))
}

pub(super) async fn licenses(call: &mut RestCall) -> Result<Answer, Problem> {
    let asked = call.ask(Body::ListLicenses(ListLicenses {}), "Unable to query licenses").await?;
    let (Reply::Licenses(list), now_ms) = (asked, call.now_ms()) else { return Err(unexpected()) };
    Ok(Answer::list(list.licenses.len(), move |out| json::licenses(out, &list.licenses, now_ms)))
}

pub(super) async fn shares(call: &mut RestCall) -> Result<Answer, Problem> {
    let [accounts, users] = ["accounts", "users"].map(|key| call.parameters(key).map(str::to_owned).collect());
    let question = ListShares { accounts, users, only_users: false };
    let asked = call.ask(Body::ListShares(question), "Unable to query shares").await?;
    let Reply::Shares(list) = asked else { return Err(unexpected()) };
    let share = |info| Share { info, cluster: call.controller.cluster().to_owned() };
    let all: Vec<Share> = list.shares.into_iter().map(share).collect();
    Ok(Answer::list(all.len(), move |out| json::shares(out, &all)))
}

/// All, or the one in the path. A list has hidden ones only with `flags=ALL`.
pub(super) async fn partitions(call: &mut RestCall) -> Result<Answer, Problem> {
    if call.is_unchanged()? {
        return Ok(Answer::not_modified());
    }
    let asked = call.ask(Body::ListPartitions(ListPartitions::default()), "Unable to query partitions").await?;
    let (Reply::Partitions(list), now_ms) = (asked, call.now_ms()) else { return Err(unexpected()) };
    let shows_hidden = call.parameters("flags").any(|flag| flag.eq_ignore_ascii_case("all"));
    let mut all = list.partitions;
    all.retain(|it| if call.name.is_empty() { shows_hidden || !is_hidden(it) } else { it.name == call.name });
    if all.is_empty() && !call.name.is_empty() {
        call.warnings.add(format!("Unable to find partition {}", call.name), "#/partition_name/");
    }
    Ok(Answer::list(all.len(), move |out| json::partitions(out, all, now_ms)))
}

/// All, or the one in the path.
pub(super) async fn reservations(call: &mut RestCall) -> Result<Answer, Problem> {
    if call.is_unchanged()? {
        return Ok(Answer::not_modified());
    }
    let asked = call.ask(Body::ListReservations(ListReservations {}), "Unable to query reservations").await?;
    let (Reply::Reservations(list), now_ms) = (asked, call.now_ms()) else { return Err(unexpected()) };
    let all = list.reservations.into_iter().map(Reservation::new);
    let all: Vec<_> = all.filter(|it| call.name.is_empty() || it.row.name == call.name).collect();
    if all.is_empty() && !call.name.is_empty() {
        return Err(invalid_query(format!("Unable to find reservation {}", call.name), "#/reservation_name/"));
    }
    Ok(Answer::list(all.len(), move |out| json::reservations(out, &all, now_ms)))
}
