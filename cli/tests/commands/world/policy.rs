//! Shares and priorities, with the numbers of a site on Slurm 22.05.8. The golden files are what that printed.

use muster_proto::durable::{UsageSubject, usage_subject::Kind};
use muster_proto::wire::{
    AccountPlace, PriorityFactor, PriorityInfo, PriorityList, PriorityWeights, ShareInfo, UsageReport, UsageTotal,
};

const PARENT: u32 = u32::MAX;
const INFINITE: f64 = f64::INFINITY;

/// In units of 2^-32.
fn fixed(value: f64) -> u64 {
    if value == INFINITE { u64::MAX } else { (value * (1_u64 << 32) as f64).round() as u64 }
}

/// Of a site with the fair tree.
pub(crate) fn shares() -> Vec<ShareInfo> {
    let mut shares = vec![
        share(1, "root", "", 0, 1, 73_999, [0.0, 0.0, 1.0], None),
        share(2, "root", "root", 1, 1, 0, [0.142_857, 0.0, 0.0], Some((1.0, INFINITE))),
        share(3, "pt", "", 1, 5, 22_001, [0.714_286, 0.297_317, 0.297_317], Some((0.0, 2.402_437))),
        share(4, "pa", "", 2, 3, 21_998, [0.375, 0.297_277, 0.999_864], Some((0.0, 0.375_051))),
        share(7, "pa", "alice", 3, 1, 15_998, [0.5, 0.216_201, 0.727_273], Some((0.333_333, 0.687_5))),
        share(8, "pa", "bob", 3, 1, 5_999, [0.5, 0.081_075, 0.272_727], Some((0.5, 1.833_333))),
        share(5, "pb", "", 2, PARENT, 2, [0.714_286, 0.000_041, 0.000_136], None),
        share(9, "pb", "bob", 3, PARENT, 2, [0.714_286, 0.000_041, 0.000_136], Some((0.833_333, 0.0))),
        share(10, "pb", "carol", 3, 5, 0, [0.625, 0.0, 0.0], Some((0.833_333, INFINITE))),
        share(6, "pz", "", 1, 1, 51_998, [0.142_857, 0.702_683, 0.702_683], Some((0.0, 0.203_302))),
        share(11, "pz", "carol", 2, 1, 51_998, [1.0, 0.702_683, 1.0], Some((0.166_667, 1.0))),
    ];
    shares[0].norm_usage = None;
    shares[9].limit_minutes = "cpu=100000,gres/gpu=50000".to_owned();
    shares[10].partition = "high".to_owned();
    for at in [0, 9, 10] {
        shares[at].running_minutes = tres(119_133, 11_913_333, 59_566);
    }
    shares
}

fn tres(cpus: u32, memory: u32, gpus: u32) -> String {
    format!("cpu={cpus},mem={memory},energy=0,node={gpus},billing={cpus},fs/disk=0,vmem=0,pages=0,gres/gpu={gpus}")
}

/// `parts`: `NormShares`, `NormUsage` and `EffectvUsage`. `rank`: `FairShare` and `LevelFS`.
#[expect(clippy::too_many_arguments, reason = "a row of a table")]
fn share(
    association: u32,
    account: &str,
    user: &str,
    depth: u32,
    shares: u32,
    raw_usage: u64,
    parts: [f64; 3],
    rank: Option<(f64, f64)>,
) -> ShareInfo {
    ShareInfo {
        association,
        account: account.to_owned(),
        user: user.to_owned(),
        depth,
        shares,
        norm_shares: Some(fixed(parts[0])),
        raw_usage,
        norm_usage: Some(fixed(parts[1])),
        effective_usage: fixed(parts[2]),
        fair_share: rank.map(|(factor, _)| fixed(factor)).filter(|_| !user.is_empty()),
        level: rank.map(|(_, level)| fixed(level)).filter(|_| shares != PARENT),
        used_minutes: tres((raw_usage / 60) as u32, (raw_usage / 60 * 100) as u32, 0),
        running_minutes: tres(0, 0, 0),
        ..ShareInfo::default()
    }
}

/// A job in two partitions, one with a nice value, and one whose priority an administrator set.
pub(crate) fn priorities() -> PriorityList {
    let weights = PriorityWeights {
        age: 86_400,
        association: 1_000,
        fair_share: 100_000,
        job_size: 3_200,
        partition: 4_000,
        qos: 5_000,
        tres: "CPU=3200,Mem=3200,GRES/gpu=800".to_owned(),
    };
    let high = PriorityInfo {
        partition: "high".to_owned(),
        priority: 38_083,
        partition_factor: factor("", 1.0, 4_000),
        ..with_gpu()
    };
    let bob = PriorityInfo { user: 0, user_name: "root".to_owned(), fair_share: factor("", 0.5, 50_000), ..job(7) };
    let set = PriorityInfo {
        job_id: 12,
        partition: "main".to_owned(),
        user: 1_001,
        user_name: "alice".to_owned(),
        priority: 1_234,
        ..PriorityInfo::default()
    };
    let priorities = vec![
        PriorityInfo { priority: 39_886, nice: 7, qos: factor("", 1.0, 5_000), ..job(5) },
        with_gpu(),
        high,
        PriorityInfo { priority: 51_560, ..bob },
        set,
    ];
    PriorityList { jobs_wait: false, priorities, weights: Some(weights) }
}

fn job(job_id: u32) -> PriorityInfo {
    PriorityInfo {
        job_id,
        partition: "main".to_owned(),
        user: 1_001,
        user_name: "alice".to_owned(),
        account: "pa".to_owned(),
        qos_name: "normal".to_owned(),
        age: factor("", 0.0, 0),
        association: factor("", 0.0, 0),
        fair_share: factor("", 1.0 / 3.0, 33_333),
        job_size: factor("", 0.140_625, 450),
        partition_factor: factor("", 0.25, 1_000),
        qos: factor("", 0.0, 0),
        tres: [factor("cpu", 0.031_25, 100), factor("mem", 0.003_125, 10)].into_iter().flatten().collect(),
        ..PriorityInfo::default()
    }
}

fn with_gpu() -> PriorityInfo {
    let tres = [factor("cpu", 0.031_25, 100), factor("mem", 0.031_25, 100), factor("gres/gpu", 0.125, 100)];
    PriorityInfo { priority: 35_083, tres: tres.into_iter().flatten().collect(), ..job(6) }
}

fn factor(tres: &str, value: f64, weighted: u64) -> Option<PriorityFactor> {
    Some(PriorityFactor { value: fixed(value), weighted, tres: tres.to_owned() })
}

/// Two days of a cluster with 32 CPUs.
pub(crate) fn usage() -> UsageReport {
    let used = |account: &str, user: &str, wckey: &str, cpus, seconds| {
        let subject = UsageSubject {
            kind: Kind::Allocated.into(),
            account: account.to_owned(),
            user: user.to_owned(),
            wckey: wckey.to_owned(),
            cpus,
            qos: if cpus > 2 { "fast" } else { "normal" }.to_owned(),
            record: 0,
        };
        total(subject, seconds)
    };
    let site = |kind: Kind, seconds| total(UsageSubject { kind: kind.into(), ..UsageSubject::default() }, seconds);
    let totals = vec![
        used("pa", "alice", "k1", 60, 15_000),
        used("pa", "alice", "k2", 2, 6_600),
        used("pa", "bob", "", 2, 10_800),
        used("pb", "bob", "", 300, 1_800),
        used("pz", "carol", "", 1, 5_490),
        total(UsageSubject { kind: Kind::ReservedUsed.into(), record: 1, ..UsageSubject::default() }, 1_200),
        site(Kind::InUse, 39_690),
        site(Kind::Total, 32 * 2 * 86_400),
        site(Kind::Down, 25_920),
        site(Kind::PlannedDown, 427),
        site(Kind::Planned, 9_999),
        site(Kind::Overcommitted, 1_554),
    ];
    let place = |(name, parent): (&str, &str)| AccountPlace { name: name.to_owned(), parent: parent.to_owned() };
    let accounts = [("root", ""), ("pt", "root"), ("pa", "pt"), ("pb", "pt"), ("pz", "root")].map(place).into();
    let tres = ["cpu", "mem", "energy", "node", "billing", "gres/gpu"].map(str::to_owned).into();
    UsageReport { totals, accounts, tres }
}

fn total(subject: UsageSubject, seconds: u64) -> UsageTotal {
    let amounts = [("cpu", seconds), ("mem", seconds * 100), ("billing", seconds), ("gres/gpu", seconds / 8)];
    let tres_seconds = amounts.map(|(name, amount)| (name.to_owned(), amount)).into();
    UsageTotal { subject: Some(subject), tres_seconds }
}
