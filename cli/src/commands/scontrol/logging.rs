//! `scontrol setdebug LEVEL [nodes=LIST]`, and `scontrol setdebugflags {+|-}FLAG... [nodes=LIST]`.

use muster_dialect::conf::logging::{LEVELS, check_flag, level_number};
use muster_dialect::job_conditions::is_blank;
use muster_proto::durable::{Logging, SetLogging};
use muster_proto::wire::request::Body;

use super::{Control, change};
use crate::connect::block_on;

pub(super) fn set_level(control: &Control, words: &[String]) -> u8 {
    send(control, read_level(words), "slurm_set_debug_level")
}

pub(super) fn set_flags(control: &Control, words: &[String]) -> u8 {
    send(control, read_flags(words), "slurm_set_debug_flags")
}

/// After `setdebugflags`, `-Steps` is no option.
pub(super) fn with_flags_as_operands(words: &[String]) -> Vec<String> {
    let mut words = words.to_vec();
    if let Some(at) = words.iter().take_while(|word| *word != "--").position(|word| word == "setdebugflags") {
        words.insert(at, "--".to_owned());
    }
    words
}

fn send(control: &Control, request: Result<SetLogging, String>, call: &str) -> u8 {
    let request = match request {
        Ok(request) => request,
        Err(why) => return control.fail(&why),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let Err(refusal) = block_on(change(&reach, Body::SetLogging(request))) else { return 0 };
    refusal.before.iter().for_each(|line| control.reporter.error(line));
    control.fail(&format!("{call} error: {}", refusal.text))
}

fn read_level(words: &[String]) -> Result<SetLogging, String> {
    let (words, nodes) = split_nodes(words)?;
    let level = match words {
        [] => return Err("too few arguments for keyword:setdebug".to_owned()),
        [word] => level_number(word).ok_or_else(|| format!("invalid debug level: {word}"))?,
        _ => return Err("too many arguments for keyword:setdebug".to_owned()),
    };
    Ok(SetLogging { change: Some(Logging { level: LEVELS[level].to_owned(), ..Logging::default() }), nodes })
}

fn read_flags(words: &[String]) -> Result<SetLogging, String> {
    let (words, nodes) = split_nodes(words)?;
    if words.is_empty() {
        return Err("too few arguments for keyword:setdebugflags".to_owned());
    }
    let flag = |word: &String| match word.split_at_checked(1) {
        Some((sign @ ("+" | "-"), name)) => Ok((check_flag(name, !nodes.is_empty())?.to_owned(), sign == "+")),
        _ => Err(format!("invalid debug flag: {word}\nUsage: setdebugflags {{+|-}}FLAG... [nodes=NODES]")),
    };
    let flags = words.iter().map(flag).collect::<Result<_, String>>()?;
    Ok(SetLogging { change: Some(Logging { flags, ..Logging::default() }), nodes })
}

/// The words before `nodes=LIST`, and that list.
fn split_nodes(words: &[String]) -> Result<(&[String], String), String> {
    let last = words.last().and_then(|word| word.split_once('='));
    match last.filter(|(key, _)| key.eq_ignore_ascii_case("nodes") || key.eq_ignore_ascii_case("node")) {
        Some((_, nodes)) if is_blank(nodes) => Err("nodes= needs a list of nodes".to_owned()),
        Some((_, nodes)) => Ok((&words[..words.len() - 1], nodes.to_owned())),
        None => Ok((words, String::new())),
    }
}
