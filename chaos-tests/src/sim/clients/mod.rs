//! The clients of the simulated cluster: a founder, users who submit jobs and act on them, an operator, and readers.
//!
//! All of them use the production client, and record its answers.

mod accounts;
mod actions;
mod administrator;
mod budgets;
mod external;
mod founder;
mod heavy;
mod hostile;
mod imager;
mod lasting;
mod operator;
mod passer_by;
mod reader;
mod repeater;
mod restorer;
mod scaler;
mod site;
mod status;
mod submitter;
mod timed;
mod trainer;
mod wishes;
mod writer;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use muster_channel::{CallError, Client, ClientOptions, NoAuth};
use muster_proto::wire::{reply, request};
use tokio::time::sleep;

pub(crate) use self::founder::found;
use super::site::{CLUSTER, LOGIN};
use super::world::World;

/// One try of a client, ms.
pub(crate) const ONE_TRY_MS: u64 = 1_500;
const ONE_TRY: Duration = Duration::from_millis(ONE_TRY_MS);
/// A client gives up after this virtual time. Shorter than some faults, so that some outcomes are unknown.
const GIVE_UP: Duration = Duration::from_millis(4_000);
/// Longer than any fault lasts.
const PATIENCE: Duration = Duration::from_secs(40);
/// How often a client checks a condition.
const LOOK: Duration = Duration::from_millis(20);

/// Signals between the clients and the run. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Stage(Arc<Flags>);

#[derive(Default)]
struct Flags {
    ready: AtomicBool,
    curtain: AtomicBool,
    done: AtomicBool,
}

impl Stage {
    /// The cluster is complete: users may start.
    pub(crate) fn open(&self) {
        self.0.ready.store(true, Ordering::Relaxed);
    }

    /// Readers may stop.
    pub(crate) fn close(&self) {
        self.0.curtain.store(true, Ordering::Relaxed);
    }

    /// Whether every user has all answers.
    pub(crate) fn is_done(&self) -> bool {
        self.0.done.load(Ordering::Relaxed)
    }

    fn is_closed(&self) -> bool {
        self.0.curtain.load(Ordering::Relaxed)
    }
}

/// The login host's program.
pub(crate) async fn run(world: World, stage: Stage) -> turmoil::Result {
    found(&world).await;
    if world.shape.accounts {
        accounts::make(&world).await;
    }
    if world.shape.story.is_some_and(|story| story.budgets) {
        budgets::set(&world).await;
    }
    while !stage.0.ready.load(Ordering::Relaxed) {
        sleep(LOOK).await;
    }
    let readers = (0..world.shape.readers).map(|at| tokio::spawn(reader::run(world.clone(), stage.clone(), at)));
    let operator = tokio::spawn(operator::run(world.clone(), stage.clone()));
    let status = world.shape.story.is_none().then(|| tokio::spawn(status::run(world.clone(), stage.clone())));
    let restorer = world.shape.restore.then(|| tokio::spawn(restorer::run(world.clone(), stage.clone())));
    let readers: Vec<_> = readers.chain([operator]).chain(status).chain(restorer).collect();
    let mut users: Vec<_> =
        (0..world.shape.submitters).map(|at| tokio::spawn(submitter::run(world.clone(), at))).collect();
    // These rely on what was acknowledged.
    if !world.shape.restore {
        users.push(tokio::spawn(writer::run_user(world.clone())));
        users.push(match world.shape.training {
            Some(training) => tokio::spawn(trainer::run(world.clone(), training)),
            // It drains nodes, which then would not be kept for a job.
            None => tokio::spawn(writer::run_operator(world.clone())),
        });
        users.push(tokio::spawn(repeater::run(world.clone())));
    }
    users.extend([
        tokio::spawn(administrator::run(world.clone())),
        tokio::spawn(hostile::run(world.clone())),
        tokio::spawn(heavy::run(world.clone())),
    ]);
    users.extend(world.shape.site.then(|| tokio::spawn(site::run(world.clone()))));
    users.extend(world.shape.links.map(|_| tokio::spawn(passer_by::run(world.clone()))));
    let dynamic = world.shape.node_names().into_iter().skip(world.shape.static_nodes());
    users.extend(dynamic.map(|node| tokio::spawn(scaler::run(world.clone(), node))));
    users.extend(world.shape.site.then(|| tokio::spawn(external::run(world.clone()))));
    let lasts = world.shape.story.is_some_and(|story| story.lasting) || (world.shape.bad_day && world.shape.leases);
    users.extend(lasts.then(|| tokio::spawn(lasting::run(world.clone()))));
    let has_images = world.shape.story.is_some_and(|story| story.images);
    users.extend(has_images.then(|| tokio::spawn(imager::run(world.clone()))));
    if world.shape.outlasts_limits() {
        users.push(tokio::spawn(timed::run(world.clone())));
    }
    for user in users {
        user.await?;
    }
    stage.0.done.store(true, Ordering::Relaxed);
    for reader in readers {
        reader.await?;
    }
    Ok(())
}

/// A client that waits longer than any fault lasts, so that it always learns the outcome.
fn patient(world: &World, uid: u32, name: &str) -> Client {
    with_patience(world, uid, name, world.shape.client_doors(), PATIENCE)
}

/// A client of `uid` that knows `controllers`.
fn client(world: &World, uid: u32, name: &str, controllers: Vec<String>) -> Client {
    with_patience(world, uid, name, controllers, GIVE_UP)
}

fn with_patience(world: &World, uid: u32, name: &str, controllers: Vec<String>, give_up: Duration) -> Client {
    let options = ClientOptions {
        cluster: CLUSTER.to_owned(),
        controllers,
        host: LOGIN.to_owned(),
        program: name.to_owned(),
        one_try: ONE_TRY,
        give_up,
    };
    let client = Client::new(world.platform(&format!("client {name}"), 0), Arc::new(NoAuth::new(uid, uid)), options);
    client.with_names(world.shape.names())
}

/// Repeats a request as a new one until there is an answer. Only for requests that may be carried out twice.
async fn until_told(client: &Client, body: request::Body) -> Result<reply::Body, String> {
    loop {
        match client.call(body.clone()).await {
            Ok(answer) => return Ok(answer),
            Err(CallError::Refused(failure)) => return Err(failure.message),
            Err(_) => sleep(LOOK).await,
        }
    }
}
