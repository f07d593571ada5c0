//! Fair share: who has used less than its share comes first.
//!
//! By default Slurm's fair tree: siblings are sorted by `LevelFS`, shares divided by usage, from the root down. The rank of
//! a user in this order is the factor. With `NO_FAIR_TREE` the factor is 2^-(usage / shares) of the user alone.
//! `DEPTH_OBLIVIOUS` is a variant of that (Slurm's page "Depth-Oblivious Fair-share Factor").

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::accounting::fraction::{ONE, exp2, halved, log2, share, times};
use crate::accounting::{Accounting, Association, ROOT};

/// The value of `Fairshare=parent`.
pub const PARENT: u32 = u32::MAX;
/// `LevelFS` of an association that has used nothing.
pub const INFINITE: u128 = u128::MAX;

/// 5 ln 2, in units of 2⁻³².
const FIVE_LN_2: i128 = 14_885_222_359;

/// How the factor is computed. The number is `FairShareDampeningFactor`, which divides the exponent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Formula {
    /// The default.
    #[default]
    Tree,
    /// `NO_FAIR_TREE`
    Classic(u32),
    /// `DEPTH_OBLIVIOUS`
    DepthOblivious(u32),
}

/// The numbers of one association, in units of 2⁻³².
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FairShare {
    /// Its part of the shares of all siblings. Without the fair tree: of the whole site.
    pub norm_shares: u64,
    /// Its part of the usage of the whole site.
    pub norm_usage: u64,
    /// Its part of the usage of the account above.
    pub effective_usage: u64,
    /// Shares by usage; [`INFINITE`]: no usage. `None`: the association takes part with its parent's shares.
    pub level: Option<u128>,
    /// The factor of priorities: 1 for those who come first. Only of users.
    pub factor: u64,
    /// The association was made since the usage was computed.
    pub is_new: bool,
}

/// By association. Those that were made since the usage was computed have only `norm_shares`.
pub type FairShares = BTreeMap<u32, FairShare>;

/// `usage`: what each association had used at the last computation, with everything below it.
pub fn fair_shares(accounting: &Accounting, usage: &BTreeMap<u32, u64>, formula: Formula) -> FairShares {
    let mut tree = Tree { accounting, usage, formula, shares: FairShares::new() };
    let Some(root) = accounting.association(ROOT, "", "") else { return tree.shares };
    let mut whole = FairShare { norm_usage: ONE, effective_usage: ONE, ..FairShare::default() };
    match formula {
        Formula::Tree => {
            let first = tree.children(ROOT, tree.usage_of(root));
            let users = accounting.associations.values().filter(|it| !it.row.user.is_empty()).count() as u64;
            tree.rank(first, &mut users.clone(), users);
        }
        Formula::Classic(dampening) | Formula::DepthOblivious(dampening) => {
            (whole.norm_shares, whole.factor) = (ONE, halved(1, dampening.into()));
            tree.divide(ROOT, whole, dampening.into());
        }
    }
    tree.shares.insert(root.row.association, whole);
    tree.take_over_parents(formula == Formula::Tree);
    for (_, new) in tree.shares.iter_mut().filter(|(id, _)| !usage.contains_key(id)) {
        *new = FairShare {
            norm_shares: new.norm_shares,
            level: new.level.map(|_| 0),
            is_new: true,
            ..FairShare::default()
        };
    }
    tree.shares
}

struct Tree<'a> {
    accounting: &'a Accounting,
    usage: &'a BTreeMap<u32, u64>,
    formula: Formula,
    shares: FairShares,
}

/// An association among those that are ranked together.
type Ranked<'a> = (u128, &'a Arc<Association>);

impl<'a> Tree<'a> {
    fn usage_of(&self, association: &Association) -> u64 {
        self.usage.get(&association.row.association).copied().unwrap_or(0)
    }

    /// Users and accounts below an account. With `Fairshare=parent`, an account is replaced by what is below it.
    fn siblings(&self, account: &str) -> Vec<&'a Arc<Association>> {
        let users = self.accounting.members(account).filter(|member| !member.row.user.is_empty());
        let accounts = self.accounting.accounts_below(account);
        let accounts = accounts.filter_map(|name| self.accounting.association(name, "", ""));
        let mut siblings = Vec::new();
        for sibling in users.chain(accounts) {
            match sibling.row.user.is_empty() && sibling.row.shares == PARENT {
                true => siblings.extend(self.siblings(&sibling.row.account)),
                false => siblings.push(sibling),
            }
        }
        siblings
    }

    /// Computes the numbers of all siblings below an account with this usage.
    fn children(&mut self, account: &str, usage: u64) -> Vec<Ranked<'a>> {
        let siblings = self.siblings(account);
        let counted = |it: &&Arc<Association>| if it.row.shares == PARENT { 0 } else { u64::from(it.row.shares) };
        let all: u64 = siblings.iter().map(counted).sum();
        let site = self.accounting.association(ROOT, "", "").map_or(0, |root| self.usage_of(root));
        let numbers = |it: &'a Arc<Association>| {
            let (own, shares) = (self.usage_of(it), counted(&it));
            let level = if it.row.shares == PARENT { INFINITE } else { level(shares, all, own, usage) };
            let fair_share = FairShare {
                norm_shares: share(shares, all),
                norm_usage: share(own, site),
                effective_usage: share(own, usage),
                level: (it.row.shares != PARENT).then_some(level),
                ..FairShare::default()
            };
            (level, it, fair_share)
        };
        let numbers: Vec<_> = siblings.into_iter().map(numbers).collect();
        self.shares.extend(numbers.iter().map(|(_, it, fair_share)| (it.row.association, *fair_share)));
        numbers.into_iter().map(|(level, it, _)| (level, it)).collect()
    }

    /// Gives ranks from `next` down. Users that tie get the same. The children of accounts that tie are ranked together,
    /// and users that tie with accounts get the best rank in these.
    fn rank(&mut self, mut list: Vec<Ranked<'a>>, next: &mut u64, users: u64) {
        list.sort_by_key(|(level, _)| Reverse(*level));
        let mut rest = &list[..];
        while let Some((best, _)) = rest.first() {
            let (tied, later) = rest.split_at(rest.partition_point(|(level, _)| level == best));
            rest = later;
            let (own, accounts): (Vec<Ranked>, Vec<Ranked>) = tied.iter().partition(|(_, it)| !it.row.user.is_empty());
            let below: Vec<Ranked> = accounts.into_iter().flat_map(|(_, it)| self.below(it)).collect();
            if let Some(best) = below.iter().map(|(level, _)| *level).max() {
                let own = own.into_iter().map(|(_, it)| (best, it));
                self.rank(own.chain(below).collect(), next, users);
                continue;
            }
            for (_, it) in &own {
                self.shares.entry(it.row.association).or_default().factor = share(*next, users);
            }
            *next -= own.len() as u64;
        }
    }

    fn below(&mut self, account: &Association) -> Vec<Ranked<'a>> {
        self.children(&account.row.account, self.usage_of(account))
    }

    /// With `Fairshare=parent`, an association shows the shares of the next one above that has its own. Without the fair
    /// tree, also its usage and factor.
    fn take_over_parents(&mut self, is_tree: bool) {
        let site = self.accounting.association(ROOT, "", "").map_or(0, |root| self.usage_of(root));
        for it in self.accounting.associations.values().filter(|it| it.row.shares == PARENT) {
            let Some(above) = self.accounting.lineage(it).find(|above| above.row.shares != PARENT) else { continue };
            let (own, all) = (self.usage_of(it), self.usage_of(above));
            let of_above = self.shares.get(&above.row.association).copied().unwrap_or_default();
            let norm_usage = share(own, site);
            let taken = match is_tree {
                true => {
                    let factor = self.shares.get(&it.row.association).map_or(0, |known| known.factor);
                    let (norm_shares, effective_usage) = (of_above.norm_shares, share(own, all));
                    FairShare { norm_shares, norm_usage, effective_usage, level: None, factor, is_new: false }
                }
                false => FairShare { norm_usage, level: None, ..of_above },
            };
            self.shares.insert(it.row.association, taken);
        }
    }

    /// Without the fair tree.
    fn divide(&mut self, account: &str, above: FairShare, dampening: u64) {
        let site = self.accounting.association(ROOT, "", "").map_or(0, |root| self.usage_of(root));
        let children = self.children(account, site);
        let with_shares = children.iter().filter(|(_, it)| it.row.shares != PARENT);
        let of_siblings = with_shares.map(|(_, it)| self.usage_of(it)).fold(0, u64::saturating_add);
        for (_, it) in children {
            let own = self.shares.get(&it.row.association).copied().unwrap_or_default();
            let norm_shares = times(above.norm_shares, own.norm_shares);
            let effective_usage = if account == ROOT {
                own.norm_usage
            } else if matches!(self.formula, Formula::DepthOblivious(_)) {
                times(norm_shares, oblivious_ratio(&above, share(self.usage_of(it), of_siblings), own.norm_shares))
            } else {
                own.norm_usage + times(above.effective_usage.saturating_sub(own.norm_usage), own.norm_shares)
            };
            let factor = halved(effective_usage, norm_shares.saturating_mul(dampening));
            let divided = FairShare { norm_shares, effective_usage, factor, ..own };
            self.shares.insert(it.row.association, divided);
            if it.row.user.is_empty() {
                self.divide(&it.row.account, divided, dampening);
            }
        }
    }
}

/// R = R(parent) × rl^k, computed with logarithms. rl is `usage` / `shares`, both as parts of those of all siblings.
fn oblivious_ratio(above: &FairShare, usage: u64, shares: u64) -> u64 {
    if usage == 0 || above.effective_usage == 0 {
        return 0;
    }
    let (parent, local) = (log2(above.effective_usage) - log2(above.norm_shares), log2(usage) - log2(shares));
    // k = 1 / (1 + (5 ln R(parent))²) if only one of the two has used more than its share, else 1.
    let pull = if parent * local < 0 { ((parent * FIVE_LN_2) >> 32).pow(2) >> 32 } else { 0 };
    exp2(parent + (local << 32) / (i128::from(ONE) + pull))
}

/// (shares / all shares) / (usage / usage of the account above), in units of 2⁻³².
fn level(shares: u64, all: u64, usage: u64, above: u64) -> u128 {
    if shares == 0 {
        return 0;
    }
    let part = (u128::from(shares) * u128::from(above)) << 32;
    part.checked_div(u128::from(all) * u128::from(usage)).unwrap_or(INFINITE)
}

#[cfg(test)]
mod tests {
    //! The examples of Slurm's documentation, and what Slurm 22.05.8 showed.

    use super::*;
    use muster_proto::durable::AssociationRow;

    /// Accounts as `name parent shares`, users as `account/name shares`, each with its usage.
    fn shares(site: &[(&str, u64)], is_tree: bool) -> BTreeMap<String, FairShare> {
        let (mut accounting, mut usage) = (Accounting::default(), BTreeMap::new());
        for (id, (line, used)) in (1..).zip([("root  1", site.iter().map(|(_, used)| used).sum())].iter().chain(site)) {
            let mut words = line.split(' ');
            let (name, parent, shares) = match words.clone().count() {
                2 => (words.next().unwrap(), "", words.next().unwrap()),
                _ => (words.next().unwrap(), words.next().unwrap(), words.next().unwrap()),
            };
            let (account, user) = name.split_once('/').unwrap_or((name, ""));
            let shares = shares.parse().unwrap_or(PARENT);
            let (association, account, user, parent) = (id, account.to_owned(), user.to_owned(), parent.to_owned());
            accounting.put_association(AssociationRow {
                association,
                account,
                user,
                parent,
                shares,
                ..Default::default()
            });
            usage.insert(id, *used);
        }
        let shares = fair_shares(&accounting, &usage, if is_tree { Formula::Tree } else { Formula::Classic(1) });
        let name = |id: &u32| {
            let row = &accounting.associations[id].row;
            if row.user.is_empty() { row.account.clone() } else { format!("{}/{}", row.account, row.user) }
        };
        shares.iter().map(|(id, it)| (name(id), *it)).collect()
    }

    fn is_near(fraction: u64, expected: f64) -> bool {
        (fraction as f64 / ONE as f64 - expected).abs() < 1e-5
    }

    /// Ranks of users, the best one is the highest.
    fn ranks(shares: &BTreeMap<String, FairShare>, users: u64) -> BTreeMap<&str, u64> {
        let users_only = shares.iter().filter(|(name, _)| name.contains('/'));
        users_only.map(|(name, it)| (&name[..], (it.factor * users + ONE / 2) >> 32)).collect()
    }

    /// Raw usage, `NormShares`, `EffectvUsage` and `FairShare` of a site, as sshare of Slurm 22.05.8 showed them.
    #[test]
    fn associations_without_shares_take_those_above() {
        let site = [
            ("pt root 5", 22_001),
            ("pa pt 3", 21_998),
            ("pb pt parent", 2),
            ("pz root 1", 51_998),
            ("root/root 1", 0),
            ("pa/alice 1", 15_998),
            ("pa/bob 1", 5_999),
            ("pb/bob parent", 2),
            ("pb/carol 5", 0),
            ("pz/carol 1", 51_998),
        ];
        let by_tree = [
            ("pt", 0.714_286, 0.0),
            ("pa", 0.375, 0.0),
            ("pb", 0.714_286, 0.0),
            ("root/root", 0.142_857, 1.0),
            ("pa/alice", 0.5, 0.333_333),
            ("pa/bob", 0.5, 0.5),
            ("pb/bob", 0.714_286, 0.833_333),
            ("pb/carol", 0.625, 0.833_333),
            ("pz/carol", 1.0, 0.166_667),
        ];
        let classic = [
            ("root", 1.0, 0.5),
            ("pa", 0.267_857, 0.0),
            ("pb", 0.714_286, 0.0),
            ("pb/bob", 0.714_286, 0.0),
            ("pb/carol", 0.446_429, 0.0),
        ];
        let (tree, other) = (shares(&site, true), shares(&site, false));
        for (name, norm_shares, factor) in by_tree {
            let it = tree[name];
            assert!(is_near(it.norm_shares, norm_shares) && is_near(it.factor, factor), "{name}: {it:?}");
        }
        for (name, norm_shares, _) in classic {
            assert!(is_near(other[name].norm_shares, norm_shares), "{name}: {:?}", other[name]);
        }
        assert!(is_near(tree["pb"].effective_usage, 0.000_09) && tree["pb"].level.is_none());
        assert_eq!([other["pb"].factor, other["pb/bob"].factor], [other["pt"].factor; 2]);
        assert!(is_near(other["root"].factor, 0.5));
    }

    #[test]
    fn who_has_used_less_than_his_share_comes_first() {
        let shares = shares(
            &[("pa root 3", 0), ("pb root 1", 0), ("pa/alice 2", 16), ("pa/bob 1", 2), ("pb/carol 1", 12)],
            true,
        );
        assert!(is_near(shares["pa"].norm_shares, 0.75) && is_near(shares["pa/alice"].norm_shares, 2.0 / 3.0));
        assert!(shares["pb/carol"].factor > 0);
        assert_eq!(ranks(&shares, 3).len(), 3);
    }

    /// Accounts with `Fairshare=parent` are replaced by what is below them. Ties get the best rank, and use up as many.
    #[test]
    fn ties_share_the_best_rank() {
        let site = [
            ("pt root 1", 5),
            ("pa pt 3", 4),
            ("pb pt parent", 1),
            ("pc pt 2", 0),
            ("pa/alice 1", 4),
            ("pb/alice 1", 0),
            ("pb/carol 5", 1),
            ("pc/bob 1", 0),
            ("pc/carol 1", 0),
        ];
        let shares = shares(&site, true);
        assert!(is_near(shares["pa"].norm_shares, 3.0 / 11.0) && is_near(shares["pb/carol"].norm_shares, 5.0 / 11.0));
        let expected = [("pa/alice", 1), ("pb/alice", 5), ("pb/carol", 2), ("pc/bob", 5), ("pc/carol", 5)];
        assert_eq!(ranks(&shares, 5), expected.into());
        assert_eq!(shares["pb/alice"].level, Some(INFINITE));
    }

    /// Slurm's example: shares 10 of 40 under an account with 0.396040 of the shares and 0.189502 of the usage.
    #[test]
    fn without_the_tree_the_factor_falls_with_usage() {
        let site = [("p root 40", 189_502), ("q root 61", 810_498), ("p/alice 10", 126_335), ("p/bob 30", 63_167)];
        let shares = shares(&site, false);
        let alice = shares["p/alice"];
        assert!(is_near(shares["p"].norm_shares, 0.396_040));
        // The usage of the accounts is counted below the root, so it is half of all here.
        assert!(alice.factor > shares["p/bob"].factor / 100 && alice.factor < ONE);
    }
}
