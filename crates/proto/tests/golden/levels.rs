//! A stored message or enum that was released gets no new number below those of feature level 4.

use muster_proto::field_levels::NUMBERS_PER_LEVEL;

use crate::contracts;

/// Each stored message and enum of feature level 3, with its numbers. This file never changes.
const LEVEL_3: &str = include_str!("level-3.tsv");

/// Each stored message and enum, with the numbers of its fields or values.
fn numbers() -> Vec<(String, Vec<u64>)> {
    let pool = contracts();
    let messages = pool
        .all_messages()
        .filter(|message| !message.is_map_entry())
        .map(|message| (message.full_name().to_owned(), message.fields().map(|field| field.number().into()).collect()));
    let enums = pool
        .all_enums()
        .map(|of| (of.full_name().to_owned(), of.values().map(|value| value.number().unsigned_abs().into()).collect()));
    let stored = |(name, numbers): (String, _)| Some((name.strip_prefix("muster.durable.")?.to_owned(), numbers));
    messages.chain(enums).filter_map(stored).collect()
}

#[test]
fn the_number_of_a_new_stored_field_names_its_feature_level() {
    let numbers = numbers();
    let mut without_level = Vec::new();
    for (name, released) in LEVEL_3.lines().map(|line| line.split_once('\t').expect("NAME<tab>NUMBERS")) {
        let (_, now) = numbers.iter().find(|(known, _)| known == name).unwrap_or_else(|| panic!("{name} is gone"));
        let is_new = |number: &&u64| !released.split(' ').any(|old| old == number.to_string());
        let too_low = now.iter().filter(is_new).filter(|number| **number < 4 * NUMBERS_PER_LEVEL);
        without_level.extend(too_low.map(|number| format!("{name} = {number}")));
    }
    assert!(
        without_level.is_empty(),
        "level 4 has the numbers from 4000 (docs/internals/checklists.md): {without_level:?}"
    );
}
