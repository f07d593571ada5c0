//! The query parameters that select accounts, users, associations, QOS, workload keys and clusters.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::accounts::{Conditions, Key};

use self::Effect::{Flag, Ignored, Refused, Values};
use crate::rest::call::RestCall;
use crate::rest::operation::Parameter;

/// A parameter's name, what it does, and its description.
pub(super) type Filter = (&'static str, Effect, &'static str);

#[derive(Clone, Copy)]
pub(super) enum Effect {
    Values(Key),
    Flag(Key),
    Ignored,
    /// A flag that adds the usage to a list.
    Usage,
    /// A flag that must not be true.
    Refused,
}

pub(super) const NO_EFFECT: &str = "Has no effect.";
const NO_USERS_AS_COORDINATORS: &str = "Not supported: coordinators are named one by one.";
const CLUSTER: Filter = ("cluster", Values(Key::Clusters), "Only these clusters.");
const FORMAT: Filter = ("format", Ignored, NO_EFFECT);
const ID: Filter = ("id", Values(Key::Ids), "Only these ids.");
const NAME: Filter = ("name", Values(Key::Names), "Only these names.");
const DESCRIPTION: Filter = ("description", Values(Key::Descriptions), "Only those with one of these descriptions.");
const USAGE_START: Filter = ("usage_start", Ignored, "The start of the usage in a list. Default: yesterday.");
const USAGE_END: Filter = ("usage_end", Ignored, "The end of the usage in a list. Default: last midnight.");
const WITH_USAGE: Filter =
    ("with_usage", Effect::Usage, "true: fill `accounting` in a list, with one sum for each resource.");
const WITH_ASSOCIATIONS: Filter = ("with_assocs", Flag(Key::WithAssociations), "true: fill `associations`.");
const WITH_COORDINATORS: Filter = ("with_coords", Flag(Key::WithCoordinators), "true: fill `coordinators`.");
const WITH_DELETED: Filter = ("with_deleted", Flag(Key::WithDeleted), "true: also deleted records.");

pub(super) const ACCOUNTS: [Filter; 9] = [
    DESCRIPTION,
    renamed("DELETED", WITH_DELETED),
    renamed("WithAssociations", WITH_ASSOCIATIONS),
    renamed("WithCoordinators", WITH_COORDINATORS),
    ("NoUsersAreCoords", Ignored, NO_EFFECT),
    ("UsersAreCoords", Refused, NO_USERS_AS_COORDINATORS),
    WITH_ASSOCIATIONS,
    WITH_COORDINATORS,
    WITH_DELETED,
];

pub(super) const USERS: [Filter; 8] = [
    ("admin_level", Values(Key::AdminLevels), "Only users of this level: None, Operator or Administrator."),
    ("default_account", Values(Key::DefaultAccounts), "Only users with one of these default accounts."),
    ("default_wckey", Values(Key::DefaultWckeys), "Only users with one of these default workload keys."),
    WITH_ASSOCIATIONS,
    WITH_COORDINATORS,
    WITH_DELETED,
    ("with_wckeys", Flag(Key::Wckeys), "true: fill `wckeys`."),
    ("without_defaults", Ignored, NO_EFFECT),
];

/// The names with spaces are those of slurmrestd.
pub(super) const ASSOCIATIONS: [Filter; 18] = [
    ("account", Values(Key::Accounts), "Only these accounts."),
    CLUSTER,
    ("default_qos", Values(Key::DefaultQos), "Only those with one of these default QOS."),
    renamed("Include deleted associations", WITH_DELETED),
    renamed("Include usage", WITH_USAGE),
    ("Filter to only defaults", Flag(Key::OnlyDefaults), "true: only the default account of each user."),
    ("Include the raw QOS or delta_qos", Ignored, NO_EFFECT),
    ("Include sub acct information", Flag(Key::WithSubAccounts), "true: also the accounts below `account`."),
    ("Exclude parent id/name", Flag(Key::WithoutParentInfo), "true: leave out the parent and what is inherited."),
    ("Exclude limits from parents", Flag(Key::WithoutParentLimits), "true: leave out what is inherited."),
    FORMAT,
    ID,
    ("parent_account", Values(Key::Parents), "Only the accounts directly below these."),
    ("partition", Values(Key::Partitions), "Only these partitions. \"\" in quotes: those without a partition."),
    ("qos", Values(Key::Qos), "Only those that may use one of these QOS."),
    USAGE_END,
    USAGE_START,
    ("user", Values(Key::Users), "Only these users. \"\" in quotes: the accounts themselves."),
];

pub(super) const QOS: [Filter; 7] = [
    DESCRIPTION,
    renamed("Include deleted QOS", WITH_DELETED),
    ID,
    FORMAT,
    NAME,
    ("preempt_mode", Values(Key::PreemptModes), "Only those with one of these preempt modes."),
    WITH_DELETED,
];

pub(super) const WCKEYS: [Filter; 10] = [
    CLUSTER,
    FORMAT,
    ID,
    NAME,
    ("only_defaults", Flag(Key::OnlyDefaults), "true: only the default key of each user."),
    USAGE_END,
    USAGE_START,
    ("user", Values(Key::Users), "Only these users."),
    WITH_USAGE,
    ("with_deleted", Ignored, NO_EFFECT),
];

pub(super) const CLUSTERS: [Filter; 11] = [
    ("classification", Ignored, NO_EFFECT),
    renamed("cluster", NAME),
    ("federation", Values(Key::Federations), "Only members of these federations. This cluster is in none."),
    ("flags", Ignored, NO_EFFECT),
    FORMAT,
    ("rpc_version", Values(Key::Versions), "Only those with one of these protocol versions."),
    ("usage_end", Ignored, NO_EFFECT),
    ("usage_start", Ignored, NO_EFFECT),
    ("with_deleted", Ignored, NO_EFFECT),
    ("with_usage", Ignored, NO_EFFECT),
    ("update_time", Ignored, NO_EFFECT),
];

/// The filters as an operation's row has them.
pub(super) const fn described<const N: usize>(filters: [Filter; N]) -> [Parameter; N] {
    let (mut parameters, mut at) = ([("", ""); N], 0);
    while at < N {
        parameters[at] = (filters[at].0, filters[at].2);
        at += 1;
    }
    parameters
}

/// For an operation that has these parameters only because slurmrestd has them.
pub(super) const fn without_effect<const N: usize>(mut filters: [Filter; N]) -> [Parameter; N] {
    let mut at = 0;
    while at < N {
        filters[at].2 = NO_EFFECT;
        at += 1;
    }
    described(filters)
}

/// For a POST, whose body names the records.
pub(super) const fn of_post<const N: usize>(filters: [Filter; N]) -> [Parameter; N] {
    let (mut parameters, mut at) = (without_effect(filters), 0);
    while at < N {
        if matches!(filters[at].1, Values(_)) {
            parameters[at].1 = "Refused, unless each record of the body has this text in the field of that name.";
        }
        at += 1;
    }
    parameters
}

/// What the query asks for. A name in the path takes the place of the names in the query.
pub(super) fn conditions(call: &RestCall, filters: &[Filter]) -> Result<Conditions, Problem> {
    let mut conditions = Conditions::default();
    if !call.name.is_empty() {
        conditions.add(Key::Names, vec![call.name.to_lowercase()]);
    }
    for (name, effect, description) in filters {
        match *effect {
            Values(Key::Names) if !call.name.is_empty() => {}
            Values(key) => conditions.add(key, call.parameters(name).map(|text| value(key, text)).collect()),
            Flag(key) if call.flag(name)? => conditions.add(key, Vec::new()),
            Refused if call.flag(name)? => return Err(unsupported(name, description)),
            Flag(_) | Refused | Ignored | Effect::Usage => {}
        }
    }
    Ok(conditions)
}

/// slurmrestd warns of each `with_…` that it converts from a text, as it does in a body.
pub(super) fn warn_of_flags(call: &mut RestCall, filters: &[Filter]) {
    for (name, ..) in filters.iter().filter(|(name, ..)| name.starts_with("with_")) {
        let Some(value) = call.whole_parameters(name).last().filter(|value| !value.is_empty()) else { continue };
        let text = format!(
            "Expected OpenAPI type=boolean (Slurm type=boolean) but got OpenAPI type=string (Slurm type=string): {value:?}"
        );
        call.warnings.add(text, &format!("#/{name}/"));
    }
}

pub(super) fn unsupported(name: &str, why: &str) -> Problem {
    Problem::new(errno::ESLURM_NOT_SUPPORTED, why, format!("#/{name}/"))
}

fn value(key: Key, text: &str) -> String {
    match (key, text) {
        (_, "\"\"") | (Key::PreemptModes, "DISABLED") => String::new(),
        (Key::Partitions, _) => text.to_owned(),
        _ => text.to_lowercase(),
    }
}

const fn renamed(name: &'static str, (_, effect, description): Filter) -> Filter {
    (name, effect, description)
}
