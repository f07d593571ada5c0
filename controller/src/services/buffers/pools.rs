//! The answer of `slurm_bb_pools`.

use std::time::Duration;

use serde::Deserialize;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::script::BufferScript;
use crate::services::program::Programs;
use crate::services::script::{one_line, time_limit};

const ASK_EVERY: Duration = Duration::from_secs(30);
const ASK_AFTER_FAILURE: Duration = Duration::from_secs(5);
/// The JSON of all pools of burst buffers. Their names and sizes are part of each command that begins a stage-in.
const POOLS_BYTES_MAX: usize = 64 * 1024;

type Pools = Result<Vec<Pool>, String>;

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Pool {
    pub(crate) id: String,
    #[serde(default)]
    quantity: u64,
    #[serde(default)]
    granularity: u64,
}

impl Pool {
    pub(crate) fn granularity(&self) -> u64 {
        self.granularity.max(1)
    }

    pub(crate) fn size(&self) -> u64 {
        self.quantity.saturating_mul(self.granularity())
    }
}

/// The last answer, with the version of its script and the time until which it is used.
#[derive(Default)]
pub(crate) struct KnownPools(Mutex<Option<(u64, Instant, Pools)>>);

impl KnownPools {
    pub(crate) async fn get(&self, script: &BufferScript, programs: &dyn Programs) -> Pools {
        let (mut known, version) = (self.0.lock().await, script.config.version);
        if let Some((.., pools)) = known.as_ref().filter(|(of, until, _)| *of == version && Instant::now() < *until) {
            return pools.clone();
        }
        let text = script.call(programs, "slurm_bb_pools", Vec::new(), time_limit(&script.config.conf)).await;
        let pools = text.and_then(|it| parse(&it)).map_err(|why| one_line(format!("slurm_bb_pools failed: {why}")));
        let pause = pools.as_ref().inspect_err(|why| tracing::error!("{why}")).map_or(ASK_AFTER_FAILURE, |_| ASK_EVERY);
        *known = Some((version, Instant::now() + pause, pools.clone()));
        pools
    }
}

fn parse(text: &str) -> Pools {
    #[derive(Deserialize)]
    struct Answer {
        pools: Vec<Pool>,
    }
    match text.trim().len() {
        0 => Ok(Vec::new()),
        1..=POOLS_BYTES_MAX => serde_json::from_str(text).map(|it: Answer| it.pools).map_err(|why| why.to_string()),
        _ => Err(format!("its text has more than {POOLS_BYTES_MAX} bytes")),
    }
}
