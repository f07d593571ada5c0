//! `SetPowerRule` and `DeletePowerRule`: `muster power set` and `muster power delete`.

use muster_dialect::errno;
use muster_proto::durable::power_rule::Selector;
use muster_proto::durable::{DeletePowerRule, Origin, PowerRule};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::inventory::selected_nodes;

/// Rules of `muster power`: one for each rack of a very large site.
const POWER_RULES_MAX: usize = 1_024;
/// The sum of the nodes of all these rules. Each new inventory looks at all of them.
const RULE_NODES_MAX: usize = 1_000_000;
/// Bytes of the name of such a rule.
const RULE_NAME_BYTES_MAX: usize = 64;
/// Bytes of its host list. All rules are listed in one answer.
const SELECTION_BYTES_MAX: usize = 2_048;

impl Cluster {
    /// Also deletes the rules whose period is over.
    pub(crate) fn set_power_rule(&mut self, origin: &Origin, command: &PowerRule) -> CommandResult {
        require_admin(origin)?;
        check_texts(command)?;
        let now_s = self.now_s();
        let mut rule = merged(command, self.power_rules.get(&command.name).unwrap_or(command));
        check_values(&rule, now_s)?;
        if command.selector.is_some() {
            rule.selection = self.checked_selection(command)?;
            check_texts(&rule)?;
        }
        let others = self.power_rules.iter().filter(|it| it.name != rule.name);
        let (over, kept): (Vec<_>, Vec<_>) = others.partition(|it| it.end_s.is_some_and(|end_s| end_s <= now_s));
        let nodes: usize = kept.iter().copied().chain([&rule]).map(|it| self.nodes_of_power_rule(it)).sum();
        if kept.len() >= POWER_RULES_MAX || nodes > RULE_NODES_MAX {
            return Err(invalid(format!("the limit is {POWER_RULES_MAX} rules, with {RULE_NODES_MAX} nodes in all")));
        }
        for name in Vec::from_iter(over.into_iter().map(|it| it.name.clone())) {
            self.power_rules.remove(&name, &mut self.changed);
        }
        self.power_rules.put(rule.name.clone(), rule, &mut self.changed);
        self.follow_power_rules();
        Ok(done())
    }

    pub(crate) fn delete_power_rule(&mut self, origin: &Origin, command: &DeletePowerRule) -> CommandResult {
        require_admin(origin)?;
        self.power_rules.remove(&command.name, &mut self.changed).ok_or_else(|| invalid("there is no such rule"))?;
        self.follow_power_rules();
        Ok(done())
    }

    /// The number of nodes that a rule has now.
    pub fn nodes_of_power_rule(&self, rule: &PowerRule) -> usize {
        selected_nodes(rule, self.borrow_inventory()).len()
    }

    fn checked_selection(&self, rule: &PowerRule) -> Result<String, Refusal> {
        let (inventory, text) = (self.borrow_inventory(), &rule.selection);
        let with_nodes = || (self.nodes_of_power_rule(rule) != 0).then(|| text.clone());
        match Selector::try_from(rule.selector.unwrap_or_default()).map_err(|_| errno::ESLURM_NOT_SUPPORTED)? {
            Selector::Cluster => Ok(String::new()),
            Selector::Nodes => {
                let hosts = inventory.canonical_hosts(text).filter(|hosts| !hosts.is_empty());
                hosts.ok_or_else(|| errno::ESLURM_INVALID_NODE_NAME.into())
            }
            Selector::Partition if inventory.partitions.contains_key(text) => Ok(text.clone()),
            Selector::Partition => Err(errno::ESLURM_INVALID_PARTITION_NAME.into()),
            Selector::Feature => with_nodes().ok_or_else(|| invalid("no node has this feature")),
            Selector::Rack => with_nodes().ok_or_else(|| invalid("no block or switch of this name has nodes")),
        }
    }

    fn follow_power_rules(&mut self) {
        self.forget_inventory();
        self.inventory().nodes.iter().for_each(|node| self.check_heat(node.index));
        self.events.push(Event::ScheduleAgain);
    }
}

fn merged(new: &PowerRule, old: &PowerRule) -> PowerRule {
    PowerRule {
        name: new.name.clone(),
        selector: new.selector.or(old.selector),
        selection: old.selection.clone(),
        budget_watts: new.budget_watts.or(old.budget_watts),
        start_s: new.start_s.or(old.start_s),
        end_s: new.end_s.or(old.end_s),
        idle_watts: new.idle_watts.or(old.idle_watts),
        cpu_watts: new.cpu_watts.or(old.cpu_watts),
        gpu_watts: new.gpu_watts.or(old.gpu_watts),
        max_inlet_celsius: new.max_inlet_celsius.or(old.max_inlet_celsius),
        cooling: new.cooling.or(old.cooling),
    }
}

fn check_texts(rule: &PowerRule) -> Result<(), Refusal> {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    if !(1..=RULE_NAME_BYTES_MAX).contains(&rule.name.len()) || !rule.name.chars().all(is_plain) {
        return Err(invalid(format!("a name has 1 to {RULE_NAME_BYTES_MAX} letters, digits, '-', '_' or '.'")));
    }
    if rule.selection.len() > SELECTION_BYTES_MAX {
        return Err(invalid(format!("the nodes must be named in {SELECTION_BYTES_MAX} bytes: use a feature")));
    }
    Ok(())
}

fn check_values(rule: &PowerRule, now_s: u32) -> Result<(), Refusal> {
    let of_nodes = [rule.idle_watts, rule.cpu_watts, rule.gpu_watts, rule.max_inlet_celsius, rule.cooling];
    let has_node_values = of_nodes.iter().any(Option::is_some);
    Err(invalid(match () {
        () if !has_node_values && rule.budget_watts.is_none() => "a rule needs a budget, or a value for its nodes",
        () if has_node_values && rule.start_s.or(rule.end_s).is_some() => {
            "a rule with a period can only have a budget: give it a name of its own"
        }
        () if rule.end_s.is_some_and(|end_s| end_s <= now_s.max(rule.start_s())) => {
            "the end must be in the future, and after the start"
        }
        () => return Ok(()),
    }))
}

fn invalid(why: impl Into<String>) -> Refusal {
    Refusal::new(errno::ESLURM_NOT_SUPPORTED, why)
}
