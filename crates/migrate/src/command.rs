//! The command line, the files, and what is printed.

use std::fs::{self, File};
use std::io::{BufReader, BufWriter, IsTerminal};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use lexopt::Arg;
use muster_model::cluster::{FEATURE_LEVEL_MIN, Row};
use muster_proto::format::FORMAT;
use muster_raft_store::{Conversion, Converter, convert_snapshot, convert_store, describe_lift};
use nix::unistd::{self, Gid, Uid};

use crate::rows::RowConverter;

const HELP: &str = "\
Usage: muster-migrate [--force] STORE
       muster-migrate [--force] SNAPSHOT NEW_SNAPSHOT

Converts what an earlier release has stored, so that this release opens it. STORE is the folder of a
stopped controller, StateSaveLocation/CLUSTER/NAME. Stop all controllers, and convert each store.

A store is raised in place to the oldest feature level that this release runs. That turns on changes
of behaviour, and earlier releases may not open it any more. A store of format 1 gets format 2 first,
and keeps a copy of the old one in STORE/format-1. An interrupted conversion can be repeated.

Only a snapshot of format 1 needs a conversion. \"muster snapshot restore\" raises the level by itself.
docs/operating/older-releases.md has the steps, and the changes of behaviour.

      --force    convert format 1 although jobs run. They end or are requeued, as after a node's failure
  -h, --help     print this text
  -V, --version  print the version
";

/// Rows between two lines of progress.
const PROGRESS_ROWS: u64 = 20_000;

/// Does what the command line says.
pub(crate) fn run() -> Result<()> {
    let (mut parser, mut paths, mut force) = (lexopt::Parser::from_env(), Vec::new(), false);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("force") => force = true,
            Arg::Short('h') | Arg::Long("help") => return print(HELP),
            Arg::Short('V') | Arg::Long("version") => return print(&format!("muster {}\n", env!("CARGO_PKG_VERSION"))),
            Arg::Value(path) => paths.push(PathBuf::from(path)),
            other => return Err(other.unexpected().into()),
        }
    }
    let Some(source) = paths.first() else { bail!("name a store or a snapshot. Try \"muster-migrate --help\"") };
    let mut converter = RowConverter::new(force);
    let converted = convert(&paths, &mut with_progress(|row| converter.take(row)));
    if std::io::stderr().is_terminal() {
        eprint!("\r\x1b[K");
    }
    let converted = converted.with_context(|| format!("{} was not converted", source.display()))?;
    converter.warnings().iter().for_each(|warning| eprintln!("muster-migrate: warning: {warning}"));
    print(&summary(paths.last().unwrap_or(source), source, &converted))
}

fn print(text: &str) -> Result<()> {
    Ok(std::io::Write::write_all(&mut std::io::stdout(), text.as_bytes())?)
}

fn with_progress<T>(mut convert: impl FnMut(Option<Row>) -> T) -> impl FnMut(Option<Row>) -> T {
    let (is_shown, mut rows) = (std::io::stderr().is_terminal(), 0u64);
    move |row| {
        rows += 1;
        if is_shown && rows.is_multiple_of(PROGRESS_ROWS) {
            eprint!("\r{rows} rows converted");
        }
        convert(row)
    }
}

fn convert(paths: &[PathBuf], converter: Converter<'_>) -> Result<Conversion> {
    let about = fs::metadata(&paths[0])?;
    match paths {
        [store] if about.is_dir() => {
            become_owner(&about).context("cannot become the owner of the store")?;
            Ok(convert_store(store, converter)?)
        }
        [_] => bail!("a snapshot needs the name of a new file: muster-migrate SNAPSHOT NEW_SNAPSHOT"),
        [snapshot, new] if !about.is_dir() => write_snapshot(snapshot, new, converter),
        _ => bail!("name one store, or a snapshot and a new file. Try \"muster-migrate --help\""),
    }
}

/// The controller must own the new files, and root must not follow links that the owner has made.
fn become_owner(store: &fs::Metadata) -> nix::Result<()> {
    if !unistd::geteuid().is_root() || store.uid() == 0 {
        return Ok(());
    }
    unistd::setgroups(&[])?;
    unistd::setgid(Gid::from_raw(store.gid()))?;
    unistd::setuid(Uid::from_raw(store.uid()))
}

/// The new file gets its name when it is complete and synced. Only its owner can read it.
fn write_snapshot(snapshot: &Path, new: &Path, converter: Converter<'_>) -> Result<Conversion> {
    if new.symlink_metadata().is_ok() {
        bail!("{} exists already", new.display());
    }
    let folder = new.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let file = tempfile::NamedTempFile::new_in(folder).with_context(|| new.display().to_string())?;
    let converted = convert_snapshot(BufReader::new(File::open(snapshot)?), BufWriter::new(file.as_file()), converter)?;
    if matches!(converted, Conversion::Done { .. }) {
        file.as_file().sync_all()?;
        file.persist_noclobber(new)?;
        File::open(folder)?.sync_all()?;
    }
    Ok(converted)
}

fn summary(result: &Path, source: &Path, converted: &Conversion) -> String {
    let Conversion::Done { index, cluster, copy, old_level } = converted else {
        return format!("{} has format {FORMAT} already. Nothing was written.\n", source.display());
    };
    let (meta, jobs, nodes) = (cluster.meta(), cluster.jobs.len(), cluster.nodes.iter().count());
    let is_only_lifted = old_level.is_some() && copy.is_none();
    let what = if is_only_lifted { format!("feature level {FEATURE_LEVEL_MIN}") } else { format!("format {FORMAT}") };
    let mut text = format!(
        "{} has {what} now: cluster {} as of entry {index}, {jobs} jobs, {nodes} nodes, next job id {}.\n",
        result.display(),
        meta.cluster_name,
        meta.next_job_id
    );
    if let Some(copy) = copy {
        text += &format!("The old store is in {}.\n", copy.display());
    }
    match old_level {
        Some(level) => {
            text += &format!("{}.\nConvert the other stores, then start the controllers.\n", describe_lift(*level));
        }
        None => text += "\"muster snapshot restore\" makes a cluster of it.\n",
    }
    text
}
