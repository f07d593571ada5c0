//! Repeats a submit with the same bytes: under the next leader, with other content, as another user, and after its
//! validity. Requests that must not be carried out are recorded as invalid ones.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::{Credentials, MESSAGE_BYTES_MAX, NoAuth, VALIDITY_MS, dial, seal};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{Claim, Reply, Request, Submit as Asked, reply, request};
use prost::Message;
use tokio::time::{sleep, timeout};

use super::{ONE_TRY, wishes};
use crate::oracle::{Submit, Told};
use crate::sim::clock::now_ms;
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::{CLUSTER, FIRST_UID, LOGIN};
use crate::sim::world::World;

/// Pause between two repeats. A leader dies during that time.
const PAUSE: Duration = Duration::from_millis(3_500);
const NAME: &str = "repeated";

/// Only for stories that request it.
pub(super) async fn run(world: World) {
    if !world.shape.story.is_some_and(|story| story.repeats) {
        return;
    }
    let first = submit(NAME, 1, FIRST_UID);
    let asked_ms = now_ms();
    let Some(Ok(job_id)) = tell(&world, FIRST_UID, &first, 0).await else {
        world.oracle.seen().poison.push(("the first submit".to_owned(), Some("was not taken".to_owned())));
        return;
    };
    let (sluid, told_ms) = (job_id.1, now_ms());
    let told = Told::Accepted { job_id: job_id.0, sluid };
    world.oracle.seen().submits.insert(NAME.to_owned(), Submit { asked_ms, told_ms, told });
    for _ in 0..2 {
        sleep(PAUSE).await;
        let again = tell(&world, FIRST_UID, &first, 0).await;
        note(&world, "the same again", again.clone(), again == Some(Ok(job_id)), "repeats answered as at first");
        let other = tell(&world, FIRST_UID, &submit("another", 1, FIRST_UID), 0).await;
        note(&world, "another content", other.clone(), matches!(other, Some(Err(_))), "repeats refused");
        let as_other = tell(&world, FIRST_UID + 1, &first, 0).await;
        note(&world, "another user", as_other.clone(), as_other != Some(Ok(job_id)), "repeats by another user");
    }
    // It arrives for the first time after its validity. The cluster cannot know whether an earlier try was carried out.
    let late = submit("late", 2, FIRST_UID);
    sleep(PAUSE).await;
    let told = tell(&world, FIRST_UID, &late, VALIDITY_MS).await;
    note(&world, "after its validity", told.clone(), matches!(told, Some(Err(_))), "repeats refused");
}

fn note(world: &World, what: &str, told: Option<Result<(u32, u64), String>>, right: bool, count: &'static str) {
    world.trace.event(&format!("repeat, {what}: {told:?}"));
    let came = (!right).then(|| format!("was told {told:?}"));
    let mut seen = world.oracle.seen();
    *seen.repeats.entry(count).or_default() += u64::from(right);
    seen.poison.push((format!("a repeat, {what}"), came));
}

fn submit(name: &str, id: u8, uid: u32) -> Request {
    let spec = wishes::waiting(name.to_owned(), uid, 0);
    let work = Work { run_ms: 50, status: 0, stubborn: false };
    let (script, environment) = (script::text(work).into(), "A=b\0".into());
    Request {
        request_id: vec![id; 16].into(),
        host: LOGIN.to_owned(),
        program: "sbatch".to_owned(),
        body: Some(request::Body::Submit(Asked {
            spec: Some(spec),
            script,
            environment,
            test_only: false,
            components: Vec::new(),
        })),
        ..Request::default()
    }
}

/// Repeats until there is an answer. Returns job id and sluid, or the error.
async fn tell(world: &World, uid: u32, request: &Request, age_ms: u64) -> Option<Result<(u32, u64), String>> {
    let doors = world.shape.client_doors();
    for turn in 0..100 {
        let door = &doors[turn % doors.len()];
        match timeout(ONE_TRY, once(world, uid, request, age_ms, door)).await.ok().flatten() {
            Some(reply::Body::Submitted(told)) => return Some(Ok((told.job_id, told.sluid))),
            Some(reply::Body::Failure(failure)) if !failure.retry => return Some(Err(failure.message)),
            _ => sleep(Duration::from_millis(50)).await,
        }
    }
    None
}

async fn once(world: &World, uid: u32, request: &Request, age_ms: u64, door: &str) -> Option<reply::Body> {
    let credentials: Arc<dyn Credentials> = Arc::new(NoAuth::new(uid, uid));
    let claim = Claim {
        cluster: CLUSTER.to_owned(),
        request_id: request.request_id.clone(),
        audience: world.shape.names().audience(door),
        sender: "client".to_owned(),
        ..Claim::default()
    };
    let mut signed = seal(&credentials, request.encode_to_vec(), claim).await.ok()?;
    signed.age_ms = Some(age_ms);
    let channel = dial(&world.platform("client repeater", 0), door, ONE_TRY);
    let mut client = ControllerClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let reply: Reply = client.call(signed).await.ok()?.into_inner();
    reply.body
}
