//! The associations of another site as lines of a flat file, each account before its members.

use std::collections::{BTreeMap, BTreeSet};

use muster_fields::accounts::ROOT;
use muster_proto::durable::AssociationSettings;

use super::super::super::parse::settings;
use super::super::super::parse::word::Word;
use super::super::file::{Line, Title};
use super::{OldAccounts, OldRow, Takeover, settings_in};

/// The fields that say which association it is.
const KEYS: [&str; 4] = ["Account", "User", "Partition", "ParentName"];

/// The other tables, by name.
struct Details<'a> {
    accounts: BTreeMap<&'a str, &'a OldRow>,
    organizations: BTreeMap<&'a str, &'a OldRow>,
    users: BTreeMap<&'a str, &'a OldRow>,
    wckeys: BTreeMap<&'a str, Vec<&'a str>>,
    /// Accounts, by their coordinator.
    coordinated: BTreeMap<&'a str, Vec<&'a str>>,
}

/// They name every setting that is not a limit, so that the planner also resets it.
pub(super) fn of(old: &OldAccounts, taken: &mut Takeover) -> Vec<Line> {
    let details = Details::of(old);
    let mut members: BTreeMap<&str, Vec<&OldRow>> = BTreeMap::new();
    for row in &old.associations {
        members.entry(&row[if row["User"].is_empty() { "ParentName" } else { "Account" }]).or_default().push(row);
    }
    let line = |title, name: &str, options| Line { number: 0, title, name: name.to_lowercase(), options };
    let (mut lines, mut parents, mut users) = (Vec::new(), vec![""], BTreeSet::new());
    while let Some(parent) = parents.pop() {
        lines.extend((!parent.is_empty()).then(|| line(Title::Parent, parent, Vec::new())));
        // Slurm lists the newest first, and so does Muster.
        for row in members.remove(parent).unwrap_or_default().into_iter().rev() {
            let (account, user) = (&row["Account"], &row["User"]);
            let mut options = association_options(row, taken);
            lines.push(match () {
                () if !user.is_empty() => {
                    options.extend(details.of_user(row, users.insert(user.as_str())));
                    line(Title::User, user, options)
                }
                () if account == ROOT => line(Title::Cluster, "", options),
                () => {
                    options.extend(details.of_account(account));
                    line(Title::Account, account, options)
                }
            });
            parents.extend(user.is_empty().then_some(account.as_str()));
        }
    }
    for name in details.coordinated.keys().filter(|name| !users.contains(*name)) {
        taken.leave_out("coordinators without an association", (*name).to_owned());
    }
    lines
}

fn association_options(row: &OldRow, taken: &mut Takeover) -> Vec<Word> {
    let mut options = vec![Word::parse("Priority=0"), Word::parse("DefaultQOS=-1")];
    // Only the root's empty list of QOS does not mean that it inherits one.
    if row["Account"] == ROOT && row["User"].is_empty() && row["QOS"].is_empty() {
        options.push(Word::parse("QOS="));
    }
    for word in settings_in(row, &KEYS).map(|text| Word::parse(&text)) {
        match settings::read(&word, &mut AssociationSettings::default()) {
            Ok(true) => options.push(word),
            _ => taken.lose_setting(&word.text, format!("{} {}", row["Account"], row["User"]).trim_end()),
        }
    }
    options
}

impl<'a> Details<'a> {
    fn of(old: &'a OldAccounts) -> Self {
        let by = |rows: &'a [OldRow], field: &str| rows.iter().map(|row| (row[field].as_str(), row)).collect();
        let accounts: BTreeMap<&str, &OldRow> = by(&old.accounts, "Account");
        let (mut wckeys, mut coordinated) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
        // Slurm adds `*KEY` for jobs that took the default.
        for row in old.wckeys.iter().filter(|row| !row["WCKey"].is_empty() && !row["WCKey"].starts_with('*')) {
            wckeys.entry(row["User"].as_str()).or_default().push(row["WCKey"].as_str());
        }
        let coordinators =
            |account: &str| accounts.get(account).copied().into_iter().flat_map(|row| row["Coordinators"].split(','));
        // Slurm also lists the coordinators of the accounts above.
        for row in old.associations.iter().filter(|row| row["User"].is_empty()) {
            let is_own = |name: &&str| !name.is_empty() && !coordinators(&row["ParentName"]).any(|it| it == *name);
            for name in coordinators(&row["Account"]).filter(is_own) {
                coordinated.entry(name).or_default().push(row["Account"].as_str());
            }
        }
        Self {
            organizations: by(&old.organizations, "Account"),
            users: by(&old.users, "User"),
            accounts,
            wckeys,
            coordinated,
        }
    }

    fn of_account(&self, name: &str) -> Vec<Word> {
        let texts = [(&self.accounts, "Description"), (&self.organizations, "Organization")];
        texts
            .into_iter()
            .filter_map(|(rows, field)| Some(Word::parse(&format!("{field}={}", rows.get(name)?[field]))))
            .collect()
    }

    /// The first line of a user also has what belongs to the user.
    fn of_user(&self, association: &OldRow, is_first: bool) -> Vec<Word> {
        let name = association["User"].as_str();
        let mut options = vec![format!("Partition={}", association["Partition"])];
        if let Some(user) = self.users.get(name).filter(|_| is_first) {
            let list = |lists: &BTreeMap<&str, Vec<&str>>| lists.get(name).map(|it| it.join(",")).unwrap_or_default();
            options.extend(
                ["DefaultAccount", "DefaultWCKey", "AdminLevel"].map(|field| format!("{field}={}", user[field])),
            );
            options
                .extend([format!("WCKeys={}", list(&self.wckeys)), format!("Coordinator={}", list(&self.coordinated))]);
        }
        options.iter().map(|text| Word::parse(text)).collect()
    }
}
