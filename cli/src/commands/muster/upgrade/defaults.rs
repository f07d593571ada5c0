//! What the changed defaults of this release stop at a site.
//!
//! It asks the controllers only what 0.6.0 answers, so it repeats the new rules for the answers.

use std::collections::{BTreeMap, BTreeSet};

use muster_channel::Home;
use muster_dialect::conf::extensions::{BURST_BUFFER, CLI_FILTER, PLUGSTACK};
use muster_dialect::conf::{AccountingStorage, Config};
use muster_dialect::hostlist;
use muster_dialect::mpi::MpiType;
use muster_fields::accounts::Directory;
use muster_proto::durable::{NodeRow, power};
use muster_proto::wire::{ListAccounting, ListJobs, NodeInfo, Ping, ReplicaList, reply, request};

use super::same_defaults;
use crate::connect::{Reach, Refusal, unexpected};
use crate::request::new_config::{in_force, parse_version};

/// The feature level of this release.
const LEVEL: u32 = 15;
/// A sentence names so many users, and counts the others.
const USERS_NAMED_MAX: usize = 100;

/// A sentence for each default that concerns the site.
#[derive(Debug, Default)]
pub(super) struct ChangedDefaults {
    pub(super) effects: Vec<String>,
    /// With one of these, no user could submit a job after the upgrade.
    pub(super) obstacles: Vec<String>,
}

impl ChangedDefaults {
    pub(super) async fn of_cluster(reach: &Reach, replicas: &ReplicaList) -> Result<Self, Refusal> {
        let mut changed = Self::default();
        if replicas.feature_level >= LEVEL {
            return Ok(changed);
        }
        let version = parse_version(&in_force(reach).await?);
        let Some(config) = version.readable() else { return Ok(changed) };
        // Only root gets the controllers' scripts, so for other users they only seem to be missing.
        if nix::unistd::geteuid().is_root() {
            changed.add_missing_scripts(config);
        }
        changed.add_settings(config, Home::of_host().has_token_key_of(&config.cluster_name));
        let pong = reach.client.call(request::Body::Ping(Ping {})).await;
        let freezes = matches!(pong, Ok(reply::Body::Pong(pong)) if pong.leases.is_some_and(|terms| terms.freezes));
        changed.effects.extend(same_defaults::changes(config, replicas, freezes));
        changed.add_nodes(config, freezes, &reach.client.nodes().await?.nodes);
        if config.accounting_storage == AccountingStorage::Slurmdbd && !config.accounting_enforce.associations {
            changed.effects.extend(foreign_accounts(reach).await?);
        }
        Ok(changed)
    }

    fn add_missing_scripts(&mut self, config: &Config) {
        if let Some(why) = config.missing_submit_filter() {
            self.obstacles.push(format!("all jobs would be refused. {why}"));
        }
        if config.lacks(&CLI_FILTER) && config.cli_filter_path().is_none() {
            self.effects.push(format!("Hosts without {} will submit no job: the cluster lacks it", CLI_FILTER.name));
        }
        if config.lacks(&BURST_BUFFER) {
            self.effects.push(format!("Jobs with a burst buffer will be refused: {} is missing", BURST_BUFFER.name));
        }
    }

    fn add_settings(&mut self, config: &Config, has_token_key: bool) {
        let has_plugins = config.extension(&PLUGSTACK).is_some() || !config.uses(&PLUGSTACK);
        let rows = [
            (
                has_plugins && config.scripts.prolog_flags.contain,
                "A required SPANK plugin that fails in the extern step will stop its job",
            ),
            (!config.scripts.epilog.is_empty(), "Every failed Epilog will drain its node, however many fail"),
            (config.scripts.task_epilog.is_some(), "A TaskEpilog that hangs will hold its step until the time limit"),
            (
                !config.licenses.is_empty(),
                "A job will keep its licenses while it is COMPLETING, on a lost node until there is proof",
            ),
            (
                MpiType::parse(&config.mpi_default).is_none(),
                "Steps of several tasks will fail without --mpi, because Muster lacks the type of MpiDefault",
            ),
            (
                has_token_key && !config.has_auth_jwt(),
                "Tokens of users will end a day after they were made. Make longer ones again as root, or set \
                 AuthAltTypes=auth/jwt",
            ),
            (
                config.fence.devices.iter().any(|device| !device.parameters.is_empty()),
                "Users will no longer read the Parameters of fence.conf. Change the secrets among them afterwards",
            ),
        ];
        for (concerns_site, sentence) in rows {
            if concerns_site {
                self.effects.push(sentence.to_owned());
            }
        }
    }

    /// `freezes`: the nodes have cgroups, by a setting or by the defaults with which the cluster was founded.
    fn add_nodes(&mut self, config: &Config, freezes: bool, nodes: &[NodeInfo]) {
        let mut name_nodes = |sentence: &str, is_concerned: &dyn Fn(&NodeInfo, &NodeRow) -> bool| {
            let rows = nodes.iter().filter_map(|info| info.row.as_ref().filter(|row| is_concerned(info, row)));
            let names: Vec<&str> = rows.map(|row| row.name.as_str()).collect();
            if !names.is_empty() {
                self.effects.push(format!("{sentence}: {}", hostlist::fold_sorted(&names)));
            }
        };
        if !config.fence.names_proof && !freezes {
            name_nodes(
                "As long as they use no cgroups, these nodes will keep no lease, so the jobs of a dead one wait for \
                 \"muster node confirm-dead\". ProofOfDeath=witness keeps the leases",
                &|_, row| row.lease_ms != 0 && config.fence.levels(&row.name).is_empty(),
            );
        }
        if config.power.is_on() {
            name_nodes(
                "These nodes have never registered, so power saving will leave them alone. \"scontrol power up\" starts one",
                &|info, row| !info.is_in_slurm && is_unjoined(row),
            );
        }
        name_nodes(
            "Steps of several tasks will fail on these nodes, which cannot load the library of MpiDefault",
            &|info, _| info.troubles.iter().any(|trouble| trouble.subject == "MpiDefault"),
        );
        if config.setting("PrivateData").is_none() && nodes.iter().any(|info| info.is_in_slurm) {
            self.effects.push("The next import will stop unless PrivateData is stated, also if it is none".to_owned());
        }
    }
}

fn is_unjoined(row: &NodeRow) -> bool {
    let is_on = row.power.as_ref().is_none_or(|power| power.state() == power::State::On && power.resumed_ms == 0);
    is_on && !row.external && row.registered_ms == 0 && row.boot_id.is_empty()
}

/// The users whose jobs in the queue name an account that they lack.
async fn foreign_accounts(reach: &Reach) -> Result<Vec<String>, Refusal> {
    let directory = match reach.client.call(request::Body::ListAccounting(ListAccounting::default())).await {
        Ok(reply::Body::Accounting(list)) => Directory::new(list),
        other => return Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the accounts")),
    };
    let packed = reach.client.packed_jobs(ListJobs::default(), &reach.cluster).await?;
    let mut users_by_account: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut failure = None;
    for job in packed.jobs(&mut failure) {
        let (policy, name) = (&job.spec.policy, &job.spec.identity.user_name);
        let Some(user) = directory.users.get(name) else { continue };
        let is_own = |account: &str| {
            let mut partitions = policy.partitions.split(',').chain([""]);
            partitions.any(|partition| directory.association(account, name, partition).is_some())
        };
        if !policy.account.is_empty() && !is_own(&policy.account) && is_own(&user.default_account) {
            users_by_account.entry(policy.account.clone()).or_default().insert(name.clone());
        }
    }
    if let Some(failure) = failure {
        return Err(failure.into());
    }
    let sentence = |(account, users): (String, BTreeSet<String>)| {
        let users = listed(&Vec::from_iter(users));
        format!(
            "These users lack the account {account}, so their default accounts will pay for new jobs that name it: {users}"
        )
    };
    Ok(users_by_account.into_iter().map(sentence).collect())
}

fn listed(users: &[String]) -> String {
    match users.split_at_checked(USERS_NAMED_MAX) {
        Some((named, others)) if !others.is_empty() => format!("{} and {} more", named.join(","), others.len()),
        _ => users.join(","),
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};
    use muster_proto::wire::Trouble;

    use super::*;

    fn config(lines: &str) -> Config {
        let text = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n[1-6]\n{lines}\n");
        parse(&Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf").config.unwrap()
    }

    fn node(name: &str, registered_ms: u64, lease_ms: u64) -> NodeInfo {
        let row = NodeRow { name: name.to_owned(), registered_ms, lease_ms, ..NodeRow::default() };
        NodeInfo { row: Some(row), ..NodeInfo::default() }
    }

    fn changed(lines: &str) -> ChangedDefaults {
        let (config, mut changed) = (config(lines), ChangedDefaults::default());
        changed.add_missing_scripts(&config);
        changed.add_settings(&config, false);
        changed.add_nodes(
            &config,
            config.uses_cgroups(),
            &[node("n1", 1, 300_000), node("n2", 1, 0), node("n3", 0, 0)],
        );
        changed
    }

    #[test]
    fn each_default_is_named_only_at_a_site_that_it_concerns() {
        const CGROUPS: &str = "ProctrackType=proctrack/cgroup\n";
        assert_eq!(changed(CGROUPS).effects, [""; 0]);
        for (lines, ending) in [
            ("ProctrackType=proctrack/linuxproc", "keeps the leases: n1"),
            ("SuspendProgram=/s\nResumeProgram=/r", "starts one: n3"),
            ("Epilog=/e", "however many fail"),
            ("PrologFlags=Contain\nPlugStackConfig=/p", "will stop its job"),
            ("TaskEpilog=/t", "until the time limit"),
            ("Licenses=solver", "until there is proof"),
            ("MpiDefault=lam", "the type of MpiDefault"),
            ("BurstBufferType=burst_buffer/lua", "burst_buffer.lua is missing"),
            ("CliFilterPlugins=lua", "the cluster lacks it"),
        ] {
            let found = changed(&format!("{CGROUPS}{lines}"));
            assert!(matches!(&found.effects[..], [one] if one.ends_with(ending)), "{lines}: {found:?}");
            assert_eq!(found.obstacles, [""; 0]);
        }
    }

    #[test]
    fn a_missing_submit_filter_is_an_obstacle() {
        assert!(changed("JobSubmitPlugins=lua").obstacles.concat().starts_with("all jobs would be refused"));
    }

    #[test]
    fn nodes_without_the_library_of_mpi_are_named() {
        let troubles = vec![Trouble { subject: "MpiDefault".to_owned(), ..Trouble::default() }];
        let mut changed = ChangedDefaults::default();
        changed.add_nodes(&config(""), false, &[NodeInfo { troubles, ..node("n1", 1, 0) }, node("n2", 1, 0)]);
        assert!(changed.effects.concat().ends_with("the library of MpiDefault: n1"), "{changed:?}");
    }
}
