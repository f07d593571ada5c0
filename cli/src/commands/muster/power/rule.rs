//! Reads the options of `muster power set`.

use muster_dialect::date;
use muster_proto::durable::PowerRule;
use muster_proto::durable::power_rule::Selector;

use crate::commands::muster::command_line::Arguments;
use crate::connect::zone;

const SELECTORS: [(&str, Selector); 4] = [
    ("nodes", Selector::Nodes),
    ("rack", Selector::Rack),
    ("feature", Selector::Feature),
    ("partition", Selector::Partition),
];

pub(super) fn read(arguments: &Arguments<'_>, now_ms: u64) -> Result<PowerRule, String> {
    let mut given = SELECTORS.into_iter().filter_map(|(long, selector)| Some((selector, arguments.value(long)?)));
    let (selector, selection) = given.next().unzip();
    if given.next().is_some() {
        return Err("give only one of --nodes, --rack, --feature and --partition".to_owned());
    }
    let value = |long: &str, what: &str, parse: &dyn Fn(&str) -> Option<u32>| {
        arguments.value(long).map(|text| parse(text).ok_or_else(|| format!("--{long} takes {what}"))).transpose()
    };
    let now_s = (now_ms / 1_000).cast_signed();
    let seen_from = |text: &str, at_s: i64| u32::try_from(date::parse(text, at_s, &zone()).ok()?).ok();
    let seconds = |text: &str| seen_from(text, now_s);
    let time = |long: &str| value(long, "a time before 2106, such as 2027-01-24T18:00 or now+2hours", &seconds);
    let watts = |long: &str| value(long, "whole watts up to 4294M, such as 800, 40k or 2M", &parse_watts);
    let number = |long: &str| value(long, "a whole number from 0", &|text| text.parse().ok());
    let (mut start_s, end_s) = (time("start")?, time("end")?);
    // A time of day means the next one. But at 18:00, the period from 17:00 to 20:00 has begun.
    let time_of_day = arguments.value("start").filter(|text| text.chars().all(|it| it.is_ascii_digit() || it == ':'));
    if let Some(text) = time_of_day.filter(|_| end_s.is_some() && start_s > end_s) {
        start_s = seen_from(text, now_s - 86_400);
    }
    Ok(PowerRule {
        name: arguments.operand().to_owned(),
        selector: selector.map(i32::from),
        selection: selection.unwrap_or_default().to_owned(),
        budget_watts: watts("budget")?,
        start_s,
        end_s,
        idle_watts: watts("idle-watts")?,
        cpu_watts: watts("cpu-watts")?,
        gpu_watts: watts("gpu-watts")?,
        max_inlet_celsius: number("max-inlet")?,
        cooling: number("cooling")?,
    })
}

fn parse_watts(text: &str) -> Option<u32> {
    let text = text.strip_suffix('W').unwrap_or(text);
    let units = [("k", 1_000), ("K", 1_000), ("M", 1_000_000), ("", 1)];
    let (digits, factor) = units.into_iter().find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, factor)))?;
    digits.parse::<u32>().ok()?.checked_mul(factor)
}
