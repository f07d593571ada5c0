//! Fair share against naive references, which follow the formulas of Slurm's documentation in floating point.

use std::collections::BTreeMap;

use muster_proto::durable::AssociationRow;
use proptest::prelude::*;

use crate::accounting::{Accounting, Formula, ONE, ROOT, fair_shares};

#[derive(Clone, Copy, Debug)]
struct Member {
    parent: usize,
    shares: u32,
    /// `None`: an account.
    used: Option<u64>,
}

/// The root is the first one.
#[derive(Debug)]
struct Site(Vec<Member>);

impl Site {
    fn of(members: &[(usize, u32, Option<u64>)]) -> Self {
        let all = [&(0, 1, None)].into_iter().chain(members);
        Self(all.map(|&(parent, shares, used)| Member { parent, shares, used }).collect())
    }

    fn children(&self, at: usize) -> impl Iterator<Item = usize> {
        (1..self.0.len()).filter(move |it| self.0[*it].parent == at)
    }

    fn users(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(|it| self.0[*it].used.is_some())
    }

    fn usage(&self, at: usize) -> f64 {
        self.0[at].used.map_or_else(|| self.children(at).fold(0.0, |sum, it| sum + self.usage(it)), |used| used as f64)
    }

    fn shares(&self, at: usize) -> (f64, f64) {
        (self.0[at].shares.into(), self.children(self.0[at].parent).map(|it| f64::from(self.0[it].shares)).sum())
    }

    /// `LevelFS` of each association from the top down to this one. One division, so that equal ratios tie.
    fn levels(&self, at: usize) -> Vec<f64> {
        if at == 0 {
            return Vec::new();
        }
        let (parent, (own, all), used) = (self.0[at].parent, self.shares(at), self.usage(at));
        let level = if used == 0.0 { f64::INFINITY } else { own * self.usage(parent) / (all * used) };
        [self.levels(parent), vec![level]].concat()
    }

    /// A user that ties with an account stands with the best member of it.
    fn tree(&self, user: usize) -> f64 {
        let all: Vec<Vec<f64>> = (0..self.0.len()).map(|it| self.levels(it)).collect();
        let best = |own: &Vec<f64>| {
            all.iter().filter(|it| it.starts_with(own)).max_by(|one, other| one.partial_cmp(other).unwrap()).unwrap()
        };
        self.users().filter(|it| best(&all[*it]) <= best(&all[user])).count() as f64 / self.users().count() as f64
    }

    /// Normalised shares and effective usage.
    fn classic(&self, at: usize, is_oblivious: bool) -> (f64, f64) {
        let (parent, (own, all)) = (self.0[at].parent, self.shares(at));
        let (part, usage) = (own / all, self.usage(at) / self.usage(0).max(1.0));
        if parent == 0 {
            return (part, usage);
        }
        let (shares, effective) = self.classic(parent, is_oblivious);
        if !is_oblivious {
            return (shares * part, usage + (effective - usage) * part);
        }
        let (above, local) = (effective / shares, self.usage(at) / self.usage(parent).max(1.0) / part);
        let k = if above.ln() * local.ln() <= 0.0 { 1.0 / (1.0 + (5.0 * above.ln()).powi(2)) } else { 1.0 };
        (shares * part, above * local.powf(k) * shares * part)
    }

    /// The factors of all users, as Muster computes them.
    fn factors(&self, formula: Formula) -> Vec<f64> {
        let (mut accounting, mut usage) = (Accounting::default(), BTreeMap::new());
        let name = |at: usize| if at == 0 { ROOT.to_owned() } else { format!("n{at}") };
        for (at, member) in self.0.iter().enumerate() {
            let row = AssociationRow { association: at as u32, shares: member.shares, ..AssociationRow::default() };
            accounting.put_association(match member.used {
                Some(_) => AssociationRow { account: name(member.parent), user: name(at), ..row },
                None if at == 0 => AssociationRow { account: name(at), ..row },
                None => AssociationRow { account: name(at), parent: name(member.parent), ..row },
            });
            usage.insert(at as u32, self.usage(at) as u64);
        }
        let shares = fair_shares(&accounting, &usage, formula);
        self.users().map(|user| shares[&(user as u32)].factor as f64 / ONE as f64).collect()
    }

    fn expect(&self, formula: Formula, expected: &[f64]) {
        let found = self.factors(formula);
        let is_near = found.iter().zip(expected).all(|(one, other)| (one - other).abs() < 1e-4);
        assert!(is_near && found.len() == expected.len(), "{formula:?}: {found:?}, not {expected:?}");
    }
}

/// Small numbers, so that there are many ties; times a large one, as real usage is.
fn sites() -> impl Strategy<Value = Site> {
    let member = (0..100_usize, 1..4_u32, prop::option::weighted(0.65, 0..4_u64));
    (prop::collection::vec(member, 1..20), 0..48).prop_map(|(mut members, doublings)| {
        let mut accounts = vec![0];
        for (at, (parent, _, used)) in (1..).zip(&mut members) {
            (*parent, *used) = (accounts[*parent % accounts.len()], used.map(|used| used << doublings));
            accounts.extend(used.is_none().then_some(at));
        }
        Site::of(&members)
    })
}

proptest! {
    #[test]
    fn the_fair_tree_ranks_users_by_the_levels_above_them(site in sites()) {
        site.expect(Formula::Tree, &site.users().map(|user| site.tree(user)).collect::<Vec<_>>());
    }

    #[test]
    fn the_other_formulas_are_those_of_the_documentation(site in sites(), dampening in 1..4_u32) {
        for (formula, is_oblivious) in [(Formula::Classic(dampening), false), (Formula::DepthOblivious(dampening), true)] {
            let factor = |(shares, usage): (f64, f64)| (-usage / shares / f64::from(dampening)).exp2();
            site.expect(formula, &site.users().map(|user| factor(site.classic(user, is_oblivious))).collect::<Vec<_>>());
        }
    }
}
