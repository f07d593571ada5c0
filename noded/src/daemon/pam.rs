//! `muster-noded pam`: for pam_exec(8). Users may log in only where they have a job, and the login ends with that job
//! (docs/adr/0037). Every error denies the login.
//!
//! May wait: it runs in a process of its own.

use std::ffi::CString;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use lexopt::Arg::{Long, Short};
use lexopt::ValueExt;
use muster_noded::spool::{LoginRefused, admit_login};
use nix::unistd::{User, getgrouplist};

use super::configuration::slurm_conf;
use super::flags::Flags;
use super::follower::OwnFiles;

/// Where PAM looks for the file of a service, in this order.
const PAM_FOLDERS: [&str; 2] = ["/etc/pam.d", "/usr/lib/pam.d"];
/// PAM files within PAM files that are followed.
const INCLUDES_DEEP_MAX: u8 = 8;

const HELP: &str = "\
Usage: muster-noded pam [--allow-group GROUP]... [-f FILE] [-N NAME] [--spool DIR]

Lets a user log in only where the user has a job, and makes the login a part of that job. In /etc/pam.d/sshd:

  account required pam_exec.so quiet stdout /usr/sbin/muster-noded pam
  session required pam_exec.so quiet stdout /usr/sbin/muster-noded pam

Remove user_readenv=1 from the pam_env lines there. It lets users set LD_PRELOAD for this program, which runs as root.

  --allow-group GROUP  members of this group pass without a job, as root does; may be repeated
  -f, -N, --spool      as for the daemon";

/// Does what the command line and the variables of pam_exec say. The user sees standard output.
pub(crate) fn main() -> ExitCode {
    let [kind, user, service] =
        ["PAM_TYPE", "PAM_USER", "PAM_SERVICE"].map(|name| std::env::var(name).unwrap_or_default());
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
    match decide(&kind, &user, &service) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            println!("Access denied by Muster: {why:#}");
            ExitCode::FAILURE
        }
    }
}

fn decide(kind: &str, name: &str, service: &str) -> Result<()> {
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
    let (flags, groups) = options().context("the options of muster-noded pam are wrong")?;
    if is_in_any(&user, &groups) {
        return Ok(());
    }
    let (spool, has_extern_steps) = match &flags.spool {
        Some(spool) => (spool.clone(), true),
        None => {
            let own = OwnFiles::read(&slurm_conf(&flags)?, &flags)?.configuration;
            (own.spool, own.config.scripts.prolog_flags.contain)
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match runtime.block_on(admit_login(&spool, user.uid.as_raw(), pid)) {
        Err(LoginRefused::NoJob) if !has_extern_steps => bail!("logins need PrologFlags=Contain in slurm.conf"),
        Err(why) => return Err(why.into()),
        Ok(false) => {
            println!("This login does not see the private /tmp of your job: the site has not set up pam_namespace.")
        }
        Ok(true) => {}
    }
    Ok(())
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

/// The daemon's flags, and the groups that pass.
fn options() -> Result<(Flags, Vec<String>), lexopt::Error> {
    let (mut flags, mut groups) = (Flags::default(), Vec::new());
    let mut parser = lexopt::Parser::from_args(std::env::args_os().skip(2));
    while let Some(argument) = parser.next()? {
        match argument {
            Long("allow-group") => groups.push(parser.value()?.string()?),
            Short('f') => flags.config = Some(parser.value()?.into()),
            Short('N') => flags.node_name = Some(parser.value()?.string()?),
            Long("spool") => flags.spool = Some(parser.value()?.into()),
            other => return Err(other.unexpected()),
        }
    }
    Ok((flags, groups))
}

fn is_in_any(user: &User, names: &[String]) -> bool {
    let own = || getgrouplist(&CString::new(user.name.as_str()).ok()?, user.gid).ok();
    let mut groups = names.iter().filter_map(|name| muster_channel::group_id(name).ok().flatten());
    groups.any(|gid| own().is_some_and(|own| own.contains(&gid.into())))
}
