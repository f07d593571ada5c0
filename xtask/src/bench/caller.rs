//! A client of the measured cluster in this process: measures the control plane without a process for each request.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use muster_channel::tls::{Role, TlsSite};
use muster_channel::{Client, ClientOptions, Credentials, Munge, Platform};
use muster_dialect::conf;
use muster_dialect::conf::Config;
use muster_proto::durable::{Exec, JobKind, JobSpec, Policy, Request};
use muster_proto::wire::{Submit, Submitted, reply, request};

use super::site::Site;

/// Concurrent submits while a queue is filled.
const FILLERS: usize = 256;

pub(super) fn config(site: &Site) -> Result<Config> {
    let path = site.directory.join("etc/slurm.conf");
    let read = |path: &str| std::fs::read_to_string(path).map_err(|error| error.to_string());
    let parsed = conf::parse(&read, &path.display().to_string());
    parsed.config.context("the cluster's configuration does not parse")
}

pub(super) fn client(site: &Site, config: &Config) -> Result<Client> {
    let socket = site.directory.join("run/munge.sock");
    let credentials: Arc<dyn Credentials> = Arc::new(Munge::load(Some(&socket))?);
    let port = config.slurmctld_ports.0;
    let options = ClientOptions {
        cluster: config.cluster_name.clone(),
        controllers: config.slurmctld_hosts.iter().map(|host| format!("{}:{port}", host.addr)).collect(),
        host: "bench".into(),
        program: "bench".into(),
        one_try: Duration::from_secs(30),
        give_up: Duration::from_secs(60),
    };
    Ok(Client::new(with_tls(site, config, Platform::real(), Role::Client, "bench")?, credentials, options))
}

/// `platform` with the certificates of the member `name`.
pub(super) fn with_tls(site: &Site, config: &Config, platform: Platform, role: Role, name: &str) -> Result<Platform> {
    let settings = TlsSite {
        tls_type: &config.tls_type,
        parameters: &config.tls_parameters,
        slurm_conf: &site.directory.join("etc/slurm.conf"),
        cluster: &config.cluster_name,
        owners: &[rustix::process::geteuid().as_raw()],
    };
    let tls =
        if role == Role::Client { settings.command(name, &platform) } else { settings.daemon(role, name, &platform) };
    Ok(platform.with_tls(tls?.as_ref()))
}

/// One job of one task that runs `true`.
pub(super) fn job(name: &str, hold: bool) -> JobSpec {
    JobSpec {
        kind: JobKind::Batch.into(),
        name: name.into(),
        request: Request { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Request::default() },
        policy: Policy { hold, ..Policy::default() },
        exec: Exec { work_dir: "/tmp".into(), std_out: "/dev/null".into(), umask: 0o022, ..Exec::default() },
        ..JobSpec::default()
    }
}

/// One job of one task that runs `true`.
pub(super) async fn submit(client: &Client, hold: bool) -> Result<Submitted> {
    submit_job(client, job("bench", hold), "true").await
}

/// Submits a job with a script of one line.
pub(super) async fn submit_job(client: &Client, spec: JobSpec, line: &str) -> Result<Submitted> {
    let (script, environment) = (format!("#!/bin/sh\n{line}\n").into(), "PATH=/usr/bin:/bin\0".into());
    let submit = Submit { spec: Some(spec), script, environment, ..Submit::default() };
    match client.call(request::Body::Submit(submit)).await? {
        reply::Body::Submitted(submitted) => Ok(submitted),
        _ => bail!("an answer that is none"),
    }
}

/// Submits `jobs` held jobs. `progress` is called with the number so far.
pub(super) async fn fill(client: &Client, jobs: usize, progress: impl Fn(usize)) -> Result<()> {
    fill_with(client, jobs, |_| job("bench", true), progress).await
}

/// Submits a job for each number below `jobs`. `spec` creates its request.
pub(super) async fn fill_with(
    client: &Client,
    jobs: usize,
    spec: impl Fn(usize) -> JobSpec,
    progress: impl Fn(usize),
) -> Result<()> {
    let mut under_way = tokio::task::JoinSet::new();
    for number in 0..jobs {
        while under_way.len() >= FILLERS {
            under_way.join_next().await.context("one is under way")???;
        }
        let (client, spec) = (client.clone(), spec(number));
        under_way.spawn(async move { submit_job(&client, spec, "true").await.map(drop) });
        progress(number);
    }
    while let Some(done) = under_way.join_next().await {
        done??;
    }
    Ok(())
}
