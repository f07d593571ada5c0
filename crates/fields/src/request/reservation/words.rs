//! The words of `scontrol create reservation` and `scontrol update reservation`.

use muster_dialect::hostlist;
use muster_dialect::job_conditions::is_blank;
use muster_dialect::time::{TimeLimit, UNLIMITED_S, parse_seconds};
use muster_dialect::tres::TresName;
use muster_proto::durable::{NameListChange, PutReservation, ReservationFlag, WantedDevices, name_list_change::How};

use crate::request::update_keys::seconds;

/// PURGE_COMP without a time, seconds.
const PURGE_AFTER_S: u32 = 300;
/// Keys that are taken. A key may be shortened: the first one counts that begins so.
const KEYS: [&str; 21] = [
    "accounts",
    "allowedpartitions",
    "corecnt",
    "comment",
    "duration",
    "endtime",
    "features",
    "flags",
    "groups",
    "licenses",
    "maxstartdelay",
    "nodes",
    "nodecnt",
    "partitionname",
    "qos",
    "reservationname",
    "skip",
    "starttime",
    "tres",
    "trespernode",
    "users",
];
/// Keys of Slurm without an effect here.
const KEYS_NOT_BUILT: [&str; 2] = ["burstbuffer", "watts"];
/// Flags of Slurm without an effect here.
const FLAGS_NOT_BUILT: [&str; 1] = ["FIRST_CORES"];

/// What is wrong with the words of the user.
pub enum Wrong {
    /// `Key=Value`
    Word(String),
    /// A sentence of Slurm's.
    Text(String),
    /// Known to Slurm, and not supported.
    NotBuilt(String),
}

/// Reads a point in time as ms since the epoch.
type ReadTime = fn(&str) -> Option<u64>;

/// Adds what the words say. A key may be shortened.
pub fn read(words: &[String], mut put: PutReservation, instant: ReadTime) -> Result<PutReservation, Wrong> {
    for word in words {
        let (key, value) = word.split_once('=').unwrap_or((word, ""));
        let how = match key.chars().last() {
            Some('+') => How::Add,
            Some('-') => How::Remove,
            _ => How::Set,
        };
        let key = key.trim_end_matches(['+', '-']).to_ascii_lowercase().replace("ecount", "ecnt");
        let known = KEYS.iter().find(|known| !key.is_empty() && known.starts_with(&key));
        if known.is_some_and(|known| has_list(&put, known)) {
            return Err(Wrong::Text(format!("Parameter {word} specified more than once")));
        }
        match known {
            Some(known) => set(&mut put, known, how, value, instant).map_err(|wrong| match wrong {
                Wrong::Word(_) => Wrong::Word(word.clone()),
                wrong => wrong,
            })?,
            None if KEYS_NOT_BUILT.iter().any(|other| other.starts_with(&key)) => {
                return Err(Wrong::NotBuilt(word.clone()));
            }
            None => return Err(Wrong::Word(word.clone())),
        }
    }
    Ok(put)
}

/// Whether `key` names a list that has a change already. A request holds only one change for each list.
fn has_list(put: &PutReservation, key: &str) -> bool {
    match key {
        "accounts" => put.accounts.is_some(),
        "allowedpartitions" => put.allowed_partitions.is_some(),
        "groups" => put.groups.is_some(),
        "qos" => put.qos.is_some(),
        "users" => put.users.is_some(),
        _ => false,
    }
}

/// Refuses a new reservation that lacks its time, its resources or its users. `Duration=0` means no end.
pub fn check_complete(mut put: PutReservation) -> Result<PutReservation, Wrong> {
    use ReservationFlag::{Daily, ForceStart, Hourly, Weekday, Weekend, Weekly};
    let has_flag = |flag: ReservationFlag| put.add_flags.contains(&flag.into());
    if has_flag(ForceStart) && ![Hourly, Daily, Weekday, Weekend, Weekly].into_iter().any(has_flag) {
        return Err(Wrong::Text("FORCE_START flag requires a reoccuring reservation. No reservation created.".into()));
    }
    if put.duration_s == Some(0) {
        put.duration_s = Some(UNLIMITED_S);
    }
    let has_nodes = put.nodes.is_some()
        || put.devices.is_some()
        || put.node_counts.iter().chain(&put.core_counts).any(|count| *count != 0);
    let is_partition =
        put.partition.is_some() && (!has_nodes || put.nodes.as_ref().is_some_and(|it| it.eq_ignore_ascii_case("ALL")));
    let names = |change: &Option<NameListChange>| change.as_ref().is_some_and(|change| !change.names.is_empty());
    // Beside a list of nodes, empty features cannot widen the reservation.
    let names_nodes = put.nodes.as_ref().is_some_and(|nodes| !nodes.eq_ignore_ascii_case("ALL"));
    let features = if names_nodes { &None } else { &put.features };
    let has_blank = [&put.nodes, &put.partition, features].into_iter().flatten().any(|value| is_blank(value));
    let missing = match () {
        () if has_blank => "Nodes, PartitionName and Features must have a value, or be left out.",
        () if put.start_ms.is_none() => "A start time must be given.",
        () if put.end_ms.is_none() && put.duration_s.is_none() => "An end time or duration must be given.",
        () if put.add_flags.contains(&ReservationFlag::PartNodes.into()) && !is_partition => {
            "PART_NODES flag requires specifying a Partition and ALL nodes."
        }
        () if !has_nodes && put.licenses.is_none() && put.partition.is_none() => {
            "CoreCnt, Nodes, NodeCnt, BurstBuffer, Licenses or Watts must be specified."
        }
        () if names(&put.users) && names(&put.groups) => "Users and Groups are mutually exclusive.",
        () if ![&put.users, &put.groups, &put.accounts, &put.qos, &put.allowed_partitions].into_iter().any(names) => {
            "Either Users/Groups, AllowedPartitions, QOS and/or Accounts must be specified."
        }
        () => return Ok(put),
    };
    Err(Wrong::Text(format!("{missing}  No reservation created.")))
}

/// The word that Slurm has for a flag.
pub fn flag_word(flag: ReservationFlag) -> &'static str {
    flag.as_str_name().trim_start_matches("RESERVATION_FLAG_")
}

pub(super) fn set(put: &mut PutReservation, key: &str, how: How, value: &str, instant: ReadTime) -> Result<(), Wrong> {
    let invalid = || Wrong::Word(String::new());
    if how != How::Set
        && !["accounts", "allowedpartitions", "duration", "flags", "groups", "nodes", "qos", "users"].contains(&key)
    {
        return Err(invalid());
    }
    if how != How::Set && is_blank(value) {
        return Err(invalid());
    }
    match key {
        "reservationname" if !put.name.is_empty() && put.name != value => return Err(invalid()),
        "accounts" => put.accounts = Some(names(value, how)?),
        "groups" => put.groups = Some(names(value, how)?),
        "users" => put.users = Some(names(value, how)?),
        "qos" => put.qos = Some(names(value, how)?),
        "allowedpartitions" => put.allowed_partitions = Some(names(value, how)?),
        "comment" => put.comment = Some(value.to_owned()),
        "corecnt" => put.core_counts = counts(value).ok_or_else(invalid)?,
        "nodecnt" => {
            put.node_counts = counts(value).ok_or_else(|| Wrong::Text(format!("Invalid node count {value}")))?;
        }
        "duration" if how != How::Set => {
            let seconds = TimeLimit::parse(value).ok().and_then(TimeLimit::seconds).ok_or_else(invalid)? as i64;
            put.longer_s = if how == How::Add { seconds } else { -seconds };
        }
        "duration" => put.duration_s = Some(TimeLimit::parse(value).map_err(|_| invalid())?.to_field()),
        "endtime" => put.end_ms = Some(instant(value).ok_or_else(invalid)?),
        "starttime" => put.start_ms = Some(instant(value).ok_or_else(invalid)?),
        "features" => put.features = Some(value.to_owned()),
        "licenses" => put.licenses = Some(value.to_owned()),
        "maxstartdelay" => put.max_start_delay_s = Some(seconds(value).ok_or_else(invalid)?),
        "nodes" if how != How::Set => {
            let sign = if how == How::Add { '+' } else { '-' };
            let names = hostlist::parse(value).map_err(|_| invalid())?;
            let changes = put.nodes.take().into_iter().chain(names.iter().map(|name| format!("{sign}{name}")));
            put.nodes = Some(Vec::from_iter(changes).join(","));
        }
        "nodes" => put.nodes = Some(value.to_owned()),
        "partitionname" => put.partition = Some(value.to_owned()),
        "reservationname" => value.clone_into(&mut put.name),
        "skip" => put.skip = true,
        "tres" => set_tres(put, value)?,
        "trespernode" => {
            for word in value.split(',') {
                let (name, count) = word.split_once('=').ok_or_else(invalid)?;
                set_devices(put, name, count, true)?;
            }
        }
        _ => set_flags(put, how, value)?,
    }
    Ok(())
}

/// `alice,bob`, or `-alice,-bob` for all but these.
fn names(value: &str, how: How) -> Result<NameListChange, Wrong> {
    let words: Vec<&str> = value.split(',').filter(|word| !word.is_empty()).collect();
    let excluded = words.iter().any(|word| word.starts_with('-'));
    if excluded && !words.iter().all(|word| word.starts_with('-')) {
        return Err(Wrong::Word(String::new()));
    }
    let names = words.iter().map(|word| word.trim_start_matches('-').to_owned()).collect();
    Ok(NameListChange { how: how.into(), names, excluded, ..NameListChange::default() })
}

/// `2,4`, `5k`
fn counts(value: &str) -> Option<Vec<u32>> {
    let count = |word: &str| match word.strip_suffix(['k', 'K']) {
        Some(thousands) => thousands.parse::<u32>().ok()?.checked_mul(1_024),
        None => word.parse().ok(),
    };
    value.split(',').map(count).collect()
}

/// `cpu=2,2,1,node=3,license/matlab=1`: a number without a name belongs to the name before it.
fn set_tres(put: &mut PutReservation, value: &str) -> Result<(), Wrong> {
    let invalid = || Wrong::Word(String::new());
    let mut parts: Vec<(&str, String)> = Vec::new();
    for word in value.split(',') {
        match (word.split_once('='), parts.last_mut()) {
            (Some((name, count)), _) => parts.push((name, count.to_owned())),
            (None, Some((_, counts))) => *counts += &format!(",{word}"),
            (None, None) => return Err(invalid()),
        }
    }
    let mut licenses = Vec::new();
    for (name, count) in parts {
        match name.to_ascii_lowercase().as_str() {
            "cpu" => put.core_counts = counts(&count).ok_or_else(invalid)?,
            "node" => put.node_counts = counts(&count).ok_or_else(invalid)?,
            other if other.starts_with("license/") => licenses.push(format!("{}:{count}", &name["license/".len()..])),
            _ => set_devices(put, name, &count, false)?,
        }
    }
    if !licenses.is_empty() {
        put.licenses = Some(licenses.join(","));
    }
    Ok(())
}

/// `gres/gpu:a100` and `2`
fn set_devices(put: &mut PutReservation, tres: &str, count: &str, per_node: bool) -> Result<(), Wrong> {
    let Some(TresName::Gres { name, kind }) = TresName::parse(tres) else {
        return Err(Wrong::Text(format!("TRES type '{tres}' not supported with reservations")));
    };
    let count = count.parse().map_err(|_| Wrong::Word(String::new()))?;
    let wanted = WantedDevices { name, r#type: kind.unwrap_or_default(), count, per_node };
    match put.devices {
        None => put.devices = Some(wanted),
        Some(_) => put.further_devices.push(wanted),
    }
    Ok(())
}

/// `Flags=` adds, like `Flags+=`.
fn set_flags(put: &mut PutReservation, how: How, value: &str) -> Result<(), Wrong> {
    for word in value.split(',').filter(|word| !word.is_empty()) {
        let (name, time) = word.split_once('=').unwrap_or((word, ""));
        let flag = flag(name)?;
        if !time.is_empty() && flag != ReservationFlag::PurgeComp {
            return Err(Wrong::Word(String::new()));
        }
        if flag == ReservationFlag::PurgeComp && how != How::Remove {
            let seconds = if time.is_empty() { Ok(Some(PURGE_AFTER_S.into())) } else { parse_seconds(time) };
            let seconds = seconds.ok().flatten().and_then(|seconds| u32::try_from(seconds).ok());
            put.purge_after_s = Some(seconds.ok_or_else(|| Wrong::Word(String::new()))?);
        }
        let list = if how == How::Remove { &mut put.remove_flags } else { &mut put.add_flags };
        list.push(flag.into());
    }
    Ok(())
}

/// A flag may be shortened.
fn flag(name: &str) -> Result<ReservationFlag, Wrong> {
    let name = name.to_ascii_uppercase();
    if FLAGS_NOT_BUILT.contains(&name.as_str()) {
        return Err(Wrong::NotBuilt(format!("Flags={name}")));
    }
    let name = match name.as_str() {
        "LICENSE_ONLY" => "ANY_NODES",
        name if "MAINTENANCE".starts_with(name) && !name.is_empty() => "MAINT",
        "NO_HOLD_JOBS_AFTER_END" => "NO_HOLD_JOBS_AFTER",
        name => name,
    };
    let known = (1..).map_while(|number| ReservationFlag::try_from(number).ok());
    let found =
        known.chain([ReservationFlag::ForceStart]).find(|flag| !name.is_empty() && flag_word(*flag).starts_with(name));
    let text = || format!("Error parsing flags {}.  No reservation created.", name.to_ascii_lowercase());
    found.ok_or_else(|| Wrong::Text(text()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(words: &str) -> Result<PutReservation, String> {
        let words: Vec<String> = words.split(' ').map(str::to_owned).collect();
        read(&words, PutReservation::default(), |_| None).map_err(|wrong| match wrong {
            Wrong::Word(word) | Wrong::Text(word) | Wrong::NotBuilt(word) => word,
        })
    }

    #[test]
    fn words_are_read_as_slurm_reads_them() {
        let read =
            put("reservation=r1 user=alice,bob accounts-=pa nodec=2k corecnt=2,4 dur=90 flags=maint,purge_comp=0:05");
        let read = read.unwrap();
        assert_eq!((read.name.as_str(), read.node_counts, read.core_counts), ("r1", vec![2_048], vec![2, 4]));
        assert_eq!((read.duration_s, read.purge_after_s), (Some(5_400), Some(5)));
        assert_eq!(read.users.unwrap().names, ["alice", "bob"]);
        assert_eq!(read.accounts.unwrap().how(), How::Remove);
        assert_eq!(read.add_flags, [ReservationFlag::Maint, ReservationFlag::PurgeComp].map(i32::from));
        let tres = put("tres=node=1,cpu=2,2,license/matlab=3 nodes=n1 skip").unwrap();
        assert_eq!((tres.node_counts, tres.core_counts, tres.skip), (vec![1], vec![2, 2], true));
        assert_eq!((tres.licenses.as_deref(), tres.nodes.as_deref()), (Some("matlab:3"), Some("n1")));
        let short = put("duration-=5 nodecount=2 flags=ign,Maintenance").unwrap();
        assert_eq!((short.longer_s, short.node_counts), (-300, vec![2]));
        assert_eq!(short.add_flags, [ReservationFlag::IgnoreJobs, ReservationFlag::Maint].map(i32::from));
        let gpus = WantedDevices { name: "gpu".into(), r#type: "a100".into(), count: 2, per_node: true };
        assert_eq!(put("trespernode=gres/gpu:a100=2").unwrap().devices, Some(gpus));
        assert_eq!(put("tres=cpu=2,gres/gpu=3").unwrap().devices.map(|it| (it.count, it.per_node)), Some((3, false)));
        assert!(put("users=-alice").unwrap().users.unwrap().excluded);
    }

    #[test]
    fn a_second_change_of_a_list_is_refused() {
        for key in ["Accounts", "AllowedPartitions", "Groups", "QOS", "Users"] {
            let refusal = put(&format!("{key}+=a {key}-=b")).unwrap_err();
            assert_eq!(refusal, format!("Parameter {key}-=b specified more than once"));
        }
        assert!(put("users+=a accounts-=b nodes+=n1 nodes-=n2 flags+=maint flags-=daily").is_ok());
    }

    #[test]
    fn what_has_no_effect_is_refused_by_name() {
        assert_eq!(put("watts=5").unwrap_err(), "watts=5");
        assert_eq!(put("nodecnt-=1").unwrap_err(), "nodecnt-=1");
        assert_eq!(put("flags=first_cores").unwrap_err(), "Flags=FIRST_CORES");
        assert_eq!(put("flags=bogus").unwrap_err(), "Error parsing flags bogus.  No reservation created.");
        assert_eq!(put("bogus=1").unwrap_err(), "bogus=1");
        assert_eq!(put("users=alice,-bob").unwrap_err(), "users=alice,-bob");
    }
}
