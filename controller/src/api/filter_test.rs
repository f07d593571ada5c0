//! `muster filter test`: runs a script that is not in force, in a worker of its own. No job is submitted.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_dialect::conf::extensions::{ExtensionFile, JOB_SUBMIT};
use muster_dialect::errno;
use muster_proto::durable::{ConfigFile, SubmitJob};
use muster_proto::wire::{Submit, TestFilter};
use tokio::time::Instant;

use super::call::{ApiResult, Call, done};
use crate::filters::{Chain, Subject};
use crate::request::Refusal;
use crate::services::script::{Worker, one_line};

/// After this no further job is tried, so that the answer comes before the command asks again.
const TEST_TIME_MAX: Duration = Duration::from_secs(10);
/// After this no further job is tried either.
const REPORT_BYTES_MAX: usize = 512 * 1024;

impl Call<'_> {
    /// The script runs as SlurmUser and reads the jobs of others, so this needs the rights of a reconfiguration.
    pub(super) async fn test_filter(&self, request: TestFilter) -> ApiResult {
        self.caller.require_admin()?;
        self.require_admin_host()?;
        self.require_current_leader().await?;
        let ConfigFile { path, text } = request.script.unwrap_or_default();
        let (file, config) = (
            ExtensionFile { extension: &JOB_SUBMIT, path, text },
            self.member.config().ok_or_else(Refusal::any_controller)?,
        );
        let worker = Worker::start(&*self.controller.settings.programs, &file, &config.conf).await;
        let worker = worker.map_err(|why| Refusal::with(errno::SLURM_ERROR, why))?;
        let jobs = match request.job {
            Some(job) => vec![self.example(job).await?],
            None => self.member.filter_memory.submissions(request.last as usize),
        };
        let (controller, member) = (self.controller.clone(), self.member.clone());
        let chain = Chain { controller, member, config, plugins: vec!["lua".to_owned()], candidate: Some(file) };
        let mut slot = Some((chain.edition(), worker));
        let (mut report, mut counts, began) = (String::new(), BTreeMap::<_, u32>::new(), Instant::now());
        for (uid, job) in &jobs {
            let subject = Subject::of_job(*uid, job);
            let title = one_line(format!("{} of {}", subject.parts[0].spec.name, subject.owner.user_name));
            if began.elapsed() > TEST_TIME_MAX || report.len() > REPORT_BYTES_MAX {
                *counts.entry("not tried").or_default() += 1;
                continue;
            }
            let (word, lines) = chain.judge(subject, &mut slot).await.report();
            report += &format!("{title}: {word}\n");
            report.extend(lines.into_iter().map(|line| format!("  {}\n", one_line(line))));
            *counts.entry(word).or_default() += 1;
        }
        let sums: String = counts.iter().map(|(word, count)| format!(", {word}: {count}")).collect();
        Ok(done(format!("{report}jobs: {}{sums}\n", jobs.len()), counts.get("failed").copied().unwrap_or(0), 0))
    }

    /// As if its owner had sent it.
    async fn example(
        &self,
        Submit { spec, script, environment, components, .. }: Submit,
    ) -> Result<(u32, SubmitJob), Refusal> {
        let user = self.user_of(&spec.clone().unwrap_or_default()).await?;
        let job = SubmitJob { spec, script, environment, components, filtered: None };
        Ok((user.uid, self.complete(job, &user).await?))
    }
}
