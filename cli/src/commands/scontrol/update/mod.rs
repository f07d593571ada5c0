//! `scontrol update`, `create` and `delete`. The first `Key=Value` word selects the kind of record.

mod dynamic_nodes;
mod job;
mod maintenance;
mod node;
mod partition;
mod power_exclusions;
mod reservation;
mod resize;
mod signed_list;
mod step;

use muster_dialect::job_conditions::is_blank;

use super::Control;

const INVALID_LIMIT: &str = "scontrol: error: Invalid TimeLimit value";

/// One `KEY=VALUE` of an update, with the key in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Pair {
    key: String,
    value: String,
    /// As the user wrote it.
    word: String,
}

impl Pair {
    /// `+`, `-`, or none: the sign of `Key+=Value`.
    fn sign(&self) -> Option<char> {
        self.word.split('=').next()?.chars().next_back().filter(|last| matches!(last, '+' | '-'))
    }

    /// `Key+=30` is the same as `Key=+30`.
    fn signed_value(&self) -> String {
        self.sign().into_iter().chain(self.value.chars()).collect()
    }
}

/// Runs it with the words after `update`.
pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    if words.is_empty() {
        return control.fail("too few arguments for update keyword");
    }
    if names_reservation(words) {
        return reservation::update(control, words);
    }
    let pairs = match pairs(words) {
        Ok(pairs) => pairs,
        Err(word) => return control.fail(&format!("Invalid input: {word}\nRequest aborted")),
    };
    let has = |keys: &[&str]| pairs.iter().any(|pair| keys.contains(&pair.key.as_str()));
    if has(&["name"]) && !has(&["partitionname", "partition"]) || has(&["jobid", "job", "jobname"]) {
        return job::run(control, &pairs);
    }
    if has(&["nodename", "node", "nodes", "nodelist"]) && !has(&["partitionname", "partition"]) {
        return node::run(control, &pairs);
    }
    if has(&["partitionname", "partition", "part"]) {
        return partition::update(control, &pairs);
    }
    if has(&["stepid", "step"]) {
        return step::run(control, &pairs);
    }
    if pairs.iter().any(|pair| power_exclusions::key_of(pair).is_some()) {
        return power_exclusions::run(control, &pairs);
    }
    if has(&["frontendname"]) {
        return control.fail("update FrontendName: not supported by this version");
    }
    control.fail("No valid entity in update command\nInput line must include \"NodeName\", \"PartitionName\", \"Reservation\", \"JobId\", or \"SlurmctldDebug\"")
}

/// `reservation`, `ReservationName` or an abbreviation like `res`, in small letters.
pub(super) fn is_reservation(word: &str) -> bool {
    word.len() >= 3 && ["reservations", "reservationname"].iter().any(|name| name.starts_with(word))
}

/// `reservation=NAME` without a job, whose reservation could be changed in the same way.
fn names_reservation(words: &[String]) -> bool {
    let keys = || words.iter().map(|word| word.split('=').next().unwrap_or(word).to_ascii_lowercase());
    keys().any(|key| is_reservation(&key)) && !keys().any(|key| matches!(key.as_str(), "jobid" | "job"))
}

/// `create partition=NAME …`, `create reservation …`, `create nodename=NAMES …`
pub(super) fn create(control: &Control, words: &[String]) -> u8 {
    if words.is_empty() {
        return control.fail("too few arguments for create keyword");
    }
    if names_reservation(words) {
        return reservation::create(control, words);
    }
    match pairs(words) {
        Ok(pairs) if pairs.iter().any(|pair| pair.key.starts_with("partition")) => partition::create(control, &pairs),
        Ok(pairs) if pairs.iter().any(|pair| pair.key == "nodename") => dynamic_nodes::create(control, words),
        Ok(_) => control.fail("create: only nodes, partitions and reservations are supported by this version"),
        Err(word) => control.fail(&format!("Invalid input: {word}\nRequest aborted")),
    }
}

/// `delete partition=NAME`, `delete reservation=NAME`, `delete nodename=NAMES`
pub(super) fn delete(control: &Control, words: &[String]) -> u8 {
    if words.is_empty() {
        return control.fail("too few arguments for delete keyword");
    }
    match pairs(words) {
        Ok(pairs) if pairs.len() > 1 => control.fail("too many arguments for delete keyword"),
        Ok(pairs) => match pairs.first() {
            Some(pair) if pair.sign().is_some() => unsupported(control, pair),
            Some(pair) if pair.key.starts_with("partition") => partition::delete(control, pair),
            Some(pair) if is_reservation(&pair.key) => reservation::delete(control, &pair.word, &pair.value),
            Some(pair) if matches!(pair.key.as_str(), "node" | "nodename") => dynamic_nodes::delete(control, pair),
            _ => control.fail("delete: only nodes, partitions and reservations are supported by this version"),
        },
        Err(word) => control.fail(&format!("Invalid input: {word}\nRequest aborted")),
    }
}

/// `update job 12 …` means `update jobid=12 …`. All other words have a `=`.
fn pairs(words: &[String]) -> Result<Vec<Pair>, String> {
    let mut pairs = Vec::new();
    let mut words = words.iter().peekable();
    while let Some(word) = words.next() {
        let (key, value) = match word.split_once('=') {
            Some((key, value)) => (key, value.to_owned()),
            None if word.eq_ignore_ascii_case("resetaccruetime") => (word.as_str(), String::new()),
            None => match words.next_if(|next| !next.contains('=')) {
                Some(value) => (word.as_str(), value.clone()),
                None if word.eq_ignore_ascii_case("nice") => (word.as_str(), String::new()),
                None => return Err(word.clone()),
            },
        };
        let key = key.trim_end_matches(['+', '-']).to_ascii_lowercase();
        let pair = Pair { key, value, word: word.clone() };
        if pair.sign().is_some() && is_blank(&pair.value) {
            return Err(pair.word);
        }
        pairs.push(pair);
    }
    Ok(pairs)
}

/// Checks the words that select the records. `keys` are the spellings of one condition. The error is the exit code.
fn check_selector(control: &Control, pairs: &[Pair], keys: &[&str]) -> Result<(), u8> {
    let mut first = None;
    for pair in pairs.iter().filter(|pair| keys.contains(&pair.key.as_str())) {
        if pair.sign().is_some() {
            return Err(unsupported(control, pair));
        }
        let first = first.get_or_insert(pair);
        if first.value != pair.value {
            return Err(control
                .fail(&format!("{} contradicts {}. Give only one of them\nRequest aborted", pair.word, first.word)));
        }
    }
    Ok(())
}

/// Prints an error for a key that cannot be updated.
fn unsupported(control: &Control, pair: &Pair) -> u8 {
    control.fail(&format!("Update of this parameter is not supported: {}\nRequest aborted", pair.word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entity_and_its_id_may_be_two_words() {
        let words = ["job", "12", "TimeLimit=5"].map(str::to_owned);
        let pairs = pairs(&words).expect("valid");
        assert_eq!((pairs[0].key.as_str(), pairs[0].value.as_str()), ("job", "12"));
        assert_eq!((pairs[1].key.as_str(), pairs[1].value.as_str()), ("timelimit", "5"));
        assert_eq!(super::pairs(&["nosuch".to_owned()]), Err("nosuch".to_owned()));
    }
}
