//! Puts a new configuration version in force, for the whole cluster at once.

use muster_dialect::conf::extensions::is_only_filter;
use muster_dialect::conf::{Diagnostic, Origin, PastVersion, Severity, Statements, directory_of};
use muster_dialect::errno;
use muster_proto::durable::{ApplyConfig, ConfigFiles, ConfigRow, command};
use muster_proto::wire::Reconfigure;

use super::call::{ApiResult, Call, done};
use super::new_devices::await_new_devices;
use super::start_trial::check_start;
use crate::config;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Refusal, Visibility};
use crate::services::add_one;
use crate::views::removed_nodes_warning;

impl Call<'_> {
    /// Puts the files of the request in force. The leader's own files play no part.
    pub(super) async fn reconfigure(&self, mut request: Reconfigure) -> ApiResult {
        if !self.caller.admin {
            let name = self.caller_name().await;
            let accounting = self.member.local.read(|cluster| cluster.accounting.clone());
            // Only an operator or administrator expects to be allowed.
            let why = match Visibility::sees_all(self.caller, &name, &accounting) {
                true => "only root and SlurmUser may change the configuration, whatever the AdminLevel of a user is",
                false => "",
            };
            return Err(Refusal::with(errno::ESLURM_USER_ID_MISSING, why));
        }
        self.require_admin_host()?;
        self.require_current_leader().await?;
        let files = request.files.take().filter(|files| !files.files.is_empty());
        let files = files.ok_or_else(|| refused("the request has no files".to_owned()))?;
        let notes = check(&files, self.controller)?;
        if !request.force
            && let (Some(new), Some(known)) = (config::parse(&files).config, self.member.config())
        {
            self.check_controller_lines(&new, &known.conf).await.map_err(refused)?;
            check_start(self.controller, &files, &new, &known.conf).await.map_err(refused)?;
        }
        check_users(&files, self.controller, self.member).await?;
        let base_version = self.check_base(&files, &request).await?;
        let may_drop = request.force || (request.source.is_empty() && !request.is_of_restart);
        let notes = notes + &super::extensions::check(self.controller, &files, may_drop).await?;
        let keeps_changes = request.is_of_restart;
        let is_of_person = !request.is_of_restart && !is_only_filter(&request.source);
        let (why, source) = (request.why, request.source);
        let apply = ApplyConfig { files: Some(files), base_version, why, source, keeps_changes };
        let body = command::Body::ApplyConfig(apply);
        let answer = self.propose(body).await?;
        add_one(&self.member.filter_workers.reloads);
        let mut message = if answer.message.is_empty() { notes.trim_start().to_owned() } else { answer.message };
        let late_nodes = if is_of_person { await_new_devices(self.member).await } else { None };
        for warning in [self.member.local.read(removed_nodes_warning), late_nodes].into_iter().flatten() {
            message = format!("{}\n{warning}", message.trim_end()).trim_start().to_owned();
        }
        Ok(done(message, answer.count, answer.version))
    }

    /// Refuses the files of a host if they would undo a version. Returns the version that must still be in force when
    /// they are applied, so that none slips in between.
    async fn check_base(&self, files: &ConfigFiles, request: &Reconfigure) -> Result<u64, Refusal> {
        // A controller that sends its changed files has compared them with their base version.
        let is_compared = request.is_of_restart || is_only_filter(&request.source);
        if request.force || request.source.is_empty() || is_compared {
            return Ok(request.base_version);
        }
        self.read_index().await?;
        let rows: Vec<ConfigRow> = self.member.local.read(|cluster| cluster.configs.iter().cloned().collect());
        let Some(newest) = rows.last().filter(|row| row.files.as_ref() != Some(files)) else {
            return Ok(rows.last().map_or(0, |row| row.version));
        };
        // A tool may write a script and slurm.conf together, and the script may have come in force by itself since.
        let mut since_base = rows.iter().filter(|row| row.version > request.base_version);
        let has_base = request.base_version != 0 && since_base.any(|row| !is_only_filter(&row.source));
        let base_version = if has_base { request.base_version } else { newest.version };
        let mut same_files = request.same_files.clone();
        same_files.push(format!("{}:{}", self.caller.host, request.source));
        let files = files.texts();
        // Reading all versions of a large site takes a while.
        // May wait: it only computes, on a thread of the blocking pool.
        let undone = tokio::task::spawn_blocking(move || undone(&files, &rows, &same_files)).await;
        let undone = undone.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?;
        if undone.is_empty() {
            return Ok(base_version);
        }
        let why = format!("stale base: {} lacks changes that are in force\n{}", request.source, undone.join("\n"));
        Err(Refusal::with(errno::ESLURM_TRANSITION_STATE_NO_UPDATE, why))
    }
}

/// For each version that `files` would undo: a line about it, and the lines of its change.
fn undone(files: &[(String, String)], rows: &[ConfigRow], same_files: &[String]) -> Vec<String> {
    let past = |row: &ConfigRow| PastVersion {
        number: row.version,
        statements: Statements::of(&row.files.as_ref().map(ConfigFiles::texts).unwrap_or_default()),
        origin: match &row.source[..] {
            "" => Origin::Cluster,
            // It shows nothing about the other files of its host.
            source if is_only_filter(source) => Origin::Cluster,
            source if same_files.contains(&format!("{}:{source}", row.host)) => Origin::SameFiles,
            _ => Origin::OtherFiles,
        },
    };
    let history: Vec<PastVersion> = rows.iter().map(past).collect();
    let mut lines = Vec::new();
    for (version, change) in Statements::of(files).undone(&history) {
        let Some(row) = rows.iter().find(|row| row.version == version) else { continue };
        if is_own_filter(row, same_files) {
            continue;
        }
        let why = if row.why.is_empty() { String::new() } else { format!(": {}", row.why) };
        lines.push(format!("version {version} by {} on {}{why}", row.by_user, row.host));
        lines.extend(change.iter().map(|line| format!("  {line}")));
    }
    lines
}

/// Whether the version only has the script that lay beside one of `same_files`. An edit of that script may undo it.
fn is_own_filter(row: &ConfigRow, same_files: &[String]) -> bool {
    let place = format!("{}:{}", row.host, directory_of(&row.source));
    is_only_filter(&row.source) && same_files.iter().any(|files| directory_of(files) == place)
}

/// Refuses files with errors, and lists all of them. Returns the warnings for the operator, and the notes that the
/// active version does not have.
pub(super) fn check(files: &ConfigFiles, controller: &ControllerContext) -> Result<String, Refusal> {
    let cluster = controller.cluster();
    let in_force = controller.member().and_then(|member| member.config()).map(|it| config::parse(&it.files));
    let mut parsed = config::parse(files).proposed(in_force.as_ref(), muster_lua::check_script);
    if let Some(in_force) = &in_force {
        let is_new = |found: &Diagnostic| in_force.diagnostics.iter().all(|known| known.message != found.message);
        parsed.diagnostics.retain(|found| found.severity != Severity::Note || is_new(found));
    }
    let (errors, notes) = config::diagnostics(&parsed.diagnostics);
    let Some(found) = parsed.config.filter(|_| errors.is_empty()) else {
        return Err(refused(errors));
    };
    if found.cluster_name != cluster {
        return Err(refused(format!("ClusterName is {} and cannot become {}", cluster, found.cluster_name)));
    }
    found.fence.check_complete().map_err(refused)?;
    Ok(notes)
}

/// Refuses users that do not exist: no controller would start with them.
async fn check_users(
    files: &ConfigFiles,
    controller: &ControllerContext,
    member: &ReplicaContext,
) -> Result<(), Refusal> {
    let (Some(found), Some(known)) = (config::parse(files).config, member.config()) else { return Ok(()) };
    let (user, node_user) = (&known.conf.slurm_user, &known.conf.slurmd_user);
    for (key, name, old) in [("SlurmUser", &found.slurm_user, user), ("SlurmdUser", &found.slurmd_user, node_user)] {
        // If the name service does not answer, the users are accepted.
        if name != old && matches!(controller.users.by_name(name).await, Ok(None)) {
            return Err(refused(format!(
                "{key}={name} does not exist on the leader's host: no controller would start again"
            )));
        }
    }
    Ok(())
}

fn refused(why: String) -> Refusal {
    Refusal::with(errno::SLURM_ERROR, why)
}
