//! The REST API of the controllers.

use std::cell::Cell;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use http::request::Builder;
use http::{Request, StatusCode};
use kube::{Client, Config};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, from_value, json};

use crate::options::Options;

const SLURM: &str = "/slurm/v0.0.44";
const CONNECT_MAX: Duration = Duration::from_secs(3);
/// Longer than a controller waits for a leader.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// An entry of `/muster/v1/external-jobs`.
#[derive(Default, Deserialize)]
pub struct ExternalJob {
    pub job_id: u32,
    pub sluid: String,
    pub state: Vec<String>,
    pub reason: String,
    pub admin_comment: String,
    pub excluded_nodes: String,
    pub nodes: Vec<NodeTasks>,
}

/// Each task stands for a pod.
#[derive(Deserialize)]
pub struct NodeTasks {
    pub name: String,
    pub tasks: usize,
}

/// The `AdminComment` of a job, which its user cannot change. This format is stored: only add fields with defaults.
#[derive(Clone, Default, Deserialize, Serialize)]
pub struct JobRecord {
    /// Keeps the jobs of different Kubernetes clusters and scheduler names apart.
    pub bridge: String,
    pub pod_uids: Vec<String>,
    /// It has GPUs, and not whole nodes.
    pub shares_gpu_nodes: bool,
    /// The bridge has cancelled the job, or is about to. The pods that were not bound are no longer in `pod_uids`.
    #[serde(default)]
    pub is_withdrawn: bool,
    /// A pod has taken the place of one that failed.
    #[serde(default)]
    pub has_replacements: bool,
}

impl ExternalJob {
    pub fn has_state(&self, word: &str) -> bool {
        self.state.iter().any(|it| it == word)
    }

    /// The node of each pod.
    pub fn places(&self) -> impl Iterator<Item = &String> {
        self.nodes.iter().flat_map(|node| std::iter::repeat_n(&node.name, node.tasks))
    }
}

#[derive(Deserialize)]
pub struct MusterNode {
    pub name: String,
    pub state: Vec<String>,
}

/// The cluster has refused a request, and changed nothing.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Refused(pub String);

/// Asks one controller until a request fails there, then the next one.
pub struct Muster {
    controllers: Vec<(String, Client)>,
    current: Cell<usize>,
    token_file: PathBuf,
}

impl Muster {
    pub fn new(options: &Options) -> Result<Self> {
        let mut controllers = Vec::new();
        for url in &options.urls {
            let mut config = Config::new(url.clone());
            (config.connect_timeout, config.default_retry) = (Some(CONNECT_MAX), false);
            config.root_cert_file.clone_from(&options.ca_file);
            controllers.push((url.to_string(), Client::try_from(config).context("the authorities cannot be read")?));
        }
        let muster = Self { controllers, current: Cell::new(0), token_file: options.token_file.clone() };
        muster.token().map(|_| muster)
    }

    /// The jobs of this bridge, oldest first.
    pub async fn jobs(&self, bridge: &str) -> Result<Vec<(ExternalJob, JobRecord)>> {
        let answer = self.call(Request::get("/muster/v1/external-jobs"), None).await?;
        let jobs: Vec<ExternalJob> = from_value(answer["jobs"].clone())?;
        let own = |job: ExternalJob| {
            let record: JobRecord = serde_json::from_str(&job.admin_comment).ok()?;
            (record.bridge == bridge).then_some((job, record))
        };
        Ok(jobs.into_iter().filter_map(own).collect())
    }

    pub async fn nodes(&self) -> Result<Vec<MusterNode>> {
        let answer = self.call(Request::get(format!("{SLURM}/nodes?fields=name,state")), None).await?;
        Ok(from_value(answer["nodes"].clone())?)
    }

    /// Returns the job id. Submits with the same `key` create one job.
    pub async fn submit(&self, job: Json, key: u64) -> Result<u32> {
        let request = Request::post(format!("{SLURM}/job/submit?await_release=true")).header("Idempotency-Key", key);
        Ok(from_value(self.call(request, Some(json!({ "job": job }))).await?["job_id"].clone())?)
    }

    pub async fn exclude(&self, job: &ExternalJob, nodes: &str) -> Result<()> {
        let request = Request::post(format!("{SLURM}/job/{}", job.sluid));
        self.call(request, Some(json!({ "excluded_nodes": [nodes] }))).await.map(drop)
    }

    pub async fn store(&self, job: &ExternalJob, record: &JobRecord) -> Result<()> {
        let request = Request::post(format!("{SLURM}/job/{}", job.sluid));
        self.call(request, Some(json!({ "admin_comment": serde_json::to_string(record)? }))).await.map(drop)
    }

    pub async fn cancel(&self, job: &ExternalJob) -> Result<()> {
        self.call(Request::delete(format!("{SLURM}/job/{}", job.sluid)), None).await.map(drop)
    }

    pub async fn release(&self, job: &ExternalJob, exit_code: u8) -> Result<()> {
        let request = Request::post(format!("/muster/v1/external-job/{}/release", job.sluid));
        self.call(request, Some(json!({ "exit_code": exit_code }))).await.map(drop)
    }

    /// The file may be the output of `scontrol token`.
    fn token(&self) -> Result<String> {
        let path = || self.token_file.display().to_string();
        let bytes = std::fs::read(&self.token_file).with_context(path)?;
        let text = muster_dialect::text::decode(&bytes, muster_dialect::text::nowhere).with_context(path)?;
        Ok(text.trim().trim_start_matches("SLURM_JWT=").to_owned())
    }

    async fn call(&self, request: Builder, body: Option<Json>) -> Result<Json> {
        let request = request.header("X-SLURM-USER-TOKEN", self.token()?).header("Content-Type", "application/json");
        let request = request.body(body.map(|body| body.to_string().into_bytes()).unwrap_or_default())?;
        let (url, client) = &self.controllers[self.current.get()];
        let result = tokio::time::timeout(ANSWER_MAX, send(client, request)).await.context("no answer").flatten();
        if result.as_ref().is_err_and(|why| !why.is::<Refused>()) {
            self.current.set((self.current.get() + 1) % self.controllers.len());
        }
        result.with_context(|| url.clone())
    }
}

async fn send(client: &Client, request: Request<Vec<u8>>) -> Result<Json> {
    let (head, body) = client.send(request.map(Into::into)).await?.into_parts();
    let answer: Json = serde_json::from_slice(&body.collect_bytes().await?).context(head.status)?;
    let texts = ["error", "source"].map(|key| answer["errors"][0][key].as_str().unwrap_or_default());
    let why = texts.into_iter().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(": ");
    match head.status {
        StatusCode::OK => Ok(answer),
        StatusCode::UNPROCESSABLE_ENTITY => Err(Refused(why).into()),
        status => bail!("{status}: {why}"),
    }
}
