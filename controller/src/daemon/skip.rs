//! `--skip-entry INDEX`: skips a log entry that crashes every controller that applies it.
//!
//! May wait: it runs in place of the daemon.

use anyhow::{Result, bail};
use muster_raft_store::{SkippableEntry, skip_entry, skippable};

use super::output::print_line;
use super::plan::Plan;
use super::store::{own_store, running_controllers};

const HOW: &str = "\
To continue without it: stop all controllers. On the host of each one run --skip-entry INDEX --accept-loss, with the same INDEX.
Then start them all. Controllers that did not skip the same entries refuse each other.
  What is lost: only the commands of this entry. They were never acknowledged, unless a controller applied the entry before it
  crashed.
  Before: check whether a newer version can apply the entry. Then nothing has to be skipped.";

/// Prints what would be skipped, or skips it.
pub(super) fn run(index: u64, accept_loss: bool, plan: &Plan) -> Result<()> {
    if accept_loss && let Some(address) = running_controllers(plan).first() {
        bail!("a controller runs at {address}: stop all of them first");
    }
    plan.user.become_it()?;
    let store = own_store(plan)?;
    if !accept_loss {
        print_line(&describe(index, &skippable(&store, index)?))?;
        bail!(HOW);
    }
    let entry = skip_entry(&store, index)?;
    print_line(&describe(index, &entry))?;
    print_line(&format!(
        "The entry is skipped on this controller ({}). Do the same on all others before you start any.",
        plan.name
    ))?;
    Ok(())
}

fn describe(index: u64, entry: &SkippableEntry) -> String {
    let mut text = match &entry.what {
        Some(what) => what.clone(),
        None => format!(
            "entry {index} is not in this log, which ends at {}; the other controllers have it",
            entry.last_index
        ),
    };
    if entry.skipped {
        text.push_str("\nit was already skipped here");
    }
    match entry.ended_at {
        0 => {}
        at if at == index => text.push_str("\nthis controller crashed while it applied this entry"),
        at => text.push_str(&format!("\nNOTE: this controller crashed while it applied entry {at}, not {index}")),
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_notes_if_another_entry_crashed_the_controller() {
        let entry = |ended_at| SkippableEntry { what: None, last_index: 9, ended_at, skipped: false };
        assert!(describe(12, &entry(12)).ends_with("crashed while it applied this entry"));
        assert!(describe(12, &entry(7)).ends_with("crashed while it applied entry 7, not 12"));
        assert_eq!(
            describe(12, &entry(0)),
            "entry 12 is not in this log, which ends at 9; the other controllers have it"
        );
    }
}
