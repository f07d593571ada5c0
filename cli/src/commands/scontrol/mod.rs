//! `scontrol`: shows everything, and changes jobs, nodes, partitions and the configuration.

mod addresses;
mod batch_script;
mod cluster;
mod completing;
mod configuration;
mod data;
mod each_job;
mod getent;
mod hosts;
mod interactive;
mod jobs;
mod local_node;
mod logging;
mod pids;
mod ping;
mod power;
mod reboot;
mod show;
mod shutdown;
mod takeover;
mod token;
mod update;
mod verb;
mod write_config;

pub(crate) use verb::help;

use muster_dialect::options::tables::SCONTROL;
use muster_dialect::state::NodeBase;
use muster_fields::records::{Node, is_hidden};
use muster_fields::text::Form;
use nix::unistd::{Uid, User, setgid, setgroups, setuid};

use crate::connect::{
    Reach, Refusal, Reporter, Site, now_ms, time_format, to_stderr, to_stdout, unexpected, user_id, wanted_clusters,
    zone,
};
use crate::listing::Notation;
use crate::request::command_line;
use muster_proto::wire::{Done, PartitionInfo, reply, request};

/// The context of a scontrol command.
struct Control {
    form: Form,
    /// `--hide`: hidden partitions are left out.
    hide: bool,
    /// `--all`: hidden partitions are shown.
    all: bool,
    /// `--future`: nodes in the state FUTURE are shown.
    future: bool,
    reporter: Reporter,
    target: cluster::Target,
}

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SCONTROL, &logging::with_flags_as_operands(words)) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let form = Form {
        one_line: parsed.has("oneliner"),
        details: parsed.has("details"),
        ..Form::new(now_ms(), zone(), time_format())
    };
    // As in Slurm, an empty `SLURM_CLUSTERS` names no cluster. A change must not go to this one instead.
    let only_reads = parsed.operands.first().is_some_and(|verb| matches!(verb.as_str(), "show" | "ping"));
    let mut clusters = wanted_clusters(&parsed, "clusters");
    if clusters.is_none() && !only_reads {
        clusters = std::env::var("SLURM_CLUSTERS").ok();
    }
    let target = cluster::Target::new(clusters);
    let future = parsed.has("future") || std::env::var_os("SCONTROL_FUTURE").is_some();
    let control = Control { form, hide: parsed.has("hide"), all: parsed.has("all"), future, reporter, target };
    if let Some(Err(text)) = parsed.last("uid").flatten().map(act_as) {
        reporter.error(&text);
        return 1;
    }
    if parsed.has("clusters")
        && let Err(code) = control.site()
    {
        return code;
    }
    match Notation::read(&parsed) {
        Ok(Some(notation)) => data::run(&control, notation, &parsed.operands),
        Ok(None) if parsed.operands.is_empty() => interactive::run(control),
        Ok(None) => verb::run(&control, &parsed.operands),
        Err(error) => error.report(reporter),
    }
}

impl Control {
    /// Reads the configuration. If that fails, prints the error.
    fn site(&self) -> Result<Site, u8> {
        self.target.site(Site::read_all, self.reporter)
    }

    /// The connection to the cluster. It needs no nodes, which take most of the time to read at a large site.
    fn reach(&self) -> Result<Reach, u8> {
        self.target.site(Site::read, self.reporter)?.reach(self.reporter).map_err(|error| error.report(self.reporter))
    }

    /// Whether a partition is listed without being named.
    fn shows(&self, partition: &PartitionInfo) -> bool {
        !is_hidden(partition) || self.shows_hidden()
    }

    /// As in Slurm, root sees hidden partitions and their jobs unless it asks otherwise.
    fn shows_hidden(&self) -> bool {
        !self.hide && (self.all || rustix::process::getuid().is_root())
    }

    fn shows_node(&self, node: &Node) -> bool {
        self.future || node.state().base != NodeBase::Future
    }

    /// Prints to standard output; the exit code.
    fn print(&self, text: &str) -> u8 {
        u8::from(!to_stdout(text))
    }

    /// A line for standard error, unless `--quiet`; exit code 1.
    fn fail(&self, line: &str) -> u8 {
        if self.reporter.verbosity >= 0 {
            to_stderr(&format!("{line}\n"));
        }
        1
    }
}

/// `--uid`: this process becomes the user, so its credentials are that user's.
fn act_as(user: &str) -> Result<(), String> {
    let known = user_id(user).ok().and_then(|uid| User::from_uid(uid.into()).ok().flatten());
    let known = known.ok_or_else(|| format!("--uid=\"{user}\" invalid"))?;
    if known.uid == Uid::effective() {
        return Ok(());
    }
    let changed = setgroups(&[known.gid]).and_then(|()| setgid(known.gid)).and_then(|()| setuid(known.uid));
    changed.map_err(|_| "--uid only permitted by root user".to_owned())
}

/// Whether the name is that of this host, with or without its domain.
fn is_this_host(name: &str) -> bool {
    let uname = rustix::system::uname();
    let host = uname.nodename().to_string_lossy();
    name == host || Some(name) == host.split('.').next()
}

/// As in Slurm, the reason of a node loses one double quote at its start, and one at its end.
fn unquoted(reason: &str) -> &str {
    let reason = reason.strip_prefix('"').unwrap_or(reason);
    reason.strip_suffix('"').unwrap_or(reason)
}

/// Asks; the outcome of a change may be unknown.
async fn ask(reach: &Reach, body: request::Body) -> Result<reply::Body, Refusal> {
    reach.client.call(body).await.map_err(|error| Refusal::of(&error, "whether it was done"))
}

/// Asks for a change.
async fn change(reach: &Reach, body: request::Body) -> Result<Done, Refusal> {
    match ask(reach, body).await? {
        reply::Body::Done(done) => Ok(done),
        _ => Err(Refusal::of(&unexpected(), "")),
    }
}
