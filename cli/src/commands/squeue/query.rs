//! The query of squeue: options, then `SQUEUE_*` variables for options that were not given.

use std::ops::RangeInclusive;

use crate::connect::BlockTitles;
use crate::listing::{Notation, Options, QueryError, words};
use muster_dialect::format::{Format, Piece};
use muster_dialect::jobid::JobSpec;
use muster_dialect::state::{JobFlags, JobState, SQUEUE_STATES, StateFilter};
use muster_dialect::time::parse_seconds;
use muster_fields::records::{JOBS, Job, JobFilter, STEPS, Step};
use muster_fields::text::{Listing, Titles, order};
use muster_fields::{Columns, Field, Record};

/// Which jobs or steps, and how they are shown.
pub(super) struct ListQuery {
    /// `--json` or `--yaml`.
    pub(super) notation: Option<Notation>,
    /// `-j`; empty: all.
    pub(super) jobs: Vec<JobSpec>,
    pub(super) users: Vec<u32>,
    pub(super) filter: JobFilter,
    pub(super) one_row_a_task: bool,
    /// `--only-job-state`
    pub(super) is_only_state: bool,
    /// Jobs of hidden partitions are left out.
    pub(super) without_hidden: bool,
    /// `-P`: a pending job once for each of its partitions.
    pub(super) by_partition: bool,
    pub(super) records: Records,
    pub(super) iterate_s: Option<u64>,
    /// Names of `-u` that are no user's.
    pub(super) unknown_users: Vec<String>,
}

/// What each line of the listing is about.
pub(super) enum Records {
    Jobs(Listing<Job>),
    /// `-s`: steps instead of jobs, these or all.
    Steps(Vec<JobSpec>, Listing<Step>),
}

/// The default formats.
const FORMAT: &str = "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
const FORMAT_LONG: &str = "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R";
const FORMAT_START: &str = "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R";
const FORMAT_STATE: &str = "%.18i %.2t";
const FORMAT_STEPS: &str = "%.15i %.8j %.9P %.8u %.9M %N";

impl ListQuery {
    pub(super) fn read(options: Options<'_>) -> Result<Self, QueryError> {
        let parsed = options.parsed;
        // The values of -j and -s are optional, so that getopt leaves them among the operands: `squeue -j 5`.
        let operand = parsed.operands.first().map(String::as_str);
        let after = |option: &str| parsed.last(option).map(|value| value.or(operand).unwrap_or_default());
        let steps = after("steps").map(step_ids).transpose()?;
        let jobs = after("jobs").filter(|text| !text.is_empty()).or_else(|| options.text("jobs", "SQUEUE_JOBS"));
        // Operands are only allowed with -j and -s.
        if let Some(word) = operand.filter(|_| !parsed.has("jobs") && !parsed.has("steps")) {
            return Err(QueryError::UnexpectedOperand(word.to_owned()));
        }
        let mut unknown_users = Vec::new();
        let (notation, is_only_state) = (Notation::read(parsed)?, parsed.has("only-job-state"));
        let lists_each_state = is_only_state && notation.is_some();
        Ok(Self {
            notation,
            is_only_state,
            without_hidden: jobs.is_none() && is_without_hidden(options),
            jobs: ids(jobs.unwrap_or_default())?,
            users: users(options, &mut unknown_users),
            unknown_users,
            filter: filter(options, lists_each_state)?,
            one_row_a_task: lists_each_state || parsed.has("array") || options.variables.get("SQUEUE_ARRAY").is_some(),
            by_partition: parsed.has("priority") || options.variables.get("SQUEUE_PRIORITY").is_some(),
            records: Records::read(options, steps),
            iterate_s: options.iterate_s("")?,
        })
    }

    /// Whether columns, order and filters need no more than what short rows carry.
    pub(super) fn is_brief(&self) -> bool {
        let Records::Jobs(listing) = &self.records else { return false };
        let mut fields = listing.format.fields().chain(listing.order.iter().map(|(field, _)| field));
        fields.all(|field| field.usual) && self.filter.licenses.is_empty() && self.filter.reservations.is_empty()
    }
}

impl Records {
    fn read(options: Options<'_>, steps: Option<Vec<JobSpec>>) -> Self {
        let [long, start] = ["long", "start"].map(|option| options.parsed.has(option));
        match steps {
            Some(ids) => Self::Steps(ids, listing(options, &STEPS, FORMAT_STEPS, "P,i")),
            None if options.parsed.has("only-job-state") => Self::Jobs(listing(options, &JOBS, FORMAT_STATE, "t")),
            None if start => Self::Jobs(listing(options, &JOBS, FORMAT_START, "S")),
            None if long => Self::Jobs(listing(options, &JOBS, FORMAT_LONG, "P,t,-p")),
            None => Self::Jobs(listing(options, &JOBS, FORMAT, "P,t,-p")),
        }
    }

    /// Prepares the listing for a block of each cluster, and returns the titles of the blocks.
    pub(super) fn in_blocks(&mut self, options: Options<'_>, are_several: bool) -> BlockTitles {
        match self {
            Self::Jobs(listing) => in_blocks(listing, options, &JOBS, are_several),
            Self::Steps(_, listing) => in_blocks(listing, options, &STEPS, are_several),
        }
    }

    /// Unknown fields of the format. The listing continues without them.
    pub(super) fn unknown_fields(&self) -> Vec<String> {
        let (what, unknown) = match self {
            Self::Jobs(listing) => ("job", &listing.format.unknown),
            Self::Steps(_, listing) => ("job step", &listing.format.unknown),
        };
        unknown.iter().map(|name| format!("Invalid {what} format specification: {name}")).collect()
    }
}

fn listing<R: Record>(options: Options<'_>, columns: &Columns<R>, format: &str, sort: &str) -> Listing<R> {
    let parsed = options.parsed;
    let sort = options.text("sort", "SQUEUE_SORT").unwrap_or(sort);
    Listing {
        format: options
            .format(columns)
            .or_else(|| of_variables(options, columns))
            .unwrap_or_else(|| columns.built_in(format)),
        order: order(sort, columns.fields),
        titles: if parsed.has("noheader") { Titles::None } else { Titles::Headers },
        dated: parsed.has("long") || parsed.has("iterate"),
    }
}

/// Without titles, each line of a built-in format begins with its cluster.
fn in_blocks<R: Record>(
    listing: &mut Listing<R>,
    options: Options<'_>,
    columns: &Columns<R>,
    are_several: bool,
) -> BlockTitles {
    let is_built_in = || options.format(columns).is_none() && of_variables(options, columns).is_none();
    if are_several && listing.titles == Titles::None && is_built_in() {
        let cluster = columns.names("cluster:10").pieces.into_iter().chain([Piece::Literal(" ".to_owned())]);
        listing.format.pieces.splice(..0, cluster);
    }
    options.block_titles(&mut listing.dated)
}

/// Variables count where no option asks for another built-in format.
fn of_variables<R: Record>(options: Options<'_>, columns: &Columns<R>) -> Option<Format<&'static Field<R>>> {
    if options.parsed.has("long") || options.parsed.has("start") {
        return None;
    }
    let letters = options.variables.get("SQUEUE_FORMAT").map(|text| columns.letters(text));
    letters.or_else(|| options.variables.get("SQUEUE_FORMAT2").map(|text| columns.names(text)))
}

/// As in Slurm, root sees everything unless it asks otherwise.
fn is_without_hidden(options: Options<'_>) -> bool {
    let is_all = options.parsed.has("all") || options.variables.get("SQUEUE_ALL").is_some();
    let sees_all =
        is_all || rustix::process::getuid().is_root() || options.text("partition", "SQUEUE_PARTITION").is_some();
    options.parsed.has("hide") || !sees_all
}

/// `--running-over` and `--running-under`.
fn running_s(options: Options<'_>) -> Result<Option<RangeInclusive<u64>>, QueryError> {
    let invalid = |_| QueryError::Fatal("Invalid time limit specification".to_owned());
    let seconds = |option| options.text(option, "").map(parse_seconds).transpose().map_err(invalid);
    let (over, under) = (seconds("running-over")?, seconds("running-under")?);
    let range = over.map_or(0, |over| over.unwrap_or(u64::MAX))..=under.flatten().unwrap_or(u64::MAX);
    Ok((over.is_some() || under.is_some()).then_some(range))
}

/// `is_of_all_states`: unless states are named.
fn filter(options: Options<'_>, is_of_all_states: bool) -> Result<JobFilter, QueryError> {
    Ok(JobFilter {
        accounts: options.words("account", "SQUEUE_ACCOUNT"),
        names: options.words("name", "SQUEUE_NAMES"),
        partitions: options.words("partition", "SQUEUE_PARTITION"),
        qos: options.words("qos", "SQUEUE_QOS"),
        licenses: options.words("licenses", "SQUEUE_LICENSES"),
        reservations: options.words("reservation", "SQUEUE_RESERVATION"),
        nodes: options.nodes("nodelist", "SQUEUE_NODELIST")?.into_iter().collect(),
        states: match options.parsed.has("start") {
            true => vec![StateFilter::Base(JobState::Pending)],
            false => states(options.text("states", "SQUEUE_STATES").or(is_of_all_states.then_some("all")))?,
        },
        not_of_user: options.parsed.has("notme").then(|| rustix::process::getuid().as_raw()),
        running_s: running_s(options)?,
        name_part: String::new(),
    })
}

fn ids(text: &str) -> Result<Vec<JobSpec>, QueryError> {
    let is_out_of_range =
        |word: &&str| word.bytes().all(|it| it.is_ascii_digit()) && !word.parse::<i32>().is_ok_and(|id| id > 0);
    if let Some(word) = text.split(',').filter(|word| !word.is_empty() && !text.contains('[')).find(is_out_of_range) {
        return Err(QueryError::Value(format!("Invalid job id: {word}")));
    }
    // A number with something wrong behind it is asked for, and not found.
    let bad = |word: &str| match word.starts_with(|c: char| c.is_ascii_digit()) {
        true => QueryError::Bare("slurm_load_jobs error: Invalid job id specified".to_owned()),
        false => QueryError::Value(format!("Invalid job id: {word}")),
    };
    let parse = |word: &String| JobSpec::parse(word).map(|id| vec![id]).map_err(|_| bad(word));
    let one_by_one = |_| JobSpec::join(words(text).iter().map(parse), |why| QueryError::Value(why.to_string()));
    // Commas inside of brackets belong to one id.
    JobSpec::parse_list(text).or_else(one_by_one)
}

fn step_ids(text: &str) -> Result<Vec<JobSpec>, QueryError> {
    ids(text).map_err(|_| QueryError::Value(format!("Invalid job_step id: {text}.??")))
}

/// Users to show.
fn users(options: Options<'_>, unknown: &mut Vec<String>) -> Vec<u32> {
    let mut users = options.users("SQUEUE_USERS", unknown);
    if options.parsed.has("me") {
        users.push(rustix::process::getuid().as_raw());
    }
    users
}

/// The requested states. Default: jobs that wait, run, are completing or stage out.
fn states(text: Option<&str>) -> Result<Vec<StateFilter>, QueryError> {
    let Some(text) = text else {
        let active = [JobState::Pending, JobState::Running, JobState::Suspended].map(StateFilter::Base);
        return Ok(active
            .into_iter()
            .chain([JobFlags::COMPLETING, JobFlags::STAGE_OUT].map(StateFilter::Flag))
            .collect());
    };
    let invalid = |word: &str| {
        QueryError::Value(format!(
            "Invalid job state specified: {word}\nValid job states include: {}\n",
            SQUEUE_STATES.to_lowercase()
        ))
    };
    words(text).iter().map(|word| StateFilter::parse(word).ok_or_else(|| invalid(word))).collect()
}

#[cfg(test)]
mod tests {
    use muster_dialect::options::{parse, tables::SQUEUE};

    use super::*;
    use crate::connect::Variables;

    #[test]
    fn the_usual_columns_and_keys_are_in_short_rows_and_those_of_what_was_asked_for_are_not() {
        let brief = |option: &str| {
            let parsed = parse(&SQUEUE, &[option.to_owned()]).expect("a valid option");
            let query = ListQuery::read(Options { parsed: &parsed, variables: &Variables::default() });
            query.expect("a valid value").is_brief()
        };
        assert!(brief("-a") && brief("-l") && brief("-Su,-i"));
        assert!(!brief("--start") && !brief("-o%Z") && !brief("-o%i %b") && !brief("-Lmatlab") && !brief("-Sm"));
    }
}
