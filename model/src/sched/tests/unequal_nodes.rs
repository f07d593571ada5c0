//! Nodes of few shapes, of which no two have the same memory. What is computed by shape equals what each node gives by itself.

use std::sync::Arc;

use proptest::prelude::*;

use crate::sched::demand::Demand;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::shape::Shape;
use crate::sched::testing::{World, class};
use crate::sched::tests::properties::flags;

const SITE: &str = "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\n";
const SHAPES: [&str; 2] = ["CoresPerSocket=4 Gres=gpu:2", "Sockets=2 CoresPerSocket=4 ThreadsPerCore=2"];

fn line(number: usize, (shape, mib, has_feature): (usize, u32, bool)) -> String {
    format!("NodeName=n{number} {} RealMemory={mib} Features={}\n", SHAPES[shape], if has_feature { "x" } else { "y" })
}

fn prepared(lines: &str, flags: &str) -> Option<(Pool, Prepared)> {
    let pool = World::of(&format!("{SITE}{lines}"), &["debug Nodes=ALL"]).standing().pool;
    let scope = Scope { partition: "debug".into(), reservation: 0 };
    let prepared = Prepared::new(&pool, &Arc::new(class(flags)), &scope, &pool.inventory.partitions["debug"]).ok()?;
    Some((pool, prepared))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn each_node_takes_what_it_would_take_alone(
        nodes in prop::collection::vec((0..SHAPES.len(), 100u32..2_500, any::<bool>()), 1..20),
        flags in flags(),
        memory in prop::sample::select(&["", "--mem=900", "--mem-per-cpu=300", "--mem-per-cpu=150 -C x"][..]),
    ) {
        let flags: Vec<&str> = flags.split(' ').filter(|word| !word.starts_with("--mem")).chain([memory]).collect();
        let (flags, lines) = (flags.join(" "), Vec::from_iter(nodes.into_iter().enumerate().map(|(at, it)| line(at, it))));
        let Some((pool, all)) = prepared(&lines.concat(), &flags) else { return Ok(()) };
        let shape = Shape::of(&pool, &all, &pool.inventory.partitions["debug"].positions);
        for (position, line) in (0..).zip(&lines) {
            let node_type = pool.inventory.node(position).node_type;
            let capacity = all.capacities.get(node_type);
            if let Some((_, alone)) = prepared(line, &flags) {
                prop_assert_eq!(capacity, alone.capacities.get(0), "{}", line);
            }
            if let Some(even @ Shape::Even(count, _)) = &shape {
                let portion = all.request.even_portion(*count);
                let own = capacity.filter(|it| it.takes(portion)).and_then(|_| all.planned_amounts(&pool, node_type, portion));
                prop_assert_eq!(even.need(&pool, position), own, "{}", line);
            }
        }
        let each = (0..pool.totals.len() as u32).filter_map(|node_type| all.least_amounts(&pool, node_type));
        prop_assert_eq!(Demand::of(&all, &pool).map(|it| it.each), each.reduce(|one, other| one.min(other)));
    }
}
