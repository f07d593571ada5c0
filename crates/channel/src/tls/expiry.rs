//! Warns once a day of certificates that expire soon. It reads no file, and looks at the certificates that are in use.

use std::sync::Arc;
use std::time::Duration;

use super::material::Tls;
use super::{DAY_S, WARN_DAYS};

const CHECK_EVERY: Duration = Duration::from_secs(3600);

impl Tls {
    /// Runs until the daemon ends.
    pub async fn watch(self: Arc<Self>) {
        let mut warned_on = None;
        loop {
            let now_s = (self.wall_ms)() / 1000;
            let warnings = self.warnings(now_s);
            if warned_on != Some(now_s / DAY_S) {
                warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
                warned_on = Some(now_s / DAY_S);
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    /// One line for each file that has expired or expires within [`WARN_DAYS`] of `now_s`.
    pub fn warnings(&self, now_s: u64) -> Vec<String> {
        let (material, renew) = (self.material(), self.renew_command());
        let soon = material.ends.iter().filter(|(_, end)| *end < now_s + WARN_DAYS * DAY_S);
        let lines = soon.map(|(path, end)| match end.checked_sub(now_s) {
            Some(left) => format!("{} expires in {} days: run \"{renew}\"", path.display(), left / DAY_S),
            None => format!("{} has expired, and peers refuse it: run \"{renew}\"", path.display()),
        });
        lines.collect()
    }
}
