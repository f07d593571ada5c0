//! The script in force, and what its functions return.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::conf::BufferConf;
use muster_dialect::conf::extensions::{BUFFER_CONF, BURST_BUFFER};
use muster_fields::script::ScriptValue;
use muster_model::cluster::Cluster;
use muster_model::config::InForce;

use crate::services::program::Programs;
use crate::services::script::{NoObjects, Returned, Worker};

pub(crate) struct BufferScript {
    pub(crate) config: Arc<InForce>,
    pub(crate) conf: BufferConf,
}

impl BufferScript {
    /// `None`: the cluster has no burst buffers.
    pub(crate) fn in_force(cluster: &Cluster) -> Option<Self> {
        let config = cluster.config()?;
        config.conf.extension(&BURST_BUFFER)?;
        let text = config.conf.extension(&BUFFER_CONF).map_or("", |file| &file.text);
        Some(Self { conf: BufferConf::parse(BUFFER_CONF.name, text).ok()?, config: config.clone() })
    }

    pub(crate) async fn start(&self, programs: &dyn Programs) -> Result<Worker, String> {
        let file = self.config.conf.extension(&BURST_BUFFER).expect("the version has the script");
        Worker::start(programs, file, &self.config.conf).await
    }

    /// In a worker of its own.
    pub(crate) async fn call(
        &self,
        programs: &dyn Programs,
        function: &str,
        arguments: Vec<ScriptValue>,
        limit: Duration,
    ) -> Result<String, String> {
        result_of(&self.start(programs).await?.call(function, arguments, &mut NoObjects, limit).await?)
    }
}

/// A function returns a code, and optionally a text. A missing code is an error, so the buffer is not treated as copied.
pub(crate) fn result_of(Returned { values, .. }: &Returned) -> Result<String, String> {
    let text = values.get(1).and_then(ScriptValue::as_text);
    match values.first().and_then(ScriptValue::number) {
        Some(0.0) => Ok(text.unwrap_or_default()),
        Some(code) => Err(text.unwrap_or_else(|| format!("it has returned {code}"))),
        None => Err("it has returned no code".to_owned()),
    }
}
