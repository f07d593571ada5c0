//! The connection of a command to its cluster: credentials, network and client.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{Bearer, ClientOptions, Credentials, KeyClient, KeyFiles, Munge, NoAuth, NodeCaller, Platform};
use muster_dialect::conf::AccountingStorage;
use muster_dialect::tres::TresName;
use muster_fields::json::Version;
use muster_proto::wire::WebToken;

use super::Reporter;
use super::client::Client;
use super::refusal::{GIVE_UP, GIVE_UP_OTHERS, ONE_TRY};
use super::site::{Site, SiteError};
use super::tls;

/// Everything that is needed to contact controllers and nodes.
#[derive(Clone)]
pub(crate) struct Reach {
    pub platform: Platform,
    pub credentials: Arc<dyn Credentials>,
    pub client: Client,
    pub cluster: String,
    /// This and the following fields are by this host's configuration.
    pub has_accounts: bool,
    pub tracked_tres: Vec<TresName>,
    /// `DataParserParameters`: the version of `--json` and `--yaml` if they name none.
    pub data_parser: Version,
    /// `ScronParameters=explicit_scancel`.
    pub guards_cron_jobs: bool,
    /// Whether there is a `PreemptType`.
    pub has_preemption: bool,
}

impl Reach {
    pub(crate) fn nodes(&self) -> NodeCaller<'_> {
        NodeCaller { platform: &self.platform, credentials: &self.credentials, cluster: &self.cluster }
    }
}

impl Site {
    /// Prepares the connection to this cluster.
    ///
    /// # Errors
    /// The configured authentication does not work on this host.
    pub(crate) fn reach(&self, reporter: Reporter) -> Result<Reach, SiteError> {
        self.reach_on(tls::platform(self)?, reporter)
    }

    /// The same with these connections.
    ///
    /// # Errors
    /// The configured authentication does not work on this host.
    pub(crate) fn reach_on(&self, platform: Platform, reporter: Reporter) -> Result<Reach, SiteError> {
        let credentials = self.credentials()?;
        let options = ClientOptions {
            cluster: self.config.cluster_name.clone(),
            controllers: self.controllers().into_iter().map(|(_, address)| address).collect(),
            host: host_name(),
            program: reporter.program.to_owned(),
            one_try: ONE_TRY,
            give_up: give_up(reporter.program),
        };
        let cluster = self.config.cluster_name.clone();
        reporter.debug(&format!("cluster {cluster}, controllers {}", options.controllers.join(" ")));
        reporter.debug(&format!("credentials are made by {}", credentials.name()));
        let mut client = Client::new(&platform, credentials.clone(), options.clone()).with_names(self.names());
        // Without TLS, a controller sends scripts and snapshots only within its own host, so it matters which one is asked.
        let has_tls = platform.net.certificates_end_s().is_some();
        if has_tls && options.controllers.len() > 1 {
            client = client.remembering_controller();
        }
        if reporter.program != "muster" {
            client = client.with_reporter(reporter);
        }
        if !self.is_other() && matches!(reporter.program, "salloc" | "sbatch" | "srun") {
            client = client.following_moves(&cluster);
        }
        if !self.is_other() && tls::wants_own_authority(self) {
            let (credentials, names) = (credentials.clone(), self.names());
            client = client.with_host_certificate(Box::new(move || {
                Some(Client::new(&tls::of_host(&options.cluster)?, credentials, options).with_names(names))
            }));
        }
        let has_accounts = self.config.accounting_storage == AccountingStorage::Slurmdbd;
        Ok(Reach {
            platform,
            credentials,
            client,
            cluster,
            has_accounts,
            tracked_tres: self.config.accounting_tres.clone(),
            data_parser: self.data_parser(),
            guards_cron_jobs: self.config.plugins("ScronParameters").iter().any(|word| word == "explicit_scancel"),
            has_preemption: !self.config.preempt_type.ends_with("none"),
        })
    }

    /// Flags after a `+` have no effect. A version that Muster lacks means the newest.
    fn data_parser(&self) -> Version {
        let text = self.config.setting("DataParserParameters").map(ToString::to_string).unwrap_or_default();
        text.split('+').next().and_then(Version::parse).unwrap_or(Version::NEWEST)
    }

    pub(crate) fn takes_web_tokens(&self) -> bool {
        self.config.takes_web_tokens(muster_channel::Home::of_host().has_token_key_of(&self.config.cluster_name))
    }

    /// `SLURM_JWT`, if the cluster takes tokens.
    pub(crate) fn web_token(&self) -> Option<String> {
        let token = std::env::var_os("SLURM_JWT").filter(|_| self.takes_web_tokens())?;
        Some(token.to_string_lossy().into_owned())
    }

    fn credentials(&self) -> Result<Arc<dyn Credentials>, SiteError> {
        if let Some(other) = &self.other {
            return if other.home.web_token().is_some() {
                Err(SiteError::TokenForOther)
            } else {
                other.home.credentials()
            };
        }
        if let Some(token) = self.web_token() {
            return Ok(Arc::new(Bearer::new(&WebToken { token, user: String::new() })));
        }
        match self.config.auth_type.as_str() {
            "auth/munge" => {
                let socket = self.config.auth_info.get("socket").map(Path::new);
                Ok(Arc::new(Munge::for_command(socket)))
            }
            "auth/slurm" => {
                let keys =
                    self.files.first().map_or_else(KeyFiles::of_host, |(path, _)| KeyFiles::beside(path.as_ref()));
                Ok(Arc::new(KeyClient::new(&self.config.cluster_name, keys, self.config.uses_client_ids())))
            }
            "auth/none" => {
                let (uid, gid) = (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw());
                Ok(Arc::new(NoAuth::new(uid, gid)))
            }
            other => Err(SiteError::Auth(other.to_owned())),
        }
    }
}

/// Reads the configuration and prepares the connection, for commands that need both.
///
/// # Errors
/// The exit code. The error was printed.
pub(crate) fn open(reporter: Reporter) -> Result<(Site, Reach), u8> {
    let site = Site::read().map_err(|error| error.report(reporter))?;
    let reach = site.reach(reporter).map_err(|error| error.report(reporter))?;
    Ok((site, reach))
}

/// The name of this host, as the kernel has it.
pub(crate) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Commands that create jobs repeat a request until its outcome is known or hopeless. The user can repeat the others.
fn give_up(program: &str) -> Duration {
    if ["sbatch", "salloc", "srun"].contains(&program) { GIVE_UP } else { GIVE_UP_OTHERS }
}
