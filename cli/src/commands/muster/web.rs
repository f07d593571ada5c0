//! `muster web`: prints a link that logs its user in to the web page.

use muster_dialect::errno;
use muster_proto::wire::{CreateWebToken, reply, request};

use super::command_line::Subcommand;
use super::{REPORTER, UNEXPECTED_ANSWER, print, told, with_site};
use crate::connect::{Refusal, block_on};

const NO_KEY: &str =
    "the controllers have no key for logins: set AuthAltTypes=auth/jwt and AuthAltParameters=jwt_key=FILE";

pub(super) const SUBCOMMANDS: &[Subcommand] =
    &[Subcommand::new("web", |_| link()).about("", "print a link that logs you in to the web UI").details(
        "The link works for two minutes, for anyone who has it. The login lasts 12 hours, or max_token_lifespan.",
    )];

fn link() -> u8 {
    let asked = request::Body::CreateWebToken(CreateWebToken { for_login: true, ..CreateWebToken::default() });
    with_site(|_, reach| match block_on(reach.client.call(asked)) {
        Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
        Ok(_) => told(UNEXPECTED_ANSWER),
        Err(muster_channel::CallError::Refused(it)) if it.error == errno::ESLURM_PLUGIN_NOT_LOADED.code => told(NO_KEY),
        Err(error) => {
            let refusal = Refusal::of(&error, "the link");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}
