//! `scontrol show assoc_mgr`. A limit and its use are written as `4(1)`, and `N` is no limit.

use std::collections::BTreeMap;
use std::fmt::Write;

use muster_dialect::printable::printable;
use muster_proto::durable::LimitKind::{
    self, GrpJobs, GrpJobsAccrue, GrpSubmitJobs, GrpTres, GrpTresMins, GrpTresRunMins, GrpWall,
};
use muster_proto::durable::{AssociationRow, Limit, QosRow, UserRow};
use muster_proto::wire::{AccountingList, LimitUse, ShareInfo};

use super::template::Form;
use crate::records::admin_level;

/// The uid that Slurm shows for a name that no user has.
const NO_UID: u32 = u32::MAX - 1;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Section {
    Users,
    Associations,
    Qos,
}

/// What the page is made of.
pub struct LimitsPage<'a> {
    /// With the use of limits.
    pub list: &'a AccountingList,
    /// In the order of the tree.
    pub shares: &'a [ShareInfo],
    /// The names of the tracked resources.
    pub tres: &'a [String],
    pub uid_of: &'a dyn Fn(&str) -> Option<u32>,
    pub shows_user: &'a dyn Fn(&String) -> bool,
    /// By account and user.
    pub shows_association: &'a dyn Fn(&String, &String) -> bool,
    pub form: &'a Form,
}

/// Limits beside their use.
struct Pairs<'a> {
    limits: &'a [Limit],
    used: &'a [Limit],
    tres: &'a [String],
}

impl LimitsPage<'_> {
    pub fn print(&self, sections: impl Iterator<Item = Section>) -> String {
        let (mut page, blank) =
            ("Current Association Manager state\n".to_owned(), if self.form.one_line { "" } else { "\n" });
        for section in sections {
            let (title, records): (_, Vec<Vec<String>>) = match section {
                Section::Users => ("User", self.list.users.iter().filter_map(|row| self.user(row)).collect()),
                Section::Associations => ("Association", self.associations()),
                Section::Qos => ("QOS", self.list.qos.iter().map(|row| self.qos(row)).collect()),
            };
            page += &format!("{blank}{title} Records\n{blank}");
            let gap = if self.form.one_line { " " } else { "\n    " };
            for lines in records {
                for (at, line) in lines.iter().enumerate() {
                    page += if at == 0 { "" } else { gap };
                    page += &printable(if self.form.one_line { line.trim() } else { line });
                }
                page.push('\n');
            }
        }
        page
    }

    fn user(&self, row: &UserRow) -> Option<Vec<String>> {
        if !(self.shows_user)(&row.name) {
            return None;
        }
        let (name, account, level) = (self.named(&row.name), &row.default_account, admin_level(row.admin_level()));
        let key = if row.default_wckey.is_empty() { "(null)" } else { &row.default_wckey };
        Some(vec![format!("UserName={name} DefAccount={account} DefWckey={key} AdminLevel={level}")])
    }

    fn named(&self, user: &str) -> String {
        if user.is_empty() { String::new() } else { format!("{user}({})", (self.uid_of)(user).unwrap_or(NO_UID)) }
    }

    fn associations(&self) -> Vec<Vec<String>> {
        let rows = self.list.associations.iter().filter_map(|it| Some((it.row.as_ref()?, it.in_force.as_ref()?)));
        let by_id: BTreeMap<u32, _> = rows.clone().map(|(row, in_force)| (row.association, (row, in_force))).collect();
        let tree = Tree::of(rows.map(|(row, _)| row));
        let uses: BTreeMap<u32, &LimitUse> = self.list.uses.iter().map(|it| (it.association, it)).collect();
        let defaults: BTreeMap<_, _> = self.list.users.iter().map(|it| (&it.name, &it.default_account)).collect();
        let lines = |share: &ShareInfo| {
            let (row, in_force) = by_id.get(&share.association)?;
            let used = uses.get(&row.association).map_or(&[][..], |it| &it.used);
            let (own, inherited) = (self.pairs(&row.limits, used), self.pairs(&in_force.limits, used));
            let mut lines = self.place(row, in_force, share, &tree, defaults.get(&row.user) == Some(&&row.account));
            lines.extend([own.jobs_and_accrue(), own.submitted_and_wall()].into_iter().chain(own.of_resources()));
            lines.extend(inherited.of_each_job_of_association());
            lines.push(format!("Comment={}", if row.comment.is_empty() { "(null)" } else { &row.comment }));
            Some(lines)
        };
        self.shares.iter().filter(|it| (self.shows_association)(&it.account, &it.user)).filter_map(lines).collect()
    }

    fn place(
        &self,
        row: &AssociationRow,
        in_force: &AssociationRow,
        share: &ShareInfo,
        tree: &Tree<'_>,
        is_default: bool,
    ) -> Vec<String> {
        let part = |value: Option<u64>| format!("{:.2}", value.unwrap_or(0) as f64 / (1_u64 << 32) as f64);
        let (account, user, partition) = (&row.account, self.named(&row.user), &row.partition);
        let parent = tree.accounts.get(row.parent.as_str()).map(|it| format!("{}({})", it.account, it.association));
        let (raw, norm, factor) = (row.shares.min(i32::MAX as u32), part(share.norm_shares), part(share.fair_share));
        let (usage, effective) = (share.raw_usage, part(Some(share.effective_usage)));
        vec![
            format!(
                "ClusterName={} Account={account} UserName={user} Partition={partition} Priority={} ID={}",
                self.list.cluster, in_force.priority, row.association
            ),
            format!("SharesRaw/Norm/Level/Factor={raw}/{norm}/{}/{factor}", tree.level_shares(row)),
            format!("UsageRaw/Norm/Efctv={usage}.00/{}/{effective}", part(share.norm_usage)),
            format!(
                "ParentAccount={} Lineage={} DefAssoc={}",
                parent.unwrap_or_default(),
                tree.lineage(row),
                if is_default { "Yes" } else { "No" }
            ),
        ]
    }

    fn qos(&self, row: &QosRow) -> Vec<String> {
        let uses = || self.list.uses.iter().filter(|it| it.qos == row.name);
        let all = uses().find(|it| it.user.is_empty() && it.account.is_empty());
        let pairs = self.pairs(&row.limits, all.map_or(&[], |it| &it.used));
        let mode = if row.preempt_mode.is_empty() { "OFF".to_owned() } else { row.preempt_mode.to_uppercase() };
        let mut lines = vec![
            format!("QOS={}({})", row.name, row.qos),
            format!("UsageRaw={}.000000", all.map_or(0, |it| it.raw_usage)),
            format!("{} {}", pairs.jobs_and_accrue(), pairs.submitted_and_wall()),
        ];
        lines.extend(pairs.of_resources());
        lines.push(format!("MaxWallPJ={}", pairs.limit(LimitKind::MaxWallPerJob)));
        lines.extend(pairs.sizes_of_each_job());
        lines.push(format!("MinPrioThresh={} ", pairs.limit(LimitKind::MinPrioThreshold)));
        lines.push(format!("MinTRESPJ={}", pairs.limits_of(LimitKind::MinTresPerJob)));
        lines.extend([format!("PreemptMode={mode}"), format!("Priority={}", row.priority)]);
        let accounts = uses().filter(|it| !it.account.is_empty()).map(|it| (it.account.clone(), it));
        lines.extend(self.members(row, "Account", accounts.collect()));
        let users = uses().filter(|it| !it.user.is_empty()).map(|it| (format!("{}({})", it.user, it.uid), it));
        lines.extend(self.members(row, "User", users.collect()));
        lines
    }

    /// The limits of a QOS for each account or user that has jobs in it.
    fn members(&self, row: &QosRow, what: &str, members: Vec<(String, &LimitUse)>) -> Vec<String> {
        use LimitKind as Kind;
        let (per, [jobs, accrue, submitted, tres, minutes]) = match what {
            "User" => (
                "PU",
                [
                    Kind::MaxJobs,
                    Kind::MaxJobsAccrue,
                    Kind::MaxSubmitJobs,
                    Kind::MaxTresPerUser,
                    Kind::MaxTresRunMinsPerUser,
                ],
            ),
            _ => (
                "PA",
                [
                    Kind::MaxJobsPerAccount,
                    Kind::MaxJobsAccruePerAccount,
                    Kind::MaxSubmitJobsPerAccount,
                    Kind::MaxTresPerAccount,
                    Kind::MaxTresRunMinsPerAccount,
                ],
            ),
        };
        let mut lines = vec![format!("{what} Limits")];
        lines.extend(members.is_empty().then(|| format!("    No {what}s")));
        for (name, of_member) in members {
            let it = self.pairs(&row.limits, &of_member.used);
            let [jobs, accrue, submitted] = [(jobs, GrpJobs), (accrue, GrpJobsAccrue), (submitted, GrpSubmitJobs)]
                .map(|(limit, used)| it.pair(limit, used, ""));
            lines.extend([
                format!("  {name}"),
                format!("    MaxJobs{per}={jobs} MaxJobsAccrue{per}={accrue} MaxSubmitJobs{per}={submitted}"),
                format!("    MaxTRES{per}={}", it.each_resource(tres, GrpTres)),
                format!("    MaxTRESRunMins{per}={}", it.each_resource(minutes, GrpTresRunMins)),
            ]);
        }
        lines
    }

    fn pairs<'p>(&'p self, limits: &'p [Limit], used: &'p [Limit]) -> Pairs<'p> {
        Pairs { limits, used, tres: self.tres }
    }
}

impl Pairs<'_> {
    fn jobs_and_accrue(&self) -> String {
        format!(
            "GrpJobs={} GrpJobsAccrue={}",
            self.pair(GrpJobs, GrpJobs, ""),
            self.pair(GrpJobsAccrue, GrpJobsAccrue, "")
        )
    }

    fn submitted_and_wall(&self) -> String {
        let (limit, minutes) =
            (or_none(find(self.limits, GrpWall, "")), find(self.used, GrpWall, "").unwrap_or(0) as f64 / 60.0);
        format!("GrpSubmitJobs={} GrpWall={limit}({minutes:.2})", self.pair(GrpSubmitJobs, GrpSubmitJobs, ""))
    }

    fn of_resources(&self) -> [String; 3] {
        let kinds = [("GrpTRES", GrpTres), ("GrpTRESMins", GrpTresMins), ("GrpTRESRunMins", GrpTresRunMins)];
        kinds.map(|(key, kind)| format!("{key}={}", self.each_resource(kind, kind)))
    }

    fn of_each_job_of_association(&self) -> Vec<String> {
        let counted = [
            (LimitKind::MaxJobs, GrpJobs),
            (LimitKind::MaxJobsAccrue, GrpJobsAccrue),
            (LimitKind::MaxSubmitJobs, GrpSubmitJobs),
        ];
        let [jobs, accrue, submitted] = counted
            .map(|(limit, used)| find(self.limits, limit, "").map(|_| self.pair(limit, used, "")).unwrap_or_default());
        let wall = self.limit(LimitKind::MaxWallPerJob);
        let first = format!("MaxJobs={jobs} MaxJobsAccrue={accrue} MaxSubmitJobs={submitted} MaxWallPJ={wall}");
        let last = format!("MinPrioThresh={}", self.limit(LimitKind::MinPrioThreshold));
        [first].into_iter().chain(self.sizes_of_each_job()).chain([last]).collect()
    }

    fn sizes_of_each_job(&self) -> [String; 3] {
        let kinds = [
            ("MaxTRESPJ", LimitKind::MaxTresPerJob),
            ("MaxTRESPN", LimitKind::MaxTresPerNode),
            ("MaxTRESMinsPJ", LimitKind::MaxTresMinsPerJob),
        ];
        kinds.map(|(key, kind)| format!("{key}={}", self.limits_of(kind)))
    }

    fn pair(&self, limit: LimitKind, used: LimitKind, tres: &str) -> String {
        let mut text = String::new();
        self.add_pair(&mut text, limit, used, tres);
        text
    }

    fn add_pair(&self, text: &mut String, limit: LimitKind, used: LimitKind, tres: &str) {
        match (find(self.limits, limit, tres), find(self.used, used, tres)) {
            // A large site has this hundreds of thousands of times.
            (None, None) => text.push_str("N(0)"),
            (limit, used) => _ = write!(text, "{}({})", or_none(limit), used.unwrap_or(0)),
        }
    }

    fn each_resource(&self, limit: LimitKind, used: LimitKind) -> String {
        let mut text = String::new();
        for name in self.tres {
            text.extend([if text.is_empty() { "" } else { "," }, name, "="]);
            self.add_pair(&mut text, limit, used, name);
        }
        text
    }

    /// Without its use; empty: none.
    fn limit(&self, kind: LimitKind) -> String {
        find(self.limits, kind, "").map(|limit| limit.to_string()).unwrap_or_default()
    }

    fn limits_of(&self, kind: LimitKind) -> String {
        let limit = |name: &String| find(self.limits, kind, name).map(|limit| format!("{name}={limit}"));
        self.tres.iter().filter_map(limit).collect::<Vec<_>>().join(",")
    }
}

/// The accounts by name, and the sum of the shares of the members of each.
struct Tree<'a> {
    accounts: BTreeMap<&'a str, &'a AssociationRow>,
    shares: BTreeMap<&'a str, u64>,
}

impl<'a> Tree<'a> {
    fn of(rows: impl Iterator<Item = &'a AssociationRow>) -> Self {
        let mut tree = Self { accounts: BTreeMap::new(), shares: BTreeMap::new() };
        for row in rows {
            tree.accounts.extend(row.user.is_empty().then_some((row.account.as_str(), row)));
            *tree.shares.entry(above(row)).or_default() += if row.shares == u32::MAX { 0 } else { row.shares.into() };
        }
        tree
    }

    fn level_shares(&self, row: &AssociationRow) -> u64 {
        self.shares.get(above(row)).copied().unwrap_or(0)
    }

    /// `/physics/0-alice/`
    fn lineage(&self, row: &AssociationRow) -> String {
        let own = self.accounts.get(row.account.as_str());
        let line =
            std::iter::successors(own, |it| self.accounts.get(it.parent.as_str())).filter(|it| !it.parent.is_empty());
        let mut names: Vec<String> = line.map(|it| it.account.clone()).collect();
        names.reverse();
        names.extend((!row.user.is_empty()).then(|| format!("0-{}", row.user)));
        names.extend((!row.partition.is_empty()).then(|| row.partition.clone()));
        names.iter().fold("/".to_owned(), |path, name| path + name + "/")
    }
}

/// The account that it is a member of.
fn above(row: &AssociationRow) -> &str {
    if row.user.is_empty() { &row.parent } else { &row.account }
}

fn find(limits: &[Limit], kind: LimitKind, tres: &str) -> Option<u64> {
    limits.iter().find(|it| it.kind() == kind && it.tres == tres).map(|it| it.value)
}

fn or_none(limit: Option<u64>) -> String {
    limit.map_or_else(|| "N".to_owned(), |limit| limit.to_string())
}
