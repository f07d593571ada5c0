//! The old site: its commands, or a folder with what they printed.

use std::fs::{self, DirBuilder, File};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::options::ImportOptions;
use super::query::{Detail, Query};
use super::queue::Queue;
use super::summary::Summary;
use super::windows::{self, Reading};
use crate::commands::diversions::USE_SLURM;
use crate::connect::now_ms;

/// Times as seconds since the epoch, whatever the time zone is. Array tasks in full length. All commands mean the same cluster.
const ENVIRONMENT: [&str; 7] =
    ["env", "-u", "SLURM_CLUSTERS", "LC_ALL=C", "TZ=UTC0", "SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0"];
/// For some seconds after a short job has ended, slurmdbd may have only a part of its record.
const SETTLE_S: u64 = 30;
/// 2008-01-01: slurmdbd did not exist before.
pub(super) const FIRST_S: u64 = 1_199_145_600;
/// The output of any other command, bytes: usage of about a million associations.
const TEXT_BYTES_MAX: u64 = 1 << 30;
/// How Slurm shows a setting without a value.
const NULL: &str = "(null)";
pub(super) const JOBS_FILE: &str = "jobs";
/// It has `until_s`, and is written last.
const UNTIL_FILE: &str = "until";

/// See the module.
pub(super) struct Source {
    place: Place,
    cluster: String,
    /// The text of `scontrol show config`.
    config: String,
    has_comments: bool,
    /// The site has slurmdbd.
    pub(super) has_database: bool,
    pub(super) next_job_id: u32,
    /// It has the jobs that ended before this time, seconds since the epoch.
    pub(super) until_s: u64,
}

enum Place {
    /// `cluster`: `None` means that of the host where they run.
    Commands {
        via: Vec<String>,
        bin: PathBuf,
        cluster: Option<String>,
    },
    Folder(PathBuf),
}

impl Source {
    pub(super) fn open(options: &ImportOptions) -> Result<Self, String> {
        let (place, until_s) = match &options.from {
            Some(folder) => (Place::Folder(folder.clone()), exported_until_s(folder)?),
            None => {
                let (via, bin) = (options.via.clone(), options.bin.clone().unwrap_or_default());
                (
                    Place::Commands { via, bin, cluster: options.cluster.clone() },
                    (now_ms() / 1_000).saturating_sub(SETTLE_S),
                )
            }
        };
        let mut source = Self {
            place,
            cluster: String::new(),
            config: String::new(),
            has_comments: false,
            has_database: true,
            next_job_id: 0,
            until_s,
        };
        source.config = source.text(Query::Config)?;
        let is_plain = |name: &&str| name.chars().all(|it| it.is_ascii_alphanumeric() || "_-.".contains(it));
        let lacks = |key: &str| format!("\"scontrol show config\" of the old site shows no valid {key}");
        source.cluster = source.setting("ClusterName").filter(is_plain).ok_or_else(|| lacks("ClusterName"))?.to_owned();
        source.next_job_id =
            source.setting("NEXT_JOB_ID").and_then(|id| id.parse().ok()).ok_or_else(|| lacks("NEXT_JOB_ID"))?;
        source.has_database = !matches!(source.shown("AccountingStorageType"), Some(NULL | "accounting_storage/none"));
        let year = source.setting("SLURM_VERSION").and_then(|version| version.split('.').next()?.parse::<u32>().ok());
        source.has_comments = match &source.place {
            Place::Commands { .. } => year.is_some_and(|year| year >= 23),
            Place::Folder(folder) => folder.join(Query::Comments.file()).exists(),
        };
        Ok(source)
    }

    pub(super) fn cluster(&self) -> &str {
        &self.cluster
    }

    /// A value of the running controller. `None`: it is not set.
    pub(super) fn setting(&self, key: &str) -> Option<&str> {
        self.shown(key).filter(|value| *value != NULL)
    }

    fn shown(&self, key: &str) -> Option<&str> {
        let mut pairs = self.config.lines().filter_map(|line| line.split_once('='));
        pairs.find(|(name, _)| name.trim() == key).map(|(_, value)| value.trim())
    }

    pub(super) fn is_folder(&self) -> bool {
        matches!(self.place, Place::Folder(_))
    }

    pub(super) fn text(&self, query: Query) -> Result<String, String> {
        if (query == Query::Comments && !self.has_comments) || (query.needs_database() && !self.has_database) {
            return Ok(String::new());
        }
        self.read_text(&query.file(), &query.words(&self.cluster))
    }

    /// The text of one of [`Query::REQUIRED`] that older exports lack.
    pub(super) fn required_text(&self, query: Query, summary: &mut Summary) -> Result<String, String> {
        match &self.place {
            Place::Folder(folder) if !folder.join(query.file()).exists() => Ok(self.optional_text(query, summary)),
            Place::Folder(_) | Place::Commands { .. } => self.text(query),
        }
    }

    /// The text of one of [`Query::OPTIONAL`]. It is empty if it cannot be read. Only an export may lack one.
    pub(super) fn optional_text(&self, query: Query, summary: &mut Summary) -> String {
        self.text(query).unwrap_or_else(|why| {
            if self.is_folder() {
                summary.leave_out("lists of Slurm that could NOT be read", query.file());
            } else {
                summary.refuse(&format!("the list of {}", query.file()), &why);
            }
            String::new()
        })
    }

    pub(super) fn detail(&self, detail: Detail<'_>) -> Result<Vec<u8>, String> {
        self.read_bytes(&detail.file(), &detail.words())
    }

    pub(super) fn read_text(&self, file: &str, words: &[String]) -> Result<String, String> {
        Ok(String::from_utf8_lossy(&self.read_bytes(file, words)?).replace("\r\n", "\n"))
    }

    fn read_bytes(&self, file: &str, words: &[String]) -> Result<Vec<u8>, String> {
        self.read(file, words, |output| {
            let mut bytes = Vec::new();
            match output.take(TEXT_BYTES_MAX).read_to_end(&mut bytes).map_err(|why| why.to_string())? as u64 {
                TEXT_BYTES_MAX => Err(format!("{file}: more than {TEXT_BYTES_MAX} bytes")),
                _ => Ok(bytes),
            }
        })
    }

    /// Only its owner may read the folder: it names the jobs of all users.
    pub(super) fn export(&self, folder: &Path, since_s: u64, is_last: bool) -> Result<(), String> {
        let failed = |why: io::Error| format!("{}: {why}", folder.display());
        DirBuilder::new().mode(0o700).create(folder).map_err(failed)?;
        for query in Query::REQUIRED {
            fs::write(folder.join(query.file()), self.text(query)?).map_err(failed)?;
        }
        // The command has printed its error, and the import names each file that is missing.
        for query in Query::OPTIONAL {
            if let Ok(text) = self.text(query) {
                fs::write(folder.join(query.file()), text).map_err(failed)?;
            }
        }
        if is_last {
            for detail in Queue::read(self, &mut Summary::default()).details() {
                if let Ok(bytes) = self.detail(detail) {
                    fs::write(folder.join(detail.file()), bytes).map_err(failed)?;
                }
            }
        }
        let mut file = BufWriter::new(File::create(folder.join(JOBS_FILE)).map_err(failed)?);
        let mut has_heading = false;
        windows::read(self, since_s, &mut |reading| {
            let Reading::Record(record) = reading else { return Ok(()) };
            if !std::mem::replace(&mut has_heading, true) {
                file.write_all(record.heading().as_bytes()).map_err(failed)?;
            }
            file.write_all(record.text().as_bytes()).map_err(failed)
        })?;
        file.flush().and_then(|()| fs::write(folder.join(UNTIL_FILE), format!("{}\n", self.until_s))).map_err(failed)
    }

    /// Lets `take` read the file, or the output of the command. Errors of a command go to the terminal.
    pub(super) fn read<T>(
        &self,
        file: &str,
        words: &[String],
        take: impl FnOnce(&mut dyn BufRead) -> Result<T, String>,
    ) -> Result<T, String> {
        let (via, bin, cluster) = match &self.place {
            Place::Commands { via, bin, cluster } => (via, bin, cluster),
            Place::Folder(folder) => {
                let opened = File::open(folder.join(file));
                return take(&mut BufReader::new(opened.map_err(|why| format!("{}/{file}: {why}", folder.display()))?));
            }
        };
        let mut line: Vec<String> = via.iter().cloned().chain(ENVIRONMENT.map(str::to_owned)).collect();
        line.push(format!("{USE_SLURM}=1"));
        line.push(bin.join(&words[0]).to_string_lossy().into_owned());
        // The words for sacctmgr name the cluster themselves.
        if let Some(cluster) = cluster.as_ref().filter(|_| words[0] != "sacctmgr") {
            line.push(format!("--clusters={cluster}"));
        }
        let mut command = Command::new(&line[0]);
        command.args(&line[1..]).args(&words[1..]).stdin(Stdio::null()).stdout(Stdio::piped());
        let mut child = command.spawn().map_err(|why| format!("{}: {why}", line[0]))?;
        let taken = take(&mut BufReader::new(child.stdout.take().expect("it was asked for")));
        if taken.is_err() {
            let _ = child.kill();
        }
        let status = child.wait().map_err(|why| why.to_string())?;
        let taken = taken?;
        let has_no_trigger = words[0] == "strigger" && status.code() == Some(1);
        if status.success() || has_no_trigger {
            Ok(taken)
        } else {
            Err(format!("Slurm's {} failed with {status}", words[0]))
        }
    }
}

fn exported_until_s(folder: &Path) -> Result<u64, String> {
    let until_s = fs::read_to_string(folder.join(UNTIL_FILE)).ok().and_then(|text| text.trim().parse().ok());
    let is_sound = |until_s: &u64| (FIRST_S + 1..=u64::from(u32::MAX)).contains(until_s);
    until_s.filter(is_sound).ok_or(format!("{} is not a complete export: make one with --export", folder.display()))
}
