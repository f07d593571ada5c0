//! The query of sprio: which jobs, and how they are shown.

use crate::listing::{Options, QueryError, words};
use muster_fields::records::{PRIORITIES, Priority};
use muster_fields::text::{Listing, Titles, order};
use muster_proto::wire::{ListPriorities, PriorityInfo, PriorityWeights};

/// See the module.
pub(super) struct PriorityQuery {
    /// Empty: all.
    pub(super) jobs: Vec<u32>,
    users: Vec<u32>,
    partitions: Vec<String>,
    /// `-w`: the weights instead of jobs.
    pub(super) are_weights: bool,
    /// Names of `-u` that are no user's.
    pub(super) unknown_users: Vec<String>,
}

impl PriorityQuery {
    pub(super) fn read(options: Options<'_>) -> Result<Self, QueryError> {
        let parsed = options.parsed;
        if parsed.has("long") && parsed.has("format") {
            const BOTH: &str =
                "Options -o(--format) and -l(--long) are mutually exclusive. Please remove one and retry.";
            return Err(QueryError::Fatal(BOTH.to_owned()));
        }
        // The value of -j is optional, so that getopt leaves it among the operands: `sprio -j 5`.
        let operand = parsed.operands.first().map(String::as_str);
        if let Some(word) = operand.filter(|_| !parsed.has("jobs")) {
            return Err(QueryError::UnexpectedOperand(word.to_owned()));
        }
        let jobs = parsed.last("jobs").map(|value| value.or(operand).unwrap_or_default()).unwrap_or_default();
        let id = |word: &String| word.parse().map_err(|_| QueryError::Value(format!("Invalid job id: {word}")));
        check_order(sort_keys(options))?;
        let mut unknown_users = Vec::new();
        Ok(Self {
            jobs: words(jobs).iter().map(id).collect::<Result<_, _>>()?,
            users: options.users("", &mut unknown_users),
            partitions: options.words("partition", ""),
            are_weights: parsed.has("weights"),
            unknown_users,
        })
    }

    pub(super) fn question(&self) -> ListPriorities {
        // No job: only the weights are needed.
        let jobs = if self.are_weights { vec![0] } else { self.jobs.clone() };
        ListPriorities { jobs, users: self.users.clone() }
    }

    pub(super) fn takes(&self, job: &PriorityInfo) -> bool {
        self.partitions.is_empty() || self.partitions.contains(&job.partition)
    }

    /// Without `-o`, factors with a weight are shown.
    pub(super) fn listing(&self, options: Options<'_>, weights: &PriorityWeights) -> Listing<Priority> {
        let parsed = options.parsed;
        let variable = if parsed.has("long") { "" } else { "SPRIO_FORMAT" };
        let format = match options.text("format", variable) {
            Some(format) => PRIORITIES.letters(format),
            None => PRIORITIES.built_in(&built_in(options, weights)),
        };
        Listing {
            format,
            order: order(sort_keys(options), PRIORITIES.fields),
            titles: if parsed.has("noheader") { Titles::None } else { Titles::Headers },
            dated: false,
        }
    }
}

fn sort_keys(options: Options<'_>) -> &str {
    options.text("sort", "").unwrap_or("i")
}

fn check_order(keys: &str) -> Result<(), QueryError> {
    let is_known = |letter: char| PRIORITIES.fields.iter().any(|field| field.letter == Some(letter));
    let unknown = keys.chars().find(|letter| !matches!(letter, ',' | '+' | '-') && !is_known(*letter));
    unknown.map_or(Ok(()), |letter| Err(QueryError::Value(format!("Invalid sort specification: {letter}"))))
}

fn built_in(options: Options<'_>, weights: &PriorityWeights) -> String {
    let [long, norm] = ["long", "norm"].map(|option| options.parsed.has(option));
    let mut format = "%.15i %9r".to_owned();
    if long || options.parsed.has("user") {
        format += " %.8u";
    }
    if long {
        format += " %.8o";
    }
    let is_shown = |weight: u32| weight != 0 || long;
    let factors = [
        ('a', weights.age),
        ('b', weights.association),
        ('f', weights.fair_share),
        ('j', weights.job_size),
        ('p', weights.partition),
        ('q', weights.qos),
    ];
    let letters = factors.into_iter().filter(|(_, weight)| is_shown(*weight)).map(|(letter, _)| letter);
    // The name of the QOS stands before its factor.
    let letters = letters.flat_map(|letter| (long && letter == 'q').then_some('n').into_iter().chain([letter]));
    let has_tres = is_shown(u32::from(!weights.tres.is_empty()));
    if norm {
        format += " %10y";
        letters.for_each(|letter| format += &format!(" %10{letter}"));
        return format + if has_tres { " %20t" } else { "" };
    }
    format += " %.10Y %.10S";
    letters.for_each(|letter| {
        format += &format!(" %.10{}", if letter == 'n' { letter } else { letter.to_ascii_uppercase() })
    });
    format + if long { " %.11N" } else { "" } + if has_tres { " %.20T" } else { "" }
}
