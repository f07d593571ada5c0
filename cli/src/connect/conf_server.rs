//! `SLURM_CONF_SERVER`: a command fetches the configuration from a controller, and stores nothing.

use muster_channel::joining::{Applicant, JoinError, conf_servers};
use muster_channel::{Home, KeyFiles, Platform};

/// Path and text of the files in force. `None`: the variable is not set, or another one names a file.
pub(super) fn fetch() -> Option<Result<Vec<(String, String)>, JoinError>> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let servers =
        variable("SLURM_CONF_SERVER").filter(|_| variable("SLURM_CONF").or(variable("MUSTER_CONF")).is_none())?;
    let ask = || {
        let applicant = Applicant {
            home: Home::of_host(),
            keys: KeyFiles::of_host(),
            platform: Platform::real(),
            name: String::new(),
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let enrollment = runtime.block_on(applicant.renew(&conf_servers(&servers), true))?;
        Ok(enrollment.files().map(|(path, text)| (path.to_owned(), text.to_owned())).collect())
    };
    // On a thread of its own, because the caller may be inside of a runtime.
    Some(std::thread::scope(|scope| scope.spawn(ask).join().expect("it does not panic")))
}
