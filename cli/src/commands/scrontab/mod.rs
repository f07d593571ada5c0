//! `scrontab`: recurring batch jobs.

mod edit;
mod jobs;

use std::io::Read;

use muster_channel::read_text;
use muster_dialect::cron::TEXT_BYTES_MAX;
use muster_dialect::options::Table;
use muster_dialect::options::tables::SCRONTAB;
use muster_fields::request::SBATCH;
use muster_proto::durable::PutCrontab;
use muster_proto::wire::{ReadCrontab, reply, request};

use crate::connect::{Reach, Refusal, Reporter, Site, block_on, file_to_stdout, open, os_error, user_id, user_name};
use crate::request::{command_line, plugins};

const USAGE: &str = "Usage: scrontab [-u USER] FILE\n       scrontab [-u USER] [-e | -l | -r]";

/// The crontab of one user. Its methods print their errors, and return the exit code.
struct Crontab {
    user: u32,
    site: Site,
    reach: Reach,
    reporter: Reporter,
}

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    carry_out(words).err().unwrap_or(0)
}

fn carry_out(words: &[String]) -> Result<(), u8> {
    let (parsed, reporter) = command_line::read(&SCRONTAB, words)?;
    let user = match parsed.last("u").flatten() {
        Some(name) => user_id(name).map_err(|_| fail(reporter, &format!("Invalid user {name}")))?,
        None => rustix::process::getuid().as_raw(),
    };
    command_line::check_condition("-u", command_line::values_of(&parsed, "u")).map_err(|why| fail(reporter, &why))?;
    let (site, reach) = open(reporter)?;
    if !parsed.has("l") && !parsed.has("r") {
        plugins::load(&Table { command: SCRONTAB.command, ..*SBATCH }, Some(&site))?;
    }
    let crontab = Crontab { user, site, reach, reporter };
    match (["e", "l", "r"].map(|option| parsed.has(option)), &parsed.operands[..]) {
        ([false, false, false], [path]) => crontab.install(&read(path, reporter)?),
        ([false, false, false], []) if has_piped_input() => crontab.install(&read("-", reporter)?),
        ([_, false, false], []) => edit::run(&crontab),
        ([false, true, false], []) => crontab.list(),
        ([false, false, true], []) => crontab.install(""),
        _ => {
            reporter.bare(USAGE);
            Err(1)
        }
    }
}

impl Crontab {
    fn list(&self) -> Result<(), u8> {
        let text = self.text()?;
        if text.is_empty() {
            self.reporter.bare(&format!("no crontab for {}", user_name(self.user)));
            return Err(1);
        }
        file_to_stdout(text.as_bytes()).then_some(()).ok_or(1)
    }

    /// Empty: there is none.
    fn text(&self) -> Result<String, u8> {
        match self.call(request::Body::ReadCrontab(ReadCrontab { user: self.user }))? {
            reply::Body::Script(script) => Ok(String::from_utf8_lossy(&script.text).into_owned()),
            _ => Err(fail(self.reporter, "Unexpected message received")),
        }
    }

    fn install(&self, text: &str) -> Result<(), u8> {
        let put = PutCrontab { user: self.user, text: text.to_owned(), jobs: jobs::of(self, text)? };
        if let reply::Body::Done(done) = self.call(request::Body::PutCrontab(put))? {
            self.reporter.verbatim().info(done.message.trim_end());
        }
        Ok(())
    }

    fn call(&self, body: request::Body) -> Result<reply::Body, u8> {
        let answer = block_on(self.reach.client.call(body)).map_err(|error| Refusal::of(&error, "whether it was done"));
        answer.map_err(|refusal| refusal.report(self.reporter, &refusal.text))
    }
}

/// A device such as /dev/null does not count: it would remove the crontab.
fn has_piped_input() -> bool {
    use rustix::fs::{FileType, fstat};
    fstat(std::io::stdin())
        .is_ok_and(|about| matches!(FileType::from_raw_mode(about.st_mode), FileType::Fifo | FileType::RegularFile))
}

/// `-` is standard input.
fn read(path: &str, reporter: Reporter) -> Result<String, u8> {
    let read = |from: &mut dyn Read| read_text(from, TEXT_BYTES_MAX, muster_dialect::cron::is_in_comment);
    let text = match path {
        "-" => read(&mut std::io::stdin()),
        path => std::fs::File::open(path).and_then(|mut file| read(&mut file)),
    };
    text.map_err(|error| fail(reporter, &format!("{path}: {}", os_error(&error))))
}

fn fail(reporter: Reporter, why: &str) -> u8 {
    reporter.error(why);
    1
}
