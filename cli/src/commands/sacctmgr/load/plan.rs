//! What a file changes, line by line.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_fields::Value;
use muster_fields::accounts::texts::settings::signed;
use muster_fields::accounts::{Directory, ROOT};
use muster_fields::records::{AccountingLine, AssociationLine, admin_level};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountRow, AddAccounts, AddUsers, AssociationFilter, AssociationRow, AssociationSettings, Coordinators,
    ModifyAccounts, ModifyUsers, UserRow,
};

use super::super::list::table;
use super::super::parse::{cluster, settings, user};
use super::super::session::Session;
use super::super::stop::Stop;
use super::difference::different;
use super::file::{Line, Title};
use super::qos_line::qos_changes;

const FORMAT_OF_ACCOUNTS: &str = "name,description,organization,qos";
const FORMAT_OF_USERS: &str = "name,defaultaccount,defaultwckey,qos,adminlevel,coordinators";
const FORMAT_OF_LIMITS: &str = "share,grptresmins,grptresrunmins,grptres,grpjobs,grpjobsaccrue,grpmem,grpnodes,grpsubmit,\
    grpwall,maxtresmins,maxtres,maxtrespernode,maxjobs,maxsubmit,maxnodes,maxwall,qos,defaultqos";

/// Changes, and how Slurm shows them.
pub(super) struct LoadPlan<'a> {
    known: &'a Directory,
    pub(super) changes: Vec<Change>,
    told: String,
    /// Accounts that exist, or that a line above adds.
    accounts: BTreeSet<String>,
    new_users: BTreeSet<String>,
    /// Default accounts of users, and accounts that users coordinate. A line may name accounts that later lines add.
    defaults: BTreeMap<String, String>,
    coordinated: BTreeMap<String, Vec<String>>,
    /// New accounts, their associations, new users, and their associations.
    added: [Vec<AccountingLine>; 4],
}

impl<'a> LoadPlan<'a> {
    /// `cluster`: replaces the name in the file.
    pub(super) fn of_lines(
        session: &Session,
        known: &'a Directory,
        lines: Vec<Line>,
        cluster: Option<&str>,
    ) -> Result<Self, Stop> {
        let accounts =
            known.accounts.keys().filter(|name| known.is_in_tree(name)).cloned().chain([ROOT.to_owned()]).collect();
        let mut plan = Self {
            known,
            changes: qos_changes(known, &lines)?,
            told: String::new(),
            accounts,
            new_users: BTreeSet::new(),
            defaults: BTreeMap::new(),
            coordinated: BTreeMap::new(),
            added: Default::default(),
        };
        let (mut has_cluster, mut parent) = (false, ROOT.to_owned());
        for line in lines {
            if !has_cluster && !matches!(line.title, Title::Cluster | Title::Qos) {
                let why = " Nothing new added.\n You need to specify a cluster name first with 'Cluster - $NAME' in your file";
                return Err(Stop::error(why));
            }
            match line.title {
                Title::Qos => {}
                Title::Cluster => {
                    cluster::check(&[cluster.map_or_else(|| line.name.clone(), str::to_owned)], session.cluster())?;
                    has_cluster = true;
                    plan.cluster(&line)?;
                }
                Title::Parent if plan.accounts.contains(&line.name) => parent = line.name,
                Title::Parent => {
                    return Err(Stop::error(format!(
                        " line({}) You need to add this parent ({}) as a child before you can add children to it.",
                        line.number, line.name
                    )));
                }
                Title::Account => plan.account(&line, &parent)?,
                Title::User => plan.user(&line, &parent)?,
            }
        }
        plan.finish();
        Ok(plan)
    }

    /// Adds what needs all accounts and users of the file.
    fn finish(&mut self) {
        let default = |(user, account): (String, String)| {
            let filter = Some(AssociationFilter { users: vec![user], ..AssociationFilter::default() });
            Change::ModifyUsers(ModifyUsers { filter, default_account: Some(account), ..ModifyUsers::default() })
        };
        self.changes.extend(std::mem::take(&mut self.defaults).into_iter().map(default));
        let coordinators = |(user, accounts)| Change::AddCoordinators(Coordinators { accounts, users: vec![user] });
        self.changes.extend(std::mem::take(&mut self.coordinated).into_iter().map(coordinators));
        allow_any_default_qos(&mut self.changes);
    }

    fn tell(told: &mut String, what: &str, (title, name): (&str, &str), old: &str, new: &str) {
        *told += &format!(" Changed {what:<21} for {title:<7} {name:<10} {old:>8} -> {new}\n");
    }

    fn cluster(&mut self, line: &Line) -> Result<(), Stop> {
        let mut settings = AssociationSettings::default();
        for option in &line.options {
            take(settings::read(option, &mut settings), line, &option.text)?;
        }
        let Some(root) = self.known.own(ROOT) else { return Ok(()) };
        let about = ("Cluster", &*self.known.cluster);
        let settings = different(root, settings, |what, old, new| Self::tell(&mut self.told, what, about, old, new));
        self.modify_account(ROOT, ModifyAccounts { settings: Some(settings), ..ModifyAccounts::default() });
        Ok(())
    }

    /// Leaves out changes that change nothing.
    fn modify_account(&mut self, name: &str, mut change: ModifyAccounts) {
        change.settings = change.settings.filter(|settings| *settings != AssociationSettings::default());
        if change != ModifyAccounts::default() {
            change.filter = Some(AssociationFilter { accounts: vec![name.to_owned()], ..AssociationFilter::default() });
            self.changes.push(Change::ModifyAccounts(change));
        }
    }

    fn account(&mut self, line: &Line, parent: &str) -> Result<(), Stop> {
        let (mut description, mut organization) = (None, None);
        let mut settings = AssociationSettings::default();
        for option in &line.options {
            if option.is("description", 3) {
                description = Some(option.value().to_lowercase());
            } else if option.is("organization", 1) {
                organization = Some(option.value().to_lowercase());
            } else {
                take(settings::read(option, &mut settings), line, &option.text)?;
            }
        }
        let own = self.known.own(&line.name);
        let row = self.known.accounts.get(&line.name);
        if own.is_none() && row.is_none() {
            self.show_new_account(&line.name, parent, description.as_deref(), organization.as_deref());
            let add = AddAccounts { description, organization, ..AddAccounts::default() };
            self.add_association(&line.name, parent, settings, add);
            return Ok(());
        }
        let about = ("Account", &line.name[..]);
        let row = row.map(|row| (**row).clone()).unwrap_or_default();
        let mut tell = |what: &str, old: &str, new: &str| Self::tell(&mut self.told, what, about, old, new);
        let description = description.filter(|new| *new != row.description);
        description.iter().for_each(|new| tell("description", &row.description, new));
        let organization = organization.filter(|new| *new != row.organization);
        organization.iter().for_each(|new| tell("organization", &row.organization, new));
        let mut change = ModifyAccounts { description, organization, ..ModifyAccounts::default() };
        match own {
            Some(own) => {
                change.parent = Some(parent.to_owned()).filter(|new| *new != own.row.parent && line.name != ROOT);
                change.parent.iter().for_each(|new| tell("Parent", &own.row.parent, new));
                change.settings = Some(different(own, settings, tell));
            }
            None => self.add_association(&line.name, parent, settings, AddAccounts::default()),
        }
        self.modify_account(&line.name, change);
        Ok(())
    }

    fn show_new_account(&mut self, name: &str, parent: &str, description: Option<&str>, organization: Option<&str>) {
        let above = if parent == ROOT { name } else { parent };
        self.added[0].push(AccountingLine {
            cells: vec![("Name", Value::Text(name.to_owned().into()))],
            account: Some(Arc::new(AccountRow {
                name: name.to_owned(),
                description: description.unwrap_or(name).to_owned(),
                organization: organization.unwrap_or(above).to_owned(),
                ..AccountRow::default()
            })),
            ..AccountingLine::default()
        });
    }

    /// Puts an account into the tree. `add` has the settings of the account itself, if that is new too.
    fn add_association(&mut self, name: &str, parent: &str, settings: AssociationSettings, add: AddAccounts) {
        self.added[1].push(shown(name, "", parent, &settings));
        self.accounts.insert(name.to_owned());
        let (names, parent, settings) = (vec![name.to_owned()], parent.to_owned(), Some(settings));
        self.changes.push(Change::AddAccounts(AddAccounts { names, parent, settings, ..add }));
    }

    fn user(&mut self, line: &Line, account: &str) -> Result<(), Stop> {
        let (mut add, mut settings) = (AddUsers::default(), AssociationSettings::default());
        let mut coordinated = Vec::new();
        for option in &line.options {
            if option.is("defaultaccount", 8) {
                add.default_account = option.value().to_lowercase();
            } else if option.is("defaultwckey", 8) {
                add.default_wckey = Some(option.value().to_lowercase());
            } else if option.is("adminlevel", 2) {
                add.admin_level = user::new_level(option)?;
            } else if option.is("coordinator", 2) {
                coordinated = option.names();
            } else if option.is("partition", 2) && !option.is("priority", 2) {
                add.partitions = option.exact_names();
            } else if option.is("wckeys", 1) {
                add.wckeys = option.names();
            } else {
                take(settings::read(option, &mut settings), line, &option.text)?;
            }
        }
        add.names = vec![line.name.clone()];
        user::add_default_wckey(&mut add);
        self.user_itself(&mut add);
        let default = std::mem::take(&mut add.default_account);
        if !default.is_empty() {
            self.defaults.insert(line.name.clone(), default);
        }
        let partition = add.partitions.first().cloned().unwrap_or_default();
        match self.known.association(account, &line.name, &partition) {
            Some(own) => {
                let about = ("User", &line.name[..]);
                let tell = |what: &str, old: &str, new: &str| Self::tell(&mut self.told, what, about, old, new);
                let settings = Some(different(own, settings, tell)).filter(|it| *it != AssociationSettings::default());
                self.modify_user(account, add, settings);
            }
            None => {
                self.added[3].push(shown(account, &line.name, "", &settings));
                add.accounts = vec![account.to_owned()];
                add.settings = Some(settings);
                self.changes.push(Change::AddUsers(add));
            }
        }
        self.coordinate(&line.name, coordinated);
        Ok(())
    }

    /// Compares the user's own settings, and leaves those that differ.
    fn user_itself(&mut self, add: &mut AddUsers) {
        let name = add.names[0].clone();
        let Some(known) = self.known.users.get(&name) else {
            if self.new_users.insert(name.clone()) {
                let user = UserRow {
                    name,
                    default_account: add.default_account.clone(),
                    default_wckey: add.default_wckey.clone().unwrap_or_default(),
                    admin_level: add.admin_level.unwrap_or_default(),
                    wckeys: add.wckeys.clone(),
                    ..UserRow::default()
                };
                let cells = vec![("Name", Value::Text(user.name.clone().into()))];
                self.added[2].push(AccountingLine { cells, user: Some(Arc::new(user)), ..AccountingLine::default() });
            }
            return;
        };
        let mut tell = |what: &str, old: &str, new: &str| Self::tell(&mut self.told, what, ("User", &name), old, new);
        match add.default_account == known.default_account {
            true => add.default_account.clear(),
            false if add.default_account.is_empty() => {}
            false => tell("Default Account", &known.default_account, &add.default_account),
        }
        add.default_wckey = add.default_wckey.take().filter(|new| *new != known.default_wckey);
        add.default_wckey.iter().for_each(|new| tell("Default WCKey", &known.default_wckey, new));
        add.admin_level = add.admin_level.filter(|new| *new != known.admin_level);
        if let Some(new) = add.admin_level.and_then(|level| level.try_into().ok()) {
            tell("Admin Level", admin_level(known.admin_level()), admin_level(new));
        }
        add.wckeys.retain(|key| !known.wckeys.contains(key));
    }

    fn modify_user(&mut self, account: &str, add: AddUsers, settings: Option<AssociationSettings>) {
        if !add.wckeys.is_empty() {
            let (names, wckeys) = (add.names.clone(), add.wckeys);
            self.changes.push(Change::AddUsers(AddUsers { names, wckeys, ..AddUsers::default() }));
        }
        let change = ModifyUsers {
            default_wckey: add.default_wckey,
            admin_level: add.admin_level,
            settings,
            ..ModifyUsers::default()
        };
        if change != ModifyUsers::default() {
            // Without a partition, a filter would also match the user's associations that have one.
            let partitions = if add.partitions.is_empty() { vec![String::new()] } else { add.partitions };
            let accounts = vec![account.to_owned()];
            let filter =
                Some(AssociationFilter { accounts, users: add.names, partitions, ..AssociationFilter::default() });
            self.changes.push(Change::ModifyUsers(ModifyUsers { filter, ..change }));
        }
    }

    fn coordinate(&mut self, user: &str, mut accounts: Vec<String>) {
        let is_known = |name: &String| {
            self.known.accounts.get(name).is_some_and(|row| row.coordinators.iter().any(|it| it == user))
        };
        accounts.retain(|name| !is_known(name));
        if !accounts.is_empty() {
            self.coordinated.insert(user.to_owned(), accounts);
        }
    }

    /// What Slurm prints before it asks.
    pub(super) fn text(&self, session: &Session) -> String {
        let mut text = format!("For cluster {}\n{}", self.known.cluster, self.told);
        let of_accounts = format!("account,parentname,{FORMAT_OF_LIMITS}");
        let of_users = format!("user,account,{FORMAT_OF_LIMITS}");
        let tables = [
            ("Accounts", FORMAT_OF_ACCOUNTS, 51),
            ("Account Associations", &of_accounts, 62),
            ("Users", FORMAT_OF_USERS, 51),
            ("User Associations", &of_users, 62),
        ];
        for ((title, format, dashes), lines) in tables.into_iter().zip(&self.added).filter(|(_, it)| !it.is_empty()) {
            text += &format!("{title}\n{}{}\n\n", table(session, format, lines), "-".repeat(dashes));
        }
        text
    }
}

/// A file or an import may have whatever Slurm's database can hold, also a default QOS that is not allowed.
pub(super) fn allow_any_default_qos(changes: &mut [Change]) {
    for settings in changes.iter_mut().filter_map(Change::association_settings_mut) {
        settings.any_default_qos = true;
    }
}

/// An option of a line: whether it is known, or why its value is wrong.
fn take(read: Result<bool, Stop>, line: &Line, option: &str) -> Result<(), Stop> {
    match read? {
        true => Ok(()),
        false => Err(Stop::error(format!(" Unknown option: {option}\n Problem with line({})", line.number))),
    }
}

fn shown(account: &str, user: &str, parent: &str, settings: &AssociationSettings) -> AccountingLine {
    let association = AssociationLine {
        row: AssociationRow {
            account: account.to_owned(),
            user: user.to_owned(),
            shares: settings.shares.unwrap_or(1),
            limits: settings.limits.clone(),
            default_qos: settings.default_qos.clone().unwrap_or_default(),
            ..AssociationRow::default()
        },
        qos: settings.qos.as_ref().map(signed).unwrap_or_default(),
        parent: parent.to_owned(),
        ..AssociationLine::default()
    };
    AccountingLine { association: Some(Arc::new(association)), ..AccountingLine::default() }
}
