//! The command line.

use std::num::NonZeroU16;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use http::Uri;
use lexopt::prelude::*;

const HELP: &str = "Usage: muster-bridge --url URL... --token-file FILE [OPTION]...
Schedules pods as external jobs. It finds Kubernetes by KUBECONFIG, or by the service account of its own pod.

  --url URL              the REST API of a controller. Repeat it for each one
  --token-file FILE      has a token of root or SlurmUser. It is read for each request
  --ca-file FILE         the authority of the controllers' certificates (default: those of the system)
  --user NAME            owns the jobs of a namespace without the annotation user-id (default: they are refused)
  --partition NAME       for pods that name none (default: that of the cluster)
  --scheduler-name NAME  the schedulerName of the pods (default: muster)
  --trust-pods           lets pods choose user-id, group-id and priority
  --interval SECONDS     the pause between two rounds (default: 1)
  --help, --version";

/// The options that `--help` explains.
#[derive(Default)]
pub struct Options {
    /// At least one.
    pub urls: Vec<Uri>,
    pub token_file: PathBuf,
    pub ca_file: Option<PathBuf>,
    pub user: Option<String>,
    pub partition: Option<String>,
    pub scheduler_name: String,
    pub trusts_pods: bool,
    pub interval: Duration,
}

impl Options {
    /// `None`: help or version was printed.
    pub fn parse() -> Result<Option<Self>> {
        let mut options = Self { scheduler_name: "muster".into(), interval: Duration::from_secs(1), ..Self::default() };
        let (mut parser, mut token_file) = (lexopt::Parser::from_env(), None);
        while let Some(argument) = parser.next()? {
            match argument {
                Long("url") => options.urls.push(parser.value()?.parse()?),
                Long("token-file") => token_file = Some(parser.value()?.into()),
                Long("ca-file") => options.ca_file = Some(parser.value()?.into()),
                Long("user") => options.user = Some(parser.value()?.string()?),
                Long("partition") => options.partition = Some(parser.value()?.string()?),
                Long("scheduler-name") => options.scheduler_name = parser.value()?.string()?,
                Long("trust-pods") => options.trusts_pods = true,
                Long("interval") => {
                    options.interval = Duration::from_secs(parser.value()?.parse::<NonZeroU16>()?.get().into());
                }
                Long("help") | Short('h') => return Ok(print(HELP)),
                Long("version") => return Ok(print(concat!("muster-bridge ", env!("CARGO_PKG_VERSION")))),
                _ => return Err(argument.unexpected().into()),
            }
        }
        let is_http = |url: &Uri| matches!(url.scheme_str(), Some("http" | "https"));
        ensure!(!options.urls.is_empty() && options.urls.iter().all(is_http), "--url needs http(s)://HOST:PORT");
        Ok(Some(Self { token_file: token_file.context("--token-file is missing")?, ..options }))
    }
}

fn print(text: &str) -> Option<Options> {
    println!("{text}");
    None
}
