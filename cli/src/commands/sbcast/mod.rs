//! `sbcast`: copies a file to every node of a job.

mod broadcast_request;
mod node;

use std::fs::File;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;

use futures::StreamExt;
use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_dialect::options::tables::SBCAST;
use muster_dialect::state::JobState;
use muster_fields::request::target;
use muster_proto::wire::{BroadcastStart, JobNodes, ListSteps, NodeAddresses, StepPlace, reply, request};

use crate::connect::{
    Clusters, Here, Reach, Refusal, Reporter, Variables, block_on, os_error, unexpected, working_cluster,
};
use crate::request::{Granted, command_line, directory, het, report};
use broadcast_request::BroadcastRequest;
use node::Copy;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, mut reporter) = match command_line::read(&SBCAST, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let variables = Variables::of_this_process();
    let mut request = match BroadcastRequest::read(&parsed, &variables) {
        Ok(request) => request,
        Err(error) => return error.report(reporter),
    };
    reporter.verbosity = request.verbosity;
    let (site, reach) = match Clusters::open_one(working_cluster().as_deref(), reporter) {
        Ok(opened) => opened,
        Err(code) => return code,
    };
    let of_site = site.config.bcast_parameters.get("destdir").map(String::as_str);
    request.place_in(&directory(of_site, &Here::look(words).directory));
    request.compress = request.transfer.compresses(&site.config, reporter);
    match request.transfer.libraries(&request.source, &site.config) {
        Ok(libraries) => block_on(to_components(&reach, &request, &libraries, reporter)),
        Err(error) => report(&error, reporter),
    }
}

async fn to_components(reach: &Reach, request: &BroadcastRequest, libraries: &[String], reporter: Reporter) -> u8 {
    let found = het::components(&reach.client, &request.job).await;
    if let Err(refusal) = &found
        && refusal.error == errno::ESLURM_INVALID_JOB_ID
    {
        let job = JobSpec { het: None, step: None, ..request.job.clone() };
        reporter.error(&format!("Failed to load JobId={job}: '{}'", refusal.text));
        return 1;
    }
    let ids: Vec<u32> = match found.and_then(|all| all.iter().map(usable_id).collect()) {
        Ok(ids) => ids,
        Err(refusal) => return not_found(request, &refusal, reporter),
    };
    let mut code = 0;
    for id in ids {
        let job = JobSpec { step: request.job.step, ..JobSpec::job(id) };
        code = code.max(broadcast(reach, &BroadcastRequest { job, ..request.clone() }, libraries, reporter).await);
    }
    code
}

/// The id of a job that has nodes. Each node checks whose job it is.
fn usable_id(job: &Granted) -> Result<u32, Refusal> {
    let error = match job.info.row.as_ref().and_then(|row| JobState::from_code(row.state)) {
        Some(JobState::Pending) => errno::ESLURM_JOB_PENDING,
        Some(state) if state.is_finished() => errno::ESLURM_ALREADY_DONE,
        _ => return Ok(job.job_id),
    };
    Err(Refusal::of_failure(error.code, ""))
}

fn not_found(request: &BroadcastRequest, refusal: &Refusal, reporter: Reporter) -> u8 {
    let job = JobSpec { het: None, ..request.job.clone() };
    reporter.error(&format!("Slurm job {job} lookup error: {}", refusal.text));
    255
}

async fn broadcast(reach: &Reach, request: &BroadcastRequest, libraries: &[String], reporter: Reporter) -> u8 {
    let nodes = match nodes_of(reach, request).await {
        Ok(nodes) => nodes,
        Err(refusal) => return not_found(request, &refusal, reporter),
    };
    let start = match start(request, &nodes) {
        Ok(start) => start,
        Err(error) => {
            let line = match error.kind() {
                ErrorKind::IsADirectory => format!("Can't mmap file `{}`, No such device.", request.source),
                _ => format!("Can't open `{}`: {}", request.source, os_error(&error)),
            };
            reporter.error(&line);
            return 255;
        }
    };
    reporter.verbose(&format!("modes    = {:o}", start.mode));
    reporter.verbose(&format!("node_cnt = {}", nodes.nodes.len()));
    reporter.verbose(&format!("source   = {}", request.source));
    reporter.verbose(&format!("dest     = {}", request.dest));
    let copies = futures::stream::iter(nodes.nodes.clone()).map(|place| to_node(reach, request, &start, place));
    let mut failures: Vec<(String, u8)> =
        copies.buffer_unordered(request.fanout).filter_map(|failure| async { failure }).collect().await;
    if failures.is_empty() {
        let directory = format!("{}_libs", request.dest);
        let errors = copy_libraries(reach, &nodes, libraries, &directory, request.compress).await;
        failures.extend(errors.into_iter().map(|line| (line, 1)));
    }
    failures.sort();
    failures.iter().for_each(|(line, _)| reporter.error(line));
    failures.iter().map(|(_, code)| *code).max().unwrap_or(0)
}

/// Returns the errors of the first library that did not reach all nodes.
pub(super) async fn copy_libraries(
    reach: &Reach,
    nodes: &NodeAddresses,
    libraries: &[String],
    directory: &str,
    compress: bool,
) -> Vec<String> {
    for library in libraries {
        let path = format!("{directory}/{}", library.rsplit('/').next().unwrap_or_default());
        let errors = copy(reach, nodes, library, |_| path.clone(), true, compress).await;
        if !errors.is_empty() {
            return errors;
        }
    }
    Vec::new()
}

/// Copies a file to the path that `path_on` gives for each node, over any file that is there.
/// Returns the errors.
pub(super) async fn copy(
    reach: &Reach,
    nodes: &NodeAddresses,
    source: &str,
    path_on: impl Fn(&str) -> String,
    make_directory: bool,
    compress: bool,
) -> Vec<String> {
    let request = &BroadcastRequest { force: true, compress, ..BroadcastRequest::of(source.to_owned()) };
    let start = match start(request, nodes) {
        Ok(start) => start,
        Err(error) => return vec![format!("Can't open `{source}`: {}", os_error(&error))],
    };
    let copies = futures::stream::iter(nodes.nodes.clone()).map(|place| {
        let start = BroadcastStart { path: path_on(&place.node), make_directory, ..start.clone() };
        async move { to_node(reach, request, &start, place).await }
    });
    copies.buffer_unordered(request.fanout).filter_map(|failure| async { Some(failure?.0) }).collect().await
}

async fn nodes_of(reach: &Reach, request: &BroadcastRequest) -> Result<NodeAddresses, Refusal> {
    let of_step = request.job.step.map(|step| step.0);
    if of_step.is_some() {
        // The cluster also knows the nodes of a step that has ended, but it lists only those that run.
        let question = ListSteps { targets: vec![target(&request.job)], step_id: of_step, ..ListSteps::default() };
        if reach.client.steps(question).await?.steps.is_empty() {
            return Err(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""));
        }
    }
    let asked = JobNodes { job_id: request.job.job, sluid: 0, names: request.nodes.clone(), of_step };
    match reach.client.call(request::Body::JobNodes(asked)).await {
        Ok(reply::Body::NodeAddresses(nodes)) => Ok(nodes),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "where the job runs")),
    }
}

fn start(request: &BroadcastRequest, nodes: &NodeAddresses) -> std::io::Result<BroadcastStart> {
    let about = File::open(&request.source)?.metadata()?;
    if !about.is_file() {
        return Err(std::io::Error::from_raw_os_error(nix::errno::Errno::EISDIR as i32));
    }
    let ms = |seconds: i64, nanoseconds: i64| u64::try_from(seconds * 1000 + nanoseconds / 1_000_000).unwrap_or(0);
    Ok(BroadcastStart {
        sluid: nodes.sluid,
        attempt: nodes.attempt,
        path: request.dest.clone(),
        mode: about.mode() & 0o7777,
        size: about.len(),
        force: request.force,
        preserve: request.preserve,
        modified_ms: ms(about.mtime(), about.mtime_nsec()),
        accessed_ms: ms(about.atime(), about.atime_nsec()),
        make_directory: false,
    })
}

/// Copies the file to one node. Returns the error, if there was one.
async fn to_node(
    reach: &Reach,
    request: &BroadcastRequest,
    start: &BroadcastStart,
    place: StepPlace,
) -> Option<(String, u8)> {
    let name = place.node.clone();
    let copy = Copy { reach, request, start, place };
    let why = copy.carry_out().await.err()?;
    Some((format!("REQUEST_FILE_BCAST({name}): {why}"), why.exit_code()))
}
