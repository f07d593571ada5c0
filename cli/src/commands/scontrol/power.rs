//! `scontrol power up|down [asap|force] ALL|LIST [Reason=TEXT]`: a short form of `scontrol update State=POWER_…`.

use super::{Control, update};

const USAGE: &str = "usage: scontrol power up|down [asap|force] ALL|NODES [Reason=TEXT]";

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let (pairs, plain): (Vec<&String>, Vec<&String>) = words.iter().partition(|word| word.contains('='));
    if let Some(other) = pairs.iter().find(|pair| !pair.to_ascii_lowercase().starts_with("reason=")) {
        return control.fail(&format!("power {other}: not supported by this version"));
    }
    let Some((nodes, how)) = plain.split_last() else { return control.fail(USAGE) };
    let how: Vec<String> = how.iter().map(|word| word.to_ascii_uppercase()).collect();
    let state = how.join("_");
    if !["UP", "DOWN", "DOWN_ASAP", "DOWN_FORCE"].contains(&state.as_str()) {
        return control.fail(USAGE);
    }
    if control.site().is_ok_and(|site| !site.config.power.is_on()) {
        return control.fail("scontrol_power_nodes error:Invalid power action");
    }
    let mut update = vec![format!("NodeName={nodes}"), format!("State=POWER_{state}")];
    update.extend(pairs.into_iter().cloned());
    update::run(control, &update)
}
