//! `scontrol write config [FILE]`: a slurm.conf with what is in force, including the changes of `scontrol update`.

use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::{self, Config, Kind, NodeConf, Value, global_keys};
use muster_dialect::time::TimeLimit;
use muster_proto::wire::{NodeInfo, PartitionInfo, ShowConfig, reply, request};

use super::{Control, ask};
use crate::connect::{Reach, Refusal, block_on, local, now_ms, os_error, unexpected};

/// Without a name, the file is written beside this host's slurm.conf, or to `SLURM_CONF_OUT`.
pub(super) fn run(control: &Control, path: Option<&String>) -> u8 {
    let Ok(site) = control.site() else { return 1 };
    let Ok(reach) = control.reach() else { return 1 };
    let (now, own) = (local(now_ms()), site.files.first().map_or("slurm.conf", |(path, _)| path));
    let text = match block_on(lines(&reach)) {
        Ok(lines) => format!("# The configuration in force at {now}\n{}\n", lines.join("\n")),
        Err(refusal) => return control.fail(&format!("slurm_load_ctl_conf error: {}", refusal.text)),
    };
    let path = path.cloned().or_else(|| std::env::var("SLURM_CONF_OUT").ok()).unwrap_or_else(|| format!("{own}.{now}"));
    match std::fs::write(&path, text) {
        Ok(()) => control.print(&format!("Slurm config saved to {path}\n")),
        Err(error) => control.fail(&format!("Could not create file {path}: {}", os_error(&error))),
    }
}

async fn lines(reach: &Reach) -> Result<Vec<String>, Refusal> {
    let answer = ask(reach, request::Body::ShowConfig(ShowConfig {})).await?;
    let config = config_of(answer).ok_or_else(|| Refusal::of(&unexpected(), ""))?;
    let (nodes, partitions) = (reach.client.nodes().await?.nodes, reach.client.partitions().await?);
    let nodes = nodes.iter().filter_map(|info| Some(node(config.node(&info.row.as_ref()?.name)?, info)));
    Ok(globals(&config).into_iter().chain(nodes).chain(partitions.iter().map(partition)).collect())
}

fn config_of(answer: reply::Body) -> Option<Config> {
    let reply::Body::Config(text) = answer else { return None };
    let files: Vec<_> = text.files?.files.into_iter().map(|file| (file.path, file.text)).collect();
    conf::parse(&conf::Stored(&files), &files.first()?.0).config
}

fn globals(config: &Config) -> Vec<String> {
    let mut lines: Vec<String> =
        config.slurmctld_hosts.iter().map(|host| format!("SlurmctldHost={}({})", host.name, host.addr)).collect();
    for key in global_keys() {
        match (key.kind, config.setting(key.name)) {
            (Kind::Programs, Some(Value::List(paths))) => {
                lines.extend(paths.iter().filter_map(|path| pair(key.name, path)))
            }
            (_, value) => lines.extend(value.and_then(|value| pair(key.name, &value.to_string()))),
        }
    }
    lines
}

fn node(conf: &NodeConf, info: &NodeInfo) -> String {
    let texts = [
        ("NodeName", conf.name.clone()),
        ("NodeHostname", conf.hostname.clone()),
        ("NodeAddr", conf.addr.clone()),
        ("Features", info.features.clone()),
        ("Gres", conf.gres.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
        ("CpuSpecList", conf.cpu_spec_list.clone().unwrap_or_default()),
        (
            "Topology",
            info.row.as_ref().and_then(|row| row.topology.clone()).or(conf.topology.clone()).unwrap_or_default(),
        ),
        ("CpuBind", DefaultBind(info.cpu_bind).in_file()),
        ("Weight", info.weight.to_string()),
    ];
    let counts = [
        ("Port", conf.port.into()),
        ("CPUs", conf.cpus.into()),
        ("Boards", conf.boards.into()),
        ("SocketsPerBoard", (conf.sockets / conf.boards.max(1)).into()),
        ("CoresPerSocket", conf.cores_per_socket.into()),
        ("ThreadsPerCore", conf.threads_per_core.into()),
        ("CoreSpecCount", conf.core_spec_count.into()),
        ("RealMemory", conf.real_memory_mib),
        ("MemSpecLimit", conf.mem_spec_limit_mib),
        ("TmpDisk", conf.tmp_disk_mib),
    ];
    let counts = counts.into_iter().filter(|(_, count)| *count != 0).map(|(key, count)| (key, count.to_string()));
    line(texts.into_iter().chain(counts))
}

fn partition(info: &PartitionInfo) -> String {
    let time = |seconds| TimeLimit::from_field(seconds).to_string();
    let cpu_bind = info.keys.get("CpuBind").and_then(|words| DefaultBind::parse(words)).unwrap_or_default();
    let own = [
        ("PartitionName", info.name.clone()),
        ("Nodes", info.nodes.clone()),
        ("State", info.state.clone()),
        ("Default", if info.is_default { "YES" } else { "" }.to_owned()),
        ("CpuBind", cpu_bind.in_file()),
        ("MaxTime", time(info.max_time_s)),
        ("DefaultTime", info.default_time_s.map(time).unwrap_or_default()),
    ];
    let is_set = |(key, value): &(&String, &String)| {
        *key != "NodeSets" && *key != "CpuBind" && !["ALL", "N/A", "NONE", "(null)"].contains(&value.as_str())
    };
    line(own.into_iter().chain(info.keys.iter().filter(is_set).map(|(key, value)| (key.as_str(), value.clone()))))
}

fn line<'a>(pairs: impl Iterator<Item = (&'a str, String)>) -> String {
    pairs.filter_map(|(key, value)| pair(key, &value)).collect::<Vec<_>>().join(" ")
}

/// `None`: there is no value.
fn pair(key: &str, value: &str) -> Option<String> {
    let quote = if value.contains(char::is_whitespace) { "\"" } else { "" };
    (!value.is_empty()).then(|| format!("{key}={quote}{}{quote}", value.replace('#', "\\#")))
}
