//! Each changing verb with each condition of the parser's tables, on a cluster in this process.

use std::cell::RefCell;
use std::collections::BTreeSet;

use muster_fields::accounts::{Conditions, Directory, Key, delete_associations, lines, part};
use muster_fields::records::AccountingLine;
use muster_proto::durable::{AssociationRow, ConfigFile, ConfigFiles};
use muster_proto::wire::AccountingList;
use muster_simulate::VirtualCluster;

use super::super::parse::conditions::{FLAGS, Known, read_conditions};
use super::super::parse::{self, limits};
use super::*;
use crate::connect::Site;

const CONF: &str = "ClusterName=c\nSlurmctldHost=a\nAuthType=auth/none\nNodeName=n1\nPartitionName=short Nodes=n1\n\
    AccountingStorageType=accounting_storage/slurmdbd\n";
const SETUP: [&str; 12] = [
    "add qos spare description=text preemptmode=requeue flags=nodecay preempt=normal",
    "add qos high",
    "add account science,other",
    "add account lab parent=science description=text organization=uni qos+=high defaultqos=high grptresmins=cpu=1000",
    "add user amy account=lab,other defaultaccount=other",
    "add user bob account=lab,science defaultaccount=science wckey=blue adminlevel=operator",
    "add user bob account=lab partition=short",
    "add user amy account=science qos+=high",
    "modify user amy where account=lab set qos=normal defaultqos=normal",
    "add coordinator account=lab,other names=amy,bob",
    "add resource fem count=20",
    "add resource cad server=one servertype=flexlm description=text count=10 cluster=c allowed=50",
];
const OF_COORDINATORS: &[Known] = &[(Key::Names, "names", 1), (Key::Names, "users", 1), (Key::Accounts, "accounts", 1)];

/// A command with `*` in the place of its conditions, the name of a record that it can change, and its conditions.
fn commands() -> Vec<(String, &'static str, &'static [Known])> {
    let modified = MODIFIED.iter().map(|(entity, ..)| ("modify", *entity));
    let deleted = DELETED.iter().map(|(entity, ..)| ("delete", *entity));
    let mut all = Vec::new();
    for (verb, entity) in modified.chain(deleted) {
        let (name, known, settings): (_, _, &[&str]) = match (verb, entity) {
            (_, "accounts") => ("lab", parse::account::CONDITIONS, &["fairshare=7", "description=new", "parent=other"]),
            (_, "users") => ("bob", parse::user::CONDITIONS, &["fairshare=7", "adminlevel=admin"]),
            (_, "qos") => ("spare", parse::qos::CONDITIONS, &["priority=7"]),
            (_, "resources") => ("cad", parse::resource::CONDITIONS, &["count=70"]),
            (_, "coordinators") => ("bob", OF_COORDINATORS, &[]),
            ("modify", "clusters") => ("c", parse::cluster::CONDITIONS, &["maxjobs=7"]),
            // No cluster is ever deleted. Jobs need a history, so scenarios/policy/exact-changes.sh has them.
            ("delete", "clusters") | (_, "jobs") => continue,
            _ => panic!("{verb} {entity} has no cases"),
        };
        if verb == "delete" {
            all.push((format!("delete {entity} *"), name, known));
        } else {
            all.extend(settings.iter().map(|it| (format!("modify {entity} where * set {it}"), name, known)));
        }
    }
    all
}

/// A value that the record with this name has.
fn matching(key: Key, name: &str) -> &str {
    match key {
        Key::Names => name,
        Key::Accounts => "lab",
        Key::Users => "bob",
        Key::Clusters => "c",
        Key::Partitions => "short",
        Key::Parents | Key::DefaultAccounts => "science",
        Key::Ids => "2",
        Key::Qos | Key::DefaultQos => "high",
        Key::Descriptions => "text",
        Key::Organizations => "uni",
        Key::AdminLevels => "operator",
        Key::DefaultWckeys | Key::Wckeys => "blue",
        Key::PreemptModes => "requeue",
        Key::Servers => "one",
        Key::ServerTypes => "flexlm",
        _ => panic!("{key:?} has no matching value"),
    }
}

fn new_session() -> Session {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, CONF).unwrap();
    let site = Site::read_all_from(&file.path().to_string_lossy()).unwrap();
    let files = vec![ConfigFile { path: "slurm.conf".to_owned(), text: CONF.to_owned() }];
    let cluster = VirtualCluster::new(&ConfigFiles { files }).unwrap();
    let session = Session { rehearsal: Some(RefCell::new(cluster)), ..Session::without_questions(&site) };
    for line in SETUP {
        assert_eq!(execute(&session, &words(line)), Ok(()), "{line}");
    }
    session
}

fn words(line: &str) -> Vec<Word> {
    line.split_whitespace().map(Word::parse).collect()
}

fn state(session: &Session) -> AccountingList {
    session.rehearsal.as_ref().unwrap().borrow().state().accounting.list(String::new(), None)
}

fn rows(session: &Session) -> Vec<AssociationRow> {
    state(session).associations.into_iter().filter_map(|it| it.row).collect()
}

fn assert_all_refused(lines: &[String]) {
    let session = new_session();
    let before = state(&session);
    for line in lines {
        assert!(execute(&session, &words(line)).is_err(), "{line}");
        assert_eq!(state(&session), before, "{line}");
    }
    println!("{} cases", lines.len());
}

#[test]
fn each_command_changes_the_record_that_it_names() {
    for (command, name, _) in commands() {
        let session = new_session();
        let before = state(&session);
        assert_eq!(execute(&session, &words(&command.replace('*', name))), Ok(()), "{command}");
        assert_ne!(state(&session), before, "{command}");
    }
}

#[test]
fn an_empty_or_unmatched_condition_changes_nothing_beside_any_other() {
    let mut lines = Vec::new();
    for (command, name, known) in commands() {
        lines.extend(["''", ",", &format!("{name} ''")].map(|it| command.replace('*', it)));
        for (key, keyword, _) in known {
            let value = matching(*key, name);
            let empty = ["=", "=''", "=,"].map(|it| format!("{keyword}{it}"));
            let wrong = [format!("{keyword}=nosuch"), format!("{keyword}+={value}"), format!("{keyword}-={value}")];
            lines.extend(empty.iter().chain(&wrong).map(|it| command.replace('*', it)));
            for (other, its_keyword, _) in known.iter().filter(|(other, ..)| other != key) {
                let beside =
                    |it: &String| command.replace('*', &format!("{its_keyword}={} {it}", matching(*other, name)));
                lines.extend(wrong.iter().map(beside));
                let selects_empty_field = matches!(key, Key::Partitions | Key::Users)
                    && matches!(other, Key::Names | Key::Accounts)
                    && !command.starts_with("delete accounts");
                if !selects_empty_field {
                    lines.extend(empty.iter().map(beside));
                }
            }
        }
    }
    assert_all_refused(&lines);
}

#[test]
fn a_word_or_an_operator_that_would_not_act_changes_nothing() {
    let mut lines = Vec::new();
    let of_lists = FLAGS.iter().filter(|(key, ..)| !matches!(key, Key::WithAssociations | Key::OnlyDefaults));
    for word in of_lists.map(|(_, word, _)| *word).chain(["format=name"]) {
        lines.extend(commands().iter().map(|(command, name, _)| command.replace('*', &format!("{name} {word}"))));
    }
    for (record, limits) in [("account lab", limits::ASSOCIATION_LIMITS), ("qos spare", limits::QOS_LIMITS)] {
        for limit in limits {
            let changes = ["+=1", "-=1", "+=cpu=1", "-=cpu=1", "=gres/gpu+=", "="];
            lines.extend(changes.map(|it| format!("modify {record} set {}{it}", limit.name)));
        }
    }
    let others = [
        "modify user amy where account=science set qos+=",
        "modify qos spare set preempt-=",
        "modify qos spare set flags+=",
        "modify qos set name=spare priority=7",
        "modify resource cad set count+=1",
        "add account new cluster=",
        "add account new parent=",
        "add user eve account=lab adminlevel=boss",
        "add resource new count=1 allowed=5",
    ];
    lines.extend(others.map(str::to_owned));
    assert_all_refused(&lines);
}

#[test]
fn a_change_of_users_selects_the_associations_that_their_list_shows() {
    let known = parse::user::CONDITIONS;
    let mut conditions: Vec<String> =
        known.iter().map(|(key, keyword, _)| format!("{keyword}={}", matching(*key, "bob"))).collect();
    conditions.extend(["onlydefaults", "name=amy,bob", "account=lab,science"].map(str::to_owned));
    let mut pairs: Vec<String> =
        conditions.iter().flat_map(|a| conditions.iter().map(move |b| format!("{a} {b}"))).collect();
    pairs.extend(["bob partition=", "account=lab partition=''"].map(str::to_owned));
    let session = new_session();
    for (shares, pair) in (2..).zip(&pairs) {
        let of_list = read_conditions(&words(&format!("{pair} withassoc")), known, Key::Names).unwrap();
        let list = lines::users(&session.directory().unwrap(), &of_list);
        let listed: BTreeSet<u32> = list.iter().flat_map(|it| &it.association).map(|it| it.row.association).collect();
        let mut expected = rows(&session);
        for row in expected.iter_mut().filter(|row| listed.contains(&row.association)) {
            row.shares = shares;
        }
        let result = execute(&session, &words(&format!("modify user where {pair} set fairshare={shares}")));
        assert_eq!((result.is_ok(), rows(&session)), (!listed.is_empty(), expected), "{pair}");
    }
    println!("{} cases", pairs.len());
}

/// Each name alone, with each flag, and with each other condition.
fn conditions_with(key: Key, names: &[&str]) -> Vec<Conditions> {
    let flags = FLAGS.iter().map(|(key, ..)| (*key, Vec::new()));
    let others =
        [Key::Accounts, Key::Users, Key::Clusters, Key::Partitions, Key::Parents, Key::DefaultAccounts, Key::Qos];
    let others = others.into_iter().map(|key| (key, vec![matching(key, "").to_owned()]));
    let further: Vec<_> = flags.chain(others).filter(|(other, _)| ![key, Key::WithDeleted].contains(other)).collect();
    let mut all = Vec::new();
    for list in names {
        let mut named = Conditions::default();
        named.add(key, list.split(',').map(str::to_owned).collect());
        for with_associations in [false, true] {
            if with_associations {
                named.add(Key::WithAssociations, Vec::new());
            }
            all.push(named.clone());
            for (other, values) in &further {
                let mut conditions = named.clone();
                conditions.add(*other, values.clone());
                all.push(conditions);
            }
        }
    }
    all
}

#[test]
fn the_part_of_the_accounts_that_a_listing_asks_for_gives_the_same_lines_as_all_of_them() {
    type Lines = fn(&Directory, &Conditions) -> Vec<AccountingLine>;
    const USERS: &[&str] = &["amy", "bob", "root", "amy,bob", "nosuch"];
    const ACCOUNTS: &[&str] = &["lab", "science", "root", "other,lab", "nosuch"];
    let listings: [(Key, &[&str], part::PartOf, Lines); 6] = [
        (Key::Names, USERS, part::of_users, lines::users),
        (Key::Names, ACCOUNTS, part::of_accounts, lines::accounts),
        (Key::Users, USERS, part::of_associations, lines::associations),
        (Key::Accounts, ACCOUNTS, part::of_associations, lines::associations),
        (Key::Users, USERS, part::of_wckeys, lines::wckeys),
        (Key::Names, &["spare", "normal,high"], part::of_qos, lines::qos),
    ];
    let session = new_session();
    let all = session.directory().unwrap();
    for (key, names, part_of, lines_of) in listings {
        for conditions in conditions_with(key, names) {
            let part = session.directory_for(&conditions, part_of).unwrap();
            let lines = |directory| format!("{:?}", lines_of(directory, &conditions));
            assert_eq!(lines(&part), lines(&all), "{conditions:?}");
        }
    }
    let of_amy = session.directory_for(&conditions_with(Key::Names, &["amy"])[0], part::of_users).unwrap();
    assert!(!of_amy.users.contains_key("bob"));
}

#[test]
fn a_deletion_of_associations_is_the_same_with_its_part_of_the_accounts() {
    let session = new_session();
    let all = session.directory().unwrap();
    let of_users = conditions_with(Key::Users, &["amy", "amy,bob", "root", "nosuch"]);
    for conditions in of_users.into_iter().chain(conditions_with(Key::Accounts, &["lab", "science", "other,lab"])) {
        let part = session.directory_for(&conditions, part::of_associations).unwrap();
        assert_eq!(delete_associations(&part, &conditions), delete_associations(&all, &conditions), "{conditions:?}");
    }
}
