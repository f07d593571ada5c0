//! Replays the inputs that the fuzzer kept, and some random bytes. Takes seconds, and needs no fuzzer.

use std::path::Path;

use muster_fuzz::{TARGETS, run};
use proptest::prelude::*;

#[test]
fn every_corpus_is_answered() {
    for (name, target) in TARGETS {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(name);
        let entries: Vec<_> = std::fs::read_dir(&folder).unwrap_or_else(|why| panic!("{name}: {why}")).collect();
        assert!(!entries.is_empty(), "{name} has no corpus");
        for entry in entries {
            let path = entry.unwrap().path();
            let data = std::fs::read(&path).unwrap();
            let answered = std::panic::catch_unwind(|| target(&data));
            assert!(answered.is_ok(), "{name} fails on {}", path.display());
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_planned_is_accepted_whatever_happened_before(data in prop::collection::vec(any::<u8>(), 0..200)) {
        run("planner", &data);
    }

    #[test]
    fn any_bytes_are_answered(data in prop::collection::vec(any::<u8>(), 0..200)) {
        for (_, target) in TARGETS {
            target(&data);
        }
    }
}
