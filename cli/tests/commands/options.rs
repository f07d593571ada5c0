//! No option without an effect: each option in the tables changes the request or the output of its
//! command, or is refused by name.
//!
//! The command runs with the option and without it. The differences are in `tests/golden/options/<command>.txt`: fields
//! of requests, requests that are sent (`+Submit`) or not sent (`-Submit`), `output`, or `refused`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::LazyLock;

use muster_dialect::options::{Opt, Support, Table, Takes, tables};
use muster_fields::request::{SALLOC, SBATCH, SRUN};

use crate::controller::Requests;
use crate::{cluster, start, words};

/// Each command with a command line for the test. The option replaces the star.
static COMMANDS: LazyLock<[(Table, &str); 14]> = LazyLock::new(|| {
    [
        (tables::SACCT, "sacct * -a"),
        (tables::SACCTMGR, "sacctmgr * list user"),
        (*SALLOC, "salloc * true"),
        (*SBATCH, "sbatch * job.sh"),
        (tables::SBCAST, "sbcast * -j101 slurm.conf /tmp/x"),
        (tables::SCANCEL, "scancel * 101"),
        (tables::SCONTROL, "scontrol * show job 101"),
        (tables::SDIAG, "sdiag *"),
        (tables::SINFO, "sinfo *"),
        (tables::SPRIO, "sprio *"),
        (tables::SQUEUE, "squeue *"),
        (tables::SREPORT, "sreport * user top"),
        (*SRUN, "srun * true"),
        (tables::SSHARE, "sshare *"),
    ]
});

/// Lines for options that change nothing in the usual one.
const LINES: &[(&str, &str)] = &[
    ("sacct --allusers", "user sacct *"),
    ("sacct --array", "sacct * -a -j 104"),
    ("sacct --expand-patterns", "sacct * -a -o stdout%40"),
    ("sacct --delimiter", "sacct * -a -P"),
    ("sacct --truncate", "sacct * -a -S 2026-11-22T00:00 -o elapsed"),
    ("sacct --units", "sacct * -a -o reqmem"),
    ("sacct --noconvert", "sacct * -a -o reqmem"),
    ("sacctmgr --immediate", "sacctmgr * add account new"),
    ("sacctmgr --quiet", "root sacctmgr * dump base file=base.cfg"),
    ("sacctmgr --readonly", "sacctmgr * add account new"),
    ("salloc --gpus-per-socket", "salloc * --sockets-per-node=1 true"),
    ("salloc --gpus-per-task", "salloc * -n1 true"),
    ("salloc --cpus-per-gpu", "salloc * -G1 true"),
    ("salloc --mem-per-gpu", "salloc * -G1 true"),
    ("salloc --ntasks-per-gpu", "salloc * -G1 true"),
    ("salloc --ntasks-per-tres", "salloc * -G1 true"),
    ("salloc --no-bell", "SALLOC_BELL=1 salloc * true"),
    ("salloc --tres-per-task", "salloc * -n1 true"),
    ("salloc --uid", "root salloc * true"),
    ("sbatch --gpus-per-socket", "sbatch * --sockets-per-node=1 job.sh"),
    ("sbatch --gpus-per-task", "sbatch * -n1 job.sh"),
    ("sbatch --cpus-per-gpu", "sbatch * -G1 job.sh"),
    ("sbatch --mem-per-gpu", "sbatch * -G1 job.sh"),
    ("sbatch --ntasks-per-gpu", "sbatch * -G1 job.sh"),
    ("sbatch --ntasks-per-tres", "sbatch * -G1 job.sh"),
    ("sbatch --ignore-pbs", "sbatch * pbs.sh"),
    ("sbatch --tres-per-task", "sbatch * -n1 job.sh"),
    ("sbatch --uid", "root sbatch * job.sh"),
    ("sbatch --wrap", "sbatch *"),
    ("sbcast --jobid", "sbcast * slurm.conf /tmp/x"),
    ("scancel --quiet", "scancel * -s USR1 4711"),
    ("scontrol --all", "user scontrol * show partition"),
    ("scontrol --hide", "scontrol * show partition"),
    ("scontrol --quiet", "scontrol * show job 4711"),
    ("sinfo --all", "user sinfo *"),
    ("sinfo --exact", "sinfo * -o %m"),
    ("sinfo --hide", "SINFO_ALL=1 sinfo *"),
    ("squeue --all", "user squeue *"),
    ("squeue --expand-patterns", "squeue * -O stdout:40"),
    ("squeue --noconvert", "squeue * -o %m"),
    ("squeue --notme", "user squeue *"),
    ("srun --async", "SLURM_JOB_ID=101 srun * -n1 true"),
    ("srun --bcast", "srun * /bin/true"),
    ("srun --gpus-per-socket", "srun * --sockets-per-node=1 true"),
    ("srun --gpus-per-task", "srun * -n1 true"),
    ("srun --cpus-per-gpu", "srun * -G1 true"),
    ("srun --mem-per-gpu", "srun * -G1 true"),
    ("srun --ntasks-per-gpu", "srun * -G1 true"),
    ("srun --ntasks-per-tres", "srun * -G1 true"),
    ("srun --het-group", "SLURM_JOB_ID=101 srun * true"),
    ("srun --multi-prog", "srun * slurm.conf"),
    ("srun --relative", "SLURM_JOB_ID=101 srun * true"),
    ("srun --tres-per-task", "srun * -n1 true"),
    ("srun --uid", "root srun * true"),
    ("srun --whole", "srun * -c1 true"),
];

/// Values that mean something; others get a 1.
const VALUES: &[(&str, &str)] = &[
    ("accel-bind", "g"),
    ("begin", "2036-01-01"),
    ("chdir", "/tmp"),
    ("clusters", "other"),
    ("container", "/bundle"),
    ("cpu-bind", "cores"),
    ("deadline", "2036-01-01"),
    ("dependency", "afterok:101"),
    ("distribution", "cyclic"),
    ("endtime", "2026-01-01"),
    ("exclude", "n3"),
    ("export", "NIL"),
    ("export-file", "slurm.conf"),
    ("flags", "SchedBackfill"),
    ("Format", "name"),
    ("format", "State"),
    ("gpu-bind", "single:1"),
    ("gpus", "2"),
    ("gres", "gpu:1"),
    ("gres-flags", "enforce-binding"),
    ("hint", "nomultithread"),
    ("input", "slurm.conf"),
    ("jobs", "101"),
    ("kill-on-invalid-dep", "yes"),
    ("licenses", "matlab"),
    ("mail-type", "END"),
    ("mem-bind", "local"),
    ("mem-update", "20@5"),
    ("mpi", "pmix"),
    ("name", "train"),
    ("bbf", "job.sh"),
    ("nodefile", "nodes/n1"),
    ("nodelist", "n1"),
    ("nodes", "2"),
    ("open-mode", "append"),
    ("partition", "short"),
    ("profile", "task"),
    ("propagate", "CORE"),
    ("relay-io", "no"),
    ("signal", "USR1"),
    ("sort", "-i"),
    ("starttime", "2026-01-01"),
    ("state", "RUNNING"),
    ("states", "down"),
    ("tres", "mem"),
    ("tres-bind", "gres/gpu:closest"),
    ("tres-per-task", "gres:gpu:1"),
    ("units", "K"),
    ("user", "1"),
];

/// Options whose effect is not visible here.
const LATER: &[(&str, &str)] = &[
    ("sacct --completion", "with the file of jobcomp/filetxt"),
    ("sacct --file", "with the file of jobcomp/filetxt"),
    ("sacct --whole-hetjob", "for heterogeneous jobs"),
    ("salloc --gpu-bind", "for srun in the allocation"),
    ("salloc --kill-command", "when the allocation ends before the command"),
    ("salloc --x11", "when the job has its nodes"),
    ("sbcast --compress", "on the way to the nodes"),
    ("sbcast --exclude", "with --send-libs"),
    ("sbcast --force", "on the nodes"),
    ("sbcast --preserve", "on the nodes"),
    ("sbcast --send-libs", "on the nodes"),
    ("sbcast --size", "on the way to the nodes"),
    ("sbcast --timeout", "on the way to the nodes"),
    ("sbcast --treewidth", "on the way to the nodes"),
    ("scancel --cron", "with ScronParameters=explicit_scancel"),
    ("scontrol --future", "with nodes in the state FUTURE"),
    ("scontrol --uid", "in the credential"),
    ("sinfo --future", "with nodes in the state FUTURE"),
    ("sinfo --iterate", "after the first listing"),
    ("squeue --iterate", "after the first listing"),
    ("srun --bcast-exclude", "with --bcast and --send-libs"),
    ("srun --disable-status", "at Ctrl-C"),
    ("srun --epilog", "after the step"),
    ("srun --ignore-signals", "when srun gets a signal"),
    ("srun --parsable", "when the step of --async is made"),
    ("srun --quit-on-interrupt", "at Ctrl-C"),
    ("srun --compress", "with --bcast"),
    ("srun --send-libs", "with --bcast"),
    ("srun --treewidth", "on the way to the nodes"),
    ("srun --x11", "when the job has its nodes"),
];

/// Options without effect whose value is sent all the same, so that listings can show it.
const ONLY_SHOWN: &[&str] = &["gpu-freq", "mcs-label"];

#[test]
fn each_option_has_an_effect_or_is_refused() {
    let (directory, requests) = cluster();
    let path = |name: &str| directory.path().join(name);
    std::fs::create_dir(path("nodes")).expect("the directory is ours");
    std::fs::write(path("nodes/n1"), "n1\n").expect("the directory is ours");
    std::fs::write(path("job.sh"), "#!/bin/sh\n").expect("the directory is ours");
    std::fs::write(path("pbs.sh"), "#!/bin/sh\n#PBS -N torque\n").expect("the directory is ours");
    let mut wrong = Vec::new();
    for (table, usual) in *COMMANDS {
        let mut plain = BTreeMap::new();
        let mut text = String::new();
        for opt in table.options.iter().filter(|opt| opt.means == opt.long) {
            let name = format!("{} --{}", table.command, opt.long);
            let effect = of(LATER, &name).map_or_else(
                || {
                    let line = of(LINES, &name).unwrap_or(usual);
                    let run = |option: &str| Run::new(directory.path(), &requests, &line.replace('*', option));
                    run(&written(opt)).effect(plain.entry(line).or_insert_with(|| run("")), opt)
                },
                |when| format!("(later: {when})"),
            );
            wrong.extend(contradiction(opt, &effect).map(|what| format!("{name}: {what}: {effect}")));
            let shown = match opt.support {
                Support::Met(_) if ONLY_SHOWN.contains(&opt.long) => effect,
                Support::Met(why) => format!("(as it is: {why})"),
                Support::Acts | Support::Refused(_) => effect,
            };
            text += &format!("{:<32} {shown}\n", written(opt));
        }
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/options/{}.txt", table.command));
        wrong.extend(muster_golden::difference(&path, &text));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The contradiction between the table and the effect of the option.
fn contradiction(opt: &Opt, effect: &str) -> Option<&'static str> {
    match opt.support {
        Support::Acts if effect.is_empty() => Some("it has no effect"),
        Support::Refused(_) if effect != "refused" => Some("its table says that it is refused"),
        Support::Met(_) if ONLY_SHOWN.contains(&opt.long) => effect.is_empty().then_some("it is not sent"),
        Support::Met(_) if !effect.is_empty() => Some("its table says that it changes nothing"),
        Support::Acts | Support::Refused(_) | Support::Met(_) => None,
    }
}

fn of(list: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    list.iter().find(|(key, _)| *key == name).map(|(_, value)| *value)
}

/// The option on a command line.
fn written(opt: &Opt) -> String {
    match (opt.takes, of(VALUES, opt.long)) {
        // Once, it adds nothing to a listing.
        _ if opt.long == "verbose" => "--verbose --verbose".to_owned(),
        (Takes::No, _) | (Takes::Optional, None) => format!("--{}", opt.long),
        (_, value) => format!("--{}={}", opt.long, value.unwrap_or("1")),
    }
}

/// The output of a command, and its requests, as lines of each kind.
struct Run {
    printed: (i32, String, String),
    asked: BTreeMap<String, BTreeSet<String>>,
}

impl Run {
    fn new(directory: &Path, requests: &Requests, line: &str) -> Self {
        let words: Vec<String> = words(line).into_iter().filter(|word| !word.is_empty()).collect();
        let printed = start(directory, &words);
        let mut asked: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for request in std::mem::take(&mut *requests.lock().expect("no holder of this lock panics")) {
            let text = without_ports(&format!("{request:#?}"));
            let kind = text.split('(').next().unwrap_or_default().to_owned();
            asked.entry(kind).or_default().extend(text.lines().map(|line| line.trim().to_owned()));
        }
        Self { printed, asked }
    }

    /// The changes by `opt`. `plain` ran without it.
    fn effect(&self, plain: &Self, opt: &Opt) -> String {
        let (code, _, stderr) = &self.printed;
        if *code != 0 && stderr.contains(opt.long) && stderr.contains("not supported by this version") {
            return "refused".to_owned();
        }
        let kinds: BTreeSet<&String> = self.asked.keys().chain(plain.asked.keys()).collect();
        let mut changes = BTreeSet::new();
        for kind in kinds {
            match (self.asked.get(kind), plain.asked.get(kind)) {
                (Some(with), Some(without)) => changes.extend(fields(with.symmetric_difference(without))),
                (Some(_), None) => changes.extend([format!("+{kind}")]),
                (None, _) => changes.extend([format!("-{kind}")]),
            }
        }
        if changes.is_empty() && self.printed != plain.printed {
            changes.insert("output".to_owned());
        }
        changes.into_iter().collect::<Vec<_>>().join(" ")
    }
}

/// Each step has another port in its variables.
fn without_ports(text: &str) -> String {
    text.split("_PORT=").map(|part| part.trim_start_matches(|letter: char| letter.is_ascii_digit())).collect()
}

/// Names of fields in lines of `{:#?}`, without those that every command line or process changes.
fn fields<'a>(lines: impl Iterator<Item = &'a String>) -> impl Iterator<Item = String> {
    let own = ["submit_line", "srun_pid", "alloc_sid", "args"];
    let names = lines.filter_map(|line| line.split_once(':')).map(|(name, _)| name);
    let is_field = move |name: &&str| name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_') && !own.contains(name);
    names.filter(is_field).map(str::to_owned)
}
