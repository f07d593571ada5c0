//! Runs the programs of helpers.conf.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_proto::durable::RecordFeatures;
use tracing::{info, warn};

use super::output::wait_for_output;
use super::running::{Deadline, quiet, start};
use super::{HookContext, STARTS_MAX};

static HELPERS: Lane = Lane::new("helpers.conf", STARTS_MAX);

impl HookContext<'_> {
    /// Activates these features, and then asks each helper once for those that are active.
    pub(crate) async fn run_helpers(&self, activate: &[String]) -> RecordFeatures {
        let mut failure = self.activate(activate).await.err();
        let (mut report, mut outputs) = (RecordFeatures::default(), BTreeMap::new());
        let own = self.hooks.features.of_node(self.node_name);
        let helpers: BTreeSet<&String> = own.iter().map(|(_, line)| &line.helper).collect();
        for helper in helpers {
            match self.call_helper(helper, None).await {
                Ok(output) => drop(outputs.insert(helper, output)),
                Err(why) => failure = failure.or(Some(why)),
            }
        }
        for (feature, line) in own {
            let is_active = outputs.get(&line.helper).is_some_and(|it| it.lines().any(|name| name.trim() == feature));
            report.active.extend(is_active.then(|| feature.clone()));
            report.rebootless.extend(line.is_rebootless.then(|| feature.clone()));
            report.available.push(feature.clone());
        }
        info!(requested = activate.join(","), active = report.active.join(","), "the feature helpers have run");
        RecordFeatures { failure: failure.inspect(|why| warn!("feature helper {why}")).unwrap_or_default(), ..report }
    }

    async fn activate(&self, features: &[String]) -> Result<(), String> {
        let own: BTreeMap<_, _> = self.hooks.features.of_node(self.node_name).into_iter().collect();
        for feature in features {
            let line = own.get(feature).ok_or_else(|| format!("of {feature}: this node has none"))?;
            self.call_helper(&line.helper, Some(feature)).await?;
        }
        Ok(())
    }

    /// Returns what a query has printed.
    async fn call_helper(&self, helper: &str, feature: Option<&String>) -> Result<String, String> {
        let deadline = Deadline::after(Duration::from_secs(self.hooks.features.exec_time_s.into()));
        let command = || {
            let mut command = quiet(Path::new(helper));
            command.args(feature).stdout(if feature.is_none() { Stdio::piped() } else { Stdio::null() });
            command
        };
        let started = start(&HELPERS, command, &self.node_variables(), deadline).await;
        let child = started.map_err(|why| format!("{helper}: {why}"))?;
        wait_for_output(child, deadline).await.map_err(|why| format!("{helper}: {why}"))
    }
}
