//! A job that runs from before the first fault of a story until after the last one, so that
//! a fenced node always has work.

use muster_proto::wire::Submit as Asked;

use super::submitter::submit;
use super::{patient, wishes};
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::FIRST_UID;
use crate::sim::world::World;

/// Longer than the slowest device takes in any story, ms.
const RUN_MS: u64 = 14_000;
const NAME: &str = "lasting";

/// For stories that request it, and bad days with leases. Uses one core of the first node, and starts before all other jobs.
pub(super) async fn run(world: World) {
    let client = patient(&world, FIRST_UID, NAME);
    let spec = wishes::waiting(NAME.to_owned(), FIRST_UID, 0);
    let text = script::text(Work { run_ms: RUN_MS, status: 0, stubborn: false });
    let asked = Asked {
        spec: Some(spec),
        script: text.into(),
        environment: "A=b\0".into(),
        test_only: false,
        components: Vec::new(),
    };
    submit(&world, &client, NAME, asked).await;
}
