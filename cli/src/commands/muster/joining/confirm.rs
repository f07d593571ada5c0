//! Waits until the cluster sees the daemon that `muster join` has started.

use std::time::{Duration, Instant};

use muster_proto::wire::change_replica::Change;
use muster_proto::wire::{ChangeReplica, ListNodes, reply, request};

use super::super::REPORTER;
use super::unit::{self, Unit};
use crate::connect::{Site, block_on};

/// A new controller has to copy the state first. The time begins again whenever that makes progress.
const VOTES_WITHIN: Duration = Duration::from_secs(120);
const REGISTERS_WITHIN: Duration = Duration::from_secs(60);
/// The pause grows, because hundreds of hosts may ask.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
const PAUSE_LAST: Duration = Duration::from_secs(2);

pub(super) fn votes(site: &Site, name: &str) -> Result<(), String> {
    let request = request::Body::ChangeReplica(ChangeReplica { name: name.to_owned(), change: Change::Add.into() });
    wait(site, unit::CONTROLLER, VOTES_WITHIN, &request, |answer| match answer {
        reply::Body::Done(done) if done.count == 0 => Err(done.message),
        _ => Ok(()),
    })
}

pub(super) fn is_registered(site: &Site, name: &str) -> Result<(), String> {
    let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let request = request::Body::ListNodes(ListNodes { names: name.to_owned(), ..ListNodes::default() });
    wait(site, unit::NODED, REGISTERS_WITHIN, &request, |answer| {
        let reply::Body::Nodes(list) = answer else { return Ok(()) };
        let row = list.nodes.into_iter().find_map(|node| node.row).unwrap_or_default();
        if row.boot_id != boot_id.trim() || row.not_responding {
            return Err(format!("{name} has not registered"));
        }
        if !row.reason.is_empty() {
            REPORTER.info(&format!("{name} gets no jobs: {}", row.reason));
        }
        Ok(())
    })
}

fn wait(
    site: &Site,
    unit: Unit,
    limit: Duration,
    request: &request::Body,
    check: impl Fn(reply::Body) -> Result<(), String>,
) -> Result<(), String> {
    let reach = site.reach(REPORTER).map_err(|why| why.to_string())?;
    let (mut progress, mut pause) = (Progress { position: 0, since: Instant::now() }, PAUSE_FIRST);
    loop {
        let answer = block_on(reach.client.call(request.clone())).map_err(|why| why.to_string());
        if let Ok(reply::Body::Done(done)) = &answer {
            progress.note(done.version, Instant::now());
        }
        match answer.and_then(&check) {
            Ok(()) => return Ok(()),
            Err(why) if progress.since.elapsed() >= limit => {
                let (name, seconds) = (unit.0, limit.as_secs());
                return Err(format!("{name} was started, but after {seconds} s: {why}\nsee \"journalctl -u {name}\""));
            }
            Err(_) => std::thread::sleep(pause),
        }
        pause = (pause * 2).min(PAUSE_LAST);
    }
}

/// How far a new controller has come with its copy of the state or with the log, and since when.
struct Progress {
    position: u64,
    since: Instant,
}

impl Progress {
    /// `position` 0: the controller does not advance.
    fn note(&mut self, position: u64, now: Instant) {
        if position != 0 && position != self.position {
            *self = Self { position, since: now };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_begins_again_only_when_the_controller_advances() {
        let start = Instant::now();
        let mut progress = Progress { position: 0, since: start };
        let mut since_s = |position, at_s| {
            progress.note(position, start + Duration::from_secs(at_s));
            (progress.since - start).as_secs()
        };
        assert_eq!([since_s(0, 1), since_s(7, 2), since_s(7, 3), since_s(0, 4), since_s(9, 5)], [0, 2, 2, 2, 5]);
    }
}
