//! `muster init`: founds the cluster, once. A cluster that exists is left alone.

use std::time::{Duration, Instant};

use muster_channel::tls::NO_CERTIFICATES_ADVICE;
use muster_channel::{CallError, ClientOptions, Home};
use muster_dialect::errno;
use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_proto::wire::{InitCluster, ListReplicas, Ping, Pong, reply, request};

use super::command_line::{Arguments, Subcommand, flag, valued};
use super::joining::founder;
use super::{REPORTER, adopt, print, told, with_configuration};
use crate::connect::{Client, ONE_TRY, Reach, Refusal, Site, block_on, host_name, wants_own_authority};
use crate::request::new_config::read_proposal;

/// How long a founded cluster may take until a leader serves.
const LEADER_WITHIN: Duration = Duration::from_secs(30);
/// How long the founding controller may take to answer: it may still be starting.
const FOUND_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("init", |it| with_configuration(|site| run(site, it)))
    .about("", "create the cluster that slurm.conf describes, and print how other hosts join")
    .options(&[
        valued("name", "NAME", "this host's name in SlurmctldHost, if it differs from the host name"),
        flag("prepare", "without the unit: only create the CA. Then start muster-controller, and run muster init again"),
        adopt::FORCE,
    ])
    .details(
        "\
It makes the checks of muster adopt. Where muster-controller.service is installed, it then creates the cluster's certificate
authority (CA) and starts the unit. No cluster is created without TLS, unless slurm.conf has TLSType=tls/none.",
    )];

fn run(site: &Site, arguments: &Arguments<'_>) -> u8 {
    let (name, only_prepare) = (arguments.value("name").unwrap_or_default(), arguments.has("prepare"));
    let files = ConfigFiles {
        files: site.files.iter().map(|(path, text)| ConfigFile { path: path.clone(), text: text.clone() }).collect(),
    };
    let parsed = read_proposal(files.root());
    let errors = parsed.errors();
    let is_founded = || site.reach(REPORTER).is_ok_and(|reach| block_on(founded(site, &reach)).is_some());
    if !errors.is_empty() && !is_founded() {
        return told(&format!("no cluster was created, because the files have errors:\n{}", errors.join("\n")));
    }
    let accepted = match adopt::check_for_init(files.root(), &parsed, arguments.has("force")) {
        Ok(accepted) => accepted,
        Err(_) if is_founded() => Vec::new(),
        Err(why) => return told(&format!("no cluster was created, because {why}")),
    };
    if only_prepare {
        if !accepted.is_empty() {
            adopt::remember(files.root(), &accepted);
        }
        return match founder::prepare(site, &files, name) {
            Ok(true) => print("this host is prepared: start or restart muster-controller, and run \"muster init\"\n"),
            Ok(false) => print("unchanged: this host or its cluster is not new\n"),
            Err(why) => told(&why),
        };
    }
    if let Err(why) = founder::start(site, &files, name) {
        return told(&why);
    }
    // Only now, because it needs the authority.
    match site.reach(REPORTER) {
        Ok(reach) => found_and_invite(site, &reach, files, name),
        Err(error) => error.report(REPORTER),
    }
}

fn found_and_invite(site: &Site, reach: &Reach, files: ConfigFiles, name: &str) -> u8 {
    if let Some(pong) = block_on(founded(site, reach)) {
        return exists(site, &pong);
    }
    match block_on(found(site, reach, files, name)) {
        Founding::Reported(0) if founder::invites(site) => founder::invite(site).map_or_else(|why| told(&why), |()| 0),
        Founding::Reported(code) => code,
        Founding::Exists(pong) => exists(site, &pong),
    }
}

fn exists(site: &Site, pong: &Pong) -> u8 {
    let (name, id) = (&site.config.cluster_name, hex::encode(&pong.cluster_id));
    let hint =
        if founder::invites(site) { "\"muster token create\" prints a line with which other hosts join\n" } else { "" };
    print(&format!("cluster {name} already exists ({id})\n{hint}"))
}

enum Founding {
    /// The result was printed, and has this exit code.
    Reported(u8),
    /// Another `muster init` was quicker.
    Exists(Box<Pong>),
}

async fn found(site: &Site, reach: &Reach, files: ConfigFiles, own_name: &str) -> Founding {
    let name = &site.config.cluster_name;
    let Some((controller, address)) = first_controller(site, own_name) else {
        return Founding::Reported(told(&format!("no SlurmctldHost line names {own_name}")));
    };
    let id = reach.platform.random.id();
    let init = InitCluster { files: Some(files), cluster_id: id.to_vec().into() };
    let only = only(site, reach, &address);
    if let Err(error) = only.call(request::Body::InitCluster(init)).await {
        let refusal = Refusal::of(&error, "whether the cluster was created");
        if refusal.error == errno::ESLURM_ALREADY_DONE
            && let Some(pong) = founded(site, reach).await
        {
            return Founding::Exists(Box::new(pong));
        }
        let mut text = format!("{controller} ({address}): {}", refusal.text);
        if !matches!(error, CallError::Refused(_)) && wants_own_authority(site) {
            text += &advice_without_answer(site);
        }
        return Founding::Reported(refusal.report(REPORTER, &text));
    }
    if !leads(&only).await {
        REPORTER.error(&format!(
            "cluster {name} was created, but has no leader after {} s: see \"muster status\"",
            LEADER_WITHIN.as_secs()
        ));
        return Founding::Reported(1);
    }
    Founding::Reported(print(&format!("cluster {name} was created ({}); {controller} serves\n", hex::encode(&id))))
}

/// The next step if the controller cannot be reached, and the site leaves its certificates to this command.
fn advice_without_answer(site: &Site) -> String {
    if Home::of_host().has_authority_of(&site.config.cluster_name) {
        return "\nStart muster-controller. If it has run since before this host had its CA, restart it".to_owned();
    }
    format!("\nIf the cluster exists, start its controllers. A new one needs TLS. {NO_CERTIFICATES_ADVICE}")
}

/// Any controller that belongs to a cluster already.
async fn founded(site: &Site, reach: &Reach) -> Option<Pong> {
    for (_, address) in site.controllers() {
        if let Ok(reply::Body::Pong(pong)) = reach.client.call_one(&address, request::Body::Ping(Ping {})).await
            && !pong.cluster_id.is_empty()
        {
            return Some(pong);
        }
    }
    None
}

/// The controller with this name. Without a name: that of this host, else the first.
fn first_controller(site: &Site, name: &str) -> Option<(String, String)> {
    let here = site.config.controller_of_host(&host_name()).map(|line| &line.name[..]);
    let wanted = Some(name).filter(|name| !name.is_empty()).or(here);
    site.controllers().into_iter().find(|(name, _)| wanted.is_none_or(|wanted| wanted == name))
}

/// A client for a single controller: a repeated request must not found a second cluster at another one.
fn only(site: &Site, reach: &Reach, address: &str) -> Client {
    let options = ClientOptions {
        cluster: site.config.cluster_name.clone(),
        controllers: vec![address.to_owned()],
        host: host_name(),
        program: REPORTER.program.to_owned(),
        one_try: ONE_TRY,
        give_up: FOUND_WITHIN,
    };
    Client::new(&reach.platform, reach.credentials.clone(), options).with_names(site.names())
}

/// Waits until a linearizable read is answered: a leader serves then.
async fn leads(client: &Client) -> bool {
    let started = Instant::now();
    while started.elapsed() < LEADER_WITHIN {
        if client.call(request::Body::ListReplicas(ListReplicas {})).await.is_ok() {
            return true;
        }
        tokio::time::sleep(PAUSE).await;
    }
    false
}
