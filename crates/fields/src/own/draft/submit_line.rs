//! The command line of a job. As in Slurm, it is stored without its quotes.

use muster_dialect::options::parse;
use muster_proto::durable::JobSpec;

use super::job::Draft;
use super::options::{Merged, Options, Setting, last_of_each};
use crate::request::SBATCH;

/// These options concern only that call of sbatch, or the job's record has their result.
const NOT_REPEATED: [&str; 10] =
    ["clusters", "export-file", "nodefile", "parsable", "propagate", "quiet", "uid", "verbose", "wait", "wrap"];
/// The cluster cuts a line at 4,096 bytes, between characters.
const CUT_LINE_BYTES: usize = 4_093;
/// Stands for a blank within a word. No command line has this character.
const INNER_BLANK: &str = "\0";

/// What the user has typed.
pub(super) struct SubmitLine {
    pub(super) options: Options,
    /// The script and its arguments.
    pub(super) operands: Vec<String>,
    /// False: the line is cut, or it has a word that could not be understood.
    pub(super) is_whole: bool,
}

pub(super) fn read(spec: &JobSpec, script: &str) -> SubmitLine {
    let wrapped = script.split_once("sbatch --wrap.\n\n").and_then(|(_, text)| text.strip_suffix('\n'));
    let mut words = words(spec, wrapped.unwrap_or_default());
    let is_cut = is_cut(spec);
    if is_cut {
        words.pop();
    }
    let (mut parsed, mut is_whole) = match parse(&SBATCH, &words) {
        Ok(parsed) => (parsed, !is_cut),
        Err(error) => (parse(&SBATCH, &words[..error.word.min(words.len())]).unwrap_or_default(), false),
    };
    // The words after it may be options of the wrapped command.
    if let Some(wrap) = parsed.options.iter().position(|it| it.means() == "wrap" && it.value.as_deref() != wrapped) {
        parsed.options.truncate(wrap);
        is_whole = false;
    }
    if parsed.operands.first().is_some_and(|path| !spec.command.ends_with(path.trim_start_matches("./"))) {
        // That word may continue the value of a variable, which the old environment has in full.
        parsed.options.pop_if(|last| last.means() == "export");
        parsed.operands.clear();
        is_whole = false;
    }
    parsed.options.retain(|found| !NOT_REPEATED.contains(&found.means()));
    SubmitLine { options: last_of_each(parsed.options), operands: parsed.operands, is_whole }
}

/// Whether the end of the line may be missing.
pub(super) fn is_cut(spec: &JobSpec) -> bool {
    spec.submit_line.len() >= CUT_LINE_BYTES
}

/// The line with which sbatch would submit this job. So the job can be submitted again in its turn.
pub(super) fn write(draft: &Draft, merged: &Merged, command: &str) -> String {
    let mut words = vec!["sbatch".to_owned()];
    words.extend(merged.in_force.iter().filter(|setting| !setting.is_line).map(Setting::word));
    if !command.is_empty() {
        words.push(command.strip_prefix(&format!("{}/", draft.directory)).unwrap_or(command).to_owned());
        words.extend_from_slice(&draft.arguments);
    }
    words.join(" ")
}

/// The texts of the job's record tell which blanks were quoted.
fn words(spec: &JobSpec, wrapped: &str) -> Vec<String> {
    let exec = &spec.exec;
    let texts = [&spec.comment, &spec.extra, &spec.command, &exec.std_out, &exec.std_err, &exec.work_dir, &spec.name];
    let mut line = spec.submit_line.clone();
    for text in std::iter::once(wrapped).chain(texts.map(String::as_str)).filter(|text| text.contains(' ')) {
        line = line.replace(text, &text.replace(' ', INNER_BLANK));
    }
    line.split(' ').skip(1).map(|word| word.replace(INNER_BLANK, " ")).collect()
}
