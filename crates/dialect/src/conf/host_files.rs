//! What a host takes from its own files, although the version in force decides everything else.

use super::config::Config;
use super::source::{Stored, directory_of, file_name};
use super::{Parsed, parse};

/// Keys that say how a host reaches its cluster, and where its daemons keep their files. If the host's own slurm.conf sets
/// one, that value counts on this host. A daemon reads them when it starts.
pub const LOCAL_KEYS: [&str; 11] = [
    "AuthInfo",
    "AuthType",
    "SlurmctldLogFile",
    "SlurmctldPidFile",
    "SlurmctldPort",
    "SlurmdLogFile",
    "SlurmdPidFile",
    "SlurmdSpoolDir",
    "StateSaveLocation",
    "TLSParameters",
    "TLSType",
];

/// The configuration of a host: the files of `version`, with the parts of its `own` files that are local.
pub fn on_host(version: &[(String, String)], own: &Parsed) -> Parsed {
    let root = version.first().map_or("", |(path, _)| path);
    let is_local = |(path, text): &&(String, String)| is_local_file(file_name(path), text, version);
    let moved = |(path, text): &(String, String)| (format!("{}{}", directory_of(root), file_name(path)), text.clone());
    let local = own.files.iter().filter(is_local).map(moved);
    // The first file of a path counts. The host's other files come last, for the includes of a local one.
    let includes =
        own.files.iter().filter(|(path, _)| super::extensions::optional_files().all(|name| name != file_name(path)));
    let files: Vec<_> = local.chain(version.iter().chain(includes).cloned()).collect();
    let mut parsed = parse(&Stored(&files), root);
    if let (Some(config), Some(own)) = (&mut parsed.config, own.readable()) {
        keep_local(config, own);
    }
    parsed
}

/// The names of the host's `own` files that it uses instead of those of `version`.
pub fn local_files(version: &[(String, String)], own: &Parsed) -> Vec<String> {
    let named = own.files.iter().map(|(path, text)| (file_name(path), text));
    named.filter(|(name, text)| is_local_file(name, text, version)).map(|(name, _)| name.to_owned()).collect()
}

/// Many sites have these files only on their nodes. A gres.conf or helpers.conf without `NodeName` describes its host.
fn is_local_file(name: &str, text: &str, version: &[(String, String)]) -> bool {
    let is_absent = !version.iter().any(|(path, _)| file_name(path) == name);
    let names_nodes = |line: &str| line.split('#').next().is_some_and(|it| it.to_lowercase().contains("nodename"));
    match name {
        "cgroup.conf" | "job_container.conf" | "mpi.conf" | "namespace.yaml" | "oci.conf" => is_absent,
        "gres.conf" | "helpers.conf" => is_absent || !text.lines().any(names_nodes),
        "plugstack.conf" => true,
        _ => false,
    }
}

fn keep_local(config: &mut Config, own: &Config) {
    for key in LOCAL_KEYS.into_iter().filter(|key| own.setting(key).is_some()) {
        match key {
            "AuthInfo" => config.auth_info.clone_from(&own.auth_info),
            "AuthType" => config.auth_type.clone_from(&own.auth_type),
            "SlurmctldLogFile" => config.slurmctld_log_file.clone_from(&own.slurmctld_log_file),
            "SlurmctldPidFile" => config.slurmctld_pid_file.clone_from(&own.slurmctld_pid_file),
            "SlurmctldPort" => config.slurmctld_ports = own.slurmctld_ports,
            "SlurmdLogFile" => config.slurmd_log_file.clone_from(&own.slurmd_log_file),
            "SlurmdPidFile" => config.slurmd_pid_file.clone_from(&own.slurmd_pid_file),
            "SlurmdSpoolDir" => config.slurmd_spool_dir.clone_from(&own.slurmd_spool_dir),
            "StateSaveLocation" => config.state_save_location.clone_from(&own.state_save_location),
            "TLSParameters" => config.tls_parameters.clone_from(&own.tls_parameters),
            "TLSType" => config.tls_type.clone_from(&own.tls_type),
            other => unreachable!("{other} is in LOCAL_KEYS, and has no arm"),
        }
    }
    // The host may reach a controller at another address. It also learns of controllers that were added.
    config.slurmctld_hosts.retain(|host| !own.slurmctld_hosts.iter().any(|known| known.name == host.name));
    config.slurmctld_hosts.splice(..0, own.slurmctld_hosts.iter().cloned());
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASIS: &str = "ClusterName=c\nGresTypes=gpu\nNodeName=n1 Gres=gpu:1\nPartitionName=p Nodes=ALL\n";

    fn files(directory: &str, lines: &str, sisters: &[(&str, &str)]) -> Vec<(String, String)> {
        let root = format!("{BASIS}{lines}");
        let all = [("slurm.conf", &root[..])].into_iter().chain(sisters.iter().copied());
        all.map(|(name, text)| (format!("{directory}/{name}"), text.to_owned())).collect()
    }

    fn merged(version: &[(String, String)], own: &[(String, String)]) -> Config {
        let parsed = on_host(version, &parse(&Stored(own), &own[0].0));
        parsed.config.unwrap_or_else(|| panic!("{:?}", parsed.diagnostics))
    }

    #[test]
    fn only_local_keys_that_the_host_sets_count_also_if_its_file_has_an_error() {
        let lines = "SlurmctldHost=a\nSlurmctldHost=b\nKillWait=7\nAuthInfo=socket=/v\nTLSType=tls/s2n\n";
        let own = files("/own", "SlurmctldHost=b(10.0.0.2)\nKillWait=9\nAuthInfo=socket=/o\nTLSTyp=tls/s2n\n", &[]);
        let config = merged(&files("/etc", lines, &[]), &own);
        assert_eq!((config.kill_wait_s, &config.auth_info["socket"][..], &config.tls_type[..]), (7, "/o", "tls/s2n"));
        assert_eq!(config.slurmctld_hosts.iter().map(|host| &host.addr[..]).collect::<Vec<_>>(), ["10.0.0.2", "a"]);
    }

    #[test]
    fn every_local_key_is_taken() {
        let value = |key: &str| match key {
            "AuthInfo" => "socket=/o",
            "AuthType" => "auth/none",
            "TLSParameters" => "ca_cert_file=/o",
            "TLSType" => "tls/s2n",
            _ => "7000",
        };
        let version = files("/etc", "SlurmctldHost=a\n", &[]);
        for key in LOCAL_KEYS {
            let own = files("/etc", &format!("SlurmctldHost=a\n{key}={}\n", value(key)), &[]);
            assert_ne!(merged(&version, &own), merged(&version, &version), "{key}");
        }
    }

    #[test]
    fn a_host_keeps_sister_files_that_the_version_lacks_and_a_gres_conf_without_node_names() {
        let with = |directory, sisters: &[(&str, &str)]| files(directory, "SlurmctldHost=a\n", sisters);
        let own = with("/own", &[("cgroup.conf", "ConstrainCores=yes"), ("gres.conf", "Name=gpu Count=3")]);
        let full = with("/etc", &[("cgroup.conf", ""), ("gres.conf", "NodeName=n1 Name=gpu Count=1")]);
        let seen = |config: Config| (config.cgroup.constrain_cores, config.gres[0].count);
        assert_eq!(seen(merged(&with("/etc", &[]), &own)), (true, 3));
        assert_eq!(seen(merged(&full, &own)), (false, 3));
        assert_eq!(seen(merged(&full, &with("/own", &[("gres.conf", "NodeName=n1 Name=gpu Count=3")]))), (false, 1));
    }
}
