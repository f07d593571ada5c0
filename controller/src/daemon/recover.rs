//! `--recover`: the cluster continues with this controller alone, after a majority was lost for good.
//!
//! May wait: it runs in place of the daemon.

use anyhow::{Result, bail};
use muster_raft_store::{OlderJobs, Recovered, survivor};

use super::output::print_line;
use super::plan::Plan;
use super::store::{own_store, running_controllers, sole_voter};

const MAY_BE_LOST: &str = "\
With --recover the cluster continues with this controller alone, in a new generation. Do that only if a majority of the
controllers is lost for good.
  What may be lost: everything that the lost controllers acknowledged and this one never received.
  Which controller to use: run --recover on each host that still has a store. Use the store whose log ends in the highest term. If there
  are several, use the one that ends at the highest entry.
  Before: make sure that none of the other controllers runs. Two of them would continue as the old cluster.
  Afterwards: empty the state directories of the others, and remove their /var/lib/muster/controller.state. They are
  admitted again as new controllers.
  Ids that may have been assigned since then are skipped. Nodes obey only the new generation.
To do it, add --accept-loss";

/// Prints what the store contains and what may be lost. Changes nothing.
pub(super) fn explain(plan: &Plan) -> Result<()> {
    plan.user.become_it()?;
    let found = survivor(&own_store(plan)?)?;
    print_line(&describe(plan, &found))?;
    for address in running_controllers(plan) {
        print_line(&format!(
            "A controller runs at {address}. If it belongs to this cluster, check first whether the majority is really lost."
        ))?;
    }
    bail!(MAY_BE_LOST)
}

pub(super) fn recover(older_jobs: OlderJobs, plan: &Plan) -> Result<()> {
    if let Some(address) = running_controllers(plan).first() {
        bail!("a controller runs at {address}: stop all of them first, or they would continue as the old cluster");
    }
    plan.user.become_it()?;
    let store = own_store(plan)?;
    print_line(&describe(plan, &survivor(&store)?))?;
    let recovered = muster_raft_store::recover(&store, &sole_voter(plan), older_jobs)?;
    print_line(&format!(
        "The cluster continues with this controller alone, in generation {}. What others acknowledged after that entry is lost.\n\
         Next: start this controller, empty the state directories of the others ({}), remove their \
         /var/lib/muster/controller.state, and start them.\n\
         Then \"muster snapshot adopted\" lists the jobs that began after that entry, and those that are held",
        recovered.identity.generation,
        plan.controllers.join(", ")
    ))?;
    Ok(())
}

fn describe(plan: &Plan, found: &Recovered) -> String {
    let members: Vec<String> = found.members.iter().map(u64::to_string).collect();
    let mut text = format!(
        "{}: replica {} ({}) of cluster {}, generation {}; the members were {}\nits log ends in term {} at entry {}",
        plan.state_dir.display(),
        found.identity.replica,
        found.identity.name,
        hex::encode(found.identity.cluster_id),
        found.identity.generation,
        members.join(", "),
        found.last_term,
        found.last_index
    );
    if !found.voter {
        text.push_str("\nit had NO VOTE, so it may lack entries that were acknowledged. Is there another store?");
    }
    text
}
