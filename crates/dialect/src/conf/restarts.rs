//! The settings that a daemon reads only when it starts, apart from [`LOCAL_KEYS`](super::LOCAL_KEYS).

use super::{Config, NodeConf};
use crate::hostlist;

/// Words of `SlurmctldParameters`.
const OF_CONTROLLERS: [&str; 5] =
    ["muster_replica_port", "muster_rest_port", "muster_rest_socket", "muster_rest_cert", "muster_rest_key"];
/// Words of `SlurmdParameters`, and of a node's `Parameters`.
const SOCKET_WORDS: [&str; 2] = ["l3cache_as_socket", "numa_node_as_socket"];

/// A sentence for each setting that differs in `new`. It names the daemons that have to start again.
#[must_use]
pub fn needed_restarts(old: &Config, new: &Config) -> Vec<String> {
    let mut lines = Vec::new();
    for name in OF_CONTROLLERS {
        let word = super::parameters::find("SlurmctldParameters", name).expect("the word has a row");
        if old.word(word) != new.word(word) {
            lines.push(format!("{name} needs a restart of the controllers"));
        }
    }
    if old.accepts_both() != new.accepts_both() {
        lines.push("AuthAltTypes needs a restart of all daemons".to_owned());
    }
    let pairs = || new.nodes.iter().filter_map(|node| Some((old.node(&node.name)?, node)));
    let mut of_nodes = |key: &str, differs: &dyn Fn(&NodeConf, &NodeConf) -> bool| {
        let names = Vec::from_iter(pairs().filter(|(was, is)| differs(was, is)).map(|(_, node)| &node.name));
        if !names.is_empty() {
            lines.push(format!("{key} needs a restart of muster-noded on {}", hostlist::fold(&names)));
        }
    };
    of_nodes("NodeAddr", &|was, is| was.addr != is.addr);
    of_nodes("Port", &|was, is| was.port != is.port);
    of_nodes("TmpFS", &|_, _| old.tmp_fs != new.tmp_fs);
    for word in SOCKET_WORDS {
        of_nodes(word, &|was, is| has_word(old, was, word) != has_word(new, is, word));
    }
    lines
}

fn has_word(config: &Config, node: &NodeConf, word: &str) -> bool {
    let mut of_node = node.parameters.iter().flat_map(|list| list.split(','));
    config.slurmd_parameters.contains_key(word) || of_node.any(|own| own.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::{Stored, parse};

    fn after(lines: &str) -> Vec<String> {
        let config = |lines: &str| {
            let text = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n[1-2]\n{lines}\n");
            parse(&Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf").config.unwrap()
        };
        needed_restarts(&config("NodeName=n3"), &config(lines))
    }

    #[test]
    fn a_setting_is_named_with_the_daemons_that_it_concerns() {
        assert_eq!(after("NodeName=n3 Port=7000"), ["Port needs a restart of muster-noded on n3"]);
        assert_eq!(after("TmpFS=/scratch"), ["TmpFS needs a restart of muster-noded on n[1-2]"]);
        assert_eq!(
            after("SlurmctldParameters=muster_rest_port=7000"),
            ["muster_rest_port needs a restart of the controllers"]
        );
    }

    #[test]
    fn new_nodes_devices_and_web_tokens_need_none() {
        assert_eq!(after("GresTypes=gpu\nAuthAltTypes=auth/jwt\nNodeName=n[3-4] Gres=gpu:1"), [""; 0]);
    }
}
