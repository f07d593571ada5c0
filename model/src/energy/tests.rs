use muster_proto::durable::EnergyShare;
use proptest::prelude::*;

use super::*;
use crate::agent::AttemptKey;

const RANGE_J: u64 = 100_000;

fn counter(joules: u64, range_j: u64, gpus: Option<Vec<u32>>) -> Sample {
    let value = MeterValue::Counter { microjoules: joules * 1_000_000, range_uj: range_j * 1_000_000 };
    Sample { meter: format!("{gpus:?}"), gpus, value }
}

fn package(joules: u64) -> [Sample; 1] {
    [counter(joules % RANGE_J, RANGE_J, None)]
}

/// Jobs with so many of 8 CPUs, and as many shards of GPU 0. One with none has ended.
fn jobs(cpus: &[u32]) -> Shares {
    let share = |cpus: u32| (cpus != 0).then(|| EnergyShare { cpus, node_cpus: 8, gpus: [(0, cpus.into())].into() });
    (0..).zip(cpus).map(|(sluid, cpus)| ((AttemptKey { sluid, attempt: 1 }, None), share(*cpus))).collect()
}

fn started(samples: &[Sample], cpus: &[u32]) -> Ledger {
    let mut ledger = Ledger::default();
    ledger.add(samples, 0);
    ledger.set_shares(jobs(cpus), 0);
    ledger
}

/// The node's joules, and those of each job with whether they are an estimate.
fn totals(ledger: &Ledger) -> (u64, Vec<(u64, bool)>) {
    let reading = ledger.reading(None).unwrap();
    (reading.joules, reading.attempts.iter().filter_map(|it| it.energy).map(|it| (it.joules, it.is_estimate)).collect())
}

#[test]
fn jobs_get_their_shares_across_a_wrap_and_only_a_whole_node_is_measured() {
    for (cpus, expected) in [
        (&[8][..], vec![(800, false)]),
        (&[1, 4], vec![(100, true), (400, true)]),
        (&[8, 8], vec![(400, true), (400, true)]),
    ] {
        let mut ledger = started(&package(RANGE_J - 300), cpus);
        ledger.add(&package(500), 2_000);
        assert_eq!(totals(&ledger), (800, expected));
        assert_eq!(ledger.reading(None).map(|it| (it.watts, it.average_watts)), Some((400, 400)));
    }
}

#[test]
fn wraps_during_a_long_gap_are_estimated_from_the_last_power() {
    let mut ledger = started(&package(0), &[8]);
    ledger.add(&package(300), 1_000);
    ledger.add(&package(1_050_000), 3_600_000);
    assert_eq!(totals(&ledger), (1_050_000, vec![(1_050_000, true)]));
}

#[test]
fn a_new_boot_keeps_the_totals_and_is_no_wrap() {
    let mut ledger = started(&package(5_000), &[]);
    ledger.add(&package(5_300), 90_000);
    ledger.set_origin("second boot".to_owned());
    ledger.add(&package(20), 1_000);
    ledger.add(&package(70), 2_000);
    assert_eq!(totals(&ledger).0, 350);
}

#[test]
fn a_gpu_is_divided_by_shards_and_its_counter_may_be_reset() {
    let gpus = |joules| [0, 1].map(|index| counter(joules, 0, Some(vec![index])));
    let mut ledger = started(&gpus(9_000), &[1, 3]);
    ledger.add(&gpus(400), 1_000);
    assert_eq!(totals(&ledger), (800, vec![(100, true), (300, true)]));
}

#[test]
fn a_meter_that_returns_charges_a_job_only_for_its_own_time() {
    let mut ledger = started(&package(0), &[]);
    ledger.add(&[], 9_000);
    ledger.set_shares(jobs(&[8]), 9_000);
    ledger.add(&package(1_000), 10_000);
    assert_eq!(totals(&ledger), (1_000, vec![(100, true)]));
}

#[test]
fn energy_from_samples_of_power_is_an_estimate() {
    let bmc = |watts: u64| [Sample { meter: String::new(), gpus: None, value: MeterValue::Milliwatts(watts * 1_000) }];
    let mut ledger = started(&bmc(100), &[8]);
    ledger.add(&bmc(300), 30_000);
    assert_eq!(totals(&ledger), (6_000, vec![(6_000, true)]));
}

#[test]
fn a_temperature_that_wavers_keeps_its_degree() {
    assert_eq!([21_400, 21_600, 20_100, 22_000].map(|it| whole_degrees(it, Some(21))), [21, 21, 21, 22]);
    assert_eq!([21_500, -1_600].map(|it| whole_degrees(it, None)), [22, -2]);
}

proptest! {
    #[test]
    fn jobs_and_idle_time_add_up_to_the_meter(rounds in prop::collection::vec((0..RANGE_J, [0..6_u32, 0..6, 0..6]), 1..40)) {
        let (mut ledger, mut meter, mut idle_eighths) = (started(&package(0), &[]), 0, 0);
        for (second, (joules, cpus)) in (0_u64..).zip(rounds) {
            ledger.set_shares(jobs(&cpus), second * 1_000);
            meter += joules;
            idle_eighths += joules * u64::from(8_u32.saturating_sub(cpus.iter().sum()));
            ledger.add(&package(meter), (second + 1) * 1_000);
        }
        let (total, of_jobs) = totals(&ledger);
        let parts = of_jobs.iter().map(|(joules, _)| joules).sum::<u64>() + idle_eighths / 8;
        prop_assert_eq!(total, meter);
        // Each of the four parts is rounded down.
        prop_assert!((parts..=parts + 4).contains(&meter));
    }
}

#[test]
fn a_counter_that_stands_still_gives_an_estimate_only_if_the_job_ends_so() {
    let mut ledger = started(&package(100), &[8]);
    ledger.add(&package(100), 1_000);
    assert_eq!(totals(&ledger).1, [(0, false)]);
    let last = ledger.reading(Some(AttemptKey { sluid: 0, attempt: 1 })).unwrap();
    assert_eq!(last.attempts[0].energy.map(|it| it.is_estimate), Some(true));
}
