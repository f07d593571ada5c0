//! Mail about jobs.

use std::path::Path;
use std::time::Duration;

use muster_channel::BoxFuture;
use muster_model::cluster::mail::is_address_or_messenger;

use super::program::{self, ProgramCall, ProgramKind};

/// Longest run of `MailProg`.
const MAIL_PROG: Duration = Duration::from_secs(30);

/// One mail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mail {
    /// Identifies the mail. A repeat has the same id.
    pub id: u64,
    /// User or address.
    pub to: String,
    /// The subject, in Slurm's words.
    pub subject: String,
    /// The environment of `MailProg`.
    pub variables: Vec<(String, String)>,
}

/// Sends mail.
pub trait Mailer: Send + Sync + 'static {
    /// Sends `mail` with `program`, the value of `MailProg`. The error is for the log.
    fn send(&self, program: &str, mail: &Mail) -> BoxFuture<'_, Result<(), String>>;
}

/// Starts `MailProg -s SUBJECT USER`.
#[derive(Clone, Copy, Debug, Default)]
pub struct MailProg;

impl Mailer for MailProg {
    fn send(&self, program: &str, mail: &Mail) -> BoxFuture<'_, Result<(), String>> {
        let (program, mail) = (program.to_owned(), mail.clone());
        Box::pin(async move {
            // Also checked when the job was submitted. This is the last check before the program gets it as an argument.
            if !is_address_or_messenger(&mail.to) {
                return Err(format!("{:?} is not an address", mail.to));
            }
            let mut variables = mail.variables;
            variables.push(("MUSTER_MAIL_ID".to_owned(), mail.id.to_string()));
            let arguments = ["-s".to_owned(), mail.subject, mail.to];
            let call = ProgramCall {
                kind: ProgramKind::Mail,
                program: Path::new(&program),
                arguments: &arguments,
                variables: &variables,
                limit: MAIL_PROG,
                user: None,
            };
            program::run(call).await.map_err(|why| why.to_string())
        })
    }
}

/// Sends nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoMail;

impl Mailer for NoMail {
    fn send(&self, _: &str, _: &Mail) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async { Ok(()) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_program_gets_only_addresses() {
        for (to, is_sent) in [("alice", true), ("|/tmp/own", false), ("-f", false)] {
            let mail = Mail { id: 1, to: to.to_owned(), subject: "s".to_owned(), variables: Vec::new() };
            assert_eq!(MailProg.send("/bin/true", &mail).await.is_ok(), is_sent, "{to}");
        }
    }
}
