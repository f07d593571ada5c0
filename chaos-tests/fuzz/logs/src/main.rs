//! Finds a change of apply that lacks its feature level. A release and this checkout apply the same random logs at the
//! level of that release, and must store the same rows after each entry. `chaos-tests/fuzz/logs/run` builds and runs it.

mod facts;
mod generate;
mod grammar;
mod release;
mod replica;
#[cfg(test)]
mod restart;
mod sample;
mod schema;
mod tally;

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use muster_model::cluster::Table;

use generate::{Log, generate};
use grammar::Grammar;
use replica::Effect;
use sample::{RecordedLog, Sample};
use tally::Tally;

const USAGE: &str = "usage: random-logs APPLY_LOG LEVEL SEED[+COUNT],... [--answers | --record FILE]";

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let [program, level, seeds, options @ ..] = arguments.as_slice() else { bail!(USAGE) };
    ensure!(matches!(options, [] | ["--answers"] | ["--record", _]), USAGE);
    let level = level.parse().context(USAGE)?;
    let seeds = parse_seeds(seeds).context(USAGE)?;

    let grammar = Grammar::read()?;
    let mut tally = Tally::default();
    let mut sample = Sample::default();
    let mut failed = 0;
    for (done, &seed) in seeds.iter().enumerate() {
        if std::io::stderr().is_terminal() {
            eprint!("{done} of {} logs\r", seeds.len());
        }
        let Ok(log) = std::panic::catch_unwind(|| generate(&grammar, level, seed)) else {
            println!("seed {seed}: this checkout has panicked");
            failed += 1;
            continue;
        };
        let log = log?;
        let released = release::apply(Path::new(program), &log.entries)?;
        if let Some(difference) = first_difference(&log, &released) {
            println!("seed {seed}, {difference}");
            failed += 1;
        }
        for (entry, outcome) in log.entries.iter().zip(&log.outcomes) {
            tally.add(entry, outcome);
        }
        if let ["--record", _] = options {
            let checksums = released.iter().map(Effect::checksum).collect();
            sample.logs.push(RecordedLog { seed, entries: log.entries, checksums });
        }
    }

    if let ["--answers"] = options {
        for ((command, answer), count) in &tally.answers {
            println!("{count:7} {command}: {answer}");
        }
    }
    println!(
        "level {level}: {} logs, {} entries, {} kinds of answers",
        seeds.len(),
        tally.entries(),
        tally.answers.len()
    );
    for command in tally.never_accepted(level) {
        println!("no log has carried out {command}");
    }
    ensure!(failed == 0, "{failed} logs give other rows than in the release");
    if let ["--record", file] = options {
        sample.write(Path::new(file))?;
    }
    Ok(())
}

fn parse_seeds(text: &str) -> Result<Vec<u64>> {
    let mut seeds = Vec::new();
    for range in text.split(',') {
        let (first, count) = range.split_once('+').unwrap_or((range, "1"));
        seeds.extend((first.parse::<u64>()?..).take(count.parse()?));
    }
    Ok(seeds)
}

/// Describes the first entry with different effects. All later ones may differ only because of it.
fn first_difference(log: &Log, released: &[Effect]) -> Option<String> {
    let at = (0..log.entries.len()).find(|&at| released.get(at) != Some(&log.effects[at]))?;
    let entry = &log.entries[at];
    let mut text = format!("entry {}: {}\n  {}", at + 1, schema::command_name(entry), schema::text("Batch", entry));
    if released.len() <= at {
        return Some(text + "\n  the release has panicked");
    }
    let (theirs, ours) = (&released[..=at], &log.effects[..=at]);
    let keys: BTreeSet<_> = theirs[at].rows.iter().chain(&ours[at].rows).map(|row| (row.table, &row.key)).collect();
    for (table, key) in keys {
        let (theirs, ours) = (fields_of(theirs, table, key), fields_of(ours, table, key));
        if theirs == ours {
            continue;
        }
        text += &format!("\n  the row {key:02x?} of {table:?}:");
        for line in fields_only_in(&theirs, &ours) {
            text += &format!("\n  release:  {line}");
        }
        for line in fields_only_in(&ours, &theirs) {
            text += &format!("\n  checkout: {line}");
        }
    }
    Some(text)
}

/// Returns the row as these entries have left it. The last one need not have written it.
fn fields_of(effects: &[Effect], table: Table, key: &[u8]) -> Vec<String> {
    let mut rows = effects.iter().rev().flat_map(|effect| &effect.rows);
    rows.find(|row| row.table == table && row.key == key).map(schema::row_lines).unwrap_or_default()
}

fn fields_only_in(fields: &[String], other: &[String]) -> Vec<String> {
    let mut lines = fields.to_vec();
    for line in other {
        if let Some(at) = lines.iter().position(|own| own == line) {
            lines.remove(at);
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use muster_model::cluster::FEATURE_LEVEL_MAX;

    use super::*;

    #[test]
    fn a_seed_always_gives_the_same_log_and_a_changed_row_is_named() {
        let grammar = Grammar::read().unwrap();
        let log = generate(&grammar, FEATURE_LEVEL_MAX, 1).unwrap();
        let mut again = generate(&grammar, FEATURE_LEVEL_MAX, 1).unwrap().effects;
        assert_eq!(first_difference(&log, &again), None);

        again[0].rows[0].value = None;
        let difference = first_difference(&log, &again).unwrap();
        assert!(difference.starts_with("entry 1: found_cluster"), "{difference}");
        assert!(difference.contains("release:  Meta: deleted"), "{difference}");
    }
}
