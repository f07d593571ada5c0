//! `muster-noded pam`: for pam_exec(8). Users may log in only where they have a job, and the login ends with that job
//! (docs/internals/steps.md#logins-and-private-directories). Every error denies the login.
//!
//! May wait: it runs in a process of its own.

mod source;

use std::ffi::CString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use lexopt::Arg::{Long, Short};
use lexopt::ValueExt;
use muster_dialect::conf::NodeConf;
use muster_noded::spool::{LoginJob, LoginRefused, admit_login};
use nix::unistd::{User, getgrouplist};
use rustix::process::{Pid, Resource, Rlimit, prlimit};

use super::configuration::slurm_conf;
use super::flags::Flags;
use super::follower::OwnFiles;
use source::Connection;

/// Where PAM looks for the file of a service, in this order.
const PAM_FOLDERS: [&str; 2] = ["/etc/pam.d", "/usr/lib/pam.d"];
/// PAM files within PAM files that are followed.
const INCLUDES_DEEP_MAX: u8 = 8;

const HELP: &str = "\
Usage: muster-noded pam [OPTIONS]

Lets a user log in only where the user has a job, and makes the login a part of that job. In /etc/pam.d/sshd:

  account required pam_exec.so quiet stdout /usr/sbin/muster-noded pam
  session required pam_exec.so quiet stdout /usr/sbin/muster-noded pam

Remove user_readenv=1 from the pam_env lines there. It lets users set LD_PRELOAD for this program, which runs as root.

  --allow-group GROUP  members of this group pass without a job, as root does; may be repeated
  --action-unknown newest|allow|deny
                       if the user has several jobs here, and it is not known from which the connection comes:
                       join the newest (default), log in outside of all jobs, or deny the login
  --action-adopt-failure allow|deny
                       if no job takes the login, as when it is suspended: log in outside of it, or deny (default)
  -f, -N, --spool      as for the daemon";

/// `action_unknown` of pam_slurm_adopt.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum ActionUnknown {
    #[default]
    Newest,
    Allow,
    Deny,
}

#[derive(Default)]
struct Options {
    daemon: Flags,
    allowed_groups: Vec<String>,
    action_unknown: ActionUnknown,
    allows_adopt_failure: bool,
}

/// Does what the command line and the variables of pam_exec say. The user sees standard output.
pub(crate) fn main() -> ExitCode {
    let [kind, user, service, connection] =
        ["PAM_TYPE", "PAM_USER", "PAM_SERVICE", "SSH_CONNECTION"].map(|name| std::env::var(name).unwrap_or_default());
    if kind.is_empty() {
        println!("{HELP}");
        let is_asked = std::env::args_os().any(|word| word == "--help" || word == "-h");
        return if is_asked { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    }
    // A user may set variables through pam_env, and must not choose the configuration.
    for (name, _) in std::env::vars_os().filter(|(name, _)| !name.as_encoded_bytes().contains(&b'=')) {
        // SAFETY: no thread was started yet.
        unsafe { std::env::remove_var(name) };
    }
    match decide(&kind, &user, &service, Connection::parse(&connection)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            println!("Access denied by Muster: {why:#}");
            ExitCode::FAILURE
        }
    }
}

fn decide(kind: &str, name: &str, service: &str, connection: Option<Connection>) -> Result<()> {
    let pid = match kind {
        "account" => None,
        // sshd may check the account in another process, but opens the session in the one that starts the shell.
        "open_session" => Some(std::os::unix::process::parent_id()),
        "close_session" => return Ok(()),
        _ => bail!("muster-noded pam belongs in `account` and `session` lines, not in `{kind}`"),
    };
    let user = User::from_name(name).ok().flatten().context("the user is not known")?;
    // First, so that root can mend everything that follows.
    if user.uid.is_root() {
        return Ok(());
    }
    // The account is checked before pam_env reads the user's file. In the session it would be too late.
    if reads_user_environment(service, INCLUDES_DEEP_MAX) {
        bail!("/etc/pam.d/{service} has user_readenv=1, which is not safe with pam_exec");
    }
    let options = options().context("the options of muster-noded pam are wrong")?;
    if is_in_any(&user, &options.allowed_groups) {
        return Ok(());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(admit(&options, user.uid.as_raw(), pid, connection))
}

/// Makes the process `pid` a part of a job of the user. Without `pid`, checks only that this is possible.
async fn admit(options: &Options, uid: u32, pid: Option<u32>, connection: Option<Connection>) -> Result<()> {
    let (spool, config) = match &options.daemon.spool {
        Some(spool) => (spool.clone(), None),
        None => {
            let own = OwnFiles::read(&slurm_conf(&options.daemon)?, &options.daemon)?.configuration;
            (own.spool, Some(own.config))
        }
    };
    let jobs = LoginJob::all_of_user(&spool, uid);
    if jobs.is_empty() && config.as_ref().is_some_and(|config| !config.scripts.prolog_flags.contain) {
        bail!("logins need PrologFlags=Contain in slurm.conf");
    }
    let nodes = config.as_ref().map_or(&[][..], |config| &config.nodes[..]);
    let (candidates, pid) = candidates(&jobs, connection, nodes, options.action_unknown, pid).await?;
    let job = match admit_login(&candidates, pid).await {
        Err(LoginRefused::NotAdopted(_)) if options.allows_adopt_failure => return Ok(()),
        admitted => admitted?,
    };
    let Some(pid) = pid else { return Ok(()) };
    if config.as_ref().is_some_and(|config| config.launch_parameters.contains_key("ulimit_pam_adopt")) {
        limit_resident_memory(pid, job.memory_mib());
    }
    if !job.share_directories(pid)? {
        println!("This login does not see the private /tmp of your job: the site has not set up pam_namespace.");
    }
    Ok(())
}

/// Returns the jobs in the order in which they are asked to take the login, and `pid` unless it is to stay outside of them.
async fn candidates<'a>(
    jobs: &'a [LoginJob],
    connection: Option<Connection>,
    nodes: &[NodeConf],
    action_unknown: ActionUnknown,
    pid: Option<u32>,
) -> Result<(Vec<&'a LoginJob>, Option<u32>)> {
    if jobs.len() <= 1 {
        return Ok((jobs.iter().collect(), pid));
    }
    let sources = match connection {
        Some(connection) => connection.sources(jobs, nodes).await,
        None => Vec::new(),
    };
    match action_unknown {
        ActionUnknown::Allow | ActionUnknown::Deny if sources.len() == 1 => Ok((sources, pid)),
        ActionUnknown::Allow => Ok((jobs.iter().collect(), None)),
        ActionUnknown::Deny => {
            bail!("you have several jobs on this node, and it is not known to which this login belongs")
        }
        ActionUnknown::Newest => {
            let mut all: Vec<&LoginJob> = jobs.iter().collect();
            // The sort is stable, so the newest source comes first.
            all.sort_by_key(|job| !sources.iter().any(|source| std::ptr::eq(*source, *job)));
            Ok((all, pid))
        }
    }
}

/// `LaunchParameters=ulimit_pam_adopt`. Linux does not enforce this limit, but programs read it to learn their memory.
fn limit_resident_memory(pid: u32, memory_mib: u64) {
    let Some(pid) = Pid::from_raw(pid.cast_signed()) else { return };
    if memory_mib != 0 {
        let bytes = Some(memory_mib.saturating_mul(1024 * 1024));
        // It fails only if the limit is lower already, and root may not raise it.
        let _ = prlimit(Some(pid), Resource::Rss, Rlimit { current: bytes, maximum: bytes });
    }
}

/// Whether this PAM file, or one that it includes, makes pam_env read `~/.pam_environment`.
fn reads_user_environment(file: &str, depth: u8) -> bool {
    // As bytes: a comment need not be UTF-8.
    let bytes = PAM_FOLDERS.iter().find_map(|folder| std::fs::read(Path::new(folder).join(file)).ok());
    String::from_utf8_lossy(&bytes.unwrap_or_default()).lines().any(|line| {
        let words: Vec<&str> = line.split('#').next().unwrap_or_default().split_whitespace().collect();
        match words[..] {
            ["@include", other] | [_, "include" | "substack", other] => {
                depth > 0 && reads_user_environment(other, depth - 1)
            }
            _ => words.iter().filter_map(|word| word.strip_prefix("user_readenv=")).any(|value| value != "0"),
        }
    })
}

fn options() -> Result<Options, lexopt::Error> {
    let mut options = Options::default();
    let mut parser = lexopt::Parser::from_args(std::env::args_os().skip(2));
    while let Some(argument) = parser.next()? {
        match argument {
            Long("allow-group") => options.allowed_groups.push(parser.value()?.string()?),
            Long("action-unknown") => {
                options.action_unknown = match parser.value()?.string()?.as_str() {
                    "newest" => ActionUnknown::Newest,
                    "allow" => ActionUnknown::Allow,
                    "deny" => ActionUnknown::Deny,
                    other => return Err(format!("--action-unknown is newest, allow or deny, not {other}").into()),
                };
            }
            Long("action-adopt-failure") => {
                options.allows_adopt_failure = match parser.value()?.string()?.as_str() {
                    "allow" => true,
                    "deny" => false,
                    other => return Err(format!("--action-adopt-failure is allow or deny, not {other}").into()),
                };
            }
            Short('f') => options.daemon.config = Some(parser.value()?.into()),
            Short('N') => options.daemon.node_name = Some(parser.value()?.string()?),
            Long("spool") => options.daemon.spool = Some(parser.value()?.into()),
            other => return Err(other.unexpected()),
        }
    }
    Ok(options)
}

fn is_in_any(user: &User, names: &[String]) -> bool {
    let own = || getgrouplist(&CString::new(user.name.as_str()).ok()?, user.gid).ok();
    let mut groups = names.iter().filter_map(|name| muster_channel::group_id(name).ok().flatten());
    groups.any(|gid| own().is_some_and(|own| own.contains(&gid.into())))
}
