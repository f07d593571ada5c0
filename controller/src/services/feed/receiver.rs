//! Hands one record to the receiver that `JobCompType` names.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{HANGS_AFTER, Lane, RunningCall};
use muster_dialect::conf::Feed;
use muster_dialect::conf::extensions::JOB_COMPLETION;
use muster_dialect::raw;
use muster_fields::completion::Completion;
use muster_fields::script::{ScriptValue, job_record};
use muster_model::config::InForce;
use nix::fcntl::OFlag;

use super::elasticsearch::Elasticsearch;
use crate::services::Counters;
use crate::services::program::{ProgramCall, ProgramKind, Programs};
use crate::services::script::{NoObjects, Worker};

/// A program, a script or a server has this long for one record of the completion feed.
const DELIVERY_MAX: Duration = Duration::from_secs(60);

static FILE: Lane = Lane::new(ProgramKind::Feed.key(), 8);

/// Whether `JobCompLoc` can be used. Files that only users read may have a hidden password, and those of a version may not.
pub(crate) fn check(feed: &Feed) -> Result<(), String> {
    feed.check()?;
    if let Feed::Elasticsearch(url) = feed {
        Elasticsearch::parse(url)?;
    }
    Ok(())
}

/// The receiver of one version of the configuration.
pub(crate) struct Receiver {
    pub(crate) config: Arc<InForce>,
    feed: Feed,
    worker: Option<Worker>,
    server: Option<Elasticsearch>,
}

impl Receiver {
    pub(crate) fn of(config: Arc<InForce>) -> Option<Self> {
        Some(Self { feed: config.conf.feed()?, config, worker: None, server: None })
    }

    /// The name of the server that has been sent a record, if the receiver is one.
    pub(crate) fn server_name(&self) -> Option<String> {
        self.server.as_ref().map(Elasticsearch::name)
    }

    /// The error is for the log.
    pub(crate) async fn deliver(
        &mut self,
        programs: &dyn Programs,
        record: &Completion,
        counters: &Counters,
    ) -> Result<(), String> {
        check(&self.feed)?;
        match self.feed.clone() {
            Feed::File(path) => {
                let line = record.line(&muster_channel::time_zone());
                let file = path.clone();
                FILE.io(&path, DELIVERY_MAX, move || append(&file, &line)).await.map_err(|why| format!("{path}: {why}"))
            }
            Feed::Program(path) => {
                let (program, mut variables) = (Path::new(&path), record.variables());
                variables.push(("SLURM_CONF".to_owned(), self.config.files.root().to_owned()));
                let call = ProgramCall {
                    kind: ProgramKind::Feed,
                    program,
                    arguments: &[],
                    variables: &variables,
                    limit: DELIVERY_MAX,
                    user: None,
                };
                programs.run(call).await.map_err(|why| why.to_string())
            }
            Feed::Lua => self.call_script(programs, record).await,
            Feed::Elasticsearch(url) => {
                let server = self.server.get_or_insert(Elasticsearch::parse(&url)?);
                let _running = RunningCall::begin(ProgramKind::Feed.key(), server.name(), HANGS_AFTER);
                let posted = tokio::time::timeout(DELIVERY_MAX, server.post(record, counters)).await;
                posted.map_err(|_| "the server does not answer")?.map_err(|why| format!("{why:#}"))
            }
        }
    }

    async fn call_script(&mut self, programs: &dyn Programs, record: &Completion) -> Result<(), String> {
        let conf = &self.config.conf;
        let worker = match self.worker.take().filter(Worker::is_alive) {
            Some(worker) => worker,
            None => {
                Worker::start(programs, conf.extension(&JOB_COMPLETION).ok_or("jobcomp.lua is missing")?, conf).await?
            }
        };
        let (worker, arguments) =
            (self.worker.insert(worker), vec![job_record(&record.job), record.id().as_str().into()]);
        let returned = worker.call(JOB_COMPLETION.functions[0], arguments, &mut NoObjects, DELIVERY_MAX).await?;
        match returned.values.first().and_then(ScriptValue::number) {
            Some(code) if code != 0.0 => Err(format!("jobcomp.lua has returned {code}")),
            _ => Ok(()),
        }
    }
}

/// Opens the file each time, so that it can be rotated. A full disk leaves no part of a line.
///
/// Blocks: it writes the file.
fn append(path: &str, line: &str) -> io::Result<()> {
    let mut file =
        OpenOptions::new().append(true).create(true).mode(0o644).custom_flags(OFlag::O_NONBLOCK.bits()).open(path)?;
    let before = file.metadata()?;
    file.write_all(&raw::bytes(line)).inspect_err(|_| _ = file.set_len(before.len()))?;
    if before.is_file() { file.sync_data() } else { Ok(()) }
}
