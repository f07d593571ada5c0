//! `--clusters`: which clusters a command is for, and which of them answer.

use futures::future::join_all;
use muster_channel::CallError;
use muster_dialect::options::Parsed;
use muster_dialect::{date, errno};
use muster_proto::durable::JobTarget;
use muster_proto::wire::{ListPartitions, request};

use super::{Reach, Refusal, Reporter, Site, block_on, now_ms, to_stdout, zone};

/// The cluster of an allocation, in the shell of `salloc -M`: `name:host:port:protocol`.
pub(crate) const WORKING_CLUSTER: &str = "SLURM_WORKING_CLUSTER";

/// The clusters of a command.
pub(crate) struct Clusters {
    /// In the order of their names.
    pub answering: Vec<(Site, Reach)>,
    /// The names of the others.
    pub silent: Vec<String>,
}

/// What stands above the block of each cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum BlockTitles {
    None,
    Names,
    /// The present time comes before the first name.
    DatedNames,
}

/// The value of the option, else that of `SLURM_CLUSTERS`.
pub(crate) fn wanted_clusters(parsed: &Parsed, option: &str) -> Option<String> {
    named_or_inherited(parsed.last(option).flatten())
}

/// Falls back on `SLURM_CLUSTERS` if the command line has no names.
pub(crate) fn named_or_inherited(names: Option<&str>) -> Option<String> {
    names.map(str::to_owned).or_else(|| variable("SLURM_CLUSTERS"))
}

/// The name in [`WORKING_CLUSTER`]. A job that has only inherited the variable is in another cluster, and ignores it.
pub(crate) fn working_cluster() -> Option<String> {
    let name = variable(WORKING_CLUSTER)?.split(':').next()?.to_owned();
    variable("SLURM_CLUSTER_NAME").is_none_or(|of_job| of_job.eq_ignore_ascii_case(&name)).then_some(name)
}

impl Site {
    /// The clusters that the value of `--clusters` means; at least one. Errors are printed, and the `Err` is the exit code.
    pub(crate) fn named_clusters(&self, names: &str, reporter: Reporter) -> Result<Vec<Self>, u8> {
        let found = if names.eq_ignore_ascii_case("all") {
            self.all_clusters(reporter).map(|all| (all, Vec::new()))
        } else {
            let each = names.split(',').filter(|name| !name.is_empty() || names.is_empty());
            self.find_clusters(&each.map(str::to_owned).collect::<Vec<_>>(), reporter)
        };
        let (found, unknown) = found.unwrap_or_else(|why| {
            reporter.error(&why);
            (Vec::new(), Vec::new())
        });
        for name in unknown {
            reporter.error(&format!("No cluster '{name}' known by database."));
        }
        if found.is_empty() {
            report_unreachable(names, reporter);
            return Err(give_up(reporter));
        }
        Ok(found)
    }

    /// The same for a command that works with one cluster.
    pub(crate) fn named_cluster(&self, names: &str, reporter: Reporter) -> Result<Self, u8> {
        let mut found = self.named_clusters(names, reporter)?;
        if found.len() > 1 {
            reporter.fatal(&format!("Only one cluster can be used at a time with {}", reporter.program));
            return Err(1);
        }
        Ok(found.remove(0))
    }
}

impl Clusters {
    /// Reads the configuration, and connects to the named clusters, or to that of this host. At least one answers.
    pub(crate) fn open(names: Option<&str>, reporter: Reporter) -> Result<Self, u8> {
        let site = Site::read().map_err(|error| error.report(reporter))?;
        let sites = match names {
            Some(names) => site.named_clusters(names, reporter)?,
            None => vec![site],
        };
        Self::connect_some(sites, reporter)
    }

    /// The same for a command that works with one cluster.
    pub(crate) fn open_one(names: Option<&str>, reporter: Reporter) -> Result<(Site, Reach), u8> {
        let mut site = Site::read().map_err(|error| error.report(reporter))?;
        if let Some(names) = names {
            site = site.named_cluster(names, reporter)?;
        }
        Ok(Self::connect_some(vec![site], reporter)?.answering.remove(0))
    }

    /// As [`Clusters::connect`]. It is an error if none answers.
    pub(crate) fn connect_some(sites: Vec<Site>, reporter: Reporter) -> Result<Self, u8> {
        let clusters = Self::connect(sites, reporter)?;
        if clusters.answering.is_empty() { Err(give_up(reporter)) } else { Ok(clusters) }
    }

    /// Asks all at once whether they have a majority and accept the user, and names those that do not. The cluster of this
    /// host alone is not asked: the command then waits for it, as it does without `--clusters`.
    pub(crate) fn connect(mut sites: Vec<Site>, reporter: Reporter) -> Result<Self, u8> {
        let mut clusters = Self { answering: Vec::new(), silent: Vec::new() };
        if matches!(&sites[..], [site] if !site.is_other()) {
            let reach = sites[0].reach(reporter).map_err(|error| error.report(reporter))?;
            clusters.answering.push((sites.remove(0), reach));
            return Ok(clusters);
        }
        let answers = block_on(join_all(sites.iter().map(|site| try_cluster(site, reporter))));
        for (site, answer) in sites.into_iter().zip(answers) {
            match answer {
                Ok(reach) => clusters.answering.push((site, reach)),
                Err(why) => {
                    why.inspect(|why| reporter.error(&format!("cluster {}: {why}", site.name())));
                    report_unreachable(site.name(), reporter);
                    clusters.silent.push(site.name().to_owned());
                }
            }
        }
        Ok(clusters)
    }

    /// Whether the command is for more than one cluster, be they silent or not.
    pub(crate) fn are_several(&self) -> bool {
        self.answering.len() + self.silent.len() > 1
    }

    /// Leaves out the clusters that do not have this job. If none has it, all stay, so that each reports the error.
    pub(crate) fn narrow_to_job(&mut self, job: &JobTarget) {
        if self.answering.len() == 1 {
            return;
        }
        let (lacking, others): (Vec<_>, Vec<_>) = std::mem::take(&mut self.answering)
            .into_iter()
            .partition(|(_, reach)| matches!(block_on(reach.client.job_records(job, &reach.cluster)), Ok(None)));
        self.answering = if others.is_empty() { lacking } else { others };
    }

    /// Runs `work` for one cluster after the other. Returns the highest exit code.
    pub(crate) async fn each(&self, titles: BlockTitles, mut work: impl AsyncFnMut(&Reach) -> u8) -> u8 {
        let mut code = 0;
        for (at, (site, reach)) in self.answering.iter().enumerate() {
            let before = match titles {
                _ if at > 0 => "\n".to_owned(),
                BlockTitles::DatedNames => date::asctime((now_ms() / 1_000).cast_signed(), &zone()) + "\n",
                BlockTitles::Names | BlockTitles::None => String::new(),
            };
            if titles != BlockTitles::None && !to_stdout(&format!("{before}CLUSTER: {}\n", site.name())) {
                return 1;
            }
            code = code.max(work(reach).await);
        }
        code
    }

    /// The exit code of the whole command. The result of a silent cluster is unknown, which is no success.
    pub(crate) fn exit_code(&self, of_answering: u8) -> u8 {
        of_answering.max(u8::from(!self.silent.is_empty()))
    }
}

/// Connects, and asks something small that needs a majority. The error is the cause, if there is more to say than silence.
pub(crate) async fn try_cluster(site: &Site, reporter: Reporter) -> Result<Reach, Option<String>> {
    let reach = site.reach(reporter).map_err(|error| Some(error.to_string()))?;
    match reach.client.call_promptly(request::Body::ListPartitions(ListPartitions::default())).await {
        // `PrivateData` hides the partitions.
        Err(CallError::Refused(failure)) if failure.error == errno::ESLURM_ACCESS_DENIED.code => Ok(reach),
        Ok(_) => Ok(reach),
        Err(CallError::Unreachable) => Err(None),
        Err(error) => {
            let refusal = Refusal::of(&error, "its state");
            Err(Some(refusal.before.into_iter().next().unwrap_or(refusal.text)))
        }
    }
}

fn report_unreachable(names: &str, reporter: Reporter) {
    reporter.error(&format!(
        "'{names}' can't be reached now, or it is an invalid entry for --cluster.  Use 'sacctmgr list clusters' to see \
         available clusters."
    ));
}

/// Slurm's last line if no cluster is left, which commands that submit jobs do not have. Returns the exit code.
fn give_up(reporter: Reporter) -> u8 {
    if !["sbatch", "salloc", "srun"].contains(&reporter.program) {
        reporter.fatal("Could not get cluster information");
    }
    1
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
