//! Seeds with fence devices of all behaviours, under random faults. Single scenarios of
//! fencing are in `stories.rs`.

use crate::seed::once;

const STORMS: [u64; 2] = [2, 4];

#[test]
fn promises_hold_under_faults_where_nodes_are_fenced() {
    for seed in STORMS {
        once(seed, &["--fencing"]);
    }
}
