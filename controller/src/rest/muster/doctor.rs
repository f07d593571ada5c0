//! The findings of `muster doctor`, as far as a controller can make them: it runs no test job, and looks up no names.

use muster_channel::tls::WARN_DAYS;
use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::doctor::{self, Findings, NoFences};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListFences, ListNodes, ListPowerRules};

use super::controllers::{ping_with_links, replicas};
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};

pub(super) async fn findings(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut findings = Findings::new(WARN_DAYS);
    let now_s = || (call.controller.platform.wall_ms)() / 1_000;
    let asked_s = now_s();
    let pinged = ping_with_links(call).await;
    doctor::check_answers(&mut findings, &pinged, (asked_s, now_s()));
    let Some(replicas) = replicas(call).await? else {
        doctor::check_without_leader(&mut findings, "cluster", &pinged);
        return Ok(Answer::own(&findings.report()));
    };
    let failed = "Unable to check the cluster";
    let Reply::Nodes(mut nodes) = call.ask(Body::ListNodes(ListNodes::default()), failed).await? else {
        return Err(unexpected());
    };
    doctor::check_cluster(&mut findings, &pinged, &replicas, &mut nodes);
    let answer = call.ask(Body::ListFences(ListFences::default()), failed).await;
    let fences = match &answer {
        Ok(Reply::Fences(fences)) => Ok(fences),
        Err(problem) if problem.error == errno::ESLURM_ACCESS_DENIED => Err(NoFences::Denied),
        _ => Err(NoFences::Silent),
    };
    doctor::check_fencing(&mut findings, fences);
    if let Ok(Reply::PowerRules(rules)) = call.ask(Body::ListPowerRules(ListPowerRules {}), failed).await {
        doctor::check_power_rules(&mut findings, &rules);
    }
    Ok(Answer::own(&findings.report()))
}
