//! A reservation as the REST API describes it.

use muster_dialect::errno;
use muster_proto::durable::{PutReservation, ReservationRow, name_list_change::How};
use serde_json::{Value as Json, json};

use super::words::{Wrong, check_complete, set};
use crate::note::Problem;
use crate::request::partition::without_sign;
use crate::request::{Member, Warnings};

/// Slurm's number for a time that is not given.
const NO_TIME: u32 = u32::MAX - 1;

/// One description of a request.
pub struct DescribedReservation {
    pub put: PutReservation,
    /// The description with all its members, for the answer.
    pub echo: Json,
}

/// It changes the reservation of `known` that has its name, or creates one.
pub fn described(
    description: &Member<'_>,
    known: &[ReservationRow],
    warnings: &mut Warnings,
) -> Result<DescribedReservation, Problem> {
    let mut it = DescribedReservation { put: PutReservation::default(), echo: empty_description() };
    let mut members = description.members()?;
    // Flags change the meaning of the duration and of the resources. PURGE_COMP sets a default for its time.
    members.sort_by_key(|member| (member.key == "purge_completed", member.key == "flags"));
    for member in members.iter().filter(|member| !member.is_empty() || member.key == "comment") {
        it.add(member, warnings)?;
    }
    if it.put.name.is_empty() {
        return Err(problem(description, Wrong::Text("Reservation must be given.".to_owned())));
    }
    match known.iter().find(|row| row.name == it.put.name) {
        // Clients send the whole description again, also after the start.
        Some(row) => it.put.start_ms = it.put.start_ms.filter(|ms| ms / 1_000 != row.start_ms / 1_000),
        None if is_widened(&it.put, &members) => {
            let why = "An empty node_list, partition or features would reserve all nodes. Leave it out.";
            return Err(problem(description, Wrong::Text(why.to_owned())));
        }
        None => {
            it.put = check_complete(PutReservation { create: true, ..it.put })
                .map_err(|wrong| problem(description, wrong))?
        }
    }
    Ok(it)
}

/// Whether a new reservation takes all nodes of a partition or of the cluster, and a member that would limit them is
/// empty. Elsewhere such a member is harmless, and generated clients send it.
fn is_widened(put: &PutReservation, members: &[Member<'_>]) -> bool {
    let is_empty = |key: &str| members.iter().any(|member| member.key == key && member.is_empty());
    let has_counts = !put.node_counts.is_empty() || !put.core_counts.is_empty() || put.devices.is_some();
    let takes_all = match &put.nodes {
        Some(nodes) => nodes.eq_ignore_ascii_case("ALL"),
        None => put.partition.is_some(),
    };
    takes_all && !has_counts && ["node_list", "partition", "features"].into_iter().any(is_empty)
}

impl DescribedReservation {
    fn add(&mut self, member: &Member<'_>, warnings: &mut Warnings) -> Result<(), Problem> {
        self.echo[member.key] = match member.key {
            "name" => self.text(member, "reservationname", warnings)?,
            "partition" => self.text(member, "partitionname", warnings)?,
            "comment" | "features" => self.text(member, member.key, warnings)?,
            "node_list" => self.list(member, "nodes", warnings)?,
            "accounts" | "groups" | "licenses" | "users" => self.list(member, member.key, warnings)?,
            "core_count" => self.number(member, "corecnt", warnings)?,
            "node_count" => self.number(member, "nodecnt", warnings)?,
            "duration" => self.number(member, "duration", warnings)?,
            "start_time" => self.number(member, "starttime", warnings)?,
            "end_time" => self.number(member, "endtime", warnings)?,
            "tres" => self.resources(member, warnings)?,
            "flags" => self.flags(member, warnings)?,
            "purge_completed" => self.purge_time(member, warnings)?,
            "max_start_delay" if member.count(warnings)?.unwrap_or(0) == 0 => return Ok(()),
            "burst_buffer" | "max_start_delay" => return Err(member.unsupported()),
            _ => {
                member.ignore(warnings);
                return Ok(());
            }
        };
        Ok(())
    }

    /// `key` is that of scontrol.
    fn set(&mut self, member: &Member<'_>, key: &str, how: How, value: &str) -> Result<(), Problem> {
        let instant = |seconds: &str| seconds.parse::<u64>().ok()?.checked_mul(1_000);
        set(&mut self.put, key, how, value, instant).map_err(|wrong| problem(member, wrong))
    }

    fn text(&mut self, member: &Member<'_>, key: &str, warnings: &mut Warnings) -> Result<Json, Problem> {
        let text = member.text(warnings)?;
        self.set(member, key, How::Set, &text).map(|()| text.into())
    }

    /// `+bob` adds a name. `-bob` removes or excludes it.
    fn list(&mut self, member: &Member<'_>, key: &str, warnings: &mut Warnings) -> Result<Json, Problem> {
        let items = member.texts(warnings)?;
        let (sign, names) =
            without_sign(&items.join(",")).ok_or_else(|| member.unconvertible("names with one sign"))?;
        let how = match sign {
            "+" => How::Add,
            "-" => How::Remove,
            _ => How::Set,
        };
        self.set(member, key, how, &names).map(|()| items.into())
    }

    fn number(&mut self, member: &Member<'_>, key: &str, warnings: &mut Warnings) -> Result<Json, Problem> {
        let number = member.count(warnings)?;
        match number {
            None | Some(NO_TIME) => {}
            Some(u32::MAX) => self.set(member, key, How::Set, "UNLIMITED")?,
            Some(0) if key == "duration" => return Err(member.unconvertible("at least one minute")),
            Some(number) => self.set(member, key, How::Set, &number.to_string())?,
        }
        Ok(optional(number))
    }

    fn resources(&mut self, member: &Member<'_>, warnings: &mut Warnings) -> Result<Json, Problem> {
        let (mut words, mut echo) = (Vec::new(), Vec::new());
        for item in member.items()? {
            let (mut kind, mut name, mut id, mut count) = (String::new(), String::new(), None, None);
            for part in item.members()? {
                match part.key {
                    "type" => kind = part.text(warnings)?,
                    "name" => name = part.text(warnings)?,
                    "id" => id = part.count(warnings)?.and_then(|id| i32::try_from(id).ok()),
                    "count" => count = part.count(warnings)?,
                    _ => part.ignore(warnings),
                }
            }
            let count = count.ok_or_else(|| item.unconvertible("a type and a count"))?;
            words.push(format!("{kind}{}{name}={count}", if name.is_empty() { "" } else { "/" }));
            echo.push(json!({ "type": kind, "name": name, "id": id.unwrap_or(0), "count": count }));
        }
        self.set(member, "tres", How::Set, &words.join(",")).map(|()| echo.into())
    }

    fn flags(&mut self, member: &Member<'_>, warnings: &mut Warnings) -> Result<Json, Problem> {
        let flags: Vec<String> = member.texts(warnings)?.iter().map(|flag| flag.to_ascii_uppercase()).collect();
        for flag in &flags {
            self.flag(member, flag).ok_or_else(|| member.unknown_flag(flag))?;
        }
        Ok(flags.into())
    }

    /// `None`: it is unknown, or the member that it refers to is missing.
    fn flag(&mut self, member: &Member<'_>, flag: &str) -> Option<()> {
        let put = &mut self.put;
        match (flag, flag.strip_prefix("NO_")) {
            ("SKIP", _) => put.skip = true,
            // It follows from DAILY and the like.
            ("REOCCURRING", _) => {}
            ("DURATION_PLUS", _) => put.longer_s = put.duration_s.take().filter(|it| *it != u32::MAX)?.into(),
            ("DURATION_MINUS", _) => put.longer_s = -i64::from(put.duration_s.take()?),
            ("TRES_PER_NODE", _) => {
                put.devices.as_mut().filter(|_| put.core_counts.is_empty())?.per_node = true;
                put.further_devices.iter_mut().for_each(|other| other.per_node = true);
            }
            ("NO_HOLD_JOBS_AFTER_END", _) | (_, None) => self.set(member, "flags", How::Add, flag).ok()?,
            (_, Some(flag)) => self.set(member, "flags", How::Remove, flag).ok()?,
        }
        Some(())
    }

    fn purge_time(&mut self, member: &Member<'_>, warnings: &mut Warnings) -> Result<Json, Problem> {
        let mut seconds = None;
        for part in member.members()? {
            match part.key {
                "time" => seconds = part.count(warnings)?,
                _ => part.ignore(warnings),
            }
        }
        self.put.purge_after_s = seconds.or(self.put.purge_after_s);
        Ok(json!({ "time": optional(seconds) }))
    }
}

fn problem(member: &Member<'_>, wrong: Wrong) -> Problem {
    match wrong {
        Wrong::Word(_) => member.unconvertible("a value that scontrol takes"),
        Wrong::Text(text) => member.problem(errno::ESLURM_RESERVATION_INVALID, text),
        Wrong::NotBuilt(_) => member.unsupported(),
    }
}

fn optional(number: Option<u32>) -> Json {
    let finite = number.filter(|number| *number != u32::MAX);
    json!({ "set": finite.is_some(), "infinite": finite != number, "number": finite.unwrap_or(0) })
}

fn empty_description() -> Json {
    let (unset, no_time) = (optional(None), optional(Some(NO_TIME)));
    json!({
        "name": "", "partition": "", "comment": "", "features": "", "burst_buffer": "",
        "node_list": [], "accounts": [], "groups": [], "licenses": [], "users": [], "tres": [], "flags": [],
        "core_count": unset, "node_count": unset, "duration": unset, "max_start_delay": unset,
        "start_time": no_time, "end_time": no_time, "purge_completed": { "time": unset },
    })
}
