//! `scontrol token [username=NAME] [lifespan=SECONDS]`

use muster_dialect::{abbreviation, errno};
use muster_proto::wire::{CreateWebToken, request};

use super::{Control, change};
use crate::connect::block_on;

/// `lifespan=infinite`, as in Slurm: 68 years.
const INFINITE_S: u32 = i32::MAX as u32 - 1;

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let asked = match read(words) {
        Ok(asked) => asked,
        Err(why) => return control.fail(&format!("scontrol: error: {why}")),
    };
    let fail = |why: &str| control.fail(&format!("scontrol: error: slurm_fetch_token: error with request: {why}"));
    let reach = match control.site().and_then(|site| Ok((site.takes_web_tokens(), control.reach()?))) {
        Ok((true, reach)) => reach,
        Ok((false, _)) => return fail(&errno::ESLURM_PLUGIN_NOT_LOADED.text()),
        Err(code) => return code,
    };
    match block_on(change(&reach, request::Body::CreateWebToken(asked))) {
        Ok(done) => control.print(&format!("SLURM_JWT={}\n", done.message)),
        Err(refusal) => fail(&refusal.text),
    }
}

fn read(words: &[String]) -> Result<CreateWebToken, String> {
    let mut asked = CreateWebToken::default();
    for word in words {
        match word.split_once('=') {
            // Without a name, the token would be the caller's, who is root.
            Some((key, "")) if abbreviation::matches("u[sername]", key) => return Err(format!("{word} needs a name")),
            Some((key, name)) if abbreviation::matches("u[sername]", key) => name.clone_into(&mut asked.user),
            Some((key, value)) if abbreviation::matches("l[ifespan]", key) => asked.lifespan_s = lifespan_s(value)?,
            _ => return Err(format!("Invalid option: `{word}`")),
        }
    }
    Ok(asked)
}

fn lifespan_s(value: &str) -> Result<u32, String> {
    if ["infinite", "unlimited"].iter().any(|word| word.eq_ignore_ascii_case(value)) {
        return Ok(INFINITE_S);
    }
    let seconds = value.parse().ok().filter(|seconds| (1..=INFINITE_S).contains(seconds));
    seconds.ok_or_else(|| format!("Invalid numeric value \"{value}\" for lifespan."))
}
