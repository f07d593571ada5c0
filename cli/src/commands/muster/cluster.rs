//! `muster cluster`: the list of the site's other clusters, in `clusters.conf`. See docs/operating/several-clusters.md.

use futures::future::join_all;
use muster_channel::tls::authorities_in;
use muster_dialect::conf::ControlHost;
use muster_dialect::conf::clusters::{self, ListedCluster, PORT_DEFAULT, host_and_port};
use muster_proto::wire::{ConfigText, CreateWebToken, ShowConfig, reply, request};

use super::cluster_definitions::{compare, diff, sync};
use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::table::aligned;
use super::{REPORTER, print, told, with_site};
use crate::connect::{Reach, Refusal, Site, block_on, list_in, list_path, os_error, try_cluster, unexpected};
use crate::request::new_config::{apply_version, in_force, is_copy, parse_version, texts};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("cluster list", |it| with_site(|site, _| list(site, it.json()).unwrap_or_else(|why| told(&why))))
        .about("", "list the clusters of the site, and whether each answers")
        .exit_codes("1 if one does not answer")
        .options(&[JSON]),
    Subcommand::new("cluster add", |it| with_site(|site, reach| add(site, reach, it).map_or_else(|why| told(&why), |()| 0)))
        .about("NAME HOST", "add another cluster to the list for -M, or renew its entry")
        .options(&[
            valued("authority", "FILE", "a copy of that cluster's ca_cert.pem, if its commands use TLS"),
            valued("web", "URL", "the address of its web UI (default: the one that it names itself)"),
        ])
        .details(
            "\
HOST is one of its controllers, with :PORT unless that is 6817. The cluster has to answer, and to accept the credentials of this
host. It then names its other controllers itself. Run this in each cluster that is to reach the other.",
        ),
    Subcommand::new("cluster diff", |_| with_site(|site, reach| diff(site, reach).unwrap_or_else(|why| told(&why))))
        .about("", "list the QOS, licenses and rights that differ in the other clusters")
        .exit_codes("1 if something differs, or a cluster does not answer"),
    Subcommand::new("cluster sync", |it| with_site(|site, reach| sync(site, reach, it).unwrap_or_else(|why| told(&why))))
        .about("NAME", "copy this cluster's QOS and licenses to another cluster")
        .exit_codes("1 if that cluster keeps settings that differ")
        .options(&[flag("overwrite", "also replace the settings and rights that differ there")])
        .details("It deletes no record, and copies no association and no share of a license."),
    Subcommand::new("cluster remove", |it| {
        with_site(|site, reach| remove(site, reach, it.operand()).map_or_else(|why| told(&why), |()| 0))
    })
    .about("NAME", "remove another cluster from the list. Nothing changes in that cluster"),
];

fn list(site: &Site, as_json: bool) -> Result<u8, String> {
    let all = site.all_clusters(REPORTER)?;
    let answers = block_on(join_all(all.iter().map(|site| try_cluster(site, REPORTER))));
    let mut rows = vec![["CLUSTER", "STATE", "CONTROLLERS"].map(str::to_owned).to_vec()];
    let mut objects = Vec::new();
    for (site, answer) in all.iter().zip(&answers) {
        let controllers: Vec<String> = site.controllers().into_iter().map(|(_, address)| address).collect();
        let problem = answer.as_ref().err().map(|why| why.clone().unwrap_or_else(|| "does not answer".to_owned()));
        rows.push(vec![
            site.name().to_owned(),
            problem.clone().unwrap_or_else(|| "answers".to_owned()),
            controllers.join(","),
        ]);
        objects.push(serde_json::json!({
            "name": site.name(), "own": !site.is_other(), "controllers": controllers,
            "answers": problem.is_none(), "problem": problem.unwrap_or_default(),
        }));
    }
    let text = if as_json { format!("{:#}\n", serde_json::json!({ "clusters": objects })) } else { aligned(&rows) };
    Ok(print(&text).max(u8::from(answers.iter().any(Result::is_err))))
}

fn add(site: &Site, reach: &Reach, arguments: &Arguments<'_>) -> Result<(), String> {
    let mut entry = first_entry(site, arguments)?;
    let name = entry.name.clone();
    let version = block_on(version_of(&site.of_listed(&entry)))?;
    let its = parse_version(&version)
        .readable()
        .cloned()
        .ok_or(format!("this version cannot read the configuration of {name}"))?;
    entry.controllers = its.slurmctld_hosts.clone();
    entry.port = its.slurmctld_ports.0;
    let other = block_on(try_cluster(&site.of_listed(&entry), REPORTER)).map_err(|why| {
        let why = why.unwrap_or_else(|| "no answer".to_owned());
        format!("{name} names its controllers {}, and this host cannot use them: {why}", entry.controllers_text())
    })?;
    entry.web = arguments.value("web").map_or_else(|| block_on(web_page(&other)), str::to_owned);
    store(reach, &name, Some(&entry))?;
    if !its.other_clusters().iter().any(|it| it.name == site.name()) {
        REPORTER.info(&format!("{name} does not list {0} yet: run \"muster cluster add {0} HOST\" there", site.name()));
    }
    // The cluster is added, so a comparison that fails is no error of this command.
    if compare(reach, &other).is_ok_and(|found| !found.is_empty()) {
        REPORTER.info(&format!(
            "{name} has other QOS, licenses or rights: \"muster cluster diff\" lists them, and \"muster cluster sync {name}\" \
             copies those of this cluster"
        ));
    }
    Ok(())
}

/// The cluster with the one controller that the command names.
fn first_entry(site: &Site, arguments: &Arguments<'_>) -> Result<ListedCluster, String> {
    let name = arguments.operands[0].to_ascii_lowercase();
    if !clusters::is_valid_name(&name) || name == site.name() {
        return Err(format!("\"{name}\" cannot be the name of another cluster"));
    }
    let (host, port) =
        host_and_port(arguments.operands[1]).ok_or(format!("{} is not HOST or HOST:PORT", arguments.operands[1]))?;
    let authorities = arguments.value("authority").map(read_authorities).transpose()?.unwrap_or_default();
    let controllers = vec![ControlHost { name: host.to_owned(), addr: host.to_owned() }];
    Ok(ListedCluster { name, controllers, port: port.unwrap_or(PORT_DEFAULT), authorities, web: String::new() })
}

fn read_authorities(path: &str) -> Result<Vec<String>, String> {
    let pem = muster_channel::read_configuration(path).map_err(|why| format!("{path}: {}", os_error(&why)))?;
    let found = authorities_in(&pem);
    if found.is_empty() { Err(format!("{path} has no certificate in PEM")) } else { Ok(found) }
}

/// The answer shows that the cluster has this name, has a majority, and accepts the credentials of this host.
async fn version_of(other: &Site) -> Result<ConfigText, String> {
    let reach = other.reach(REPORTER).map_err(|error| error.to_string())?;
    let refusal = match reach.client.call_promptly(request::Body::ShowConfig(ShowConfig {})).await {
        Ok(reply::Body::Config(version)) => return Ok(version),
        answer => Refusal::of(&answer.err().unwrap_or_else(unexpected), "its configuration"),
    };
    let advice =
        "check its name and its port, that it has this site's munge key, and that --authority is given if it uses TLS";
    let why = refusal.before.into_iter().chain([refusal.text]).collect::<Vec<_>>().join("\n");
    Err(format!("{why}\ncluster {} was not added: {advice}", other.name()))
}

/// The address in the link that `muster web` would print there. Empty if it has no web page.
async fn web_page(other: &Reach) -> String {
    let login = CreateWebToken { for_login: true, ..CreateWebToken::default() };
    match other.client.call_promptly(request::Body::CreateWebToken(login)).await {
        Ok(reply::Body::Done(done)) => done.message.split_once("#login=").map_or("", |(url, _)| url).to_owned(),
        _ => String::new(),
    }
}

fn remove(site: &Site, reach: &Reach, name: &str) -> Result<(), String> {
    let name = name.to_ascii_lowercase();
    let listed = [site.listed_in_force(REPORTER)?, site.listed_on_host()?].concat();
    if !listed.iter().any(|it| it.name == name) {
        return Err(format!("{name} is not in the list of other clusters"));
    }
    store(reach, &name, None)
}

/// Puts the changed list in force. This host's file gets it too, so that the next `scontrol reconfigure` keeps it.
fn store(reach: &Reach, name: &str, entry: Option<&ListedCluster>) -> Result<(), String> {
    let text_of = |refusal: Refusal| refusal.before.into_iter().chain([refusal.text]).collect::<Vec<_>>().join("\n");
    let base = block_on(in_force(reach)).map_err(text_of)?;
    let mut files = texts(&base);
    let list = clusters::replace(list_in(&files).unwrap_or_default(), name, entry)?;
    // The file here may have changes that are not in force yet.
    let own_path = list_path(&[(Site::path(), String::new())]);
    let own = muster_channel::read_optional_configuration(&own_path)
        .map_err(|why| format!("{own_path}: {}", os_error(&why)))?;
    if let Some(text) = &own {
        muster_dialect::conf::check_file_text(&own_path, text).map_err(|why| format!("{own_path}: {why}"))?;
    }
    let own = own.map_or_else(|| Ok(list.clone()), |text| clusters::replace(&text, name, entry))?;
    let path = list_path(&files);
    files.retain(|(known, _)| *known != path);
    files.push((path, list));
    let why = format!("muster cluster {} {name}", if entry.is_some() { "add" } else { "remove" });
    block_on(apply_version(reach, REPORTER, &base, files.into_iter().collect(), why)).map_err(text_of)?;
    if !is_copy(&Site::path()) {
        let written = muster_channel::replace_file(own_path.as_ref(), &own, 0o644, None);
        written.map_err(|why| format!("the list is in force, but this host's file still lacks the change: {why}"))?;
    }
    Ok(())
}
