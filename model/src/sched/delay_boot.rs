//! `--delay-boot`: for a while, a job takes only nodes whose features are active already.
//!
//! Meanwhile the job is in a class of its own. It is polled, and so returns to its usual class when the time has passed.

use std::sync::Arc;

use crate::cluster::Job;
use crate::inventory::Inventory;
use crate::resources::UNLIMITED;
use crate::sched::standing::Waiting;

/// The number of such a class differs from the usual one in this bit, which no class of the cluster has.
const DELAYED_CLASS: u64 = 1 << 60;

/// Whether a waiting job that names features is within its delay.
pub(super) fn delays_boot(job: &Job, inventory: &Inventory, now_ms: u64) -> bool {
    let delay_s = job.spec().timing.delay_boot_s;
    if inventory.helpers.is_none() || delay_s == 0 || delay_s == UNLIMITED || !job.is_startable() {
        return false;
    }
    let names_features = !job.request().features.is_empty() || !job.request().options().prefer.is_empty();
    names_features && now_ms < job.begin_ms().saturating_add(u64::from(delay_s) * 1_000)
}

impl Waiting {
    pub(super) fn delay_boot(&mut self) {
        self.class_number ^= DELAYED_CLASS;
        Arc::make_mut(&mut self.class).delays_boot = true;
        for class in &mut self.further {
            Arc::make_mut(class).delays_boot = true;
        }
    }
}
