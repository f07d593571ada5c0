//! A cluster in memory, which starts a job from its `#SBATCH` lines and a command line.

use jiff::tz::TimeZone;
use muster_dialect::options::parse;
use muster_fields::own::JobRecords;
use muster_fields::own::draft::{self, OldDraft, SubmitContext};
use muster_fields::records::Job;
use muster_fields::request::SBATCH;
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::command::Body;
use muster_proto::durable::{
    AccountingChange, ChangeAccounting, ConfigFile, ConfigFiles, JobKind, JobSpec, JobTarget, Limit, LimitKind,
    ModifyQos, QosSettings,
};
use muster_simulate::VirtualCluster;
use serde_json::{from_value, json};

use crate::connect::Site;
use crate::request::{Draft, Source};

const CONF: &str = "ClusterName=test\nSlurmctldHost=a\nSelectType=select/cons_tres\n\
    SelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\nAccountingStorageType=accounting_storage/slurmdbd\n\
    AccountingStorageEnforce=limits\nEnforcePartLimits=NO\n";

/// Keys of the nodes, keys of the partition, and limits of the QOS.
pub(super) type Settings = (&'static str, &'static str, &'static [(LimitKind, &'static str, u64)]);

pub(super) struct TestSite {
    pub(super) cluster: VirtualCluster,
    site: Site,
}

impl TestSite {
    pub(super) fn new((nodes, partition, limits): Settings) -> Self {
        let text = format!(
            "{CONF}NodeName=n[1-2] Sockets=1 CoresPerSocket=8 RealMemory=6000 Gres=gpu:a100:4 {nodes}\n\
             PartitionName=debug Nodes=ALL Default=YES DefaultTime=60 {partition}\n"
        );
        let files = vec![ConfigFile { path: "/etc/slurm/slurm.conf".into(), text }];
        let mut cluster = VirtualCluster::new(&ConfigFiles { files }).unwrap();
        for (kind, tres, value) in limits {
            let limits = vec![Limit { kind: (*kind).into(), tres: (*tres).to_owned(), value: *value }];
            let settings = Some(QosSettings { limits, ..QosSettings::default() });
            let change = Some(Change::ModifyQos(ModifyQos { names: vec!["normal".to_owned()], settings }));
            let changes = vec![AccountingChange { change }];
            cluster.request(Body::ChangeAccounting(ChangeAccounting { changes })).unwrap();
        }
        let config = cluster.state().config().unwrap().conf.clone();
        Self { cluster, site: Site { config, files: Vec::new(), other: None } }
    }

    /// The job that sbatch sends.
    pub(super) fn sbatch(&self, script: &str, line: &str) -> Result<JobSpec, String> {
        let mut draft = Draft::new(self.cluster.now_ms);
        for (options, source) in [(script, Source::Script), (line, Source::CommandLine)] {
            let words: Vec<String> = options.split_whitespace().map(str::to_owned).collect();
            draft.apply_all(&parse(&SBATCH, &words).unwrap().options, source).map_err(|why| why.to_string())?;
        }
        draft.complete_counts(&self.site, JobKind::Batch).map_err(|why| why.to_string())?;
        Ok(draft.job)
    }

    /// The job that the page's button sends, with the options of `line` as the changes of the `old` job.
    pub(super) fn button(&self, old: &Job, script: &str, line: &str) -> Result<JobSpec, String> {
        let context = SubmitContext { config: &self.site.config, now_ms: self.cluster.now_ms, zone: || TimeZone::UTC };
        let records = JobRecords::of(&JobTarget::default(), vec![old.clone()]).unwrap();
        let script = format!("#!/bin/sh\n#SBATCH -J test {script}\n");
        let mut form = json!(OldDraft::of(&records, script, None, 0, &context))["draft"].take();
        form["directory"] = json!("/");
        let before: draft::Draft = from_value(form.clone()).unwrap();
        for (option, value) in line.split(' ').filter_map(|word| word.strip_prefix("--")?.split_once('=')) {
            form["options"][option] = json!(value);
        }
        let changed: draft::Draft = from_value(form).unwrap();
        changed.into_job(&before, Some(&*old.spec), b"", &context).map(|(job, _)| job.spec)
    }

    /// The record of the job when it has started on the idle cluster, as a controller lists it.
    pub(super) fn start(&self, mut spec: JobSpec) -> Result<Job, String> {
        let mut cluster = self.cluster.clone();
        spec.identity.user_name = "root".to_owned();
        let sluid = cluster.submit(spec)?;
        let mut standing = Standing::default();
        standing.catch_up(cluster.state(), cluster.now_ms);
        cluster.apply(vec![Body::CommitPlan(standing.plan(&Limits::default()))]);
        let stored = cluster.state().jobs.get(sluid).unwrap();
        let nodes = &stored.live_attempt().ok_or("it waits")?.allocation.as_ref().unwrap().nodes;
        let mut job = Job { row: stored.row.clone(), spec: Box::new(stored.spec().clone()), ..Job::default() };
        job.info.nodes = "n1".to_owned();
        job.info.num_nodes = nodes.len() as u32;
        job.info.num_cpus = nodes.iter().map(|node| node.cpus).sum();
        job.info.num_tasks = job.spec.request.ntasks;
        job.info.mem_mib = nodes.iter().map(|node| node.mem_mib).sum();
        job.info.effective_time_limit_s = job.spec.timing.time_limit_s.unwrap();
        let request = &mut job.spec.request;
        job.info.names_memory = request.mem_per_node_mib.or(request.mem_per_cpu_mib).is_some();
        let default_mib = cluster.state().inventory().partitions["debug"].default_memory.per_cpu_mib;
        if !job.info.names_memory && request.mem_per_gres_mib == 0 && default_mib != 0 {
            request.mem_per_cpu_mib = Some(default_mib);
        }
        Ok(job)
    }
}
