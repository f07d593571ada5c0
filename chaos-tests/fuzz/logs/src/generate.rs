//! Makes the log of a seed. It is applied while it grows, because each command depends on the state before it.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use muster_model::cluster::Outcome;
use muster_proto::durable::{Batch, Command};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::facts::Facts;
use crate::grammar::{Expansion, Grammar};
use crate::replica::{Effect, Replica};
use crate::schema;

/// A longer log reaches less than two logs with different configurations do.
const ENTRIES_MAX: usize = 500;
/// A random configuration can be invalid. If this many in a row are, the grammar is wrong.
const FOUNDINGS_MAX: usize = 100;
const START_MS: u64 = 1_800_000_000_000;

/// A log, and what this checkout has made of each entry.
#[derive(Default)]
pub(crate) struct Log {
    pub(crate) entries: Vec<Batch>,
    pub(crate) outcomes: Vec<Outcome>,
    pub(crate) effects: Vec<Effect>,
}

struct Generator {
    grammar: Grammar,
    level: u32,
    random: StdRng,
    constants: BTreeMap<String, String>,
    now_ms: u64,
    replica: Replica,
    log: Log,
}

/// Returns a log with the commands and fields that exist at this feature level.
pub(crate) fn generate(grammar: &Grammar, level: u32, seed: u64) -> Result<Log> {
    let mut generator = Generator::with_cluster(grammar, level, seed)?;
    generator.play(Some("nodes_start"))?;
    generator.play(Some("first_accounts"))?;
    while generator.log.entries.len() < ENTRIES_MAX {
        generator.pass_time();
        generator.play(Some("event"))?;
        generator.play(Some("duty"))?;
        generator.play(None)?;
    }
    Ok(generator.log)
}

impl Generator {
    fn with_cluster(grammar: &Grammar, level: u32, seed: u64) -> Result<Self> {
        let mut seeds = StdRng::seed_from_u64(seed);
        let mut refusals = Vec::new();
        loop {
            let mut generator = Self {
                grammar: grammar.with_random_chances(&mut seeds),
                level,
                random: StdRng::from_rng(&mut seeds),
                constants: BTreeMap::new(),
                now_ms: START_MS,
                replica: Replica::default(),
                log: Log::default(),
            };
            generator.play(Some("founding"))?;
            if generator.replica.cluster.is_founded() {
                return Ok(generator);
            }
            refusals.push(generator.log.outcomes.into_iter().next());
            ensure!(refusals.len() < FOUNDINGS_MAX, "no configuration is accepted: {:?}", &refusals[..3]);
        }
    }

    fn pass_time(&mut self) {
        self.now_ms += match self.random.random_range(0..400) {
            0 => 20 * 86_400_000,
            1 => 86_400_000,
            2..6 => 3_600_000,
            6..50 => 70_000,
            _ => 1_500,
        };
    }

    /// Appends the commands of a rule. Without a rule, a node answers one of the leader's orders.
    fn play(&mut self, rule: Option<&str>) -> Result<()> {
        let mut facts = Facts::of_any_job(&self.replica, self.now_ms, self.level, &mut self.random);
        let Some(rule) = rule.or_else(|| facts.take_order(&mut self.random)) else { return Ok(()) };
        let fact = |name: &str, random: &mut StdRng| facts.get(name, random);
        let mut expansion = Expansion { random: &mut self.random, constants: &mut self.constants, fact: &fact };
        let Some(text) = self.grammar.expand(rule, &mut expansion) else { return Ok(()) };
        for command in schema::parse_commands(&text, self.level)? {
            if command.body.is_some() && command.level_of_fields() <= self.level {
                self.append(command);
            }
        }
        Ok(())
    }

    fn append(&mut self, command: Command) {
        let cluster = &self.replica.cluster;
        let batch = Batch {
            stamp_ms: self.now_ms,
            feature_level: cluster.meta().feature_level,
            generation: cluster.meta().generation,
            time_corrections: cluster.time_corrections(),
            commands: vec![command],
        };
        let (outcome, effect) = self.replica.apply(&batch);
        self.log.entries.push(batch);
        self.log.outcomes.push(outcome);
        self.log.effects.push(effect);
    }
}
