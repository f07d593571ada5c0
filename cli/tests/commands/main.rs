//! The output and the requests of commands. A fake controller answers with the fixed records of `world`.
//!
//! Complete outputs of the listing commands are in `tests/golden/<command>/*.txt`: each file has a command line, its
//! output on both streams, and its exit code. `tests/golden/options` has the effect of each option.
//!
//! For a new case, create a file with only the first line. `deploy/renew`
//! writes the rest, and renews all other files: read the differences before you commit them.

mod controller;
mod options;
mod refusals;
mod world;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use controller::Requests;

const CONFIGURATION: &str = "ClusterName=base\nGresTypes=gpu\nAuthType=auth/none\n\
                             AccountingStorageType=accounting_storage/slurmdbd\nNodeName=n[1-6] CPUs=8 RealMemory=16000\n\
                             PartitionName=debug Nodes=ALL Default=YES\n";

#[test]
fn squeue_prints_its_golden_files() {
    check("squeue");
}

#[test]
fn sinfo_prints_its_golden_files() {
    check("sinfo");
}

#[test]
fn sacct_prints_its_golden_files() {
    check("sacct");
}

#[test]
fn sacctmgr_prints_its_golden_files() {
    check("sacctmgr");
}

#[test]
fn scontrol_prints_its_golden_files() {
    check("scontrol");
}

#[test]
fn sdiag_prints_its_golden_files() {
    check("sdiag");
}

#[test]
fn sprio_prints_its_golden_files() {
    check("sprio");
}

#[test]
fn sreport_prints_its_golden_files() {
    check("sreport");
}

#[test]
fn sshare_prints_its_golden_files() {
    check("sshare");
}

/// Runs every case of a command, and compares or renews its file.
fn check(command: &str) {
    let (directory, _) = cluster();
    let mut wrong = Vec::new();
    for path in cases(command) {
        let golden = std::fs::read_to_string(&path).expect("a file of this repository");
        let line = golden.lines().next().and_then(|line| line.strip_prefix("$ ")).expect("a command line comes first");
        wrong.extend(muster_golden::difference(&path, &run(directory.path(), line)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A directory with the configuration of a controller that runs, and what that is asked.
fn cluster() -> (tempfile::TempDir, Requests) {
    let directory = tempfile::tempdir().expect("a directory");
    let (port, requests) = controller::start();
    let configuration = format!("{CONFIGURATION}SlurmctldHost=ctl(127.0.0.1)\nSlurmctldPort={port}\n");
    std::fs::write(directory.path().join("slurm.conf"), configuration).expect("the directory is ours");
    std::fs::write(directory.path().join("accounts.cfg"), world::ACCOUNTS).expect("the directory is ours");
    (directory, requests)
}

fn cases(command: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(command);
    let files = std::fs::read_dir(folder).expect("each command has its folder");
    let mut paths: Vec<PathBuf> = files.map(|file| file.expect("readable").path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "{command} has no cases");
    paths
}

/// The text of a golden file for `line`, which may begin with variables: `SLURM_TIME_FORMAT=relative squeue`.
fn run(directory: &Path, line: &str) -> String {
    let (code, stdout, stderr) = start(directory, &words(line));
    format!("$ {line}\n--- stdout\n{stdout}--- stderr\n{stderr}--- exit {code}\n")
}

/// Exit code, standard output and error.
fn start(directory: &Path, words: &[String]) -> (i32, String, String) {
    let variables = words.iter().take_while(|word| word.contains('=')).count();
    let output = command(&words[variables..])
        .env_clear()
        .envs(words[..variables].iter().filter_map(|word| word.split_once('=')))
        .env("SLURM_CONF", directory.join("slurm.conf"))
        .env("TZ", "UTC0")
        .current_dir(directory)
        .stdin(Stdio::null())
        .output()
        .expect("the program was built");
    let text = |bytes| String::from_utf8(bytes).expect("UTF-8");
    (output.status.code().unwrap_or(-1), text(output.stdout), text(output.stderr))
}

/// `user squeue` and `root sbatch` run as another user and as root, whichever user runs the tests.
fn command(words: &[String]) -> Command {
    let binary = env!("CARGO_BIN_EXE_muster");
    let (uid, words) = match words.split_first() {
        Some((first, rest)) if first == "user" => ("1001", rest),
        Some((first, rest)) if first == "root" => ("0", rest),
        // Root also sees hidden partitions.
        _ => (if rustix::process::getuid().is_root() { "" } else { "0" }, words),
    };
    let mut command = Command::new(if uid.is_empty() { binary } else { "unshare" });
    if !uid.is_empty() {
        command.args([&format!("--map-user={uid}"), &format!("--map-group={uid}"), binary]);
    }
    command.args(words);
    command
}

/// Words between blanks; double quotes keep blanks together.
fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    for (part, quoted) in line.split('"').zip([false, true].into_iter().cycle()) {
        for (i, piece) in if quoted { vec![part] } else { part.split(' ').collect() }.into_iter().enumerate() {
            if i > 0 {
                words.push(String::new());
            }
            words.last_mut().expect("it begins with one word and only grows").push_str(piece);
        }
    }
    words
}
