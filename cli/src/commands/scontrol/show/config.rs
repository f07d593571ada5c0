//! `scontrol show config`: every key with its effective value, of the version in force.

use muster_dialect::conf::{self, Severity, show};
use muster_fields::json;
use muster_proto::wire::{ConfigText, KeyValue, ShowConfig, reply, request};

use super::super::{Control, ask};
use crate::connect::{Reach, Site, block_on, user_id};
use crate::listing::Notation;
use crate::request::version;

pub(super) fn run(control: &Control) -> u8 {
    let site = match control.site() {
        Ok(site) => site,
        Err(code) => return code,
    };
    let reach = match site.reach(control.reporter) {
        Ok(reach) => reach,
        Err(error) => return error.report(control.reporter),
    };
    match block_on(read(control, &site, &reach)) {
        Ok(InForce { config, runtime, told }) => {
            let line = |line: &str| match line.split_once("= ").and_then(|(key, _)| Some((key, changed(key, &told)?))) {
                Some((key, value)) => format!("{key}= {value}\n"),
                None => line.to_owned(),
            };
            control.print(&show::page(&config, &runtime).split_inclusive('\n').map(line).collect::<String>())
        }
        Err(why) => control.fail(&format!("slurm_load_ctl_conf error: {why}")),
    }
}

/// With `--json` or `--yaml`.
pub(in super::super) fn as_data(control: &Control, site: &Site, reach: &Reach, notation: Notation) -> u8 {
    match block_on(read(control, site, reach)) {
        Ok(InForce { config, runtime, told }) => {
            let value = |(key, own): (String, String)| {
                let known = told.iter().find(|it| it.key == key && key == "BOOT_TIME").map(|it| it.value.as_str());
                let value = known.or(changed(&key, &told)).map_or(own, str::to_owned);
                (key, value)
            };
            let rows: Vec<_> = show::show(&config, &runtime).into_iter().map(value).collect();
            notation.print(reach, |out| json::configuration(out, &config, &rows))
        }
        Err(why) => control.fail(&format!("slurm_load_ctl_conf error: {why}")),
    }
}

struct InForce {
    config: conf::Config,
    runtime: show::Runtime,
    /// The rows as the controller has them.
    told: Vec<KeyValue>,
}

async fn read(control: &Control, site: &Site, reach: &Reach) -> Result<InForce, String> {
    let text = match ask(reach, request::Body::ShowConfig(ShowConfig {})).await {
        Ok(reply::Body::Config(text)) => text,
        Ok(_) => return Err("Unexpected message received".to_owned()),
        Err(refusal) => return Err(refusal.text),
    };
    let ConfigText { files, now_ms, keys, .. } = text;
    let files: Vec<_> = files.unwrap_or_default().files.into_iter().map(|file| (file.path, file.text)).collect();
    let path = files.first().map_or("", |(path, _)| path).to_owned();
    let parsed = conf::parse(&conf::Stored(&files), &path);
    let errors = parsed.diagnostics.iter().filter(|found| found.severity == Severity::Error);
    let errors = errors.map(ToString::to_string).collect::<Vec<_>>().join("\n");
    let config = parsed.config.ok_or(errors)?;
    // Values that only the running controller knows are part of its answer.
    let told =
        |name: &str| keys.iter().find(|pair| pair.key == name).map(|pair| pair.value.clone()).unwrap_or_default();
    let runtime = show::Runtime {
        now: control.form.date(now_ms, "Unknown"),
        boot_time: control.form.date(told("BOOT_TIME").parse().unwrap_or(0), "Unknown"),
        conf_path: path,
        version: version::NUMBER.to_owned(),
        hash: hash(site, &files),
        next_job_id: told("NEXT_JOB_ID").parse().unwrap_or(0),
        slurm_user_uid: user_id(&config.slurm_user).ok(),
        slurmd_user_uid: user_id(&config.slurmd_user).ok(),
        controllers: crate::connect::ping_controllers(site, reach)
            .await
            .into_iter()
            .map(|it| (it.name, it.is_up))
            .collect(),
    };
    Ok(InForce { config, runtime, told: keys })
}

/// The controller knows what `scontrol` has changed.
fn changed<'t>(key: &str, told: &'t [KeyValue]) -> Option<&'t str> {
    let key = key.trim_end();
    let may_change = matches!(key, "SlurmctldDebug" | "DebugFlags") || conf::POWER_EXCLUSIONS.contains(&key);
    told.iter().find(|it| may_change && it.key == key).map(|it| it.value.as_str())
}

/// Whether this host's files are those in force.
fn hash(site: &Site, files: &[(String, String)]) -> String {
    let texts =
        |files: &[(String, String)]| Vec::from_iter(conf::public_files(files).into_iter().map(|(_, text)| text));
    let same = texts(&site.files) == texts(files);
    if same { "Match" } else { "Different Ours and the cluster's configuration differ" }.to_owned()
}
