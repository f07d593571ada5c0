//! `list` and `show`: which records, which columns, and how they are printed.

mod account;
mod association;
mod cluster;
mod configuration;
mod event;
mod gathered;
mod other;
mod qos;
mod records;
mod reservation;
mod resource;
mod transaction;
mod user;

use muster_dialect::format::parse_widths;
use muster_fields::accounts::{Conditions, Key};
use muster_fields::records::{AccountingLine, accounting_columns};
use muster_fields::text::{Durations, FieldPrinter, Listing, Sizes, Titles};

use super::parse::word::{Word, is_short_for};
use super::session::{Layout, Session};
use super::stop::Stop;
use crate::connect::{now_ms, time_format, to_stdout, zone};

pub(super) use other::require_level;

type List = fn(&Session, &[Word]) -> Result<(), Stop>;

/// Entities with the least letters of their names.
const LISTS: [(&str, usize, List); 18] = [
    ("accounts", 2, account::list),
    ("associations", 2, association::list),
    ("clusters", 2, cluster::list),
    ("configuration", 2, configuration::list),
    ("events", 1, event::list),
    ("federations", 1, |_, _| Err(not_built("federations"))),
    ("instances", 1, |_, _| Err(not_built("instances"))),
    ("problems", 1, other::problems),
    ("qos", 1, qos::list),
    ("runawayjobs", 2, other::runaway_jobs),
    ("reservations", 4, reservation::list),
    ("resources", 4, resource::list),
    ("stats", 1, super::stats::list),
    ("transactions", 1, transaction::list),
    ("txn", 2, transaction::list),
    ("tres", 3, other::tres),
    ("users", 1, user::list),
    ("wckeys", 1, other::wckeys),
];
/// Those that have JSON.
const AS_DATA: [&str; 9] =
    ["accounts", "associations", "clusters", "configuration", "qos", "stats", "tres", "users", "wckeys"];

const NO_ENTITY: &str = "No valid entity in list command\nInput line must include \"Account\", \"Association\", \
    \"Cluster\", \"Configuration\",\n\"Event\", \"Federation\", \"Problem\", \"QOS\", \"Resource\", \"Reservation\",\n\
    \"RunAwayJobs\", \"Stats\", \"Transaction\", \"TRES\", \"User\", or \"WCKey\"";

/// `words`: those after the verb.
pub(super) fn run(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let Some((entity, words)) = words.split_first() else { return Err(Stop::error(NO_ENTITY)) };
    let list = LISTS.iter().find(|(name, letters, _)| is_short_for(entity.value(), name, *letters));
    let (name, _, list) = list.ok_or_else(|| Stop::error(NO_ENTITY))?;
    if session.notation.is_some() && !AS_DATA.contains(name) {
        return Err(not_built(&format!("{name} with --json or --yaml")));
    }
    let joins = |word: &&Word| word.is_flag("where", 5) || word.is_flag("and", 3);
    let words: Vec<Word> = words.iter().filter(|word| !joins(word)).cloned().collect();
    list(session, &words)
}

fn not_built(what: &str) -> Stop {
    Stop::error(format!("sacctmgr: error: list {what}: not supported by this version"))
}

/// Prints the lines. `usual`: the columns without `format=`.
fn print(session: &Session, conditions: &Conditions, usual: &str, lines: &[AccountingLine]) -> Result<(), Stop> {
    let text = if conditions.has(Key::Format) { conditions.of(Key::Format).join(",") } else { usual.to_owned() };
    let text = if conditions.has(Key::Tree) { with_tree(&text) } else { text };
    let format = parse_widths(&text, accounting_columns);
    if let Some(unknown) = format.unknown.first().cloned().or_else(|| format.pieces.is_empty().then(String::new)) {
        return Err(Stop::error(format!("Unknown field '{unknown}'")));
    }
    let text = table(session, &text, lines);
    if to_stdout(&text) { Ok(()) } else { Err(Stop::quiet(1)) }
}

/// Titles and lines. Names that are no columns are left out.
pub(super) fn table(session: &Session, format: &str, lines: &[AccountingLine]) -> String {
    let mut format = parse_widths(format, accounting_columns);
    if session.layout != Layout::Columns {
        format = format.separated("|", session.layout == Layout::Ended);
    }
    let titles = match (session.header, session.layout) {
        (false, _) => Titles::None,
        (true, Layout::Columns) => Titles::Underlined,
        (true, _) => Titles::Headers,
    };
    let listing = Listing::<AccountingLine> { format, order: Vec::new(), titles, dated: false };
    let printer = FieldPrinter {
        now_ms: now_ms(),
        zone: zone(),
        times: time_format(),
        durations: Durations::Long,
        sizes: Sizes::Exact,
    };
    listing.print(lines, &printer)
}

/// Names of accounts are wider in a tree, and on the left.
fn with_tree(format: &str) -> String {
    let is_account = |name: &str| accounting_columns(name).first().is_some_and(|it| it.field.header == "Account");
    let wide = |name: &str| if is_account(name) { format!("{name}%-20") } else { name.to_owned() };
    format.split(',').map(wide).collect::<Vec<_>>().join(",")
}

/// Slurm asks when a condition has an effect on associations only, and these are not listed.
fn confirm_conditions(session: &Session, conditions: &Conditions, keys: &[Key]) -> Result<(), Stop> {
    let question = "You requested options that are only valid when querying with the withassoc option.\nAre you sure \
                    you want to continue?";
    let has_effect = conditions.has(Key::WithAssociations) || !conditions.names_any(keys);
    if has_effect || session.is_wanted(question) { Ok(()) } else { Err(Stop::quiet(1)) }
}
