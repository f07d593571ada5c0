//! The words of `add`, `modify` and `delete qos`.

use muster_dialect::qos::QosFlag;
use muster_dialect::time;
use muster_fields::accounts::{Key, NO_FACTOR, NO_TIME, PREEMPT_MODES};
use muster_proto::durable::{NameChanges, QosSettings};

use super::super::stop::Stop;
use super::conditions::Known;
use super::limits::{QOS_LIMITS, invalid};
use super::settings::{is_reset, name_changes};
use super::word::{Word, is_short_for};

pub(in super::super) const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Descriptions, "descriptions", 1),
    (Key::Ids, "ids", 1),
    (Key::PreemptModes, "preemptmode", 8),
];

/// Modes that mean that of the cluster.
const MODES_OF_CLUSTER: [&str; 3] = ["", "off", "cluster"];

/// The names of the new QOS, and their settings.
pub(in super::super) fn add(words: &[Word]) -> Result<(Vec<String>, QosSettings), Stop> {
    let (mut names, mut settings) = (Vec::new(), QosSettings::default());
    for word in words {
        match word {
            word if word.is_bare() || word.is("names", 1) => names.extend(word.names()),
            word => read(word, &mut settings)?,
        }
    }
    if names.is_empty() {
        return Err(Stop::error(" Need name of qos to add."));
    }
    Ok((names, settings))
}

/// The words after `set`.
pub(in super::super) fn modify(words: &[Word]) -> Result<QosSettings, Stop> {
    let mut settings = QosSettings::default();
    words.iter().try_for_each(|word| read(word, &mut settings))?;
    if settings == QosSettings::default() {
        return Err(Stop::nothing_to_set());
    }
    Ok(settings)
}

/// Takes a setting over.
pub(in super::super) fn read(word: &Word, settings: &mut QosSettings) -> Result<(), Stop> {
    let value = word.value();
    let wrong = |title: &str| Stop::error(format!("{}\n You didn't give me anything to set", invalid(title, value)));
    if let Some(option) = QOS_LIMITS.iter().find(|option| option.is_meant(word)) {
        let limits =
            option.read(word).map_err(|why| Stop::error(format!("{why}\n You didn't give me anything to set")))?;
        settings.limits.extend(limits);
    } else if word.is("description", 1) {
        settings.description = Some(value.to_lowercase());
    } else if word.is("flags", 2) && value == "-1" {
        settings.flags = Some(cleared());
    } else if word.is_list("flags", 2) {
        settings.flags = Some(flags(word, settings.flags.take())?);
    } else if word.is("gracetime", 3) {
        let seconds = value.parse().ok().or_else(|| seconds(value));
        settings.grace_s = Some(if value == "-1" { 0 } else { seconds.ok_or_else(|| wrong("GraceTime"))? });
    } else if word.is("preemptmode", 8) {
        settings.preempt_mode = Some(preempt_mode(word)?);
    } else if word.is("preemptexempttime", 8) {
        let bad = || Stop::error(format!(" Bad PreemptExemptTime format: {}", word.text));
        settings.preempt_exempt_s = Some(if value == "-1" { NO_TIME } else { seconds(value).ok_or_else(bad)? });
    } else if word.is_list("preempt", 7) {
        settings.preempt = Some(name_changes(word, settings.preempt.take())?);
    } else if word.is("priority", 3) {
        let priority = if matches!(value, "" | "-1") { Some(0) } else { value.parse().ok() };
        settings.priority = Some(priority.ok_or_else(|| wrong("Priority"))?);
    } else if word.is("usagefactor", 6) {
        settings.usage_factor = Some(factor(value).ok_or_else(|| wrong("UsageFactor"))?);
    } else if word.is("usagethreshold", 6) {
        settings.usage_threshold = Some(factor(value).ok_or_else(|| wrong("UsageThreshold"))?);
    } else if word.is("limitfactor", 6) {
        settings.limit_factor = Some(factor(value).ok_or_else(|| wrong("LimitFactor"))?);
    } else if word.is("rawusage", 7) {
        settings.reset_usage = is_reset(word)?;
    } else {
        return Err(word.unknown_option());
    }
    Ok(())
}

/// Flags as Slurm writes them.
fn flags(word: &Word, earlier: Option<NameChanges>) -> Result<NameChanges, Stop> {
    if word.names().is_empty() {
        return Err(Stop::unknown_flag(word.value()));
    }
    let changes = name_changes(word, earlier)?;
    let all = |names: &[String]| {
        let mut flags = names.iter().map(|name| QosFlag::parse(name)).collect::<Option<Vec<_>>>()?;
        flags.sort_unstable();
        Some(flags.into_iter().map(|flag| flag.text().to_owned()).collect())
    };
    let (add, remove) = (all(&changes.add), all(&changes.remove));
    let known = add.zip(remove).map(|(add, remove)| NameChanges { replace: changes.replace, add, remove });
    known.ok_or_else(|| Stop::unknown_flag(word.value()))
}

fn cleared() -> NameChanges {
    NameChanges { replace: true, ..NameChanges::default() }
}

fn seconds(text: &str) -> Option<u32> {
    time::parse_seconds(text).ok()?.and_then(|seconds| u32::try_from(seconds).ok())
}

/// As the cluster keeps it; empty: its own.
fn preempt_mode(word: &Word) -> Result<String, Stop> {
    let mode = word.value().to_lowercase();
    if MODES_OF_CLUSTER.iter().any(|name| mode == *name) {
        return Ok(String::new());
    }
    let full = |part: &str| PREEMPT_MODES.iter().find(|name| is_short_for(part, name, 1)).copied();
    let mut modes: Vec<&str> = mode
        .split(',')
        .map(full)
        .collect::<Option<_>>()
        .ok_or_else(|| Stop::error(format!(" Bad Preempt Mode given: {}", word.text)))?;
    modes.sort_unstable();
    Ok(modes.join(","))
}

/// A decimal number in millionths.
fn factor(text: &str) -> Option<u64> {
    if matches!(text, "" | "-1") {
        return Some(NO_FACTOR);
    }
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    let digits = |text: &str| text.len() <= 9 && text.bytes().all(|byte| byte.is_ascii_digit());
    if !digits(whole) || !digits(part) || whole.len() + part.len() == 0 {
        return None;
    }
    let part = format!("{part:0<6.6}");
    Some(format!("0{whole}").parse::<u64>().ok()? * 1_000_000 + part.parse::<u64>().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_are_kept_in_millionths() {
        for (text, expected) in [("2.5", Some(2_500_000)), ("1", Some(1_000_000)), (".5", Some(500_000))] {
            assert_eq!(factor(text), expected, "{text}");
        }
        assert_eq!((factor("-1"), factor("abc"), factor(".")), (Some(NO_FACTOR), None, None));
    }

    #[test]
    fn modes_are_known_or_refused() {
        let mode = |text: &str| preempt_mode(&Word::parse(text));
        assert_eq!(mode("preemptmode=Suspend,gang"), Ok("gang,suspend".to_owned()));
        assert_eq!(mode("preemptmode=off"), Ok(String::new()));
        assert!(mode("preemptmode=bogus").is_err());
    }
}
