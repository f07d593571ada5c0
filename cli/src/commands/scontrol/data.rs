//! `scontrol --json` and `--yaml`: `show ENTITY [ID]` and `ping`. An id that names nothing gives an empty list.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::jobid::JobSpec;
use muster_dialect::{errno, hostlist};
use muster_fields::json::{self, Writer};
use muster_fields::records::{Node, Reservation, Step};
use muster_fields::request::target;
use muster_proto::wire::{ListJobs, ListLicenses, ListSteps, reply, request};

use super::show::in_full;
use super::update::is_reservation;
use super::{Control, ask, pids};
use crate::connect::{Reach, Refusal, Site, block_on, now_ms, unexpected};
use crate::listing::Notation;

/// One document that was asked for.
struct Query<'a> {
    reach: Reach,
    notation: Notation,
    id: Option<&'a str>,
    shows_hidden: bool,
}

pub(super) fn run(control: &Control, notation: Notation, words: &[String]) -> u8 {
    let mut parts = words.iter().flat_map(|word| word.split('='));
    let [verb, entity] = [parts.next(), parts.next()].map(|word| word.unwrap_or_default().to_ascii_lowercase());
    let Ok(site) = control.site() else { return 1 };
    let Ok(reach) = control.reach() else { return 1 };
    let query = Query { reach, notation, id: parts.next(), shows_hidden: control.shows_hidden() };
    let printed = match (verb.as_str(), in_full(&entity)) {
        ("ping", "") => Ok(block_on(query.pings(&site))),
        ("listjobs" | "liststeps", _) => return pids::as_data(control, &verb, &words[1..], notation),
        ("show", "jobs" | "jobid") => block_on(query.jobs()),
        ("show", "steps" | "stepid") => block_on(query.steps()),
        ("show", "nodes" | "nodename") => block_on(query.nodes(control)),
        ("show", "partitions" | "partitionname") => block_on(query.partitions(control)),
        ("show", "config" | "configuration") => {
            return super::show::config_as_data(control, &site, &query.reach, notation);
        }
        ("show", "licenses") => block_on(query.licenses()),
        ("show", entity) if is_reservation(entity) => block_on(query.reservations()),
        _ => {
            return control
                .fail(&format!("--json and --yaml for \"{}\": not supported by this version", words.join(" ")));
        }
    };
    printed.unwrap_or_else(|refusal| refusal.report(control.reporter, &refusal.text))
}

impl Query<'_> {
    async fn jobs(&self) -> Result<u8, Refusal> {
        let targets = self.job_id()?.iter().map(target).collect();
        let without_hidden = self.id.is_none() && !self.shows_hidden;
        let question = ListJobs { targets, without_hidden, ..ListJobs::default() };
        let (packed, mut failure) = (self.reach.client.packed_jobs(question, &self.reach.cluster).await?, None);
        // Slurm has no time for the answer about one job.
        let updated_ms = if self.id.is_some() { 0 } else { packed.now_ms };
        let code = self.print(|out| json::jobs(out, packed.jobs(&mut failure), updated_ms));
        failure.map_or(Ok(code), |why| Err(why.into()))
    }

    async fn steps(&self) -> Result<u8, Refusal> {
        let id = self.job_id()?;
        let (targets, step_id) = (id.iter().map(target).collect(), id.and_then(|id| id.step).map(|step| step.0));
        let without_hidden = self.id.is_none() && !self.shows_hidden;
        let question = ListSteps { targets, step_id, without_hidden, ..ListSteps::default() };
        let list = self.reach.client.steps(question).await?;
        let steps: Vec<Step> = list.steps.into_iter().map(|info| Step::new(info, &self.reach.cluster)).collect();
        Ok(self.print(|out| json::steps(out, &steps, list.now_ms)))
    }

    async fn nodes(&self, control: &Control) -> Result<u8, Refusal> {
        let names = self.id.map(|list| BTreeSet::from_iter(hostlist::parse(list).unwrap_or_default()));
        // Slurm names the cluster of a node only in a federation.
        let cluster = Arc::from("");
        let list = self.reach.client.named_nodes(names.iter().flatten()).await?;
        let nodes = list.nodes.into_iter().map(|info| Node::new(info, &cluster));
        let nodes = nodes.filter(|node| control.shows_node(node));
        let nodes = nodes.filter(|node| names.as_ref().is_none_or(|names| names.contains(&node.row.name)));
        Ok(self.print(|out| json::nodes(out, nodes.collect(), now_ms())))
    }

    async fn partitions(&self, control: &Control) -> Result<u8, Refusal> {
        let mut all = self.reach.client.partitions().await?;
        all.retain(|it| self.id.map_or_else(|| control.shows(it), |name| name == it.name));
        Ok(self.print(|out| json::partitions(out, all, now_ms())))
    }

    async fn reservations(&self) -> Result<u8, Refusal> {
        let all = self.reach.client.reservations().await?.reservations.into_iter().map(Reservation::new);
        let all: Vec<_> = all.filter(|it| self.id.is_none_or(|name| name == it.row.name)).collect();
        Ok(self.print(|out| json::reservations(out, &all, now_ms())))
    }

    async fn licenses(&self) -> Result<u8, Refusal> {
        let reply::Body::Licenses(list) = ask(&self.reach, request::Body::ListLicenses(ListLicenses {})).await? else {
            return Err(Refusal::of(&unexpected(), ""));
        };
        let all: Vec<_> = list.licenses.into_iter().filter(|it| self.id.is_none_or(|name| name == it.name)).collect();
        Ok(self.print(|out| json::licenses(out, &all, now_ms())))
    }

    async fn pings(&self, site: &Site) -> u8 {
        let all = crate::connect::ping_controllers(site, &self.reach).await;
        self.print(|out| json::pings(out, &all))
    }

    fn job_id(&self) -> Result<Option<JobSpec>, Refusal> {
        self.id.map(JobSpec::parse).transpose().map_err(|_| Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""))
    }

    fn print(&self, members: impl FnOnce(&mut Writer<'_>)) -> u8 {
        self.notation.print(&self.reach, members)
    }
}
