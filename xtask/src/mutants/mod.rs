//! `cargo xtask mutants`: adds known bugs on purpose, one at a time. The seed or test
//! that each one names must catch it.
//!
//! ```text
//! scratch tree of HEAD ─► all edits of chaos-tests/mutants ─► one build ─► for each: off (must pass), on (must be caught)
//! ```
//!
//! A mutant is disabled until MUSTER_MUTANT contains its name, so one build is enough for all of them. The product's
//! own tree never contains a mutant.

mod catch;
mod edit;
mod mutant;
mod tree;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Instant;

use anyhow::{Result, bail};

use catch::{Heard, hear};
use mutant::Mutant;
use tree::Tree;

/// The result for one mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Caught,
    /// The catcher found nothing.
    Escaped,
    /// The catcher reported another error than expected.
    CaughtByChance,
    /// The catcher did not end.
    Hung,
    /// The catcher fails without the mutant, or tests nothing. So it proves nothing.
    FalseAlarm,
    /// The code that the mutant changes is different now.
    Outdated,
}

impl fmt::Display for Verdict {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Verdict::Caught => "caught",
            Verdict::Escaped => "ESCAPED",
            Verdict::CaughtByChance => "CAUGHT BY CHANCE",
            Verdict::Hung => "HUNG",
            Verdict::FalseAlarm => "FALSE ALARM",
            Verdict::Outdated => "OUTDATED",
        })
    }
}

/// Runs the mutants whose names begin with one of `wanted`, or all. `list`: only lists them.
pub(crate) fn run(wanted: &[String], list: bool) -> Result<()> {
    let root = crate::verify::root();
    let all = mutant::read_all(&root.join("chaos-tests/mutants"))?;
    let chosen = |mutant: &&Mutant| wanted.is_empty() || wanted.iter().any(|start| mutant.name.starts_with(start));
    let mutants: Vec<&Mutant> = all.iter().filter(chosen).collect();
    if let Some(unknown) = wanted.iter().find(|start| !all.iter().any(|mutant| mutant.name.starts_with(*start))) {
        bail!("no mutant {unknown}");
    }
    if list {
        mutants.iter().for_each(|mutant| {
            println!("{}: {}\n    {}; {}", mutant.name, mutant.how, mutant.breaks, mutant.caught_by)
        });
        return Ok(());
    }
    let began = Instant::now();
    let tree = Tree::prepare(&root, &all, &mutants)?;
    println!("built in {} s", began.elapsed().as_secs());
    let (mut verdicts, mut calm) = (Vec::new(), BTreeMap::new());
    for mutant in &mutants {
        let began = Instant::now();
        let verdict = judge(&tree, mutant, &mut calm)?;
        println!("{verdict} {} by {}, {} s", mutant.name, mutant.caught_by, began.elapsed().as_secs());
        verdicts.push(verdict);
    }
    sum_up(&mutants, &verdicts, &tree)
}

/// Prints the table. Fails if a mutant was not caught.
fn sum_up(mutants: &[&Mutant], verdicts: &[Verdict], tree: &Tree) -> Result<()> {
    println!("\n| mutant | guarantee | caught by | verdict |\n|---|---|---|---|");
    for (mutant, verdict) in mutants.iter().zip(verdicts) {
        println!("| {} | {} | {} | {verdict} |", mutant.name, mutant.breaks, mutant.caught_by);
    }
    let missed = verdicts.iter().filter(|verdict| **verdict != Verdict::Caught).count();
    println!(
        "\n{} of {} caught; what each catcher said: {}",
        verdicts.len() - missed,
        verdicts.len(),
        tree.notes()?.display()
    );
    if missed == 0 { Ok(()) } else { bail!("{missed} not caught") }
}

/// `calm`: the catchers that already ran without a mutant, and whether they succeeded.
fn judge(tree: &Tree, mutant: &Mutant, calm: &mut BTreeMap<String, bool>) -> Result<Verdict> {
    if tree.outdated.contains(&mutant.name) {
        return Ok(Verdict::Outdated);
    }
    let catcher = mutant.caught_by.to_string();
    if !calm.contains_key(&catcher) {
        let heard = hear(tree, mutant, false)?;
        calm.insert(catcher.clone(), heard.is_some_and(|heard| heard.content && heard.tried));
    }
    if !calm[&catcher] {
        return Ok(Verdict::FalseAlarm);
    }
    Ok(match hear(tree, mutant, true)? {
        None => Verdict::Hung,
        Some(Heard { content: true, .. }) => Verdict::Escaped,
        Some(heard) if heard.said.contains(&mutant.says) => Verdict::Caught,
        Some(_) => Verdict::CaughtByChance,
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::mutant::Catcher;
    use super::*;
    use crate::verify::{files, root};

    fn all() -> Vec<Mutant> {
        mutant::read_all(&root().join("chaos-tests/mutants")).unwrap()
    }

    /// Does not build: `cargo xtask mutants` finds out whether the result compiles.
    #[test]
    fn every_mutant_applies() {
        let planted = edit::plant(&all(), |file| Ok(std::fs::read_to_string(root().join(file))?));
        assert!(planted.outdated.is_empty(), "{:#?}", planted.outdated);
        assert!(planted.files.len() >= 20, "{}", planted.files.len());
    }

    #[test]
    fn every_catcher_exists() {
        let code = |folder: &Path| {
            let read = |path| std::fs::read_to_string(path).unwrap();
            files(folder, "rs").unwrap().into_iter().map(read).collect::<String>()
        };
        let stories = code(&root().join("chaos-tests/src"));
        for mutant in all() {
            let exists = match &mutant.caught_by {
                Catcher::Seed(words) => {
                    let story = words.iter().skip_while(|word| *word != "--story").nth(1);
                    story.is_none_or(|story| stories.contains(&format!("{story:?}")))
                }
                Catcher::Test { package, name, .. } => {
                    code(&root().join(tree::folder_of(package))).contains(&format!("fn {name}("))
                }
            };
            assert!(exists, "{}: {} does not exist", mutant.name, mutant.caught_by);
        }
    }
}
