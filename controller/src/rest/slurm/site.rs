//! Creates, changes and deletes partitions and reservations.

use muster_fields::Problem;
use muster_fields::json::Writer;
use muster_fields::request::{Member, partition, reservation};
use muster_proto::durable::{DeleteReservation, UpdatePartition};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListPartitions, ListReservations};
use serde_json::Value as Json;

use super::jobs::after;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// Partitions or reservations in one request. Each is a request to the cluster.
const DESCRIPTIONS_MAX: usize = 100;

pub(super) async fn put_partitions(call: &mut RestCall) -> Result<Answer, Problem> {
    let body = call.body.take();
    let descriptions = listed(call, &body, "partitions")?;
    let asked = call.ask(Body::ListPartitions(ListPartitions::default()), "Unable to query partitions").await?;
    let (Reply::Partitions(known), mut changes) = (asked, Vec::new()) else { return Err(unexpected()) };
    for description in &descriptions {
        let update = partition::described(description, &known.partitions, &mut call.warnings)?;
        changes.push((failure(update.create, "partition", &update.name), Body::UpdatePartition(update)));
    }
    send(call, changes).await?;
    Ok(Answer::new(|_| {}))
}

pub(super) async fn delete_partition(call: &mut RestCall) -> Result<Answer, Problem> {
    let update = UpdatePartition { name: call.name.clone(), delete: true, ..UpdatePartition::default() };
    call.ask(Body::UpdatePartition(update), "Unable to delete partition").await?;
    Ok(Answer::new(|_| {}))
}

pub(super) async fn put_reservation(call: &mut RestCall) -> Result<Answer, Problem> {
    let body = call.body.take();
    reserve(call, &[Member::root(&body)]).await
}

pub(super) async fn put_reservations(call: &mut RestCall) -> Result<Answer, Problem> {
    let body = call.body.take();
    let descriptions = listed(call, &body, "reservations")?;
    reserve(call, &descriptions).await
}

pub(super) async fn delete_reservation(call: &mut RestCall) -> Result<Answer, Problem> {
    let delete = DeleteReservation { name: call.name.clone(), groups: Vec::new() };
    call.ask(Body::DeleteReservation(delete), &format!("Error deleting reservation {}", call.name)).await?;
    Ok(Answer::new(|_| {}))
}

pub(super) fn no_reservations(out: &mut Writer<'_>) {
    out.key("reservations").tree(&Json::Array(Vec::new()));
}

async fn reserve(call: &mut RestCall, descriptions: &[Member<'_>]) -> Result<Answer, Problem> {
    let asked = call.ask(Body::ListReservations(ListReservations {}), "Unable to query reservations").await?;
    let Reply::Reservations(list) = asked else { return Err(unexpected()) };
    let known: Vec<_> = list.reservations.into_iter().filter_map(|it| it.row).collect();
    let (mut changes, mut echoes) = (Vec::new(), Vec::new());
    for description in descriptions {
        let it = reservation::described(description, &known, &mut call.warnings)?;
        changes.push((failure(it.put.create, "reservation", &it.put.name), Body::PutReservation(it.put)));
        echoes.push(it.echo);
    }
    send(call, changes).await?;
    Ok(Answer::new(|out| out.key("reservations").tree(&echoes.into())))
}

/// The items of the list `key`. The body may be an earlier answer.
fn listed<'a>(call: &mut RestCall, body: &'a Json, key: &str) -> Result<Vec<Member<'a>>, Problem> {
    let (mut items, path) = (None, format!("#/{key}/"));
    for member in Member::root(body).members()? {
        match member.key {
            "meta" | "errors" | "warnings" | "last_update" => {}
            given if given == key => items = Some(member.items()?),
            _ => member.ignore(&mut call.warnings),
        }
    }
    if items.as_ref().is_some_and(Vec::is_empty) {
        call.warnings.add(format!("No {key} are described"), &path);
    }
    let wrong =
        || invalid_query(format!("The field \"{key}\" is required, with at most {DESCRIPTIONS_MAX} items"), &path);
    items.filter(|items| items.len() <= DESCRIPTIONS_MAX).ok_or_else(wrong)
}

fn failure(create: bool, what: &str, name: &str) -> String {
    format!("Error {} {what} {name}", if create { "creating" } else { "updating" })
}

/// Each change comes with the description of its failure. The first one that fails ends the request.
async fn send(call: &mut RestCall, changes: Vec<(String, Body)>) -> Result<(), Problem> {
    for (done, (failed, change)) in changes.into_iter().enumerate() {
        let Err(problem) = call.ask(change, &failed).await else { continue };
        if done > 0 {
            call.warnings.add(format!("The items before index {done} were carried out"), "#/");
        }
        return Err(after(done, problem));
    }
    Ok(())
}
